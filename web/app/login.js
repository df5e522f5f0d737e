// Who is logged in: by a link, or by the form (form.js), kept for reloads and new tabs. A tab that somebody else has logged in to
// keeps its own person.
import { newId } from '../client/id.js';
import { Client } from '../client/index.js';
import { request } from './accounts.js';
import { countSends } from './files.js';
import { model } from './model.js';
import { isKept, ofBrowser, ofTab } from './storage.js';
import { t } from './texts.js';
import { problemWords, unsentWords } from './format.js';

/** hasPassword: the token came for a password. @typedef {{user: string, token: string, hasPassword?: boolean}} Login */

const REAUTH = new Set([200, 201]); // codes of errors: another token is needed
const LOGOUT_MS = 3000; // without the server, one is logged out all the same

const url = `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}/v1/ws`;

/** @param {import('./storage.js').Keeper} storage @returns {Login | null} */
const read = (storage) => JSON.parse(storage.getItem('login') ?? 'null');
/** The newest login of this user: another tab may have changed the password. @param {string} user */
const loginOf = (user) =>
  [read(ofTab), read(ofBrowser)].filter((login) => login?.user === user).sort((a, b) => endOf(b) - endOf(a))[0];

/** @param {Login} login */
function keep(login) {
  const text = JSON.stringify(login);
  ofTab.setItem('login', text);
  const others = read(ofBrowser);
  if (!others || others.user === login.user) ofBrowser.setItem('login', text); // new tabs begin with it
}
/** @param {string} user @param {string} [token] only this one */
function forget(user, token) {
  for (const storage of [ofTab, ofBrowser]) {
    const login = read(storage);
    if (login?.user === user && (!token || login.token === token)) storage.removeItem('login');
  }
}

/** Load the page again as this user. @param {Login} login */
export function begin(login) {
  if (isKept) ofTab.setItem('login', JSON.stringify(login));
  else history.replaceState(null, '', `#token=${login.token}`);
  location.reload();
}

/** @param {string} token @returns {{sub?: unknown, exp?: number}} */
function claimsOf(token) {
  try {
    return JSON.parse(atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));
  } catch {
    return {};
  }
}
/** Whom a token or a code is for. @param {string} token @returns {string} '' if it is none */
export function userOf(token) {
  const { sub } = claimsOf(token);
  return typeof sub === 'string' ? sub : '';
}
const endOf = (/** @type {Login | null} */ login) => claimsOf(login?.token ?? '').exp ?? 0;

let used = ''; // the token that this tab gave last; one tab of a browser does it for all

/** @param {Login} login */
const clientOf = ({ user, token }) =>
  new Client({ url, user, token: () => (used = loginOf(user)?.token ?? token), name: 'page' });

// ---- a link ----

// What somebody wrote here, and the server does not have. Without a token nothing is said to the server.
/** @param {string} user */
async function countUnsentOf(user) {
  const client = new Client({ url, user, token: () => new Promise(() => {}) });
  await client.connect();
  const unsent = countSends(client.pending);
  await client.close();
  return unsent;
}

// A link alone neither logs anybody out nor makes somebody write under another name.
/** @param {string} user @returns {Promise<boolean>} */
async function isWanted(user) {
  const here = read(ofTab);
  const browser = read(ofBrowser);
  if (here && here.user !== user) {
    const unsent = await countUnsentOf(here.user).catch(() => 0);
    return confirm(t.insteadOf(here.user, unsent > 0 ? unsentWords(unsent) : '', user));
  }
  return here !== null || !browser || browser.user === user || confirm(t.inThisTab(browser.user, user));
}

/** Whoever was here makes room. @param {string} user */
function replace(user) {
  const here = read(ofTab);
  if (!here || here.user === user) return;
  forget(here.user);
  clientOf(here)
    .erase()
    .catch(() => {}); // in all tabs
}

// The code stays in the address until the server has taken it, so one can load the page again if that fails.
/** @param {string} code @returns {Promise<Login>} */
async function exchange(code) {
  const id = ofTab.getItem('entry') ?? newId();
  ofTab.setItem('entry', id); // if the answer is lost, the same may ask again
  const { user, token } = await request('account.code', { code, client_msg_id: id });
  ofTab.removeItem('entry');
  return { user, token };
}

const cleanAddress = () => history.replaceState(history.state, '', location.pathname);

/** @returns {Promise<{login: Login | null, problem?: string}>} the login of the address, or the one from before */
export async function findLogin() {
  const hash = new URLSearchParams(location.hash.slice(1));
  const code = hash.get('code') ?? '';
  const token = hash.get('token') ?? '';
  if (token) cleanAddress();
  const user = userOf(token || code);
  const known = read(ofTab) ?? read(ofBrowser);
  if (!user || !(await isWanted(user))) {
    if (code) cleanAddress();
    return { login: known, problem: code && !user ? t.linkIncomplete : '' };
  }
  if (token) {
    replace(user);
    return { login: { user, token } };
  }
  try {
    const login = await exchange(code);
    cleanAddress();
    replace(user);
    return { login };
  } catch (error) {
    const { name, message } = /** @type {import('./accounts.js').Refusal} */ (error);
    const isOver = name in t.linkProblems;
    if (isOver) cleanAddress();
    if (isOver && known?.user === user) return { login: known }; // the link by which one came is opened again
    return {
      login: null,
      problem:
        /** @type {Record<string, string>} */ (t.linkProblems)[name] ?? t.loadAgain(problemWords({ name, message })),
    };
  }
}

// ---- the session ----

let isLeaving = false; // the tokens are void because the user wanted it
let end = (/** @type {string} */ _) => {}; // shows the form

/** @param {Login} login @param {(problem: string) => void} ended @returns {Client} */
export function logIn(login, ended) {
  keep(login);
  end = ended;
  const client = clientOf(login);
  let isOver = false; // said once: closing says it again, without the reason
  client.on('connection', ({ state, error }) => {
    const needsToken = REAUTH.has(error?.code ?? 0);
    if (isOver || isLeaving || (state !== 'closed' && !needsToken)) return;
    isOver = true;
    forget(login.user, needsToken ? used || login.token : undefined);
    if (needsToken) client.close(); // what is not sent yet stays here, for the next login
    addEventListener('storage', () => loginOf(login.user) && location.reload()); // another tab has a new token
    ended(error ? t.sessionEnded(problemWords(error)) : '');
  });
  return client;
}

/** Did this person log in with a password? */
export const hasPassword = () => Boolean(loginOf(model.me)?.hasPassword);

/** A request about the account of whoever is logged in. @param {string} type @param {Record<string, unknown>} fields */
export const askAccount = (type, fields) => request(type, fields, { token: loginOf(model.me)?.token });

async function eraseHere(problem = '') {
  isLeaving = true;
  history.replaceState(null, '');
  forget(model.me);
  model.forget();
  await model.client.erase();
  end(problem);
}

/** Forget everything on this device. All tabs then show the form. */
export async function logOut() {
  const isToldBy = new Promise((done) => setTimeout(done, LOGOUT_MS));
  await Promise.race([askAccount('account.logout', {}).catch(() => {}), isToldBy]);
  await eraseHere();
}

/** The same on all devices: no token is good any more. Rejects with a Refusal, and then nothing is done. */
export const logOutEverywhere = () => leaveBy('account.logout', { all: true }, '');
/** @param {string} password */
export const deleteAccount = (password) => leaveBy('account.delete', { password }, t.accountDeleted);

/** @param {string} type @param {Record<string, unknown>} fields @param {string} words */
async function leaveBy(type, fields, words) {
  isLeaving = true;
  await askAccount(type, fields).catch((error) => {
    isLeaving = false;
    throw error;
  });
  await eraseHere(words);
}

/** All tokens of before are void, so this one logs in again. @param {string} password @param {string} fresh */
export async function changePassword(password, fresh) {
  isLeaving = true;
  try {
    await askAccount('account.password', { password, new_password: fresh });
    const { user, token } = await request('account.login', { user: model.me, password: fresh });
    keep({ user, token, hasPassword: true });
    begin({ user, token, hasPassword: true });
  } catch (error) {
    isLeaving = false;
    throw error;
  }
}
