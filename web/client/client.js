// The public Client class, with the methods and events declared in index.d.ts. Each browser tab has its own Client, and
// all tabs share one engine that does the work (tabs.js). The Client keeps a copy of the chat list so that a page can
// render synchronously. It inherits the methods that only build a request from request_methods.js.
import { activeItem } from './active_threads.js';
import { addressOf } from './address.js';
import { ASYNCHRONOUS, checkArguments, checkOptions, invalid, SYNCHRONOUS } from './arguments.js';
import { ChatFiles } from './chat_files.js';
import { isConversion } from './conversions.js';
import { EncryptionMethods } from './encrypted.js';
import { Engine } from './engine.js';
import { ParleyError, withStackOf } from './errors.js';
import { Files } from './files.js';
import { newMessageId } from './id.js';
import { Listeners } from './listeners.js';
import { RequestMethods } from './request_methods.js';
import { banOf } from './restrictions.js';
import { SeenConversions } from './seen_conversions.js';
import { emitState, emptyState } from './state.js';
import { RESTART, StorageKeeper } from './storage/keeper.js';
import { writeStream } from './streams/writer.js';
import { LocalEngine, SharedEngine } from './tabs.js';
import { checkAborted, unlessAborted } from './transfer.js';
import { withEdges } from './transport/edges.js';

const EVENT_TIMEOUT_MS = 3000; // sendEvent() fails after this long, because the event would be outdated by then

/** @typedef {import('./internal.js').Callback} Callback */

/**
 * @typedef {import('./index.js').Options} Options
 * @typedef {import('./index.js').Chat} Chat
 * @typedef {import('./index.js').Events} Events
 * @typedef {import('./index.js').Pending} Pending
 * @typedef {import('./internal.js').Guard} Guard
 * @typedef {import('./internal.js').Platform} Platform
 */
/** @template {keyof Events} E @typedef {import('./internal.js').Listener<E>} Listener */

export const CLOCK = {
  now: () => performance.now(),
  wall: () => Date.now(),
  set: (/** @type {Callback} */ call, /** @type {number} */ ms) => setTimeout(call, ms),
  clear: (/** @type {any} */ timer) => clearTimeout(timer),
};

const KEEP = 10000; // number of entries per chat kept in local storage
const KEEP_IN_MEMORY = 1000;

const isPage = () => typeof document !== 'undefined';
/** Returns true if the tabs of this browser can share one engine. */
const hasTabs = () => isPage() && typeof BroadcastChannel !== 'undefined';

/**
 * Sorts chats newest first, with pinned chats on top. Uses only values that are the same on every device. The message
 * ID breaks ties between equal timestamps, and the chat ID those between cleared chats.
 * @param {Chat} a
 * @param {Chat} b
 */
export const newestFirst = (a, b) =>
  Number(b.pinned) - Number(a.pinned) ||
  Number(a.importedMs > 0) - Number(b.importedMs > 0) ||
  (a.importedMs > 0 ? b.importedMs - a.importedMs || (a.id < b.id ? -1 : 1) : 0) ||
  (b.last?.tsMs ?? 0) - (a.last?.tsMs ?? 0) ||
  Number(BigInt(b.last?.messageId ?? 0) - BigInt(a.last?.messageId ?? 0)) ||
  (a.id < b.id ? -1 : 1);

export class BaseClient extends RequestMethods {
  /** @type {import('./index.js').Connection} */
  connection = { state: 'closed', live: false };
  /** @type {import('./index.js').Me} */
  me = { settings: {}, audience: {}, status: {}, blocked: [], contacts: {} };
  /** @type {Pending[]} */
  pending = [];
  /** @type {import('./index.js').Thread[]} */
  threads = [];
  threadsAvailable = false;
  failsWithConversion = true; // not public; the elements and React hooks of release 2.0.0 read it
  /** @type {string | undefined} The tenant that the storage has recorded. Not public, but the elements read it. */
  storageTenant;
  /** @type {import('./index.js').ErrorData | undefined} Set while that is not this client's. useDraft() reads it. */
  tenantRefusal;
  clockSkewMs = 0; // the server's time minus the device's time; not public, but the elements read it
  /** @type {Map<string, import('./protocol.js').PersonNow>} */
  presence = new Map();
  encryption = new EncryptionMethods((method, ...args) => this.#call('encryption', method, ...args));
  #options;
  #platform;
  #tab;
  #files;
  #attachments;
  #conversions = new SeenConversions();
  /** @type {import('./index.js').ErrorData | undefined} Why the client has closed itself. */
  #failure;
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
  #storage = new StorageKeeper({
    open: () => this.#platform.rows(this.#storageName, this.#options),
    readFiles: async (rows, items) => this.#platform.readFiles?.(rows, items) ?? [],
    warn: (error) => this.#listeners.warn(error),
  });
  /** @type {Set<string> | undefined} Set after a failure of the storage: the chats that have had messages since. */
  #unstoredChats;

  /** @param {Options} options @param {Platform} platform */
  constructor(options, platform) {
    super({
      call: (method, ...args) => this.#call(method, ...args),
      ask: (type, fields, signal) => this.#ask(type, fields, signal),
      write: (type, fields, id) => this.#write(type, fields, id),
      set: (type, fields) => this.#set(type, fields),
      chat: (id) => this.chat(id),
    });
    const { user, token } = options;
    const url = addressOf(options.url);
    if (typeof user !== 'string' || !/^[!-~]{1,255}$/.test(user))
      throw new TypeError('user: must be 1 to 255 printable ASCII characters without spaces');
    if (typeof token !== 'function') throw new TypeError('token: must be a function that returns a token');
    checkOptions(options);
    const encryption = /** @type {import('./encryption/internal.js').Provider | undefined} */ (options.encryption);
    this.#options = { ...options, url, encryption };
    this.url = url;
    this.tenant = options.tenant || 'default';
    this.encryption.enabled = Boolean(encryption);
    this.requiresEncryption = Boolean(encryption?.required); // not public, but the elements and screens read it
    this.threadsEnabled = Boolean(options.threads);
    this.isPersistent = options.file !== null; // not public, but the elements read it
    this.#platform = platform;
    this.#tab = platform.newId();
    this.#files = new Files(url, (type, fields) => this.#call('ask', type, fields), platform.put);
    const isEncrypted = ({ chat = '', to = '' }) => (this.chat(chat) ?? this.directWith(to))?.encrypted;
    const lookups = { call: this.#call.bind(this), chat: this.chat.bind(this), isEncrypted };
    this.#attachments = new ChatFiles(this.#files, lookups, encryption);
  }

  get user() {
    return this.#options.user;
  }
  get chats() {
    this.#sorted ??= [...this.#chats.values()]
      .filter(({ channel, role, ended }) => !ended && (!channel || role !== 'none'))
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
    const isTheirs = (/** @type {Chat} */ { kind, peer }) => kind === 'direct' && peer === user;
    return this.chats.find(isTheirs) ?? [...this.#chats.values()].find(isTheirs);
  }

  // ---- the engine ----

  /** The name of the database, and of the engine that the tabs share. */
  get #storageName() {
    return `parley${this.tenant === 'default' ? '' : `:${this.tenant}`} ${this.user} ${this.#options.url}`;
  }

  connect() {
    if (this.#link && this.connection.state === 'closed') {
      this.connection = { ...this.connection, error: undefined }; // clear the previous connection's error
      this.#started = this.#started.then(() => this.#call('reconnect').catch(() => {}));
    }
    if (!this.#link) this.#started = this.#open();
    return this.#started;
  }

  async #open() {
    const owner = {
      start: this.#start.bind(this),
      begin: this.#onSnapshot.bind(this),
      take: this.#onEvent.bind(this),
      refuse: this.#refuse.bind(this),
      token: this.tenant === 'default' ? this.#options.token : undefined,
    };
    const name = this.#storageName;
    const link =
      hasTabs() && this.#options.file !== null ? new SharedEngine(owner, name, this.#tab) : new LocalEngine(owner);
    this.#link = link;
    this.#wasConnected = true;
    this.#failure = undefined;
    await this.#stopped; // wait for a previous close()
    if (isPage()) this.#followPage(true);
    try {
      await link.start();
    } catch (error) {
      if (error instanceof ParleyError && error.name === 'wrong_user') this.#refuse(error);
      this.#link = null;
      throw error;
    }
    if (this.#link === link)
      this.#platform.sendLegacyOutbox?.(name, ({ type, fields, id }) => this.#write(type, fields, id));
  }

  /** Leaves a storage of another tenant that this tab has no engine for. @param {import('./index.js').ErrorData} error */
  #refuse({ name, message, code }) {
    this.tenantRefusal = { name, message, code };
    this.#fail(this.tenantRefusal);
    emitState(this.#onEvent.bind(this), emptyState());
  }

  /** Closes the client without sending anything more. @param {import('./index.js').ErrorData} error */
  #fail(error) {
    this.#failure = error;
    if (isPage()) this.#followPage(false);
    this.#stopped = (this.#link ?? this.#stoppingLink)?.stop(true) ?? this.#stopped;
    this.#link = null;
    this.#onEvent('connection', { state: 'closed', live: false, error });
  }

  #notConnected() {
    return new ParleyError(this.tenantRefusal ?? this.#failure ?? { name: 'closed', message: 'call connect() first' });
  }

  async live() {
    if (!this.#link) throw this.#notConnected();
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
        this.#onEvent('connection', { state: 'closed', live: false, ...(isErased && { erased: true }) });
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
    if (this.#platform.unfinishedErasures?.().includes(this.#storageName))
      throw new ParleyError({ name: 'storage', message: 'the data will be erased once the disk has room' });
  }

  /** @type {import('./tabs.js').Owner['start']} */
  async #start(emit, broken) {
    const { url, user, token, name, keep, region } = this.#options;
    const storage = this.#storage;
    const rows = await storage.open();
    const { createEngine = (options) => new Engine(options) } = this.#platform;
    const engine = createEngine({
      url,
      user,
      token,
      name,
      rows,
      emit,
      keep: keep ?? (storage.isInMemory ? KEEP_IN_MEMORY : KEEP),
      open: region === undefined ? this.#platform.open : withEdges(this.#platform.open, region),
      clock: CLOCK,
      random: Math.random,
      newId: this.#platform.newId,
      randomBytes: this.#platform.randomBytes,
      idle: this.#platform.idle,
      broken: (error) => {
        if ('isFinal' in error) return this.#fail({ name: error.name, message: error.message, code: 0 });
        const keepsStorage = error.name !== 'replaced';
        if (keepsStorage && error !== RESTART) storage.failed(error);
        broken(keepsStorage);
      },
      storageError: storage.error && { name: 'storage', message: storage.error.message || storage.error.name, code: 0 },
      staysStored: storage.error && storage.staysStored,
      inherit: (work) => {
        storage.unmerged.push(...work);
        setTimeout(() => engine.context.failed(RESTART)); // after the response
      },
      isProgram: !isPage(),
      tenantOption: this.#options.tenant,
      refusal: this.tenantRefusal,
      encryption: this.#options.encryption,
      threads: /** @type {any} */ (this.#options.threads),
      copyFile: (from, file, where) => this.#attachments.copy(from, file, where),
    });
    rows.onError = engine.context.failed;
    const wasStored = !storage.error;
    try {
      await engine.start();
    } catch (error) {
      if (wasStored && storage.error) return engine.close(true).then(() => this.#start(emit, broken));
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
    if (!link) throw this.#notConnected();
    return link.call(method, plain).catch((error) => {
      const isRefused = error?.name === 'closed' && (this.tenantRefusal ?? this.#failure);
      throw withStackOf(isRefused ? this.#notConnected() : error, call);
    });
  }

  /**
   * Calls a method of the engine that takes content, and a `Guard` as its last argument.
   * @param {string} method @param {any[]} args @param {Guard['seen']} [seen]
   */
  #callGuarded(method, args, seen = this.#conversions.current) {
    const all = [...args, { seen }];
    // Before its first snapshot, a tab knows no stored conversions.
    const isNeeded = seen.length > 0 || this.connection.state === 'closed';
    return isNeeded ? this.#call('guarded', method, all) : this.#call(method, ...all);
  }

  /**
   * Sends a query, and withdraws it if the signal aborts.
   * @param {string} type @param {Record<string, any>} fields @param {AbortSignal} [signal]
   */
  async #ask(type, fields, signal) {
    /** @param {string} [id] */
    const ask = (id) => this.#call('ask', type, fields, undefined, false, id);
    if (!signal) return ask();
    checkAborted(signal);
    const id = this.#platform.newId();
    const withdraw = () => this.#call('withdraw', id).catch(() => {});
    signal.addEventListener('abort', withdraw);
    return ask(id).finally(() => {
      signal.removeEventListener('abort', withdraw);
      checkAborted(signal);
    });
  }

  /** For subclasses. @param {BaseClient} client @param {string} method @param {any[]} args */
  static callEngine(client, method, ...args) {
    return client.#call(method, ...args);
  }
  /** @param {BaseClient} client @param {string} method @param {any[]} args */
  static callGuarded(client, method, ...args) {
    return client.#callGuarded(method, args);
  }
  /** Also for subclasses. @param {BaseClient} client */
  static newMessageId(client) {
    return newMessageId(Date.now() + client.clockSkewMs, client.#platform.randomBytes);
  }

  /**
   * Replaces the local state with a snapshot of the engine.
   * @param {import('./internal.js').Snapshot} snapshot
   */
  #onSnapshot({ connection, chats, pending, me, presence, encryption, threads, skewMs, tenant }) {
    this.#onEvent('tenant', tenant);
    this.clockSkewMs = skewMs;
    const cleared = this.#withOtherBound(chats);
    this.#chats.clear();
    this.presence = new Map(presence.map((person) => [person.user, person]));
    this.#sendScreen();
    this.#onEvent('me', me);
    this.#onEvent('encryption', encryption);
    this.#onEvent('pending', pending);
    this.#onEvent('chats', chats);
    this.#onEvent('threads', threads);
    this.#onEvent('connection', connection);
    for (const { id } of cleared) this.#emit('gap', { chat: id });
    this.#handOverWork();
  }

  /** Passes the work that this tab could not store to the tab that has replaced it as the leader. */
  #handOverWork() {
    const { isOpen, unmerged } = this.#storage;
    if (isOpen || unmerged.length === 0) return;
    const work = unmerged.splice(0);
    this.#call('inherit', work).catch(() => unmerged.push(...work));
  }

  /**
   * An engine that returns to the storage receives messages again, without events. It can also decrypt again. Once it has
   * caught up, the application must therefore reload those chats.
   * @param {import('./index.js').Connection} connection
   */
  #followStorage({ storageError, live }) {
    if (storageError) this.#unstoredChats ??= new Set();
    const unstored = this.#unstoredChats;
    if (!unstored || storageError || !live) return;
    this.#unstoredChats = undefined;
    for (const { id, encrypted } of this.#chats.values())
      if (encrypted || unstored.has(id)) this.#emit('gap', { chat: id });
  }

  /** @type {import('./internal.js').Emit} */
  #onEvent(event, detail) {
    const value = /** @type {any} */ (detail);
    if (event === 'tenant' || event === 'erased') {
      this.storageTenant = value?.tenant;
      this.tenantRefusal = value?.refusal;
      if (event === 'erased') {
        this.#storage.unmerged = [];
        this.#stop(true);
      }
      return;
    }
    if (event === 'skew') {
      this.clockSkewMs = value;
      return;
    }
    if (event === 'held') return this.#listeners.warnUnless('pending', `a message is waiting: ${value.message}`);
    if (event === 'keysDropped') this.#listeners.warnUnless(event, `the key backup drops ${value.count} keys`);
    // Skip the event if an engine snapshot has already reported this connection state.
    if (event === 'connection' && value === this.connection) return;
    if (event === 'connection') this.connection = value;
    if (event === 'encryption') Object.assign(this.encryption, { error: undefined }, value);
    if (event === 'threads') {
      if (!this.threadsEnabled) return; // the leader tab has other options
      this.threadsAvailable = Boolean(value);
      this.threads = value ?? [];
      return this.#emit(event, this.threads);
    }
    if (event === 'me') this.me = value;
    if (event === 'pending') {
      this.pending = value;
      this.#conversions.update(value);
    }
    if (event === 'presence') for (const person of value) this.presence.set(person.user, person);
    if (event === 'reset') {
      this.#chats.clear();
      this.#lastEmitted.clear();
    }
    const cleared = event === 'chats' ? this.#withOtherBound(value) : [];
    if (event === 'chats' || event === 'reset') {
      for (const chat of value ?? []) this.#chats.set(chat.id, chat);
      this.#sorted = null;
    }
    if (event === 'message') {
      if (value.seq <= (this.#lastEmitted.get(value.chat) ?? 0)) return;
      this.#lastEmitted.set(value.chat, value.seq);
      this.#unstoredChats?.add(value.chat);
    }
    const listening = this.#emit(event, event === 'reset' ? undefined : detail);
    for (const { id } of cleared) this.#emit('gap', { chat: id });
    if (event === 'connection') this.#followStorage(value);
    return listening;
  }

  /** Returns the known chats whose `clearedSeq` has changed. @param {Chat[]} chats */
  #withOtherBound(chats) {
    return chats.filter(({ id, clearedSeq }) => this.#chats.has(id) && this.#chats.get(id)?.clearedSeq !== clearedSeq);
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
  networkChanged() {
    this.#call('network', true).catch(() => {});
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
    const { connection } = /** @type {any} */ (globalThis.navigator ?? {});
    this.#networkType = connection?.type;
    connection?.[change]?.('change', this.#onNetworkType);
  }
  /** @type {string | undefined} Such as `wifi` or `cellular`, if the browser reports it. */
  #networkType;
  // The event also fires for each new estimate of the bandwidth.
  #onNetworkType = (/** @type {{target: {type?: string}}} */ { target }) => {
    if (target.type !== this.#networkType) this.#onNetwork();
    this.#networkType = target.type;
  };
  #onVisibility = () => this.setActivity(activityOfPage());
  #onNetwork = () => this.#call('network', navigator.onLine).catch(() => {});

  // ---- mutations: kept in the outbox until the server confirms them ----

  /**
   * @param {string} type @param {Record<string, any>} fields @param {string} [id] @param {Guard['seen']} [seen]
   * @returns {Promise<any>}
   */
  #write(type, fields, id = BaseClient.newMessageId(this), seen = undefined) {
    // Calling a mutation before connect() is a programming error. This rejection deliberately skips markHandled(), so
    // that it is reported as an unhandled rejection if the caller ignores the promise.
    if (!this.#wasConnected)
      return Promise.reject(new ParleyError({ name: 'closed', message: 'call connect() first' }));
    if (type === 'chat.create' && this.#options.encryption?.required) fields = { ...fields, encrypted: true };
    const converts = isConversion({ fields });
    if (converts) this.#conversions.started({ id, fields });
    let result = this.#callGuarded('write', [type, fields, id], seen);
    if (converts) result = result.finally(() => this.#conversions.ended(id));
    return markHandled(result.catch((error) => Promise.reject(Object.assign(error, { id }))));
  }
  /**
   * Sends a mutation whose response carries no data.
   * @param {string} type
   * @param {Record<string, any>} fields
   */
  #set(type, fields) {
    return markHandled(this.#write(type, fields).then(() => {}));
  }

  // ---- threads ----

  get threadUnread() {
    const unread = this.threads.filter((item) => item.unread > 0);
    return { threads: unread.length, mentions: unread.reduce((sum, item) => sum + item.mentions, 0) };
  }
  /** @param {string} chat @param {number} thread */
  thread(chat, thread) {
    return this.threads.find((item) => item.chat === chat && item.thread === thread);
  }
  /** @param {import('./index.js').NewReply} reply */
  replyInThread({ thread, alsoToChat, ...message }) {
    if (!thread || !message.chat) return Promise.reject(invalid('replyInThread: message must have chat and thread'));
    // In a thread that no user follows, the server takes such a reply for a mere quote.
    if (alsoToChat && !this.thread(message.chat, thread)) markHandled(this.followThread(message.chat, thread));
    return this.send({ ...message, replyTo: message.replyTo || thread, threadOnly: !alsoToChat || undefined });
  }
  /** @param {string} chat @param {number} thread @param {boolean} [on] */
  followThread(chat, thread, on = true) {
    return this.#set('thread.follow', { chat, thread, off: !on });
  }
  /** @param {string} chat @param {number} thread @param {number} [seq] @returns {Promise<void>} */
  readThread(chat, thread, seq = this.thread(chat, thread)?.lastSeq) {
    if (seq) return this.#set('thread.read', { chat, thread, seq });
    // `thread` may name a reply in an unread thread.
    if (!this.threads.some((item) => item.chat === chat && item.unread)) return Promise.resolve();
    const found = this.threadRoot(chat, thread).catch(() => undefined);
    return markHandled(found.then((reply) => (reply?.thread ? this.readThread(chat, reply.thread) : undefined)));
  }
  /** @param {string} chat @param {number} thread @returns {Promise<import('./protocol.js').Message | undefined>} */
  threadRoot(chat, thread) {
    return this.#call(this.threadsAvailable ? 'threadRoot' : 'find', chat, thread);
  }
  /** @param {string} chat @param {{limit?: number}} [options] */
  async activeThreads(chat, options) {
    /** @type {import('./protocol.js').ActiveThreads} */
    const { threads = [] } = await this.#call('ask', 'chat.threads', { ...options, chat });
    const { clearedSeq = 0 } = this.chat(chat) ?? {};
    return threads
      .filter(({ lastSeq }) => lastSeq > clearedSeq)
      .map((active) => activeItem(chat, active, this.thread(chat, active.thread)));
  }

  // ---- streamed messages ----

  /**
   * @param {import('./index.js').NewStream} message
   * @param {import('./index.js').PieceSource} pieces
   * @param {import('./index.js').StreamOptions} [options]
   */
  stream({ clientMsgId, ...message }, pieces, options) {
    const { server } = this.connection; // each connection has its own welcome message
    /** @param {() => Guard['seen']} seen @returns {import('./streams/writer.js').Transport} */
    const transport = (seen) => ({
      canEncrypt: this.encryption.enabled,
      metadata: message.metadata,
      send: (content, id) => this.#write('send', { ...message, ...content }, id, seen()),
      remove: (place) => this.#call('ask', 'message.delete', { ...place, clientMsgId: BaseClient.newMessageId(this) }),
      ask: (type, fields) => this.#call('ask', type, fields, undefined, false, undefined, { seen: seen() }),
      read: async ({ chat, seq }) => {
        /** @type {{messages?: import('./protocol.js').Message[]}} */
        const { messages } = await this.#call('ask', 'history', { chat, around: seq, limit: 1 });
        return messages?.find((entry) => entry.seq === seq);
      },
      mayBeOwn: () => this.connection.server !== server,
    });
    return this.#conversions.during((seen) => writeStream(transport(seen), pieces, { ...options, clientMsgId }));
  }
  /** @param {string} chat @param {number} seq */
  async stopStream(chat, seq) {
    await this.#call('ask', 'stream.stop', { chat, seq });
  }

  // ---- files ----

  /**
   * @param {{chat?: string, to?: string}} where
   * @param {Blob | Uint8Array} file
   * @param {import('./index.js').UploadOptions} [options]
   */
  async upload(where, file, options = {}) {
    // A ban fails the upload. Otherwise it would finish after the ban, and the caller would then send its message.
    const control = new AbortController();
    const { signal } = control;
    /** @type {import('./index.js').ErrorData | undefined} React Native's signals have no `reason` to carry it. */
    let ban;
    const check = () => {
      ban ??= banOf(this.connection.error);
      if (ban || options.signal?.aborted) control.abort(options.signal?.reason);
    };
    const stop = this.on('connection', check);
    options.signal?.addEventListener('abort', check);
    check();
    const result = this.#conversions.during((seen) =>
      this.#attachments.upload(where, file, { ...options, signal }, async () => {
        await this.#started;
        return seen().length > 0 && unlessAborted(this.#callGuarded('awaitConversions', [where], seen()), signal);
      }),
    );
    try {
      return await unlessAborted(result, signal);
    } catch (error) {
      throw ban ? new ParleyError(ban) : error;
    } finally {
      stop();
      options.signal?.removeEventListener('abort', check);
    }
  }
  /** @param {string} chat @param {number} seq @param {string} ref */
  file(chat, seq, ref) {
    return this.#attachments.download({ chat, seq }, ref);
  }
  /** @param {string} chat @param {number} seq @param {string} ref */
  fileUrl(chat, seq, ref) {
    if (this.tenantRefusal) return Promise.reject(this.#notConnected());
    return this.#files.url(chat, seq, ref);
  }
}

checkArguments(BaseClient, SYNCHRONOUS, 'throw');
checkArguments(BaseClient, ASYNCHRONOUS, 'reject');

/**
 * Prevents an unhandled rejection, which would end the process, if the caller ignores the promise. The `refused` event
 * still reports the failure.
 * @template T
 * @param {Promise<T>} promise
 */
function markHandled(promise) {
  promise.catch(() => {});
  return promise;
}

const activityOfPage = () => (document.hidden ? 'away' : 'active');
