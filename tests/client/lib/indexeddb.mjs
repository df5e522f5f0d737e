// Installs a fake IndexedDB, and converts its databases to and from plain values.
import 'fake-indexeddb/auto';
import { resultOf } from '../../../web/client/storage/request.js';

async function readTable(table) {
  const indexes = [...table.indexNames].map((name) => {
    const { keyPath, unique } = table.index(name);
    return { name, keyPath, unique };
  });
  const [keys, values] = await Promise.all([table.getAllKeys(), table.getAll()].map(resultOf));
  return { name: table.name, indexes, keys, values };
}

/** @param {string} name */
export async function readDatabase(name) {
  const source = await resultOf(indexedDB.open(name));
  const names = [...source.objectStoreNames];
  const transaction = names.length > 0 && source.transaction(names);
  const tables = await Promise.all(names.map((table) => readTable(transaction.objectStore(table))));
  source.close();
  return { name, version: source.version, tables };
}

/** @param {Awaited<ReturnType<typeof readDatabase>>} database */
export async function createDatabase(database) {
  const request = indexedDB.open(database.name, database.version);
  request.onupgradeneeded = () => {
    for (const { name, indexes, keys, values } of database.tables) {
      const table = request.result.createObjectStore(name);
      for (const index of indexes) table.createIndex(index.name, index.keyPath, { unique: index.unique });
      for (const [i, key] of keys.entries()) table.put(values[i], key);
    }
  };
  (await resultOf(request)).close();
}

/** Copies the databases whose names start with `from`. @param {string} from @param {string} to */
export async function copyDatabases(from, to) {
  for (const { name } of await indexedDB.databases())
    if (name.startsWith(from)) await createDatabase({ ...(await readDatabase(name)), name: name.replace(from, to) });
}
