// Login state: login by link or form (form.js), logout, and password changes. The login persists across reloads and is
// shared with new tabs. A tab that is logged in as a different user keeps its own login.
import { encryption } from '../client/encryption/index.js';
import { newId } from '../client/id.js';
import { Client } from '../client/browser.js';
import { threads } from '../client/threads/index.js';
import { request } from './accounts.js';
import { Drafts } from './drafts.js';
import { countFirstMessages, eraseFirstMessages } from './first_messages.js';
import { countSends } from './media/files.js';
import { model } from './model.js';
import { unsubscribe } from './notify.js';
import { hasStorage, browserStorage, storage, tabStorage } from './storage.js';
import { t } from '../client/view/texts.js';
import { claimsOf, tenantOf, userOf } from './token.js';
import { refusedPrefix } from './unsent.js';
import { errorMessage, unsentText } from '../client/view/format.js';

/**
 * A stored login. `hasPassword` is true if the token was obtained with a password.
 * @typedef {{user: string, token: string, hasPassword?: boolean}} Login
 */

const REAUTH = new Set([200, 201]); // error codes that require a new token
const LOGOUT_MS = 3000; // How long to wait for the server's response to a logout before logging out locally.

const url = `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}/v1/ws`;

/**
 * @param {import('./storage.js').KeyValueStore} storage
 * @returns {Login | null}
 */
const read = (storage) => JSON.parse(storage.getItem('login') ?? 'null');
/**
 * Returns the user's most recent login. Another tab may have changed the password and stored a new token.
 * @param {string} user
 */
const loginOf = (user) =>
  [read(tabStorage), read(browserStorage)]
    .filter((login) => login?.user === user)
    .sort((a, b) => expiryOf(b) - expiryOf(a))[0];

/** @param {Login} login */
function storeLogin(login) {
  const text = JSON.stringify(login);
  tabStorage.setItem('login', text);
  const others = read(browserStorage);
  // New tabs start with the login in localStorage. Do not overwrite that login if it belongs to another user.
  if (!others || others.user === login.user) browserStorage.setItem('login', text);
}
/**
 * Removes the user's stored login.
 * @param {string} user
 * @param {string} [token] If given, only a login with this token is removed.
 */
function removeLogin(user, token) {
  for (const storage of [tabStorage, browserStorage]) {
    const login = read(storage);
    if (login?.user === user && (!token || login.token === token)) storage.removeItem('login');
  }
}

/**
 * Reloads the page with this login.
 * @param {Login} login
 */
export function reloadAs(login) {
  if (hasStorage) tabStorage.setItem('login', JSON.stringify(login));
  else history.replaceState(null, '', `#token=${login.token}`);
  location.reload();
}

const expiryOf = (/** @type {Login | null} */ login) => claimsOf(login?.token ?? '').exp ?? 0;

// The token that this tab last passed to its Client. If the server rejects this token, a stored login is removed only
// if it still has the same token, because another tab may have stored a newer one.
let used = '';

/** @param {Login} login */
const clientOf = ({ user, token }) =>
  new Client({
    url,
    user,
    token: () => (used = loginOf(user)?.token ?? token),
    name: 'page',
    threads,
    encryption: isSecureContext ? encryption({ lazy: true }) : undefined,
  });

// ---- login links ----

/**
 * Counts the user's unsent messages that are stored in this browser. The temporary Client that reads them never gets a
 * token, so it cannot connect and send them.
 * @param {string} user
 */
async function countUnsentOf(user) {
  const client = new Client({ url, user, token: () => new Promise(() => {}) });
  await client.connect();
  const unsent = countSends(client.pending) + countFirstMessages(user);
  await client.close();
  return unsent;
}

/**
 * Returns the stored login that has the user ID of a token or code, but another tenant. Local data is stored by user ID,
 * so the two cannot be logged in together.
 * @param {string} token
 */
const namesakeOf = (token) =>
  [read(tabStorage), read(browserStorage)].find(
    (login) => login?.user === userOf(token) && tenantOf(login.token) !== tenantOf(token),
  );

/** @param {Login} login @param {string} from @param {string} to */
async function confirmLogout(login, from, to) {
  const unsent = await countUnsentOf(login.user).catch(() => 0);
  return confirm(t.insteadOf(from, unsent > 0 ? unsentText(unsent) : '', to));
}

/**
 * Asks for confirmation if a login link is for a different user than the one who is logged in. Merely opening a link
 * must never log the user out or switch the account.
 * @param {string} user
 * @param {string} token The link's token or code.
 * @returns {Promise<boolean>}
 */
async function confirmSwitch(user, token) {
  const here = read(tabStorage);
  const browser = read(browserStorage);
  const namesake = namesakeOf(token);
  if (here && here.user !== user && !(await confirmLogout(here, here.user, user))) return false;
  if (namesake) return confirmLogout(namesake, `${user} (${tenantOf(namesake.token)})`, `${user} (${tenantOf(token)})`);
  return here !== null || !browser || browser.user === user || confirm(t.inThisTab(browser.user, user));
}

/** Erases what the app stores for a user outside the client's storage. @param {string} user */
function eraseStored(user) {
  const drafts = new Drafts();
  drafts.useStorage(user, storage);
  drafts.clear();
  eraseFirstMessages(user);
  for (const key of Object.keys(storage ?? {})) if (key.startsWith(refusedPrefix(user))) storage?.removeItem(key);
  browserStorage.removeItem(`emoji ${user}`);
}

/** Logs a user out, and erases their local data. @param {Login} login */
function forget(login) {
  const client = clientOf(login);
  removeLogin(login.user);
  eraseStored(login.user);
  unsubscribe(login.user).catch(() => {});
  return client.erase().catch(() => {}); // erase() also closes the user's clients in other tabs.
}

/**
 * Logs out the users whom a new login replaces: this tab's user, and one with the same ID in another tenant.
 * @param {Login} login
 */
async function replace({ user, token }) {
  const here = read(tabStorage);
  const namesake = namesakeOf(token);
  if (here && here.user !== user) forget(here);
  if (namesake) await forget(namesake);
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

const cleanAddress = () => history.replaceState(history.state, '', location.pathname);

/**
 * Returns the login from the URL fragment, or else the stored one.
 * @returns {Promise<{login: Login | null, problem?: string}>}
 */
export async function findLogin() {
  const hash = new URLSearchParams(location.hash.slice(1));
  const code = hash.get('code') ?? '';
  const token = hash.get('token') ?? '';
  if (token) cleanAddress();
  const user = userOf(token || code);
  const known = read(tabStorage) ?? read(browserStorage);
  if (!user || !(await confirmSwitch(user, token || code))) {
    if (code) cleanAddress();
    return { login: known, problem: code && !user ? t.linkIncomplete : '' };
  }
  if (token) {
    await replace({ user, token });
    return { login: { user, token } };
  }
  try {
    const login = await exchange(code);
    cleanAddress();
    await replace(login);
    return { login };
  } catch (error) {
    const { name, message } = /** @type {import('./accounts.js').ApiError} */ (error);
    const isOver = name in t.linkProblems;
    if (isOver) cleanAddress();
    // The link is no longer valid, but its user is already logged in, so keep that login.
    if (isOver && known?.user === user) return { login: known };
    return {
      login: null,
      problem:
        /** @type {Record<string, string>} */ (t.linkProblems)[name] ?? t.loadAgain(errorMessage({ name, message })),
    };
  }
}

// ---- session ----

// true while the user is logging out or changing the password, so that the disconnect is expected
let isLeaving = false;
let end = (/** @type {string} */ _) => {}; // shows the login form

/**
 * @param {Login} login
 * @param {(problem: string) => void} ended
 * @returns {Client}
 */
export function logIn(login, ended) {
  storeLogin(login);
  end = ended;
  const client = clientOf(login);
  // True once the end of the session has been reported to `ended`. It guards against a second report: client.close()
  // below emits another `connection` event, which lacks the reason.
  let isOver = false;
  client.on('connection', ({ state, error }) => {
    const needsToken = REAUTH.has(error?.code ?? 0);
    if (isOver || isLeaving || (state !== 'closed' && !needsToken)) return;
    isOver = true;
    removeLogin(login.user, needsToken ? used || login.token : undefined);
    if (needsToken) client.close(); // unsent messages are kept for the next login
    // Reload if another tab logs this user in again. After a password change, it may have done so already.
    const reloadIfLoggedIn = () => loginOf(login.user) && location.reload();
    addEventListener('storage', reloadIfLoggedIn);
    reloadIfLoggedIn();
    ended(error ? t.sessionEnded(errorMessage(error)) : '');
  });
  return client;
}

/** Returns true if the current user logged in with a password. */
export const hasPassword = () => Boolean(loginOf(model.me)?.hasPassword);

/**
 * Sends an account request with the current user's token.
 * @param {string} type
 * @param {Record<string, unknown>} fields
 */
export const accountRequest = (type, fields) => request(type, fields, { token: loginOf(model.me)?.token });

async function eraseLocalData() {
  isLeaving = true;
  history.replaceState(null, '', location.pathname);
  removeLogin(model.me);
  model.clearStorage();
  eraseStored(model.me);
  await model.client.erase();
}

/** Logs out and erases all local data. Every tab then shows the login form. */
export async function logOut() {
  const token = loginOf(model.me)?.token;
  // The token is revoked last, because the removal of the encryption device needs it.
  await eraseLocalData().finally(() => {
    const timeout = new Promise((done) => setTimeout(done, LOGOUT_MS));
    return Promise.race([request('account.logout', {}, { token }).catch(() => {}), timeout]);
  });
  end('');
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
  await eraseLocalData();
  end(words);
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
