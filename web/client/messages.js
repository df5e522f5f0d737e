// Local message store. Saves inbox entries and history pages, and serves pages and search results.
//
// Every entry of a chat is stored as a row, including entries that only modify an earlier one. The rows with a seq
// from `chat.from` to `chat.head` have no gaps, so that range can be read without the server. Rows outside that
// range come from older pages that the user viewed; edits and deletions are applied to them too. A message's `asOf`
// is the seq of the last entry that has been applied to it.
//
// The rows `x/` list the disappearing messages by time (expiry.js), and the rows `u/` list the messages that lack a
// decryption key. Such rows may outlive their messages.
import {
  addsUser,
  applyEntry,
  applyToMessage,
  asDeleted,
  asHidden,
  isDisplayed,
  isSameReaction,
  toPublicMessage,
  withoutErased,
} from './chats.js';
import { withoutCleared } from './cleared.js';
import { deadlineOf, withoutExpired } from './expiry.js';
import { SearchIndex } from './search_index.js';

/**
 * @typedef {import('./internal.js').StoredMessage} StoredMessage
 * @typedef {import('./internal.js').Put} Put
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./protocol.js').Page} Page
 */

const SLACK = 1.25; // a chat is trimmed to #keep entries when it grows to SLACK times that number

/** @param {number} n */
export const padded = (n) => String(n).padStart(16, '0');
/** @param {string} chat @param {number} seq */
const rowOf = (chat, seq) => `m/${chat}/${padded(seq)}`;
/** @param {string} chat @param {number} quoted @param {number} reply */
const quoteOf = (chat, quoted, reply) => `q/${chat}/${padded(quoted)}/${padded(reply)}`;
/** @param {{ms: number, chat: string, seq: number}} timer */
const timerOf = ({ ms, chat, seq }) => `x/${padded(ms)}/${chat}/${seq}`;
/** @param {{chat: string, seq: number}} place */
const unreadableOf = ({ chat, seq }) => `u/${chat}/${padded(seq)}`;
/** @param {StoredMessage} message */
const reasonsOf = ({ undecryptable, quote }) => [undecryptable, quote?.undecryptable];
/** @param {StoredMessage | null} [message] */
const lacksKey = (message) =>
  message?.kind === 'text' && reasonsOf(message).some((reason) => reason && reason !== 'invalid');
/**
 * Returns the parts of a message that can change, for comparison. streams/reader.js reports an open stream's text.
 * @param {StoredMessage} message
 */
const mutableOf = ({ quote, reactions = [], ...message }) =>
  JSON.stringify([
    message.stream === 'open' || [message.body, message.stream, message.metadata],
    [message.deleted, message.hidden, message.editedMs, message.replies, message.deletedReplies, message.undecryptable],
    [message.senderName, message.userNames, message.mentions, message.lastReplyMs],
    [quote?.body || '', quote?.deleted || false, quote?.senderName, quote?.undecryptable],
    reactions.map(({ reaction, count, mine }) => [reaction, count, !mine]),
  ]);

// A batch of writes that is not stored yet. Its read methods return the stored rows with these writes applied.
class Changes {
  /** @type {Map<string, any>} */
  put = new Map();
  /** @type {[string, string][]} */
  clear = [];
  purge = false; // see Batch.purge
  /** @type {Map<string, StoredMessage>} The latest version of each changed message. */
  changed = new Map();
  /** @type {Set<string>} Chats of which this device has missed some entries. */
  gaps = new Set();
  /** @type {Map<string, import('./protocol.js').MessageAt>} Messages whose text or quote must be fetched. */
  stale = new Map();
  /** @type {Map<string, StoredMessage>} For each chat and erased user, the last entry that reports the erasure. */
  erasures = new Map();
  #rows;

  /** @param {import('./internal.js').Rows} rows */
  constructor(rows) {
    this.#rows = rows;
  }

  /** @param {string} key */
  async get(key) {
    if (this.put.has(key)) return this.put.get(key);
    return this.#isDropped(key) ? undefined : (await this.#rows.get([key]))[0];
  }

  /** @param {string} key */
  #isDropped(key) {
    return this.clear.some(([from, to]) => key >= from && key < to);
  }

  /** @param {string} from @param {string} to @param {(value: any) => string} keyOf */
  async range(from, to, keyOf) {
    const isCurrent = (/** @type {string} */ key) => !this.#isDropped(key) && !this.put.has(key);
    const stored = (await this.#rows.range(from, to)).filter((value) => isCurrent(keyOf(value)));
    return [...stored, ...[...this.put].filter(([key]) => key >= from && key < to).map(([, value]) => value)];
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
  /** @type {(messages: Message[]) => void} Receives the stored messages that a history page has changed. */
  onChanged = () => {};
  /** @type {typeof import('./threads/timeline.js').annotate | undefined} */
  annotate;
  index;
  #rows;
  #cache;
  #me;
  #keep;
  #schedule;
  /** @type {Map<string, {chat: string, asOf: number}>} The rows that a page has changed, until an event reports them. */
  #unreported = new Map();
  #lastErased = ''; // the last erased user whose name #erase() removed from all chats
  /** @type {Promise<unknown>} The tail of the queue that serializes read-modify-write operations. */
  #last = Promise.resolve();

  /**
   * @param {import('./internal.js').Rows} rows
   * @param {import('./chat_cache.js').ChatCache} cache
   * @param {string} me
   * @param {number} keep The number of entries to keep per chat.
   * @param {(ms: number) => void} schedule Requests a call of expire() at this time.
   */
  constructor(rows, cache, me, keep, schedule) {
    this.#schedule = schedule;
    this.#keep = keep;
    this.#rows = rows;
    this.#cache = cache;
    this.#me = me;
    this.index = new SearchIndex(rows, cache, rowOf, this.serialize.bind(this));
  }

  /** @template T @param {() => Promise<T>} work @returns {Promise<T>} */
  serialize(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /**
   * Applies inbox entries and persists them together with their chats.
   * @param {StoredMessage[]} entries
   * @returns {Promise<{changed: Message[], stale: Iterable<{chat: string, seq: number}>, gaps: Set<string>}>} `changed`
   *   has the earlier messages that were updated. `stale` has the messages that must be fetched from the server.
   *   `gaps` has the chats in which entries were skipped.
   */
  applyEntries(entries) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      for (const entry of entries) {
        const rowAt = (/** @type {number} */ seq) => changes.get(rowOf(entry.chat, seq));
        await this.#apply(this.annotate ? await this.annotate(entry, rowAt) : entry, changes);
      }
      for (const entry of changes.erasures.values()) await this.#erase(entry, changes);
      await this.#addUnreported(changes);
      await this.#write(changes);
      const changed = [...changes.changed.values()].filter(isDisplayed).map(toPublicMessage);
      return { changed, stale: changes.stale.values(), gaps: changes.gaps };
    });
  }

  /** @param {StoredMessage} entry @param {Changes} changes */
  async #apply(entry, changes) {
    const chat = this.#cache.edit(entry.chat);
    const key = rowOf(chat.id, entry.seq);
    const before = chat.head;
    applyEntry(chat, entry, this.#me);
    if (before > 0 && (entry.seq > before + 1 || (entry.seq > before && addsUser(entry, this.#me)))) {
      // This device has missed entries of the chat, or the user has rejoined and received no entries while not a
      // member. The missed entries may have changed stored messages (text, deletion, reactions, reply counts), so
      // discard the chat's older rows.
      await this.#drop(chat.id, entry.seq, changes);
      changes.gaps.add(chat.id);
      if (chat.kind === 'direct') chat.outdated = true; // they may also have changed its pins and rules
    }
    if (entry.chatDeleted) {
      for (const row of await changes.range(rowOf(chat.id, 0), rowOf(chat.id, entry.seq), ({ seq }) =>
        rowOf(chat.id, seq),
      ))
        changes.replace(row, asDeleted(row));
      await this.#drop(chat.id, entry.seq, changes);
    }
    if (chat.head - chat.from >= this.#keep * SLACK) {
      chat.from = chat.head - this.#keep + 1;
      chat.atStart = false;
      await this.#drop(chat.id, chat.from, changes);
    }
    const old = entry.seq <= before || chat.channel ? await changes.get(key) : undefined;
    if (!old || (old.asOf ?? 0) < entry.seq) changes.put.set(key, { ...entry, asOf: entry.asOf ?? entry.seq });
    if (entry.quote) changes.put.set(quoteOf(chat.id, entry.quote.seq, entry.seq), entry.seq);
    if (chat.own.hidden?.includes(entry.seq)) await this.#hide(chat.id, entry.seq, changes);
    if (entry.erased) changes.erasures.set(`${chat.id} ${entry.sender}`, entry);
    for (const seq of await affectedBy(entry, changes)) {
      const message = await changes.get(rowOf(chat.id, seq));
      // A history page may have brought this change already. Report it all the same: the application may have only
      // the version of an earlier event.
      if (message?.asOf >= entry.seq && entry.kind !== 'pinned') changes.changed.set(rowOf(chat.id, seq), message);
      if (message) changes.replace(message, applyToMessage(message, entry, this.#me));
      if (entry.kind === 'edited' && entry.off) changes.stale.set(rowOf(chat.id, seq), { chat: chat.id, seq });
    }
    const { last } = chat;
    // A summary that is ahead of the entries has counted this reply already. The root's row counts each one once.
    if (last && last.seq === entry.thread)
      this.#cache.edit(chat.id).last = (await changes.get(rowOf(chat.id, last.seq))) ?? last;
    if (entry.kind === 'edited' && entry.off && last && last.quote?.seq === entry.refSeq)
      changes.stale.set(rowOf(chat.id, last.seq), { chat: chat.id, seq: last.seq });
  }

  /**
   * Deletes all rows of a channel and starts an empty stored range after the entry `head`.
   * @param {string} id
   * @param {number} head 0 for no stored range.
   * @returns {Promise<boolean>} True if the channel had rows.
   */
  restart(id, head) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      // Delete the channel's rows only if it has any, because every deletion discards the search index.
      const hadRows = (await this.#rows.range(`m/${id}/`, `m/${id}0`, 1)).length > 0;
      if (hadRows) for (const table of ['m', 'q']) changes.drop(`${table}/${id}/`, `${table}/${id}0`);
      Object.assign(this.#cache.edit(id), { from: head && head + 1, head, noted: head, atStart: false });
      await this.#write(changes);
      return hadRows;
    });
  }

  /**
   * Deletes the rows of a chat that has `rejoined`. A former member misses the entries that change these messages, and
   * reads history without reactions and reply counts. A channel has no entries for its reactions.
   * @param {string} id
   */
  discardRejoined(id) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      await this.#drop(id, Number.MAX_SAFE_INTEGER, changes);
      const chat = this.#cache.edit(id);
      Object.assign(chat, { from: chat.head && chat.head + 1, atStart: false, rejoined: false });
      await this.#write(changes);
    });
  }

  /**
   * Replaces the reaction counts of a channel's posts. The new counts do not say which reactions are the user's own,
   * so the stored `mine` flags are kept.
   * @param {string} chat
   * @param {Map<number, import('./protocol.js').Reaction[]>} counts The new counts, by the seq of the post.
   * @returns {Promise<Message[]>} The messages that changed.
   */
  setReactions(chat, counts) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      for (const [seq, all] of counts) {
        /** @type {StoredMessage | undefined} */
        const post = await changes.get(rowOf(chat, seq));
        if (!post || post.deleted) continue;
        const own = (post.reactions ?? []).filter(({ mine }) => mine);
        const reactions = all.map((one) =>
          own.some(({ reaction }) => isSameReaction(reaction, one.reaction)) ? { ...one, mine: true } : one,
        );
        if (JSON.stringify(reactions) === JSON.stringify(post.reactions ?? [])) continue;
        changes.replace(post, { ...post, reactions: reactions.length > 0 ? reactions : undefined });
      }
      if (changes.put.size > 0) await this.#write(changes);
      return [...changes.changed.values()].map(toPublicMessage);
    });
  }

  /**
   * Marks the messages listed in each state's `hidden` field as deleted, and persists the changed chats. The field
   * lists the messages that the user deleted for themselves after leaving the chat.
   * @param {import('./protocol.js').ChatState[]} states
   * @returns {Promise<Message[]>} The messages that changed.
   */
  applyHidden(states) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      for (const { chat, hidden = [] } of states) for (const seq of hidden) await this.#hide(chat, seq, changes);
      await this.#write(changes);
      return [...changes.changed.values()].map(toPublicMessage);
    });
  }

  /**
   * Deletes the entries that the user has cleared, unless that is done already. #write() stores no further ones.
   * @param {string} id
   */
  dropCleared(id) {
    return this.serialize(async () => {
      const chat = this.#cache.get(id);
      const seq = chat?.own.clearedSeq;
      if (!seq || seq === chat.droppedSeq) return;
      // A new device can have the state of thousands of ended chats, and each purge is slow.
      if (!chat.last && (await this.#rows.range(`m/${id}/`, `m/${id}0`, 1)).length === 0) {
        if (this.#cache.get(id)?.own.clearedSeq === seq) this.#cache.edit(id).droppedSeq = seq;
        return;
      }
      const changes = new Changes(this.#rows);
      changes.purge = true;
      await this.#drop(id, seq + 1, changes);
      for (const row of await this.#rows.range(rowOf(id, seq + 1), `m/${id}0`))
        changes.replace(row, withoutCleared(row, seq));
      if (this.#cache.get(id)?.own.clearedSeq === seq) this.#cache.edit(id).droppedSeq = seq;
      await this.#write(changes);
    });
  }

  /** @param {string} chat @param {number} seq @param {Changes} changes */
  async #hide(chat, seq, changes) {
    const message = await changes.get(rowOf(chat, seq));
    if (message) changes.replace(message, asHidden(message));
    const last = this.#cache.get(chat)?.last;
    if (last?.seq === seq && !last.hidden) this.#cache.edit(chat).last = asHidden(last);
  }

  /**
   * Removes the content that has disappeared by `now` from messages, edits, quotes and the chat list.
   * @param {number} now
   * @returns {Promise<Message[]>} The messages that changed.
   */
  expire(now) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      const later = `x/${padded(Math.floor(now) + 1)}`;
      const timers = await this.#rows.range('x/', later);
      for (const timer of timers) changes.put.set(timerOf(timer), undefined);
      for (const row of await this.#rows.get(timers.map(({ chat, seq }) => rowOf(chat, seq))))
        if (row) changes.replace(row, withoutExpired(row, now));
      for (const { chat, seq, deleted } of changes.changed.values()) if (deleted) this.#unpin(chat, seq);
      changes.purge = this.#expirePreviews(now) || timers.length > 0;
      if (changes.purge) await this.#write(changes);
      for (const { ms } of await this.#rows.range(later, 'x0', 1)) this.#schedule(ms);
      return [...changes.changed.values()].filter(isDisplayed).map(toPublicMessage);
    });
  }

  /** @param {string} chat @param {number} seq */
  #unpin(chat, seq) {
    const pins = this.#cache.get(chat)?.pinnedMessages;
    if (pins?.includes(seq)) this.#cache.edit(chat).pinnedMessages = pins.filter((one) => one !== seq);
  }

  /**
   * Expires each chat's last message, which has no row if it came with the chat list. Returns true if any changed.
   * @param {number} now
   */
  #expirePreviews(now) {
    let isChanged = false;
    for (const id of this.#cache.ids) {
      const last = this.#cache.get(id)?.last;
      if (last && deadlineOf(last) <= now) {
        this.#cache.edit(id).last = withoutExpired(last, now);
        isChanged = true;
      }
      this.#schedule(deadlineOf(this.#cache.get(id)?.last));
    }
    return isChanged;
  }

  /**
   * Handles an entry that reports the erasure of a user: removes the user's name from the messages of the entry's
   * chat. The first such entry for a user removes the name from all chats, because the server sends no entry for a
   * chat that the erased user had left without writing in it.
   * @param {StoredMessage} entry
   * @param {Changes} changes
   */
  async #erase(entry, changes) {
    const chats = this.#lastErased === entry.sender ? [entry.chat] : this.#cache.ids;
    this.#lastErased = entry.sender;
    for (const id of chats) {
      for (const row of await changes.range(rowOf(id, 0), `m/${id}0`, ({ seq }) => rowOf(id, seq)))
        changes.replace(row, withoutErased(row, entry));
      const { last, peer } = this.#cache.get(id) ?? {};
      if (last && withoutErased(last, entry) !== last) this.#cache.edit(id).last = withoutErased(last, entry);
      if (peer === entry.sender && (last?.tsMs ?? 0) <= (entry.tsMs ?? 0)) this.#cache.edit(id).peerName = '';
    }
  }

  /**
   * Deletes all entries of a chat before `seq`.
   * @param {string} chat
   * @param {number} seq
   * @param {Changes} changes
   */
  async #drop(chat, seq, changes) {
    changes.drop(`m/${chat}/`, rowOf(chat, seq));
    changes.drop(`q/${chat}/`, quoteOf(chat, seq, 0));
    // A remaining reply may quote a deleted row. Restore its row in the quote index (`q/`), because its quote must
    // still be updated if the quoted message is later edited or deleted.
    for (const row of await changes.range(rowOf(chat, seq), `m/${chat}0`, (one) => rowOf(chat, one.seq)))
      if (row.quote?.seq < seq) changes.put.set(quoteOf(chat, row.quote.seq, row.seq), row.seq);
  }

  /** @param {Changes} changes */
  async #write({ put, clear, purge }) {
    for (const [key, row] of put) {
      const clearedSeq = key.startsWith('m/') && this.#cache.get(row.chat)?.own.clearedSeq;
      if (!clearedSeq) continue;
      if (row.seq <= clearedSeq) put.delete(key);
      else put.set(key, withoutCleared(row, clearedSeq));
    }
    for (const [key, row] of put) {
      if (key.startsWith('m/') && lacksKey(row)) put.set(unreadableOf(row), { chat: row.chat, seq: row.seq });
      if (!key.startsWith('m/') || deadlineOf(row) === Infinity) continue;
      const timer = { ms: deadlineOf(row), chat: row.chat, seq: row.seq };
      put.set(timerOf(timer), timer);
      this.#schedule(timer.ms);
    }
    await this.#rows.write({ clear, put: [...put, ...this.#cache.takeDirtyRows()], purge });
    if (clear.length > 0) this.index.discard();
    else for (const [key, value] of put) if (key.startsWith('m/')) this.index.put(value);
  }

  /**
   * Deletes all messages and chats for a resync.
   * @param {Put[]} put Rows to store in the same write.
   */
  clear(put) {
    return this.serialize(async () => {
      const clear = /** @type {[string, string][]} */ (['m', 'q', 'c'].map((table) => [`${table}/`, `${table}0`]));
      await this.#rows.write({ clear, put: [...put, ...this.#cache.takeDirtyRows()] });
      this.index.discard();
    });
  }

  /**
   * Stores a history page from the server.
   * @param {import('./internal.js').FetchedPage} page
   * @param {number} [before] The seq before which the page was requested, or 0 for the newest page. Omit it for a
   *   page that does not extend the stored range.
   */
  storePage(page, before) {
    return this.serialize(async () => {
      const changes = new Changes(this.#rows);
      const { chat: id, lastSeq: asOf = 0, messages = [], head } = page;
      // If the chat had no stored range at the time of the request, all of its range has arrived since.
      const first = head === 0 ? this.#cache.get(id)?.from : head && head + 1;
      const later = await this.#rows.range(rowOf(id, Math.min(first || Infinity, asOf + 1)), `m/${id}0`);
      const old = await this.#rows.get(messages.map(({ seq }) => rowOf(id, seq)));
      messages.forEach((message, i) => {
        if (old[i]?.asOf > asOf) return;
        const now = later.reduce((one, entry) => applyToMessage(one, entry, this.#me), { ...message, asOf });
        changes.put.set(rowOf(id, message.seq), now);
        if (old[i] && isDisplayed(now) && mutableOf(old[i]) !== mutableOf(now))
          this.#unreported.set(rowOf(id, now.seq), { chat: id, asOf });
        if (lacksKey(old[i]) && reasonsOf(old[i]).join() !== reasonsOf(now).join()) changes.replace(old[i], now);
        const last = this.#cache.get(id)?.last;
        if (last?.seq === now.seq && (last?.asOf ?? 0) <= now.asOf) this.#cache.edit(id).last = now;
        if (message.quote) changes.put.set(quoteOf(id, message.quote.seq, message.seq), message.seq);
      });
      if (before !== undefined) this.#extend(page, before);
      await this.#dropExpired(id, page.oldestAvailable ?? 1, changes);
      await this.#addUnreported(changes);
      await this.#write(changes);
      if (changes.changed.size > 0) this.onChanged([...changes.changed.values()].map(toPublicMessage));
    });
  }

  /**
   * Reports the messages that a page has changed. It leaves them to the entries that the page has overtaken, for as
   * long as those are still to come, so that no change is reported twice. A former member receives no entries.
   * @param {Changes} changes
   */
  async #addUnreported(changes) {
    for (const [key, { chat: id, asOf }] of this.#unreported) {
      const chat = this.#cache.get(id);
      const isAwaited = chat?.head && chat.head < asOf && chat.role !== 'none' && !chat.own.left;
      if (isAwaited && !changes.changed.has(key)) continue;
      this.#unreported.delete(key);
      const message = await changes.get(key);
      if (message) changes.changed.set(key, message);
    }
  }

  /**
   * Deletes the entries before `oldest`, which have expired on the server.
   * @param {string} id
   * @param {number} oldest
   * @param {Changes} changes
   */
  async #dropExpired(id, oldest, changes) {
    const chat = this.#cache.get(id);
    if (oldest === 1 || !chat || (await this.#rows.range(rowOf(id, 0), rowOf(id, oldest), 1)).length === 0) return;
    await this.#drop(id, oldest, changes);
    if (chat.head < oldest || chat.from > oldest) return;
    Object.assign(this.#cache.edit(id), { from: oldest, atStart: true });
  }

  /** @param {Page} page @param {number} before */
  #extend(page, before) {
    const chat = this.#cache.edit(page.chat);
    const first = page.messages?.[0]?.seq ?? 0;
    const last = before ? before - 1 : (page.lastSeq ?? 0);
    if (chat.head === 0) {
      if (before || !first) return;
      chat.from = first;
      chat.head = last;
    } else if (last < chat.from - 1 || first > chat.from) {
      return; // the page is not adjacent to the stored range
    }
    if (first) chat.from = Math.min(chat.from, first);
    chat.atStart = !page.hasMore;
  }

  /**
   * Reads messages from the stored range of a chat (`from` to `head`), which has no gaps.
   * @param {string} id
   * @param {{before?: number, after?: number, limit: number}} where
   * @param {{from: number, head: number, atStart: boolean}} [chat] Another range.
   * @param {typeof isDisplayed} [isInTimeline] Reads only the timeline.
   * @returns {Promise<{messages: Message[], hasMore: boolean, isComplete: boolean, edge?: number}>} `isComplete` is true
   *   if asking the server would add nothing to the result. `edge` is the start of another range.
   */
  async read(id, { before, after, limit }, chat = this.#cache.get(id), isInTimeline = undefined) {
    if (!chat || chat.head === 0) return { messages: [], hasMore: true, isComplete: false };
    const { from, head } = chat;
    const clearedSeq = this.#cache.get(id)?.own.clearedSeq;
    const atStart = chat.atStart || Boolean(clearedSeq && from <= clearedSeq + 1);
    if (after !== undefined) {
      if (after < from - 1) return { messages: [], hasMore: true, isComplete: false };
      const messages = await this.#collect(id, after + 1, head, limit, 1, isInTimeline);
      return {
        messages,
        hasMore: messages.length === limit && (messages.at(-1)?.seq ?? after) < head,
        isComplete: true,
      };
    }
    if (before !== undefined && (before < from || before > head + 1))
      return { messages: [], hasMore: true, isComplete: false };
    const messages = await this.#collect(id, from, (before ?? head + 1) - 1, limit, -1, isInTimeline);
    const hasMore = !atStart || (messages.length === limit && messages[0].seq > from);
    return { messages, hasMore, isComplete: messages.length === limit || atStart };
  }

  /**
   * Reads up to `limit` messages with a seq in low..high.
   * @param {string} id
   * @param {number} low
   * @param {number} high
   * @param {number} limit
   * @param {1 | -1} step 1 to start at `low`, -1 to start at `high`.
   * @param {typeof isDisplayed} [isInTimeline]
   */
  async #collect(id, low, high, limit, step, isInTimeline) {
    /** @type {StoredMessage[]} */
    let messages = [];
    for (let size = limit; low <= high && messages.length < limit; size *= 2) {
      const begin = step > 0 ? low : Math.max(low, high - size + 1);
      const end = step > 0 ? Math.min(high, low + size - 1) : high;
      const all = await this.#rows.range(rowOf(id, begin), rowOf(id, end + 1));
      const rows = all.filter(isInTimeline ?? isDisplayed);
      messages = step > 0 ? [...messages, ...rows].slice(0, limit) : [...rows, ...messages].slice(-limit);
      if (step > 0) low = end + 1;
      else high = Math.min(begin - 1, (isInTimeline && all[0]?.prior) ?? begin);
    }
    return messages.map(toPublicMessage);
  }

  /** Returns the `reacted` entries that follow `after` in the stored range. @param {string} id @param {number} after */
  reactionEntries(id, after) {
    return this.serialize(async () => {
      const { from = 0, head = 0 } = this.#cache.get(id) ?? {};
      if (head === 0) return { entries: [] };
      const rows =
        after < head ? await this.#rows.range(rowOf(id, Math.max(from, after + 1)), rowOf(id, head + 1)) : [];
      return { entries: rows.filter(({ kind }) => kind === 'reacted').map(toPublicMessage), from };
    });
  }

  /** Returns the stored messages of a thread. @param {string} chat @param {number} first @returns {Promise<Message[]>} */
  async thread(chat, first) {
    const rows = await this.#rows.range(rowOf(chat, first), `m/${chat}0`);
    return rows.filter((row) => isDisplayed(row) && (row.seq === first || row.thread === first)).map(toPublicMessage);
  }

  /**
   * Returns those of the given messages that are stored locally.
   * @param {{chat: string, seq: number}[]} places
   * @returns {Promise<Message[]>}
   */
  async get(places) {
    const rows = await this.#rows.get(places.map(({ chat, seq }) => rowOf(chat, seq)));
    return rows.filter(Boolean).map(toPublicMessage);
  }

  /**
   * Lists the messages that lack a key for their text or quote, in the order of their seqs.
   * @returns {Promise<Message[]>}
   */
  unreadable() {
    return this.serialize(async () => {
      const places = await this.#rows.range('u/', 'u0');
      const rows = await this.#rows.get(places.map(({ chat, seq }) => rowOf(chat, seq)));
      const solved = places.filter((_, i) => !lacksKey(rows[i]));
      if (solved.length > 0) await this.#rows.write({ put: solved.map((place) => [unreadableOf(place), undefined]) });
      const all = [...rows, ...this.#cache.ids.map((id) => this.#cache.get(id)?.last)].filter(lacksKey);
      return [...new Map(all.map((one) => [unreadableOf(one), one])).values()].sort((a, b) => a.seq - b.seq);
    });
  }

  /** @param {string} words @param {import('./search.js').Options} [options] */
  async search(words, options) {
    return this.get(await this.index.find(words, options));
  }
}

/**
 * Returns the seqs of the earlier messages that an entry can change.
 * @param {StoredMessage} entry
 * @param {Changes} changes
 * @returns {Promise<number[]>}
 */
async function affectedBy({ chat, kind, thread, refSeq }, changes) {
  if (kind === 'text') return thread ? [thread] : [];
  if (!refSeq) return [];
  if (kind !== 'edited' && kind !== 'deleted') return [refSeq];
  const root = thread ? [thread] : [];
  const keyOf = (/** @type {number} */ reply) => quoteOf(chat, refSeq, reply);
  return [refSeq, ...root, ...(await changes.range(keyOf(0), quoteOf(chat, refSeq + 1, 0), keyOf))];
}
