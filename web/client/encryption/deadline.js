// Limits how long a caller waits for the device, and the device for the application.
import { ParleyError } from '../errors.js';

export const FLUSH_MS = 10000; // how long a caller waits for missed keys to be sent
const RECOVERY_KEY_MS = 30000;

/**
 * Resolves with false if the work fails, or has not ended in time. The work continues in that case.
 * @param {import('./internal.js').CipherContext['clock']} clock @param {number} ms @param {Promise<unknown>} work
 * @returns {Promise<boolean>}
 */
export function succeedsWithin(clock, ms, work) {
  return new Promise((done) => {
    const timer = clock.set(() => done(false), ms);
    work
      .then(
        () => done(true),
        () => done(false),
      )
      .finally(() => clock.clear(timer));
  });
}

/**
 * Returns a function that resolves the option `recoveryKey`, or rejects with `timeout`, so that the device asks again.
 * The callback may be waiting for the user, so a late answer is given to the next request.
 * @param {import('./internal.js').CipherContext} context
 * @returns {() => Promise<string | false | undefined>}
 */
export function recoveryKeySource({ clock, options: { recoveryKey: given } }) {
  if (typeof given !== 'function') return async () => given;
  /** @type {import('../internal.js').Promised['done']} */
  let answer;
  /** @type {Promise<string> | undefined} The first answer to any call since the last answer. */
  let first;
  let isAnswered = false;
  return async () => {
    first ??= new Promise((done) => {
      answer = done;
    }).then((key) => {
      isAnswered = true;
      return key;
    });
    /** @type {any} */
    let timer;
    const failure = new Promise((_, fail) => {
      if (isAnswered) return;
      const message = `recoveryKey has not answered within ${RECOVERY_KEY_MS / 1000} s`;
      timer = clock.set(() => fail(new ParleyError({ name: 'timeout', message })), RECOVERY_KEY_MS);
      timer?.unref?.();
      Promise.resolve(given()).then(answer, fail);
    });
    const key = await Promise.race([first, failure]).finally(() => clock.clear(timer));
    first = undefined;
    isAnswered = false;
    return key;
  };
}
