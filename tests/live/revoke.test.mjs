// `parley revoke` in a cluster of several edges and routers: whoever has the user's sessions, all of them end.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

let cluster;
before(async () => (cluster = await Cluster.up({ edges: 2, routers: 2 })));
after(() => cluster.stop({ quiet: true }));

test('no edge takes a revoked token', async () => {
  for (const user of ['ann', 'bob', 'cyd', 'dan']) {
    // they belong to either router
    const clients = ['d1', 'd2', 'd3', 'd4'].map((device) => new Client(cluster, user, { device })); // at either edge
    const other = new Client(cluster, 'eve', { device: user });
    await Promise.all([...clients, other].map((client) => client.start()));
    execFileSync(cluster.binary, ['revoke', '--user', user, '--data', cluster.data]);
    await until(
      'all are closed',
      () => clients.every((client) => client.seen.closes.includes(4300)),
      15000,
      () => JSON.stringify(clients.map((client) => client.seen)),
    );
    for (const client of clients) client.stop();
    await sleep(100);
    assert.deepEqual(other.seen.closes, []);
    other.stop();
  }
});

test('who mistypes a user is told so', () => {
  const revoke = (user) =>
    spawnSync(cluster.binary, ['revoke', '--user', user, '--data', cluster.data], { encoding: 'utf8' });
  const [typo, ann] = [revoke('nan'), revoke('ann')];
  assert.deepEqual([typo.status, ann.status], [0, 0]);
  assert.match(typo.stderr, /^nan has never been here: is that the right user\?$/m);
  assert.doesNotMatch(ann.stderr, /never been here/);
});
