// Migrates from `parley serve` to a cluster as docs/operations/clustering.md describes: create a new config with the
// old hash key, and move the store's directory into it.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, freePort, parley, run, until } from '../lib/cluster.mjs';

const old = mkdtempSync(join(tmpdir(), 'parley-one-'));
let cluster;

after(async () => {
  await cluster?.stop({ quiet: true });
  rmSync(old, { recursive: true, force: true });
});

const hashKey = (dir) => readFileSync(join(dir, 'cluster.conf'), 'utf8').match(/hash_key = "(\w+)"/)[1];

test('data from parley serve is available in a cluster of three replicas, and cursors stay valid', async () => {
  const port = await freePort(0);
  const server = run(parley, ['serve', '--data', old, '--port', port], { stdio: 'ignore' });
  await until('parley serve answers', () =>
    fetch(`http://127.0.0.1:${port}/healthz`).then(
      (r) => r.ok,
      () => false,
    ),
  );

  cluster = await Cluster.make({ replicas: 3 });
  const conf = join(cluster.data, 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(hashKey(cluster.data), hashKey(old)));
  cpSync(join(old, 'token.key'), join(cluster.data, 'token.key'));

  const before = new Client(
    { address: () => ({ host: '127.0.0.1', port }), token: (...who) => cluster.token(...who) },
    'ann',
  );
  await before.start();
  const { chat } = await before.send({ to: 'bob' }, 'one process');
  await until('ann has the message', () => before.entries.length === 1);
  before.stop();
  server.kill('SIGTERM');
  await server.ended;
  cpSync(join(old, 'store1'), join(cluster.data, 'store1'), { recursive: true });

  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const ann = new Client(cluster, 'ann', { cursor: before.cursor });
  await ann.start();
  const { durable, seq } = await ann.send({ chat }, 'a cluster');
  assert.deepEqual({ seq, resyncs: ann.seen.resyncs }, { seq: 2, resyncs: 0 });
  assert.ok(['disk', 'quorum'].includes(durable));
  await until('messages are acknowledged by a quorum', async () => (await ann.send({ chat }, 'is it safe?')).durable === 'quorum');
  assert.equal((await ann.history(chat)).messages[0].body, 'one process');
  ann.stop();
});
