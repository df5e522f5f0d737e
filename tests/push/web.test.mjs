// Tests web push. A third-party push service (web-push-testing) validates, decrypts and stores the notifications, and
// jose verifies the VAPID tokens.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import http from 'node:http';
import https from 'node:https';
import { test } from 'node:test';
import * as ece from 'http_ece';
import { importJWK, jwtVerify } from 'jose';
import { Gateway, Node, chat, localhost, receiverKeys, subscription, web, webKey } from './lib.mjs';

const require = createRequire(import.meta.url);
const jwk = webKey.publicKey.export({ format: 'jwk' });
const publicKey = Buffer.concat([
  Buffer.from([4]),
  Buffer.from(jwk.x, 'base64url'),
  Buffer.from(jwk.y, 'base64url'),
]).toString('base64url');
const decrypt = ({ body }) =>
  ece.decrypt(body, { version: 'aes128gcm', privateKey: receiverKeys.ecdh, authSecret: receiverKeys.auth });

// Starts the third-party push service. It supports only plain HTTP, so a gateway in front of it terminates TLS.
async function openService() {
  const { PushApiModel } = require('web-push-testing/src/PushApiModel.js');
  const Service = require('web-push-testing/src/server.js');
  const model = new PushApiModel();
  const service = new Service(model, 0);
  const server = service._app.listen(0, '127.0.0.1');
  service.setRequestHandlers();
  await new Promise((done) => server.on('listening', done));
  const gateway = await Gateway.open(async ({ path, headers, body }) => {
    const plain = Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(':')));
    const request = http.request({
      host: '127.0.0.1',
      port: server.address().port,
      path,
      method: 'POST',
      headers: plain,
    });
    request.end(body);
    const response = await new Promise((done, fail) => request.on('response', done).on('error', fail));
    return { status: response.statusCode, body: Buffer.concat(await response.toArray()).toString() };
  });
  model.notifyUrl = `${gateway.url}/notify/`;
  const close = () => {
    gateway.close();
    server.close();
  };
  return { model, gateway, close };
}

test('a push service accepts and decrypts a notification, and an expired subscription is removed', async () => {
  const { model, close } = await openService();
  const node = new Node(web());
  const { endpoint, keys, clientHash } = await model.subscribe({
    userVisibleOnly: 'true',
    applicationServerKey: publicKey,
  });
  // The service's response has `keys` that are base64-encoded twice, so read the keys from its internal model instead.
  const device = {
    platform: 'web',
    endpoint,
    auth: model.subscriptions[clientHash].auth,
    key: publicKey,
    p256dh: Buffer.from(model.subscriptions[clientHash].publicKey, 'base64').toString('base64url'),
  };
  assert.ok(keys.auth);
  assert.equal((await node.notify(device, { badge: 4 })).verdict, 'sent', node.log);
  const [message] = model.getNotifications({ clientHash }).messages;
  assert.equal(JSON.parse(message).body, 'New message');
  assert.equal(JSON.parse(message).badge, 4);
  model.expireSubscription(clientHash);
  assert.equal((await node.notify(device)).verdict, 'removed');
  assert.equal(await node.stop(), 0, node.log);
  close();
});

test('headers, VAPID tokens and payload sizes follow the web push standards', async () => {
  const gateway = await Gateway.open(() => ({ status: 201 }));
  const node = new Node({ ...web(), previews: 1 });
  for (const text of ['short', 'x'.repeat(600)]) {
    const job = { wishes: { previews: true }, chats: [chat({ text, sender_name: 'Bob' })] };
    assert.equal((await node.notify(subscription(gateway), job)).verdict, 'sent');
  }
  const [small, large] = gateway.requests;
  assert.equal(decrypt(small).toString().replace(/\0+$/, ''), decrypt(small).toString());
  assert.deepEqual(JSON.parse(decrypt(small)).body, 'short');
  assert.equal(JSON.parse(decrypt(large)).title, 'Bob');
  assert.ok(small.body.length < 700 && large.body.length < 2200 && small.body.length !== large.body.length);
  assert.notDeepEqual(small.body.subarray(0, 86), large.body.subarray(0, 86)); // fresh salt and key each time
  assert.equal(small.headers['content-encoding'], 'aes128gcm');
  assert.equal(small.headers.urgency, 'high');
  assert.match(small.headers.topic, /^[A-Za-z0-9]{1,32}$/);
  assert.ok(small.headers.ttl > 600000 && small.headers.ttl <= 604800);
  assert.equal(small.headers.authorization, large.headers.authorization);
  const [, token, key] = small.headers.authorization.match(/^vapid t=([^,]+), k=(.+)$/);
  assert.equal(key, publicKey);
  const { payload } = await jwtVerify(token, await importJWK(jwk, 'ES256'), { audience: gateway.url });
  assert.equal(payload.sub, 'mailto:admin@example.com');
  assert.ok(payload.exp - Date.now() / 1000 <= 86400);
  const other = await node.notify({ ...subscription(gateway), key: 'BOther' });
  assert.equal(other.verdict, 'dropped');
  assert.equal(gateway.requests.length, 2);
  assert.equal(await node.stop(), 0, node.log);
  gateway.close();
});

test('a push service that supports only HTTP/1.1 works', async () => {
  let received = 0;
  const server = https.createServer(localhost, (request, response) => {
    request.resume().on('end', () => response.writeHead(++received && 201).end());
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  const node = new Node(web());
  const url = `https://localhost:${server.address().port}`;
  const results = await Promise.all(Array.from({ length: 30 }, () => node.notify(subscription({ url }))));
  assert.ok(
    results.every(({ verdict }) => verdict === 'sent'),
    JSON.stringify(results),
  );
  assert.equal(received, 30);
  assert.equal(await node.stop(), 0, node.log);
  server.closeAllConnections();
  server.close();
});

test('without previews, no request, log line or metric contains message text', async () => {
  const canary = 'canary7391';
  const gateway = await Gateway.open(() => ({ status: 400, body: { reason: 'BadTtl' } }));
  const node = new Node({ ...web(), previews: 0 });
  const job = {
    wishes: { previews: true },
    chats: [chat({ text: canary, name: canary, sender_name: canary, chat: `default/${canary}` })],
  };
  assert.equal((await node.notify(subscription(gateway), job)).verdict, 'dropped');
  const [request] = gateway.requests;
  await node.logged(/push_refused/);
  const seen = decrypt(request).toString() + JSON.stringify(request.headers) + node.log + (await node.stats());
  assert.ok(seen.includes('New message'));
  assert.ok(!seen.includes(canary));
  assert.equal(await node.stop(), 0, node.log);
  gateway.close();
});
