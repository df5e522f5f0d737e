// Loads a library when it is first needed, and retries after a failed download. Does not use the DOM.

const RETRY_MS = 2000; // minimum time between two attempts

/**
 * @param {string} path Relative to this folder.
 * @param {string} query
 */
export const importModule = (path, query) => import(path + query);

/** @template T */
export class OnDemand {
  /** @type {T | undefined} Set once the library has loaded. */
  value;
  #fetch;
  #failures = 0;
  #failedMs = 0;
  /** @type {Promise<T | undefined> | undefined} */
  #loading;

  /**
   * @param {(query: string) => Promise<T>} fetch Loads the library, and must append `query` to each module URL.
   *   Browsers remember a failed import(), so a retry needs a new URL.
   */
  constructor(fetch) {
    this.#fetch = fetch;
  }

  /** Resolves with undefined if the download fails. */
  async load() {
    if (Date.now() - this.#failedMs < RETRY_MS) return undefined;
    this.#loading ??= this.#fetch(this.#failures > 0 ? `?retry=${this.#failures}` : '').then(
      (value) => (this.value = value),
      () => {
        this.#failures++;
        this.#failedMs = Date.now();
        this.#loading = undefined;
        return undefined;
      },
    );
    return this.#loading;
  }
}
