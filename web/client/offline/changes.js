// Keeps changes that have left the outbox, in the rows `r/`: rejected ones until the user deals with them, and confirmed
// ones until the cache has their result. Applies all changes to pins, quotes and each chat's last message.
import { applyToMessage } from '../chats.js';
import { CONFIRMED_MS } from '../drafts.js';
import { padded } from '../messages.js';
import { isChange } from '../optimistic.js';

/**
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {import('../internal.js').Put} Put
 * @typedef {import('../protocol.js').Message} Message
 */

const REJECTED_MAX = 100;

/** @param {OutboxItem} item */
const keyOf = ({ n }) => `r/${padded(n)}`;
/** @param {OutboxItem} item */
const changesText = ({ type, fields }) =>
  type === 'message.delete' || (type === 'message.edit' && !fields.metadataOnly);

/** @param {number[]} pins @param {OutboxItem} item */
function pinsAfter(pins, { type, fields: { seq, off, forMe } }) {
  if (type === 'message.pin' && !off) return pins.includes(seq) ? pins : [...pins, seq];
  return type === 'message.pin' || (type === 'message.delete' && !forMe) ? pins.filter((one) => one !== seq) : pins;
}

export class Changes {
  #context;
  /** @type {OutboxItem[]} Each has `sent` or `error`. */
  #kept = [];
  #lastKept = 0;
  /** @type {Map<OutboxItem, unknown>} */
  #timers = new Map();
  /** @type {Map<string, OutboxItem>} The changes that the application's quotes show, by ID. */
  #quoted = new Map();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    this.#kept = await this.#context.rows.range('r/', 'r0');
    this.#lastKept = this.#kept.at(-1)?.n ?? 0;
    for (const item of this.#kept) if (item.sent && isChange(item)) this.#context.optimistic.confirm(item);
  }

  get rejected() {
    return this.#kept.filter(({ error }) => error);
  }
  get #applied() {
    return [...this.#kept, ...this.#context.mutations.items].filter(({ error }) => !error);
  }

  /** @param {OutboxItem} item @param {OutboxItem['sent']} sent @returns {Put[]} */
  ended(item, sent) {
    const { cache, messages, persist } = this.#context;
    const { type, fields, error } = item;
    if (sent && !type.startsWith('message.')) {
      // The chat's row has the result of a change such as muting. A running resync must write its rows first.
      if (type !== 'send') messages.serialize(() => persist({ put: cache.takeDirtyRows() }));
      return [];
    }
    const hasEntry = sent && (type !== 'message.react' || !cache.get(fields.chat)?.channel);
    if (!(hasEntry || error) || type === 'send' || type === 'read') return [];
    const kept = { ...item, sent, n: ++this.#lastKept };
    this.#kept.push(kept);
    return [[keyOf(kept), kept], ...this.remove(this.rejected.slice(0, -REJECTED_MAX))];
  }

  /** @param {OutboxItem[]} items @returns {Put[]} */
  remove(items) {
    this.#kept = this.#kept.filter((item) => !items.includes(item));
    return items.map((item) => [keyOf(item), undefined]);
  }

  /** Call this when the connection, the outbox or a chat has changed. @param {boolean} isLive */
  update(isLive) {
    const { cache, clock } = this.#context;
    if (!isLive) this.stopTimers();
    for (const item of this.#kept) {
      if (!item.sent) continue;
      if (cache.has(item.sent.chat, item.sent.seq)) this.#forget(item);
      else if (isLive && !this.#timers.has(item))
        this.#timers.set(
          item,
          clock.set(() => this.#giveUp(item), CONFIRMED_MS),
        );
    }
    const before = this.#quoted;
    this.#quoted = new Map(this.#applied.filter(changesText).map((item) => [item.id, item]));
    for (const [id, item] of [...before, ...this.#quoted])
      if (before.has(id) !== this.#quoted.has(id)) this.#emitReplies(item);
  }

  stopTimers() {
    for (const timer of this.#timers.values()) this.#context.clock.clear(timer);
    this.#timers.clear();
  }

  /** @param {OutboxItem} item */
  #forget(item) {
    const { clock, persist, messages, optimistic } = this.#context;
    clock.clear(this.#timers.get(item));
    this.#timers.delete(item);
    const put = this.remove([item]);
    // The cache has an entry before the storage does.
    return messages.serialize(() => {
      optimistic.forget((chat, seq) => chat === item.sent?.chat && seq === item.sent.seq);
      return persist({ put });
    });
  }

  /** @param {OutboxItem} item */
  async #giveUp(item) {
    const { cache, show, refetch } = this.#context;
    await this.#forget(item);
    cache.touch(item);
    show();
    refetch({ chat: item.fields.chat, seq: item.fields.seq });
  }

  /** @param {OutboxItem} item */
  #emitReplies({ fields: { chat, seq } }) {
    const { messages, emitChanged } = this.#context;
    const read = async () => {
      const replies = await this.#context.rows.range(`q/${chat}/${padded(seq)}`, `q/${chat}/${padded(seq + 1)}`);
      return messages.get(replies.map((reply) => ({ chat, seq: reply })));
    };
    messages.serialize(read).then(emitChanged, this.#context.failed);
  }

  /** @param {Message} message @returns {Message} */
  showQuote(message) {
    const { chat, quote } = message;
    const { user } = this.#context;
    let now = message;
    for (const { type, fields } of quote ? this.#applied.filter(changesText) : []) {
      if (fields.chat !== chat || fields.seq !== quote?.seq) continue;
      const entry = { ...message, seq: Infinity, refSeq: fields.seq, sender: user, body: fields.body };
      const kind = type === 'message.edit' ? 'edited' : 'deleted';
      now = applyToMessage(now, { ...entry, kind, users: fields.forMe ? [user] : [] }, user);
    }
    return now;
  }

  /** @param {import('../index.js').Chat[]} chats */
  showChats(chats) {
    const applied = this.#applied.filter(({ type }) => type.startsWith('message.'));
    return chats.map((chat) => {
      const items = applied.filter(({ fields }) => fields.chat === chat.id);
      if (items.length === 0) return chat;
      const last = chat.last && this.showQuote(this.#context.optimistic.show([chat.last], items)[0]);
      return { ...chat, last, pinnedMessages: items.reduce(pinsAfter, chat.pinnedMessages) };
    });
  }
}
