// The WebSocket transport on Node. Node 22.5 and later run these tests with the built-in WebSocket, and earlier
// versions with the package's own WebSocket client. Both must behave alike.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { hasSubscribers } from 'node:diagnostics_channel';
import { once } from 'node:events';
import http from 'node:http';
import { test } from 'node:test';
import { nodeSocketClass } from '../../web/client/transport/node_builtin.js';
import { openSocket } from '../../web/client/transport/websocket.js';

const options = { timeout: 20000 };

// Starts a server that passes each handshake to `upgrade`.
async function serve(t, upgrade) {
  const server = http.createServer().on('upgrade', (request, socket) => {
    t.after(() => socket.destroy());
    upgrade(request, socket.on('error', () => {}).resume());
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, host: `127.0.0.1:${server.address().port}` };
}

function accept({ headers }, socket) {
  const key = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`);
  socket.write(
    'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
      `Sec-WebSocket-Protocol: parley.v1.json\r\nSec-WebSocket-Accept: ${key.digest('base64')}\r\n\r\n`,
  );
}

// Resolves with the close code and reason.
const closeOf = (url) =>
  new Promise((done) => openSocket(url, { opened() {}, closed: (...args) => done(args) }, nodeSocketClass(url)));

test('the built-in WebSocket is used if it exists, except for a URL with credentials', options, async (t) => {
  const seen = [];
  const { host } = await serve(t, (request, socket) => {
    seen.push(request.headers);
    accept(request, socket);
    socket.end(Buffer.from([0x88, 4, 4300 >> 8, 4300 & 255, ...Buffer.from('no')]));
  });
  for (const url of [`ws://${host}`, `ws://ann:secret@${host}`]) assert.deepEqual(await closeOf(url), [4300, 'no']);
  assert.equal('sec-fetch-mode' in seen[0], 'WebSocket' in http);
  assert.equal(seen[1].authorization, `Basic ${btoa('ann:secret')}`);
});

test('each failed connection reports its own cause', options, async (t) => {
  const proxy = await serve(t, (_, socket) => socket.end('HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n'));
  const stopped = await serve(t);
  await new Promise((done) => stopped.server.close(done));
  const urls = [`ws://${proxy.host}`, `ws://${stopped.host}`, `wss://${proxy.host}`];
  const [status, refused, tls] = await Promise.all(urls.map(closeOf));
  assert.deepEqual(status, [1006, 'the server responded with HTTP 502']);
  assert.deepEqual(refused, [1006, `connect ECONNREFUSED ${stopped.host}`]);
  assert.match(tls[1], /SSL/);
});

test('a port that browsers block is reachable', options, async (t) => {
  const server = http.createServer().on('upgrade', (_, socket) => socket.end('HTTP/1.1 418 Teapot\r\n\r\n'));
  try {
    await once(server.listen(10080, '127.0.0.1'), 'listening');
  } catch {
    return t.skip('port 10080 is in use');
  }
  t.after(() => server.close());
  assert.deepEqual(await closeOf('ws://127.0.0.1:10080'), [1006, 'the server responded with HTTP 418']);
});

for (const phase of ['handshake', 'close frame'])
  test(`close() ends the TCP connection if the server ignores the ${phase}`, options, async (t) => {
    let ended;
    const hasEnded = new Promise((done) => (ended = done));
    const { host } = await serve(t, (request, socket) => {
      socket.on('end', ended).on('close', ended);
      if (phase === 'handshake') transport.close();
      else accept(request, socket);
    });
    const url = `ws://${host}`;
    const transport = openSocket(url, { opened: () => transport.close(), closed: assert.fail }, nodeSocketClass(url));
    await hasEnded;
  });

const skip = !http.WebSocket && 'this Node has no WebSocket in node:http';

test('a rejected protocol leaves no diagnostics subscription', { skip }, () => {
  const url = 'ws://127.0.0.1:1'; // the constructor throws before it connects
  assert.throws(() => new (nodeSocketClass(url))(url, ['not a token']));
  assert.equal(hasSubscribers('undici:request:create'), false);
});
