// Gives the device's push registration a secret, with which a logout can remove it without a token.
import { sha256 } from './sha256.js';

/**
 * @typedef {{secret?: string, tenant?: string, covered?: boolean}} Removal `covered` is true if the device has no
 *   registration that lacks the secret, such as one of release 1.1.0.
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {import('../internal.js').Put} Put
 */

const KEY = 'k/push';

export class Registration {
  /** @type {Removal} */
  removal = {};
  #context;
  #logouts;
  #isSupported = false;
  /** @type {string | undefined} */
  #tenant;

  /** @param {import('../internal.js').OfflineContext} context @param {import('../internal.js').OfflineOptions} options */
  constructor(context, { logouts }) {
    this.#context = context;
    this.#logouts = logouts;
  }

  async load() {
    const { rows } = this.#context;
    const [device, removal = {}] = await rows.get(['k/device', KEY]);
    this.removal = removal;
    if (!device) await rows.write({ put: this.#set({ covered: true }) });
  }

  /** @param {Removal} change @returns {Put[]} */
  #set(change) {
    this.removal = { ...this.removal, ...change };
    return this.rows;
  }

  /** @returns {Put[]} */
  get rows() {
    return [[KEY, this.removal]];
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ server }) {
    if (!server) return;
    this.#isSupported = Boolean(server.features?.includes('push_secret'));
    this.#tenant = server.tenant;
    // The session may repeat a registration on this connection.
    const { secret, covered } = this.removal;
    if (!this.#isSupported && secret && covered) this.#context.persist({ put: this.#set({ covered: false }) });
  }

  /** Returns the fields of a `device.push` request, after its secret is stored. @param {Record<string, any>} fields */
  async prepare(fields) {
    if (Object.keys(fields).length === 0) return fields;
    const { secret = this.#newSecret(), covered } = this.removal;
    const removal = this.#isSupported ? { secret, covered, tenant: this.#tenant } : { secret, covered: false };
    await this.#context.persist({ put: this.#set(removal) });
    return { ...fields, secret };
  }

  // React Native has no secure random numbers, so the token adds to them.
  #newSecret() {
    const { newId, updateSession } = this.#context;
    let seed = newId() + newId();
    updateSession(({ login }) => (seed += login.token));
    return sha256(seed).slice(0, 32);
  }

  /** Returns the rows to write for an item that the server has confirmed. @param {OutboxItem} item @returns {Put[]} */
  confirmed({ type, fields }) {
    if (type !== 'device.push') return [];
    const isRegistered = Object.keys(fields).length > 0;
    if (isRegistered) this.#logouts.dropStuck(this.#context.rows).catch(() => {}); // the next registration tries again
    return this.#set({ covered: this.#isSupported || !isRegistered });
  }

  /** A copy of this storage has used the secret to log out. @param {OutboxItem} item @returns {Put[]} */
  refused({ type, error }) {
    return type === 'device.push' && error?.name === 'conflict' ? this.#set({ secret: undefined }) : [];
  }
}
