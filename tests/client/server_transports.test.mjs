// A Backend behaves the same with `fetch` and with the transport of @parley/client/server/http.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { httpTransport } from '../../web/client/server/http.js';
import { Backend } from '../../web/client/server/index.js';
import { tempDir, until } from '../lib/cluster.mjs';
import { authority, certificate } from '../lib/tls.mjs';

const SDK = new URL('../../web/client/server/', import.meta.url).href;
const PONG = JSON.stringify({ type: 'pong', key_tenant: 'shop' });
const pong = (response) => response.end(PONG);
const hang = () => {};

const folder = tempDir('transports');
after(() => rmSync(folder, { recursive: true, force: true }));
const ca = authority(folder);
const identity = certificate(folder, 'localhost');

// Starts a mock server. Each of `steps` handles one request, and the last one also handles all further requests.
async function mock(t, steps, server = http.createServer()) {
  const requests = [];
  const sockets = new Set();
  server.keepAliveTimeout = 0; // only the client closes an idle connection
  server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))));
  server.on('request', async (request, response) => {
    const { url, headers, socket } = request;
    const body = JSON.parse(Buffer.concat(await request.toArray()));
    steps[Math.min(requests.push({ url, headers, socket, body, response }), steps.length) - 1](response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const { port } = server.address();
  return { server, requests, sockets, port, url: `http://127.0.0.1:${port}` };
}

async function runProgram(program, env = {}) {
  const args = ['--input-type=module', '-e', program];
  return (await promisify(execFile)(process.execPath, args, { env, timeout: 60000 })).stdout.trim();
}

for (const name of ['fetch', 'httpTransport']) {
  const connect = ({ url }, options) =>
    new Backend({
      url,
      key: 'key',
      retryForMs: 0,
      transport: name === 'fetch' ? undefined : httpTransport(),
      ...options,
    });

  // Pings from a new process. Returns the response's type or the error's message, and the handles that then remain.
  const pingFromProcess = async (url, env) => {
    const program = `
      import { httpTransport } from '${SDK}http.js';
      import { Backend } from '${SDK}index.js';
      const transport = ${name === 'fetch' ? undefined : 'httpTransport()'};
      const backend = new Backend({ url: '${url}', key: 'key', retryForMs: 0, transport });
      const result = await backend.call('ping').then(({ type }) => type, ({ message }) => message);
      setImmediate(() => console.log(JSON.stringify({ result, handles: process.getActiveResourcesInfo() })));`;
    return JSON.parse(await runProgram(program, env));
  };

  test(`${name}: a request has its path, key and text, and a response may be split inside a character`, async (t) => {
    const bytes = Buffer.from('\ufeff{"type":"ack","chat":"é"}');
    const peer = await mock(t, [
      (response) => response.write(bytes.subarray(0, -3), () => response.end(bytes.subarray(-3))),
    ]);
    const ack = await connect({ url: `${peer.url}/chat` }).call('send', { to: 'ann', body: 'Grüße 👋' });
    assert.deepEqual(ack, { type: 'ack', chat: 'é' });
    const [{ url, headers, body }] = peer.requests;
    assert.deepEqual([url, body.body], ['/chat/v1/send', 'Grüße 👋']);
    assert.deepEqual([headers.authorization, headers['content-type']], ['Bearer key', 'application/json']);
    assert.equal(Number(headers['content-length']), Buffer.byteLength(JSON.stringify(body)));
    assert.equal(headers['user-agent'], 'node');
  });

  test(`${name}: errors of parley and of a proxy are reported, and a redirect is not followed`, async (t) => {
    const peer = await mock(t, [
      (response) => response.writeHead(403).end('{"type":"error","name":"denied","message":"no"}'),
      (response) => response.writeHead(503, { 'Retry-After': 7, 'Content-Encoding': 'gzip' }).end(),
      (response) => response.writeHead(307, { Location: '/elsewhere' }).end(PONG),
    ]);
    const backend = connect(peer);
    await assert.rejects(backend.call('ping'), { name: 'denied' });
    await assert.rejects(backend.call('ping'), { name: 'unavailable', afterMs: 7000 });
    const message = `${peer.url}/v1/ping: the server responded with HTTP 307 and no parley frame`;
    await assert.rejects(backend.call('ping'), { name: 'unavailable', message });
    assert.equal(peer.requests.length, 3);
  });

  test(`${name}: a reset, a truncated response and a proxy's error are retried with the same key`, async (t) => {
    const peer = await mock(t, [
      (response) => response.socket.resetAndDestroy(),
      (response) => response.writeHead(200, { 'Content-Length': 99 }).write(PONG, () => response.destroy()),
      (response) => response.writeHead(502).end('Bad Gateway'),
      pong,
    ]);
    await connect(peer, { retryForMs: 30000, timeoutMs: 600000 }).call('send', { to: 'ann', body: 'hi' });
    assert.equal(peer.requests.length, 4);
    assert.equal(new Set(peer.requests.map(({ body }) => body.client_msg_id)).size, 1);
  });

  for (const [part, stall] of Object.entries({ headers: hang, body: (response) => response.write('{') })) {
    test(`${name}: a timeout and an abort end the wait for the ${part}`, async (t) => {
      const slow = await mock(t, [stall]);
      await assert.rejects(connect(slow, { timeoutMs: 100 }).call('ping'), {
        name: 'offline',
        message: /within 100 ms/,
      });

      const peer = await mock(t, [stall]);
      const controller = new AbortController();
      const call = connect(peer, { timeoutMs: 600000 }).call('ping', {}, { signal: controller.signal });
      await until('the request arrives', () => peer.requests.length);
      controller.abort(new Error('enough'));
      await assert.rejects(call, /^Error: enough/);
      await until('the connection is closed', () => peer.requests[0].socket.destroyed);
    });
  }

  test(`${name}: a compressed response is decoded, and a damaged one is a network error`, async (t) => {
    const bodies = [
      ['gzip', gzipSync(PONG)],
      ['deflate', deflateSync(PONG)],
      ['br', brotliCompressSync(PONG)],
      ['gzip', PONG],
    ];
    const respond =
      ([encoding, bytes]) =>
      (response) =>
        response.writeHead(200, { 'Content-Encoding': encoding }).end(bytes);
    const peer = await mock(t, bodies.map(respond));
    const backend = connect(peer);
    for (let i = 0; i < 3; i++) assert.equal((await backend.call('ping')).type, 'pong');
    await assert.rejects(backend.call('ping'), { name: 'offline' });
    assert.match(peer.requests[0].headers['accept-encoding'], /gzip/);
  });

  test(`${name}: a connection is reused until the server closes it`, async (t) => {
    const peer = await mock(t, [pong]);
    const backend = connect(peer);
    await until('a connection is reused', async () => {
      await backend.call('ping');
      return new Set(peer.requests.map(({ socket }) => socket)).size < peer.requests.length;
    });
    for (const socket of peer.sockets) socket.end();
    await until('the client has closed its side', () => peer.sockets.size === 0);
    assert.equal((await backend.call('ping')).type, 'pong');
  });

  test(`${name}: the certificate is verified, and an idle connection does not keep the process alive`, async (t) => {
    const { port, requests } = await mock(t, [pong], https.createServer(identity));
    const trust = { NODE_EXTRA_CA_CERTS: ca };
    assert.match((await pingFromProcess(`https://localhost:${port}`)).result, /unable to verify/);
    assert.match((await pingFromProcess(`https://127.0.0.1:${port}`, trust)).result, /does not match/);
    assert.equal(requests.length, 0);
    const { result, handles } = await pingFromProcess(`https://localhost:${port}`, trust);
    assert.equal(result, 'pong');
    assert.doesNotMatch(handles.join(), /TCP|Timeout/);
  });

  test(`${name}: the environment's proxy is used only with NODE_USE_ENV_PROXY`, async (t) => {
    const peer = await mock(t, [pong], https.createServer(identity));
    const proxy = await mock(t, [hang]);
    let tunnels = 0;
    proxy.server.on('connect', (_, client) => {
      tunnels++;
      const upstream = net.connect(peer.port, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
      client.on('error', hang).pipe(upstream).on('error', hang).pipe(client);
    });
    for (const use of [0, 1]) {
      const env = { NODE_EXTRA_CA_CERTS: ca, HTTPS_PROXY: proxy.url, ...(use && { NODE_USE_ENV_PROXY: '1' }) };
      assert.equal((await pingFromProcess(`https://localhost:${peer.port}`, env)).result, 'pong');
      assert.equal(tunnels, use);
    }
  });
}

test('httpTransport opens at most 100 connections, and a call that waits for one can end unsent', async (t) => {
  const peer = await mock(t, [...Array(100).fill(hang), pong]);
  const options = { url: peer.url, key: 'key', retryForMs: 0, transport: httpTransport() };
  const backend = new Backend({ ...options, timeoutMs: 600000 });
  const calls = Array.from({ length: 120 }, () => backend.call('ping'));
  await until('100 requests arrive', () => peer.requests.length >= 100);
  await assert.rejects(new Backend({ ...options, timeoutMs: 50 }).call('about'), { name: 'offline' });
  assert.equal(peer.sockets.size, 100);
  const [slowest, ...others] = peer.requests;
  for (const { response } of others) pong(response);
  await until('the client closes only its idle connections', () => peer.sockets.size === 1);
  pong(slowest.response);
  await Promise.all(calls);
  assert.equal(peer.requests.length, 120);
});

test('a backend uses the current global fetch, unless it or its parent has a transport', async (t) => {
  const { url } = await mock(t, [pong]);
  const backend = new Backend({ url, key: 'key' });
  const hook = t.mock.method(globalThis, 'fetch');
  await new Backend({ url, key: 'key', transport: httpTransport() }).tenant('shop').call('ping');
  assert.equal(hook.mock.callCount(), 0);
  await backend.call('ping');
  assert.equal(hook.mock.callCount(), 1);
  assert.throws(() => new Backend({ url, key: 'key', transport: 'http' }), /^TypeError: transport: /);
});

test('the main entry loads in a runtime without node:http', async () => {
  const program = `
    import { registerHooks } from 'node:module';
    registerHooks({
      resolve(name, context, next) {
        if (/^(node:)?(https?|net|tls|zlib)$/.test(name)) throw new Error('missing');
        return next(name, context);
      },
    });
    for (const file of ['index.js', 'http.js'])
      console.log(await import('${SDK}' + file).then(() => 'loaded', ({ message }) => message));`;
  assert.equal(await runProgram(program), 'loaded\nmissing');
});
