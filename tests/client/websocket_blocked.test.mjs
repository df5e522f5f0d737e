// A network that lets no WebSocket through: what a program wrote has left it when close() ends, and the way back to a WebSocket
// is no loss of the connection.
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
  await until('bob is there', () => bob.connection.live);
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

// A program that waits for nothing but close(). It has heard of its answers by then.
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

test('a program that waits for nothing but close() has sent what it wrote, by polls', async () => {
  assert.deepEqual(await run('ann', ['1', '2', '3']), ['1', '2', '3']);
  await until('all have come', () => bob.told.length === 3);
  assert.deepEqual(bob.told, ['1', '2', '3']);
});

test('a listener that waits for its answer to be sent hears the next message', { timeout: 60000 }, async () => {
  const dan = real.client('dan', { url });
  dan.on('message', ({ sender, chat, body }) =>
    sender === 'bob' ? dan.send({ chat, body: `re ${body}` }) : undefined,
  );
  await dan.connect();
  await dan.live();
  bob.told = [];
  for (const body of ['a', 'b', 'c']) await bob.send({ to: 'dan', body });
  await until(
    'all are answered',
    () => bob.told.includes('re c'),
    20000,
    () => bob.told.join(),
  );
  await dan.close();
  bob.told = [];
});

test('close() also sends what an earlier run has left in the file', async () => {
  const file = join(folder, 'cat.log');
  const left = Array.from({ length: 20 }, (_, i) => `${i}`);
  assert.deepEqual(await run('cat', left, { file, url: `ws://127.0.0.1:${await freePort(0)}` }), []);
  assert.deepEqual(await run('cat', ['new'], { file, to: 'eve' }), ['new']);
  await until('all have come', () => bob.told.length === left.length);
  assert.deepEqual(bob.told, left);
  const again = real.client('cat', { file });
  await again.connect();
  assert.deepEqual(again.pending, []);
  await again.close();
});

test('nobody hears of it when a WebSocket takes the place of the polls, and no message is lost, doubled or late', {
  timeout: 60000,
}, async () => {
  const dan = real.client('dan', { url });
  await dan.connect();
  await until('dan is online by polls', () => dan.connection.live && gateway.polls > 0);
  const states = new Set();
  dan.on('connection', ({ state, live }) => states.add(`${state} ${live}`));
  gateway.set('pass');
  const sent = [];
  for (let i = 0, end = 0; end < 10; i++) {
    sent.push(`${i}`);
    await Promise.all([dan.send({ to: 'bob', body: `${i}` }), bob.send({ to: 'dan', body: `b${i}` })]);
    if (gateway.sockets.size > 0) end++;
    await sleep(10);
  }
  const from = (client, isBob) => client.told.filter((body) => body.startsWith('b') === isBob);
  await until('all have come', () => [dan, bob].every((client) => client.told.length === 2 * sent.length));
  for (const client of [dan, bob])
    assert.deepEqual([from(client, false), from(client, true)], [sent, sent.map((body) => `b${body}`)]);
  await until('another welcome has come', () => states.size > 0);
  assert.deepEqual([...states], ['online true']);
  await dan.close();
});
