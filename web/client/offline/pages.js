// Keeps stored messages from waiting for a page that needs a new connection.
import { ParleyError } from '../errors.js';
import { withChanges } from '../optimistic.js';
import { Damaged } from './damage.js';

export class Pages {
  #context;
  /** @type {Set<() => void>} Each function fails a running request for a page. */
  #fetches = new Set();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ state }) {
    if (state === 'offline' || state === 'closed') for (const giveUp of this.#fetches) giveUp();
  }

  /**
   * @template T
   * @param {Record<string, any>} request @param {() => Promise<T>} fetch
   * @returns {Promise<T>}
   */
  async whileReachable({ chat, thread }, fetch) {
    const { cache, isOnline, messages } = this.#context;
    // A thread can be stored without any page of its chat.
    const isStored =
      cache.get(chat)?.head || (thread && !isOnline() && (await messages.thread(chat, thread)).length > 0);
    return new Promise((done, fail) => {
      const giveUp = () => fail(new ParleyError({ name: 'offline', message: 'the client is not connected' }));
      if (isStored && !isOnline()) return giveUp();
      this.#fetches.add(giveUp);
      fetch()
        .then(done, fail)
        .finally(() => this.#fetches.delete(giveUp));
    });
  }

  /**
   * Returns the page as the application sees it. The chat's last message replaces a newest page that is not stored.
   * @param {string} chat @param {import('../index.js').HistoryOptions} options @param {import('../index.js').History} page
   */
  show(chat, options, page) {
    const { cache, confirmed, mutations, overlay } = this.#context;
    const last = cache.show(chat, [])?.last;
    const isNewest = !options.before && !options.around && options.after === undefined;
    const isMissing = isNewest && page.from === 'device' && page.hasMore && page.messages.length === 0;
    const messages = isMissing && last ? withChanges([last], [...confirmed.items, ...mutations.items]) : page.messages;
    return {
      ...page,
      ...(isMissing && { incomplete: true }),
      messages: messages.map((message) => overlay.showQuote(message)),
    };
  }

  /** If the storage is damaged, the client repeats the failed call on the next engine. @param {unknown} error */
  readFailed(error) {
    if (error instanceof Damaged) this.#context.failed(error);
  }
}
