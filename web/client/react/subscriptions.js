// Typing indicators, presence and the roots of threads as external stores for React.
import { watchUsers } from '../watched_users.js';

/** @typedef {import('../index.js').Client} Client */
/**
 * `initial` is the value for a client that has never connected. The server renders it, and so does hydration, which
 * must produce the same HTML whatever the browser's client has received by then.
 * @template T
 * @typedef {{initial: T, snapshot: () => T, subscribe: (changed: () => void) => () => void}} Store
 */

/**
 * @param {Client} client
 * @param {string | null | undefined} chat
 * @returns {Store<string[]>}
 */
export function typingStore(client, chat) {
  /** @type {string[]} */
  let users = [];
  return {
    initial: users,
    snapshot: () => users,
    subscribe: (changed) =>
      client.on('typing', (now) => {
        if (now.chat !== chat) return;
        users = (now.users ?? []).filter((user) => user !== client.user);
        changed();
      }),
  };
}

/**
 * @param {Client} client
 * @param {string[]} users
 * @returns {Store<ReadonlyMap<string, import('../index.js').PersonNow>>}
 */
export function presenceStore(client, users) {
  const read = () => new Map([...client.presence].filter(([user]) => users.includes(user)));
  let people = read();
  return {
    initial: new Map(),
    snapshot: () => people,
    subscribe(changed) {
      const update = () => {
        people = read();
        changed();
      };
      const unwatch = watchUsers(client, users);
      const off = client.on('presence', (now) => now.some(({ user }) => users.includes(user)) && update());
      // Read the presence again, because an event may have arrived between the render and this subscription.
      update();
      return () => {
        off();
        unwatch();
      };
    },
  };
}

/**
 * @param {Client} client @param {string} chat @param {number} thread
 * @returns {Store<import('../index.js').Message | undefined>}
 */
export function rootStore(client, chat, thread) {
  /** @type {import('../index.js').Message | undefined} */
  let root;
  let version = 0; // a later load or change discards the result of a running load
  let isLoaded = false;
  return {
    initial: undefined,
    snapshot: () => root,
    subscribe(changed) {
      const set = (/** @type {typeof root} */ message) => {
        [root, isLoaded] = [message, true];
        version++;
        changed();
      };
      const load = () => {
        const own = ++version;
        isLoaded = false;
        client.threadRoot(chat, thread).then(
          (message) => own === version && set(message),
          () => {}, // the next change of the connection tries again
        );
      };
      const removers = [
        client.on('changed', (message) => message.chat === chat && message.seq === thread && set(message)),
        client.on('connection', () => isLoaded || load()),
        client.on('gap', (gap) => gap.chat === chat && load()),
        client.on('reset', load),
      ];
      load();
      return () => {
        for (const remove of removers) remove();
      };
    },
  };
}
