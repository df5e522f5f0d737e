// Handles ephemeral updates ("hints") about what is on screen: typing indicators, presence and read counts. This
// module subscribes to them for all tabs together, and subscribes again after each reconnect.
import { Screens } from './screens.js';

const TYPING_MS = 3000; // Interval for resending the typing indicator, which the server shows for 5 s.
// Minimum interval between updates of the presence subscription. The server accepts 20 in 10 s.
const WATCH_MS = 500;

/** @typedef {import('./session.js').Session} Session */

export class Hints {
  /** @type {Map<string, import('./protocol.js').PersonNow>} */
  presence = new Map();
  #context;
  #screens = new Screens();
  #activity = 'inactive';
  #isWatching = false;
  /** @type {string[]} The watch list last sent to the server. */
  #watched = [];
  /** @type {string[]} The chats last reported to the server as open. */
  #opened = [];
  /** @type {Set<string>} Chats in which another user is typing. */
  #typing = new Set();
  /** @type {Map<string, number>} Chat ID -> time when our last typing indicator was sent. */
  #typed = new Map();

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** Clears all typing indicators after the connection is lost. */
  lost() {
    for (const chat of this.#typing) this.#context.emit('typing', { chat, users: [] });
    this.#typing.clear();
    this.#typed.clear();
  }

  /** Sends the open chats and watched users again, because a new session starts without subscriptions. */
  begin() {
    this.#opened = [];
    this.#watched = [];
    this.#sync();
  }

  /**
   * @param {string} tab
   * @param {import('./internal.js').Screen | null} screen Null if the tab was closed.
   */
  screen(tab, screen) {
    if (screen) this.#screens.set(tab, screen);
    else this.#screens.delete(tab);
    this.#sync();
  }

  /** The chats that are open in any tab. */
  get open() {
    return this.#screens.open;
  }
  /**
   * Subscribes to an open chat again.
   * @param {string} chat
   */
  refocus(chat) {
    if (!this.#opened.includes(chat)) return;
    this.#context.updateSession((session) => {
      session.sendFrame({ type: 'focus', chat, off: true });
      session.sendFrame({ type: 'focus', chat });
    });
  }

  #sync() {
    const { activity, open } = this.#screens;
    this.#context.updateSession((session, now) => {
      if (activity === 'active' && this.#activity !== 'active') session.hurry(now);
      session.setActivity(activity, now);
      this.#activity = activity;
      if (!session.online) return;
      for (const chat of this.#opened) if (!open.includes(chat)) session.sendFrame({ type: 'focus', chat, off: true });
      for (const chat of open.filter((one) => !this.#opened.includes(one))) {
        const fields = this.#context.channels.focusFields(chat);
        if (fields) session.sendFrame({ type: 'focus', chat, ...fields });
      }
      this.#opened = open;
      this.#watch();
    });
  }

  // Sends the watch list. Updates are throttled, so fast scrolling sends only the latest list.
  #watch() {
    const users = this.#screens.watch;
    if (this.#isWatching || users.join(' ') === this.#watched.join(' ')) return;
    this.#isWatching = true;
    this.#watched = users;
    for (const user of this.presence.keys()) if (!users.includes(user)) this.presence.delete(user);
    const over = () => {
      this.#isWatching = false;
      this.#sync();
    };
    const wait = () => void this.#context.clock.set(over, WATCH_MS);
    this.#context.ask('watch', { users }).then(wait, wait);
  }

  /** @param {import('./internal.js').Frame} frame */
  take(frame) {
    const { emit } = this.#context;
    if (frame.type === 'presence') {
      for (const person of frame.users ?? []) this.presence.set(person.user, person);
      if (frame.users) emit('presence', frame.users);
    } else if (frame.type === 'typing') {
      if (frame.users) this.#typing.add(frame.chat);
      else this.#typing.delete(frame.chat);
      emit('typing', { chat: frame.chat, users: frame.users ?? [] });
    } else if (frame.type === 'chat.event') {
      emit('chatEvent', { chat: frame.chat, user: frame.user, name: frame.name, data: frame.data ?? '' });
    } else {
      emit('readBy', { chat: frame.chat, seq: frame.seq, count: frame.count ?? 0 });
    }
  }

  /**
   * Reports that the user is typing or has stopped.
   * @param {string} chat
   * @param {boolean} on
   */
  typing(chat, on) {
    const last = this.#typed.get(chat);
    this.#context.updateSession((session, now) => {
      if (
        !session.online ||
        !this.#opened.includes(chat) ||
        (on ? last !== undefined && now - last < TYPING_MS : last === undefined)
      )
        return;
      if (on) this.#typed.set(chat, now);
      else this.#typed.delete(chat);
      session.sendFrame({ type: 'typing', chat, off: !on || undefined });
    });
  }
  /**
   * Resets the typing state, because sending a message ends the indicator.
   * @param {string} chat
   */
  written(chat) {
    this.#typed.delete(chat);
  }
}
