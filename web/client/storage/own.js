// Adapter for a custom storage (the `storage` option). It serializes all calls, checks that the storage belongs to the
// user, and rejects writes from a tab that another tab has replaced. The custom storage needs none of this logic.
import { isFull } from './full.js';

/**
 * @typedef {import('../internal.js').Rows} Rows
 * @typedef {import('../index.js').Storage} Storage
 * @typedef {(() => Storage | Promise<Storage>) & {erase?: () => Promise<void>}} Open `erase` needs no free space.
 */

const OWNER = 'k/user';
const WRITER = 'writer';
const ALL = /** @type {[string, string]} */ (['', '~']); // covers all keys, which are ASCII

/** @implements {Rows} */
export class OwnRows {
  #open;
  #storage;
  #fence;
  /** @type {unknown} Later writes fail with it until reopen(), because they may depend on the refused one. */
  #refusal;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();

  /** @param {Open} open @param {Storage} storage @param {string} fence */
  constructor(open, storage, fence) {
    this.#open = open;
    this.#storage = storage;
    this.#fence = fence;
  }

  /**
   * @param {Open} open
   * @param {string} user
   * @param {string} [fence] A fencing token, unique for each open. Needed if tabs share the storage.
   */
  static async open(open, user, fence = '') {
    const storage = await open();
    for (const method of /** @type {const} */ (['get', 'range', 'write', 'close'])) {
      if (typeof storage?.[method] !== 'function') throw new TypeError(`storage: the method ${method} is missing`);
    }
    const rows = new OwnRows(open, storage, fence);
    const [owner = user] = await rows.get([OWNER]);
    if (owner === user)
      await storage.write({
        clear: [],
        put: [
          [OWNER, user],
          [WRITER, fence],
        ],
      });
    else await rows.close();
    if (owner !== user) throw new Error(`this storage belongs to ${owner}; use a separate storage for each user`);
    return rows;
  }

  /** @template T @param {() => T | Promise<T>} work @returns {Promise<T>} */
  #serialize(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /** @param {string[]} keys @returns {Promise<any[]>} */
  get(keys) {
    // A storage based on JSON may return null for a missing key. Convert that to undefined.
    return this.#serialize(async () => (await this.#storage.get(keys)).map((value) => value ?? undefined));
  }
  /** @param {string} from @param {string} to @param {number} [limit] */
  range(from, to, limit) {
    return this.#serialize(() => this.#storage.range(from, to, limit));
  }
  /** @param {import('../internal.js').Batch} batch */
  write({ clear = [], put = [], isOptional }) {
    return this.#serialize(async () => {
      const [writer] = this.#fence ? await this.#storage.get([WRITER]) : [''];
      if (writer !== this.#fence) throw Object.assign(new Error('another tab has taken over'), { name: 'replaced' });
      if (this.#refusal) throw this.#refusal;
      const rows = [...new Map(put)];
      const gone = rows
        .filter(([, value]) => value === undefined)
        // Delete a key by clearing the range from `key` to `key` plus a space. Keys contain no spaces, so the range
        // covers no other key.
        .map(([key]) => /** @type {[string, string]} */ ([key, `${key} `]));
      const batch = { clear: [...clear, ...gone], put: rows.filter(([, value]) => value !== undefined) };
      try {
        if (batch.clear.length + batch.put.length > 0) await this.#storage.write(batch);
      } catch (error) {
        if (!isOptional) this.#refusal = error;
        throw error;
      }
    });
  }
  /** It keeps the connection, because a new one would take the storage from a newer client. */
  async reopen() {
    const [owner] = await this.get([OWNER]);
    if (!owner) throw new Error('the storage has been erased');
    this.#refusal = undefined;
  }
  close() {
    return this.#serialize(async () => void (await this.#storage.close()));
  }

  /** Deletes all rows. Call it after close(). */
  async erase() {
    try {
      const storage = await this.#open();
      try {
        await storage.write({ clear: [ALL], put: [] });
      } finally {
        await storage.close();
      }
    } catch (error) {
      if (!isFull(error) || !this.#open.erase) throw error;
      await this.#open.erase();
    }
  }
}
