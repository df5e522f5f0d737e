// Runs examples/calls.mjs against a real server.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { endRinging, startCall } from '../../examples/calls.mjs';
import { Backend } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real, backend;
before(async () => {
  real = await Real.up();
  const key = real.command('key', 'make', 'calls', '--rights', 'read,send,manage,as,users');
  backend = new Backend({ url: real.url, key, strict: true });
});
after(() => real.stop());

/** Connects `callee`, and opens a direct chat with `caller`. `rung` lists the VoIP pushes. */
async function setUp(t, caller, callee, settings) {
  const client = await real.enter(callee);
  t.after(() => client.close());
  if (settings) await client.saveSettings(settings);
  const { chat } = await backend.call('send', { as: caller, to: callee, body: 'Hello' });
  await until('the callee has the chat', () => client.chat(chat));
  const rung = [];
  const dial = (room = randomUUID()) => startCall(backend, { chat, caller, room }, (...push) => rung.push(push));
  return { client, chat, rung, dial };
}

test('a call rings the callee, and only one device answers it', async (t) => {
  const { client, chat, rung, dial } = await setUp(t, 'ann', 'bob');
  const shown = () => client.chat(chat).last.metadata;
  const call = await dial();
  assert.deepEqual(rung, [['bob', call]]);
  await until('bob has the room', () => shown()?.room === call.room);
  for (const user of ['ann', 'eve'])
    await assert.rejects(endRinging(backend, call, user, 'answered'), { name: 'conflict' });

  const changes = [];
  client.on('changed', ({ metadata }) => void changes.push(metadata.call));
  const answers = await Promise.allSettled([1, 2].map(() => endRinging(backend, call, 'bob', 'answered')));
  assert.deepEqual(answers.map(({ reason }) => reason?.name ?? 'won').sort(), ['conflict', 'won']);
  await until('the ringing stops', () => changes.includes('answered'));
  assert.deepEqual([await dial(call.room), rung.length], [call, 1]);
});

test('a call that the caller has cancelled cannot be answered', async (t) => {
  const call = await (await setUp(t, 'cat', 'dan')).dial();
  await endRinging(backend, call, 'cat', 'missed');
  await assert.rejects(endRinging(backend, call, 'dan', 'answered'), { name: 'conflict' });
});

test('a stranger, a blocked user and a banned user ring no phone', async (t) => {
  const { client, chat, rung, dial } = await setUp(t, 'lou', 'kim', { requests: true });
  await dial();
  assert.equal(rung.length, 0);
  await client.answer(chat, true);
  await dial();
  assert.equal(rung.length, 1);

  await client.block('lou', true);
  await until('the block applies to the chat', async () => {
    const { seq } = await backend.call('send', { chat, as: 'lou', body: 'Hello?' });
    return (await backend.call('history', { chat, as: 'kim' })).messages.every((message) => message.seq !== seq);
  });
  await dial();
  assert.equal(rung.length, 1);

  await backend.call('user.ban', { user: 'lou' });
  await until('the ban applies', () =>
    dial().then(
      () => false,
      ({ name }) => name === 'banned',
    ),
  );
});
