// Tests `parley console`: the dashboard page and its API, which requires the key that the command prints.
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { startConsole } from '../lib/console.mjs';

let cluster, stop, origin, key;

before(async () => {
  cluster = await Cluster.up({ edges: 2, routers: 2 });
  await cluster.green();
  // A node notices that the status command has exited only at its next ping, and then counts a lost link.
  const count = (name, event) => cluster.log(name).split(`event=${event} peer=operator`).length;
  await until('no operator is linked', () =>
    cluster.names().every((name) => count(name, 'peer_up') === count(name, 'peer_down')),
  );
  ({ origin, key, stop } = await startConsole(cluster.data));
});
after(async () => {
  await stop();
  await cluster.stop();
});

const get = (path, headers = { 'X-Console-Key': key }) => fetch(origin + path, { headers });

test('the console shows the nodes, shards and metrics of the whole cluster', async () => {
  const { green, nodes, shards } = await (await get('/cluster')).json();
  assert.equal(green, true);
  assert.deepEqual(nodes.map((n) => n.name).sort(), ['edge1', 'edge2', 'router1', 'router2', 'store1']);
  assert.equal(shards[0].leader, 'store1');
  const metrics = await (await get('/metrics')).text();
  for (const name of [
    'parley_edge_sessions{node="edge2"}',
    'parley_router_sessions{node="router1"}',
    'parley_edge_answer_ms_count{node="edge1"}',
  ])
    assert.ok(metrics.includes(name), name);
  assert.match(await (await get('/')).text(), /<title>parley console<\/title>/);
});

test('an idle console keeps its links and always reports a healthy cluster', async () => {
  const downs = async () =>
    [...(await (await get('/metrics')).text()).matchAll(/^parley_link_downs_total\{.*\} (\d+)$/gm)].reduce(
      (all, [, n]) => all + Number(n),
      0,
    );
  await get('/cluster');
  const before = await downs();
  for (let i = 0; i < 4; i++) {
    await sleep(2500); // longer than the 2 s after which a silent link times out
    assert.deepEqual((await (await get('/cluster')).json()).problems, []);
  }
  assert.equal(await downs(), before);
});

test('the console closes idle connections, so they cannot lock the operator out', async (t) => {
  const sockets = Array.from({ length: 16 }, () => connect(new URL(origin).port, '127.0.0.1'));
  for (const socket of sockets) {
    socket.on('error', () => {}).resume();
    t.after(() => socket.destroy());
  }
  await until('the connections are closed', () => sockets.every((socket) => socket.destroyed));
  assert.equal((await get('/cluster')).status, 200);
});

test('the console shows the sessions and push devices of a user', async () => {
  const ann = new Client(cluster, 'ann');
  await ann.start();
  const [session] = (await (await get('/sessions?user=ann')).json()).flat();
  assert.equal(session.state, 'live');
  assert.match(session.edge, /^edge[12]$/);
  assert.match(await (await get('/push?user=default/ann')).text(), /no device of this user is registered/);
  ann.stop();
  await until(
    'the session has ended',
    async () => (await (await get('/sessions?user=ann')).json()).flat().length === 0,
  );
});

test('the console rejects requests without the key, and invalid user IDs', async () => {
  for (const path of [
    '/options',
    '/user/ban?user=ann',
    '/cluster',
    '/metrics',
    '/reports',
    '/sessions?user=ann',
    '/push?user=ann',
  ]) {
    assert.equal((await get(path, {})).status, 403);
    assert.equal((await get(path, { 'X-Console-Key': key.replace(/./, (c) => (c === '0' ? '1' : '0')) })).status, 403);
  }
  const bad = await get('/sessions?user=not%20an%20id');
  assert.equal(bad.status, 400);
  assert.match(await bad.text(), /invalid user ID/);
  assert.equal((await get('/nothing')).status, 404);
});
