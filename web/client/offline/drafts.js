// Returns to the server's draft if no state update reports a confirmed one. Another device may have restored the
// previous draft, and the cache cannot tell that update from a stale one.
import { CONFIRMED_MS } from './changes.js';

export class Drafts {
  #context;
  /** @type {Map<string, {drafts: unknown, timer: unknown}>} By chat ID. */
  #awaited = new Map();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {string[]} chats The chats that may have changed. @param {boolean} isLive */
  update(chats, isLive) {
    const { cache, clock } = this.#context;
    if (!isLive) return this.stopTimers();
    for (const id of chats) {
      const drafts = cache.get(id)?.drafts;
      const old = this.#awaited.get(id);
      if (drafts === old?.drafts) continue;
      clock.clear(old?.timer);
      this.#awaited.delete(id);
      if (drafts?.own.length) this.#awaited.set(id, { drafts, timer: clock.set(() => this.#giveUp(id), CONFIRMED_MS) });
    }
  }

  stopTimers() {
    for (const { timer } of this.#awaited.values()) this.#context.clock.clear(timer);
    this.#awaited.clear();
  }

  /** @param {string} id */
  #giveUp(id) {
    const { cache, messages, persist, show } = this.#context;
    const { drafts, encrypted, own } = cache.get(id) ?? {};
    if (!drafts || encrypted) return; // the draft of an encrypted chat exists only on this device
    const [replyTo, ...words] = drafts.told.split(' ');
    const told = { draft: words.join(' '), draftReplyTo: Number(replyTo) };
    Object.assign(cache.edit(id), { drafts: undefined, own: { ...own, ...told } });
    messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
    show();
  }
}
