// Host names under a failing name server, and node names that two processes use.
import { execFileSync, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, environment, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { Api } from '../lib/cold.mjs';

// The file runs again in namespaces of its own, where it can be the name server.
const UNSHARE = ['--map-root-user', '--net', '--mount'];
const inside = Boolean(process.env.IN_NAMESPACES);
const skip = !inside && spawnSync('unshare', [...UNSHARE, 'true']).status !== 0 && 'needs user namespaces';
if (!inside && !skip) {
  const env = { ...process.env, IN_NAMESPACES: '1', PATH: `${process.env.PATH}:/usr/sbin` };
  const words = [...UNSHARE, process.execPath, ...process.execArgv, process.argv[1]];
  process.exit(spawnSync('unshare', words, { env, stdio: 'inherit' }).status ?? 1);
}

const dns = { silent: false, hosts: {} }; // hosts: first label -> last byte of an address in 127.0.0.0/24
if (inside) {
  const resolvConf = join(tempDir('dns'), 'resolv.conf');
  writeFileSync(resolvConf, 'nameserver 127.0.0.1\noptions timeout:30 attempts:5\n'); // outlasts every wait here
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  execFileSync('mount', ['--bind', resolvConf, '/etc/resolv.conf']);
  const socket = createSocket('udp4', (query, { port, address }) => {
    const response = Buffer.from(query.subarray(0, query.indexOf(0, 12) + 5));
    const byte = dns.hosts[query.toString('latin1', 13, 13 + query[12])];
    const hasRecord = byte && response.readUInt16BE(response.length - 4) === 1;
    response.writeUInt16BE(byte ? 0x8180 : 0x8183, 2);
    response.writeUInt16BE(hasRecord ? 1 : 0, 6);
    const record = hasRecord ? `c00c000100010000000000047f00000${byte}` : '';
    if (!dns.silent) socket.send([response, Buffer.from(record, 'hex')], port, address);
  });
  socket.bind(53, '127.0.0.1').unref();
}

let ids = 0;
const send = (cluster) =>
  new Api(cluster, cluster.token('ann')).call('send', { to: 'bob', body: 'hello', client_msg_id: `m${++ids}` });
const logOf = (cluster, name) => readFileSync(cluster.logFile(name), 'utf8');
const logged = (cluster, name, text) =>
  until(
    `${name} logs ${text}`,
    () => logOf(cluster, name).includes(text),
    undefined,
    () => cluster.tails(),
  );

test('nodes wait for their names, follow a new address, and outlast a silent name server', { skip }, async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 2 });
  t.after(() => cluster.stop());
  const conf = join(cluster.data, 'cluster.conf');
  writeFileSync(
    conf,
    readFileSync(conf, 'utf8').replace(/^ {4}(\w+)(\n.*\n.*tcp:\/\/)127\.0\.0\.1/gm, '    $1$2$1.test'),
  );
  writeFileSync(join(cluster.data, 'hook.key'), 'a'.repeat(64), { mode: 0o600 });
  const hook = ['url = "https://hook.test/"', 'secret_file = hook.key', 'before_default = allow', 'before_ms = 200'];
  appendFileSync(conf, `hook\n    judge\n        ${hook.join('\n        ')}\n`);
  for (const name of cluster.names()) cluster.start(name);
  await logged(cluster, 'store1', 'waiting_for_own_name');
  dns.hosts = { store1: 2, router1: 3, router2: 4 };
  await cluster.wait();
  await cluster.green(); // router1 must have its names before the name server goes silent

  await cluster.kill('store1');
  dns.hosts.store1 = 5;
  cluster.start('store1');
  await send(cluster);

  dns.silent = true;
  await Promise.all([cluster.kill('router2'), cluster.kill('store1')]);
  cluster.start('store1', { env: { CLUSTER_LISTEN_HOST: '::' } });
  // The webhook's name has never resolved, so its circuit breaker may be open and skip the lookup for some messages.
  await until(
    'the lookup of the moderation webhook times out',
    async () => {
      const from = logOf(cluster, 'edge1').length;
      await send(cluster);
      return logOf(cluster, 'edge1').includes('timed out', from);
    },
    undefined,
    () => cluster.tails(),
  );
  await send(cluster);
});

test('of two processes with one name, both sides log it, and the one that remains serves', { skip }, async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 3, push: 1 });
  await cluster.green();
  t.after(() => cluster.stop());
  const files = ['--conf', join(cluster.data, 'cluster.conf'), '--keys', join(cluster.data, 'keys')];
  const env = environment({ CLUSTER_LISTEN_HOST: '127.0.0.2', EDGE_HOST: '127.0.0.2' });
  await Promise.all(
    ['edge1', 'router1', 'push1', 'store2'].map(async (name) => {
      const words = [cluster.nodes[name].role, '--node', name, ...files, '--data', tempDir('second')];
      const second = run(parley, words, { env, stdio: ['ignore', 'ignore', 'pipe'] });
      let log = '';
      second.stderr.on('data', (text) => (log += text));
      // The second process may exit before it has reached every peer.
      const noticed = (peer) => peer !== name && logOf(cluster, peer).includes(`duplicate_node name=${name}`);
      await until(`a peer notices the second ${name}`, () => cluster.names().some(noticed));
      if (name === 'edge1') await logged(cluster, name, 'duplicate_node rejected_by');
      else await until(`the second ${name} exits`, () => second.exitCode === 1 && log.includes('duplicate_node'));
      second.kill('SIGKILL');
      await second.ended;
    }),
  );
  await cluster.metric(/^parley_link_duplicates_total\S+ [1-9]/m);
  await send(cluster);
});
