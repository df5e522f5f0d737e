// Tests what an orchestrator needs: derived keys, node names from host names, /health/rollout and the edge pool.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { Cluster, environment, freePort, get, parley, run, tempDir, until } from '../lib/cluster.mjs';

let cluster;
const admin = {};
let ownPort; // of edge3

before(async () => {
  cluster = await Cluster.make({ edges: 3, routers: 1, replicas: 3 });
  const file = join(cluster.data, 'cluster.conf');
  let text = readFileSync(file, 'utf8').replace(/^cluster\n/m, '$&    edge_pool = edge\n');
  for (const name of cluster.names('store')) {
    admin[name] = await freePort(0);
    text = text.replace(`    ${name}\n`, `$&        admin = ${admin[name]}\n`);
  }
  // edge1 and edge2 share the client port.
  ownPort = await freePort(0);
  cluster.env.edge3 = { EDGE_PORT: ownPort };
  writeFileSync(file, text.replace('    edge3\n', `$&        url = "http://127.0.0.1:${ownPort}"\n`));
  for (const name of [...cluster.names('store'), 'router1', 'edge2']) cluster.start(name);
  await cluster.wait();
});
after(() => cluster?.stop());

const command = (words, data = cluster.data, settings = {}) =>
  spawnSync(parley, [...words.split(' '), '--data', data], { encoding: 'utf8', env: environment(settings) });

// Repeats a command until it has the status and the output.
function expect(words, status, output) {
  let last;
  const matches = () => {
    last = command(words);
    return last.status === status && output.test(last.stdout);
  };
  return until(`${words}: ${output}`, matches, undefined, () => last.stdout + last.stderr);
}

test('every pod derives the same config, and only its own secret key', () => {
  const dir = tempDir('seed');
  writeFileSync(join(dir, 'seed'), `${'s'.repeat(32)}\n`);
  writeFileSync(join(dir, 'short'), 's'.repeat(31));
  const init = (node, seed, settings) =>
    command(`init --from ${cluster.data}/cluster.conf --seed ${dir}/${seed} --node ${node}`, join(dir, node), settings);
  const read = (path) => readFileSync(join(dir, path), 'utf8');
  for (const node of ['edge1', 'store1', 'store1']) assert.equal(init(node, 'seed').stderr, '');
  assert.equal(read('edge1/cluster.conf'), read('store1/cluster.conf'));
  assert.deepEqual(readdirSync(join(dir, 'edge1/keys')), ['edge1.key']);
  assert.equal(read('edge1/keys/edge1.key'), 'X]CD!78B-@iZih]:H:.F!)DvTa9}T$PHC$wPQv@C\n'); // must be the same in every release
  assert.match(init('edge1', 'seed', { CLUSTER_HASH_KEY: '1'.repeat(32) }).stderr, /another cluster.hash_key/);
  assert.match(init('edge1', 'short').stderr, /at least 32/);
  assert.match(init('edge9', 'seed').stderr, /does not define a node/);
  assert.equal(command(`init --seed ${dir}/seed`, dir).status, 2);
});

const ownName = /(?:^|-)([a-z0-9]{1,32})$/.exec(hostname().split('.')[0])?.[1];
test('without --node, the host name selects the node', { skip: !ownName && 'no node can have this host name' }, () => {
  const dir = tempDir('host');
  const startWith = (name) => {
    writeFileSync(join(dir, 'cluster.conf'), `node\n    ${name}\n        role = edge\n`);
    return command('router', dir, { CLUSTER_HASH_KEY: '1'.repeat(32) });
  };
  assert.match(startWith(ownName).stderr, new RegExp(`node ${ownName} does not have the role router`));
  const { status, stderr } = startWith(ownName.slice(1) || 'other');
  assert.match(stderr, /--node is required/);
  assert.equal(status, 2);
});

test('/health/rollout fails while the shard cannot spare a store, and /health/ready does not', async () => {
  const health = (name, route) => get(admin[name], `/health/${route}`).catch(() => ({}));
  const passes = (name, route) => until(`${name} ${route}`, async () => (await health(name, route)).status === 200);
  const isNeeded = (name) =>
    until(`${name} is needed`, async () => /needed for the majority/.test((await health(name, 'rollout')).body));
  await passes('store1', 'rollout');
  await cluster.kill('store3');
  await isNeeded('store1');
  assert.equal((await health('store1', 'rollout')).status, 503);
  await passes('store1', 'ready');

  // As soon as a store with a new disk passes, the shard survives the loss of another one.
  rmSync(join(cluster.data, 'store3'), { recursive: true });
  cluster.start('store3');
  await passes('store3', 'rollout');
  await cluster.kill('store2');
  await cluster.wait();
  cluster.start('store2');
  await passes('store2', 'rollout');
});

test('absent members of the pool are no problem', async () => {
  await expect('cluster status', 0, /^edge pool: 2 absent$/m);
  await expect('status', 0, /^edge2 +edge +up/m);
  await expect('doctor', 0, /^0 problems/);
  await expect('probe --once --timeout 1', 0, /^pool shard 0: delivered.*\n$/);
});

// The console polls once for each request. A busy machine can only delay a poll, so one fast poll is proof enough.
test('a poll waits neither for absent edges nor for a store that is down', async (t) => {
  const FORMER_WAIT_MS = 400;
  await cluster.kill('store3');
  const server = run(parley, ['console', '--data', cluster.data], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(async () => {
    server.kill('SIGTERM');
    await server.ended;
    cluster.start('store3');
    await expect('cluster status', 0, /^green/);
  });
  const [line] = await once(createInterface(server.stdout), 'line');
  const { origin, hash } = new URL(/http\S+/.exec(line)[0]);
  await until('a poll is fast and complete', async () => {
    const start = performance.now();
    const response = await fetch(`${origin}/cluster`, { headers: { 'X-Console-Key': hash.slice(1) } });
    const { nodes } = await response.json();
    const up = nodes.filter((node) => node.up).map((node) => node.name);
    return performance.now() - start < FORMER_WAIT_MS && up.sort().join() === 'edge2,router1,store1,store2';
  });
});

test('connect and the probe use a member only while it runs', async () => {
  const isRecommended = async () => (await get(cluster.port, '/v1/connect')).body.includes(`:${ownPort}`);
  assert.ok(!(await isRecommended()));
  cluster.start('edge3');
  await until('edge3 is recommended', isRecommended);
  await expect('probe --once', 0, /^edge3 shard 0: delivered/m);
  await cluster.term('edge3');
  await until('edge3 is not recommended', async () => !(await isRecommended()));
});

test('a member that has drained is no problem', async () => {
  await expect('cluster status', 0, /^edge pool: 2 absent$/m);
});

test('a frozen member is a problem until it returns, even if the only router restarts', async () => {
  cluster.start('edge3');
  await expect('cluster status', 0, /^edge3 +edge +- +up/m);
  cluster.signal('edge3', 'SIGSTOP');
  try {
    await expect('cluster status', 1, /^! edge3 vanished without draining.*^edge pool: 1 absent$/ms);
    await expect('doctor', 1, /edge3 vanished without draining/);
    await expect('status', 1, /^edge3 +edge +down/m);
    await cluster.kill('router1');
    cluster.start('router1');
    await expect('cluster status', 1, /^red: 1 problem\n! edge3 vanished/);
  } finally {
    cluster.signal('edge3', 'SIGCONT');
  }
  await expect('cluster status', 0, /^edge3 +edge +- +up/m);
});

test('roll restarts the running members, although another one has vanished', async () => {
  await cluster.kill('edge3');
  await expect('cluster status', 1, /^red: 1 problem\n! edge3 vanished/);
  const running = cluster.names().filter((name) => cluster.nodes[name].child);
  const restarts = running.map((name) => cluster.gone(name, 120000).then(() => cluster.start(name)));
  const roll = run(parley, ['cluster', 'roll', '--data', cluster.data], { stdio: ['ignore', 'ignore', 'inherit'] });
  assert.equal((await roll.ended).code, 0);
  await Promise.all(restarts);
});

test('having no edge is a problem', async () => {
  await cluster.term('edge2');
  await expect('cluster status', 1, /^! no edge is up$/m);
  await expect('status', 1, /^edge2 +edge +down/m);
  await expect('probe --once --timeout 1', 1, /^pool shard 0: connect failed/m);
  await cluster.metric(/^parley_router_edges\S+ 0$/m);
});
