// The composer's rules: who may post, how often, and how much. The server enforces all of them.
import { banOf } from '../restrictions.js';
import { errorMessage, formatDuration, restrictionText } from './format.js';
import { allows } from './policies.js';
import { canRead, isAdminOrOwner, isPermitted } from './roles.js';
import { t } from './texts.js';
import { titleOf } from './titles.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Message} Message */

const TEXT_MAX = 100000; // maximum characters in a message

/** @param {string} text */
export const isTooLong = (text) => text.length > TEXT_MAX && [...text].length > TEXT_MAX;

/**
 * Returns what replaces the composer, or undefined if the user can post.
 * @param {import('./types.js').Viewer} viewer
 * @param {Chat} chat
 * @param {boolean} [isInvited] True if the user is watching a channel through an invite link.
 * @returns {import('./types.js').Restriction | undefined}
 */
export function restrictionOf(viewer, chat, isInvited) {
  const ban = banOf(viewer.client.connection.error);
  if (ban) return { words: errorMessage(ban) };
  const isDirect = chat.kind === 'direct';
  if (chat.request) {
    const who = isDirect ? t.wouldLikeToTalk(titleOf(viewer, chat)) : t.strangerAdded;
    return {
      words: `${who} ${t.readUnseen}`,
      canAccept: true,
      canDecline: !chat.rules.locks?.leaving,
      canBlock: isDirect,
    };
  }
  if (isDirect && viewer.client.me.blocked.includes(chat.peer))
    return { words: t.youBlocked(titleOf(viewer, chat)), canUnblock: true };
  if (isDirect && chat.deleted)
    return { words: t.chatWasDeleted, canStartAgain: !viewer.isGuest && allows(viewer.policies, 'createChats') };
  const restricted = restrictionText(chat);
  if (!isDirect && !chat.channel && chat.role === 'none')
    return {
      words: restricted ?? (chat.ended && chat.deleted ? t.chatWasDeleted : t.notInGroup),
      canDeleteChat: !chat.ended,
    };
  if (restricted) return { words: restricted };
  if (chat.channel && chat.role === 'none') {
    if (!canRead(viewer, chat)) return { words: t.notInChannel };
    return { words: t.watching, canJoin: chat.rules.join === 'anyone' || isInvited };
  }
  if (!isPermitted(chat, 'post')) return { words: chat.rules.post === 'owner' ? t.onlyOwnerWrites : t.onlyAdminsWrite };
}

/**
 * Returns the draft that previews show, or ''. Without a composer, the user could neither send nor delete it.
 * @param {Pick<import('./types.js').Viewer, 'client' | 'me' | 'names'>} viewer
 * @param {Chat} chat
 * @param {string} draft
 */
export const shownDraft = ({ client, me, names }, chat, draft) =>
  draft && !restrictionOf({ client, me, names, isGuest: false, has: () => true }, chat) ? draft : '';

// ---- slow mode ----

/** Returns the pause between two messages of the user, or 0 if slow mode does not apply. @param {Chat} chat */
export const slowSecondsOf = (chat) => (isAdminOrOwner(chat) ? 0 : (chat.rules.slowS ?? 0));

/**
 * Returns the seconds until the user can send the next message.
 * @param {{me: string, pending: import('../index.js').Pending[]}} sender `pending` has the unsent messages to the chat.
 * @param {Chat} chat
 * @param {Message[][]} timelines The loaded messages of the chat, and those of an open thread.
 */
export function slowSecondsLeft(sender, chat, timelines) {
  const slowS = slowSecondsOf(chat);
  if (!slowS) return 0;
  const lastOwnMs = (/** @type {Message[]} */ messages) =>
    messages.findLast((message) => message.kind === 'text' && message.sender === sender.me)?.tsMs ?? 0;
  const unsent = sender.pending.findLast(({ error }) => !error);
  const sentMs = Math.max(...timelines.map(lastOwnMs), unsent?.atMs ?? 0);
  return Math.min(slowS, Math.max(0, Math.ceil((sentMs - Date.now()) / 1000 + slowS)));
}

/**
 * @param {Chat} chat
 * @param {number} left From slowSecondsLeft().
 */
export const slowModeText = (chat, left) =>
  left > 0
    ? t.slowWait(`${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')}`)
    : t.slowEvery(formatDuration(slowSecondsOf(chat)));
