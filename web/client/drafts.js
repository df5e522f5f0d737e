// Returns to the server's draft if no state update reports a confirmed one. Another device may have restored the
// previous draft, and the cache cannot tell that update from a stale one.
import { STALE_DRAFT_MS } from './chats.js';

// The time online after which a confirmed change that the server has not reported counts as lost, as after a restore.
export const CONFIRMED_MS = 10000;

export class Drafts {
  #context;
  /** @type {Map<string, {drafts: unknown, timer: unknown}>} By chat ID. */
  #awaited = new Map();
  #isLive = false;
  #isClosed = false;

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {boolean} isLive Whether the client has caught up. Timers run only then. */
  setLive(isLive) {
    this.#isLive = isLive && !this.#isClosed;
    for (const id of [...this.#awaited.keys(), ...this.#context.cache.ids]) this.chatChanged(id);
  }

  /** @param {string} id */
  chatChanged(id) {
    const { cache, clock, offline } = this.#context;
    const drafts = this.#isLive ? cache.get(id)?.drafts : undefined;
    const old = this.#awaited.get(id);
    if (drafts === old?.drafts) return;
    clock.clear(old?.timer);
    this.#awaited.delete(id);
    // The plain client only postpones an update that it has ignored, until it would no longer count as stale.
    if (!(offline ? drafts?.own.length : drafts?.ignored)) return;
    const timer = clock.set(() => this.#giveUp(id), offline ? CONFIRMED_MS : STALE_DRAFT_MS);
    this.#awaited.set(id, { drafts, timer });
  }

  close() {
    this.#isClosed = true;
    this.setLive(false);
  }

  /** @param {string} id */
  #giveUp(id) {
    const { cache, isCurrent, messages, persist, show } = this.#context;
    this.#awaited.delete(id);
    if (!isCurrent()) return this.chatChanged(id); // the update may be waiting behind a slow listener
    const { drafts, encrypted, own } = cache.get(id) ?? {};
    if (!drafts || encrypted) return; // the draft of an encrypted chat exists only on this device
    const [replyTo, ...words] = drafts.told.split(' ');
    const told = { draft: words.join(' '), draftReplyTo: Number(replyTo) };
    Object.assign(cache.edit(id), { drafts: undefined, own: { ...own, ...told } });
    messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
    show();
  }
}
