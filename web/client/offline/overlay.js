// Applies the user's unreported changes to pins, quotes and each chat's last message, and adds the rejected changes and
// the progress of uploads to `pending`.
import { applyToMessage } from '../chats.js';
import { padded } from '../messages.js';
import { withChanges } from '../optimistic.js';

/**
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {import('../protocol.js').Message} Message
 */

/** @param {OutboxItem} item */
const changesText = ({ type, fields }) =>
  type === 'message.delete' || (type === 'message.edit' && !fields.metadataOnly);

/** @param {number[]} pins @param {OutboxItem} item */
function pinsAfter(pins, { type, fields: { seq, off, forMe } }) {
  if (type === 'message.pin' && !off) return pins.includes(seq) ? pins : [...pins, seq];
  return type === 'message.pin' || (type === 'message.delete' && !forMe) ? pins.filter((one) => one !== seq) : pins;
}

export class Overlay {
  #context;
  /** @type {Map<string, OutboxItem>} The changes that the application's quotes show, by ID. */
  #quoted = new Map();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  get #applied() {
    return [...this.#context.confirmed.items, ...this.#context.mutations.items].filter(({ error }) => !error);
  }

  /** Returns an event's detail as the application sees it. @param {string} event @param {any} detail */
  show(event, detail) {
    if (event === 'message' || event === 'changed') return this.showQuote(detail);
    if (event === 'chats') return this.#showChats(detail);
    if (event === 'refused') return this.#showItem(detail);
    const { changes, actions, liveness } = this.#context;
    if (event === 'pending')
      return [...changes.rejected, ...detail, ...actions.pending].map((item) => this.#showItem(item));
    if (event === 'connection' && liveness.isInDoubt) return { ...detail, live: false };
    return detail;
  }

  update() {
    const before = this.#quoted;
    this.#quoted = new Map(this.#applied.filter(changesText).map((item) => [item.id, item]));
    for (const [id, item] of [...before, ...this.#quoted])
      if (before.has(id) !== this.#quoted.has(id)) this.#emitReplies(item);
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
  #showChats(chats) {
    const applied = this.#applied.filter(({ type }) => type.startsWith('message.'));
    return chats.map((chat) => {
      const items = applied.filter(({ fields }) => fields.chat === chat.id);
      if (items.length === 0) return chat;
      const last = chat.last && this.showQuote(withChanges([chat.last], items)[0]);
      return { ...chat, last, pinnedMessages: items.reduce(pinsAfter, chat.pinnedMessages) };
    });
  }

  /** @param {OutboxItem} item */
  #showItem({ n, tried, order, behind, ...item }) {
    return this.#context.uploads.show({ ...item, atMs: item.atMs + this.#context.expiry.skewMs });
  }
}
