// Tests mixed versions, using binaries that differ only in their version numbers (scripts/versions.sh). A node must
// reject and log unsupported data formats, log entry types and link versions, without affecting other nodes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, until } from '../lib/cluster.mjs';
import { Load } from '../lib/load.mjs';
import { version } from '../lib/versions.mjs';

const [later, apart, narrow] = ['later', 'apart', 'narrow'].map((name) => version(name).binary);
let cluster, load, old;

const details = () => load.describe();
const env = { all: { STORE_FREE_MIN_MIB: 0 }, edge: { EDGE_DRAIN_MS: 1000 } };

before(async () => {
  cluster = await Cluster.up({ edges: 2, routers: 2, replicas: 3, env });
  load = await Load.start(cluster, { users: 4, devices: [2], seed: 5, pause: 100, patient: true });
  load.talk();
});

after(async () => {
  load?.stop();
  await cluster?.stop({ quiet: true });
  await old?.stop({ quiet: true });
});

async function restart(name, binary) {
  if (cluster.nodes[name].child) assert.equal((await cluster.term(name)).code, 0, details());
  cluster.binaries[name] = binary;
  cluster.start(name);
}

const leader = () => cluster.names('store').find((name) => cluster.nodes[name].child && cluster.leads(name));
const followers = () => cluster.names('store').filter((name) => name !== leader());
const operate = (binary, ...words) =>
  spawnSync(binary, ['cluster', ...words, '--data', cluster.data], { encoding: 'utf8' });
const green = () => until('the cluster is green', () => operate(parley, 'status').status === 0, 60000, details);
const metric = (text, node, name) =>
  Number(new RegExp(`^parley_${name}\\{node="${node}"[^}]*\\} (\\d+)`, 'm').exec(text)?.[1]);

async function expectAcks() {
  await load.acked(20);
}

test('a store rejects data in a newer format with an explanation and leaves it unchanged', async () => {
  old = await Cluster.up({ edges: 1, routers: 1, env, binary: apart });
  const ann = new Client(old, 'ann');
  await ann.start();
  const { chat, seq } = await ann.send({ to: 'bob' }, 'kept');
  ann.stop();
  const dir = join(old.data, 'backup');
  const made = spawnSync(apart, ['backup', '--data', old.data, '--to', dir], { encoding: 'utf8' });
  assert.equal(made.status, 0, made.stderr);
  await old.term('store1');
  for (let i = 0; i < 2; i++) {
    old.binaries.store1 = parley;
    old.start('store1');
    assert.equal((await old.gone('store1')).code, 2, old.tails());
    const line = old
      .log('store1')
      .trimEnd()
      .split('\n')
      .findLast((text) => /event=data_refused/.test(text));
    assert.match(
      line,
      /it was written by a later version \(format (\d+); this version supports up to \d+\); downgrade is not possible/,
    );
    assert.match(line, /next="nothing was changed; run that version again, or restore a backup"/);
  }
  const restored = spawnSync(parley, ['restore', dir, '--data', old.data], { encoding: 'utf8' });
  assert.equal(restored.status, 1);
  assert.match(
    restored.stderr,
    /the backup has an unsupported data format; restore it with the version that created it/,
  );
  old.binaries.store1 = apart;
  old.start('store1');
  await old.wait();
  const again = new Client(old, 'ann', { device: 'fresh' });
  await again.start();
  const { messages } = await again.history(chat);
  assert.equal(messages.find((m) => m.seq === seq)?.body, 'kept');
  again.stop();
});

test('a store rejects data in an unsupported older format with an explanation', async () => {
  const name = followers()[0];
  await cluster.term(name);
  cluster.binaries[name] = apart;
  cluster.start(name);
  assert.equal((await cluster.gone(name)).code, 2, details());
  assert.match(
    cluster.tail(name),
    /event=data_refused .*it was written by an earlier version with a different key layout \(format \d+; this version supports \d+ to \d+\)/,
  );
  await expectAcks();
  await restart(name, parley);
  await green();
});

test('a router with an incompatible link version is rejected, both sides log it, and the cluster keeps working', async () => {
  await restart('router2', apart);
  const words =
    /event=hello_refused .*reason="the peer supports node protocol versions \d+ to \d+ and this node \d+ to \d+; upgrade the older one"/;
  for (const name of cluster.names()) {
    if (name === 'router1') continue; // routers have no links to each other
    const claimed = name === 'router2' ? 'store' : 'router2';
    await until(
      `${name} logs the version mismatch`,
      () =>
        cluster
          .log(name)
          .split('\n')
          .some((line) => words.test(line) && line.includes(`claimed=${claimed}`)),
      60000,
      details,
    );
  }
  assert.match(operate(parley, 'status').stdout, /^! router2 is down$/m);
  await cluster.metric(/^parley_link_refused_total\{node="store1",reason="version"\} [1-9]/m);
  await expectAcks();
  await restart('router2', parley);
  await green();
});

test('an edge with an incompatible link version does not affect the cluster', async () => {
  await restart('edge2', apart);
  await until(
    'the edge logs the rejection',
    () => /event=hello_refused claimed=router1/.test(cluster.log('edge2')),
    60000,
    details,
  );
  await expectAcks();
  await restart('edge2', parley);
  await green();
});

test('an operator command with an incompatible link version explains why no node responds', () => {
  const { status, stderr } = operate(apart, 'status');
  assert.equal(status, 1);
  assert.match(
    stderr,
    /^parley: some nodes use a link protocol version that is incompatible with parley apart: use the parley version that they run/m,
  );
  assert.equal(operate(parley, 'status').stderr, '');
});

test('a store exits at an unknown log entry type, and resumes after an upgrade', async () => {
  const name = followers()[0];
  await restart(name, narrow);
  await green();
  // The store can exit before the client has the response.
  const [exit] = await Promise.all([cluster.gone(name), load.of('u0').request('profile', { name: 'A Name' })]);
  assert.equal(exit.code, 2, details());
  assert.match(
    cluster.tail(name),
    /event=entry_unknown .*a later version wrote it.*downgrade is not possible: run that version, or restore a backup/,
  );
  cluster.start(name);
  assert.equal((await cluster.gone(name)).code, 2, details());
  assert.match(cluster.tail(name), /event=data_refused .*run that version again, or restore a backup/);
  await expectAcks();
  await restart(name, parley);
  await green();
});

test('the next release runs alongside this one, and can be undone until it is finalized', async () => {
  const level = () => until('the leader reports its level', () => metric(cluster.metrics(), leader(), 'store_level'));
  const current = await level();
  assert.match(operate(parley, 'finalize').stdout, /^already finalized/, 'a new cluster starts at the highest level');
  for (const name of cluster.names()) {
    await restart(name, later);
    await green();
  }
  await expectAcks();
  assert.equal(await level(), current);
  assert.match(operate(later, 'status').stdout, /^upgraded, not finalized/m);

  const [store] = followers();
  await restart(store, parley);
  await green();
  assert.match(operate(later, 'finalize').stderr, new RegExp(`${store} runs .*, not later`));
  await cluster.term(store);
  assert.match(operate(later, 'finalize').stderr, new RegExp(`${store} is down`));
  assert.equal(await level(), current);

  await restart(store, later);
  await green();
  const { status, stdout, stderr } = operate(later, 'finalize');
  assert.equal(status, 0, stderr);
  assert.match(stdout, /cannot be undone/);
  assert.equal(await level(), current + 1);
  assert.match(cluster.log(leader()), /event=audit .*finalize/);
  await expectAcks();
});

test('no message was lost, duplicated or reordered during these tests', async () => {
  await load.settle();
  await load.check();
  load.stop();
  await cluster.stop();
  await old.stop();
});
