// Detects a dead connection sooner than the heartbeat does. If a request is followed by silence, the session sends a
// ping. The edge answers pings itself, so a slow shard or webhook does not cause a reconnect. Does no I/O.

const SILENCE_MS = 1000; // minimum wait before the ping
const PONG_MS = 3000; // minimum wait after the ping
const CALM_MS = 60000; // each timeout doubles the next one, until none has occurred for this long

export class Watchdog {
  /** When to send the ping, or to give up if it was sent. */
  due = Infinity;
  hasPinged = false;
  #since = 0;
  #roundTripMs = 0;
  #timeouts = 0;
  #calmAt = 0;

  /** Starts from the time that the login took. @param {number} roundTripMs */
  start(roundTripMs) {
    this.#roundTripMs = roundTripMs;
    this.stop();
  }

  stop() {
    this.due = Infinity;
    this.hasPinged = false;
  }

  /** Records that a response is outstanding. @param {number} now */
  expect(now) {
    if (this.due < Infinity) return;
    this.#since = now;
    this.due = now + Math.max(SILENCE_MS, 2 * this.#roundTripMs);
  }

  /** @param {number} now @param {number} transferMs The time to allow for data that is ahead of the ping or pong. */
  pinged(now, transferMs) {
    if (now >= this.#calmAt) this.#timeouts = 0;
    this.hasPinged = true;
    this.#since = now;
    this.due = now + (this.timeoutMs + transferMs) * 2 ** this.#timeouts;
  }

  get timeoutMs() {
    return Math.max(PONG_MS, 4 * this.#roundTripMs);
  }

  /** The estimate rises at once, and falls gradually. @param {number} now */
  received(now) {
    const sample = now - this.#since;
    if (this.due < Infinity && sample > 0) this.#roundTripMs = Math.max(sample, (3 * this.#roundTripMs + sample) / 4);
    this.stop();
  }

  /** @param {number} now */
  timedOut(now) {
    this.#timeouts++;
    this.#calmAt = now + CALM_MS;
  }
}
