// expo-sqlite's SQLiteModule.kt, on real SQLite files. Only the asynchronous methods have substitutes.
// As before version 58.0.11, the connections of a runtime that has ended stay open, with their locks.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Database } from '../packages.mjs';
import { SharedObject } from '../shared_object.mjs';

const MEMORY = ':memory:';

export default function sqlite(phone) {
  const connections = new Map();
  /** The open connections and statements of all runtimes of the process. */
  const process = (phone.kept.sqlite ??= { connections: new Set(), statements: new Set() });
  let remainingCalls = Infinity;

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
    if (--remainingCalls === 0) queueMicrotask(() => phone.endRuntime());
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
      process.connections.add(connections.get(this));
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
      statement.prepared = connectionOf(this).prepare(sql);
      process.statements.add(statement.prepared);
    }

    async closeAsync() {
      const connection = connectionOf(this);
      if (--this.#references > 0) return;
      connections.delete(this);
      process.connections.delete(connection);
      connection.close();
    }
  }

  class NativeStatement extends SharedObject {
    static missing = ['runSync', 'stepSync', 'getAllSync', 'resetSync', 'getColumnNamesSync', 'finalizeSync'];
    #columns = [];
    #rows = [].values();

    /** Stops at the first row, so a query keeps its lock until another call has read the rest. */
    async runAsync(database, values, blobs, isArray) {
      const connection = connectionOf(database);
      const named = { ...values };
      for (const [key, bytes] of Object.entries(blobs)) named[key] = new Uint8Array(bytes);
      this.#rows = this.prepared.iterate(isArray ? Object.values(named) : named);
      const { value: first = {} } = this.#rows.next();
      this.#columns = Object.keys(first);
      const counts = connection.get('SELECT last_insert_rowid() AS lastInsertRowId, changes() AS changes');
      return { ...counts, firstRowValues: Object.values(first) };
    }

    async stepAsync() {
      const { value } = this.#rows.next();
      return value ? Object.values(value) : null;
    }

    async getAllAsync() {
      return Array.from(this.#rows, Object.values);
    }

    async getColumnNamesAsync() {
      return this.#columns;
    }

    async resetAsync() {
      Array.from(this.#rows); // the library can end a query only by reading it
    }

    async finalizeAsync(database) {
      connectionOf(database);
      process.statements.delete(this.prepared);
      this.prepared.finalize();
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
  function kill() {
    for (const statement of process.statements) statement.finalize();
    for (const connection of process.connections) connection.close();
    process.statements.clear();
    process.connections.clear();
  }
  const controls = {
    /** The last of these calls completes, but the app does not get its result. */
    endRuntimeAfterSqliteCalls(count) {
      remainingCalls = count;
    },
  };
  return { expoModules: { ExpoSQLite }, controls, kill };
}
