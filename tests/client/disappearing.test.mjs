// Disappearing messages on a real server: over HTTP, on the server's disk, and in the SDK. The tests run concurrently,
// because each waits for a timer.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parley, sleep, tempDir, until } from '../lib/cluster.mjs';
import { post } from '../lib/old_data.mjs';
import { startServer } from '../lib/server.mjs';
import { Real } from './lib/real.mjs';

const SECRET = 'XQZJVKWY';
const TIMER_S = 15; // long enough for the requests that need the message, also on a busy machine
const hasSecret = (value) => JSON.stringify(value).includes(SECRET);
const request = (server, user, type, fields, claims) =>
  post(server, type, { client_msg_id: randomUUID(), ...fields }, server.token(user, claims));

describe('disappearing messages', { concurrency: true }, () => {
  let real;
  const call = (...args) => request(real, ...args);
  before(async () => {
    real = await Real.up((data) => ({ STORE_FORGET_S: '2', MEDIA_DIR: join(data, 'media') }));
  });
  after(() => real.stop());

  for (const [name, kind] of Object.entries({ direct: { kind: 'direct' }, group: {}, channel: { channel: true } }))
    test(`${name}: no request returns the message afterwards, and it leaves the disk`, async () => {
      const [ann, bob] = [`ann-${name}`, `bob-${name}`];
      const { chat } = await call(ann, 'chat.create', { ...kind, members: [bob] });
      const file = { content_type: 'image/png', size: 3 };
      const { url, ref } = await call(ann, 'upload', { chat, ...file });
      const put = { method: 'PUT', body: 'png', headers: { 'Content-Type': file.content_type } };
      assert.ok((await fetch(new URL(url, real.url), put)).ok);
      assert.equal((await call(bob, 'chat.rules', { chat, disappear_s: 9 })).type, name === 'direct' ? 'ack' : 'error');
      await call(ann, 'chat.rules', { chat, disappear_s: TIMER_S });
      assert.equal((await call(bob, 'chat.get', { chat })).rules.disappear_s, TIMER_S);
      const { seq, ts_ms } = await call(ann, 'send', { chat, body: SECRET, attachments: [{ ref, ...file }] });
      assert.match((await call(bob, 'send', { to: 'eve', forward: { chat, seq } })).message, /cannot be forwarded/);
      assert.equal((await call(bob, 'download', { chat, seq, ref })).type, 'link');
      await call(ann, 'message.edit', { chat, seq, body: `${SECRET} again` });
      await call(ann, 'message.pin', { chat, seq });
      await call(ann, 'chat.rules', { chat, no_disappear: true });
      await call(ann, 'send', { chat, body: 'stays', reply_to: seq });
      const read = () =>
        Promise.all([
          call(bob, 'history', { chat }),
          call(bob, 'search', { chat, query: SECRET }),
          call(bob, 'chat.get', { chat }),
        ]);
      assert.ok((await read()).every(hasSecret));

      await sleep(ts_ms + TIMER_S * 1000 - Date.now());
      await until('only the reply is unread', async () => (await call(bob, 'chat.get', { chat })).unread === 1);
      const [{ messages }, found, summary] = await read();
      assert.ok(!hasSecret([messages, found, summary]));
      assert.equal(messages[seq - 1].expires_ms, ts_ms + TIMER_S * 1000);
      assert.ok(messages.at(-1).disappeared && messages.at(-1).ts_ms >= ts_ms + TIMER_S * 1000);
      assert.deepEqual([summary.pinned, summary.last.body], [undefined, 'stays']);
      assert.equal((await call(bob, 'download', { chat, seq, ref })).name, 'not_found');
      await until('the text is purged', () => spawnSync('grep', ['-rq', SECRET, real.data]).status === 1);
    });

  test('a disappearance neither reorders the chats of the SDK nor counts as unread', async (t) => {
    const kim = await real.enter('kim');
    t.after(() => kim.close());
    const { chat } = await call('lee', 'chat.create', { members: ['kim'] });
    await call('lee', 'chat.rules', { chat, disappear_s: 5 });
    await call('lee', 'send', { chat, body: 'brief' });
    const newer = await call('lee', 'send', { to: 'kim', body: 'stays' });
    await until('it is no longer unread', () => kim.chat(chat)?.last?.deleted && kim.chat(chat).unread === 0);
    const fresh = await real.enter('kim');
    t.after(() => fresh.close());
    await until('a new device has both chats', () => fresh.chats.length === 2);
    for (const { chats } of [kim, fresh])
      assert.deepEqual(
        chats.flatMap(({ id, unread }) => [id, unread]),
        [newer.chat, 1, chat, 0],
      );
  });

  test('a report keeps the text for the moderator', async () => {
    const { chat } = await call('mal', 'chat.create', { members: ['sue'] });
    await call('mal', 'chat.rules', { chat, disappear_s: TIMER_S });
    const { seq } = await call('mal', 'send', { chat, body: 'an insult' });
    await call('sue', 'report', { chat, seq });
    await sleep(TIMER_S * 1000);
    await until('it disappears', async () => (await call('sue', 'chat.get', { chat })).last.deleted);
    assert.match(real.command('reports'), /an insult/);
  });

  test('an invalid timer is rejected, and a policy reserves timers for the backend', async (t) => {
    const strict = await Real.up(() => ({ EDGE_DISAPPEARING_MESSAGES: 'off' }));
    t.after(() => strict.stop());
    const { chat } = await request(strict, 'ann', 'chat.create', {});
    const set = (rules, claims) => request(strict, 'ann', 'chat.rules', { chat, ...rules }, claims);
    for (const rules of [{ disappear_s: 4 }, { disappear_s: 2419201 }, { disappear_s: 5, no_disappear: true }])
      assert.match((await set(rules)).message, /^disappear_s/);
    assert.equal((await set({ disappear_s: 5 })).name, 'denied');
    assert.equal((await set({ disappear_s: 2419200 }, { app: true })).type, 'ack');
    assert.equal((await set({ no_disappear: true })).type, 'ack');
  });

  test('devices remove the message without a server, whether they are running or not', async (t) => {
    const server = await Real.up();
    const [running, stopped, listed] = ['running', 'stopped', 'listed'].map((name) => join(tempDir(name), 'rows'));
    const clients = await Promise.all([running, stopped].map((file) => server.enter('ann', { file })));
    t.after(() => Promise.all(clients.map((client) => client.close())).then(() => server.stop()));
    const [ann] = clients;
    const { chat } = await ann.createGroup('brief', ['bob']);
    await ann.setRules(chat, { disappearS: TIMER_S });
    const { seq } = await ann.send({ chat, body: SECRET });
    await ann.edit(chat, seq, `${SECRET} again`);
    await ann.pin(chat, seq);
    await ann.setRules(chat, { disappearS: 0 });
    await ann.send({ chat, body: 'stays', replyTo: seq });
    clients.push(await server.enter('bob', { file: listed })); // has only the chat list's preview
    await until('all have the quote', () => clients.every((client) => hasSecret(client.chat(chat)?.last.quote ?? '')));
    await clients[1].close();
    await server.kill();
    const changed = [];
    ann.on('changed', (message) => changed.push(message));
    assert.equal((await ann.search(SECRET)).length, 1);

    await until('the message and the quote change', () => changed.length === 2 && !hasSecret(clients[2].chats));
    assert.ok(changed[0].deleted && changed[1].quote.deleted);
    assert.deepEqual([await ann.search(SECRET), ann.chat(chat).pinnedMessages], [[], []]);
    clients[1] = server.client('ann', { file: stopped });
    await clients[1].connect();
    assert.ok(!hasSecret([clients[1].chats, await clients[1].history(chat)]));
    await Promise.all(clients.map((client) => client.close()));
    for (const text of [running, stopped, listed].map((path) => readFileSync(path, 'utf8')))
      assert.ok(text.includes('stays') && !text.includes(SECRET));
  });
});

test('a device whose clock is ahead keeps the message', async (t) => {
  const server = await Real.up();
  const token = server.token('ann', { seconds: 86400 });
  const { now } = Date;
  t.mock.method(Date, 'now', () => now() + 3600000);
  const ann = await server.enter('ann', { token: () => token });
  t.after(() => ann.close().then(() => server.stop()));
  const { chat } = await ann.createGroup('brief', ['bob']);
  await ann.setRules(chat, { disappearS: 600 });
  await ann.send({ chat, body: SECRET });
  await until('it arrives', () => ann.told.includes(SECRET));
  await sleep(50);
  assert.ok(hasSecret(await ann.history(chat)));
});

test('a restored backup keeps its timers', async (t) => {
  const real = await Real.up();
  t.after(() => real.stop());
  const [backup, data] = ['backup', 'data'].map((name) => join(tempDir(name), name));
  const { chat } = await request(real, 'pat', 'chat.create', {});
  await request(real, 'pat', 'chat.rules', { chat, disappear_s: 5 });
  await request(real, 'pat', 'send', { chat, body: 'brief' });
  real.command('backup', '--to', backup);
  assert.equal(spawnSync(parley, ['restore', backup, '--data', data]).status, 0);
  const restored = await startServer({ data });
  t.after(() => restored.stop());
  await until('it disappears', async () => (await request(restored, 'pat', 'chat.get', { chat })).last?.deleted);
});
