// Measures the table memory, the disk reads per visit and the purge of a store with four levels.
// usage: PARLEY=BINARY node tests/bench/large_store/run.mjs [--copies N] [--visits N] [--dir DIR]
//
// A real server writes the history of 1,000 users with 8 direct chats each, in four periods. That seed stays in `--dir`
// (build/large-store), which must be on a disk. Its rows are multiplied by `--copies` (80), and the periods become
// LevelDB's levels 6 to 3, as in a replica of hundreds of gigabytes. One chat of each user has rows in all four. The
// tables are a little smaller than real ones, because LevelDB numbers these rows consecutively.
//
// Three replicas then serve `--visits` (30) of each kind, one at a time. Before each visit, their tables are dropped
// from the page cache. The counts are those of the warming threads, because the reads of the leader's event loop are
// mostly for its background scans. They are the unit costs of `parley size`, as is the share of memory.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { sum } from '../../../scripts/size/cluster.mjs';
import { memoryOf, sumOverTables } from '../../../scripts/size/tables.mjs';
import { sleep } from '../../lib/cluster.mjs';
import { storeMetric } from '../../lib/rows.mjs';
import { startServer } from '../../lib/server.mjs';
import { newUlid } from '../../lib/ulid.mjs';
import { compileLibrary } from '../disk_server.mjs';
import { put } from '../results.mjs';
import { generate, STORES } from './generate.mjs';
import { seedIn } from './seed.mjs';
import { idOf, partnerOf, session, USERS } from './users.mjs';

/** @typedef {import('./users.mjs').Server} Server */
/** @typedef {(server: Server, user: number) => Promise<unknown>} Visit */

// With small caches, a visit gains little from earlier ones.
const SETTINGS = { EDGE_ADDRESS_HELLOS: 0, STORE_BLOCK_CACHE_MIB: 2, STORE_CACHE_CHATS: 100, STORE_ELECTION_MS: 2000 };
const WARM_UP_VISITS = 40; // they open the tables, and start the warming threads
const SETTLE_MS = 200;
const PURGE_MS = 3600000;
const MIB = 2 ** 20;

const text = { type: 'string' };
const { values: options } = parseArgs({ options: { copies: text, visits: text, dir: text } });
const visits = Number(options.visits ?? 30);
const root = resolve(options.dir ?? 'build/large-store');
const seed = await seedIn(join(root, 'seed'));

let visitors = 0;
/** Returns a user with unread messages who has not visited yet. */
function nextVisitor() {
  assert.ok(visitors < USERS / 2, 'every user has visited; lower --visits');
  return 2 * ((37 * visitors++) % (USERS / 2)) + 1;
}

/** @type {(device: any, user: number) => Promise<void>} */
async function reply(device, user) {
  for (let i = 0; i < 3; i++) await device.sendLine(partnerOf(user));
  await device.readAll();
}

/** @type {Visit} An SDK with storage resumes at its cursor, and needs neither the chat list nor history. */
const returningVisit = (server, user) =>
  session(server, user, seed.cursors[user], async (device) => {
    assert.equal(device.entries.length, 3, 'the device receives its unread messages');
    await device.readAll();
    await reply(device, user);
  });

/** @type {Visit} An SDK without stored data receives the chat list, and loads a page of history. */
const newVisit = (server, user) =>
  session(server, user, undefined, async (device) => {
    const { chat, last } = device.chats.find(({ peer }) => peer === idOf(partnerOf(user)));
    await device.request('history', { chat });
    await device.request('read', { chat, seq: last.seq });
    await reply(device, user);
  });

/** @type {(server: Server) => { leader: string, reads: Record<string, number> }} */
function sample(server) {
  const metrics = server.command('status', '--metrics');
  const counters = metrics.matchAll(/^parley_store_disk_reads_total\{node="(\w+)".*"warming".* (\d+)$/gm);
  return {
    leader: STORES.find((store) => storeMetric(metrics, store, 'leader') === 1),
    reads: Object.fromEntries([...counters].map(([, store, count]) => [store, Number(count)])),
  };
}

/** @type {(server: Server, visit: Visit, count: number) => Promise<void>} */
async function visitUncached(server, visit, count) {
  for (let i = 0; i < count; i++) {
    server.child.kill('SIGUSR2'); // see tests/lib/slow_disk.c
    await sleep(SETTLE_MS);
    await visit(server, nextVisitor());
    await sleep(SETTLE_MS);
  }
}

/** @type {(server: Server, kind: string, visit: Visit) => Promise<void>} */
async function measureVisits(server, kind, visit) {
  const before = sample(server);
  await visitUncached(server, visit, visits);
  const { leader, reads } = sample(server);
  const perVisit = (store) => (reads[store] - before.reads[store]) / visits;
  assert.equal(leader, before.leader, 'the leader changed during the measurement');
  assert.ok(perVisit(leader) > 0, `the files in ${root} stay in memory; choose another --dir`);
  const followers = STORES.filter((store) => store !== leader);
  put(`large_${kind}_leader`, perVisit(leader), 'reads');
  put(`large_${kind}_follower`, sum(followers.map(perVisit)) / followers.length, 'reads');
}

/** @param {Server} server */
async function measurePurge(server) {
  await server.restart({ STORE_FORGET_S: 30, STORE_FORGET_MIB_S: 0 });
  await session(server, 0, seed.cursors[0], async (device) => {
    const { chat, seq } = await device.sendLine(partnerOf(0));
    await device.request('message.delete', { chat, seq, client_msg_id: newUlid() });
  });
  const isPurged = () => storeMetric(server.command('status', '--metrics'), STORES[0], 'forgetting') === 0;
  await server.until('the deleted text is purged', () => sleep(3000).then(isPurged), PURGE_MS);
  const compactions = readFileSync(join(server.data, STORES[0], 'LOG'), 'utf8').matchAll(
    /Compacted .* => (\d+) bytes/g,
  );
  put('large_purge', sum([...compactions].map(([, bytes]) => Number(bytes))) / MIB, 'MiB');
}

/** @param {string} store */
function measureSize(store) {
  const disk = sumOverTables(store, (file) => file.length);
  put('large_tables', disk / MIB, 'MiB');
  put('large_table_memory', (100 * sumOverTables(store, memoryOf)) / disk, '%');
}

const data = join(root, 'data');
generate(seed, data, Number(options.copies ?? 80));
measureSize(join(data, STORES[0]));
const server = await startServer({ data, settings: SETTINGS, wrap: ['env', `LD_PRELOAD=${compileLibrary()}`] });
try {
  await visitUncached(server, newVisit, WARM_UP_VISITS);
  await measureVisits(server, 'returning', returningVisit);
  await measureVisits(server, 'new', newVisit);
  await measurePurge(server);
} finally {
  await server.kill();
  rmSync(data, { recursive: true, force: true });
}
