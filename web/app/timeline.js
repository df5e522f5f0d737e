// The part of a chat that is on the screen: its lines in order, without a hole. However long the chat is, only so many are there
// at a time: who scrolls up gets older ones, and the newest go. Pure: model.js loads the pages.

/** @typedef {import('../client/index.js').Message} Message */

export const PAGE = 50; // lines that are loaded at once
export const MOST = 300; // lines on the screen

export class Timeline {
  /** @type {Message[]} replaced, never changed in place */
  lines = [];
  isLoaded = false;
  atStart = false; // of the chat
  atEnd = false;
  /** @type {Map<number, Message>} what came while a page was on its way */
  #news = new Map();
  #end = 0;
  isLoading = false;

  get first() {
    return this.lines[0]?.seq ?? 0;
  }
  get last() {
    return this.lines.at(-1)?.seq ?? 0;
  }

  /** A page is asked for. @param {number} end seq of the chat's last line */
  expect(end) {
    this.isLoading = true;
    this.#end = end;
    this.#news.clear();
  }
  /** No page comes. */
  giveUp() {
    this.isLoading = false;
  }

  /** The page replaces everything. @param {Message[]} page @param {boolean} hasOlder */
  begin(page, hasOlder) {
    this.#put(page, page.at(-1)?.seq ?? (hasOlder ? 0 : Infinity));
    this.atStart = !hasOlder;
  }
  /** @param {Message[]} page @param {boolean} hasOlder */
  takeOlder(page, hasOlder) {
    const { first, last } = this;
    this.#put([...page.filter(({ seq }) => seq < first), ...this.lines], last);
    this.atStart = !hasOlder;
    if (this.lines.length <= MOST) return;
    this.lines = this.lines.slice(0, MOST);
    this.atEnd = false;
  }
  /** @param {Message[]} page @param {boolean} hasNewer */
  takeNewer(page, hasNewer) {
    const { last } = this;
    this.#put(
      [...this.lines, ...page.filter(({ seq }) => seq > last)],
      page.at(-1)?.seq ?? (hasNewer ? last : Infinity),
    );
    this.#trimStart();
  }

  /** @param {Message[]} lines @param {number} last up to here the page goes; Infinity: there is nothing newer */
  #put(lines, last) {
    this.isLoaded = true;
    this.isLoading = false;
    this.atEnd = last >= this.#end;
    this.lines = lines.map((line) => this.#news.get(line.seq) ?? line);
    const end = Math.max(this.#end, this.last);
    if (this.atEnd) this.lines.push(...[...this.#news.values()].filter(({ seq }) => seq > end));
  }

  #trimStart() {
    if (this.lines.length <= MOST) return;
    this.lines = this.lines.slice(-MOST);
    this.atStart = false;
  }

  /** A new line of the chat. @param {Message} message @param {boolean} isFollowed somebody is at the end, and stays there */
  add(message, isFollowed) {
    if (this.isLoading) this.#news.set(message.seq, message);
    if (!this.atEnd || message.seq <= this.last) return;
    if (!isFollowed && this.lines.length >= MOST) {
      this.atEnd = false; // nothing of what one reads goes away
      return;
    }
    this.lines = [...this.lines, message];
    if (this.lines.length > MOST + PAGE) this.#trimStart(); // seldom, and many at once
  }

  /** An older line is like this now. @param {Message} message */
  change(message) {
    if (this.isLoading) this.#news.set(message.seq, message);
    const at = this.lines.findIndex(({ seq }) => seq === message.seq);
    if (at >= 0)
      this.lines = this.lines.with?.(at, message) ?? this.lines.map((line, i) => (i === at ? message : line));
  }

  /** @param {number} seq */
  find(seq) {
    return this.lines.find((line) => line.seq === seq);
  }
}
