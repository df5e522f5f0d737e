// Keeps the roots in the Threads view current while the view is shown.
import { watchRoot } from '../../client/threads/watch.js';

/** @typedef {import('../../client/index.js').Thread} Thread */

export class ListedRoots {
  /** @type {Map<string, () => void>} Chat ID -> the function that stops watching. One root brings its whole chat along. */
  #watched = new Map();
  #client;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#client = model.client;
    model.onChange(() => model.dom.byId('threads') || this.show([]));
    model.onClose(() => this.show([]));
  }

  /** @param {Thread[]} threads */
  show(threads) {
    for (const [chat, stop] of this.#watched) {
      if (threads.some((item) => item.chat === chat)) continue;
      stop();
      this.#watched.delete(chat);
    }
    for (const { chat, thread } of threads)
      if (!this.#watched.has(chat)) this.#watched.set(chat, watchRoot(this.#client, chat, thread));
  }
}
