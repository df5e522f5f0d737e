// Migrates from `parley serve` to a cluster as docs/operations/clustering.md describes: create a new config with the
// old hash key, and move the store's directory into it.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const old = tempDir('single');
let cluster;

after(async () => {
  await cluster?.stop({ quiet: true });
});

const hashKey = (dir) => readFileSync(join(dir, 'cluster.conf'), 'utf8').match(/hash_key = "(\w+)"/)[1];

test('data from parley serve is available in a cluster of three replicas, and cursors stay valid', async () => {
  const server = await startServer({ data: old });

  cluster = await Cluster.make({ replicas: 3 });
  const conf = join(cluster.data, 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(hashKey(cluster.data), hashKey(old)));
  cpSync(join(old, 'token.key'), join(cluster.data, 'token.key'));

  const before = new Client(server, 'ann');
  await before.start();
  const { chat } = await before.send({ to: 'bob' }, 'one process');
  await until('ann has the message', () => before.entries.length === 1);
  before.stop();
  await server.stop();
  cpSync(join(old, 'store1'), join(cluster.data, 'store1'), { recursive: true });

  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const ann = new Client(cluster, 'ann', { cursor: before.cursor });
  await ann.start();
  const { durable, seq } = await ann.send({ chat }, 'a cluster');
  assert.deepEqual({ seq, resyncs: ann.seen.resyncs }, { seq: 2, resyncs: 0 });
  assert.ok(['disk', 'quorum'].includes(durable));
  await until(
    'messages are acknowledged by a quorum',
    async () => (await ann.send({ chat }, 'is it safe?')).durable === 'quorum',
  );
  assert.equal((await ann.history(chat)).messages[0].body, 'one process');
  ann.stop();
});
