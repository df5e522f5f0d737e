// Pure functions that apply notices and summaries to the cached record of a channel.

/** @typedef {import('../internal.js').ChatRecord} ChatRecord */

/**
 * Returns true if the chat is a channel whose entries the client gets from live `posts` events and `history`. That
 * applies to all users except the owner and admins, who receive the entries through their inboxes.
 * @param {ChatRecord} [chat]
 */
export const readsLog = (chat) => Boolean(chat?.channel) && chat?.role !== 'owner' && chat?.role !== 'admin';

/**
 * Returns true if the record already shows that the user has lost access to the channel.
 * @param {ChatRecord} [chat]
 */
export const isRemoved = (chat) => chat?.role === 'none' && chat.memberCount === 0 && chat.head === 0;

/**
 * Copies the details that the summaries of all chats have. It resets those that the summary lacks.
 * @param {ChatRecord} chat Modified in place.
 * @param {Partial<import('../protocol.js').Summary>} summary
 */
export function applyDetails(chat, summary) {
  chat.name = summary.name ?? '';
  chat.role = summary.role ?? 'none';
  chat.memberCount = summary.memberCount ?? 0;
  chat.pinnedMessages = summary.pinned ?? [];
  chat.rules = summary.rules;
  chat.picture = summary.picture;
  chat.metadata = summary.metadata;
  chat.authors = summary.authors;
  chat.detailsSeq = undefined;
}

/**
 * Applies the name in an entry or a notice. Its author may be blocked, and is '' until the summary arrives.
 * @param {ChatRecord} chat Modified in place.
 * @param {string} [name]
 */
export function applyName(chat, name) {
  if (name && name !== chat.name) Object.assign(chat, { name, authors: { ...chat.authors, nameBy: '' } });
}

/** Keeps only the name, which a former member still sees. @param {ChatRecord} chat Modified in place. */
export function dropDetails(chat) {
  const author = chat.authors?.nameBy;
  applyDetails(chat, { name: chat.name, authors: author === undefined ? undefined : { nameBy: author } });
}

/**
 * Removes everything that only subscribers may see.
 * @param {ChatRecord} chat Modified in place.
 */
export function applyRemoval(chat) {
  dropDetails(chat);
  Object.assign(chat, { last: null, unavailable: false, notify: undefined });
}

/**
 * Applies a channel notice from the inbox. A notice carries a count, not the new posts. Later posts may cause no
 * further notice, so the resulting unread count is only a lower bound.
 * @param {ChatRecord} chat Modified in place.
 * @param {Partial<import('../protocol.js').ChannelNotice>} notice
 * @param {number} inboxSeq
 */
export function applyNotice(chat, { reason, name, role = 'none', count = 0, memberCount, detailsOnly }, inboxSeq) {
  // Without `detailsOnly`, a `roster` notice reports a change of membership. If the user was not in the channel before,
  // the user has just joined, so count the earlier posts as read.
  const joins = reason === 'roster' && !detailsOnly && (chat.order === 0 || chat.role === 'none');
  if (joins) chat.seen = Math.max(chat.seen, count);
  chat.channel = true;
  if (!detailsOnly) chat.order = Math.max(chat.order, inboxSeq);
  applyName(chat, name);
  chat.count = Math.max(chat.count, count);
  chat.memberCount = memberCount ?? chat.memberCount;
  chat.role = role;
  if (role === 'none') applyRemoval(chat);
}

/**
 * Applies the summary of a channel, even if newer entries arrived while it was being fetched. A group's summary would
 * be fetched again in that case, but a busy channel always has newer entries.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('../protocol.js').Summary} summary
 * @param {boolean} isBehind True if entries arrived while the summary was being fetched.
 */
export function applyChannelSummary(chat, summary, isBehind) {
  const { last = null, unread = 0, readSeq = 0 } = summary;
  const count = last?.count ?? 0;
  const isNewer = (last?.seq ?? 0) >= (chat.last?.seq ?? 0) + Number(isBehind);
  const hasReadMore = !isNewer || (chat.own.readSeq ?? 0) > readSeq;
  // When an unread post is deleted, the server raises `readCount` in a `state` frame. That frame can arrive before an
  // older summary, so `seen` must not fall below `readCount`.
  chat.seen = Math.max(count - unread, chat.own.readCount ?? 0, hasReadMore ? chat.seen : 0);
  chat.own = { ...chat.own, readSeq: Math.max(chat.own.readSeq ?? 0, readSeq) };
  if (!hasReadMore) chat.own.mentions = summary.mentions;
  // A chat is listed only if its `order` is above 0. `order` normally comes from an inbox entry, and a user who
  // views a channel without joining has none.
  chat.order ||= 1;
  if (isNewer) Object.assign(chat, { last, count });
  applyDetails(chat, summary);
  chat.channel = true;
  chat.outdated = false;
  chat.request = summary.request ?? false;
  chat.notify = summary.notify;
}
