// In-memory storage, used when there is no persistent storage and in tests. storage/file.js extends it with a file.

/** @typedef {import('../internal.js').Rows} Rows */

/** @implements {Rows} */
export class MemoryRows {
  /** @type {Map<string, any>} */
  values = new Map();
  /** @type {string[]} Sorted. */
  #keys = [];
  /** @type {string[]} New keys that have not been merged into #keys yet. */
  #fresh = [];

  /** @param {string[]} keys @returns {Promise<any[]>} */
  async get(keys) {
    return keys.map((key) => this.values.get(key));
  }

  /** @param {string} from @param {string} to @param {number} [limit] */
  async range(from, to, limit = Infinity) {
    this.#sort();
    const begin = this.#place(from);
    const keys = this.#keys.slice(begin, Math.min(this.#place(to), begin + limit));
    return keys.map((key) => this.values.get(key));
  }

  /** @param {import('../internal.js').Batch} batch */
  async write(batch) {
    this.apply(batch);
  }

  /** @param {import('../internal.js').Batch} batch */
  apply({ clear = [], put = [] }) {
    for (const [from, to] of clear) {
      this.#sort();
      const begin = this.#place(from);
      for (const key of this.#keys.splice(begin, this.#place(to) - begin)) this.values.delete(key);
    }
    for (const [key, value] of put) {
      if (value === undefined) this.#delete(key);
      else this.#set(key, value);
    }
  }

  async close() {}
  async erase() {
    this.values.clear();
    this.#keys = [];
    this.#fresh = [];
  }

  /** @param {string} key @param {unknown} value */
  #set(key, value) {
    if (!this.values.has(key)) this.#fresh.push(key);
    this.values.set(key, value);
  }

  /** @param {string} key */
  #delete(key) {
    if (!this.values.delete(key)) return;
    this.#sort();
    this.#keys.splice(this.#place(key), 1);
  }

  #sort() {
    if (this.#fresh.length > 100) {
      this.#keys = [...this.#keys, ...this.#fresh].sort((a, b) => (a < b ? -1 : 1));
    } else {
      for (const key of this.#fresh) this.#keys.splice(this.#place(key), 0, key);
    }
    this.#fresh = [];
  }

  /**
   * Returns the number of keys that sort before this one.
   * @param {string} key
   */
  #place(key) {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#keys[middle] < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
