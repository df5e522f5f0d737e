// Disappearing messages. The server deletes each one at its `expiresMs`, but an offline device, a former member and a
// subscriber who is not viewing the channel receive no entry for that. The device therefore keeps its own timer.
import { asDeleted, asDeletedQuote } from './chats.js';

/** @typedef {import('./internal.js').StoredMessage} StoredMessage */

export const CHECK_MS = 2000; // the longest wait without reading the clock, because timers stop while a device sleeps

/** @param {{deleted?: boolean, expiresMs?: number} | null} [part] A message or a quote. */
const endOf = (part) => (!part?.deleted && part?.expiresMs) || Infinity;

/**
 * Returns the time at which the message or its quote disappears, whichever is earlier, or Infinity.
 * @param {StoredMessage | null} [message]
 */
export const deadlineOf = (message) => Math.min(endOf(message), endOf(message?.quote));

/**
 * Removes the content that has disappeared by `now`. Returns the same object if nothing changes.
 * @param {StoredMessage} message
 * @param {number} now
 * @returns {StoredMessage}
 */
export function withoutExpired(message, now) {
  const { quote } = message;
  if (endOf(message) <= now) return asDeleted(message);
  return quote && endOf(quote) <= now ? { ...message, quote: asDeletedQuote(quote) } : message;
}

/** One timer for the earliest deadline, on the server's clock. */
export class ExpiryTimer {
  skewMs = 0; // the server's time minus the device's time
  checkMs = CHECK_MS;
  #clock;
  #onDue;
  #dueMs = Infinity;
  /** @type {any} */
  #timer;

  /**
   * @param {import('./internal.js').EngineOptions['clock']} clock
   * @param {() => void} onDue It must schedule the remaining deadlines again.
   */
  constructor(clock, onDue) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  get now() {
    return this.#clock.wall() + this.skewMs;
  }

  /** @param {number} ms */
  schedule(ms) {
    if (ms >= this.#dueMs) return;
    this.#dueMs = ms;
    this.#wait();
  }

  close() {
    this.#dueMs = -Infinity; // no deadline is earlier, so schedule() has no further effect
    this.#clock.clear(this.#timer);
  }

  #wait() {
    this.#clock.clear(this.#timer);
    this.#timer = this.#clock.set(() => this.check(), Math.max(0, Math.min(this.checkMs, this.#dueMs - this.now)));
    this.#timer?.unref?.(); // a Node program may exit, because the next start catches up
  }

  check() {
    if (!Number.isFinite(this.#dueMs)) return;
    if (this.now < this.#dueMs) return this.#wait();
    this.#dueMs = Infinity;
    this.#onDue();
  }
}
