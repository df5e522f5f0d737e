// Imports by authors who are not members, rejected batches, and repeated imports.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const OLD = Date.UTC(2019, 0, 1);
const keys = {};
const events = [];
let server;
let requests = 0;
const receiver = createServer(async (request, response) => {
  const payload = JSON.parse(await text(request));
  events.push(...payload.events.map((event) => ({ ...event, chat: payload.chat })));
  response.end();
});

before(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  server = await startServer({ settings: { MEDIA_FREE_MIN_MIB: 1, PUSH_ALLOW: '127.0.0.0/8' } });
  keys.admin = server.command('key', 'make', 'all', '--rights', 'read,send,manage,import,as,users,export,erase,admin');
  keys.as = server.command('key', 'make', 'as', '--rights', 'import,as');
  keys.own = server.command('key', 'make', 'own', '--rights', 'import');
  keys.send = server.command('key', 'make', 'send', '--rights', 'send,as');
  writeFileSync(`${server.data}/hook.key`, `${'k'.repeat(43)}=`, { mode: 0o600 });
  const hook = [
    `url = "http://127.0.0.1:${receiver.address().port}/"`,
    'secret_file = hook.key',
    'events = "message changed"',
  ];
  appendFileSync(`${server.data}/cluster.conf`, `\nhook\n    all\n        ${hook.join('\n        ')}\n`);
  await server.restart();
});
after(async () => {
  await server.stop();
  receiver.close();
});

async function call(type, fields, key = keys.admin) {
  return (await server.call(key, type, { client_msg_id: `r${requests++}`, ...fields })).frame;
}
async function ok(...args) {
  const result = await call(...args);
  assert.notEqual(result.type, 'error', result.message);
  return result;
}
const row = (as, n, more) => ({ as, client_msg_id: `old-${n}`, body: `text ${n}`, ts_ms: OLD + n, ...more });
const create = async (more) => (await ok('chat.create', { as: 'ann', name: 'Old', members: ['bob'], ...more })).chat;
const history = async (chat, as = 'bob') => (await ok('history', { chat, as, limit: 200 })).messages;
const texts = async (...args) => (await history(...args)).filter(({ kind }) => kind === 'text');
const listed = async (as, chat) => (await ok('chats', { as })).chats?.find((one) => one.chat === chat);
async function exported(user, after) {
  const { messages = [], next } = await ok('user.export', { user, after });
  return next ? [...messages, ...(await exported(user, next))] : messages;
}

for (const channel of [false, true])
  test(`a non-member's messages in a ${channel ? 'channel' : 'group'} give no access, and can be erased`, async () => {
    const [gone, named] = [`gone-${channel}`, `named-${channel}`];
    const chat = await create({ channel });
    await ok('chat.rules', { chat, post: 'owner' });
    await ok('user.set', { user: gone, name: 'Gone' });
    await ok('chat.import', { chat, messages: [row(gone, 1), row('bob', 2, { mentions: [named] })] }, keys.as);
    await until('the chat has the name', async () => (await texts(chat))[0].sender_name === 'Gone');
    await server.restart();
    for (const as of [gone, named]) {
      for (const type of ['history', 'chat.get', 'members', 'search', 'send'])
        assert.equal(
          (await call(type, { chat, as, query: 'text', body: 'new', strict: false })).name,
          'not_found',
          type,
        );
      assert.deepEqual((await ok('chats', { as })).chats ?? [], []);
    }
    assert.deepEqual(
      (await ok('members', { chat })).members.map(({ user }) => user),
      ['ann', 'bob'],
    );
    assert.deepEqual(
      (await exported(gone)).map(({ body }) => body),
      ['text 1'],
    );
    assert.deepEqual(
      (await exported(named)).map(({ body, mentions }) => [body, mentions]),
      [[undefined, [named]]],
    );
    for (const user of [gone, named]) {
      await ok('user.erase', { user });
      await until('the erasure is complete', async () => (await ok('user.erased', { user })).done);
    }
    const [first, second] = await texts(chat);
    assert.deepEqual([first.deleted, first.sender_name, second.mentions], [true, undefined, undefined]);
  });

test('a removed or banned author reads nothing new, and an author can join later', async () => {
  const chat = await create({ members: ['bob', 'cyd', 'dan'] });
  await ok('chat.remove', { chat, members: ['cyd'] });
  await ok('chat.ban', { chat, user: 'dan' });
  await ok('chat.import', { chat, messages: [row('cyd', 1), row('dan', 2), row('eve', 3)] });
  for (const user of ['cyd', 'dan']) assert.deepEqual(await texts(chat, user), []);
  assert.deepEqual(
    (await exported('cyd')).flatMap(({ body }) => body ?? []),
    ['text 1'],
  );
  await ok('chat.add', { chat, members: ['eve'] });
  await until('eve has the chat', () => listed('eve', chat));
});

test("a non-member's export does not quote later edits", async () => {
  const chat = await create();
  await ok('chat.import', { chat, messages: [row('ann', 1), row('kim', 2, { reply_to: 2 })] });
  await ok('message.edit', { chat, as: 'ann', seq: 2, body: 'secret' });
  assert.deepEqual(
    (await exported('kim')).map(({ body, quote }) => [body, quote.body]),
    [['text 2', undefined]],
  );
});

test('an import keeps mentions, edit times, system messages and the times of changes', async () => {
  const chat = await create();
  const rich = { mentions: ['bob'], mention_all: true, edited_ms: OLD + 5 };
  await ok('chat.import', { chat, messages: [row('fay', 1, rich), row('bob', 2, { system: true }), row('fay', 3)] });
  await ok('message.react', { chat, as: 'gil', seq: 2, reaction: 'x', ts_ms: OLD + 6 }, keys.as);
  await ok('message.pin', { chat, as: 'gil', seq: 2, ts_ms: OLD + 7 }, keys.as);
  await ok('message.edit', { chat, as: 'fay', seq: 4, body: 'edited', ts_ms: OLD + 8 }, keys.as);
  const [, first, system, edited, ...changes] = await history(chat);
  assert.deepEqual({ ...first, ...rich }, first);
  assert.deepEqual([system.system, edited.body, edited.edited_ms], [true, 'edited', OLD + 8]);
  assert.deepEqual(
    changes.map(({ ts_ms }) => ts_ms - OLD),
    [6, 7, 8],
  );
  assert.deepEqual(
    (await exported('gil')).map(({ kind }) => kind),
    ['reacted', 'pinned'],
  );
  const { unread = 0, mentions = 0 } = await listed('bob', chat);
  assert.deepEqual([unread, mentions], [0, 0]);
  const hooked = () => events.filter((event) => event.chat === chat && event.seq > 1);
  await until('the webhook has every entry', () => hooked().some(({ seq }) => seq === 7));
  assert.deepEqual(
    hooked().map(({ imported }) => imported),
    Array(6).fill(true),
  );

  const edit = await call('message.edit', { chat, seq: system.seq, body: 'forged' }, server.token('bob'));
  assert.equal(edit.name, 'denied');
  assert.equal((await call('message.edit', { chat, as: 'bob', seq: system.seq, body: 'x' }, keys.send)).name, 'denied');
  await ok('send', { chat, as: 'ann', body: 'live' });
  const late = await call('message.react', { chat, as: 'gil', seq: 2, reaction: 'y', ts_ms: OLD });
  assert.match(late.message, /already has new messages/);
});

test('each kind of import needs its permission', async () => {
  const chat = await create();
  const direct = (await ok('send', { to: 'hal', ...row('ann', 1) })).chat;
  await ok('chat.import', { chat, messages: [row('ann', 1)] });
  assert.equal((await call('chat.import', { chat, messages: [row(undefined, 2)] }, keys.own)).name, 'not_found');
  assert.equal((await call('chat.import', { chat: direct, messages: [row('cyd', 2)] })).name, 'not_found');
  const system = await call('chat.import', { chat, messages: [row('ann', 2, { system: true })] }, keys.as);
  assert.match(system.message, /^messages\[0\]: system: .*`admin`/);
  const change = { chat, seq: 2, body: 'new', reaction: 'x', ts_ms: OLD, strict: false };
  for (const type of ['message.react', 'message.pin', 'message.edit']) {
    assert.match((await call(type, change, server.token('ann'))).message, /^ts_ms: requires an API key/);
    assert.match((await call(type, { ...change, as: 'ann' }, keys.send)).message, /`import`/);
    assert.equal((await call(type, change, keys.own)).name, 'not_found');
    assert.match((await call(type, { ...change, as: 'ann', ts_ms: OLD / 1000 })).message, /not seconds/);
  }
  assert.equal((await call('message.edit', { ...change, as: 'cyd' })).name, 'denied');
  const { seq } = await ok('send', { chat, as: 'ann', body: 'not imported', silent: true });
  assert.equal((await call('message.edit', { ...change, as: 'ann', seq }, keys.as)).name, 'denied');
});

test("a non-member's message can have a file that the key has uploaded", async () => {
  const chat = await create();
  const file = { content_type: 'text/plain', size: 3, name: 'a.txt' };
  const { ref, url } = await ok('upload', { chat, ...file, name: undefined });
  await fetch(new URL(url, server.url), { method: 'PUT', body: 'abc', headers: { 'Content-Type': 'text/plain' } });
  await ok('chat.import', { chat, messages: [row('ivy', 1, { attachments: [{ ...file, ref }] })] });
  const link = await ok('download', { chat, as: 'bob', seq: 2, ref });
  assert.equal(await (await fetch(new URL(link.url, server.url))).text(), 'abc');
});

test('a rejected batch stores the earlier messages, whether the edge or the store rejects it', async () => {
  for (const bad of [{ body: '' }, { edited_ms: OLD }, { as: 'b b' }, { reply_to: 99 }]) {
    const chat = await create();
    const { message } = await call('chat.import', {
      chat,
      messages: [row('ann', 1), row('jon', 2, bad), row('ann', 3)],
    });
    assert.match(message, /^messages\[1\]: /);
    assert.deepEqual(
      (await texts(chat)).map(({ body }) => body),
      ['text 1'],
    );
  }
});

for (const kind of ['group', 'channel', 'direct chat'])
  test(`an imported ${kind} can be deleted and imported again, also after live messages`, async () => {
    for (const live of [false, true, false]) {
      const chat =
        kind === 'direct chat'
          ? (await ok('send', { to: 'bob', ...row('ann', 1) })).chat
          : await create({ chat: `trial-${kind}`, channel: kind === 'channel' });
      const batch = { chat, messages: [row('ann', 1), row('ann', 2, { mentions: ['bob'] })] };
      await ok('chat.import', batch);
      assert.ok((await ok('chat.import', batch)).messages.every(({ dup }) => dup));
      assert.deepEqual(
        (await texts(chat)).map(({ ts_ms }) => ts_ms - OLD),
        [1, 2],
      );
      await until('bob has the chat', () => listed('bob', chat));
      const { unread = 0, mentions = 0 } = await listed('bob', chat);
      assert.deepEqual([unread, mentions], [0, 0]);
      if (live) {
        await ok('send', { chat, as: 'ann', body: 'live' });
        assert.equal((await call('chat.import', { chat, messages: [row('ann', 3)] })).name, 'denied');
      }
      await ok('chat.delete', { chat });
    }
  });

test("imported reactions do not use up their author's rate limit", async () => {
  const chat = await create();
  await ok('chat.import', { chat, messages: [row('ann', 1)] });
  await server.restart({ EDGE_RATE: 1, EDGE_BURST: 20 });
  const react = async (more) => {
    const errors = new Set();
    for (let i = 0; i < 60; i++)
      errors.add(
        (await call('message.react', { chat, as: 'bob', seq: 2, reaction: 'x', off: i % 2 > 0, ...more })).name,
      );
    return errors;
  };
  assert.deepEqual([...(await react({ ts_ms: OLD }))], [undefined]);
  assert.ok((await react({})).has('rate_limited'));
});
