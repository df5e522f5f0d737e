// The option `pendingInList`: shows the unsent messages in the chat list. Does no I/O.
import { newChat, toPublicChat } from '../chats.js';
import { newestFirst } from '../client.js';

/**
 * @typedef {import('../index.js').Chat} Chat
 * @typedef {import('../index.js').Pending} Pending
 */

/** Changes only if the chat list may change. @param {Pending[]} pending */
export const listedPartOf = (pending) =>
  JSON.stringify(
    pending.flatMap(({ type, id, fields, error, sent }) =>
      type === 'send' ? [id, fields.chat, fields.body, error?.name, sent?.seq] : [],
    ),
  );

/** @param {Chat} chat @param {Pending[]} items The chat's messages in the outbox. @returns {Chat} */
function withPending(chat, items) {
  const pendingMessage = items
    .filter(({ fields, error, atMs }) => !fields.threadOnly && (!error || atMs >= (chat.last?.tsMs ?? 0)))
    .at(-1);
  return {
    ...chat,
    ...(pendingMessage && { pendingMessage }),
    ...(items.some(({ error }) => error) && { failed: true }),
  };
}

/**
 * @param {Chat[]} chats
 * @param {Pending[]} outbox
 * @param {Record<string, string>} contacts
 * @returns {Chat[]} In display order.
 */
export function rowsWithPending(chats, outbox, contacts) {
  const messages = outbox.filter(({ type }) => type === 'send');
  if (messages.length === 0) return chats;
  const ids = new Map(chats.map((chat) => [chat.id, chat]));
  const peers = new Map(chats.map((chat) => [chat.peer, chat]));
  /** @type {Map<Chat, Pending[]>} */
  const items = new Map();
  for (const item of messages) {
    const { chat, to } = item.fields;
    if (to && !peers.has(to)) peers.set(to, toPublicChat({ ...newChat(''), kind: 'direct', peer: to }, [], contacts));
    const row = to ? peers.get(to) : ids.get(chat);
    if (row)
      items
        .set(row, items.get(row) ?? [])
        .get(row)
        ?.push(item);
  }
  const added = [...items.keys()].filter(({ id }) => !id);
  // Until its summary names the other user, a direct chat may be the one that an added row stands for.
  const shown = chats.filter(({ kind, peer, unavailable }) => !added[0] || kind !== 'direct' || peer || unavailable);
  const places = new Map(messages.map((item, i) => [item, i + 1]));
  const placeOf = (/** @type {Chat} */ { pendingMessage }) => (pendingMessage && places.get(pendingMessage)) ?? 0;
  const timeOf = (/** @type {Chat} */ { last, pendingMessage }) => Math.max(last?.tsMs ?? 0, pendingMessage?.atMs ?? 0);
  const isImported = (/** @type {Chat} */ { importedMs, pendingMessage }) => Number(importedMs > 0 && !pendingMessage);
  /** @param {Chat} a @param {Chat} b */
  const compare = (a, b) =>
    a.pendingMessage || b.pendingMessage
      ? Number(b.pinned) - Number(a.pinned) ||
        isImported(a) - isImported(b) ||
        timeOf(b) - timeOf(a) ||
        placeOf(b) - placeOf(a)
      : newestFirst(a, b);
  return [...shown, ...added]
    .map((row) => (items.has(row) ? withPending(row, items.get(row) ?? []) : row))
    .sort(compare);
}
