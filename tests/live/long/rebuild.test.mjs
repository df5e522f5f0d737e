// Rebuilds a replica under a write load. During the rebuild, the other stores trim their logs far past the index at
// which the rebuild began. Checks that the rebuilt replica then becomes the leader again. No message may be lost,
// duplicated or reordered.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../../lib/client.mjs';
import { Cluster, now, sleep, until } from '../../lib/cluster.mjs';
import { Load } from '../../lib/load.mjs';

const TEXT_BYTES = 12000;
const TEXTS = 1200; // 14 MB, which take 14 s to copy at 1 MiB/s
// the write rate; low enough that the retained Raft log still covers a store that is down for 5 s
const BYTES_PER_MS = 400;
let cluster, load, ann;

before(async () => {
  const all = {
    STORE_LOG_TRAIL_KIB: 256,
    STORE_LOG_HOLD_MIB: 2,
    STORE_COPY_MIB_S: 1,
    STORE_BALANCE_LEADERS_S: 2,
    EDGE_RATE: 10000,
  };
  cluster = await Cluster.make({ edges: 1, routers: 1, replicas: 3, env: { all } });
  const conf = join(cluster.data, 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/^ {4}store(\d)\n/gm, '$&        zone = zone$1\n'));
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  load = await Load.start(cluster);
  ann = new Client(cluster, 'writer');
  await ann.start();
});

after(async () => {
  ann?.stop();
  load?.stop();
  await cluster?.stop();
});

const write = () => ann.send({ to: 'reader' }, randomBytes(TEXT_BYTES / 2).toString('hex'));
const count = (store, event) => cluster.log(store).split(` event=${event} `).length - 1;

test('a wiped store is rebuilt from one snapshot, although it crashes before it has caught up', async () => {
  for (let i = 0; i < TEXTS; i++) await write();
  await cluster.kill('store1');
  rmSync(join(cluster.data, 'store1'), { recursive: true });
  cluster.start('store1');
  const led = count('store1', 'leading');
  let writing = true;
  let written = 0;
  const writer = (async () => {
    for (const begun = now(); writing; written += TEXT_BYTES) {
      await write();
      await sleep(Math.max(0, begun + written / BYTES_PER_MS - now()));
    }
  })();
  const wait = (what, check) => until(what, check, 120000, () => cluster.tails());
  try {
    await wait('the snapshot is installed', () => count('store1', 'database_replaced') > 0);
    assert.ok(written > 3 << 20, `only ${written} bytes were written during the transfer`);
    await cluster.kill('store1');
    cluster.start('store1');
    await wait('store1 leads again', () => count('store1', 'leading') > led);
  } finally {
    writing = false;
    await writer;
  }
  console.log(`# ${written} bytes were written during the rebuild`);
  assert.equal(count('store1', 'copy_begun'), 1, cluster.tails());
  assert.match(cluster.metrics(), /^parley_store_tail_applied_total\{.*store1.*\} [1-9]/m);
  assert.match(cluster.log('store2') + cluster.log('store3'), /event=handing_over shard=0 reason=balance/);
  await load.settle();
  await load.check();
});
