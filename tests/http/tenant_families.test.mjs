// Tests a family of tenants on a running server: its API keys, its accounts, and the commands that act in a tenant.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { parley, tempDir } from '../lib/cluster.mjs';
import { startConsole } from '../lib/console.mjs';
import { startServer } from '../lib/server.mjs';
import { undo } from '../lib/undo.mjs';

const RIGHTS = 'read,send,manage,import,users,erase,as,admin';
const keys = {};
let server;

before(async () => {
  server = await startServer({ settings: { CLUSTER_ACCOUNTS: 'known' } });
  const conf = `${server.data}/cluster.conf`;
  const text = readFileSync(conf, 'utf8').replace(/tenants = .*/, 'tenants = "default org-listed org-* team-*"');
  writeFileSync(conf, `${text}\ntenant\n    org-*\n        user_search = 1\n`);
  await server.restart();
  for (const [name, tenant] of Object.entries({ family: 'org-*', single: 'org-1', plain: 'default' }))
    keys[name] = server.command('key', 'make', name, '--rights', RIGHTS, '--tenant', tenant);
  await server.reload('event=api_keys_read');
});

after(() => server.stop());

const call = async (key, type, fields) => (await server.call(key, type, fields)).frame;
async function callOk(key, type, fields) {
  const frame = await call(key, type, fields);
  assert.notEqual(frame.type, 'error', JSON.stringify(frame));
  return frame;
}
const send = (key, fields) => callOk(key, 'send', { as: 'ann', to: 'bob', client_msg_id: randomUUID(), ...fields });
const bodies = ({ messages }) => messages.map(({ body }) => body);

test('the key of a family acts in the tenant that a request names', async () => {
  const one = await send(keys.family, { tenant: 'org-1', body: 'one', strict: true });
  const two = await send(keys.family, { tenant: 'org-2', body: 'two' });
  assert.equal(two.ignored_fields, undefined);
  assert.deepEqual(bodies(await callOk(server.token('bob', { tenant: 'org-1' }), 'history', { chat: one.chat })), [
    'one',
  ]);
  const query = new URLSearchParams({ tenant: 'org-2', as: 'bob', chat: two.chat, strict: true });
  assert.deepEqual(bodies(await callOk(keys.family, `history?${query}`)), ['two']);
  await callOk(keys.family, 'about', { tenant: 'org-2', strict: true });
  await server.logged('by=key:family as=org-2/ann action=send on=bob result=200');
  assert.match(server.command('key', 'list'), /^family +\S+ +org-\*\/app /m);
});

test('the key of a family needs a tenant of that family', async () => {
  for (const [tenant, name, message] of [
    [undefined, 'invalid', /^tenant: is required, because this API key is for the family org-\*$/],
    ['', 'invalid', /^tenant: must be/],
    ['org-*', 'invalid', /^tenant: must be/],
    ['org-1/ann', 'invalid', /^tenant: must be/],
    [`org-${'x'.repeat(29)}`, 'invalid', /^tenant: must be/],
    [1, 'malformed', /^tenant must be a string/],
    ['org-', 'denied', /^tenant: org- is outside/],
    ['team-1', 'denied', /^tenant: team-1 is outside/],
    ['default', 'denied', /^tenant: default is outside/],
  ]) {
    const frame = await call(keys.family, 'user.list', { tenant });
    assert.equal(frame.name, name, `${tenant}`);
    assert.match(frame.message, message);
  }
  await server.logged('by=key:family as=team-1/app action=user.list on="" result=403');
  assert.throws(() => server.command('key', 'make', 'x', '--rights', 'read', '--tenant', 'o*'), /unknown tenant/);
});

test('other credentials are denied another tenant, also one of their family', async () => {
  for (const key of [keys.single, keys.plain, server.token('ann', { tenant: 'org-1' })]) {
    assert.equal((await call(key, 'chats', { tenant: 7 })).name, 'malformed');
    assert.equal((await call(key, 'chats?tenant=org-3')).name, 'denied');
    assert.equal((await call(key, 'chats', { tenant: 'org-3', strict: false })).name, 'denied');
  }
});

test('a report names its tenant only in a family, and the commands select by it', async (t) => {
  for (const [key, tenant] of [[keys.plain], [keys.family, 'org-4'], [keys.family, 'org-5']]) {
    const { chat, seq } = await send(key, { tenant, body: 'spam' });
    await callOk(key, 'report', { tenant, as: 'bob', chat, seq, reason: 'spam' });
    const { reports } = await callOk(key, 'reports', { tenant });
    assert.deepEqual(
      reports.map((report) => report.tenant),
      [tenant],
    );
  }
  const listed = (...args) =>
    server
      .command('reports', ...args)
      .match(/^[\w-]+(?=\/)/gm)
      .sort();
  assert.deepEqual(listed(), ['default', 'org-4', 'org-5']);
  assert.deepEqual(listed('--tenant', 'org-*'), ['org-4', 'org-5']);
  assert.deepEqual(listed('--tenant', 'org-4'), ['org-4']);
  const page = await startConsole(server.data, '--tenant', 'org-5');
  t.after(() => page.stop());
  assert.deepEqual(
    (await page.reports()).map(({ sender }) => sender),
    ['org-5/ann'],
  );
});

test('a request without a credential creates nothing in a family, but serves its users', async () => {
  await server.restart({ CLUSTER_ACCOUNTS: 'on' });
  const account = { user: 'eve', password: 'correct horse' };
  const secret = 's'.repeat(32);
  const tenant = 'org-new';
  assert.match((await call(null, 'account.create', { ...account, tenant })).message, /^tenant: sign-up is disabled/);
  assert.equal((await call(null, 'account.login', { ...account, tenant })).name, 'unauthorized');
  assert.equal((await call(null, 'account.login', { ...account, tenant: 'org-*' })).message, 'tenant: unknown tenant');
  assert.equal((await call(null, 'chat.preview', { tenant, invite: `c.${'0'.repeat(32)}` })).name, 'not_found');
  await callOk(null, 'push.remove', { tenant, user: 'eve', device: 'phone', secret });
  assert.doesNotMatch(JSON.stringify(await callOk(keys.family, 'user.list', { tenant })), /eve|visitor/);

  await callOk(null, 'account.create', { ...account, tenant: 'org-listed' });
  await server.restart();
  await callOk(keys.family, 'account.password', { tenant, as: 'eve', new_password: account.password });
  const { token } = await callOk(null, 'account.login', { ...account, tenant });
  const { chat } = await callOk(token, 'chat.create', { client_msg_id: 'c', name: 'Lobby' });
  const { invite } = await callOk(token, 'chat.invite', { client_msg_id: 'i', chat });
  assert.equal((await callOk(null, 'chat.preview', { tenant, invite })).name, 'Lobby');
});

test("the user of a family's key is reserved in every tenant of the family", async () => {
  assert.match((await call(server.token('app', { tenant: 'org-unused' }), 'chats', {})).message, /reserved/);
  await callOk(server.token('app', { tenant: 'team-1' }), 'chats', {});
});

test('`parley chat` logs in to a tenant', async () => {
  const args = ['chat', '--user', 'ann', '--tenant', 'org-6', '--json', '--data', server.data];
  execFileSync(parley, args, { input: '{"type":"send","to":"bob","body":"hello"}\n', stdio: 'pipe' });
  assert.equal((await callOk(keys.family, 'chats', { tenant: 'org-6', as: 'ann' })).chats.length, 1);
});

test('a backup restores a family, and `undo` copies a chat of one of its tenants', async (t) => {
  const tenant = 'org-7';
  const { chat } = await callOk(keys.family, 'chat.create', {
    tenant,
    as: 'ann',
    client_msg_id: 'g',
    members: ['bob'],
  });
  await send(keys.family, { tenant, to: undefined, chat, body: 'kept' });
  const dir = tempDir('families');
  server.command('backup', '--to', `${dir}/backup`);
  await callOk(keys.family, 'chat.delete', { tenant, chat, client_msg_id: 'd' });
  execFileSync(parley, ['restore', `${dir}/backup`, '--data', `${dir}/trial`, '--trial'], { stdio: 'pipe' });
  const trial = await startServer({ data: `${dir}/trial` });
  t.after(() => trial.stop());
  const search = await trial.call(trial.token('ann', { tenant }), 'user.search', { prefix: 'b' });
  assert.equal(search.status, 200, "the family's section is restored");

  const [to, from] = [server, trial].map(({ url }) => ({ url, key: keys.family }));
  assert.match((await undo(['copy', chat], to, from)).stderr, /default is outside this API key's family/);
  const misdirected = await undo(['copy', chat, '--tenant', tenant], { ...to, key: keys.single }, from);
  assert.match(misdirected.stderr, /belongs to the tenant org-1, not to org-7/);
  const { stdout, stderr } = await undo(['copy', chat, '--tenant', tenant], to, from);
  assert.equal(stdout, `${chat} restored:${chat}\n`, stderr);
  const copy = await callOk(keys.family, 'history', { tenant, as: 'bob', chat: `restored:${chat}` });
  assert.ok(bodies(copy).includes('kept'));
});

test('`undo send` acts in the tenant of each line', async () => {
  const dir = tempDir('undone');
  const ban = (tenant) => ({ id: tenant, tenant, type: 'user.ban', request: { user: `eve-${tenant}` } });
  const tenants = ['org-8', 'org-9', 'org-10', 'default'];
  writeFileSync(`${dir}/undone.jsonl`, tenants.map((tenant) => `${JSON.stringify(ban(tenant))}\n`).join(''));
  const run = (tenant, key) => undo(['send', `${dir}/undone.jsonl`, '--tenant', tenant], { url: server.url, key });
  assert.match((await run('org-*', keys.single)).stderr, /needs the key of that family/);
  assert.match((await run('org-9', keys.single)).stderr, /belongs to the tenant org-1, not to org-9/);
  copyFileSync(`${server.data}/api.keys`, `${dir}/api.keys`);
  assert.match((await run('default', keys.family)).stderr, /belongs to the tenant org-\*/);
  assert.match((await run('org-9', keys.family)).stdout, /^3 skipped, 1 sent$/m);
  assert.match((await run('org-*', keys.family)).stdout, /^2 sent, 1 already, 1 skipped$/m);
  for (const tenant of tenants.slice(0, 3)) {
    const { bans } = await callOk(keys.family, 'user.bans', { tenant });
    assert.deepEqual(
      bans.map(({ user }) => user),
      [`eve-${tenant}`],
    );
  }
});

test('a server that has only a family passes its self-test', async (t) => {
  const alone = await startServer({ settings: { CLUSTER_TENANTS: 'org-*' } });
  t.after(() => alone.stop());
  await alone.until('the server is up', () => alone.output.includes('parley is up'));
  alone.command('wait');
});

test('a visitor cannot evade the rate limit by naming new tenants', async (t) => {
  const settings = { CLUSTER_TENANTS: 'default org-*', EDGE_ADDRESS_HELLOS: 1, EDGE_TRUSTED_PROXIES: '127.0.0.1' };
  const limited = await startServer({ settings });
  const options = { headers: { 'X-Forwarded-For': '198.51.100.7' } };
  t.after(() => limited.stop());
  const invite = `c.${'0'.repeat(32)}`;
  let error = 'not_found';
  for (let i = 0; i < 1000 && error === 'not_found'; i++)
    error = (await limited.call(null, 'chat.preview', { tenant: `org-${i}`, invite }, options)).frame.name;
  assert.equal(error, 'rate_limited');
});
