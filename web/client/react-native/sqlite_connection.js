// One connection to a database of expo-sqlite.
//
// The JavaScript can end between any two native calls, while the process and its connections live on. A lock that
// outlasts a call would then keep the next client out. A transaction spans several calls, and so does a query, because
// expo-sqlite fetches its first row separately. Rows therefore pass through the connection's own table `buffer`, and the
// file is accessed only by single statements without a result, each of which is a whole transaction.
//
// Instead of a lock, the row in `parley_owner` names the one connection that may use the file.
import { newId } from '../id.js';
import { Fenced } from './fence.js';

/** @typedef {import('./index.js').Database} Database */

const STATEMENT_ROWS = 200;
const FENCED = 'a newer client has opened the database';
const IN_USE = 'another client is using it';
// The last statement of an earlier runtime may still be running. Deleted text is overwritten, and leaves no journal.
const SETUP = `
  PRAGMA busy_timeout = 5000;
  PRAGMA journal_mode = TRUNCATE;
  PRAGMA synchronous = FULL;
  PRAGMA secure_delete = ON;
  PRAGMA temp_store = MEMORY;
  PRAGMA temp.auto_vacuum = FULL;
  CREATE TABLE IF NOT EXISTS parley (key TEXT PRIMARY KEY, value TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS parley_owner (id TEXT NOT NULL);
  INSERT OR IGNORE INTO parley_owner (rowid, id) VALUES (1, '');
  CREATE TEMP TABLE buffer (kind TEXT, key TEXT, value TEXT);
  CREATE TEMP VIEW commits AS SELECT NULL AS owner;`;
// In a row of the kind 'clear', the value is the end of the range.
const COMMIT_TRIGGER = `
  CREATE TEMP TRIGGER apply_buffer INSTEAD OF INSERT ON commits BEGIN
    SELECT RAISE(ABORT, '${FENCED}') WHERE NEW.owner IS NOT (SELECT id FROM parley_owner);
    DELETE FROM parley WHERE rowid IN (
      SELECT parley.rowid FROM buffer CROSS JOIN parley
      WHERE kind = 'clear' AND parley.key >= buffer.key AND parley.key < buffer.value);
    REPLACE INTO parley SELECT key, value FROM buffer WHERE kind = 'put';
    DELETE FROM buffer;
  END`;

/** Returns this runtime's connections by ID. It is global, because Fast Refresh can run this module again. */
function openConnections() {
  const globals = /** @type {Record<symbol, Map<string, Database>>} */ (/** @type {unknown} */ (globalThis));
  const key = Symbol.for('parley.sqliteConnections');
  globals[key] ??= new Map();
  return globals[key];
}

/** @param {Database} db */
const isOpen = (db) =>
  db.execAsync('SELECT 1').then(
    () => true,
    () => false,
  );

/** @template T @param {T[]} all */
const groupsOf = (all) =>
  Array.from({ length: Math.ceil(all.length / STATEMENT_ROWS) }, (_, i) =>
    all.slice(i * STATEMENT_ROWS, (i + 1) * STATEMENT_ROWS),
  );

export class SqliteConnection {
  #db;
  #id = newId();
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();
  #isBufferDirty = false;

  /** @param {Database} db */
  constructor(db) {
    this.#db = db;
  }

  /** Becomes the owner, unless the current one is in this runtime. Call it first. */
  async claim() {
    await this.#db.execAsync(SETUP);
    await this.#db.runAsync(COMMIT_TRIGGER, []);
    const { owner: previous } = await this.#read('0', []);
    const rival = openConnections().get(previous);
    if (rival && (await isOpen(rival))) throw new Error(IN_USE);
    openConnections().set(this.#id, this.#db);
    await this.#db.runAsync('UPDATE parley_owner SET id = ? WHERE id = ?', [this.#id, previous]);
    if ((await this.#read('0', [])).owner !== this.#id) throw new Error(IN_USE);
  }

  /** @param {string[]} keys */
  async get(keys) {
    const found = new Map();
    for (const group of groupsOf(keys))
      for (const [key, value] of await this.#select(`key IN (${group.map(() => '?')})`, group)) found.set(key, value);
    return keys.map((key) => found.get(key));
  }

  /** @param {string} from @param {string} to */
  async range(from, to, limit = -1) {
    const start = from.replace('\0', '\x01'); // a native string may end at NUL
    const rows = await this.#select('key >= ? AND key < ? ORDER BY key LIMIT ?', [start, to, limit]);
    return rows.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, value]) => value);
  }

  entries() {
    return this.#select('1', []);
  }

  /** @param {Parameters<import('../index.js').Storage['write']>[0]} batch */
  async write({ clear, put }) {
    const rows = [
      ...clear.map(([from, to]) => ['clear', from, to]),
      ...put.map(([key, value]) => ['put', key, JSON.stringify(value)]),
    ];
    await this.#withBuffer(async () => {
      for (const group of groupsOf(rows))
        await this.#db.runAsync(`INSERT INTO buffer VALUES ${group.map(() => '(?, ?, ?)')}`, group.flat());
      await this.#db.execAsync(`INSERT INTO commits VALUES ('${this.#id}')`).catch((error) => {
        throw String(error?.message).includes(FENCED) ? new Fenced(FENCED) : error;
      });
    });
  }

  close() {
    openConnections().delete(this.#id);
    return this.#db.closeAsync();
  }

  /** @param {string} condition @param {(string | number)[]} parameters @returns {Promise<[string, any][]>} */
  async #select(condition, parameters) {
    const { owner, rows } = await this.#read(condition, parameters);
    if (owner !== this.#id) throw new Fenced(FENCED);
    return rows.map(({ key, value }) => [key, JSON.parse(value)]);
  }

  /** Returns the owner, and the rows in any order. @param {string} condition @param {(string | number)[]} parameters */
  #read(condition, parameters) {
    const copy = `
      INSERT INTO buffer SELECT 'owner', NULL, id FROM parley_owner
      UNION ALL SELECT * FROM (SELECT 'row', key, value FROM parley WHERE ${condition})`;
    return this.#withBuffer(async () => {
      await this.#db.runAsync(copy, parameters.map(String));
      const taken = await this.#db.getAllAsync('DELETE FROM buffer RETURNING kind, key, value', []);
      const all = /** @type {{kind: string, key: string, value: string}[]} */ (taken);
      const owner = all.find(({ kind }) => kind === 'owner')?.value ?? '';
      return { owner, rows: all.filter(({ kind }) => kind === 'row') };
    });
  }

  /** Runs `work` alone, with an empty buffer. @template T @param {() => Promise<T>} work Empties it again. */
  #withBuffer(work) {
    const result = this.#last.then(async () => {
      if (this.#isBufferDirty) await this.#db.execAsync('DELETE FROM buffer');
      this.#isBufferDirty = true;
      const value = await work();
      this.#isBufferDirty = false;
      return value;
    });
    this.#last = result.then(
      () => {},
      () => {},
    );
    return result;
  }
}
