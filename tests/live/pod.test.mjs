// Tests what a container or a pod brings: variables of Services, mapped ports, memory limits, IPv6 and private CAs.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import net from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import tls from 'node:tls';
import { promisify } from 'node:util';
import { Cluster, environment, parley, tempDir, until } from '../lib/cluster.mjs';
import { noMounts } from '../lib/mounts.mjs';
import { startServer } from '../lib/server.mjs';
import { authority, certificate } from '../lib/tls.mjs';

const noIpv6 = !networkInterfaces().lo.some(({ address }) => address === '::1') && 'this host has no IPv6';
/** @type {(args: string[], env: object) => Promise<{ stdout: string, stderr: string }>} */
const command = (args, env) => promisify(execFile)(parley, args, { env });

/**
 * @param {import('node:test').TestContext} t
 * @param {import('../lib/server.mjs').ServerOptions} options
 */
async function serve(t, options) {
  const server = await startServer({ ready: ({ output }) => output.includes('cluster status'), ...options });
  t.after(() => server.stop());
  return server;
}

/**
 * Listens on ::1 until the test ends, and returns the address with the port.
 *
 * @param {import('node:test').TestContext} t
 * @param {net.Server} server
 */
async function listen(t, server) {
  await once(server.listen(0, '::1'), 'listening');
  t.after(() => void server.close());
  return `[::1]:${server.address().port}`;
}

test('Service variables are ignored, and login links use edge.public_url', async (t) => {
  const settings = {
    EDGE_PORT: 'tcp://[::1]:80',
    EDGE_PORT_80_TCP_ADDR: '::1',
    STORE_PORT: 'udp://127.0.0.1:80',
    STORE_SERVICE_HOST: '127.0.0.1',
    STORE_SERVICE_PORT_ADMIN: 80,
    EDGE_PUBLIC_URL: 'https://chat.test/app',
  };
  const server = await serve(t, { settings });
  assert.match(server.output, /ann +https:\/\/chat\.test\/app\/#code=\S/);
  assert.deepEqual(server.log.match(/PARLEY_\w+: \w+/g), ['PARLEY_EDGE_PORT: ignored']);
  const check = ['config', 'check', join(server.data, 'cluster.conf')];
  await assert.rejects(command(check, environment({ EDGE_RATE: 'tcp://127.0.0.1:80' })), /PARLEY_EDGE_RATE/);
  await assert.rejects(command(check, environment({ EDGE_PUBLIC_URL: 'chat.test' })), /is not a URL/);
});

test('a process warns if its caches exceed the memory limit', { skip: noMounts }, async (t) => {
  const limit = `mount -t tmpfs none /sys/fs/cgroup && (cd /sys/fs/cgroup && mkdir memory &&
    echo ${300 << 20} | tee memory.max >memory/memory.limit_in_bytes) && exec "$@"`;
  const server = await serve(t, { wrap: ['unshare', '--mount', 'sh', '-c', limit, '-'] });
  await server.logged(/memory_limit_low.*limit_mib=300 caches_mib=384 next="[^"]*"\n/);
  await server.restart({ STORE_BLOCK_CACHE_MIB: 16 });
  assert.doesNotMatch(server.log, /memory_limit_low/);
});

test('a node starts with own keys that its group can access, but warns', async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1 });
  t.after(() => cluster.stop());
  for (const key of ['keys/edge1.key', 'token.key']) chmodSync(join(cluster.data, key), 0o660);
  cluster.start('edge1');
  await until('the edge starts', () => cluster.log('edge1').includes('edge_started'));
  assert.match(cluster.log('edge1'), /token_key_open_to_others.*key_open_to_group/s);
});

test(':: falls back to IPv4 on a kernel without IPv6', async (t) => {
  const wrapper = join(tempDir('pod'), 'no_ipv6');
  execFileSync('gcc', ['-o', wrapper, 'tests/lib/no_ipv6.c']);
  const server = await serve(t, { wrap: [wrapper], settings: { EDGE_HOST: '::' }, args: ['--admin', '[::]:0'] });
  await server.logged(/admin_open.*url=http:\/\/127\.0\.0\.1:/);
  assert.equal((await fetch(`${server.url}/healthz`)).status, 200);
});

test('commands and webhooks reach IPv6 addresses, and trust SSL_CERT_FILE', { skip: noIpv6 }, async (t) => {
  const dir = tempDir('pod');
  const ca = authority(dir);
  const credentials = certificate(dir, '::1');
  let hookHost;
  const backend = https.createServer(credentials, (request, response) => {
    hookHost = request.headers.host;
    response.end();
  });
  const hook = await listen(t, backend);
  const settings = { EDGE_HOST: '::1', PUSH_ALLOW: '::1/128' };
  const server = await serve(t, { settings, wrap: ['env', `SSL_CERT_FILE=${ca}`] });
  assert.ok(server.output.includes(`http://[::1]:${server.port}/#code=`));
  writeFileSync(join(server.data, 'hook.key'), Buffer.alloc(32, 7).toString('base64'));
  appendFileSync(
    join(server.data, 'cluster.conf'),
    `hook\n    app\n        url = "https://${hook}/"\n        secret_file = hook.key\n        events = message\n`,
  );
  await server.restart();

  const seen = new Set();
  const proxy = tls.createServer(credentials, (client) => {
    const edge = net.connect(server.port, '::1').on('error', () => client.destroy());
    client.once('data', (head) => seen.add(`${/host: (\[.*\])/i.exec(head)?.[1]} ${client.servername}`));
    client.on('error', () => edge.destroy());
    client.pipe(edge).pipe(client);
  });
  const target = ['--data', server.data, '--url', `wss://${await listen(t, proxy)}`];
  const env = { ...process.env, SSL_CERT_FILE: ca };
  await command(['wait', ...target], env);
  await command(['load', 'direct', '--users', '2', '--rate', '20', '--duration', '300ms', ...target], env);
  assert.deepEqual([...seen], ['[::1] false']);
  await server.until('the webhook arrives', () => hookHost === hook);

  proxy.setSecureContext(certificate(dir, '::2'));
  await assert.rejects(command(['wait', '--limit', '1', ...target], env));
});

test('parley status finds an edge on ::1 without a router', { skip: noIpv6 }, async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, env: { all: { EDGE_HOST: '::1' } } });
  t.after(() => cluster.stop());
  cluster.start('edge1');
  const status = () => command(['status', '--data', cluster.data], environment({ EDGE_HOST: '::1' }));
  await until('the edge is up', () => status().catch(({ stdout }) => /edge1 +edge +up/.test(stdout)));
});
