// End-to-end tests of push notifications with real processes and a mock APNs gateway, including crashes of the push
// node and the store.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { longId } from '../lib/long_id.mjs';
import { Gateway, apns, environment } from '../push/lib.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

const NOTIFY_MS = 20000;
const handlers = new Map(); // device token -> handler; the default responds with 200 at once
let gateway, stable, crashing; // `stable` and `crashing` are { cluster, ann }. Tests kill nodes only in `crashing`.

const notifications = (token) => gateway.requests.filter(({ path }) => path.endsWith(`/${token}`));
const details = () =>
  `${gateway.requests.map(({ path, body }) => `${path} ${body}`).join('\n')}\n${stable.cluster.tails()}${crashing.cluster.tails()}`;
const notified = (token, times = 1, ms = NOTIFY_MS) =>
  until(`${token} is notified`, () => notifications(token).length >= times, ms, details);

before(async () => {
  gateway = await Gateway.open(async ({ path }) => (await handlers.get(path.split('/').at(-1))?.()) ?? { status: 200 });
  const settings = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const all = Object.fromEntries(settings.map(([name, value]) => [name.slice('PARLEY_'.length), value]));
  const start = async () => {
    const cluster = await Cluster.up({ edges: 1, routers: 1, push: 1, env: { all } });
    const ann = new Client(cluster, 'ann');
    await ann.start();
    return { cluster, ann };
  };
  [stable, crashing] = await Promise.all([start(), start()]);
});

after(async () => {
  for (const fixture of [stable, crashing]) fixture?.ann.stop();
  await Promise.all([stable?.cluster.stop(), crashing?.cluster.stop()]);
  gateway?.close();
});

// Registers a phone for push notifications and disconnects it.
async function registerPhone(cluster, user, token) {
  const phone = new Client(cluster, user, { device: 'phone' });
  await phone.start();
  await phone.request('device.push', { platform: 'apns', token });
  phone.stop();
  return phone;
}

// Calls `what`, which crashes a node, after the gateway has received a notification but before it responds. Expects
// exactly one retry of the notification.
async function crashWhileSending(user, token, what) {
  const { cluster, ann } = crashing;
  await registerPhone(cluster, user, token);
  handlers.set(token, async () => {
    handlers.delete(token);
    await what(cluster);
  });
  await ann.send({ to: user }, 'hello');
  await notified(token, 2, 40000);
  await sleep(3000);
  assert.equal(notifications(token).length, 2, details());
  const [first, second] = notifications(token);
  // The second notification replaces the first on the device.
  assert.equal(first.headers['apns-collapse-id'], second.headers['apns-collapse-id']);
}

// The tests mostly wait for notification delays, so the two groups run concurrently.
describe('push notifications', { concurrency: true }, () => {
  describe('on a healthy cluster', { concurrency: false }, () => {
    test('an offline phone gets one notification, without the message text', async () => {
      const { cluster, ann } = stable;
      await registerPhone(cluster, 'bob', 'b0b1');
      await ann.send({ to: 'bob' }, 'canary');
      await notified('b0b1');
      const [{ headers, body }] = notifications('b0b1');
      assert.equal(JSON.parse(body).aps.alert.body, 'New message');
      assert.equal(headers['apns-topic'], 'com.example.chat');
      await sleep(4000);
      assert.equal(notifications('b0b1').length, 1);
      const all = [
        ...gateway.requests.map((request) => JSON.stringify(request.headers) + request.body),
        cluster.log('push1'),
        cluster.log('store1'),
      ];
      assert.ok(!all.join('\n').includes('canary'));
    });

    test('users with the longest IDs cause and get notifications', async (t) => {
      const sender = new Client(stable.cluster, longId('from'));
      t.after(() => sender.stop());
      await Promise.all([sender.start(), registerPhone(stable.cluster, longId('to'), '10e6')]);
      await sender.send({ to: longId('to') }, 'hello');
      await notified('10e6');
      assert.equal(JSON.parse(notifications('10e6')[0].body).aps.alert.body, 'New message');
    });

    test('a message that is read before the notification is due causes none', async () => {
      const { cluster, ann } = stable;
      await registerPhone(cluster, 'cat', 'ca70');
      const laptop = new Client(cluster, 'cat', { device: 'laptop' });
      await laptop.start();
      await laptop.request('state', { state: 'active' });
      const { chat, seq } = await ann.send({ to: 'cat' }, 'hello');
      await laptop.request('read', { chat, seq });
      // bob's phone was just notified, so this notification is delayed. Waiting for it gives any notification for cat
      // time to arrive.
      await ann.send({ to: 'bob' }, 'and to somebody who sleeps');
      await notified('b0b1', 2);
      assert.equal(notifications('ca70').length, 0);
      assert.equal(JSON.parse(notifications('b0b1')[1].body).aps.alert.body, '2 new messages');
      laptop.stop();
    });

    test('a phone gets a silent notification when the message is read on another device', async () => {
      const { cluster, ann } = stable;
      await registerPhone(cluster, 'dan', 'da40');
      const { chat, seq } = await ann.send({ to: 'dan' }, 'hello');
      await notified('da40');
      const laptop = new Client(cluster, 'dan', { device: 'laptop' });
      await laptop.start();
      await laptop.request('read', { chat, seq });
      await notified('da40', 2);
      const [, { headers, body }] = notifications('da40');
      assert.equal(headers['apns-push-type'], 'background');
      assert.deepEqual(JSON.parse(body), { aps: { 'content-available': 1 }, read: true, badge: 0 });
      laptop.stop();
    });
  });

  describe('with crashes', { concurrency: false }, () => {
    test('a notification is retried once if the push node crashes while sending it', () =>
      crashWhileSending('dov', 'd040', async (cluster) => {
        await cluster.kill('push1');
        cluster.start('push1');
      }));

    test('a notification is retried once if the store crashes before it gets the result', () =>
      crashWhileSending('eve', 'e0e0', async (cluster) => {
        await cluster.kill('store1');
        cluster.start('store1');
      }));

    test('messages work without a push node, and notifications follow when one starts', async () => {
      const { cluster, ann } = crashing;
      await cluster.kill('push1');
      await registerPhone(cluster, 'fay', 'fa41');
      for (let i = 0; i < 5; i++) await ann.send({ to: 'fay' }, `message ${i}`);
      await sleep(3000);
      assert.equal(notifications('fa41').length, 0);
      cluster.start('push1');
      await notified('fa41');
      await sleep(1000);
      assert.equal(notifications('fa41').length, 1);
      assert.equal(JSON.parse(notifications('fa41')[0].body).aps.alert.body, '5 new messages');
    });
  });
});
