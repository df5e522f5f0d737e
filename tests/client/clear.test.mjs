// Clears chats on a real server. The conformance scenarios cover the order of events on one device.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Client as WireClient } from '../lib/client.mjs';
import { until } from '../lib/cluster.mjs';
import { needs, oldClient, PREVIOUS } from '../sdk/lib/releases.mjs';
import { CLIENTS } from './lib/clients.mjs';
import { createGroup, deliver, readHistory, receive, Site } from './lib/encryption/site.mjs';
import { Real } from './lib/real.mjs';

let server, key;
before(async () => {
  server = await Real.up({ EDGE_RATE: 100000, EDGE_BURST: 100000 });
  key = server.command('key', 'make', 'backend', '--rights', 'read,manage,as,admin,users');
  await server.restart();
});
after(() => server.stop());

async function call(user, type, fields) {
  const id = /^(send|message\.|chat\.(create|add|leave|convert|delete))/.test(type) && { client_msg_id: randomUUID() };
  const { frame } = await server.call(user === key ? key : server.token(user), type, { ...id, ...fields });
  if (frame.type === 'error') throw Object.assign(new Error(frame.message), { name: frame.name });
  return frame;
}
async function enter(t, user, Client) {
  const client = await server.enter(user, { file: null }, Client);
  t.after(() => client.close());
  return client;
}
const textsOf = ({ messages = [] }) => messages.filter(({ kind }) => kind === 'text').map(({ body }) => body);

test('the bound applies to the reads of one user, and not to exports or admin access', async () => {
  const { chat, seq } = await call('ann', 'send', { to: 'bob', body: 'secret', mentions: ['bob'] });
  const { seq: end } = await call('ann', 'message.pin', { chat, seq });
  assert.equal(textsOf(await call('bob', 'search', { query: 'secret' })).length, 1);
  await call(key, 'chat.clear', { chat, seq: end, as: 'bob' });
  await call('bob', 'chat.clear', { chat, seq });

  const page = await call('bob', 'history', { chat });
  assert.deepEqual([textsOf(page), page.oldest_available, page.last_seq], [[], end + 1, end]);
  const { cleared_seq, last, pinned = [], unread = 0, read_seq = 0 } = await call('bob', 'chat.get', { chat });
  assert.deepEqual([cleared_seq, last.hidden, last.body ?? '', pinned, unread, read_seq], [end, true, '', [], 0, 0]);
  assert.equal((await call('bob', 'unread')).mentions ?? 0, 0);
  await call('ann', 'message.edit', { chat, seq, body: 'secret again' });
  assert.deepEqual(textsOf(await call('bob', 'search', { query: 'secret' })), []);
  assert.doesNotMatch(JSON.stringify(await call('bob', 'history', { chat, around: seq })), /secret/);

  for (const reader of ['ann', key])
    assert.deepEqual(textsOf(await call(reader, 'history', { chat })), ['secret again']);
  await call('bob', 'chat.clear', { chat, seq: (await call('bob', 'send', { chat, body: 'my own words' })).seq });
  const file = `${server.data}/export`;
  server.command('user', 'export', '--user', 'bob', '--to', file);
  assert.match(readFileSync(file, 'utf8'), /my own words/);
});

test('a client that previews metadata changes sees no cleared one', async (t) => {
  const { chat } = await call('meta', 'chat.create', { name: 'Desk' });
  const { seq } = await call('meta', 'chat.update', { chat, client_msg_id: 'update', metadata: { state: 'new' } });
  await call('meta', 'chat.clear', { chat, seq });
  const old = new WireClient(server, 'meta', { features: ['edits'] });
  t.after(() => old.stop());
  await old.start();
  const [{ last }] = (await old.request('chats', {})).chats;
  assert.deepEqual([last.seq, last.hidden], [seq, true]);
});

test('the bound outlasts rejoining and a conversion to a channel', async () => {
  const { chat } = await call('cat', 'chat.create', { members: ['dan'] });
  const { seq } = await call('cat', 'send', { chat, body: 'old' });
  await call('dan', 'chat.leave', { chat });
  await call('dan', 'chat.clear', { chat, seq });
  await call('cat', 'chat.add', { chat, members: ['dan'] });
  await call('cat', 'send', { chat, body: 'new' });
  assert.deepEqual(textsOf(await call('dan', 'history', { chat })), ['new']);
  await call('cat', 'chat.convert', { chat, channel: true });
  assert.deepEqual(textsOf(await call('dan', 'history', { chat })), ['new']);
  await assert.rejects(call('dan', 'chat.clear', { chat, seq }), { name: 'denied' });
});

test('a deleted group leaves the list when it is cleared', async (t) => {
  const client = await enter(t, 'ida');
  const { chat } = await call('cat', 'chat.create', { members: ['ida'] });
  await call('cat', 'chat.delete', { chat });
  await until('the deletion has arrived', () => client.chat(chat)?.deleted);
  await client.clearChat(chat);
  const { cleared, deleted } = client.chat(chat);
  assert.deepEqual([cleared, deleted], [true, true]);
  assert.deepEqual((await enter(t, 'ida')).chats, []);
});

test('a group that became a channel after the user left ends when it is cleared', async (t) => {
  const { chat } = await call('cat', 'chat.create', { members: ['joe'] });
  await call('cat', 'send', { chat, body: 'old' });
  await call('joe', 'chat.leave', { chat });
  await until('the inbox has the chat', async () => (await call('joe', 'chats')).chats);
  const client = await enter(t, 'joe');
  await until('the chat is listed', () => client.chat(chat)?.last);
  await call('cat', 'chat.convert', { chat, channel: true });
  await until('the device has dropped the entries', () => !client.chat(chat).last);
  await client.clearChat(chat);
  await until('the chat has ended', () => client.chat(chat).ended);
});

test('a request for a later or another message changes nothing', async () => {
  const { chat, seq } = await call('eve', 'send', { to: 'fay', body: 'kept' });
  for (const wrong of [0, seq + 1])
    await assert.rejects(call('fay', 'chat.clear', { chat, seq: wrong }), { name: 'invalid' });
  await assert.rejects(call('fay', 'chat.clear', { chat, seq, message_id: '1' }), { name: 'not_found' });
  assert.deepEqual(textsOf(await call('fay', 'history', { chat })), ['kept']);
});

for (const { name, Client } of CLIENTS) {
  test(`a client of ${PREVIOUS.release} works beside the ${name} client`, needs(PREVIOUS.commit), async (t) => {
    const { Client: OldClient } = await import(`${oldClient(PREVIOUS.commit)}/node.js`);
    const peer = await enter(t, `peer-${name}`, OldClient);
    const [client, old] = [await enter(t, name, Client), await enter(t, name, OldClient)];
    const { chat } = await peer.send({ to: name, body: 'old' });
    await until('both devices have it', () => [client, old].every((one) => one.chat(chat)?.unread === 1));
    await client.clearChat(chat);
    await until('the old device has cleared the chat', () => old.chat(chat).cleared);

    const devices = [client, old, await enter(t, name, Client), await enter(t, name, OldClient)];
    for (const device of devices) {
      const { cleared, unread } = device.chat(chat);
      assert.deepEqual([textsOf(await device.history(chat)), cleared, unread], [[], true, 0]);
    }
    await peer.send({ chat, body: 'new' });
    await until('all devices have it', () => [peer, ...devices].every(({ told }) => told.includes('new')));
    for (const device of devices)
      assert.deepEqual([textsOf(await device.history(chat)), device.chat(chat).unread], [['new'], 1]);
    assert.deepEqual([textsOf(await peer.history(chat)), peer.chat(chat).othersReadSeq], [['old', 'new'], 0]);
  });
}

test('no decrypted copy stays on a device, in a message, a preview, a quote or an edit', async (t) => {
  const site = await Site.up(t);
  const [ann, bob, tablet] = await site.logins(['ann', 'bob', 'bob']);
  const chat = await createGroup(ann, bob);
  const stores = (client, text) => JSON.stringify([...client.rows.values]).includes(text);
  const { seq } = await deliver(ann, chat, 'the first text', bob, tablet);
  const reply = await ann.send({ chat, body: 'the reply', replyTo: seq });
  for (const device of [bob, tablet]) await receive(device, reply);
  assert.ok(stores(tablet, 'the first text'));

  await bob.clearChat(chat, seq);
  await until('the copies are gone', () => ![bob, tablet].some((one) => stores(one, 'the first text')));
  await ann.edit(chat, seq, 'the first text again');
  await deliver(ann, chat, 'the last text', bob, tablet);
  assert.ok(!stores(tablet, 'the first text'));
  assert.deepEqual(await readHistory(tablet, chat), ['the reply', 'the last text']);
  assert.deepEqual(await tablet.search('first'), []);

  await bob.clearChat(chat);
  await until('the preview is gone', () => ![bob, tablet].some((one) => stores(one, 'the last text')));
});
