// Typing indicators and presence as external stores for React. All components share the Client's list of open chats and
// its list of watched users, so this module tracks how many components need each chat and user.

/** @typedef {import('../index.js').Client} Client */
/** @template T @typedef {{snapshot: () => T, subscribe: (changed: () => void) => () => void}} Store */

/** @type {WeakMap<Client, {chats: Map<string, number>, watchers: Set<string[]>}>} */
const states = new WeakMap();

/** @param {Client} client */
function stateOf(client) {
  const state = states.get(client) ?? { chats: new Map(), watchers: new Set() };
  states.set(client, state);
  return state;
}

/**
 * Opens a chat. Returns a function that closes it, unless another component still needs it.
 * @param {Client} client
 * @param {string} chat
 */
export function openChat(client, chat) {
  const { chats } = stateOf(client);
  if (!chats.has(chat)) client.open(chat);
  chats.set(chat, (chats.get(chat) ?? 0) + 1);
  return () => {
    const left = (chats.get(chat) ?? 1) - 1;
    if (left > 0) return void chats.set(chat, left);
    chats.delete(chat);
    client.typing(chat, false);
    client.open(chat, false);
  };
}

/**
 * Adds users to the presence subscription. Returns a function that removes them, unless another component watches them.
 * @param {Client} client
 * @param {readonly string[]} users
 */
export function watchUsers(client, users) {
  const { watchers } = stateOf(client);
  const own = [...users];
  const watch = (/** @type {string[][]} */ lists) => client.watch([...new Set(lists.flat())]);
  // watch() throws if a user ID is invalid. Call it first, so that an invalid list is never added to `watchers`.
  watch([...watchers, own]);
  watchers.add(own);
  return () => {
    watchers.delete(own);
    watch([...watchers]);
  };
}

/**
 * @param {Client} client
 * @param {string | null | undefined} chat
 * @returns {Store<string[]>}
 */
export function typingStore(client, chat) {
  /** @type {string[]} */
  let users = [];
  return {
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
