// Saves battery: while the user is not active, the session's backoff grows to 5 minutes.
import { backoff } from '../backoff.js';
import { STEADY_MS } from '../session.js';

const QUICK_RETRIES = 6; // the long backoff starts after this many failures
const LONG_BASE_MS = 20000;
const LONG_CAP_MS = 300000;
const CLOSE_REPLACED = 4001;

export class Background {
  pausedUntil = 0; // the end of the long backoff
  #clock;
  #liveness;
  #random;
  #isActive = false;
  #wasReplaced = false;
  #failures = 0;
  #onlineSince = Infinity;

  /** @param {import('../internal.js').EngineOptions} options @param {() => import('./liveness.js').Liveness} liveness */
  constructor({ clock, random }, liveness) {
    this.#liveness = liveness;
    this.#clock = clock;
    this.#random = random;
  }

  /**
   * Returns the shortest delay before the next attempt.
   * @param {import('../index.js').ConnectionState} state @param {import('../index.js').ErrorData} [error]
   */
  stateChanged(state, error) {
    const now = this.#clock.now();
    if (now - this.#onlineSince >= STEADY_MS) this.#failures = 0;
    this.#onlineSince = state === 'online' ? now : Infinity;
    this.#wasReplaced = state === 'closed' && (error?.name === 'replaced' || error?.code === CLOSE_REPLACED);
    this.pausedUntil = 0;
    if (state !== 'offline') return 0;
    const attempt = this.#failures++ - QUICK_RETRIES;
    if (attempt < 0 || this.#isActive) return 0;
    // Little jitter, so that an hour has at most 30 attempts.
    const pauseMs = (backoff(attempt, LONG_BASE_MS, LONG_CAP_MS) * (3 + this.#random())) / 4;
    this.pausedUntil = now + pauseMs;
    return pauseMs;
  }

  /** Returns true if the session must connect again. @param {import('../internal.js').Activity} activity */
  activityChanged(activity) {
    const hasReturned = activity === 'active' && !this.#isActive;
    this.#isActive = activity === 'active';
    this.#liveness().activityChanged(activity);
    if (hasReturned && this.#onlineSince < Infinity) this.#liveness().check();
    return hasReturned && this.#wasReplaced;
  }

  received() {
    this.#liveness().received();
  }

  /** Lets the next attempt follow the backoff of the foreground. */
  shorten() {
    this.pausedUntil = 0;
  }

  reset() {
    this.#failures = this.pausedUntil = 0;
  }
}
