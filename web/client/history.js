// Pages of a conversation, for engine.js: from the device as far as it has them, otherwise from the server, which also fills up
// the device.
import { isLine } from './chats.js';
import { ParleyError } from './errors.js';
import { Search } from './search.js';

/**
 * @typedef {import('./index.js').History} Found
 * @typedef {import('./index.js').HistoryOptions} Options
 */

const PAGES_MAX = 5; // of the server for one page of the application, if most of their entries are changes
const SEARCH_PAGES = 10; // that are looked through at once …
const SEARCH_PAGE = 200; // … of so many messages

export class History {
  #messages;
  #book;
  #ask;

  /**
   * @param {import('./messages.js').Messages} messages @param {import('./chat_cache.js').Book} book
   * @param {(fields: Record<string, any>) => Promise<import('./protocol.js').Page>} ask rejects with `offline` when there is no answer
   */
  constructor(messages, book, ask) {
    this.#messages = messages;
    this.#book = book;
    this.#ask = ask;
  }

  /** @param {string} chat @param {Options} options @returns {Promise<Found>} */
  async page(chat, { before, after, around, limit = 50, thread }) {
    if (thread) return this.#remote({ chat, before, after, around, limit, thread });
    if (around) return this.#around(chat, around, limit);
    let local = await this.#messages.read(chat, { before, after, limit });
    /** @type {Found['from']} */
    let from = 'device';
    try {
      for (let i = 0; i < PAGES_MAX && !local.isWhole; i++) {
        const record = this.#book.get(chat);
        const edge = record?.head ? record.from : 0;
        if (after !== undefined || (before !== undefined && (!edge || before < edge)))
          return await this.#remote({ chat, before, after, limit });
        const page = await this.#ask({ chat, before: edge || undefined, limit });
        await this.#messages.takePage(page, edge);
        from = 'server';
        local = await this.#messages.read(chat, { before, after, limit });
        if (!page.messages?.length && !page.hasMore) return { messages: local.messages, hasMore: false, from }; // nothing is left there
      }
    } catch (error) {
      if (!isOffline(error)) throw error;
    }
    return { messages: local.messages, hasMore: local.hasMore, from };
  }

  /** @param {string} chat @param {number} seq @param {number} limit @returns {Promise<Found>} */
  async #around(chat, seq, limit) {
    const older = await this.#messages.read(chat, { before: seq + 1, limit: Math.ceil(limit / 2) });
    const newer = await this.#messages.read(chat, { after: seq, limit: Math.floor(limit / 2) });
    /** @type {Found} */
    const local = { messages: [...older.messages, ...newer.messages], hasMore: older.hasMore, from: 'device' };
    if (older.isWhole && newer.isWhole) return local;
    return this.#remote({ chat, around: seq, limit }).catch((error) => {
      if (local.messages.length > 0 && isOffline(error)) return local;
      throw error;
    });
  }

  /**
   * A page that does not join what is on the device. The server counts changes of messages, too: behind a page of nothing else, the next
   * one is asked for.
   * @param {Record<string, any>} fields @returns {Promise<Found>}
   */
  async #remote(fields) {
    const page = await this.#ask(fields.after === 0 ? { ...fields, after: undefined, fromStart: true } : fields); // 0 counts as absent there
    await this.#messages.takePage(page);
    const entries = page.messages ?? [];
    const places = entries.map(({ seq }) => ({ chat: fields.chat, seq }));
    const messages = (await this.#messages.get(places)).filter(isLine);
    if (messages.length > 0 || entries.length === 0 || !page.hasMore)
      return { messages, hasMore: page.hasMore ?? false, from: 'server' };
    const next = fields.after === undefined ? { before: entries[0].seq } : { after: entries[entries.length - 1].seq };
    return this.#remote({ ...fields, around: undefined, ...next });
  }

  /**
   * Messages with these words before the part that is on the device, or before `before`: page by page, until some are found.
   * @param {string} words @param {string} chat @param {number} [before] @returns {Promise<import('./index.js').Older>}
   */
  async search(words, chat, before) {
    const record = this.#book.get(chat);
    let edge = before ?? (record?.head ? record.from : undefined);
    for (let i = 1; ; i++) {
      const { messages, hasMore } = await this.page(chat, { before: edge, limit: SEARCH_PAGE });
      if (messages.length === 0 && hasMore)
        throw new ParleyError({ name: 'offline', message: 'the server did not answer' });
      const search = new Search();
      for (const message of messages) if (message.kind === 'text') search.put(message);
      const found = new Set(search.find(words, { limit: SEARCH_PAGE }).map(({ seq }) => seq));
      edge = messages[0]?.seq ?? 0;
      if (found.size > 0 || !hasMore || i === SEARCH_PAGES) {
        return {
          messages: messages.filter(({ seq }) => found.has(seq)).reverse(),
          before: edge,
          beforeMs: messages[0]?.tsMs ?? 0,
          hasMore,
        };
      }
    }
  }

  /** This message as the server has it now. @param {string} chat @param {number} seq */
  async again(chat, seq) {
    await this.#remote({ chat, after: seq - 1, limit: 1 });
    return (await this.#messages.get([{ chat, seq }]))[0];
  }
}

/** Is the server away, or does it answer only later? @param {unknown} error */
const isOffline = (error) => error instanceof ParleyError && (error.name === 'offline' || error.afterMs !== undefined);
