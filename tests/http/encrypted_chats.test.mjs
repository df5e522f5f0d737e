// Tests the server's rules for encrypted chats, with made-up ciphertext. The tenant `default` lets users encrypt, and
// the tenant `shop` has the default policy and larger groups.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, environment, until } from '../lib/cluster.mjs';

const TYPE = 'application/vnd.parley.encrypted';
const hookCalls = [];
const credentials = {};
let cluster, hook;

const parley = (args, input) =>
  execFileSync(cluster.binary, args, { encoding: 'utf8', input, env: environment(cluster.env.all), stdio: 'pipe' });

before(async () => {
  hook = createServer(async (request, response) => {
    const payload = JSON.parse(Buffer.concat(await request.toArray()));
    hookCalls.push(payload);
    response.end(JSON.stringify(payload.before?.encrypted ? { body: 'rewritten' } : {}));
  });
  await new Promise((done) => hook.listen(0, '127.0.0.1', done));
  cluster = await Cluster.make({ edges: 1, routers: 1 });
  cluster.env.all = { CLUSTER_TENANTS: 'default shop', PUSH_ALLOW: '127.0.0.0/8' };
  writeFileSync(join(cluster.data, 'hook.key'), `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  appendFileSync(
    join(cluster.data, 'cluster.conf'),
    `
tenant
    default
        encrypt_chats = anyone
    shop
        encrypted_members = 500
hook
    moderation
        url = "http://127.0.0.1:${hook.address().port}/"
        secret_file = hook.key
        before_default = refuse
        before_ms = 5000
`,
  );
  for (const tenant of ['default', 'shop']) {
    const options = ['--rights', 'read,send,manage,as,admin,import', '--tenant', tenant, '--data', cluster.data];
    credentials[`${tenant} key`] = parley(['key', 'make', tenant, ...options]).trim();
  }
  credentials.customer = cluster.token('customer', { tenant: 'shop' });
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
});

after(async () => {
  await cluster?.stop();
  hook?.closeAllConnections();
  hook?.close();
});

function call(user, type, fields) {
  const id = /^(send|message\.|chat\.(create|rules|add|remove|leave|join|ban|convert|role|invite))/.test(type);
  const body = { ...(id && { client_msg_id: randomUUID() }), ...fields };
  return until(`${type} is within the rate limit`, async () => {
    const { status, frame } = await callApi(cluster, credentials[user] ?? cluster.token(user), type, body);
    return frame.retry !== 'same' && { ...frame, status };
  });
}

async function ok(...request) {
  const frame = await call(...request);
  assert.equal(frame.status, 200, JSON.stringify(frame));
  return frame;
}

async function fails(pattern, ...request) {
  const { name, message } = await call(...request);
  assert.match(`${name}: ${message}`, pattern);
}

const create = async (owner, fields) => (await ok(owner, 'chat.create', { encrypted: true, ...fields })).chat;
const epochOf = async (user, chat) => (await ok(user, 'keys.query', { chat })).epoch;
const sealed = async (user, chat) => ({ chat, epoch: await epochOf(user, chat), content_type: TYPE, body: 's.cipher' });
const history = async (user, chat) => (await ok(user, 'history', { chat })).messages;

async function changeKeys(user) {
  const previous = (await ok(user, 'keys.query')).members[0].version;
  await ok(user, 'keys.set', { previous, identity: randomUUID() });
}

test('by default, only the backend turns on encryption', async () => {
  const direct = { kind: 'direct', members: ['bob'] };
  await fails(/denied.*backend/, 'customer', 'chat.create', { ...direct, encrypted: true });
  const { chat } = await ok('customer', 'chat.create', direct);
  await fails(/denied.*backend/, 'customer', 'chat.rules', { chat, encrypted: 'on' });
  await ok('shop key', 'chat.rules', { chat, encrypted: 'on' });
  assert.equal((await ok('customer', 'chat.get', { chat })).encrypted, true);
});

test('each change of members or keys outdates the epoch, but a retry is acknowledged', async () => {
  const chat = await create('ann', { members: ['bob', 'cyd'] });
  for (const change of [
    () => changeKeys('bob'),
    () => ok('ann', 'chat.add', { chat, members: ['dan'] }),
    () => ok('ann', 'chat.remove', { chat, members: ['dan'] }),
    async () => ok('dan', 'chat.join', { invite: (await ok('ann', 'chat.invite', { chat })).invite }),
    () => ok('cyd', 'chat.leave', { chat }),
    () => ok('ann', 'chat.ban', { chat, user: 'bob' }),
  ]) {
    const old = await sealed('ann', chat);
    const { seq, client_msg_id } = await ok('ann', 'send', old);
    await change();
    await fails(/stale_keys/, 'ann', 'send', old);
    await fails(/stale_keys/, 'ann', 'message.edit', { chat, seq, epoch: old.epoch, body: 's.edit' });
    for (const retry of [old, await sealed('ann', chat)])
      assert.equal((await ok('ann', 'send', { ...retry, body: 's.other', client_msg_id })).seq, seq);
  }
});

test('blocking or leaving a direct chat does not show in the epoch', async () => {
  const chat = await create('eve', { kind: 'direct', members: ['fay'] });
  const message = await sealed('eve', chat);
  await ok('fay', 'chat.leave', { chat });
  await ok('fay', 'block', { user: 'eve' });
  await ok('eve', 'send', message);
  await changeKeys('fay');
  await fails(/stale_keys/, 'eve', 'send', message);
});

test('a converted chat accepts no plaintext except system messages', async () => {
  const { chat, seq } = await ok('gus', 'send', { to: 'hal', body: 'plain' });
  await fails(/invalid.*without encryption/, 'gus', 'send', { chat, epoch: '1', content_type: TYPE, body: 's.c' });
  await fails(/conflict.*without encryption/, 'gus', 'chat.create', {
    kind: 'direct',
    members: ['hal'],
    encrypted: true,
  });
  await ok('hal', 'chat.rules', { chat, encrypted: 'on' });
  assert.equal((await history('gus', chat)).find(({ kind }) => kind === 'rules').chat_encrypted, true);
  await fails(/invalid.*turned off/, 'hal', 'chat.rules', { chat, encrypted: 'off' });
  const message = await sealed('gus', chat);
  const secret = { chat, seq: (await ok('gus', 'send', message)).seq };
  await fails(/encryption_required/, 'gus', 'send', { chat, body: 'plain' });
  await fails(/encryption_required/, 'gus', 'message.edit', { ...secret, body: 'plain' });
  await fails(/encryption_required.*forward/, 'gus', 'send', { chat, forward: { chat, seq } });
  await fails(/encryption_required.*import/, 'default key', 'send', { as: 'gus', chat, body: 'old', ts_ms: 1e12 });
  await fails(/denied.*forward/, 'gus', 'send', { to: 'ann', forward: secret });
  await fails(/denied.*no longer be edited/, 'gus', 'message.edit', { chat, seq, epoch: message.epoch, body: 's.c' });
  await fails(/invalid: metadata/, 'gus', 'send', { ...message, metadata: { a: 1 } });
  await fails(/invalid: content_type/, 'gus', 'send', { ...message, content_type: 'text/plain' });
  await ok('default key', 'send', { chat, body: 'notice', system: true });
});

test('an encrypted group has at most 200 members and never becomes a channel', async () => {
  const members = Array.from({ length: 200 }, (_, i) => `member${i}`);
  const full = /too_many_members.*200/;
  await fails(full, 'ida', 'chat.create', { members, encrypted: true });
  await fails(/invalid.*channel/, 'ida', 'chat.create', { channel: true, encrypted: true });
  await fails(/invalid.*from_join/, 'ida', 'chat.rules', {
    chat: (await ok('ida', 'chat.create')).chat,
    encrypted: 'on',
  });
  const { chat } = await ok('jon', 'chat.create', { members, history: 'from_join' });
  await fails(full, 'jon', 'chat.rules', { chat, encrypted: 'on' });
  await ok('member0', 'chat.leave', { chat });
  await ok('jon', 'chat.role', { chat, user: 'member1', role: 'admin' });
  await fails(/denied/, 'member1', 'chat.rules', { chat, encrypted: 'on' });
  await ok('jon', 'chat.rules', { chat, encrypted: 'on', join: 'anyone' });
  await fails(full, 'member1', 'chat.add', { chat, members: ['kim'] });
  await fails(full, 'kim', 'chat.join', { chat });
  await fails(/invalid/, 'jon', 'chat.rules', { chat, grow: 'on' });
  await fails(/invalid/, 'jon', 'chat.convert', { chat, channel: true });
});

test('a tenant can raise the limit to 500 members, all of whom get keys', async () => {
  const members = Array.from({ length: 500 }, (_, i) => `member${i}`);
  const [key, as, full] = ['shop key', 'owner', /too_many_members/];
  await fails(full, key, 'chat.create', { as, members, encrypted: true });
  await ok(key, 'chat.create', { as, members: members.slice(1), encrypted: true });
  const { chat } = await ok(key, 'chat.create', { as, members: members.slice(3), history: 'from_join' });
  await ok(key, 'chat.rules', { as, chat, encrypted: 'on', join: 'anyone' });
  await ok(key, 'chat.add', { as, chat, members: ['member2'] });
  await ok('customer', 'chat.join', { chat });
  await fails(full, key, 'chat.add', { as, chat, members: ['member1'] });
  assert.equal((await ok('customer', 'keys.query', { chat })).members.length, 500);
});

test('moderation, search and the terminal skip ciphertext, and a report carries the text', async () => {
  const chat = await create('lea', { name: 'Secret', members: ['max'] });
  const message = await sealed('lea', chat);
  const { seq } = await ok('lea', 'send', message);
  const edit = { chat, seq, epoch: message.epoch, client_msg_id: 'edit' };
  await ok('lea', 'message.edit', { ...edit, body: 's.cipher2' });
  assert.equal((await ok('lea', 'message.edit', { ...edit, body: 's.cipher3' })).dup, true);
  const checked = hookCalls.filter((payload) => payload.chat === chat && payload.before.encrypted);
  assert.deepEqual(
    checked.map((payload) => payload.before.body),
    [undefined, undefined, undefined],
  );
  assert.equal((await history('max', chat)).find((entry) => entry.seq === seq).body, 's.cipher2');
  assert.deepEqual((await ok('max', 'search', { query: 'cipher' })).messages ?? [], []);

  await fails(/invalid: text.*4000/, 'max', 'report', { chat, seq, text: 'x'.repeat(4001) });
  await ok('max', 'report', { chat, seq, text: 'an insult' });
  assert.equal((await ok('default key', 'reports')).reports[0].reporters[0].text, 'an insult');
  const plain = await ok('lea', 'send', { to: 'max', body: 'polite' });
  await ok('max', 'report', { chat: plain.chat, seq: plain.seq, text: 'forged' });
  assert.doesNotMatch(JSON.stringify(await ok('default key', 'reports')), /forged/);

  const url = `ws://127.0.0.1:${cluster.port}`;
  const screen = parley(
    ['chat', '--commands', '--url', url, '--token', cluster.token('max')],
    `/list\n/open ${chat}\n/history\n`,
  );
  assert.match(screen, /lea: \(encrypted message\)/);
  assert.doesNotMatch(screen, /cipher/);
});
