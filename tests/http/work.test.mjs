// Tests that users pay for the work of their requests, on data at the documented limits. Work is counted, not timed.
// The requests are the rows of the authorization matrix, which must have a row for every request type.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../lib/client.mjs';
import { until } from '../lib/cluster.mjs';
import { PERMISSIONS } from './authorization/credentials.mjs';
import { Fixture } from './authorization/fixture.mjs';
import { rows } from './authorization/requests.mjs';
import { FAMILY, Server } from './authorization/server.mjs';
import { transports } from './authorization/transports.mjs';

const TOKEN = 200; // STORE_WORK_TOKEN
const UNITS_PER_TOKEN_MAX = 6 * TOKEN; // queued work is charged by estimate
const BACKEND_UNITS_MAX = 100 * TOKEN; // per request of an API key, which has no per-user limit
const LONG = '\ufdfa'.repeat(100000); // the longest text, of the character with the longest decomposition
const LIST_MAX = 10000; // chats, bans, contacts and blocked users
const ROOM = 20; // left free in each list, so that requests can add to it
const BURST = 100;
const RECEIPTS_INBOX = 1024; // STORE_RECEIPTS_INBOX: with more new entries, a new device scans all chats

const server = new Server();
const transport = (name) => transports.find((t) => t.name === name);
const withId = (fields) => ({ client_msg_id: randomUUID(), ...fields });
const range = (n, item) => Array.from({ length: n }, (_, i) => item(i));
const post = async (type, fields, sub = f.user) => (await server.post(f.token({ sub }), type, withId(fields))).frame;
const chats = {};
let f;

function newClient(user) {
  const address = () => ({ host: '127.0.0.1', port: server.port });
  return new Client({ address, token: (sub) => f.token({ sub }), tails: () => '' }, user);
}

async function connect(user) {
  const client = newClient(user);
  await client.start();
  return client;
}

async function repeat(client, n, type, fields) {
  const responses = [];
  for (let i = 0; i < n; i += 100) {
    const batch = range(Math.min(100, n - i), (j) => client.request(type, withId(fields(i + j))));
    responses.push(...(await Promise.all(batch)));
  }
  return responses;
}

// Returns the store's counters once its background work has ended.
async function settled() {
  for (let last; ; await sleep(10)) {
    const text = await server.metrics();
    const value = (name) => Number(text.match(new RegExp(`^parley_store_${name}\\b\\S* (\\d+)`, 'm'))[1]);
    const now = { done: value('work_total'), charged: value('work_charged_total') };
    if (now.done === last?.done && value('outbox_items') === 0) return now;
    last = now;
  }
}

async function measure(action) {
  const start = await settled();
  const result = await action();
  const end = await settled();
  return { result, done: end.done - start.done, charged: end.charged - start.charged };
}

async function fill() {
  const [user, spammer] = [await connect(f.user), await connect('spammer')];
  const created = (await repeat(user, LIST_MAX - ROOM, 'chat.create', () => ({}))).map(({ chat }) => chat);
  [chats.bans, chats.spam, chats.replies, chats.quotes, chats.imported] = created;
  chats.long = created.slice(5, 25);
  await repeat(user, chats.long.length, 'send', (i) => ({ chat: chats.long[i], body: LONG }));
  await repeat(user, LIST_MAX, 'chat.ban', (i) => ({ chat: chats.bans, user: `banned${i}` }));
  await repeat(user, LIST_MAX - ROOM, 'contact.add', (i) => ({ user: `contact${i}` }));
  await repeat(user, LIST_MAX - ROOM, 'block', (i) => ({ user: `blocked${i}` }));
  for (const chat of [chats.spam, chats.imported]) await post('chat.add', { chat, members: ['spammer'] });
  // A chat with only imported messages is scanned by every ban.
  for (let i = 0; i < 10; i++) {
    const messages = range(200, () => withId({ as: 'spammer', body: 'x', ts_ms: Date.UTC(2019, 0, 1) }));
    await server.backend('chat.import', { as: f.user, chat: chats.imported, messages });
  }
  await repeat(spammer, 500, 'send', () => ({ chat: chats.spam, body: 'x' }));
  for (const [chat, n] of Object.entries({ [chats.replies]: 1, [chats.quotes]: 2, [f.chat]: 1 })) {
    const long = await repeat(user, n, 'send', () => ({ chat, body: LONG }));
    await repeat(user, 50, 'send', (i) => ({ chat, body: 'reply', reply_to: long[i % n].seq }));
  }
  const members = range(1000 - ROOM, (i) => `member${i}`);
  for (const chat of [f.chat, f.emptyChat]) await user.request('chat.add', withId({ chat, members }));
  f.own = await post('send', { chat: f.chat, body: LONG });
  user.stop();
  spammer.stop();
}

// The worst known arguments, where the matrix has cheaper ones.
const expensive = [
  ['search in a long message', () => ({ chat: chats.long[0], query: 'zebra' })],
  ['history of replies to long messages', () => ({ chat: chats.quotes })],
  ['heads of long messages', () => ({ chats: chats.long })],
  ['chats with an unused tag', () => ({ tag: 'unused' })],
  ['profile with a new name', () => ({ name: randomUUID() })],
  ['chat.ban in a full list', () => ({ chat: chats.bans, user: 'another' }), 'invalid'],
  ['chat.ban with a deletion', () => ({ chat: chats.imported, user: 'spammer', mute: true, delete_messages: true })],
].map(([name, fields, error]) => ({ name, type: name.split(' ')[0], fields, error }));

before(async () => {
  await server.start({ CLUSTER_ACCOUNTS: 'known', CLUSTER_USERS: 'any', EDGE_NEW_CHATS: 0 });
  await server.createKeys(
    [
      { name: 'admin', permissions: [...PERMISSIONS, 'admin'] },
      { name: 'family', permissions: ['manage', 'admin'], keyTenant: FAMILY },
      { name: 'revoked', permissions: ['read'], rejected: true },
    ],
    PERMISSIONS,
  );
  f = await Fixture.create(server, {});
  await f.setPassword();
  await fill();
});

after(() => server.stop());

test('a repeated ban scans neither the ban list nor the messages again', async () => {
  for (const chat of [chats.bans, chats.spam]) {
    const ban = () => post('chat.ban', { chat, user: 'spammer', mute: true, delete_messages: true });
    assert.ok((await measure(ban)).done > 20 * TOKEN);
    assert.ok((await measure(ban)).done < 2 * TOKEN);
  }
});

test('a repeated ban deletes the messages that were sent after the first one ended', async () => {
  const { chat } = await post('chat.create', { members: ['spammer'] });
  for (let round = 0; round < 2; round++) {
    while ((await post('send', { chat, body: 'spam' }, 'spammer')).name === 'denied') await sleep(50);
    const ban = { chat, user: 'spammer', mute: true, delete_messages: true };
    // After a pause, until_ms can be in the past, which is invalid.
    const isBanned = async () => (await post('chat.ban', { ...ban, until_ms: Date.now() + 1500 })).name !== 'invalid';
    await measure(() => until('the ban is accepted', isBanned));
    assert.doesNotMatch(JSON.stringify(await post('history', { chat })), /"spam"/);
  }
});

test('a page reads a quoted message once, and ends early if its quotes are expensive', async () => {
  const same = await measure(() => post('history', { chat: chats.replies }));
  assert.equal(same.result.messages.length, 50);
  assert.ok(same.charged < 20 * TOKEN, `${same.charged}`);
  const { messages, has_more } = await post('history', { chat: chats.quotes });
  assert.deepEqual([messages.length, has_more], [4, true]);
});

test('a list of long messages has the start of each', async () => {
  const list = await post('heads', { chats: chats.long });
  assert.deepEqual(
    list.chats.map(({ last }) => [last.chat, last.body]).sort(),
    chats.long.map((chat) => [chat, LONG.slice(0, 85)]).sort(),
  );
});

test('receipts do not read every long message, and hiding them pays for all chats', async () => {
  const [author, reader] = [await connect('author'), await connect('reader')];
  const created = await repeat(reader, 101, 'chat.create', () => ({}));
  const chat = created.map(({ chat }) => chat).sort()[100]; // beyond the first step of a scan
  await post('chat.add', { chat, members: ['author'] }, 'reader');
  author.stop();
  reader.stop();
  // A receipt reads the messages from the newest on, until it finds one of the other member.
  await post('send', { chat, body: LONG }, 'author');
  let seq;
  for (const body of [LONG, LONG, LONG.slice(0, 80000)]) ({ seq } = await post('send', { chat, body }, 'reader'));
  await post('read', { chat, seq }, 'reader');
  const hide = await measure(() => post('settings', { hide_read: true }, 'reader'));
  const show = await measure(() => post('settings', { hide_read: false }, 'reader'));
  assert.ok(show.done - hide.done < 15 * TOKEN, `${show.done - hide.done} units of work`);
  assert.ok(show.charged - hide.charged > TOKEN, `${show.charged - hide.charged} units charged`);
});

test('a rejected forward pays for its text', async () => {
  const forward = { chat: f.chat, seq: f.own.seq };
  const { result, charged } = await measure(() => post('send', { chat: 'missing', forward }));
  assert.equal(result.name, 'not_found');
  assert.ok(charged > 37 * TOKEN, `${charged}`);
});

test('a retry of an edited direct message pays for the new text', async () => {
  const message = withId({ to: f.member, body: 'x' });
  const { chat, seq } = await post('send', message);
  assert.equal((await post('message.edit', { chat, seq, body: LONG })).type, 'ack');
  await server.restart({ EDGE_RATE: 1, EDGE_BURST: 30 });
  assert.equal((await post('send', message)).seq, seq);
  assert.equal((await post('send', message)).name, 'rate_limited');
});

test('a forward finishes although its first read uses up the balance', async () => {
  await server.restart({ EDGE_RATE: 1, EDGE_BURST: 10 });
  const sent = await post('send', { chat: chats.spam, forward: { chat: chats.long[0], seq: 2 } });
  assert.equal(sent.type, 'ack', sent.message);
});

test('concurrent expensive requests stop at the allowance, and block neither messages nor other users', async () => {
  for (const { name, type, fields } of expensive) {
    await server.restart({ EDGE_RATE: 1, EDGE_BURST: BURST });
    const frames = await Promise.all(range(20, (i) => post(type, fields(f, i))));
    const limited = frames.filter((frame) => frame.name === 'rate_limited');
    assert.ok(limited.length >= 8, `${name}: only ${limited.length} were rejected`);
    assert.equal(limited[0].chat_limit, type === 'search' ? 'search' : undefined);
    assert.equal((await post(type, fields(f, 0))).name, 'rate_limited', name);
    const sent = await post('send', { chat: chats.bans, body: 'x' });
    assert.equal(sent.type, 'ack', `${name}: ${JSON.stringify(sent)}`);
    assert.notEqual((await post(type, fields(f, 0), f.peer)).name, 'rate_limited', name);
    await settled(); // a restart would repeat unfinished background work
  }
});

test('a login pays for the long messages in its chat list', async () => {
  // If a login takes over 2 s, the edge repeats its attach request. The repetition waits until the user has paid for the
  // first chat list, which takes minutes at this rate. Only a restart clears that debt.
  await until('a login needs only one attach request', async () => {
    await server.restart({ EDGE_RATE: 1, EDGE_BURST: BURST });
    const client = newClient(f.user);
    client.start().catch(() => {}); // stop() rejects an unfinished login
    const isDelayed = async () => /^parley_store_work_limited_total\S* [1-9]/m.test(await server.metrics());
    await until('the login ends or is delayed', () => client.state === 'ready' || isDelayed());
    const isReady = client.state === 'ready';
    client.stop();
    return isReady;
  });
  assert.equal((await transport('WebSocket').exchange(server, { token: f.token() }, [])).closed, 4103);
});

test('the store charges a login for its chat list and its scan for delivery receipts', async () => {
  await server.restart({});
  const login = () => measure(async () => (await connect(f.user)).stop());
  await login();
  const list = await login();
  await post('send', { chat: chats.bans, body: 'x' });
  assert.ok((await login()).done - list.done < TOKEN, 'one new message causes no scan');
  await post('chat.add', { chat: chats.bans, members: ['writer'] });
  const writer = await connect('writer');
  await repeat(writer, RECEIPTS_INBOX, 'send', () => ({ chat: chats.bans, body: 'x' }));
  writer.stop();
  const scan = await login();
  assert.ok(scan.done - list.done > 100 * TOKEN);
  for (const { done, charged } of [list, scan])
    assert.ok(charged > 0.9 * done && charged < 1.5 * done, `${done} units of work, ${charged} charged`);
});

test('open and new sessions of a user share one limit for watch', async () => {
  await server.restart({ EDGE_RATE: 1, EDGE_BURST: BURST });
  const users = (list) => range(200, (i) => `watched${list}-${i}`);
  const open = await connect('watcher');
  for (let i = 0; i < 5; i++) await open.request('watch', { users: users(i) });
  const requests = range(10, (i) => ({ type: 'watch', id: i + 2, users: users(i + 5) }));
  const accepted = async (sub) => {
    const { frames } = await transport('WebSocket').exchange(server, { token: f.token({ sub }) }, requests);
    return requests.length - frames.filter(({ name }) => name === 'rate_limited').length;
  };
  const whileOpen = await accepted('watcher');
  open.stop();
  assert.ok(whileOpen + (await accepted('watcher')) <= 2);
  assert.ok((await accepted('another')) >= 5);
});

test('pipelined ordinary requests succeed in order with the default limits', async () => {
  await server.restart({ EDGE_RATE: 100, EDGE_BURST: 500 });
  const requests = [
    ...range(40, (i) => ({ type: 'chat.update', chat: chats.bans, name: `name${i}` })),
    ...range(5, () => ({ type: 'send', chat: f.chat, body: 'x' })),
    { type: 'send', to: f.member, body: 'x' },
    { type: 'chats', limit: 100 },
  ].map((request, i) => withId({ id: i + 2, ...request }));
  const { frames } = await transport('WebSocket').exchange(server, { token: f.token() }, requests);
  assert.equal(
    frames.find(({ type }) => type === 'error'),
    undefined,
  );
  assert.deepEqual(
    frames.filter(({ type }) => type === 'ack').map(({ id }) => id),
    range(46, (i) => i + 2),
  );
});

test('every request type causes a bounded amount of work per token', async () => {
  await server.restart({ CLUSTER_ACCOUNTS: 'on', CLUSTER_USERS: 'known' });
  const failures = [];
  for (const row of [...expensive, ...rows]) {
    const session = row.via === 'session' && (await connect(f.user));
    const fields = withId(row.fields(f, f.token()));
    const userToken = f.token();
    // A request must also be charged if the edge need not ask a store about its token.
    if (row.type === 'account.delete') await server.post(userToken, 'chats', { limit: 1 });
    const { result, done, charged } = await measure(async () => {
      if (session) return session.request(row.type, fields).catch((error) => error.event);
      if (row.familyKey)
        return (await server.post(server.keys.get('family'), row.type, { tenant: 'default', ...fields })).frame;
      const token = row.keyOnly ? server.keys.get('admin') : row.public ? undefined : userToken;
      const as = row.keyOnly && !row.noAs ? f.user : undefined;
      return (await server.post(token, row.type, { as, ...fields })).frame;
    });
    if (session) session.stop();
    // The stream's timeout would count as the work of a later request.
    if (fields.stream)
      assert.equal((await post('stream.finish', { chat: result.chat, seq: result.seq })).type, 'stream');
    const limit = row.keyOnly ? BACKEND_UNITS_MAX : (1 + charged / TOKEN) * UNITS_PER_TOKEN_MAX;
    if (done > limit) failures.push(`${row.name}: ${done} units of work, ${charged} charged`);
    if (result.type === 'error' && result.name !== (row.error ?? row.outsider))
      failures.push(`${row.name}: ${result.message}`);
  }
  assert.deepEqual(failures, []);
});
