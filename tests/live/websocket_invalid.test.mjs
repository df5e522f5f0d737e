// Sends invalid HTTP requests, handshakes and WebSocket frames to the edge's public port.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { OP, Raw, acceptOf, frame, handshake } from '../lib/ws.mjs';

const FRAME_MAX = 1280 * 1024;
const cluster = await Cluster.up({ edges: 1, routers: 1 });
const token = cluster.token('bad');
const port = cluster.port;
const hostname = '127.0.0.1';
const host = `${hostname}:${port}`;
let logins = 0;

after(async () => {
  await cluster.stop({ quiet: true });
});

async function exchange(request) {
  const raw = new Raw(hostname, port);
  raw.send(request);
  const response = await raw.head();
  if (response && response.status !== 101) {
    await raw.end();
    response.body = raw.input.toString();
  }
  raw.destroy();
  return response;
}

async function open(headers = {}) {
  const raw = new Raw(hostname, port);
  raw.send(handshake(host, headers));
  const response = await raw.head();
  assert.equal(response?.status, 101);
  return raw;
}

// Each login is that of a new user, because one user's logins would reach their rate limit on a fast machine.
function hello() {
  logins++;
  return JSON.stringify({ type: 'hello', id: 1, token: cluster.token(`bad${logins}`), device: 'd' });
}

async function loggedIn() {
  const raw = await open();
  raw.send(frame(OP.text, hello()));
  assert.equal((await raw.event('welcome')).id, 1);
  return raw;
}

async function closesWith(bytes, codes, raw) {
  const r = raw ?? (await open());
  r.send(bytes);
  const { code } = await r.closing();
  assert.ok([].concat(codes).includes(code), `closed with ${code}, expected ${codes}`);
  r.destroy();
}

// These two connections time out after 10 s. They are opened here and checked by the last tests.
const half = new Raw(hostname, port);
half.send('GET / HTTP/1.1\r\nHost: a');
const halfEnds = half.end();
const silent = await open();
const silentEnds = silent.closing();
for (const promise of [halfEnds, silentEnds]) promise.catch(() => {});

// ---- the handshake ----

test('the handshake response follows RFC 6455 and does not echo the token', async () => {
  const key = randomBytes(16).toString('base64');
  const raw = new Raw(hostname, port);
  raw.send(handshake(host, { 'Sec-WebSocket-Key': key, 'Sec-WebSocket-Protocol': `parley.v1.json, token.${token}` }));
  const response = await raw.head();
  assert.equal(response.status, 101);
  assert.equal(response.headers['sec-websocket-accept'], acceptOf(key));
  assert.equal(response.headers['sec-websocket-protocol'], 'parley.v1.json');
  assert.equal(response.headers['sec-websocket-extensions'], undefined);
  raw.destroy();
});

test('the token is accepted as the second subprotocol entry', async () => {
  const raw = await open({ 'Sec-WebSocket-Protocol': `parley.v1.json, token.${token}` });
  raw.send(frame(OP.text, JSON.stringify({ type: 'hello', id: 7, device: `bad-sub-${process.pid}` })));
  assert.equal((await raw.event('welcome')).id, 7);
  raw.destroy();
});

test('frames in the same packet as the handshake are processed', async () => {
  const raw = new Raw(hostname, port);
  raw.send(Buffer.concat([Buffer.from(handshake(host)), frame(OP.text, hello())]));
  assert.equal((await raw.head()).status, 101);
  assert.equal((await raw.event('welcome')).id, 1);
  raw.destroy();
});

test('a handshake with many cookies, a token and pipelined frames is accepted', async () => {
  const raw = new Raw(hostname, port);
  const cookies = Array.from({ length: 100 }, (_, i) => `name${i}=${'x'.repeat(80)}`).join('; ');
  const head = handshake(host, { Cookie: cookies, 'Sec-WebSocket-Protocol': `parley.v1.json, token.${token}` });
  const ping = frame(OP.text, `{"type":"ping","id":2,"pad":"${'x'.repeat(2000)}"}`);
  raw.send(Buffer.concat([Buffer.from(head), frame(OP.text, hello()), ping, ping, ping]));
  assert.equal((await raw.head()).status, 101);
  assert.equal((await raw.event('welcome')).id, 1);
  for (let i = 0; i < 3; i++) assert.equal((await raw.event('pong')).id, 2);
  raw.destroy();
});

test('a handshake sent byte by byte is accepted', async () => {
  const raw = new Raw(hostname, port);
  for (const byte of handshake(host)) {
    raw.send(byte);
    await new Promise(setImmediate);
  }
  assert.equal((await raw.head()).status, 101);
  raw.destroy();
});

for (const [origin, status] of [
  [`http://${host}`, 101],
  [`https://${host}`, 101],
  ['https://evil.example', 403],
  [`http://${host}.evil.example`, 403],
  [`http://${hostname}:1`, 101], // the port is ignored, because proxies change it
  ['null', 403],
  ['', 403],
]) {
  test(`Origin '${origin}' gets status ${status}`, async () => {
    assert.equal((await exchange(handshake(host, { Origin: origin }))).status, status);
  });
}

test('a token in the URL is rejected', async () => {
  for (const path of [`/v1/ws?token=${token}`, '/v1/ws?a=1&access_token=x', '/?Token=x']) {
    assert.equal((await exchange(handshake(host, {}, path))).status, 400, path);
  }
});

for (const [what, request, status] of [
  ['an unknown path', handshake(host, {}, '/v2/ws'), 404],
  ['an unknown subprotocol', handshake(host, { 'Sec-WebSocket-Protocol': 'chat' }), 400],
  ['a missing subprotocol', handshake(host, { 'Sec-WebSocket-Protocol': null }), 400],
  ['version 8', handshake(host, { 'Sec-WebSocket-Version': '8' }), 426],
  ['a short key', handshake(host, { 'Sec-WebSocket-Key': 'AAAA' }), 400],
  ['a missing key', handshake(host, { 'Sec-WebSocket-Key': null }), 400],
  ['POST', handshake(host, {}, '/v1/ws', 'POST'), 405],
  ['a body', handshake(host, { 'Content-Length': '5' }), 400],
  ['a missing Upgrade header', `GET /v1/ws HTTP/1.1\r\nHost: ${host}\r\n\r\n`, 426],
  ['POST to a file', `POST / HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 3\r\n\r\nabc`, 405],
  ['a missing Host header', 'GET / HTTP/1.1\r\n\r\n', 400],
  ['a duplicate Host header', `GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n`, 400],
  ['a folded line', `GET / HTTP/1.1\r\nHost: a\r\nX: b\r\n c\r\n\r\n`, 400],
  ['a bare LF', `GET / HTTP/1.1\r\nHost: a\nX: b\r\n\r\n`, 400],
  ['a NUL', `GET / HTTP/1.1\r\nHost: a\0b\r\n\r\n`, 400],
  ['a space before the colon', `GET / HTTP/1.1\r\nHost : a\r\n\r\n`, 400],
  ['HTTP/2', `GET / HTTP/2.0\r\nHost: a\r\n\r\n`, 400],
  ['an absolute target', `GET http://a/healthz HTTP/1.1\r\nHost: a\r\n\r\n`, 200],
  ['HTTP/1.0 without Host', 'GET /healthz HTTP/1.0\r\n\r\n', 200],
  ['a target with another scheme', `GET ftp://a/ HTTP/1.1\r\nHost: a\r\n\r\n`, 400],
  ['non-HTTP input', '\x16\x03\x01\x02\x00\x01\r\n\r\n', 400],
  ['a head of 33 kB', `GET / HTTP/1.1\r\nHost: a\r\nX: ${'x'.repeat(33000)}\r\n\r\n`, 431],
  ['a head of 200 lines', `GET / HTTP/1.1\r\nHost: a\r\n${'X: y\r\n'.repeat(200)}\r\n`, 400],
]) {
  test(`${what} gets status ${status}`, async () => {
    assert.equal((await exchange(request)).status, status);
  });
}

// ---- plain HTTP ----

test('nothing outside of the web directory is served', async () => {
  for (const path of [
    '/../../etc/passwd',
    '/%2e%2e/%2e%2e/etc/passwd',
    '//etc/passwd',
    '/.git/config',
    '/index.html/',
  ]) {
    assert.equal((await exchange(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`)).status, 404, path);
  }
});

test('every response has the security headers and closes the connection', async () => {
  for (const path of ['/', '/healthz', '/nothing']) {
    const { headers } = await exchange(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    assert.match(headers['content-security-policy'], /default-src 'self'/);
    assert.equal(headers['x-content-type-options'], 'nosniff');
    assert.equal(headers['referrer-policy'], 'no-referrer');
    assert.ok(headers['cache-control']);
    assert.equal(headers.connection, 'close');
  }
});

test('metrics are served only to loopback clients, and not through a proxy', async () => {
  const direct = await exchange(`GET /metrics HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
  assert.equal(direct.status, 200);
  assert.match(direct.body, /^parley_edge_websockets/m);
  const proxied = await exchange(`GET /metrics HTTP/1.1\r\nHost: ${host}\r\nX-Forwarded-For: 10.1.2.3\r\n\r\n`);
  assert.equal(proxied.status, 404);
  // The edge logs a request from an untrusted proxy, because it cannot apply per-address limits to that proxy's
  // clients.
  await cluster.logged('edge1', /event=proxy_not_trusted/);
  assert.equal([...cluster.log('edge1').matchAll(/event=proxy_not_trusted/g)].length, 1);
});

// ---- frames ----

for (const [what, bytes, codes] of [
  ['a frame with reserved bits', frame(OP.text, '{}', { rsv: 4 }), 1002],
  ['opcode 3', frame(3, 'x'), 1002],
  ['opcode 11', frame(11, 'x'), 1002],
  ['a continuation frame without a message', frame(OP.cont, 'x'), 1002],
  ['a message inside a message', Buffer.concat([frame(OP.text, '{', { fin: false }), frame(OP.text, '}')]), 1002],
  ['a fragmented ping', frame(OP.ping, 'x', { fin: false }), 1002],
  ['a ping of 126 bytes', frame(OP.ping, Buffer.alloc(126)), [1002, null]],
  ['invalid UTF-8', frame(OP.text, Buffer.from([0x22, 0xc3, 0x28, 0x22])), 1007],
  ['an overlong NUL', frame(OP.text, Buffer.from([0x22, 0xc0, 0x80, 0x22])), 1007],
  ['a surrogate', frame(OP.text, Buffer.from([0x22, 0xed, 0xa0, 0x80, 0x22])), 1007],
  ['a binary frame on a JSON connection', frame(OP.binary, '{}'), 4000],
  [
    'a length with its top bit set',
    Buffer.from([0x81, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4]),
    [1002, 1009, null],
  ],
]) {
  test(`${what} closes the socket`, async () => {
    await closesWith(bytes, codes);
  });
}

test('a text frame on a protobuf connection closes the socket', async () => {
  const raw = await open({ 'Sec-WebSocket-Protocol': 'parley.v1.protobuf' });
  raw.send(frame(OP.text, '{}'));
  const { code } = await raw.closing();
  assert.ok(code >= 4000 && code < 4100, `${code}`);
  raw.destroy();
});

test('an oversized frame is rejected by its declared length, before the payload arrives', async () => {
  for (const declared of [FRAME_MAX + 1, 2 ** 40, 2 ** 52, 2 ** 62]) {
    await closesWith(frame(OP.text, 'x', { declared }), 1009);
  }
});

test('a fragmented message is rejected when it exceeds the limit', async () => {
  const raw = await open();
  const piece = Buffer.alloc(16 * 1024, 0x20);
  raw.send(frame(OP.text, piece, { fin: false }));
  for (let i = 0; i < FRAME_MAX / piece.length + 1; i++) raw.send(frame(OP.cont, piece, { fin: false }));
  const { code } = await raw.closing();
  assert.equal(code, 1009);
  raw.destroy();
});

test('a message of exactly the limit is accepted', async () => {
  const raw = await loggedIn();
  const ping = JSON.stringify({ type: 'ping', id: 5, pad: '' });
  const pad = 'x'.repeat(FRAME_MAX - ping.length);
  raw.send(frame(OP.text, JSON.stringify({ type: 'ping', id: 5, pad })));
  assert.equal((await raw.event('pong')).id, 5);
  raw.destroy();
});

// By default, the JSON encoders of Python and PHP write every non-ASCII character as a \u escape, as this test does.
test('a text of maximum length is stored even if every character is escaped', async () => {
  const raw = await loggedIn();
  const send = (id, characters) => {
    const body = '\\ud83d\\ude00'.repeat(characters);
    raw.send(frame(OP.text, `{"type":"send","id":${id},"to":"cat","client_msg_id":"long-${id}","body":"${body}"}`));
  };
  send(5, 100000);
  assert.equal((await raw.event('ack')).state, 'sent');
  send(6, 100001);
  assert.equal((await raw.event('error')).name, 'text_too_long');
  raw.destroy();
});

test('a hello in one-byte fragments with a ping in between is accepted', async () => {
  const raw = await open();
  const text = Buffer.from(hello());
  for (let i = 0; i < text.length; i++) {
    raw.send(frame(i === 0 ? OP.text : OP.cont, text.subarray(i, i + 1), { fin: i === text.length - 1 }));
    if (i === 10) raw.send(frame(OP.ping, 'here?'));
  }
  const first = await raw.message();
  assert.equal(first.opcode, OP.pong);
  assert.equal(first.payload.toString(), 'here?');
  assert.equal((await raw.event('welcome')).id, 1);
  raw.destroy();
});

test('empty fragments are accepted', async () => {
  const raw = await loggedIn();
  raw.send(Buffer.concat([frame(OP.text, '', { fin: false }), frame(OP.cont, '', { fin: false })]));
  raw.send(frame(OP.cont, '{"type":"ping","id":9}'));
  assert.equal((await raw.event('pong')).id, 9);
  raw.destroy();
});

test('a close frame is echoed with the same code', async () => {
  const raw = await open();
  raw.send(frame(OP.close, Buffer.from([0x03, 0xe8])));
  const { code } = await raw.closing();
  assert.equal(code, 1000);
  await raw.end();
});

test('the session survives a ping flood', async () => {
  const raw = await loggedIn();
  const pings = Buffer.concat(Array.from({ length: 5000 }, () => frame(OP.ping, 'x')));
  raw.send(pings);
  raw.send(frame(OP.text, '{"type":"ping","id":3}'));
  assert.equal((await raw.event('pong')).id, 3);
  raw.destroy();
});

// ---- protocol frames ----

for (const [what, text] of [
  ['non-JSON text', 'hello there'],
  ['truncated JSON', '{"type":"ping"'],
  ['a duplicate key', '{"type":"ping","id":1,"id":2}'],
  ['deeply nested JSON', '['.repeat(100000)],
  ['an array', '[]'],
  ['a field of the wrong type', '{"type":"ping","id":"one"}'],
  ['an out-of-range integer', '{"type":"ping","id":9007199254740993}'],
  ['a negative ID', '{"type":"ping","id":-1}'],
  ['a huge exponent', '{"type":"ping","id":1e400}'],
  ['a NUL', '{"type":"send","id":1,"chat":"a\\u0000b"}'],
  ['a lone surrogate', '{"type":"send","id":1,"body":"\\ud800"}'],
  ['an unknown type', '{"type":"sudo","id":1}'],
  ['a missing type', '{"id":1}'],
]) {
  test(`${what} gets an error, and the socket either stays usable or is closed`, async () => {
    const raw = await loggedIn();
    raw.send(frame(OP.text, text));
    const event = await raw.event('error');
    assert.ok(event && event.code >= 100 && event.code < 200, JSON.stringify(event));
    raw.send(frame(OP.text, '{"type":"ping","id":77}'));
    const next = await raw.event('pong');
    assert.ok(next === null || next.id === 77);
    raw.destroy();
  });
}

test('a request before hello is an error', async () => {
  const raw = await open();
  raw.send(frame(OP.text, '{"type":"chats","id":4}'));
  const event = await raw.event('error');
  assert.equal(event.name, 'hello_first');
  raw.destroy();
});

test('a second hello is an error', async () => {
  const raw = await loggedIn();
  raw.send(frame(OP.text, hello()));
  assert.equal((await raw.event('error')).name, 'hello_twice');
  raw.destroy();
});

test('an invalid token is rejected and the socket is closed', async () => {
  for (const bad of ['', 'x', 'a.b.c', `${token}x`, `${token.split('.').slice(0, 2).join('.')}.`]) {
    const raw = await open();
    raw.send(frame(OP.text, JSON.stringify({ type: 'hello', id: 1, device: 'd', token: bad })));
    const { code, events } = await raw.closing();
    assert.equal(events[0]?.name, 'unauthorized', bad);
    assert.ok(code >= 4300 && code < 4400, `${code}`);
    raw.destroy();
  }
});

test('the log has the reason for each rejection and no secrets', async () => {
  for (const reason of ['absent', 'malformed', 'signature'])
    await cluster.logged('edge1', new RegExp(` event=token_refused .* reason=${reason}\\n`));
  const log = cluster.log('edge1');
  assert.match(
    log,
    / event=websocket_refused status=403 origin=https:\/\/evil.example host=127.0.0.1:\d+ .* reason=origin\n/,
  );
  assert.match(log, / event=websocket_refused status=400 .* reason="no supported subprotocol/);
  for (const secret of [token, token.split('.')[2], readFileSync(join(cluster.data, 'token.key'), 'utf8').trim()])
    assert.ok(!log.includes(secret));
});

// ---- timeouts of the connections opened above ----

test('an incomplete request is closed after 10 s', async () => {
  assert.equal(await halfEnds, true);
});

test('a socket without hello is closed after 10 s', async () => {
  const { code } = await silentEnds;
  assert.equal(code, 4100);
  silent.destroy();
});

test('the cluster shuts down cleanly', async () => {
  await cluster.stop();
});
