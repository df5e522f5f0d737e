// Makes the processing of a mailbox page atomic. The library saves each new Olm session, then the Megolm keys, and then
// the account. An Olm message decrypts only once, so a stop between these writes would lose the keys. The journal
// holds the rows from before the page, and the next start restores them. The table and row names are those of the pinned
// version of the library.
import { resultOf, transact } from './library_store.js';

const TABLES = ['core', 'session'];
const JOURNAL = 'parley.journal';

/** @param {string} senderKey */
const sessionsOf = (senderKey) => IDBKeyRange.bound(`${senderKey}\x1d`, `${senderKey}\x1e`);

export class Journal {
  #store;
  #state;

  /** @param {string} store The name that the library was given. @param {{counter: number}} state */
  constructor(store, state) {
    this.#store = store;
    this.#state = state;
  }

  /** @param {string[]} senderKeys The Curve25519 keys of the devices whose messages are on the page. */
  begin(senderKeys) {
    return this.#write(async (core, sessions) => {
      const senders = senderKeys.map(async (senderKey) => ({
        senderKey,
        keys: await resultOf(sessions.getAllKeys(sessionsOf(senderKey))),
        values: await resultOf(sessions.getAll(sessionsOf(senderKey))),
      }));
      const before = { senders: await Promise.all(senders), account: await resultOf(core.get('account')) };
      core.put({ ...before, counter: this.#state.counter }, JOURNAL);
    });
  }

  /** Call it before the device encrypts or acknowledges anything. */
  commit() {
    return this.#write(async (core) => void core.delete(JOURNAL));
  }

  /** Undoes an unfinished page. Call it before the library opens the store. */
  recover() {
    return this.#write(async (core, sessions) => {
      const journal = await resultOf(core.get(JOURNAL));
      core.delete(JOURNAL);
      // With another counter, the sessions have been used since: by another tab, or by release 1.0.0.
      if (journal?.counter !== this.#state.counter) return;
      core.put(journal.account, 'account');
      for (const { senderKey, keys, values } of journal.senders) {
        sessions.delete(sessionsOf(senderKey));
        for (const [i, key] of keys.entries()) sessions.put(values[i], key);
      }
    });
  }

  /** @param {(core: IDBObjectStore, sessions: IDBObjectStore) => Promise<void>} work */
  #write(work) {
    return transact(this.#store, TABLES, work);
  }
}
