// Tests a family of tenants on a running server: its API keys, its accounts, and the commands that act in a tenant.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { startServer } from '../lib/server.mjs';

const RIGHTS = 'read,send,manage,users,as,admin';
const keys = {};
let server;

before(async () => {
  server = await startServer({ settings: { CLUSTER_TENANTS: 'default org-* team-*', CLUSTER_ACCOUNTS: 'on' } });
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
  assert.deepEqual(bodies(await callOk(server.token('bob', { tenant: 'org-1' }), 'history', { chat: one.chat })), ['one']);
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

test('other credentials treat `tenant` as an unknown field', async () => {
  await callOk(keys.family, 'user.set', { tenant: 'org-3', user: 'only-in-3' });
  for (const key of [keys.single, keys.plain]) {
    const page = await callOk(key, 'user.list', { tenant: 'org-3' });
    assert.deepEqual(page.ignored_fields, ['tenant']);
    assert.doesNotMatch(JSON.stringify(page), /only-in-3/);
  }
  for (const key of [keys.single, keys.plain, server.token('ann', { tenant: 'org-1' })]) {
    assert.deepEqual((await callOk(key, 'chats', { tenant: 7 })).ignored_fields, ['tenant']);
    assert.deepEqual((await callOk(key, 'chats?tenant=org-3')).ignored_fields, ['?tenant']);
    assert.equal((await call(key, 'chats', { tenant: 'org-3', strict: true })).name, 'invalid');
  }
});

test('a report names its tenant only in a family', async () => {
  for (const [key, tenant] of [[keys.plain], [keys.family, 'org-4'], [keys.family, 'org-5']]) {
    const { chat, seq } = await send(key, { tenant, body: 'spam' });
    await callOk(key, 'report', { tenant, as: 'bob', chat, seq, reason: 'spam' });
    const { reports } = await callOk(key, 'reports', { tenant });
    assert.deepEqual(
      reports.map((report) => report.tenant),
      [tenant],
    );
  }
});
