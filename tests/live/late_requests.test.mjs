// Tests that a request delayed at one edge does not affect newer requests that went to another edge.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, freePort, sleep, until } from '../lib/cluster.mjs';
import { Poller, request } from '../lib/poller.mjs';

// how long edge2 is paused: longer than its 1 s request timeout, but too short for the router to disconnect it
const STALL_MS = 1200;
const ports = {};
let cluster;

before(async () => {
  cluster = await Cluster.make({ edges: 2, routers: 1 });
  for (const name of cluster.names('edge')) {
    ports[name] = await freePort(0);
    cluster.env[name] = { EDGE_PORT: ports[name] };
  }
  cluster.env.edge2.ROUTER_TTL_MS = 1000;
  for (const name of cluster.names()) cluster.start(name);
  for (const port of [ports.edge2, ports.edge1]) {
    cluster.port = port;
    await cluster.wait();
  }
});

after(() => cluster.stop());

function post(edge, user, type, fields) {
  const headers = { Authorization: `Bearer ${cluster.token(user)}` };
  return request(ports[edge], `/v1/${type}`, { method: 'POST', headers, body: JSON.stringify(fields) });
}

async function polls() {
  return Number((await cluster.metric(/^parley_edge_polls_total\{[^}]*edge1[^}]*\} (\d+)/m))[1]);
}

test('a late poll at another edge does not end a newer poll', async () => {
  const poller = new Poller(cluster, 'bob');
  await poller.poll();
  const late = poller.hello();
  const count = await polls();
  const newer = poller.poll();
  await until('the newer poll is waiting', async () => (await polls()) > count);
  await post('edge2', 'bob', 'poll', late);
  await post('edge1', 'ann', 'send', { to: 'bob', client_msg_id: 'm', body: 'hi' });
  assert.equal((await newer).status, 200);
  while (poller.entries.length === 0) assert.equal((await poller.poll()).status, 200);
});

test('a write that waited in a stalled edge does not undo a newer one', async () => {
  cluster.signal('edge2', 'SIGSTOP');
  const old = post('edge2', 'cyd', 'block', { user: 'ann' });
  try {
    await sleep(STALL_MS);
    assert.equal((await post('edge1', 'cyd', 'block', { user: 'ann' })).status, 200);
    assert.equal((await post('edge1', 'cyd', 'block', { user: 'ann', off: true })).status, 200);
  } finally {
    cluster.signal('edge2', 'SIGCONT');
  }
  assert.equal((await old).status, 503);
  assert.equal(JSON.parse((await post('edge1', 'cyd', 'blocks', {})).text).users, undefined);
  await until('the edge accepts writes again', async () => {
    return (await post('edge2', 'cyd', 'block', { user: 'ann' })).status === 200;
  });
});
