// Graceful shutdown under load: on SIGTERM, a node finishes its requests in flight and exits with status 0. No
// acknowledged message is lost.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Load } from '../lib/load.mjs';

const DRAIN_MS = 4000; // edge.drain_ms; the default is 20,000
let cluster, load;

before(async () => {
  cluster = await Cluster.up({ env: { edge: { EDGE_DRAIN_MS: DRAIN_MS } } });
  await cluster.green();
  load = await Load.start(cluster, { users: 6, devices: [2, 2, 2, 2, 2, 2], seed: 11, pause: 60 });
});

after(async () => {
  load?.stop();
  await cluster?.stop({ quiet: true });
});

const details = () => load.describe();

test('a draining edge asks its clients to reconnect and then exits', async () => {
  load.talk();
  await load.acked(50);
  const onEdge1 = load.clients.filter((client) => client.node === 'edge1');
  assert.ok(onEdge1.length > 0, 'no client is connected to edge1');
  const reconnects = new Map(onEdge1.map((client) => [client, client.seen.reconnects]));
  const exited = cluster.term('edge1');
  await until('the edge logs that it is draining', () => /edge_draining/.test(cluster.log('edge1')), 60000, details);
  for (let i = 0; i < 8; i++) {
    // The draining edge1 accepts no new connections, so every new client must reach edge2.
    const guest = new Client(cluster, 'guest', { device: `g${i}` });
    await guest.start();
    assert.equal(guest.node, 'edge2');
    guest.stop();
  }
  const { code, ms } = await exited;
  assert.equal(code, 0, details());
  assert.ok(ms < DRAIN_MS + 10000, `${ms} ms`);
  console.log(`# ${onEdge1.length} clients drained from an edge in ${ms} ms`);
  for (const client of onEdge1)
    assert.ok(
      client.seen.reconnects > reconnects.get(client),
      `${client.user}/${client.device} got no reconnect event\n${details()}`,
    );
  // Wait until the drained clients have connected to edge2, before edge1 restarts.
  await Promise.all(onEdge1.map((client) => client.ready()));
  cluster.start('edge1');
  await load.settle();
  for (const client of onEdge1) assert.equal(client.node, 'edge2', details());
  await load.check();
});

test('a client that ignores the reconnect event is closed with 4200', async () => {
  await until('edge1 has restarted', () => cluster.log('edge1').match(/event=edge_started/g).length > 1);
  const lazy = [];
  for (let i = 0; !lazy.some((client) => client.node === 'edge1'); i++) {
    assert.ok(i < 100, 'all connections went to edge2');
    const client = new Client(cluster, 'lazy', { device: `l${i}` });
    client.connectIn = () => {}; // never reconnect
    await client.start();
    lazy.push(client);
  }
  const last = lazy.at(-1);
  const { code, ms } = await cluster.term('edge1');
  assert.equal(code, 0, details());
  assert.ok(ms < DRAIN_MS + 10000, `${ms} ms`);
  await until('the client sees the close', () => last.seen.closes.length > 0);
  assert.equal(last.seen.reconnects, 1);
  assert.deepEqual(last.seen.closes, [4200]);
  for (const client of lazy) client.stop();
  cluster.start('edge1');
});

test('a draining router hands over its users', async () => {
  load.talk();
  await load.acked(50);
  const { code, ms } = await cluster.term('router1');
  assert.equal(code, 0, details());
  assert.ok(ms < 30000, `${ms} ms`);
  console.log(`# a router drained in ${ms} ms`);
  await load.acked(50); // while router1 is down
  cluster.start('router1');
  await load.settle();
  await load.check();
});

test('a draining store finishes its pending writes', async () => {
  load.talk();
  await load.acked(50);
  const { code, ms } = await cluster.term('store1');
  assert.equal(code, 0, details());
  assert.ok(ms < 30000, `${ms} ms`);
  console.log(`# the store drained in ${ms} ms`);
  await until(
    'a request is waiting for the store',
    () => load.clients.some((client) => client.pending.size > 0),
    60000,
    details,
  );
  cluster.start('store1');
  await load.acked(50);
  await load.settle();
  await load.check();
});

test('the cluster shuts down cleanly', async () => {
  load.stop();
  await cluster.stop();
});
