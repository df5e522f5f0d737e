// An HTTP request does what it says, or fails and changes nothing.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { request } from 'node:http';
import { after, before, test } from 'node:test';
import { startServer } from '../lib/server.mjs';

/** @type {import('../lib/server.mjs').Server} */
let server;
let key = '';

before(async () => {
  server = await startServer({ settings: { CLUSTER_TENANTS: 'default other', CLUSTER_ACCOUNTS: 'on' } });
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,export,erase,admin');
  await server.until('the key is loaded', async () => (await server.call(key, 'ping')).status === 200);
  for (const user of ['ann', 'bob']) await call('user.set', { user });
});
after(() => server.stop());

/** @param {string} type @param {object} [fields] Omit them for a GET request. @param {string} [token] */
const call = async (type, fields, token = key) =>
  (await server.call(token, type, fields && { client_msg_id: randomUUID(), ...fields })).frame;

/** @param {string} name @param {RegExp} message @param {Parameters<typeof call>} args */
async function rejects(name, message, ...args) {
  const frame = await call(...args);
  assert.equal(frame.name, name, JSON.stringify([args, frame]));
  assert.match(frame.message, message);
}

/** @param {string} user @param {object} [claims] */
const tokenOf = (user, claims) => server.token(user, { tenant: 'default', ...claims });

test('a null or empty field does not widen a request, even with strict: false', async () => {
  const { chat } = await call('chat.create', { members: ['ann'] });
  const token = tokenOf('ann', { iat: Math.floor(Date.now() / 1000) - 60 });
  for (const blank of [null, ''])
    for (const [type, fields] of /** @type {[string, object][]} */ ([
      ['history', { chat, as: blank }],
      ['upload', { chat, content_type: 'image/png', size: 1, as: blank }],
      ['chat.import', { chat, messages: [{ client_msg_id: 'a', ts_ms: 1e12, body: 'old', as: blank }] }],
      ['user.erase', { user: 'ann', tenant: blank }],
      ['user.revoke', { user: 'ann', device: blank }],
      ['user.revoke', { user: 'ann', jti: blank }],
      ['user.revoke', { user: 'ann', device: blank, jti: blank }],
      ['account.logout', { as: 'ann', device: blank }],
      ['search', { query: 'code', chat: blank }],
      ['threads', { chat: blank }],
    ]))
      await rejects('invalid', /not null or empty/, type, { ...fields, strict: false });
  for (const query of ['as', 'as=', 'tenant=']) await rejects('invalid', /null or empty/, `chats?${query}`);
  assert.equal((await call('ping', {}, token)).type, 'pong');
});

test('a null or empty field is harmless if it cannot widen the request', async () => {
  assert.equal((await call('send', { chat: '', to: 'ann', body: 'hi', reply_to: null })).type, 'ack');
  assert.equal((await call('user.revoke', { user: 'bob', device: null, jti: 'one' })).type, 'done');
  assert.equal((await call('account.logout', { as: 'bob', device: '', all: true })).type, 'done');
  await rejects('not_found', /./, 'chat.preview', { invite: `g:a.${'0'.repeat(32)}`, tenant: '' }, '');
});

test('an unknown field is rejected at any depth, in a query, and with any credential', async () => {
  const { chat, seq } = await call('send', { to: 'ann', body: 'kept' });
  for (const token of [key, tokenOf('ann')]) {
    await rejects('invalid', /^forMe: /, 'message.delete', { chat, seq, forMe: true }, token);
    await rejects('invalid', /^forward\.sq: /, 'send', { chat, forward: { chat, seq, sq: 1 } }, token);
    await rejects('invalid', /^\?As: /, `history?chat=${chat}&As=eve`, undefined, token);
  }
  await rejects('invalid', /^tennant: /, 'account.create', { user: 'new', password: 'a password', tennant: 'x' }, '');
  assert.equal((await call('history', { chat })).messages.at(-1).body, 'kept');
});

test('a GET request with a body is rejected', async () => {
  const body = '{"as":"eve"}';
  const headers = { Authorization: `Bearer ${key}`, 'Content-Length': body.length };
  const get = (type) => new Promise((done) => request(`${server.url}/v1/${type}`, { headers }, done).end(body));
  assert.equal((await get('chats')).resume().statusCode, 400);
  assert.equal((await get('send')).resume().statusCode, 405, 'the remedy for a write is POST');
});

test('every request accepts client_msg_id, and forward accepts a whole message or ack', async () => {
  for (const frame of [await call('chats', {}), await call('chats?client_msg_id=a')])
    assert.deepEqual([frame.type, frame.ignored_fields], ['chats', undefined]);
  const ack = await call('send', { to: 'ann', body: 'twice' });
  for (const forward of [ack, (await call('history', { chat: ack.chat })).messages.at(-1)])
    assert.equal((await call('send', { to: 'bob', forward })).type, 'ack');
});

test('a key or token accepts its own tenant, and is denied any other', async () => {
  await call('user.set', { user: 'dan', name: 'Dan' });
  for (const strict of [undefined, false]) {
    await rejects('denied', /not for the tenant other/, 'user.erase', { user: 'dan', tenant: 'other', strict });
    await rejects('denied', /^tenant: /, 'chats', { tenant: 'other', strict }, tokenOf('dan'));
  }
  await rejects('denied', /not for the tenant other/, 'user.export?user=dan&tenant=other');
  for (const token of [key, tokenOf('dan')])
    assert.equal((await call('card', { user: 'dan', tenant: 'default' }, token)).name, 'Dan');
});

for (const [kind, fields] of Object.entries({
  'a direct chat': (/** @type {string} */ id) => ({ kind: 'direct', members: [id] }),
  'a group with a chosen ID': (/** @type {string} */ id) => ({ chat: id }),
}))
  test(`chat.create fails if ${kind} exists without the locks, unless it is a retry`, async () => {
    const users = [randomUUID(), randomUUID()];
    for (const user of users) await call('user.set', { user });
    const [open, locked] = users.map(fields);
    const locks = { editing: true, deleting: true };
    await call('chat.create', open);
    await rejects('conflict', /chat\.rules/, 'chat.create', { ...open, locks });
    const { dup, chat: unmarked } = await call('chat.create', { ...open, metadata: { mine: true }, locks: {} });
    assert.deepEqual([dup, (await call('chat.get', { chat: unmarked })).metadata], [true, undefined]);

    const original = { ...locked, locks, client_msg_id: 'first' };
    const { chat } = await call('chat.create', original);
    assert.equal((await call('chat.create', { ...locked, locks: { editing: true } })).dup, true);
    await call('chat.rules', { chat, locks: { editing: true } });
    await rejects('conflict', /chat\.rules/, 'chat.create', { ...locked, locks });
    assert.equal((await call('chat.create', original)).dup, true);
  });

test("outside a family, a tenant's own key neither lifts its suspension nor changes its plan", async () => {
  const own = server.command('key', 'make', 'customer', '--tenant', 'other', '--rights', 'manage,admin');
  server.command('tenant', 'suspend', 'other');
  await rejects('denied', /parley tenant/, 'tenant.suspend', { off: true }, own);
  await rejects('denied', /parley tenant/, 'tenant.plan', { off: true }, own);
  assert.equal((await call('tenant.suspend', {}, own)).suspended, true);
  for (const off of [false, true]) await call('tenant.suspend', { erasing: true, off }, own);
  assert.deepEqual(await call('tenant.get', {}, own), { type: 'tenant.state', suspended: true });
});
