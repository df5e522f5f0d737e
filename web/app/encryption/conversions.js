// Remembers the chats for which the user has requested encryption, until they are encrypted or the user agrees to
// continue without it. The client protects only the content that it gets while a conversion is in its outbox. This
// module protects the rest: drafts, edits, files, and all that follows a failure. Does not use the DOM.
import { encryptionRequired } from '../../client/encrypted.js';
import { allowsPlaintext } from '../../client/view/policies.js';
import { t } from '../../client/view/texts.js';
import { browserStorage, tryToStore } from '../storage.js';

/** @typedef {{chat?: string, to?: string}} Where */
/** @typedef {Where & {state: 'pending' | 'failed'}} Conversion */
/** @typedef {import('../../client/index.js').Pending} Pending */

// A conversion leaves the outbox shortly before its chat is encrypted. If that takes longer, it was cancelled or rejected.
const RESULT_MS = 2000;

/** Returns the chat that a request encrypts. @param {Pending} item @returns {Where | undefined} */
function targetOf({ fields: { encrypted, chat, kind, members } }) {
  if (!encrypted) return undefined;
  return kind === 'direct' ? { to: members[0] } : chat && { chat };
}

export class Conversions {
  #model;
  /** @type {Conversion[]} */
  #all = [];
  /** @type {Set<Where>} The conversions that this page has requested, and that have no result yet. */
  #requested = new Set();
  /** @type {Set<() => void>} */
  #watchers = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #resultTimer;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
  }

  /** Must be called once the model has its client. */
  start() {
    const model = this.#model;
    this.#all = this.#read();
    this.#update();
    globalThis.addEventListener?.('storage', ({ key }) => key === this.#key && this.#merge(), { signal: model.signal });
    model.listen('pending', () => this.#update());
    model.listen('chats', () => this.#update());
    model.listen('connection', ({ erased }) => (erased ? this.#store([]) : this.#update()));
    model.listen('refused', (item) => this.#fail(targetOf(item)));
    model.onClose(() => clearTimeout(this.#resultTimer));
  }

  /** @param {Where} where */
  stateOf(where) {
    return this.#all.find((one) => this.#isSame(one, where))?.state;
  }

  /** Returns true if the user must decide whether to send this content unencrypted. @param {Pending} item */
  needsConsent({ fields, error }) {
    if (error?.name !== 'encryption_required' || !allowsPlaintext(this.#model.client)) return false;
    return !this.#chatOf(fields)?.encrypted;
  }

  /** Protects a chat from now on. @template T @param {Where} where @param {() => Promise<T>} convert */
  async request(where, convert) {
    this.#requested.add(where);
    this.#update();
    try {
      return await convert();
    } finally {
      this.#requested.delete(where);
      if (!this.#model.signal.aborted) this.#update();
    }
  }

  /** Records the user's consent for new content. Content that has failed stays unsent. @param {Where} where */
  continueUnencrypted(where) {
    if (this.stateOf(where) === 'failed') this.#store(this.#others(where));
  }

  /** Calls `watcher` whenever a state may have changed, until the returned function is called. @param {() => void} watcher */
  watch(watcher) {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /**
   * Resolves when the client may get content that the user expects to be encrypted. Rejects if the conversion fails.
   * @param {Where} where
   * @param {boolean} [canQueue] The outbox can hold this content, and keeps it after a failure.
   * @returns {Promise<void>}
   */
  untilSafe(where, canQueue = false) {
    return new Promise((done, fail) => {
      const check = () => {
        const isSafe = this.#chatOf(where)?.encrypted || (canQueue && this.#isHeldByClient(where));
        if (!isSafe && (!this.#isLoaded || this.stateOf(where) === 'pending')) return;
        stop();
        if (isSafe) done();
        else fail(encryptionRequired(t.encryptionNotOn));
      };
      const stop = this.watch(check);
      check();
    });
  }

  /** While online, a rejection could reach the outbox before the content does. @param {Where} where */
  #isHeldByClient(where) {
    const { client } = this.#model;
    const isQueued = this.#queued.some((one) => this.#isSame(one, where));
    return isQueued && client.connection.state === 'offline';
  }

  get #key() {
    return `conversions ${this.#model.owner}`;
  }
  /** The client has read its chats and its outbox. */
  get #isLoaded() {
    return this.#model.client.connection.state !== 'closed';
  }
  get #queued() {
    return this.#model.client.pending.flatMap((item) => (!item.error && targetOf(item)) || []);
  }
  /** The pending conversions that have ended without a known result. */
  get #ended() {
    const running = [...this.#queued, ...this.#requested];
    return this.#all.filter((one) => one.state === 'pending' && !running.some((other) => this.#isSame(one, other)));
  }

  /** @param {Where} where */
  #chatOf({ chat, to }) {
    return to ? this.#model.client.directWith(to) : this.#model.client.chat(chat ?? '');
  }
  /** @param {Where} a @param {Where} b */
  #isSame(a, b) {
    if (a.to && b.to) return a.to === b.to;
    return (a.chat ?? this.#chatOf(a)?.id) === (b.chat ?? this.#chatOf(b)?.id);
  }
  /** @param {Where} where */
  #others(where) {
    return this.#all.filter((one) => !this.#isSame(one, where));
  }

  #update() {
    for (const where of [...this.#queued, ...this.#requested]) this.#set(where, 'pending');
    const open = this.#all.filter((one) => !this.#chatOf(one)?.encrypted);
    if (open.length < this.#all.length) this.#store(open);
    for (const watcher of this.#watchers) watcher();
    if (this.#ended.length === 0 || !this.#isLoaded) return;
    this.#resultTimer ??= setTimeout(() => {
      this.#resultTimer = undefined;
      for (const where of this.#ended) this.#fail(where);
    }, RESULT_MS);
  }

  /** @param {Where} [where] */
  #fail(where) {
    if (!where) return;
    for (const one of this.#requested) if (this.#isSame(one, where)) this.#requested.delete(one);
    this.#set(where, 'failed');
  }

  /** @param {Where} where @param {Conversion['state']} state */
  #set(where, state) {
    const chat = this.#chatOf(where);
    if (chat?.encrypted || this.stateOf(where) === state) return;
    // The next page may ask by either name before it has loaded its chats.
    this.#store([...this.#others(where), { chat: where.chat ?? chat?.id, to: where.to ?? chat?.peer, state }]);
  }

  /** @param {Conversion[]} all */
  #store(all) {
    if (all.length > 0) tryToStore(this.#key, all);
    else browserStorage.removeItem(this.#key);
    for (const { conversions } of this.#model.siblings) conversions.#take(all);
  }

  /** @param {Conversion[]} all */
  #take(all) {
    this.#all = all;
    this.#model.changed();
    for (const watcher of this.#watchers) watcher();
  }

  /** @returns {Conversion[]} */
  #read() {
    return JSON.parse(browserStorage.getItem(this.#key) ?? '[]');
  }

  /** Applies another tab's change. That tab may be ahead of this client, which reports the results itself. */
  #merge() {
    const pending = this.#all.filter(({ state }) => state === 'pending');
    this.#take([...pending, ...this.#read().filter((one) => this.stateOf(one) !== 'pending')]);
    this.#update();
  }
}
