// The SDK's local search for the edge's script, which loads it after the start. See lazy_sdk.js.
import { required } from './lazy_sdk.js';

/**
 * @typedef {typeof import('../../client/search_index.js')} SearchModule
 * @typedef {InstanceType<SearchModule['SearchIndex']>} Index
 */

const PRELOAD_MS = 5000; // so that the first search also works offline

const search = required(() => import('../../client/search_index.js'));
const pages = required(() => import('../../client/search_pages.js'));

/** @type {typeof import('../../client/search_pages.js').searchPages} */
export const searchPages = async (...args) => (await pages()).searchPages(...args);

export class SearchIndex {
  #args;
  /** @type {Index | undefined} */
  #index;
  /** @type {Parameters<Index['start']> | undefined} */
  #started;

  /** @param {ConstructorParameters<SearchModule['SearchIndex']>} args */
  constructor(...args) {
    this.#args = args;
  }
  /** @param {Parameters<Index['start']>} args */
  start(...args) {
    this.#started = args;
    setTimeout(() => search().catch(() => {}), PRELOAD_MS);
  }
  close() {
    this.#started = undefined;
    this.#index?.close();
  }
  /** @type {Index['put']} */
  put(message) {
    this.#index?.put(message);
  }
  discard() {
    this.#index?.discard();
  }
  /** @type {Index['find']} */
  async find(words, options) {
    const loaded = await search();
    if (!this.#index) {
      this.#index = new loaded.SearchIndex(...this.#args);
      if (this.#started) this.#index.start(...this.#started);
    }
    return this.#index.find(words, options);
  }
}
