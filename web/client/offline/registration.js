// Gives the device's push registration a secret, with which a logout can remove it without a token.
import { sha256 } from './sha256.js';

/**
 * @typedef {{secret?: string, tenant?: string, covered?: boolean, ownAttempt?: number}} Removal `covered` is true if
 *   the device has no registration that lacks the secret, such as one of release 1.1.0. `ownAttempt` is the last
 *   connection attempt of a client that maintains this row.
 * @typedef {Pick<import('../internal.js').OutboxItem, 'type' | 'error'> & {fields?: object}} Request
 * @typedef {import('../internal.js').Put} Put
 */

const KEY = 'k/push';

/** @param {Removal} removal @returns {Put} */
export const removalRow = (removal) => [KEY, removal];

/** @param {import('../internal.js').Rows} rows @returns {Promise<{device?: string, removal: Removal}>} */
export async function readRemoval(rows) {
  const [device, attempt, removal = {}] = await rows.get(['k/device', 'k/attempt', KEY]);
  // A plain or older client that has connected since then may have registered without the secret.
  return { device, removal: attempt === removal.ownAttempt ? removal : { ...removal, covered: false } };
}

export class Registration {
  /** @type {Removal} */
  removal = {};
  #context;
  #logouts;
  #knowsTenant = false;
  /** @type {string | undefined} */
  #tenant;

  /** @param {import('../internal.js').OfflineContext} context @param {import('../internal.js').OfflineOptions} options */
  constructor(context, { logouts }) {
    this.#context = context;
    this.#logouts = logouts;
  }

  async load() {
    const { rows } = this.#context;
    const { device, removal } = await readRemoval(rows);
    this.removal = removal;
    if (!device) await rows.write({ put: this.#set({ covered: true }) });
  }

  /** Records a connection attempt in the write that stores it. @param {import('../internal.js').Batch} batch */
  withAttempt(batch) {
    const { put = [] } = batch;
    const ownAttempt = Number(put.find(([key]) => key === 'k/attempt')?.[1]);
    return ownAttempt ? { ...batch, put: [...put, ...this.#set({ ownAttempt })] } : batch;
  }

  /** @param {Removal} change @returns {Put[]} */
  #set(change) {
    this.removal = { ...this.removal, ...change };
    return this.rows;
  }

  /** @returns {Put[]} */
  get rows() {
    return [removalRow(this.removal)];
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ server }) {
    if (!server) return;
    this.#knowsTenant = true;
    this.#tenant = server.tenant;
  }

  /** Returns the fields of a `device.push` request, after its secret is stored. @param {Record<string, any>} fields */
  async prepare(fields) {
    if (Object.keys(fields).length === 0) return fields;
    const { secret = this.#newSecret(), covered } = this.removal;
    const removal = this.#knowsTenant ? { secret, covered, tenant: this.#tenant } : { secret, covered: false };
    await this.#context.persist({ put: this.#set(removal) });
    return { ...fields, secret };
  }

  /** Sends a `device.push` request that bypasses the outbox. @param {Record<string, any>} fields */
  async request(fields) {
    const { ask, persist } = this.#context;
    const type = 'device.push';
    try {
      const response = await ask(type, await this.prepare(fields));
      await persist({ put: this.confirmed({ type, fields }) });
      return response;
    } catch (error) {
      await persist({ put: this.refused({ type, error: /** @type {any} */ (error) }) });
      throw error;
    }
  }

  // React Native has no secure random numbers, so the token adds to them.
  #newSecret() {
    const { newId, updateSession } = this.#context;
    let seed = newId() + newId();
    updateSession(({ login }) => (seed += login.token));
    return sha256(seed).slice(0, 32);
  }

  /** Returns the rows to write for a request that the server has confirmed. @param {Request} request @returns {Put[]} */
  confirmed({ type, fields = {} }) {
    if (type !== 'device.push') return [];
    const isRegistered = Object.keys(fields).length > 0;
    if (isRegistered) this.#logouts.dropStuck(this.#context.rows).catch(() => {}); // the next registration tries again
    return this.#set({ covered: true, tenant: this.#tenant });
  }

  /** A copy of this storage has used the secret to log out. @param {Request} request @returns {Put[]} */
  refused({ type, error }) {
    return type === 'device.push' && error?.name === 'conflict' ? this.#set({ secret: undefined }) : [];
  }
}
