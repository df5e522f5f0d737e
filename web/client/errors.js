/** The error that client methods reject with. `name` and `code` are listed in docs/reference/errors.md. */
export class ParleyError extends Error {
  /** @param {Partial<import('./index.js').ErrorData>} error */
  constructor({ name = 'error', message = name, code = 0, afterMs, chatLimit, restriction, loggedOut }) {
    super(message);
    this.name = name;
    this.code = code;
    if (afterMs) this.afterMs = afterMs;
    if (chatLimit) this.chatLimit = chatLimit;
    if (restriction) this.restriction = restriction;
    if (loggedOut) this.loggedOut = true;
  }
}

/**
 * Unlike instanceof, also accepts an error from another copy of this package, which a bundler may give the React hooks.
 * @param {any} error
 * @returns {error is ParleyError}
 */
const isParleyError = (error) => error instanceof Error && 'code' in error && typeof error.code === 'number';

/**
 * Returns true if the server is unreachable or has asked for a retry later.
 * @param {unknown} error
 */
export const isOffline = (error) => isParleyError(error) && (error.name === 'offline' || error.afterMs !== undefined);

/**
 * Returns true if the chat does not exist, or the user may not read it.
 * @param {unknown} error
 */
export const isNoAccess = (error) => isParleyError(error) && /^(denied|not_found)$/.test(error.name);

/**
 * Rethrows the error as an uncaught exception, which ends a Node process.
 * @param {unknown} error
 */
export function report(error) {
  queueMicrotask(() => {
    throw error;
  });
}

/**
 * Gives a ParleyError the stack trace of the call that caused it, instead of that of the response handler.
 * @template T
 * @param {T} error
 * @param {Error} call An Error created at the start of the call.
 */
export function withStackOf(error, { stack = '' }) {
  const hasTitle = stack.startsWith('Error\n'); // in Chromium and Node
  if (error instanceof ParleyError) error.stack = hasTitle ? `${error}${stack.slice('Error'.length)}` : stack;
  return error;
}
