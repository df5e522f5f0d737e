// What the user may do with another member. It is apart from actions.js, because web pages load it on demand.
import { isAdminOrOwner } from './roles.js';

/**
 * @param {import('../index.js').Chat} chat
 * @param {import('../index.js').Role} [role] The other member's role, if it is known.
 */
export function memberActions(chat, role) {
  const isOwner = chat.role === 'owner';
  return {
    makeAdmin: isOwner && role === 'member',
    makeMember: isOwner && role === 'admin',
    makeOwner: isOwner,
    remove: isAdminOrOwner(chat) && role !== 'owner',
  };
}
