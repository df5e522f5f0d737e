// Tests `parley push why`, which shows the delivery results of a user's notifications, and `parley push test`.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Gateway, apns, environment } from '../push/lib.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';

let cluster, gateway, ann;
let released; // the gateway delays its response until this promise resolves
const push = (...words) =>
  new Promise((done) =>
    execFile(parley, ['push', ...words, '--data', cluster.data], { encoding: 'utf8' }, (error, out, err) =>
      done({ code: error?.code ?? 0, out, err }),
    ),
  );
const expectOutput = async (expected, ...words) => assert.match((await push(...words)).out, expected);

before(async () => {
  gateway = await Gateway.open(async () => {
    await released;
    return { status: 200 };
  });
  const settings = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const all = Object.fromEntries(settings.map(([name, value]) => [name.slice('PARLEY_'.length), value]));
  cluster = await Cluster.up({ edges: 1, routers: 1, push: 1, env: { all } });
  ann = new Client(cluster, 'ann');
  await ann.start();
  const phone = new Client(cluster, 'bob', { device: 'phone' });
  await phone.start();
  await phone.request('device.push', { platform: 'apns', token: 'b0b1' });
  phone.stop();
});

after(async () => {
  ann?.stop();
  await cluster?.stop();
  gateway?.close();
});

test('push why shows the delivery result, or why no notification was sent', async () => {
  await expectOutput(
    /^no notifications were sent to this user in the last 7 days\nphone +apns.*never notified\n$/,
    'why',
    '--user',
    'bob',
  );
  let release;
  released = new Promise((done) => (release = done));
  const { chat, seq } = await ann.send({ to: 'bob' }, 'hello');
  const about = ['why', '--user', 'bob', '--chat', chat, '--seq', seq];
  // The notification stays pending while the push node is sending it.
  await until('the notification is pending', async () =>
    /^the notification is pending/.test((await push(...about)).out),
  );
  release();
  await until('the gateway has the notification', () => gateway.requests.length === 1);
  await until('the notification log has the result', async () =>
    / phone +accepted by the push service: 200\n$/.test((await push(...about)).out),
  );
  await expectOutput(/^no device of this user is registered/, 'why', '--user', 'ann');
  const laptop = new Client(cluster, 'bob', { device: 'laptop' }); // users can query their own results
  await laptop.start();
  const { devices, fates } = await laptop.request('pushes');
  assert.deepEqual(
    [devices.map((d) => [d.device, d.platform]), fates.map((f) => [f.device, f.verdict])],
    [[['phone', 'apns']], [['phone', 'sent']]],
  );
  laptop.stop();
  const words = ['chat', '--commands', '--user', 'bob', '--port', cluster.port, '--data', cluster.data];
  const terminal = run(parley, words, { stdio: ['pipe', 'pipe', 'inherit'] });
  let shown = '';
  terminal.stdout.on('data', (text) => (shown += text));
  terminal.stdin.end('/push\n');
  assert.equal((await terminal.ended).code, 0);
  assert.match(shown, /notifications:\n.* phone +accepted by the push service: 200\npush devices:\n +phone +apns/);
  await expectOutput(
    /^the message is not in this user's inbox\n$/,
    'why',
    '--user',
    'bob',
    '--chat',
    chat,
    '--seq',
    99,
  );
});

test('push test notifies all devices immediately and prints the results', async () => {
  const { code, out } = await push('test', '--user', 'bob');
  assert.equal(code, 0);
  assert.match(out, /^sent to 1 device\n.* phone +accepted by the push service: 200\n$/);
  assert.equal(gateway.requests.length, 2);
  const nobody = await push('test', '--user', 'ann');
  assert.equal(nobody.code, 1);
  assert.match(nobody.err, /no device of this user is registered/);
});

test('invalid arguments are rejected', async () => {
  for (const words of [
    ['why'],
    ['why', '--user', 'a b'],
    ['why', '--user', 'bob', '--seq', 1],
    ['why', '--user', 'bob', '--chat', 'c', '--seq', 0],
    ['test'],
  ]) {
    assert.equal((await push(...words)).code, 2, words.join(' '));
  }
});
