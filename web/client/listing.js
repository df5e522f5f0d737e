// Loads the chat list with pagination. A resync delivers the first page, and this module fetches the other pages. It
// also refetches chats whose cached details are outdated. Chats that the server reported as unavailable are retried
// with exponential backoff.
import { backoff } from './backoff.js';

const BACKOFF_BASE_MS = 2000;
// Delay before outdated chats are fetched, so that a burst of inbox entries causes only one request.
const OUTDATED_MS = 20;
const BACKOFF_CAP_MS = 60000;

export class Listing {
  #options;
  #rest = 0; // Pagination cursor: the next page starts before this inbox_seq. It is 0 if the list is complete.
  #isRunning = false;
  #isClosed = false;
  /** @type {unknown} */
  #timer;

  /** @param {import('./internal.js').ListingOptions} options */
  constructor(options) {
    this.#options = options;
  }

  /**
   * Sets the position of the next page.
   * @param {number} rest
   */
  set(rest) {
    this.#rest = rest;
  }

  /**
   * Applies one page of the chat list.
   * @param {{chats?: import('./protocol.js').Summary[], hasMore?: boolean}} page
   * @param {boolean} [isRetry] Apply only the chats that are unavailable or outdated.
   * @param {Map<string, number | undefined>} [noted] Each chat's newest entry at the time of the request.
   * @returns {number} The position of the next page, or 0 after the last page.
   */
  take({ chats = [], hasMore }, isRetry = false, noted = undefined) {
    const { cache, user } = this.#options;
    for (const summary of chats) {
      const chat = cache.get(summary.chat);
      const isBehind = noted && (chat?.noted ?? 0) > (noted.get(summary.chat) ?? 0);
      if (!isRetry || chat?.unavailable || chat?.outdated) cache.applySummary(summary, user, isBehind);
    }
    return hasMore ? (chats.at(-1)?.inboxSeq ?? 0) : 0;
  }

  /**
   * Fetches the remaining pages, then the outdated and unavailable chats. Returns early if the connection fails; call
   * it again after reconnecting.
   */
  async complete() {
    const { cache } = this.#options;
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    try {
      while (this.#rest > 0) await this.#page(this.#rest, false);
      for (let attempt = 0; cache.isIncomplete || cache.outdated.length > 0; attempt++) {
        await this.#wait(backoff(attempt, cache.isIncomplete ? BACKOFF_BASE_MS : OUTDATED_MS, BACKOFF_CAP_MS));
        await this.#retry();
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
      if (!this.#isClosed) this.#timer = this.#options.clock.set(() => done(undefined), ms);
    });
  }

  /** Cancels the next attempt, so that its timer does not keep a Node process alive. */
  close() {
    this.#isClosed = true;
    this.#options.clock.clear(this.#timer);
  }

  // Reads the server's chat list from the start, until no cached chat is unavailable or outdated or the list ends.
  async #retry() {
    const { cache } = this.#options;
    const missing = new Map(cache.outdated.map((chat) => [chat.id, chat]));
    let before = 0;
    do before = await this.#page(before, true);
    while (before > 0 && (cache.isIncomplete || cache.outdated.length > 0));
    // The server's list can omit a chat, for example after a restore from backup. Clear the `outdated` flag of such
    // a chat, so that it is not requested forever. A chat that changed during the request keeps the flag.
    for (const chat of cache.outdated) if (missing.get(chat.id) === chat) cache.edit(chat.id).outdated = false;
  }

  /** @param {number} before @param {boolean} isRetry */
  async #page(before, isRetry) {
    const { ask, rows, cache, show } = this.#options;
    const noted = new Map(cache.ids.map((id) => [id, cache.get(id)?.noted]));
    const rest = this.take(await ask('chats', before ? { before } : {}), isRetry, noted);
    // Advance the pagination cursor, unless a resync replaced it during the request.
    if (!isRetry && this.#rest === before) this.#rest = rest;
    await rows.write({ put: [...cache.takeDirtyRows(), ['k/listing', this.#rest]] });
    show();
    return rest;
  }
}
