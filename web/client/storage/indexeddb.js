// IndexedDB storage for browsers, with all rows in one object store.
//
// Only one tab writes at a time (tabs.js), but a frozen tab may resume without knowing that another tab has taken over.
// Each call of open() therefore stores a new fencing token in the database. A write with an older token fails.

/** @typedef {import('../internal.js').Rows} Rows */

const STORE = 'rows';
const WRITER = 'writer';

/** @template T @param {IDBRequest<T>} request @returns {Promise<T>} */
export const resultOf = (request) =>
  new Promise((done, fail) => {
    request.onsuccess = () => done(request.result);
    request.onerror = () => fail(request.error);
  });

/** @implements {Rows} */
export class IndexedRows {
  #db;
  #name;
  #fence;

  /** @param {IDBDatabase} db @param {string} name @param {string} fence */
  constructor(db, name, fence) {
    this.#db = db;
    this.#name = name;
    this.#fence = fence;
    // Close this connection when another tab deletes the database, so that the deletion is not blocked.
    db.onversionchange = () => db.close();
  }

  /**
   * @param {string} name
   * @param {string} fence The fencing token, unique for each open.
   */
  static async open(name, fence) {
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE);
    const db = await resultOf(request);
    const transaction = db.transaction(STORE, 'readwrite');
    await resultOf(transaction.objectStore(STORE).put(fence, WRITER));
    return new IndexedRows(db, name, fence);
  }

  get database() {
    return this.#name;
  }

  /** @param {string[]} keys @returns {Promise<any[]>} */
  async get(keys) {
    const store = this.#db.transaction(STORE).objectStore(STORE);
    return Promise.all(keys.map((key) => resultOf(store.get(key))));
  }

  /** @param {string} from @param {string} to @param {number} [limit] */
  async range(from, to, limit) {
    const store = this.#db.transaction(STORE).objectStore(STORE);
    return resultOf(store.getAll(IDBKeyRange.bound(from, to, false, true), limit));
  }

  /** @param {import('../internal.js').Batch} batch @returns {Promise<void>} */
  write({ clear = [], put = [] }) {
    // By default, a browser may report success before the data is on disk. The server can resend all data except the
    // outbox (the keys under "o/"), so only outbox writes wait for the disk.
    const durability = put.some(([key]) => key.startsWith('o/')) ? 'strict' : 'default';
    const transaction = this.#db.transaction(STORE, 'readwrite', { durability });
    const store = transaction.objectStore(STORE);
    let problem = new Error('the browser aborted the IndexedDB write');
    store.get(WRITER).onsuccess = ({ target }) => {
      if (/** @type {IDBRequest} */ (target).result !== this.#fence) {
        problem = Object.assign(new Error('another tab has taken over'), { name: 'replaced' });
        return transaction.abort();
      }
      for (const [from, to] of clear) store.delete(IDBKeyRange.bound(from, to, false, true));
      for (const [key, value] of put) value === undefined ? store.delete(key) : store.put(value, key);
    };
    return new Promise((done, fail) => {
      transaction.oncomplete = () => done();
      transaction.onabort = () => fail(problem.name === 'replaced' ? problem : (transaction.error ?? problem));
    });
  }

  async close() {
    this.#db.close();
  }

  async erase() {
    this.#db.close();
    await resultOf(indexedDB.deleteDatabase(this.#name));
  }
}
