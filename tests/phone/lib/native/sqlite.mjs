// expo-sqlite's SQLiteModule.kt, on real SQLite files. Only the asynchronous methods have substitutes.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Database } from '../packages.mjs';
import { SharedObject } from '../shared_object.mjs';

const MEMORY = ':memory:';

export default function sqlite(phone) {
  const connections = new Map();

  /** Accepts a path or a file URI, and creates the folder. */
  function ensurePath(location) {
    if (location === MEMORY) return location;
    const path = location.startsWith('file:') ? fileURLToPath(location) : location;
    if (!path.startsWith(`${phone.folder}/`)) throw new Error(`Could not open database ${location}`);
    mkdirSync(dirname(path), { recursive: true });
    return path;
  }

  function connectionOf(database) {
    if (!connections.has(database)) throw new Error('Access to closed resource');
    return connections.get(database);
  }

  class NativeDatabase extends SharedObject {
    static missing = ['initSync', 'execSync', 'prepareSync', 'closeSync', 'serializeAsync', 'createSessionAsync'];
    #references = 1;

    constructor(location, { useNewConnection }) {
      super();
      this.location = location;
      const shared = [...connections.keys()].find((other) => !useNewConnection && other.location === location);
      if (shared) {
        shared.#references++;
        // biome-ignore lint/correctness/noConstructorReturn: the native constructor returns the cached database too
        return shared;
      }
      connections.set(this, new Database(ensurePath(location)));
    }

    async initAsync() {
      connectionOf(this);
    }

    async isInTransactionAsync() {
      return connectionOf(this).inTransaction;
    }

    async execAsync(sql) {
      connectionOf(this).exec(sql);
    }

    async prepareAsync(statement, sql) {
      connectionOf(this).prepare(sql).finalize(); // for its syntax errors
      statement.sql = sql;
    }

    async closeAsync() {
      const connection = connectionOf(this);
      if (--this.#references > 0) return;
      connections.delete(this);
      connection.close();
    }
  }

  class NativeStatement extends SharedObject {
    static missing = ['runSync', 'stepSync', 'getAllSync', 'resetSync', 'getColumnNamesSync', 'finalizeSync'];
    #columns = [];
    #rows = [];

    async runAsync(database, values, blobs, isArray) {
      const connection = connectionOf(database);
      const named = { ...values };
      for (const [key, bytes] of Object.entries(blobs)) named[key] = new Uint8Array(bytes);
      const rows = connection.all(this.sql, isArray ? Object.values(named) : named);
      this.#columns = Object.keys(rows[0] ?? {});
      this.#rows = rows.map(Object.values);
      const counts = connection.get('SELECT last_insert_rowid() AS lastInsertRowId, changes() AS changes');
      return { ...counts, firstRowValues: this.#rows.shift() ?? [] };
    }

    async stepAsync() {
      return this.#rows.shift() ?? null;
    }

    async getAllAsync() {
      return this.#rows.splice(0);
    }

    async getColumnNamesAsync() {
      return this.#columns;
    }

    async resetAsync() {
      this.#rows = [];
    }

    async finalizeAsync(database) {
      connectionOf(database);
    }
  }

  async function deleteDatabaseAsync(location) {
    if ([...connections.keys()].some((database) => database.location === location))
      throw new Error(`Unable to delete database '${location}' that is currently open. Close it prior to deletion.`);
    if (location === MEMORY) return;
    const path = ensurePath(location);
    if (!existsSync(path)) throw new Error(`Database '${location}' not found`);
    rmSync(path);
  }

  const ExpoSQLite = {
    defaultDatabaseDirectory: join(phone.folder, 'files/SQLite'),
    bundledExtensions: {},
    ensureDatabasePathExistsAsync: async (location) => void ensurePath(location),
    deleteDatabaseAsync,
    NativeDatabase,
    NativeStatement,
  };
  // Closing rolls an open transaction back, as the next start would after a kill.
  return { expoModules: { ExpoSQLite }, stop: () => connections.forEach((connection) => connection.close()) };
}
