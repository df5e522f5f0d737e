// Tests the operator commands on a cluster with home regions, all on loopback. See also long/regions.test.mjs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePort, tempDir } from '../lib/cluster.mjs';
import { Api, command } from '../lib/cold.mjs';
import { callApi } from '../lib/api.mjs';
import { startServer } from '../lib/server.mjs';

/** @type {Cluster} */
let cluster;
/** @param {string[]} regions */
const inRegions = (...regions) => ['--regions', '--hosts', regions.map((name, i) => `127.0.0.${i + 1}@${name}`).join()];
/** @param {{data: string}} site */
const homesOf = ({ data }) => /home_regions = "(.*)"/.exec(readFileSync(join(data, 'cluster.conf'), 'utf8'))?.[1];

before(async () => {
  const env = { edge: { EDGE_HOST: '127.0.0.1' } };
  cluster = await Cluster.up({ routers: 3, replicas: 3, env, init: inRegions('a', 'b', 'c') });
  await cluster.green();
});

after(() => cluster?.stop());

test('a router that is added outside the first home stands by, and the cluster stays healthy', async () => {
  const endpoint = `tcp://127.0.0.2:${(await freePort(1)) + 1000}`;
  await command(cluster, 'cluster', 'add-router', 'router4', '--endpoint', endpoint, '--zone', 'b', '--region', 'b');
  await command(cluster, 'cluster', 'reload');
  cluster.nodes.router4 = { role: 'router', child: null };
  cluster.start('router4');
  await cluster.green();
  const status = await command(cluster, 'cluster', 'status');
  assert.deepEqual(status.match(/^router\d(?=.*, standby)/gm), ['router2', 'router3', 'router4']);
  assert.match(await command(cluster, 'doctor'), /^0 problems/);
});

test('a restore takes the home regions from the config that has the nodes', async (t) => {
  const message = { to: 'bob', client_msg_id: '1', body: 'hello' };
  const { chat } = (await callApi(cluster, cluster.token('ann'), 'send', message)).frame;
  const backup = join(tempDir('backup'), 'today');
  await command(cluster, 'backup', '--to', backup);
  const [same, moved, single] = [0, 1, 2].map(() => ({ data: tempDir('restored') }));
  await command(same, 'restore', backup, '--cluster');
  await command(moved, 'init', ...inRegions('x', 'y', 'z'));
  await command(moved, 'restore', backup, '--earlier-settings');
  await command(single, 'restore', backup);
  assert.deepEqual([same, moved, single].map(homesOf), ['a b c', 'x y z', undefined]);
  const server = await startServer(single);
  t.after(() => server.stop());
  assert.equal((await new Api(server, server.token('bob')).history(chat))[0].body, 'hello');
});
