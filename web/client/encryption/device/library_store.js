// Direct access to the library's IndexedDB database. The table and row names are those of the pinned version of the
// library.

/** @template T @param {IDBRequest<T>} request @returns {Promise<T>} */
export const resultOf = (request) =>
  new Promise((done, fail) =>
    Object.assign(request, { onsuccess: () => done(request.result), onerror: () => fail(request.error) }),
  );

/**
 * Runs one transaction, unless the store has been wiped.
 * @template T
 * @param {string} store The name that the library was given.
 * @param {string[]} tables
 * @param {(...tables: IDBObjectStore[]) => Promise<T>} work
 * @returns {Promise<T | undefined>}
 */
export async function transact(store, tables, work) {
  const request = indexedDB.open(`${store}::matrix-sdk-crypto`);
  request.onupgradeneeded = () => request.transaction?.abort();
  const database = await resultOf(request).catch((error) => {
    if (error.name !== 'AbortError') throw error;
  });
  if (!database) return undefined;
  try {
    const transaction = database.transaction(tables, 'readwrite');
    const ended = new Promise((done, fail) =>
      Object.assign(transaction, { oncomplete: done, onabort: () => fail(transaction.error) }),
    );
    const [result] = await Promise.all([work(...tables.map((name) => transaction.objectStore(name))), ended]);
    return result;
  } finally {
    database.close();
  }
}
