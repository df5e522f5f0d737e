// Tests presence during a one-way network partition. Only the users on the isolated edge go offline, and messages are
// still delivered.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { sleep, until } from '../lib/cluster.mjs';
import { Hosts, isolateHosts } from '../lib/hosts.mjs';

const skip = isolateHosts() ?? false;
if (skip) console.log(`# the presence partition test is skipped: ${skip}`);

test('users of a partitioned edge go offline, and come back online when the partition heals', { skip }, async () => {
  const cluster = await Hosts.up({ edges: 2, routers: 2, replicas: 1 });
  const comesTo = async (edge, user) => {
    const client = new Client(
      {
        address: () => ({ host: cluster.nodes[edge].address, port: cluster.port }),
        token: (who) => cluster.token(who),
      },
      user,
    );
    await client.start();
    return client;
  };
  const [ann, bob, cyd] = await Promise.all([
    comesTo('edge1', 'ann'),
    comesTo('edge2', 'bob'),
    comesTo('edge2', 'cyd'),
  ]);
  try {
    for (const one of [ann, cyd]) await one.send({ to: 'bob' }, 'hi');
    await bob.request('watch', { users: ['ann', 'cyd'] });
    const is = (user, state) => bob.people[user]?.state === state;
    await until('bob sees both users online', () => is('ann', 'online') && is('cyd', 'online'));

    const routers = cluster.names('router');
    for (const router of routers) cluster.cut('edge1', router);
    await until(
      'ann is offline',
      () => {
        assert.ok(is('cyd', 'online'), 'cyd must stay online');
        return is('ann', 'offline');
      },
      25000,
    );
    await cyd.send({ to: 'bob' }, 'still here');
    for (const router of routers) cluster.mend('edge1', router);
    await until('ann is online again', () => is('ann', 'online'));

    // now cut the other direction, from router to edge; the edge can still reach the router
    cluster.cut('router1', 'edge2');
    const until_ = performance.now() + 5000;
    while (performance.now() < until_) {
      assert.ok(is('ann', 'online'), 'ann must stay online');
      await sleep(100);
    }
    cluster.mend('router1', 'edge2');
    await cyd.send({ to: 'bob' }, 'and here');
  } finally {
    for (const client of [ann, bob, cyd]) client.stop();
    await cluster.stop({ quiet: true });
  }
});
