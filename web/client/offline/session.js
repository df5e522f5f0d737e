// The session of the offline client. It saves battery in the background, and knows more requests that can be cancelled.
import { backoff } from '../backoff.js';
import { CLOCK } from '../client.js';
import { NOT_EXECUTED } from '../mutations.js';
import { Session, STEADY_MS } from '../session.js';

/** @typedef {import('../internal.js').Action} Action */

const QUICK_RETRIES = 6; // in the background, the long backoff starts after this many failures
const LONG_BASE_MS = 20000;
const LONG_CAP_MS = 300000;
const CLOSE_REPLACED = 4001;

export class OfflineSession extends Session {
  /** What another session needs to log in as this device. */
  login;
  #random;
  /** @type {Action[]} */
  #actions = [];
  /** @type {Map<number, number>} Request key -> the number of its attempts that the server may have executed. */
  #inDoubt = new Map();
  #isActive = false;
  #wasReplaced = false;
  #failures = 0;
  #onlineSince = Infinity;
  #pausedUntil = 0; // the end of the long backoff

  /** @param {import('../internal.js').SessionOptions} options */
  constructor(options) {
    super(options);
    this.login = { device: options.device, attempt: options.attempt ?? 0, token: '' };
    this.#random = options.random;
  }

  take() {
    this.#collect();
    return this.#actions.splice(0);
  }

  #collect() {
    for (const action of super.take()) {
      if (action.do === 'connection') this.#connectionChanged(action);
      if (action.do === 'attempt') this.login.attempt = action.attempt;
      if (action.do === 'write') this.#countAttempt(action.frame.id ?? 0, 1);
      if (action.do === 'delayed' && NOT_EXECUTED.test(action.frame.name)) this.#countAttempt(action.key, -1);
      if (action.do === 'answer') this.#inDoubt.delete(action.key);
      this.#actions.push(action);
    }
  }

  /** @param {string} token @param {number} now */
  tokenGiven(token, now) {
    this.login.token = token;
    super.tokenGiven(token, now);
  }

  // ---- reconnecting ----

  /** @param {Action & {do: 'connection'}} action */
  #connectionChanged(action) {
    const { state, error } = action;
    const now = CLOCK.now();
    if (now - this.#onlineSince >= STEADY_MS) this.#failures = 0;
    this.#onlineSince = state === 'online' ? now : Infinity;
    this.#wasReplaced = state === 'closed' && (error?.name === 'replaced' || error?.code === CLOSE_REPLACED);
    this.#pausedUntil = 0;
    if (state !== 'offline') return;
    const attempt = this.#failures++ - QUICK_RETRIES;
    if (attempt < 0 || this.#isActive) return;
    // Little jitter, so that an hour has at most 30 attempts.
    const pauseMs = (backoff(attempt, LONG_BASE_MS, LONG_CAP_MS) * (3 + this.#random())) / 4;
    this.#pausedUntil = now + pauseMs;
    action.waitMs = Math.max(action.waitMs ?? 0, pauseMs);
  }

  get due() {
    return Math.max(super.due, this.#pausedUntil);
  }

  /** @param {number} now @param {number} [buffered] */
  tick(now, buffered) {
    if (now >= this.#pausedUntil) super.tick(now, buffered);
  }

  /** Lets the next attempt follow the backoff of the foreground. */
  shortenBackoff() {
    this.#pausedUntil = 0;
  }

  /** @param {number} now */
  hurry(now) {
    this.#failures = this.#pausedUntil = 0;
    super.hurry(now);
  }

  /** @param {import('../internal.js').Activity} activity @param {number} now */
  setActivity(activity, now) {
    const hasReturned = activity === 'active' && !this.#isActive;
    this.#isActive = activity === 'active';
    super.setActivity(activity, now);
    if (hasReturned && this.#wasReplaced) this.connect(now);
  }

  // ---- cancelling ----

  /** @param {import('../internal.js').Frame} frame @param {number} now */
  request(frame, now) {
    const key = super.request(frame, now);
    if (frame.type !== 'refresh') this.#inDoubt.set(key, 0); // a rejected `refresh` ends without an action
    return key;
  }

  /** @param {number} key @param {number} change */
  #countAttempt(key, change) {
    const count = this.#inDoubt.get(key);
    if (count !== undefined) this.#inDoubt.set(key, count + change);
  }

  /** @param {number} key */
  forget(key) {
    this.#inDoubt.delete(key);
    super.forget(key);
  }

  /** Also drops a request whose attempts were all refused, as in slow mode. @param {number} key */
  withdraw(key) {
    this.#collect();
    if (this.#inDoubt.get(key) !== 0) return false;
    this.forget(key);
    return true;
  }
}
