// The list of chats, for engine.js: a login brings its first page, the rest is asked for here, and then again those chats of
// which the server could not tell more than that they exist.

const AGAIN_MS = 2000; // first pause before those are asked for again; then twice as long …
const AGAIN_MAX_MS = 60000; // … up to this

export class Listing {
  #o;
  #rest = 0; // the rest is before this inbox_seq; 0: the list is complete
  #isRunning = false;

  /**
   * @param {{user: string, book: import('./chat_cache.js').Book, rows: import('./internal.js').Rows, clock: import('./internal.js').Clock,
   *   ask: (type: string, fields: Record<string, any>) => Promise<any>, show: () => void}} options
   */
  constructor(options) {
    this.#o = options;
  }

  /** Go on from here. @param {number} rest */
  set(rest) {
    this.#rest = rest;
  }

  /**
   * Take a page.
   * @param {{chats?: import('./protocol.js').Summary[], hasMore?: boolean}} page @param {boolean} [again] only what could not be told before
   * @returns {number} where the next page begins; 0: that was the last
   */
  take({ chats = [], hasMore }, again = false) {
    const { book, user } = this.#o;
    for (const summary of chats) if (!again || book.get(summary.chat)?.unavailable) book.takeSummary(summary, user);
    return hasMore ? (chats.at(-1)?.inboxSeq ?? 0) : 0;
  }

  /** Ask for all that is missing. Ends when there is nothing, or no connection: then it is to be called again. */
  async complete() {
    const { book, clock } = this.#o;
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      while (this.#rest > 0) await this.#page(this.#rest, false);
      for (let pause = AGAIN_MS; book.isIncomplete; pause = Math.min(2 * pause, AGAIN_MAX_MS)) {
        await new Promise((done) => clock.set(() => done(undefined), pause));
        for (let before = 0; before >= 0; ) before = (await this.#page(before, true)) || -1;
      }
    } catch {
      return;
    } finally {
      this.#isRunning = false;
    }
  }

  /** @param {number} before @param {boolean} again */
  async #page(before, again) {
    const { ask, rows, book, show } = this.#o;
    const rest = this.take(await ask('chats', before ? { before } : {}), again);
    if (!again && this.#rest === before) this.#rest = rest; // no resync came in between
    await rows.write({ put: [...book.takeRows(), ['k/listing', this.#rest]] });
    show();
    return rest;
  }
}
