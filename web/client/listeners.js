// The listeners of an application, for client.js: who is told what, and what happens if one of them fails.
import { ParleyError, report } from './errors.js';

/**
 * @typedef {import('./index.js').Events} Events
 * @typedef {(detail: any) => unknown} Listener
 */

const LONG_MS = 5 * 60000; // a message listener that is at work for so long may have been forgotten
const EVENTS = new Set([
  'connection',
  'message',
  'changed',
  'chats',
  'reset',
  'gap',
  'pending',
  'refused',
  'typing',
  'readBy',
  'presence',
  'me',
  'error',
]);
const LONG =
  'parley: a listener for `message` has been at work for 5 minutes, and the next message waits for its promise';

export class Listeners {
  /** @type {Map<string, Map<Listener, boolean>>} event -> listener -> is it told only once? */
  #all = new Map();
  /** The next message does not wait for the listeners of this one any more. */
  #goOn = () => {};
  #isProgram;

  /** @param {boolean} isProgram an error that nobody catches ends it */
  constructor(isProgram) {
    this.#isProgram = isProgram;
  }

  /** @param {keyof Events} event @param {Listener} listener @param {boolean} [isOnce] @returns {() => void} ends it */
  add(event, listener, isOnce = false) {
    if (typeof listener !== 'function') throw new TypeError(`${event}: a listener is a function, not ${listener}`);
    if (!EVENTS.has(event)) console.warn(`parley: there is no event "${event}", only ${[...EVENTS].join(', ')}`);
    const all = this.#all.get(event) ?? new Map();
    this.#all.set(event, all.set(listener, isOnce));
    return () => this.delete(event, listener);
  }
  /** @param {keyof Events} event @param {Listener} listener */
  delete(event, listener) {
    this.#all.get(event)?.delete(listener);
  }

  /**
   * The next one. A listener that is at work may wait for it: then the next message does not wait for that listener.
   * @param {keyof Events} event @returns {Promise<any>} rejects when the connection is closed
   */
  next(event) {
    const result = new Promise((done, fail) => {
      const stop = () => (this.delete(event, told), this.delete('connection', ended));
      const told = (/** @type {any} */ detail) => {
        stop();
        done(detail);
        return new Promise((later) => setTimeout(later)); // who asks for one after the other misses none
      };
      const ended = (
        /** @type {import('./index.js').Connection} */ {
          state,
          error = { name: 'closed', message: 'the client was closed', code: 0 },
        },
      ) => {
        if (state !== 'closed') return;
        stop();
        fail(new ParleyError(error));
      };
      this.add(event, told);
      this.add('connection', ended);
    });
    if (event === 'message') this.#goOn();
    return result;
  }

  /** Nothing more can be kept, and all goes on in memory. @param {Error} error */
  warn(error) {
    const wide = new Error(`nothing more is kept on this device: ${error.message}`, { cause: error });
    if (this.#all.get('error')?.size) this.emit('error', wide);
    else console.warn(`parley: ${wide.message}`);
  }

  /**
   * Tell all. One that fails keeps nothing from the others.
   * @param {keyof Events} event @param {any} detail
   * @param {(error: any) => boolean} [isExpected] is this no failure of the listener?
   * @returns {Promise<unknown[]> | undefined} when the listeners have ended, if that takes time, and how they failed: to be reported by whoever keeps
   *   the message, for a program that has ended may want it again
   */
  emit(event, detail, isExpected = () => false) {
    /** @type {unknown[]} */
    const errors = [];
    const waits = [];
    let isOver = event !== 'message' || !this.#isProgram;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let long;
    let goOn = () => {};
    let isReleased = false;
    const released = new Promise((/** @type {(none: unknown[]) => void} */ done) => (goOn = () => done(errors)));
    if (event === 'message') {
      // before the first listener: it may ask back at once
      this.#goOn = () => {
        isOver = isReleased = true;
        clearTimeout(long);
        goOn();
      };
    }
    const failed = (/** @type {unknown} */ error) => {
      if (isExpected(error)) return;
      if (event !== 'error' && this.#all.get('error')?.size) this.emit('error', error);
      else if (isOver) report(error);
      else errors.push(error);
    };
    const all = this.#all.get(event) ?? new Map();
    for (const [listener, isOnce] of [...all]) {
      if (!all.has(listener)) continue; // another one has ended it
      if (isOnce) all.delete(listener);
      try {
        const result = listener(detail);
        if (typeof result?.then === 'function') waits.push(Promise.resolve(result).catch(failed));
      } catch (error) {
        failed(error);
      }
    }
    if (waits.length + errors.length === 0) return undefined;
    const ended = Promise.all(waits).then(() => errors);
    if (event !== 'message') return ended;
    if (isReleased) return released;
    long = setTimeout(() => console.warn(LONG), LONG_MS);
    /** @type {any} */ (long).unref?.(); // in Node it keeps no program from ending
    ended.finally(() => clearTimeout(long));
    return Promise.race([ended, released]);
  }
}
