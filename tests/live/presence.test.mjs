// Tests presence (online, away, offline) with real processes while nodes stall or crash. A user who has disconnected
// must be shown as offline within a time limit. A connected user must never be shown as offline. bob watches all users,
// cyd stays connected, and ann and eve connect and disconnect.
//
// A disconnected user is shown as offline only after a grace period of 15 s. The tests mostly wait for that period, so
// they run concurrently, each on its own cluster.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, now, sleep, until } from '../lib/cluster.mjs';

const AWAY_S = 10;
const SLACK_MS = 5000; // added to each time limit, for a busy machine; the simulation tests check the exact limits

class Fixture {
  #clients = [];

  constructor(size) {
    this.size = size;
  }

  async start() {
    this.cluster = await Cluster.up({ routers: 2, ...this.size, env: { router: { ROUTER_AWAY_S: AWAY_S } } });
    await this.cluster.green();
    this.bob = await this.deviceAt('edge2', 'bob');
    await this.deviceAt('edge2', 'cyd');
    // Each user writes to bob, which allows bob to see that user's presence. They use HTTP, which does not bring the
    // sender online.
    for (const user of ['ann', 'cyd', 'eve']) {
      const message = { to: 'bob', client_msg_id: 'hi', body: 'hi' };
      const { status, text } = await callApi(this.cluster, this.cluster.token(user), 'send', message);
      assert.equal(status, 200, text);
    }
    await this.bob.request('watch', { users: ['ann', 'cyd', 'eve', 'nobody'] });
    await until(
      'bob sees cyd online and an unknown user offline',
      () => this.isShown('cyd', 'online') && this.isShown('nobody', 'offline'),
    );
  }

  async stop() {
    for (const client of this.#clients) client.stop();
    await this.cluster?.stop();
  }

  // Connects a device to a specific edge. The edges share a port, so this retries until it reaches that edge.
  async deviceAt(edge, user) {
    for (let i = 0; i < 100; i++) {
      const client = new Client(this.cluster, user, { device: `${edge}-${i}` });
      this.#clients.push(client);
      await client.start();
      if (client.node === edge) return client;
      client.stop();
    }
    throw new Error(`no connection reached ${edge}`);
  }

  isShown(user, state) {
    return this.bob.people[user]?.state === state;
  }

  // Connects a device and waits until bob sees its user online.
  async comeOnline(edge, user = 'ann') {
    const client = await this.deviceAt(edge, user);
    await until(`bob sees ${user} online`, () => this.isShown(user, 'online'));
    return client;
  }

  // Waits until bob sees the user offline, and returns the elapsed milliseconds.
  async offlineWithin(ms, user = 'ann') {
    const begin = now();
    await until(
      `bob sees ${user} offline`,
      () => {
        assert.ok(this.isShown('cyd', 'online'), 'cyd must stay online');
        return this.isShown(user, 'offline');
      },
      ms + SLACK_MS,
    );
    return now() - begin;
  }
}

async function goesAwayAndOffline(fixture, ann) {
  ann.connection.send('{"type":"state","state":"away"}');
  await until('ann is away', () => fixture.isShown('ann', 'away'));
  ann.connection.send('{"type":"state","state":"active"}');
  await until('ann is online again', () => fixture.isShown('ann', 'online'));
  ann.stop();
  assert.ok((await fixture.offlineWithin(17000)) > 13000, 'the grace period must hide a reconnect');
  const minutes = (Date.now() - fixture.bob.people.ann.last_seen_ms) / 60000;
  assert.ok(minutes >= 0 && minutes < 2, `last seen ${minutes} minutes ago`);
}

async function leavesStalledEdge(fixture, eve) {
  fixture.cluster.signal('edge3', 'SIGSTOP');
  try {
    eve.stop();
    await fixture.offlineWithin(20000, 'eve');
  } finally {
    fixture.cluster.signal('edge3', 'SIGCONT');
  }
  await sleep(2000); // give the resumed edge time to notice the closed connection
  assert.ok(fixture.isShown('eve', 'offline'));
}

describe('presence', { concurrency: true }, () => {
  const fixtures = [];

  // All clusters start before the first test, so that startup load does not affect the time limits.
  before(() => Promise.all(fixtures.map((fixture) => fixture.start())));
  after(() => Promise.all(fixtures.map((fixture) => fixture.stop())));

  function scenario(name, size, body) {
    const fixture = new Fixture(size);
    fixtures.push(fixture);
    test(name, () => body(fixture, fixture.cluster));
  }

  scenario(
    'users go away, offline and online again, also when their edge stalls',
    { edges: 3 },
    async (fixture, cluster) => {
      const [ann, eve] = [await fixture.comeOnline('edge1'), await fixture.comeOnline('edge3', 'eve')];
      await Promise.all([goesAwayAndOffline(fixture, ann), leavesStalledEdge(fixture, eve)]);
      await cluster.wait();
      await fixture.comeOnline('edge1');
      await fixture.comeOnline('edge1', 'eve');
    },
  );

  scenario(
    'after an edge crash, only users with a device on another edge stay online',
    { edges: 3 },
    async (fixture, cluster) => {
      const [ann, eve] = [await fixture.comeOnline('edge1'), await fixture.comeOnline('edge1', 'eve')];
      const laptop = await fixture.deviceAt('edge3', 'ann');
      const killed = cluster.kill('edge1');
      for (const client of [ann, eve]) client.stop();
      await killed;
      const offline = fixture.offlineWithin(20000, 'eve');
      offline.catch(() => {}); // awaited below
      for (const end = now() + 25000; now() < end; await sleep(200)) assert.ok(fixture.isShown('ann', 'online'));
      await offline;
      laptop.stop();
      await fixture.offlineWithin(17000);
      cluster.start('edge1');
      await cluster.wait();
      await fixture.comeOnline('edge1');
    },
  );

  scenario(
    'presence keeps working when the store leader crashes',
    { edges: 2, replicas: 3 },
    async (fixture, cluster) => {
      const ann = await fixture.comeOnline('edge1');
      const leader = cluster.names('store').find((name) => cluster.leads(name));
      await cluster.kill(leader);
      await ann.send({ to: 'bob' }, 'still here');
      assert.ok(fixture.isShown('ann', 'online'));
      ann.stop();
      await fixture.offlineWithin(17000);
      cluster.start(leader);
      await cluster.wait();
      await fixture.comeOnline('edge1');
    },
  );

  scenario(
    'connected users stay online and messages flow when a router crashes',
    { edges: 2 },
    async (fixture, cluster) => {
      const ann = await fixture.comeOnline('edge1');
      for (const router of ['router1', 'router2']) {
        await cluster.kill(router);
        const end = now() + 18000; // longer than the grace period
        while (now() < end) {
          await ann.send({ to: 'bob' }, 'still here');
          assert.ok(fixture.isShown('ann', 'online') && fixture.isShown('cyd', 'online'));
          await sleep(200);
        }
        cluster.start(router);
        await cluster.wait();
      }
      const killed = Promise.all([cluster.kill('edge1'), cluster.kill('router1')]);
      ann.stop();
      await killed;
      await fixture.offlineWithin(40000);
    },
  );
});
