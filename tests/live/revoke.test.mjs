// Tests that `parley revoke` closes all sessions of a user, on every edge and router.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.up({ edges: 2, routers: 2 });
  await cluster.green();
});
after(() => cluster.stop({ quiet: true }));

test('revoking a user closes their sessions on all edges', async () => {
  for (const user of ['ann', 'bob', 'cyd', 'dan']) {
    // Use several users so that both routers have sessions, and several devices so that both edges do.
    const clients = ['d1', 'd2', 'd3', 'd4'].map((device) => new Client(cluster, user, { device }));
    const other = new Client(cluster, 'eve', { device: user });
    await Promise.all([...clients, other].map((client) => client.start()));
    execFileSync(cluster.binary, ['revoke', '--user', user, '--data', cluster.data]);
    await until(
      'all sessions are closed',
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

test('revoking an unknown user prints a warning', () => {
  const revoke = (user) =>
    spawnSync(cluster.binary, ['revoke', '--user', user, '--data', cluster.data], { encoding: 'utf8' });
  const [typo, ann] = [revoke('nan'), revoke('ann')];
  assert.deepEqual([typo.status, ann.status], [0, 0]);
  assert.match(typo.stderr, /^warning: user nan has never connected; check that the ID is correct$/m);
  assert.doesNotMatch(ann.stderr, /never connected/);
});
