// Decrypts inbox entries, history pages and chat summaries before the engine stores them. An unreadable message is stored
// with its reason, so it does not block the inbox, and is fetched again later. For `no_key`, the device says when.
import { backoff } from '../backoff.js';
import { ENCRYPTED_TYPE, isCiphertext, withoutCiphertext } from '../encrypted.js';
import { isNoAccess } from '../errors.js';
import { quoteBody } from '../text.js';
import { contentOf } from './content.js';
import { succeedsWithin } from './deadline.js';

/** @typedef {import('../protocol.js').Message} Message */

const KEY_WAIT_MS = 2000;
const LOAD_WAIT_MS = 15000; // a starting device gets longer, once, so that a bot receives its backlog decrypted
const RETRY_BASE_MS = 100;
const RETRY_CAP_MS = 10000;
const PAGE = 200;
const TRACKED = 'e/tracked'; // set once the device knows the sessions of the `no_key` messages that 1.1.0 has stored

/** @param {Message} entry @returns {import('./internal.js').Ciphertext} */
function ciphertextOf({ chat, sender, body = '', kind, seq, refSeq, clientMsgId }) {
  const [session, ciphertext = ''] = body.split('.');
  return { chat, sender, session, ciphertext, ...(kind === 'edited' ? { seq: refSeq } : { seq, id: clientMsgId }) };
}

/** @param {Message} message */
const isWaiting = ({ undecryptable, quote }) => undecryptable === 'waiting' || quote?.undecryptable === 'waiting';
/** @param {Message} message */
const isUndecided = ({ undecryptable, quote }) =>
  [undecryptable, quote?.undecryptable].some((reason) => reason === 'waiting' || reason === 'locked');

export class Incoming {
  #context;
  #keyring;
  /** @type {Set<string>} The chats for which a key has arrived since their last refetch began. */
  #due = new Set();
  /** @type {Set<Promise<unknown>>} The running calls of decrypt(). */
  #decrypting = new Set();
  /** @type {Promise<boolean> | undefined} */
  #loading;
  /** @type {any} */
  #timer;
  /** @type {Promise<boolean>} */
  #isTracked;
  #attempts = 0;
  #isRetrying = false;
  #isClosed = false;

  /** @param {import('./internal.js').CipherContext} context @param {import('./keyring.js').Keyring} keyring */
  constructor(context, keyring) {
    this.#context = context;
    this.#keyring = keyring;
    this.#isTracked = this.#loadTracked().catch(() => false);
  }

  async #loadTracked() {
    const { rows, messages } = this.#context;
    if ((await rows.get([TRACKED]))[0]) return true;
    return (await messages.unreadable()).length === 0 && this.#setTracked();
  }

  async #setTracked() {
    await this.#context.rows.write({ put: [[TRACKED, true]] });
    return true;
  }

  /** @param {Message[]} entries @returns {Promise<Message[]>} */
  decrypt(entries) {
    const result = this.#decrypt(entries).finally(() => this.#decrypting.delete(result));
    this.#decrypting.add(result);
    return result;
  }

  /** @param {Message[]} entries */
  async #decrypt(entries) {
    const plain = await this.#decryptBodies(entries);
    const result = await Promise.all(plain.map((entry) => this.#withQuote(entry, plain)));
    if (result.some(isWaiting)) this.#scheduleRetry();
    return result;
  }

  /** @param {Message} entry */
  #isSealed(entry) {
    const isEdit = entry.kind === 'edited' && this.#context.cache.isEncrypted(entry);
    return Boolean(entry.body) && (entry.contentType === ENCRYPTED_TYPE || (isEdit && isCiphertext(entry)));
  }

  /** @param {Message[]} received @returns {Promise<Message[]>} */
  async #decryptBodies(received) {
    // Only this module may set these fields.
    const entries = received.map(({ encrypted, unverifiedSender, undecryptable, ...entry }) => entry);
    // A malformed session ID would fail the request for the other messages' keys.
    const sealed = entries.filter((entry) => this.#isSealed(entry) && isCiphertext({ body: entry.body }));
    const results = sealed.length > 0 ? await this.#open(sealed.map(ciphertextOf)) : [];
    return Promise.all(
      entries.map((entry) => {
        const result = results[sealed.indexOf(entry)];
        if (!result) return this.#isSealed(entry) ? withoutCiphertext(entry, 'invalid') : entry;
        if (result.reason === 'invalid') return withoutCiphertext(entry, 'invalid');
        if (result.reason) return this.#unreadable(entry, result.reason);
        return { ...withoutCiphertext(entry), ...result.content, ...(result.unverified && { unverifiedSender: true }) };
      }),
    );
  }

  /**
   * @param {import('./internal.js').Ciphertext[]} messages
   * @returns {Promise<import('./internal.js').Decrypted[]>}
   */
  async #open(messages) {
    const keyring = this.#keyring;
    if (this.#context.isPaused) return messages.map(() => ({ reason: 'waiting' }));
    this.#loading ??= succeedsWithin(this.#context.clock, LOAD_WAIT_MS, keyring.loaded());
    await this.#loading;
    const results = await keyring.decrypt(messages);
    const lacking = messages.filter((_, i) => results[i]?.needsKeys);
    let isFinal = false;
    if (lacking.length > 0 && keyring.status.state === 'ready') {
      const fetching = keyring.use((device) => device.fetchKeys(lacking));
      isFinal = await succeedsWithin(this.#context.clock, KEY_WAIT_MS, fetching);
      for (const [i, result] of (await keyring.decrypt(lacking)).entries())
        results[messages.indexOf(lacking[i])] = result;
    }
    return messages.map((_, i) => {
      if (results[i] && results[i].reason !== 'no_key') return results[i];
      return { reason: keyring.status.state === 'locked' ? 'locked' : isFinal ? 'no_key' : 'waiting' };
    });
  }

  /**
   * Keeps the text that was decrypted earlier, if the device has lost the key since.
   * @param {Message} entry
   * @param {Message['undecryptable']} reason
   * @returns {Promise<Message>}
   */
  async #unreadable(entry, reason) {
    const [old] = await this.#context.messages.get([entry]);
    const isSame = old?.encrypted && old.sender === entry.sender && old.editedMs === entry.editedMs;
    if (!isSame || old.undecryptable || old.messageId !== entry.messageId) return withoutCiphertext(entry, reason);
    return { ...withoutCiphertext(entry), ...contentOf(old), ...(old.unverifiedSender && { unverifiedSender: true }) };
  }

  /**
   * The server's quote is truncated ciphertext, so this builds the quote from the quoted message.
   * @param {Message} entry
   * @param {Message[]} batch The entries that arrived with it, which are not stored yet.
   * @returns {Promise<Message>}
   */
  async #withQuote(entry, batch) {
    const { chat, quote } = entry;
    if (!quote?.body) return entry;
    if (!entry.encrypted && !(this.#context.cache.isEncrypted(entry) && isCiphertext(quote))) return entry;
    const hasText = (/** @type {Message} */ one) =>
      one.kind === 'edited'
        ? one.refSeq === quote.seq && one.sender === quote.sender && !one.off && one.seq < entry.seq
        : one.seq === quote.seq;
    const versions = batch.filter((one) => one.chat === chat && hasText(one));
    const newest = versions.sort((a, b) => (a.editedMs ?? 0) - (b.editedMs ?? 0)).at(-1);
    const { body = '', undecryptable, deleted } = newest ?? (await this.#quoted(chat, quote.seq));
    // An edit has its text even if the user has deleted the message for themselves.
    const [stored] = newest?.kind === 'edited' ? await this.#context.messages.get([{ chat, seq: quote.seq }]) : [];
    const isGone = deleted || stored?.deleted;
    if (isGone || batch.some((one) => one.chat === chat && one.kind === 'deleted' && one.refSeq === quote.seq))
      return { ...entry, quote: { ...quote, body: '', deleted: true } }; // possibly for this user only
    return { ...entry, quote: { ...quote, body: quoteBody(body), ...(undecryptable && { undecryptable }) } };
  }

  /** @param {string} chat @param {number} seq @returns {Promise<Partial<Message>>} */
  async #quoted(chat, seq) {
    const store = this.#context.messages;
    // The message must include every entry up to the chat's head, so wait for the writes in progress.
    const [stored] = await store.serialize(() => store.get([{ chat, seq }]));
    if (stored && !stored.undecryptable) return stored;
    try {
      const { messages = [] } = await this.#context.ask('history', { chat, before: seq + 1, limit: 1 }, KEY_WAIT_MS);
      return (await this.#decryptBodies(messages)).find((one) => one.chat === chat && one.seq === seq) ?? {};
    } catch (error) {
      return { undecryptable: isNoAccess(error) ? 'no_key' : 'waiting' };
    }
  }

  // ---- retries ----

  /** @param {string[]} chats */
  async keysArrived(chats) {
    await Promise.allSettled(this.#decrypting); // their unreadable messages are not stored yet
    for (const chat of chats) this.#due.add(chat);
    this.retry();
  }

  /** Tries the messages again soon whose key may be available. */
  retry() {
    this.#context.clock.clear(this.#timer);
    this.#timer = undefined;
    this.#attempts = 0;
    this.#scheduleRetry();
  }

  #scheduleRetry() {
    if (this.#timer || this.#isClosed) return;
    this.#timer = this.#context.clock.set(
      () => this.#retryAll(),
      backoff(this.#attempts++, RETRY_BASE_MS, RETRY_CAP_MS),
    );
    this.#timer?.unref?.();
  }

  async #retryAll() {
    this.#timer = undefined;
    if (this.#isRetrying || this.#keyring.status.state === 'loading') return this.#scheduleRetry();
    this.#isRetrying = true;
    await this.#refetch().catch(() => {}); // the storage has failed, and the next start repeats the device's reports
    this.#isRetrying = false;
    if (!this.#timer) this.#attempts = 0;
  }

  async #refetch() {
    const due = this.#due;
    this.#due = new Set();
    const [isTracked, unreadable] = await Promise.all([this.#isTracked, this.#context.messages.unreadable()]);
    const places = unreadable.filter((one) => !isTracked || due.has(one.chat) || isUndecided(one));
    let isComplete = true;
    for (const chat of new Set([...due, ...places.map((place) => place.chat)])) {
      const seqs = places.filter((place) => place.chat === chat).map(({ seq }) => seq);
      try {
        await this.#retryChat(chat, seqs).catch((error) => isNoAccess(error) || Promise.reject(error));
        if (due.has(chat) && !this.#due.has(chat)) await this.#keyring.use((device) => device.refetched(chat));
      } catch {
        if (due.has(chat)) this.#due.add(chat);
        isComplete = false;
        this.#scheduleRetry();
      }
    }
    if (isComplete && !isTracked) this.#isTracked = this.#setTracked().catch(() => false);
  }

  /**
   * The server has the current version of each message and quote, so no edits need to be replayed.
   * @param {string} chat
   * @param {number[]} seqs In ascending order.
   */
  async #retryChat(chat, seqs) {
    const { fetchPage, messages, show } = this.#context;
    while (seqs.length > 0) {
      const last = seqs[seqs.length - 1];
      const near = seqs.filter((seq) => seq > last - PAGE);
      const page = await fetchPage({ chat, before: last + 1, limit: last - near[0] + 1 });
      await messages.storePage(page);
      // The page does not replace a message that has changed during the request.
      if ((await messages.get(page.messages ?? [])).some(isWaiting)) this.#scheduleRetry();
      show();
      seqs = seqs.filter((seq) => seq < Math.min(last, page.messages?.[0]?.seq ?? 0));
    }
  }

  close() {
    this.#isClosed = true;
    this.#context.clock.clear(this.#timer);
  }
}
