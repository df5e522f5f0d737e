// Optimistic updates: shows the user's edits, deletions and reactions before the server has confirmed them. engine.js
// passes every message through here, so that changes made offline are visible. Does no I/O.
import { changeMessage, isSameReaction, metadataAfter } from './chats.js';

/**
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {import('./protocol.js').Message} Message
 */

/** @type {Record<string, import('./protocol.js').EntryKind>} */
const KINDS = { 'message.edit': 'edited', 'message.delete': 'deleted', 'message.react': 'reacted' };
/** @param {OutboxItem} item */
export const isChange = ({ type }) => type in KINDS;

const TRANSLATIONS = 'parley.translations';

/**
 * An edit keeps the annotations, which win over keys of its own metadata. A new text removes the translations.
 * @param {Message} message
 * @param {OutboxItem['fields']} edit
 */
function metadataAfterEdit({ metadata, patchedKeys = [], encrypted }, edit) {
  const annotations = Object.entries(metadata ?? {}).filter(([key]) => patchedKeys.includes(key));
  const merged = { ...(edit.metadata ?? metadata), ...Object.fromEntries(annotations) };
  if (edit.body !== undefined && !edit.metadataOnly && !encrypted) delete merged[TRANSLATIONS];
  const keys = patchedKeys.filter((key) => key in merged);
  return { metadata: metadataAfter(undefined, merged), patchedKeys: keys.length > 0 ? keys : undefined };
}

/** @param {Message} message @param {OutboxItem} item @returns {Message} */
function after(message, { type, fields, atMs }) {
  if (fields.metadataPatch) return message; // only the server can write annotations
  const { reaction = '', off = false } = fields;
  const isMine = message.reactions?.some((one) => isSameReaction(one.reaction, reaction) && one.mine) ?? false;
  if (KINDS[type] === 'reacted' && isMine === !off) return message;
  const kept = (fields.keepMentions || fields.body === undefined) && {
    mentions: message.mentions,
    mentionAll: message.mentionAll,
  };
  const entry = {
    ...fields,
    ...kept,
    body: fields.body ?? message.body,
    ...metadataAfterEdit(message, fields),
    unedited: undefined,
    chat: message.chat,
    seq: 1,
    kind: KINDS[type],
    sender: message.sender,
    users: fields.forMe && !message.deleted ? [message.sender] : undefined,
    encrypted: message.encrypted,
    editedMs: atMs,
  };
  const { asOf, ...now } = changeMessage({ ...message }, entry, message.sender);
  return now;
}

/**
 * Returns the messages with the user's changes applied.
 * @template {Message} M
 * @param {M[]} messages
 * @param {OutboxItem[]} items
 * @returns {M[]}
 */
export function withChanges(messages, items) {
  const own = items.filter(isChange);
  if (own.length === 0) return messages;
  const isAbout =
    (/** @type {Message} */ { chat, seq, messageId }) =>
    (/** @type {OutboxItem} */ { fields }) =>
      fields.chat === chat && fields.seq === seq && (fields.messageId ?? messageId) === messageId;
  return messages.map((message) => /** @type {M} */ (own.filter(isAbout(message)).reduce(after, message)));
}
