// One device of one user: carries out what the session decides, keeps what comes, and sends what the user did. In a browser
// one tab has the engine, and client.js in all tabs talks to it.
//
// The way of an entry: session -> #inbox -> rows of messages and chats -> events -> cursor -> acknowledgement.
// The way of a message: mutations.js.
import { Book, newMe } from './chat_cache.js';
import { isLine } from './chats.js';
import { Echo } from './optimistic.js';
import { ParleyError, report } from './errors.js';
import { History } from './history.js';
import { Hints } from './hints.js';
import { Line } from './connection.js';
import { Listing } from './listing.js';
import { Messages } from './messages.js';
import { Session } from './session.js';
import { ALL_WAYS } from './transport/fallback.js';
import { Writer } from './mutations.js';

/**
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./index.js').ErrorData} ErrorData
 */

const ASK_MS = 30000; // for an answer to a question
const LOCAL_MS = 5000; // then what is on the device must do
const LAST_MS = 5000; // at the end, for what was just written
const LISTENER_MS = 500; // at the end, for a listener that waits for nothing from here: it may be the one that closes
const UNHEARD = new Set(['closed', 'no_answer']); // after any other error the next connection has the same end
const INBOX_BATCH = 256; // entries that are kept in one write

export class Engine {
  /** @type {import('./index.js').Connection} as the application knows it */
  connection = { state: 'closed', live: false };
  #connection = this.connection; // as it is
  #o;
  #book = new Book();
  #messages;
  #listing;
  #history;
  #echo = new Echo();
  #hints;
  #writer;
  /** @type {Line | null} */
  #line = null;
  /** @type {import('./internal.js').Cursor | null} */
  #cursor = null;
  /** @type {Frame[]} */
  #inbox = [];
  #isTaking = false;
  /** @type {Map<number, (frame: Frame) => void>} */
  #answers = new Map();
  /** @type {Map<number, number>} key of a question -> until when somebody waits for its answer */
  #patience = new Map();
  /** @type {Set<string>} direct chats whose other user was asked for */
  #asked = new Set();
  #isEnding = false;
  #isWaiting = false; // listeners return promises
  /** @type {Promise<unknown> | undefined} the listener that is told one */
  #listening;
  #failedAt = ''; // the last message whose listener has failed
  #isOver = false;
  #isBroken = false;
  #isErased = false;
  #losses = 0; // connections in a row that did not lead in; from ALL_WAYS on there is no server
  #giveUp = () => {}; // waiting in finish()

  /**
   * @param {{user: string, name?: string, keep: number, url: string, token: () => string | Promise<string>, rows: import('./internal.js').Rows,
   *   open: import('./internal.js').OpenWire, clock: import('./internal.js').Clock, random: () => number, newId: () => string,
   *   emit: import('./internal.js').Emit, broken: (error: Error) => void, idle?: () => Promise<void>,
   *   isProgram?: boolean}} options
   *   broken: rows do not take any more. idle: resolves when there is nothing else to do. isProgram: nobody looks at the state of the connection
   */
  constructor(options) {
    this.#o = options;
    this.#messages = new Messages(options.rows, this.#book, options.user, options.keep);
    this.#history = new History(this.#messages, this.#book, (fields) => this.#askPage(fields));
    const shared = { tell: this.#do.bind(this), ask: this.ask.bind(this), show: this.#show.bind(this) };
    this.#listing = new Listing({ ...options, ...shared, book: this.#book });
    this.#hints = new Hints({ ...options, ...shared });
    this.#writer = new Writer({
      ...options,
      ...shared,
      book: this.#book,
      messages: this.#messages,
      echo: this.#echo,
      isOnline: () => this.#line?.online ?? false,
      keep: this.#keep.bind(this),
      request: this.#ask.bind(this),
      tellChanged: this.#tellChanged.bind(this),
      written: (chat) => this.#hints.written(chat),
    });
  }

  /** Read what is kept, and connect. */
  async start() {
    const { rows, user, name, random, clock, newId } = this.#o;
    const [device = newId(), attempt, cursor = null, me = newMe(), listing = 0, failedAt = ''] = await rows.get(
      ['device', 'attempt', 'cursor', 'me', 'listing', 'failed'].map((key) => `k/${key}`),
    );
    await rows.write({ put: [['k/device', device]] });
    this.#cursor = cursor;
    this.#failedAt = failedAt;
    this.#listing.set(listing);
    this.#book.load(await rows.range('c/', 'c0'), me);
    this.#writer.load(await rows.range('o/', 'o0'));
    const session = new Session({ user, device, name, random, wall: clock.wall, attempt, cursor });
    this.#line = new Line(session, { ...this.#o, act: (action) => this.#act(action) });
    this.#do((session, now) => session.connect(now));
    this.#readTexts();
  }

  // In idle time, so that the first search need not wait for it.
  async #readTexts() {
    const { idle } = this.#o;
    try {
      for (let isWhole = !idle; !isWhole && !this.#isOver; isWhole = await this.#messages.readTexts()) await idle?.();
    } catch {
      return; // the rows are gone
    }
  }

  /** Everything that a tab shows at its beginning. @returns {import('./internal.js').Snapshot} */
  snapshot() {
    const { items, pending } = this.#writer;
    const chats = this.#book.ids.map((id) => this.#book.show(id, items)).filter((chat) => chat !== undefined);
    return {
      connection: this.connection,
      chats,
      pending,
      me: this.#book.me(items),
      presence: [...this.#hints.presence.values()],
    };
  }

  /** What another engine of this device needs to go on without these rows. @returns {Promise<import('./internal.js').Put[]>} */
  async rescue() {
    const keys = ['k/device', 'k/attempt'];
    const values = await this.#o.rows.get(keys).catch(() => []);
    return [
      ...keys.map((key, i) => /** @type {import('./internal.js').Put} */ ([key, values[i]])),
      ...this.#writer.rows,
    ];
  }

  // A listener that takes its time would be cut off: then it is told no more. Others hear of everything until the end.
  get #isQuiet() {
    return this.#isEnding && this.#isWaiting;
  }

  /** Before close(): resolves when the listener that is at work has ended, and what was written has an answer. */
  async finish() {
    this.#isEnding = true;
    const end = this.#o.clock.now() + LAST_MS;
    await this.#sendLast(end);
    if (!this.#listening) return;
    await this.#within(LISTENER_MS, this.#listening);
    await this.#sendLast(end);
  }

  /** @param {number} ms @param {Promise<unknown>} promise */
  async #within(ms, promise) {
    const { clock } = this.#o;
    /** @type {unknown} */
    let timer;
    await Promise.race([
      promise,
      new Promise((done) => (timer = clock.set((this.#giveUp = () => done(undefined)), ms))),
    ]);
    clock.clear(timer);
    await new Promise((done) => clock.set(() => done(undefined), 0)); // who waits for an answer hears it before the end
  }

  // If the server is there to give an answer.
  /** @param {number} end */
  async #sendLast(end) {
    const phase = this.#line?.phase ?? 'closed';
    const isWanted = phase !== 'token' || this.#writer.isAwaited; // a program may only look, and never give a token
    if (phase === 'closed' || this.#losses >= ALL_WAYS || !isWanted || this.#writer.isSettled) return;
    this.#do((session, now) => session.hurry(now));
    await this.#within(Math.max(0, end - this.#o.clock.now()), this.#writer.settled());
  }

  /** Says nothing any more: another engine may go on. What is not sent yet stays in the rows. */
  async close() {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#line?.close();
    this.#writer.close();
    for (const answer of this.#answers.values())
      answer({ type: 'error', name: 'closed', message: 'the client was closed' });
    await this.#o.rows.close();
  }

  // ---- the session ----

  /** @param {(session: Session, now: number) => void} what */
  #do(what) {
    this.#line?.tell(what);
  }
  /** Also called by tabs that somebody looks at: the browser slows down the timers of the others. */
  tick() {
    this.#line?.tick();
  }

  /** @param {import('./internal.js').Action} action */
  #act(action) {
    switch (action.do) {
      case 'attempt':
        return void this.#keep({ put: [['k/attempt', action.attempt]] });
      case 'connection':
        return this.#connected(action.state, action.error, action.waitMs);
      case 'welcome':
        return this.#welcome(action.frame);
      case 'inbox':
        this.#inbox.push(action.frame);
        return void this.#takeInbox();
      case 'hint':
        return this.#hints.take(action.frame);
      case 'delayed':
        return this.#delayed(action.key, action.frame);
      case 'answer':
        return this.#answer(action.key, action.frame);
    }
  }

  /** @param {number} key @param {Frame} frame */
  #answer(key, frame) {
    const answer = this.#answers.get(key);
    this.#answers.delete(key);
    this.#patience.delete(key);
    answer?.(frame);
  }

  // A question whose answer would come too late has this one.
  /** @param {number} key @param {Frame} frame */
  #delayed(key, frame) {
    const end = this.#patience.get(key) ?? Infinity;
    if (frame.retry !== 'same' || this.#o.clock.now() + frame.afterMs < end) return this.#writer.delayed(key, frame);
    this.#do((session) => session.forget(key));
    this.#answer(key, frame);
  }

  /** Another tab may have taken over while this one slept: then rows that both share take nothing from here. */
  check() {
    return this.#keep({});
  }

  /** @param {import('./index.js').ConnectionState} state @param {ErrorData} [error] @param {number} [waitMs] */
  async #connected(state, error, waitMs = 0) {
    if (error?.name === 'replaced') {
      await this.check();
      if (this.#isBroken) return; // another tab goes on; otherwise it is a program with a copy of the rows
    }
    if (state !== 'online') this.#hints.lost();
    if (state === 'online') this.#losses = 0;
    if (state === 'offline') this.#losses = !error || UNHEARD.has(error.name) ? this.#losses + 1 : ALL_WAYS;
    if (state === 'closed' || this.#losses >= ALL_WAYS) this.#giveUp();
    this.#connection = {
      state,
      live: false,
      ...(error && { error }),
      ...(state === 'offline' && { retryAtMs: this.#o.clock.wall() + waitMs }),
    };
    if (state !== 'online') this.#tellConnection(); // with what `welcome` says, in a moment
    this.#tellEnd();
  }

  // A program that waits for an answer while only connect() could bring one would wait for ever. A listener may call it now.
  #tellEnd() {
    const reason = () => (this.#connection.state === 'closed' ? this.#connection.error : undefined);
    if (!this.#o.isProgram || !reason()) return;
    this.#o.clock.set(async () => {
      await this.#keep({}); // what was just written is on the device before the program ends
      const error = reason();
      if (error) this.#writer.abandon(error);
    }, 0);
  }

  // Who is online for the first time has no chats yet: they are told first.
  #tellConnection() {
    if (this.#connection.state === 'online' && !this.#cursor) return;
    this.connection = this.#connection;
    if (!this.#isErased && !this.#isOver) this.#o.emit('connection', this.connection);
  }

  /** @param {Frame} frame */
  #welcome({ type: _, id: __, ...server }) {
    this.#connection = { ...this.#connection, server: /** @type {any} */ (server) };
    this.#tellConnection();
    this.#hints.begin();
    this.#writer.send();
    this.#listing.complete();
  }

  // Rows that no longer take anything end this engine; client.js goes on in memory.
  /** @param {import('./internal.js').Batch} batch */
  async #keep(batch) {
    try {
      await this.#o.rows.write(batch);
    } catch (error) {
      this.#break(error);
    }
  }
  /** @param {unknown} error */
  #break(error) {
    if (this.#isOver || this.#isBroken) return;
    this.#isBroken = true;
    this.#o.broken(error instanceof Error ? error : new Error(String(error)));
  }

  // ---- the inbox ----

  async #takeInbox() {
    if (this.#isTaking) return;
    this.#isTaking = true;
    try {
      while (this.#inbox.length > 0 && !this.#isOver && !this.#isQuiet) await this.#takeNext();
    } catch (error) {
      this.#break(error);
    } finally {
      this.#isTaking = false;
    }
  }

  async #takeNext() {
    const { type } = this.#inbox[0];
    if (type === 'message') {
      const end = this.#inbox.findIndex((frame) => frame.type !== 'message');
      const n = Math.min(end < 0 ? this.#inbox.length : end, INBOX_BATCH);
      return this.#takeEntries(this.#inbox.splice(0, n).map(({ type: _, ...entry }) => /** @type {any} */ (entry)));
    }
    const frame = /** @type {Frame} */ (this.#inbox.shift());
    if (type === 'resync') return this.#resync(frame);
    if (type === 'state') return this.#takeState(frame);
    this.#connection = { ...this.#connection, live: this.#connection.state === 'online' };
    this.#tellConnection();
  }

  /** @param {Message[]} entries */
  async #takeEntries(entries) {
    const { changed, stale, gaps } = await this.#messages.takeEntries(entries);
    if (this.#isOver) return;
    this.#echo.forget((chat, seq) => this.#book.has(chat, seq));
    for (const entry of entries) if (entry.sender === this.#o.user) this.#writer.arrived(entry);
    this.#show();
    this.#tellChanged(changed);
    if (!(await this.#tellEntries(entries))) return;
    for (const chat of gaps) this.#o.emit('gap', { chat });
    for (const entry of stale) this.#readAgain(entry);
    for (const id of new Set(entries.map((entry) => entry.chat))) if (this.#book.isAnonymous(id)) this.#askPeer(id);
  }

  // The cursor passes a message when its listener has ended, so that a restart tells only the others again. The next listener
  // does not wait for the disk: what it writes is kept after the cursor.
  /** @param {Message[]} entries @returns {Promise<boolean>} false: the end came first */
  async #tellEntries(entries) {
    let moved = Promise.resolve();
    let before = /** @type {import('./internal.js').Cursor} */ (this.#cursor); // of the message before: it must not come again with one that fails
    for (const entry of entries) {
      if (this.#isQuiet || this.#isOver) return false;
      const { era, inboxSeq } = entry;
      const waits = isLine(entry) ? this.#o.emit('message', entry) : undefined;
      if (waits) {
        this.#isWaiting = true;
        const errors = /** @type {unknown[] | undefined} */ (await (this.#listening = Promise.resolve(waits)));
        this.#listening = undefined;
        if (errors?.length) await this.#failed(entry, before, errors);
        if (this.#isOver) return false;
      }
      before = { ...before, era: era ?? before.era, inboxSeq: inboxSeq ?? before.inboxSeq };
      if (waits || entry === entries[entries.length - 1])
        moved = this.#moveCursor({ era, inboxSeq }).catch((error) => this.#break(error));
    }
    await moved;
    return true;
  }

  // The program ends by this error. When it is started again it is told the message once more, and never a third time: else one
  // message that it cannot take would keep it from starting.
  /** @param {Message} entry @param {import('./internal.js').Cursor} before @param {unknown[]} errors */
  async #failed({ era, inboxSeq }, before, errors) {
    const place = `${era} ${inboxSeq}`;
    if (!this.#isOver && this.#failedAt === place) await this.#moveCursor({ era, inboxSeq });
    else if (!this.#isOver) {
      await this.#moveCursor(before);
      await this.#keep({ put: [['k/failed', (this.#failedAt = place)]] });
    }
    errors.forEach(report);
    await new Promise((done) => this.#o.clock.set(() => done(undefined), 0)); // it is over by then, or catches such errors itself
  }

  /** @param {Frame} frame */
  async #takeState(frame) {
    for (const state of frame.chats ?? []) this.#book.takeState(state, this.#o.clock.wall());
    this.#book.takeChanges(frame);
    const rows = this.#book.takeRows();
    this.#show();
    await this.#o.rows.write({ put: rows });
    await this.#moveCursor({ stateSeq: frame.stateSeq });
  }

  // The data is kept: now the cursor, and then the server may know.
  /** @param {Partial<import('./internal.js').Cursor>} change */
  async #moveCursor(change) {
    const cursor = /** @type {import('./internal.js').Cursor} */ ({ stateSeq: 0, ...this.#cursor, ...change });
    this.#cursor = cursor;
    await this.#o.rows.write({ put: [['k/cursor', cursor]] });
    this.#do((session, now) => session.stored(cursor, now));
  }

  /** @param {Frame} frame */
  async #resync({ era, inboxSeq = 0, chats, hasMore }) {
    this.#book.clear();
    const rest = this.#listing.take({ chats, hasMore });
    this.#listing.set(rest);
    this.#cursor = { era, inboxSeq, stateSeq: 0 };
    const cursor = this.#cursor;
    await this.#messages.clear([
      ['k/cursor', cursor],
      ['k/listing', rest],
    ]);
    this.#o.emit('reset', this.snapshot().chats);
    this.#writer.reset();
    this.#show();
    if (this.connection !== this.#connection) this.#tellConnection();
    this.#do((session, now) => session.stored(cursor, now));
    this.#listing.complete();
  }

  /** Only a page has the new text of this message. @param {Message} entry */
  async #readAgain({ chat, refSeq = 0 }) {
    try {
      const message = await this.#history.again(chat, refSeq);
      if (message) this.#tellChanged([message]);
    } catch {
      return; // who has left may not ask; the old text stays
    }
  }

  // A direct chat that another device of the user began does not say with whom.
  /** @param {string} chat */
  async #askPeer(chat) {
    if (this.#asked.has(chat)) return;
    this.#asked.add(chat);
    try {
      const { members = [] } = await this.ask('members', { chat });
      const other = members.find((/** @type {any} */ member) => member.user !== this.#o.user) ?? members[0];
      this.#book.meet(chat, other?.user, other?.name);
      await this.#o.rows.write({ put: this.#book.takeRows() });
      this.#show();
    } catch {
      this.#asked.delete(chat); // its next entry asks again
    }
  }

  /** With what the user did to them. @template {Message} M @param {M[]} messages */
  #withOwn(messages) {
    return this.#echo.show(messages, this.#writer.items);
  }
  /** @param {Message[]} messages */
  #tellChanged(messages) {
    for (const message of this.#withOwn(messages)) this.#o.emit('changed', message);
  }

  /** Tell what has changed in chats and settings. */
  #show() {
    const { chats, me } = this.#book.takeNews(this.#writer.items);
    if (me) this.#o.emit('me', me);
    if (chats.length > 0) this.#o.emit('chats', chats);
  }

  // ---- what the user does ----

  /** @param {string} type @param {Record<string, any>} fields @param {string} id @returns {Promise<any>} */
  write(type, fields, id) {
    const result = this.#writer.write(type, fields, id);
    this.#tellEnd();
    return result;
  }
  /** @param {string} id */
  cancel(id) {
    return this.#writer.cancel(id);
  }

  // ---- questions ----

  /** @param {Frame} frame @param {(frame: Frame) => void} answer @returns {number} its key */
  #ask(frame, answer) {
    let key = 0;
    this.#do((session, now) => {
      key = session.request(frame, now);
      this.#answers.set(key, answer);
    });
    return key;
  }

  /** @param {string} type @param {Record<string, any>} fields @param {number} [ms] @returns {Promise<any>} */
  ask(type, fields, ms = ASK_MS) {
    return new Promise((done, fail) => {
      const { clock } = this.#o;
      /** @type {unknown} */
      let timer;
      const key = this.#ask({ ...fields, type }, ({ type: kind, id: _, ...answer }) => {
        clock.clear(timer);
        if (kind === 'error') fail(new ParleyError(answer));
        else done(answer);
      });
      this.#patience.set(key, clock.now() + ms);
      timer = clock.set(() => {
        this.#answers.delete(key);
        this.#patience.delete(key);
        this.#do((session) => session.forget(key));
        fail(new ParleyError({ name: 'offline', message: `no answer in ${ms} ms` }));
      }, ms);
    });
  }

  /** @param {Record<string, any>} fields @returns {Promise<import('./protocol.js').Page>} */
  #askPage(fields) {
    const phase = this.#line?.phase;
    return this.ask(
      'history',
      fields,
      phase === 'online' ? ASK_MS : phase === 'waiting' || phase === 'closed' ? 0 : LOCAL_MS,
    );
  }

  /** @param {string} chat @param {import('./index.js').HistoryOptions} options */
  async history(chat, options) {
    const page = await this.#history.page(chat, options);
    return { ...page, messages: this.#withOwn(page.messages) };
  }

  /** @param {string} words @param {{chat?: string, limit?: number}} [options] */
  async search(words, options) {
    return this.#withOwn(await this.#messages.search(words, options));
  }
  /** @param {string} words @param {string} chat @param {number} [before] */
  searchOlder(words, chat, before) {
    return this.#history.search(words, chat, before);
  }

  // ---- what tabs show ----

  /** @param {string} tab @param {import('./internal.js').Screen | null} screen null: the tab is gone */
  screen(tab, screen) {
    this.#hints.screen(tab, screen);
  }
  /** Who wants to be invisible is not seen typing. @param {string} chat @param {boolean} on */
  typing(chat, on) {
    const { show, untilMs = 0 } = this.#book.me(this.#writer.items).status;
    const isHidden = show === 'invisible' && (untilMs === 0 || untilMs > this.#o.clock.wall());
    this.#hints.typing(chat, on && !isHidden);
  }

  /** The browser says that the network is back, or gone. @param {boolean} isThere */
  network(isThere) {
    this.#do((session, now) => (isThere ? session.hurry(now) : session.lost(now)));
  }

  /** Go on after the server, or a wrong token, ended it. */
  reconnect() {
    this.#do((session, now) => session.connect(now));
  }

  /** Forget everything, in all tabs. They hear of the end when nothing is left: a page may be closed or loaded again then. */
  async erase() {
    this.#isErased = true;
    await this.close();
    await this.#o.rows.erase();
    this.#o.emit('erased', undefined);
  }
}
