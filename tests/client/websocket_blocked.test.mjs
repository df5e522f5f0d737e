// Behaviour on a network that blocks WebSockets: close() still sends pending messages, and switching back to a
// WebSocket does not interrupt the connection.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { freePort, sleep, until } from '../lib/cluster.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { Real } from './lib/real.mjs';

const folder = mkdtempSync(join(tmpdir(), 'parley-blocked-'));
let real, gateway, url, bob;

before(async () => {
  real = await Real.up();
  gateway = await Gateway.up(real.port);
  url = `ws://127.0.0.1:${gateway.port}`;
  bob = real.client('bob');
  await bob.connect();
  await until('bob is online', () => bob.connection.live);
});
beforeEach(() => {
  gateway.set(403);
  bob.told = [];
});
after(async () => {
  await bob?.close();
  await gateway?.stop();
  await real?.stop();
  rmSync(folder, { recursive: true, force: true });
});

// Sends messages without awaiting them, then closes. Returns the bodies that were confirmed before close() resolved.
async function run(user, bodies, { to = 'bob', ...options } = {}) {
  const client = real.client(user, { url, ...options });
  const answers = [];
  client.connect();
  for (const body of bodies)
    client.send({ to, body }).then(
      () => answers.push(body),
      () => {},
    );
  await client.close();
  return answers;
}

test('close() sends messages that were not awaited, over long polling', async () => {
  assert.deepEqual(await run('ann', ['1', '2', '3']), ['1', '2', '3']);
  await until('all messages arrive', () => bob.told.length === 3);
  assert.deepEqual(bob.told, ['1', '2', '3']);
});

test('a listener that awaits its reply still receives the next message', { timeout: 60000 }, async () => {
  const dan = real.client('dan', { url });
  dan.on('message', ({ sender, chat, body }) =>
    sender === 'bob' ? dan.send({ chat, body: `re ${body}` }) : undefined,
  );
  await dan.connect();
  await dan.live();
  bob.told = [];
  for (const body of ['a', 'b', 'c']) await bob.send({ to: 'dan', body });
  await until(
    'all messages are answered',
    () => bob.told.includes('re c'),
    60000,
    () => bob.told.join(),
  );
  await dan.close();
  bob.told = [];
});

test('close() also sends messages that an earlier run left in the file', async () => {
  const file = join(folder, 'cat.log');
  const left = Array.from({ length: 20 }, (_, i) => `${i}`);
  assert.deepEqual(await run('cat', left, { file, url: `ws://127.0.0.1:${await freePort(0)}` }), []);
  assert.deepEqual(await run('cat', ['new'], { file, to: 'eve' }), ['new']);
  await until('all messages arrive', () => bob.told.length === left.length);
  assert.deepEqual(bob.told, left);
  const again = real.client('cat', { file });
  await again.connect();
  assert.deepEqual(again.pending, []);
  await again.close();
});

test('switching from polling to a WebSocket causes no disconnect and no lost, duplicated or reordered message', {
  timeout: 60000,
}, async () => {
  const dan = real.client('dan', { url });
  await dan.connect();
  await until('dan is online over long polling', () => dan.connection.live && gateway.polls > 0);
  const states = new Set();
  dan.on('connection', ({ state, live }) => states.add(`${state} ${live}`));
  gateway.set('pass');
  const sent = [];
  for (let i = 0, end = 0; end < 10; i++) {
    sent.push(`${i}`);
    await Promise.all([dan.send({ to: 'bob', body: `${i}` }), bob.send({ to: 'dan', body: `b${i}` })]);
    if (gateway.sockets.size > 0) end++;
    await sleep(10); // limits the message rate
  }
  const from = (client, isBob) => client.told.filter((body) => body.startsWith('b') === isBob);
  await until('all messages arrive', () => [dan, bob].every((client) => client.told.length === 2 * sent.length));
  for (const client of [dan, bob])
    assert.deepEqual([from(client, false), from(client, true)], [sent, sent.map((body) => `b${body}`)]);
  await until('a second welcome arrives', () => states.size > 0);
  assert.deepEqual([...states], ['online true']);
  await dan.close();
});
