// Who is online, through real processes and sockets, while some of them stop: whoever has gone is offline in time, and
// nobody else ever is. cyd is there all the time; ann and eve come and go; bob looks at all of them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, now, sleep, until } from '../lib/cluster.mjs';

const AWAY_S = 10;
const SLOW_MS = 2000; // a machine with much to do, on top of each bound
let cluster, bob, cyd;

// A device at this edge: they share a port, so it tries until it is there.
async function deviceAt(edge, user) {
  for (let i = 0; i < 100; i++) {
    const client = new Client(cluster, user, { device: `${edge}-${i}` });
    await client.start();
    if (client.node === edge) return client;
    client.stop();
  }
  throw new Error(`no connection reached ${edge}`);
}

const isShown = (user, state) => bob.people[user]?.state === state;

async function comesTo(edge, user = 'ann') {
  const client = await deviceAt(edge, user);
  await until(`bob sees ${user}`, () => isShown(user, 'online'), 5000 + SLOW_MS);
  return client;
}

async function goneIn(ms, user = 'ann') {
  const begin = now();
  await until(
    `bob sees that ${user} has gone`,
    () => {
      assert.equal(bob.people.cyd.state, 'online', 'cyd has not gone');
      return isShown(user, 'offline');
    },
    ms + SLOW_MS,
  );
  return now() - begin;
}

before(async () => {
  cluster = await Cluster.up({ edges: 3, routers: 2, replicas: 3, env: { router: { ROUTER_AWAY_S: AWAY_S } } });
  bob = await deviceAt('edge2', 'bob');
  cyd = await deviceAt('edge2', 'cyd');
  const [ann, eve] = [await deviceAt('edge1', 'ann'), await deviceAt('edge1', 'eve')];
  for (const one of [ann, cyd, eve]) await one.send({ to: 'bob' }, 'hi'); // so he may know how they are
  await bob.request('watch', { users: ['ann', 'cyd', 'eve', 'nobody'] });
  await until(
    'bob sees all',
    () => ['ann', 'cyd', 'eve'].every((user) => isShown(user, 'online')) && isShown('nobody', 'offline'),
    5000 + SLOW_MS,
  );
  for (const one of [ann, eve]) one.stop();
  await Promise.all([goneIn(17000), goneIn(17000, 'eve')]);
});

after(async () => {
  for (const client of [bob, cyd]) client?.stop();
  await cluster?.stop();
});

async function comesAndGoes(ann) {
  ann.connection.send('{"type":"state","state":"away"}');
  await until('she is away', () => isShown('ann', 'away'), AWAY_S * 1000 + SLOW_MS);
  ann.connection.send('{"type":"state","state":"active"}');
  await until('she is back', () => isShown('ann', 'online'), 3000 + SLOW_MS);
  ann.stop();
  assert.ok((await goneIn(17000)) > 13000, 'a reconnect would not have been seen');
  const minutes = (Date.now() - bob.people.ann.last_seen_ms) / 60000;
  assert.ok(minutes >= 0 && minutes < 2, `last seen ${minutes} minutes ago`);
}

async function losesItsEdge(eve) {
  cluster.signal('edge3', 'SIGSTOP');
  try {
    eve.stop();
    await goneIn(20000, 'eve');
  } finally {
    cluster.signal('edge3', 'SIGCONT');
  }
  await sleep(2000); // it reads now that she has closed the connection
  assert.ok(isShown('eve', 'offline'));
}

test('online, away, offline; and meanwhile another edge is stopped, and goes on', async () => {
  const [ann, eve] = [await comesTo('edge1'), await comesTo('edge3', 'eve')];
  await Promise.all([comesAndGoes(ann), losesItsEdge(eve)]);
});

test('an edge is killed: who had no other one goes, and who had stays online until she leaves that, too', async () => {
  await cluster.wait();
  const [ann, eve] = [await comesTo('edge1'), await comesTo('edge1', 'eve')];
  const laptop = await deviceAt('edge3', 'ann');
  const killed = cluster.kill('edge1');
  for (const one of [ann, eve]) one.stop();
  await killed;
  const gone = goneIn(20000, 'eve');
  gone.catch(() => {}); // it is looked at below
  for (const end = now() + 25000; now() < end; await sleep(200)) assert.ok(isShown('ann', 'online'));
  await gone;
  laptop.stop();
  await goneIn(17000);
  cluster.start('edge1');
  await cluster.wait();
});

test('the leader of the stores is killed', async () => {
  const ann = await comesTo('edge1');
  const leader = cluster.names('store').find((name) => cluster.leads(name));
  await cluster.kill(leader);
  await ann.send({ to: 'bob' }, 'still here');
  assert.ok(isShown('ann', 'online'));
  ann.stop();
  await goneIn(17000);
  cluster.start(leader);
  await cluster.wait();
});

test('a router is killed, and messages go on', async () => {
  const ann = await comesTo('edge1');
  for (const router of ['router1', 'router2']) {
    await cluster.kill(router);
    const end = now() + 18000; // longer than the grace
    while (now() < end) {
      await ann.send({ to: 'bob' }, 'still here');
      assert.ok(isShown('ann', 'online') && isShown('cyd', 'online'));
      await sleep(200);
    }
    cluster.start(router);
    await cluster.wait();
  }
  const killed = Promise.all([cluster.kill('edge1'), cluster.kill('router1')]);
  ann.stop();
  await killed;
  await goneIn(40000);
});
