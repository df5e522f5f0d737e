// What the page knows beside the client: the chat that is open with the part of it that is on the screen, people's names, drafts, and
// what was written a moment ago. The views show it, and are called when it changes. Nothing here touches the page.
import { Drafts } from './drafts.js';
import { Names, clean } from './names.js';
import { storage } from './storage.js';
import { t } from './texts.js';
import { PAGE, Timeline } from './timeline.js';
import { Unread } from './unread.js';

/** @typedef {import('../client/index.js').Client} Client */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */
/** @typedef {import('../client/index.js').Pending} Pending */
/** @typedef {import('../client/index.js').Role} Role */
/** @typedef {'' | 'group' | 'search'} Panel */

const LOADS_MAX = 20; // pages that are looked through for one message
const KNOWN_MS = 60000; // so long after the connection was lost, nobody knows how others are
const AGAIN_MS = 5000; // then a page that did not come is asked for again, if there is a connection

export class Model {
  /** @type {Client} */
  client = /** @type {any} */ (null);
  names = new Names();
  drafts = new Drafts();
  unread = new Unread();
  /** Somebody looks at the page and uses it. */
  isActive = false;
  /** The list of chats is here. */
  isListed = false;
  wasOffline = false;
  #lostMs = 0; // when the connection was lost; 0: there is one

  // ---- the open chat ----
  openId = '';
  nobody = ''; // an id that nobody has, and that somebody wants to write to
  timeline = new Timeline();
  seen = Infinity; // so many of its messages were seen before it was opened
  /** @type {string[]} */
  typing = [];
  readBy = { seq: 0, count: 0 };
  /** Where the conversation is to be shown next: a message, the first new one, where one left it, or the end. @type {number | 'new' | 'left' | 'end' | ''} */
  place = '';
  isFollowed = true; // its end is in view
  isMoving = false; // what is at that place is on its way
  /** The first message in view, and how much of it is above: scroll.js knows it. */
  inView = () => ({ seq: 0, px: 0 });
  /** @type {Map<string, {seq: number, px: number}>} chat -> what was in view when somebody went elsewhere, if it was not the end */
  left = new Map();
  isMissing = false; // older lines did not come: they are loaded when there is a connection
  isEndMissing = false; // newer ones did not
  /** What stands at its side. @type {Panel} */
  panel = '';

  /** @type {Map<string, Map<string, Role>>} chat -> user -> role, as far as loaded */
  members = new Map();
  /** @type {Map<string, string>} chat -> the last user of its members that are loaded; '' when all are */
  membersEnd = new Map();
  /** @type {Map<string, Message | null>} "chat seq" -> a pinned message that is further up than the screen; null: on its way, or gone */
  pins = new Map();
  /** @type {Map<string, {seq: number, text: string, isChanged?: boolean}>} chat -> the message that is being edited */
  edits = new Map();
  /** @type {Pending[]} messages that the client has not taken yet, or will never take */
  #written = [];
  /** @type {Set<string>} ids of those that a reload finds again */
  kept = new Set();
  /** @type {(() => void)[]} */
  #views = [];
  #isDue = false;
  #isOld = false; // what is on the screen
  #askedFor = 0; // seq of a last line that was missing here
  /** @type {Promise<unknown>} the page that is on its way */
  #loading = Promise.resolve();

  get me() {
    return this.client?.user ?? '';
  }
  get chat() {
    return this.openId ? this.client.chat(this.openId) : undefined;
  }

  // ---- who shows it ----

  /** @param {() => void} view */
  onChange(view) {
    this.#views.push(view);
  }
  /** The views are called once for all that one event has changed. */
  changed() {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      this.#views.forEach((view) => view());
    });
  }

  // ---- what the client tells ----

  /** @param {Client} client */
  follow(client) {
    this.client = client;
    this.drafts.keepIn(client.user, storage);
    this.unread.keepIn(client.user, storage);
    this.#recall();
    client.on('connection', ({ state, live, server }) => {
      this.names.learn(client.user, server?.name);
      this.isListed ||= live;
      this.#lostMs = state === 'online' ? 0 : this.#lostMs || Date.now();
      this.wasOffline = state === 'offline' || (this.wasOffline && state !== 'online');
      if (live && (this.isMissing || this.isEndMissing)) this.#fill();
      this.changed();
    });
    client.on('chats', (chats) => {
      chats.forEach((chat) => this.#meet(chat));
      if (this.#isOld && chats.some(({ id }) => id === this.openId)) this.#fill();
      this.changed();
      setTimeout(() => this.#catchUp()); // the message itself may follow
    });
    client.on('message', (message) => void this.#take(message));
    client.on('changed', (message) => {
      this.unread.take(message, client.chat(message.chat));
      const key = `${message.chat} ${message.seq}`;
      if (this.pins.has(key)) this.pins.set(key, message);
      if (message.chat === this.openId) this.timeline.change(message);
      this.changed();
    });
    client.on('pending', (items) => {
      this.#written = this.#written.filter(({ id }) => !items.some((item) => item.id === id));
      this.changed();
    });
    client.on('reset', () => {
      this.isListed = true;
      this.members.clear();
      this.pins.clear();
      this.#isOld = true; // until the list of chats has come
    });
    client.on('gap', ({ chat }) => void (chat === this.openId && this.#fill()));
    client.on('typing', ({ chat, users = [] }) => {
      if (chat === this.openId) this.typing = users.filter((user) => user !== this.me);
      this.changed();
    });
    client.on('readBy', ({ chat, seq, count = 0 }) => {
      if (chat === this.openId) this.readBy = { seq, count };
      this.changed();
    });
    client.on('me', ({ contacts }) => {
      this.names.takeContacts(contacts);
      this.changed();
    });
    client.on('presence', () => this.changed());
  }

  /** @param {Chat} chat */
  #meet({ kind, peer, title, last }) {
    if (last) this.#learn(last);
    if (kind === 'direct' && title !== peer && !this.client.me.contacts[peer]) this.names.learn(peer, title);
  }
  /** @param {Message} message */
  #learn({ sender, senderName, users = [], userNames = [], quote, forwarded }) {
    this.names.learn(sender, senderName);
    users.forEach((user, i) => this.names.learn(user, userNames[i]));
    for (const other of [quote, forwarded]) this.names.learn(other?.sender, other?.senderName);
  }

  /** @param {Message} message */
  #take(message) {
    this.#learn(message);
    this.#takeRoles(message);
    this.unread.take(message, this.client.chat(message.chat));
    if (message.chat === this.openId) {
      this.timeline.add(message, this.isFollowed);
      this.typing = this.typing.filter((user) => user !== message.sender);
    }
    this.changed();
  }

  /** @param {Message} message */
  #takeRoles({ chat, kind, sender, users = [], role }) {
    if (!this.members.has(chat) || kind === 'text') return;
    const members = new Map(this.members.get(chat));
    this.members.set(chat, members);
    if (kind === 'left') members.delete(sender);
    if (kind === 'removed') users.forEach((user) => members.delete(user));
    if (kind === 'added') users.forEach((user) => members.set(user, 'member'));
    if (kind !== 'role' || !role) return;
    if (role === 'owner' && members.has(sender)) members.set(sender, 'admin');
    users.forEach((user) => members.set(user, role));
  }

  /** How they are, if that is known. @param {string} user */
  personNow(user) {
    const isLost = this.#lostMs > 0 && Date.now() - this.#lostMs > KNOWN_MS;
    return isLost ? undefined : this.client.presence.get(user);
  }

  // ---- chats ----

  /** @param {Chat} chat */
  titleOf({ id, kind, peer, title }) {
    if (kind === 'group') return clean(title) || id;
    const name = this.names.of(peer);
    if (peer === this.me) return t.notes(name);
    return this.#namesakes.has(name.toLowerCase()) && name !== peer ? t.withId(name, peer) : name || id;
  }
  /** @type {{of: any[], names: Set<string>}} */
  #shared = { of: [], names: new Set() };
  // Names, in small letters, that several people in the list have: a stranger may take the name of a friend.
  get #namesakes() {
    const of = [this.client.chats, this.names.version];
    if (of.some((one, i) => one !== this.#shared.of[i])) {
      const all = this.client.chats
        .filter(({ kind, peer }) => kind === 'direct' && peer)
        .map(({ peer }) => this.names.of(peer).toLowerCase());
      const once = new Set();
      this.#shared = { of, names: new Set(all.filter((name) => once.has(name) || !once.add(name))) };
    }
    return this.#shared.names;
  }

  /** Where no picture tells a group from the person whose name it has. @param {Chat} chat */
  fullTitleOf(chat) {
    return chat.kind === 'group' ? t.group(this.titleOf(chat)) : this.titleOf(chat);
  }

  /** Show this chat; '' shows none. @param {string} id @param {number} [at] at this message */
  async open(id, at = 0) {
    const { client } = this;
    if (this.openId && this.openId !== id) this.#leave();
    const isSame = this.openId === id && id;
    this.openId = id;
    this.changed();
    if (!id) return;
    const chat = client.chat(id);
    this.seen = chat?.unread ? (chat.last?.count ?? 0) - chat.unread : Infinity;
    if (isSame && at) return void (await this.goTo(at));
    if (isSame && !chat?.unread) return;
    client.open(id);
    this.typing = [];
    this.readBy = { seq: 0, count: 0 };
    if (chat?.kind === 'group' || !this.names.isKnown(chat?.peer ?? '')) this.loadMembers(id);
    await this.#begin(at);
  }

  #leave() {
    const { openId, timeline, place, isFollowed, left } = this;
    this.client.open(openId, false);
    if (!timeline.isLoaded || place !== '') return; // nothing has been seen there
    const inView = this.inView();
    if (isFollowed || !inView.seq) left.delete(openId);
    else left.set(openId, inView);
  }

  // The chat from this message or its first new one on, from where one left it, or its end.
  async #begin(at = 0) {
    const { chat } = this;
    this.timeline = new Timeline();
    this.isMissing = this.isEndMissing = this.isMoving = false;
    if (chat?.unavailable && !chat.last) return; // #catchUp loads it when the server knows more
    if (at) return void (await this.goTo(at));
    const isNew = this.seen < Infinity;
    this.isMoving = true;
    const left = isNew || chat?.markedUnread ? undefined : this.left.get(this.openId); // only the end is read
    const around = isNew ? Math.max(1, chat?.readSeq ?? 1) : left?.seq;
    await this.#load(around ? { around, limit: 4 * PAGE } : {});
    const { timeline } = this;
    for (let i = 0; isNew && i < LOADS_MAX && !timeline.atEnd && (timeline.lines.at(-1)?.count ?? 0) <= this.seen; i++)
      await this.loadNewer();
    if (timeline !== this.timeline) return;
    this.isMoving = false;
    this.place = isNew ? 'new' : left ? 'left' : 'end';
    this.changed();
  }

  /** @param {import('../client/index.js').HistoryOptions} where @returns {Promise<unknown>} */
  #load(where) {
    if (!this.timeline.isLoading) this.#loading = this.#loadNow(where);
    return this.#loading;
  }
  /** @param {import('../client/index.js').HistoryOptions} where */
  async #loadNow(where) {
    const { timeline, openId, client } = this;
    timeline.expect(client.chat(openId)?.last?.seq ?? 0);
    try {
      const { messages, hasMore, from } = await client.history(openId, { limit: PAGE, ...where });
      if (timeline === this.timeline)
        this.#note(where, messages.length, hasMore && from === 'device' && messages.length < PAGE);
      messages.forEach((message) => this.#learn(message));
      if (where.before) timeline.takeOlder(messages, hasMore);
      else if (where.after) timeline.takeNewer(messages, hasMore);
      else timeline.begin(messages, hasMore);
    } catch (error) {
      timeline.giveUp(); // who has left may not read on
      if (timeline === this.timeline && /** @type {Error} */ (error).name === 'offline') this.#note(where, 0, true);
    }
    this.changed();
  }

  // What is missing at one end keeps nobody from the other, where lines may have left the screen that the device has.
  /** @param {import('../client/index.js').HistoryOptions} where @param {number} count @param {boolean} isShort it lacks what only the server has */
  #note({ before, after }, count, isShort) {
    if (after) this.isEndMissing = isShort;
    else this.isMissing = isShort;
    if (after && count > 0) this.isMissing = false;
    if (!after && (count > 0 || !before)) this.isEndMissing = false;
    if (isShort && this.client.connection.live)
      setTimeout(() => (this.isMissing || this.isEndMissing) && this.#fill(), AGAIN_MS);
  }
  // What is on the screen may lack something: it comes anew, and who reads stays where they are.
  async #fill() {
    const { timeline } = this;
    await this.#loading;
    if (!this.openId || timeline !== this.timeline) return;
    this.isMissing = this.isEndMissing = this.#isOld = false;
    if (this.chat?.kind === 'group' && !this.members.has(this.openId)) this.loadMembers(this.openId);
    const at = this.isFollowed ? 0 : this.inView().seq;
    await this.#load(at ? { around: at, limit: 4 * PAGE } : {});
  }

  async loadOlder() {
    const { isLoaded, atStart, first } = this.timeline;
    if (isLoaded && !atStart && first && !this.isMissing) await this.#load({ before: first });
  }
  async loadNewer() {
    const { isLoaded, atEnd, last } = this.timeline;
    if (isLoaded && !atEnd && last && !this.isEndMissing) await this.#load({ after: last });
  }

  // The list of chats may know of a line that never came as a message, as after a part of the server was away.
  #catchUp() {
    const seq = this.chat?.last?.seq ?? 0;
    const { isLoaded, isLoading, atEnd, last } = this.timeline;
    if (isLoading || seq <= last || seq === this.#askedFor || (isLoaded && !atEnd)) return;
    this.#askedFor = seq;
    this.#load(last ? { after: last } : {});
  }

  async goToEnd() {
    const { timeline } = this;
    this.isMoving = true;
    if (!timeline.atEnd) await this.#load({});
    if (timeline !== this.timeline) return;
    this.isMoving = false;
    this.place = 'end';
    this.changed();
  }
  /** Show the message with this seq. @param {number} seq @returns {Promise<boolean>} false: it cannot be found */
  async goTo(seq) {
    const { openId, timeline } = this;
    const isLeft = () => openId !== this.openId || timeline !== this.timeline;
    if (timeline.isLoading) await this.#loading;
    if (isLeft()) return true; // somebody was faster
    this.isMoving = true;
    if (!this.timeline.find(seq)) await this.#load({ around: seq, limit: 2 * PAGE });
    if (isLeft()) return true;
    this.isMoving = false;
    this.place = this.timeline.find(seq) ? seq : '';
    this.changed();
    return this.place !== '';
  }

  /** It is loaded if it is further up than the screen. @param {string} chat @param {number} seq @returns {Message | null | undefined} */
  pinnedMessage(chat, seq) {
    const { pins, client } = this;
    const shown = this.openId === chat ? this.timeline.find(seq) : undefined;
    const key = `${chat} ${seq}`;
    if (shown || pins.has(key)) return shown ?? pins.get(key);
    pins.set(key, null);
    const take = (/** @type {import('../client/index.js').History} */ { messages }) => {
      pins.set(key, messages.find((one) => one.seq === seq) ?? null);
      this.changed();
    };
    client.history(chat, { around: seq, limit: 10 }).then(take, () => pins.delete(key));
  }

  // ---- people in chats ----

  /** How many members a group has. Who was added to it a moment ago has heard of themselves only. @param {Chat} chat @returns {number} 0: nobody says */
  countOf({ id, role, memberCount }) {
    const loaded = this.members.get(id)?.size ?? 0;
    if (role === 'none') return 0;
    return this.membersEnd.get(id) === '' ? loaded : Math.max(memberCount, loaded);
  }

  /** The first page of them, or the next one. @param {string} id @param {string} [after] the end of what is loaded */
  async loadMembers(id, after = '') {
    const page = await this.client.members(id, after ? { after } : {}).catch(() => null); // who has left may not ask
    if (!page || (after && after !== this.membersEnd.get(id))) return;
    const members = new Map(after ? this.members.get(id) : []);
    for (const { user, role, name } of page.members ?? []) {
      this.names.learn(user, name);
      members.set(user, role);
    }
    this.members.set(id, members);
    this.membersEnd.set(id, (page.hasMore && page.members?.at(-1)?.user) || '');
    this.changed();
  }

  /** @type {Promise<void> | null} the next page of them */
  #more = null;
  /** @param {string} id */
  loadMoreMembers(id) {
    const end = this.membersEnd.get(id);
    if (end) this.#more ??= this.loadMembers(id, end).finally(() => (this.#more = null));
    return this.#more;
  }

  // ---- messages ----

  /** What was written in the open chat and is not stored. */
  get pending() {
    const isHere = (/** @type {Pending} */ { type, fields }) => type === 'send' && fields.chat === this.openId;
    return [...this.client.pending, ...this.#written].filter(isHere);
  }

  /** Messages that the client has not taken, of all chats. */
  get written() {
    return this.#written;
  }

  // What was refused stays with its writer: in the browser, as long as that has room.
  get #refusedPrefix() {
    return `refused ${this.me} `;
  }
  #recall() {
    const keys = Object.keys(storage ?? {}).filter((key) => key.startsWith(this.#refusedPrefix));
    this.#written = keys.map((key) => JSON.parse(storage?.getItem(key) ?? 'null')).filter(Boolean);
    this.#written.forEach(({ id }) => this.kept.add(id));
  }
  /** @param {Pending} item */
  #keep(item) {
    try {
      storage?.setItem(this.#refusedPrefix + item.id, JSON.stringify(item));
      if (storage) this.kept.add(item.id);
    } catch {
      return; // it is full: the page asks before it goes
    }
  }
  /** Who logs out leaves nothing. */
  forget() {
    this.drafts.forget();
    this.unread.forget();
    for (const id of this.kept) storage?.removeItem(this.#refusedPrefix + id);
  }

  /** Was this message edited, deleted or reacted to, and the server has not confirmed it? @param {number} seq */
  isWaiting(seq) {
    return this.client.pending.some(
      ({ type, fields }) =>
        fields.seq === seq && fields.chat === this.openId && /^message\.(edit|delete|react)$/.test(type),
    );
  }

  /** @param {string} id of the message, chosen here @param {import('../client/index.js').NewMessage} fields */
  async send(id, fields) {
    /** @type {Pending} */
    const item = { id, type: 'send', fields, atMs: Date.now() };
    this.#written.push(item);
    this.seen = Infinity; // who answers knows what is new
    this.changed();
    try {
      await this.client.send({ ...fields, clientMsgId: id });
      this.#written = this.#written.filter((one) => one !== item);
    } catch (error) {
      const { name, message, code } = /** @type {import('../client/index.js').ErrorData} */ (error);
      const refused = { ...item, error: { name, message, code } };
      this.#written = this.#written.map((one) => (one === item ? refused : one));
      this.#keep(refused);
    }
    this.changed();
  }
  /** Forget a message that was refused. @param {string} id */
  async discard(id) {
    this.#written = this.#written.filter((one) => one.id !== id);
    if (this.kept.delete(id)) storage?.removeItem(this.#refusedPrefix + id);
    if (this.client.pending.some((one) => one.id === id)) await this.client.cancel(id);
    this.changed();
  }
}

/** The only one of this page. */
export const model = new Model();
