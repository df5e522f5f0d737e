// Asks for the server, and then for what it accepts. With your own backend, replace this file: fetch a token there, and
// pass it to session.logIn().
import { Accounts } from '@parley/client';
import { useTexts } from '@parley/client/react-native/ui';
import { useState } from 'react';
import { checkLinkIsFor, serverUrlOf } from './address.js';
import { Button, Field, Form, Note, Problem } from './form.jsx';
import { session } from './session.js';
import { texts } from './texts.js';
import { isLoginLink, redeem } from './tokens.js';

/**
 * @typedef {{url: string, accounts: boolean, signUp: boolean}} Server
 * @typedef {Pick<import('./session.js').State, 'previous' | 'endReason'>} LoginProps
 * @typedef {import('@parley/client/react-native/ui').Texts} Texts
 */

const PASSWORD_MIN = 8;

/**
 * Runs a form's action, one at a time, and keeps its error as text.
 * @param {() => Promise<unknown>} action
 * @param {Record<string, string>} wording Texts by the name of the error.
 */
function useSubmit(action, wording) {
  const { problems } = useTexts();
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState('');
  async function submit() {
    if (isBusy) return;
    setIsBusy(true);
    setProblem('');
    await action().catch((error) =>
      setProblem(wording[error.name] ?? Reflect.get(problems, error.name) ?? error.message),
    );
    setIsBusy(false);
  }
  return { submit, isBusy, problem };
}

/** @param {string} url @param {string} text A login link or a token. @param {Texts} t */
async function logInWith(url, text, t) {
  const account = await redeem(url, text);
  if (!account) throw new Error(isLoginLink(text) ? t.linkIncomplete : t.notToken);
  await session.logIn({ url, ...account });
}

/** @param {{initial?: string, onFound: (server: Server) => void}} props */
function ServerForm({ initial = '', onFound }) {
  const t = useTexts();
  const [address, setAddress] = useState(initial);
  async function find() {
    const url = serverUrlOf(address.split('#')[0]);
    if (isLoginLink(address)) return logInWith(url, address, t);
    onFound({ url, ...(await new Accounts(url).about()) });
  }
  // A site that is not a parley server gives the error `unavailable`.
  const wording = { ...t.loginProblems, ...t.linkProblems, unavailable: t.loginProblems.offline };
  const { submit, isBusy, problem } = useSubmit(find, wording);
  return (
    <>
      <Field
        label={texts.server}
        placeholder="chat.example.com"
        inputMode="url"
        value={address}
        onChangeText={setAddress}
        onSubmitEditing={submit}
      />
      <Problem text={problem} />
      <Button label={t.nextStep} isBusy={isBusy} onPress={submit} />
    </>
  );
}

/** @param {{server: Server, initial?: string}} props */
function PasswordForm({ server: { url, signUp }, initial = '' }) {
  const t = useTexts();
  const [isNew, setIsNew] = useState(false);
  const [user, setUser] = useState(initial);
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  async function logIn() {
    const who = { user: user.trim(), password };
    if (!/^[!-~]+$/.test(who.user)) throw new Error(t.wrongUser);
    if (new TextEncoder().encode(password).length < PASSWORD_MIN) throw new Error(t.shortPassword(PASSWORD_MIN));
    const accounts = new Accounts(url);
    const account = isNew ? accounts.signUp({ ...who, name: name.trim() || undefined }) : accounts.logIn(who);
    await session.logIn({ url, ...(await account) });
  }
  const { submit, isBusy, problem } = useSubmit(logIn, t.loginProblems);
  return (
    <>
      <Field label={t.userName} autoComplete="username" value={user} onChangeText={setUser} />
      {isNew && <Field label={t.othersCall} autoCapitalize="words" value={name} onChangeText={setName} />}
      <Field
        label={t.password}
        secureTextEntry
        autoComplete={isNew ? 'new-password' : 'current-password'}
        value={password}
        onChangeText={setPassword}
        onSubmitEditing={submit}
      />
      <Problem text={problem} />
      <Button label={isNew ? t.signUp : t.logIn} isBusy={isBusy} onPress={submit} />
      {signUp && <Button label={isNew ? t.haveAccount : t.createAccount} isPlain onPress={() => setIsNew(!isNew)} />}
    </>
  );
}

/** @param {{server: Server}} props */
function TokenForm({ server: { url, accounts } }) {
  const t = useTexts();
  const [text, setText] = useState('');
  const wording = { ...t.loginProblems, ...t.linkProblems };
  async function logIn() {
    if (isLoginLink(text)) checkLinkIsFor(text, url);
    await logInWith(url, text, t);
  }
  const { submit, isBusy, problem } = useSubmit(logIn, wording);
  return (
    <>
      {!accounts && <Note text={texts.passwordsOff} />}
      <Field
        label={texts.linkOrToken}
        autoComplete="off"
        value={text}
        onChangeText={setText}
        onSubmitEditing={submit}
      />
      <Problem text={problem} />
      <Button label={t.logIn} isBusy={isBusy} onPress={submit} />
    </>
  );
}

/** @param {{server: Server, user?: string, onBack: () => void}} props */
function Credentials({ server, user, onBack }) {
  const t = useTexts();
  const [hasToken, setHasToken] = useState(!server.accounts);
  return (
    <>
      <Note text={server.url} />
      {hasToken ? <TokenForm server={server} /> : <PasswordForm server={server} initial={user} />}
      {!hasToken && <Button label={t.withToken} isPlain onPress={() => setHasToken(true)} />}
      <Button label={t.goBack} isPlain onPress={onBack} />
    </>
  );
}

/** @param {LoginProps} props */
export function Login({ previous, endReason }) {
  const t = useTexts();
  const [address, setAddress] = useState(previous?.url);
  const [server, setServer] = useState(/** @type {Server | null} */ (null));
  function goBack() {
    setAddress(server?.url);
    setServer(null);
  }
  return (
    <Form>
      {endReason && <Note text={t.sessionEnded(Reflect.get(t.problems, endReason) ?? endReason)} />}
      {previous?.user && <Note text={texts.keptFor(previous.user)} />}
      {server ? (
        <Credentials server={server} user={previous?.user} onBack={goBack} />
      ) : (
        <ServerForm initial={address} onFound={setServer} />
      )}
    </Form>
  );
}
