// End-to-end tests of push notifications with real processes and a mock APNs gateway, including crashes of the push
// node and the store.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Gateway, apns, environment } from '../push/lib.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

const FEW_MS = 20000;
const answers = new Map(); // device token -> handler; the default responds with 200 at once
let cluster, gateway, ann;

const rings = (token) => gateway.requests.filter(({ path }) => path.endsWith(`/${token}`));
const tell = () => `${gateway.requests.map(({ path, body }) => `${path} ${body}`).join('\n')}\n${cluster.tails()}`;
const rung = (token, times = 1, ms = FEW_MS) => until(`${token} rings`, () => rings(token).length >= times, ms, tell);

before(async () => {
  gateway = await Gateway.open(async ({ path }) => (await answers.get(path.split('/').at(-1))?.()) ?? { status: 200 });
  const settings = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const all = Object.fromEntries(settings.map(([name, value]) => [name.slice('PARLEY_'.length), value]));
  cluster = await Cluster.up({ edges: 1, routers: 1, push: 1, env: { all } });
  ann = new Client(cluster, 'ann');
  await ann.start();
});

after(async () => {
  ann?.stop();
  await cluster?.stop();
  gateway?.close();
});

// Registers a phone for push notifications and disconnects it.
async function sleeper(user, token) {
  const phone = new Client(cluster, user, { device: 'phone' });
  await phone.start();
  await phone.request('device.push', { platform: 'apns', token });
  phone.stop();
  return phone;
}

test('an offline phone gets one notification, without the message text', async () => {
  await sleeper('bob', 'b0b1');
  await ann.send({ to: 'bob' }, 'canary');
  await rung('b0b1');
  const [{ headers, body }] = rings('b0b1');
  assert.equal(JSON.parse(body).aps.alert.body, 'New message');
  assert.equal(headers['apns-topic'], 'com.example.chat');
  await sleep(4000);
  assert.equal(rings('b0b1').length, 1);
  const all = [
    ...gateway.requests.map((request) => JSON.stringify(request.headers) + request.body),
    cluster.log('push1'),
    cluster.log('store1'),
  ];
  assert.ok(!all.join('\n').includes('canary'));
});

test('a message that is read before the notification is due causes none', async () => {
  await sleeper('cat', 'ca70');
  const laptop = new Client(cluster, 'cat', { device: 'laptop' });
  await laptop.start();
  await laptop.request('state', { state: 'active' });
  const { chat, seq } = await ann.send({ to: 'cat' }, 'hello');
  await laptop.request('read', { chat, seq });
  await ann.send({ to: 'bob' }, 'and to somebody who sleeps'); // delayed, because this phone was just notified
  await rung('b0b1', 2);
  assert.equal(rings('ca70').length, 0);
  assert.equal(JSON.parse(rings('b0b1')[1].body).aps.alert.body, '2 new messages');
  laptop.stop();
});

test('a phone gets a silent notification when the message is read on another device', async () => {
  await sleeper('dan', 'da40');
  const { chat, seq } = await ann.send({ to: 'dan' }, 'hello');
  await rung('da40');
  const laptop = new Client(cluster, 'dan', { device: 'laptop' });
  await laptop.start();
  await laptop.request('read', { chat, seq });
  await rung('da40', 2);
  const [, { headers, body }] = rings('da40');
  assert.equal(headers['apns-push-type'], 'background');
  assert.deepEqual(JSON.parse(body), { aps: { 'content-available': 1 }, read: true, badge: 0 });
  laptop.stop();
});

// Runs what() after the gateway has received a notification but before it responds. Expects exactly one retry.
async function killed(user, token, what) {
  await sleeper(user, token);
  answers.set(token, async () => {
    answers.delete(token);
    await what();
  });
  await ann.send({ to: user }, 'hello');
  await rung(token, 2, 40000);
  await sleep(3000);
  assert.equal(rings(token).length, 2, tell());
  const [first, second] = rings(token);
  // The second notification replaces the first on the device.
  assert.equal(first.headers['apns-collapse-id'], second.headers['apns-collapse-id']);
}

test('a notification is retried once if the push node crashes while sending it', () =>
  killed('dov', 'd040', async () => {
    await cluster.kill('push1');
    cluster.start('push1');
  }));

test('a notification is retried once if the store crashes before it gets the result', () =>
  killed('eve', 'e0e0', async () => {
    await cluster.kill('store1');
    cluster.start('store1');
  }));

test('messages work without a push node, and notifications follow when one starts', async () => {
  await cluster.kill('push1');
  await sleeper('fay', 'fa41');
  for (let i = 0; i < 5; i++) await ann.send({ to: 'fay' }, `message ${i}`);
  await sleep(3000);
  assert.equal(rings('fa41').length, 0);
  cluster.start('push1');
  await rung('fa41');
  await sleep(1000);
  assert.equal(rings('fa41').length, 1);
  assert.equal(JSON.parse(rings('fa41')[0].body).aps.alert.body, '5 new messages');
});
