// Pure functions that apply notices and summaries to the cached record of a channel.

/** @typedef {import('../internal.js').ChatRecord} ChatRecord */

/**
 * Returns true if the user reads this channel from its log. The owner and admins receive it through their inboxes.
 * @param {ChatRecord} [chat]
 */
export const readsLog = (chat) => Boolean(chat?.channel) && chat?.role !== 'owner' && chat?.role !== 'admin';

/**
 * Removes everything that only subscribers may see.
 * @param {ChatRecord} chat Modified in place.
 */
export function applyRemoval(chat) {
  Object.assign(chat, { role: 'none', memberCount: 0, last: null, pinnedMessages: [] });
  chat.rules = chat.picture = chat.metadata = chat.notify = undefined;
}

/**
 * Applies a notice. A notice has no post, so it gives only a lower bound for the unread count.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('../protocol.js').ChannelNotice} notice
 * @param {number} inboxSeq
 */
export function applyNotice(chat, { reason, name, role = 'none', count = 0, memberCount }, inboxSeq) {
  // Posts from before the user joined are not unread.
  if (reason === 'roster' && (chat.order === 0 || chat.role === 'none')) chat.seen = Math.max(chat.seen, count);
  chat.channel = true;
  chat.order = Math.max(chat.order, inboxSeq);
  chat.name = name ?? chat.name;
  chat.count = Math.max(chat.count, count);
  chat.memberCount = memberCount ?? chat.memberCount;
  chat.role = role;
  if (role === 'none') applyRemoval(chat);
}

/**
 * Applies the summary of a channel. A busy channel is always ahead of its summary, so unlike a group's summary, this
 * one is used even if newer entries have arrived.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('../protocol.js').Summary} summary
 * @param {boolean} isBehind True if entries arrived while the summary was being fetched.
 */
export function applyChannelSummary(chat, summary, isBehind) {
  const { last = null, unread = 0, readSeq = 0 } = summary;
  const count = last?.count ?? 0;
  const isNewer = (last?.seq ?? 0) >= (chat.last?.seq ?? 0) + Number(isBehind);
  const hasReadMore = !isNewer || (chat.own.readSeq ?? 0) > readSeq;
  chat.seen = Math.max(count - unread, hasReadMore ? chat.seen : 0);
  chat.own = { ...chat.own, readSeq: Math.max(chat.own.readSeq ?? 0, readSeq) };
  if (!hasReadMore) chat.own.mentions = summary.mentions;
  chat.order ||= 1; // a channel that the user only watches has no inbox entry
  if (isNewer) Object.assign(chat, { last, count });
  Object.assign(chat, {
    channel: true,
    outdated: false,
    name: summary.name ?? '',
    role: summary.role ?? 'none',
    memberCount: summary.memberCount ?? 0,
    pinnedMessages: summary.pinned ?? [],
    request: summary.request ?? false,
    rules: summary.rules,
    picture: summary.picture,
    metadata: summary.metadata,
    notify: summary.notify,
  });
}
