// The public Client class, with the methods and events declared in index.d.ts. Each browser tab has its own Client, and
// all tabs share one engine that does the work (tabs.js). The Client keeps a copy of the chat list so that a page can
// render synchronously.
import { addressOf } from './address.js';
import { ASYNCHRONOUS, checkArguments, checkOptions, invalid, SYNCHRONOUS } from './arguments.js';
import { ChannelMethods } from './channels/methods.js';
import { Engine } from './engine.js';
import { ParleyError, withStackOf } from './errors.js';
import { Files } from './files.js';
import { Listeners } from './listeners.js';
import { MemoryRows } from './storage/memory.js';
import { LocalEngine, SharedEngine } from './tabs.js';
import { withEdges } from './transport/edges.js';

const EVENT_TIMEOUT_MS = 3000; // sendEvent() fails after this long, because the event would be outdated by then

/** @typedef {import('./internal.js').Callback} Callback */

/**
 * @typedef {import('./index.js').Options} Options
 * @typedef {import('./index.js').Chat} Chat
 * @typedef {import('./index.js').Events} Events
 * @typedef {import('./index.js').Pending} Pending
 * @typedef {import('./protocol.js').Sent} Sent
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./internal.js').Platform} Platform
 */
/** @template {keyof Events} E @typedef {import('./internal.js').Listener<E>} Listener */

const CLOCK = {
  now: () => performance.now(),
  wall: () => Date.now(),
  set: (/** @type {Callback} */ call, /** @type {number} */ ms) => setTimeout(call, ms),
  clear: (/** @type {any} */ timer) => clearTimeout(timer),
};

const KEEP = 10000; // number of entries per chat kept in local storage
const KEEP_IN_MEMORY = 1000;
const CARDS_PER_REQUEST = 200; // maximum number of users per `cards` request

const isPage = () => typeof document !== 'undefined';
/** Returns true if the tabs of this browser can share one engine. */
const hasTabs = () => isPage() && typeof BroadcastChannel !== 'undefined';

/**
 * Sorts chats newest first, using only values that are the same on every device. The message ID breaks ties between
 * equal timestamps.
 * @param {Chat} a
 * @param {Chat} b
 */
const newestFirst = (a, b) =>
  Number(b.pinned) - Number(a.pinned) ||
  Number(a.importedMs > 0) - Number(b.importedMs > 0) ||
  (a.importedMs > 0 ? b.importedMs - a.importedMs || (a.id < b.id ? -1 : 1) : 0) ||
  (b.last?.tsMs ?? 0) - (a.last?.tsMs ?? 0) ||
  Number(BigInt(b.last?.messageId ?? 0) - BigInt(a.last?.messageId ?? 0));

export class BaseClient extends ChannelMethods {
  /** @type {import('./index.js').Connection} */
  connection = { state: 'closed', live: false };
  /** @type {import('./index.js').Me} */
  me = { settings: {}, audience: {}, status: {}, blocked: [], contacts: {} };
  /** @type {Pending[]} */
  pending = [];
  /** @type {Map<string, import('./protocol.js').PersonNow>} */
  presence = new Map();
  #options;
  #platform;
  #tab;
  #files;
  /** @type {LocalEngine | SharedEngine | null} */
  #link = null;
  /**
   * @type {LocalEngine | SharedEngine | null} The previous #link while it shuts down. A running listener may still
   * use it.
   */
  #stoppingLink = null;
  #wasConnected = false; // connect() has been called at least once
  /** @type {Promise<void>} */
  #started = Promise.resolve();
  /** @type {Promise<void>} */
  #stopped = Promise.resolve();
  #listeners = new Listeners(!isPage());
  /** @type {Map<string, Chat>} */
  #chats = new Map();
  /** @type {Chat[] | null} */
  #sorted = null;
  /**
   * Chat ID -> seq of the last `message` event. Filters out messages that the engine repeats after a crash.
   * @type {Map<string, number>}
   */
  #lastEmitted = new Map();
  /** @type {import('./internal.js').Screen} */
  #screen = { activity: isPage() ? activityOfPage() : 'inactive', open: [], watch: [] };
  /**
   * Rows recovered from a storage that has failed. If set, the client continues in memory, starting with these rows.
   * @type {import('./internal.js').Put[] | null}
   */
  #rescued = null;

  /** @param {Options} options @param {Platform} platform */
  constructor(options, platform) {
    super({
      call: (method, ...args) => this.#call(method, ...args),
      write: (type, fields) => this.#write(type, fields),
      set: (type, fields) => this.#set(type, fields),
      chat: (id) => this.chat(id),
    });
    const { user, token } = options;
    const url = addressOf(options.url);
    if (typeof user !== 'string' || !/^[!-~]{1,255}$/.test(user))
      throw new TypeError('user: must be 1 to 255 printable ASCII characters without spaces');
    if (typeof token !== 'function') throw new TypeError('token: must be a function that returns a token');
    checkOptions(options);
    this.#options = { ...options, url };
    this.#platform = platform;
    this.#tab = platform.newId();
    this.#files = new Files(url, (type, fields) => this.#call('ask', type, fields), platform.put);
  }

  get user() {
    return this.#options.user;
  }
  get chats() {
    this.#sorted ??= [...this.#chats.values()]
      .filter(({ channel, role }) => !channel || role !== 'none')
      .sort(newestFirst);
    return this.#sorted;
  }
  get unread() {
    return this.chats.reduce((sum, chat) => sum + chat.unread, 0);
  }
  /** @param {string} id */
  chat(id) {
    return this.#chats.get(id);
  }
  /** @param {string} user */
  directWith(user) {
    return this.chats.find((chat) => chat.kind === 'direct' && chat.peer === user);
  }

  // ---- the engine ----

  connect() {
    if (this.#link && this.connection.state === 'closed') {
      this.connection = { ...this.connection, error: undefined }; // clear the previous connection's error
      this.#started = this.#started.then(() => this.#call('reconnect').catch(() => {}));
    }
    if (!this.#link) this.#started = this.#open();
    return this.#started;
  }

  async #open() {
    const { url, user } = this.#options;
    const owner = { start: this.#start.bind(this), begin: this.#onSnapshot.bind(this), take: this.#onEvent.bind(this) };
    const name = `parley ${user} ${url}`;
    const link =
      hasTabs() && this.#options.file !== null ? new SharedEngine(owner, name, this.#tab) : new LocalEngine(owner);
    this.#link = link;
    this.#wasConnected = true;
    await this.#stopped; // wait for a previous close()
    if (isPage()) this.#followPage(true);
    try {
      await link.start();
    } catch (error) {
      this.#link = null;
      throw error;
    }
    if (this.#link === link)
      this.#platform.sendLegacyOutbox?.(name, ({ type, fields, id }) => this.#write(type, fields, id));
  }

  async live() {
    if (!this.#link) throw new ParleyError({ name: 'closed', message: 'call connect() first' });
    await this.#started;
    await new Promise((/** @type {import('./internal.js').Resolve} */ done, fail) => {
      const check = (
        /** @type {import('./index.js').Connection} */ {
          live,
          state,
          error = { name: 'closed', message: 'the client was closed', code: 0 },
        },
      ) => {
        if (!live && state !== 'closed') return;
        off();
        if (live) done();
        else fail(new ParleyError(error));
      };
      const off = this.on('connection', check);
      check(this.connection);
    });
  }

  close() {
    return this.#stop(false);
  }
  /** @param {boolean} isErased */
  #stop(isErased) {
    const link = this.#link;
    this.#link = null;
    if (link) {
      if (isPage()) this.#followPage(false);
      this.#stoppingLink = isErased ? null : link;
      this.#stopped = link.stop(isErased).then(() => {
        this.#stoppingLink = null;
        this.#onEvent('connection', { state: 'closed', live: false });
      });
    }
    return this.#stopped;
  }

  async erase() {
    await this.connect();
    await this.#call('erase').catch((error) => {
      // Erasing the data also closes this client, possibly before the call returns. A `closed` error is therefore
      // expected.
      if (error.name !== 'closed') throw error;
    });
    await this.close();
  }

  /** @type {import('./tabs.js').Owner['start']} */
  async #start(emit, broken) {
    const { url, user, token, name, keep, region } = this.#options;
    /** @type {import('./internal.js').Rows} */
    let rows;
    if (this.#rescued) {
      rows = new MemoryRows();
      await rows.write({ put: this.#rescued });
    } else {
      rows = await this.#platform.rows(`parley ${user} ${url}`, this.#options);
    }
    const engine = new Engine({
      url,
      user,
      token,
      name,
      rows,
      emit,
      keep: keep ?? (rows.constructor === MemoryRows ? KEEP_IN_MEMORY : KEEP),
      open: region === undefined ? this.#platform.open : withEdges(this.#platform.open, region),
      clock: CLOCK,
      random: Math.random,
      newId: this.#platform.newId,
      idle: this.#platform.idle,
      broken: async (error) => {
        if (error.name !== 'replaced') {
          this.#rescued = await engine.rescue();
          this.#listeners.warn(error);
        }
        broken(error);
      },
      isProgram: !isPage(),
    });
    try {
      await engine.start();
    } catch (error) {
      await rows.close().catch(() => {}); // release the storage for the next attempt
      throw error;
    }
    return engine;
  }

  /**
   * Calls a method of the engine. The arguments are deep-copied: the caller may modify them later, and they may be
   * proxies (as in Vue), which cannot be sent to another tab or stored in IndexedDB.
   * @param {string} method
   * @param {any[]} args
   * @returns {Promise<any>}
   */
  async #call(method, ...args) {
    const call = new Error();
    const plain = args.map((one) => (typeof one === 'object' && one ? JSON.parse(JSON.stringify(one)) : one));
    const link = this.#link ?? this.#stoppingLink;
    if (!link) throw new ParleyError({ name: 'closed', message: 'call connect() first' });
    return link.call(method, plain).catch((error) => Promise.reject(withStackOf(error, call)));
  }

  /**
   * Replaces the local state with a snapshot of the engine.
   * @param {import('./internal.js').Snapshot} snapshot
   */
  #onSnapshot({ connection, chats, pending, me, presence }) {
    this.#chats.clear();
    this.presence = new Map(presence.map((person) => [person.user, person]));
    this.#sendScreen();
    this.#onEvent('me', me);
    this.#onEvent('pending', pending);
    this.#onEvent('chats', chats);
    this.#onEvent('connection', connection);
  }

  /** @type {import('./internal.js').Emit} */
  #onEvent(event, detail) {
    const value = /** @type {any} */ (detail);
    if (event === 'erased') return void this.#stop(true);
    // Skip the event if an engine snapshot has already reported this connection state.
    if (event === 'connection' && value === this.connection) return;
    if (event === 'connection') this.connection = value;
    if (event === 'me') this.me = value;
    if (event === 'pending') this.pending = value;
    if (event === 'presence') for (const person of value) this.presence.set(person.user, person);
    if (event === 'reset') {
      this.#chats.clear();
      this.#lastEmitted.clear();
    }
    if (event === 'chats' || event === 'reset') {
      for (const chat of value ?? []) this.#chats.set(chat.id, chat);
      this.#sorted = null;
    }
    if (event === 'message') {
      if (value.seq <= (this.#lastEmitted.get(value.chat) ?? 0)) return;
      this.#lastEmitted.set(value.chat, value.seq);
    }
    return this.#emit(event, event === 'reset' ? undefined : detail);
  }

  // ---- events ----

  /** @template {keyof Events} E @param {E} event @param {Listener<E>} listener */
  on(event, listener) {
    return this.#listeners.add(event, listener);
  }
  /** @template {keyof Events} E @param {E} event @param {Listener<E>} listener */
  off(event, listener) {
    this.#listeners.delete(event, listener);
  }
  /** @param {keyof Events} event @param {(detail: any) => unknown} [listener] @returns {any} */
  once(event, listener) {
    if (listener !== undefined) return this.#listeners.add(event, listener, true);
    const { state, error = { name: 'closed', message: 'the client was closed', code: 0 } } = this.connection;
    const isOver = this.#wasConnected && state === 'closed' && (!this.#link || this.connection.error);
    return markHandled(isOver ? Promise.reject(new ParleyError(error)) : this.#listeners.next(event));
  }

  /** @param {keyof Events} event @param {any} detail */
  #emit(event, detail) {
    const link = this.#link;
    return this.#listeners.emit(event, detail, (error) => {
      // True if the listener failed only because the client was closed while it was running.
      const isInterrupted = error?.name === 'closed' && this.#link !== link;
      // Mark the message as not emitted yet, so that it is emitted again after the next connect().
      if (isInterrupted && event === 'message') this.#lastEmitted.set(detail.chat, detail.seq - 1);
      return isInterrupted;
    });
  }

  // ---- what this tab displays ----

  /** @param {string} chat @param {boolean} [on] */
  open(chat, on = true) {
    const others = this.#screen.open.filter((one) => one !== chat);
    this.#show({ open: on ? [...others, chat] : others });
  }
  /** @param {string} chat @param {boolean} [on] */
  typing(chat, on = true) {
    if (on && !this.#screen.open.includes(chat))
      throw invalid(`typing: the chat ${chat} is not open; call open() first`);
    this.#call('typing', chat, on).catch(() => {});
  }
  /** @param {string} chat @param {string} name @param {string} [data] */
  async sendEvent(chat, name, data) {
    await this.#call('ask', 'chat.event', { chat, name, data }, EVENT_TIMEOUT_MS);
  }
  /** @param {string[]} users */
  watch(users) {
    this.#show({ watch: users });
  }
  /** @param {'active' | 'away' | 'inactive'} activity */
  setActivity(activity) {
    this.#show({ activity });
  }
  /** @param {Partial<import('./internal.js').Screen>} change */
  #show(change) {
    this.#screen = { ...this.#screen, ...change };
    this.#sendScreen();
  }
  #sendScreen() {
    if (this.#link) this.#call('screen', this.#tab, this.#screen).catch(() => {});
  }

  /** @param {boolean} on */
  #followPage(on) {
    const change = on ? 'addEventListener' : 'removeEventListener';
    document[change]('visibilitychange', this.#onVisibility);
    window[change]('online', this.#onNetwork);
    window[change]('offline', this.#onNetwork);
  }
  #onVisibility = () => this.setActivity(activityOfPage());
  #onNetwork = () => this.#call('network', navigator.onLine).catch(() => {});

  // ---- mutations: kept in the outbox until the server confirms them ----

  /** @param {string} type @param {Record<string, any>} fields @param {string} [id] @returns {Promise<any>} */
  #write(type, fields, id = this.#platform.newId()) {
    // Calling a mutation before connect() is a programming error. The rejection is deliberately not marked as
    // handled, so that it is reported even if the caller ignores the promise.
    if (!this.#wasConnected)
      return Promise.reject(new ParleyError({ name: 'closed', message: 'call connect() first' }));
    return markHandled(
      this.#call('write', type, fields, id).catch((error) => Promise.reject(Object.assign(error, { id }))),
    );
  }
  /**
   * Sends a mutation whose response carries no data.
   * @param {string} type
   * @param {Record<string, any>} fields
   */
  #set(type, fields) {
    return markHandled(this.#write(type, fields).then(() => {}));
  }

  /** @param {import('./index.js').NewMessage} message @returns {Promise<Sent>} */
  send({ clientMsgId, ...fields }) {
    return this.#write('send', fields, clientMsgId);
  }
  /** @param {string} id @returns {Promise<boolean>} */
  cancel(id) {
    return this.#call('cancel', id);
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {string} body
   * @param {{mentions?: string[], mentionAll?: boolean, metadata?: import('./protocol.js').Metadata}} [options]
   * @returns {Promise<Sent>}
   */
  edit(chat, seq, body, { metadata, ...options } = {}) {
    const hasMentions = Object.values(options).some((value) => value !== undefined);
    return this.#write('message.edit', {
      ...(hasMentions ? options : { keepMentions: true }),
      ...(metadata && { metadata }),
      chat,
      seq,
      body,
    });
  }
  /** @param {string} chat @param {number} seq @param {{forMe?: boolean}} [options] @returns {Promise<Sent>} */
  remove(chat, seq, { forMe } = {}) {
    return this.#write('message.delete', { chat, seq, forMe });
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {string} reaction
   * @param {boolean} [on]
   * @returns {Promise<Sent>}
   */
  react(chat, seq, reaction, on = true) {
    return this.#write('message.react', { chat, seq, reaction, off: !on });
  }
  /** @param {string} chat @param {number} seq @param {boolean} [on] @returns {Promise<Sent>} */
  pin(chat, seq, on = true) {
    return this.#write('message.pin', { chat, seq, off: !on });
  }
  /** @param {string} chat @param {number} seq @param {string} reason */
  report(chat, seq, reason) {
    return this.#set('report', { chat, seq, reason });
  }

  /**
   * @param {string} name
   * @param {string[]} members
   * @param {{history?: 'all' | 'from_join', metadata?: import('./protocol.js').Metadata}} [options]
   * @returns {Promise<Sent>}
   */
  createGroup(name, members, { history, metadata } = {}) {
    return this.#write('chat.create', { kind: 'group', name, members, history, ...(metadata && { metadata }) });
  }
  /** @param {string} user @returns {Promise<Sent>} */
  createDirect(user) {
    return this.#write('chat.create', { kind: 'direct', members: [user] });
  }
  /** @param {string} chat @param {string} name @returns {Promise<Sent>} */
  rename(chat, name) {
    return this.#write('chat.update', { chat, name });
  }
  /** @param {string} chat @param {import('./protocol.js').Metadata} metadata @returns {Promise<Sent>} */
  setMetadata(chat, metadata) {
    return this.#write('chat.update', { chat, metadata });
  }
  /** @param {string} chat @returns {Promise<import('./protocol.js').Summary>} */
  getChat(chat) {
    return this.#call('ask', 'chat.get', { chat });
  }
  /**
   * @param {string} chat
   * @param {import('./protocol.js').Attachment} [picture] The result of `upload`. Omit it to remove the avatar.
   * @returns {Promise<Sent>}
   */
  setPicture(chat, picture) {
    return this.#write('chat.update', picture ? { chat, picture } : { chat, noPicture: true });
  }
  /** @param {string} chat @param {string[]} members @returns {Promise<Sent>} */
  addMembers(chat, members) {
    return this.#write('chat.add', { chat, members });
  }
  /** @param {string} chat @param {string[]} members @returns {Promise<Sent>} */
  removeMembers(chat, members) {
    return this.#write('chat.remove', { chat, members });
  }
  /** @param {string} chat @returns {Promise<Sent>} */
  leave(chat) {
    return this.#write('chat.leave', { chat });
  }
  /** @param {string} chat @returns {Promise<Sent>} */
  deleteChat(chat) {
    return this.#write('chat.delete', { chat });
  }
  /** @param {string} chat @param {string} user @param {import('./protocol.js').Role} role @returns {Promise<Sent>} */
  setRole(chat, user, role) {
    return this.#write('chat.role', { chat, user, role });
  }
  /** @param {string} chat @param {import('./protocol.js').ChatRules} rules @returns {Promise<Sent>} */
  setRules(chat, rules) {
    return this.#write('chat.rules', { ...rules, noSlow: rules.slowS === 0 || undefined, chat });
  }
  /** @param {string} chat @param {boolean} accept */
  answer(chat, accept) {
    return this.#set('chat.answer', { chat, verdict: accept ? 'accept' : 'decline' });
  }

  /** @param {string} chat @param {number} [seq] */
  read(chat, seq = this.chat(chat)?.last?.seq) {
    if (seq) return this.#set('read', { chat, seq });
    const message = `read: the client has no message of the chat ${chat}; check the ID, or wait for live()`;
    // A chat that was just created is listed before its first entry arrives. Marking it as read succeeds and does
    // nothing.
    const isEmpty = this.chat(chat)?.unavailable === false;
    return isEmpty ? Promise.resolve() : Promise.reject(new ParleyError({ name: 'not_found', message }));
  }
  readAll() {
    return this.#set('read.all', {});
  }
  /** @param {string} chat @param {boolean} [on] */
  markUnread(chat, on = true) {
    return this.#set('chat.unread', { chat, off: !on });
  }
  /** @param {string} chat @param {number} untilMs */
  muteChat(chat, untilMs) {
    return this.#set('chat.mute', { chat, untilMs });
  }
  /** @param {string} chat @param {boolean} [on] */
  pinChat(chat, on = true) {
    return this.#set('chat.pin', { chat, off: !on });
  }
  /** @param {string} chat @param {boolean} [on] */
  archiveChat(chat, on = true) {
    return this.#set('chat.archive', { chat, off: !on });
  }
  /** @param {string} chat @param {string[]} tags */
  tagChat(chat, tags) {
    return this.#set('chat.tag', { chat, tags });
  }
  /** @param {string} chat @param {string} body @param {number} [replyTo] */
  saveDraft(chat, body, replyTo) {
    return this.#set('draft', { chat, body, replyTo });
  }

  /** @param {string} user @param {boolean} [on] */
  block(user, on = true) {
    return this.#set('block', { user, off: !on });
  }
  /** @param {string} user @param {string} [name] */
  addContact(user, name) {
    return this.#set('contact.add', { user, name });
  }
  /** @param {string} user */
  removeContact(user) {
    return this.#set('contact.remove', { user });
  }
  /** @param {string} name */
  setName(name) {
    return this.#set('profile', { name });
  }
  /** @param {import('./index.js').Card} card */
  setCard(card) {
    return this.#set('card.set', card);
  }
  /** @param {import('./protocol.js').Settings} settings */
  saveSettings(settings) {
    return this.#set('settings', settings);
  }
  /** @param {import('./protocol.js').Audience} audience */
  setAudience(audience) {
    return this.#set('audience', audience);
  }
  /** @param {import('./protocol.js').Status} status */
  setStatus(status) {
    return this.#set('status', status);
  }
  /** @param {import('./protocol.js').DevicePush | import('./index.js').PushSubscriptionLike} [registration] */
  registerPush(registration = {}) {
    return this.#set('device.push', 'toJSON' in registration ? webPush(registration) : registration);
  }

  // ---- files ----

  /**
   * @param {{chat?: string, to?: string}} where
   * @param {Blob | Uint8Array} file
   * @param {import('./index.js').UploadOptions} [options]
   */
  upload(where, file, options = {}) {
    return this.#files.upload(where, file, options);
  }
  /** @param {string} chat @param {number} seq @param {string} ref */
  fileUrl(chat, seq, ref) {
    return this.#files.url(chat, seq, ref);
  }

  // ---- queries ----

  /**
   * @param {string} chat
   * @param {import('./index.js').HistoryOptions} [options]
   * @returns {Promise<import('./index.js').History>}
   */
  history(chat, options = {}) {
    return this.#call('history', chat, options);
  }
  /** @param {string} words @param {{chat?: string, limit?: number}} [options] @returns {Promise<Message[]>} */
  search(words, options = {}) {
    return this.#call('search', words, options);
  }
  /**
   * @param {string} words
   * @param {string} chat
   * @param {number} [before]
   * @returns {Promise<import('./index.js').Older>}
   */
  searchOlder(words, chat, before) {
    return this.#call('searchOlder', words, chat, before);
  }
  /**
   * @param {string} words
   * @param {{chat?: string, after?: string, limit?: number}} [options]
   * @returns {Promise<import('./index.js').SearchPage>}
   */
  async searchServer(words, options = {}) {
    const { messages = [], next } = await this.#call('ask', 'search', { ...options, query: words });
    return { messages, next };
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').WhoList>}
   */
  who(chat, seq, options = {}) {
    return this.#call('ask', 'who', { ...options, chat, seq });
  }
  /**
   * @param {string} chat
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').MemberList>}
   */
  members(chat, options = {}) {
    return this.#call('ask', 'members', { ...options, chat });
  }
  /** @param {{after?: string, limit?: number}} [options] @returns {Promise<import('./protocol.js').BlockList>} */
  blocks(options = {}) {
    return this.#call('ask', 'blocks', options);
  }
  /** @param {{after?: string, limit?: number}} [options] @returns {Promise<import('./protocol.js').ContactList>} */
  contacts(options = {}) {
    return this.#call('ask', 'contacts', options);
  }
  /** @returns {Promise<Required<import('./protocol.js').UnreadTotals>>} */
  async unreadTotals() {
    return { unread: 0, mentions: 0, chats: 0, approximate: false, ...(await this.#call('ask', 'unread', {})) };
  }
  /** @param {import('./index.js').ChatFilter} filter @returns {Promise<import('./protocol.js').ChatList>} */
  filterChats({ archived, ...filter }) {
    return this.#call('ask', 'chats', { ...filter, archived, noArchived: archived === false });
  }
  /**
   * @param {string} prefix
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').UserPage>}
   */
  searchUsers(prefix, options = {}) {
    return this.#call('ask', 'user.search', { ...options, prefix });
  }
  /** @param {string} user @returns {Promise<import('./protocol.js').CardShown>} */
  card(user) {
    return this.#call('ask', 'card', { user });
  }
  /** @param {string[]} users @returns {Promise<import('./protocol.js').CardShown[]>} */
  async cards(users) {
    const found = [];
    for (let i = 0; i < users.length; i += CARDS_PER_REQUEST)
      found.push(...((await this.#call('ask', 'cards', { users: users.slice(i, i + CARDS_PER_REQUEST) })).cards ?? []));
    return found;
  }
  /** @param {{chat?: string, seq?: number}} [message] @returns {Promise<import('./protocol.js').PushList>} */
  pushes(message = {}) {
    return this.#call('ask', 'pushes', message);
  }
  /** @param {string} type @param {Record<string, any>} [fields] */
  request(type, fields = {}) {
    return this.#call('ask', type, fields);
  }
}

checkArguments(BaseClient, SYNCHRONOUS, 'throw');
checkArguments(BaseClient, ASYNCHRONOUS, 'reject');

/**
 * Keeps an ignored promise from ending the process with an unhandled rejection. The `refused` event reports the
 * failure.
 * @template T
 * @param {Promise<T>} promise
 */
function markHandled(promise) {
  promise.catch(() => {});
  return promise;
}

const activityOfPage = () => (document.hidden ? 'away' : 'active');

/** @param {import('./index.js').PushSubscriptionLike} subscription @returns {import('./protocol.js').DevicePush} */
function webPush(subscription) {
  const { p256dh, auth } = subscription.toJSON().keys ?? {};
  const key = new Uint8Array(subscription.options?.applicationServerKey ?? new ArrayBuffer(0));
  const base64 = btoa(String.fromCharCode(...key))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');
  return { platform: 'web', endpoint: subscription.endpoint, p256dh, auth, key: base64 };
}
