// Method calls in both directions between a page and its worker.
import { ParleyError } from '../errors.js';

/** @typedef {(target: string, method: string, args: any[]) => Promise<any>} Call */

/**
 * Returns an object whose methods call those of `target`.
 * @param {Call} call
 * @param {string} target
 * @returns {any}
 */
export const remote = (call, target) =>
  new Proxy(
    {},
    {
      get:
        (_, method) =>
        (/** @type {any[]} */ ...args) =>
          call(target, String(method), args),
    },
  );

/**
 * Serves the other side's calls of `targets`. After fail(), all calls to the other side reject.
 * @param {Pick<Worker, 'postMessage' | 'onmessage'>} port
 * @param {Record<string, any>} targets
 */
export function connect(port, targets) {
  /** @type {Map<number, import('../internal.js').Promised>} */
  const waiting = new Map();
  let lastId = 0;
  /** @type {Error | undefined} */
  let failure;
  port.onmessage = async ({ data: { id, target, method, args, value, error } }) => {
    if (method) return port.postMessage({ id, ...(await outcomeOf(() => targets[target][method](...args))) });
    if (error) waiting.get(id)?.fail(new ParleyError(error));
    else waiting.get(id)?.done(value);
    waiting.delete(id);
  };
  return {
    /** @type {Call} */
    call: (target, method, args) =>
      new Promise((done, fail) => {
        if (failure) return fail(failure);
        waiting.set(++lastId, { done, fail });
        port.postMessage({ id: lastId, target, method, args });
      }),
    /** @param {Error} error */
    fail(error) {
      failure = error;
      for (const { fail } of waiting.values()) fail(error);
      waiting.clear();
    },
  };
}

/** @param {() => unknown} run */
async function outcomeOf(run) {
  try {
    return { value: await run() };
  } catch (error) {
    const { name, message = String(error), code, afterMs } = /** @type {ParleyError} */ (error);
    return { error: { name, message, code, afterMs } };
  }
}
