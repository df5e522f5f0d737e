// Deletes a client's IndexedDB databases. On a full disk, Chromium refuses even that. The erasure is then recorded in
// localStorage, and repeated until it succeeds.
import { resultOf } from './request.js';

const RECORD = 'parley erasure ';
const RETRY_MS = 5000;

/** Returns the names of the databases that still have to be deleted. */
export function unfinishedErasures() {
  try {
    return Object.keys(localStorage).flatMap((key) => (key.startsWith(RECORD) ? key.slice(RECORD.length) : []));
  } catch {
    return []; // the browser blocks storage for this site
  }
}

/** Deletes a database, and those of its keys. @param {string} name */
export async function deleteDatabases(name, isWanted = () => true) {
  const all = (await indexedDB.databases?.()) ?? [];
  const keys = all.flatMap(({ name: one }) => (one?.startsWith(`${name} keys `) ? one : []));
  for (const one of [...keys, name]) if (isWanted()) await resultOf(indexedDB.deleteDatabase(one));
}

/** Rejects only if the erasure can be neither done nor recorded. @param {string} name */
export const eraseSoon = (name) =>
  deleteDatabases(name).catch(() => {
    localStorage.setItem(RECORD + name, '');
    setTimeout(finishErasures, RETRY_MS);
  });

/** A client must call it before it opens the database. @param {string} name */
export async function finishErasure(name) {
  const isUnfinished = () => unfinishedErasures().includes(name); // another tab may finish it, and log in again
  if (!isUnfinished()) return;
  await deleteDatabases(name, isUnfinished);
  localStorage.removeItem(RECORD + name);
}

/** Repeats the recorded erasures of all users, for as long as the page is open. */
export function finishErasures() {
  Promise.all(unfinishedErasures().map(finishErasure)).catch(() => setTimeout(finishErasures, RETRY_MS));
}
