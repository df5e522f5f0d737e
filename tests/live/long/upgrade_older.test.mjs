// Follows an operator whose cluster is too old for a rolling upgrade: it runs release 1.5.0, or an unfinalized 2.0.0.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { Cluster, parley } from '../../lib/cluster.mjs';
import { attempt, command } from '../../lib/cold.mjs';
import { Load } from '../../lib/load.mjs';
import { assertLevel, assertUpgradeLogged, LEVELS } from '../../lib/old_data.mjs';
import { runPostinst } from '../../lib/postinst.mjs';
import { stopAndCompareReplicas } from '../../lib/rows.mjs';
import { startServer } from '../../lib/server.mjs';
import { numbers, version } from '../../lib/versions.mjs';

const COMMIT = '0395aaea'; // 1.5.0
const [older, previous] = [version(COMMIT), version('previous')];
const skip = older.skip ?? previous.skip;

// Starts a cluster of 1.5.0 under load.
async function startOlder(t) {
  const env = { edge: { EDGE_DRAIN_MS: 0 } };
  const cluster = await Cluster.up({ edges: 1, routers: 2, replicas: 3, push: 1, env, binary: older.binary });
  const load = await Load.start(cluster, { devices: [2], pause: 100, patient: true });
  t.after(() => {
    load.stop();
    return cluster.stop();
  });
  await cluster.green();
  load.talk();
  await load.acked(30);
  return { cluster, load };
}

async function restart(cluster, name, binary) {
  await cluster.term(name);
  cluster.binaries[name] = binary;
  cluster.start(name);
}

// Restarts the nodes one at a time, as that release's `cluster roll` would.
async function rollTo(cluster, binary) {
  for (const name of cluster.names()) {
    await restart(cluster, name, binary);
    await cluster.green();
  }
  cluster.binary = binary;
}

async function restartAll(cluster) {
  await cluster.stop({ keep: true });
  Object.assign(cluster, { binary: parley, binaries: {} });
  for (const name of cluster.names()) cluster.start(name);
  await cluster.green();
}

// Nothing supervises the nodes, so a node that the command has restarted would be down.
async function assertRollRefused({ cluster, load }, reason) {
  const processes = () => cluster.names().map((name) => cluster.nodes[name].child?.pid);
  const before = processes();
  for (const [subcommand, status] of Object.entries({ 'check-upgrade': 3, roll: 1 })) {
    const { code, text } = await attempt(cluster, 'cluster', subcommand);
    assert.equal(code, status, text);
    assert.match(text, reason);
  }
  await load.acked(30);
  assert.deepEqual(processes(), before);
}

// Checks the level, and that every acknowledged message is stored and delivered once.
async function assertUpgraded({ cluster, load }) {
  await assertLevel(cluster, numbers().level_min);
  await load.acked(30);
  await load.settle();
  await load.check();
}

test('a cluster of 1.5.0 cannot roll to this release, and is upgraded by a full stop', { skip }, async (t) => {
  const site = await startOlder(t);
  const { cluster, load } = site;
  const rejection = /event=hello_refused .*older than 2\.0\.0; stop all nodes/;

  await t.test('roll refuses, and restarts no node', () =>
    assertRollRefused(site, /a node runs a release before 2\.0\.0.*back up, stop all nodes/),
  );

  await t.test('a router of this release rejects the old nodes, which continue without it', async () => {
    await restart(cluster, 'router2', parley);
    await cluster.logged('router2', rejection);
    await load.acked(30);
    await restart(cluster, 'router2', older.binary);
    await cluster.green();
  });

  await t.test('this release starts on the stopped cluster, with every message', async () => {
    await restartAll(cluster);
    await assertUpgraded(site);
    await assertUpgradeLogged(cluster, LEVELS[COMMIT]);
  });

  await t.test('a router of 1.5.0 is rejected, and a store of 1.5.0 refuses the data', async () => {
    load.talk();
    await restart(cluster, 'router2', older.binary);
    for (const store of cluster.names('store')) await cluster.logged(store, rejection);
    await load.acked(30);
    await restart(cluster, 'router2', parley);

    await restart(cluster, 'store3', older.binary);
    assert.equal((await cluster.gone('store3')).code, 2, cluster.tail('store3'));
    assert.match(cluster.tail('store3'), /event=data_refused .*downgrade is not possible/);
    cluster.binaries.store3 = parley;
    cluster.start('store3');
    await cluster.green();
    await assertUpgraded(site);
    await stopAndCompareReplicas(cluster);
  });
});

for (const [release, binary] of Object.entries({ '2.0.0': previous.binary, 'this release': parley })) {
  test(`an unfinalized cluster of 2.0.0 rolls only after the finalize command of ${release}`, { skip }, async (t) => {
    const site = await startOlder(t);
    const { cluster } = site;
    await rollTo(cluster, previous.binary);
    await assertRollRefused(site, /the upgrade to 2\.0\.0 is not finalized; run `parley cluster finalize`/);
    const erasure = await attempt(cluster, 'tenant', 'erase', 'default', '--yes');
    assert.equal(erasure.code, 1);
    assert.match(erasure.text, /the upgrade to 2\.0\.0 is not finalized/);
    execFileSync(binary, ['cluster', 'finalize', '--data', cluster.data]);
    await command(cluster, 'cluster', 'check-upgrade');
    await rollTo(cluster, parley);
    await assertUpgraded(site);
    await assertUpgradeLogged(cluster, numbers().level_min);
  });
}

test('an unfinalized cluster of 2.0.0 is also upgraded by a full stop', { skip }, async (t) => {
  const site = await startOlder(t);
  await rollTo(site.cluster, previous.binary);
  await restartAll(site.cluster);
  await assertUpgraded(site);
  await assertUpgradeLogged(site.cluster, LEVELS[COMMIT]);
});

for (const [release, binary, restarts] of [
  ['1.5.0', older.binary, false],
  ['2.0.0', previous.binary, true],
]) {
  test(`the package ${restarts ? 'restarts' : 'does not restart'} a server of ${release}`, { skip }, async (t) => {
    const server = await startServer({ binary });
    t.after(() => server.stop());
    const { restarted, stderr } = runPostinst(server.data, { from: release });
    assert.equal(restarted, restarts, stderr);
    assert.equal(stderr.includes('Back up first'), !restarts);
  });
}
