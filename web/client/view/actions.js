// What the user may do with a message or a chat. Each kind of app builds its own menus from these decisions.
import { isTextWithheld } from './media/metadata.js';
import { splitPoll } from './poll_text.js';
import { restrictionOf } from './posting.js';
import { isAdminOrOwner, isEditable, isPermitted, outranks } from './roles.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Message} Message */
/** @typedef {import('./types.js').Viewer} Viewer */

export const REASON_MAX = 500; // maximum characters in the reason of a report

const HOUR_MS = 3600000;
const FOR_EVER_MS = 8.64e15; // the largest valid Date

/** Returns the argument for muteChat(). @param {number} hours 0 ends a mute, and Infinity has no end. */
export const muteEndMs = (hours) => hours && Math.min(Date.now() + hours * HOUR_MS, FOR_EVER_MS);

/**
 * Returns true if the user has this reaction, with or without a variation selector.
 * @param {Message} message
 * @param {string} reaction
 */
export const hasReacted = ({ reactions = [] }, reaction) =>
  reactions.some(
    (one) => one.mine && one.reaction.replace(/\ufe0e|\ufe0f/g, '') === reaction.replace(/\ufe0e|\ufe0f/g, ''),
  );

/** @param {Pick<Viewer, 'has' | 'isGuest'>} viewer @param {Chat} chat */
export const canReact = (viewer, { kind, role, rules, restriction }) =>
  viewer.has('reactions') &&
  !restriction &&
  (kind === 'direct' || role !== 'none' || (rules.read === 'anyone' && rules.join === 'anyone' && !viewer.isGuest));

/**
 * A group that the user has left has the action `delete-chat` instead.
 * @param {Chat} chat
 */
export function canClearChat(chat) {
  if (!chat.last) return false;
  return chat.channel ? isAdminOrOwner(chat) : chat.kind === 'direct' || chat.role !== 'none';
}

/** Returns true for a listed group that the user has left. @param {Chat} chat */
export const canDeleteChat = ({ kind, channel, role, ended }) =>
  kind === 'group' && !channel && role === 'none' && !ended;

/** Returns true for a thread's root or reply. @param {Message} message */
export const hasThread = ({ thread, replies }) => Boolean(thread || replies);

/**
 * @param {Pick<Viewer, 'me'>} viewer
 * @param {Chat} chat
 * @param {Message} message
 */
export const canStopStream = ({ me }, chat, { stream, sender, quote }) =>
  stream === 'open' &&
  (chat.channel ? isAdminOrOwner(chat) || [sender, quote?.sender].includes(me) : chat.role !== 'none');

/**
 * Returns which actions a message's menu offers. Events and deleted messages have no menu.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {Message} message
 */
export function messageActions(viewer, chat, message) {
  const isMine = message.sender === viewer.me;
  const canPost = !restrictionOf(viewer, chat);
  const isDirect = chat.kind === 'direct';
  // The server treats a user who has blocked the other user of a direct chat like one who has left.
  const isPresent = isDirect ? !viewer.client.me.blocked.includes(chat.peer) : chat.role !== 'none';
  return {
    react: (isPresent || !isDirect) && canReact(viewer, chat) && !splitPoll(message),
    reply: viewer.has('replies') && canPost,
    copy: Boolean(message.body),
    edit: isPresent && isMine && !message.forwarded && isEditable(chat, message) && isPermitted(chat, 'post'),
    pin: isPresent && isPermitted(chat, 'pin'),
    forward: !message.expiresMs && message.stream !== 'open' && !message.undecryptable && !isTextWithheld(message),
    thread: viewer.has('threads') && (hasThread(message) || canPost),
    readers: isMine && viewer.has('receipts') && !message.threadOnly && !chat.channel,
    report: !isMine,
    deleteForMe: !chat.channel,
    deleteForAll: isPresent && !chat.rules.locks?.deleting && (isMine || isAdminOrOwner(chat)),
  };
}

/**
 * Returns which actions of the optional feature `moderation` a message's menu offers.
 * @param {Pick<Viewer, 'client' | 'me'>} viewer
 * @param {Chat} chat
 * @param {Message} message
 * @param {import('../index.js').Role} [role] The sender's role, if it is known.
 */
export function moderationActions({ client, me }, chat, { sender, system, reactions, poll }, role) {
  const block = Boolean(sender) && sender !== me && !system;
  const isModerator = isAdminOrOwner(chat);
  return {
    block,
    restrict: block && outranks(chat, role),
    // A channel does not record who has reacted, and elsewhere only the server knows that.
    removeReaction:
      isModerator &&
      Boolean(client.connection.server) &&
      !chat.channel &&
      !poll &&
      Boolean(reactions?.some(({ count, mine }) => count > Number(Boolean(mine)))),
  };
}
