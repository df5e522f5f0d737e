// Sends the user's changes (mutations) reliably, from the API call to the final result. Owned by engine.js.
//
//    write() -> outbox row -> session -> response or inbox entry, whichever arrives first
import { backoff } from './backoff.js';
import { changedOf } from './changed_fields.js';
import { coverEnd, newestSeq } from './cleared.js';
import { lengthOf } from './codec.js';
import { fromStored, NOT_CONVERTED } from './conversions.js';
import { isChange } from './optimistic.js';
import { isOffline, ParleyError } from './errors.js';
import { padded } from './messages.js';
import { endsChat, identityOf, Outbox } from './outbox.js';
import { WITH_CLIENT_MSG_ID } from './request_traits.js';
import { slowInterval } from './restrictions.js';
import { identified, targetsOf } from './targets.js';

/**
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./index.js').ErrorData} ErrorData
 * @typedef {import('./internal.js').Promised} Promised
 */

const OUTBOX_MAX = 10000; // maximum pending mutations
const REFUSED_MAX = 1000; // rejected messages kept for the user to correct; the oldest are dropped
const TEXT_MAX = 100000; // code points
const DRAFT_MAX = 4000;
// Outbox size above which `pending` events are throttled, because each event carries the whole outbox.
const THROTTLE_ABOVE = 100;
const THROTTLE_MS = 100; // interval between throttled `pending` events
// If loading a message's mentions for an edit fails because the client is offline, retry after this delay.
const LOOKUP_RETRY_MS = 1000;
// After a resync, a confirmed message waits in the outbox at most this long for its inbox entry.
const RESYNC_WAIT_MS = 10000;
// close() waits for a mutation that is due for a retry only if the retry delay is shorter than this.
const SOON_MS = 5000;
// Reasons why an item cannot be encrypted yet. The first kind ends by itself, and the second needs a user's action.
const KEYS_CHANGING = /^(stale_keys|stale_device|waiting|crashed|closed|replaced)$/;
const KEYS_MISSING = /^(locked|no_keys|identity_changed)$/;
const HOLD_BASE_MS = 20;
/** The key of a row that exists if this device may have a push registration. */
export const HAS_REGISTERED = 'k/registered';

/**
 * @param {OutboxItem} item
 * @param {OutboxItem} [value] Omit it to delete the row.
 * @returns {import('./internal.js').Put}
 */
export const rowOf = ({ n }, value) => [`o/${padded(n)}`, value];

/** @param {ErrorData} error @returns {ErrorData} */
const errorData = ({ name, message = name, code = 0, restriction }) => ({
  name,
  message: message.replace('Convert it with chat.rules', 'Convert it with encryptChat()'),
  code,
  ...(restriction && { restriction }),
});

export class Mutations {
  #context;
  outbox;
  /** @type {Map<string, {promise: Promise<any>} & Promised>} The callers' promises, by item identity. */
  #results = new Map();
  /** @type {Map<number, OutboxItem>} Request key -> outbox item. */
  #sending = new Map();
  /** @type {Map<string, ErrorData>} Item identity -> the temporary error that delays it. */
  #delays = new Map();
  /** @type {Map<number, number>} Request key -> the slow mode interval that applied when the request was last sent. */
  #intervals = new Map();
  /** @type {Set<string>} The chat and seq of the user's own entries that are being stored. */
  #arriving = new Set();
  /** @type {Map<OutboxItem, () => void>} Items that wait for keys -> the function that ends the current pause. */
  #held = new Map();
  /** @type {WeakSet<OutboxItem>} Items that lack keys, or whose encryption has taken too long. */
  #stalled = new WeakSet();
  /** @type {Map<OutboxItem, (() => void)[]>} Follower -> the cancel() calls that wait for its response. */
  #cancelling = new Map();
  /** @type {Set<OutboxItem>} The items that are not in the outbox yet. */
  #storing = new Set();
  /** @type {Promise<unknown> | undefined} Set while an item waits for the lookup of stored messages. */
  #identifying;
  #areFollowersPaused = false;
  #lastItem = 0;
  #lastLoaded = 0;
  /** @type {{upTo: number, error: ErrorData} | undefined} Set by rejectNew(). */
  #foreign;
  /** @type {ErrorData | undefined} */
  #ban;
  #isSendScheduled = false;
  /** @type {unknown} The timer of a throttled `pending` event. */
  #throttleTimer;
  /** @type {unknown} The timer that ends the wait for confirmed messages after a resync. */
  #resyncTimer;
  #whenSettled = () => {};
  #isClosed = false;

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
    this.outbox = new Outbox((user) => context.cache.directWith(user));
  }

  /** @param {OutboxItem[]} items The items read from storage. */
  load(items) {
    const { conversions } = this.#context;
    const loaded = items.map(fromStored);
    const marked = conversions.loaded(loaded);
    // In release 1.5.0, only the gate stored `tried`, so the server may have any message that nothing holds back.
    for (const item of loaded) if (this.#tracksTried(item)) item.tried ??= !conversions.mustWait(item);
    this.outbox.load(loaded);
    if (marked.length > 0) this.#context.persist({ put: marked.map((item) => rowOf(item, item)) });
    this.#lastItem = this.#lastLoaded = items.at(-1)?.n ?? 0;
    this.#trimRejected();
  }
  get items() {
    return this.outbox.items;
  }
  /** The outbox items as the application sees them. */
  get pending() {
    /** @type {Map<string, ErrorData>} A message that queues behind one without keys waits for the same reason. */
    const missing = new Map();
    return this.items.map(({ n, count, order, behind, isLocal, clearEra, tried, ...item }) => {
      const { chat, to } = item.fields;
      const where = chat ?? this.#context.cache.directWith(to) ?? to;
      const isQueued = item.type === 'send' && !item.error && !item.sent;
      const delay = this.#delays.get(identityOf(item)) ?? (isQueued ? missing.get(where) : undefined);
      if (delay && KEYS_MISSING.test(delay.name)) missing.set(where, delay);
      return { ...item, ...(delay && { delay }) };
    });
  }

  /** Returns the seq up to which a chat is cleared, with the queued requests. @param {string} chat */
  clearedSeq(chat) {
    const queued = this.outbox.clears.filter(({ fields }) => fields.chat === chat).map(({ fields }) => fields.seq);
    return Math.max(this.#context.cache.get(chat)?.own.clearedSeq ?? 0, ...queued);
  }

  /** True if a caller is waiting for a result. */
  get isAwaited() {
    return this.#results.size > 0;
  }
  /**
   * True if every mutation has a final result, including mutations stored by an earlier run of the client. Mutations
   * with a retry delay of SOON_MS or more are ignored.
   */
  get isSettled() {
    const isSoon = (/** @type {string} */ identity) => (this.#delays.get(identity)?.afterMs ?? 0) < SOON_MS;
    for (const identity of this.#results.keys()) if (isSoon(identity)) return false;
    return !this.items.some((item) => !item.sent && !item.error && isSoon(identityOf(item)));
  }
  /** @returns {Promise<void>} */
  settled() {
    return new Promise((done) => {
      this.#whenSettled = done;
      if (this.isSettled) done();
    });
  }

  /** Rejects all promises. Unsent mutations stay in storage. */
  close() {
    this.#isClosed = true;
    this.resume();
    this.#context.clock.clear(this.#resyncTimer);
    if (this.#throttleTimer) this.#emitPending();
    this.abandon({ name: 'closed', message: 'the client was closed before the server confirmed the request', code: 0 });
  }
  /**
   * Rejects all promises with this error. The mutations stay in the outbox.
   * @param {ErrorData} error
   */
  abandon(error) {
    for (const { fail } of this.#results.values()) fail(new ParleyError(error));
    this.#results.clear();
    this.#context.conversions.abandon(error);
  }

  /**
   * Persists a mutation, then sends it until the server returns a final response.
   * @param {string} type
   * @param {Record<string, any>} fields
   * @param {string} id The idempotency key: repeated calls with the same ID and recipient are executed once.
   * @param {import('./internal.js').Put[]} [rows] Stored in the same write.
   * @param {import('./internal.js').Guard} [guard]
   * @returns {Promise<any>}
   */
  write(type, fields, id, rows = [], guard = {}) {
    const identity = identityOf({ id, fields });
    const known = this.#results.get(identity);
    if (known) return known.promise;
    const problem = this.validate(type, fields);
    if (problem) return Promise.reject(new ParleyError(problem));
    const item = this.outbox.find({ id, fields });
    if (item?.sent) return Promise.resolve(fields.stream ? { ...item.sent, dup: true } : item.sent);
    if (item?.error) return Promise.reject(new ParleyError(item.error));
    const result = this.#newResult(identity);
    const { hints, cache, background, updateSession, clock } = this.#context;
    hints.written(fields.chat ?? cache.directWith(fields.to));
    if (background) updateSession(() => background.shorten());
    if (!item) this.#put({ id, n: ++this.#lastItem, type, fields, atMs: clock.wall() }, rows, guard);
    return result;
  }

  /** Moves an unsent item to the end of the outbox. @param {OutboxItem} item @param {import('./internal.js').Guard} guard */
  requeue(item, guard) {
    this.outbox.remove(item);
    return this.#put({ ...item, n: ++this.#lastItem }, [rowOf(item)], guard);
  }

  /** @param {string} identity @returns {Promise<any>} */
  #newResult(identity) {
    const result = /** @type {{promise: Promise<any>} & Promised} */ ({});
    result.promise = new Promise((done, fail) => Object.assign(result, { done, fail }));
    // Avoid an unhandled rejection. A caller that ignores the promise learns of the failure from the `refused`
    // event.
    result.promise.catch(() => {});
    this.#results.set(identity, result);
    return result.promise;
  }

  /** @param {string} type @param {Record<string, any>} fields @returns {ErrorData | undefined} */
  validate(type, { body }) {
    if (this.#isClosed) return { name: 'closed', message: 'the client is closed', code: 0 };
    const limit = type === 'draft' ? DRAFT_MAX : TEXT_MAX;
    const length = typeof body === 'string' && body.length > limit ? lengthOf(body) : 0;
    if (length > limit)
      return { name: 'text_too_long', message: `the text has ${length} characters; the limit is ${limit}`, code: 104 };
    const isFull = this.items.length >= OUTBOX_MAX && this.items.filter(({ error }) => !error).length >= OUTBOX_MAX;
    if (isFull)
      return { name: 'outbox_full', message: `the outbox is full: ${OUTBOX_MAX} requests are pending`, code: 0 };
  }

  /** @param {OutboxItem} item @param {import('./internal.js').Put[]} given @param {import('./internal.js').Guard} guard */
  async #put(item, given, guard) {
    const { uploads, changes, conversions } = this.#context;
    const rows = [...given, ...(uploads?.added(item) ?? []), ...(changes?.replaceWith(item) ?? [])];
    rows.push(...conversions.added(item, guard));
    if (item.type === 'device.push' && item.fields.platform) rows.push([HAS_REGISTERED, true]);
    if (item.type === 'read.all') item.order = this.#context.cache.newestOrder;
    if (item.type === 'chat.clear' && !item.fields.seq) {
      const { cache, era, threads } = this.#context;
      item.clearEra = era();
      item.fields = { ...item.fields, seq: newestSeq(cache.get(item.fields.chat), this.items, threads?.list) };
    }
    const added = [item];
    this.#storing.add(item);
    const identifying = this.#splitBan(item, added) ?? this.#identify(item);
    if (identifying) await identifying;
    if (item.type === 'read' || item.type === 'chat.clear') item.count = await this.#countAt(item);
    const chat = item.type === 'read' ? this.#context.cache.get(item.fields.chat) : undefined;
    // For a channel, set `known` to the seq of the newest post that the client has loaded. The server then notifies the
    // client only of posts after that seq.
    if (chat?.channel) item.fields = { ...item.fields, known: Math.max(item.fields.seq, chat.last?.seq ?? 0) };
    if (this.#tracksTried(item)) item.tried = this.#context.isOnline() && this.#isUnhindered(item);
    await this.#context.persist({ put: [...rows, ...added.map((one) => rowOf(one, one))] });
    this.#storing.delete(item);
    const replaced = added.flatMap((one) => this.outbox.put(one));
    if (replaced.length > 0) await this.#context.persist({ put: replaced.map((one) => rowOf(one)) });
    for (const one of replaced) this.#settle(one, ({ done }) => done({ type: 'done' }));
    this.#touch(item);
    this.#scheduleSend();
  }

  /**
   * A ban is urgent, but must not delete the source of an earlier forward. Its deletion then becomes a second item,
   * which waits. Returns nothing if there is no such risk.
   * @param {OutboxItem} item @param {OutboxItem[]} added Receives the second item.
   */
  #splitBan(item, added) {
    const { deleteMessages, ...ban } = item.fields;
    if (item.type !== 'chat.ban' || !deleteMessages || ban.banId) return;
    const sources = [...this.items, ...this.#storing]
      .filter(({ fields, sent, error }) => fields.forward?.chat === ban.chat && !sent && !error)
      .map(({ fields }) => fields.forward);
    if (sources.length === 0) return;
    const fields = { ...item.fields, banId: item.id };
    const deletion = { ...item, id: this.#context.newMessageId(), n: ++this.#lastItem, fields };
    return this.#lookUp(sources, (stored) => {
      if (stored.filter(({ sender }) => sender !== ban.user).length === sources.length) return;
      item.fields = ban;
      added.push(deletion);
    });
  }

  /** Adds the IDs of the messages that the item names. @param {OutboxItem} item */
  #identify(item) {
    const { cache, era } = this.#context;
    const targets = targetsOf(item.type, item.fields, cache);
    if (targets.length === 0) return this.#identifying;
    const cursorEra = era(); // a resync may change it during the lookup
    const lasts = targets.map(({ chat }) => cache.get(chat)?.last);
    return this.#lookUp(targets, (stored) => {
      // A reply stands for its thread, but the server can follow only a root.
      const thread = item.type === 'thread.follow' && stored[0]?.thread;
      if (thread) item.fields = { ...item.fields, thread };
      item.fields = identified(item.fields, targets, thread ? [] : [...stored, ...lasts], cursorEra);
    });
  }

  /**
   * Reads stored messages for a new item. Later items wait too, so that the outbox keeps the order of calls.
   * @param {import('./protocol.js').MessageAt[]} targets @param {(stored: Message[]) => void} use
   */
  #lookUp(targets, use) {
    const lookups = Promise.all([this.#context.messages.get(targets).catch(() => []), this.#identifying]);
    const done = lookups.then(([stored]) => use(stored));
    this.#identifying = done;
    // This runs before the waiting items resume. They do so ahead of any new call.
    done.then(() => {
      if (this.#identifying === done) this.#identifying = undefined;
    });
    return done;
  }

  // Schedules a single `pending` event and a single send() for a burst of mutations. Both operations scan the entire
  // outbox, so running them per mutation would be slow.
  #scheduleSend() {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    queueMicrotask(() => {
      this.#isSendScheduled = false;
      this.notify();
      this.send();
    });
  }

  /**
   * Returns the `count` of the message that an item refers to: the number of messages in the chat up to and
   * including that message. Unread counts are derived from it.
   * @param {OutboxItem} item
   */
  async #countAt({ fields: { chat, seq } }) {
    const { cache, messages } = this.#context;
    const record = cache.get(chat);
    // For a channel's last cached post, use the post's own count. The channel's `count` may be higher, because the
    // server's notice of new posts raises `count` without delivering the posts.
    if (record?.channel && record.last && seq === record.last.seq) return record.last.count ?? 0;
    if (!record || seq >= (record.last?.seq ?? 0)) return record?.count ?? 0;
    return (await messages.get([{ chat, seq }]))[0]?.count ?? 0;
  }

  /** Rejects the items written since load(), also those that are still being stored. @param {ErrorData} error */
  rejectNew(error) {
    this.#foreign = { upTo: this.#lastItem, error };
    this.send();
  }

  /** Rejects messages and edits during a ban, so that its end does not post them. @param {ErrorData} [error] */
  setBan(error) {
    this.#ban = error;
    if (error) this.send();
  }

  /** Returns the error of an item that must not be sent. @param {OutboxItem} item */
  #objectionTo(item) {
    const { upTo = 0, error } = this.#foreign ?? {};
    const isText = item.type === 'send' || item.type === 'message.edit';
    if (this.#ban && isText && !item.error && !item.sent) return this.#ban;
    if (this.outbox.isBusy(item)) return;
    if (!item.error && item.n > this.#lastLoaded && item.n <= upTo) return error;
    return this.#context.conversions.mustFail(item) ? NOT_CONVERTED : undefined;
  }

  /** Sends the items that are ready. */
  send() {
    if (this.#isClosed) return;
    const { cache, cipher, conversions, sendMode } = this.#context;
    for (const item of this.items) {
      const error = this.#objectionTo(item);
      // A listener of an earlier rejection may have cancelled the item.
      if (!error || !this.items.includes(item)) continue;
      this.#stopRequest(item);
      this.#markRejected(item, error);
    }
    const mode = sendMode();
    if (mode === 'none') return;
    const mustWait = (/** @type {OutboxItem} */ item) =>
      (mode === 'early' && cache.isEncrypted(item.fields)) || conversions.mustWait(item) || cipher.mustWait?.(item);
    const waitsForKeys = (/** @type {OutboxItem} */ item) =>
      this.#stalled.has(item) && ![...this.#sending.values()].includes(item);
    for (const item of this.outbox.next(mustWait, waitsForKeys)) {
      coverEnd(item, cache.get(item.fields.chat));
      if (item.fields.keepMentions) this.#sendWithMentions(item);
      else this.#request(item);
    }
    this.#sendFollower();
  }

  #sendFollower() {
    if (this.#areFollowersPaused) return;
    const item = this.#context.sendMode() === 'pipelined' && this.outbox.nextFollower();
    if (item) this.#request(item);
  }

  /** @param {OutboxItem} item A follower that has to be sent again. */
  #putBack(item) {
    if (!this.#isWanted(item)) return;
    this.outbox.putBack(item);
    this.#pauseFollowers();
  }

  // Waits one timer tick, so that the application can react to a rejection by cancelling the messages behind it.
  #pauseFollowers() {
    if (this.#areFollowersPaused) return;
    this.#areFollowersPaused = true;
    this.#context.clock.set(() => {
      this.#areFollowersPaused = false;
      this.send();
    }, 0);
  }

  /**
   * Sends an item, encrypted if its chat requires that. Each attempt encrypts again, for the current devices.
   * @param {OutboxItem} item
   */
  async #request(item, attempt = 0) {
    const { persist, cache } = this.#context;
    const preparing = this.#tracksTried(item) && !item.tried ? this.#prepareFirst(item) : this.#prepare(item);
    if (!preparing) return this.#transmit(item, item.fields, attempt);
    const { fields, error } = await preparing.then(
      (fields) => ({ fields, error: undefined }),
      (error) => ({ fields: null, error }),
    );
    this.#held.delete(item);
    if (!this.#isWanted(item)) return void this.#delays.delete(identityOf(item));
    // The chat may have become encrypted meanwhile, or the connection may have changed.
    const mayFollow = fields && !fields.epoch && this.#context.sendMode() === 'pipelined';
    if (this.outbox.predecessorOf(item) && !mayFollow) return this.#putBack(item);
    if (error) return this.#notPrepared(item, error, attempt);
    if (this.#delays.delete(identityOf(item))) this.notify();
    if (fields) return this.#transmit(item, fields, attempt);
    this.#finish(item, { type: 'done' });
    persist({ put: cache.takeDirtyRows() });
  }

  /** The gate, if there is one, stores `tried` itself. @param {OutboxItem} item */
  #tracksTried(item) {
    return item.type === 'send' && !this.#context.gate;
  }

  /** Returns false if a message may have to wait for long, although the client is online. @param {OutboxItem} item */
  #isUnhindered(item) {
    return this.#delays.size === 0 && !item.behind && !this.#context.cache.isEncrypted(item.fields);
  }

  /**
   * Prepares a message that has never been transmitted, and stores that the server may have it from now on. The same
   * write covers the messages that will follow it.
   * @param {OutboxItem} item
   */
  async #prepareFirst(item) {
    const preparing = this.#prepare(item);
    const fields = preparing && (await preparing);
    if (!this.#isWanted(item)) return null;
    const { chat, to } = item.fields;
    const follows = (/** @type {OutboxItem} */ one) =>
      one.tried === false && !one.error && one.fields.chat === chat && one.fields.to === to && this.#isUnhindered(one);
    const marked = this.items.filter((one) => one === item || follows(one));
    for (const one of marked) one.tried = true;
    await this.#context.persist({ put: marked.map((one) => rowOf(one, one)) });
    if (preparing || !this.#isWanted(item)) return fields ?? null;
    return this.#prepare(item) ?? item.fields; // the chat may have become encrypted during the write
  }

  /** @param {OutboxItem} item @returns {ReturnType<import('./encryption/internal.js').Cipher['prepare']>} */
  #prepare(item) {
    const { cipher, conversions, persist, gate } = this.#context;
    if (item.isLocal) return Promise.resolve(null);
    // Followers do not pass the checks in send().
    if (conversions.mustWait(item)) return Promise.reject({ name: 'waiting' });
    if (conversions.mustFail(item)) return Promise.reject(NOT_CONVERTED);
    return (gate ?? cipher).prepare(item, async (fields) => {
      item.fields = fields;
      if (this.#isWanted(item)) await persist({ put: [rowOf(item, item)] });
    });
  }

  /** @param {OutboxItem} item */
  #isWanted(item) {
    return !this.#isClosed && this.outbox.isBusy(item);
  }

  /** @param {OutboxItem} item @param {ErrorData} error @param {number} attempt */
  #notPrepared(item, error, attempt) {
    this.#letOthersPass(item, error.chatLimit);
    if (isOffline(error) || KEYS_CHANGING.test(error.name)) return void this.#hold(item, attempt);
    const reported = this.#delays.get(identityOf(item))?.name;
    this.#delays.delete(identityOf(item));
    if (!KEYS_MISSING.test(error.name)) return this.#reject(item, errorData(error));
    this.#delays.set(identityOf(item), { ...errorData(error), afterMs: SOON_MS });
    this.#stalled.add(item);
    if (reported !== error.name) {
      this.#scheduleSend();
      this.#context.emit('held', errorData(error));
    }
    this.#hold(item, attempt);
  }

  /**
   * Prepares an item again after a pause. It can be cancelled meanwhile.
   * @param {OutboxItem} item
   * @param {number} attempt
   */
  async #hold(item, attempt) {
    const { clock } = this.#context;
    if (this.#stalled.has(item)) queueMicrotask(() => this.send());
    await new Promise((/** @type {import('./internal.js').Resolve} */ done) => {
      const timer = clock.set(done, backoff(attempt, HOLD_BASE_MS, SOON_MS));
      /** @type {any} */ (timer)?.unref?.();
      this.#held.set(item, done);
    });
    if (this.#isWanted(item)) return void this.#request(item, attempt + 1);
    this.#held.delete(item);
    this.#delays.delete(identityOf(item));
  }

  /** Lets other requests pass an item while it is being encrypted. @param {number} n The item's number. */
  stall(n) {
    const item = this.items.find((one) => one.n === n);
    if (!item) return;
    this.#stalled.add(item);
    this.send();
  }

  /** Ends the pause of all items that wait for keys. */
  resume() {
    for (const wake of this.#held.values()) wake();
  }

  /** @param {OutboxItem} item @param {Record<string, any>} fields @param {number} attempt */
  #transmit(item, fields, attempt) {
    const { calls, cipher, uploads, threads, clock } = this.#context;
    const id = WITH_CLIENT_MSG_ID.has(item.type) ? { clientMsgId: item.id } : {};
    const predecessor = this.outbox.predecessorOf(item);
    let key = 0;
    /** @type {import('./internal.js').OnResponse} */
    const answer = (frame) => {
      this.#endRequest(key, item);
      const hasText = item.type === 'send' || item.type === 'message.edit' || item.type === 'draft';
      const needsKeys = hasText && (cipher.recover?.(fields, frame.name) || uploads?.recover(fields, frame.name));
      const isTemporary = frame.type === 'error' && (frame.retry ?? 'no') !== 'no';
      const mayLackRoot = threads?.mayLackRoot(item, frame);
      if (predecessor && (needsKeys || mayLackRoot || isTemporary)) return this.#putBack(item);
      if (needsKeys || mayLackRoot) this.outbox.stopFollowers(item);
      if (needsKeys) this.#hold(item, attempt);
      else if (mayLackRoot) this.#redirect(item, frame, attempt);
      else this.#finish(item, frame);
    };
    const request = { ...fields, changed: changedOf(item.type, fields), type: item.type, ...id, predecessor };
    const ageMs = Math.max(0, clock.wall() - item.atMs);
    key = calls.request(request, { answer, attempts: this.outbox.attemptsOf(item), ageMs });
    // Record the request key only if the item is still in flight. The session may already have rejected it
    // synchronously.
    if (!this.outbox.isBusy(item)) return;
    this.#sending.set(key, item);
    this.#intervals.set(key, slowInterval(this.#context.cache.get(item.fields.chat)));
    if (item.type !== 'send' || fields.epoch || this.#intervals.get(key)) return;
    this.outbox.allowFollower(item);
    this.#sendFollower();
  }

  /**
   * Sends a reply again if its thread has another message to name, and otherwise rejects it.
   * @param {OutboxItem} item @param {Frame} rejection @param {number} attempt
   */
  async #redirect(item, rejection, attempt) {
    const { threads, persist } = this.#context;
    try {
      const replyTo = await threads?.substituteForRoot(item.fields);
      if (!this.#isWanted(item)) return;
      if (!replyTo) return this.#finish(item, rejection);
      item.fields = { ...item.fields, replyTo };
      await persist({ put: [rowOf(item, item)] });
      if (this.#isWanted(item)) this.#request(item, attempt);
    } catch (error) {
      if (this.#isWanted(item)) this.#notPrepared(item, /** @type {ErrorData} */ (error), attempt);
    }
  }

  /** @param {number} key @param {OutboxItem} item */
  #endRequest(key, item) {
    for (const resume of this.#cancelling.get(item) ?? []) resume();
    this.#cancelling.delete(item);
    this.#sending.delete(key);
    this.#intervals.delete(key);
    this.#delays.delete(identityOf(item));
  }

  /** Returns the key of an item's request, or 0. @param {OutboxItem} item */
  #keyOf(item) {
    return [...this.#sending].find(([, one]) => one === item)?.[0] ?? 0;
  }

  /** Keeps the session from sending an item again. @param {OutboxItem} item */
  #stopRequest(item) {
    const key = this.#keyOf(item);
    if (key) this.#context.calls.forget(key);
    this.#endRequest(key, item);
  }

  /**
   * Makes releaseSlowed() retry the chat's messages even if the cached interval is the same as before. The cache lags
   * behind the server, so it may never have shown the interval that delayed a message.
   * @param {string} chat
   */
  rulesChanged(chat) {
    for (const [key, { fields }] of this.#sending) if (fields.chat === chat) this.#intervals.delete(key);
  }

  /** Retries each message that waits for slow mode, if the chat's interval for this user has changed. */
  releaseSlowed() {
    if (this.#delays.size === 0) return;
    for (const [key, item] of this.#sending) {
      if (this.#delays.get(identityOf(item))?.chatLimit !== 'slow_mode') continue;
      const interval = slowInterval(this.#context.cache.get(item.fields.chat));
      if (interval === this.#intervals.get(key)) continue;
      this.#intervals.set(key, interval);
      this.#delays.delete(identityOf(item));
      queueMicrotask(() => this.#context.updateSession((session, now) => session.retryNow(key, now)));
    }
  }

  /**
   * Copies the edited message's current mentions into the edit request, and sends the request. Otherwise the server
   * would remove the mentions. The completed request is persisted first, so that a retry after a restart is identical.
   * @param {OutboxItem} item
   */
  async #sendWithMentions(item) {
    const { find, persist, clock } = this.#context;
    const { keepMentions: _, ...fields } = item.fields;
    try {
      const message = await find(fields.chat, fields.seq);
      item.fields = { ...fields, mentions: message?.mentions, mentionAll: message?.mentionAll };
    } catch (error) {
      if (!this.#isWanted(item)) return;
      if (!isOffline(error)) return this.#reject(item, errorData(/** @type {ErrorData} */ (error)));
      this.#letOthersPass(item, /** @type {ErrorData} */ (error).chatLimit);
      return void clock.set(() => this.#sendWithMentions(item), LOOKUP_RETRY_MS);
    }
    if (this.#isWanted(item)) await persist({ put: [rowOf(item, item)] });
    if (this.#isWanted(item)) this.#request(item);
  }

  /**
   * Records that the server has asked for a request to be retried later.
   * @param {number} key
   * @param {Frame} frame
   */
  delayed(key, { name, message = name, code = 0, afterMs = 0, chatLimit }) {
    const item = this.#sending.get(key);
    if (!item) return;
    this.outbox.stopFollowers(item);
    const last = this.#delays.get(identityOf(item));
    if (!last || last.name !== name || last.chatLimit !== chatLimit || (last.afterMs ?? 0) < afterMs) {
      this.#delays.set(identityOf(item), { name, message, code, afterMs, ...(chatLimit && { chatLimit }) });
      this.notify();
    }
    this.#letOthersPass(item, chatLimit);
  }

  /** @param {OutboxItem} item @param {string} [chatLimit] From the error that delays the item. */
  #letOthersPass(item, chatLimit) {
    const isPassable = item.type === 'send' ? chatLimit : chatLimit === 'cold_storage' && item.fields.seq;
    if (!isPassable) return;
    this.outbox.slow(item);
    this.#scheduleSend();
  }

  /**
   * Called while the inbox entry for one of the user's own messages is being stored. The entry reaches the cache before
   * it reaches the application, so this keeps the message in `pending` until arrived() is called.
   * @param {Message} entry
   */
  arriving({ chat, seq }) {
    this.#arriving.add(`${chat} ${seq}`);
  }

  /**
   * Completes a mutation when the inbox entry that it produced arrives, which can happen before the response.
   * @param {Message} entry
   */
  arrived(entry) {
    const { chat, seq, messageId, tsMs, clientMsgId } = entry;
    this.#arriving.delete(`${chat} ${seq}`);
    for (const item of this.outbox.confirmedBy(entry)) {
      this.#finish(item, { type: 'ack', chat, seq, messageId, tsMs, clientMsgId });
      this.outbox.remove(item);
      this.notify();
      this.send();
    }
  }

  /**
   * Handles a resync. A confirmed message leaves the outbox at once if the new chat list already covers its seq.
   * Other confirmed messages wait for their inbox entries, but for at most RESYNC_WAIT_MS. The limit is needed
   * because the resync may have skipped an entry, or a restore from backup may have lost it.
   */
  reset() {
    const { cache, clock } = this.#context;
    this.outbox.drop(this.items.filter(({ sent }) => sent && cache.has(sent.chat, sent.seq)));
    const waiting = this.items.filter(({ sent }) => sent);
    clock.clear(this.#resyncTimer);
    if (waiting.length > 0 && !this.#isClosed)
      this.#resyncTimer = clock.set(() => {
        this.outbox.drop(waiting);
        this.notify();
      }, RESYNC_WAIT_MS);
    this.notify();
  }

  /**
   * Handles the final response to an item.
   * @param {OutboxItem} given
   * @param {Frame} frame
   */
  #finish(given, frame) {
    const { cache, changes, confirmed, persist } = this.#context;
    const item = this.outbox.find(given);
    if (!item || item.sent || frame.name === 'closed') return;
    const { type, id: _, ...answer } = frame;
    if (type === 'error') return this.#reject(item, errorData(/** @type {any} */ (frame)));
    if (item.type === 'send') this.outbox.remember(item.id);
    const isArriving = this.#arriving.has(`${answer.chat} ${answer.seq}`);
    const isHere = item.type !== 'send' || (cache.has(answer.chat, answer.seq) && !isArriving);
    if (isHere) this.outbox.remove(item);
    // Otherwise the sent message stays in `pending` until its inbox entry arrives.
    else this.outbox.confirm(item, /** @type {any} */ (answer));
    const addsEntry = item.type !== 'message.react' || !cache.get(item.fields.chat)?.channel;
    if (item.type.startsWith('message.') && addsEntry && !cache.reflects(item.type, /** @type {any} */ (answer)))
      confirmed.items.push({ ...item, sent: /** @type {any} */ (answer) });
    // The request decides what is encrypted now, because a malicious response could name another chat, or none.
    const { encrypted, chat, kind, members } = item.fields;
    if (encrypted) cache.markEncrypted(chat, kind === 'direct' ? members?.[0] : undefined);
    if (answer.chat) cache.begin(answer.chat, item);
    cache.confirm(item, this.#context.clock.wall());
    // Leaving a direct chat creates no entry, so its response names one that may be the peer's.
    if (endsChat(item) && (item.type === 'chat.delete' || cache.get(chat)?.kind === 'group'))
      cache.edit(chat).endSeq = answer.seq;
    this.#context.threads?.confirmed(item);
    // Until its state update arrives, a confirmed draft or clear exists only in the chat's row. The next engine must
    // find it.
    const rows = this.#endRows({ ...item, sent: /** @type {any} */ (answer) }, changes?.confirmed(item));
    const isInChatRow = item.type === 'draft' || item.type === 'chat.clear' || endsChat(item);
    persist({ put: [...rows, ...(isInChatRow ? cache.takeDirtyRows() : cache.takeEncryptedRows())] });
    this.#context.channels.confirmed(item, answer);
    // A resync may have skipped the entry, and the chat list does not show that for a thread-only reply.
    if (answer.dup && item.fields.threadOnly) this.reset();
    this.#settle(item, ({ done }) => done(answer));
    // Mark the affected chats as changed. No `changed` event is emitted for the message, because the optimistic
    // update has already shown the result.
    cache.touch(item);
    this.notify();
    this.send();
  }

  /** @param {OutboxItem} item @param {import('./internal.js').Put[]} [rows] Those of offline/changes.js. */
  #endRows(item, rows = []) {
    return [rowOf(item), ...(this.#context.uploads?.ended(item) ?? []), ...rows];
  }

  /** @param {OutboxItem} item @param {ErrorData} error */
  #reject(item, error) {
    this.#markRejected(item, error);
    this.send();
  }

  /** @param {OutboxItem} item @param {ErrorData} error */
  #markRejected(item, error) {
    this.outbox.stopFollowers(item);
    this.#pauseFollowers();
    const refused = this.outbox.refuse(item, error);
    // The start of a stream has no text to keep, and its caller may still send an ordinary message instead.
    const isText = item.type === 'send' && !item.fields.stream;
    if (!isText) this.outbox.remove(refused);
    const { changes, persist } = this.#context;
    persist({ put: isText ? [rowOf(item, refused)] : this.#endRows(refused, changes?.refused(refused)) });
    this.#trimRejected();
    this.#settle(item, ({ fail }) => fail(new ParleyError(error)));
    this.#touch(item);
    this.notify();
    if (!item.fields.stream) this.#context.emit('refused', refused);
  }

  // Drops the oldest rejected messages beyond REFUSED_MAX, so that the outbox stays bounded if the application never
  // cancels them.
  #trimRejected() {
    if (this.items.length <= REFUSED_MAX) return;
    const old = this.items.filter(({ error }) => error).slice(0, -REFUSED_MAX);
    if (old.length === 0) return;
    this.outbox.drop(old);
    this.#context.persist({ put: old.flatMap((item) => this.#endRows(item)) });
  }

  /** @param {OutboxItem} item @param {(result: Promised) => void} how */
  #settle(item, how) {
    this.#context.conversions.ended(item);
    const result = this.#takeResult(item);
    if (result) how(result);
  }

  /** @param {OutboxItem} item */
  #takeResult(item) {
    const result = this.#results.get(identityOf(item));
    this.#results.delete(identityOf(item));
    return result;
  }

  /** @param {OutboxItem} item */
  #touch(item) {
    const { cache, messages, emitChanged } = this.#context;
    cache.touch(item);
    if (isChange(item))
      messages.serialize(() => messages.get([/** @type {any} */ (item.fields)])).then(emitChanged, () => {});
  }
  notify() {
    if (this.items.length <= THROTTLE_ABOVE) this.#emitPending();
    else this.#throttleTimer ??= this.#context.clock.set(() => this.#emitPending(), THROTTLE_MS);
    this.#context.show();
    if (this.isSettled) this.#whenSettled();
  }

  #emitPending() {
    this.#context.clock.clear(this.#throttleTimer);
    this.#throttleTimer = undefined;
    this.#context.emit('pending', this.pending);
  }

  /** Stops sending an item and returns true, unless the server may have it. @param {OutboxItem} item */
  #withdraw(item) {
    if (this.outbox.attemptsOf(item).isInDoubt) return false;
    if (this.#held.has(item) || !this.outbox.isBusy(item)) return true;
    if (!this.#keyOf(item)) return Boolean(this.outbox.predecessorOf(item)); // a follower that is still being prepared
    if (this.#delays.has(identityOf(item)) && !this.#context.cancelsDelayed) return false;
    this.#stopRequest(item);
    return true;
  }

  /** @param {string} id @returns {Promise<boolean>} */
  async cancel(id) {
    const { emit, staysStored, storageError, persistOrRepeat } = this.#context;
    const open = this.items.filter((one) => one.id === id && !one.sent && !staysStored?.(one));
    // cancel(error.id) must spare the other chats' messages.
    const item = open.find(({ error }) => error) ?? open.find((one) => this.#withdraw(one));
    if (!item) {
      const follower = open.find((one) => this.outbox.isReturning(one));
      if (!follower || this.#isClosed) return false;
      await new Promise((/** @type {import('./internal.js').Resolve} */ resume) => {
        this.#cancelling.set(follower, [...(this.#cancelling.get(follower) ?? []), resume]);
      });
      return !this.#isClosed && this.cancel(id);
    }
    const ended = [item, ...this.items.filter(({ fields }) => fields.banId === id)]; // see #splitBan()
    for (const one of ended) this.outbox.remove(one);
    // A write to memory cannot fail. Listeners that keep copies must not take the item for lost in the meantime.
    if (storageError) emit('cancelled', { id });
    // close() must not reject this promise, because the Client would then repeat a request that is cancelled.
    const result = this.#takeResult(item);
    try {
      await persistOrRepeat({ put: ended.flatMap((one) => this.#endRows(one)) });
    } catch (error) {
      result?.fail(/** @type {Error} */ (error));
      throw error;
    }
    if (!storageError) emit('cancelled', { id });
    this.#context.conversions.ended(item);
    result?.fail(new ParleyError({ name: 'cancelled', message: 'the request was cancelled' }));
    this.#touch(item);
    this.notify();
    this.send();
    return true;
  }
}
