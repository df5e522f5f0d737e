// Login state: login by link or form (form.js), logout, and password changes. The login persists across reloads and is
// shared with new tabs. A tab that is logged in as a different user, or in another tenant, keeps its own login.
import { encryption } from '../client/encryption/index.js';
import { newId } from '../client/id.js';
import { Client } from '../client/browser.js';
import { threads } from '../client/threads/index.js';
import { request } from './accounts.js';
import { Drafts } from './drafts.js';
import { hasUnsavedKey } from './encryption/unsaved_key.js';
import { countFirstMessages, eraseFirstMessages } from './first_messages.js';
import {
  adoptStorage,
  assignStorage,
  confirmStorage,
  eraseStorage,
  labelOf,
  ownerOf,
  storageOf,
  url,
  yieldStorage,
} from './login_storage.js';
import { countSends } from './media/files.js';
import { model } from './model.js';
import { forgetRenewal, OFFER_ANSWERED, unsubscribe } from './notify.js';
import { allowRenewal, takeFragment, takeRenewal } from './sign_on.js';
import { hasStorage, browserStorage, storage, tabStorage, tryToStore } from './storage.js';
import { t } from '../client/view/texts.js';
import { claimsOf } from './token.js';
import { learnUser, userOf } from './token_user.js';
import { refusedPrefix } from './unsent.js';
import { errorMessage, unsentText } from '../client/view/format.js';

/**
 * A stored login. `hasPassword` is true if the token was obtained with a password.
 * @typedef {{user: string, token: string, hasPassword?: boolean}} Login
 */

const REAUTH = new Set([200, 201]); // error codes that require a new token
const EXCHANGE_MS = 3000; // how long a user who is already logged in waits for the response to a login link
const LOGOUT_MS = 3000; // How long to wait for the server's response to a logout before logging out locally.

/** @typedef {import('./storage.js').KeyValueStore} KeyValueStore */

// The key of a login that has not the user's first storage.
const OTHER_LOGIN = 'tenant login';

/** @param {KeyValueStore} storage @returns {Login | null} */
const read = (storage) => JSON.parse(storage.getItem('login') ?? storage.getItem(OTHER_LOGIN) ?? 'null');
/** @param {KeyValueStore} storage @param {Login} login */
function write(storage, login) {
  const [key, unused] = storageOf(login) ? [OTHER_LOGIN, 'login'] : ['login', OTHER_LOGIN];
  storage.setItem(key, JSON.stringify(login));
  storage.removeItem(unused);
}

/** Returns true for the same user in the same tenant. @param {Login | null} a @param {Login} b */
const isSameAccount = (a, b) => a !== null && ownerOf(a) === ownerOf(b);

/**
 * Returns the account's most recent login. Another tab may have logged in again, or changed the password.
 * @param {Login} account
 */
const loginOf = (account) =>
  [read(browserStorage), read(tabStorage)]
    .filter((login) => isSameAccount(login, account))
    .sort((a, b) => recencyOf(b) - recencyOf(a) || expiryOf(b) - expiryOf(a))[0];

/** @param {Login} login */
function storeLogin(login) {
  write(tabStorage, login);
  const others = read(browserStorage);
  // New tabs start with the login in localStorage. Do not overwrite a later login, or that of another account.
  if (!others || isExpired(others) || (isSameAccount(others, login) && recencyOf(others) <= recencyOf(login)))
    write(browserStorage, login);
}
/**
 * Removes the account's stored login.
 * @param {Login} account
 * @param {string} [token] If given, only a login with this token is removed.
 */
function removeLogin(account, token) {
  for (const storage of [tabStorage, browserStorage]) {
    const login = read(storage);
    if (!isSameAccount(login, account) || (token && login?.token !== token)) continue;
    storage.removeItem('login');
    storage.removeItem(OTHER_LOGIN);
    if (storage === browserStorage) forgetRenewal();
  }
}

/**
 * Reloads the page with this login.
 * @param {Login} login
 */
export function reloadAs(login) {
  if (hasStorage) write(tabStorage, login);
  else history.replaceState(null, '', `#token=${login.token}`);
  location.reload();
}

const expiryOf = (/** @type {Login | null} */ login) => claimsOf(login?.token ?? '').exp ?? 0;
const isExpired = (/** @type {Login} */ login) => (expiryOf(login) || Infinity) * 1000 < Date.now();
const issueTimeOf = (/** @type {string} */ token) => claimsOf(token).iat ?? claimsOf(token).exp ?? 0;
const recencyOf = (/** @type {Login | null} */ login) => (login && !isExpired(login) ? issueTimeOf(login.token) : -1);

// The token that this tab last passed to its Client. If the server rejects this token, a stored login is removed only
// if it still has the same token, because another tab may have stored a newer one.
let used = '';

const encryptionOption = () => (isSecureContext ? encryption({ lazy: true }) : undefined);

/** @param {Login} login */
const clientOf = (login) =>
  new Client({
    url,
    user: login.user,
    tenant: storageOf(login) || undefined,
    token: () => (used = (loginOf(login) ?? login).token),
    name: 'page',
    threads,
    encryption: encryptionOption(),
  });

// ---- login links ----

/**
 * Says what a logout would lose: unsent messages, and an unsaved recovery key. The temporary Client that reads them
 * never gets a token, so it cannot connect and send them.
 * @param {Login} login
 */
async function describeLosses(login) {
  const tenant = storageOf(login) || undefined;
  const client = new Client({
    url,
    user: login.user,
    tenant,
    token: () => new Promise(() => {}),
    encryption: encryptionOption(),
  });
  await client.connect();
  const unsent = countSends(client.pending) + countFirstMessages(ownerOf(login));
  const isUnsaved = await hasUnsavedKey(client, ownerOf(login));
  await client.close();
  return [unsent > 0 && unsentText(unsent), isUnsaved && t.keyUnsaved].filter(Boolean).join(' ');
}

/** @param {Login} login @param {string} to */
async function confirmLogout(login, to) {
  return confirm(t.insteadOf(login.user, await describeLosses(login).catch(() => ''), to));
}

/**
 * Asks for confirmation if a login link is for a different account than the one that is logged in. Merely opening a
 * link must never log the user out or switch the account.
 * @param {Login} link Its token may be a code.
 * @returns {Promise<boolean>}
 */
async function confirmSwitch(link) {
  const here = read(tabStorage);
  const known = here ?? read(browserStorage);
  if (!known) return true;
  if (known.user !== link.user)
    return here ? confirmLogout(here, link.user) : confirm(t.inThisTab(known.user, link.user));
  await assignStorage(link).catch(() => {}); // the login reports the error
  return isSameAccount(known, link) || isExpired(known) || confirm(t.inThisTab(labelOf(known), labelOf(link)));
}

/** Erases what the app stores for an account outside the client's storage. @param {string} owner */
function eraseStored(owner) {
  const drafts = new Drafts();
  drafts.useStorage(owner, storage);
  drafts.clear();
  eraseFirstMessages(owner);
  takeRenewal(owner);
  for (const key of Object.keys(storage ?? {})) if (key.startsWith(refusedPrefix(owner))) storage?.removeItem(key);
  for (const kind of [
    'conversions',
    'deleted groups',
    'emoji',
    'file limits',
    'in doubt',
    'issued',
    'policies',
    'recovery',
  ])
    browserStorage.removeItem(`${kind} ${owner}`);
  if (browserStorage.getItem(OFFER_ANSWERED) === owner) browserStorage.removeItem(OFFER_ANSWERED);
}

/** Logs out this tab's user if a new login has another user ID, and erases their local data. @param {string} user */
function replace(user) {
  const here = read(tabStorage);
  if (!here || here.user === user) return;
  removeLogin(here);
  eraseStored(ownerOf(here));
  unsubscribe(ownerOf(here)).catch(() => {});
  eraseStorage(here, clientOf(here)).catch(() => {}); // This also closes the user's clients in other tabs.
}

/**
 * Exchanges a one-time login code for a token. The code stays in the URL until this succeeds, so a reload retries it.
 * @param {string} code
 * @returns {Promise<Login>}
 */
async function exchange(code) {
  const id = tabStorage.getItem('entry') ?? newId();
  // Save the request ID for retries. If the response is lost, the code is already used, and the server accepts it again
  // only with the same request ID.
  tabStorage.setItem('entry', id);
  const { user, token } = await request('account.code', { code, client_msg_id: id });
  tabStorage.removeItem('entry');
  return { user, token };
}

/** @type {(() => Promise<void>) | undefined} Uses the opened link, if the server refuses the stored token after all. */
let fallBackToLink;

const cleanAddress = () => history.replaceState(history.state, '', location.pathname + takeFragment());

/**
 * Returns the login from the URL fragment, or else the stored one.
 * @returns {Promise<{login: Login | null, problem?: string}>}
 */
export async function findLogin() {
  for (const login of [read(browserStorage), read(tabStorage)]) if (login) adoptStorage(login);
  const hash = new URLSearchParams(location.hash.slice(1));
  const code = hash.get('code') ?? '';
  const token = hash.get('token') ?? '';
  if (token) cleanAddress();
  const problem = await learnUser(url, token).then(() => '', errorMessage);
  const user = userOf(url, token || code);
  const stored = read(tabStorage) ?? read(browserStorage);
  const known = stored && (loginOf(stored) ?? stored);
  if (!user || !(await confirmSwitch({ user, token: token || code }))) {
    if (code) cleanAddress();
    return { login: known, problem: code && !user ? t.linkIncomplete : problem };
  }
  if (token) {
    replace(user);
    return { login: { user, token } };
  }
  const isKnown = isSameAccount(known, { user, token: code });
  if (isKnown && known && !isExpired(known)) {
    // The link is not needed, so neither its refusal nor an outage may keep the user from the stored chats.
    const timeout = new Promise((done) => setTimeout(done, EXCHANGE_MS));
    const exchanged = exchange(code).catch(() => undefined);
    const login = await Promise.race([exchanged, timeout.then(() => undefined)]);
    cleanAddress();
    if (login) return { login };
    exchanged.then((late) => late && loginOf(known) && storeLogin(late)); // the code is used up
    fallBackToLink = async () => reloadAs((await exchanged) ?? (await exchange(code)));
    return { login: known };
  }
  try {
    const login = await exchange(code);
    cleanAddress();
    replace(login.user);
    return { login };
  } catch (error) {
    const refusal = /** @type {import('./accounts.js').ApiError} */ (error);
    const { name } = refusal;
    const isOver = name in t.linkProblems;
    if (isOver) cleanAddress();
    if (isOver && isKnown) return { login: known }; // single sign-on may renew its token
    return {
      login: null,
      problem: /** @type {Record<string, string>} */ (t.linkProblems)[name] ?? t.loadAgain(errorMessage(refusal)),
    };
  }
}

// ---- session ----

// true while the user is logging out or changing the password, so that the disconnect is expected
let isLeaving = false;
/** @type {Login} The login with which this tab has started. */
let current;
/** @type {(problem: string, renews?: boolean) => void} Shows the login form. */
let end = () => {};

/**
 * @param {Login} login It must have a storage; see assignStorage().
 * @param {(problem: string, renews?: boolean) => void} ended `renews` is true if single sign-on should start by itself.
 * @returns {Client}
 */
export function logIn(login, ended) {
  storeLogin(login);
  current = login;
  end = ended;
  const client = clientOf(login);
  // True once the end of the session has been reported to `ended`. It guards against a second report: client.close()
  // below emits another `connection` event, which lacks the reason.
  let isOver = false;
  // The app removes a link from the address bar before the server has accepted the token.
  let unopenedLink = location.hash;
  client.on('connection', ({ state, error, server, erased }) => {
    if (erased) forgetAccount(); // in every tab, because each has its own login and drafts
    // An old link or a restored tab can bring back a logged-out token. It must not erase the data of a later login.
    const issuedKey = `issued ${ownerOf(login)}`;
    const isLatest = issueTimeOf(used) >= Number(browserStorage.getItem(issuedKey));
    if (server && !isOver && !isLeaving) {
      if (isLatest) tryToStore(issuedKey, issueTimeOf(used));
      confirmStorage(login, server.tenant);
      unopenedLink = '';
      fallBackToLink = undefined;
      if (!login.hasPassword && !isExpired(login)) allowRenewal(ownerOf(login));
    }
    const needsToken = REAUTH.has(error?.code ?? 0);
    if (isOver || isLeaving || (state !== 'closed' && !needsToken)) return;
    isOver = true;
    if (!needsToken) fallBackToLink = undefined; // the user may have logged out in another tab
    if (error?.name === 'wrong_user' && yieldStorage(login, client)) return reloadAs(login);
    const link = needsToken ? unopenedLink : '';
    const problem = error ? t.sessionEnded(errorMessage(error)) : '';
    if (error?.loggedOut && isLatest) {
      const erasure = eraseLocalData().catch(errorMessage);
      return void erasure.then((warning) => endSession(warning || problem, link));
    }
    removeLogin(login, needsToken ? used || login.token : undefined);
    if (needsToken) client.close(); // unsent messages and keys are kept for the next login
    const renews =
      error?.name === 'token_expired' && !login.hasPassword && !loginOf(login) && takeRenewal(ownerOf(login));
    endSession(problem, link, renews);
  });
  return client;
}

/** Shows the login form. @param {string} problem @param {string} link Opens after the login. @param {boolean} [renews] */
function endSession(problem, link, renews) {
  if (link && !location.hash) history.replaceState(null, '', link);
  // Reload if another tab logs this user in again. After a password change, it may have done so already.
  const reloadIfLoggedIn = () => loginOf(current) && location.reload();
  addEventListener('storage', reloadIfLoggedIn);
  reloadIfLoggedIn();
  fallBackToLink?.().catch(() => {});
  end(problem, renews);
}

/**
 * Returns what the service worker needs to connect as this device: the token, and the name of the SDK's database.
 * Returns undefined for a login that is only this tab's, whose token must not outlive the tab.
 */
export function loginForWorker() {
  const login = read(browserStorage);
  if (!login || !isSameAccount(login, current)) return undefined;
  const storage = storageOf(login);
  return { token: login.token, database: `parley${storage && `:${storage}`} ${login.user} ${url}` };
}

/** Returns true if the current user logged in with a password. */
export const hasPassword = () => Boolean(loginOf(current)?.hasPassword);

/**
 * Sends an account request with the current user's token.
 * @param {string} type
 * @param {Record<string, unknown>} fields
 */
const accountRequest = (type, fields) => request(type, fields, { token: loginOf(current)?.token });

/** Erases the current login, and the account's data outside the client's storage. */
function forgetAccount() {
  removeLogin(current);
  model.clearStorage();
  eraseStored(model.owner);
}

/**
 * Returns a warning if the data has to remain until the disk has room. The login goes last: if the page closes earlier,
 * the server refuses a revoked token again at the next start, which repeats the erasure.
 */
async function eraseLocalData() {
  isLeaving = true;
  history.replaceState(null, '', location.pathname);
  unsubscribe(model.owner).catch(() => {});
  try {
    await eraseStorage(current, model.client);
    return '';
  } catch (error) {
    if (/** @type {Error} */ (error).name !== 'storage') throw error;
    return t.notErased;
  } finally {
    forgetAccount();
  }
}

/** Logs out and erases all local data. Every tab then shows the login form. */
export async function logOut() {
  const token = loginOf(current)?.token;
  forgetAccount(); // its token is still valid, so it must not survive if the page closes now
  // The token is revoked last, because the removal of the encryption device needs it.
  const warning = await eraseLocalData().finally(() => {
    const timeout = new Promise((done) => setTimeout(done, LOGOUT_MS));
    return Promise.race([request('account.logout', {}, { token }).catch(() => {}), timeout]);
  });
  end(warning);
}

/** Revokes the user's tokens on all devices and logs out. On failure, rejects with an ApiError and changes nothing. */
export const logOutEverywhere = () => leaveBy('account.logout', { all: true }, '');
/** @param {string} password */
export const deleteAccount = (password) => leaveBy('account.delete', { password }, t.accountDeleted);

/**
 * @param {string} type
 * @param {Record<string, unknown>} fields
 * @param {string} words
 */
async function leaveBy(type, fields, words) {
  isLeaving = true;
  await accountRequest(type, fields).catch((error) => {
    isLeaving = false;
    throw error;
  });
  end((await eraseLocalData()) || words);
}

/**
 * Changes the password. That revokes all existing tokens, so the app then logs in again.
 * @param {string} password
 * @param {string} fresh
 */
export async function changePassword(password, fresh) {
  isLeaving = true;
  try {
    await accountRequest('account.password', { password, new_password: fresh });
    const { user, token } = await request('account.login', { user: model.me, password: fresh });
    storeLogin({ user, token, hasPassword: true });
    reloadAs({ user, token, hasPassword: true });
  } catch (error) {
    isLeaving = false;
    throw error;
  }
}
