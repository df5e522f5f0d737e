// Limits how long a caller waits for the device.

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
