// Locks that the tabs of a browser share: those of the browser, or databases where it gives a page none, as on a plain http
// address.
//
// A lock is an empty database, and the tab that has created it has the lock until it closes it. A database can only be deleted
// when no tab has it open, and the browser closes those of a tab that ends or crashes. So whoever wants the lock asks the
// browser to delete the database, which may take days, and then tries to create it before others do.
import { answer } from './indexeddb.js';

const PREFIX = 'lock ';

/** @typedef {{signal?: AbortSignal, steal?: boolean}} Options as of navigator.locks */

/** Delete what tabs have left that ended without a word; those in use when their tab ends. */
async function sweep() {
  for (const { name } of await indexedDB.databases()) if (name?.startsWith(PREFIX)) indexedDB.deleteDatabase(name);
}

class Databases {
  #isSwept = false;

  /**
   * Who steals does not wait, and the one who had the lock does not hear of it: storage/indexeddb.js takes nothing of that one.
   * @param {string} name @param {Options} options @param {() => Promise<void>} hold has the lock until its promise ends
   */
  async request(name, { signal, steal }, hold) {
    if (steal) return hold();
    if (!this.#isSwept) sweep().catch(() => {});
    this.#isSwept = true;
    const aborted = new Promise((_, fail) => signal?.addEventListener('abort', () => fail(signal.reason)));
    aborted.catch(() => {}); // who has the lock keeps it
    const file = PREFIX + name;
    for (;;) {
      await Promise.race([answer(indexedDB.deleteDatabase(file)), aborted]);
      const opening = indexedDB.open(file);
      let isOurs = false;
      opening.onupgradeneeded = () => (isOurs = true);
      const opened = answer(opening);
      const db = await Promise.race([opened, aborted]).catch((reason) => {
        opened.then(
          (late) => late.close(),
          () => {},
        ); // another tab may hold up the browser for long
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
