// A device that keeps its keys in IndexedDB, and that can stop at any write of the SDK or the crypto library. From that
// write on, it stores and sends nothing, like a closed tab. A native device counts its steps as writes.
import { randomUUID } from 'node:crypto';
import { MemoryRows } from '../../../../web/client/storage/memory.js';
import { copyDatabases } from '../indexeddb.mjs';

/** @type {Map<string, StoppingRows>} By the prefix of their databases. */
const lives = new Map();

class StoppingRows extends MemoryRows {
  database = randomUUID();
  writesLeft = Infinity;
  stopped = new Promise((done) => (this.onStop = done));

  /** @type {string | undefined} The type of the request after which writes count. */
  countsAfter;

  /** @param {{type: string}} request */
  delay({ type }) {
    if (type === this.countsAfter) this.countsAfter = undefined;
    return this.writesLeft <= 0 && new Promise(() => {});
  }
  countWrite() {
    if (this.countsAfter || --this.writesLeft > 0) return;
    this.onStop();
    throw new DOMException('the tab was closed', 'InvalidStateError');
  }
  async write(batch) {
    this.countWrite();
    this.apply(structuredClone(batch));
  }
}

const { transaction } = IDBDatabase.prototype;
IDBDatabase.prototype.transaction = function (tables, mode, ...rest) {
  if (mode === 'readwrite') lives.get(this.name.split(' ')[0])?.countWrite();
  return transaction.call(this, tables, mode, ...rest);
};

export class Tab {
  /** @type {import('../../../../web/client/index.js').Client | undefined} Set while the tab is open. */
  client;
  #rows = new StoppingRows();
  #create;

  /** @param {import('./site.mjs').Site} site @param {string} user @param {object} [options] For Site.login(). */
  constructor(site, user, options) {
    this.user = user;
    this.#create = (rows) => site.client(user, { ...options, rows, delay: (request) => rows.delay(request) });
  }

  async open() {
    if (this.client) return this.client;
    lives.set(this.#rows.database, this.#rows);
    const client = this.#create(this.#rows);
    this.client = client;
    client.on('error', () => {}); // the failed writes
    await client.connect();
    await client.live();
    await client.encryption.loaded();
    return client;
  }

  /**
   * Runs `work` in the tab, and closes it instead of a write, or else at the end. Returns true in the first case.
   * @param {number} write Counted from 1, including the writes of opening the tab.
   * @param {(client: import('../../../../web/client/index.js').Client) => Promise<unknown>} [work]
   * @param {string} [countsAfter] Skips the writes before the first request of this type.
   */
  async stopAt(write, work, countsAfter) {
    const rows = Object.assign(this.#rows, { writesLeft: write, countsAfter });
    await Promise.race([rows.stopped, this.open().then(work)]);
    const wasStopped = rows.writesLeft <= 0;
    await this.close();
    return wasStopped;
  }

  /** The next start uses a copy of the storage, which the unfinished work of this one cannot change. */
  async close() {
    if (!this.client) return;
    const old = Object.assign(this.#rows, { writesLeft: 0 });
    await this.client.close().catch(() => {});
    this.client = undefined;
    this.#rows = new StoppingRows();
    this.#rows.apply({ put: [...old.values] });
    await copyDatabases(old.database, this.#rows.database);
    await old.erase();
  }
}
