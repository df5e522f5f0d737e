// Role and permission checks for a chat.

/** @typedef {import('../index.js').Chat} Chat */

export const RANKS = { owner: 1, admin: 2, member: 3, none: 4 };
const CARD_KEYS = ['parley.buttons', 'parley.outcome'];

/** @param {Chat} chat */
export const isAdminOrOwner = ({ kind, role }) => kind === 'group' && (role === 'owner' || role === 'admin');
/**
 * Returns true if the current user's role permits the action in this chat, and the user is not muted in it.
 * @param {Chat} chat
 * @param {'add' | 'rename' | 'pin' | 'post' | 'mentionAll'} action
 */
export const isPermitted = ({ kind, role, rules, restriction }, action) =>
  kind === 'direct' || (!restriction && RANKS[role] <= RANKS[rules[action] ?? 'admin']);
/**
 * Returns true if the user may remove, mute or ban another user, which requires a higher rank.
 * @param {Chat} chat
 * @param {import('../index.js').Role} [role] The other user's role, if it is known.
 */
export const outranks = (chat, role = 'member') => isAdminOrOwner(chat) && RANKS[chat.role] < RANKS[role];
/**
 * Returns false for a message that an agent has sent, that has buttons or an outcome, whose text is unreadable, or that
 * was sent before its chat was encrypted.
 * @param {Chat} chat
 * @param {import('../index.js').Message} message
 */
export const isEditable = (chat, { encrypted, undecryptable, stream, poll, via, patchedKeys }) =>
  !poll &&
  !via &&
  !patchedKeys?.some((key) => CARD_KEYS.includes(key)) &&
  stream !== 'open' &&
  !chat.rules.locks?.editing &&
  (!chat.encrypted || Boolean(encrypted && !undecryptable));
/** @param {Chat} chat */
export const isSubscriber = ({ channel, role }) => channel && role === 'member';
/**
 * Returns true if the user may see the chat's messages. The only unreadable chat is a subscribers-only channel that the
 * user has not joined, or for a guest any such channel. A former member of a group can still read the group's messages.
 * @param {{isGuest: boolean}} model
 * @param {Chat} chat
 */
export const canRead = (model, { channel, role, rules, restriction }) =>
  !channel || (restriction?.kind !== 'banned' && (role !== 'none' || (rules.read === 'anyone' && !model.isGuest)));
