// The counts behind useReadCount(). The server sends one when a chat is opened, which is usually before the row that
// shows it is mounted, so they are recorded from the first time that a hook opens a chat.
import { useCallback, useSyncExternalStore } from 'react';

/** @typedef {import('../index.js').Client} Client */

/** @type {WeakMap<Client, Map<string, import('../protocol.js').ReadBy>>} The latest count of each chat. */
const counts = new WeakMap();

/** @param {Client} client */
export function recordReadCounts(client) {
  if (counts.has(client)) return;
  const latest = new Map();
  counts.set(client, latest);
  client.on('readBy', (readBy) => void latest.set(readBy.chat, readBy));
  client.on('reset', () => latest.clear());
}

/** @param {Client} client @param {string | null | undefined} chat @param {number | null | undefined} seq */
export function useReadCountOf(client, chat, seq) {
  const subscribe = useCallback(
    (/** @type {() => void} */ changed) => {
      recordReadCounts(client); // first, so that its listeners run before these
      const removers = [client.on('readBy', changed), client.on('reset', changed)];
      return () => {
        for (const remove of removers) remove();
      };
    },
    [client],
  );
  const read = () => {
    const latest = counts.get(client)?.get(chat ?? '');
    return latest && latest.seq === seq ? (latest.count ?? 0) : 0;
  };
  return useSyncExternalStore(subscribe, read, () => 0);
}
