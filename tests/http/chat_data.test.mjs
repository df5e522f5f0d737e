// Tests `metadata` on messages, chats and users, chat IDs that the backend chooses, `chat.get`, `chat.delete`, and
// avatars in lists. The cluster has two shards, and `recreate_chats = off`.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Poller } from '../lib/poller.mjs';

const ADMIN = Symbol('admin');
let server;
let key;
let adminKey;
let requests = 0;

before(async () => {
  server = await Cluster.make({ edges: 1, routers: 1, shards: 2 });
  const conf = `${server.data}/cluster.conf`;
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/^cluster\n/m, '$&    recreate_chats = off\n'));
  const makeKey = (name, rights) =>
    execFileSync(server.binary, ['key', 'make', name, '--rights', rights, '--data', server.data], {
      encoding: 'utf8',
      stdio: 'pipe',
    }).trim();
  key = makeKey('shop', 'read,send,manage,import,as,users,export,erase');
  adminKey = makeKey('support', 'read,send,manage,admin,users');
  for (const name of server.names()) server.start(name);
  await server.wait();
  await until(
    'the cluster level allows chat.get',
    async () => (await post(null, 'chat.get', { chat: 'a' })).status === 404,
  );
});

after(() => server.stop());

// `user` selects the credential: a user ID for that user's token, ADMIN for the admin key, or null for the ordinary API
// key.
function post(user, type, fields) {
  const token = user === ADMIN ? adminKey : user ? server.token(user) : key;
  return callApi(server, token, type, { client_msg_id: `r${requests++}`, ...fields });
}
async function call(user, type, fields, status = 200) {
  const response = await post(user, type, fields);
  assert.equal(response.status, status, response.text);
  return { text: response.text, ...response.frame };
}
const create = (chat, fields) => call(null, 'chat.create', { chat, members: ['ann', 'bob'], ...fields });
const last = async (chat, seq) => (await call('bob', 'history', { chat })).messages.find((one) => one.seq === seq);

test('metadata keeps every digit of a large integer', async () => {
  const raw = async (type, body) => (await callApi(server, key, type, body)).text;
  const id = 2n ** 64n - 1n;
  const metadata = String.raw`"metadata":{"id":${id},"more":[-${id}0,"${id}",0.1,"\"\\u0000"]}`;
  await raw('chat.create', `{"chat":"large","name":"Large","client_msg_id":"large",${metadata}}`);
  const filter = (value) => raw('chats', `{"metadata":{"id":${value}}}`);
  await until('the filter finds the chat', async () => (await filter(id)).includes(metadata));
  for (const other of [id - 1n, `"${id}"`]) assert.doesNotMatch(await filter(other), /Large|error/);
  assert.match(await filter(String.raw`[${id},"\u00001"]`), /u0000 is not allowed/);
  assert.match(await raw('chats', `{"tag":${id}}`), /tag must be a string/);
});

test('creating a chat with a chosen ID again changes nothing', async () => {
  assert.equal((await create('order-17', { name: 'Lamp', metadata: { order: 17 } })).chat, 'order-17');
  const again = await create('order-17', { name: 'Other', members: ['bob'] });
  assert.deepEqual([again.chat, again.seq, again.dup], ['order-17', 1, true]);
  const chat = await call('ann', 'chat.get', { chat: 'order-17' });
  assert.deepEqual([chat.name, chat.metadata], ['Lamp', { order: 17 }]);
});

test('creating a chat gives conflict if the existing one cannot be the requested one', async () => {
  const first = { chat: 'ticket-17', client_msg_id: 'ticket-17', members: ['ann', 'bob'] };
  await call(null, 'chat.create', first);
  for (const [change, message] of [
    [{ members: ['eve', 'bob'] }, /never been in it/],
    [{ members: ['eve', 'bob'], client_msg_id: 'other' }, /never been in it/],
    [{ as: 'eve', members: ['bob'] }, /never been in it/],
    [{ history: 'from_join' }, /another history rule/],
    [{ channel: true }, /as a group/],
  ])
    assert.match((await call(null, 'chat.create', { ...first, ...change }, 409)).message, message);
  await call('eve', 'chat.get', { chat: first.chat }, 404);
  assert.ok((await call(ADMIN, 'chat.create', first)).dup, "another key's user is no requested member");
});

test('removals, renames and conversions do not break get-or-create', async () => {
  for (const channel of [false, true]) {
    const chat = `changed-${channel}`;
    const repeat = async () => assert.ok((await create(chat, { name: 'Desk', channel })).dup);
    await create(chat, { name: 'Desk', channel });
    for (const [type, fields] of [
      ['chat.update', { name: 'Renamed' }],
      ['chat.remove', { members: ['ann'] }],
      ['chat.convert', { channel: !channel }],
      ['chat.remove', { members: ['bob'] }],
      ['chat.convert', { channel }],
    ]) {
      await call(null, type, { chat, ...fields });
      await repeat();
    }
  }
});

test('only the backend chooses IDs, and not those of direct chats or derived ones', async () => {
  await call('ann', 'chat.create', { chat: 'order-18' }, 403);
  for (const chat of ['d:1', 'g:1', 'a b']) await call(null, 'chat.create', { chat }, 400);
  await call(null, 'chat.create', { chat: 'pair', kind: 'direct', members: ['ann'] }, 400);
});

test('message metadata is sent, edited, forwarded and deleted with the body', async () => {
  const { chat } = await create('offers');
  const metadata = { offer: { unit_price: 19.99, tags: ['a\n"b"', null, 0.1 + 0.2] } };
  const send = { chat, client_msg_id: 'offer', body: 'Offer', metadata };
  const { seq } = await call('ann', 'send', send);
  assert.deepEqual((await last(chat, seq)).metadata, metadata);
  assert.equal((await call('ann', 'send', send)).dup, true);
  await call('ann', 'send', { ...send, metadata: { other: 1 } }, 409);
  const edit = await call('ann', 'message.edit', { chat, seq, body: 'Better' });
  assert.deepEqual((await last(chat, edit.seq)).metadata, metadata);
  await call('ann', 'message.edit', { chat, seq, body: 'Best', metadata: { price: 19.99 } });
  const { text } = await call('bob', 'history', { chat });
  assert.match(text, /"metadata":\{"price":19.99\}/);
  assert.doesNotMatch(text, /unit_price/);
  const copy = await call('bob', 'send', { to: 'bob', forward: { chat, seq } });
  assert.deepEqual((await last(copy.chat, copy.seq)).metadata, { price: 19.99 });
  await call('ann', 'message.delete', { chat, seq });
  assert.doesNotMatch((await call('bob', 'history', { chat })).text, /metadata/);
});

test('an export has the metadata of own messages, but not that of messages that mention the user', async () => {
  const { chat } = await create('exports', { members: ['cat', 'dan'] });
  await call('cat', 'send', { chat, body: 'a', metadata: { own: 1 } });
  await call('dan', 'send', { chat, body: 'b', mentions: ['cat'], metadata: { foreign: 1 } });
  await until('the chat is listed', async () => (await call('cat', 'chats', {})).chats);
  let text = '';
  for (let page = { next: '' }; page.next !== undefined; text += page.text)
    page = await call(null, 'user.export', { user: 'cat', after: page.next });
  assert.match(text, /"own":1/);
  assert.doesNotMatch(text, /foreign/);
});

test('metadata must be a small object', async () => {
  const send = (metadata, status) => call('ann', 'send', { to: 'bob', body: 'a', metadata }, status);
  await send({ a: 'x'.repeat(8184) }, 200);
  assert.match((await send({ a: 'x'.repeat(8185) }, 400)).message, /metadata.*8193.*8192/);
  assert.match((await call('ann', 'chat.create', { metadata: { a: 'x'.repeat(2041) } }, 400)).message, /2049.*2048/);
  for (const wrong of ['{}', [1], 1, JSON.parse(`${'{"a":'.repeat(17)}1${'}'.repeat(17)}`)]) await send(wrong, 400);
});

test('chat metadata follows the rule `rename` and is hidden from former members', async () => {
  const { chat } = await create('states', { name: 'Desk', metadata: { state: 'new' } });
  await call('ann', 'chat.update', { chat, metadata: { state: 'paid' } }, 403);
  await call(null, 'chat.remove', { chat, members: ['ann'] });
  const { seq } = await call(null, 'chat.update', { chat, metadata: { state: 'sent' } });
  const entry = await last(chat, seq);
  assert.deepEqual([entry.kind, entry.name, entry.metadata], ['renamed', 'Desk', { state: 'sent' }]);
  assert.deepEqual((await call('bob', 'chat.get', { chat })).metadata, { state: 'sent' });
  assert.equal((await call('ann', 'chat.get', { chat })).metadata, undefined);
  await call(null, 'chat.update', { chat, metadata: {} });
  assert.equal((await call('bob', 'chat.get', { chat })).metadata, undefined);
  const direct = await call('ann', 'send', { to: 'bob', body: 'a' });
  await call('bob', 'chat.update', { chat: direct.chat, metadata: { theme: 'dark' } });
  assert.deepEqual((await call('ann', 'chat.get', { chat: direct.chat })).metadata, { theme: 'dark' });
});

test('user metadata stays until the backend replaces or removes it', async () => {
  await call(null, 'user.set', { user: 'ann', metadata: { verified: true } });
  await call(null, 'user.set', { user: 'ann', name: 'Ann' });
  await call('ann', 'card.set', { avatar: 'a/1', metadata: { verified: 'very' }, strict: false });
  assert.deepEqual((await call('bob', 'card', { user: 'ann' })).metadata, { verified: true });
  await call(null, 'user.set', { user: 'ann', metadata: {} });
  assert.equal((await call('bob', 'card', { user: 'ann' })).metadata, undefined);
});

test('an export has the profile and its metadata until the user is erased', async () => {
  const profile = { user: 'hal', name: 'Hal', avatar: 'a/hal', locale: 'de', metadata: { tier: 'gold' } };
  await call(null, 'user.set', profile);
  assert.deepEqual((await call(null, 'user.export', { user: 'hal' })).profile, profile);
  await call(null, 'user.erase', { user: 'hal' });
  await until('the erasure is done', async () => (await call(null, 'user.erased', { user: 'hal' })).done);
  assert.deepEqual((await call(null, 'user.export', { user: 'hal' })).profile, { user: 'hal' });
});

test('a large avatar is returned on request, until the avatar changes or the user is erased', async () => {
  const user = 'lara';
  const both = { avatar: 'small', large_avatar: 'L'.repeat(16384) };
  const large = async () => (await call('bob', 'card', { user, large: true })).large_avatar;
  await call(user, 'card.set', { ...both, large_avatar: 'L'.repeat(16385) }, 400);
  await call(user, 'card.set', { large_avatar: 'L' }, 400);
  for (const remove of [
    () => call(user, 'card.set', { avatar: 'other' }),
    () => call(null, 'user.set', { user, avatar: 'other' }),
    () => call(null, 'user.set', { user, avatar: '' }),
    () => call(null, 'user.erase', { user }),
  ]) {
    await call(user, 'card.set', both);
    await call(user, 'card.set', { avatar: 'small', locale: 'de' });
    assert.equal(await large(), both.large_avatar);
    assert.equal((await call(null, 'user.export', { user })).profile.large_avatar, both.large_avatar);
    assert.equal((await call('bob', 'card', { user })).large_avatar, undefined);
    await remove();
    await until('the large avatar is removed', async () => !(await large()));
  }
});

test('a deleted chat removes its members, loses its messages and cannot be created again', async () => {
  const { chat } = await create('order-19', { name: 'Secret', metadata: { secret: 1 } });
  await call('ann', 'send', { chat, body: 'secret' });
  await call('ann', 'chat.delete', { chat }, 403);
  await call(null, 'chat.delete', { chat });
  assert.equal((await call(null, 'chat.delete', { chat })).dup, true);
  const { messages, text } = await call('bob', 'history', { chat });
  assert.deepEqual(
    messages.map((one) => [one.kind, one.chat_deleted, one.users.includes('bob')]),
    [['removed', true, true]],
  );
  assert.doesNotMatch(text + (await call('bob', 'chats', {})).text, /secret/i);
  await call('bob', 'chat.get', { chat }, 404);
  assert.match((await call('bob', 'send', { chat, body: 'late' }, 404)).message, /was deleted/);
  assert.doesNotMatch((await call('stranger', 'send', { chat, body: 'late' }, 404)).message, /deleted/);
  assert.match((await call(null, 'chat.create', { chat }, 409)).message, /deleted/);
});

test('only an admin key deletes a direct chat, and neither writing nor unblocking revives it', async () => {
  const { chat } = await call('fay', 'send', { to: 'gus', body: 'secret' });
  await call('gus', 'block', { user: 'fay' });
  await call('fay', 'chat.delete', { chat }, 403);
  await call(ADMIN, 'chat.delete', { chat });
  await call('gus', 'block', { user: 'fay', off: true });
  const cause = /direct chat was deleted.*Create a group/;
  assert.match((await call('fay', 'send', { to: 'gus', body: 'again' }, 404)).message, cause);
  assert.match((await call('gus', 'send', { chat, body: 'again' }, 404)).message, cause);
  assert.match((await call('gus', 'chat.create', { kind: 'direct', members: ['fay'] }, 409)).message, cause);
  assert.match((await call(ADMIN, 'send', { chat, body: 'again' }, 404)).message, cause);
  assert.doesNotMatch((await call('stranger', 'send', { chat, body: 'again' }, 404)).message, /deleted/);
  await call(ADMIN, 'history', { chat }, 404);
  const { chats = [] } = await call(ADMIN, 'chat.list', {});
  assert.ok(chats.length > 0 && !chats.some((one) => one.chat === chat));
  await call('gus', 'history', { chat }, 404);
});

test('member lists and chat lists carry the avatars of users on all shards', async () => {
  const users = Array.from({ length: 12 }, (_, i) => `seller${i}`);
  for (const user of users) {
    await call(null, 'user.set', { user, avatar: `a/${user}`, metadata: { shop: user } });
    await call('buyer', 'send', { to: user, body: 'Hello' });
  }
  const { chat } = await create('market', { members: users });
  const members = (await call(users[0], 'members', { chat })).members.filter(({ user }) => users.includes(user));
  assert.deepEqual(
    members.map(({ avatar, metadata }) => [avatar, metadata.shop]),
    [...users].sort().map((user) => [`a/${user}`, user]),
  );
  const chats = await until('the chat list is complete', async () => {
    const list = (await call('buyer', 'chats', {})).chats;
    return list?.length === users.length && list;
  });
  const joined = await call('buyer', 'chats', { limit: 2, pages: 5 });
  assert.deepEqual(joined, await call('buyer', 'chats', { limit: 10 }));
  const filtered = (await call('buyer', 'chats', { kind: 'direct' })).chats;
  assert.deepEqual(
    filtered.map((one) => one.peer_avatar),
    chats.map((one) => `a/${one.peer}`),
  );
  for (const one of chats) {
    assert.equal(one.peer_avatar, `a/${one.peer}`);
    assert.equal((await call('buyer', 'chat.get', { chat: one.chat })).peer_avatar, one.peer_avatar);
  }
  const poller = new Poller({ port: server.port, token: (user) => server.token(user) }, 'buyer');
  const resync = await until('resync arrives', async () => (await poller.poll()).find(({ type }) => type === 'resync'));
  assert.deepEqual(
    resync.chats.map((one) => one.peer_avatar),
    chats.map((one) => one.peer_avatar),
  );
});

test('reports keep the version that each reporter saw, whatever its size', async () => {
  const { chat } = await create('reported', { name: 'Reported', members: ['mal', 'ann', 'bob'] });
  async function list(after) {
    const { reports = [], next } = await call(ADMIN, 'reports', { after });
    return [...reports.filter((report) => report.chat === chat), ...(next ? await list(next) : [])];
  }
  const { seq } = await call('mal', 'send', { chat, body: 'harmless' });
  await call('mal', 'report', { chat, seq });
  const large = '😠'.repeat(70000);
  for (const [body, reporter] of [
    ['first', 'ann'],
    ['second', 'ann'],
    ['third', 'ann'],
    [large, 'bob'],
  ]) {
    await call('mal', 'message.edit', { chat, seq, body });
    for (const reason of ['abuse', 'again']) await call(reporter, 'report', { chat, seq, reason });
  }
  await call(ADMIN, 'message.delete', { chat, seq });
  await call('ann', 'report', { chat, seq });
  const [main, extra, ...rest] = await list();
  assert.equal(main.message.body, 'harmless');
  const versions = main.reporters.map((reporter) => reporter.versions?.map(({ body }) => body));
  assert.deepEqual(versions, [undefined, ['first', 'third'], undefined]);
  assert.deepEqual([extra.seq, extra.reporters[0].user, extra.message.body === large, rest], [seq, 'bob', true, []]);
  const printed = execFileSync(server.binary, ['reports', '--data', server.data], { encoding: 'utf8' });
  assert.ok(printed.includes('reported version: "first"'));
  await call(ADMIN, 'report.resolve', { chat, seq });
  assert.deepEqual(await list(), []);
});

test('as_name names one message, and lists fall back to it for a member without a name', async () => {
  for (const channel of [false, true]) {
    const { chat } = await create(`alias-${channel}`, { name: 'Desk', members: ['desk', 'bob'], channel });
    await call(null, 'chat.rules', { chat, post: 'member' });
    const send = (fields) => call(null, 'send', { chat, as: 'desk', ...fields });
    const old = { as: 'desk', as_name: 'Alias 1', client_msg_id: 'old', body: 'old', ts_ms: Date.UTC(2020, 0) };
    await call(null, 'chat.import', { chat, messages: [old] });
    await send({ body: 'plain' });
    await send({ body: 'named', as_name: 'Alias 2' });
    const { seq } = await send({ stream: true, as_name: 'Alias 3' });
    await call(null, 'stream.append', { chat, as: 'desk', seq, index: 1, text: 'streamed' });
    await send({ body: 'meanwhile', as_name: 'Alias 4' });
    await call(null, 'stream.finish', { chat, as: 'desk', seq });
    const { messages } = await call('bob', 'history', { chat });
    const names = messages.filter(({ kind }) => kind === 'text').map((message) => message.sender_name);
    assert.deepEqual(names, ['Alias 1', undefined, 'Alias 2', 'Alias 3', 'Alias 4']);
    const desk = (await call(null, 'members', { chat })).members.find(({ user }) => user === 'desk');
    assert.deepEqual([desk.name, desk.alias], ['Alias 4', true]);
  }
});

test('a display name replaces the alias in lists, and an erasure removes it', async () => {
  for (const [as, change, name] of [
    ['renamed', () => call('renamed', 'profile', { name: 'Real' }), 'Real'],
    ['erased', () => call(null, 'user.erase', { user: 'erased' }), undefined],
  ]) {
    const send = (as_name) => call(null, 'send', { to: 'bob', as, as_name, body: 'hi' });
    const { chat } = await send('Alias');
    const shows = (...expected) =>
      until(`the chat list shows ${expected}`, async () => {
        const summary = (await call('bob', 'chats', {})).chats?.find((one) => one.chat === chat);
        return isDeepStrictEqual([summary?.peer_name, summary?.peer_alias], expected);
      });
    await shows('Alias', true);
    await change();
    await shows(name, undefined);
    await send('Later');
    await shows(name, undefined);
  }
});
