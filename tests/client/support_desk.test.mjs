// Metadata patches, silent messages and the timer of a new chat, against a real server.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Backend } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { needs, oldClient, PREVIOUS } from '../sdk/lib/releases.mjs';
import { Real } from './lib/real.mjs';
import { startStream, view } from './lib/stream.mjs';

let real, backend, bob, bot;
before(async () => {
  real = await Real.up(() => ({ EDGE_STREAM_MESSAGES: 'anyone' }));
  backend = new Backend({ url: real.url, key: real.command('key', 'make', 'desk', '--rights', 'read,send,manage,as') });
  await real.restart();
  bob = await real.enter('bob');
  bot = await real.enter('bot', { token: () => real.token('bot', { app: true }) });
});
after(() => Promise.all([bob?.close(), bot?.close()]).then(() => real.stop()));

const call = (type, fields) => backend.call(type, fields);
const fails = (type, fields, name, message = /./) => assert.rejects(call(type, fields), { name, message });
const create = async (fields) => (await call('chat.create', { members: ['bob'], ...fields })).chat;
const becomes = (get, value) => until(JSON.stringify(value), async () => isDeepStrictEqual(await get(), value));
const last = async (chat) => (await bob.getChat(chat)).last;

test('a claim keeps other keys, and only its retry succeeds again', async () => {
  const chat = await create({ name: 'Ticket', metadata: { unit_price: 19.99 } });
  const claim = { chat, clientMsgId: 'amy', ifMetadata: { agentId: null }, metadataPatch: { agentId: 'amy', a_b: 1 } };
  const { seq } = await call('chat.update', claim);
  await fails('chat.update', { ...claim, clientMsgId: 'ben', name: 'Mine' }, 'conflict', /if_metadata/);
  assert.equal((await call('chat.update', claim)).seq, seq);
  await becomes(() => bob.chat(chat)?.metadata, { unit_price: 19.99, agentId: 'amy', a_b: 1 });
  await call('chat.update', { chat, metadataPatch: { unit_price: null, agentId: null, a_b: null } });
  await becomes(() => [bob.chat(chat).metadata, bob.chat(chat).title], [undefined, 'Ticket']);
});

test('the size limit applies to the result of a patch', async () => {
  const chat = await create({ metadata: { a: 1 } });
  const { seq } = await call('send', { chat, body: 'text', metadataPatch: { a: 1 } });
  for (const [type, target, limit] of [
    ['chat.update', { chat }, 2048],
    ['message.edit', { chat, seq, metadataOnly: true }, 8192],
  ]) {
    const b = 'x'.repeat(limit - '{"a":1,"b":""}'.length);
    await call(type, { ...target, metadataPatch: { b } });
    await fails(type, { ...target, metadataPatch: { a: 10 } }, 'invalid', /result exceeds/);
  }
  const { body, metadata } = await last(chat);
  assert.deepEqual([body, JSON.stringify(metadata).length], ['text', 8192]);
});

test('only the backend patches or sends silently, and locks bind an app token', async () => {
  const { chat, seq } = await bob.send({ to: 'bot', body: 'hi' });
  await assert.rejects(bob.patchMetadata({ chat }, { a: 1 }), { name: 'denied' });
  await assert.rejects(bob.patchMetadata({ chat, seq }, { a: 1 }), { name: 'denied' });
  await assert.rejects(bob.send({ chat, body: 'psst', silent: true }), { name: 'denied' });
  await assert.rejects(bot.patchMetadata({ chat, seq }, { a: 1 }, { a: 2 }), { name: 'denied' });
  const own = await bot.send({ chat, body: 'psst', silent: true });
  await bot.patchMetadata(own, { toolName: 1 });
  await assert.rejects(bot.patchMetadata(own, { a: 1 }, { toolName: null }), { name: 'conflict' });
  await becomes(() => bot.chat(chat)?.last?.metadata, { toolName: 1 });
  await bot.patchMetadata({ chat }, { a: 1 });
  await call('chat.rules', { chat, as: 'bob', locks: { chatMetadata: true } });
  await assert.rejects(bot.patchMetadata({ chat }, { a: 2 }), { name: 'denied' });
});

test('a user cannot patch a stream, because moderation would not see the patch', async () => {
  const { chat, seq } = await bob.request('send', { chat: await create(), clientMsgId: 'own', stream: true });
  for (const [type, fields] of [
    ['stream.append', { index: 1 }],
    ['stream.append', { index: 1, text: 'a' }],
    ['stream.finish', {}],
  ])
    await assert.rejects(bob.request(type, { chat, seq, ...fields, metadataPatch: { a: 1 } }), { name: 'denied' });
  const { stream, metadata } = await last(chat);
  assert.deepEqual([stream, metadata], ['open', undefined]);
});

test("a channel's metadata changes with a marked notice, or silently, and the chat list keeps its order", async () => {
  const chat = await create({ name: 'Live', channel: true });
  await becomes(() => bob.chat(chat)?.memberCount, 1);
  const group = await create({ name: 'Newer' });
  await becomes(() => bob.chat(group)?.title, 'Newer');
  const notices = [];
  bob.on('notice', (notice) => notice.chat === chat && notices.push(notice));

  const byUser = { chat: group, clientMsgId: 'user', metadata: {}, silent: true };
  await assert.rejects(bob.request('chat.update', byUser), { name: 'denied', message: /silent/ });
  await call('chat.update', { chat: group, metadata: { a: 1 }, silent: true });
  await becomes(() => bob.chat(group).metadata, { a: 1 });
  const silent = { chat, clientMsgId: 'viewers', metadataPatch: { viewers: 17 }, silent: true };
  await call('chat.update', silent);
  await fails('chat.update', { ...silent, silent: false }, 'conflict');
  const { seq } = await call('chat.update', { chat, metadataPatch: { topic: 'Final' } });

  await becomes(() => bob.chat(chat).metadata, { topic: 'Final', viewers: 17 });
  await becomes(() => notices.map((one) => [one.reason, one.detailsOnly, one.lastSeq]), [['roster', true, seq]]);
  const { chats } = await bob.request('chats', { limit: 2 });
  assert.deepEqual(
    chats.map((one) => one.chat),
    [group, chat],
  );
  for (const viewers of [18, 19]) {
    await call('chat.update', { chat, metadata: { viewers }, silent: true });
    bob.open(chat);
    await becomes(() => bob.chat(chat).metadata, { viewers });
    bob.open(chat, false);
  }
});

test('fields that contradict each other are invalid', async () => {
  const [chat, metadataPatch] = [await create(), { a: 1 }];
  for (const [type, fields, message] of [
    ['chat.update', { name: 'a', ifMetadata: { a: 1 } }, /requires metadata_patch/],
    ['chat.update', { metadata: {}, metadataPatch }, /at most one/],
    ['chat.update', { noPicture: true, metadataPatch }, /picture/],
    ['chat.update', { silent: true, name: 'a', metadataPatch }, /silent/],
    ['chat.update', { silent: true, noPicture: true }, /silent/],
    ['message.edit', { seq: 1, metadataPatch }, /requires metadata_only/],
    ['message.edit', { seq: 1, metadataPatch, metadataOnly: true, body: 'a' }, /no body/],
    ['send', { silent: true, body: 'a', mentions: ['bob'] }, /silent/],
    ['send', { silent: true, body: 'a', epoch: '1' }, /silent/],
    ['send', { silent: true, stream: true }, /silent/],
  ])
    await fails(type, { chat, ...fields }, 'invalid', message);
});

test('a silent message leaves a chat archived', async () => {
  const chat = await create();
  await until('bob has the chat', () => bob.chat(chat));
  await bob.request('chat.archive', { chat });
  await call('send', { chat, body: 'closed', silent: true });
  await becomes(() => bob.chat(chat).last.silent, true);
  assert.equal((await bob.request('chats', { archived: true })).chats[0].chat, chat);
});

test('a silent reply in a channel notifies no subscriber', async () => {
  const chat = await create({ channel: true });
  await call('chat.rules', { chat, post: 'member' });
  const { seq } = await bob.send({ chat, body: 'question' });
  await call('send', { chat, body: 'one' });
  await call('send', { chat, body: 'noted', replyTo: seq, silent: true });
  await call('send', { chat, body: 'two', mentions: ['bob'] });
  await becomes(() => bob.chat(chat)?.unread, 2);
  // The unread count can come from the channel before the mention's notice has reached the user.
  const mentions = async () => (await bob.request('chats')).chats.find((one) => one.chat === chat)?.mentions;
  assert.equal(await until('a mention is counted', mentions), 1);
});

test('a chat starts with its timer, and 0 turns it off only if it is the only rule', async () => {
  const request = { chat: 'timed', clientMsgId: 'first', disappearS: 60 };
  const chat = await create(request);
  const { tsMs } = await call('send', { chat, body: 'soon gone' });
  await becomes(() => [bob.chat(chat)?.rules.disappearS, bob.chat(chat)?.last.expiresMs], [60, tsMs + 60000]);
  const zero = { chat, disappearS: 0, noDisappear: false };
  await call('chat.rules', zero);
  await call('chat.rules', { chat });
  await call('chat.rules', { ...zero, slowS: 5 });
  assert.equal((await bob.getChat(chat)).rules.disappearS, 60);
  await call('chat.role', { chat, user: 'bob', role: 'admin' });
  await bob.request('chat.rules', { chat, clientMsgId: 'off', disappearS: 0 });
  assert.ok(!(await bob.getChat(chat)).rules.disappearS);
  await create(request);
  await fails('chat.create', { ...request, clientMsgId: 'second' }, 'conflict', /disappear_s/);
  await fails('chat.create', { disappearS: 4 }, 'invalid', /disappear_s/);
  const group = await bob.createGroup('Timed', [], { disappearS: 30 });
  assert.equal((await last(group.chat)).rules.disappearS, 30);
  const direct = await bob.createDirect('cyd', { disappearS: 20 });
  const { kind, rules } = await last(direct.chat);
  assert.deepEqual([kind, rules?.disappearS], ['created', 20]);
  await assert.rejects(bob.createDirect('cyd', { disappearS: 40 }), { name: 'conflict' });
});

for (const channel of [false, true])
  test(`viewers of a ${channel ? 'channel' : 'group'} follow the metadata of a stream`, async () => {
    const chat = await create({ channel });
    await until('bob has the chat', () => bob.chat(chat));
    const sees = view(bob, chat);
    const shows = (state, value) => becomes(async () => (await sees('a', state)).metadata, value);
    const pieces = startStream(backend, { chat, metadata: { model: 1 } });
    pieces.write('a');
    await shows('open', { model: 1 });
    pieces.write({ metadataPatch: { toolName: 'search' } });
    await shows('open', { model: 1, toolName: 'search' });
    assert.deepEqual((await last(chat)).metadata, { model: 1, toolName: 'search' });
    const sources = Array(8).fill('x'.repeat(900));
    pieces.write({ metadataPatch: { toolName: null } });
    pieces.end({ metadataPatch: { sources } });
    assert.equal(await pieces.result, 'finished');
    await shows('finished', { model: 1, sources });
  });

test('an ordinary message that replaces a stream has the patched metadata', async () => {
  const chat = await create();
  await call('chat.rules', { chat, slowS: 60 });
  const patches = [{ metadataPatch: { a: null, c: 2 } }, { metadataPatch: { b: undefined, c: undefined } }];
  await bob.stream({ chat, metadata: { a: 1, b: 1 } }, ['text', ...patches]);
  const { stream, metadata } = await last(chat);
  assert.deepEqual([stream, metadata], [undefined, { b: 1, c: 2 }]);
});

const { release, commit } = PREVIOUS;
test(`the SDK of ${release} agrees with this one on unread counts and metadata`, needs(commit), async (t) => {
  const old = real.client('bob', {}, (await import(pathToFileURL(`${oldClient(commit)}/node.js`).href)).Client);
  t.after(() => old.close());
  await old.connect();
  await old.live();
  const chat = await create();
  const agree = (pick, value) =>
    becomes(
      async () => [old.chat(chat), bob.chat(chat), await bob.getChat(chat)].map((one) => one && pick(one)),
      [value, value, value],
    );
  const badge = ({ unread = 0, last }) => [unread, last.body];
  await call('send', { chat, body: 'opened', silent: true });
  await agree(badge, [0, 'opened']);
  await call('send', { chat, body: 'hello' });
  const { seq } = await call('send', { chat, body: 'handed over', silent: true, metadata: { a: 1, b: 2 } });
  await agree(badge, [1, 'handed over']);
  await call('message.edit', { chat, seq, metadataOnly: true, metadataPatch: { a: null, c: 3 } });
  await call('chat.update', { chat, metadataPatch: { agent: 'amy' } });
  await agree(({ metadata, last }) => [metadata, last.metadata], [{ agent: 'amy' }, { b: 2, c: 3 }]);
  await call('message.delete', { chat, seq });
  await agree(badge, [1, undefined]);
  await call('send', { chat, as: 'bob', body: 'own', silent: true });
  await agree(badge, [0, 'own']);
  await backend.stream({ chat, metadata: { a: 1 } }, ['text', { metadataPatch: { a: null, b: 2 } }]);
  await agree(
    ({ unread, last }) => [unread, last.body, last.metadata, last.editedMs],
    [1, 'text', { b: 2 }, undefined],
  );
});

test('asName is marked as an alias wherever it is repeated, and is the title of a nameless user', async () => {
  const { chat } = await call('send', { to: 'bob', as: 'shop', body: 'plain' });
  await becomes(() => bob.chat(chat)?.memberCount, 2);
  const named = { chat, as: 'shop', asName: 'Amy' };
  const { seq } = await call('send', { ...named, body: 'named' });
  await backend.stream(named, ['streamed']);
  await call('send', { chat, as: 'shop', body: 'reply', replyTo: seq });
  await becomes(() => bob.chat(chat).last.quote?.senderAlias, true);
  await call('send', { chat, as: 'shop', forward: { chat, seq } });
  await becomes(() => bob.chat(chat).last.forwarded?.senderAlias, true);
  await becomes(() => [bob.chat(chat).title, bob.chat(chat).peerAlias], ['Amy', true]);
  assert.equal(bob.chat(chat).last.senderAlias, undefined);
});
