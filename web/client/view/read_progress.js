// Decides how far a chat or thread has been read. A read mark covers all earlier messages, so it may advance only while
// no unread message lies above the screen. A list can be past such messages after a fallback to the newest page, after a
// link or search result, or because more messages have arrived at once than fit.
import { isRead } from './lines.js';

/** @typedef {import('../index.js').Message} Message */
/**
 * @typedef {object} Screen
 * @property {Message[]} messages The loaded ones, without gaps and without a thread's root.
 * @property {boolean} atStart True if there are no earlier messages.
 * @property {number} after The seq of the last row above the screen, or 0.
 * @property {number} before The seq of the first row below the screen, or Infinity.
 * @property {boolean} isScrolled True if the user has scrolled here from the previous screen.
 */
/** @typedef {{readSeq: number, unread: number, lastSeq: number, me: string, isThread: boolean}} Counts */

/** Returns true while missed messages rush past. @param {import('../index.js').Client['connection']} connection */
export const isCatchingUp = ({ state, live }) => state === 'online' && !live;

/** Returns true unless it is certain that no unread message precedes the screen. @param {Screen} screen @param {Counts} counts */
function skipsUnread({ messages, atStart, after }, { readSeq, unread, lastSeq, me, isThread }) {
  /** @param {Message} message */
  const isCounted = ({ kind, deleted, hidden, silent, threadOnly }) =>
    kind === 'text' && !(deleted || hidden || silent) && (isThread || !threadOnly);
  const firstSeq = messages[0]?.seq ?? Infinity;

  // The unread messages are the newest ones, so it is enough to find their number from the screen onwards. The count
  // says nothing about messages after `lastSeq`, which a page of history can bring first.
  const onwards = messages.filter((message) => message.seq > after && message.seq <= lastSeq && isCounted(message));
  if (Math.max(firstSeq, after) <= lastSeq && onwards.length >= unread) return false;

  const start =
    messages.findLastIndex((one) => one.seq <= readSeq || (!one.threadOnly && isRead(one, readSeq, me))) + 1;
  if (start === 0 && !atStart && firstSeq > readSeq + 1) return true;
  return messages.slice(start).some((message) => message.seq <= after && isCounted(message));
}

export class ReadProgress {
  /** A read mark may go up to this seq. */
  seq = 0;
  /** True if unread messages may lie above the screen. Nothing becomes read meanwhile. */
  hasSkipped = false;
  #isReading = false;

  /**
   * Call it whenever the visible rows change.
   * @param {Screen} screen
   * @param {Counts} counts The user's, in the chat or thread.
   * @param {boolean} isWatched False while the user is not looking.
   */
  look(screen, counts, isWatched) {
    const { messages, before, isScrolled } = screen;
    // Fast scrolling can pass rows between two frames.
    const continues = isScrolled && this.#isReading;
    this.hasSkipped = !continues && skipsUnread(screen, { ...counts, readSeq: Math.max(counts.readSeq, this.seq) });
    this.#isReading = !this.hasSkipped;
    if (this.#isReading && (isWatched || isScrolled)) this.pass(messages.findLast(({ seq }) => seq < before)?.seq);
  }

  /** Counts the messages up to `seq` as read, as when the user jumps to the end. */
  pass(seq = 0) {
    this.seq = Math.max(this.seq, seq);
  }
}
