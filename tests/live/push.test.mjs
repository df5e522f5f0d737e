// The whole way of a notification, in real processes: a message to somebody who sleeps rings their phone through a gateway of
// this test, also when the push node or the store is killed on the way.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Gateway, apns, environment } from '../push/lib.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

const FEW_MS = 20000;
const answers = new Map(); // token -> how the gateway answers; others: at once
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

// Somebody registers a phone and puts it away.
async function sleeper(user, token) {
  const phone = new Client(cluster, user, { device: 'phone' });
  await phone.start();
  await phone.request('device.push', { platform: 'apns', token });
  phone.stop();
  return phone;
}

test('a message rings a sleeping phone once, and says nothing of what is in it', async () => {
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

test('what is read before it is due rings nobody', async () => {
  await sleeper('cat', 'ca70');
  const laptop = new Client(cluster, 'cat', { device: 'laptop' });
  await laptop.start();
  await laptop.request('state', { state: 'active' });
  const { chat, seq } = await ann.send({ to: 'cat' }, 'hello');
  await laptop.request('read', { chat, seq });
  await ann.send({ to: 'bob' }, 'and to somebody who sleeps'); // held: this phone has rung a moment ago
  await rung('b0b1', 2);
  assert.equal(rings('ca70').length, 0);
  assert.equal(JSON.parse(rings('b0b1')[1].body).aps.alert.body, '2 new messages');
  laptop.stop();
});

test('a phone is told without a sound that its notification was read elsewhere', async () => {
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

// What happens between the gateway's taking the notification and its answer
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
  assert.equal(first.headers['apns-collapse-id'], second.headers['apns-collapse-id']); // the second replaces the first
}

test('a push node that dies with the job: the next one rings, at most once more', () =>
  killed('dov', 'd040', async () => {
    await cluster.kill('push1');
    cluster.start('push1');
  }));

test('a store that dies before it knows what became of the job: at most one ring more', () =>
  killed('eve', 'e0e0', async () => {
    await cluster.kill('store1');
    cluster.start('store1');
  }));

test('without any push node messages go on, and phones ring when there is one again', async () => {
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
