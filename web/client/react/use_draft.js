// Implements useDraft() on the store of drafts.js.
import { useEffect, useMemo, useSyncExternalStore } from 'react';
import { Drafts } from './drafts.js';

/** @typedef {import('../index.js').Client} Client */

/** @type {WeakMap<Client, Drafts>} */
const stores = new WeakMap();

/** @param {Client} client */
function draftsOf(client) {
  const drafts = stores.get(client) ?? new Drafts(client);
  stores.set(client, drafts);
  return drafts;
}

/** Returns nothing while no chat is selected. @param {string} [chat] @param {string} [to] @param {number} [thread] */
function placeOf(chat, to, thread) {
  if (to && thread) throw new TypeError('useDraft: a thread needs the ID of its chat, not {to}');
  if (to) return { to };
  return chat ? { chat, thread } : undefined;
}

/**
 * @param {Client} client
 * @param {Parameters<typeof import('./index.js').useDraft>[0]} where
 * @param {Parameters<typeof import('./index.js').useDraft>[1]} [options]
 * @returns {import('./index.js').Draft}
 */
export function useDraftOf(client, where, { thread, plaintextFallback } = {}) {
  if (plaintextFallback) throw new TypeError('useDraft: plaintextFallback must be false; remove the option');
  const drafts = draftsOf(client);
  const to = typeof where === 'object' ? where?.to : undefined;
  const chat = typeof where === 'string' ? where : undefined;
  const place = useMemo(() => placeOf(chat, to, thread || undefined), [chat, to, thread]);
  const text = useSyncExternalStore(
    drafts.subscribe,
    () => (place ? drafts.get(place).text : ''),
    () => '',
  );
  const replyTo = useSyncExternalStore(
    drafts.subscribe,
    () => (place ? drafts.get(place).replyTo : 0),
    () => 0,
  );
  useEffect(() => () => place && drafts.flush(place), [drafts, place]);
  const actions = useMemo(
    () => ({
      setText: (/** @type {string} */ text) => place && drafts.write(place, { text }),
      setReplyTo: (/** @type {number} */ replyTo) => place && drafts.write(place, { replyTo }),
      clear() {
        if (!place) return;
        drafts.write(place, { text: '', replyTo: 0 });
        drafts.flush(place);
      },
    }),
    [drafts, place],
  );
  return useMemo(() => ({ text, replyTo, ...actions }), [text, replyTo, actions]);
}
