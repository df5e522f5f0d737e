// Reads, changes and compares the rows of stopped stores. docs/internals/storage-keys.md lists the keys.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { tempDir, until } from './cluster.mjs';
import { decode } from './protobuf.mjs';

const APPLIED_KEY = '\0A';

let dumper, editor;
function build(name) {
  const program = join(tempDir(name), name);
  execFileSync('gcc', ['-o', program, fileURLToPath(new URL(`${name}.c`, import.meta.url)), '-lleveldb']);
  return program;
}

// Returns the rows in the directory of a stopped store, as a Map from key (a latin1 string) to value (a Buffer). Reads
// a copy, because LevelDB modifies a database when it opens it. `onlyTables` omits the rows that are not yet in a table
// file.
export function readRows(directory, { onlyTables = false } = {}) {
  dumper ??= build('dump_rows');
  const copy = tempDir('rows');
  const isNeeded = (path) => !/(\.raft|\/reserve)$/i.test(path) && !(onlyTables && path.endsWith('.log'));
  cpSync(directory, copy, { recursive: true, filter: isNeeded });
  const dump = execFileSync(dumper, [copy], { encoding: 'latin1', maxBuffer: Infinity });
  rmSync(copy, { recursive: true });
  const rows = new Map();
  for (const [, key, value] of dump.matchAll(/^(\w+) (\w*)$/gm))
    rows.set(Buffer.from(key, 'hex').toString('latin1'), Buffer.from(value, 'hex'));
  return rows;
}

// Sets a row of a stopped store, or deletes it if the value is null. The types are those of readRows().
export function writeRow(directory, key, value) {
  editor ??= build('edit_rows');
  execFileSync(editor, [directory, Buffer.from(key, 'latin1').toString('hex'), value?.toString('hex') ?? '-']);
}

// Returns the index of the last log entry that the rows include.
export const appliedIndex = (rows) => decode(rows.get(APPLIED_KEY) ?? Buffer.alloc(0))[1] ?? 0;

// Asserts that stopped replicas of one shard have identical rows, and returns the number of rows. Keys that start with
// a zero byte are local to a replica, except for the applied row.
export function assertSameRows([first, ...others]) {
  const shared = (directory) =>
    new Map([...readRows(directory)].filter(([key]) => key[0] !== '\0' || key === APPLIED_KEY));
  const expected = shared(first);
  assert.ok(appliedIndex(expected) > 0, `${first} has applied no log entry`);
  for (const other of others) {
    const actual = shared(other);
    const indexes = [expected, actual].map(appliedIndex);
    assert.equal(indexes[0], indexes[1], `${first} and ${other} stopped at the log indexes ${indexes.join(' and ')}`);
    const differences = [];
    for (const key of new Set([...expected.keys(), ...actual.keys()])) {
      const [a, b] = [expected, actual].map((rows) => rows.get(key)?.toString('hex') ?? 'missing');
      if (a !== b) differences.push(`${JSON.stringify(key)}\n  ${a}\n  ${b}`);
    }
    assert.ok(
      differences.length === 0,
      `${first} and ${other} differ in ${differences.length} rows:\n${differences.slice(0, 10).join('\n')}`,
    );
  }
  return expected.size;
}

// Returns a store's value of the metric parley_store_NAME in `metrics` (Prometheus text), or NaN if it is absent.
export const storeMetric = (metrics, store, name) =>
  Number(new RegExp(`^parley_store_${name}\\{node="${store}"[^}]*\\} (\\d+)`, 'm').exec(metrics)?.[1]);

// `shards` lists the stores of each shard.
async function stopWhenIdle(cluster, shards) {
  let previous, since;
  const isIdle = () => {
    const metrics = cluster.metrics();
    const indexes = shards.map((stores) =>
      stores.flatMap((store) => ['last_index', 'done_index'].map((name) => storeMetric(metrics, store, name))),
    );
    if (String(indexes) !== previous) [previous, since] = [String(indexes), Date.now()];
    return Date.now() - since > 2000 && indexes.every((shard) => shard.every((index) => index === shard[0]));
  };
  await until('the replicas are idle at the same log index', isIdle, undefined, () => previous);

  // The followers stop first. A leader would otherwise hand over to one of them, which appends further entries.
  const stop = async (store) => assert.equal((await cluster.term(store)).code, 0, cluster.tail(store));
  const leaders = shards.flat().filter((store) => cluster.leads(store));
  const followers = shards.flat().filter((store) => !leaders.includes(store));
  await Promise.all(followers.map(stop));
  await Promise.all(leaders.map(stop));
}

// Stops the stores of a running Cluster once their logs are idle, and asserts that the replicas of each shard have
// identical rows. Returns the number of rows. Clients must have stopped writing. The other nodes keep running, so the
// caller may start the stores again.
export async function stopAndCompareReplicas(cluster) {
  const shards = [];
  for (const store of cluster.names('store')) (shards[cluster.nodes[store].shard] ??= []).push(store);
  const directory = (store) => join(cluster.data, store);
  const isAtOneIndex = (stores) => new Set(stores.map((store) => appliedIndex(readRows(directory(store))))).size === 1;

  // A leader's background job can append an entry while the followers stop. Rows are comparable only at one index.
  await until('the replicas stop at the same log index', async () => {
    await stopWhenIdle(cluster, shards);
    if (shards.every(isAtOneIndex)) return true;
    for (const store of shards.flat()) cluster.start(store);
  });
  return shards.reduce((sum, stores) => sum + assertSameRows(stores.map(directory)), 0);
}
