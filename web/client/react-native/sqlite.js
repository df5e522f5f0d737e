// A storage on expo-sqlite, which repairs a damaged database.
import { ParleyError } from '../errors.js';
import { Damaged } from '../offline/damage.js';
import { isDamage, salvage } from './salvage.js';
import { SqliteConnection } from './sqlite_connection.js';

/** @typedef {Parameters<typeof import('./index.js').sqliteStorage>[0]} Sqlite */

/** The databases in one folder. @param {Sqlite} sqlite @param {string} [directory] */
const folderOf = (sqlite, directory) => ({
  // A shared connection would share its temporary tables.
  open: (/** @type {string} */ name) => sqlite.openDatabaseAsync(name, { useNewConnection: true }, directory),
  delete: (/** @type {string} */ name) => sqlite.deleteDatabaseAsync(name, directory),
});

// A repair passes the salvaged rows through a second database, so that a crash at any point loses none of them.
class SqliteFile {
  #folder;
  #name;
  #copy;
  #onRebuilt;
  #isDamaged = false;

  /** @param {ReturnType<typeof folderOf>} folder @param {string} name @param {() => void} onRebuilt */
  constructor(folder, name, onRebuilt) {
    this.#folder = folder;
    this.#name = name;
    this.#copy = `${name}.salvaged`;
    this.#onRebuilt = onRebuilt;
  }

  async open() {
    /** @type {SqliteConnection | undefined} */
    let storage;
    try {
      if (this.#isDamaged) await this.#evacuate();
      storage = await this.#claim(this.#name);
      if ((await storage.range('', '~', 1)).length === 0) await this.#restore(storage);
      await this.#deleteCopy();
      return this.#watched(storage);
    } catch (error) {
      await storage?.close();
      if (isDamage(error)) throw this.#damaged();
      const { message } = /** @type {Error} */ (error);
      const reason = /locked/.test(message) ? 'another client is using it' : message;
      throw new ParleyError({ name: 'storage', message: `cannot open ${this.#name}: ${reason}` });
    }
  }

  /** @param {string} name */
  async #claim(name) {
    const connection = new SqliteConnection(await this.#folder.open(name));
    await connection.claim().catch(async (error) => {
      await connection.close();
      throw error;
    });
    return connection;
  }

  #damaged() {
    this.#isDamaged = true;
    return new Damaged({ name: 'storage', message: `${this.#name} is damaged` });
  }

  /**
   * Closes the storage at the first sign of damage, and fails all later calls.
   * @param {SqliteConnection} storage @returns {import('../index.js').Storage}
   */
  #watched(storage) {
    /** @type {Damaged | undefined} */
    let damage;
    const failed = async (/** @type {unknown} */ error) => {
      if (!isDamage(error)) throw error;
      damage = this.#damaged();
      await storage.close();
      throw damage;
    };
    /** @template T @param {() => Promise<T>} work */
    const run = (work) => (damage ? Promise.reject(damage) : work().catch(failed));
    return {
      get: (keys) => run(() => storage.get(keys)),
      range: (from, to, limit) => run(() => storage.range(from, to, limit)),
      write: (batch) => run(() => storage.write(batch)),
      close: async () => damage ?? storage.close(),
    };
  }

  async #evacuate() {
    const db = await this.#folder.open(this.#name);
    const rows = await salvage(db).finally(() => db.closeAsync());
    await this.#deleteCopy();
    const copy = await this.#claim(this.#copy);
    // One more row, so that the repair is reported even if nothing was readable.
    await copy.write({ clear: [], put: [...rows, ['k/rebuilt', true]] }).finally(() => copy.close());
    await this.#folder.delete(this.#name);
    this.#isDamaged = false;
  }

  /** @param {SqliteConnection} storage */
  async #restore(storage) {
    const copy = await this.#claim(this.#copy);
    const put = await copy.entries().finally(() => copy.close());
    if (put.length === 0) return;
    await storage.write({ clear: [], put });
    queueMicrotask(this.#onRebuilt);
  }

  /** Deletes the file. A deletion of its rows would need room for a journal. */
  erase() {
    return this.#folder.delete(this.#name);
  }

  #deleteCopy() {
    return this.#folder.delete(this.#copy).catch(() => {}); // there is usually none
  }
}

/** @type {typeof import('./index.js').sqliteStorage} */
export function sqliteStorage(sqlite, name, { directory, onRebuilt } = {}) {
  if (!sqlite?.openDatabaseAsync || !sqlite.deleteDatabaseAsync)
    throw new TypeError("sqliteStorage: pass the result of import * from 'expo-sqlite'");
  if (typeof name !== 'string' || !name) throw new TypeError(`sqliteStorage: expected a file name, got ${name}`);
  if (directory !== undefined && (typeof directory !== 'string' || !directory))
    throw new TypeError(`sqliteStorage: directory must be a path or a file URL, got ${directory}`);
  const warn = () => console.warn(`parley: ${name} was damaged and has been rebuilt; unsent changes may be lost`);
  const file = new SqliteFile(folderOf(sqlite, directory), name, onRebuilt ?? warn);
  return Object.assign(() => file.open(), { erase: () => file.erase() });
}
