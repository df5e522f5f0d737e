// The message store as history.js sees it when it pages a chat's timeline, which has no thread-only replies.
//
// A page without those replies must not extend the range from `chat.from` to `chat.head`, which a client without
// threads takes as complete. The row `q/CHAT/` has the timeline's own, earlier start. Every release deletes that row
// whenever it discards messages of the chat, because it sorts first among the chat's quotes.
import { isDisplayed } from '../chats.js';

/** @typedef {import('../internal.js').StoredMessage} StoredMessage */

/** @param {string} chat */
const startOf = (chat) => `q/${chat}/`;
/** @param {StoredMessage} entry */
const isInTimeline = (entry) => isDisplayed(entry) && !entry.threadOnly;

/**
 * Adds `datesRoot` to a reply, and `prior` to an entry that is not in the timeline.
 * @param {StoredMessage} entry
 * @param {(seq: number) => Promise<StoredMessage | undefined>} rowAt
 */
export async function annotate(entry, rowAt) {
  const link = !isInTimeline(entry) && { prior: (await rowAt(entry.seq - 1))?.prior ?? entry.seq - 1 };
  return { ...entry, ...link, ...(entry.thread && { datesRoot: true }) };
}

export class Timeline {
  #context;

  /** @param {import('../internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {{chat: string, seq: number}[]} places */
  get(places) {
    return this.#context.messages.get(places);
  }

  /** @param {string} id @param {{before?: number, after?: number, limit: number}} where */
  read(id, where) {
    const { messages } = this.#context;
    return messages.serialize(async () => {
      const range = await this.#range(id);
      return { ...(await messages.read(id, where, range, isInTimeline)), edge: range?.head ? range.from : 0 };
    });
  }

  /** @param {import('../protocol.js').Page} page @param {number} [before] As in Messages.storePage(). */
  async storePage(page, before) {
    const { messages } = this.#context;
    // Both are queued at once, so that nothing can discard the messages in between.
    await Promise.all([
      messages.storePage(page),
      before !== undefined && messages.serialize(() => this.#extend(page, before)),
    ]);
  }

  /** @param {string} id */
  async #range(id) {
    const { rows, cache } = this.#context;
    const [start] = await rows.get([startOf(id)]);
    const chat = cache.get(id);
    if (!chat?.head || !start) return chat;
    return { head: chat.head, from: Math.min(chat.from, start.from), atStart: chat.atStart || start.atStart };
  }

  /** @param {import('../protocol.js').Page} page @param {number} before */
  async #extend({ chat: id, messages = [], lastSeq = 0, hasMore }, before) {
    const { rows, cache } = this.#context;
    const first = messages[0]?.seq;
    if (!cache.get(id)?.head) {
      if (before || !first) return;
      Object.assign(cache.edit(id), { from: lastSeq + 1, head: lastSeq, atStart: false });
    }
    const { from = 0, atStart = false } = (await this.#range(id)) ?? {};
    if ((before || lastSeq + 1) < from) return; // the page is not adjacent to the stored range
    const start = { from: Math.min(from, first ?? from), atStart: atStart || !hasMore };
    await rows.write({ put: [[startOf(id), start], ...cache.takeDirtyRows()] });
  }
}
