// The user's changes that the server has confirmed, but has not yet reported through the inbox. A change to a message
// is shown until its entry arrives, and a draft until its state update does.
//
// The update of a draft may never come: another device may have restored the previous draft, which the cache cannot tell
// from a stale update. The client then returns to the server's draft. With the option `confirmedMs`, that applies to
// every draft, and otherwise only to one whose update the cache has ignored.
import { STALE_DRAFT_MS } from './chats.js';

/** @typedef {import('./internal.js').ConfirmedItem} ConfirmedItem */

export class Confirmed {
  /** @type {ConfirmedItem[]} The changes to messages. */
  items = [];
  #context;
  /** @type {Map<string, {drafts: unknown, timer: unknown}>} By chat ID. */
  #drafts = new Map();
  #isLive = false; // timers run only while the client has caught up

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** Drops the items that the cache reflects. */
  dropReported() {
    for (const item of this.items) if (this.#context.cache.reflects(item.type, item.sent)) this.drop(item);
  }

  /** @param {ConfirmedItem} item */
  drop(item) {
    this.items = this.items.filter((one) => one !== item);
    this.#context.changes?.dropped(item);
  }

  /** @param {{live: boolean}} connection */
  connected({ live }) {
    this.#isLive = live;
    this.update([...this.#drafts.keys()]);
  }

  /** @param {string[]} chats */
  update(chats) {
    for (const id of chats) this.#awaitDraft(id);
  }

  close() {
    this.connected({ live: false });
  }

  /** @param {string} id */
  #awaitDraft(id) {
    const { cache, clock, confirmedMs } = this.#context;
    const drafts = this.#isLive ? cache.get(id)?.drafts : undefined;
    const old = this.#drafts.get(id);
    if (drafts === old?.drafts) return;
    clock.clear(old?.timer);
    this.#drafts.delete(id);
    if (!(confirmedMs ? drafts?.own.length : drafts?.ignored)) return;
    this.#drafts.set(id, { drafts, timer: clock.set(() => this.#giveUpDraft(id), confirmedMs ?? STALE_DRAFT_MS) });
  }

  /** @param {string} id */
  #giveUpDraft(id) {
    const { cache, isCurrent, messages, persist, show } = this.#context;
    this.#drafts.delete(id);
    if (!isCurrent()) return this.#awaitDraft(id); // the update may be waiting behind a slow listener
    const { drafts, encrypted, own } = cache.get(id) ?? {};
    if (!drafts || encrypted) return; // the draft of an encrypted chat exists only on this device
    const [replyTo, ...words] = drafts.told.split(' ');
    const told = { draft: words.join(' '), draftReplyTo: Number(replyTo) };
    Object.assign(cache.edit(id), { drafts: undefined, own: { ...own, ...told } });
    messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
    show();
  }
}
