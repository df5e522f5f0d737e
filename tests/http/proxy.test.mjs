// Tests how the edge gets the client address from a trusted proxy. HAProxy runs in front of the edge, once with
// X-Forwarded-For and once with the PROXY protocol and TLS at the edge. All clients are local, so HAProxy is configured
// to fake their source addresses.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { freePort, run, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { request } from '../lib/poller.mjs';

const dir = tempDir('proxy');
const page = readFileSync('docs/operations/tls-and-proxies.md', 'utf8');
const SOCKETS = 3; // connection limit per address
const servers = [];
const children = [];
const ports = {};

async function startEdge(name, settings) {
  const server = await startServer({ settings: { EDGE_MAX_SOCKETS_PER_ADDRESS: SOCKETS, ...settings } });
  servers.push(server);
  ports[name] = server.port;
}

async function startHaproxy(name, config) {
  writeFileSync(join(dir, `${name}.cfg`), config);
  children.push(run('/usr/sbin/haproxy', ['-f', join(dir, `${name}.cfg`)], { stdio: 'ignore' }));
}

before(async () => {
  const key = [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    '/CN=localhost',
    '-addext',
    'subjectAltName=DNS:localhost',
    '-days',
    '2',
  ];
  execFileSync('openssl', [...key, '-keyout', join(dir, 'key.pem'), '-out', join(dir, 'cert.pem')], {
    stdio: 'ignore',
  });
  await startEdge('headers', { EDGE_TRUSTED_PROXIES: '127.0.0.2' });
  await startEdge('announced', {
    EDGE_TRUSTED_PROXIES: '127.0.0.2',
    EDGE_PROXY_PROTOCOL: 'on',
    EDGE_TLS_CERT: join(dir, 'cert.pem'),
    EDGE_TLS_KEY: join(dir, 'key.pem'),
  });
  ports.proxy = await freePort(0);
  await startHaproxy(
    'headers',
    `defaults
    mode http
    timeout connect 5s
    timeout client 120s
    timeout server 120s
frontend clients
    bind 127.0.0.1:${ports.proxy}
    http-request set-src hdr(x-from)
    default_backend edges
backend edges
    option forwardfor
    server edge1 127.0.0.1:${ports.headers} source 127.0.0.2
`,
  );
  // Use the HAProxy config from the docs, changed to listen on two ports. Each port fakes a different client address.
  let config = page.split('```haproxy-tcp\n')[1].split('```')[0];
  [ports.one, ports.other] = [await freePort(0), await freePort(0)];
  const change = (from, to) => {
    assert.ok(config.includes(from), `docs/operations/tls-and-proxies.md does not contain ${from}`);
    config = config.replace(from, to);
  };
  change(
    'bind :443',
    `bind 127.0.0.1:${ports.one}\n    bind 127.0.0.1:${ports.other}\n    tcp-request connection set-src str(203.0.113.7) if { dst_port ${ports.one} }\n    tcp-request connection set-src str(2001:db8::7) if { dst_port ${ports.other} }`,
  );
  change(
    'server edge1 10.0.0.1:8080 check',
    `server edge1 127.0.0.1:${ports.announced} source 127.0.0.2 check inter 100`,
  );
  change('    server edge2 10.0.0.2:8080 check check-send-proxy send-proxy-v2\n', '');
  await startHaproxy('announced', config);
});

after(async () => {
  for (const child of children) child.kill('SIGTERM');
  await Promise.all(children.map((child) => child.ended));
  await Promise.all(servers.map((server) => server.stop()));
});

// Resolves with an open WebSocket, or with the HTTP status or error code if the handshake fails.
const open = (url, options) =>
  new Promise((done) => {
    const socket = new WebSocket(`${url}/v1/ws`, ['parley.v1.json'], options);
    socket.on('open', () => done(socket));
    socket.on('unexpected-response', (handshake, response) => {
      handshake.destroy();
      done(response.statusCode);
    });
    socket.on('error', (error) => done(error.code ?? error.message));
  });

async function openUpToLimit(connect) {
  const sockets = [];
  for (let i = 0; i < SOCKETS; i++) sockets.push(await connect());
  for (const socket of sockets) assert.ok(socket instanceof WebSocket, `${socket}`);
  return sockets;
}

test('X-Forwarded-For from a trusted proxy sets the client address', async () => {
  const from = (address) => () => open(`ws://127.0.0.1:${ports.proxy}`, { headers: { 'X-From': address } });
  await until(
    'the proxy is ready',
    async () => (await request(ports.proxy, '/healthz').catch(() => ({}))).status === 200,
  );
  const sockets = await openUpToLimit(from('203.0.113.7'));
  assert.equal(await from('203.0.113.7')(), 429);
  const refused = await request(ports.proxy, '/v1/chats', { headers: { 'X-From': '203.0.113.7' } });
  assert.deepEqual([refused.status, JSON.parse(refused.text).name], [429, 'rate_limited']);
  const spoofed = await request(ports.proxy, '/v1/chats', {
    headers: { 'X-From': '203.0.113.7', 'X-Forwarded-For': '198.51.100.1' },
  });
  assert.equal(spoofed.status, 429); // the client's own X-Forwarded-For is ignored
  const others = await openUpToLimit(from('2001:db8::1')); // a /64 counts as one address
  assert.equal(await from('2001:db8::2')(), 429);
  assert.ok((await from('2001:db8:0:1::1')()) instanceof WebSocket);
  sockets[0].terminate();
  await until('the address is below its limit again', async () => (await from('203.0.113.7')()) instanceof WebSocket);
  for (const socket of [...sockets, ...others]) socket.terminate();
});

test('X-Forwarded-For from an untrusted address is ignored', async () => {
  const sockets = [];
  for (let i = 0; i < SOCKETS + 2; i++)
    sockets.push(await open(`ws://127.0.0.1:${ports.headers}`, { headers: { 'X-Forwarded-For': '198.51.100.7' } }));
  for (const socket of sockets) assert.ok(socket instanceof WebSocket, `${socket}`);
  for (const socket of sockets) socket.terminate();
});

test('the PROXY protocol sets the client address of a TLS connection', async () => {
  const ca = readFileSync(join(dir, 'cert.pem'));
  const by = (name) => () => open(`wss://localhost:${ports[name]}`, { ca, family: 4 });
  await until('the proxy forwards connections', async () => {
    const socket = await by('one')();
    socket.terminate?.();
    return socket instanceof WebSocket;
  });
  let sockets;
  await until('earlier connections are closed', async () => {
    sockets = await Promise.all(Array.from({ length: SOCKETS }, by('one')));
    if (sockets.every((socket) => socket instanceof WebSocket)) return true;
    for (const socket of sockets) socket.terminate?.();
    return false;
  });
  assert.equal(await by('one')(), 429);
  for (const socket of await openUpToLimit(by('other'))) socket.terminate();
  for (const socket of sockets) socket.terminate();
});

test('the PROXY header is required from a trusted proxy and rejected from other addresses', async () => {
  const exchange = (localAddress, bytes) =>
    new Promise((done) => {
      let got = '';
      const socket = net.connect({ port: ports.announced, host: '127.0.0.1', localAddress }, () => socket.write(bytes));
      socket
        .on('data', (data) => (got += data))
        .on('error', () => {})
        .on('close', () => done(got));
    });
  const health = 'GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
  assert.equal(await exchange('127.0.0.2', health), '');
  assert.equal(await exchange('127.0.0.2', `PROXY TCP4 nobody 10.0.0.1 1 2\r\n${health}`), '');
  assert.match(
    await exchange('127.0.0.2', `PROXY TCP4 203.0.113.9 10.0.0.1 1 2\r\n${health}`),
    /^HTTP\/1.1 400 .*use https/s,
  ); // without TLS, a request from a remote address is rejected
  assert.match(await exchange('127.0.0.2', `PROXY UNKNOWN\r\n${health}`), /^HTTP\/1.1 200 /);
  assert.match(await exchange('127.0.0.1', health), /^HTTP\/1.1 200 /);
  assert.match(await exchange('127.0.0.1', `PROXY TCP4 203.0.113.9 10.0.0.1 1 2\r\n${health}`), /^HTTP\/1.1 400 /);
});
