// Stores the newest page of the chats at the top of the list, so that they are readable offline.
import { newestFirst } from '../client.js';

const PAGE = 50;

export class Prefetch {
  #engine;
  #count;
  #size;
  /** @type {Set<string>} The chats that were fetched on this connection. */
  #fetched = new Set();
  #isRunning = false;

  /** @param {import('../engine.js').Engine} engine @param {number} count @param {number} keep */
  constructor(engine, count, keep) {
    this.#engine = engine;
    this.#count = count;
    this.#size = Math.min(PAGE, keep);
  }

  /** The engine also calls this after a resync. */
  connected() {
    this.#fetched.clear();
    // The server does not announce each post of a closed channel.
    const channels = this.#top().filter((id) => this.#engine.context.cache.get(id)?.channel);
    if (channels.length > 0) this.#engine.heads(channels).catch(() => {});
  }

  /** @param {string[]} changed The list is sorted only if one of these chats needs a page. */
  async update(changed) {
    if (this.#isRunning || !changed.some((id) => this.#isNeeded(id))) return;
    this.#isRunning = true;
    const next = () => this.#top().find((id) => this.#isNeeded(id));
    for (let id = next(); id; id = next()) {
      this.#fetched.add(id);
      const options = { limit: this.#size, main: true };
      await this.#engine.call('history', [id, options]).catch(() => {}); // the next connection tries again
    }
    this.#isRunning = false;
  }

  #top() {
    if (!this.#engine.connection.live || this.#count === 0) return [];
    const listed = this.#engine.snapshot().chats.filter(({ channel, role }) => !channel || role !== 'none');
    return listed
      .sort(newestFirst)
      .slice(0, this.#count)
      .map(({ id }) => id);
  }

  /** @param {string} id */
  #isNeeded(id) {
    const { cache, threads } = this.#engine.context;
    const chat = cache.get(id);
    if (!chat?.last || this.#fetched.has(id) || chat.outdated || chat.role === 'none') return false;
    const { head, from, atStart, channel, last } = chat;
    // With threads, the entries may all be replies. history() then fetches only what the timeline lacks.
    const mayBeShort = head - from + 1 < this.#size || (threads && !channel);
    return head === 0 || (!atStart && mayBeShort) || (channel && head < last.seq);
  }
}
