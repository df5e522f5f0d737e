// An HTTP/2 connection to a backend hangs while new connections work. Calls must move to a new connection.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { startBalancer } from '../lib/balancer.mjs';
import { sleep, tempDir, until } from '../lib/cluster.mjs';
import { attempt, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { standIn } from '../lib/storage.mjs';
import { authority } from '../lib/tls.mjs';

const dir = tempDir('hung');
const ca = authority(dir);
let sent = 0;

async function startWith(t, key, configure) {
  const server = await startServer({ settings: { ...UNLIMITED, PUSH_ALLOW: '127.0.0.0/8 ::1', PUSH_CA_FILE: ca } });
  t.after(() => server.stop());
  writeFileSync(join(server.data, 'backend.key'), key, { mode: 0o600 });
  const conf = join(server.data, 'cluster.conf');
  writeFileSync(conf, configure(readFileSync(conf, 'utf8')));
  await server.restart();
  return server;
}

function startWithHook(t, backend, ...lines) {
  const all = [`url = "${backend.url}"`, 'secret_file = backend.key', ...lines];
  return startWith(
    t,
    `whsec_${btoa('s'.repeat(32))}\n`,
    (conf) => `${conf}hook\n    app\n        ${all.join('\n        ')}\n`,
  );
}

// Each message has its own sender and chat.
async function send(server, body = 'hi') {
  const token = server.token(`user${++sent}`);
  const { status } = await server.call(token, 'send', { to: 'zoe', client_msg_id: 'm', body }, { retry: false });
  return status === 200;
}

// Keeps a connection in use, because libcurl does replace some idle ones.
function keepSending(t, server) {
  const timer = setInterval(() => send(server).catch(() => {}), 250);
  t.after(() => clearInterval(timer));
}

const renewals = (server) => server.log.match(/http_connections_renewed/g)?.length ?? 0;

// Never responds to the text "stuck", and responds to "held" when `release` is called.
async function startModerated(t, timeoutMs) {
  const held = [];
  const backend = await startBalancer(t, dir, async (request, response) => {
    const body = await text(request).catch(() => 'stuck');
    if (body.includes('held')) held.push(() => response.end('{}'));
    else if (!body.includes('stuck')) response.end('{}');
  });
  const server = await startWithHook(t, backend, 'before_default = refuse', `before_ms = ${timeoutMs}`);
  await until('moderation works', () => send(server));
  return { backend, server, held };
}

describe('a hung connection', { concurrency: true }, () => {
  it('to the moderation webhook is replaced and closed, at most once in 10 s', async (t) => {
    const { backend, server } = await startModerated(t, 2000);
    keepSending(t, server);
    for (let round = 0; round < 2; round++) {
      backend.hang();
      await until('messages are accepted again', () => send(server), 60000);
      await until('the hung connection is closed', () => backend.connections.every((c) => c.closed || !c.hangs));
    }
    const times = [...server.log.matchAll(/^(?:\w+=)?(\S+) .*http_connections_renewed/gm)].map(([, at]) => at);
    assert.ok(times.length >= 2, server.log);
    assert.ok(Date.parse(times[1]) - Date.parse(times[0]) >= 9900, times.join());
  });

  it('is not assumed if other calls on it get a response', async (t) => {
    const { backend, server } = await startModerated(t, 4000);
    const opened = backend.connections.length;
    keepSending(t, server);
    assert.equal(await send(server, 'stuck'), false);
    assert.ok(await send(server));
    assert.deepEqual([backend.connections.length, renewals(server)], [opened, 0]);
  });

  it('keeps its other calls until they end', async (t) => {
    const { backend, server, held } = await startModerated(t, 5000);
    const old = backend.connections.at(-1);
    const stuck = send(server, 'stuck');
    await sleep(2500); // the second call then starts, and would time out, equally far from the renewal
    const slow = send(server, 'held');
    await until('the second call has arrived', () => held.length > 0);
    assert.equal(renewals(server), 0);
    await server.logged(/http_connections_renewed/);
    held[0]();
    assert.deepEqual([await stuck, await slow], [false, true]);
    await until('the old connection is closed', () => old.closed);
  });

  it('is not assumed with HTTP/1.1, which has one call per connection', async (t) => {
    const backend = http.createServer(async (request, response) => {
      if (!(await text(request)).includes('stuck')) response.end('{}');
    });
    await once(backend.listen(0, '127.0.0.1'), 'listening');
    t.after(() => backend.close().closeAllConnections());
    const url = `http://127.0.0.1:${backend.address().port}`;
    const server = await startWithHook(t, { url }, 'before_default = refuse', 'before_ms = 2000');
    await until('moderation works', () => send(server));
    assert.equal(await send(server, 'stuck'), false);
    await until('moderation works again', () => send(server));
    assert.equal(renewals(server), 0);
  });

  it('to an event webhook is replaced', async (t) => {
    let calls = 0;
    const backend = await startBalancer(t, dir, (request, response) => {
      calls++;
      request.resume().on('end', () => response.end());
    });
    const server = await startWithHook(t, backend, 'events = message');
    keepSending(t, server);
    await until('the webhook is called', () => calls > 0);
    backend.hang();
    await server.logged(/http_connections_renewed/);
    const before = calls;
    await until('the webhook is called again', () => calls > before, 60000);
  });

  it('to a bucket is replaced', async (t) => {
    const bucket = await standIn();
    t.after(bucket.stop);
    const backend = await startBalancer(t, dir, (request, response) => {
      const plain = Object.entries(request.headers).filter(([name]) => !name.startsWith(':'));
      const headers = { ...Object.fromEntries(plain), host: request.authority };
      const options = { host: '127.0.0.1', port: bucket.port, path: request.url, method: request.method, headers };
      const forwarded = http.request(options, (answer) => answer.pipe(response.writeHead(answer.statusCode)));
      request.pipe(forwarded.on('error', () => {}));
    });
    const lines = [
      `s3_url = "${backend.url}/files"`,
      `s3_region = ${bucket.region}`,
      `s3_ca_file = "${ca}"`,
      's3_key_file = backend.key',
    ];
    const key = `${bucket.key.accessKeyId}\n${bucket.key.secretAccessKey}\n`;
    const server = await startWith(t, key, (conf) => conf.replace('dir = "cold"', lines.join('\n    ')));
    const offloads = async () => {
      const token = server.token(`user${++sent}`);
      for (let i = 0; i < 3; i++) await server.call(token, 'send', { to: 'zoe', client_msg_id: `m${i}`, body: 'hi' });
      return /^offloaded [1-9]/.test((await attempt(server, 'cold', 'offload', '--older-than', 0)).text);
    };
    await until('offloading works', offloads);
    backend.hang();
    await until('offloading works again', offloads, 90000);
    await server.logged(/http_connections_renewed/);
  });
});
