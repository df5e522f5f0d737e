// Turns a server's `chats` and `history` responses into the state that every SDK must show.

/** @typedef {import('./match.mjs').Json} Json */

const MESSAGE_KINDS = ['text', 'created', 'added', 'removed', 'left', 'renamed'];

/** @param {Json} entry */
export const isMessage = ({ kind }) => MESSAGE_KINDS.includes(kind);

/** Removes changes of roles and rules, which an SDK may show or omit. @param {Json[]} [messages] */
export const withoutOptional = (messages) => (messages ?? []).filter(({ kind }) => kind !== 'role' && kind !== 'rules');

/**
 * Returns a pattern that also requires the absent fields to be absent.
 * @param {Json | undefined} object
 * @param {string[]} names
 */
const pick = (object, names) => Object.fromEntries(names.map((name) => [name, object?.[name] ?? null]));

/** @param {Json} message */
const expectedMessage = (message) => ({
  ...pick(message, ['seq', 'kind', 'sender', 'sender_name', 'ts_ms', 'body', 'deleted', 'hidden', 'thread', 'replies']),
  ...(!message.deleted && pick(message, ['edited_ms', 'stream'])),
  mentions: message.mentions ?? [],
  attachments: message.attachments ?? [],
  ...(message.metadata && pick(message, ['metadata'])),
  quote: pick(message.quote, ['seq', 'sender', 'sender_name', 'body', 'deleted']),
  reactions: (message.reactions ?? []).map((reaction) => pick(reaction, ['reaction', 'count', 'mine'])),
});

/** @param {Json[]} entries */
export const expectedMessages = (entries) => entries.filter(isMessage).map(expectedMessage);

/** @param {Json} summary */
const expectedChat = (summary) => ({
  ...pick(summary, ['chat', 'role', 'channel', 'encrypted', 'unread', 'mentions', 'read_seq']),
  ...(summary.role !== 'none' && pick(summary, ['member_count'])),
  title: summary.name ?? summary.peer_name ?? summary.peer ?? summary.chat,
  pinned_messages: summary.pinned ?? [],
  // The chat list need not follow the pieces of an open stream.
  last: pick(summary.last, ['seq', 'sender', 'deleted', 'hidden', summary.last?.stream === 'open' ? 'stream' : 'body']),
});

/** @param {Json} a @param {Json} b */
const displayOrder = (a, b) => Number(!b.imported_ms) - Number(!a.imported_ms) || b.last.ts_ms - a.last.ts_ms;

/** @param {Json[]} summaries The user must not have pinned any of them. */
export const expectedChats = (summaries) => [...summaries].sort(displayOrder).map(expectedChat);
