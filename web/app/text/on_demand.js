// Loads a library when it is first needed, and retries after a failed download. Does not use the DOM.

const RETRY_MS = 2000; // minimum time between two attempts

/**
 * Imports a module. Chromium remembers a failed import(), so a retry needs a new URL. A bundler may have renamed the
 * module, and only the error tells its URL.
 * @template T
 * @param {() => Promise<T>} load Calls import() with a string literal, which bundlers can follow.
 * @param {string} query Empty on the first attempt.
 * @returns {Promise<T>}
 */
export const importModule = (load, query) =>
  load().catch((error) => {
    const [, url] = /imported module: ([^\s?]+)$/.exec(error.message) ?? [];
    if (!url || !query) throw error;
    return import(/* webpackIgnore: true */ /* @vite-ignore */ url + query);
  });

/** @template T */
export class OnDemand {
  /** @type {T | undefined} Set once the library has loaded. */
  value;
  failures = 0;
  #fetch;
  #failedMs = 0;
  /** @type {Promise<T | undefined> | undefined} */
  #loading;

  /** @param {(query: string) => Promise<T>} fetch Loads the library, and must pass `query` to importModule(). */
  constructor(fetch) {
    this.#fetch = fetch;
  }

  /** Resolves with undefined if the download fails. */
  async load() {
    if (Date.now() - this.#failedMs < RETRY_MS) return undefined;
    this.#loading ??= this.#fetch(this.failures > 0 ? `?retry=${this.failures}` : '').then(
      (value) => (this.value = value),
      () => {
        this.failures++;
        this.#failedMs = Date.now();
        this.#loading = undefined;
        return undefined;
      },
    );
    return this.#loading;
  }
}
