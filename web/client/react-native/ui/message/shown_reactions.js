import { useCallback, useSyncExternalStore } from 'react';
import { BlockedReactions } from '../../../view/blocked_reactions.js';
import { usePhoneClient } from '../viewer.js';

/** @typedef {import('../../../index.js').Client} Client */

/** @type {WeakMap<Client, {reactions: BlockedReactions, rows: Set<() => void>}>} The rows share their lookups. */
const stores = new WeakMap();

/** @param {Client} client */
function storeOf(client) {
  const known = stores.get(client);
  if (known) return known;
  /** @type {Set<() => void>} */
  const rows = new Set();
  const changed = () => {
    for (const row of rows) row();
  };
  const store = { reactions: new BlockedReactions({ client, changed }), rows };
  stores.set(client, store);
  return store;
}

/**
 * Returns the message's reactions without those of blocked users, and renders again only if they change.
 * @param {import('../../../index.js').Message} message
 */
export function useShownReactions(message) {
  const client = usePhoneClient();
  const { reactions, rows } = storeOf(client);
  const subscribe = useCallback(
    (/** @type {() => void} */ changed) => {
      const removers = [client.on('me', changed), client.on('connection', changed), () => rows.delete(changed)];
      rows.add(changed);
      return () => {
        for (const remove of removers) remove();
      };
    },
    [client, rows],
  );
  const read = () => JSON.stringify(reactions.visible(message));
  useSyncExternalStore(subscribe, read, read);
  return reactions.visible(message);
}
