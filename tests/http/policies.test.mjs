// Tests tenant policies, tenant-wide bans, reports over HTTP, and the moderation of profiles and custom events. The
// cluster has two shards. The tenant `shop` enables every policy, and the tenant `default` enables none.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, environment, until, within } from '../lib/cluster.mjs';
import { Connection } from '../lib/connection.mjs';
import { Poller } from '../lib/poller.mjs';
import { slotOf } from '../lib/slots.mjs';

const PHONE = '0171 2345678';
const HAS_ID = /^(send|chat\.(create|add|remove|leave|delete)|message\.react|account\.code)$/;
const keys = {};
const moderated = [];
const sockets = [];
let cluster, hook, url;
let oldGroup; // a group of the tenant `default`; the last test turns on group_presence for that tenant

const command = (...args) =>
  execFileSync(cluster.binary, [...args, '--data', cluster.data], {
    encoding: 'utf8',
    stdio: 'pipe',
    env: environment(cluster.env.all),
  }).trim();
const token = (user, claims) => cluster.token(user, { tenant: 'shop', ...claims });
const seconds = () => Math.floor(Date.now() / 1000);

before(async () => {
  hook = createServer(async (request, response) => {
    const call = JSON.parse(Buffer.concat(await request.toArray()));
    moderated.push(call);
    const refuses = (call.before.data ?? call.before.name ?? call.before.text) === PHONE;
    response.end(JSON.stringify(refuses ? { refuse: 'No phone numbers.' } : {}));
  });
  await new Promise((done) => hook.listen(0, '127.0.0.1', done));
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2 });
  cluster.env.all = {
    CLUSTER_TENANTS: 'default shop',
    CLUSTER_ACCOUNTS: 'on',
    MEDIA_DIR: join(cluster.data, 'media'),
    PUSH_ALLOW: '127.0.0.0/8',
  };
  writeFileSync(join(cluster.data, 'hook.key'), `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  appendFileSync(
    join(cluster.data, 'cluster.conf'),
    `
tenant
    shop
        create_chats = backend
        change_name = off
        custom_events = off
        list_chats = backend
        disappearing_messages = off
        group_presence = on
hook
    moderation
        url = "http://127.0.0.1:${hook.address().port}/"
        secret_file = hook.key
        before_default = refuse
        before_ms = 5000
`,
  );
  const rights = 'read,send,manage,as,users,export,erase,admin';
  for (const tenant of ['default', 'shop'])
    keys[tenant] = command('key', 'make', tenant, '--rights', rights, '--tenant', tenant);
  for (const other of ['read', 'manage'])
    keys[other] = command('key', 'make', other, '--rights', `${other},admin`, '--tenant', 'shop');
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  url = `http://127.0.0.1:${cluster.port}`;
  await until('the cluster level is known', async () => (await call(keys.shop, 'user.bans')).status === 200);
  await register('ann asker bob buyer dan ida jon kai lea max mia mover pia seller spammer tim wary'.split(' '));
});

// Open sign-up implies `users = known`.
async function register(users) {
  for (const key of [keys.default, keys.shop]) for (const user of users) await ok(key, 'user.set', { user });
}

after(async () => {
  for (const socket of sockets) socket.close();
  await cluster?.stop();
  hook?.closeAllConnections();
  hook?.close();
});

async function call(credential, type, fields = {}) {
  const body = { ...(HAS_ID.test(type) && { client_msg_id: randomUUID() }), ...fields };
  const { status, frame } = await callApi(cluster, credential, type, body);
  return { ...frame, status };
}

async function ok(...args) {
  const frame = await call(...args);
  assert.equal(frame.status, 200, JSON.stringify(frame));
  return frame;
}

async function fails(name, message, ...args) {
  const frame = await call(...args);
  assert.equal(frame.name, name, JSON.stringify(frame));
  assert.match(frame.message, message);
  return frame;
}

// Opens a WebSocket, and resolves when the server sends `welcome` or closes it.
async function connect(credential, features) {
  const session = { frames: [], presence: {}, closed: undefined };
  const socket = new Connection(cluster.address(), {
    open: () => session.send({ type: 'hello', id: 1, token: credential, device: randomUUID(), features }),
    text(text) {
      for (const frame of text.split('\n').filter(Boolean).map(JSON.parse)) {
        session.frames.push(frame);
        if (frame.type === 'presence') for (const { user, state } of frame.users ?? []) session.presence[user] = state;
      }
    },
    close: (code) => (session.closed = code),
  });
  session.send = (...frames) => socket.send(frames.map((frame) => JSON.stringify(frame)).join('\n'));
  session.sees = (user, state) => until(`${user} is ${state}`, () => session.presence[user] === state);
  sockets.push(socket);
  await until('the session starts', () => session.closed || session.frames.some(({ type }) => type === 'welcome'));
  return session;
}

async function listAll(key, type, limit) {
  const pages = [];
  do pages.push(await ok(key, type, { limit, after: pages.at(-1)?.next }));
  while (pages.at(-1).next);
  return pages.map((page) => page.bans ?? page.reports ?? []);
}

test('welcome has the policies that apply to the session', async () => {
  const policiesOf = async (...login) =>
    (await connect(...login)).frames.find(({ type }) => type === 'welcome').policies;
  const unrestricted = {
    create_chats: 'anyone',
    encrypt_chats: 'anyone',
    stream_messages: 'anyone',
    list_chats: 'anyone',
    change_name: 'on',
    reactions: 'any',
    custom_events: 'on',
    disappearing_messages: 'on',
    blocks_everywhere: 'on',
  };
  assert.deepEqual(await policiesOf(token('pia'), ['state']), {
    create_chats: 'backend',
    encrypt_chats: 'backend',
    stream_messages: 'backend',
    list_chats: 'backend',
    change_name: 'off',
    reactions: 'emoji',
    custom_events: 'off',
    disappearing_messages: 'off',
    blocks_everywhere: 'on',
  });
  assert.deepEqual(await policiesOf(cluster.token('pia'), ['state']), {
    ...unrestricted,
    encrypt_chats: 'backend',
    stream_messages: 'backend',
    reactions: 'emoji',
  });
  assert.deepEqual(await policiesOf(token('robot', { app: true }), ['state']), unrestricted);
  assert.equal(await policiesOf(token('pia')), undefined);
});

test('with create_chats = backend, users write only in chats that exist', async () => {
  const ann = token('ann');
  for (const fields of [{ members: ['bob'] }, { channel: true, name: 'News' }, { kind: 'direct', members: ['bob'] }])
    await fails('denied', /backend may create/, ann, 'chat.create', fields);
  await fails('denied', /backend may create/, ann, 'send', { to: 'bob', body: 'hi' });
  await ok(keys.shop, 'chat.create', { as: 'bob', kind: 'direct', members: ['ann'] });
  await ok(ann, 'send', { to: 'bob', body: 'hi' });
  await ok(cluster.token('ann'), 'send', { to: 'bob', body: 'hi' });
  await ok(cluster.token('ann'), 'chat.create', { members: ['bob'] });
});

async function assertOnlyLengthens(credential, key, chat, as) {
  const keep = (keep_days) => ['chat.rules', { chat, keep_days, client_msg_id: randomUUID() }];
  const isDenied = (days) => fails('denied', /backend may shorten/, credential, ...keep(days));
  for (const days of [1, 36499]) await isDenied(days);
  await ok(key, 'chat.rules', { as, chat, keep_days: 30, client_msg_id: randomUUID() });
  await isDenied(29);
  for (const days of [30, 90]) await ok(credential, ...keep(days));
  await isDenied(30);
  assert.equal((await ok(credential, 'chat.get', { chat })).rules.keep_days, 90);
  await ok(credential, ...keep(36500));
  await isDenied(90);
}

test('a user cannot shorten the retention period of a direct chat, except for notes to self', async () => {
  const lea = cluster.token('lea');
  const { chat } = await ok(lea, 'send', { to: 'kai', body: 'hi' });
  await assertOnlyLengthens(lea, keys.default, chat, 'kai');
  await ok(lea, 'chat.rules', { chat, disappear_s: 60, client_msg_id: randomUUID() });
  const notes = await ok(lea, 'send', { to: 'lea', body: 'milk' });
  await ok(lea, 'chat.rules', { chat: notes.chat, keep_days: 1, client_msg_id: randomUUID() });
});

test('with disappearing_messages = off, an owner cannot shorten the retention period', async () => {
  for (const channel of [false, true]) {
    const { chat } = await ok(keys.shop, 'chat.create', { as: 'lea', name: 'Records', channel });
    await assertOnlyLengthens(token('lea'), keys.shop, chat, 'lea');
  }
});

test('with change_name = off, only the backend changes a name', async () => {
  await fails('denied', /backend may change/, token('ann'), 'profile', { name: 'Support' });
  await ok(keys.shop, 'profile', { as: 'ann', name: 'Ann' });
  assert.equal((await ok(token('bob'), 'card', { user: 'ann' })).name, 'Ann');
});

test('by default, a reaction must be one emoji', async () => {
  const { chat, seq } = await ok(keys.shop, 'send', { to: 'ann', body: 'Rate us' });
  const react = (reaction, off) => [token('ann'), 'message.react', { chat, seq, reaction, off }];
  const unusual = ['\u2764\ufe0e', '\u{1f3fd}', '\u{1fae9}', '\u{1faef}']; // the last two are from Unicode 16 and 17
  const scotland = '\u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}';
  for (const reaction of ['👍', '👍🏽', '❤️', '🇩🇪', '7️⃣', '🏴‍☠️', '👩🏻‍❤️‍💋‍👨🏿', scotland, ...unusual]) {
    await ok(...react(reaction));
    await ok(...react(reaction, true));
  }
  for (const reaction of [PHONE, '7', 'a', '👍👍', '👍 1', '1️⃣2️⃣', '🇩', '👍\u0363', '👍\u200d1'])
    await fails('invalid', /^reaction: /, ...react(reaction));
  await ok(keys.shop, 'message.react', { as: 'ann', chat, seq, reaction: 'old' });
  await ok(...react('old', true));
});

test('with custom_events = off, only the backend sends custom events', async () => {
  const { chat } = await ok(keys.shop, 'send', { to: 'ann', body: 'Hello' });
  const event = { chat, name: 'note', data: 'text' };
  await fails('denied', /backend may send custom events/, token('ann'), 'chat.event', event);
  await ok(token('ann'), 'typing', { chat });
  await ok(keys.shop, 'chat.event', event);
  await ok(keys.shop, 'chat.event', { ...event, as: 'ann' });
});

test('the moderation webhook checks the custom events of users', async () => {
  const { chat } = await ok(cluster.token('ida'), 'send', { to: 'jon', body: 'Hello' });
  await ok(cluster.token('jon'), 'send', { chat, body: 'Hello' });
  const jon = await connect(cluster.token('jon'), ['events']);
  jon.send({ type: 'focus', id: 2, chat });
  const event = (data) => [cluster.token('ida'), 'chat.event', { chat, name: 'note', data }];
  const received = () => jon.frames.filter(({ type }) => type === 'chat.event').map(({ data }) => data);
  await until('an event arrives', async () => (await ok(...event('first'))) && received().length > 0);
  await fails('refused', /No phone numbers/, ...event(PHONE));
  assert.deepEqual(moderated.at(-1), {
    hook: 'moderation',
    tenant: 'default',
    chat,
    kind: 'direct',
    before: { kind: 'event', sender: 'ida', name: 'note', data: PHONE },
  });
  const calls = moderated.length;
  await ok(cluster.token('ida'), 'typing', { chat });
  await ok(keys.default, 'chat.event', { as: 'ida', chat, name: 'note', data: 'last' });
  assert.equal(moderated.length, calls);
  await until('the last event arrives', () => received().includes('last'));
  assert.ok(!received().includes(PHONE));
});

test('with group_presence, the members of a small group see each other while they are members', async () => {
  const others = Array.from({ length: 8 }, (_, i) => `extra${i}`);
  await register([...others, 'eleventh']);
  const [buyer, seller, plainBuyer] = await Promise.all(
    [token('buyer'), token('seller'), cluster.token('buyer'), cluster.token('seller')].map((one) => connect(one)),
  );
  oldGroup = await ok(keys.default, 'chat.create', { members: ['buyer', 'seller'] });
  buyer.send({ type: 'watch', id: 2, users: ['seller', ...others] });
  await buyer.sees('seller', 'offline');
  const { chat } = await ok(keys.shop, 'chat.create', { members: ['buyer', 'seller'] });
  await buyer.sees('seller', 'online');
  // Eight more users, spread over both shards, bring the group to 10 members, which is the limit for group presence.
  await Promise.all(others.map((user) => connect(token(user))));
  await ok(keys.shop, 'chat.add', { chat, members: others });
  for (const user of others) await buyer.sees(user, 'online');
  await ok(keys.shop, 'chat.add', { chat, members: ['eleventh'] });
  for (const user of ['seller', ...others]) await buyer.sees(user, 'offline');
  await ok(token('eleventh'), 'chat.leave', { chat });
  await buyer.sees('seller', 'online');
  seller.send({ type: 'audience', id: 2, online: { to: 'contacts' } });
  await buyer.sees('seller', 'offline');
  await buyer.sees(others[0], 'online');
  await ok(keys.shop, 'chat.remove', { chat, members: ['buyer'] });
  for (const user of others) await buyer.sees(user, 'offline');
  plainBuyer.send({ type: 'watch', id: 2, users: ['seller'] });
  await plainBuyer.sees('seller', 'offline');
});

test('a group reveals an invited user from the acceptance of the request until its deletion', async () => {
  const [wary, asker] = await Promise.all([token('wary'), token('asker')].map((one) => connect(one)));
  await ok(token('wary'), 'settings', { requests: true });
  wary.send({ type: 'watch', id: 2, users: ['asker'] });
  const { chat } = await ok(keys.shop, 'chat.create', { as: 'asker', members: ['wary'] });
  await wary.sees('asker', 'online');
  await until('the request arrives', async () => (await ok(token('wary'), 'chats')).chats?.[0].request);
  asker.send({ type: 'watch', id: 2, users: ['wary'] });
  await asker.sees('wary', 'offline');
  await ok(token('wary'), 'chat.answer', { chat, verdict: 'accept' });
  await asker.sees('wary', 'online');
  await ok(token('asker'), 'chat.delete', { chat });
  await asker.sees('wary', 'offline');
});

test('a ban holds on every transport for every token, until it is lifted', async () => {
  const login = { tenant: 'shop', user: 'eve', password: 'correct horse' };
  const old = token('eve', { iat: seconds() - 60 });
  const upload = { to: 'app', content_type: 'image/png', size: 3 };
  const put = async (link) => (await fetch(new URL(link.url, url), { method: 'PUT', body: 'abc' })).status;
  const headers = (credential) => ({ Authorization: `Bearer ${credential}` });
  const poll = (credential) =>
    fetch(`${url}/v1/poll`, { method: 'POST', headers: headers(credential), body: '{"type":"hello","device":"p"}' });
  const events = (credential) => fetch(`${url}/v1/events?device=e`, { headers: headers(credential) });
  await ok(null, 'account.create', login);
  const link = await ok(old, 'upload', upload);
  const session = await connect(old);
  const poller = new Poller({ port: cluster.port, token: () => old }, 'eve');
  await poller.poll();
  const polling = until('a poll is rejected', async () => (await poller.poll()).some(({ name }) => name === 'banned'));

  await ok(keys.shop, 'user.ban', { user: 'eve', reason: 'fraud' });
  await until('the socket is closed', () => session.closed, 5000);
  assert.equal(session.frames.at(-1).name, 'banned');
  assert.ok(await within(polling, 5000), 'the open poll ends');
  for (const credential of [token('eve'), token('eve', { iat: seconds() + 30 })]) {
    assert.equal((await fails('banned', /^This user is banned\.$/, credential, 'chats')).status, 403);
    await fails('banned', /banned/, credential, 'upload', upload);
    const refused = await connect(credential);
    assert.deepEqual([refused.closed, refused.frames.map(({ name }) => name)], [4300, ['banned']]);
    for (const open of [poll, events]) assert.match(await (await open(credential)).text(), /"name":"banned"/);
  }
  assert.equal(await put(link), 403);
  await fails('banned', /banned/, null, 'account.login', login);
  await fails('unauthorized', /incorrect/, null, 'account.login', { ...login, password: 'wrong horse' });
  await fails('banned', /banned/, null, 'account.code', {
    code: command('token', 'eve', '--tenant', 'shop', '--once'),
  });
  await ok(cluster.token('eve'), 'chats');
  await ok(keys.shop, 'profile', { as: 'eve', name: 'Banned user' });
  const exported = await ok(keys.shop, 'user.export', { user: 'eve' });
  assert.deepEqual([exported.ban.reason, exported.profile.name], ['fraud', 'Banned user']);
  const file = join(cluster.data, 'eve.jsonl');
  command('user', 'export', '--user', 'eve', '--tenant', 'shop', '--to', file);
  const frames = readFileSync(file, 'utf8').trim().split('\n').map(JSON.parse);
  const framesOf = (wanted) => frames.filter(({ type }) => type === wanted);
  assert.deepEqual(framesOf('user.bans'), [{ type: 'user.bans', bans: [exported.ban] }]);
  assert.deepEqual(framesOf('card'), [{ type: 'card', ...exported.profile }]);
  await until('the cached token is rejected', async () => (await call(old, 'chats')).name === 'banned', 5000);

  await ok(keys.shop, 'user.ban', { user: 'eve', off: true });
  assert.equal((await connect(old)).closed, undefined);
  assert.ok((await put(link)) < 300);
});

test('a ban ends the download URLs of that user only, until it is lifted', async () => {
  const { chat } = await ok(keys.shop, 'chat.create', { members: ['kai', 'lea'] });
  const file = { content_type: 'image/png', size: 3 };
  const { url: target, ref } = await ok(token('lea'), 'upload', { chat, ...file });
  await fetch(new URL(target, url), { method: 'PUT', body: 'abc' });
  const { seq } = await ok(token('lea'), 'send', { chat, attachments: [{ ...file, ref, name: 'a.png' }] });
  const [kai, lea, backend] = await Promise.all([
    ok(token('kai'), 'download', { chat, seq, ref }),
    ok(token('lea'), 'download', { chat, seq, ref }),
    ok(keys.shop, 'download', { as: 'kai', chat, seq, ref }),
  ]);
  const get = async (link) => (await fetch(new URL(link.url, url))).text();
  await ok(keys.shop, 'user.ban', { user: 'kai' });
  try {
    assert.match(await get(kai), /"name":"banned"/);
    assert.match(await get({ url: kai.url.replace(/&user=[^&]*/, '') }), /"name":"denied"/);
    assert.deepEqual([await get(lea), await get(backend)], ['abc', 'abc']);
  } finally {
    await ok(keys.shop, 'user.ban', { user: 'kai', off: true });
  }
  assert.equal(await get(kai), 'abc');
});

test('a ban ends at until_ms, and outlasts an erasure without its reason', async () => {
  await ok(keys.shop, 'user.ban', { user: 'tim', until_ms: Date.UTC(2100, 0, 1), reason: 'spam' });
  await fails('banned', /until 2100-01-01T00:00:00Z/, token('tim'), 'chats');
  await ok(keys.shop, 'user.erase', { user: 'tim' });
  const [{ ts_ms, ...ban }] = (await ok(keys.shop, 'user.bans')).bans;
  assert.deepEqual(ban, { user: 'tim', until_ms: Date.UTC(2100, 0, 1) });
  const shorten = () => call(keys.shop, 'user.ban', { user: 'tim', until_ms: Date.now() + 1000 });
  await until('until_ms is still in the future on arrival', async () => (await shorten()).status === 200);
  await until('the ban ends', async () => (await call(token('tim', { iat: seconds() + 5 }), 'chats')).status === 200);
  assert.equal((await ok(keys.shop, 'user.bans')).bans, undefined);
});

test('invalid bans and cursors are rejected', async () => {
  await fails('invalid', /^user: /, keys.shop, 'user.ban', { user: 'no id' });
  await fails('invalid', /^until_ms: /, keys.shop, 'user.ban', { user: 'x', until_ms: seconds() + 60 });
  await fails('invalid', /^off: /, keys.shop, 'user.ban', { user: 'x', off: true, reason: 'r' });
  await fails('invalid', /^reason: /, keys.shop, 'user.ban', { user: 'x', reason: 'r'.repeat(501) });
  await fails('invalid', /^limit: /, keys.shop, 'user.bans', { limit: 201 });
  for (const after of ['x', '00', '00000', '1000', '00'.repeat(400)])
    await fails('invalid', /^after: /, keys.shop, 'reports', { after });
});

test('the lists of bans and reports cover all shards and only the own tenant', async () => {
  const users = Array.from({ length: 12 }, (_, i) => `u${i + 10}`);
  await register(users);
  await ok(keys.default, 'user.ban', { user: 'elsewhere' });
  for (const user of users) {
    const { chat, seq } = await ok(keys.shop, 'send', { as: 'spammer', to: user, body: `Buy, ${user}!` });
    await ok(token(user), 'report', { chat, seq, reason: 'spam' });
    await ok(keys.shop, 'user.ban', { user });
  }
  for (const [limit, sizes] of [
    [undefined, [12]],
    [5, [5, 5, 2]],
  ]) {
    const bans = await listAll(keys.shop, 'user.bans', limit);
    const reports = await listAll(keys.shop, 'reports', limit);
    for (const pages of [bans, reports])
      assert.deepEqual(
        pages.map((page) => page.length),
        sizes,
      );
    assert.deepEqual(bans.flatMap((page) => page.map(({ user }) => user)).sort(), users);
    assert.deepEqual(reports.flatMap((page) => page.map(({ reporters }) => reporters[0].user)).sort(), users);
  }
  assert.deepEqual(await listAll(keys.default, 'reports'), [[]]);
  const [{ chat, seq, message, reporters }] = (await ok(keys.shop, 'reports')).reports;
  assert.deepEqual([message.sender, message.body], ['spammer', `Buy, ${reporters[0].user}!`]);
  await fails('not_found', /Not found/, keys.default, 'report.resolve', { chat, seq });
  await ok(keys.shop, 'report.resolve', { chat, seq });
  await fails('not_found', /Not found/, keys.shop, 'report.resolve', { chat, seq });
  assert.equal((await ok(keys.shop, 'reports')).reports.length, 11);
});

test('besides admin, listing reports needs the read permission and resolving one needs manage', async () => {
  await fails('denied', /lacks the `read` permission/, keys.manage, 'reports');
  const [{ chat, seq }] = (await ok(keys.read, 'reports')).reports;
  await fails('denied', /lacks the `manage` permission/, keys.read, 'report.resolve', { chat, seq });
  await ok(keys.manage, 'report.resolve', { chat, seq });
});

test('the moderation webhook checks names and status texts', async () => {
  const dan = cluster.token('dan');
  await fails('refused', /No phone numbers/, dan, 'profile', { name: PHONE });
  assert.deepEqual(moderated.at(-1), {
    hook: 'moderation',
    tenant: 'default',
    before: { kind: 'profile', sender: 'dan', name: PHONE },
  });
  await fails('refused', /No phone numbers/, dan, 'status', { text: PHONE });
  assert.deepEqual(moderated.at(-1).before, { kind: 'status', sender: 'dan', text: PHONE });
  const signUp = { user: 'fay', password: 'correct horse', name: PHONE };
  await fails('refused', /No phone numbers/, null, 'account.create', signUp);
  await ok(null, 'account.create', { ...signUp, name: 'Fay' });
  await ok(dan, 'profile', { name: 'Dan' });
  assert.equal((await ok(dan, 'card', { user: 'dan' })).name, 'Dan');
  await ok(keys.default, 'profile', { as: 'dan', name: PHONE });

  const session = await connect(dan);
  session.send({ type: 'status', id: 2, show: 'busy', text: 'at lunch' }, { type: 'status', id: 3, show: 'auto' });
  const done = () => session.frames.filter(({ type }) => type === 'done').map(({ id }) => id);
  await until('both statuses are stored', () => done().length === 2);
  assert.deepEqual(done(), [2, 3], 'a status without text does not overtake a held one');
});

test('a ban and the presence of a group move with their slots', async () => {
  await ok(keys.shop, 'user.ban', { user: 'mover' });
  await ok(keys.shop, 'chat.create', { members: ['mia', 'max'] });
  const [, hashKey] = /hash_key = "(\w{32})"/.exec(readFileSync(join(cluster.data, 'cluster.conf'), 'utf8'));
  for (const user of ['mover', 'max']) {
    const slot = slotOf(hashKey, `shop/${user}`);
    command('cluster', 'move-slots', '--to', slot < 2048 ? '1' : '0', '--slots', `${slot}-${slot}`);
  }
  await fails('banned', /banned/, token('mover'), 'chats');
  const { bans } = await ok(keys.shop, 'user.bans');
  assert.deepEqual([bans.length, bans.filter(({ user }) => user === 'mover').length], [13, 1]);
  const [mia] = await Promise.all([token('mia'), token('max')].map((one) => connect(one)));
  mia.send({ type: 'watch', id: 2, users: ['max'] });
  await mia.sees('max', 'online');
});

test('a group from before group_presence shares presence once a member reads it', async () => {
  for (const name of cluster.names('store')) {
    await cluster.term(name);
    cluster.start(name, { env: { STORE_GROUP_PRESENCE: 'on' } });
  }
  await until('both shards respond', async () => (await call(keys.shop, 'user.bans')).status === 200);
  await cluster.wait();
  const buyer = await connect(cluster.token('buyer'));
  buyer.send({ type: 'watch', id: 2, users: ['seller'] });
  await buyer.sees('seller', 'offline');
  await ok(cluster.token('buyer'), 'read', { chat: oldGroup.chat, seq: oldGroup.seq });
  await buyer.sees('seller', 'online');
});
