// Tests that a revoked device's token ends under every device ID, and that only a logout sets `logged_out`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { logIn } from '../lib/login.mjs';
import { startServer } from '../lib/server.mjs';

const password = 'correct horse';
let server, key;

before(async () => {
  server = await startServer({ settings: { CLUSTER_ACCOUNTS: 'on' } });
  key = server.command('key', 'make', 'backend', '--rights', 'users,as,erase');
  await server.reload('api_keys');
});
after(() => server?.stop());

const call = async (token, type, fields = {}) => (await server.call(token, type, fields)).frame;
const tokenOf = (user, ago, claims) => server.token(user, { iat: Date.now() / 1000 - ago, ...claims });
const signUp = async (user, fields) => (await call(null, 'account.create', { user, password, ...fields })).token;
const revoke = (user, device) =>
  spawnSync(server.binary, ['revoke', '--user', user, '--device', device, '--data', server.data], { encoding: 'utf8' });

// Connects once, and returns 'welcome', 'logged_out' or the name of the error.
async function visit(token, device) {
  const session = await logIn(server, token, device);
  session.close();
  return outcome(session.first);
}
const outcome = (frame) => (frame.logged_out ? 'logged_out' : (frame.type === 'error' && frame.name) || frame.type);

test("revoking a device ends its token's jti under every device ID, and no other token", async () => {
  const [stolen, other] = [tokenOf('ann', 10, { jti: 'stolen' }), tokenOf('ann', 20, { jti: 'other' })];
  await visit(stolen, 'phone');
  const [thief, laptop] = [await logIn(server, stolen, 'copy'), await logIn(server, other, 'laptop')];
  assert.equal(revoke('ann', 'phone').status, 0);
  assert.equal(outcome(await thief.ended()), 'unauthorized');
  assert.equal(await visit(stolen, 'another'), 'unauthorized');
  assert.equal(outcome(await call(stolen, 'chats')), 'unauthorized');
  assert.equal((await laptop.ping()).type, 'pong');
  laptop.close();
});

test('without a jti, the tokens without a jti or device end up to the issue time of the stolen one', async () => {
  const stolen = tokenOf('bob', 20);
  await visit(stolen, 'phone');
  assert.deepEqual(await call(key, 'user.revoke', { user: 'bob', device: 'phone' }), { type: 'done' });
  assert.equal(await visit(stolen, 'copy'), 'unauthorized');
  assert.equal(await visit(tokenOf('bob', 30), 'laptop'), 'unauthorized');
  assert.equal(await visit(tokenOf('bob', 10), 'laptop'), 'welcome');
  assert.equal(await visit(tokenOf('bob', 30, { jti: 'own' }), 'tablet'), 'welcome');
  assert.equal(await visit(tokenOf('bob', 30, { device: 'watch' }), 'watch'), 'welcome');
});

test('a device that has used only its own tokens takes no other token with it', async () => {
  await visit(tokenOf('cyd', 10, { device: 'phone' }), 'phone');
  assert.equal(revoke('cyd', 'phone').status, 0);
  assert.equal(await visit(tokenOf('cyd', 20), 'laptop'), 'welcome');
});

test('a device without a recorded login is revoked, but the caller learns that its token may live on', async () => {
  const token = tokenOf('dan', 10);
  await visit(token, 'phone');
  const { status, stderr } = revoke('dan', 'fone');
  assert.equal(status, 1);
  assert.match(stderr, /no recorded login.*--token JTI.*omit --device/);
  assert.equal(await visit(token, 'fone'), 'unauthorized');
  assert.equal((await call(key, 'user.revoke', { user: 'dan', device: 'fone' })).token_unknown, true);
});

const ENDINGS = {
  'a logout of all devices': ['logged_out', (token) => call(token, 'account.logout', { all: true })],
  'a logout of the device': [
    'logged_out',
    (token) => call(token, 'account.logout', { device: 'laptop' }),
    { device: 'laptop' }, // otherwise an HTTP request could come from another device with the same token
  ],
  "the account's deletion": ['logged_out', (token) => call(token, 'account.delete', { password })],
  'a password change': [
    'unauthorized',
    (token) => call(token, 'account.password', { password, new_password: password }),
  ],
  'a revocation of all tokens': ['unauthorized', (_, user) => call(key, 'user.revoke', { user })],
  'a revocation of the device': ['unauthorized', (_, user) => call(key, 'user.revoke', { user, device: 'laptop' })],
};
for (const [name, [expected, end, fields]] of Object.entries(ENDINGS)) {
  test(`${name} gives ${expected} in an open session, at the next login and over HTTP`, async () => {
    const user = randomUUID();
    const token = await signUp(user, fields);
    const laptop = await logIn(server, token, 'laptop');
    assert.equal((await end(server.token(user, { iat: 1, jti: 'phone' }), user)).type, 'done');
    assert.equal(outcome(await laptop.ended()), expected);
    assert.equal(await visit(token, 'laptop'), expected);
    assert.equal(outcome(await call(token, 'chats')), expected);
  });
}

test('a later revocation keeps the flag of a logout, and does not extend it to newer tokens', async () => {
  const old = await signUp('eve');
  await visit(old, 'laptop');
  await call(key, 'account.logout', { as: 'eve', device: 'laptop' });
  const { token } = await call(null, 'account.login', { user: 'eve', password });
  await visit(token, 'laptop');
  await call(key, 'user.revoke', { user: 'eve', device: 'laptop' });
  await call(key, 'account.password', { as: 'eve', new_password: 'another horse' });
  await server.restart();
  assert.deepEqual([await visit(old, 'laptop'), await visit(token, 'laptop')], ['logged_out', 'unauthorized']);
});

test('the logout of one device does not tell the others to erase, even if it ends their tokens', async () => {
  const [laptop, phone] = [tokenOf('fay', 10), tokenOf('fay', 20)];
  await visit(laptop, 'laptop');
  await call(laptop, 'account.logout', { device: 'laptop' });
  assert.deepEqual([await visit(laptop, 'laptop'), await visit(phone, 'phone')], ['logged_out', 'unauthorized']);
});

test('account.logout of one device does not tell the others with its token to erase', async () => {
  const token = await signUp('gus');
  for (const device of ['laptop', 'phone']) await visit(token, device);
  await call(token, 'account.logout', { device: 'laptop' });
  assert.deepEqual([await visit(token, 'laptop'), await visit(token, 'phone')], ['logged_out', 'unauthorized']);
});

test('a password login works again after a thief has logged out the device', async () => {
  const [own, stolen] = [await signUp('hal'), await signUp('hal')];
  await visit(own, 'laptop');
  await call(stolen, 'device.logout', { device: 'laptop' });
  assert.equal(await visit(own, 'laptop'), 'logged_out');
  assert.equal(await visit((await call(null, 'account.login', { user: 'hal', password })).token, 'laptop'), 'welcome');
});

test('account.logout takes the devices of its token, or all devices, off the list', async () => {
  const listed = async () => ((await call(tokenOf('ida', -30), 'devices')).devices ?? []).map(({ device }) => device);
  const [first, second] = [await signUp('ida'), await signUp('ida')];
  await visit(first, 'laptop');
  await visit(second, 'phone');
  await call(first, 'account.logout');
  assert.deepEqual(await listed(), ['phone']);
  await call(second, 'account.logout', { all: true });
  assert.deepEqual(await listed(), []);
});

test('an erasure logs out every device, and its ID cannot sign up again', async () => {
  const [phone, tablet] = [await signUp('erased'), tokenOf('erased', 10)];
  const session = await logIn(server, phone, 'phone');
  await session.ping();
  await call(key, 'user.erase', { user: 'erased' });
  assert.equal(outcome(await session.ended()), 'logged_out');
  assert.equal(await visit(tablet, 'tablet'), 'logged_out');
  assert.equal(outcome(await call(tablet, 'chats')), 'logged_out');
  assert.equal((await call(null, 'account.create', { user: 'erased', password })).name, 'conflict');
});
