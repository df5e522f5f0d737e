// A sliding window over a chat's messages, in order and without gaps. Its size is bounded: loading older messages drops
// the newest ones, and vice versa. model.js loads the pages. Does not use the DOM.
import { hasVanished, isFoldable } from '../client/view/lines.js';

/** @typedef {import('../client/index.js').Message} Message */

export const PAGE = 50; // messages per history request
export const WINDOW_MAX = 300; // size of the window, in rows
const PER_ROW = 50; // this many messages of a folded run count as a row, so that they too have a limit
const EMPTY_PAGES_MAX = 10; // consecutive pages of vanished or folded messages that are loaded without a click

/**
 * Loads a page of history that includes thread-only replies.
 * @param {import('../client/index.js').Client} client
 * @param {string} chat
 * @param {import('../client/index.js').HistoryOptions} where
 */
export const fullHistory = (client, chat, where) => client.history(chat, { ...where, main: false });

export class Timeline {
  /** @type {Message[]} Replaced on every change, never mutated. */
  lines = [];
  isLoaded = false;
  atStart = false; // the window includes the chat's first message
  atEnd = false;
  /** @type {Map<number, Message>} New and changed messages that arrived while a page was loading. */
  #updates = new Map();
  #end = 0;
  isLoading = false;
  #emptyPages = 0;
  #isFolded;

  /** @param {(message: Message) => boolean} [isCollapsed] See foldLines(). */
  constructor(isCollapsed) {
    this.#isFolded = (/** @type {Message} */ message) => isFoldable(message) || Boolean(isCollapsed?.(message));
  }

  /**
   * Returns how many of the first lines fit into a number of rows. A window of folded messages would not fill the screen,
   * so the view would load its two ends in turn for ever.
   * @param {Message[]} lines
   */
  #fit(lines, rows = WINDOW_MAX) {
    let room = rows * PER_ROW;
    const end = lines.findIndex((line, i) => {
      const before = lines[i - 1];
      const continues = before && this.#isFolded(before) && this.#isFolded(line) && !before.deleted === !line.deleted;
      room -= continues ? 1 : PER_ROW;
      return room < 0;
    });
    return end < 0 ? lines.length : end;
  }
  /** @param {number} rows */
  #exceeds(rows) {
    return this.#fit(this.lines, rows) < this.lines.length;
  }

  /** True if older pages load only on request. Otherwise, filling the screen could read a chat's whole history. */
  get isPaused() {
    return !this.atStart && this.#emptyPages >= EMPTY_PAGES_MAX;
  }
  get first() {
    return this.lines[0]?.seq ?? 0;
  }
  get last() {
    return this.lines.at(-1)?.seq ?? 0;
  }

  /**
   * Marks the start of a history request.
   * @param {number} end The seq of the chat's last message.
   */
  startLoad(end) {
    this.isLoading = true;
    this.#end = end;
    this.#updates.clear();
  }
  /** Marks the history request as failed. */
  failLoad() {
    this.isLoading = false;
  }

  /**
   * Replaces the window with this page.
   * @param {Message[]} page
   * @param {boolean} hasOlder
   */
  replace(page, hasOlder) {
    this.#emptyPages = 0;
    this.#put(page, page.at(-1)?.seq ?? (hasOlder ? 0 : Infinity));
    this.atStart = !hasOlder;
  }
  /**
   * @param {Message[]} page
   * @param {boolean} hasOlder
   */
  prependPage(page, hasOlder) {
    const { first, last } = this;
    const isEmpty = page.length > 0 && page.every((line) => hasVanished(line) || this.#isFolded(line));
    this.#emptyPages = isEmpty ? (this.#emptyPages % EMPTY_PAGES_MAX) + 1 : 0;
    this.#put([...page.filter(({ seq }) => seq < first), ...this.lines], last);
    this.atStart = !hasOlder;
    if (!this.#exceeds(WINDOW_MAX)) return;
    this.lines = this.lines.slice(0, this.#fit(this.lines));
    this.atEnd = false;
  }
  /**
   * @param {Message[]} page
   * @param {boolean} hasNewer
   */
  appendPage(page, hasNewer) {
    const { last } = this;
    this.#put(
      [...this.lines, ...page.filter(({ seq }) => seq > last)],
      page.at(-1)?.seq ?? (hasNewer ? last : Infinity),
    );
    this.#trimStart();
  }

  /**
   * @param {Message[]} lines
   * @param {number} last The last seq that the page covers; Infinity if there are no newer messages.
   */
  #put(lines, last) {
    this.isLoaded = true;
    this.isLoading = false;
    this.atEnd = last >= this.#end;
    // Vanished messages would fill the window but not the screen. Keep only the ends of each run, for pagination.
    this.lines = lines
      .map((line) => this.#updates.get(line.seq) ?? line)
      .filter((line, i, all) => ![all[i - 1], line, all[i + 1]].every(hasVanished));
    const end = Math.max(this.#end, this.last);
    if (this.atEnd) this.lines.push(...[...this.#updates.values()].filter(({ seq }) => seq > end));
  }

  #trimStart() {
    const kept = this.#fit([...this.lines].reverse());
    if (kept === this.lines.length) return;
    this.lines = this.lines.slice(-kept);
    this.atStart = false;
  }

  /**
   * Appends a new message.
   * @param {Message} message
   * @param {boolean} isFollowed True if the list is scrolled to the end.
   */
  add(message, isFollowed) {
    if (this.isLoading) this.#updates.set(message.seq, message);
    if (!this.atEnd || message.seq <= this.last) return;
    if (!isFollowed && this.#exceeds(WINDOW_MAX - 1)) {
      // The maximum number of messages is loaded, and the user has scrolled up. Adding this message would evict the
      // oldest one, which the user may be reading, so it is loaded later instead.
      this.atEnd = false;
      return;
    }
    this.lines = [...this.lines, message];
    if (this.#exceeds(WINDOW_MAX + PAGE)) this.#trimStart(); // trim in batches
  }

  /**
   * Replaces an existing message with its updated version.
   * @param {Message} message
   */
  change(message) {
    if (this.isLoading) this.#updates.set(message.seq, message);
    const at = this.lines.findIndex(({ seq }) => seq === message.seq);
    if (at >= 0)
      this.lines = this.lines.with?.(at, message) ?? this.lines.map((line, i) => (i === at ? message : line));
  }

  /** Removes the cleared messages, because the reload that would replace them can fail. */
  dropUpTo(clearedSeq = 0) {
    this.lines = this.lines.filter(({ seq }) => seq > clearedSeq);
  }

  /** @param {number} seq */
  find(seq) {
    return this.lines.find((line) => line.seq === seq);
  }
}
