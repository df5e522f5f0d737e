// Finds and loads the chat of a push notification.
import { addsUser } from '../chats.js';
import { ParleyError } from '../errors.js';
import { sha256 } from './sha256.js';

/**
 * @typedef {{hash: string, chat: string, seq?: number}} Subject What a payload names. `hash` or `chat` can be empty.
 * @typedef {import('../protocol.js').Message} Message
 * @typedef {import('../protocol.js').Summary} Summary
 */

export const HANDLER_MS = 10000; // how long a push handler's call waits for the server
const FETCH_MAX = 20;

/** Returns undefined if the payload names no chat. @param {Record<string, unknown>} payload @returns {Subject | undefined} */
export function subjectOf(payload) {
  const [hash, chat] = [payload.chat, payload.chat_id].map((value) => (typeof value === 'string' ? value : ''));
  const seq = Number(payload.seq);
  if (hash || chat) return { hash, chat, ...(Number.isSafeInteger(seq) && seq > 0 && { seq }) };
}

/**
 * Applies the unread rule of docs/reference/derived-state.md to a chat's newest messages.
 * @param {Summary} summary @param {import('../protocol.js').Page} page @param {string} me
 */
function unreadIn({ last, ...chat }, { messages: newest = [], hasMore }, me) {
  const own = newest.filter((one) => (one.kind === 'text' && one.sender === me) || addsUser(one, me));
  const position = (chat.role ?? 'none') === 'none' ? Infinity : Math.max(chat.readSeq ?? 0, own.at(-1)?.seq ?? 0);
  // An imported message has no `count`.
  const messages = newest.filter(
    ({ kind, seq, deleted, silent, count }) => kind === 'text' && seq > position && !deleted && !silent && count,
  );
  const isComplete = !hasMore || newest[0]?.seq <= position;
  return { chat: isComplete ? { ...chat, unread: messages.length } : chat, messages };
}

export class Notifications {
  #context;
  /** @type {Map<string, string>} Chat ID -> its hash on this device. */
  #hashes = new Map();
  /** @type {Set<(isClosed: boolean) => void>} Each function looks for the chat of one call again. */
  #searches = new Set();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  /** A hash that differs from that of `chat` belongs to another login. @param {Subject} subject @param {string} id */
  names({ hash, chat }, id) {
    if (!hash) return id === chat;
    if (!this.#hashes.has(id))
      this.#context.updateSession(({ login }) => this.#hashes.set(id, sha256(`${login.device}\0${id}`).slice(0, 32)));
    return this.#hashes.get(id) === hash;
  }

  /** Returns the ID of the chat, if it is in the chat list. @param {Subject} subject */
  find(subject) {
    const { cache } = this.#context;
    return cache.ids.find((id) => cache.get(id)?.order && this.names(subject, id));
  }

  /** @param {Subject} subject @param {number} timeoutMs @returns {Promise<import('./index.js').PushTarget | null>} */
  async resolve(subject, timeoutMs) {
    this.#context.liveness.check();
    const chat = subject.chat || this.find(subject) || (await this.#waitFor(subject, timeoutMs));
    return chat ? { chat, ...(subject.seq && { seq: subject.seq }) } : null;
  }

  /** @param {Subject} subject @param {number} timeoutMs @returns {Promise<string | undefined>} */
  #waitFor(subject, timeoutMs) {
    const { clock } = this.#context;
    return new Promise((done) => {
      const search = (/** @type {boolean} */ isLast) => {
        const chat = this.find(subject);
        if (!chat && !isLast) return;
        this.#searches.delete(search);
        clock.clear(timer);
        done(chat);
      };
      const timer = clock.set(() => search(true), timeoutMs);
      this.#searches.add(search);
    });
  }

  /** @param {Subject} subject @returns {Promise<import('./index.js').PushContent | null>} */
  async fetch(subject) {
    const { query, user, isCurrent } = this.#context;
    const { chat } = (await this.resolve(subject, HANDLER_MS)) ?? {};
    if (!chat && isCurrent()) return null;
    if (!chat) throw new ParleyError({ name: 'offline', message: `no response within ${HANDLER_MS} ms` });
    const summary = await query('chat.get', { chat }, HANDLER_MS); // tells whether the page is encrypted
    return unreadIn(summary, await query('history', { chat, limit: FETCH_MAX, messagesOnly: true }, HANDLER_MS), user);
  }

  update() {
    for (const search of this.#searches) search(false);
  }

  close() {
    for (const search of this.#searches) search(true);
  }
}
