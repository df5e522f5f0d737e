// Loads the chat list with pagination. A resync delivers the first page, and this module fetches the others. It then
// retries the chats that the server reported as unavailable, with exponential backoff.
import { backoff } from './backoff.js';

const BACKOFF_BASE_MS = 2000;
const BACKOFF_CAP_MS = 60000;

export class Listing {
  #options;
  #rest = 0; // pagination cursor: the next page starts before this inbox_seq; 0 if the list is complete
  #isRunning = false;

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
   * @param {boolean} [isRetry] Apply only the chats that were unavailable before.
   * @returns {number} The position of the next page, or 0 after the last page.
   */
  take({ chats = [], hasMore }, isRetry = false) {
    const { cache, user } = this.#options;
    for (const summary of chats)
      if (!isRetry || cache.get(summary.chat)?.unavailable) cache.applySummary(summary, user);
    return hasMore ? (chats.at(-1)?.inboxSeq ?? 0) : 0;
  }

  /** Fetches everything that is missing. Returns early if the connection fails; call it again after reconnecting. */
  async complete() {
    const { cache, clock } = this.#options;
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (this.#rest > 0) await this.#page(this.#rest, false);
      for (let attempt = 0; cache.isIncomplete; attempt++) {
        const delay = backoff(attempt, BACKOFF_BASE_MS, BACKOFF_CAP_MS);
        await new Promise((done) => clock.set(() => done(undefined), delay));
        for (let before = 0; before >= 0; ) before = (await this.#page(before, true)) || -1;
      }
    } catch {
      return;
    } finally {
      this.#isRunning = false;
    }
  }

  /** @param {number} before @param {boolean} isRetry */
  async #page(before, isRetry) {
    const { ask, rows, cache, show } = this.#options;
    const rest = this.take(await ask('chats', before ? { before } : {}), isRetry);
    // Advance the pagination cursor, unless a resync replaced it during the request.
    if (!isRetry && this.#rest === before) this.#rest = rest;
    await rows.write({ put: [...cache.takeDirtyRows(), ['k/listing', this.#rest]] });
    show();
    return rest;
  }
}
