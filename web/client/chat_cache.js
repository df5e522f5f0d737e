// In-memory cache of the user's chats, settings and contacts. The application sees the server's state with the user's
// unconfirmed changes applied on top. engine.js fills the cache and persists its rows.
import { withKnown } from './changed_fields.js';
import { newChat, toPublicChat, confirmDraft, applyOwn, applyState, applySummary } from './chats.js';
import { withoutCleared } from './cleared.js';
import { confirmRestriction } from './restrictions.js';

/**
 * @typedef {import('./internal.js').ChatRecord} ChatRecord
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {import('./index.js').Me} Me
 */

// After a block or unblock, the chat list is fetched again until the direct chat with that user shows the change. This
// is the maximum number of fetches.
const BLOCK_RECHECKS = 10;

/** @returns {Me} */
export const newMe = () => ({ settings: {}, audience: {}, status: {}, blocked: [], contacts: {} });

/** @typedef {import('./protocol.js').Contact} Change A user is added to a list, or removed from it with `off`. */

/** @param {string[]} blocked @param {Change[]} changes */
function withBlocks(blocked, changes) {
  if (changes.length === 0) return blocked;
  const all = new Set(blocked);
  for (const { user, off } of changes) {
    if (off) all.delete(user);
    else all.add(user);
  }
  return [...all];
}

/** @param {Record<string, string>} contacts @param {Change[]} changes */
function withContacts(contacts, changes) {
  if (changes.length === 0) return contacts;
  const all = new Map(Object.entries(contacts)); // "__proto__" is a valid ID
  for (const { user, name = '', off } of changes) {
    all.delete(user);
    if (!off) all.set(user, name);
  }
  return Object.fromEntries(all);
}

/**
 * Copies each list at most once, because it may have thousands of users. Returns `me` itself without changes.
 * @param {Me} me @param {Change[]} blocks @param {Change[]} contacts
 * @returns {Me}
 */
function withLists(me, blocks, contacts) {
  if (blocks.length + contacts.length === 0) return me;
  return { ...me, blocked: withBlocks(me.blocked, blocks), contacts: withContacts(me.contacts, contacts) };
}

/**
 * Applies the changes in a `state` frame.
 * @param {Me} me
 * @param {import('./internal.js').Frame} frame A frame of type `state`.
 * @returns {Me}
 */
function withChanges(me, { settings, audience, status, blocked = [], unblocked = [], contacts = [] }) {
  const blocks = [
    ...blocked.map((/** @type {string} */ user) => ({ user })),
    ...unblocked.map((/** @type {string} */ user) => ({ user, off: true })),
  ];
  const next = withLists(me, blocks, contacts);
  if (!settings && !audience && !status) return next;
  return { ...next, settings: settings ?? me.settings, audience: audience ?? me.audience, status: status ?? me.status };
}

/** @param {OutboxItem} item */
const isContactChange = ({ type }) => type === 'contact.add' || type === 'contact.remove';

/** @param {OutboxItem} item @returns {Change} */
const changeOf = ({ type, fields: { user, name, off } }) => ({ user, name, off: off || type === 'contact.remove' });

/**
 * Returns `me` with the user's own requests applied, such as a change of settings.
 * @param {Me} me
 * @param {OutboxItem[]} items
 * @returns {Me}
 */
function withOwn(me, items) {
  const blocks = items.filter(({ type }) => type === 'block');
  let next = withLists(me, blocks.map(changeOf), items.filter(isContactChange).map(changeOf));
  for (const { type, fields, atMs } of items) {
    if (type !== 'settings' && type !== 'audience' && type !== 'status') continue;
    const merged = withKnown(type, fields, next, atMs);
    if (type === 'settings') next = { ...next, settings: { ...next.settings, ...merged } };
    else next = { ...next, [type]: merged };
  }
  return next;
}

export class ChatCache {
  /** @type {Map<string, ChatRecord>} */
  #chats = new Map();
  /** @type {Set<string>} IDs of chats with changes that are not persisted yet. */
  #dirty = new Set();
  /** @type {Set<string>} IDs of chats with changes that the application has not seen yet. */
  #changed = new Set();
  /** @type {Map<string, string>} User ID -> ID of the direct chat with that user. */
  #direct = new Map();
  /** @type {Map<string, number>} Chat ID -> the value of #revision after the chat's last revise(). */
  #revised = new Map();
  #revision = 0;
  #me = newMe();
  /** @type {Me | undefined} The value that the storage has. */
  #storedMe;
  #isMeChanged = false;
  /** @type {string[]} The block list from before a resync. It applies until the server has sent the state again. */
  #formerlyBlocked = [];
  #awaitedStateSeq = 0; // after a resync, the position at which the state is complete again; otherwise 0
  /**
   * @type {Set<string>} The IDs of encrypted chats, and `to USER` for the direct ones. Not even a resync removes any,
   * so a server cannot turn encryption off.
   */
  #encrypted = new Set();
  /** @type {string[]} The part of #encrypted that is not persisted yet. */
  #newlyEncrypted = [];
  /**
   * @type {Set<string>} The chats whose draft was written behind a conversion, and so exists only on this device.
   * conversions.js maintains it.
   */
  localDrafts = new Set();
  onEncrypted = () => {};
  /** @type {(id: string) => void} Called if a summary lacks the encryption that this device remembers. */
  onUnencrypted = () => {};

  /** @param {ChatRecord[]} chats @param {Me} me @param {string[]} [encrypted] */
  load(chats, me, encrypted) {
    this.#encrypted = new Set(encrypted);
    for (const chat of chats) this.#chats.set(chat.id, chat.viewerCount ? { ...chat, viewerCount: 0 } : chat);
    for (const { id, kind, peer } of chats) if (kind === 'direct' && peer) this.#direct.set(peer, id);
    this.#me = this.#storedMe = me;
    // Release 0.1.0 stores the rules without understanding them.
    for (const { id, rules, encrypted } of chats) if (rules?.encrypted === 'on' && !encrypted) this.markEncrypted(id);
    // Release 2.0.0 keeps the author of a removed avatar or metadata.
    for (const { id, authors, picture, metadata } of chats)
      if ((authors?.pictureBy && !picture) || (authors?.metadataBy && !metadata)) this.edit(id).detailsSeq ??= 1;
  }

  get hasEncrypted() {
    return this.#encrypted.size > 0;
  }
  /** @param {{chat?: string, to?: string}} where */
  isEncrypted({ chat, to = '' }) {
    return this.#encrypted.has(chat ?? `to ${to}`);
  }
  /** @param {string | undefined} id @param {string} [peer] The other user of a direct chat. */
  markEncrypted(id, peer = this.#chats.get(id ?? '')?.peer) {
    for (const key of [id, peer && `to ${peer}`]) {
      if (!key || this.#encrypted.has(key)) continue;
      this.#encrypted.add(key);
      this.#newlyEncrypted.push(key);
    }
    if (id && this.#chats.has(id) && !this.#chats.get(id)?.encrypted) this.edit(id);
    this.onEncrypted();
  }

  /**
   * Empties the cache before a resync, except for the drafts that the server does not have.
   * @param {number} [stateSeq] From the `resync` frame.
   */
  clear(stateSeq = 0) {
    const drafts = [...this.#chats.values()].filter(
      ({ id, encrypted, own }) => (encrypted || this.localDrafts.has(id)) && own.draft,
    );
    this.#chats.clear();
    this.#dirty.clear();
    this.#changed.clear();
    this.#direct.clear();
    this.#revised = new Map();
    for (const { id, own } of drafts)
      this.edit(id).own = { chat: id, draft: own.draft, draftReplyTo: own.draftReplyTo };
    this.#formerlyBlocked = stateSeq > 0 ? this.me([]).blocked : [];
    this.#awaitedStateSeq = stateSeq;
    this.#me = newMe();
    this.#isMeChanged = true;
  }

  /** @param {string} id */
  get(id) {
    return this.#chats.get(id);
  }
  /** @param {string} user */
  directWith(user) {
    return this.#direct.get(user);
  }
  get ids() {
    return [...this.#chats.keys()];
  }
  get isIncomplete() {
    return this.unavailable.length > 0;
  }
  get unavailable() {
    return [...this.#chats.values()].filter((chat) => chat.unavailable);
  }
  get newestOrder() {
    return [...this.#chats.values()].reduce((max, { order }) => Math.max(max, order), 0);
  }
  get outdated() {
    return [...this.#chats.values()].filter((chat) => chat.outdated && !chat.channel);
  }
  /** The chats that still have their messages from before a rejoin, an unblock or a conversion to a group. */
  get resumed() {
    return [...this.#chats.values()].filter((chat) => chat.rejoined && !chat.outdated && chat.role !== 'none');
  }
  /** The IDs of the channels whose summaries must be fetched with `heads`. */
  get outdatedChannels() {
    return [...this.#chats.values()].filter((chat) => chat.outdated && chat.channel).map(({ id }) => id);
  }
  /**
   * Replaces the cached chat with a copy and returns the copy, which the caller may modify.
   * @param {string} id
   */
  edit(id) {
    const chat = { ...(this.#chats.get(id) ?? newChat(id)) };
    if (this.#encrypted.has(id)) chat.encrypted = true;
    this.#chats.set(id, chat);
    this.#dirty.add(id);
    this.#changed.add(id);
    return chat;
  }

  /**
   * Records that a chat's details have changed on the server. A summary that was requested earlier may lack the change.
   * @param {string} id
   */
  revise(id) {
    this.#revised.set(id, ++this.#revision);
  }
  /**
   * Call this before requesting summaries. The returned function reports whether a change or a resync has overtaken a
   * chat's summary. No `await` may separate that check from applying the summary.
   * @returns {(id: string) => boolean}
   */
  watchRevisions() {
    const [revised, revision] = [this.#revised, this.#revision];
    return (id) => revised !== this.#revised || (revised.get(id) ?? 0) > revision;
  }

  /**
   * Marks the chats that an outbox item affects as changed.
   * @param {OutboxItem} item
   */
  touch({ type, fields }) {
    for (const id of type === 'read.all' ? this.ids : [fields.chat]) if (this.#chats.has(id)) this.#changed.add(id);
    if (['settings', 'audience', 'status', 'block', 'contact.add', 'contact.remove'].includes(type))
      this.#touchMe([fields.user]);
  }
  /** @param {string[]} users Their direct chats change too, because a title depends on the contact's name. */
  #touchMe(users) {
    this.#isMeChanged = true;
    const peers = new Set(users);
    for (const [id, { kind, peer }] of this.#chats) if (kind === 'direct' && peers.has(peer)) this.#changed.add(id);
  }

  /**
   * Returns true if this entry has already arrived, through the inbox or in the chat list.
   * @param {string} id
   * @param {number} seq
   */
  has(id, seq) {
    const chat = this.#chats.get(id);
    return chat !== undefined && seq <= Math.max(chat.noted, chat.last?.seq ?? 0);
  }
  /**
   * Returns true if the cache shows the effect of a confirmed change. Only the chat's summary reports a pin.
   * @param {string} type The type of the request.
   * @param {{chat: string, seq: number}} entry The entry that it has added.
   */
  reflects(type, { chat, seq }) {
    return this.has(chat, seq) && !(type === 'message.pin' && this.#chats.get(chat)?.detailsSeq);
  }
  /**
   * Adds a chat to the cache without waiting for its first inbox entry. Called when the server confirms the request
   * that created the chat, or a message sent to the chat.
   * @param {string} id
   * @param {OutboxItem} item
   */
  begin(id, { type, fields }) {
    const isDirect = fields.kind === 'direct' || Boolean(fields.to);
    if (isDirect) this.setPeer(id, fields.to ?? fields.members?.[0]);
    if (fields.encrypted) this.markEncrypted(id);
    if ((this.#chats.get(id)?.order ?? 0) > 0 || (!isDirect && type !== 'chat.create')) return;
    const chat = this.edit(id);
    chat.order = 1; // a chat is listed only if its `order` is above 0
    if (fields.channel) chat.channel = true;
    if (!isDirect) Object.assign(chat, { name: fields.name, role: 'owner' });
  }
  /**
   * Records the other user of a direct chat.
   * @param {string} id
   * @param {string} [user]
   * @param {string} [name]
   */
  setPeer(id, user, name) {
    const known = this.#chats.get(id);
    if (!user || !id.startsWith('d:') || (known?.peer && (!name || known.peerName === name))) return;
    const chat = this.edit(id);
    Object.assign(chat, { kind: 'direct', peer: user, peerName: name ?? chat.peerName });
    this.#direct.set(user, id);
  }

  /**
   * @param {import('./protocol.js').Summary} summary @param {string} me
   * @param {boolean} [isBehind] @param {boolean} [isOvertaken]
   */
  applySummary(summary, me, isBehind, isOvertaken) {
    if (summary.encrypted) this.markEncrypted(summary.chat, summary.peer);
    else if (!summary.unavailable && this.isEncrypted(summary)) this.onUnencrypted(summary.chat);
    const chat = this.edit(summary.chat);
    applySummary(chat, summary, me, isBehind, isOvertaken);
    if (!summary.unavailable) confirmRestriction(chat, summary);
    // The server reports a block or unblock before it has updated the direct chat, so this summary may not show the
    // change yet. In that case, mark the chat as outdated so that it is fetched again, at most BLOCK_RECHECKS times.
    chat.rechecks = chat.rechecks && !this.#reflectsBlock(chat) ? chat.rechecks - 1 : 0;
    if (chat.rechecks > 0) chat.outdated = true;
  }
  /** @param {ChatRecord} chat A direct chat. */
  #reflectsBlock({ role, peer, own }) {
    return (role === 'none') === (Boolean(own.left) || this.#me.blocked.includes(peer));
  }
  /** @param {import('./protocol.js').ChatState} state @param {number} now */
  applyState(state, now) {
    const chat = this.edit(state.chat);
    if (Boolean(state.left) !== Boolean(chat.own.left) || state.convertedMs !== chat.own.convertedMs)
      this.revise(chat.id);
    const { draft, draftReplyTo } = chat.own;
    applyState(chat, this.localDrafts.has(chat.id) ? { ...state, draft, draftReplyTo } : state, now);
  }

  /** @param {import('./internal.js').Frame} frame A frame of type `state`. */
  applyChanges(frame) {
    const me = withChanges(this.#me, frame);
    const endsLoading = this.#awaitedStateSeq > 0 && frame.stateSeq >= this.#awaitedStateSeq;
    const peers = new Set([...(frame.blocked ?? []), ...(frame.unblocked ?? [])]);
    const contacts = (frame.contacts ?? []).map((/** @type {Change} */ { user }) => user);
    if (me !== this.#me || endsLoading) this.#touchMe([...peers, ...contacts]);
    if (endsLoading) [this.#awaitedStateSeq, this.#formerlyBlocked] = [0, []];
    this.#me = me;
    // Blocking or unblocking a user changes the membership of the direct chat with that user. The server sends no
    // inbox entry for this, so the chat must be fetched again.
    if (peers.size === 0) return;
    for (const chat of this.#chats.values()) {
      if (chat.kind !== 'direct' || !peers.has(chat.peer)) continue;
      // An unblock always counts, because this device may have been offline during the whole block.
      const unblocked = !me.blocked.includes(chat.peer);
      if (unblocked || chat.outdated || !this.#reflectsBlock(chat))
        Object.assign(this.edit(chat.id), { outdated: true, rechecks: BLOCK_RECHECKS, rejoined: unblocked });
    }
  }

  /**
   * Applies an outbox item permanently, after the server has confirmed it.
   * @param {OutboxItem} item
   * @param {number} now
   */
  confirm(item, now) {
    this.#me = withOwn(this.#me, [item]);
    if (item.type === 'draft' && (item.isLocal || this.#chats.has(item.fields.chat)))
      confirmDraft(this.edit(item.fields.chat), item, now);
    const chats = item.type === 'read.all' ? this.ids : [item.fields.chat];
    for (const id of chats) if (this.#chats.has(id)) applyOwn(this.edit(id), item);
    this.touch(item);
  }

  /**
   * Returns the rows that need to be persisted, and marks them as clean.
   * @returns {import('./internal.js').Put[]}
   */
  takeDirtyRows() {
    for (const id of this.#dirty) {
      const chat = this.#chats.get(id);
      if (chat?.last) chat.last = withoutCleared(chat.last, chat.own.clearedSeq);
    }
    /** @type {import('./internal.js').Put[]} */
    const rows = [...this.#dirty].map((id) => [`c/${id}`, this.#chats.get(id)]);
    for (const id of this.#dirty) if (this.#encrypted.has(id)) this.markEncrypted(id); // its peer may be known by now
    this.#dirty.clear();
    if (this.#me !== this.#storedMe) rows.push(['k/me', this.#me]);
    this.#storedMe = this.#me;
    return [...rows, ...this.takeEncryptedRows()];
  }
  /** Like takeDirtyRows(), for only the rows that mark chats as encrypted. @returns {import('./internal.js').Put[]} */
  takeEncryptedRows() {
    return this.#newlyEncrypted.splice(0).map((key) => [`e/chat/${key}`, key]);
  }

  /** @param {string} id @param {OutboxItem[]} items */
  show(id, items) {
    const chat = this.#chats.get(id);
    // A chat that has no entries yet (`order` is 0) is hidden from the application.
    return chat && chat.order > 0 ? this.#toPublic(chat, items) : undefined;
  }
  /** Unlike me(), this does not copy the contacts. @param {ChatRecord} chat @param {OutboxItem[]} items */
  #toPublic(chat, items) {
    const changes = items.filter((item) => isContactChange(item) && !item.error && item.fields.user === chat.peer);
    return toPublicChat(chat, items, changes.length > 0 ? withContacts({}, changes.map(changeOf)) : this.#me.contacts);
  }

  /**
   * Returns the chats and settings that changed since the last call.
   * @param {OutboxItem[]} items
   */
  takeUpdates(items) {
    if (this.#changed.size === 0 && !this.#isMeChanged) return { chats: [] };
    const chats = [];
    for (const id of this.#changed) {
      const chat = this.#chats.get(id);
      if (!chat) continue;
      if (chat.kind === 'direct' && chat.peer) this.#direct.set(chat.peer, id);
      if (chat.order > 0) chats.push(this.#toPublic(chat, items));
    }
    const me = this.#isMeChanged ? this.me(items) : undefined;
    this.#changed.clear();
    this.#isMeChanged = false;
    return { chats, me };
  }

  get isMeLoading() {
    return this.#awaitedStateSeq > 0;
  }

  /** @param {OutboxItem[]} items */
  me(items) {
    const me = withChanges(this.#me, { type: 'state', blocked: this.#formerlyBlocked });
    const pending = items.filter((item) => !item.error);
    const withItems = withOwn(me, pending);
    return this.isMeLoading ? { ...withItems, loading: true } : withItems;
  }
}
