// Reference counts for open chats and watched users. A Client has one list of each, which all components share.

/** @typedef {import('../index.js').Client} Client */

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
  watch([...watchers, own]); // throws if a user ID is invalid
  watchers.add(own);
  return () => {
    watchers.delete(own);
    watch([...watchers]);
  };
}
