// IndexedDB storage for browsers, with all rows in one object store.
//
// Only one tab writes at a time (tabs.js), but a frozen tab may resume without knowing that another tab has taken over.
// Each call of open() therefore stores a new fencing token in the database. A write with an older token fails.
import { isFull } from './full.js';
import { eraseSoon, finishErasure } from './erasure.js';
import { resultOf } from './request.js';

/** @typedef {import('../internal.js').Rows} Rows */

const STORE = 'rows';
const WRITER = 'writer';

const replaced = () => Object.assign(new Error('another tab has taken over'), { name: 'replaced' });

/** @implements {Rows} */
export class IndexedRows {
  /** @type {IDBDatabase | undefined} */
  #db;
  #name;
  #fence;
  /** @type {unknown} The token that the database must have. It is the previous writer's until this one is stored. */
  #writer;
  /** @type {unknown} Later writes fail with it until reopen(), because they may depend on the refused one. */
  #refusal;

  /** @param {string} name @param {string} fence */
  constructor(name, fence) {
    this.#name = name;
    this.#fence = fence;
  }

  /**
   * Rejects if the browser blocks storage. On a full disk, the result refuses writes.
   * @param {string} name
   * @param {string} fence The fencing token, unique for each open.
   */
  static async open(name, fence) {
    const rows = new IndexedRows(name, fence);
    await rows.reopen().catch((error) => {
      if (!rows.#db && !isFull(error)) throw error;
      rows.#refusal = error;
    });
    return rows;
  }

  /** Rejects if the database has been deleted since open(), or if another tab has taken it over. */
  async reopen() {
    const isFirst = !this.#db;
    this.#db?.close();
    if (isFirst) await finishErasure(this.#name);
    const request = indexedDB.open(this.#name, 1);
    request.onupgradeneeded = () => (isFirst ? request.result.createObjectStore(STORE) : request.transaction?.abort());
    const db = await resultOf(request);
    // Close this connection when another tab deletes the database, so that the deletion is not blocked.
    db.onversionchange = () => db.close();
    this.#db = db;
    await this.#transact('default', (store, writer) => {
      if (isFirst) this.#writer = writer;
      if (writer !== this.#writer) throw replaced();
      store.put(this.#fence, WRITER);
    });
    this.#writer = this.#fence;
    this.#refusal = undefined;
  }

  get #connection() {
    if (!this.#db) throw this.#refusal;
    return this.#db;
  }

  /**
   * @param {IDBTransactionDurability} durability
   * @param {(store: IDBObjectStore, writer: unknown) => void} change It throws to abort the transaction.
   * @param {(error: unknown) => void} [onAbort] Runs before the next transaction starts.
   * @returns {Promise<void>}
   */
  #transact(durability, change, onAbort) {
    return new Promise((done, fail) => {
      const transaction = this.#connection.transaction(STORE, 'readwrite', { durability });
      const store = transaction.objectStore(STORE);
      /** @type {unknown} */
      let problem;
      store.get(WRITER).onsuccess = ({ target }) => {
        try {
          change(store, /** @type {IDBRequest} */ (target).result);
        } catch (error) {
          problem = error;
          transaction.abort();
        }
      };
      transaction.oncomplete = () => done();
      transaction.onabort = () => {
        problem ??= transaction.error ?? new Error('the browser aborted the IndexedDB write');
        onAbort?.(problem);
        fail(problem);
      };
    });
  }

  get database() {
    return this.#name;
  }

  /** @param {string[]} keys @returns {Promise<any[]>} */
  async get(keys) {
    const store = this.#connection.transaction(STORE).objectStore(STORE);
    return Promise.all(keys.map((key) => resultOf(store.get(key))));
  }

  /** @param {string} from @param {string} to @param {number} [limit] */
  async range(from, to, limit) {
    const store = this.#connection.transaction(STORE).objectStore(STORE);
    return resultOf(store.getAll(IDBKeyRange.bound(from, to, false, true), limit));
  }

  /** @param {import('../internal.js').Batch} batch @returns {Promise<void>} */
  write({ clear = [], put = [], isOptional }) {
    // By default, a browser may report success before the data is on disk. The server can resend all data except the
    // outbox (the keys under "o/"), so only outbox writes wait for the disk.
    const durability = put.some(([key]) => key.startsWith('o/')) ? 'strict' : 'default';
    const change = (/** @type {IDBObjectStore} */ store, /** @type {unknown} */ writer) => {
      if (writer !== this.#writer) throw replaced();
      if (this.#refusal) throw this.#refusal;
      for (const [from, to] of clear) store.delete(IDBKeyRange.bound(from, to, false, true));
      for (const [key, value] of put) value === undefined ? store.delete(key) : store.put(value, key);
    };
    return this.#transact(durability, change, isOptional ? undefined : (error) => (this.#refusal = error));
  }

  async close() {
    this.#db?.close();
  }

  async erase() {
    this.#db?.close();
    await eraseSoon(this.#name);
  }
}
