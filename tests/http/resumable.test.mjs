// Tests resumable transfers with the file directory (docs/guides/files.md). tus-js-client is an independent client.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, statSync, utimesSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import tus from 'tus-js-client';
import { Client } from '../lib/client.mjs';
import { tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { authority, certificate } from '../lib/tls.mjs';

const MIB = 1024 * 1024;
const TUS = { 'Tus-Resumable': '1.0.0' };
const BODY = { ...TUS, 'Content-Type': 'application/offset+octet-stream' };
const ORIGIN = 'https://app.example';
const media = join(tempDir('resumable'), 'media');
const keys = tempDir('resumable-keys');
let ca;
let server, other; // `other` stands for a second edge: it shares the directory, and so accepts the same URLs

before(async () => {
  const settings = { MEDIA_DIR: media, MEDIA_FREE_MIN_MIB: 1, MEDIA_USER_MIB: 12, EDGE_ORIGINS: ORIGIN };
  server = await startServer({ settings });
  ca = readFileSync(authority(keys));
  certificate(keys, 'localhost');
  const pair = { EDGE_TLS_CERT: join(keys, 'cert.pem'), EDGE_TLS_KEY: join(keys, 'key.pem') };
  other = await startServer({ settings: { ...settings, ...pair } });
});
after(async () => {
  for (const one of [server, other]) assert.equal((await one.stop()).code, 0, one.log);
});

const call = async (user, type, fields) => (await server.call(server.token(user), type, fields)).frame;
const upload = (user, size, fields) =>
  call(user, 'upload', { to: 'bob', content_type: 'video/mp4', size, resumable: true, ...fields });

function partOf({ ref }) {
  const [id] = /\w{32}/.exec(ref);
  return join(media, id.slice(-2), `${id}.part-resumable`);
}
const stored = (link, size) =>
  until(`${size} bytes are stored`, () => statSync(partOf(link), { throwIfNoEntry: false })?.size === size);

const head = (link, at = server, headers = TUS) => fetch(at.url + link.url, { method: 'HEAD', headers });
const offsetOf = async (link, at) => Number((await head(link, at)).headers.get('upload-offset') ?? NaN);
const patch = (link, offset, body, { at = server, headers, method = 'PATCH' } = {}) =>
  fetch(at.url + link.url, { method, body, duplex: 'half', headers: { ...BODY, 'Upload-Offset': offset, ...headers } });

/** Returns the head of a PATCH request for the rest of a file. */
function patchHead(link, offset, size) {
  const headers = Object.entries({ Host: 'x', ...BODY, 'Upload-Offset': offset, 'Content-Length': size - offset });
  return `PATCH ${link.url} HTTP/1.1\r\n${headers.map((header) => `${header.join(': ')}\r\n`).join('')}\r\n`;
}

/** Starts a PATCH of a whole file, but sends only `first`. `response` resolves when the server closes. */
async function stall(link, size, first) {
  const socket = net.connect(server.port, '127.0.0.1').on('error', () => {});
  socket.write(patchHead(link, 0, size));
  socket.write(first);
  let text = '';
  socket.on('data', (data) => (text += data));
  const response = new Promise((done) => socket.on('close', () => done(text)));
  await stored(link, first.length);
  return { socket, response };
}

/** Attaches the file to a message, and returns its download URL. */
async function attach(user, { ref }, size) {
  const attachments = [{ ref, content_type: 'video/mp4', size }];
  const { chat, seq } = await call(user, 'send', { to: 'bob', client_msg_id: ref.slice(7, 39), attachments });
  return server.url + (await call('bob', 'download', { chat, seq, ref })).url;
}
async function assertFile(user, link, bytes) {
  const response = await fetch(await attach(user, link, bytes.length));
  assert.ok(Buffer.from(await response.arrayBuffer()).equals(bytes), `status ${response.status}`);
  assert.ok(existsSync(partOf(link).replace('.part-resumable', '.sum')));
  assert.ok(!existsSync(partOf(link)));
}

/** Starts a proxy that drops each connection after a megabyte. `sent` counts the bytes that reach the server. */
async function flakyLink() {
  const link = net.createServer((client) => {
    const edge = net.connect(server.port, '127.0.0.1');
    let left = MIB;
    client.on('data', (data) => {
      if (left === 0) return;
      const piece = data.subarray(0, left);
      left -= piece.length;
      link.sent += piece.length;
      if (left > 0) edge.write(piece);
      else edge.end(piece, () => client.destroy());
    });
    edge.pipe(client);
    client.on('error', () => {}).on('close', () => edge.end());
    edge.on('error', () => client.destroy());
  });
  await once(link.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(link, { sent: 0, url: `http://127.0.0.1:${link.address().port}` });
}

test('tus-js-client uploads 10 MiB over a link that drops after every megabyte, across a kill of the app', async (t) => {
  const bytes = randomBytes(10 * MIB);
  const flaky = await flakyLink();
  t.after(() => flaky.close());
  const run = ({ url }, onShouldRetry) =>
    new Promise((onSuccess, onError) => {
      const options = { uploadUrl: flaky.url + url, retryDelays: Array(100).fill(0), onShouldRetry };
      new tus.Upload(bytes, { ...options, onSuccess, onError }).start();
    });
  const first = await upload('ann', bytes.length);
  assert.equal(first.resumable, true);
  await assert.rejects(run(first, () => flaky.sent < 4 * MIB));
  // The app has kept only the ref. A second charge would exceed the quota.
  const again = await upload('ann', bytes.length, { ref: first.ref });
  assert.equal(again.ref, first.ref);
  await run(again, () => true);
  t.diagnostic(`${(flaky.sent / MIB).toFixed(2)} MiB transferred`);
  assert.ok(flaky.sent < 13 * MIB);
  await assertFile('ann', again, bytes);
  assert.equal((await upload('ann', bytes.length)).name, 'rate_limited');
});

test('every byte counts if a TLS connection ends without close_notify', async () => {
  const bytes = randomBytes(3 * MIB);
  const link = await upload('eve', bytes.length);
  for (let offset = 0; offset < bytes.length; offset += MIB) {
    const tcp = net.connect(other.port, '127.0.0.1').on('error', () => {});
    const socket = tls.connect({ socket: tcp, ca, servername: 'localhost' }).on('error', () => {});
    await once(socket, 'secureConnect');
    socket.write(patchHead(link, offset, bytes.length));
    socket.write(bytes.subarray(offset, offset + MIB), () => tcp.end());
    await until('the bytes are stored', async () => (await offsetOf(link, other)) === offset + MIB);
    tcp.destroy();
  }
  await assertFile('eve', link, bytes);
});

test('tus-js-client uploads in chunks, also with POST', async () => {
  const bytes = randomBytes(2500);
  for (const overridePatchMethod of [false, true]) {
    const link = await upload('cyd', bytes.length);
    await new Promise((onSuccess, onError) => {
      const options = { uploadUrl: server.url + link.url, chunkSize: 1000, overridePatchMethod };
      new tus.Upload(bytes, { ...options, onSuccess, onError }).start();
    });
    await assertFile('cyd', link, bytes);
  }
});

test('a ref continues only the same upload of the same user', async () => {
  const { ref } = await upload('cyd', 10);
  for (const [user, fields] of [
    ['dan', {}],
    ['cyd', { to: 'dan' }],
    ['cyd', { size: 11 }],
    ['cyd', { content_type: 'image/png' }],
    ['cyd', { ref: 'nonsense' }],
  ]) {
    const link = await upload(user, 10, { ref, ...fields });
    assert.ok(link.ref.startsWith('parley:') && link.ref !== ref, JSON.stringify(link));
  }
  assert.equal((await upload('cyd', 10, { resumable: undefined })).resumable, undefined);
});

test('without `resumable`, a ref continues an unfinished upload, and starts a new file after a complete one', async () => {
  const plain = (ref) => upload('fay', 5, { ref, resumable: undefined });
  const put = async ({ url }, body) => (await fetch(server.url + url, { method: 'PUT', body })).status;
  const first = await upload('fay', 5);
  assert.equal((await plain(first.ref)).ref, first.ref);
  await patch(first, 0, 'he');
  const again = await plain(first.ref);
  assert.equal(again.ref, first.ref);
  assert.equal(await put(again, 'hello'), 200);
  await assertFile('fay', first, Buffer.from('hello'));

  const second = await plain(first.ref);
  assert.notEqual(second.ref, first.ref);
  assert.equal(await put(second, 'other'), 200);
  await assertFile('fay', second, Buffer.from('other'));
  await assertFile('fay', first, Buffer.from('hello'));
  assert.equal((await upload('fay', 5, { ref: first.ref })).ref, first.ref);
});

test('on a WebSocket too, only the new file is charged', async (t) => {
  const gus = new Client(server, 'gus');
  await gus.start();
  t.after(() => gus.stop());
  const size = 5 * MIB;
  const plain = (ref) => gus.request('upload', { to: 'bob', content_type: 'video/mp4', size, ref });
  const { ref, url } = await plain();
  for (const link of await Promise.all([plain(ref), plain(ref), plain(ref)])) assert.equal(link.ref, ref);
  await fetch(server.url + url, { method: 'PUT', body: Buffer.alloc(size) });
  assert.notEqual((await plain(ref)).ref, ref);
  assert.equal((await upload('gus', size, { ref, resumable: undefined })).name, 'rate_limited');
});

test('a PUT completes an upload whose PATCH is still half open', async () => {
  const bytes = randomBytes(3000);
  const link = await upload('cyd', bytes.length);
  const stale = await stall(link, bytes.length, bytes.subarray(0, 1000));
  assert.equal((await fetch(server.url + link.url, { method: 'PUT', body: bytes })).status, 200);
  await assertFile('cyd', link, bytes);
  stale.socket.end(Buffer.alloc(2000));
  await stale.response;
  await assertFile('cyd', link, bytes);
});

test('a half-open request neither blocks the next one nor changes the finished file', async () => {
  const bytes = randomBytes(3000);
  for (const at of [server, other]) {
    const link = await upload('cyd', bytes.length);
    const stale = await stall(link, bytes.length, bytes.subarray(0, 1000));
    assert.equal(await offsetOf(link, at), 1000);
    const response = await patch(link, 1000, bytes.subarray(1000), { at });
    assert.deepEqual([response.status, response.headers.get('upload-offset')], [204, '3000']);
    if (at === server) assert.match(await stale.response, /^HTTP\/1.1 423 /); // the same edge ends it
    stale.socket.end(Buffer.alloc(2000));
    await stale.response;
    await assertFile('cyd', link, bytes);
  }
});

test('a finished file is reported as complete, and is never replaced', async () => {
  const link = await upload('cyd', 5);
  await patch(link, 0, 'he');
  assert.equal((await fetch(await attach('cyd', link, 5))).status, 404);
  await patch(link, 2, Readable.from([Buffer.from('l')])); // chunked
  await patch(link, 3, 'lo');
  const { headers } = await head(await upload('cyd', 5, { ref: link.ref }));
  assert.deepEqual(
    ['upload-offset', 'upload-length', 'tus-resumable', 'cache-control'].map((name) => headers.get(name)),
    ['5', '5', '1.0.0', 'no-store'],
  );
  assert.equal((await patch(link, 0, 'other')).status, 409);
  assert.equal((await patch(link, 5, '')).status, 204);
  assert.equal((await fetch(server.url + link.url, { method: 'PUT', body: 'other' })).status, 200);
  await assertFile('cyd', link, Buffer.from('hello'));
});

test('invalid requests are rejected, and store nothing', async () => {
  const link = await upload('cyd', 5);
  await patch(link, 0, 'he');
  const download = { url: (await attach('cyd', link, 5)).slice(server.url.length) };
  for (const [status, request] of [
    [409, () => patch(link, 1, 'xx')],
    [409, () => patch(link, 3, 'xx')],
    [400, () => patch(link, 2, 'xxxx')],
    [400, () => patch(link, 2, Readable.from([Buffer.from('xxxx')]))],
    ...['', '-1', '2x', '6', '18446744073709551618'].map((offset) => [400, () => patch(link, offset, 'x')]),
    [412, () => patch(link, 2, 'x', { headers: { 'Tus-Resumable': '0.2.2' } })],
    [415, () => patch(link, 2, 'x', { headers: { 'Content-Type': 'video/mp4' } })],
    [403, () => patch({ url: link.url.replace('size=5', 'size=6') }, 2, 'x')],
    [403, () => patch(download, 2, 'x')],
    [403, () => head(download)],
  ]) {
    const response = await request();
    assert.deepEqual([response.status, response.headers.get('tus-resumable')], [status, '1.0.0'], `${request}`);
  }
  assert.equal(await offsetOf(link), 2);
});

test('pages of other origins can resume uploads and downloads', async () => {
  const link = await upload('cyd', 5);
  const headers = { Origin: ORIGIN };
  const assertLists = (response, name, ...words) => {
    assert.equal(response.headers.get('access-control-allow-origin'), ORIGIN);
    for (const word of words)
      assert.ok(response.headers.get(`access-control-${name}`).split(', ').includes(word), word);
  };
  const options = await fetch(server.url + link.url, { method: 'OPTIONS', headers });
  assert.equal(options.headers.get('tus-version'), '1.0.0');
  assertLists(options, 'allow-methods', 'HEAD', 'PATCH');
  assertLists(options, 'allow-headers', 'Tus-Resumable', 'Upload-Offset', 'Content-Type', 'Range', 'If-Range');
  assertLists(await patch(link, 0, 'hello', { headers }), 'expose-headers', 'Upload-Offset');
  assertLists(await head(link, server, { ...TUS, ...headers }), 'expose-headers', 'Upload-Offset', 'Upload-Length');
  const probe = await fetch(server.url + link.url, { headers }); // the SDKs' check that the edge is reachable
  assert.deepEqual([probe.status, probe.headers.get('access-control-allow-origin')], [403, ORIGIN]);

  const url = await attach('cyd', link, 5);
  const etag = (await fetch(url, { method: 'HEAD' })).headers.get('etag');
  const rest = await fetch(url, { headers: { ...headers, Range: 'bytes=2-', 'If-Range': etag } });
  assert.deepEqual([rest.status, await rest.text()], [206, 'llo']);
  assertLists(rest, 'expose-headers', 'Content-Range', 'ETag');
  const beyond = await fetch(url, { headers: { Range: 'bytes=5-' } });
  assert.deepEqual([beyond.status, beyond.headers.get('content-range')], [416, 'bytes */5']);
});

test('the next request completes a file whose edge stopped after the last byte', async () => {
  const link = await upload('cyd', 5);
  await patch(link, 0, 'hell');
  appendFileSync(partOf(link), 'o');
  assert.equal(await offsetOf(link), 5);
  await assertFile('cyd', link, Buffer.from('hello'));
});

test('bytes from before the start of the host are not trusted', async () => {
  const link = await upload('cyd', 5);
  await patch(link, 0, 'he');
  appendFileSync(partOf(link), Buffer.alloc(3)); // as after a power failure
  utimesSync(partOf(link), 1, 1);
  assert.equal(await offsetOf(link), 0);
  await patch(link, 0, 'hello');
  await assertFile('cyd', link, Buffer.from('hello'));
});

test('an upload survives a killed edge and a full disk, and is no damaged file', async () => {
  const bytes = randomBytes(3000);
  const link = await upload('cyd', bytes.length);
  await stall(link, bytes.length, bytes.subarray(0, 1000));
  await server.kill();
  await server.start({ MEDIA_FREE_MIN_MIB: 1048576 });
  const full = await patch(link, 1000, bytes.subarray(1000));
  assert.deepEqual([full.status, (await full.json()).name], [503, 'disk_full']);
  assert.equal(await offsetOf(link), 1000);
  assert.doesNotMatch(server.command('media', 'check'), /damaged attachment:/);
  assert.equal((await patch(link, 1000, bytes.subarray(1000), { at: other })).status, 204);
  await assertFile('cyd', link, bytes);
});
