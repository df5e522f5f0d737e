// Pure functions that apply inbox entries, chat summaries and the user's own changes to cached chats and messages.
// They implement the rules in docs/reference/derived-state.md.
import { withFieldsOf, withoutFields } from './fields.js';
import {
  CIPHERTEXT_FIELDS,
  DELETED_FIELDS,
  DELETED_QUOTE_FIELDS,
  EDITED_FIELDS,
  STREAMED_FIELDS,
} from './message_fields.js';
import { applyChannelSummary, applyDetails, applyName, dropDetails } from './channels/records.js';
import { raiseCleared } from './cleared.js';
import { applyRestriction, isSameRestriction } from './restrictions.js';
import { endIfCutOff } from './streams/reader.js';
import { quoteBody } from './text.js';

/**
 * @typedef {import('./internal.js').ChatRecord} ChatRecord
 * @typedef {import('./internal.js').StoredMessage} StoredMessage
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./protocol.js').ChatState} ChatState
 */

const DISPLAYED_KINDS = new Set(['text', 'created', 'added', 'removed', 'left', 'renamed', 'role', 'rules']);
/**
 * Returns true if the entry is displayed in the conversation. All other entries modify an earlier one.
 * @param {Message} entry
 */
export const isDisplayed = (entry) => DISPLAYED_KINDS.has(entry.kind);

/** @type {import('./protocol.js').ChatRules} */
export const DEFAULT_RULES = { add: 'admin', rename: 'admin', pin: 'admin', post: 'member' };

/**
 * Returns true if the entry counts as a message for `Chat.last` and for the history option `messagesOnly`.
 * @param {Message} entry
 */
export const isMessage = (entry) =>
  isDisplayed(entry) && entry.kind !== 'role' && entry.kind !== 'rules' && !entry.metadataOnly;
/** @param {Message} entry @param {string} me */
export const addsUser = ({ kind, users = [] }, me) => kind === 'added' && users.includes(me);
/** Returns true if the entry is a message that marks the chat as read. @param {Message} entry @param {string} me */
export const readsChat = ({ kind, sender, threadOnly, keepUnread }, me) =>
  kind === 'text' && sender === me && !threadOnly && !keepUnread;

/**
 * Returns the metadata after an update. An absent `given` keeps `current`, and an empty `given` removes the metadata.
 * @param {import('./protocol.js').Metadata} [current]
 * @param {import('./protocol.js').Metadata} [given]
 */
export const metadataAfter = (current, given) => (!given ? current : Object.keys(given).length > 0 ? given : undefined);

/** @param {string} id @returns {ChatRecord} */
export function newChat(id) {
  return {
    id,
    kind: id.startsWith('d:') ? 'direct' : 'group',
    name: '',
    peer: '',
    peerName: '',
    role: 'member',
    memberCount: 0,
    last: null,
    count: 0,
    seen: 0,
    order: 0,
    noted: 0,
    from: 0,
    head: 0,
    atStart: false,
    pinnedMessages: [],
    unavailable: false,
    request: false,
    own: { chat: id },
  };
}

// ---- messages ----

/**
 * Removes a message's content. Returns the same object if the message is already deleted.
 * @param {StoredMessage} message
 * @returns {StoredMessage}
 */
export function asDeleted(message) {
  if (message.deleted) return message;
  const { encrypted, unverifiedSender, undecryptable, ...rest } = withoutFields(message, DELETED_FIELDS);
  return { ...rest, ...(rest.kind === 'renamed' && { off: true }), deleted: true };
}

/** @param {import('./index.js').Quote} quote @returns {import('./index.js').Quote} */
export const asDeletedQuote = (quote) => ({ ...withoutFields(quote, DELETED_QUOTE_FIELDS), body: '', deleted: true });

/**
 * Deletes a message for this user only.
 * @param {StoredMessage} message
 * @returns {StoredMessage}
 */
export const asHidden = (message) => (message.hidden ? message : { ...asDeleted(message), hidden: true });

/**
 * Applies an entry of kind `edited`, `deleted` or `reacted` to a message. Returns the same object if nothing changes.
 * @param {StoredMessage} message
 * @param {Message} entry
 * @param {string} me
 * @returns {StoredMessage}
 */
export function changeMessage(message, entry, me) {
  // On an `edited` entry, the `off` flag means that the new text is not included and must be fetched from the
  // server.
  if ((message.asOf ?? 0) >= entry.seq || (entry.kind === 'edited' && entry.off)) return message;
  const asOf = entry.seq;
  if (entry.kind === 'deleted' && entry.users?.length) return { ...asHidden(message), asOf };
  if (message.deleted) return { ...message, asOf };
  if (entry.kind === 'deleted' || entry.deleted) return { ...asDeleted(message), asOf };
  if (entry.kind === 'edited') {
    // Only its author can change an encrypted message, whatever the server says.
    if (message.encrypted && !(entry.encrypted && entry.sender === message.sender)) return { ...message, asOf };
    if (entry.endsStream && !message.encrypted) return { ...withFieldsOf(message, entry, STREAMED_FIELDS), asOf };
    const { undecryptable, unverifiedSender, ...rest } = withFieldsOf(message, entry, EDITED_FIELDS);
    return {
      // An encrypted edit repeats the whole content, so it replaces a message that was unreadable.
      ...(undecryptable ? withFieldsOf(rest, entry, CIPHERTEXT_FIELDS) : rest),
      ...(entry.undecryptable && { undecryptable: entry.undecryptable }),
      ...(entry.unverifiedSender && { unverifiedSender: true }),
      asOf,
    };
  }
  if (entry.kind === 'reacted')
    return { ...message, reactions: changeReactions(message.reactions ?? [], entry, entry.sender === me), asOf };
  return message;
}

/**
 * Returns true if two reactions are equal apart from Unicode variation selectors. The server counts them as one.
 * @param {string} a
 * @param {string} b
 */
export const isSameReaction = (a, b) => a.replace(/\ufe0e|\ufe0f/g, '') === b.replace(/\ufe0e|\ufe0f/g, '');

/** @param {import('./protocol.js').Reaction[]} reactions @param {Message} entry @param {boolean} own */
function changeReactions(reactions, { reaction = '', off }, own) {
  const old = reactions.find((one) => isSameReaction(one.reaction, reaction));
  const now = {
    reaction: old?.reaction ?? reaction,
    count: (old?.count ?? 0) + (off ? -1 : 1),
    mine: own ? !off : old?.mine,
  };
  if (now.count <= 0) return reactions.filter((one) => one !== old);
  return old ? reactions.map((one) => (one === old ? now : one)) : [...reactions, now];
}

/**
 * Updates the quote in a reply after the quoted message was edited or deleted.
 * @param {StoredMessage} reply
 * @param {Message} entry
 * @returns {StoredMessage}
 */
function changeQuote(reply, entry) {
  const { quote } = reply;
  // If `entry.users` is set, the message was deleted only for this user, and quotes of it stay unchanged. An
  // encrypted reply is the exception, because a new device could not build its quote.
  if (quote?.seq !== entry.refSeq || !quote?.sender || (entry.users?.length && !reply.encrypted)) return reply;
  const deleted = entry.kind === 'deleted' || Boolean(entry.deleted);
  if (quote.deleted || (!deleted && (entry.kind !== 'edited' || entry.off))) return reply;
  if (!deleted && reply.encrypted && !(entry.encrypted && entry.sender === quote.sender)) return reply;
  const { undecryptable, ...rest } = quote;
  const reason = entry.undecryptable && { undecryptable: entry.undecryptable };
  if (entry.endsStream && entry.expiresMs) rest.expiresMs = entry.expiresMs;
  if (deleted) return { ...reply, quote: asDeletedQuote(rest) };
  return { ...reply, quote: { ...rest, ...reason, deleted, body: quoteBody(entry.body ?? '') } };
}

/**
 * Removes an erased user's name and mentions from a message of any chat.
 * @param {StoredMessage} message
 * @param {Message} entry An entry that reports the erasure.
 * @returns {StoredMessage}
 */
export function withoutErased(message, { sender: user, tsMs = 0 }) {
  // A channel hides the ID from its subscribers. A message that is newer than the erasure refers to a new user with the
  // same ID.
  if (!user || (message.tsMs ?? 0) > tsMs) return message;
  const { sender, senderName, quote, users = [], userNames, mentions } = message;
  const change = {
    ...(sender === user && senderName && { senderName: undefined }),
    ...(quote?.sender === user && quote.senderName && { quote: { ...quote, senderName: undefined } }),
    ...(userNames?.[users.indexOf(user)] && { userNames: userNames.map((name, i) => (users[i] === user ? '' : name)) }),
    ...(mentions?.includes(user) && { mentions: mentions.filter((one) => one !== user) }),
  };
  return Object.keys(change).length > 0 ? { ...message, ...change } : message;
}

/**
 * Applies all effects of an entry to a message of the same chat. Returns the same object if nothing changes.
 * @param {StoredMessage} message
 * @param {StoredMessage} entry
 * @param {string} me
 * @returns {StoredMessage}
 */
export function applyToMessage(message, entry, me) {
  const now = entry.erased ? withoutErased(message, entry) : message;
  // The quote of an encrypted reply is built on the device, and can be older than the page that brought the reply.
  if ((now.asOf ?? now.seq) >= entry.seq) return now.encrypted ? changeQuote(now, entry) : now;
  if (entry.thread === now.seq) {
    const { replies = 0, deletedReplies = 0 } = now;
    const time = entry.datesRoot && { lastReplyMs: entry.tsMs };
    if (entry.kind === 'text') return { ...now, replies: replies + 1, ...time, asOf: entry.seq };
    if (entry.kind === 'deleted') return { ...now, deletedReplies: deletedReplies + 1, asOf: entry.seq };
  }
  if (entry.kind === 'text') return now;
  return entry.refSeq === now.seq ? changeMessage(now, entry, me) : changeQuote(now, entry);
}

// ---- chats ----

/**
 * Returns true if the server omits the chat from its list. Inbox entries and state changes can overtake each other, so
 * both count. A chat without an entry or a summary has no known role.
 * @param {ChatRecord} chat
 */
const isEnded = ({ own, role, order }) => Boolean(own.ended && (own.left || role === 'none' || order === 0));

/**
 * Spares the request for an ended group's summary. An ended channel can be open, and the summary of a direct chat says
 * whether a message to its user needs encryption.
 * @param {ChatRecord} chat Modified in place.
 */
function skipSummaryIfEnded(chat) {
  if (isEnded(chat) && chat.kind === 'group' && !chat.channel)
    Object.assign(chat, { outdated: false, unavailable: false, detailsSeq: undefined });
}

/**
 * Applies the next inbox entry to its chat. An entry that is replayed after a crash is ignored.
 * @param {ChatRecord} chat Modified in place.
 * @param {StoredMessage} entry
 * @param {string} me
 */
export function applyEntry(chat, entry, me) {
  if (entry.seq <= chat.noted) return;
  // If the chat was not in the cache and this is not its first entry, the client lacks the chat's details. Mark the
  // chat as outdated, so that the details are fetched from the server's chat list.
  if (chat.order === 0 && entry.seq > 1) chat.outdated = true;
  chat.noted = entry.seq;
  if (entry.chatDeleted) Object.assign(chat, { from: entry.seq, atStart: true });
  if (entry.seq > chat.head + 1 || chat.head === 0 || (entry.seq > chat.head && addsUser(entry, me))) {
    chat.from = entry.seq;
    chat.atStart = entry.seq === 1;
  }
  chat.head = Math.max(chat.head, entry.seq);
  chat.order = Math.max(chat.order, entry.inboxSeq ?? 0);
  applyCount(chat, entry, me);
  const wasChannel = chat.channel || entry.channel;
  if (entry.chatKind) chat.kind = entry.chatKind;
  if (chat.kind === 'direct') applyPeer(chat, entry, me);
  if (entry.kind === 'deleted' && !entry.users?.length)
    chat.pinnedMessages = chat.pinnedMessages.filter((seq) => seq !== entry.refSeq);
  // Update the chat's last message and membership only if this entry is newer than `chat.last`. A summary from the
  // server's chat list may already have included this entry.
  if (entry.seq > (chat.last?.seq ?? 0)) {
    if (isMessage(entry) && !entry.threadOnly) chat.last = entry;
    if (entry.count) chat.importedMs = 0;
    if (entry.chatDeleted && entry.inboxSeq) chat.channel = undefined; // a subscriber gets a notice instead
    if (isDisplayed(entry) && entry.kind !== 'text') applyMembership(chat, entry, me);
    if (changesDetails(chat, entry)) chat.detailsSeq = entry.seq;
  }
  if (wasChannel && !chat.channel) endChannel(chat);
  chat.last &&= applyToMessage(chat.last, entry, me);
  skipSummaryIfEnded(chat);
}

/**
 * A channel's reactions have no entries, so the stored counts cannot be the base for those of the group.
 * @param {ChatRecord} chat
 */
function endChannel(chat) {
  chat.rejoined = chat.outdated = true;
}

/** @param {ChatRecord} chat @param {StoredMessage} entry @param {string} me */
function applyPeer(chat, { sender, senderName, senderAlias, erased, byAdmin }, me) {
  if (sender && sender !== me && !byAdmin) chat.peer ||= sender;
  // The entries of a direct chat may lack the other user's ID and name, so fetch the chat's summary if it has not
  // been loaded yet.
  if (chat.memberCount === 0 && chat.role !== 'none') chat.outdated = true;
  if (sender !== chat.peer) return;
  if (erased) chat.peerName = '';
  else if (senderName && !senderAlias) Object.assign(chat, { peerName: senderName, peerAlias: false });
  // A new alias becomes the title only if the user still has no name, which the summary reports.
  else if (senderName && senderName !== chat.peerName && (chat.peerAlias || !chat.peerName)) chat.outdated = true;
}

/** @param {ChatRecord} chat @param {StoredMessage} entry @param {string} me */
function applyCount(chat, entry, me) {
  const count = entry.count ?? 0;
  const joins = entry.users?.includes(me) && (entry.kind === 'added' || entry.kind === 'created');
  if (joins || readsChat(entry, me)) chat.seen = Math.max(chat.seen, count);
  chat.count = Math.max(chat.count, count);
}

/**
 * Returns true for the rare entries, after which details.js fetches the chat's summary.
 * @param {ChatRecord} chat
 * @param {StoredMessage} entry
 */
function changesDetails(chat, { kind, refSeq }) {
  if (kind === 'text') return chat.count === 0; // imported or silent
  // A summary that is being fetched may still have the deleted message as a pin or as the avatar.
  if (kind === 'deleted') return Boolean(chat.detailsSeq) || chat.picture?.seq === refSeq;
  return kind !== 'edited' && kind !== 'reacted';
}

/**
 * Applies what cannot wait for the summary: the name, the rules, and the start and end of the user's membership.
 * @param {ChatRecord} chat @param {StoredMessage} entry @param {string} me
 */
function applyMembership(chat, entry, me) {
  const users = entry.users ?? [];
  applyName(chat, entry.name);
  if (entry.chatDeleted) Object.assign(chat, { name: '', authors: undefined });
  if (chat.kind === 'direct' && entry.kind === 'created') chat.peer = users.find((user) => user !== me) ?? me;
  if (entry.kind === 'created') chat.role = entry.sender === me ? 'owner' : 'member';
  // A deleted chat has started again. The cached details may belong to its predecessor.
  if (entry.kind === 'created' && entry.seq > 1) chat.outdated = true;
  // The user has just been added to the group, and lacks its earlier entries.
  if (addsUser(entry, me)) Object.assign(chat, { role: 'member', outdated: true });
  if ((entry.kind === 'removed' && users.includes(me)) || (entry.kind === 'left' && entry.sender === me)) {
    dropDetails(chat);
    chat.seen = Math.max(chat.seen, entry.count ?? 0);
  }
  if (entry.kind === 'rules' || entry.kind === 'created') chat.rules = entry.rules;
  // If this entry turns the chat into a channel or back into a group, mark the chat as outdated so that its summary
  // is fetched. The entry lacks the number of subscribers.
  if (/^(created|added|rules)$/.test(entry.kind) && Boolean(entry.channel) !== Boolean(chat.channel))
    Object.assign(chat, { channel: entry.channel, outdated: true });
  if (entry.kind === 'created' && chat.channel) chat.outdated = true;
}

/**
 * Applies the details in a summary that was fetched after a rare entry.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('./protocol.js').Summary | undefined} summary Absent if the user may no longer read the chat.
 * @param {boolean} isOvertaken True if another rare entry has arrived since the request. Such a summary is used until
 *   the next one arrives, because in a chat that changes constantly, every summary is overtaken.
 */
export function applyChangedDetails(chat, summary, isOvertaken) {
  const { name, rules, role, memberCount, detailsSeq } = chat;
  const mayUndoRemoval = isOvertaken && role === 'none' && memberCount === 0;
  if (summary && !mayUndoRemoval) {
    applyDetails(chat, summary);
    if (chat.count === 0 && !chat.channel) chat.importedMs = summary.importedMs;
  }
  chat.detailsSeq = isOvertaken ? detailsSeq : undefined;
  if (!isOvertaken) return;
  applyName(chat, name);
  chat.rules = rules;
}

/**
 * Applies a chat summary from the server's chat list.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('./protocol.js').Summary} summary
 * @param {string} me
 * @param {boolean} [isBehind] True if entries of the chat arrived while the summary was being fetched.
 * @param {boolean} [isOvertaken] True if anything but new messages has changed the chat in that time.
 */
export function applySummary(chat, summary, me, isBehind = false, isOvertaken = false) {
  chat.order = Math.max(chat.order, summary.inboxSeq ?? 0);
  chat.kind = summary.kind;
  chat.unavailable = summary.unavailable ?? false;
  if (chat.unavailable) return; // The server could not load the chat's details, so keep the cached ones.
  raiseCleared(chat, summary.clearedSeq);
  if (summary.channel) return applyChannelSummary(chat, summary, isBehind || isOvertaken);
  const wasChannel = chat.channel;
  chat.channel = chat.notify = undefined;
  chat.peer = summary.peer ?? (chat.kind === 'direct' ? me : '');
  chat.peerName = summary.peerName ?? chat.peerName;
  if (summary.peerName) chat.peerAlias = summary.peerAlias;
  chat.peerAvatar = summary.peerAvatar;
  chat.request = summary.request ?? false;
  const readSeq = Math.max(chat.own.readSeq ?? 0, summary.readSeq ?? 0);
  // Use the summary's mention count only if no `state` update has supplied one, because those updates are more
  // current.
  chat.own = { mentions: summary.mentions, ...chat.own, readSeq };
  const count = summary.last?.count ?? 0;
  chat.seen = Math.max(chat.seen, count - (summary.unread ?? 0));
  const isOlder = (chat.last?.seq ?? 0) > (summary.last?.seq ?? Infinity);
  // In a busy group, messages overtake every summary. They do not change its details.
  const isBusy = isBehind && isOlder && chat.kind === 'group' && chat.count > 0;
  chat.outdated = isOvertaken || (!isBusy && (isBehind || isOlder));
  if (wasChannel) endChannel(chat);
  if (chat.outdated) return;
  applyDetails(chat, summary);
  if (isBusy) return;
  chat.importedMs = summary.importedMs;
  // If the summary's last message is already cached, keep the cached version, whose reactions the inbox entries keep
  // current. The summary's version may already include a reaction whose entry has not arrived yet, and that reaction
  // would be counted twice.
  if (!chat.last || chat.last.seq !== summary.last?.seq) chat.last = summary.last ?? null;
  chat.count = count;
}

// ---- drafts ----

// The server sends a chat's state updates in order, but the response to a `draft` request can overtake them. A state
// update that arrives after that response may therefore hold an older draft. Applying it would put the previous text
// back into the input box while the user is typing.

// How long after the response to a `draft` request a state update may still be ignored as stale.
export const STALE_DRAFT_MS = 60000;

/** @param {{draft?: string, draftReplyTo?: number}} own */
const draftOf = ({ draft = '', draftReplyTo = 0 }) => (draft ? `${draftReplyTo} ${draft}` : '');

/**
 * Records that the server has confirmed a draft.
 * @param {ChatRecord} chat Modified in place.
 * @param {OutboxItem} item
 * @param {number} now
 */
export function confirmDraft(chat, { fields }, now) {
  const { told, own } = chat.drafts ?? { told: draftOf(chat.own), own: [] };
  const draft = draftOf({ draft: fields.body, draftReplyTo: fields.replyTo });
  // `own` lists this device's confirmed drafts that no state update has reported yet. `told` is the draft in the last
  // state update. Add this draft to `own` only if it differs from the previous one, because the server sends no state
  // update for an unchanged draft.
  const isNew = draft !== (own.at(-1) ?? told);
  chat.drafts = { told, own: isNew ? [...own, draft] : own, untilMs: now + STALE_DRAFT_MS };
}

/**
 * Returns true if this device has saved a newer draft than the one in the server's update.
 * @param {ChatRecord} chat Modified in place.
 * @param {string} draft
 * @param {number} now
 */
function isStaleDraft(chat, draft, now) {
  if (!chat.drafts) return false;
  const { told, own, untilMs } = chat.drafts;
  const at = draft === told ? -1 : own.indexOf(draft);
  const isOwn = draft === told || at >= 0; // false if another device wrote the draft
  const left = own.slice(at + 1);
  chat.drafts = left.length > 0 && now < untilMs ? { told: draft, own: left, untilMs, ignored: isOwn } : undefined;
  return isOwn && chat.drafts !== undefined;
}

/**
 * Replaces the user's per-chat state (read position, mute, draft and so on).
 * @param {ChatRecord} chat Modified in place.
 * @param {ChatState} state
 * @param {number} [now]
 */
export function applyState(chat, state, now = Infinity) {
  // The server sends no inbox entry when the user leaves or rejoins a direct chat, so fetch the chat again.
  if (Boolean(state.left) !== Boolean(chat.own.left)) chat.outdated = true;
  if (chat.own.left && !state.left && chat.kind === 'direct') chat.rejoined = true;
  if (chat.order > 0 && !state.ended && state.convertedMs !== chat.own.convertedMs) {
    // `heads` omits a channel that a former member may not read, so the chat counts as one until a summary arrives.
    if (chat.role === 'none') chat.channel = true;
    chat.outdated = true;
  }
  const known = chat.own.restriction;
  if (state.restriction && !(known && isSameRestriction(state.restriction, known)))
    applyRestriction(chat, state.restriction);
  const { draft, draftReplyTo, clearedSeq } = chat.own;
  // A subscriber's read position starts where the user joined, which only the channel's summary reports.
  const readSeq = Math.max(chat.own.readSeq ?? 0, state.readSeq ?? 0);
  // The draft of an encrypted chat exists only on this device.
  chat.own = chat.encrypted || isStaleDraft(chat, draftOf(state), now) ? { ...state, draft, draftReplyTo } : state;
  chat.own = { mentions: 0, ...chat.own, readSeq };
  raiseCleared(chat, clearedSeq);
  chat.request = state.request ?? false;
  chat.seen = Math.max(chat.seen, state.readCount ?? 0);
  skipSummaryIfEnded(chat);
}

/**
 * Applies one of the user's own requests locally, with the effect that it will have on the server. Requests that do
 * not affect per-chat state are ignored.
 * @param {ChatRecord} chat Modified in place.
 * @param {OutboxItem} item
 */
export function applyOwn(chat, { type, fields, count = 0, order = Infinity }) {
  // For `read.all`, mark the chat as read only if no entry has arrived in it since readAll() was called. The server may
  // or may not count a later entry as read, so in that case wait for the server's `state` update.
  if (type === 'read.all' && chat.order <= order) return applyRead(chat, chat.last?.seq ?? 0, chat.count);
  if (fields.chat !== chat.id) return;
  if (type === 'read') applyRead(chat, fields.seq, count);
  // For a former subscriber, the server raises no bound, and only ends the channel.
  const isFormerSubscriber = chat.channel && chat.role === 'none';
  if (type === 'chat.clear' && !isFormerSubscriber && fields.seq > (chat.own.clearedSeq ?? 0)) {
    raiseCleared(chat, fields.seq);
    applyRead(chat, 0, count);
  }
  if (type === 'chat.mute') chat.own = { ...chat.own, mutedUntilMs: fields.untilMs };
  if (type === 'chat.notify') chat.notify = fields.notify;
  if (type === 'chat.pin') chat.own = { ...chat.own, pinned: !fields.off };
  if (type === 'chat.archive') chat.own = { ...chat.own, archived: !fields.off };
  if (type === 'chat.tag') chat.own = { ...chat.own, tags: fields.tags };
  if (type === 'chat.unread') chat.own = { ...chat.own, markedUnread: !fields.off, unreadSeq: fields.seq };
  if (type === 'draft') chat.own = { ...chat.own, draft: fields.body, draftReplyTo: fields.replyTo };
  if (type === 'chat.answer') chat.request = false;
}

/** @param {ChatRecord} chat @param {number} seq @param {number} count */
function applyRead(chat, seq, count) {
  chat.own = { ...chat.own, readSeq: Math.max(chat.own.readSeq ?? 0, seq), markedUnread: false };
  chat.seen = Math.max(chat.seen, count);
}

/**
 * Builds the public `Chat` object from a cached record.
 * @param {ChatRecord} record
 * @param {OutboxItem[]} items Unconfirmed changes to apply on top.
 * @param {Record<string, string>} contacts
 * @returns {import('./index.js').Chat}
 */
export function toPublicChat(record, items, contacts) {
  const chat = { ...record };
  for (const item of items) applyOwn(chat, item);
  const { own } = chat;
  const contactName = Object.hasOwn(contacts, chat.peer) ? contacts[chat.peer] : ''; // "constructor" is a valid ID
  const role = own.left ? 'none' : chat.role;
  const unread = role === 'none' ? 0 : Math.max(0, chat.count - chat.seen);
  const { clearedSeq = 0 } = own;
  const last = chat.last && chat.last.seq > clearedSeq ? chat.last : null;
  return {
    id: chat.id,
    kind: chat.kind,
    channel: chat.channel ?? false,
    ...(chat.encrypted && { encrypted: true }),
    notify: [chat.notify, chat.rules?.notify].find((one) => one === 'all' || one === 'mentions') ?? 'all',
    title: chat.kind === 'direct' ? contactName || chat.peerName || chat.peer : chat.name || chat.id,
    peer: chat.peer,
    ...(chat.peerAlias && chat.peerName && !contactName && { peerAlias: true }),
    ...(chat.peerAvatar && { peerAvatar: chat.peerAvatar }),
    ...(chat.last?.chatDeleted && { deleted: true }),
    ...(role === 'none' && own.ended && { ended: true }),
    role,
    memberCount: role === 'none' && !chat.channel ? 0 : chat.memberCount,
    ...(chat.viewerCount && { viewerCount: chat.viewerCount }),
    ...(chat.restriction && { restriction: chat.restriction }),
    last: last && endIfCutOff(toPublicMessage(last), chat),
    ...(clearedSeq && { clearedSeq }),
    ...(clearedSeq && !last && { cleared: true }),
    importedMs: chat.importedMs ?? 0,
    unread,
    mentions: Math.min(unread, own.mentions ?? 0),
    readSeq: own.readSeq ?? 0,
    othersDeliveredSeq: own.othersDeliveredSeq ?? 0,
    othersReadSeq: own.othersReadSeq ?? 0,
    ...(own.othersMissed && { othersMissed: own.othersMissed }),
    pinnedMessages: role === 'none' && !chat.channel ? [] : chat.pinnedMessages.filter((seq) => seq > clearedSeq),
    rules: { ...DEFAULT_RULES, ...chat.rules, ...(chat.encrypted && { encrypted: 'on' }) },
    picture: chat.picture,
    ...(chat.metadata && { metadata: chat.metadata }),
    ...(chat.authors && { authors: chat.authors }),
    pinned: own.pinned ?? false,
    archived: own.archived ?? false,
    tags: own.tags ?? [],
    markedUnread: own.markedUnread ?? false,
    ...(own.markedUnread && own.unreadSeq && { unreadSeq: own.unreadSeq }),
    mutedUntilMs: own.mutedUntilMs ?? 0,
    draft: own.draft ?? '',
    draftReplyTo: own.draftReplyTo ?? 0,
    request: chat.request,
    unavailable: chat.unavailable,
  };
}

/** @param {StoredMessage} message @returns {Message} */
export function toPublicMessage({ asOf, era, prior, datesRoot, ...message }) {
  return message;
}
