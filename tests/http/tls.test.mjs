// Tests TLS termination at the edge with third-party clients: openssl s_client, curl, node:tls and the npm package ws.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import WebSocket from 'ws';
import { environment, freePort, now, parley, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const dir = tempDir('tls');
const at = (name) => join(dir, name);
const openssl = (...args) => execFileSync('openssl', args, { stdio: ['ignore', 'pipe', 'ignore'], encoding: 'utf8' });
let port, server, token, ca;
let unfinished; // promise for handshakes that time out after 10 s; started early so that no test has to wait

// Creates NAME.key and NAME.pem. NAME.pem is a chain like those that public CAs issue: a certificate for localhost, and
// the certificate of the intermediate CA that signed it.
function createCertificate(name) {
  openssl(
    'req',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    at(`${name}.key`),
    '-out',
    at('request'),
  );
  writeFileSync(at('extensions'), 'subjectAltName=DNS:localhost,IP:127.0.0.1');
  openssl(
    'x509',
    '-req',
    '-in',
    at('request'),
    '-CA',
    at('intermediate.pem'),
    '-CAkey',
    at('intermediate.key'),
    '-days',
    '20',
    '-extfile',
    at('extensions'),
    '-out',
    at('leaf'),
  );
  writeFileSync(at(`${name}.pem`), readFileSync(at('leaf'), 'utf8') + readFileSync(at('intermediate.pem'), 'utf8'));
}

before(async () => {
  const key = ['-newkey', 'rsa:2048', '-nodes'];
  openssl(
    'req',
    '-x509',
    ...key,
    '-subj',
    '/CN=root',
    '-days',
    '20',
    '-keyout',
    at('root.key'),
    '-out',
    at('root.pem'),
  );
  openssl('req', ...key, '-subj', '/CN=intermediate', '-keyout', at('intermediate.key'), '-out', at('request'));
  writeFileSync(at('extensions'), 'basicConstraints=critical,CA:TRUE');
  openssl(
    'x509',
    '-req',
    '-in',
    at('request'),
    '-CA',
    at('root.pem'),
    '-CAkey',
    at('root.key'),
    '-days',
    '20',
    '-extfile',
    at('extensions'),
    '-out',
    at('intermediate.pem'),
  );
  for (const name of ['first', 'second', 'third']) createCertificate(name);
  copyFileSync(at('first.pem'), at('cert.pem'));
  copyFileSync(at('first.key'), at('key.pem'));
  ca = readFileSync(at('root.pem'));
  server = await startServer({
    args: ['--admin', 0],
    settings: {
      EDGE_TLS_CERT: at('cert.pem'),
      EDGE_TLS_KEY: at('key.pem'),
      EDGE_DRAIN_MS: 2000,
      STORE_WRITE_BUFFER_MIB: 1,
    },
  });
  port = server.port;
  token = server.token('ann');
  const hello = Buffer.from('160301020001', 'hex'); // announces a 512-byte record that is never sent
  unfinished = Promise.all([msUntilClosed(''), msUntilClosed(hello)]);
});

after(() => server.stop());

const curl = (path, ...args) =>
  execFileSync(
    'curl',
    [
      '-sS',
      '--cacert',
      at('root.pem'),
      '-H',
      `Authorization: Bearer ${token}`,
      ...args,
      `https://localhost:${port}${path}`,
    ],
    { encoding: 'utf8' },
  );

// Requests /healthz with openssl s_client. `text` has the connection details and the response.
function sClient(...args) {
  const input = 'GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n';
  const words = [
    's_client',
    '-connect',
    `localhost:${port}`,
    '-servername',
    'localhost',
    '-CAfile',
    at('root.pem'),
    '-ign_eof',
    ...args,
  ];
  const { status, stdout, stderr } = spawnSync('openssl', words, { input, encoding: 'utf8', timeout: 20000 });
  return { status, text: stdout + stderr };
}

// Resolves with the common name of the certificate that a new connection receives.
const servedName = () =>
  new Promise((done, fail) => {
    const socket = tls
      .connect({ host: 'localhost', port, ca }, () => {
        done(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      })
      .on('error', fail);
  });

// Opens an authenticated session with the ws package.
async function connect(device, as = token) {
  const socket = new WebSocket(`wss://localhost:${port}/v1/ws`, ['parley.v1.json'], { ca });
  const session = { socket, frames: [], closed: null, send: (frame) => socket.send(JSON.stringify(frame)) };
  socket.on('message', (data) =>
    session.frames.push(
      ...String(data)
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
    ),
  );
  socket.on('close', (code) => (session.closed = code));
  await new Promise((done, fail) => socket.on('open', done).on('error', fail));
  session.response = (id) =>
    until(`the response to request ${id}`, () => session.frames.find((frame) => frame.id === id));
  session.send({ type: 'hello', id: 1, device, token: as });
  assert.equal((await session.response(1)).type, 'welcome');
  return session;
}

// Connects, sends `bytes`, and resolves with the milliseconds until the edge closes the connection.
const msUntilClosed = (bytes) =>
  new Promise((done) => {
    const start = now();
    const socket = net.connect(port, '127.0.0.1', () => socket.write(bytes));
    socket
      .on('data', () => {})
      .on('error', () => {})
      .on('close', () => done(now() - start));
  });

test('the edge serves the full chain over TLS 1.2 and 1.3, and rejects older versions and weak ciphers', () => {
  for (const [version, name] of [
    ['-tls1_2', 'TLSv1.2'],
    ['-tls1_3', 'TLSv1.3'],
  ]) {
    const { status, text } = sClient(version, '-alpn', 'h2,http/1.1');
    assert.equal(status, 0, text);
    assert.match(text, /Verify return code: 0 \(ok\)/);
    assert.match(text, new RegExp(`${name}, Cipher is .*(GCM|POLY1305)`));
    assert.match(text, /ALPN protocol: http\/1\.1/);
    assert.match(text, /HTTP\/1\.1 200 OK.*\r\n\r\nok/s);
  }
  for (const args of [
    ['-tls1_1', '-cipher', 'ALL:@SECLEVEL=0'],
    ['-tls1_2', '-cipher', 'AES128-SHA'],
    ['-tls1_2', '-cipher', 'ECDHE-ECDSA-AES128-SHA'],
    ['-alpn', 'h2'],
  ]) {
    const { status, text } = sClient(...args);
    assert.notEqual(status, 0, args.join(' '));
    assert.match(text, /alert (protocol version|handshake failure|no application protocol)/, args.join(' '));
  }
});

test('HTTPS supports keep-alive, large bodies in both directions, and rejecting a body early', () => {
  const body = 'y'.repeat(99000);
  for (let i = 0; i < 8; i++) {
    const sent = curl('/v1/send', '-d', JSON.stringify({ to: 'ann', client_msg_id: `long-${i}`, body }));
    assert.equal(JSON.parse(sent).type, 'ack', sent);
  }
  const { chats } = JSON.parse(curl('/v1/chats'));
  const url = `https://localhost:${port}/v1/history?limit=50&chat=${chats[0].chat}`;
  const pages = curl(`/v1/history?limit=50&chat=${chats[0].chat}`, '-w', '%{num_connects}\n', url, url);
  assert.match(pages, /\}\s*1\n.*\}\s*0\n.*\}\s*0\n$/s); // one connection for three requests
  assert.ok(pages.length > 3 * 180000, `${pages.length}`);
  const big = spawnSync(
    'curl',
    [
      '-sS',
      '--cacert',
      at('root.pem'),
      '-w',
      '%{http_code}',
      '-H',
      'Expect:',
      '-d',
      '@-',
      `https://localhost:${port}/v1/send`,
    ],
    { input: 'x'.repeat(3e6), encoding: 'utf8' },
  );
  assert.match(big.stdout, /"too_big".*413$/s, big.stderr);
});

test('a third-party WebSocket client works over TLS, even when it reads slowly', async () => {
  const session = await connect('late');
  const { chat } = JSON.parse(curl('/v1/send', '-d', JSON.stringify({ to: 'ann', client_msg_id: 'late', body: 'x' })));
  session.socket.pause();
  for (let i = 0; i < 8; i++) session.send({ type: 'history', id: 10 + i, chat, limit: 50 });
  // Send the same request on another connection. When its response arrives, the edge has already queued the eight
  // history pages for the paused client.
  const other = await connect('other');
  other.send({ type: 'history', id: 2, chat, limit: 50 });
  assert.equal((await other.response(2)).type, 'page');
  other.socket.close();
  session.socket.resume();
  for (let i = 0; i < 8; i++) assert.equal((await session.response(10 + i)).type, 'page');
  session.send({ type: 'send', id: 30, to: 'ann', client_msg_id: 'w-1', body: 'z'.repeat(99999) });
  assert.equal((await session.response(30)).type, 'ack');
  session.socket.close(1000);
  await until('the connection is closed', () => session.closed !== null);
  assert.equal(session.closed, 1000);
});

// The edge frames short messages itself. The length of a frame's header changes at 126 bytes, and a message of more than
// 16,380 bytes does not fit in one TLS record.
test('WebSocket messages of every length class arrive intact', async () => {
  const session = await connect('phone', server.token('dee'));
  let length;
  let id = 1e9;
  session.socket.on('message', (data) => (length = String(data).includes(`"id":${id},`) ? data.length : length));
  // Each function returns the length of a response that grows with `extra`.
  const pongs = async (extra) => {
    id++;
    session.socket.send([10 ** Math.min(extra, 15), id].map((n) => JSON.stringify({ type: 'ping', id: n })).join('\n'));
    await session.response(id);
    return length;
  };
  const page = async (extra) => {
    const message = { to: 'dee', client_msg_id: `m${++id}`, body: 'x'.repeat(1 + extra) };
    const { chat } = (await server.call(server.token('cy'), 'send', message)).frame;
    session.send({ type: 'history', id, chat, limit: 1 });
    assert.equal((await session.response(id)).messages[0].body, message.body);
    return length;
  };
  const crossLimit = async (respond, limit) => {
    await respond(0); // the first page of a chat has fewer fields
    for (const wanted of [limit, limit + 1]) {
      // The edge may also combine a response with other frames, or separate the two pongs.
      await until(`${wanted} bytes`, async () => (await respond(Math.max(0, wanted - (await respond(0))))) === wanted);
    }
  };
  await crossLimit(pongs, 125);
  await crossLimit(page, 16380);
  session.socket.close();
});

test('every thread has the name of its role, and the process keeps its name', async () => {
  const tasks = `/proc/${server.child.pid}/task`;
  const nameOf = (task) => readFileSync(`${tasks}/${task}/comm`, 'utf8').trim();
  let sent = 0;
  await until('LevelDB starts its thread', async () => {
    await server.call(token, 'send', { to: 'ann', client_msg_id: `fill-${sent++}`, body: 'f'.repeat(99000) });
    return readdirSync(tasks).map(nameOf).includes('store-leveldb');
  });
  assert.equal(nameOf(server.child.pid), 'parley');
  const names = readdirSync(tasks).map(nameOf);
  // A thread without a name of its own has that of the thread that started it.
  const pool = names.includes('libuv-worker') ? 'libuv-worker' : 'edge-files'; // a newer libuv names its own threads
  const own = names.filter((name) => name !== pool);
  assert.deepEqual(own, [...new Set(own)]);
  for (const name of ['edge', 'edge-tls', pool, 'router', 'store', 'store-writer'])
    assert.ok(names.includes(name), name);
  const manual = readFileSync(new URL('../../docs/operations/monitoring.md', import.meta.url), 'utf8');
  for (const name of names) assert.ok(manual.includes(`\`${name}\``), `${name} is not documented`);
});

test('a new certificate is loaded without dropping connections', async () => {
  const session = await connect('stays');
  const reload = (event) => server.reload(`event=${event}`);
  assert.equal(await servedName(), 'first');
  copyFileSync(at('second.pem'), at('cert.pem')); // the new certificate does not match the current key
  await reload('tls_certificate_kept');
  assert.equal(await servedName(), 'first');
  copyFileSync(at('second.key'), at('key.pem'));
  await reload('tls_certificate');
  assert.equal(await servedName(), 'second');
  for (const what of ['key', 'pem']) {
    // Replace the file by renaming, as certificate managers do. The edge notices this without SIGHUP.
    copyFileSync(at(`third.${what}`), at('new'));
    renameSync(at('new'), at(what === 'key' ? 'key.pem' : 'cert.pem'));
  }
  await until('the third certificate is served', async () => (await servedName()) === 'third');
  session.send({ type: 'ping', id: 5 });
  assert.equal((await session.response(5)).type, 'pong');
  assert.equal(session.closed, null);
  session.socket.close();
});

test('local clients can use plain HTTP, but get metrics only from the admin port', async () => {
  assert.equal(await (await fetch(`http://127.0.0.1:${port}/healthz`)).text(), 'ok\n');
  const metrics = execFileSync('curl', ['-sS', `http://127.0.0.1:${port}/metrics`], { encoding: 'utf8' });
  assert.match(metrics, /^metrics are at http:/);
  const [adminUrl] = /http:\S+/.exec(metrics);
  const text = await (await fetch(adminUrl)).text();
  for (const name of [
    'handshakes_total{node="edge1",result="ok"}',
    'handshakes_total{node="edge1",result="failed"}',
    'plain_total{node="edge1"}',
    'certificate_ends_seconds{node="edge1"}',
  ]) {
    assert.match(text, new RegExp(`^parley_edge_tls_${name.replace(/[{}]/g, '\\$&')} [1-9]`, 'm'));
  }
});

test('a connection that does not complete the handshake is closed', async () => {
  const broken = await msUntilClosed(Buffer.from('16030100050100000100', 'hex'));
  assert.ok(broken < 9000, `${broken}`); // closed without waiting for the timeout
  // closed only by the 10 s timeout, EDGE_HTTP_CONN_HEAD_MS
  for (const ms of await unfinished) assert.ok(ms > 9000, `${ms}`);
});

test('an edge with an unusable certificate exits and logs the reason', async () => {
  const unusedPort = await freePort(0);
  const startupError = (cert, key) => {
    const env = environment({ EDGE_TLS_CERT: cert, EDGE_TLS_KEY: key });
    const { status, stdout, stderr } = spawnSync(parley, ['serve', '--data', at('other'), '--port', unusedPort], {
      env,
      encoding: 'utf8',
      timeout: 20000,
    });
    assert.equal(status, 1, stderr);
    return stdout + stderr;
  };
  openssl('ec', '-in', at('first.key'), '-aes128', '-passout', 'pass:secret', '-out', at('locked.key'));
  assert.match(startupError(at('none.pem'), ''), /tls_certificate_refused file=\S*none\.pem reason="No such file/);
  assert.match(startupError(at('first.key'), ''), /tls_certificate_refused file=\S*first\.key reason="no start line"/);
  assert.match(
    startupError(at('first.pem'), at('second.key')),
    /tls_certificate_refused file=\S*second\.key reason="key values mismatch"/,
  );
  assert.match(startupError(at('first.pem'), at('locked.key')), /tls_certificate_refused file=\S*locked\.key reason=/);
});

test('TLS clients receive close code 4200 when the edge shuts down', async () => {
  const session = await connect('last');
  const exit = server.kill('SIGTERM');
  await until('the connection is closed', () => session.closed !== null);
  assert.equal(session.closed, 4200);
  assert.equal((await exit).code, 0);
});
