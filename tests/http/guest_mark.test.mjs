// What a chat's shard must know about users of another shard: who is a guest, and who is banned.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { BaseClient } from '../../web/client/client.js';
import { Client } from '../../web/client/node.js';
import { Backend } from '../../web/client/server/index.js';
import { openPoll } from '../../web/client/transport/poll.js';
import { Cluster, until } from '../lib/cluster.mjs';
import { logIn } from '../lib/login.mjs';
import { slotOf } from '../lib/slots.mjs';

const GUEST = { rights: ['parley-guest'] };
const hookCalls = [];
let cluster, hook, url, backend;

const hooks = (port) => `
hook
    moderation
        url = "http://127.0.0.1:${port}/"
        secret_file = hook.key
        before_default = refuse
        before_ms = 5000
    mail
        url = "http://127.0.0.1:${port}/"
        secret_file = hook.key
        undelivered = 10
`;

before(async () => {
  hook = createServer(async (request, response) => {
    hookCalls.push(JSON.parse(Buffer.concat(await request.toArray())));
    response.writeHead(204).end();
  });
  await once(hook.listen(0, '127.0.0.1'), 'listening');
  const env = { all: { EDGE_USER_SEARCH: 1, PUSH_ALLOW: '127.0.0.0/8' } };
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, push: 1, env });
  writeFileSync(`${cluster.data}/hook.key`, `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  appendFileSync(`${cluster.data}/cluster.conf`, hooks(hook.address().port));
  const args = ['key', 'make', 'app', '--rights', 'read,send,manage,as,users,erase,admin', '--data', cluster.data];
  const key = execFileSync(cluster.binary, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  url = `http://127.0.0.1:${cluster.port}`;
  backend = new Backend({ url, key });
  await until('the cluster is ready', () => backend.call('user.bans').catch(() => false));
});

after(async () => {
  await cluster?.stop();
  hook?.closeAllConnections();
  hook?.close();
});

/** Returns a new user ID for each of the two shards, in sorted order. */
function onEachShard(prefix) {
  const [, hashKey] = /hash_key = "?(\w+)/.exec(readFileSync(`${cluster.data}/cluster.conf`, 'utf8'));
  return [0, 1].map((shard) => {
    for (;;) {
      const user = `${prefix}-${shard}-${randomUUID()}`;
      if (Math.floor(slotOf(hashKey, `default/${user}`) / 2048) === shard) return user;
    }
  });
}

const as = (user, claims) => new Backend({ url, key: cluster.token(user, claims) });
const mark = (users) => Promise.all(users.map((user) => backend.call('user.set', { user, guest: true })));
const guestsIn = (list) => list.filter(({ guest }) => guest).map(({ user }) => user);
const membersOf = async (chat) => (await backend.call('members', { chat })).members;
const isMarked = async (user) => Boolean((await backend.call('card', { user })).guest);

async function login(t, user, claims) {
  const client = new Client({ url, user, token: () => cluster.token(user, claims), file: null });
  t.after(() => client.close());
  await client.connect();
  await client.live();
  return client;
}

test('member lists and user search show the mark of the latest login', async (t) => {
  const guests = onEachShard('gil');
  const chats = [];
  for (const channel of [false, true])
    chats.push((await as('ann').call('chat.create', { name: 'Team', channel, members: guests })).chat);
  for (const user of guests) await login(t, user, { ...GUEST, name: 'Gilbert' });
  for (const chat of chats) assert.deepEqual(guestsIn(await membersOf(chat)), guests);
  const { users } = await as('ann').call('user.search', { prefix: 'Gilbert' });
  assert.deepEqual(guestsIn(users).sort(), guests);

  for (const user of guests) await login(t, user);
  for (const chat of chats) assert.deepEqual(guestsIn(await membersOf(chat)), []);
});

test("the backend's mark restricts every token of a user on any shard, and no login removes it", async () => {
  const room = (await as('ann').call('chat.create', { name: 'Room', channel: true })).chat;
  await as('ann').call('chat.rules', { chat: room, join: 'anyone', read: 'anyone' });
  for (const user of onEachShard('max')) {
    await mark([user]);
    await backend.call('user.set', { user, name: 'Max' });
    const session = await logIn(cluster, cluster.token(user), 'phone');
    session.close();
    assert.equal(session.first.guest, true);
    assert.equal(await isMarked(user), true);
    const full = as(user); // its first request asks the store, and the second uses the edge's cache
    await assert.rejects(full.call('chat.create', { name: 'Mine', members: ['ann'] }), { name: 'denied' });
    await assert.rejects(full.call('history', { chat: room }), { name: 'not_found' });
    const args = ['token', user, '--agent', 'Helper', '--data', cluster.data];
    const agent = new Backend({ url, key: execFileSync(cluster.binary, args, { encoding: 'utf8' }) });
    await assert.rejects(agent.call('history', { chat: room }), { name: 'not_found' });
    await backend.call('history', { chat: room, as: user });
  }
});

class PollingClient extends BaseClient {
  constructor(options) {
    super(options, { ...Client.platform, open: openPoll });
  }
}

for (const [transport, Class] of Object.entries({ WebSocket: Client, polling: PollingClient })) {
  test(`an open ${transport} session follows the backend's mark, with the same token`, async (t) => {
    const user = `pat-${transport}`;
    const token = cluster.token(user);
    const client = new Class({ url, user, token: () => token, file: null });
    t.after(() => client.close());
    await client.connect();
    const hasReconnected = (guest) => client.connection.live && Boolean(client.connection.server.guest) === guest;
    await mark([user]);
    await until('the client is a guest', () => hasReconnected(true));
    await assert.rejects(client.searchUsers('Ann'), { name: 'denied' });
    await backend.call('user.set', { user, guest: false });
    await until('the client has full rights', () => hasReconnected(false));
    await client.searchUsers('Ann');
  });
}

test("the removal of the mark gives a guest's token no rights", async () => {
  const user = 'max';
  await mark([user]);
  await assert.rejects(backend.call('user.set', { user, guest: true, noGuest: true }), { name: 'invalid' });

  await backend.call('user.set', { user, guest: false });
  const guest = as(user, { ...GUEST, jti: 'second' });
  await assert.rejects(guest.call('chat.create', { name: 'Mine', members: ['ann'] }), { name: 'denied' });
  assert.equal(await isMarked(user), false);
});

test("a guest's first HTTP request sets the mark, and an erasure removes it", async () => {
  await as('hal', GUEST).call('chats');
  assert.equal(await isMarked('hal'), true);
  await backend.call('user.erase', { user: 'hal' });
  assert.equal(await isMarked('hal'), false);
});

test("a client's own card has only the fields that setCard accepts", async (t) => {
  const client = await login(t, 'ida', GUEST);
  assert.equal(await isMarked('ida'), true);
  assert.equal('guest' in (await client.card('ida')), false);

  // A guest's token cannot search, but another token of a user whom a login has marked can.
  const marked = await login(t, 'ivo', { name: 'Ivo' });
  await login(t, 'ivo', { ...GUEST, name: 'Ivo' });
  assert.equal(await isMarked('ivo'), true);
  const { users } = await marked.searchUsers('Ivo');
  assert.deepEqual(
    users.map((card) => 'guest' in card),
    [false],
  );
});

test('moderation calls show that the sender is a guest', async (t) => {
  const { chat } = await as('ann').call('chat.create', { name: 'Team', members: ['gus'] });
  await (await login(t, 'gus', GUEST)).send({ chat, body: 'socket' });
  await backend.call('send', { chat, body: 'key', as: 'gus', moderated: true });
  await backend.call('send', { chat, body: 'member', as: 'ann', moderated: true });
  const calls = hookCalls.filter((call) => call.before?.kind === 'text' && call.chat === chat);
  const shown = Object.fromEntries(calls.map(({ before }) => [before.body, before.sender_guest]));
  assert.deepEqual(shown, { socket: true, key: true, member: undefined });

  // The mark must not restrict the request: a guest's token could not post here.
  const room = (await as('ann').call('chat.create', { name: 'Room', channel: true })).chat;
  await as('ann').call('chat.rules', { chat: room, join: 'anyone', read: 'anyone', post: 'member' });
  await backend.call('send', { chat: room, body: 'key', as: 'gus', moderated: true });
});

const DEPARTURES = {
  leaves: (chat, user) => as(user).call('chat.leave', { chat }),
  'is removed': (chat, user) => backend.call('chat.remove', { chat, members: [user] }),
  'is banned': (chat, user) => backend.call('chat.ban', { chat, user }),
  'is erased': (_, user) => backend.call('user.erase', { user }),
};
for (const [how, depart] of Object.entries(DEPARTURES)) {
  test(`in a new config, a member precedes the guest admins when the owner ${how}`, async () => {
    const owner = randomUUID();
    const guests = onEachShard('gil');
    for (const user of guests) await backend.call('user.set', { user, guest: true, name: 'Gil' });
    const { chat } = await as(owner).call('chat.create', { name: 'Team', members: [...guests, 'zoe'] });
    for (const user of guests) await as(owner).call('chat.role', { chat, user, role: 'admin' });
    // The chat's copy of the mark arrives together with the name.
    await until('the chat has the marks', async () => (await membersOf(chat)).every((one) => !one.guest || one.name));
    await depart(chat, owner);
    const isSuccessor = ({ user, role }) => role === 'owner' && user !== owner;
    assert.equal((await until('a new owner', async () => (await membersOf(chat)).find(isSuccessor))).user, 'zoe');
  });
}

test('`undelivered` omits the banned users of every shard', async () => {
  const [banned, guests] = [onEachShard('eve'), onEachShard('gil')];
  await mark(guests);
  for (const user of banned) await backend.call('user.ban', { user });
  const { chat } = await as('bob').call('chat.create', { name: 'Team', members: [...banned, ...guests] });
  await as('bob').call('send', { chat, body: 'hello' });

  // A shard checks the users in sorted order, so the event of a banned user would not come last.
  const calls = () => hookCalls.filter((call) => call.events && call.chat === chat);
  const reported = () => new Set(calls().flatMap(({ events }) => events.map(({ user }) => user)));
  await until('the others are reported', () => guests.every((user) => reported().has(user)), 60000);
  assert.deepEqual([...reported()].sort(), guests);
  assert.deepEqual(guestsIn(calls().at(-1).members), guests);
});
