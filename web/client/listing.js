// Loads the chat list with pagination. A resync delivers the first page, and this module fetches the other pages. It
// also refetches chats whose cached details are outdated. Chats that the server reported as unavailable are retried
// with exponential backoff.
import { backoff } from './backoff.js';

/** @typedef {{before?: number, pageToken?: string}} Position The fields that select a page of the list. */

const BACKOFF_BASE_MS = 2000;
// Delay before outdated chats are fetched, so that a burst of inbox entries causes only one request.
const OUTDATED_MS = 20;
const BACKOFF_CAP_MS = 60000;
const PAGE = 100; // chats per page, and per `heads` request
const PAGES = 5; // pages that the server may join into one response

export class Listing {
  #context;
  /** @type {Position | null} The next page, or null if the list is complete. */
  #rest = null;
  #isRunning = false;
  #isClosed = false;
  /** @type {unknown} */
  #timer;
  #endWait = () => {};

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** Restores the position of the next page. The cache must already be loaded. */
  async load() {
    const { rows, cache } = this.#context;
    const [before = 0, page] = await rows.get(['k/listing', 'k/page']);
    // Release 0.1.0 writes only `k/listing`. It could skip chats during an import, so such a list is fetched again.
    if (page?.before === before) this.#rest = before ? page : null;
    else if (before || cache.ids.some((id) => cache.get(id)?.importedMs)) this.#rest = {};
  }

  /** @returns {import('./internal.js').Put[]} The rows that persist the position of the next page. */
  get rows() {
    const page = { before: 0, ...this.#rest };
    return [
      ['k/listing', page.before],
      ['k/page', page],
    ];
  }

  get isComplete() {
    const { cache } = this.#context;
    return !this.#rest && !cache.isIncomplete && cache.outdated.length === 0;
  }

  /**
   * Starts a new list.
   * @param {import('./protocol.js').ChatList} page The first page, from a resync.
   */
  restart(page) {
    this.#rest = this.#take(page);
  }

  /**
   * Applies one page of the chat list.
   * @param {import('./protocol.js').ChatList} page
   * @param {boolean} [isRetry] Apply only the chats that are unavailable or outdated.
   * @param {Map<string, number | undefined>} [noted] Each chat's newest entry at the time of the request.
   * @param {(id: string) => boolean} [isOvertaken] Whether a chat's details have changed since the request.
   * @returns {Position | null} The next page, or null after the last page.
   */
  #take({ chats = [], hasMore, nextPageToken }, isRetry = false, noted = undefined, isOvertaken = () => false) {
    const { cache, channels, user } = this.#context;
    for (const summary of chats) {
      const chat = cache.get(summary.chat);
      const isBehind = noted && (chat?.noted ?? 0) > (noted.get(summary.chat) ?? 0);
      if (isRetry && !chat?.unavailable && !chat?.outdated) continue;
      // `heads` fetches the details of a channel that has changed, but only the list has its position.
      if (chat?.channel && isOvertaken(chat.id)) {
        cache.edit(chat.id).order = Math.max(chat.order, summary.inboxSeq ?? 0);
        channels.expire(chat.id);
      } else cache.applySummary(summary, user, isBehind, isOvertaken(summary.chat));
    }
    const before = chats.at(-1)?.inboxSeq;
    return hasMore && before ? { before, pageToken: nextPageToken } : null;
  }

  /**
   * Fetches the remaining pages, then the outdated and unavailable chats. Returns early if the connection fails; call
   * it again after reconnecting.
   */
  async complete() {
    const { cache } = this.#context;
    if (this.#isClosed) return;
    if (this.#rest) this.#endWait(); // a resync has started a new list
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (let attempt = 0; !this.isComplete;) {
        if (this.#rest) attempt = 0;
        else await this.#wait(backoff(attempt++, cache.isIncomplete ? BACKOFF_BASE_MS : OUTDATED_MS, BACKOFF_CAP_MS));
        await (this.#rest ? this.#page(this.#rest, false) : this.#retry());
      }
    } catch {
      return;
    } finally {
      this.#isRunning = false;
    }
  }

  /** @param {number} ms */
  #wait(ms) {
    return new Promise((done) => {
      this.#endWait = () => {
        this.#context.clock.clear(this.#timer);
        done(undefined);
      };
      if (!this.#isClosed) this.#timer = this.#context.clock.set(this.#endWait, ms);
    });
  }

  /** Cancels the next attempt, so that its timer does not keep a Node process alive. */
  close() {
    this.#isClosed = true;
    this.#context.clock.clear(this.#timer);
  }

  // Fetches the outdated and unavailable chats by ID. `heads` omits a channel that the user can no longer read, so the
  // list is searched for any chat that it does not return.
  async #retry() {
    const { cache } = this.#context;
    const missing = [...cache.outdated, ...cache.unavailable];
    const ids = [...new Set(missing.map(({ id }) => id))];
    while (ids.length > 0) await this.#page({ chats: ids.splice(0, PAGE) }, true);
    /** @type {Position | null} */
    let position = {};
    while (position && missing.some((chat) => cache.get(chat.id) === chat)) position = await this.#page(position, true);
    // The server's list can omit a chat, for example after a restore from backup. Clear the flags of such a chat, so
    // that it is not requested forever. A chat that changed during the request keeps them. An outdated channel stays
    // outdated, because a `heads` request updates it.
    for (const chat of missing)
      if (cache.get(chat.id) === chat)
        Object.assign(cache.edit(chat.id), { unavailable: false, outdated: Boolean(chat.channel && chat.outdated) });
  }

  /** @param {Position | {chats: string[]}} position @param {boolean} isRetry */
  async #page(position, isRetry) {
    const { query, rows, cache, show, resumeChat } = this.#context;
    const noted = new Map(cache.ids.map((id) => [id, cache.get(id)?.noted]));
    const isOvertaken = cache.watchRevisions();
    const size = { limit: PAGE, pages: isRetry ? undefined : PAGES };
    const page = await ('chats' in position ? query('heads', position) : query('chats', { ...position, ...size }));
    const rest = this.#take(page, isRetry, noted, isOvertaken);
    // Advance the pagination cursor, unless a resync replaced it during the request.
    if (!isRetry && this.#rest === position) this.#rest = rest;
    for (const chat of cache.resumed) await resumeChat(chat);
    await rows.write({ put: [...cache.takeDirtyRows(), ...this.rows] });
    show();
    return rest;
  }
}
