import { MemoryRows } from '../../storage/memory.js';

/** Each call returns an empty storage in memory, which outlives its client's close(). */
export function sqliteStorage() {
  const rows = new MemoryRows();
  /** @type {import('../../index.js').Storage} As in SQLite, the values are JSON. */
  const storage = {
    get: async (keys) => (await rows.get(keys)).map((json) => json && JSON.parse(json)),
    range: async (from, to, limit) => (await rows.range(from, to, limit)).map((json) => JSON.parse(json)),
    write: ({ clear, put }) => rows.write({ clear, put: put.map(([key, value]) => [key, JSON.stringify(value)]) }),
    close() {},
  };
  return () => storage;
}
