// Which chats the list shows, in which order, and what their rows say.
import { awaitsBlockList, isFromBlocked } from './blocked.js';
import { isDeletedFromList } from './deleted_chats.js';
import { describe, textOf } from './format.js';
import { shownDraft } from './posting.js';
import { shownOf } from './shown.js';
import { t } from './texts.js';
import { forwardedContent } from './unsent.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Pending} Pending */
/** @typedef {import('./types.js').Viewer} Viewer */

/** @param {Pending} item */
const isChatSend = ({ type, fields }) => type === 'send' && !fields.threadOnly;
/** @param {Chat} chat */
const hasLeft = ({ kind, role }) => kind === 'direct' && role === 'none';

/** A mute ends without an event. @param {Chat} chat */
export const isMuted = (chat) => chat.mutedUntilMs > Date.now();
/** @param {Chat} chat */
export const isUnread = (chat) => chat.unread > 0 || chat.markedUnread;

/**
 * Returns the text in the badge of an unread chat or thread. It is empty if a chat is only marked.
 * @param {{unread: number}} counts
 */
export const badgeText = ({ unread }) => (unread > 99 ? '99+' : String(unread || ''));
/** Describes that badge for a screen reader. @param {Chat} chat */
export const badgeLabel = ({ unread }) => (unread > 0 ? t.unread(unread) : t.markedUnread);

/** @param {Viewer['client']} client @param {Chat} chat */
function hasContent(client, chat) {
  if (chat.cleared) return client.threadsAvailable && client.threads.some((one) => one.chat === chat.id && one.unread);
  return ((chat.last && !hasLeft(chat)) || chat.channel || chat.unavailable) && !isDeletedFromList(chat);
}

/**
 * Returns true for a chat of the main list or of the archive. No chat is listed before the block list has loaded.
 * @param {Pick<Viewer, 'client'>} viewer
 * @param {Chat} chat
 * @param {Pending[]} [pending] All unsent messages, if the view has some that the client lacks.
 */
export const belongsInList = ({ client }, chat, pending = client.pending) =>
  (!client.me.loading && hasContent(client, chat)) ||
  pending.some(({ type, fields }) => type === 'send' && fields.chat === chat.id);

/**
 * The client omits the chats that have ended, but the user must learn of a message that has failed there.
 * @param {Pick<Viewer, 'client'>} viewer
 * @param {Pending[]} unsent
 */
export function endedWithUnsent({ client }, unsent) {
  const ids = new Set(unsent.filter(({ type }) => type === 'send').map(({ fields }) => fields.chat));
  return [...ids].flatMap((id) => client.chat(id) ?? []).filter((chat) => chat.ended);
}

/**
 * Sorts pinned chats first, then by latest message. A chat with an unsent message counts as the newest. An imported
 * chat is sorted by its last imported message, even if its members changed later.
 * @param {Pick<Viewer, 'client'>} viewer
 * @param {Chat[]} chats
 * @param {Pending[]} [pending]
 */
export function inOrder({ client }, chats, pending = client.pending) {
  const waiting = new Set(pending.filter((item) => isChatSend(item) && !item.error).map(({ fields }) => fields.chat));
  // A chat without messages must have just been created, so it also counts as the newest.
  const isNewest = (/** @type {Chat} */ { id, last, unavailable }) => waiting.has(id) || !(last || unavailable);
  const timeOf = (/** @type {Chat} */ chat) =>
    isNewest(chat) ? Number.MAX_VALUE : chat.importedMs || (chat.last?.tsMs ?? 0);
  return [...chats].sort((a, b) => Number(b.pinned) - Number(a.pinned) || timeOf(b) - timeOf(a));
}

/**
 * Returns the second line of a chat's row. A view shows `sender`, `t.draft` or `t.notSent` before the text.
 * @param {Pick<Viewer, 'client' | 'me' | 'names'>} viewer
 * @param {Chat} chat
 * @param {string} draft
 * @param {import('../index.js').Message | null} [last] `chat.last`, unless that message is `hidden`.
 * @param {Pending[]} [pending]
 * @param {import('../index.js').Message | null} [source] The message that the last unsent one forwards.
 * @returns {{text: string, sender?: string, isDraft?: boolean, isRejected?: boolean}}
 */
export function previewOf({ client, me, names }, chat, draft, last, pending = client.pending, source = undefined) {
  if (chat.request) return { text: chat.kind === 'direct' ? t.wantsToTalk : t.invites };
  if (shownDraft({ client, me, names }, chat, draft)) return { text: draft, isDraft: true };
  const unsent = pending.findLast((item) => isChatSend(item) && item.fields.chat === chat.id);
  if (unsent) {
    const { fields } = unsent;
    const text = textOf(fields.forward ? forwardedContent(fields.forward, source) : fields);
    return unsent.error ? { text, isRejected: true } : { text, sender: t.You };
  }
  if (!last) return { text: chat.unavailable && !chat.last ? t.notAvailable : '' };
  if (isFromBlocked({ client }, last)) return { text: t.blockedMessage };
  if (awaitsBlockList({ client }, last)) return { text: '' };
  if (last.kind !== 'text') return { text: describe(last, names, me, chat.channel) };
  const omitsPerson = chat.kind === 'direct' && last.sender !== me;
  const { author, text } = shownOf({ client, me, names }, last, { omitsPerson });
  return author ? { text, sender: author } : { text };
}
