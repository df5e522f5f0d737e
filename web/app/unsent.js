// Holds new messages that the SDK client has not yet queued for sending, or that it rejected. Also holds the edits
// that wait for a chat's conversion. Does not use the DOM.
import { Doubts } from './doubts.js';
import { eraseFirstMessage, reserveForOtherTab } from './first_messages.js';
import { hold, whenReleased } from './handover.js';
import { positionOf, SendOrder } from './send_order.js';
import { storage } from './storage.js';

/**
 * - `isPrivate`: the user has requested encryption for its chat, and so expects it to be encrypted.
 * - `position`: see send_order.js.
 * @typedef {import('../client/index.js').Pending & {isPrivate?: boolean, position?: number}} Pending
 */
/**
 * A message between submit() and the server's response.
 * - `isHeld`: the client does not have it yet.
 * - `isSaved`: it was in localStorage. If it is no longer there, it has been queued or canceled, in any tab.
 * @typedef {{item: Pending, isHeld: boolean, isSaved?: boolean, result?: Promise<boolean>}} Submission
 */

/** Rejected and waiting messages are saved in localStorage under this prefix, so that their text is not lost. */
export const refusedPrefix = (/** @type {string} */ owner) => `refused ${owner} `;

export class Unsent {
  /** @type {Pending[]} The messages of all chats. */
  items = [];
  /** @type {Set<string>} IDs of the messages that are saved in localStorage and survive a reload. */
  kept = new Set();
  /** @type {Map<string, () => void>} The `items` that wait for their chat's creation and can be stopped, by ID. */
  stoppers = new Map();
  order = new SendOrder((user) => this.#model.client.directWith(user)?.id);
  /** Set once the model also continues the uploads of other tabs, for which their texts may be waiting. */
  followsOtherTabs = false;
  #model;
  #doubts;
  /** @type {Set<string>} IDs of the saved messages that another tab is sending. */
  #followed = new Set();
  /** @type {Map<string, () => void>} The functions that release the locks of the saved submissions, by ID. */
  #locks = new Map();
  /** @type {Map<string, Submission>} By ID. */
  #submissions = new Map();
  /** @type {((value?: unknown) => void)[]} The callers of untilLive(), oldest first. */
  #sleepers = [];
  /** @type {Set<string>} IDs of the queued messages that are saved here, because the client's storage has failed. */
  #unstored = new Set();

  /** @param {import('./view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
    this.#doubts = new Doubts(model);
  }

  /** Must be called once the model has its client. */
  start() {
    const saved = this.#readAll();
    this.items = saved.filter(({ error }) => error);
    for (const { id } of saved) this.kept.add(id);
    this.#model.listen('pending', (queued) => {
      queueMicrotask(() => this.#followOutbox()); // a new engine reports its outbox before the storage's error
      this.items = this.items.filter(({ id }) => !queued.some((item) => item.id === id));
      for (const id of this.#followed) if (this.#isQueued(id) && !this.#submissions.has(id)) this.order.release(id);
      this.#model.changed();
    });
    this.#model.listen('message', ({ sender, clientMsgId = '' }) => {
      if (sender === this.#model.me && this.#unstored.has(clientMsgId)) this.#forget(clientMsgId);
    });
    this.#model.listen('cancelled', ({ id }) => {
      this.#unstored.delete(id); // the outbox reports the change later
      eraseFirstMessage(this.#model.owner, id);
      this.#drop(id);
    });
    this.#model.onClose(() => {
      for (const release of this.#locks.values()) release();
    });
    this.#model.listen('connection', ({ live }) => {
      this.#followOutbox();
      if (live) for (const wake of this.#sleepers.splice(0)) wake();
    });
    globalThis.addEventListener?.('storage', (event) => this.#onStorageEvent(event), { signal: this.#model.signal });
  }
  /** Keeps a queued message only while the client cannot store it. localStorage has its own quota. */
  #followOutbox() {
    const { client, conversions } = this.#model;
    const { storageError, state, erased } = client.connection;
    if (state === 'closed' && !erased && this.#unstored.size > 0) return; // they wait for the next login
    const unstored = storageError ? client.pending.filter(({ type, sent }) => type === 'send' && !sent) : [];
    const before = this.#unstored;
    this.#unstored = new Set(unstored.map(({ id }) => id));
    for (const { id } of client.pending) if (!this.#unstored.has(id)) this.#forget(id);
    for (const id of before) {
      if (this.#isQueued(id)) continue;
      if (erased) this.#forget(id);
      else this.#recover(id);
    }
    this.#doubts.update((id) => Boolean(this.#read(this.#refusedPrefix + id)));
    for (const { id, type, fields, atMs, error } of unstored) {
      if (!error && before.has(id)) continue;
      const { position = atMs } = this.#submissions.get(id)?.item ?? this.#read(this.#refusedPrefix + id) ?? {};
      const isPrivate = Boolean(conversions.stateOf(fields));
      this.save({ id, type, fields, atMs, position, error, isPrivate });
    }
    if (storageError) this.#model.changed(); // canWithdraw() depends on the copies
  }
  /**
   * Continues with a message that has left the outbox, unless its copy is gone because it was sent or discarded. The
   * engine of a new leader tab lacks the messages that were only in the previous leader's memory.
   * @param {string} id
   */
  #recover(id) {
    const item = this.#read(this.#refusedPrefix + id);
    if (!item?.error) return this.takeOver(id);
    this.items.push(item);
    this.kept.add(id);
    this.#model.changed();
  }
  /** Handles a message that another tab has saved, sent or discarded. @param {StorageEvent} event */
  #onStorageEvent({ key, newValue }) {
    if (!key?.startsWith(this.#refusedPrefix)) return;
    const id = key.slice(this.#refusedPrefix.length);
    if (!newValue && this.items.some((item) => item.id === id)) this.#drop(id);
    else if (this.followsOtherTabs) this.follow(id);
  }
  /** Keeps the place of a message while it waits in another tab, and continues if that tab leaves it. @param {string} id */
  follow(id) {
    const isOwn = () => this.kept.has(id) || this.#submissions.has(id);
    if (isOwn()) return;
    const key = this.#refusedPrefix + id;
    const item = this.#read(key);
    const isWaiting = item?.type === 'send' && !item.error && !this.#isQueued(id);
    if (!isWaiting) this.order.release(id);
    if (!item || this.#followed.has(id)) return;
    this.#followed.add(id);
    if (isWaiting) reserveForOtherTab(this.#model, item);
    whenReleased(this.#model, key, () => {
      this.#followed.delete(id);
      if (!isOwn()) this.#recover(id);
    });
  }

  get #refusedPrefix() {
    return refusedPrefix(this.#model.owner);
  }
  /** @param {string} key @returns {Pending | null} */
  #read(key) {
    return JSON.parse(storage?.getItem(key) ?? 'null');
  }
  /** Returns the saved messages in their order. */
  #readAll() {
    const keys = Object.keys(storage ?? {}).filter((key) => key.startsWith(this.#refusedPrefix));
    return keys.flatMap((key) => this.#read(key) ?? []).sort((a, b) => positionOf(a) - positionOf(b));
  }
  /**
   * Sends the messages that were waiting when the page closed. If another tab sends one too, its ID prevents a
   * duplicate. The stored uploads must have their places.
   */
  resume() {
    for (const { id } of this.#readAll()) this.takeOver(id);
  }
  /** Sends a message that another page has left waiting here. Otherwise frees its place. @param {string} id */
  takeOver(id) {
    const item = this.#read(this.#refusedPrefix + id);
    if (!item || item.error) return this.order.release(id);
    this.kept.add(id);
    if (!item.position) this.#doubts.add(id); // release 1.5.0 saved no position, and recorded no doubts
    this.submit({ ...item, position: positionOf(item) }, true);
  }
  /** Resolves once the client is connected and has caught up, or the signal aborts. @param {AbortSignal} [signal] */
  async untilLive(signal) {
    if (this.#model.client.connection.live || signal?.aborted) return;
    await new Promise((wake) => {
      this.#sleepers.push(wake);
      signal?.addEventListener('abort', wake);
    });
  }
  /** Keeps a message across reloads, until the client has queued it. @param {Pending} item */
  save(item) {
    const needsLock = !item.error && !this.#isQueued(item.id) && !this.#locks.has(item.id);
    if (needsLock) this.#locks.set(item.id, hold(this.#refusedPrefix + item.id));
    try {
      storage?.setItem(this.#refusedPrefix + item.id, JSON.stringify(item));
      if (!storage) return;
      this.kept.add(item.id);
      Object.assign(this.#submissions.get(item.id) ?? {}, { isSaved: true });
    } catch {
      return; // Storage is full. The message stays in memory, and the page asks for confirmation before it unloads.
    }
  }
  /** @param {string} id */
  #forget(id) {
    if (this.kept.delete(id)) storage?.removeItem(this.#refusedPrefix + id);
  }
  /** Deletes the saved messages from localStorage. */
  clearStorage() {
    for (const id of this.kept) storage?.removeItem(this.#refusedPrefix + id);
  }

  /**
   * @param {string} id The client-generated message ID.
   * @param {import('../client/index.js').NewMessage} fields
   * @returns {Promise<boolean>} False if the message was rejected.
   */
  send(id, fields) {
    return this.submit({ id, type: 'send', fields, atMs: Date.now() });
  }
  /**
   * Like send(), for a message or an edit.
   * @param {Pending} item
   * @param {boolean} [isResumed] It waits for the login, which may show that the storage is another tenant's.
   */
  submit(item, isResumed = false) {
    const submission = this.#submissions.get(item.id) ?? { item, isHeld: true, isSaved: isResumed };
    this.#submissions.set(item.id, submission);
    submission.result ??= this.#run(submission, isResumed); // first_messages.js may have stored it too
    return submission.result;
  }
  /** @param {Submission} submission @param {boolean} isResumed */
  async #run(submission, isResumed) {
    const { item } = submission;
    const { id, fields } = item;
    item.isPrivate ||= Boolean(this.#model.conversions.stateOf(fields));
    item.position = this.order.reserve(id, fields, item.position);
    this.items.push(item);
    this.#model.changed();
    if (!isResumed && this.order.isBehind(id)) this.save(item);
    try {
      if (isResumed) await this.untilLive();
      if (this.order.isBehind(id)) await this.order.untilFirst(id);
      await this.#passToClient(submission);
      if (!submission.isHeld) this.#forget(id);
      this.items = this.items.filter((one) => one !== item);
      return true;
    } catch (error) {
      const { name, message, code, restriction } = /** @type {import('../client/index.js').ErrorData} */ (error);
      const refused = { ...item, error: { name, message, code, restriction } };
      this.items = this.items.map((one) => (one === item ? refused : one));
      if (this.items.includes(refused)) this.save(refused); // otherwise the outbox has it
      if (name === 'cancelled') this.#drop(id);
      return false;
    } finally {
      this.#submissions.delete(id);
      this.#locks.get(id)?.();
      this.#locks.delete(id);
      this.order.release(id);
      this.#model.changed();
    }
  }
  /** @param {Submission} submission */
  async #passToClient(submission) {
    const { client, conversions } = this.#model;
    const { item } = submission;
    const { id, type, fields } = item;
    const isGone = () => !this.items.includes(item) || (submission.isSaved && !this.#read(this.#refusedPrefix + id));
    item.isPrivate ||= Boolean(conversions.stateOf(fields));
    if (item.isPrivate && !isGone()) {
      this.save(item);
      if (type !== 'send') this.order.release(id); // an edit may wait longer than the messages after it
      await conversions.untilSafe(fields, type === 'send');
    }
    if (isGone()) return;
    submission.isHeld = false;
    this.order.release(id); // the next message resumes only after the call below
    const message = /** @type {import('../client/index.js').NewMessage} */ (fields);
    if (type === 'send') {
      this.#repeatUnstored(message);
      return client.send({ ...message, clientMsgId: id });
    }
    const { chat, seq, body, ...options } = fields;
    return client.edit(chat, seq, body, options);
  }
  /**
   * A new leader tab first gets the unanswered calls of the other tabs. Calls for the chat's earlier messages keep
   * those ahead if they were only in the previous leader's memory. Otherwise these calls have no effect.
   * @param {import('./send_order.js').Where} where
   */
  #repeatUnstored(where) {
    const { client } = this.#model;
    for (const { id, fields, error } of client.pending) {
      if (!this.#unstored.has(id) || error || this.order.chatOf(fields) !== this.order.chatOf(where)) continue;
      const message = /** @type {import('../client/index.js').NewMessage} */ (fields);
      client.send({ ...message, clientMsgId: id }).catch(() => {}); // the outbox shows a rejection
    }
  }

  /** @param {string} id */
  #isQueued(id) {
    return this.#model.client.pending.some((one) => one.id === id);
  }
  /** Returns true for a waiting message that no client has queued. @param {string} id */
  #isOnlyHere(id) {
    const isHeld = this.stoppers.has(id) || this.#submissions.get(id)?.isHeld;
    return Boolean(isHeld) && !this.#isQueued(id);
  }
  /** Returns true for a message that is waiting, and that withdraw() can probably stop. @param {Pending} item */
  canWithdraw({ id, type, error, sent, delay }) {
    if (type !== 'send' || error || sent || this.#doubts.has(id)) return false;
    if (!this.#isQueued(id)) return this.#isOnlyHere(id);
    return Boolean(this.#model.wasOffline || delay);
  }
  /** Stops a waiting message. Resolves with false if the server may already have it. @param {string} id */
  async withdraw(id) {
    if (this.#doubts.has(id)) return false;
    if (!this.#isOnlyHere(id) && !(await this.#model.client.cancel(id))) return false;
    this.stoppers.get(id)?.();
    eraseFirstMessage(this.#model.owner, id);
    this.#drop(id);
    return true;
  }
  /**
   * Discards a rejected message.
   * @param {string} id
   */
  async discard(id) {
    this.#drop(id);
    if (this.#isQueued(id)) await this.#model.client.cancel(id);
    this.#model.changed();
  }
  /** @param {string} id */
  #drop(id) {
    this.items = this.items.filter((one) => one.id !== id);
    this.#forget(id);
    this.order.release(id);
    this.#model.changed();
  }
}
