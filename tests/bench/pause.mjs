// Measures the pause after a restore of two shards, per membership of a shard.
// usage: PARLEY=BINARY node tests/bench/pause.mjs [GROUPS]
//
// Each group has 100 members and one message. Both shards scan at the same time, so the machine needs two idle cores.
// The time runs from the first phase until no shard is paused, and therefore excludes the start of the nodes.
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, now, sleep, tempDir, until } from '../lib/cluster.mjs';
import { Api, UNLIMITED, attempt, command } from '../lib/cold.mjs';

const GROUPS = Number(process.argv[2] ?? 2000);
const MEMBERS = 100;
const CHATS_PER_USER = 10;
const STORES = ['store1', 'store2'];
const POLL_MS = 50;

const cluster = await Cluster.up({ edges: 1, routers: 1, shards: STORES.length, env: { edge: UNLIMITED } });

/** Returns the sum of a metric over the stores that are up. @param {string} name */
async function total(name) {
  const { text } = await attempt(cluster, 'status', '--metrics');
  const samples = text.matchAll(new RegExp(`^parley_store_${name}\\{.* (\\d+)$`, 'gm'));
  return [...samples].reduce((sum, [, value]) => sum + Number(value), 0);
}

/** @param {number} group */
async function create(group) {
  const team = Math.floor(group / CHATS_PER_USER);
  const [owner, ...members] = Array.from({ length: MEMBERS }, (_, i) => `user${team}-${i}`);
  const api = new Api(cluster, cluster.token(owner));
  const { chat } = await api.call('chat.create', { client_msg_id: randomUUID(), name: 'Team', members });
  await api.call('send', { client_msg_id: randomUUID(), chat, body: 'hello' });
}

async function fill() {
  let next = 0;
  const work = async () => {
    while (next < GROUPS) await create(next++);
  };
  await Promise.all(Array.from({ length: 16 }, work));
}

async function restore() {
  const backup = join(tempDir('pause'), 'backup');
  await command(cluster, 'backup', '--to', backup);
  for (const store of STORES) {
    await cluster.term(store);
    rmSync(join(cluster.data, store), { recursive: true });
  }
  await command(cluster, 'restore', backup);
  for (const store of STORES) cluster.start(store);
}

try {
  await fill();
  await restore();
  await until('the stores lead', async () => (await total('leader')) === STORES.length);
  await until('the scan begins', async () => (await total('reconcile_rows_total')) > 0);
  const start = now();
  while ((await total('paused')) > 0) await sleep(POLL_MS);
  const ms = now() - start;
  const memberships = (GROUPS * MEMBERS) / STORES.length;
  console.log(`${memberships} memberships per shard: paused for ${ms.toFixed(0)} ms`);
  console.log(`${((1000 * ms) / memberships).toFixed(1)} µs per membership, or seconds per million`);
} finally {
  await cluster.stop();
}
