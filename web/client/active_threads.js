/**
 * Returns the item for one of a chat's active threads.
 * @param {string} chat
 * @param {import('./protocol.js').ActiveThread} active
 * @param {import('./index.js').Thread} [followed] The same thread's item, if the user follows it.
 * @returns {import('./index.js').Thread}
 */
export function activeItem(chat, { thread, lastSeq, lastMs }, followed) {
  return { chat, thread, following: false, readSeq: lastSeq, unread: 0, mentions: 0, ...followed, lastSeq, lastMs };
}
