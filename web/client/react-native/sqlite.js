// A storage on expo-sqlite. Each call crosses to a native thread, so one statement handles many rows.
import { ParleyError } from '../errors.js';
import { Damaged } from '../offline/damage.js';
import { isDamage, salvage } from './salvage.js';

/** @typedef {Parameters<typeof import('./index.js').sqliteStorage>[0]} Sqlite */

const STATEMENT_ROWS = 200;
// The first transaction takes a lock that lasts until close(). Deleted text is overwritten, and leaves no journal.
const SETUP = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = TRUNCATE;
  PRAGMA synchronous = FULL;
  PRAGMA secure_delete = ON;
  BEGIN EXCLUSIVE;
  CREATE TABLE IF NOT EXISTS parley (key TEXT PRIMARY KEY, value TEXT NOT NULL);
  COMMIT;`;

/** @template T @param {T[]} all */
const groupsOf = (all) =>
  Array.from({ length: Math.ceil(all.length / STATEMENT_ROWS) }, (_, i) =>
    all.slice(i * STATEMENT_ROWS, (i + 1) * STATEMENT_ROWS),
  );

class SqliteStorage {
  #db;

  /** @param {import('./index.js').Database} db */
  constructor(db) {
    this.#db = db;
  }

  /** @param {string[]} keys */
  async get(keys) {
    const found = new Map();
    for (const group of groupsOf(keys))
      for (const { key, value } of await this.#select(`key IN (${group.map(() => '?')})`, group)) found.set(key, value);
    return keys.map((key) => found.get(key));
  }

  /** @param {string} from @param {string} to */
  async range(from, to, limit = -1) {
    const start = from.replace('\0', '\x01'); // a native string may end at NUL
    const rows = await this.#select('key >= ? AND key < ? ORDER BY key LIMIT ?', [start, to, limit]);
    return rows.map(({ value }) => value);
  }

  /** @returns {Promise<[string, unknown][]>} */
  async entries() {
    return (await this.#select('1', [])).map(({ key, value }) => [key, value]);
  }

  /** @param {string} condition @param {(string | number)[]} parameters */
  async #select(condition, parameters) {
    const rows = await this.#db.getAllAsync(`SELECT key, value FROM parley WHERE ${condition}`, parameters);
    return /** @type {{key: string, value: string}[]} */ (rows).map(({ key, value }) => ({
      key,
      value: JSON.parse(value),
    }));
  }

  /** @param {Parameters<import('../index.js').Storage['write']>[0]} batch */
  async write({ clear, put }) {
    const db = this.#db;
    const rows = put.map(([key, value]) => [key, JSON.stringify(value)]);
    await db.execAsync('BEGIN');
    try {
      for (const range of clear) await db.runAsync('DELETE FROM parley WHERE key >= ? AND key < ?', range);
      for (const group of groupsOf(rows))
        await db.runAsync(`REPLACE INTO parley VALUES ${group.map(() => '(?, ?)')}`, group.flat());
      await db.execAsync('COMMIT');
    } catch (error) {
      await db.execAsync('ROLLBACK').catch(() => {}); // SQLite rolls back by itself after some errors
      throw error;
    }
  }

  close() {
    return this.#db.closeAsync();
  }
}

/** The databases in one folder. @param {Sqlite} sqlite @param {string} [directory] */
const folderOf = (sqlite, directory) => ({
  // A shared connection would share its lock.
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
    /** @type {SqliteStorage | undefined} */
    let storage;
    try {
      if (this.#isDamaged) await this.#evacuate();
      storage = await this.#lock(this.#name);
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
  async #lock(name) {
    const db = await this.#folder.open(name);
    await db.execAsync(SETUP).catch(async (error) => {
      await db.closeAsync();
      throw error;
    });
    return new SqliteStorage(db);
  }

  #damaged() {
    this.#isDamaged = true;
    return new Damaged({ name: 'storage', message: `${this.#name} is damaged` });
  }

  /**
   * Closes the storage at the first sign of damage, and fails all later calls.
   * @param {SqliteStorage} storage @returns {import('../index.js').Storage}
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
    const copy = await this.#lock(this.#copy);
    // One more row, so that the repair is reported even if nothing was readable.
    await copy.write({ clear: [], put: [...rows, ['k/rebuilt', true]] }).finally(() => copy.close());
    await this.#folder.delete(this.#name);
    this.#isDamaged = false;
  }

  /** @param {SqliteStorage} storage */
  async #restore(storage) {
    const copy = await this.#lock(this.#copy);
    const put = await copy.entries().finally(() => copy.close());
    if (put.length === 0) return;
    await storage.write({ clear: [], put });
    queueMicrotask(this.#onRebuilt);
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
  return () => file.open();
}
