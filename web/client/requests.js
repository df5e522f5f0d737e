// Tracks the requests of a session until their final response: retries, timeouts and client-side rate limiting. After a
// reconnect, requests are resent in their original order. Does no I/O.
//
// A message that names a predecessor is not retried after an error or a reconnect, because the predecessor may be
// rejected. It ends with a temporary error, and the outbox sends it again.
import { bytesOf, encode } from './codec.js';
import { LOW_PRIORITY, SLOW_RESPONSE } from './request_traits.js';

/**
 * @typedef {import('./attempts.js').Attempts} Attempts
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {{key: number, frame: Frame, sent: boolean, sentAt: number, at: number, tries: number, bytes: number,
 *   cost: number, createdAt: number, attempts?: Attempts}} Request `at` is the earliest time to send it. `cost` is its
 *   rate limit cost, where an ordinary message costs 1.
 */

const LATER_MS = 30000; // delay after an error with `retry: later`
// The longest wait in slow mode. A subscriber who has closed the channel does not learn that slow mode has ended.
const SLOW_MODE_MS = 30000;
const POST_MS = 5000; // a post that its channel's limit rejects is not retried beyond this age
const UNANSWERED_MS = 30000; // a request without a response is resent on the same connection after this time
const WINDOW = 64; // maximum requests in flight; the server allows 128
// A `busy` or `rate_limited` error pauses other requests if its retry delay is at most this long. A longer delay means
// that a daily quota is exhausted, and applies only to the rejected request.
const PAUSE_MS = 60000;
const ALL_TYPES = '';
// The rate limit counts a request as one message, plus one for every COST_BYTES bytes beyond the first COST_BYTES
// (docs/guides/rate-limits.md).
const COST_BYTES = 4096;
const RATE_SHARE = 0.9; // share of the rate limit used for requests; the rest is for acks and pings
const COST_USERS = 10; // looking up or inviting this many users costs as much as one message
const EARLY_WINDOW = 8; // maximum requests in flight before `welcome` has announced the limits
const EARLY_BYTES = 16384; // an edge closes the connection if a much larger frame arrives before it has verified the token
const SLOW_BYTES_PER_MS = 4; // the slowest uplink to allow for
const DOWNLOAD_MS = 10000; // the time to allow for a large response, whose progress a WebSocket does not report
const FEW_CHATS = 4; // `heads` for more chats has a large response
const INTERRUPTED = { type: 'error', name: 'unavailable', retry: 'same' }; // ends a follower when the connection is lost

/** Returns the request's field that an older server would ignore. @param {Frame} frame */
const newFieldOf = ({ changed, forget, banId }) =>
  (changed?.length && 'changed') || (forget && 'forget') || (banId && 'ban_id');

/** @param {Request} request */
const needsWelcome = ({ frame, bytes }) =>
  bytes > EARLY_BYTES || newFieldOf(frame) || frame.type === 'refresh' || Boolean(frame.predecessor);

/** @param {Request} request */
const hasSlowResponse = ({ frame }) => SLOW_RESPONSE.has(frame.type) || frame.chats?.length > FEW_CHATS;

export class Requests {
  /** @type {Map<number, Request>} */
  #all = new Map();
  #act;
  #backoff;
  /** @type {Record<string, number>} The end of each pause, by request type or ALL_TYPES. */
  #pauses = {};
  frameBytes = 512 * 1024; // maximum frame size; the server's `welcome` frame replaces this default
  /** @type {string[]} The features of the edge, which can differ after each reconnect. */
  features = [];
  #rate = Infinity; // allowed rate, in ordinary messages per millisecond
  #burst = 0;
  #refilledAt = 0; // time at which the server's token bucket is full again

  /**
   * @param {import('./internal.js').Act} act
   * @param {(n: number) => number} backoff Returns a random delay that grows with the attempt number n.
   */
  constructor(act, backoff) {
    this.#act = act;
    this.#backoff = backoff;
  }

  /**
   * Adopts the server's limits, so that requests are not rejected for exceeding the rate limit.
   * @param {import('./protocol.js').Limits} limits
   */
  setLimits({ frameBytes = this.frameBytes, rate = 0, burst = 0 }) {
    this.frameBytes = frameBytes;
    this.#rate = rate > 0 && burst > 0 ? (RATE_SHARE * rate) / 1000 : Infinity;
    this.#burst = RATE_SHARE * burst;
  }

  /**
   * Estimates the earliest time at which the server's rate limit admits this request.
   * @param {Request} request
   */
  #admittedAt({ cost }) {
    return this.#refilledAt + (Math.min(cost, this.#burst) - this.#burst) / this.#rate;
  }

  /** Returns the end of the request's own retry delay, and of the pauses that apply to it. @param {Request} request */
  #readyAt({ at, frame }) {
    return Math.max(at, this.#pauses[ALL_TYPES] ?? 0, this.#pauses[frame.type] ?? 0);
  }

  /** @param {number} key @param {Frame} frame @param {number} createdAt @param {Attempts} [attempts] */
  add(key, frame, createdAt, attempts) {
    const bytes = bytesOf(encode(frame)) + 32;
    const userCount = (frame.members ?? frame.users ?? []).length;
    const cost = 1 + Math.max(0, bytes - COST_BYTES) / COST_BYTES + userCount / COST_USERS;
    this.#all.set(key, {
      key,
      frame: { ...frame, id: key },
      sent: false,
      sentAt: 0,
      at: 0,
      tries: 0,
      bytes,
      cost,
      createdAt,
      attempts,
    });
  }
  /** @param {number} key */
  has(key) {
    return this.#all.has(key);
  }
  /** @param {number} key */
  forget(key) {
    this.#all.delete(key);
  }

  /** Ends the retry delay of a request at the time `at`. @param {number} key */
  release(key, at = 0) {
    const request = this.#all.get(key);
    if (request) request.at = at;
  }

  /** Marks all requests as unsent, because they may have been lost with the connection. */
  restart() {
    this.#pauses = {};
    for (const request of this.#all.values()) {
      request.sent = false;
      if (request.at < Infinity) request.at = 0; // a held request stays held
      if (request.frame.predecessor) this.#end(request, INTERRUPTED);
    }
  }

  /** @param {Request} request @param {Frame} frame */
  #end({ key }, frame) {
    this.#all.delete(key);
    this.#act({ do: 'answer', key, frame });
  }

  /**
   * Returns how long the requests in flight and their responses may occupy a slow link.
   * @param {boolean} isCatchingUp
   */
  transferMs(isCatchingUp) {
    const sent = [...this.#all.values()].filter((request) => request.sent);
    const isDownloading = isCatchingUp || sent.some(hasSlowResponse);
    return sent.reduce((ms, { bytes }) => ms + bytes / SLOW_BYTES_PER_MS, isDownloading ? DOWNLOAD_MS : 0);
  }

  /** The time at which send() must be called next. */
  get due() {
    let due = Infinity;
    const isFull = this.inFlight >= WINDOW;
    for (const request of this.#all.values()) {
      if (request.sent) due = Math.min(due, request.sentAt + UNANSWERED_MS);
      else if (!isFull) due = Math.min(due, Math.max(this.#readyAt(request), this.#admittedAt(request)));
    }
    return due;
  }

  get inFlight() {
    let inFlight = 0;
    for (const request of this.#all.values()) if (request.sent) inFlight++;
    return inFlight;
  }

  /**
   * Sends the requests that are due.
   * @param {number} now
   * @param {boolean} [isEarly] True between `hello` and `welcome`.
   */
  send(now, isEarly = false) {
    for (const request of this.#all.values())
      if (request.sent && now - request.sentAt >= UNANSWERED_MS) request.sent = false;
    let inFlight = this.inFlight;
    for (const request of [...this.#all.values()]) {
      if (inFlight >= WINDOW) return;
      if (request.sent || this.#readyAt(request) > now) continue;
      if (isEarly && (inFlight >= EARLY_WINDOW || needsWelcome(request))) return;
      if (request.bytes > this.frameBytes) {
        this.#refuse(request, `the request has ${request.bytes} bytes; the limit is ${this.frameBytes}`);
        continue;
      }
      const field = newFieldOf(request.frame);
      if (field && !this.features.includes(field === 'changed' ? 'forget' : field)) {
        const message = `the server does not support the field ${field}; upgrade it, and run \`parley cluster finalize\``;
        this.#refuse(request, message, { name: 'unsupported', code: 303 });
        continue;
      }
      if (this.#admittedAt(request) > now) return; // later requests wait too, to preserve the order
      this.#refilledAt = Math.max(this.#refilledAt, now) + request.cost / this.#rate;
      Object.assign(request, { sent: true, sentAt: now, tries: request.tries + 1 });
      request.attempts?.sent();
      this.#act({ do: 'write', frame: request.frame });
      inFlight++;
    }
  }

  /** @param {Request} request @param {string} message */
  #refuse(request, message, { name, code } = { name: 'too_big', code: 102 }) {
    this.#end(request, { type: 'error', name, message, code });
  }

  /**
   * Fails the largest request in flight. Called when the server or a proxy has closed the connection because a
   * WebSocket message was too large. Resending that request would close the next connection too.
   */
  failLargest() {
    const [largest] = [...this.#all.values()].filter((request) => request.sent).sort((a, b) => b.bytes - a.bytes);
    if (largest) this.#refuse(largest, 'the request is too large for the server or a proxy');
  }

  /**
   * Handles a response: completes the request or schedules a retry.
   * @param {Frame} frame
   * @param {number} now
   * @returns {Request | undefined} The request, if it needs a new token.
   */
  answer(frame, now) {
    const request = this.#all.get(frame.id ?? 0);
    if (!request) return;
    if (frame.type === 'error') request.attempts?.failed(frame);
    const retry = frame.type === 'error' ? (frame.retry ?? 'no') : 'no';
    if (retry === 'no' || retry === 'resync') return void this.#end(request, frame);
    const least = retry === 'later' ? LATER_MS : (frame.afterMs ?? 0);
    request.sent = false;
    const wait = frame.chatLimit === 'slow_mode' ? Math.min(least, SLOW_MODE_MS) : least;
    request.at = now + wait + this.#backoff(request.tries);
    const isLate = frame.chatLimit === 'channel_posts' && request.at > request.createdAt + POST_MS;
    if (isLate) this.#end(request, { ...frame, retry: 'no' });
    else if (request.frame.predecessor) this.#end(request, frame);
    else if (retry !== 'reauth') this.#act({ do: 'delayed', key: request.key, frame: { ...frame, afterMs: least } });
    // A rate limit of one chat, such as slow mode, does not pause the other requests.
    const isLimited = frame.name === 'rate_limited' && !frame.chatLimit;
    const isPause = (frame.name === 'busy' || isLimited) && least <= PAUSE_MS;
    const scope = !isLimited && LOW_PRIORITY.has(request.frame.type) ? request.frame.type : ALL_TYPES;
    if (isPause) this.#pauses[scope] = Math.max(this.#pauses[scope] ?? 0, now + least);
    return retry === 'reauth' ? request : undefined;
  }
}
