// Locks shared by the tabs of a browser. Uses the Web Locks API, or an IndexedDB fallback where that API is
// unavailable, such as on plain HTTP.
//
// In the fallback, a lock is an empty database. The tab that creates the database holds the lock as long as it keeps
// the database open. To acquire the lock, a tab asks to delete the database. The deletion blocks, possibly for days,
// until the holder closes the database. The browser also closes it if the holder exits or crashes. The waiting tabs
// then race to create the database again.
import { isFull } from './full.js';
import { resultOf } from './request.js';

const PREFIX = 'lock ';
const FULL_PAUSE_MS = 1000;

/** @typedef {{signal?: AbortSignal, steal?: boolean}} Options The same as for navigator.locks. */

/** Deletes the lock databases left by crashed tabs. A database that is in use is deleted only after it is closed. */
async function sweep() {
  for (const { name } of await indexedDB.databases()) if (name?.startsWith(PREFIX)) indexedDB.deleteDatabase(name);
}

/**
 * Deletes a lock's database once it is closed, and opens a new one. The result has no `db` if the disk is full.
 * @param {string} file
 * @param {Promise<never>} aborted
 * @returns {Promise<{db?: IDBDatabase, isOurs?: boolean}>} `isOurs` is false if another tab has created it first.
 */
async function recreate(file, aborted) {
  /** @type {Promise<IDBDatabase> | undefined} */
  let opened;
  try {
    await Promise.race([resultOf(indexedDB.deleteDatabase(file)), aborted]);
    const opening = indexedDB.open(file);
    let isOurs = false;
    opening.onupgradeneeded = () => (isOurs = true);
    opened = resultOf(opening);
    return { db: await Promise.race([opened, aborted]), isOurs };
  } catch (error) {
    opened?.then((late) => late.close()).catch(() => {});
    if (isFull(error)) return {};
    throw error;
  }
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
    /** @type {Promise<never>} */
    const aborted = new Promise((_, fail) => signal?.addEventListener('abort', () => fail(signal.reason)));
    // Avoid an unhandled rejection if the signal aborts once the lock is held; such an abort has no effect.
    aborted.catch(() => {});
    const file = PREFIX + name;
    for (;;) {
      const { db, isOurs } = await recreate(file, aborted);
      // A full disk has no room for a lock. A caller with a signal waits, because it can steal the lock instead.
      if (!db && !signal) return hold();
      if (!db) {
        await Promise.race([new Promise((done) => setTimeout(done, FULL_PAUSE_MS)), aborted]);
        continue;
      }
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
