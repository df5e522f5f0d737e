// The messages on this device: entries of the inbox and pages of the server go in, pages and search results come out.
//
// Each entry of a chat is a row, also those that only change an older one. Between `from` and `head` of its chat no row is
// missing, so pages from there need no server. Other rows are pages that somebody looked at further up; they are kept in step
// like all others. A message carries in `asOf` up to which entry of its chat it has all changes.
import { changeMessage, changeQuote, isLine, presentMessage, takeEntry } from './chats.js';
import { Search } from './search.js';

/**
 * @typedef {import('./internal.js').StoredMessage} StoredMessage
 * @typedef {import('./internal.js').Put} Put
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./protocol.js').Page} Page
 */

const SLACK = 1.25; // messages are dropped when a chat has so many times what it keeps
const PIECE = 5000; // rows that are read at once while a search waits for them …
const SMALL_PIECE = 500; // … and while nobody does: they take a few ms

/** @param {number} n */
export const number = (n) => String(n).padStart(16, '0');
/** @param {string} chat @param {number} seq */
const rowOf = (chat, seq) => `m/${chat}/${number(seq)}`;
/** @param {string} chat @param {number} quoted @param {number} reply */
const quoteOf = (chat, quoted, reply) => `q/${chat}/${number(quoted)}/${number(reply)}`;

// Rows as they will be when this is written.
class Changes {
  /** @type {Map<string, any>} */
  put = new Map();
  /** @type {[string, string][]} */
  clear = [];
  /** @type {Map<string, StoredMessage>} messages that have changed, the last state of each */
  changed = new Map();
  /** @type {Set<string>} chats of which entries are missing here */
  gaps = new Set();
  #rows;

  /** @param {import('./internal.js').Rows} rows */
  constructor(rows) {
    this.#rows = rows;
  }

  /** @param {string} key */
  async get(key) {
    return this.put.has(key) ? this.put.get(key) : (await this.#rows.get([key]))[0];
  }

  /** @param {string} from @param {string} to */
  drop(from, to) {
    for (const key of this.put.keys()) if (key >= from && key < to) this.put.delete(key);
    this.clear.push([from, to]);
  }

  /** @param {StoredMessage} old @param {StoredMessage} now */
  replace(old, now) {
    if (now === old) return;
    const key = rowOf(now.chat, now.seq);
    this.put.set(key, now);
    this.changed.set(key, now);
  }
}

export class Messages {
  #rows;
  #book;
  #me;
  #keep;
  /** @type {{texts: Search, next: string} | null} texts of the rows before this key; '': of all */
  #index = null;
  /** @type {Promise<unknown>} the last of those that read rows and write them back: one at a time */
  #last = Promise.resolve();

  /**
   * @param {import('./internal.js').Rows} rows @param {import('./chat_cache.js').Book} book @param {string} me
   * @param {number} keep entries of a chat; the server has the older ones
   */
  constructor(rows, book, me, keep) {
    this.#keep = keep;
    this.#rows = rows;
    this.#book = book;
    this.#me = me;
  }

  /** @template T @param {() => Promise<T>} work @returns {Promise<T>} */
  alone(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /**
   * Take entries of the inbox, and keep them with their chats.
   * @param {StoredMessage[]} entries
   * @returns {Promise<{changed: Message[], stale: Message[], gaps: Set<string>}>} older messages as they are now; edits whose text only the
   *   server has; chats of which entries before these are missing
   */
  takeEntries(entries) {
    return this.alone(async () => {
      const changes = new Changes(this.#rows);
      const stale = [];
      for (const entry of entries) {
        await this.#take(entry, changes);
        if (entry.kind === 'edited' && entry.off) stale.push(entry);
      }
      await this.#write(changes);
      return { changed: [...changes.changed.values()].map(presentMessage), stale, gaps: changes.gaps };
    });
  }

  /** @param {StoredMessage} entry @param {Changes} changes */
  async #take(entry, changes) {
    const chat = this.#book.edit(entry.chat);
    const key = rowOf(chat.id, entry.seq);
    const before = chat.head;
    takeEntry(chat, entry, this.#me);
    if (before > 0 && entry.seq > before + 1) {
      // one was away: what is here may have changed
      this.#drop(chat.id, entry.seq, changes);
      changes.gaps.add(chat.id);
    }
    if (chat.head - chat.from >= this.#keep * SLACK) {
      chat.from = chat.head - this.#keep + 1;
      chat.atStart = false;
      this.#drop(chat.id, chat.from, changes);
    }
    const old = entry.seq <= before ? await changes.get(key) : undefined;
    if (!old || (old.asOf ?? 0) < entry.seq) changes.put.set(key, { ...entry, asOf: entry.seq });
    if (entry.quote) changes.put.set(quoteOf(chat.id, entry.quote.seq, entry.seq), entry.seq);
    if (isLine(entry) || !entry.refSeq) return;
    const target = await changes.get(rowOf(chat.id, entry.refSeq));
    if (target) changes.replace(target, changeMessage(target, entry, this.#me));
    if (chat.last?.seq === entry.refSeq) chat.last = changeMessage(chat.last, entry, this.#me);
    if (entry.kind === 'edited' || entry.kind === 'deleted') await this.#changeQuotes(entry, changes);
  }

  /** Everything before this entry. @param {string} chat @param {number} seq @param {Changes} changes */
  #drop(chat, seq, changes) {
    changes.drop(`m/${chat}/`, rowOf(chat, seq));
    changes.drop(`q/${chat}/`, quoteOf(chat, seq, 0));
  }

  /** @param {StoredMessage} entry @param {Changes} changes */
  async #changeQuotes(entry, changes) {
    const { chat, refSeq = 0 } = entry;
    const kept = await this.#rows.range(quoteOf(chat, refSeq, 0), quoteOf(chat, refSeq + 1, 0));
    const prefix = quoteOf(chat, refSeq, 0).slice(0, -16);
    const fresh = [...changes.put].filter(([key]) => key.startsWith(prefix)).map(([, seq]) => seq);
    for (const seq of new Set([...kept, ...fresh])) {
      const reply = await changes.get(rowOf(chat, seq));
      if (reply) changes.replace(reply, changeQuote(reply, entry));
    }
  }

  /** @param {Changes} changes */
  async #write({ put, clear }) {
    await this.#rows.write({ clear, put: [...put, ...this.#book.takeRows()] });
    if (!this.#index) return;
    const { texts, next } = this.#index;
    if (clear.length > 0)
      this.#index = null; // rare: the next search begins anew
    else for (const [key, value] of put) if (key.startsWith('m/') && (!next || key < next)) putText(texts, value);
  }

  /** The inbox begins anew: nothing that is here can be trusted. @param {Put[]} put */
  clear(put) {
    return this.alone(async () => {
      const clear = /** @type {[string, string][]} */ (['m', 'q', 'c'].map((table) => [`${table}/`, `${table}0`]));
      await this.#rows.write({ clear, put: [...put, ...this.#book.takeRows()] });
      this.#index = null;
    });
  }

  /**
   * Keep a page of the server. before: it was asked for what is before this entry; 0: for the newest.
   * @param {Page} page @param {number} [before] absent: for something else
   */
  takePage(page, before) {
    return this.alone(async () => {
      const changes = new Changes(this.#rows);
      const asOf = page.lastSeq ?? 0;
      const later = (await this.#rows.range(rowOf(page.chat, asOf + 1), `m/${page.chat}0`)).filter(
        (entry) => !isLine(entry),
      );
      const messages = page.messages ?? [];
      const old = await this.#rows.get(messages.map(({ seq }) => rowOf(page.chat, seq)));
      messages.forEach((message, i) => {
        if ((old[i]?.asOf ?? 0) > asOf) return;
        const now = later.reduce(
          (one, entry) => (entry.refSeq === one.seq ? changeMessage(one, entry, this.#me) : one),
          { ...message, asOf },
        );
        changes.put.set(rowOf(page.chat, message.seq), now);
        if (message.quote) changes.put.set(quoteOf(page.chat, message.quote.seq, message.seq), message.seq);
      });
      if (before !== undefined) this.#extend(page, before);
      await this.#forget(page.chat, page.oldestAvailable ?? 1, changes);
      await this.#write(changes);
    });
  }

  /** The server has deleted what was before this entry: so does the device. @param {string} id @param {number} oldest @param {Changes} changes */
  async #forget(id, oldest, changes) {
    const chat = this.#book.get(id);
    if (oldest === 1 || !chat || (await this.#rows.range(rowOf(id, 0), rowOf(id, oldest), 1)).length === 0) return;
    this.#drop(id, oldest, changes);
    if (chat.head < oldest || chat.from > oldest) return;
    Object.assign(this.#book.edit(id), { from: oldest, atStart: true });
  }

  /** @param {Page} page @param {number} before */
  #extend(page, before) {
    const chat = this.#book.edit(page.chat);
    const first = page.messages?.[0]?.seq ?? 0;
    const last = before ? before - 1 : (page.lastSeq ?? 0);
    if (chat.head === 0) {
      if (before || !first) return;
      chat.from = first;
      chat.head = last;
    } else if (last < chat.from - 1 || first > chat.from) {
      return; // a hole would be between them
    }
    if (first) chat.from = Math.min(chat.from, first);
    chat.atStart = !page.hasMore;
  }

  /**
   * Lines from the gapless part of a chat.
   * @param {string} id @param {{before?: number, after?: number, limit: number}} where
   * @returns {Promise<{messages: Message[], hasMore: boolean, isWhole: boolean}>} isWhole: the server could add nothing
   */
  async read(id, { before, after, limit }) {
    const chat = this.#book.get(id);
    if (!chat || chat.head === 0) return { messages: [], hasMore: true, isWhole: false };
    const { from, head, atStart } = chat;
    if (after !== undefined) {
      if (after < from - 1) return { messages: [], hasMore: true, isWhole: false };
      const lines = await this.#collect(id, after + 1, head, limit, 1);
      return { messages: lines, hasMore: lines.length === limit && lines[limit - 1].seq < head, isWhole: true };
    }
    if (before !== undefined && (before < from || before > head + 1))
      return { messages: [], hasMore: true, isWhole: false };
    const lines = await this.#collect(id, from, (before ?? head + 1) - 1, limit, -1);
    const hasMore = !atStart || (lines.length === limit && lines[0].seq > from);
    return { messages: lines, hasMore, isWhole: lines.length === limit || atStart };
  }

  /** Up to limit lines from low..high, from its beginning (1) or its end (-1). @param {string} id @param {number} low @param {number} high @param {number} limit @param {1 | -1} step */
  async #collect(id, low, high, limit, step) {
    /** @type {StoredMessage[]} */
    let lines = [];
    while (low <= high && lines.length < limit) {
      const begin = step > 0 ? low : Math.max(low, high - limit + 1);
      const end = step > 0 ? Math.min(high, low + limit - 1) : high;
      const rows = (await this.#rows.range(rowOf(id, begin), rowOf(id, end + 1))).filter(isLine);
      lines = step > 0 ? [...lines, ...rows].slice(0, limit) : [...rows, ...lines].slice(-limit);
      if (step > 0) low = end + 1;
      else high = begin - 1;
    }
    return lines.map(presentMessage);
  }

  /** These messages, as far as they are on the device. @param {{chat: string, seq: number}[]} places @returns {Promise<Message[]>} */
  async get(places) {
    const rows = await this.#rows.get(places.map(({ chat, seq }) => rowOf(chat, seq)));
    return rows.filter(Boolean).map(presentMessage);
  }

  /** @param {string} words @param {{chat?: string, limit?: number}} [options] */
  async search(words, options) {
    while (this.#index?.next !== '') await this.readTexts(PIECE);
    return this.get(this.#index?.texts.find(words, options) ?? []);
  }

  /** Read on for the search. @param {number} [most] rows @returns {Promise<boolean>} has it all texts now? */
  readTexts(most = SMALL_PIECE) {
    return this.alone(async () => {
      const index = (this.#index ??= { texts: new Search(), next: 'm/' });
      if (!index.next) return true;
      const rows = await this.#rows.range(index.next, 'm0', most);
      for (const row of rows) putText(index.texts, row);
      const last = rows.length < most ? undefined : rows[rows.length - 1];
      index.next = last ? `${rowOf(last.chat, last.seq)}\0` : '';
      return !last;
    });
  }
}

/** @param {Search} texts @param {StoredMessage} message */
function putText(texts, message) {
  if (message.kind === 'text') texts.put(message);
}
