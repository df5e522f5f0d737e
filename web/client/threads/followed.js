// The threads that the user follows: one row `t/` each. Notices keep them current once the whole list has been loaded.
import { backoff } from '../backoff.js';
import { afterRequest, changesItems, itemOf, keyOf, latestFirst } from './items.js';

/**
 * @typedef {import('./items.js').Items} Items
 * @typedef {import('../internal.js').Put} Put
 */

const FOLLOWED_MAX = 500; // the server's limit, so one page is a complete snapshot
const BACKOFF_BASE_MS = 2000;
const BACKOFF_CAP_MS = 60000;
const SINCE = 't/'; // the inbox_seq that the loaded list reflects; absent while the list needs loading

export class Followed {
  #context;
  /** @type {Items} */
  #items = new Map();
  /** @type {number | undefined} */
  #since;
  /** @type {Map<string, number> | undefined} While a request runs: the inbox_seq of each thread's latest notice. */
  #noticed;
  #failures = 0;
  /** @type {unknown} */
  #timer;
  #isLive = false;
  /** @type {{sources: unknown[], list: import('../index.js').Thread[]}} */
  #shown = { sources: [], list: [] };

  /** @param {import('../internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    const { rows } = this.#context;
    [this.#since] = await rows.get([SINCE]);
    this.#items = new Map((await rows.range(`${SINCE}\0`, 't0')).map((item) => [keyOf(item), item]));
  }

  /** The items with the user's queued changes. It is the same array for as long as nothing changes. */
  get list() {
    const { mutations, expiry } = this.#context;
    const requests = mutations.items.filter(changesItems);
    const isCleared = (/** @type {import('../index.js').Thread} */ { chat, lastSeq }) =>
      lastSeq > 0 && lastSeq <= mutations.clearedSeq(chat);
    const sources = [this.#items, ...requests, ...[...this.#items.values()].filter(isCleared)];
    const old = this.#shown;
    if (sources.length === old.sources.length && sources.every((one, i) => one === old.sources[i])) return old.list;
    const items = requests.reduce((all, request) => afterRequest(all, request, expiry.skewMs), this.#items);
    const list = [...items.values()].filter((item) => !isCleared(item)).sort(latestFirst);
    this.#shown = { sources, list: JSON.stringify(list) === JSON.stringify(old.list) ? old.list : list };
    return this.#shown.list;
  }

  /** @param {import('../protocol.js').Message[]} notices */
  applyNotices(notices) {
    const items = new Map(this.#items);
    for (const { threadState, inboxSeq = 0 } of notices) {
      if (!threadState || inboxSeq <= (this.#since ?? 0)) continue;
      const key = keyOf(threadState);
      const item = itemOf(threadState, items.get(key));
      if (item) items.set(key, item);
      else items.delete(key);
      this.#noticed?.set(key, inboxSeq);
    }
    return this.#replace(items);
  }

  /** Keeps a confirmed change visible until its notice arrives. @param {import('../internal.js').OutboxItem} request */
  confirmed(request) {
    if (changesItems(request)) this.#replace(afterRequest(this.#items, request, this.#context.expiry.skewMs));
  }

  /** Discards the items and the response to a running request. After a restore, their positions may be too high. */
  outdate() {
    this.#since = this.#noticed = undefined;
    this.#replace(new Map(), [[SINCE, undefined]]);
    this.setLive(this.#isLive);
  }

  /** @param {boolean} isLive True if the client has caught up with a server that has threads. */
  setLive(isLive) {
    this.#isLive = isLive;
    this.#context.clock.clear(this.#timer);
    if (isLive && this.#since === undefined && !this.#noticed) this.#fetch();
  }

  async #fetch() {
    const { ask, clock, show } = this.#context;
    const noticed = new Map();
    this.#noticed = noticed;
    /** @type {{threads?: import('../protocol.js').ThreadState[], inboxSeq?: number} | undefined} */
    const page = await ask('threads', { limit: FOLLOWED_MAX }).catch(() => undefined);
    if (this.#noticed !== noticed) return;
    this.#noticed = undefined;
    if (!page) {
      const ms = backoff(this.#failures++, BACKOFF_BASE_MS, BACKOFF_CAP_MS);
      if (this.#isLive) this.#timer = clock.set(() => this.setLive(this.#isLive), ms);
      return;
    }
    const { threads = [], inboxSeq = 0 } = page;
    const isOvertaken = (/** @type {string} */ key) => noticed.get(key) > inboxSeq;
    const items = new Map([...this.#items].filter(([key]) => isOvertaken(key)));
    for (const state of threads) {
      const item = itemOf(state, this.#items.get(keyOf(state)));
      if (item && !isOvertaken(keyOf(item))) items.set(keyOf(item), item);
    }
    this.#failures = 0;
    this.#since = inboxSeq;
    this.#replace(items, [[SINCE, inboxSeq]]);
    show();
  }

  /** @param {Items} items @param {Put[]} [put] Further rows for the same write. */
  async #replace(items, put = []) {
    const old = this.#items;
    for (const key of new Set([...old.keys(), ...items.keys()]))
      if (old.get(key) !== items.get(key)) put.push([key, items.get(key)]);
    this.#items = items;
    if (put.length > 0) await this.#context.persist({ put });
  }
}
