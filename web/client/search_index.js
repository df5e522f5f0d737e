// Decides which stored messages are in the search index (search.js), so that a start reads only the recent ones.
//
// Each chat is indexed from its newest row backwards. A search continues with the older rows of each chat for as long
// as these could be among its results. Nothing is stored: an earlier release would leave deleted words in such rows.
import { Search } from './search.js';

/**
 * @typedef {import('./internal.js').StoredMessage} StoredMessage
 * @typedef {{id: string, first: number, end?: number, ms?: number}} Rest The rows of a chat that are not indexed, from
 *   the seq `first` to just before `end`. None is newer than `ms`. Both are unset until the chat has been read once.
 * @typedef {{texts: Search, rests: Promise<Set<Rest>>}} State
 */

const RECENT_ROWS = 10000; // indexed in idle time
const IDLE_BATCH = 500; // this takes a few ms
const FIRST_BATCH = 50; // rows per chat in the first round of a search; each round reads ten times as many
const BATCH_MAX = 5000;
const OLDER_MS = 60000; // a page drops the older rows from the index this long after its last search

export class SearchIndex {
  #rows;
  #cache;
  #rowOf;
  #serialize;
  /** @type {State | undefined} */
  #state;
  /** @type {{idle: () => Promise<void>, clock: import('./internal.js').Clock} | undefined} */
  #page;
  /** @type {unknown} */
  #timer;

  /**
   * @param {import('./internal.js').Rows} rows
   * @param {import('./chat_cache.js').ChatCache} cache
   * @param {(chat: string, seq: number) => string} rowOf
   * @param {import('./messages.js').Messages['serialize']} serialize Orders a read among the writes of messages.
   */
  constructor(rows, cache, rowOf, serialize) {
    this.#rows = rows;
    this.#cache = cache;
    this.#rowOf = rowOf;
    this.#serialize = serialize;
  }

  /** Indexes the recent rows in idle time. @param {() => Promise<void>} idle @param {import('./internal.js').Clock} clock */
  start(idle, clock) {
    this.#page = { idle, clock };
    this.#indexRecent(idle).catch(() => {}); // a search reports a failure of the storage
  }

  close() {
    this.#page?.clock.clear(this.#timer);
    this.#page = undefined;
    this.discard();
  }

  /** Call it for each message that has been written. @param {StoredMessage} message */
  put(message) {
    if (message.kind === 'text') this.#state?.texts.put(message);
  }

  /** Call it when rows have been deleted. That is rare, so the next search starts over. */
  discard() {
    this.#state = undefined;
  }

  /** @param {string} words @param {import('./search.js').Options} [options] */
  async find(words, { limit = 50, ...options } = {}) {
    for (let batch = FIRST_BATCH; ; batch = Math.min(10 * batch, BATCH_MAX)) {
      const state = this.#currentState();
      const rests = await state.rests;
      const found = state.texts.find(words, { ...options, limit });
      const last = found[limit - 1];
      const sinceMs = last ? state.texts.timeOf(last) : (options.since ?? 0);
      const due = [...rests].filter(({ id, ms = Infinity }) => ms >= sinceMs && id === (options.chat || id));
      this.#dropOlderLater();
      if (state === this.#state && due.length === 0) return found;
      for (const rest of due) await this.#extend(state, rest, batch);
    }
  }

  #currentState() {
    this.#state ??= { texts: new Search(), rests: this.#listChats() };
    return this.#state;
  }

  /** Reads the first row of each chat. The cache may lack a chat of which the user has only viewed a page. */
  async #listChats() {
    /** @type {Set<Rest>} */
    const rests = new Set();
    try {
      let [row] = await this.#rows.range('m/', 'm0', 1);
      while (row) {
        rests.add({ id: row.chat, first: row.seq });
        [row] = await this.#rows.range(`m/${row.chat}0`, 'm0', 1);
      }
    } catch (error) {
      this.discard();
      throw error;
    }
    return rests;
  }

  /** @param {() => Promise<void>} idle */
  async #indexRecent(idle) {
    await idle();
    if (!this.#page) return;
    const state = this.#currentState();
    const rests = await state.rests;
    const timeOf = (/** @type {Rest} */ { id, ms }) => ms ?? this.#cache.get(id)?.last?.tsMs ?? 0;
    for (let count = 0; count < RECENT_ROWS && rests.size > 0 && state === this.#state; await idle()) {
      const newest = [...rests].reduce((a, b) => (timeOf(b) > timeOf(a) ? b : a));
      count += await this.#extend(state, newest, IDLE_BATCH);
    }
  }

  /**
   * Indexes the newest rows of a rest, and returns their number.
   * @param {State} state @param {Rest} rest @param {number} batch
   */
  #extend(state, rest, batch) {
    return this.#serialize(async () => {
      const rests = await state.rests;
      /** @type {StoredMessage[]} */
      let rows = [];
      // There are gaps between the older pages that the user has viewed.
      for (let span = batch; rows.length === 0 && rests.has(rest) && state === this.#state; span *= 2) {
        const { id, first, end } = rest;
        const begin = Math.max(first, (end ?? (this.#cache.get(id)?.head ?? 0) + 1) - span);
        rows = await this.#rows.range(this.#rowOf(id, begin), end ? this.#rowOf(id, end) : `m/${id}0`);
        rest.end = begin;
        if (begin === first) rests.delete(rest);
      }
      for (const row of rows) this.put(row);
      rest.ms = rows[0]?.tsMs ?? rest.ms;
      return rows.length;
    });
  }

  #dropOlderLater() {
    if (!this.#page) return;
    const { idle, clock } = this.#page;
    clock.clear(this.#timer);
    this.#timer = clock.set(() => {
      if ((this.#state?.texts.size ?? 0) <= 2 * RECENT_ROWS) return;
      this.discard();
      this.start(idle, clock);
    }, OLDER_MS);
  }
}
