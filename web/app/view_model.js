// UI state on top of the client: the open chat and its loaded messages, and the stores for names, drafts, members and
// unsent messages. Views subscribe with onChange(). Each element has its own model, which every view receives as its first
// argument.
import { newMessageId } from '../client/id.js';
import { openChat } from '../client/open_chats.js';
import { HiddenRequests, isFromBlocked, withoutBlocked } from '../client/view/blocked.js';
import { keepGroupLabels } from '../client/view/group_labels.js';
import { Drafts } from './drafts.js';
import { Dom } from './elements/dom.js';
import { Conversions } from './encryption/conversions.js';
import { findMessage } from '../client/view/find_message.js';
import { Members } from '../client/view/members.js';
import { Memo } from './memo.js';
import { Names } from '../client/view/names.js';
import { allows } from '../client/view/policies.js';
import { findPosition, mayBeStale } from '../client/view/read_position.js';
import { ReadProgress } from '../client/view/read_progress.js';
import { isTemporary, RepeatedLoad } from '../client/view/retry.js';
import { storage } from './storage.js';
import { ownerIn } from './tenant_storages.js';
import { importModule, OnDemand } from './text/on_demand.js';
import { t } from '../client/view/texts.js';
import { fullHistory, PAGE, Timeline } from './timeline.js';
import { Unsent } from './unsent.js';
import { titleOf } from '../client/view/titles.js';

/** @typedef {import('./types.js').Callback} Callback */
/** @typedef {import('../client/index.js').Client} Client */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */
/** @typedef {import('../client/index.js').Pending} Pending */
/** @typedef {'' | 'group' | 'search' | `thread-${number}`} Panel */

const LOADS_MAX = 20; // maximum pages to load to reach the first unread message
const PRESENCE_STALE_MS = 60000; // presence is treated as unknown after this long offline
const START_MS = 2000; // how long an opening chat waits for older messages before it tries the newest ones
const STALLED_MS = 4000; // how much longer it waits for any response, before it shows what the device has
const RETRY_MS = 5000; // retry delay for a page of history that failed while online

/** @type {WeakMap<Client, Set<Model>>} */
const modelsOf = new WeakMap();

/** @typedef {{seq: number, messageId: string, text: string, hasFiles?: boolean, threadOnly?: boolean, isChanged?: boolean}} Edit */

export class Model {
  /** The chat client. It is null until bindClient() sets it, which happens before any view runs. */
  client = /** @type {Client} */ (/** @type {unknown} */ (null));
  /** @type {(() => unknown)[]} */
  #releases = [];
  #lifetime = new AbortController();
  /** Aborts when the model closes. Pass it with every listener on the window or the document. */
  signal = this.#lifetime.signal;
  dom = new Dom(this.signal);
  /** @type {Set<string>} The features that are turned off. */
  disabled = new Set();
  /** @type {import('../client/ui/index.js').SelectActions | undefined} The `actions` hook of an element. */
  selectActions;
  /** @type {import('./elements/cards.js').Cards | undefined} Set only by <parley-chat>. */
  cards;
  /** @type {Map<unknown, unknown>} */
  #states = new Map();
  /** @type {Set<Model>} The open models that use the same client, including this one. */
  siblings = new Set();
  /** @type {Set<ReturnType<typeof setTimeout>>} */
  #timers = new Set();
  /** @type {Map<string, RepeatedLoad>} */
  #loads = new Map();
  tenantStorage = ''; // see tenant_storages.js
  showsMessages = true; // false for a chat list on its own
  isOnScreen = true;
  toast = '';
  names = new Names((name, user) => t.withId(name, user));
  /** @type {Map<string, string>} Group ID -> its last known name. The server erases the name of a deleted group. */
  groupNames = new Map();
  drafts = new Drafts();
  /** The page is visible and the user is not idle. */
  isActive = false;
  /** The chat list has been loaded. */
  isListed = false;
  wasOffline = false;
  #lostMs = 0; // when the connection was lost; 0 while online

  // ---- the open chat ----
  openId = '';
  /** @type {import('./pending_chat.js').ShownChat | undefined} Shown while no chat is open, if a message can create one. */
  placeholder;
  // The user whose direct chat was opened before it exists. The app shows a placeholder for that chat.
  nobody = '';
  /** @type {typeof import('./people/unknown_user.js') | undefined} Set only by the app, where users can mistype an ID. */
  unknownUsers;
  /** @type {import('./media/photo_cache.js').PhotoCache | undefined} Set only by the app, whose logout erases photos. */
  photos;
  /** @type {Set<string>} The blocked users' messages that the user has expanded, by chat ID and seq. */
  expanded = new Set();
  /** @param {Message} message */
  isCollapsed = (message) => isFromBlocked(this, message) && !this.expanded.has(`${message.chat} ${message.seq}`);
  timeline = new Timeline();
  thread = new Timeline(); // the messages of the open thread; threads/replies.js loads them
  threadPlace = 0; // the seq of a reply to scroll to, once its thread is shown
  /** @type {(root: number, at: number) => void} Opens a thread at a reply. threads/start.js sets this function. */
  openThread = () => {};
  // Positions the unread divider: the number of messages that were already read, or deleted, when the chat was
  // opened. Infinity if there is no divider.
  seen = Infinity;
  readSeq = 0; // seq of the last read message at the time the chat was opened
  unreadSeq = 0; // the divider's message, if the user has chosen one; it outlasts the chat's mark, which reading clears
  progress = new ReadProgress();
  #markedSeq = 0; // the open chat's `unreadSeq`, as last seen
  /** @type {string[]} */
  typing = [];
  readBy = { seq: 0, count: 0 };
  /**
   * Where to scroll on the next render: a message seq, the first unread message, the saved position, or the end.
   * @type {number | 'new' | 'left' | 'end' | ''}
   */
  place = '';
  // true while the newest message is visible; the list then scrolls down when a new message arrives
  isFollowed = true;
  isMoving = false; // true while loading the part of the chat that the view will jump to
  /**
   * Returns the first visible message and how many pixels of it are scrolled out of view. scroll.js sets this function.
   */
  inView = () => ({ seq: 0, px: 0 });
  /**
   * Chat ID -> saved scroll position, for chats that the user left while not at the end.
   * @type {Map<string, {seq: number, px: number}>}
   */
  left = new Map();
  isMissing = false; // loading older messages failed; it is retried when the client is online
  isEndMissing = false; // newer messages failed to load
  /** @type {Panel} The open side panel. */
  panel = '';

  members = new Members(this);
  /**
   * Cache of pinned and quoted messages outside the loaded range, keyed by chat ID and seq. The value is null
   * while the message is loading or if it no longer exists.
   * @type {Map<string, Message | null>}
   */
  pins = new Map();
  /** @type {Map<string, Edit>} Edits by chat ID, or by the key of a thread's composer. */
  edits = new Map();
  conversions = new Conversions(this);
  unsent = new Unsent(this);
  /** @type {OnDemand<import('./encryption/ui.js').EncryptionUi>} */
  encryption = new OnDemand(
    async (query) => new (await importModule(() => import('./encryption/ui.js'), query)).EncryptionUi(this),
  );
  /** @type {Callback[]} */
  #views = [];
  #isDue = false;
  /** @type {Timeline | undefined} The timeline that a resync has made stale. */
  #outdated;
  /** @type {Timeline | undefined} The timeline that is being reloaded, and may have gaps until then. */
  #reloading;
  #hadThreads = false; // `hasThreads` when the messages were last requested
  #askedFor = 0; // seq of the last message that #catchUp() requested
  /** @type {Promise<unknown>} The history request in flight. */
  #loading = Promise.resolve();
  /** @type {WeakSet<Timeline>} The timelines that wait for the search for the first unread message. */
  #sought = new WeakSet();

  /** @type {Callback | undefined} Withdraws the request to keep the chat open on the server. */
  #releaseChat;

  /** @param {{requestChat: (id: string, peer?: string) => void}} [host] The embedding page, which decides what chat is open. */
  constructor(host) {
    this.host = host;
  }

  /** False in the web app, which owns the address bar, the browser's history and the title. */
  get isEmbedded() {
    return this.host !== undefined;
  }
  get me() {
    return this.client?.user ?? '';
  }
  /** Names the user in localStorage. An embedding page may use several servers and tenants. */
  get owner() {
    const user = this.isEmbedded ? `${this.client.url} ${this.client.tenant} ${this.me}` : this.me;
    return ownerIn(user, this.tenantStorage);
  }
  /**
   * True if the browser may store uploads and the drafts of threads. A page forbids that with a client that has
   * `file: null`.
   */
  get isPersistent() {
    return 'isPersistent' in this.client && Boolean(this.client.isPersistent);
  }
  get chat() {
    return this.openId ? this.client.chat(this.openId) : undefined;
  }
  /** @returns {import('./pending_chat.js').ShownChat | undefined} The chat that the composer writes to. */
  get shownChat() {
    return this.chat ?? this.placeholder;
  }
  /** @type {Memo<boolean>} */
  #hasEncrypted = new Memo();
  get hasEncryptedChat() {
    const { chats } = this.client;
    return this.#hasEncrypted.get([chats], () => chats.some(({ encrypted }) => encrypted));
  }
  /** Says why a part of the app has not loaded. A server that responds has probably been upgraded, and lacks the file. */
  get loadProblem() {
    return this.client.connection.state === 'online' ? t.notLoaded : t.problems.offline;
  }
  /** True if the loaded messages have no gaps, and the list is not about to move. */
  get isSettled() {
    const { timeline } = this;
    return (
      timeline.isLoaded && !this.isMoving && this.place === '' && ![this.#outdated, this.#reloading].includes(timeline)
    );
  }
  /** True if the list is at its end, with unread messages above that the user has not seen. */
  get endsPastUnread() {
    return this.isFollowed && this.progress.hasSkipped && Boolean(this.chat?.unread);
  }
  /** Returns a loaded message of the open chat or of its open thread. */
  find(/** @type {number} */ seq) {
    return this.timeline.find(seq) ?? this.thread.find(seq) ?? this.pins.get(`${this.openId} ${seq}`) ?? undefined;
  }

  /** True if replies can stay in their threads, and the user can follow threads. Otherwise all are in the timeline. */
  get hasThreads() {
    return Boolean(this.client.threadsAvailable) && this.has('threads');
  }
  /** Returns the user's counts in a thread of the open chat, if the user follows it. @param {number} root */
  followed(root) {
    return this.hasThreads ? this.client.thread(this.openId, root) : undefined;
  }
  /** @param {{threadOnly?: boolean}} message */
  staysInThread({ threadOnly }) {
    return threadOnly && this.hasThreads;
  }

  #wasGuest = false;
  /** True if the user cannot find users, start or join chats, or let others into one. Keeps its value while offline. */
  get isGuest() {
    const { server } = this.client.connection;
    if (server) this.#wasGuest = Boolean(server.guest);
    return this.#wasGuest;
  }
  /** @type {import('../client/view/policies.js').Policies | undefined} Keeps its value while offline. */
  policies;
  /** @param {import('../client/view/policies.js').Policy} action */
  allows(action) {
    return allows(this.policies, action);
  }
  get canCreateChats() {
    return !this.isGuest && this.allows('createChats');
  }
  /** Returns true if the direct chat with a user exists, or can be created. @param {string} user */
  canMessage(user) {
    return this.canCreateChats || Boolean(this.client.directWith(user));
  }

  /** @param {string} feature */
  has(feature) {
    return !this.disabled.has(feature);
  }

  /**
   * Returns the items of a menu, as the embedding page has filtered and extended them.
   * @param {ReturnType<import('../client/ui/index.js').SelectActions>} items
   * @param {import('../client/ui/index.js').ActionContext} context
   */
  offer(items, context) {
    const all = items.filter((item) => !!item);
    try {
      return this.selectActions ? this.selectActions(all, context).filter((item) => !!item) : all;
    } catch (error) {
      reportError(error);
      return []; // the defaults may include actions that the page wants to hide
    }
  }

  // ---- lifetime ----

  /**
   * Returns this model's instance of a class, which it creates on first use. Modules keep their state this way.
   * @template T
   * @param {new (model: Model) => T} State
   */
  state(State) {
    if (!this.#states.has(State)) this.#states.set(State, new State(this));
    return /** @type {T} */ (this.#states.get(State));
  }
  /**
   * Listens to an event of the client until the model closes.
   * @type {Client['on']}
   */
  listen = (event, listener) => {
    const stop = this.client.on(event, listener);
    this.onClose(stop);
    return stop;
  };
  /** @param {() => unknown} release Runs at once if the model is already closed. */
  onClose(release) {
    if (this.signal.aborted) release();
    else this.#releases.push(release);
  }
  /** Sets a timer that ends with the model. @param {number} ms @param {() => unknown} run */
  after(ms, run) {
    if (this.signal.aborted) return;
    const timer = setTimeout(() => this.#timers.delete(timer) && run(), ms);
    this.#timers.add(timer);
  }
  /**
   * Runs a load, and repeats it after temporary errors until the model closes.
   * @param {string} name A later load with this name replaces it.
   * @param {() => Promise<unknown>} load It must check that it is still wanted.
   */
  async keepLoading(name, load) {
    if (this.signal.aborted) return;
    const repeated = this.#loads.get(name) ?? new RepeatedLoad(this.client);
    this.#loads.set(name, repeated);
    await repeated.start(load);
  }
  /** Releases everything that the model and its views hold. The client stays connected. */
  close() {
    this.open('');
    this.stopRendering();
    this.siblings.delete(this);
    this.#lifetime.abort();
    for (const release of this.#releases.splice(0)) release();
    for (const timer of this.#timers) clearTimeout(timer);
    for (const load of this.#loads.values()) load.stop();
    this.dom.roots = [];
  }

  // ---- change notification ----

  /** @param {Callback} view */
  onChange(view) {
    if (!this.signal.aborted) this.#views.push(view);
  }
  stopRendering() {
    this.#views = [];
  }
  /** Like changed(), but also renders the cached rows again, which all depend on the version of the names. */
  redraw() {
    this.names.version++;
    this.changed();
  }
  /** Schedules the view callbacks. All changes made by one event are batched into one call. */
  changed() {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      for (const view of this.#views) view();
    });
  }

  // ---- client events ----

  /** @param {Client} client */
  bindClient(client, tenantStorage = '') {
    this.tenantStorage = tenantStorage;
    this.client = client;
    this.drafts.useStorage(this.owner, storage);
    this.siblings = (modelsOf.get(client) ?? this.siblings).add(this);
    modelsOf.set(client, this.siblings);
    this.conversions.start();
    this.unsent.start();
    if (this.isEmbedded) this.#learnState();
    this.onClose(keepGroupLabels(client, this.names, () => this.changed()));
    this.listen('connection', ({ state, live, server }) => {
      this.names.learn(client.user, server?.name, server?.serverTimeMs ?? 0);
      if (server) this.policies = server.policies;
      this.isListed ||= live;
      this.#lostMs = state === 'online' ? 0 : this.#lostMs || Date.now();
      this.wasOffline = state === 'offline' || (this.wasOffline && state !== 'online');
      if (live && (this.isMissing || this.isEndMissing)) this.#loadMissing();
      this.changed();
    });
    this.listen('chats', (chats) => {
      for (const chat of chats) this.#learnChat(chat);
      this.#followMark();
      if (this.#outdated === this.timeline && chats.some(({ id }) => id === this.openId)) this.#reload();
      this.changed();
      // #catchUp() loads the chat's last message if it is missing. Defer that check, because a `message` event may be
      // about to deliver the message.
      setTimeout(() => this.#catchUp());
    });
    this.listen('message', (message) => void this.#onMessage(message));
    this.listen('changed', (message) => {
      const key = `${message.chat} ${message.seq}`;
      if (this.pins.has(key)) this.pins.set(key, message);
      if (message.chat === this.openId && !this.staysInThread(message)) this.timeline.change(message);
      this.changed();
    });
    this.listen('reset', () => {
      this.isListed = true;
      this.members.clear();
      this.pins.clear();
      this.progress = new ReadProgress(); // a restore from backup can reuse seqs
      this.#outdated = this.timeline; // The loaded messages count as stale until the new chat list arrives.
    });
    this.listen('gap', ({ chat }) => {
      for (const key of this.pins.keys()) if (key.startsWith(`${chat} `)) this.pins.delete(key);
      if (chat === this.openId) {
        for (const timeline of [this.timeline, this.thread]) timeline.dropUpTo(this.chat?.clearedSeq);
        this.#reload();
      }
      this.changed();
    });
    this.listen('typing', ({ chat, users = [] }) => {
      if (chat === this.openId && this.has('typing'))
        this.typing = withoutBlocked(this, users).filter((user) => user !== this.me);
      this.changed();
    });
    this.listen('readBy', ({ chat, seq, count = 0 }) => {
      if (chat === this.openId) this.readBy = { seq, count };
      this.changed();
    });
    this.listen('me', (me) => {
      this.names.setContacts(me.contacts);
      this.names.setBlocked(me);
      this.redraw(); // the rows depend on the blocked users
    });
    this.listen('presence', () => this.changed());
    if (client.threadsEnabled) this.listen('threads', () => this.changed());
    this.onChange(() => {
      if (this.#hadThreads !== this.hasThreads && this.timeline.isLoaded && !this.timeline.isLoading) this.#reload();
    });
  }

  // The page's client may have connected long before the element was created.
  #learnState() {
    const { user, connection, me, chats } = this.client;
    this.isListed = connection.live;
    this.policies = connection.server?.policies ?? [...this.siblings][0].policies;
    this.wasOffline = connection.state === 'offline';
    this.names.learn(user, connection.server?.name, connection.server?.serverTimeMs ?? 0);
    this.names.setContacts(me.contacts);
    this.names.setBlocked(me);
    for (const chat of chats) this.#learnChat(chat);
  }

  /** @param {Chat} chat */
  #learnChat(chat) {
    this.names.learnChat(chat, this.client.me.contacts);
    if (chat.kind === 'group' && chat.role !== 'none') this.groupNames.set(chat.id, titleOf(this, chat));
  }

  /** Moves the divider if the user marks the open chat as unread, on any device. */
  #followMark() {
    const seq = this.chat?.unreadSeq ?? 0;
    if (seq && seq !== this.#markedSeq) this.unreadSeq = seq;
    this.#markedSeq = seq;
  }

  /** @param {Message} message */
  #onMessage(message) {
    this.names.learnFrom(message);
    this.members.update(message);
    if (message.chat === this.openId) {
      if (!this.staysInThread(message)) this.timeline.add(message, this.isFollowed);
      this.typing = this.typing.filter((user) => user !== message.sender);
    }
    this.changed();
  }

  /**
   * Returns the user's presence, or undefined if it is unknown or stale.
   * @param {string} user
   */
  presenceOf(user) {
    const isLost = this.#lostMs > 0 && Date.now() - this.#lostMs > PRESENCE_STALE_MS;
    return isLost ? undefined : this.client.presence.get(user);
  }

  // ---- chats ----

  /** @param {Chat} chat */
  titleOf(chat) {
    return (chat.deleted && this.groupNames.get(chat.id)) || titleOf(this, chat);
  }

  /** Returns true for a chat that only the list of hidden requests shows. @param {Chat} chat */
  isHidden(chat) {
    return this.state(HiddenRequests).has(chat);
  }

  /**
   * Returns the chat's title, with a suffix if it is a group. Use it where no avatar is shown, so that a group
   * cannot be mistaken for a user of the same name.
   * @param {Chat} chat
   */
  fullTitleOf(chat) {
    if (chat.channel) return t.channel(this.titleOf(chat));
    return chat.kind === 'group' ? t.group(this.titleOf(chat)) : this.titleOf(chat);
  }

  /**
   * Opens a chat.
   * @param {string} id '' closes the open chat.
   * @param {number} [at] The seq of a message to scroll to.
   */
  async open(id, at = 0) {
    const { client } = this;
    if (this.openId && this.openId !== id) this.#leave();
    const isSame = this.openId === id && id;
    this.openId = id;
    this.changed();
    if (!id) {
      Object.assign(this, { timeline: new Timeline(), typing: [], isMissing: false, isEndMissing: false });
      return;
    }
    const chat = client.chat(id);
    this.seen = chat?.unread ? (chat.last?.count ?? 0) - chat.unread : Infinity;
    this.readSeq = chat?.readSeq ?? 0;
    this.unreadSeq = this.#markedSeq = chat?.unreadSeq ?? 0;
    if (isSame && at) return void (await this.goTo(at));
    if (isSame && !chat?.unread) return;
    this.#releaseChat ??= openChat(client, id, PAGE);
    this.typing = [];
    this.readBy = { seq: 0, count: 0 };
    if (chat?.kind === 'group' || !this.names.isKnown(chat?.peer ?? '')) this.loadMembers();
    await this.#begin(at);
  }

  /** Loads the first page of the open chat's members. */
  loadMembers() {
    const id = this.openId;
    return this.keepLoading('members', async () => id === this.openId && this.members.loadPage(id));
  }

  #leave() {
    const { openId, timeline, place, isFollowed, left } = this;
    this.#releaseChat?.();
    this.#releaseChat = undefined;
    if (!timeline.isLoaded || place !== '') return; // nothing was displayed, so there is no position to save
    const inView = this.inView();
    if (isFollowed || !inView.seq) left.delete(openId);
    else left.set(openId, inView);
  }

  // Loads the open chat's messages around seq `at`. If `at` is 0, starts at the first unread message, or else at the
  // saved scroll position, or else at the end.
  async #begin(at = 0) {
    const { chat, unreadSeq } = this;
    this.timeline = new Timeline(this.isCollapsed);
    this.progress = new ReadProgress();
    this.isMissing = this.isEndMissing = this.isMoving = false;
    // If the server cannot serve this chat right now, load nothing. #catchUp() loads the messages once the chat is
    // available again.
    if (chat?.unavailable && !chat.last) return;
    if (at) return void (await this.goTo(at));
    const isNew = this.seen < Infinity && !unreadSeq;
    this.isMoving = true;
    // A chat with the "marked as unread" flag opens at the end instead of at the saved scroll position. The flag is
    // cleared only when the end is visible.
    const left = isNew || chat?.markedUnread ? undefined : this.left.get(this.openId);
    let around = isNew ? Math.max(1, chat?.readSeq ?? 1) : unreadSeq || left?.seq;
    if (isNew && chat && this.showsMessages && mayBeStale(chat)) {
      around = await this.#findReadPosition(chat);
      if (!around) return;
    }
    await (around ? this.#loadAroundOrNewest(around) : this.#load({}));
    const { timeline } = this;
    for (let i = 0; isNew && i < LOADS_MAX && !timeline.atEnd && (timeline.lines.at(-1)?.count ?? 0) <= this.seen; i++)
      await this.loadNewer();
    if (timeline !== this.timeline) return;
    this.isMoving = false;
    this.place = isNew || unreadSeq ? 'new' : left ? 'left' : 'end';
    this.changed();
  }

  /** Returns the seq to load first, or 0 if the user has navigated elsewhere. @param {Chat} chat */
  async #findReadPosition(chat) {
    const { timeline } = this;
    timeline.startLoad(chat.last?.seq ?? 0); // holds back other loads
    const finding = findPosition(this.client, chat).finally(() => timeline.failLoad());
    this.#loading = finding;
    this.#sought.add(timeline);
    const { around, ...position } = await finding;
    this.#sought.delete(timeline);
    if (timeline !== this.timeline) return 0;
    this.#outdated = undefined; // nothing has loaded yet
    if (this.seen < Infinity) Object.assign(this, position);
    return around;
  }

  /**
   * Shows the newest page instead if the device is offline, or if the old messages are late because their cold store is
   * down. A request for the newest message then overtakes them. On a slow connection or device it can do so too,
   * because it is smaller. The old messages therefore get as much time again as that request took.
   * @param {number} around
   */
  async #loadAroundOrNewest(around) {
    const { timeline, openId, client } = this;
    const loading = this.#load({ around, limit: 4 * PAGE });
    const isLacking = () => timeline === this.timeline && !timeline.isLoaded && this.showsMessages;
    const delay = (/** @type {number} */ ms) => new Promise((done) => setTimeout(done, ms));
    await Promise.race([loading, delay(START_MS)]);
    if (isLacking() && timeline.isLoading) {
      const startMs = performance.now();
      const probe = fullHistory(client, openId, { limit: 1, messagesOnly: true }); // always asks the server
      const overtaken = probe.then(() => delay(performance.now() - startMs)).catch(() => loading);
      await Promise.race([loading, overtaken, delay(STALLED_MS)]);
    }
    if (!isLacking()) return;
    this.timeline = new Timeline(this.isCollapsed);
    await this.#load({});
  }

  /**
   * @param {import('../client/index.js').HistoryOptions} where
   * @returns {Promise<unknown>}
   */
  #load(where) {
    if (this.showsMessages && this.openId && !this.timeline.isLoading) this.#loading = this.#loadNow(where);
    return this.#loading;
  }
  /** @param {import('../client/index.js').HistoryOptions} where */
  async #loadNow(where) {
    const { timeline, openId, client } = this;
    timeline.startLoad(client.chat(openId)?.last?.seq ?? 0);
    try {
      const { messages, hasMore, from } = await this.#fetchPage(openId, { limit: PAGE, ...where });
      if (timeline === this.timeline)
        this.#recordMissing(where, messages.length, hasMore && from === 'device' && messages.length < PAGE);
      for (const message of messages) this.names.learnFrom(message);
      if (where.before) timeline.prependPage(messages, hasMore);
      else if (where.after) timeline.appendPage(messages, hasMore);
      else timeline.replace(messages, hasMore);
    } catch (error) {
      timeline.failLoad(); // for example, the user has left the chat
      if (timeline === this.timeline && isTemporary(error)) this.#recordMissing(where, 0, true);
    }
    this.changed();
  }

  /**
   * A page without thread-only replies also lacks the changes of roles and rules, so it is requested only if necessary.
   * @param {string} chat
   * @param {import('../client/index.js').HistoryOptions & {limit: number}} where
   */
  async #fetchPage(chat, where) {
    this.#hadThreads = this.hasThreads;
    const complete = fullHistory(this.client, chat, where);
    if (!this.hasThreads) return complete;
    const { messages = [], hasMore = true, from = 'device' } = (await complete.catch(() => {})) ?? {};
    const isShort = from === 'device' && hasMore && messages.length < where.limit;
    return isShort || messages.some(({ threadOnly }) => threadOnly) ? this.client.history(chat, where) : complete;
  }

  /**
   * Records whether loading older or newer messages has failed. The two directions are tracked separately, so that
   * the user can still scroll in the other direction through locally stored messages.
   * @param {import('../client/index.js').HistoryOptions} where
   * @param {number} count
   * @param {boolean} isShort The page lacks messages that only the server has.
   */
  #recordMissing({ before, after }, count, isShort) {
    if (after) this.isEndMissing = isShort;
    else this.isMissing = isShort;
    if (after && count > 0) this.isMissing = false;
    if (!after && (count > 0 || !before)) this.isEndMissing = false;
    if (isShort && this.client.connection.live)
      this.after(RETRY_MS, () => (this.isMissing || this.isEndMissing) && this.#reload());
  }
  // A chat that has opened without its first unread message goes there now, unless the user has scrolled.
  #loadMissing() {
    const isEmpty = this.timeline.lines.length === 0;
    if (this.endsPastUnread || (isEmpty && this.chat?.unread)) this.open(this.openId);
    else this.#reload();
  }
  // Reloads the timeline, which may have gaps, around the current scroll position.
  async #reload() {
    const { timeline } = this;
    if (this.#sought.has(timeline)) return; // its first load is still to come
    await this.#loading;
    if (!this.openId || timeline !== this.timeline) return;
    this.isMissing = this.isEndMissing = false;
    this.#outdated = undefined;
    if (this.chat?.kind === 'group' && !this.members.has(this.openId)) this.loadMembers();
    const at = this.isFollowed ? 0 : this.inView().seq;
    this.#reloading = timeline;
    await this.#load(at ? { around: at, limit: 4 * PAGE } : {});
    if (this.#reloading === timeline) this.#reloading = undefined;
    this.changed();
  }

  async loadOlder() {
    const { isLoaded, atStart, first } = this.timeline;
    if (isLoaded && !atStart && first && !this.isMissing) await this.#load({ before: first });
  }
  async loadNewer() {
    const { isLoaded, atEnd, last } = this.timeline;
    if (isLoaded && !atEnd && last && !this.isEndMissing) await this.#load({ after: last });
  }

  // Loads the newest messages of the open chat if the chat list shows a last message that is not loaded. This happens
  // when the client emitted no `message` event for that message, for example after a shard outage.
  #catchUp() {
    const seq = this.chat?.last?.seq ?? 0;
    const { isLoaded, isLoading, atEnd, last } = this.timeline;
    if (isLoading || seq <= last || seq === this.#askedFor || (isLoaded && !atEnd)) return;
    this.#askedFor = seq;
    this.#load(last ? { after: last } : {});
  }

  /** Jumps to the newest message for the user, which makes the chat read. */
  async goToEnd() {
    const { timeline } = this;
    this.isMoving = true;
    if (!timeline.atEnd && timeline.isLoaded && timeline.isLoading) await this.#loading;
    if (!timeline.atEnd && timeline === this.timeline) await this.#load({});
    if (timeline !== this.timeline) return;
    if (timeline.atEnd) this.progress.pass(timeline.last);
    this.isMoving = false;
    this.place = 'end';
    this.changed();
  }
  /**
   * Scrolls to the message with this seq, loading it if needed. A thread-only reply opens in its thread.
   * @param {number} seq
   * @returns {Promise<boolean>} False if the message was not found.
   */
  async goTo(seq) {
    const { openId, timeline } = this;
    const isLeft = () => openId !== this.openId || timeline !== this.timeline;
    if (timeline.isLoading) await this.#loading;
    if (isLeft()) return true; // the user has navigated elsewhere
    this.isMoving = true;
    const reply = this.hasThreads
      ? (this.find(seq) ?? (await this.fetchMessage(openId, seq).catch(() => {})))
      : undefined;
    if (isLeft()) return true;
    if (reply?.threadOnly && reply.thread) {
      this.openThread(reply.thread, seq);
      await this.goTo(reply.thread); // the root may be gone
      return true;
    }
    if (!this.timeline.find(seq)) await this.#load({ around: seq, limit: 2 * PAGE });
    if (isLeft()) return true;
    this.isMoving = false;
    this.place = this.timeline.find(seq) ? seq : '';
    this.changed();
    return this.place !== '';
  }

  /**
   * Returns a pinned or quoted message, or the root of a thread. If it is outside the loaded range, starts loading it.
   * @param {string} chat
   * @param {number} seq
   * @returns {Message | null | undefined}
   */
  messageAt(chat, seq) {
    const { pins } = this;
    const shown = this.openId === chat ? this.timeline.find(seq) : undefined;
    const key = `${chat} ${seq}`;
    if (shown || pins.has(key)) return shown ?? pins.get(key);
    pins.set(key, null);
    const take = (/** @type {Message | undefined} */ message) => {
      if (message) this.names.learnFrom(message);
      pins.set(key, message ?? null);
      this.changed();
    };
    this.fetchMessage(chat, seq).then(take, (error) => {
      pins.delete(key); // the next render asks again
      if (isTemporary(error) && this.client.connection.live) this.after(RETRY_MS, () => this.changed());
    });
  }

  /** Returns a message, which may be a thread-only reply. @param {string} chat @param {number} seq */
  async fetchMessage(chat, seq) {
    if (this.hasThreads) return this.client.threadRoot(chat, seq); // finds any message, also outside the stored range
    const page = await fullHistory(this.client, chat, { around: seq, limit: 10 });
    return findMessage(page, (one) => one.seq === seq);
  }

  // ---- messages ----

  /** Messages in the open chat that the server has not stored yet, and edits that wait for encryption. */
  get pending() {
    const queued = this.client.pending.filter(({ type }) => type === 'send');
    const others = this.unsent.items.filter(({ id, error }) => error || !queued.some((item) => item.id === id));
    return [...queued, ...others].filter((item) => this.isShown(item));
  }
  /** Returns the message that an unsent one forwards, once it is loaded. @param {Pending} [item] */
  sourceOf(item) {
    const forward = item?.fields.forward;
    return forward ? this.messageAt(forward.chat, forward.seq) : undefined;
  }
  /** Returns true for a message to the chat that is shown. @param {Pending} item */
  isShown({ fields: { chat, to } }) {
    const { id, peer, pending } = this.shownChat ?? {};
    return to ? to === peer : chat === id || chat === pending?.created;
  }

  /** Deletes the user's data from localStorage on logout. */
  clearStorage() {
    this.drafts.clear();
    this.unsent.clearStorage();
    this.encryption.value?.recovery.forget();
  }

  /**
   * Returns a URL for an attachment, which is decrypted if necessary.
   * @param {Pick<Message, 'chat' | 'seq' | 'attachments'>} message Without `attachments`, it must be loaded.
   * @param {string} ref
   */
  async fileUrl({ chat, seq, attachments = this.find(seq)?.attachments }, ref) {
    const file = attachments?.find((one) => one.ref === ref);
    if (!file?.key) return this.photos?.url(chat, seq, file) ?? this.client.fileUrl(chat, seq, ref);
    const ui = await this.encryption.load();
    if (!ui) throw new Error(this.loadProblem);
    return ui.files.url(chat, seq, ref);
  }

  /**
   * Returns true if an edit, deletion or reaction for this message is not yet confirmed by the server.
   * @param {number} seq
   */
  isWaiting(seq) {
    return this.client.pending.some(
      ({ type, fields }) =>
        fields.seq === seq && fields.chat === this.openId && /^message\.(edit|delete|react)$/.test(type),
    );
  }

  /** The server's time. */
  get serverNow() {
    const { clockSkewMs = 0 } = /** @type {{clockSkewMs?: number}} */ (this.client);
    return Date.now() + clockSkewMs;
  }
  /** Returns an ID for send(). */
  newMessageId() {
    return newMessageId(this.serverNow);
  }

  /**
   * @param {string} id The client-generated message ID.
   * @param {import('../client/index.js').NewMessage} fields
   */
  send(id, fields) {
    if (!fields.threadOnly) Object.assign(this, { seen: Infinity, unreadSeq: 0 }); // replying removes the unread divider
    return this.unsent.send(id, fields);
  }
}
