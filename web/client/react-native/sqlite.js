// A storage on expo-sqlite. Each call crosses to a native thread, so one statement handles many rows.
import { ParleyError } from '../errors.js';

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

/** @type {typeof import('./index.js').sqliteStorage} */
export function sqliteStorage(sqlite, name) {
  if (!sqlite?.openDatabaseAsync) throw new TypeError("sqliteStorage: pass the result of import * from 'expo-sqlite'");
  if (typeof name !== 'string' || !name) throw new TypeError(`sqliteStorage: expected a file name, got ${name}`);
  return async () => {
    // A shared connection would share its lock.
    const db = await sqlite.openDatabaseAsync(name, { useNewConnection: true });
    await db.execAsync(SETUP).catch(async ({ message }) => {
      await db.closeAsync();
      const reason = /locked/.test(message) ? 'another client is using it' : message;
      throw new ParleyError({ name: 'storage', message: `cannot open ${name}: ${reason}` });
    });
    return new SqliteStorage(db);
  };
}
