// Messages that name a predecessor, on a real server. The conformance suite covers the SDK's reaction to each error.
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Outbox } from '../../web/client/outbox.js';
import { offload } from '../lib/cold.mjs';
import { Real } from './lib/real.mjs';

test('pipelined messages', async (t) => {
  const server = await Real.up();
  t.after(() => server.stop());
  const send = async (user, to, id, predecessor) => {
    const message = { to, client_msg_id: id, body: id, predecessor };
    const { status, frame } = await server.call(server.token(user), 'send', message);
    return status === 200 ? `${frame.dup ? 'duplicate' : 'stored'} ${frame.seq}` : `${status} ${frame.name}`;
  };

  await t.test('the predecessor must be a stored message of the same sender and chat', async () => {
    assert.equal(await send('ann', 'bob', 'b', 'a'), '409 out_of_order');
    assert.equal(await send('ann', 'bob', 'a'), 'stored 1');
    assert.equal(await send('bob', 'ann', 'b', 'a'), '409 out_of_order');
    assert.equal(await send('ann', 'cat', 'b', 'a'), '409 out_of_order');
    assert.equal(await send('ann', 'bob', 'b', 'a'), 'stored 2');
  });
  await t.test('a retry may name another predecessor, or none', async () => {
    for (const other of ['unknown', undefined]) assert.equal(await send('ann', 'bob', 'b', other), 'duplicate 2');
  });
  await t.test('a predecessor that can never be stored is invalid', async () => {
    for (const bad of ['c', 'a b', 'x'.repeat(65)]) assert.equal(await send('ann', 'bob', 'c', bad), '400 invalid');
  });
  await t.test('a cold predecessor counts, even while the cold store is down', async () => {
    await send('ann', 'bob', 'c'); // a chat's first and last entries stay local
    await server.until('the second message is cold', () => offload(server));
    renameSync(join(server.data, 'cold'), join(server.data, 'away'));
    assert.equal(await send('ann', 'bob', 'd', 'b'), 'stored 4');
  });
  await t.test('a burst to a new direct chat keeps its order around rejected messages', async (t) => {
    const dan = await server.enter('dan');
    t.after(() => dan.close());
    assert.ok(dan.connection.server.features.includes('pipelining'));
    const burst = Array.from({ length: 50 }, (_, i) => ({
      to: 'eve',
      body: `${i}`,
      replyTo: i % 10 ? undefined : 999,
    }));
    const results = await Promise.allSettled(burst.map((message) => dan.send(message)));
    assert.deepEqual(
      results.flatMap(({ value }) => value?.seq ?? []),
      Array.from({ length: 45 }, (_, i) => i + 1),
    );
  });
  await t.test('the messages behind a rejected one can be cancelled', async (t) => {
    const fay = await server.enter('fay');
    t.after(() => fay.close());
    // The edge rejects the first at once. The store rejects the second together with its followers.
    for (const [round, flaw] of [{ contentType: 'x'.repeat(1000) }, { replyTo: 999 }].entries()) {
      const ids = [0, 1, 2, 3].map((i) => `m${round}-${i}`);
      const sends = ids.map((id, i) => fay.send({ to: 'gus', body: id, clientMsgId: id, ...(i === 0 && flaw) }));
      const results = Promise.allSettled(sends);
      const cancelled = await sends[0].catch(() => Promise.all(ids.slice(2).map((id) => fay.cancel(id))));
      assert.deepEqual(cancelled, [true, true]);
      assert.equal((await results)[1].value.seq, round + 1);
    }
  });
});

test('all chats together have at most 32 followers, and fewer long ones', () => {
  const followers = (body) => {
    const outbox = new Outbox(() => undefined);
    for (let i = 0; i < 100; i++) outbox.put({ id: `${i}`, type: 'send', fields: { chat: `g:${i % 2}`, body } });
    for (const item of outbox.next()) outbox.allowFollower(item);
    let count = 0;
    for (let item = outbox.nextFollower(); item; item = outbox.nextFollower(), count++) outbox.allowFollower(item);
    return count;
  };
  assert.deepEqual([followers('short'), followers('x'.repeat(16000))], [32, 8]);
});
