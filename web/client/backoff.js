// Exponential backoff for retries and reconnects.

/**
 * Returns the delay in ms before a retry: `baseMs`, doubled for each earlier attempt, up to `capMs`.
 * @param {number} attempt Counted from 0.
 * @param {number} baseMs
 * @param {number} capMs
 */
export const backoff = (attempt, baseMs, capMs) => Math.min(capMs, baseMs * 2 ** attempt);

/**
 * Returns a random delay between 0 and backoff() ("full jitter"), so that clients do not all retry at the same time.
 * @param {number} attempt Counted from 0.
 * @param {number} baseMs
 * @param {number} capMs
 * @param {() => number} [random] Returns a number in [0, 1).
 */
export const jitteredBackoff = (attempt, baseMs, capMs, random = Math.random) =>
  random() * backoff(attempt, baseMs, capMs);
