// Holds new messages that the SDK client has not yet queued for sending, or that it rejected. Also holds the edits
// that wait for a chat's conversion. Does not use the DOM.
import { SendOrder } from './send_order.js';
import { storage } from './storage.js';

/**
 * `isPrivate` is set if the user has requested encryption for its chat, and so expects it to be encrypted.
 * @typedef {import('../client/index.js').Pending & {isPrivate?: boolean}} Pending
 */

/** Rejected and waiting messages are saved in localStorage under this prefix, so that their text is not lost. */
export const refusedPrefix = (/** @type {string} */ owner) => `refused ${owner} `;

export class Unsent {
  /** @type {Pending[]} The messages of all chats. */
  items = [];
  /** @type {Set<string>} IDs of the messages that are saved in localStorage and survive a reload. */
  kept = new Set();
  order = new SendOrder();
  #model;
  /** @type {Set<string>} IDs of the queued messages that are saved here, because the client's storage has failed. */
  #unstored = new Set();

  /** @param {import('./view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
  }

  /** Must be called once the model has its client. */
  start() {
    this.#load();
    this.#model.listen('pending', (queued) => {
      this.#followOutbox();
      this.items = this.items.filter(({ id }) => !queued.some((item) => item.id === id));
      this.#model.changed();
    });
    this.#model.listen('connection', () => this.#followOutbox());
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
    for (const id of [...before, ...client.pending.map(({ id }) => id)]) if (!this.#unstored.has(id)) this.#forget(id);
    for (const { id, type, fields, atMs, error } of unstored)
      if (error || !before.has(id))
        this.save({ id, type, fields, atMs, error, isPrivate: Boolean(conversions.stateOf(fields)) });
  }
  /** Removes a rejected message that the user has discarded or sent in another tab. @param {StorageEvent} event */
  #onStorageEvent({ key, newValue }) {
    const item = this.items.find(({ id }) => key === this.#refusedPrefix + id);
    if (newValue || !item?.error) return;
    this.items = this.items.filter((one) => one !== item);
    this.#model.changed();
  }

  get #refusedPrefix() {
    return refusedPrefix(this.#model.owner);
  }
  #load() {
    const keys = Object.keys(storage ?? {}).filter((key) => key.startsWith(this.#refusedPrefix));
    this.items = keys.map((key) => JSON.parse(storage?.getItem(key) ?? 'null')).filter(Boolean);
    for (const { id } of this.items) this.kept.add(id);
    this.#resume(this.items.filter(({ error }) => !error).sort((a, b) => a.atMs - b.atMs));
  }
  /**
   * Sends the messages that were waiting for an upload when the page closed. If another tab sends one too, its ID
   * prevents a duplicate.
   * @param {Pending[]} waiting
   */
  #resume(waiting) {
    const sendIfLive = () => {
      if (waiting.length === 0 || !this.#model.client.connection.live) return;
      this.items = this.items.filter((item) => !waiting.includes(item));
      for (const item of waiting.splice(0)) this.submit(item);
    };
    this.#model.listen('connection', sendIfLive);
    sendIfLive();
  }
  /** Keeps a message across reloads, until the client has queued it. @param {Pending} item */
  save(item) {
    try {
      storage?.setItem(this.#refusedPrefix + item.id, JSON.stringify(item));
      if (storage) this.kept.add(item.id);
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
  /** Like send(), for a message or an edit. @param {Pending} item */
  async submit(item) {
    const { id, fields } = item;
    item.isPrivate ||= Boolean(this.#model.conversions.stateOf(fields));
    this.items.push(item);
    this.#model.changed();
    try {
      await this.order.inTurn(
        id,
        fields.chat ?? fields.to,
        () => this.#passToClient(item),
        () => this.save(item),
      );
      this.#forget(id);
      this.items = this.items.filter((one) => one !== item);
      return true;
    } catch (error) {
      const { name, message, code, restriction } = /** @type {import('../client/index.js').ErrorData} */ (error);
      const refused = { ...item, error: { name, message, code, restriction } };
      this.items = this.items.map((one) => (one === item ? refused : one));
      if (this.items.includes(refused)) this.save(refused); // otherwise the outbox has it
      return false;
    } finally {
      this.#model.changed();
    }
  }
  /** @param {Pending} item */
  async #passToClient(item) {
    const { client, conversions } = this.#model;
    const { id, type, fields } = item;
    item.isPrivate ||= Boolean(conversions.stateOf(fields));
    if (item.isPrivate) {
      this.save(item);
      await conversions.untilSafe(fields, type === 'send');
    }
    const message = /** @type {import('../client/index.js').NewMessage} */ (fields);
    if (type === 'send') return client.send({ ...message, clientMsgId: id });
    const { chat, seq, body, ...options } = fields;
    return client.edit(chat, seq, body, options);
  }
  /**
   * Discards a rejected message.
   * @param {string} id
   */
  async discard(id) {
    this.items = this.items.filter((one) => one.id !== id);
    this.#forget(id);
    if (this.#model.client.pending.some((one) => one.id === id)) await this.#model.client.cancel(id);
    this.#model.changed();
  }
}
