// Tests that users cannot use encryption to lock out the backend, or to bypass a webhook that needs their text.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, environment, until } from '../lib/cluster.mjs';
import { Connection } from '../lib/connection.mjs';
import { startServer } from '../lib/server.mjs';

const NO_KEYS = /^denied: .*no encryption keys/;

const withId = (type, fields) => (type.startsWith('keys.') ? fields : { client_msg_id: randomUUID(), ...fields });
const call = async (site, token, type, fields) => (await callApi(site, token, type, withId(type, fields))).frame;
const outcome = (frame) => (frame.type === 'error' ? `${frame.name}: ${frame.message}` : 'ok');
const direct = (user) => ({ kind: 'direct', members: [user], encrypted: true });
const KEYS = { identity: 'identity', put: [{ id: 'phone', keys: 'keys', fallback_key: 'fallback' }] };

test('a user cannot encrypt a direct chat with an app user who has no keys', async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2 });
  t.after(() => cluster.stop());
  cluster.env.all = { CLUSTER_TENANTS: 'default org-*', EDGE_ENCRYPT_CHATS: 'anyone', EDGE_RATE: 1000 };
  const options = { encoding: 'utf8', env: environment(cluster.env.all), stdio: 'pipe' };
  const key = (...args) => execFileSync(cluster.binary, ['key', ...args, '--data', cluster.data], options).trim();
  const make = (name, tenant = 'default') =>
    key('make', name, '--user', name, '--rights', 'read,send,manage,as', '--tenant', tenant);
  const [shop, bot] = [make('shop'), make('bot')];
  make('desk', 'org-*');
  make('former');
  key('revoke', 'former');
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const ask = async (token, type, fields) => outcome(await call(cluster, token, type, fields));

  /** Returns the outcomes of a creation and of a conversion, each by a new user. */
  async function encryptWith(peer, tenant) {
    const [creator, converter] = [randomUUID(), randomUUID()].map((user) => cluster.token(user, { tenant }));
    const { chat } = await call(cluster, converter, 'send', { to: peer, body: 'Hello' });
    return [
      await ask(creator, 'chat.create', direct(peer)),
      await ask(converter, 'chat.rules', { chat, encrypted: 'on' }),
    ];
  }

  await t.test('the backend can still write, whichever shards the users and the chat are on', async () => {
    for (const user of ['ann', 'bob', 'cat', 'dan', 'eve', 'fay']) {
      const token = cluster.token(user);
      assert.match(await ask(token, 'chat.create', direct('shop')), NO_KEYS);
      const { chat } = await call(cluster, shop, 'send', { to: user, body: 'Your order has shipped.' });
      assert.match(await ask(token, 'chat.rules', { chat, encrypted: 'on' }), NO_KEYS);
      assert.equal(await ask(shop, 'send', { to: user, body: 'Your payment has failed.' }), 'ok');
    }
  });

  await t.test('a socket gets the same result', async (t) => {
    const client = new Client(cluster, 'gus');
    client.start();
    t.after(() => client.stop());
    await client.ready();
    const request = (type, fields) => client.request(type, withId(type, fields));
    await assert.rejects(request('chat.create', direct('shop')), /denied: .*no encryption keys/);
    const { chat } = await client.send({ to: 'shop' }, 'Hello');
    await assert.rejects(request('chat.rules', { chat, encrypted: 'on' }), /denied: .*no encryption keys/);
  });

  await t.test("the user of a revoked key, and of a family's key, counts only in the key's tenants", async () => {
    for (const result of [...(await encryptWith('former')), ...(await encryptWith('desk', 'org-1'))])
      assert.match(result, NO_KEYS);
    assert.deepEqual(await encryptWith('desk'), ['ok', 'ok']);
    assert.deepEqual(await encryptWith('shop', 'org-1'), ['ok', 'ok']);
  });

  await t.test('a bot with keys and a person without keys stay reachable, and the backend is exempt', async () => {
    assert.equal(await ask(bot, 'keys.set', KEYS), 'ok');
    assert.deepEqual(await encryptWith('bot'), ['ok', 'ok']);
    assert.deepEqual(await encryptWith('newcomer'), ['ok', 'ok']);
    assert.equal(await ask(shop, 'chat.create', { as: 'hal', ...direct('shop') }), 'ok');
  });

  await t.test('get-or-create works for a chat that is already encrypted', async () => {
    const { chat } = await call(cluster, shop, 'chat.create', direct('ida'));
    const found = await call(cluster, cluster.token('ida'), 'chat.create', direct('shop'));
    assert.deepEqual([outcome(found), found.chat, found.dup], ['ok', chat, true]);
    assert.equal(await ask(cluster.token('ida'), 'chat.rules', { chat, encrypted: 'on' }), 'ok');
  });
});

/** Returns `encrypt_chats` from the `welcome` of a new session. */
async function announced(server, token) {
  let welcome;
  const socket = new Connection(server.address(), {
    open: () => socket.send(JSON.stringify({ type: 'hello', id: 1, token, device: 'd1', features: ['state'] })),
    text(text) {
      const frames = text.split('\n').filter(Boolean).map(JSON.parse);
      welcome ??= frames.find(({ type }) => type === 'welcome');
    },
    close() {},
  });
  await until('the session starts', () => welcome);
  socket.close();
  return welcome.policies.encrypt_chats;
}

test('in a new config, a webhook that needs the text keeps users from encrypting', async (t) => {
  const backend = createServer((_, response) => response.end('{}'));
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  const server = await startServer({ settings: { CLUSTER_TENANTS: 'default shop', PUSH_ALLOW: '127.0.0.0/8' } });
  t.after(async () => {
    await server.stop();
    backend.closeAllConnections();
    backend.close();
  });
  const [file, secret] = ['cluster.conf', 'hook.key'].map((name) => join(server.data, name));
  const original = readFileSync(file, 'utf8');
  const unset = original.replace('    encrypt_chats = unmoderated\n', '');
  writeFileSync(secret, randomBytes(32).toString('base64'), { mode: 0o600 });
  const url = `http://127.0.0.1:${backend.address().port}/`;
  const hook = (...keys) => ['hook\n    app', `url = "${url}"`, 'secret_file = hook.key', ...keys].join('\n        ');
  const MODERATION = hook('before_default = allow');

  async function restart(sections, settings, text = original) {
    writeFileSync(file, `${text}${sections}\n`);
    await server.restart(settings);
  }
  function config(...args) {
    const options = { env: server.env, encoding: 'utf8' };
    const { status, stdout, stderr } = spawnSync(server.binary, ['config', ...args], options);
    assert.equal(status, 0, stderr);
    return stdout + stderr;
  }
  const isReported = () => /hook app: encrypt_chats = anyone/.test(config('check', file));
  const isNoted = () => /^note: remove `encrypt_chats = unmoderated` before a downgrade/m.test(config('check', file));
  const shown = () => config('get', file, 'edge.encrypt_chats').trim();

  /** Checks the announced policy, and every request that depends on it. */
  async function assertPolicy(policy, tenant = 'default') {
    const peer = randomUUID();
    const token = server.token(randomUUID(), { tenant });
    assert.equal(await announced(server, token), policy);
    const { chat } = await call(server, token, 'send', { to: peer, body: 'Hello' });
    const group = await call(server, token, 'chat.create', { history: 'from_join' });
    const { members = [] } = await call(server, token, 'keys.query', { chat, users: [peer] });
    assert.equal(members.length, policy === 'anyone' ? 1 : 0);
    for (const [type, fields] of [
      ['chat.create', direct('bob')],
      ['chat.create', { encrypted: true }],
      ['chat.rules', { chat, encrypted: 'on' }],
      ['chat.rules', { chat: group.chat, encrypted: 'on' }],
    ])
      assert.match(outcome(await call(server, token, type, fields)), policy === 'anyone' ? /^ok$/ : /^denied.*backend/);
  }

  await t.test("without one, users may encrypt, and can look up the other user's keys first", async () => {
    await restart(hook('events = message'));
    await assertPolicy('anyone');
    assert.deepEqual([shown(), isReported()], ['unmoderated', false]);
    const [ann, cat] = [server.token('ann'), server.token('cat')];
    const { chat } = await call(server, ann, 'send', { to: 'cat', body: 'Hello' });
    const query = (token) => call(server, token, 'keys.query', { chat, users: ['cat', 'bob'] });
    const devices = async () => (await query(ann)).members.map(({ user, devices = [] }) => [user, devices.length]);
    assert.deepEqual(await devices(), [['cat', 0]]);
    assert.equal(outcome(await call(server, cat, 'keys.set', KEYS)), 'ok');
    assert.deepEqual(await devices(), [['cat', 1]]);
    assert.equal((await query(server.token('bob'))).name, 'not_found');
  });

  await t.test('a moderation webhook counts in the file and in the environment', async () => {
    await restart(MODERATION);
    await assertPolicy('backend');
    assert.deepEqual([shown(), isReported()], ['unmoderated', false]);
    await restart('', { HOOK_APP_URL: url, HOOK_APP_SECRET_FILE: secret, HOOK_APP_BEFORE_DEFAULT: 'allow' });
    await assertPolicy('backend', 'shop');
  });

  await t.test("`versions` counts for its webhook's tenant", async () => {
    await restart(hook('events = "message versions"', 'tenant = shop'));
    await assertPolicy('backend', 'shop');
    await assertPolicy('anyone');
    assert.equal(isReported(), false);
  });

  await t.test('an explicit `anyone` applies, and `config check` reports it', async () => {
    await restart(MODERATION, { EDGE_ENCRYPT_CHATS: 'anyone' });
    await assertPolicy('anyone');
    assert.equal(isReported(), true);
    await restart(`${MODERATION}\ntenant\n    shop\n        encrypt_chats = anyone`);
    await assertPolicy('anyone', 'shop');
    await assertPolicy('backend');
    assert.equal(isReported(), true);
  });

  await t.test('the default is `backend`, and only `unmoderated` gets a note about a downgrade', async () => {
    writeFileSync(file, original);
    assert.equal(isNoted(), true);
    await restart('', {}, unset);
    await assertPolicy('backend');
    assert.equal(isNoted(), false);
  });
});
