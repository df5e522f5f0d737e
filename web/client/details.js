// Refetches the details of chats after rare entries: the role, member count, pins, avatar, metadata and authors. The
// device has all entries of such a chat, so messages to it do not wait, and only the details of the summary are used.
// listing.js and channels/heads.js fetch the chats that are `outdated` as a whole.
import { backoff } from './backoff.js';
import { applyChangedDetails } from './chats.js';

const HEADS_MAX = 100; // chats per request
// The entries that arrive within BURST_MS cause one request. While changes continue, the delay doubles up to
// BURST_MAX_MS, so that other users' changes cannot use up this user's rate limit. QUIET_MS without one resets it.
const BURST_MS = 20;
const BURST_MAX_MS = 320;
const QUIET_MS = 1000;
const CATCH_UP_MS = 1000; // the longest wait for the end of a catch-up, which a slow listener can prolong
const RETRY_MS = 10000;

export class Details {
  #context;
  /** @type {import('./index.js').Connection | undefined} */
  #connection;
  /** @type {unknown} */
  #timer;
  #isScheduled = false;
  #isFetching = false;
  #rounds = 0;
  #fetchedAt = -Infinity;

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** The engine calls update() next. @param {import('./index.js').Connection} [connection] */
  connected(connection) {
    this.#connection = connection;
    this.#context.clock.clear(this.#timer);
    this.#isScheduled = false;
  }

  /** @param {string[]} chats */
  update(chats) {
    if (!chats.some((id) => this.#dueSeq(id))) return;
    if (this.#context.clock.now() - this.#fetchedAt > QUIET_MS) this.#rounds = 0;
    this.#schedule(this.#connection?.live ? backoff(this.#rounds, BURST_MS, BURST_MAX_MS) : CATCH_UP_MS);
  }

  close() {
    this.connected(undefined);
  }

  /** Returns the chat's `detailsSeq`, unless its whole summary is being fetched anyway. @param {string} id */
  #dueSeq(id) {
    const chat = this.#context.cache.get(id);
    return chat?.outdated || chat?.unavailable ? undefined : chat?.detailsSeq;
  }

  /** @param {number} ms */
  #schedule(ms) {
    if (this.#isScheduled || this.#isFetching || this.#connection?.state !== 'online') return;
    this.#isScheduled = true;
    this.#timer = this.#context.clock.set(() => this.#refresh(), ms);
  }

  async #refresh() {
    const { cache, clock } = this.#context;
    const ids = cache.ids.filter((id) => this.#dueSeq(id));
    this.#isScheduled = false;
    this.#isFetching = true;
    try {
      while (ids.length > 0) await this.#fetch(ids.splice(0, HEADS_MAX));
    } catch {
      this.#isFetching = false;
      return this.#schedule(RETRY_MS);
    }
    this.#isFetching = false;
    this.#fetchedAt = clock.now();
    this.#rounds++;
    this.update(cache.ids);
  }

  /** @param {string[]} ids */
  async #fetch(ids) {
    const { ask, cache, channels, listing, messages, persist, show } = this.#context;
    const requested = ids.map((id) => this.#dueSeq(id));
    /** @type {import('./protocol.js').ChatList} */
    const { chats = [] } = await ask('heads', { chats: ids });
    for (const [i, id] of ids.entries()) {
      const seq = this.#dueSeq(id);
      if (!seq) continue;
      const summary = chats.find(({ chat }) => chat === id);
      if (summary?.unavailable)
        channels.expire(id); // an outdated chat is retried with a backoff
      else applyChangedDetails(cache.edit(id), summary, seq !== requested[i]);
    }
    listing.complete();
    channels.chatsChanged();
    show();
    await messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
  }
}
