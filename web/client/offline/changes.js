// Stores changes that have left the outbox, in the rows `r/`: rejected ones until the user deals with them, and confirmed
// ones for as long as confirmed.js has them. A restore can lose a confirmed change, so each has a deadline.
import { padded } from '../messages.js';

/**
 * @typedef {import('../internal.js').ConfirmedItem} ConfirmedItem
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {import('../internal.js').Put} Put
 */

const REJECTED_MAX = 100;

/** @param {OutboxItem} item */
const keyOf = ({ n }) => `r/${padded(n)}`;

export class Changes {
  /** @type {OutboxItem[]} */
  rejected = [];
  #context;
  #lastKept = 0;
  /** @type {Map<ConfirmedItem, unknown>} */
  #deadlines = new Map();
  /** @type {WeakSet<ConfirmedItem>} */
  #dropping = new WeakSet();
  #isLive = false; // deadlines run only while the client has caught up

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    const kept = await this.#context.rows.range('r/', 'r0');
    this.#lastKept = kept.at(-1)?.n ?? 0;
    this.rejected = kept.filter(({ error }) => error);
    this.#context.confirmed.items = kept.filter(({ sent }) => sent);
  }

  /** Returns the rows to write for an item that the server has confirmed. @param {OutboxItem} item @returns {Put[]} */
  confirmed(item) {
    const { cache, confirmed, messages, persist, registration } = this.#context;
    // The chat's row has the result of a change such as muting. A running resync must write its rows first.
    if (item.type !== 'send' && !item.type.startsWith('message.'))
      messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
    const kept = confirmed.items.find(({ id }) => id === item.id);
    return kept ? [this.#newRow(kept)] : registration.confirmed(item);
  }

  /** Returns the rows to write for a rejected item. @param {OutboxItem} item @returns {Put[]} */
  refused(item) {
    if (/^(send|read|thread\.read)$/.test(item.type)) return [];
    const kept = { ...item };
    this.rejected.push(kept);
    const dropped = this.remove(this.rejected.slice(0, -REJECTED_MAX));
    return [this.#newRow(kept), ...dropped, ...this.#context.registration.refused(item)];
  }

  /** @param {OutboxItem} item @returns {Put} */
  #newRow(item) {
    item.n = ++this.#lastKept;
    return [keyOf(item), item];
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ live }) {
    this.#isLive = live;
    if (!live) this.close();
  }

  update() {
    const { cache, clock, confirmed, confirmedMs } = this.#context;
    for (const item of confirmed.items) {
      if (this.#dropping.has(item)) continue;
      if (cache.reflects(item.type, item.sent)) this.#drop(item);
      else if (this.#isLive && !this.#deadlines.has(item))
        this.#deadlines.set(
          item,
          clock.set(() => this.#giveUp(item), confirmedMs),
        );
    }
  }

  close() {
    for (const timer of this.#deadlines.values()) this.#context.clock.clear(timer);
    this.#deadlines.clear();
  }

  /** The cache has an entry before the storage does. @param {ConfirmedItem} item */
  #drop(item) {
    const { confirmed, messages } = this.#context;
    this.#dropping.add(item);
    return messages.serialize(async () => confirmed.drop(item));
  }

  /** @param {ConfirmedItem} item */
  async #giveUp(item) {
    const { refetch, show } = this.#context;
    await this.#drop(item);
    show();
    refetch({ chat: item.fields.chat, seq: item.fields.seq });
  }

  /** @param {ConfirmedItem} item */
  dropped(item) {
    const { cache, clock, messages, persist } = this.#context;
    cache.touch(item); // the list may have shown the change on top of its entry
    clock.clear(this.#deadlines.get(item));
    this.#deadlines.delete(item);
    messages.serialize(() => persist({ put: [[keyOf(item), undefined]] }));
  }

  /** Drops the rejected changes that a new item replaces. @param {OutboxItem} item */
  replaceWith({ type, fields }) {
    if (type !== 'draft' && type !== 'device.push') return [];
    return this.remove(this.rejected.filter((old) => old.type === type && old.fields.chat === fields.chat));
  }

  /** @param {OutboxItem[]} items Rejected items. @returns {Put[]} */
  remove(items) {
    this.rejected = this.rejected.filter((item) => !items.includes(item));
    return items.map((item) => [keyOf(item), undefined]);
  }

  /** Drops a rejected change. Returns nothing if there is none with this ID. @param {string} id */
  cancel(id) {
    const { mutations, persist } = this.#context;
    const item = this.rejected.find((one) => one.id === id);
    if (!item) return;
    return persist({ put: this.remove([item]) }).then(() => {
      mutations.notify();
      return true;
    });
  }
}
