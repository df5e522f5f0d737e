// What is only told while somebody looks, for engine.js: who types, who is there, how many have read. The server is told what
// all tabs together show, and again after each login.
import { Screens } from './screens.js';

const TYPING_MS = 3000; // the server takes somebody for typing for 5 s
const WATCH_MS = 500; // between two lists: the server takes 20 in 10 s

/** @typedef {import('./session.js').Session} Session */

export class Hints {
  /** @type {Map<string, import('./protocol.js').PersonNow>} */
  presence = new Map();
  #o;
  #screens = new Screens();
  #activity = 'inactive';
  #isWatching = false;
  /** @type {string[]} users that the server was told */
  #watched = [];
  /** @type {string[]} chats that the server was told */
  #opened = [];
  /** @type {Set<string>} chats where somebody types */
  #typing = new Set();
  /** @type {Map<string, number>} when the server was told that the user types */
  #typed = new Map();

  /**
   * @param {{tell: (what: (session: Session, now: number) => void) => void, ask: (type: string, fields: Record<string, any>) => Promise<any>,
   *   emit: import('./internal.js').Emit, clock: import('./internal.js').Clock}} options
   */
  constructor(options) {
    this.#o = options;
  }

  /** The connection is gone: nobody types any more, as far as one knows. */
  lost() {
    for (const chat of this.#typing) this.#o.emit('typing', { chat, users: [] });
    this.#typing.clear();
    this.#typed.clear();
  }

  /** A login: the server knows nothing of what is shown. */
  begin() {
    this.#opened = [];
    this.#watched = [];
    this.#tell();
  }

  /** @param {string} tab @param {import('./internal.js').Screen | null} screen null: the tab is gone */
  screen(tab, screen) {
    if (screen) this.#screens.set(tab, screen);
    else this.#screens.delete(tab);
    this.#tell();
  }

  #tell() {
    const { activity, open } = this.#screens;
    this.#o.tell((session, now) => {
      if (activity === 'active' && this.#activity !== 'active') session.hurry(now);
      session.setActivity(activity, now);
      this.#activity = activity;
      if (!session.online) return;
      for (const chat of this.#opened) if (!open.includes(chat)) session.say({ type: 'focus', chat, off: true });
      for (const chat of open) if (!this.#opened.includes(chat)) session.say({ type: 'focus', chat });
      this.#opened = open;
      this.#watch();
    });
  }

  // Who scrolls fast is asked about when the scrolling rests: the last list counts.
  #watch() {
    const users = this.#screens.watch;
    if (this.#isWatching || users.join() === this.#watched.join()) return;
    this.#isWatching = true;
    this.#watched = users;
    for (const user of this.presence.keys()) if (!users.includes(user)) this.presence.delete(user);
    const over = () => {
      this.#isWatching = false;
      this.#tell();
    };
    const wait = () => void this.#o.clock.set(over, WATCH_MS);
    this.#o.ask('watch', { users }).then(wait, wait);
  }

  /** @param {import('./internal.js').Frame} frame */
  take(frame) {
    const { emit } = this.#o;
    if (frame.type === 'presence') {
      for (const person of frame.users ?? []) this.presence.set(person.user, person);
      if (frame.users) emit('presence', frame.users);
    } else if (frame.type === 'typing') {
      if (frame.users) this.#typing.add(frame.chat);
      else this.#typing.delete(frame.chat);
      emit('typing', { chat: frame.chat, users: frame.users ?? [] });
    } else {
      emit('readBy', { chat: frame.chat, seq: frame.seq, count: frame.count ?? 0 });
    }
  }

  /** The user types, or stops. @param {string} chat @param {boolean} on */
  typing(chat, on) {
    const last = this.#typed.get(chat);
    this.#o.tell((session, now) => {
      if (
        !session.online ||
        !this.#opened.includes(chat) ||
        (on ? last !== undefined && now - last < TYPING_MS : last === undefined)
      )
        return;
      if (on) this.#typed.set(chat, now);
      else this.#typed.delete(chat);
      session.say({ type: 'typing', chat, off: !on || undefined });
    });
  }
  /** A message of the user ends it. @param {string} chat */
  written(chat) {
    this.#typed.delete(chat);
  }
}
