// Multiplies the rows of a seed into a large store. The changes of each period become one of LevelDB's levels.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { tableTool } from '../../../scripts/size/tables.mjs';
import { readRows } from '../../lib/rows.mjs';

/** @typedef {Map<string, Buffer | undefined>} Rows A row without a value is a deletion. */

export const STORES = ['store1', 'store2', 'store3'];
const DEEPEST_LEVEL = 6;
const MULTIPLIED_TABLES = '_cdhiklmpuvz'; // the rows of chats and users; see store/kv/tables.h
const LEVELDB_FILE = /\.(ldb|log)$|^MANIFEST-/;

/** @type {(store: string, multiplied: boolean) => Rows} */
const rowsOf = (store, multiplied) =>
  new Map([...readRows(store)].filter(([key]) => MULTIPLIED_TABLES.includes(key[0]) === multiplied));

/** @type {(before: Rows, after: Rows) => Rows} */
function changes(before, after) {
  const changed = new Map([...after].filter(([key, value]) => !before.get(key)?.equals(value)));
  for (const key of before.keys()) {
    if (!after.has(key)) changed.set(key, undefined);
  }
  return changed;
}

/** @type {(store: string, rows: Rows, options: { level: number, copies: number, hashKey: string }) => void} */
function writeLevel(store, rows, { level, copies, hashKey }) {
  const lines = [...rows].map(([key, value]) => {
    const hex = Buffer.from(key, 'latin1').toString('hex');
    return value ? `${hex} ${value.toString('hex')}\n` : `${hex}\n`;
  });
  const input = lines.sort().join('');
  execFileSync(tableTool('write_level'), [store, String(level), String(copies), hashKey], { input });
}

/**
 * Creates the data directory `data`, in which every chat and user of the seed exists `copies` times.
 * @param {import('./seed.mjs').Seed} seed
 * @param {string} data
 * @param {number} copies
 */
export function generate(seed, data, copies) {
  rmSync(data, { recursive: true, force: true });
  execFileSync('cp', ['-a', seed.data, data]); // cpSync rejects sockets
  const [, hashKey] = /hash_key = "(\w+)"/.exec(readFileSync(join(data, 'cluster.conf'), 'utf8'));
  const shared = join(data, 'generated');
  cpSync(join(data, STORES[0], 'FORMAT'), join(shared, 'FORMAT'));
  let before = new Map();
  for (const [period, store] of seed.periods.entries()) {
    const after = rowsOf(store, true);
    writeLevel(shared, changes(before, after), { level: DEEPEST_LEVEL - period, copies, hashKey });
    before = after;
  }

  // Each replica keeps its own state and Raft log. It gets copies of the tables, because links would share their cache.
  for (const store of STORES.map((name) => join(data, name))) {
    const ownRows = rowsOf(store, false);
    for (const file of readdirSync(store).filter((name) => LEVELDB_FILE.test(name))) rmSync(join(store, file));
    cpSync(shared, store, { recursive: true });
    writeLevel(store, ownRows, { level: 0, copies: 1, hashKey });
  }
  rmSync(shared, { recursive: true });
  execFileSync('sync', ['-f', data]); // the kernel drops only clean pages
}
