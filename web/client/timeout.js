// A time limit for HTTP requests. React Native does not have AbortSignal.timeout.

/**
 * Calls `run` with a signal that aborts after `ms`, or as soon as `outer` aborts.
 * @template T
 * @param {number} ms
 * @param {(signal: AbortSignal) => Promise<T>} run
 * @param {AbortSignal} [outer]
 */
export async function withTimeout(ms, run, outer) {
  const controller = new AbortController();
  const abort = () => controller.abort(outer?.reason);
  const timer = setTimeout(() => controller.abort(new Error(`no response within ${ms} ms`)), ms);
  /** @type {any} */ (timer).unref?.(); // do not keep a Node process alive
  outer?.addEventListener('abort', abort);
  try {
    return await run(controller.signal);
  } finally {
    clearTimeout(timer);
    outer?.removeEventListener('abort', abort);
  }
}
