// What the user did to messages, as it will look when the server has it: edits, deletions, reactions. engine.js gives every message
// through here, so nothing that was done without a connection seems lost. Pure.
import { changeMessage } from './chats.js';

/**
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {import('./protocol.js').Message} Message
 */

/** @type {Record<string, import('./protocol.js').EntryKind>} */
const KINDS = { 'message.edit': 'edited', 'message.delete': 'deleted', 'message.react': 'reacted' };
/** @param {OutboxItem} item */
export const isChange = ({ type }) => type in KINDS;

/** @param {Message} message @param {OutboxItem} item @returns {Message} */
function after(message, { type, fields, atMs }) {
  const { reaction, off = false } = fields;
  const isMine = message.reactions?.some((one) => one.reaction === reaction && one.mine) ?? false;
  if (KINDS[type] === 'reacted' && isMine === !off) return message;
  const entry = { ...fields, chat: message.chat, seq: 1, kind: KINDS[type], sender: 'me', editedMs: atMs };
  const { asOf, ...now } = changeMessage({ ...message }, entry, 'me');
  return now;
}

export class Echo {
  /** @type {OutboxItem[]} the server has these, and their entries are still to come */
  #confirmed = [];

  /** The server has it. @param {OutboxItem} item with its answer in `sent` */
  confirm(item) {
    this.#confirmed = [...this.#confirmed, item];
  }
  /** @param {(chat: string, seq: number) => boolean} has is this entry here? */
  forget(has) {
    if (this.#confirmed.length > 0)
      this.#confirmed = this.#confirmed.filter(({ sent }) => sent && !has(sent.chat, sent.seq));
  }

  /** @template {Message} M @param {M[]} messages @param {OutboxItem[]} items not confirmed yet @returns {M[]} */
  show(messages, items) {
    const own = [...this.#confirmed, ...items].filter(isChange);
    if (own.length === 0) return messages;
    const isAbout =
      (/** @type {Message} */ { chat, seq }) =>
      (/** @type {OutboxItem} */ { fields }) =>
        fields.chat === chat && fields.seq === seq;
    return messages.map((message) => /** @type {M} */ (own.filter(isAbout(message)).reduce(after, message)));
  }
}
