// Tests chat locks, changes of metadata alone, the metadata filter and recreated chats, over HTTP and in the SDK.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { encryption } from '../../web/client/encryption/node.js';
import { Client } from '../../web/client/node.js';
import { Cluster, until } from '../lib/cluster.mjs';
import { Poller } from '../lib/poller.mjs';

const KEY = Symbol('API key');
let server, key, bob;
let requests = 0;

async function enter(user, options) {
  const url = `ws://127.0.0.1:${server.port}/v1/ws`;
  const client = new Client({ url, user, token: () => server.token(user), ...options });
  await client.connect();
  await client.live();
  return client;
}

before(async () => {
  server = await Cluster.make({ edges: 1, routers: 1, shards: 2 });
  const words = ['key', 'make', 'shop', '--rights', 'read,send,manage,admin,as', '--data', server.data];
  key = execFileSync(server.binary, words, { encoding: 'utf8', stdio: 'pipe' }).trim();
  for (const name of server.names()) server.start(name);
  await server.wait();
  bob = await enter('bob');
});
after(async () => {
  await bob.close();
  await server.stop();
});

// Sends a request, retries it as a client would, and checks that it succeeds or fails with `error`.
async function call(user, type, fields, error = undefined) {
  const body = { client_msg_id: `r${requests++}`, ...fields };
  const response = await until(`${type} is within the rate limit`, async () => {
    const { frame } = await callApi(server, user === KEY ? key : server.token(user), type, body);
    return frame.retry !== 'same' && frame;
  });
  assert.equal(response.type === 'error' ? response.name : undefined, error, `${type}: ${response.message}`);
  return response;
}
const create = (chat, fields) => call(KEY, 'chat.create', { chat, members: ['ann', 'bob'], ...fields });
const entries = async (user, chat) => (await call(user, 'history', { chat })).messages ?? [];
const outline = async (user, chat) => (await entries(user, chat)).map(({ body, kind }) => body ?? kind);

test('only the backend changes the locked metadata of a direct chat', async () => {
  const direct = { kind: 'direct', members: ['bob'], metadata: { price: 10 }, locks: { chat_metadata: true } };
  await call('seller', 'chat.create', direct, 'denied');
  const { chat } = await call(KEY, 'chat.create', { ...direct, as: 'seller' });
  for (const user of ['seller', 'bob']) {
    await call(user, 'chat.update', { chat, metadata: {} }, 'denied');
    await call(user, 'chat.rules', { chat, locks: {} }, 'denied');
  }
  await call('stranger', 'chat.update', { chat, metadata: {} }, 'not_found');
  await call(KEY, 'chat.update', { chat, metadata: { price: 9 } });
  await until('the SDK has the price', () => bob.chat(chat)?.metadata?.price === 9);
  assert.deepEqual(bob.chat(chat).rules.locks, { chatMetadata: true });
  await call(KEY, 'chat.rules', { chat, locks: {} });
  await bob.setMetadata(chat, { price: 1 });
});

test('each lock binds even the owner, but not a retry or the backend', async () => {
  const { chat } = await call('owner', 'chat.create', { members: ['ann'] });
  const { seq } = await call('owner', 'send', { chat, body: 'offer' });
  const edit = { chat, seq, body: 'final offer', client_msg_id: 'edit' };
  await call('owner', 'message.edit', edit);
  const FORBIDDEN = {
    editing: [
      ['message.edit', { seq, body: 'x' }],
      ['message.edit', { seq, metadata: { a: 1 } }],
    ],
    leaving: [['chat.leave'], ['chat.answer', { verdict: 'decline' }]],
    deleting: [
      ['message.delete', { seq }],
      ['chat.delete'],
      ['chat.ban', { user: 'ann', delete_messages: true }],
      ['chat.rules', { keep_days: 1 }],
      ['chat.rules', { disappear_s: 5 }],
    ],
  };
  for (const [lock, forbidden] of Object.entries(FORBIDDEN)) {
    await call(KEY, 'chat.rules', { chat, locks: { [lock]: true } });
    for (const [type, fields] of forbidden)
      assert.match((await call('owner', type, { chat, ...fields }, 'denied')).message, /locked/);
    assert.equal((await call('owner', 'message.edit', edit)).dup, true);
  }
  await call('ann', 'message.delete', { chat, seq, for_me: true });
  await call('ann', 'chat.leave', { chat });
  await call(KEY, 'message.delete', { chat, seq });
});

test('an edit of the metadata alone keeps the text and the mentions', async () => {
  const { chat } = await create('offers');
  for (const attachments of [undefined, [{ ref: 'photo' }]]) {
    const { seq } = await bob.send({ chat, body: 'Offer', mentions: ['ann'], attachments });
    await bob.editMetadata(chat, seq, { offer: 'accepted' });
    await until('the SDK has the edit', () => bob.chat(chat)?.last?.seq === seq && bob.chat(chat).last.metadata);
    for (const messages of [await entries('ann', chat), (await bob.history(chat)).messages]) {
      const { body, mentions, metadata } = messages.find((one) => one.seq === seq);
      assert.deepEqual([body, mentions, metadata], ['Offer', ['ann'], { offer: 'accepted' }]);
    }
    const clearing = bob.edit(chat, seq, '', { metadata: { a: 1 }, mentions: [] });
    await (attachments ? clearing : assert.rejects(clearing, /body/));
    assert.equal((await entries('ann', chat)).find((one) => one.seq === seq).body, attachments ? undefined : 'Offer');
  }
});

test('a metadata change is flagged, and replaces the preview only for older clients', async (t) => {
  const { chat } = await create('previews', { name: 'Order' });
  await call('ann', 'send', { chat, body: 'hello' });
  await call(KEY, 'chat.update', { chat, metadata: { step: 1 } });
  const { seq } = await call(KEY, 'chat.update', { chat, name: 'Order', metadata: { step: 2 } });
  await until('the SDK has the change', () => bob.chat(chat)?.metadata?.step === 2);
  const fresh = await enter('bob');
  t.after(() => fresh.close());
  for (const { last } of [bob.chat(chat), fresh.chat(chat), await call('bob', 'chat.get', { chat })])
    assert.equal(last.body, 'hello');
  const older = new Poller({ port: server.port, token: (user) => server.token(user) }, 'bob');
  const { chats } = await until('resync arrives', async () =>
    (await older.poll()).find(({ type }) => type === 'resync'),
  );
  assert.equal(chats.find((one) => one.chat === chat).last.seq, seq);
  await call(KEY, 'chat.update', { chat, name: 'Done', metadata: { step: 3 } });
  const renames = (await entries('ann', chat)).filter(({ kind }) => kind === 'renamed');
  assert.deepEqual(
    renames.map((one) => one.metadata_only),
    [true, true, undefined],
  );
});

test('a chat list is filtered by metadata values, page by page', async () => {
  const all = [{ shop_id: 1, paid: true }, { shop_id: '1' }, { inner: { shop_id: 1 } }, { shop_id: 1 }];
  for (const [i, metadata] of all.entries()) await create(`sale-${i}`, { metadata });
  await until('the chats are listed', () => all.every((_, i) => bob.chat(`sale-${i}`)));
  const find = async (metadata, before) => {
    const { chats = [], next } = await bob.filterChats({ metadata, before, limit: 3 });
    return [...chats.map(({ chat }) => chat), ...(next ? await find(metadata, next) : [])].sort();
  };
  assert.deepEqual(await find({ shop_id: 1 }), ['sale-0', 'sale-3']);
  assert.deepEqual(await find({ shop_id: 1, paid: true }), ['sale-0']);
  await call('bob', 'chats', { metadata: { a: 'x'.repeat(3000) } }, 'invalid');
});

test('two users start again after a deletion, which no retry undoes or repeats', async () => {
  const old = { to: 'bob', body: 'old', client_msg_id: 'old' };
  const { chat } = await call('fay', 'send', old);
  await bob.leave(chat);
  await call('fay', 'send', { chat, body: 'missed' });
  const deletion = { chat, client_msg_id: 'delete' };
  const { seq } = await call(KEY, 'chat.delete', deletion);
  await call('fay', 'send', old, 'conflict');
  assert.equal((await call('fay', 'send', { to: 'bob', body: 'new' })).seq, seq + 2);
  await call('fay', 'send', old, 'conflict');
  assert.equal((await call(KEY, 'chat.delete', deletion)).dup, true);
  assert.deepEqual(await outline('bob', chat), ['created', 'new']);
  await until('the SDK has the chat', () => bob.chat(chat)?.last?.body === 'new' && bob.chat(chat).unread === 1);
  await call(KEY, 'chat.delete', { chat });
  await until('the SDK has the deletion', () => bob.chat(chat).deleted);
  await bob.send({ to: 'fay', body: 'third' });
  assert.deepEqual(await outline('fay', chat), ['removed', 'created', 'third']);
  await until('the SDK has the chat', () => bob.chat(chat).role === 'member' && !bob.chat(chat).deleted);
});

test('a block outlasts the deletion of a direct chat', async () => {
  const { chat } = await call('gus', 'send', { to: 'hal', body: 'old' });
  await call('hal', 'block', { user: 'gus' });
  await until('the chat has the block', async () => (await call('hal', 'chat.get', { chat })).role !== 'member');
  await call(KEY, 'chat.delete', { chat });
  await call('hal', 'send', { to: 'gus', body: 'new' }, 'denied');
  await call('gus', 'send', { to: 'hal', body: 'new' });
  assert.deepEqual(await outline('hal', chat), []);
});

test('a user who blocked the peer while the chat started again gets it back by unblocking', async (t) => {
  const { chat } = await call('max', 'send', { to: 'ned', body: 'old' });
  const ned = await enter('ned');
  t.after(() => ned.close());
  // The block reaches the chat asynchronously, so repeat until it has come first.
  await until('ned misses the new start', async () => {
    await call(KEY, 'chat.delete', { chat });
    await call('ned', 'block', { user: 'max' });
    await call('max', 'send', { to: 'ned', body: 'missed' });
    return !(await outline('ned', chat)).includes('created');
  });
  await call('ned', 'block', { user: 'max', off: true });
  await until('the block is lifted', async () => {
    await call('max', 'send', { chat, body: 'new' });
    return (await outline('ned', chat)).includes('new');
  });
  await until('the message is unread', async () => (await call('ned', 'unread')).unread === 1);
  await until('the SDK has the chat', () => ned.chat(chat)?.role === 'member' && ned.chat(chat).unread === 1);
});

test('a recreated group has none of its former members, bans, invites, locks or timers', async () => {
  const first = { chat: 'order', client_msg_id: 'first', members: ['ann'], locks: { leaving: true } };
  const { chat } = await call(KEY, 'chat.create', first);
  await call(KEY, 'chat.rules', { chat, disappear_s: 60, post: 'admin' });
  await call(KEY, 'send', { chat, body: 'old' });
  await call(KEY, 'chat.ban', { chat, user: 'cat' });
  const { invite } = await call(KEY, 'chat.invite', { chat });
  await call(KEY, 'chat.delete', { chat });
  await call(KEY, 'chat.create', first, 'conflict');
  const { seq } = await create(chat, { members: ['cat', 'dan'] });
  await call('cat', 'send', { chat, body: 'new' });
  assert.equal((await create(chat, { members: ['cat'] })).seq, seq);
  await call(KEY, 'chat.create', { chat, members: ['ann'] }, 'conflict');
  await call('ann', 'chat.join', { invite }, 'not_found');
  assert.deepEqual(await outline('ann', chat), ['removed']);
  assert.deepEqual(await outline('dan', chat), ['created', 'new']);
  assert.equal((await entries('dan', chat))[1].expires_ms, undefined);
  await until('only the new message is unread', async () => (await call('dan', 'unread')).unread === 1);
  await call('cat', 'chat.leave', { chat });
});

test('a deletion lifts a mute on the devices of its user', async () => {
  const { chat } = await create('muted');
  await call(KEY, 'chat.ban', { chat, user: 'bob', mute: true });
  await until('the mute arrives', () => bob.chat(chat)?.restriction);
  await call(KEY, 'chat.delete', { chat });
  await until('the mute is lifted', () => !bob.chat(chat).restriction);
});

test('a recreated channel reaches its returning subscribers', async () => {
  const chat = 'news';
  for (const body of ['first', 'second', 'third']) {
    await create(chat, { channel: true });
    await until('bob is subscribed', () => bob.chat(chat)?.role === 'member');
    await call(KEY, 'send', { chat, body });
    assert.deepEqual(await outline('bob', chat), ['created', body]);
    if (body === 'second') await bob.leave(chat);
    await call(KEY, 'chat.delete', { chat });
    await until('bob is removed', () => bob.chat(chat)?.role !== 'member');
  }
});

test('an encrypted chat stays encrypted', async () => {
  for (const fields of [{ chat: 'secret' }, { kind: 'direct', as: 'ann', members: ['ivy'] }]) {
    const { chat } = await create(undefined, { ...fields, encrypted: true });
    await call(KEY, 'chat.delete', { chat });
    if (fields.chat) await call(KEY, 'chat.create', { chat, channel: true }, 'conflict');
    else await call('ann', 'send', { to: 'ivy', body: 'plain' }, 'encryption_required');
    await create(undefined, fields);
    await call('ann', 'send', { chat, body: 'plain' }, 'encryption_required');
  }
});

test('the SDK starts an encrypted direct chat again, and edits its metadata alone', async (t) => {
  const [kim, lou] = await Promise.all(['kim', 'lou'].map((user) => enter(user, { encryption: encryption() })));
  t.after(() => Promise.all([kim.close(), lou.close()]));
  await Promise.all([kim.encryption.loaded(), lou.encryption.loaded()]);
  const { chat } = await create(undefined, { kind: 'direct', as: 'kim', members: ['lou'], encrypted: true });
  await kim.send({ chat, body: 'old' });
  await call(KEY, 'chat.delete', { chat });
  await until('the SDK has the deletion', () => kim.chat(chat)?.deleted);
  const { seq } = await kim.send({ to: 'lou', body: 'new' });
  await kim.editMetadata(chat, seq, { sold: true });
  await until('the edit arrives', () => lou.chat(chat)?.last?.metadata?.sold);
  assert.deepEqual([lou.chat(chat).last.body, lou.chat(chat).last.encrypted], ['new', true]);
});
