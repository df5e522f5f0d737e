// Tests built-in accounts over HTTP with curl (docs/guides/accounts.md): sign-up, login, password change, logout and
// deletion.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { untilFinal } from '../lib/api.mjs';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let server;

before(async () => {
  // With a random hash key, two of these users could share one rate limit for logins.
  const settings = { CLUSTER_ACCOUNTS: 'on', CLUSTER_USERS: 'known', CLUSTER_HASH_KEY: '0123456789abcdef'.repeat(2) };
  server = await startServer({ settings });
});

after(() => server.stop());

// Sends a request with curl. Resolves with the response frame plus its HTTP `status`.
async function post(type, fields, token, at = server.url) {
  const args = ['-s', '-w', '\n%{http_code}', `${at}/v1/${type}`, '-d', JSON.stringify(fields)];
  if (token) args.push('-H', `Authorization: Bearer ${token}`);
  const { status, frame } = await untilFinal(type, async () => {
    const { stdout } = await promisify(execFile)('curl', args);
    const [json, code] = stdout.trim().split(/\n+/);
    return { status: Number(code), frame: JSON.parse(json) };
  });
  return { ...frame, status };
}

const create = (user, password, fields) => post('account.create', { user, password, device: 'phone', ...fields });
const login = (user, password, device = 'phone') => post('account.login', { user, password, device });

test('a user can sign up, log in and receive messages', async () => {
  const created = await create('ann', 'correct horse', { name: 'Ann' });
  assert.equal(created.status, 200);
  assert.equal(created.type, 'account');
  assert.equal((await post('ping', {}, created.token)).type, 'pong');
  const again = await create('ann', 'correct horse');
  assert.equal(again.status, 200, 'repeating the sign-up with the same password succeeds');
  assert.equal((await create('ann', 'another horse')).name, 'conflict');
  const laptop = await login('ann', 'correct horse', 'laptop');
  assert.equal(laptop.status, 200);
  await create('bob', 'battery staple');
  const sent = await post('send', { to: 'bob', client_msg_id: 'm-1', body: 'hi' }, laptop.token);
  assert.equal(sent.state, 'sent');
  const nobody = await post('send', { to: 'zeo', client_msg_id: 'm-2', body: 'hi' }, laptop.token);
  assert.equal(nobody.status, 404);
  assert.equal(nobody.message, 'User zeo does not exist.');
});

// These tests are independent, and two of them wait up to 5 s for the edge's token cache to expire.
describe('tokens and account management', { concurrency: true }, () => {
  test('a one-time login code works only for the first request that uses it', async () => {
    const createCode = (...more) => server.command('token', 'dov', '--name', 'Dov', '--once', ...more);
    const enter = (code, id) => post('account.code', { code, client_msg_id: id });
    const code = createCode();
    const first = await enter(code, 'a');
    assert.deepEqual([first.status, first.user], [200, 'dov']);
    assert.equal((await post('ping', {}, first.token)).type, 'pong');
    assert.equal((await enter(code, 'a')).status, 200, 'a retry with the same ID succeeds');
    assert.deepEqual(await enter(code, 'b').then(({ status, name }) => [status, name]), [409, 'conflict']);
    assert.equal((await post('ping', {}, code)).status, 401, 'a login code is not a token');
    assert.equal((await enter(createCode('--ttl', '-100'), 'c')).name, 'token_expired');
    assert.equal((await enter(`${code}x`, 'c')).name, 'unauthorized');

    assert.equal((await post('account.logout', {}, first.token)).type, 'done'); // revokes only this token
    await until('the token is revoked', async () => (await post('ping', {}, first.token)).status === 401);
    const next = await enter(createCode(), 'd');
    assert.equal((await post('ping', {}, next.token)).type, 'pong');
    assert.deepEqual((await server.call(null, 'about')).frame, { type: 'about', accounts: true });
  });

  test('logout and a password change revoke earlier tokens', async () => {
    const phone = await create('cat', 'first password');
    const laptop = await login('cat', 'first password', 'laptop');
    assert.equal((await post('account.logout', { device: 'laptop' }, phone.token)).type, 'done');
    assert.equal((await post('chats', {}, laptop.token)).status, 401);
    assert.equal((await post('chats', {}, phone.token)).status, 200);
    const back = await login('cat', 'first password', 'laptop');
    assert.equal((await post('chats', {}, back.token)).status, 200, 'a new login works immediately');
    assert.equal(
      (await post('account.password', { password: 'no password', new_password: 'next password' }, phone.token)).name,
      'denied',
    );
    assert.equal(
      (await post('account.password', { password: 'first password', new_password: 'next password' }, phone.token)).type,
      'done',
    );
    assert.equal((await login('cat', 'first password')).status, 401);
    const next = await login('cat', 'next password');
    assert.equal((await post('chats', {}, next.token)).status, 200);
    await until('the old token is revoked', () => post('chats', {}, phone.token).then((r) => r.status === 401));
    assert.equal((await post('account.logout', { all: true }, next.token)).type, 'done');
  });

  test('sign-up cannot claim the app or an HTTP API user, and an API key needs `users` to manage accounts', async (t) => {
    // A user's first request reserves the ID, so that a sign-up cannot claim it. `users = any` has no effect here.
    const own = await startServer({ settings: { CLUSTER_ACCOUNTS: 'on', CLUSTER_USERS: 'any' } });
    t.after(() => own.stop());
    const at = own.url;
    const key = own.command('key', 'make', 'backend', '--rights', 'read,as');
    const [manager, admin] = ['manage,as', 'users,as'].map((rights, i) =>
      own.command('key', 'make', `k${i}`, '--rights', rights),
    );
    await own.reload('event=api_keys_read');
    const signUp = async (user) =>
      (await post('account.create', { user, password: 'long enough' }, undefined, at)).status;
    assert.equal(await signUp('app'), 409, 'the ID is reserved before the key is first used');
    assert.equal((await post('chats', { as: 'ann' }, key, at)).name, 'no_such_user');
    assert.equal((await post('user.set', { user: 'ann' }, admin, at)).status, 200);
    assert.equal((await post('chats', {}, own.token('bob'), at)).status, 200);
    assert.deepEqual([await signUp('ann'), await signUp('bob'), await signUp('cyd')], [409, 409, 200]);

    const ann = own.command('token', 'ann');
    for (const [type, fields] of [
      ['logout', { all: true }],
      ['logout', { device: 'phone' }],
      ['password', {}],
      ['delete', {}],
    ]) {
      const refused = await post(`account.${type}`, { as: 'ann', ...fields }, manager, at);
      assert.deepEqual([refused.status, refused.message], [403, 'This API key lacks the `users` permission.'], type);
    }
    assert.equal((await post('chats', {}, ann, at)).status, 200, 'the token is still valid');
    assert.equal((await post('account.logout', { as: 'ann', all: true }, admin, at)).type, 'done');

    const enter = async (user, password) => {
      const { status, user: id } = await post('account.login', { user, password }, undefined, at);
      return [status, id];
    };
    const set = async (as, password) =>
      (await post('account.password', { as, new_password: password }, admin, at)).status;
    assert.deepEqual([await set('ann', 'her first one'), await enter('Ann', 'her first one')], [200, [200, 'ann']]);
    assert.deepEqual([await set('ann', 'a forgotten one'), (await enter('ann', 'her first one'))[0]], [200, 401]);
    assert.equal((await enter('ann', 'a forgotten one'))[0], 200);
    // An ID that the backend chose may contain capital letters, and logging in with it must work.
    await post('user.set', { user: 'Ina' }, admin, at);
    assert.deepEqual([await set('Ina', 'with a capital'), await enter('Ina', 'with a capital')], [200, [200, 'Ina']]);
    assert.equal(await set('app', 'not for the app'), 403);
    const forApp = { as: 'app', app_user: true, new_password: 'not for the app' };
    assert.equal((await post('account.password', forApp, admin, at)).status, 400);
    assert.equal((await post('account.logout', { all: true }, admin, at)).status, 403);
    assert.equal((await post('account.delete', { as: 'ann' }, admin, at)).type, 'done');
    assert.deepEqual(
      [
        await post('account.delete', { as: 'ann' }, admin, at).then((r) => r.status),
        await enter('ann', 'a forgotten one'),
      ],
      [404, [401, undefined]],
    );
    for (const line of ['password', 'delete'])
      assert.match(
        own.log,
        new RegExp(` event=audit by=key:k1 as=default/ann action=account.${line} on=\\S* result=200`),
      );
  });
});

test('the directory returns a profile and validates its fields', async () => {
  const { token } = await login('ann', 'correct horse');
  const other = await login('bob', 'battery staple');
  assert.equal(
    (await post('card.set', { avatar: 'avatars/ann', locale: 'de', zone: 'Europe/Berlin' }, token)).type,
    'done',
  );
  const { status, ...card } = await post('card', { user: 'ann' }, other.token);
  assert.deepEqual(card, {
    type: 'card',
    user: 'ann',
    name: 'Ann',
    avatar: 'avatars/ann',
    locale: 'de',
    zone: 'Europe/Berlin',
  });
  assert.equal((await post('card', { user: 'zeo' }, other.token)).name, 'no_such_user');
  for (const wrong of [{ avatar: 'a'.repeat(1025) }, { locale: 'a language' }, { zone: 'Berlin, perhaps' }]) {
    assert.equal((await post('card.set', wrong, token)).name, 'invalid');
  }
});

test('a failed login does not reveal whether the user exists, by response or by timing', async () => {
  const responses = [];
  for (const user of ['ann', 'nobody', 'ann', 'nobody']) {
    const began = performance.now();
    const { status, ...response } = await login(user, 'a wrong guess');
    responses.push({ response, ms: performance.now() - began });
    assert.equal(status, 401);
  }
  assert.deepEqual(responses[0].response, responses[1].response);
  const fastest = (i) => Math.min(responses[i].ms, responses[i + 2].ms); // the faster of two tries, to reduce noise
  const [low, high] = [fastest(0), fastest(1)].sort((a, b) => a - b);
  assert.ok(high < 20 * low, `${low} and ${high} ms: one login skipped the password hash`);
});

test('a deleted account cannot log in, receive messages or be registered again', async () => {
  const { token } = await create('dan', 'some password');
  const ann = await login('ann', 'correct horse');
  assert.equal((await post('account.delete', { password: 'not the one' }, token)).name, 'denied');
  assert.equal((await post('account.delete', { password: 'some password' }, token)).type, 'done');
  assert.equal((await login('dan', 'some password')).status, 401);
  assert.equal((await create('dan', 'some password')).name, 'conflict', 'the user ID stays reserved');
  assert.equal((await post('send', { to: 'dan', client_msg_id: 'm-3', body: 'hi' }, ann.token)).name, 'no_such_user');
});

test('invalid account requests are rejected', async () => {
  const { token } = await login('bob', 'battery staple');
  const rows = [
    [await create('no id', 'long enough'), 'invalid'],
    [await create('eve', 'short'), 'invalid'],
    [await create('eve', 'x'.repeat(1025)), 'invalid'],
    [await create('eve', 'long enough', { device: 'no id' }), 'invalid'],
    [await create('eve', 'long enough', { tenant: 'elsewhere' }), 'invalid'],
    [await create('eve', 'long enough', { name: 'a\u0000b' }), 'malformed'],
    [await post('account.password', { password: 'battery staple', new_password: 'short' }, token), 'invalid'],
    [await post('account.logout', { device: 'no id' }, token), 'invalid'],
    [await post('account.password', {}), 'unauthorized'],
  ];
  for (const [i, [response, name]] of rows.entries()) assert.equal(response.name, name, `row ${i}`);
  const inUrl = execFileSync(
    'curl',
    ['-s', `${server.url}/v1/account.login?user=bob&password=battery+staple&device=x`],
    {
      encoding: 'utf8',
    },
  );
  assert.equal(JSON.parse(inUrl).name, 'unauthorized', 'a password in the URL is not accepted');
});

test('login is rate limited after failed attempts', async () => {
  const began = performance.now();
  const responses = await Promise.all(Array.from({ length: 14 }, (_, i) => login('guessed', `guess number ${i}`)));
  // attempts that the rate limiter has refilled meanwhile, one per EDGE_LOGIN_TRY_S
  const more = Math.floor((performance.now() - began) / 10000);
  const limited = responses.filter((a) => a.name === 'rate_limited');
  assert.ok(limited.length <= 4 && limited.length >= 4 - more, `${limited.length} of 14`);
  for (const { after_ms } of limited) assert.ok(after_ms > 0 && after_ms <= 10000, `${after_ms}`);
});
