// Tests that a password gives only what its owner may have: no invited ID, and no more than a guest's rights.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { logIn } from '../lib/login.mjs';
import { startServer } from '../lib/server.mjs';

const password = 'correct horse';
let server, key;

before(async () => {
  // The invitation precedes the accounts, because they allow only registered users to be invited.
  server = await startServer();
  key = server.command('key', 'make', 'backend', '--rights', 'users,as,read');
  await call(server.token('ann'), 'chat.create', { client_msg_id: 'board', name: 'Board', members: ['carol'] });
  await server.restart({ CLUSTER_ACCOUNTS: 'on' });
});
after(() => server?.stop());

const call = async (token, type, fields = {}) => (await server.call(token, type, fields)).frame;
const enter = (type, user) => call(null, `account.${type}`, { user, password });
const createChat = (token) => call(token, 'chat.create', { client_msg_id: randomUUID(), name: 'Mine' });
const isMarked = async (user) => Boolean((await call(key, 'card', { user })).guest);

async function welcome(token) {
  const session = await logIn(server, token, randomUUID());
  session.close();
  return session.first;
}

test('a sign-up cannot take an ID that has chats, and the backend can give it to its owner', async () => {
  for (const typed of ['carol', 'Carol']) assert.equal((await enter('create', typed)).name, 'conflict');
  await call(key, 'user.set', { user: 'carol' });
  await call(key, 'account.password', { as: 'carol', new_password: password });
  const { token } = await enter('login', 'carol');
  assert.equal((await call(token, 'chats')).chats[0].name, 'Board');
  assert.equal((await enter('create', 'carol')).type, 'account');
});

test('the invite links of a deleted account end, and its reactivation does not bring them back', async () => {
  const [host, guest] = [(await enter('create', 'host')).token, (await enter('create', 'visitor')).token];
  await enter('create', 'heir');
  const { chat } = await call(host, 'chat.create', { client_msg_id: randomUUID(), members: ['heir'] });
  const { invite } = await call(host, 'chat.invite', { chat });
  assert.equal((await call(guest, 'chat.peek', { invite })).chat, chat);
  const join = () => call(guest, 'chat.join', { invite, client_msg_id: randomUUID() });
  await call(host, 'account.delete', { password });
  assert.equal((await join()).name, 'not_found');
  await call(key, 'user.set', { user: 'host' });
  assert.equal((await join()).name, 'not_found');
});

const MARKINGS = {
  'the backend': (user) => call(key, 'user.set', { user, guest: true }),
  "a guest's login": (user) => welcome(server.token(user, { rights: 'parley-guest' })),
  "a guest's HTTP request": (user) => call(server.token(user, { rights: 'parley-guest' }), 'chats'),
};
for (const [name, mark] of Object.entries(MARKINGS)) {
  test(`a mark by ${name} ends the tokens of password logins, and later ones are a guest's`, async () => {
    const user = randomUUID();
    const full = (await enter('create', user)).token;
    const session = await logIn(server, full, 'laptop');
    await mark(user);
    assert.equal((await session.ended()).name, 'unauthorized');
    assert.equal((await welcome(full)).name, 'unauthorized');
    assert.equal((await createChat(full)).name, 'unauthorized');
    for (const type of ['login', 'create']) {
      const { token } = await enter(type, user);
      assert.equal((await welcome(token)).guest, true);
      assert.equal((await createChat(token)).name, 'denied');
    }
    assert.equal(await isMarked(user), true);
    await call(key, 'user.set', { user, guest: false });
    assert.equal((await welcome(full)).name, 'unauthorized');
  });
}

test('the token of a password login does not bring back a mark that the backend has removed', async () => {
  await enter('create', 'gil');
  await call(key, 'user.set', { user: 'gil', guest: true });
  const { token } = await enter('login', 'gil');
  await call(key, 'user.set', { user: 'gil', guest: false });
  assert.equal((await welcome(token)).guest, true);
  assert.equal(await isMarked('gil'), false);
  assert.equal((await createChat((await enter('login', 'gil')).token)).type, 'ack');
});

test('a wrong password is logged without the password, and without an ID that has no account', async () => {
  const { token } = await enter('create', 'hal');
  const from = server.log.length;
  await call(null, 'account.login', { user: 'hal', password: 'first guess' });
  await call(token, 'account.delete', { password: 'second guess' });
  await call(null, 'account.login', { user: 'third-guess', password });
  await enter('login', 'hal');
  await until('the last line', () => server.log.includes('reason=no_account', from));
  const log = server.log.slice(from);
  assert.equal(log.match(/password_refused user=default\/hal reason=wrong_password/g).length, 2);
  assert.doesNotMatch(log, /guess|horse/);
});
