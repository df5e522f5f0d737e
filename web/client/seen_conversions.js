// The conversions that one Client sees as pending. Its calls name them to the engine (conversions.js), because a
// conversion can fail before the content arrives there: from another tab, after a change of leader, or in a later step
// of an upload or a stream.
import { isConversion } from './conversions.js';

/** @typedef {import('./internal.js').Conversion} Conversion */

export class SeenConversions {
  /** @type {Conversion[]} */
  #listed = [];
  /** @type {Map<string, Conversion>} This Client's own, until `pending` lists them. */
  #unlisted = new Map();
  /** @type {Set<Map<string, Conversion>>} One for each running call of during(). */
  #records = new Set();

  get current() {
    return [...this.#listed, ...this.#unlisted.values()];
  }

  /** @param {Conversion} conversion */
  started(conversion) {
    this.#unlisted.set(conversion.id, conversion);
    this.#record();
  }

  /** @param {string} id */
  ended(id) {
    this.#unlisted.delete(id);
    this.#listed = this.#listed.filter((one) => one.id !== id);
  }

  /** @param {import('./index.js').Pending[]} pending */
  update(pending) {
    this.#listed = pending.filter(isConversion);
    for (const { id } of this.#listed) this.#unlisted.delete(id);
    this.#record();
  }

  /**
   * Runs `work` with a function that returns all conversions that have been pending since its start.
   * @template T @param {(seen: () => Conversion[]) => Promise<T>} work
   */
  during(work) {
    const record = new Map();
    this.#records.add(record);
    this.#record();
    return work(() => [...record.values()]).finally(() => this.#records.delete(record));
  }

  #record() {
    for (const one of this.current) for (const record of this.#records) record.set(one.id, one);
  }
}
