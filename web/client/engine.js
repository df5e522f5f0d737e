// The sync engine of one device: drives the session, persists incoming data and sends the user's changes. In a browser,
// one tab runs the engine and the Clients of all tabs call it.
//
// The engine queues each inbox entry from the session in #inbox. It stores the message and chat rows. Then delivery.js
// emits the messages, persists the cursor, and only then acknowledges the entry. For outgoing messages, see
// mutations.js. The engine's parts share one `Context`, which internal.d.ts describes. offline/engine.js adds optional
// parts to it, and the option `threads` adds one more.
import { Calls } from './calls.js';
import { Channels } from './channels/channels.js';
import { readsLog } from './channels/records.js';
import { ChatCache, newMe } from './chat_cache.js';
import { pageAbove, withoutCleared } from './cleared.js';
import { Confirmed } from './confirmed.js';
import { Conversions } from './conversions.js';
import { Delivery } from './delivery.js';
import { Details } from './details.js';
import { decryptResponse, hasPlaintext, NoCipher, removeOwnDevice, WITHHELD } from './encrypted.js';
import { ParleyError } from './errors.js';
import { withChanges } from './optimistic.js';
import { banOf, restrictionEnd } from './restrictions.js';
import { deadlineOf, ExpiryTimer } from './expiry.js';
import { History } from './history.js';
import { Hints } from './hints.js';
import { newMessageId } from './id.js';
import { ConnectionDriver } from './connection.js';
import { Listing } from './listing.js';
import { Messages } from './messages.js';
import { Session } from './session.js';
import { emitState, emptyState } from './state.js';
import { StreamReader, withFinalText } from './streams/reader.js';
import { identified, targetsOf } from './targets.js';
import { Tenant } from './tenant.js';
import { ALL_TRANSPORTS_TRIED } from './transport/fallback.js';
import { HAS_REGISTERED, Mutations } from './mutations.js';

/**
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {import('./internal.js').Guard} Guard
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./index.js').ErrorData} ErrorData
 */

const QUERY_TIMEOUT_MS = 30000; // timeout of a query
const LOCAL_MS = 5000; // How long a history request waits for the connection before it falls back to local data.
const LOGOUT_MS = 3000; // how long erase() waits for the server to remove the encryption device
const FLUSH_MS = 5000; // how long close() waits for pending mutations
// How long close() waits for a running listener. It is short because the listener may itself be waiting for close().
const LISTENER_MS = 500;
// Connection errors that may be specific to the transport, so switching between WebSocket and long polling may help.
// Any other error would recur with either transport.
const TRANSPORT_ERRORS = new Set(['closed', 'no_answer']);
const INBOX_BATCH = 256; // inbox entries persisted per write
const SKEW_MS = 1000; // a smaller change of the difference to the server's clock may be network delay, and is ignored
// While the storage refuses the token's tenant, only these calls work, and these events are withheld.
const CALLS_WITHOUT_DATA = /^(reconnect|screen|network|withdraw|erase|logout|finishLogout)$/;
const EVENTS_WITH_DATA = /^(chats|reset|changed|pending|me|threads)$/;

export class Engine {
  /** @type {import('./index.js').Connection} The state last reported to the application. */
  connection = { state: 'closed', live: false };
  #connection = this.connection; // the current state, which may not be reported yet
  #options;
  context;
  #device = '';
  #cache = new ChatCache();
  /** @type {((value: unknown) => void)[]} Calls of history() that wait until `me` has loaded. */
  #awaitingMe = [];
  #messages;
  #expiry;
  #listing;
  #history;
  #hints;
  #mutations;
  #channels;
  #streams;
  #tenant;
  #isHidden; // the Clients have been given an empty state, because of a refused tenant
  /** @type {ConnectionDriver | null} */
  #driver = null;
  /** @type {Frame[]} */
  #inbox = [];
  #isDraining = false;
  #calls;
  #delivery;
  #confirmed;
  /** @type {import('./internal.js').Observer[]} */
  #observers;
  #isClosed = false;
  #isBroken = false;
  #isErased = false;
  // Consecutive failed connection attempts. Once this reaches ALL_TRANSPORTS_TRIED, the server counts as unreachable.
  #failures = 0;
  #rivals = 0; // engines of other tabs that may still log in once before they detect this one
  #cancelWait = () => {}; // Call this to make finish() stop waiting for pending mutations.

  /** @param {import('./internal.js').EngineOptions} options */
  constructor(options) {
    this.#options = options;
    this.#expiry = new ExpiryTimer(options.clock, () => this.#expire().catch((error) => this.#break(error)));
    this.#messages = new Messages(options.rows, this.#cache, options.user, options.keep, (ms) =>
      this.#expiry.schedule(ms),
    );
    const context = /** @type {import('./internal.js').Context} */ (this.#services());
    this.context = context;
    this.#messages.onChanged = context.emitChanged;
    this.#tenant = new Tenant(context, () => this.#tenantChanged());
    this.#isHidden = Boolean(options.refusal);
    this.#calls = new Calls(context);
    this.#channels = new Channels(context);
    this.#delivery = new Delivery(context);
    this.#confirmed = new Confirmed(context);
    this.#hints = new Hints(context);
    this.#history = new History(context);
    this.#listing = new Listing(context);
    this.#mutations = new Mutations(context);
    this.#streams = new StreamReader(context);
    /** @type {import('./internal.js').Parts} */
    const parts = {
      calls: this.#calls,
      channels: this.#channels,
      confirmed: this.#confirmed,
      conversions: new Conversions(context),
      hints: this.#hints,
      history: this.#history,
      listing: this.#listing,
      mutations: this.#mutations,
      tenant: this.#tenant,
    };
    const optional = options.parts?.(/** @type {any} */ (context), this) ?? {};
    Object.assign(context, parts, optional);
    this.#observers = [
      this.#tenant,
      this.#confirmed,
      parts.conversions,
      new Details(context),
      ...Object.values(optional),
    ];
  }

  /** @returns {import('./internal.js').Services} */
  #services() {
    return {
      ...this.#options,
      threads: undefined,
      emit: this.#emit.bind(this),
      cache: this.#cache,
      messages: this.#messages,
      expiry: this.#expiry,
      newMessageId: () => newMessageId(this.#expiry.now, this.#options.randomBytes),
      cipher: new NoCipher(this.#cache, this.ask.bind(this), this.#isCurrent.bind(this)),
      isOnline: this.#isOnline.bind(this),
      sendMode: this.#sendMode.bind(this),
      isCurrent: this.#isCurrent.bind(this),
      era: () => this.#delivery.cursor?.era,
      updateSession: this.#updateSession.bind(this),
      ask: this.ask.bind(this),
      query: this.query.bind(this),
      fetchPage: this.#fetchPage.bind(this),
      find: (chat, seq) => this.find(chat, seq, true),
      refetch: this.#refetch.bind(this),
      resumeChat: this.#resumeChat.bind(this),
      persist: this.#persist.bind(this),
      persistOrRepeat: this.#persistOrRepeat.bind(this),
      storeEntries: this.#storeEntries.bind(this),
      failed: this.#break.bind(this),
      show: this.#emitUpdates.bind(this),
      emitChanged: this.#emitChanged.bind(this),
    };
  }

  /** Loads the persisted state and starts connecting. */
  async start() {
    const { rows, clock, newId, encryption, threads, idle } = this.#options;
    for (const part of this.#observers) await part.load?.();
    const [device = newId(), attempt, cursor = null, me = newMe(), failedAt = '', skewMs = 0] = await rows.get(
      ['device', 'attempt', 'cursor', 'me', 'failed', 'skew'].map((key) => `k/${key}`),
    );
    await rows.write({ put: [['k/device', device]] });
    this.#device = device;
    this.#delivery.load(cursor, failedAt);
    this.#cache.load(await rows.range('c/', 'c0'), me, await rows.range('e/chat/', 'e/chat0'));
    this.#expiry.skewMs = skewMs;
    this.#endRestrictions();
    await this.#messages.expire(this.#expiry.now);
    await this.#listing.load();
    await this.#dropCleared(this.#cache.ids);
    this.#mutations.load(await rows.range('o/', 'o0'));
    if (encryption) this.context.cipher = await encryption.attach(this.context, device);
    if (threads) {
      this.context.threads = await threads(this.context);
      this.#observers.push(this.context.threads);
    }
    const session = new Session({ ...this.#options, device, wall: clock.wall, attempt, cursor, tenant: this.#tenant });
    const token = this.#tenant.fetchToken.bind(this.#tenant);
    this.#driver = new ConnectionDriver(session, { ...this.#options, token, act: (action) => this.#act(action) });
    this.#updateSession((session, now) => session.connect(now));
    if (idle) this.#messages.index.start(idle, clock);
  }

  /** Runs a method for a Client. @param {string} method @param {any[]} args */
  async call(method, args) {
    this.#checkTenant(method);
    try {
      return await /** @type {any} */ (method in this ? this : this.context.methods)[method](...args);
    } catch (error) {
      this.context.pages?.readFailed(error);
      throw error;
    } finally {
      this.#checkTenant(method); // the token may have arrived meanwhile
    }
  }

  /** @param {string} method */
  #checkTenant(method) {
    const { refusal } = this.#tenant;
    if (refusal && !CALLS_WITHOUT_DATA.test(method)) throw new ParleyError(refusal);
  }

  // Hides the stored data from the Clients, or shows it again.
  #tenantChanged() {
    const { emit } = this.#options;
    if (this.#isClosed) return;
    emit('tenant', this.#tenant.state);
    if (this.#isHidden === Boolean(this.#tenant.refusal)) return;
    this.#isHidden = !this.#isHidden;
    emitState(emit, this.snapshot());
  }

  /** Without storage, only the application can remember that the server may have a message. It needs `online` for that. */
  #sendMode() {
    const mode = this.#driver?.session.sendMode ?? 'none';
    return mode === 'early' && this.#options.storageError ? 'none' : mode;
  }

  #isOnline() {
    return this.#driver?.session.online ?? false;
  }

  /** @param {string} [id] */
  #isCurrent(id) {
    if (!this.#connection.live || this.#inbox.length > 0) return false;
    if (!id) return this.#listing.isComplete && !this.#isDraining;
    const chat = this.#cache.get(id);
    return chat !== undefined && chat.memberCount > 0 && !chat.unavailable && !chat.outdated;
  }

  async #expire() {
    const changed = await this.#messages.expire(this.#expiry.now);
    if (this.#isClosed) return;
    this.#endRestrictions();
    this.#channels.chatsChanged();
    this.#emitUpdates();
    this.#emitChanged(changed);
  }

  // The server sends nothing when a mute or ban reaches its end time.
  #endRestrictions() {
    for (const id of this.#cache.ids) {
      const end = restrictionEnd(this.#cache.get(id));
      if (end <= this.#expiry.now) this.#cache.edit(id).restriction = undefined;
      else this.#expiry.schedule(end);
    }
  }

  /**
   * Returns the state that a new tab needs to start.
   * @returns {import('./internal.js').Snapshot}
   */
  snapshot() {
    const { items, pending } = this.#mutations;
    const chats = this.#cache.ids.flatMap((id) => this.#cache.show(id, items) ?? []);
    return {
      connection: this.connection,
      chats: this.#show('chats', chats),
      pending: this.#show('pending', pending),
      me: this.#cache.me(items),
      presence: [...this.#hints.presence.values()],
      encryption: this.context.cipher.status,
      threads: this.context.threads?.list,
      skewMs: this.#expiry.skewMs,
      tenant: this.#tenant.state,
      ...(this.#tenant.refusal && emptyState()),
    };
  }

  /** Takes over the work that a former leader tab could not store. @param {import('./storage/work.js').Changes[]} work */
  inherit(work) {
    this.#options.inherit?.(work);
  }

  /** Prepares for close(): waits until the running listener has finished and pending mutations have a response. */
  async finish() {
    this.#delivery.isEnding = true;
    const end = this.#options.clock.now() + FLUSH_MS;
    await this.#flush(end);
    if (!this.#delivery.listening) return;
    await this.#within(LISTENER_MS, this.#delivery.listening);
    await this.#flush(end);
  }

  /** @param {number} ms @param {Promise<unknown>} promise */
  async #within(ms, promise) {
    const { clock } = this.#options;
    /** @type {unknown} */
    let timer;
    await Promise.race([
      promise,
      new Promise((done) => {
        this.#cancelWait = () => done(undefined);
        timer = clock.set(this.#cancelWait, ms);
      }),
    ]);
    clock.clear(timer);
    // Wait one timer tick, so that code awaiting the last responses runs before the client closes.
    await new Promise((done) => clock.set(() => done(undefined), 0));
  }

  /**
   * Waits for the responses to pending mutations, unless the server is unreachable.
   * @param {number} end The deadline.
   */
  async #flush(end) {
    const phase = this.#driver?.session.phase ?? 'closed';
    // A program that only reads local data may never supply a token. So while the session is waiting for a token,
    // keep waiting only if a caller awaits the result of a mutation.
    const isWanted = phase !== 'token' || this.#mutations.isAwaited;
    if (phase === 'closed' || this.#failures >= ALL_TRANSPORTS_TRIED || !isWanted || this.#mutations.isSettled) return;
    this.#updateSession((session, now) => session.hurry(now));
    await this.#within(Math.max(0, end - this.#options.clock.now()), this.#mutations.settled());
  }

  /**
   * Stops the engine, so that another one can take over. Unsent mutations stay in storage.
   * @param {boolean} [keepsStorage] True if the same Client starts the next engine.
   */
  async close(keepsStorage = false) {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#driver?.close();
    this.#mutations.close();
    this.#listing.close();
    this.#messages.index.close();
    this.#expiry.close();
    this.#channels.close();
    this.context.cipher.close?.();
    this.#streams.clear();
    this.#delivery.close();
    for (const part of this.#observers) part.close?.();
    this.#calls.close();
    if (!keepsStorage) await this.#options.rows.close();
  }

  // ---- the session ----

  /** @param {import('./internal.js').SessionUpdate} what */
  #updateSession(what) {
    this.#driver?.update(what);
  }
  /** Runs the session's timers. Visible tabs also call this, because browsers throttle timers in hidden tabs. */
  tick() {
    this.#driver?.tick();
  }

  /** @param {import('./internal.js').Action} action */
  #act(action) {
    if (action.do === 'welcome' || action.do === 'inbox') this.context.cipher.received?.(action.frame);
    switch (action.do) {
      case 'attempt':
        this.#persist({
          put: [['k/attempt', action.attempt], ...(this.context.threads?.attempted(action.attempt) ?? [])],
        });
        return this.#mutations.send();
      case 'connection':
        return this.#connected(action.state, action.error, action.waitMs);
      case 'welcome':
        return this.#welcome(action.frame);
      case 'inbox':
        this.#inbox.push(action.frame);
        return void this.#drainInbox();
      case 'hint':
        if (action.frame.type === 'posts') return this.#channels.applyPosts(/** @type {any} */ (action.frame));
        if (action.frame.type === 'stream.piece') return this.#streams.take(/** @type {any} */ (action.frame));
        return this.#hints.take(action.frame);
      case 'delayed':
        this.#calls.delayed(action.key, action.frame);
        return this.#mutations.delayed(action.key, action.frame);
      case 'answer':
        return this.#calls.answer(action.key, action.frame);
    }
  }

  /**
   * Detects whether another tab has started its own engine while this tab was frozen. After such a takeover every write
   * fails, so this attempts an empty write.
   */
  check() {
    return this.#persist({});
  }

  /** Records that another tab's engine may be running too. If its login replaces this session, this one reconnects. */
  expectRival() {
    this.#rivals++;
  }

  /** @param {import('./index.js').ConnectionState} state @param {ErrorData} [error] @param {number} [waitMs] */
  async #connected(state, error, waitMs = 0) {
    if (error?.name === 'replaced') {
      await this.check();
      // Another session with the same device ID has replaced this one. If its tab has taken over, check() has just
      // stopped this engine, and there is nothing to report. If its tab is outdated, that engine stops by itself.
      // Otherwise another program is using a copy of this device's storage, and the error is reported below.
      if (this.#isBroken) return;
      if (this.#rivals > 0) {
        this.#rivals--;
        return this.#updateSession((session, now) => session.connect(now));
      }
      // Without a working storage, check() cannot detect the other tab.
      if (this.#options.storageError && !this.#options.isProgram) return this.#break(new ParleyError(error));
    }
    if (state !== 'online') this.#resumeAwaitingMe();
    if (state !== 'online') this.#hints.lost();
    if (state !== 'online') this.#channels.lost();
    if (state === 'online') this.#failures = 0;
    if (state === 'offline')
      this.#failures = !error || TRANSPORT_ERRORS.has(error.name) ? this.#failures + 1 : ALL_TRANSPORTS_TRIED;
    if (state === 'closed' || this.#failures >= ALL_TRANSPORTS_TRIED) this.#cancelWait();
    const { storageError } = this.#options;
    if (state === 'connecting') error ??= banOf(this.#connection.error); // a retry does not end a ban
    this.#connection = {
      state,
      live: false,
      ...(state === 'online' && { device: this.#device }),
      ...(error && { error }),
      ...(storageError && { storageError }),
      ...(state === 'offline' && { retryAtMs: this.#options.clock.wall() + waitMs }),
    };
    // `online` is reported later, together with the data from the `welcome` frame.
    if (state !== 'online') this.#emitConnection();
    this.#mutations.setBan(banOf(error));
    this.#rejectIfClosed();
  }

  #resumeAwaitingMe() {
    for (const resume of this.#awaitingMe.splice(0)) resume(undefined);
  }

  // Rejects the promises of pending mutations after a fatal disconnect, because a Node program would otherwise wait for
  // them forever. The rejection is deferred, so that a `connection` listener can prevent it by calling connect().
  #rejectIfClosed() {
    const reason = () => (this.#connection.state === 'closed' ? this.#connection.error : undefined);
    if (!this.#options.isProgram || !reason()) return;
    this.#options.clock.set(async () => {
      await this.#persist({}); // persist recent mutations before the program exits
      const error = reason();
      if (error) this.#mutations.abandon(error);
      if (error) this.context.cipher.abandon?.(error);
    }, 0);
  }

  // Reports the connection state to the application. On the first login, `online` is held back until the chat list has
  // been emitted.
  #emitConnection() {
    if (this.#connection.state === 'online' && !this.#delivery.cursor) return;
    this.connection = this.#connection;
    if (this.#isErased || this.#isClosed) return;
    for (const part of this.#observers) part.connected?.(this.connection);
    this.#emit('connection', this.connection);
    this.#updateObservers(this.#cache.ids);
  }

  /** @param {Frame} frame */
  #welcome({ type: _, id: __, ...server }) {
    if (Math.abs(server.serverTimeMs - this.#expiry.now) > SKEW_MS) {
      this.#expiry.skewMs = server.serverTimeMs - this.#options.clock.wall();
      this.#persist({ put: [['k/skew', this.#expiry.skewMs]] });
      this.#emit('skew', this.#expiry.skewMs);
    }
    this.#connection = { ...this.#connection, server: /** @type {any} */ (server) };
    this.context.threads?.welcomed();
    this.#emitConnection();
    this.#channels.begin();
    this.#hints.begin();
    this.#mutations.send();
    this.#listing.complete();
  }

  /**
   * Writes to storage. A failure stops this engine, and the next one runs in memory (storage/keeper.js).
   * @param {import('./internal.js').Batch} batch
   */
  async #persist(batch) {
    try {
      await this.#options.rows.write(batch);
    } catch (error) {
      this.#break(error);
    }
  }
  /** @param {import('./internal.js').Batch} batch */
  async #persistOrRepeat(batch) {
    try {
      await this.#options.rows.write({ ...batch, isRepeated: true });
    } catch (error) {
      this.#break(error);
      throw new ParleyError({ name: 'closed', message: 'the client stopped before it had stored the change' });
    }
  }
  /** @param {unknown} error */
  #break(error) {
    if (this.#isClosed || this.#isErased || this.#isBroken) return;
    this.#isBroken = true;
    this.#options.broken(error instanceof Error ? error : new Error(String(error)));
  }

  // ---- the inbox ----

  async #drainInbox() {
    if (this.#isDraining) return;
    this.#isDraining = true;
    try {
      while (this.#inbox.length > 0 && !this.#isClosed && !this.#delivery.isStopped) await this.#applyNext();
    } catch (error) {
      this.#break(error);
    } finally {
      this.#isDraining = false;
    }
  }

  async #applyNext() {
    const { type, notice } = this.#inbox[0];
    if (type === 'message') {
      const end = this.#inbox.findIndex((frame) => frame.type !== 'message' || !frame.notice !== !notice);
      const n = Math.min(end < 0 ? this.#inbox.length : end, INBOX_BATCH);
      return this.#applyEntries(this.#inbox.splice(0, n).map(({ type: _, ...entry }) => /** @type {any} */ (entry)));
    }
    const frame = /** @type {Frame} */ (this.#inbox.shift());
    if (type === 'resync') return this.#resync(await decryptResponse(this.context.cipher, this.#cache, frame));
    if (type === 'state') return this.#applyState(frame);
    this.#connection = { ...this.#connection, live: this.#connection.state === 'online' };
    this.#streams.focused(this.#hints.open);
    this.#emitConnection();
  }

  /** @param {Message[]} entries Either channel notices, or chat entries and thread notices. */
  async #applyEntries(entries) {
    if (entries[0].notice) {
      await this.#channels.applyNotices(entries);
      return void (await this.#delivery.emit(entries));
    }
    await this.context.threads?.applyNotices(entries);
    const plain = await this.context.cipher.decrypt(entries);
    if (!this.#isClosed) await this.#storeEntries(plain, (stored) => this.#delivery.emit(stored));
  }

  /**
   * Stores entries from the inbox or from a channel's log, and reports what they changed.
   * @param {Message[]} entries
   * @param {(entries: Message[]) => boolean | Promise<boolean>} emitMessages Emits the `message` events, and returns
   *   false if the engine stopped first. It must follow the `pending` event with no `await` in between. Otherwise a UI
   *   would briefly show a sent message neither as pending nor in the chat.
   */
  async #storeEntries(entries, emitMessages) {
    const own = entries.filter(({ sender }) => sender === this.#options.user);
    for (const entry of own) this.#mutations.arriving(entry);
    for (const { chat, kind } of entries) if (kind && kind !== 'text') this.#cache.revise(chat);
    const { changed, stale, gaps } = await this.#messages.applyEntries(entries.filter(({ seq }) => seq));
    if (this.#isClosed) return;
    this.#confirmed.dropReported();
    for (const entry of own) this.#mutations.arrived(entry);
    for (const { chat, kind } of entries) if (kind === 'rules' || kind === 'role') this.#mutations.rulesChanged(chat);
    this.#emitUpdates();
    // A change must follow its `message` event, which would otherwise bring back the old content.
    const isNew = (/** @type {Message} */ { chat, seq }) =>
      entries.some((entry) => entry.seq === seq && entry.chat === chat);
    this.#emitChanged(changed.filter((message) => !isNew(message)));
    this.#emitOutdated(entries, changed);
    if (entries.some(({ chat }) => this.#cache.get(chat)?.outdated)) this.#listing.complete();
    this.#channels.entriesApplied(entries);
    if (!(await emitMessages(withFinalText(entries, changed)))) return;
    this.#emitChanged(changed.filter(isNew));
    this.#streams.delivered(entries);
    for (const chat of gaps) this.#emit('gap', { chat });
    // The user's vote from another device can overtake a channel's poll, which then arrives without `mine`.
    const voted = entries.filter(({ chat, seq }) => this.#cache.get(chat)?.own.votedSeqs?.includes(seq));
    this.#refetchStale([...stale, ...voted]);
  }

  /**
   * The device builds an encrypted reply's quote from the stored message, so that one must be current first.
   * @param {Iterable<import('./protocol.js').MessageAt>} places Each message precedes its replies.
   */
  async #refetchStale(places) {
    for (const place of places) {
      const refetching = this.#refetch(place);
      if (this.#cache.isEncrypted(place)) await refetching;
    }
  }

  /**
   * Reports the edits and deletions of messages that are not stored. This loop must stay outside #storeEntries: in an
   * async function, Babel adds an `await` to each iteration of a loop that contains a closure.
   * @param {Message[]} entries
   * @param {Message[]} changed
   */
  #emitOutdated(entries, changed) {
    for (const { chat, kind, refSeq: seq } of entries) {
      if (kind !== 'edited' && kind !== 'deleted') continue;
      if (seq && !changed.some((one) => one.chat === chat && one.seq === seq)) this.#emit('outdated', { chat, seq });
    }
  }

  /** @param {Frame} frame */
  async #applyState(frame) {
    for (const state of frame.chats ?? []) {
      this.#channels.refetchVotes(state);
      this.#cache.applyState(state, this.#options.clock.wall());
    }
    this.#cache.applyChanges(frame);
    if (!this.#cache.isMeLoading) this.#resumeAwaitingMe();
    if (frame.chats?.some((/** @type {Frame} */ state) => state.restriction || state.convertedMs)) {
      this.#endRestrictions();
      this.#channels.chatsChanged();
    }
    if (frame.chats?.some((/** @type {Frame} */ { hidden }) => hidden))
      this.#emitChanged(await this.#messages.applyHidden(frame.chats));
    const rows = this.#cache.takeDirtyRows();
    this.#emitUpdates();
    const isOutdated = frame.chats?.some((/** @type {Frame} */ { chat }) => this.#cache.get(chat)?.outdated);
    if (isOutdated || frame.blocked || frame.unblocked) this.#listing.complete();
    await this.#options.rows.write({ put: rows });
    await this.#delivery.moveCursor({ stateSeq: frame.stateSeq });
  }

  /** @param {Frame} frame */
  async #resync({ era, inboxSeq = 0, stateSeq, chats, hasMore, nextPageToken }) {
    if (this.#isClosed) return;
    this.#cache.clear(stateSeq);
    this.#streams.clear();
    this.context.threads?.resynced();
    this.#listing.restart({ chats, hasMore, nextPageToken });
    const cursor = { era, inboxSeq, stateSeq: 0 };
    this.#delivery.cursor = cursor;
    await this.#messages.clear([['k/cursor', cursor], ...this.#listing.rows]);
    this.context.prefetch?.connected();
    const { me, chats: listed } = this.snapshot();
    if (me.loading) this.#emit('me', me); // before a view can display the chats
    this.#emit('reset', listed);
    this.#mutations.reset();
    this.#emitUpdates();
    if (this.connection !== this.#connection) this.#emitConnection();
    this.#updateSession((session, now) => session.stored(cursor, now));
    this.#listing.complete();
  }

  /** @param {import('./internal.js').ChatRecord} chat A chat that has `rejoined`. */
  async #resumeChat({ id, last }) {
    await this.#messages.discardRejoined(id);
    this.#emit('gap', { chat: id });
    if (last) this.#refetch({ chat: id, seq: last.seq });
  }

  /**
   * Fetches the current version of a message. This is needed when an entry reports that the message's text or quote has
   * changed, but does not include the new text.
   * @param {import('./protocol.js').MessageAt} place
   */
  async #refetch({ chat, seq }) {
    try {
      const message = await this.#history.again(chat, seq);
      if (message) this.#emitChanged([message]);
      this.#emitUpdates();
    } catch {
      return; // Keep the old text if the request fails, for example because the user has left the chat.
    }
  }

  /**
   * Applies the pieces of open streams, and the user's unconfirmed edits, deletions and reactions, to the messages.
   * @template {Message} M
   * @param {M[]} messages
   */
  #withOwn(messages) {
    return withChanges(messages, [...this.#confirmed.items, ...this.#mutations.items]).map((one) =>
      this.#streams.show(one),
    );
  }
  /** @param {Message[]} messages */
  #emitChanged(messages) {
    for (const message of this.#withOwn(messages)) this.#emit('changed', message);
  }

  /** Emits events for changed chats and settings. */
  #emitUpdates() {
    const { chats, me } = this.#cache.takeUpdates(this.#mutations.items);
    for (const chat of chats) this.#expiry.schedule(Math.min(deadlineOf(chat.last), restrictionEnd(chat)));
    this.#mutations.releaseSlowed();
    if (chats.length > 0) this.#streams.chatsChanged();
    if (me) this.#emit('me', me);
    if (chats.length > 0) this.#emit('chats', chats);
    const ids = chats.map(({ id }) => id);
    this.#dropCleared(ids).catch(this.context.failed);
    this.#updateObservers(ids);
  }

  /** @param {string[]} chats */
  #dropCleared(chats) {
    const due = chats.filter((id) => this.#cache.get(id)?.own.clearedSeq !== this.#cache.get(id)?.droppedSeq);
    return Promise.all(due.map((id) => this.#messages.dropCleared(id)));
  }

  /** @param {string[]} chats */
  #updateObservers(chats) {
    if (!this.#isClosed) for (const part of this.#observers) part.update?.(chats);
  }

  /** @type {import('./internal.js').Emit} */
  #emit(event, detail) {
    if (event === 'pending' && this.#isBroken) return; // it would look stored; the next engine reports it
    if (this.#tenant.refusal && EVENTS_WITH_DATA.test(event)) return;
    if (event !== 'message' && event !== 'changed') return this.#options.emit(event, this.#show(event, detail));
    const [message] = this.#uncleared([/** @type {Message} */ (detail)]);
    return message && this.#options.emit(event, this.#show(event, /** @type {any} */ (message)));
  }
  /** @param {Message[]} messages @returns {Message[]} */
  #uncleared(messages) {
    return messages.flatMap((message) => {
      const seq = this.#mutations.clearedSeq(message.chat);
      return message.seq > seq ? withoutCleared(message, seq) : [];
    });
  }
  /** @template T @param {string} event @param {T} detail @returns {T} */
  #show(event, detail) {
    return this.context.overlay?.show(event, detail) ?? detail;
  }

  // ---- mutations ----

  /** @param {string} type @param {Record<string, any>} fields @param {string} id @param {Guard} [guard] */
  write(type, fields, id, guard) {
    this.#rejectIfClosed();
    return this.#mutations.write(type, fields, id, [], guard);
  }
  /** @param {{chat?: string, to?: string}} where @param {Guard} guard */
  awaitConversions(where, guard) {
    this.#rejectIfClosed();
    return this.context.conversions.wait(where, guard);
  }
  /** The name under which other tabs make a call that has a `Guard`. */
  guarded = this.call;
  /** @param {string} id */
  cancel(id) {
    return this.context.changes?.cancel(id) ?? this.context.actions?.cancel(id) ?? this.#mutations.cancel(id);
  }

  // ---- queries ----

  /**
   * @param {string} type @param {Record<string, any>} fields @param {number} [ms] @param {boolean} [skipsCold]
   * @param {string} [id] For withdraw().
   * @param {Guard} [guard]
   * @returns {Promise<any>}
   */
  ask(type, fields, ms = QUERY_TIMEOUT_MS, skipsCold = false, id = undefined, guard = {}) {
    const { conversions } = this.context;
    const frame = { ...identified(fields, targetsOf(type, fields, this.#cache), [], this.context.era()), type };
    const send = () => this.#calls.ask(frame, ms, skipsCold, id);
    const isConverting = hasPlaintext(frame) && conversions.of(fields).length > 0;
    // A search then runs on the device. With `encryption`, such text is secret from the request on; see isSecret().
    if (isConverting && (type === 'search' || this.#options.encryption))
      return Promise.reject(new ParleyError(WITHHELD));
    if (isConverting || (hasPlaintext(frame) && guard.seen?.length)) {
      return conversions.waitAtMost(fields, guard, ms).then(() => this.ask(type, fields, ms, skipsCold, id));
    }
    const lookup = hasPlaintext(frame) && this.context.cipher.isSecret?.(type, fields);
    if (!lookup) return send();
    return this.#calls
      .unlessWithdrawn(lookup, id)
      .then((isSecret) => (isSecret ? Promise.reject(new ParleyError(WITHHELD)) : send()));
  }

  /** @param {string} id */
  withdraw(id) {
    this.#calls.withdraw(id);
  }

  /**
   * Like ask(), but decrypts the messages in the response.
   * @param {string} type @param {Record<string, any>} fields @param {number} [ms]
   */
  async query(type, fields, ms, skipsCold = false) {
    return decryptResponse(this.context.cipher, this.#cache, await this.ask(type, fields, ms, skipsCold), fields.chat);
  }

  /**
   * Returns a message from the device or the server, with the user's confirmed changes.
   * @param {string} chat @param {number} seq
   */
  async find(chat, seq, skipsCold = false) {
    const found = (await this.#messages.get([{ chat, seq }]))[0] ?? (await this.#history.again(chat, seq, skipsCold));
    return withChanges(found ? [found] : [], this.#confirmed.items).at(0);
  }

  /** @param {string} method @param {any[]} args */
  encryption(method, ...args) {
    this.#rejectIfClosed();
    return this.context.cipher.call(method, args);
  }

  /** @type {import('./internal.js').Services['fetchPage']} */
  #fetchPage(fields, skipsCold) {
    const phase = this.#driver?.session.phase;
    const ms = phase === 'online' ? QUERY_TIMEOUT_MS : phase === 'waiting' || phase === 'closed' ? 0 : LOCAL_MS;
    const { encrypted, head } = this.#cache.get(fields.chat) ?? {};
    const fetch = async () => ({ ...(await this.query('history', fields, ms, skipsCold)), head: encrypted && head });
    return this.context.pages?.whileReachable(fields, fetch) ?? fetch();
  }

  /** @param {string} chat @param {import('./internal.js').PageOptions} options */
  async history(chat, options) {
    await this.#channels.sync(chat);
    const page = await this.#pageAboveCleared(chat, options);
    if (this.#cache.isMeLoading && this.#connection.state === 'online')
      await new Promise((resume) => this.#awaitingMe.push(resume)); // a view needs the block list first
    // A former member gets no entry when the chat is converted to encryption. query() records the summary's flag.
    const { role, encrypted, channel } = this.#cache.get(chat) ?? {};
    if (page.from === 'server' && role === 'none' && !encrypted && !channel)
      await this.query('chat.get', { chat }, LOCAL_MS).catch(() => {});
    // Emit any chat changes, because storing the page may have updated the chat's last message.
    this.#emitUpdates();
    const shown = { ...page, messages: this.#withOwn(await this.#streams.refresh(page.messages)) };
    return this.context.pages?.show(chat, options, shown) ?? shown;
  }

  /** @param {string} chat @param {import('./internal.js').PageOptions} options */
  async #pageAboveCleared(chat, options) {
    const { before, around } = options;
    const isForward = options.after !== undefined && !before && !around;
    const after = isForward ? Math.max(options.after ?? 0, this.#mutations.clearedSeq(chat)) : undefined;
    const page = await ((options.main && this.context.threads) || this.#history).page(chat, { ...options, after });
    const clearedSeq = this.#mutations.clearedSeq(chat); // it may have risen meanwhile
    const end = before || (this.#cache.get(chat)?.last?.seq ?? 0) + 1;
    return clearedSeq ? pageAbove(page, clearedSeq, isForward ? undefined : end) : page;
  }

  /** @param {string} chat @param {number} after */
  storedReactions(chat, after) {
    return this.#messages.reactionEntries(chat, after);
  }

  /** @param {string} chat @param {number} seq */
  threadRoot(chat, seq) {
    return seq > this.#mutations.clearedSeq(chat) ? this.context.threads?.root(chat, seq) : undefined;
  }

  /** @param {string} words @param {import('./search.js').Options} [options] */
  async search(words, options) {
    const found = await this.#channels.searchCurrent(() => this.#messages.search(words, options));
    return this.#withOwn(this.#uncleared(found));
  }
  /** @param {string} words @param {string} chat @param {number} [before] */
  async searchOlder(words, chat, before) {
    await this.#channels.sync(chat);
    const skipped = await this.context.threads?.localMatches(words, chat, before);
    const older = await this.#history.search(words, chat, before, skipped);
    return { ...older, messages: this.#uncleared(older.messages) };
  }
  /** @param {string[]} chats */
  heads(chats) {
    return this.#channels.heads(chats);
  }
  /** @param {{chat?: string, invite?: string}} where */
  peek(where) {
    return this.#channels.peek(where);
  }

  // ---- what the tabs display ----

  /**
   * @param {string} tab
   * @param {import('./internal.js').Screen | null} screen Null if the tab was closed.
   */
  screen(tab, screen) {
    const before = this.#hints.open;
    this.#hints.screen(tab, screen);
    this.#streams.focused(this.#hints.open.filter((chat) => !before.includes(chat)));
    this.#channels.setOpen(this.#hints.open);
  }
  /**
   * Sends a typing indicator, unless the user's status is invisible or the user is a channel's subscriber.
   * @param {string} chat
   * @param {boolean} on
   */
  typing(chat, on) {
    if (on) this.context.cipher.typing?.(chat);
    const { show, untilMs = 0 } = this.#cache.me(this.#mutations.items).status;
    const isHidden = show === 'invisible' && (untilMs === 0 || untilMs > this.#options.clock.wall());
    this.#hints.typing(chat, on && !isHidden && !readsLog(this.#cache.get(chat)));
  }

  /**
   * Handles a change or the loss of the device's network.
   * @param {boolean} isOnline
   */
  network(isOnline) {
    this.#updateSession((session, now) => (isOnline ? session.networkChanged(now) : session.lost(now)));
  }

  /** Reconnects after the server or an invalid token closed the session. */
  reconnect() {
    this.#updateSession((session, now) => session.connect(now));
  }

  /**
   * A device that stayed in the key directory would receive keys, and take the place of one that is in use. A push
   * registration that stayed would show this user's notifications to the device's next user.
   * @param {boolean} keepsPush
   */
  async #logOut(keepsPush) {
    const [hasKeys, hasRegistered] = await this.#options.rows.get(['e/device', HAS_REGISTERED]).catch(() => []);
    const endsPush = hasRegistered && !keepsPush;
    if (!(hasKeys || endsPush) || this.#isClosed || this.#driver?.session.phase === 'closed') return;
    this.#delivery.close();
    this.#mutations.close();
    this.context.cipher.close?.();
    this.#updateSession((session, now) => session.hurry(now));
    const { ask } = this.context;
    const removals = [hasKeys && removeOwnDevice(ask, this.#device), endsPush && ask('device.push', {})];
    await this.#within(LOGOUT_MS, Promise.allSettled(removals));
  }

  /**
   * Deletes all local data and closes the client in every tab. The tabs are notified only after the data is gone, so a
   * page can safely close or reload as soon as it is notified.
   * @param {(session: Session) => Promise<void>} [startLogout] The offline client's logout, which erases the rows and
   *   removes the push registration itself.
   */
  async erase(startLogout) {
    this.#isErased = true;
    await this.#logOut(Boolean(startLogout));
    await this.close();
    await this.context.cipher.erase?.();
    if (startLogout) await startLogout(/** @type {ConnectionDriver} */ (this.#driver).session);
    else await this.#options.rows.erase();
    this.#emit('erased', undefined);
  }
}
