// Tests snapshot transfers on real databases: the status during a rebuild, and backups that meet a damaged table file.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, LONG_MS, parley, until } from '../lib/cluster.mjs';

let cluster;

const command = (...words) =>
  spawnSync(parley, [...words, '--data', cluster.data], { encoding: 'utf8', timeout: LONG_MS });
const status = () => JSON.parse(command('cluster', 'status', '--json').stdout);
const firstFollower = () => cluster.names('store').find((name) => name !== status().shards[0].leader);

// Flips a bit in the middle of the store's largest table file, which holds old messages.
function damage(store) {
  const dir = join(cluster.data, store);
  const [file] = readdirSync(dir)
    .filter((name) => name.endsWith('.ldb'))
    .map((name) => join(dir, name))
    .sort((a, b) => statSync(b).size - statSync(a).size);
  const bytes = readFileSync(file);
  bytes[bytes.length >> 1] ^= 4;
  writeFileSync(file, bytes);
}

before(async () => {
  const all = {
    STORE_LOG_TRAIL_KIB: 256,
    STORE_COPY_MIB_S: 1,
    STORE_ELECTION_MS: 2000,
    STORE_FREE_MIN_MIB: 0,
    STORE_SEARCH_INDEX: 'off',
    EDGE_RATE: 10000,
  };
  cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 3, env: { all } });
  await cluster.green();
  const ann = new Client(cluster, 'ann');
  await ann.start();
  for (let i = 0; i < 250; i++) await ann.send({ to: 'bob' }, randomBytes(9000).toString('base64'));
  ann.stop();
});

after(() => cluster?.stop({ quiet: true }));

test('an emptied store is not counted as a voter until it has its data', async () => {
  const store = firstFollower();
  await cluster.kill(store);
  rmSync(join(cluster.data, store), { recursive: true });
  cluster.start(store);
  await until('the rebuild has begun', () => cluster.log(store).includes('event=copy_begun'));
  const { green, shards } = status();
  assert.equal(green, false);
  assert.equal(shards[0].voters, 2);
  await cluster.green();
  assert.match(cluster.log(store), /event=database_replaced/);
});

test('a backup names a damaged store, and fails only if it has no other source', async () => {
  const store = firstFollower();
  await cluster.term(store);
  cluster.start(store); // writes the table file
  await cluster.green();
  await cluster.term(store);
  damage(store);
  cluster.start(store);
  await cluster.green();

  const saved = command('backup', '--to', join(cluster.data, 'saved'));
  assert.equal(saved.status, 0, saved.stderr);
  assert.match(saved.stderr, new RegExp(`warning: shard 0: ${store} has a damaged table file; the backup continues`));

  const failed = command('backup', '--to', join(cluster.data, 'failed'), '--from', store);
  assert.equal(failed.status, 1, failed.stderr);
  assert.match(failed.stderr, /backup failed: shard 0: a table file is damaged/);
});
