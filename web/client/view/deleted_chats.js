// Removes a group from the chat list after the user has left it. The server keeps the chat, so the app marks it as
// deleted with a private tag, which is synced to all of the user's devices. The tag holds the seq of the chat's last
// message. If the user rejoins, a newer message arrives and the chat is listed again. Does not use the DOM.

/** @typedef {Pick<import('../index.js').Chat, 'role' | 'tags' | 'last'>} Chat */

const PREFIX = 'parley.deleted:';

/** @param {Chat} chat */
export const isDeletedFromList = ({ role, tags, last }) =>
  role === 'none' && tags.some((tag) => tag.startsWith(PREFIX) && Number(tag.slice(PREFIX.length)) >= (last?.seq ?? 0));

/**
 * Returns the chat's tags, plus the tag that marks the chat as deleted.
 * @param {{tags: Chat['tags'], last?: {seq: number} | null}} chat
 */
export const tagsAfterDeletion = ({ tags, last }) => [
  ...tags.filter((tag) => !tag.startsWith(PREFIX)),
  `${PREFIX}${last?.seq ?? 0}`,
];

/**
 * Returns true for a message that the user has removed with clearChat().
 * @param {import('../index.js').Client} client
 * @param {{chat: string, seq: number}} message
 */
export const isCleared = (client, { chat, seq }) => seq <= (client.chat(chat)?.clearedSeq ?? -1);

/**
 * Call it when asking the user to confirm clearChat(), which covers only what the device knows. The chat list omits the
 * thread-only replies after the last message, but a page of history reports where they end.
 * @param {import('../index.js').Client} client
 * @param {string} chat
 */
export function prepareClear(client, chat) {
  client.history(chat, { limit: 1 }).catch(() => {}); // clearing also works offline
}
