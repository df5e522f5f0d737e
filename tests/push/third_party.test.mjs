// Interoperability tests. Third-party APNs and web push clients validate the fake push services and provide reference
// requests to compare with parley's. nghttpd acts as an independent HTTP/2 push service.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import https from 'node:https';
import net from 'node:net';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import * as ece from 'http_ece';
import * as webPush from 'web-push';
import { freePort, until } from '../lib/cluster.mjs';
import {
  Gateway,
  Node,
  apns,
  apnsKey,
  authority,
  dir,
  localhost,
  receiverKeys,
  subscription,
  web,
  webKey,
} from './lib.mjs';

const { Provider, Notification } = createRequire(import.meta.url)('@parse/node-apn');
const names = ({ headers }) =>
  Object.keys(headers)
    .filter((name) => !/^(:|user-agent|accept|content-length|date)/.test(name))
    .sort();

test('APNs requests match those of the node-apn client', async () => {
  const gateway = await Gateway.open(({ path }) =>
    path.endsWith('dead') ? { status: 410, body: { reason: 'Unregistered', timestamp: 1 } } : { status: 200 },
  );
  const provider = new Provider({
    token: {
      key: apnsKey.privateKey.export({ format: 'pem', type: 'pkcs8' }),
      keyId: 'ABC123DEFG',
      teamId: 'DEF123GHIJ',
    },
    address: 'localhost',
    manageChannelsAddress: 'localhost',
    port: gateway.port,
    manageChannelsPort: gateway.port,
    ca: authority,
  });
  const note = new Notification({
    alert: 'New message',
    badge: 1,
    sound: 'default',
    mutableContent: 1,
    topic: 'com.example.chat',
  });
  Object.assign(note, {
    expiry: Math.floor(Date.now() / 1000) + 604800,
    priority: 10,
    collapseId: 'x',
    pushType: 'alert',
  });
  const { sent, failed } = await provider.send(note, ['ab12', 'dead']);
  assert.deepEqual([sent.length, failed[0]?.response?.reason], [1, 'Unregistered'], JSON.stringify(failed));
  await provider.shutdown();

  const node = new Node(apns(gateway));
  assert.equal((await node.notify({ platform: 'apns', token: 'ab12' })).verdict, 'sent');
  assert.equal((await node.notify({ platform: 'apns', token: 'dead' })).verdict, 'removed');
  assert.equal(await node.stop(), 0, node.log);
  const [theirs] = gateway.requests,
    ours = gateway.requests[2];
  assert.equal(ours.path, theirs.path);
  assert.deepEqual(
    names(ours).filter((name) => name !== 'content-type'),
    names(theirs).filter((name) => name !== 'content-type'),
  );
  for (const name of ['apns-topic', 'apns-push-type', 'apns-priority'])
    assert.equal(ours.headers[name], theirs.headers[name]);
  const aps = ({ body }) => JSON.parse(body).aps;
  assert.deepEqual(Object.keys(aps(ours)).sort(), Object.keys(aps(theirs)).sort());
  gateway.close();
});

test('web push requests match those of the web-push client', async () => {
  const requests = [];
  const server = https.createServer(localhost, async (request, response) => {
    requests.push({ headers: request.headers, body: Buffer.concat(await request.toArray()) });
    response.writeHead(201).end();
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  const to = subscription({ url: `https://localhost:${server.address().port}` });
  const jwk = webKey.privateKey.export({ format: 'jwk' });
  const point = Buffer.concat([Buffer.from([4]), Buffer.from(jwk.x, 'base64url'), Buffer.from(jwk.y, 'base64url')]);
  await webPush.sendNotification({ endpoint: to.endpoint, keys: { p256dh: to.p256dh, auth: to.auth } }, 'hello', {
    vapidDetails: { subject: 'mailto:admin@example.com', publicKey: point.toString('base64url'), privateKey: jwk.d },
    TTL: 60,
    urgency: 'high',
    topic: 'x',
    agent: new https.Agent({ ca: authority }),
  });
  const node = new Node(web());
  assert.equal((await node.notify(to)).verdict, 'sent');
  assert.equal(await node.stop(), 0, node.log);
  const [theirs, ours] = requests;
  const open = ({ body }) =>
    ece.decrypt(body, { version: 'aes128gcm', privateKey: receiverKeys.ecdh, authSecret: receiverKeys.auth });
  assert.equal(open(theirs).toString(), 'hello');
  assert.equal(JSON.parse(open(ours)).body, 'New message');
  const own = (request) => names(request).filter((name) => !['connection', 'host'].includes(name));
  assert.deepEqual(own(ours), own(theirs));
  assert.deepEqual(
    ours.headers.authorization.replace(/t=[^,]+/, ''),
    theirs.headers.authorization.replace(/t=[^,]+/, ''),
  );
  server.close();
});

test('nghttpd accepts notifications', async () => {
  const port = await freePort(0);
  const server = spawn('nghttpd', [
    '--echo-upload',
    '-v',
    '-a',
    '127.0.0.1',
    port,
    join(dir, 'localhost.key'),
    join(dir, 'localhost.pem'),
  ]);
  let log = '';
  server.stdout.on('data', (text) => (log += text));
  await until(
    'nghttpd is listening',
    () =>
      new Promise((done) =>
        net
          .connect(port, '127.0.0.1')
          .on('connect', function () {
            this.destroy();
            done(true);
          })
          .on('error', () => done(false)),
      ),
  );
  const node = new Node(apns({ url: `https://localhost:${port}` }));
  const results = await Promise.all(
    Array.from({ length: 50 }, (_, i) => node.notify({ device: `phone${i}`, platform: 'apns', token: 'ab12' })),
  );
  assert.ok(
    results.every(({ verdict }) => verdict === 'sent'),
    node.log,
  );
  assert.equal(await node.stop(), 0, node.log);
  await until('nghttpd logs the requests', () => /:path: \/3\/device\/ab12/.test(log));
  server.kill();
});
