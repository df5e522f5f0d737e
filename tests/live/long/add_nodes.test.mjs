// Adds nodes of every role to a cluster under load. No other node restarts and no client is disconnected.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../../lib/client.mjs';
import { Cluster, freePort, parley, sleep, until } from '../../lib/cluster.mjs';

const USERS = 12;
let cluster, port, clients, traffic, over;
let sent = 0;
let received = 0;
let welcomes = 0;

class CountingClient extends Client {
  welcome(event) {
    welcomes++;
    super.welcome(event);
  }

  message(event) {
    if (event.sender !== this.user && event.body?.startsWith('load')) received++;
    super.message(event);
  }
}

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, env: { all: { STORE_FREE_MIN_MIB: 0, EDGE_RATE: 1000 } } });
  port = (await freePort(8)) + 1000;
  clients = Array.from({ length: USERS }, (_, i) => new CountingClient(cluster, `u${i}`, { patient: true }));
  await Promise.all(clients.map((client) => client.start()));
  traffic = (async () => {
    for (; !over; sent++) {
      await clients[sent % USERS].send({ to: `u${(sent + 1) % USERS}` }, `load ${sent}`);
      await sleep(10);
    }
  })();
});

after(async () => {
  over = true;
  for (const client of clients ?? []) client.stop();
  await cluster?.stop({ quiet: true });
});

const operate = (...words) =>
  new Promise((done) =>
    execFile(parley, ['cluster', ...words, '--data', cluster.data], { encoding: 'utf8' }, (error, out, err) =>
      done({ code: error?.code ?? 0, text: out + err }),
    ),
  );

async function done(...words) {
  const { code, text } = await operate(...words);
  assert.equal(code, 0, `${words.join(' ')}: ${text}${cluster.tails()}`);
  return text;
}

async function add(role, name, shard) {
  const endpoint = role === 'edge' ? [] : ['--endpoint', `tcp://127.0.0.1:${port++}`];
  await done(`add-${role}`, name, ...endpoint, ...(role === 'store' ? ['--shard', shard] : []));
  cluster.nodes[name] = { role, child: null, shard };
}

// Waits until the cluster status is green and every user has sent another message.
async function healthy() {
  let last;
  await until(
    'green',
    async () => (last = await operate('status')).code === 0,
    60000,
    () => last.text + cluster.tails(),
  );
  const goal = sent + USERS;
  await until(
    'traffic',
    () => sent >= goal && received >= goal,
    60000,
    () => cluster.tails(),
  );
}

test('an edge, a router and a push node join after `cluster reload`', async () => {
  await add('edge', 'edge2');
  await add('router', 'router2');
  await add('push', 'push1');
  assert.match(await done('reload'), /^router2 is down .*reload complete: 3 running nodes/ms);
  for (const name of ['edge2', 'router2', 'push1']) cluster.start(name);
  await healthy();
  assert.match(cluster.log('store1'), / action=reload on=store1 .*result=done/);
});

test('an incomplete shard is rejected, and a single store then gets two replicas', async () => {
  await add('store', 'store2', 0);
  const { code, text } = await operate('reload');
  assert.equal(code, 1);
  assert.match(text, /store1: reload: the config still differs/);
  assert.match(cluster.log('store1'), /event=nodes_kept reason=.*shard 0 has 2 stores/);
  await add('store', 'store3', 0);
  await done('reload');
  for (const name of ['store2', 'store3']) cluster.start(name);
  await healthy();
  assert.match(await done('status'), /3 of 3 voters/);
});

test('a router that starts before the others get SIGHUP joins once the edges reach it', async () => {
  const old = cluster.names();
  await add('router', 'router3');
  cluster.start('router3');
  const reload = (role) => {
    for (const name of old.filter((name) => name.startsWith(role))) cluster.signal(name, 'SIGHUP');
  };
  reload('store');
  await until('router3 is left out', () =>
    cluster.names('store').some((name) => /event=router_left_out router=router3/.test(cluster.log(name))),
  );
  reload('edge'); // the other routers still lack router3 when it joins
  await until('router3 is in the ring', async () => !/router3 is not in the ring/.test((await operate('status')).text));
  for (const name of old.reverse()) cluster.signal(name, 'SIGHUP');
  await healthy();
});

test('a new shard receives slots', async () => {
  await add('store', 'store4', 1);
  await done('reload');
  cluster.start('store4');
  await healthy();
  assert.match(await done('move-slots', '--to', '1', '--count', '8'), /^8 slots moved/m);
  await healthy();
  assert.match(cluster.metrics(), /^parley_router_leader_known\{node="router1",shard="1"\} 1$/m);
});

test('a damaged config changes nothing', async () => {
  const path = join(cluster.data, 'cluster.conf');
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, `${text}nonsense = 1\n`);
  cluster.signal('router1', 'SIGHUP');
  await until('the error', () => /event=nodes_kept reason=.*nonsense/.test(cluster.log('router1')));
  writeFileSync(path, text);
  await healthy();
});

test('the added nodes take over from the original store and router', async () => {
  assert.equal(welcomes, USERS, 'a client reconnected while nodes were added');
  for (const name of ['store1', 'router1']) await cluster.kill(name);
  const goal = sent + USERS;
  await until(
    'traffic',
    () => sent >= goal,
    60000,
    () => cluster.tails(),
  );
  over = true;
  await traffic;
  await until(
    'all messages',
    () => received >= sent,
    60000,
    () => `${received} of ${sent}`,
  );
  assert.equal(received, sent);
  for (const client of clients) client.stop();
  await cluster.stop();
});
