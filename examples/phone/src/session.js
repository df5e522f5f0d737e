// The user's login and the app's one client. They live outside React, so that a push handler can use them.
import { Accounts } from '@parley/client';
import { deleteTemporaryFiles } from '@parley/client/react-native/expo';
import { claimDatabase, createClient, deleteDatabase } from './client.js';
import { clearNotifications, deletePushToken } from './push';
import { readSecret, writeSecret } from './secrets';
import { tenantOf } from './tokens.js';

/**
 * @typedef {import('./client.js').Login} Login
 *
 * @typedef {'in' | 'expired' | 'erasing' | 'unregistering' | 'out'} Stage It is saved with the login, so that the next
 *   start continues a logout that a kill or the network has interrupted.
 * - `expired`: the server rejects the token. The messages stay, and unsent ones are sent after the next login.
 * - `erasing`: the user has logged out, and the database may still have messages.
 * - `unregistering`: the messages are gone, but the server does not know of the logout yet.
 *
 * @typedef {object} State
 * @property {boolean} [isLoading]
 * @property {import('@parley/client/react-native').Client} [client] Set while the user is logged in.
 * @property {Error} [failure] Why the secure store or the database could not be opened.
 * @property {{url: string, user?: string}} [previous] Fills in the login form.
 * @property {string} [endReason] Why the server has ended the session.
 */

const TOKEN_ERRORS = ['unauthorized', 'token_expired'];
const TEMPORARY_ERRORS = ['offline', 'unavailable', 'busy', 'rate_limited'];

/** @param {Login} a @param {Login} b */
const isSameAccount = (a, b) => a.url === b.url && a.user === b.user && tenantOf(a.token) === tenantOf(b.token);

class Session {
  /** @type {State} */
  state = { isLoading: true };
  /** @type {(Login & {stage: Stage, endReason?: string}) | null} */
  #saved = null;
  /** @type {Set<() => void>} */
  #listeners = new Set();
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  constructor() {
    this.#enqueue(() => this.#restore());
  }

  /** @param {() => void} listener */
  subscribe = (listener) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Resolves with the state once no start, login or logout is running. */
  async whenSettled() {
    await this.#queue;
    return this.state;
  }

  /** @param {Login} login */
  logIn(login) {
    return this.#enqueue(async () => {
      const before = this.#saved;
      if (!before) await deleteDatabase(); // if the secure store has lost the login, the data's owner is unknown
      // For the same account, a late revocation could include the new token.
      if (before && !isSameAccount(before, login)) {
        if (before.stage === 'expired') await this.#erase(before);
        if (before.stage === 'unregistering') await this.#continueLogout(before);
      }
      await this.#save(login, 'in');
      await this.#open(login);
    });
  }

  logOut() {
    return this.#enqueue(async () => {
      if (!this.#saved) return;
      const { client } = this.state;
      this.#show({ previous: { url: this.#saved.url } });
      await this.#erase(this.#saved, client);
    });
  }

  /** Runs one step at a time, because only one client can open the database. @param {() => Promise<void>} step */
  #enqueue(step) {
    this.#queue = this.#queue.then(step).catch((failure) => this.#show({ failure }));
    return this.#queue;
  }

  /** @param {State} state */
  #show(state) {
    this.state = state;
    for (const listener of this.#listeners) listener();
  }

  /** @param {Login} login @param {Stage} stage @param {string} [endReason] */
  #save({ url, user, token }, stage, endReason) {
    this.#saved = { url, user, token, stage, endReason };
    return writeSecret('login', JSON.stringify(this.#saved));
  }

  async #restore() {
    await claimDatabase();
    await deleteTemporaryFiles().catch(console.warn);
    this.#saved = JSON.parse((await readSecret('login')) ?? 'null');
    const saved = this.#saved;
    if (!saved) return this.#show({});
    const { url, user, stage, endReason } = saved;
    if (stage === 'in') return this.#open(saved);
    this.#show({ previous: stage === 'expired' ? { url, user } : { url }, endReason });
    if (stage === 'erasing') await this.#erase(saved);
    if (stage === 'unregistering') await this.#continueLogout(saved);
  }

  /** @param {Login} login */
  async #open(login) {
    const client = createClient(login);
    const stop = client.on('connection', ({ error }) => {
      if (!error || !TOKEN_ERRORS.includes(error.name)) return;
      stop();
      this.#enqueue(async () => {
        if (this.state.client !== client) return; // the user has logged out meanwhile
        this.#show({ previous: { url: login.url, user: login.user }, endReason: error.message });
        await client.close();
        await this.#save(login, 'expired', error.message);
      });
    });
    await client.connect(); // does not wait for the network
    this.#show({ client });
  }

  /** @param {Login} login @param {State['client']} client */
  async #erase(login, client = createClient(login)) {
    await this.#save(login, 'erasing');
    await Promise.all([deleteTemporaryFiles(), clearNotifications()]).catch(console.warn);
    const result = await client.logout();
    await this.#save(login, 'unregistering');
    await this.#finishLogout(login, result);
  }

  /** @param {Login} login */
  async #continueLogout(login) {
    await this.#finishLogout(login, await createClient(login).finishLogout());
  }

  /** @param {Login} login @param {import('@parley/client/react-native').LogoutResult} result */
  async #finishLogout({ url, token }, result) {
    if (result === 'pending') return;
    try {
      if (result === 'deletePushToken') await deletePushToken();
      await new Accounts(url).logOut(token).catch((error) => {
        if (TEMPORARY_ERRORS.includes(error.name)) throw error; // any other token is invalid, or cannot be revoked
      });
    } catch (error) {
      return console.warn('The logout continues at the next start:', error);
    }
    await this.#save({ url, user: '', token: '' }, 'out');
  }
}

// Fast Refresh can run this file again, and a second client could not open the database.
const globals = /** @type {{parleySession?: Session}} */ (globalThis);
globals.parleySession ??= new Session();
export const session = globals.parleySession;
