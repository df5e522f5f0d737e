// Repeats the loads of hooks and views that have failed for a temporary reason. A reconnect alone is not enough to wait
// for, because a request can time out or be shed while the connection stays up.
import { jitteredBackoff } from '../backoff.js';
import { isOffline } from '../errors.js';

/** @typedef {Pick<import('../index.js').Client, 'connection' | 'on'>} Client */

const PAUSE_MIN_MS = 2000;
const BACKOFF_CAP_MS = 30000;
const TEMPORARY = ['offline', 'closed', 'rate_limited', 'busy', 'unavailable'];

/** Returns true if the same request may succeed later. @param {unknown} error */
export const isTemporary = (error) => isOffline(error) || TEMPORARY.includes(Object(error).name);

/** At most one pending repetition of a load. */
export class Retry {
  #client;
  #failures = 0;
  #stop = () => {};

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
  }

  /**
   * Calls `load` once: when the client is live again, or after a backoff if it stays live.
   * @param {() => unknown} load
   * @param {unknown} [error] A permanent error cancels the repetition instead.
   */
  schedule(load, error) {
    if (error && !isTemporary(error)) return this.cancel();
    this.#stop();
    const run = () => {
      if (!this.#client.connection.live) return;
      this.#stop();
      load();
    };
    const pause = Math.max(PAUSE_MIN_MS, Object(error).afterMs ?? 0);
    const timer = setTimeout(run, pause + jitteredBackoff(this.#failures++, PAUSE_MIN_MS, BACKOFF_CAP_MS));
    Object(timer).unref?.(); // it must not keep a Node program running
    const off = this.#client.on('connection', run);
    this.#stop = () => {
      clearTimeout(timer);
      off();
    };
  }

  /** Call it when a load has succeeded, or is no longer wanted. */
  cancel() {
    this.#stop();
    this.#failures = 0;
  }
}

/** A load that is repeated until it succeeds or fails permanently. It must display its own errors. */
export class RepeatedLoad {
  #retry;
  #version = 0;

  /** @param {Client} client */
  constructor(client) {
    this.#retry = new Retry(client);
  }

  /**
   * Replaces the previous load, and resolves after the first attempt.
   * @param {(isCurrent: () => boolean) => Promise<unknown>} load `isCurrent` is false once it is replaced or stopped.
   */
  start(load) {
    this.stop();
    const version = this.#version;
    const isCurrent = () => version === this.#version;
    /** @returns {Promise<unknown>} */
    const attempt = () => load(isCurrent).catch((error) => isCurrent() && this.#retry.schedule(attempt, error));
    return attempt();
  }

  stop() {
    this.#version++;
    this.#retry.cancel();
  }
}
