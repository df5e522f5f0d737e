// `parley tenant erase` and the server SDK's eraseTenant have the same effect, on two shards with cold storage.
// The test then searches every row of the stores. sdk/python/tests/test_tenants.py covers the Python SDK.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, signToken, until } from '../lib/cluster.mjs';
import { offload, command as succeed, UNLIMITED } from '../lib/cold.mjs';
import { newKeyPair } from '../lib/crypto.mjs';
import { readRows } from '../lib/rows.mjs';

const RIGHTS = 'read,send,manage,as,users,erase,admin';
const TENANTS = ['by-command', 'by-sdk', 'by-sdk-2', 'busy'];
const KEPT = 'by-sdk-2'; // its name starts with that of an erased tenant
// The tables in which an erased tenant keeps rows, without text. command/operator/tenant_erasure.c explains each.
const MARKERS = 'cdDmpqJhzukli4b@';
const keys = {};
let cluster, url;

// APNs points to the edge, so that no request leaves the host.
const config = (port) => `
cold
    dir = cold
tenant
    by-sdk
        rate = 100
push
    allow = "127.0.0.0/8"
    apns_key_file = apns.p8
    apns_key_id = ABC123DEFG
    apns_team = DEF123GHIJ
    apns_apps = com.example.chat
    apns_url = "https://127.0.0.1:${port}"
    apns_sandbox_url = "https://127.0.0.1:${port}"
`;

const backendOf = (tenant, options) => new Backend({ url, key: keys[tenant], ...options });
const secretOf = (tenant) => `Secret+${tenant}+`;
const isSuspended = (key) =>
  new Backend({ url, key }).call('ping').then(
    () => false,
    ({ name }) => name === 'suspended',
  );

before(async () => {
  const env = { all: { ...UNLIMITED, CLUSTER_TENANTS: TENANTS.join(' '), CLUSTER_ACCOUNTS: 'known' } };
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, push: 1, env });
  url = `http://127.0.0.1:${cluster.port}`;
  const { privateKey } = newKeyPair('ec', { namedCurve: 'P-256' });
  writeFileSync(join(cluster.data, 'apns.p8'), privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  appendFileSync(join(cluster.data, 'cluster.conf'), config(cluster.port));
  for (const tenant of TENANTS) {
    const { child, result } = start('key', 'make', tenant, '--rights', RIGHTS, '--tenant', tenant);
    child.stdin.end();
    keys[tenant] = (await result()).stdout.trim();
  }
  for (const name of cluster.names()) cluster.start(name);
  await until('the cluster is ready', () => backendOf('busy').call('chat.list'));
  await Promise.all(['by-command', 'by-sdk', KEPT].map(fill));
  assert.ok((await offload(cluster)) > 0);
});
after(() => cluster.stop({ quiet: true }));

function start(...args) {
  const env = { ...process.env, PARLEY_CLUSTER_TENANTS: TENANTS.join(' ') };
  const child = run(parley, [...args, '--data', cluster.data], { env, stdio: 'pipe' });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (chunk) => (output[name] += chunk));
  const closed = once(child, 'close');
  return { child, result: async () => ({ code: (await closed)[0], ...output }) };
}

/** Stores the tenant's secret in every place that can hold text. */
async function fill(tenant) {
  const [backend, secret] = [backendOf(tenant).tenant(tenant), secretOf(tenant)];
  const metadata = { secret };
  const call = (as, type, fields) => backend.call(type, { as, ...fields, strict: true });
  await backend.call('user.set', { user: 'ann', name: secret });
  await call('ann', 'account.password', { newPassword: secret });
  for (const user of ['bob', 'left', 'gone']) await backend.call('user.set', { user, name: secret, metadata });
  const ann = new Client(cluster, 'ann');
  ann.token = signToken(cluster.data, 'ann', { tenant });
  await ann.start();
  await ann.request('device.push', { platform: 'apns', app: 'com.example.chat', token: 'ab'.repeat(32) });
  ann.stop();

  const members = ['bob', 'left', 'gone', 'never-came'];
  const { chat } = await call('ann', 'chat.create', { name: secret, members, metadata });
  const { chat: channel } = await call('ann', 'chat.create', { name: secret, members, channel: true });
  const { chat: deleted } = await call('ann', 'chat.create', { name: secret, members });
  for (const as of ['ann', 'bob', 'left', 'gone']) await call(as, 'send', { chat, body: secret, metadata });
  const { seq } = await call('ann', 'send', { chat, body: secret, mentions: ['bob'] });
  await call('bob', 'send', { chat, body: secret, replyTo: seq, threadOnly: true });
  await call('bob', 'message.react', { chat, seq, reaction: secret });
  await call('bob', 'report', { chat, seq, reason: secret });
  await call('left', 'chat.leave', { chat });
  await call('ann', 'chat.invite', { chat });
  await call('ann', 'chat.ban', { chat: channel, user: 'left' });
  await call('ann', 'send', { chat: channel, body: secret.repeat(100) });
  await call('bob', 'send', { chat: deleted, body: secret, asName: secret });
  await call('ann', 'chat.delete', { chat: deleted });
  await call('ann', 'send', { to: 'bob', body: secret });
  await backend.call('send', { to: 'ann', body: secret, asName: secret });
  await Promise.all(Array.from({ length: 40 }, (_, i) => call('bob', 'send', { to: `user${i}`, body: secret })));
  await call('bob', 'draft', { chat, body: secret });
  await call('bob', 'status', { text: secret });
  await call('bob', 'card.set', { avatar: secret, largeAvatar: secret });
  await call('bob', 'contact.add', { user: 'ann' });
  await call('bob', 'block', { user: 'left' });
  await call('only-keys', 'keys.set', { identity: secret, sealed: secret });
  await call('only-keys', 'keys.backup', { keys: [{ session: 's', data: secret }] });
  await backend.call('user.ban', { user: 'only-banned', reason: secret });
  // This user is missing from user.list, and has text again.
  await backend.call('user.erase', { user: 'gone' });
  await until('the user is erased', async () => (await backend.call('user.erased', { user: 'gone' })).done);
  await backend.call('user.ban', { user: 'gone', reason: secret });
}

/** Restarts the stores, and returns a function that lists the keys of their rows that contain a text. */
async function scanStores() {
  for (const store of cluster.names('store')) await cluster.term(store);
  const rows = cluster.names('store').flatMap((store) => [...readRows(join(cluster.data, store))]);
  for (const store of cluster.names('store')) cluster.start(store);
  await backendOf('busy').call('chat.list');
  return (word) => rows.filter(([key, value]) => key[0] !== '\0' && (key + value).includes(word)).map(([key]) => key);
}

test('the command asks for the name of the tenant', async () => {
  for (const answer of ['', 'y\n', `${KEPT}x\n`]) {
    const { child, result } = start('tenant', 'erase', KEPT);
    child.stdin.end(answer);
    const { code, stderr } = await result();
    assert.equal(code, 1);
    assert.match(stderr, /cannot be undone.*nothing was erased/s);
  }
  for (const name of ['by-*', 'By', '']) assert.equal((await start('tenant', 'erase', name, '--yes').result()).code, 2);
  const { child, result } = start('tenant', 'erase', 'mistyped');
  child.stdin.end('mistyped\n');
  assert.match((await result()).stderr, /warning: tenant mistyped has no chats or users/);
});

test('the SDK needs a confirmation, and never acts on another tenant than the named one', async (t) => {
  const kept = backendOf(KEPT);
  for (const options of [undefined, {}, { confirm: 'no' }])
    await assert.rejects(kept.eraseTenant(KEPT, options), /^TypeError: confirm/);
  for (const name of [undefined, '', 'by-*']) assert.throws(() => kept.tenant(name), /^TypeError: tenant/);
  await assert.rejects(kept.eraseTenant('by-sdk', { confirm: true }), { name: 'denied' });
  await assert.rejects(kept.tenant('by-sdk').call('user.erase', { user: 'ann' }), { name: 'denied' });
  await assert.rejects(kept.tenant(KEPT).call('chats', { tenant: 'by-sdk' }), { name: 'invalid' });

  const paths = [];
  const old = createServer(async (request, response) => {
    paths.push(request.url);
    await text(request);
    response.end('{"type":"pong","server_time_ms":1}'); // as for a token instead of an API key
  }).listen(0, '127.0.0.1');
  t.after(() => {
    old.close();
    old.closeAllConnections();
  });
  await once(old, 'listening');
  const backend = backendOf(KEPT, { url: `http://127.0.0.1:${old.address().port}/chat/ws` });
  await assert.rejects(backend.eraseTenant(KEPT, { confirm: true }), { name: 'unsupported' });
  assert.deepEqual(paths, ['/chat/ping']);
});

test('the SDK waits for a rate limit, and gives up on a tenant that stays in use', async () => {
  const busy = backendOf('busy');
  const realFetch = globalThis.fetch;
  const rejections = ['{"type":"error","name":"rate_limited","after_ms":1}']; // `call` does not retry this one
  globalThis.fetch = async (address, options) => {
    if (address.endsWith('/chat.delete') && rejections.length > 0) return new Response(rejections.pop());
    if (address.endsWith('/chat.list')) await busy.call('chat.create', { name: 'again' });
    return realFetch(address, options);
  };
  const erasure = busy.eraseTenant('busy', { confirm: true }).finally(() => (globalThis.fetch = realFetch));
  await assert.rejects(erasure, { name: 'conflict', message: /still in use.*erasing: true, off: true/ });
  assert.equal((await busy.call('tenant.get')).erasing, true);
  assert.match((await start('tenant', 'resume', 'busy').result()).stderr, /tenant resume busy --erasing/);
  assert.match((await start('tenant', 'resume', 'busy', '--erasing').result()).stdout, /erasing: no/);
});

test('an interrupted erasure can be repeated, survives a killed store, and leaves only markers', async () => {
  const keptRows = (find) => find(secretOf(KEPT)).filter((key) => 'cmpqJhzkL'.includes(key[0]));
  const before = keptRows(await scanStores());
  assert.ok(before.length > 40);

  const interrupted = start('tenant', 'erase', 'by-command', '--yes');
  await once(interrupted.child.stdout, 'data');
  interrupted.child.kill('SIGINT');
  assert.match(
    (await interrupted.result()).stderr,
    /has not finished \(interrupted\).*tenant resume by-command --erasing/s,
  );
  const [backend, abort] = [backendOf('by-sdk'), new AbortController()];
  const options = { confirm: true, signal: abort.signal, onProgress: () => abort.abort() };
  const warning = once(process, 'warning');
  await assert.rejects(backend.eraseTenant('by-sdk', options), { name: 'AbortError' });
  assert.match((await warning)[0].message, /by-sdk may stay suspended/);
  for (const tenant of ['by-command', 'by-sdk']) {
    const token = signToken(cluster.data, 'ann', { tenant });
    await until('the tenant is suspended', () => isSuspended(token));
    await backendOf(tenant).call('tenant.suspend'); // the erasures must leave this one in place
  }

  const progress = [];
  const repeated = start('tenant', 'erase', 'by-command', '--yes');
  const erased = backend.eraseTenant('by-sdk', { confirm: true, onProgress: (counts) => progress.push(counts) });
  await once(repeated.child.stdout, 'data');
  const [store] = cluster.names('store');
  await cluster.kill(store);
  cluster.start(store);
  const { code, stdout, stderr } = await repeated.result();
  assert.equal(code, 0, stderr);
  assert.match(stdout, /users: 48\ntenant by-command erased/);
  const { chats, ...others } = await erased;
  assert.ok(chats < 44, 'the first call has deleted some chats');
  assert.deepEqual(others, { reports: 1, users: 48 });
  assert.deepEqual(progress.at(-1), await erased);
  for (const tenant of ['by-command', 'by-sdk'])
    assert.deepEqual(await backendOf(tenant).call('tenant.get'), {
      type: 'tenant.state',
      suspended: true,
      erased: true,
    });
  assert.match(await succeed(cluster, 'reports'), new RegExp(`^${KEPT}/`));

  let left;
  async function isClean() {
    const find = await scanStores();
    assert.deepEqual(keptRows(find), before);
    left = ['by-command', 'by-sdk'].flatMap((tenant) => [
      ...find(secretOf(tenant)),
      ...find(`${tenant}/`).filter((key) => !MARKERS.includes(key[0])),
    ]);
    return left.length === 0;
  }
  await until('only markers are left', isClean, undefined, () => JSON.stringify(left));
});
