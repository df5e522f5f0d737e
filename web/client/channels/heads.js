// Fetches channel summaries with the `heads` request: on demand, and automatically for channels marked as outdated.
import { backoff } from '../backoff.js';
import { isOffline } from '../errors.js';

const HEADS_MAX = 100; // chats per request
const ATTEMPTS = 4; // limits the wait in a channel whose changes overtake every response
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
        await this.fetch(ids, 1);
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

  /**
   * Fetches and applies summaries. A summary that a change has overtaken is discarded and requested again.
   * @param {string[]} ids
   */
  async fetch(ids, attempts = ATTEMPTS) {
    for (let i = 0; i < ids.length; i += HEADS_MAX) await this.#fetchBatch(ids.slice(i, i + HEADS_MAX), attempts);
  }

  /** @param {string[]} ids @param {number} attempts */
  async #fetchBatch(ids, attempts) {
    const { cache, query, user } = this.#context;
    const noted = ids.map((id) => cache.get(id)?.noted);
    const isOvertaken = cache.watchRevisions();
    /** @type {import('../protocol.js').ChatList} */
    const { chats = [] } = await query('heads', { chats: ids });
    const discarded = [];
    for (const [i, id] of ids.entries()) {
      const summary = chats.find(({ chat }) => chat === id);
      const chat = cache.get(id);
      if (!chat) continue;
      if (isOvertaken(id)) {
        cache.edit(id).outdated = true;
        discarded.push(id);
      } else if (summary) cache.applySummary(summary, user, chat.noted !== noted[i]);
      else if (chat.channel) {
        cache.edit(id).outdated = false;
        await this.#owner.removed(id);
      }
    }
    await this.#owner.save();
    if (attempts > 1) await this.fetch(discarded, attempts - 1);
  }
}
