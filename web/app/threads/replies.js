// Loads the open thread into `model.thread`, keeps it current, and tracks how far it is read. Does not use the DOM.
import { ReadProgress } from '../../client/view/read_progress.js';
import { PAGE, Timeline } from '../timeline.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */

const RETRY_MS = 5000; // retry delay for a page that failed while online
const UNREAD_MAX = 100; // the server counts no further
const UNREAD_PAGES_MAX = 2; // earlier pages to load in search of the first unread reply

export class Replies {
  chat = '';
  root = 0;
  /** The replies after this seq were unread when the thread was opened. */
  readSeq = Infinity;
  /** @type {number | 'new' | 'end' | ''} Where to scroll on the next render: a reply, the first unread one, or the end. */
  place = '';
  isMissing = false; // the server did not respond, and the device may lack replies
  /** @type {'earlier' | 'later' | 'latest' | ''} The page that the user has asked for. It loads after the running request. */
  wanted = '';
  /** Returns true while the list follows its end. */
  isPinned = () => true;
  /** Returns the seq of the message that the user is reading, or 0. */
  inView = () => 0;
  #newest = 0; // the seq of the newest reply that is known to exist
  #checked = 0; // the server has sent all replies up to this seq that still exist
  #progress = new ReadProgress();
  #marked = 0; // the seq of the last read request
  #isStale = false; // the loaded replies must be replaced, once the running request has ended
  #isCached = false; // the last page came from the device
  #isMoving = false;
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
    model.listen('message', (message) => {
      if (!this.#has(message)) return;
      this.#newest = Math.max(this.#newest, message.seq);
      model.thread.add(message, this.isPinned());
    });
    model.listen('changed', (message) => void (this.#has(message) && model.thread.change(message)));
    model.listen('connection', ({ live }) => void (live && this.#isUnconfirmed && this.#outdate()));
    model.listen('gap', ({ chat }) => void (chat === this.chat && this.#outdate()));
    model.listen('reset', () => {
      this.#progress = new ReadProgress();
      this.#outdate();
    });
  }

  /** The user's counts in the thread, if the user follows it. */
  get item() {
    return this.#model.followed(this.root);
  }
  get isBusy() {
    return this.#isMoving || this.#model.thread.isLoading;
  }
  /** True if the loaded replies have no gaps, and the list is not about to move. */
  get isSettled() {
    return !(this.isBusy || this.isMissing || this.#isStale || this.place || this.wanted === 'latest');
  }
  get #isUnconfirmed() {
    return this.#isCached || this.isMissing;
  }

  /** @param {Message} message */
  #has({ chat, seq, thread }) {
    return chat === this.chat && (seq === this.root || thread === this.root);
  }

  #outdate() {
    this.#isStale = this.root > 0;
    this.#marked = 0;
    this.#model.changed();
  }

  /**
   * Shows a thread, or none if `root` is 0. Call it on every render. Until the server responds, the thread has the
   * messages that are loaded in the chat.
   * @param {number} root
   * @returns {boolean} True if it is another thread than before.
   */
  show(root) {
    const model = this.#model;
    const chat = root ? model.openId : '';
    const isOther = root !== this.root || chat !== this.chat;
    if (isOther) {
      Object.assign(this, { chat, root, place: '', wanted: '', isMissing: false });
      this.readSeq = Infinity;
      this.#progress = new ReadProgress();
      this.#newest = this.#checked = this.#marked = 0;
      this.#isMoving = this.#isCached = false;
      this.#isStale = root > 0;
      model.thread = new Timeline();
      model.thread.replace(
        model.timeline.lines.filter((message) => this.#has(message)),
        false,
      );
    }
    if (!root || this.isBusy) return isOther;
    const { thread, threadPlace } = model;
    model.threadPlace = 0;
    // A notice can precede its reply, which a channel's viewer may not receive at all.
    const isBehind = thread.atEnd && this.#isUnseenAfter(thread.last) && !this.#isUnconfirmed;
    if (threadPlace || isOther) this.#goTo(threadPlace || 'new', isOther);
    else if (this.#isStale) this.#reload();
    else if (this.wanted || isBehind) this.#loadMore();
    return isOther;
  }

  /** Replaces the loaded replies, and keeps the reading position. */
  #reload() {
    const around = this.#model.thread.atEnd && this.isPinned() ? 0 : this.inView();
    this.#isStale = false;
    this.#load(around ? { around, limit: 4 * PAGE } : {});
  }

  #loadMore() {
    const { first, last } = this.#model.thread;
    if (this.wanted === 'latest') this.#goTo('end');
    else this.#load(this.wanted === 'earlier' ? { before: first } : { after: last || this.root });
    this.wanted = '';
  }

  /** @param {number} seq */
  #isUnseenAfter(seq) {
    const { unread, lastSeq = 0 } = this.item ?? {};
    return Boolean(unread) && lastSeq > Math.max(seq, this.#checked);
  }

  /** Shows the newest replies, without the unread divider, which makes the thread read. */
  goToEnd() {
    this.#progress.pass(this.item?.lastSeq);
    this.readSeq = Infinity;
    if (!this.#model.thread.atEnd) this.wanted = 'latest';
  }

  /** @param {number | 'new' | 'end'} place */
  async #goTo(place, isOpening = false) {
    const { thread } = this.#model;
    const isLeft = () => thread !== this.#model.thread;
    this.#isMoving = true;
    if (this.#isStale || (!thread.atEnd && !thread.find(Number(place)))) await this.#load();
    if (isLeft()) return;
    const readSeq = isOpening ? await this.#findReadSeq() : this.readSeq;
    if (isLeft()) return;
    this.readSeq = readSeq;
    const seq = place === 'new' ? this.readSeq : place === 'end' ? Infinity : place;
    if (seq < thread.first && !thread.atStart) await this.#load({ around: seq });
    if (isLeft()) return;
    this.#isMoving = false;
    this.place = place === 'new' && seq === Infinity ? '' : place;
    this.#model.changed();
  }

  /**
   * Returns the seq after which the replies are unread. Imported replies, and quotes from before the thread had
   * followers, are never unread and leave the server's position at the root. So this counts back from the newest reply.
   */
  async #findReadSeq() {
    const { thread } = this.#model;
    const { unread = 0, readSeq = 0, lastSeq = 0 } = this.item ?? {};
    if (!unread) return Infinity;
    if (readSeq > this.root || unread >= UNREAD_MAX) return readSeq;
    const isCounted = (/** @type {Message} */ { seq, deleted, hidden, silent }) =>
      seq > readSeq && seq <= lastSeq && !(deleted || hidden || silent);
    for (let i = 0; ; i++) {
      const first = thread.lines.filter(isCounted).at(-unread);
      if (first) return first.seq - 1;
      if (i === UNREAD_PAGES_MAX || thread.atStart || thread !== this.#model.thread) return readSeq;
      await this.#load({ before: thread.first });
    }
  }

  /** @param {{before?: number, after?: number, around?: number, limit?: number}} [where] The newest replies by default. */
  async #load(where = {}) {
    const model = this.#model;
    const { thread, client } = model;
    const { before, after, around, limit = PAGE } = where;
    const isNewest = !(before || after || around);
    const { lastSeq = 0 } = this.item ?? {};
    if (thread.isLoading) return;
    if (isNewest) this.#isStale = false;
    thread.startLoad(isNewest ? 0 : this.#newest);
    const page = await client.history(this.chat, { thread: this.root, limit, ...where }).catch((error) => {
      const isGone = ['not_found', 'denied'].includes(error.name);
      return isGone ? { messages: [], hasMore: false, from: 'server' } : undefined;
    });
    if (thread !== model.thread) return;
    this.#isCached = page?.from === 'device';
    this.isMissing = !page || (this.#isCached && page.hasMore);
    // The connection may have returned while the client was reading from the device.
    if (this.#isUnconfirmed && client.connection.live)
      model.after(RETRY_MS, () => this.#isUnconfirmed && this.#outdate());
    model.changed();
    if (!page) return thread.failLoad();
    const { messages, hasMore } = page;
    // The panel was opened for a message that is itself a reply. Replies to it belong to its root's thread.
    const root = messages.find((message) => message.thread)?.thread ?? this.root;
    if (root !== this.root) return model.openThread(root, this.root);
    for (const message of messages) model.names.learnFrom(message);
    if (before) thread.prependPage(messages, hasMore);
    else if (after) thread.appendPage(messages, hasMore);
    else thread.replace(messages, hasMore);
    if (after ? hasMore : around && messages.length >= limit) thread.atEnd = false;
    this.#newest = thread.atEnd ? thread.last : Math.max(this.#newest, thread.last);
    if (!this.#isCached && (isNewest || (after && !hasMore))) this.#checked = lastSeq;
  }

  /**
   * Records what is on screen. Returns the seq of a new read mark, or 0.
   * @param {{after: number, before: number, isScrolled: boolean}} view
   * @param {boolean} isWatched
   */
  look(view, isWatched) {
    const { thread, me } = this.#model;
    const { item } = this;
    if (!item) return 0;
    const progress = this.#progress;
    const messages = thread.lines.filter(({ seq }) => seq !== this.root);
    progress.look({ ...view, messages, atStart: thread.atStart }, { ...item, me, isThread: true }, isWatched);
    const isDone =
      thread.atEnd && view.before === Infinity && !progress.hasSkipped && !this.#isUnseenAfter(thread.last);
    const seq = isDone ? item.lastSeq : Math.min(progress.seq, item.lastSeq);
    if (!isWatched || !item.unread || seq <= this.#marked) return 0;
    this.#marked = seq;
    return seq;
  }
}
