// Rows that the application keeps itself (`storage` in index.d.ts). What is asked of it is done one after the other, so it need not know
// of order; nor of users, nor of tabs: a tab that slept while another one took over writes no more.

/**
 * @typedef {import('../internal.js').Rows} Rows
 * @typedef {import('../index.js').Storage} Storage
 * @typedef {() => Storage | Promise<Storage>} Open
 */

const OWNER = 'k/user';
const WRITER = 'writer';
const ALL = /** @type {[string, string]} */ (['', '~']); // keys are of ASCII

/** @implements {Rows} */
export class OwnRows {
  #open;
  #storage;
  #mark;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();

  /** @param {Open} open @param {Storage} storage @param {string} mark */
  constructor(open, storage, mark) {
    this.#open = open;
    this.#storage = storage;
    this.#mark = mark;
  }

  /** @param {Open} open @param {string} user @param {string} [mark] another one at each opening, where tabs share it */
  static async open(open, user, mark = '') {
    const storage = await open();
    for (const method of /** @type {const} */ (['get', 'range', 'write', 'close'])) {
      if (typeof storage?.[method] !== 'function') throw new TypeError(`storage: it has no method ${method}`);
    }
    const rows = new OwnRows(open, storage, mark);
    const [owner = user] = await rows.get([OWNER]);
    if (owner === user)
      await storage.write({
        clear: [],
        put: [
          [OWNER, user],
          [WRITER, mark],
        ],
      });
    else await rows.close();
    if (owner !== user) throw new Error(`this storage belongs to ${owner}: each user needs one of their own`);
    return rows;
  }

  /** @template T @param {() => T | Promise<T>} work @returns {Promise<T>} */
  #next(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /** @param {string[]} keys @returns {Promise<any[]>} */
  get(keys) {
    return this.#next(async () => (await this.#storage.get(keys)).map((value) => value ?? undefined)); // of JSON some make null
  }
  /** @param {string} from @param {string} to @param {number} [limit] */
  range(from, to, limit) {
    return this.#next(() => this.#storage.range(from, to, limit));
  }
  /** @param {import('../internal.js').Batch} batch */
  write({ clear = [], put = [] }) {
    return this.#next(async () => {
      const [writer] = this.#mark ? await this.#storage.get([WRITER]) : [''];
      if (writer !== this.#mark) throw Object.assign(new Error('another tab has taken over'), { name: 'replaced' });
      const rows = [...new Map(put)];
      const gone = rows
        .filter(([, value]) => value === undefined)
        .map(([key]) => /** @type {[string, string]} */ ([key, `${key} `])); // no key has a space
      const batch = { clear: [...clear, ...gone], put: rows.filter(([, value]) => value !== undefined) };
      if (batch.clear.length + batch.put.length > 0) await this.#storage.write(batch);
    });
  }
  close() {
    return this.#next(async () => void (await this.#storage.close()));
  }

  /** After close(). */
  async erase() {
    const storage = await this.#open();
    await storage.write({ clear: [ALL], put: [] });
    await storage.close();
  }
}
