// Upgrades a cluster whose edge pool shrinks during the upgrade.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, environment, parley, until } from '../../lib/cluster.mjs';
import { version } from '../../lib/versions.mjs';

const { binary, skip } = version('previous');

test('finalize ignores a member that left before its upgrade; roll waits for one that it drained', {
  skip,
}, async (t) => {
  const pool = { CLUSTER_EDGE_POOL: 'edge' };
  const cluster = await Cluster.up({ routers: 1, binary, env: { all: pool } });
  t.after(() => cluster.stop());
  const command = (...words) =>
    spawnSync(parley, ['cluster', ...words, '--data', cluster.data], { encoding: 'utf8', env: environment(pool) });
  for (const name of ['store1', 'router1', 'edge1']) {
    await cluster.term(name);
    cluster.binaries[name] = parley;
    cluster.start(name);
  }
  await until('all nodes are up', () => /^green.*edge1.*edge2/s.test(command('status').stdout));
  assert.match(command('finalize').stderr, /edge2 runs/);
  await cluster.term('edge2');
  await until('the old member is absent, not vanished', () => /^green.*1 absent/s.test(command('status').stdout));
  const { stdout, stderr } = command('finalize');
  assert.match(stdout, /^finalized/m, stderr);

  // Nothing restarts the member, as if it crashed at every start.
  cluster.binaries.edge2 = parley;
  cluster.start('edge2');
  await until('edge2 is up', () => /^green.*edge2/s.test(command('status').stdout));
  const restarts = ['router1', 'store1'].map((name) => cluster.gone(name, 120000).then(() => cluster.start(name)));
  const gone = cluster.gone('edge1', 120000);
  const roll = promisify(execFile)(parley, ['cluster', 'roll', '--wait', '10', '--data', cluster.data], {
    env: environment(pool),
  });
  await assert.rejects(roll, /edge1 has not returned/);
  await Promise.all([gone, ...restarts]);
});
