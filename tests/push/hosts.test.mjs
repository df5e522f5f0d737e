// Tests client-supplied web push endpoints (SSRF protection) and misbehaving servers. All servers are local and started
// by these tests.
import assert from 'node:assert/strict';
import net from 'node:net';
import { test } from 'node:test';
import { Gateway, Node, apns, certificate, subscription, web } from './lib.mjs';

test('a loopback address in any notation is rejected before connecting, unless push.allow lists it', async () => {
  let connections = 0;
  const gateway = await Gateway.open(() => ({ status: 201 }));
  gateway.server.on('connection', () => connections++);
  const node = new Node({ ...web(), allow: '' });
  for (const host of [
    'localhost',
    '127.0.0.1',
    '127.1',
    '0x7f.1',
    '2130706433',
    '017700000001',
    '[::ffff:127.0.0.1]',
  ]) {
    const result = await node.notify(subscription({ url: `https://${host}:${gateway.port}` }));
    assert.deepEqual([result.verdict, result.reason], ['dropped', 'address'], host);
  }
  assert.equal(connections, 0);
  assert.equal(await node.stop(), 0, node.log);
  gateway.close();
});

test('redirects are not followed, and proxy environment variables are ignored', async () => {
  const other = await Gateway.open(() => ({ status: 201 }));
  const gateway = await Gateway.open(() => ({ status: 307, headers: { location: `${other.url}/elsewhere` } }));
  let proxied = 0;
  const proxy = net.createServer((socket) => {
    proxied++;
    socket.destroy();
  });
  await new Promise((done) => proxy.listen(0, '127.0.0.1', done));
  process.env.https_proxy = process.env.ALL_PROXY = `http://127.0.0.1:${proxy.address().port}`;
  const node = new Node(web());
  delete process.env.https_proxy;
  delete process.env.ALL_PROXY;
  assert.equal((await node.notify(subscription(gateway))).verdict, 'dropped');
  assert.equal(gateway.requests.length, 1);
  assert.equal(other.requests.length + proxied, 0);
  assert.equal(await node.stop(), 0, node.log);
  for (const server of [other, gateway, proxy]) server.close();
});

test('no request is sent to a server with a certificate for another name', async () => {
  const gateway = await Gateway.open(() => ({ status: 201 }), certificate('other', 'DNS:other.example'));
  const node = new Node(web());
  const result = await node.notify(subscription(gateway));
  assert.deepEqual([result.verdict, result.reason], ['held', 'unreachable']);
  assert.equal(gateway.requests.length, 0);
  assert.equal(await node.stop(), 0, node.log);
  gateway.close();
});

test('an endless response is cut off, and its status is used', async () => {
  let written = 0;
  const gateway = await Gateway.open((_request, stream) => {
    stream.respond({ ':status': 400 });
    const more = () => {
      while (!stream.destroyed && written < 1e9 && stream.write(Buffer.alloc(65536, 'x'))) written += 65536;
    };
    stream.on('drain', more);
    more();
  });
  const node = new Node(web());
  assert.equal((await node.notify(subscription(gateway))).verdict, 'dropped');
  assert.ok(written < 20e6, `${written} bytes written`);
  assert.equal(await node.stop(), 0, node.log);
  gateway.close();
});

test('requests to stalled servers time out without delaying other requests', async () => {
  const sockets = new Set();
  const silent = net.createServer((socket) => sockets.add(socket.on('error', () => {})));
  await new Promise((done) => silent.listen(0, '127.0.0.1', done));
  const mute = await Gateway.open(() => {}); // never responds
  const good = await Gateway.open(() => ({ status: 200 }));
  const node = new Node({ ...web(), ...apns(good) });
  const start = Date.now();
  let ended = 0;
  const stalled = [{ url: `https://localhost:${silent.address().port}` }, mute].map(async (server) => {
    const result = await node.notify(subscription(server));
    ended++;
    return { ...result, after: Date.now() - start };
  });
  assert.equal((await node.notify({ platform: 'apns', token: 'ab12' })).verdict, 'sent');
  assert.equal(ended, 0, 'the stalled requests are still pending');
  for (let i = 0; i < 20; i++) assert.equal((await node.notify({ platform: 'apns', token: 'ab12' })).verdict, 'sent');
  const [connect, response] = await Promise.all(stalled);
  assert.deepEqual([connect.verdict, response.verdict], ['held', 'held']);
  // The timeouts are MESH_HTTP_CONNECT_MS and MESH_HTTP_ANSWER_MS.
  assert.ok(connect.after >= 8000 && response.after >= 20000, `${connect.after} ${response.after}`);
  assert.equal(await node.stop(), 0, node.log);
  for (const socket of sockets) socket.destroy();
  for (const server of [silent, mute, good]) server.close();
});
