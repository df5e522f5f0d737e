// Tests long polling against two edges that share a port, including node crashes.
import assert from 'node:assert/strict';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { Client } from '../lib/client.mjs';
import { Poller } from '../lib/poller.mjs';

let cluster;

before(async () => {
  cluster = await Cluster.up({ env: { all: { EDGE_RATE: 2000, EDGE_BURST: 4000 } } });
  await cluster.green();
});

after(async () => {
  await cluster?.stop();
});

const post = (user, type, fields, retry = true) =>
  callApi(cluster, cluster.token(user), type, fields, { retry, headers: { connection: 'close' } });

async function polls() {
  const ofEdge = (edge) => cluster.metric(new RegExp(`^parley_edge_polls_total\\{node="${edge}"\\} (\\d+)`, 'm'));
  return Number((await ofEdge('edge1'))[1]) + Number((await ofEdge('edge2'))[1]);
}

test('a session continues across polls, and a lost response is repeated', async () => {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 }); // one connection, so always the same edge
  const eve = new Poller(cluster, 'eve', { agent });
  await eve.poll();
  assert.equal(eve.seen.resyncs, 1);
  const waits = eve.poll();
  await sleep(300);
  await post('dan', 'send', { to: 'eve', client_msg_id: 'e-1', body: 'one' });
  await waits;
  assert.deepEqual(
    eve.entries.map((entry) => entry.body),
    ['one'],
  );
  const pong = await eve.poll({ type: 'ping', id: 7 });
  assert.deepEqual(
    pong.map((frame) => frame.type),
    ['pong', 'polled'],
  );
  assert.equal(eve.seen.welcomes, 1, 'all polls used one session');

  const { cursor, last } = eve;
  await post('dan', 'send', { to: 'eve', client_msg_id: 'e-2', body: 'two' });
  await eve.poll();
  Object.assign(eve, { cursor, last }); // simulate a lost response
  eve.entries.pop();
  await eve.poll();
  assert.deepEqual(
    eve.entries.map((entry) => entry.body),
    ['one', 'two'],
  );
  assert.equal(eve.seen.welcomes, 1);

  eve.last = undefined; // simulate a page reload, which keeps only the cursor
  await post('dan', 'send', { to: 'eve', client_msg_id: 'e-3', body: 'three' });
  await until('the third message arrives', async () => {
    await eve.poll();
    return eve.entries.length === 3;
  });
  assert.equal(eve.seen.welcomes, 2);
  assert.equal(eve.seen.resyncs, 1);
  assert.equal(eve.seen.holes, 0);
  agent.destroy();
});

test('a newer poll of the same device replaces the older one', async () => {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  const fay = new Poller(cluster, 'fay', { agent });
  await fay.poll();
  const { last } = fay;
  const other = new Poller(cluster, 'fay');
  Object.assign(other, { cursor: fay.cursor, attempt: 100 });
  const before = await polls();
  const earlier = fay.poll();
  await until('the earlier poll is waiting', async () => (await polls()) > before);
  const later = other.poll(); // may reach the other edge
  const replaced = await earlier;
  assert.equal(replaced.status, 409);
  assert.equal(replaced[0].name, 'replaced');
  assert.ok(last.session);
  await later;
  agent.destroy();
});

test('no message is lost or duplicated when edges, routers and the store are killed', async () => {
  const ann = new Poller(cluster, 'ann');
  const bob = new Client(cluster, 'bob');
  await ann.poll();
  await bob.start();
  const polling = ann.run();
  const sent = [];
  let talking = true;
  const talk = (async () => {
    for (let i = 0; talking; i++) {
      const body = `b-${i}`;
      await bob.request('send', { to: 'ann', client_msg_id: body, body });
      sent.push(body);
      await sleep(10);
    }
  })();
  const answer = (async () => {
    // ann sends with plain HTTP requests and retries each until it succeeds.
    for (let i = 0; talking; i++) {
      const client_msg_id = `a-${i}`;
      for (;;) {
        const { status } = await post('ann', 'send', { to: 'bob', client_msg_id, body: client_msg_id }, false).catch(
          () => ({
            status: 0,
          }),
        );
        if (status === 200) break;
        assert.ok([0, 409, 429, 503].includes(status), `status ${status}`);
        await sleep(50);
      }
      sent.push(client_msg_id);
      await sleep(10);
    }
  })();
  for (const name of ['edge1', 'router1', 'edge2', 'store1', 'router2']) {
    const before = sent.length;
    await until(
      'more messages are sent',
      () => sent.length > before + 20,
      60000,
      () => cluster.tails(),
    );
    await cluster.kill(name);
    cluster.start(name);
  }
  await sleep(1000);
  talking = false;
  await Promise.all([talk, answer]);
  await until(
    'ann has all messages',
    () => ann.entries.length >= sent.length,
    60000,
    () => JSON.stringify([ann.entries.length, sent.length, ann.seen]),
  );
  ann.stop();
  await post('bob', 'send', { to: 'ann', client_msg_id: 'last', body: 'last' }); // completes the pending poll
  await polling;
  bob.stop();
  await cluster.green(); // a node that is still starting would not exit cleanly
  const got = ann.entries.map((entry) => entry.client_msg_id).filter((id) => id !== 'last');
  assert.deepEqual([...got].sort(), [...sent].sort());
  assert.equal(ann.seen.holes, 0);
  assert.equal(ann.seen.resyncs, 1);
  console.log(JSON.stringify({ sent: sent.length, ...ann.seen }));
});
