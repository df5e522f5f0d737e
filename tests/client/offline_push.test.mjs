// Notifications and logout in @parley/client/offline, for what the tests of all phone SDKs cannot show.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { payloadOf } from '../../sdk/conformance/runner/phone.mjs';
import { encryption } from '../../web/client/encryption/node.js';
import { Client as PlainClient } from '../../web/client/node.js';
import { Client } from '../../web/client/offline/node.js';
import { sha256 } from '../../web/client/offline/sha256.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { apnsSettings } from '../lib/apns.mjs';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

const NO_TOKEN = { token: () => '' };

let real;
before(async () => {
  real = await Real.up(() => ({ ...apnsSettings('https://localhost:1'), PARLEY_EDGE_ENCRYPT_CHATS: 'anyone' }));
});
after(() => real.stop());

async function start(t, user, options, Kind = Client) {
  const client = real.client(user, options, Kind);
  t.after(() => client.close());
  await client.connect();
  return client;
}

function newStorage() {
  const rows = new MemoryRows();
  return () => rows;
}

const register = (client) => client.registerPush({ platform: 'apns', token: sha256(client.user) });
const registrations = async (user) => (await real.call(real.token(user), 'pushes', {})).frame.devices?.length ?? 0;

test('the hash of a notification equals SHA-256 at each length around the block boundaries', () => {
  for (let length = 0; length < 200; length++) {
    const text = `é\0${'x'.repeat(length)}`;
    assert.equal(sha256(text), createHash('sha256').update(text).digest('hex'));
  }
});

test('erase() removes the registration, also in a later run that is still connecting', async (t) => {
  for (const [user, Kind] of Object.entries({ una: PlainClient, val: Client })) {
    const storage = newStorage();
    const first = await start(t, user, { storage }, Kind);
    await register(first);
    await first.close();
    assert.equal(await registrations(user), 1);
    await (await start(t, user, { storage }, Kind)).erase();
    assert.equal(await registrations(user), 0);
  }
});

test('a registration without a secret is never reported as removed, until the storage registers again', async (t) => {
  const storage = newStorage();
  const plain = await start(t, 'ann', { storage }, PlainClient); // it sends no secret
  await register(plain);
  await plain.close();
  const ann = await start(t, 'ann', { storage, ...NO_TOKEN });
  assert.deepEqual([await ann.logout(), await ann.finishLogout()], ['deletePushToken', 'deletePushToken']);
  const next = await start(t, 'amy', { storage });
  await next.registerPush({ platform: 'apns', token: sha256('ann') });
  assert.equal(await next.logout(), 'done');
  await until('the push token has left its previous owner', async () => (await registrations('ann')) === 0);
});

test("an unfinished logout never gets a token that is meant for another server's address", async (t) => {
  const storage = newStorage();
  const plain = await start(t, 'ida', { storage }, PlainClient);
  await register(plain);
  await plain.close();
  assert.equal(await (await start(t, 'ida', { storage, ...NO_TOKEN })).logout(), 'deletePushToken');

  // The second address leads to the same server, so a token that is sent to the first one removes the registration.
  const proxy = createServer((socket) => {
    const upstream = connect(real.port, '127.0.0.1').on('error', () => socket.destroy());
    socket.on('error', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  }).listen(0, '127.0.0.1');
  t.after(() => proxy.close());
  await once(proxy, 'listening');
  const elsewhere = await start(t, 'ida', { storage, url: `http://127.0.0.1:${proxy.address().port}` });
  await elsewhere.live();
  assert.deepEqual([await elsewhere.finishLogout(), await registrations('ida')], ['deletePushToken', 1]);
  await elsewhere.close();

  const again = await start(t, 'ida', { storage });
  await until('the same address gets the token', async () => (await again.finishLogout()) === 'done');
  assert.equal(await registrations('ida'), 0);
});

test('a registration without a secret gets one when the app registers again', async (t) => {
  const storage = newStorage();
  for (const Kind of [PlainClient, Client]) {
    const client = await start(t, 'bea', { storage }, Kind);
    await register(client);
    await client.close();
  }
  const bea = await start(t, 'bea', { storage, ...NO_TOKEN });
  assert.deepEqual([await bea.logout(), await registrations('bea')], ['done', 0]);
});

test('a logout notices that another client has replaced the registration', async (t) => {
  const storage = newStorage();
  for (const Kind of [Client, PlainClient]) {
    const client = await start(t, 'fay', { storage }, Kind);
    await register(client);
    await client.close();
  }
  const fay = await start(t, 'fay', { storage, ...NO_TOKEN });
  assert.deepEqual([await fay.logout(), await registrations('fay')], ['deletePushToken', 1]);
});

test('endPush() does not report a registration without the secret as removed', async (t) => {
  const plain = newStorage();
  await register(await start(t, 'joy', { storage: plain }, PlainClient));
  assert.equal(await real.client('joy', { storage: plain, ...NO_TOKEN }, Client).endPush(), 'deletePushToken');
});

test('a registration through request() gets the secret too', async (t) => {
  const storage = newStorage();
  const first = await start(t, 'gus', { storage });
  await first.request('device.push', { platform: 'apns', token: sha256('gus') });
  await first.close();
  const gus = await start(t, 'gus', { storage, ...NO_TOKEN });
  assert.deepEqual([await gus.logout(), await registrations('gus')], ['done', 0]);
});

test('a logout uses the token if only the socket reaches the server', async (t) => {
  const hal = await start(t, 'hal');
  await register(hal);
  const { fetch } = globalThis;
  t.after(() => (globalThis.fetch = fetch));
  globalThis.fetch = async (url, options) =>
    `${url}`.endsWith('push.remove') ? new Response("a proxy's page", { status: 404 }) : fetch(url, options);
  assert.deepEqual([await hal.logout(), await registrations('hal')], ['done', 0]);
});

test('a pending logout is retried while the program runs', async (t) => {
  const cat = await start(t, 'cat');
  await register(cat);
  await real.kill();
  assert.equal(await cat.logout(), 'pending');
  await real.start();
  await until('the registration is removed', async () => (await registrations('cat')) === 0);
});

test('a client with encryption encrypts a reply to a notification', async (t) => {
  const dan = await start(t, 'dan', { encryption: encryption() });
  await dan.live();
  const { chat } = await dan.createGroup('Secret', [], { encrypted: true });
  dan.reply(payloadOf(dan.connection.device, chat), 'canary');
  await until('the reply arrives', () => dan.told.includes('canary'));
  const { frame } = await real.call(real.token('dan'), 'history', { chat });
  assert.ok(dan.chat(chat).last.encrypted && !JSON.stringify(frame).includes('canary'));
});

test('at most 1,000 actions wait for their chats, and they survive a failure of the storage', async (t) => {
  const storage = newStorage();
  const eve = await start(t, 'eve', { storage, ...NO_TOKEN });
  const payload = payloadOf('phone', 'g:unknown');
  eve.reply(payload, 'kept').catch(() => {});
  for (let i = 1; i < 1000; i++) eve.markRead(payload).catch(() => {});
  await assert.rejects(eve.reply(payload, 'one too many'), { name: 'outbox_full' });
  storage().write = () => Promise.reject(new Error('the disk is full'));
  eve.saveDraft('g:unknown', 'text');
  await eve.once('error');
  await until('the client continues in memory', () => eve.pending.some(({ type }) => type === 'draft'));
  assert.equal(eve.pending.filter(({ fields }) => fields.body === 'kept').length, 1);
});
