// Tests a router whose endpoint has changed, while the other nodes still run with the old config.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, freePort, get, until } from '../lib/cluster.mjs';

test('a router stays out of the ring while the edges dial its old endpoint', async (t) => {
  const cluster = await Cluster.up();
  t.after(() => cluster.stop());
  const file = join(cluster.data, 'cluster.conf');
  const port = await freePort(1);
  const moved = readFileSync(file, 'utf8').replace(/(^ +router2$.*?tcp:\/\/[\d.]+:)\d+/ms, (_, start) => start + port);
  writeFileSync(file, moved);
  await cluster.term('router2');
  cluster.start('router2');

  const leftOut = () => cluster.log('store1').includes('router_left_out router=router2');
  await until('router2 is left out', leftOut, 20000, () => cluster.tails());
  assert.equal((await get(cluster.port, '/healthz')).status, 200);
  await cluster.wait();
});
