// The user's login and the app's one client. They live outside React, so that a push handler can use them.
import { Accounts } from '@parley/client';
import { deleteTemporaryFiles } from '@parley/client/react-native/expo';
import { claimDatabase, createClient, deleteDatabase } from './client.js';
import { clearNotifications, deletePushToken } from './push';
import {
  hasData,
  isSameAccount,
  readCurrentSlot,
  readLogins,
  saveCurrentSlot,
  saveLogin,
  saveOwner,
  slotFor,
} from './slots.js';
import { tenantOf } from './tokens.js';

/**
 * @typedef {import('./slots.js').PlacedLogin} Login
 *
 * @typedef {object} State
 * @property {boolean} [isLoading]
 * @property {import('@parley/client/react-native').Client} [client] Set while the user is logged in.
 * @property {string} [tenant] The client's tenant, if its token tells it.
 * @property {Error} [failure] Why the secure store or the database could not be opened.
 * @property {{url: string, user?: string}} [previous] Fills in the login form.
 * @property {string} [endReason] The name of the error that has ended the session.
 */

const TOKEN_ERRORS = ['unauthorized', 'token_expired', 'wrong_user'];
const TEMPORARY_ERRORS = ['offline', 'unavailable', 'busy', 'rate_limited'];

/** Deletes what a login has left outside its slot. */
const deleteTraces = () => Promise.all([deleteTemporaryFiles(), clearNotifications()]).catch(console.warn);

class Session {
  /** @type {State} */
  state = { isLoading: true };
  /** @type {Login | undefined} The login of `state.client`. */
  #login;
  /** @type {Set<() => void>} */
  #listeners = new Set();
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  #isPushPending = false; // another slot's push registration could not be removed yet

  constructor() {
    this.#enqueue(async () => {
      await this.#restore();
      await this.#endOtherPush();
    });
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

  /** @param {import('./slots.js').Login} given */
  logIn(given) {
    return this.#enqueue(async () => {
      const logins = await readLogins();
      const login = { ...given, slot: slotFor(given, logins) };
      // The owner of any messages there is unknown. The key file stays, because it may have the only recovery key.
      if (!logins[login.slot]) await deleteDatabase(login.slot);
      // For the same account, a late revocation could include the new token.
      for (const other of logins.filter((one) => !isSameAccount(one, login))) await this.#leave(other, login.slot);
      await saveLogin(login, 'in');
      await saveCurrentSlot(login.slot);
      await this.#open(login);
      await this.#endOtherPush();
    });
  }

  logOut() {
    return this.#enqueue(async () => {
      if (!this.#login) return;
      const { client } = this.state;
      this.#show({ previous: { url: this.#login.url } });
      await this.#erase(this.#login, client);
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

  /** Prepares for another account's login. @param {import('./slots.js').SavedLogin} old @param {number} nextSlot */
  async #leave(old, nextSlot) {
    if (old.stage === 'unregistering') return this.#continueLogout(old);
    if (!hasData(old)) return;
    if (old.slot === nextSlot) return this.#erase(old);
    // The old tenant keeps its slot. On Android, a new push token ends its notifications even if its server is down.
    await deletePushToken().catch(console.warn);
    await deleteTraces();
  }

  /** Ends the notifications of the other slots. An iPhone keeps its push token, and shows whatever is sent to it. */
  async #endOtherPush() {
    const current = await readCurrentSlot();
    this.#isPushPending = false;
    for (const login of await readLogins()) {
      if (login.slot === current || login.stage === 'out') continue;
      const result = await createClient(login).endPush().catch(console.warn);
      if (!result || result === 'pending') this.#isPushPending = true;
    }
  }

  async #restore() {
    await claimDatabase();
    await deleteTemporaryFiles().catch(console.warn);
    const saved = (await readLogins())[await readCurrentSlot()];
    if (!saved) return this.#show({});
    const { url, user, stage, endReason } = saved;
    await saveOwner(saved, stage).catch(console.warn); // release 1.3.0 did not save it
    if (stage === 'in') return this.#open(saved);
    this.#show({ previous: stage === 'expired' ? { url, user } : { url }, endReason });
    if (stage === 'erasing') await this.#erase(saved);
    if (stage === 'unregistering') await this.#continueLogout(saved);
  }

  /** @param {Login} login */
  async #open(login) {
    const client = createClient(login);
    const stop = client.on('connection', ({ error, live }) => {
      if (live && this.#isPushPending) this.#enqueue(() => this.#endOtherPush());
      if (error?.name === 'storage') return this.#show({ failure: error }); // another runtime has the database
      if (!error || !TOKEN_ERRORS.includes(error.name)) return;
      stop();
      this.#enqueue(async () => {
        if (this.state.client !== client) return; // the user has logged out meanwhile
        this.#show({ previous: { url: login.url, user: login.user }, endReason: error.name });
        await client.close();
        await saveLogin(login, 'expired', error.name);
      });
    });
    await client.connect(); // does not wait for the network
    this.#login = login;
    this.#show({ client, tenant: tenantOf(login.token) });
  }

  /** @param {Login} login @param {State['client']} client */
  async #erase(login, client = createClient(login)) {
    await saveLogin(login, 'erasing');
    await deleteTraces();
    const result = await client.logout();
    await saveLogin(login, 'unregistering');
    await this.#finishLogout(login, result);
  }

  /** @param {Login} login */
  async #continueLogout(login) {
    await this.#finishLogout(login, await createClient(login).finishLogout());
  }

  /** @param {Login} login @param {import('@parley/client/react-native').LogoutResult} result */
  async #finishLogout({ slot, url, token }, result) {
    if (result === 'pending') return;
    try {
      if (result === 'deletePushToken') await deletePushToken();
      await new Accounts(url).logOut(token).catch((error) => {
        if (TEMPORARY_ERRORS.includes(error.name)) throw error; // any other token is invalid, or cannot be revoked
      });
    } catch (error) {
      return console.warn('The logout continues at the next start:', error);
    }
    await saveLogin({ slot, url, user: '', token: '' }, 'out');
  }
}

// Fast Refresh can run this file again, and a second client could not open the database.
const globals = /** @type {{parleySession?: Session}} */ (globalThis);
globals.parleySession ??= new Session();
export const session = globals.parleySession;
