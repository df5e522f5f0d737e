// Pure functions that apply inbox entries, chat summaries and the user's own changes to cached chats and messages.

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
const DEFAULT_RULES = { add: 'admin', rename: 'admin', pin: 'admin', post: 'member' };
const QUOTE_MAX = 200; // characters of the original message in a quote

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
 * Applies an entry of kind `edited`, `deleted` or `reacted` to a message. Returns the same object if nothing changes.
 * @param {StoredMessage} message
 * @param {Message} entry
 * @param {string} me
 * @returns {StoredMessage}
 */
export function changeMessage(message, entry, me) {
  // An `edited` entry with the `off` flag lacks the new text, which must be fetched from the server.
  if ((message.asOf ?? 0) >= entry.seq || (entry.kind === 'edited' && entry.off)) return message;
  const asOf = entry.seq;
  if (message.deleted) return { ...message, asOf };
  if (entry.kind === 'deleted' || entry.deleted) {
    const { chat, seq, inboxSeq, messageId, tsMs, kind, sender, senderName, clientMsgId, count, thread, replies } =
      message;
    return {
      chat,
      seq,
      inboxSeq,
      messageId,
      tsMs,
      kind,
      sender,
      senderName,
      clientMsgId,
      count,
      thread,
      replies,
      deleted: true,
      asOf,
    };
  }
  if (entry.kind === 'edited') {
    return {
      ...message,
      body: entry.body,
      editedMs: entry.editedMs,
      mentions: entry.mentions,
      mentionAll: entry.mentionAll,
      asOf,
    };
  }
  if (entry.kind === 'reacted')
    return { ...message, reactions: changeReactions(message.reactions ?? [], entry, entry.sender === me), asOf };
  return message;
}

/**
 * Returns true if two reactions differ at most in variation selectors. The server counts them as one.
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
export function changeQuote(reply, entry) {
  const { quote } = reply;
  // Quotes stay unchanged if the message was deleted only for this user, which `entry.users` indicates.
  if (quote?.seq !== entry.refSeq || !quote?.sender || entry.users?.length) return reply;
  const deleted = entry.kind === 'deleted' || Boolean(entry.deleted);
  return { ...reply, quote: { ...quote, deleted, body: deleted ? '' : (entry.body ?? '').slice(0, QUOTE_MAX) } };
}

// ---- chats ----

/**
 * Applies the next inbox entry to its chat. An entry that is replayed after a crash is ignored.
 * @param {ChatRecord} chat Modified in place.
 * @param {StoredMessage} entry
 * @param {string} me
 */
export function applyEntry(chat, entry, me) {
  if (entry.seq <= chat.noted) return;
  chat.noted = entry.seq;
  if (entry.seq > chat.head + 1 || chat.head === 0) {
    chat.from = entry.seq;
    chat.atStart = entry.seq === 1;
  }
  chat.head = Math.max(chat.head, entry.seq);
  chat.order = Math.max(chat.order, entry.inboxSeq ?? 0);
  applyCount(chat, entry, me);
  if (entry.chatKind) chat.kind = entry.chatKind;
  if (entry.sender !== me && chat.kind === 'direct') {
    chat.peer ||= entry.sender;
    chat.peerName = entry.senderName || chat.peerName;
  }
  if (entry.kind === 'pinned') {
    chat.pinnedMessages = chat.pinnedMessages.filter((seq) => seq !== entry.refSeq);
    if (!entry.off && entry.refSeq) chat.pinnedMessages = [...chat.pinnedMessages, entry.refSeq];
  }
  // `chat.last` may already be this entry or a newer one, taken from the server's chat list.
  if (!isDisplayed(entry) || (chat.last && entry.seq <= chat.last.seq)) return;
  chat.last = entry;
  if (entry.kind !== 'text') applyMembership(chat, entry, me);
}

/** @param {ChatRecord} chat @param {StoredMessage} entry @param {string} me */
function applyCount(chat, entry, me) {
  const count = entry.count ?? 0;
  const joins = entry.users?.includes(me) && (entry.kind === 'added' || entry.kind === 'created');
  if (joins || (entry.kind === 'text' && entry.sender === me)) chat.seen = Math.max(chat.seen, count);
  chat.count = Math.max(chat.count, count);
}

/** @param {ChatRecord} chat @param {StoredMessage} entry @param {string} me */
function applyMembership(chat, entry, me) {
  const users = entry.users ?? [];
  if (entry.name) chat.name = entry.name;
  if (entry.kind === 'renamed' && (entry.attachments || entry.off))
    chat.picture = entry.attachments && { seq: entry.seq, ref: entry.attachments[0].ref };
  if (entry.kind === 'created') chat.memberCount = users.length;
  if (entry.kind === 'added') chat.memberCount += users.length;
  if (entry.kind === 'removed' || entry.kind === 'left') chat.memberCount -= users.length || 1;
  if (chat.kind === 'direct' && entry.kind === 'created') chat.peer = users.find((user) => user !== me) ?? me;
  if (entry.kind === 'created') chat.role = entry.sender === me ? 'owner' : 'member';
  if (entry.kind === 'added' && users.includes(me)) chat.role = 'member';
  if ((entry.kind === 'removed' && users.includes(me)) || (entry.kind === 'left' && entry.sender === me))
    chat.role = 'none';
  if (entry.kind === 'rules') chat.rules = entry.rules;
  if (entry.kind !== 'role') return;
  if (users.includes(me)) chat.role = entry.role ?? 'member';
  else if (entry.role === 'owner' && entry.sender === me) chat.role = 'admin';
}

/**
 * Applies a chat summary from the server's chat list.
 * @param {ChatRecord} chat Modified in place.
 * @param {import('./protocol.js').Summary} summary
 * @param {string} me
 */
export function applySummary(chat, summary, me) {
  chat.kind = summary.kind;
  chat.unavailable = summary.unavailable ?? false;
  if (chat.unavailable) {
    chat.order = Math.max(chat.order, summary.inboxSeq ?? 0);
    return; // An unavailable chat's summary has no details, so keep the cached ones.
  }
  chat.peer = summary.peer ?? (chat.kind === 'direct' ? me : '');
  chat.peerName = summary.peerName ?? chat.peerName;
  chat.request = summary.request ?? false;
  chat.own = { ...chat.own, readSeq: Math.max(chat.own.readSeq ?? 0, summary.readSeq ?? 0) };
  const count = summary.last?.count ?? 0;
  chat.seen = Math.max(chat.seen, count - (summary.unread ?? 0));
  if (chat.order > (summary.inboxSeq ?? 0)) return; // newer entries arrived after the summary was created
  chat.order = summary.inboxSeq ?? 0;
  chat.name = summary.name ?? '';
  chat.role = summary.role ?? 'none';
  chat.memberCount = summary.memberCount ?? 0;
  chat.pinnedMessages = summary.pinned ?? [];
  chat.rules = summary.rules;
  chat.picture = summary.picture;
  chat.last = summary.last ?? null;
  chat.count = count;
}

// ---- drafts ----

// The server sends a chat's state updates in order, but the response to a `draft` request can overtake them. A state
// update that arrives after that response may therefore hold an older draft. Applying it would put the previous text
// back into the input box while the user is typing.

const STALE_DRAFT_MS = 60000; // How long after the response a state update may still be ignored as stale.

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
  const isNew = draft !== (own.at(-1) ?? told); // the server sends no update for an unchanged draft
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
  chat.drafts = left.length > 0 && now < untilMs ? { told: draft, own: left, untilMs } : undefined;
  return isOwn && chat.drafts !== undefined;
}

/**
 * Replaces the user's per-chat state (read position, mute, draft and so on).
 * @param {ChatRecord} chat Modified in place.
 * @param {ChatState} state
 * @param {number} [now]
 */
export function applyState(chat, state, now = Infinity) {
  const { draft, draftReplyTo } = chat.own;
  chat.own = isStaleDraft(chat, draftOf(state), now) ? { ...state, draft, draftReplyTo } : state;
  chat.request = state.request ?? false;
  chat.seen = Math.max(chat.seen, state.readCount ?? 0);
}

/**
 * Applies one of the user's own requests as the server will. Requests that do not affect per-chat state are ignored.
 * @param {ChatRecord} chat Modified in place.
 * @param {OutboxItem} item
 */
export function applyOwn(chat, { type, fields, count = 0 }) {
  if (type === 'read.all') return applyRead(chat, chat.last?.seq ?? 0, chat.count);
  if (fields.chat !== chat.id) return;
  if (type === 'read') applyRead(chat, fields.seq, count);
  if (type === 'chat.mute') chat.own = { ...chat.own, mutedUntilMs: fields.untilMs };
  if (type === 'chat.pin') chat.own = { ...chat.own, pinned: !fields.off };
  if (type === 'chat.archive') chat.own = { ...chat.own, archived: !fields.off };
  if (type === 'chat.unread') chat.own = { ...chat.own, markedUnread: !fields.off };
  if (type === 'draft') chat.own = { ...chat.own, draft: fields.body, draftReplyTo: fields.replyTo };
  if (type === 'chat.answer') chat.request = false;
}

/** @param {ChatRecord} chat @param {number} seq @param {number} count */
function applyRead(chat, seq, count) {
  const all = count >= chat.count;
  chat.own = {
    ...chat.own,
    readSeq: Math.max(chat.own.readSeq ?? 0, seq),
    markedUnread: false,
    mentions: all ? 0 : chat.own.mentions,
  };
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
  return {
    id: chat.id,
    kind: chat.kind,
    title: chat.kind === 'direct' ? contacts[chat.peer] || chat.peerName || chat.peer : chat.name || chat.id,
    peer: chat.peer,
    role: own.left ? 'none' : chat.role,
    memberCount: chat.memberCount,
    last: chat.last && toPublicMessage(chat.last),
    unread: Math.max(0, chat.count - chat.seen),
    mentions: own.mentions ?? 0,
    readSeq: own.readSeq ?? 0,
    othersDeliveredSeq: own.othersDeliveredSeq ?? 0,
    othersReadSeq: own.othersReadSeq ?? 0,
    pinnedMessages: chat.pinnedMessages,
    rules: { ...DEFAULT_RULES, ...chat.rules },
    picture: chat.picture,
    pinned: own.pinned ?? false,
    archived: own.archived ?? false,
    markedUnread: own.markedUnread ?? false,
    mutedUntilMs: own.mutedUntilMs ?? 0,
    draft: own.draft ?? '',
    draftReplyTo: own.draftReplyTo ?? 0,
    request: chat.request,
    unavailable: chat.unavailable,
  };
}

/** @param {StoredMessage} message @returns {Message} */
export function toPublicMessage({ asOf, era, ...message }) {
  return message;
}
