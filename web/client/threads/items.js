// Pure functions on the list of followed threads. The server counts; a device only hides what its user has read.

/**
 * @typedef {import('../index.js').Thread} Thread
 * @typedef {Map<string, Thread>} Items By the key of the item's row.
 */

/** @param {{chat?: string, thread?: number}} place */
export const keyOf = ({ chat, thread }) => `t/${chat}/${thread}`;

/** @param {import('../internal.js').OutboxItem} request */
export const changesItems = ({ type, error }) => !error && /^(thread\.(read|follow)|read\.all)$/.test(type);

/** The server's order. @param {Thread} a @param {Thread} b */
export const latestFirst = (a, b) =>
  b.lastMs - a.lastMs || Number(a.chat > b.chat) - Number(a.chat < b.chat) || b.thread - a.thread;

/** @param {Thread} item @param {number} seq @returns {Thread} */
function readUpTo(item, seq) {
  const readSeq = Math.min(item.lastSeq, Math.max(item.readSeq, seq));
  if (readSeq === item.readSeq) return item;
  return { ...item, readSeq, ...(readSeq === item.lastSeq && { unread: 0, mentions: 0 }) };
}

/**
 * Returns the item for a state from the server, which may predate a read that the server has confirmed since.
 * @param {import('../protocol.js').ThreadState} state
 * @param {Thread} [old]
 * @returns {Thread | undefined} Nothing if the user does not follow the thread.
 */
export function itemOf(state, old) {
  const empty = { chat: '', thread: 0, following: true, lastSeq: 0, lastMs: 0, readSeq: 0, unread: 0, mentions: 0 };
  return state.following ? readUpTo({ ...empty, ...state }, old?.readSeq ?? 0) : undefined;
}

/**
 * Returns the items with the effect that one of the user's requests has on the server.
 * @param {Items} items
 * @param {import('../internal.js').OutboxItem} request
 * @param {number} skewMs The server's time minus the device's time.
 * @returns {Items}
 */
export function afterRequest(items, { type, fields, atMs }, skewMs) {
  const { chat, thread, seq, off } = fields;
  const lastMs = atMs + skewMs;
  const result = new Map(items);
  const key = keyOf(fields);
  const item = items.get(key);
  if (type === 'read.all') {
    for (const [key, one] of items) if (one.lastMs <= lastMs) result.set(key, readUpTo(one, one.lastSeq));
  } else if (type === 'thread.read') {
    if (item) result.set(key, readUpTo(item, seq));
  } else if (off) result.delete(key);
  else if (!item)
    result.set(key, {
      chat,
      thread,
      following: true,
      lastSeq: thread,
      lastMs,
      readSeq: thread,
      unread: 0,
      mentions: 0,
    });
  return result;
}
