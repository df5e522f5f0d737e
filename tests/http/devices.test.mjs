// Tests `devices`, `device.logout` and the times of revocations, on a server without accounts.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { claimsOf } from '../../web/client/codec.js';
import { Client } from '../../web/client/node.js';
import { signAgentToken } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { logIn } from '../lib/login.mjs';
import { assertLoginAfterRevocation } from '../lib/revocation.mjs';
import { startServer } from '../lib/server.mjs';

const RECORDS_MAX = 32; // STORE_REVOKED_TOKENS_MAX
let server, key;

before(async () => {
  server = await startServer();
  key = server.command('key', 'make', 'backend', '--rights', 'users');
  await server.reload('api_keys');
});
after(() => server?.stop());

const call = async (token, type, fields = {}) => (await server.call(token, type, fields)).frame;
const outcome = (frame) => (frame.logged_out ? 'logged_out' : (frame.type === 'error' && frame.name) || frame.type);
const namesOf = ({ devices = [] }) => devices.map(({ device }) => device);

/** Signs a token that is later than every revocation so far. */
async function newToken(user, claims) {
  const startMs = Date.now();
  await until('the clock has advanced', () => Date.now() > startMs);
  return server.token(user, { iat: Date.now() / 1000, jti: randomUUID(), ...claims });
}

async function visit(token, device) {
  const session = await logIn(server, token, device);
  session.close();
  return outcome(session.first);
}

test('the list has the devices by their last use, until they are logged out, and again after a login', async () => {
  const startMs = Date.now();
  for (const device of ['laptop', 'phone', 'tablet', 'laptop']) await visit(await newToken('ann'), device);
  const token = await newToken('ann');
  const list = await call(token, 'devices');
  assert.deepEqual(namesOf(list), ['laptop', 'tablet', 'phone']);
  assert.ok(list.devices.every(({ used_ms }) => used_ms > startMs - 1000 && used_ms <= Date.now()));
  assert.deepEqual(namesOf(await call(await newToken('nobody'), 'devices')), []);

  assert.deepEqual(await call(token, 'device.logout', { device: 'phone' }), { type: 'done' });
  await server.restart();
  assert.deepEqual(namesOf(await call(token, 'devices')), ['laptop', 'tablet']);
  assert.equal(await visit(await newToken('ann'), 'phone'), 'welcome');
  assert.deepEqual(namesOf(await call(token, 'devices')), ['phone', 'laptop', 'tablet']);
});

for (const [kind, claims] of Object.entries({ 'with a jti': {}, 'without a jti': { jti: undefined } }))
  test(`only the named device gets logged_out, although others share its token ${kind}`, async () => {
    const user = randomUUID();
    const shared = await newToken(user, claims);
    const [phone, laptop] = [await logIn(server, shared, 'phone'), await logIn(server, shared, 'laptop')];
    await call(shared, 'device.logout', { device: 'phone' });
    assert.deepEqual([outcome(await phone.ended()), outcome(await laptop.ended())], ['logged_out', 'unauthorized']);

    // The second logout takes over the device's record.
    const next = await newToken(user, claims);
    assert.deepEqual([await visit(next, 'phone'), await visit(next, 'laptop')], ['welcome', 'welcome']);
    await call(next, 'device.logout', { device: 'phone' });
    for (const token of [shared, next])
      assert.deepEqual([await visit(token, 'phone'), await visit(token, 'laptop')], ['logged_out', 'unauthorized']);
  });

test('after a revocation of all tokens, a lost device is still listed, and a logout tells it to erase', async () => {
  const lost = await newToken('bob');
  await visit(lost, 'phone');
  await call(key, 'user.revoke', { user: 'bob' });
  const token = await newToken('bob');
  assert.deepEqual(namesOf(await call(token, 'devices')), ['phone']);
  await call(token, 'device.logout', { device: 'phone' });
  assert.equal(await visit(lost, 'phone'), 'logged_out');
});

test('a logout needs a valid ID, and a token that has iat and is not read-only', async () => {
  const token = await newToken('cyd');
  await visit(token, 'phone');
  for (const claims of [{ rights: 'read_only' }, { iat: undefined }])
    assert.equal((await call(await newToken('cyd', claims), 'device.logout', { device: 'phone' })).name, 'denied');
  for (const device of [undefined, '', 'no id'])
    assert.equal((await call(token, 'device.logout', { device })).name, 'invalid');
  assert.equal((await call(token, 'device.logout', { device: 'fone' })).token_unknown, true);
  assert.equal(await visit(token, 'phone'), 'welcome');
});

test('the JavaScript SDK lists the devices, logs one out, and stays connected', async (t) => {
  const client = new Client({ url: server.url, user: 'dan', token: () => newToken('dan') });
  t.after(() => client.close());
  await client.connect();
  await client.live();
  const phone = await logIn(server, await newToken('dan'), 'phone');
  const listed = async () => (await client.devices()).map(({ device }) => device).sort();
  assert.deepEqual(await listed(), [client.connection.device, 'phone'].sort());
  assert.deepEqual(await client.logOutDevice('phone'), { tokenUnknown: false });
  assert.equal(outcome(await phone.ended()), 'logged_out');
  assert.deepEqual(await listed(), [client.connection.device]);
});

test('a token from `parley token` is valid right after a revocation, and its exp is whole', async () => {
  await assertLoginAfterRevocation(server, () => server.command('token', 'eve'), { exact: true });
  assert.ok(Number.isInteger(claimsOf(server.command('token', 'eve')).exp));
});

test('the error has the time of the revocation, and asks for iat only if the token has none', async () => {
  const startMs = Date.now();
  await call(key, 'user.revoke', { user: 'fay' });
  const token = server.token('fay', { iat: 1700000000.5 });
  const session = await logIn(server, token, 'phone');
  session.close();
  for (const { message } of [session.first, await call(token, 'chats')]) {
    const [, seconds] = /revoked at Unix time ([\d.]+), and its iat is 1700000000\.500;/.exec(message) ?? [];
    assert.ok(Math.abs(seconds * 1000 - startMs) < 30000, message);
  }
  assert.match((await call(server.token('fay'), 'chats')).message, /revoked at .* that has an iat claim/);
});

test('the revocations of expired tokens do not log their user out', async (t) => {
  const secret = readFileSync(`${server.data}/token.key`, 'utf8');
  const login = await newToken('gil');
  const past = Date.now() - 3600 * 1000;
  for (let i = 0; i <= RECORDS_MAX; i++) {
    const { mock } = t.mock.method(Date, 'now', () => past);
    const { jti } = signAgentToken(secret, 'gil', { agent: 'Calendar', expiresInS: 60 });
    mock.restore();
    await call(key, 'user.revoke', { user: 'gil', jti });
    await call(key, 'user.revoke', { user: 'gil', jti: `own-${i}`, until_ms: past });
  }
  assert.equal(await visit(login, 'phone'), 'welcome');
  const { jti, exp } = claimsOf(server.command('token', 'gil', '--agent', 'Calendar'));
  assert.match(jti, RegExp(`^parley-exp-${Math.ceil(exp)}-\\w{32}$`));
});

test('a token stays revoked while the edge tolerates its expiry, and until_ms must be in milliseconds', async () => {
  const exp = Math.floor(Date.now() / 1000) - 1;
  const [own, stated] = ['own', `parley-exp-${exp}-a`];
  await call(key, 'user.revoke', { user: 'hal', jti: own, until_ms: exp * 1000 });
  server.command('revoke', '--user', 'hal', '--token', stated);
  await call(key, 'user.revoke', { user: 'hal', jti: 'another' }); // drops the expired records
  for (const jti of [own, stated])
    assert.equal(await visit(await newToken('hal', { jti, exp }), 'phone'), 'unauthorized');
  assert.equal(await visit(await newToken('hal', { exp }), 'phone'), 'welcome');
  for (const fields of [{ jti: own, until_ms: exp }, { until_ms: exp * 1000 }])
    assert.match((await call(key, 'user.revoke', { user: 'hal', ...fields })).message, /^until_ms: /);
});
