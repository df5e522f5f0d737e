// The library keeps each device in its own IndexedDB databases, whose names start with a prefix and the device's ID.

/** @param {string} prefix @param {string} [keep] The device whose databases stay. */
export async function deleteStores(prefix, keep) {
  for (const { name = '' } of (await indexedDB.databases?.()) ?? []) {
    if (!name.startsWith(prefix) || (keep && name.startsWith(prefix + keep))) continue;
    // If a frozen tab blocks the deletion, the browser completes it later.
    await new Promise((done) =>
      Object.assign(indexedDB.deleteDatabase(name), { onsuccess: done, onerror: done, onblocked: done }),
    );
  }
}
