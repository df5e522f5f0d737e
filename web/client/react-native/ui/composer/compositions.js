// Keeps the selected files and the unfinished edit of each chat and thread while the app runs.
import { Store } from './store.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Client} Client
 * @typedef {import('./types.js').Composition} Composition
 * @typedef {import('./types.js').Extras} Extras
 */

/** @type {WeakMap<Client, Map<string, Store<Composition>>>} */
const byClient = new WeakMap();

/** @returns {Store<Extras>} */
export const newExtras = (alsoToChat = false) =>
  new Store(/** @type {Extras} */ ({ files: [], preparing: 0, alsoToChat }));

/** @param {Client} client */
function compositionsOf(client) {
  const known = byClient.get(client);
  if (known) return known;
  /** @type {Map<string, Store<Composition>>} */
  const compositions = new Map();
  byClient.set(client, compositions);
  client.on('connection', ({ erased }) => {
    if (erased) compositions.clear();
  });
  return compositions;
}

/** A direct chat is identified by its peer, because it may not have an ID yet. @param {Chat} chat */
export const placeOf = ({ id, peer }, thread = 0) => (peer ? `${thread} user ${peer}` : `${thread} chat ${id}`);

/** @param {Client} client @param {Chat} chat @param {number} [thread] */
export function compositionOf(client, chat, thread) {
  const compositions = compositionsOf(client);
  const key = placeOf(chat, thread);
  const composition = compositions.get(key) ?? new Store(/** @type {Composition} */ ({ extras: newExtras() }));
  compositions.set(key, composition);
  return composition;
}
