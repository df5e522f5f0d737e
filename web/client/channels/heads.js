// Fetches channel summaries with the `heads` request: on demand, and automatically for channels marked as outdated.
import { backoff } from '../backoff.js';
import { isOffline } from '../errors.js';

const HEADS_MAX = 100; // chats per request
const DELAY_MS = 20; // a burst of notices within this time causes one request
const RETRY_MS = 1000;
const RETRY_CAP_MS = 60000;

export class Heads {
  #context;
  #owner;
  /** @type {unknown} */
  #timer;
  #isScheduled = false;
  #isClosed = false;
  #failures = 0;

  /** @param {import('../internal.js').Context} context @param {import('../internal.js').HeadsOwner} owner */
  constructor(context, owner) {
    this.#context = context;
    this.#owner = owner;
  }

  close() {
    this.#isClosed = true;
    this.#context.clock.clear(this.#timer);
  }

  /**
   * Marks a chat as outdated and schedules the request.
   * @param {string} id
   */
  expire(id) {
    this.#context.cache.edit(id).outdated = true;
    this.#context.cache.revise(id);
    this.schedule();
  }

  /** Fetches the summaries of all outdated channels soon, and retries until it has them. */
  schedule() {
    const { cache, clock } = this.#context;
    if (this.#isScheduled || this.#isClosed || cache.outdatedChannels.length === 0) return;
    this.#isScheduled = true;
    const delay = this.#failures > 0 ? backoff(this.#failures - 1, RETRY_MS, RETRY_CAP_MS) : DELAY_MS;
    this.#timer = clock.set(async () => {
      const ids = cache.outdatedChannels;
      try {
        await this.fetch(ids);
        this.#failures = ids.some((id) => cache.get(id)?.unavailable) ? this.#failures + 1 : 0;
      } catch (error) {
        this.#failures++;
        // Do not retry after a permanent error. The next notice or connection schedules another attempt.
        if (!isOffline(error)) return;
      } finally {
        this.#isScheduled = false;
      }
      this.schedule();
    }, delay);
  }

  /** @param {string[]} ids */
  async fetch(ids) {
    for (let i = 0; i < ids.length; i += HEADS_MAX) await this.#fetchBatch(ids.slice(i, i + HEADS_MAX));
  }

  /** @param {string[]} ids */
  async #fetchBatch(ids) {
    const { cache, query, user } = this.#context;
    const noted = ids.map((id) => cache.get(id)?.noted);
    const isOvertaken = cache.watchRevisions();
    /** @type {import('../protocol.js').ChatList} */
    const { chats = [] } = await query('heads', { chats: ids });
    for (const [i, id] of ids.entries()) {
      const summary = chats.find(({ chat }) => chat === id);
      const chat = cache.get(id);
      if (!chat) continue;
      if (isOvertaken(id)) cache.edit(id).outdated = true;
      else if (summary) cache.applySummary(summary, user, chat.noted !== noted[i]);
      else if (chat.channel) {
        cache.edit(id).outdated = false;
        await this.#owner.removed(id);
      }
    }
    await this.#owner.save();
  }
}
