// The title of a chat, and the line below it.
import { presenceText } from './format.js';
import { sanitizeName } from './names.js';
import { t } from './texts.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {Pick<import('./types.js').Viewer, 'me' | 'names'>} Viewer */

const TYPING_NAMES = 2; // if more users than this are typing, only their number is shown
const LABEL_NAMES = 3; // the members in the label of a group whose name is hidden

/** Returns '' if no other member is known. @param {Viewer['names']} names @param {string} chat */
function memberLabel(names, chat) {
  const users = names.membersOf(chat);
  const labels = users.slice(0, LABEL_NAMES).map((user) => names.listLabelOf(user));
  return [...labels, ...(users.length > LABEL_NAMES ? ['…'] : [])].join(', ');
}

/** @param {Viewer} viewer @param {Chat} chat */
export function titleOf({ me, names }, { id, kind, peer, peerAlias, title, channel, deleted, authors }) {
  const isNameless = deleted || (authors && names.hides(authors.nameBy));
  if (kind === 'group' && isNameless)
    return channel ? t.aChannel : (!deleted && memberLabel(names, id)) || t.groupOf(0);
  if (kind === 'group' || (peerAlias && !names.isKnown(peer))) return sanitizeName(title) || id;
  return peer === me ? t.notes(names.of(peer)) : names.labelOf(peer) || id;
}

/**
 * Returns '' if no user is typing.
 * @param {Viewer} viewer
 * @param {string[]} users
 */
export function typingText({ names }, users) {
  if (users.length > TYPING_NAMES) return t.manyTyping(users.length);
  return users.length > 0 ? t.typing(users.map((user) => names.labelOf(user))) : '';
}

/**
 * Describes the other user's presence, or the size of a group or channel.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {import('../index.js').PersonNow | undefined} presence
 * @param {number} memberCount From Members.countOf().
 */
export function subtitleOf(viewer, chat, presence, memberCount) {
  if (chat.kind === 'direct') return presenceText(presence) || (titleOf(viewer, chat) === chat.peer ? '' : chat.peer);
  if (chat.deleted) return t.chatWasDeleted;
  if (chat.viewerCount && chat.viewerCount > 1)
    return `${t.subscribers(chat.memberCount)} · ${t.viewers(chat.viewerCount)}`;
  if (chat.channel) return chat.memberCount > 0 ? t.subscribers(chat.memberCount) : t.aChannel;
  return t.groupOf(memberCount);
}
