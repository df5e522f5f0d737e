// Deletes a group that the user has left from the chat list. The server keeps such a chat, so the app marks it with a
// private tag, which reaches all of the user's devices. The tag names the last message, so that the chat is listed
// again if the user rejoins. Does not use the DOM.

/** @typedef {Pick<import('../../client/index.js').Chat, 'role' | 'tags' | 'last'>} Chat */

const PREFIX = 'parley.deleted:';

/** @param {Chat} chat */
export const isDeletedFromList = ({ role, tags, last }) =>
  role === 'none' && tags.some((tag) => tag.startsWith(PREFIX) && Number(tag.slice(PREFIX.length)) >= (last?.seq ?? 0));

/**
 * Returns the chat's tags with the mark added.
 * @param {Chat} chat
 */
export const tagsAfterDeletion = ({ tags, last }) => [
  ...tags.filter((tag) => !tag.startsWith(PREFIX)),
  `${PREFIX}${last?.seq ?? 0}`,
];
