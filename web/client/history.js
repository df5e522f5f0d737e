// Message history with pagination. Pages come from local storage where possible, and otherwise from the server. Pages
// from the server are cached locally.
import { isDisplayed, isMessage } from './chats.js';
import { isOffline } from './errors.js';
import { searchPages } from './search_pages.js';

/**
 * @typedef {import('./index.js').History} Found
 * @typedef {import('./index.js').HistoryOptions} Options
 */

// Maximum number of history pages to fetch and store for one call. These pages may hold too few messages, because most
// entries are edits and reactions. The remaining messages are then requested with `messagesOnly`. That option is a last
// resort, because it also omits changes of roles and rules.
const PAGES_MAX = 2;
const PAGE_MAX = 200; // the server's maximum page size

export class History {
  #context;

  /** @param {Pick<import('./internal.js').Context, 'cache' | 'messages' | 'fetchPage'>} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {string} chat @param {Options} options @returns {Promise<Found>} */
  async page(chat, { before, after, around, limit = 50, thread, messagesOnly }) {
    // 0 means absent, except that `after: 0` alone is the start of the chat.
    before ||= undefined;
    if (before || around) after = undefined;
    const fields = { chat, before, after, around, limit, thread, messagesOnly };
    if (thread) return this.#thread(fields);
    // In some cases, the server is asked first and the local rows are used only while offline. One case is a chat that
    // the user has left: a former member receives no inbox entries, so the local rows may still hold messages that have
    // since been deleted.
    const record = this.#context.cache.get(chat);
    // True if the page ends after the local rows. The chat list or a search can report a message before the inbox
    // delivers it.
    const isBehind = record?.head && (around || (before ? before - 1 : (record.last?.seq ?? 0))) > record.head;
    // A channel is also read from the server first. Reactions in a channel create no chat entries, so only the server
    // has the current counts.
    const asksServer = messagesOnly || isBehind || record?.channel || record?.role === 'none' || record?.own.left;
    if (asksServer) {
      try {
        return await this.#remote(fields);
      } catch (error) {
        if (!isOffline(error)) throw error;
      }
    }
    const found = await (around ? this.#around(chat, around, limit) : this.#range(chat, { before, after, limit }));
    if (asksServer && found.from === 'device') found.fallback = true;
    return messagesOnly ? { ...found, messages: found.messages.filter(isMessage) } : found;
  }

  /** Offline, returns the thread's stored messages, if there are any. @param {Record<string, any>} fields @returns {Promise<Found>} */
  async #thread(fields) {
    const { chat, thread, before = Infinity, after, around, limit } = fields;
    try {
      return await this.#remote(fields);
    } catch (error) {
      const all = isOffline(error) ? await this.#context.messages.thread(chat, thread) : [];
      const found = all.filter(({ seq }) => seq > (after ?? 0) && seq < before);
      if (found.length === 0) throw error;
      const skipped = around ? found.filter(({ seq }) => seq > around).slice(limit / 2).length : 0;
      const start = after === undefined ? Math.max(0, found.length - skipped - limit) : 0;
      const isComplete = all[0].seq === thread && all.length > (all[0].replies ?? 0);
      const hasMore = !isComplete || (after === undefined ? start > 0 : found.length > limit);
      return { messages: found.slice(start, start + limit), hasMore, from: 'device', fallback: true };
    }
  }

  /** @param {string} chat @param {{before?: number, after?: number, limit: number}} where @returns {Promise<Found>} */
  async #range(chat, { before, after, limit }) {
    let local = await this.#context.messages.read(chat, { before, after, limit });
    /** @type {Found['from']} */
    let from = 'device';
    try {
      for (let i = 0; !local.isComplete; i++) {
        const record = this.#context.cache.get(chat);
        const edge = local.edge ?? (record?.head ? record.from : 0);
        if (after !== undefined || (before !== undefined && (!edge || before < edge)))
          return await this.#remote({ chat, before, after, limit });
        const skipsCold = local.messages.length > 0; // old messages must not hold up the recent ones
        if (i === PAGES_MAX) {
          const rest = { chat, before: edge || undefined, limit: limit - local.messages.length, messagesOnly: true };
          const older = await this.#remote(rest, skipsCold);
          return { ...older, messages: [...older.messages, ...local.messages] };
        }
        const page = await this.#context.fetchPage(
          { chat, before: edge || undefined, limit: i === 0 ? limit : PAGE_MAX },
          skipsCold,
        );
        await this.#context.messages.storePage(page, edge);
        from = 'server';
        local = await this.#context.messages.read(chat, { before, after, limit });
        // no older messages remain
        if (!page.messages?.length && !page.hasMore) return { messages: local.messages, hasMore: false, from };
      }
    } catch (error) {
      if (!isOffline(error)) throw error;
      return { messages: local.messages, hasMore: local.hasMore, from, fallback: true };
    }
    return { messages: local.messages, hasMore: local.hasMore, from };
  }

  /** @param {string} chat @param {number} seq @param {number} limit @returns {Promise<Found>} */
  async #around(chat, seq, limit) {
    const older = await this.#context.messages.read(chat, { before: seq + 1, limit: Math.ceil(limit / 2) });
    // As on the server, newer messages fill the rest of the page.
    const newer = await this.#context.messages.read(chat, { after: seq, limit: limit - older.messages.length });
    /** @type {Found} */
    const local = { messages: [...older.messages, ...newer.messages], hasMore: older.hasMore, from: 'device' };
    if (older.isComplete && newer.isComplete) return local;
    return this.#remote({ chat, around: seq, limit }, local.messages.length > 0).catch((error) => {
      if (local.messages.length > 0 && isOffline(error)) return { ...local, fallback: true };
      throw error;
    });
  }

  /**
   * Fetches a page from the server, for example one that is not adjacent to the locally stored range. Edits, deletions
   * and reactions count toward `limit`. If a page holds only those, the next page is fetched with `messagesOnly`.
   * @param {Record<string, any>} fields
   * @returns {Promise<Found>}
   */
  async #remote(fields, skipsCold = false) {
    // The server treats `after: 0` as absent, so request the start of the chat with `fromStart` instead.
    const request = fields.after === 0 ? { ...fields, after: undefined, fromStart: true } : fields;
    const page = await this.#context.fetchPage(request, skipsCold);
    const { after, around, thread, messagesOnly, before = 0 } = fields;
    // In a channel, a page of older messages that was requested without other options may extend the locally stored
    // range. Those messages can then be read offline.
    const isPlain = after === undefined && !around && !thread && !messagesOnly;
    const chat = this.#context.cache.get(fields.chat);
    await this.#context.messages.storePage(page, isPlain && chat?.channel && chat.head ? before : undefined);
    const entries = page.messages ?? [];
    const places = entries.map(({ seq }) => ({ chat: fields.chat, seq }));
    const messages = (await this.#context.messages.get(places)).filter(fields.messagesOnly ? isMessage : isDisplayed);
    if (messages.length > 0 || entries.length === 0 || !page.hasMore)
      return { messages, hasMore: page.hasMore ?? false, from: 'server' };
    const next = fields.after === undefined ? { before: entries[0].seq } : { after: entries[entries.length - 1].seq };
    return this.#remote({ ...fields, around: undefined, messagesOnly: true, ...next }, skipsCold);
  }

  /** @param {string} words @param {string} chat @param {number} [before] @param {Set<number>} [skipped] */
  search(words, chat, before, skipped) {
    const record = this.#context.cache.get(chat);
    const start = before || (record?.head ? record.from : undefined); // by default, where the stored range begins
    return searchPages((options) => this.page(chat, options), words, start, skipped);
  }

  /**
   * Like again(), for an open stream. Downloads only the text that follows `body`, if the server can omit that.
   * @param {{chat: string, seq: number, body: string, pieces: number}} stream
   */
  async restOf({ chat, seq, body, pieces }) {
    const where = seq > 1 ? { after: seq - 1 } : { fromStart: true };
    const known = body && { knownPieces: pieces, knownBytes: new TextEncoder().encode(body).length };
    const page = await this.#context.fetchPage({ chat, ...where, limit: 1, ...known }, false);
    if (page.bodyFrom) page.messages = page.messages?.map((one) => ({ ...one, body: body + (one.body ?? '') }));
    await this.#context.messages.storePage(page);
    return (await this.#context.messages.get([{ chat, seq }]))[0];
  }

  /**
   * Fetches the current version of one message from the server.
   * @param {string} chat
   * @param {number} seq
   */
  async again(chat, seq, skipsCold = false) {
    await this.#remote({ chat, after: seq - 1, limit: 1 }, skipsCold);
    return (await this.#context.messages.get([{ chat, seq }]))[0];
  }
}
