// Locks shared by the tabs of a browser. Uses the Web Locks API, or an IndexedDB fallback where that API is
// unavailable, such as on plain HTTP.
//
// In the fallback, a lock is an empty database. The tab that creates the database holds the lock as long as it keeps
// the database open. To acquire the lock, a tab asks to delete the database. The deletion blocks, possibly for days,
// until the holder closes the database. The browser also closes it if the holder exits or crashes. The waiting tabs
// then race to create the database again.
import { resultOf } from './indexeddb.js';

const PREFIX = 'lock ';

/** @typedef {{signal?: AbortSignal, steal?: boolean}} Options The same as for navigator.locks. */

/** Deletes the lock databases left by crashed tabs. A database that is in use is deleted only after it is closed. */
async function sweep() {
  for (const { name } of await indexedDB.databases()) if (name?.startsWith(PREFIX)) indexedDB.deleteDatabase(name);
}

class Databases {
  #isSwept = false;

  /**
   * Acquires a lock. With `steal`, the call does not wait, and the previous holder is not notified. That holder can no
   * longer write, because storage/indexeddb.js rejects its outdated fencing token.
   * @param {string} name
   * @param {Options} options
   * @param {() => Promise<void>} hold The lock is held until the returned promise settles.
   */
  async request(name, { signal, steal }, hold) {
    if (steal) return hold();
    if (!this.#isSwept) sweep().catch(() => {});
    this.#isSwept = true;
    const aborted = new Promise((_, fail) => signal?.addEventListener('abort', () => fail(signal.reason)));
    // Avoid an unhandled rejection if the signal aborts once the lock is held; such an abort has no effect.
    aborted.catch(() => {});
    const file = PREFIX + name;
    for (;;) {
      await Promise.race([resultOf(indexedDB.deleteDatabase(file)), aborted]);
      const opening = indexedDB.open(file);
      let isOurs = false;
      opening.onupgradeneeded = () => (isOurs = true);
      const opened = resultOf(opening);
      const db = await Promise.race([opened, aborted]).catch((reason) => {
        opened.then(
          (late) => late.close(),
          () => {},
        );
        throw reason;
      });
      try {
        if (isOurs && !signal?.aborted) return await hold();
      } finally {
        db.close();
        indexedDB.deleteDatabase(file);
      }
    }
  }
}

/** @type {Pick<Databases, 'request'>} */
export const locks = globalThis.navigator?.locks ?? new Databases();
