// Requests until their last answer, for session.js. Pure. After a break they are sent again, in the order they came in.
import { bytesOf, encode } from './codec.js';

/**
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {{key: number, frame: Frame, sent: boolean, sentAt: number, at: number, tries: number, bytes: number, price: number}} Request
 * at: not to be sent before; price: 1 is that of an ordinary message
 */

const LATER_MS = 30000; // pause after `retry: later`
const UNANSWERED_MS = 30000; // a request without an answer is sent again on a connection that lives
const WINDOW = 64; // requests without an answer; the server takes 128
const PAUSE_MS = 60000; // a longer wait is for something that a day has no more of: all else goes on
const PRICE_BYTES = 4096; // a longer request costs more (docs/limits.md): as much as a message for each so many bytes
const PART = 0.9; // of the rate; the rest is for acks and pings, which are no requests
const PRICE_USERS = 10; // the same for people to look for, or to put into a group

export class Requests {
  /** @type {Map<number, Request>} */
  #all = new Map();
  #act;
  #pause;
  #pausedUntil = 0;
  frameBytes = 512 * 1024; // until welcome says it
  #rate = Infinity; // ordinary messages in a millisecond
  #burst = 0;
  #paidAt = 0; // when the server's rate will have paid for all that was sent

  /** @param {(action: import('./internal.js').Action) => void} act @param {(n: number) => number} pause at random, longer with n */
  constructor(act, pause) {
    this.#act = act;
    this.#pause = pause;
  }

  /** What the server takes, so that no request is refused for coming too early. @param {import('./protocol.js').Limits} limits */
  setLimits({ frameBytes = this.frameBytes, rate = 0, burst = 0 }) {
    this.frameBytes = frameBytes;
    this.#rate = rate > 0 && burst > 0 ? (PART * rate) / 1000 : Infinity;
    this.#burst = PART * burst;
  }

  /** When the server has room for this request, as far as it is known here. @param {Request} request */
  #roomAt({ price }) {
    return this.#paidAt + (Math.min(price, this.#burst) - this.#burst) / this.#rate;
  }

  /** @param {number} key @param {Frame} frame */
  add(key, frame) {
    const bytes = bytesOf(encode(frame)) + 32;
    const people = (frame.members ?? frame.users ?? []).length;
    const price = 1 + Math.max(0, bytes - PRICE_BYTES) / PRICE_BYTES + people / PRICE_USERS;
    this.#all.set(key, { key, frame: { ...frame, id: key }, sent: false, sentAt: 0, at: 0, tries: 0, bytes, price });
  }
  /** @param {number} key */
  has(key) {
    return this.#all.has(key);
  }
  /** @param {number} key */
  forget(key) {
    this.#all.delete(key);
  }

  /** What was sent may never have arrived. */
  restart() {
    this.#pausedUntil = 0;
    for (const request of this.#all.values()) Object.assign(request, { sent: false, at: 0 });
  }

  /** When send() is wanted. */
  get due() {
    let due = Infinity;
    const isFull = this.#open >= WINDOW;
    for (const request of this.#all.values()) {
      if (request.sent) due = Math.min(due, request.sentAt + UNANSWERED_MS);
      else if (!isFull) due = Math.min(due, Math.max(request.at, this.#pausedUntil, this.#roomAt(request)));
    }
    return due;
  }

  get #open() {
    let open = 0;
    for (const request of this.#all.values()) if (request.sent) open++;
    return open;
  }

  /** Send what is due. @param {number} now */
  send(now) {
    for (const request of this.#all.values())
      if (request.sent && now - request.sentAt >= UNANSWERED_MS) request.sent = false;
    let open = this.#open;
    for (const request of [...this.#all.values()]) {
      if (open >= WINDOW || now < this.#pausedUntil) return;
      if (request.sent || request.at > now) continue;
      if (request.bytes > this.frameBytes) {
        this.#refuse(request, `${request.bytes} bytes; the server takes ${this.frameBytes}`);
        continue;
      }
      if (this.#roomAt(request) > now) return; // those behind it wait, too: they go out in their order
      this.#paidAt = Math.max(this.#paidAt, now) + request.price / this.#rate;
      Object.assign(request, { sent: true, sentAt: now, tries: request.tries + 1 });
      this.#act({ do: 'write', frame: request.frame });
      open++;
    }
  }

  /** @param {Request} request @param {string} message */
  #refuse(request, message) {
    this.#all.delete(request.key);
    this.#act({ do: 'answer', key: request.key, frame: { type: 'error', name: 'too_big', message, code: 102 } });
  }

  /** A proxy or the server cut the connection because of the size of a message. Sent again it would cut the next one, too. */
  giveBackLargest() {
    const [largest] = [...this.#all.values()].filter((request) => request.sent).sort((a, b) => b.bytes - a.bytes);
    if (largest) this.#refuse(largest, 'the server or a proxy refuses messages of this size');
  }

  /**
   * Take an answer, which may be that the request is to be made again.
   * @param {Frame} frame @param {number} now @returns {Request | undefined} it needs a new token
   */
  answer(frame, now) {
    const request = this.#all.get(frame.id ?? 0);
    if (!request) return undefined;
    const retry = frame.type === 'error' ? (frame.retry ?? 'no') : 'no';
    if (retry === 'no' || retry === 'resync') {
      this.#all.delete(request.key);
      this.#act({ do: 'answer', key: request.key, frame });
      return undefined;
    }
    const least = retry === 'later' ? LATER_MS : (frame.afterMs ?? 0);
    request.sent = false;
    request.at = now + least + this.#pause(request.tries);
    if (retry !== 'reauth') this.#act({ do: 'delayed', key: request.key, frame: { ...frame, afterMs: least } });
    const isPause = (frame.name === 'busy' || frame.name === 'rate_limited') && least <= PAUSE_MS;
    if (isPause) this.#pausedUntil = now + least;
    return retry === 'reauth' ? request : undefined;
  }
}
