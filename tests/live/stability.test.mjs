// Tests the warnings about repeated crashes and elections, and that planned restarts and a recovered disk cause none.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { attempt } from '../lib/cold.mjs';

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 3 });
  t.after(() => cluster.stop());
  await cluster.green();
  return cluster;
}

/** @param {Cluster} cluster @returns {Promise<string>} */
async function warnings(cluster) {
  /** @type {{findings: {severity: string, check: string, text: string}[]}} */
  const { findings } = JSON.parse((await attempt(cluster, 'doctor', '--json')).text);
  const found = findings.filter(({ check }) => check === 'stability');
  return found.map(({ severity, text }) => `${severity}: ${text}`).join('\n');
}

/** @param {Cluster} cluster @returns {Promise<string>} */
const leaderOf = (cluster) => until('a leader', () => cluster.names('store').find((name) => cluster.leads(name)));

test('graceful restarts of the leaders cause no warning, and repeated crashes of one store do', async (t) => {
  const cluster = await start(t);
  for (let i = 0; i < 4; i++) {
    const leader = await leaderOf(cluster);
    await cluster.term(leader);
    cluster.start(leader);
    await cluster.green();
  }
  assert.equal(await warnings(cluster), '');
  assert.equal(cluster.metrics().match(/^parley_store_recent_crashes\S+ 0$/gm)?.length, 3);
  for (let i = 0; i < 3; i++) {
    await cluster.kill('store2');
    cluster.start('store2');
    await cluster.green();
  }
  assert.match(await warnings(cluster), /^warning: store2 has crashed or failed 3 times in the last hour/);
});

test('crashes that move between the stores of a shard cause a warning', async (t) => {
  const cluster = await start(t);
  for (const store of ['store1', 'store2', 'store3', 'store1']) {
    assert.doesNotMatch(await warnings(cluster), /crashed/);
    await cluster.kill(store);
    cluster.start(store);
    await cluster.green();
  }
  assert.match(await warnings(cluster), /^warning: The stores of shard 0 have crashed or failed 4 times/);
});

test('handovers cause no warning, and leaders that keep hanging do, without looking like strangers', async (t) => {
  const cluster = await start(t);
  for (let i = 0; i < 4; i++) {
    await attempt(cluster, 'cluster', 'transfer-leader', '0');
    await cluster.green();
  }
  assert.equal(await warnings(cluster), '');
  for (let i = 0; i < 3; i++) {
    const leader = await leaderOf(cluster);
    cluster.signal(leader, 'SIGSTOP');
    await until('another store leads', () => !cluster.leads(leader));
    if (i === 0) await sleep(8000); // its peers connect again, several times
    cluster.signal(leader, 'SIGCONT');
    await cluster.green();
  }
  assert.match(await warnings(cluster), /^warning: Shard 0 has had \d elections without a handover/);
  assert.doesNotMatch(cluster.metrics(), /^parley_link_(duplicates|refused)_total\{(?!.*"(late|full)")\S+ [1-9]/m);
});
