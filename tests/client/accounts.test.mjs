// Password accounts and user profiles, against a real server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Accounts, Client } from '../../web/client/node.js';
import { freePort, parley, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real;
before(async () => (real = await Real.up(() => ({ PARLEY_CLUSTER_ACCOUNTS: 'on', PARLEY_CLUSTER_USERS: 'known' }))));
after(() => real.stop());

// Mocks fetch() so that the first request reaches the server but its response is lost. Returns a list that collects the
// requested URLs.
function loseFirst(t) {
  const { fetch } = globalThis;
  const asked = [];
  t.mock.method(globalThis, 'fetch', async (url, ...rest) => {
    const isLost = asked.push(url) === 1;
    const answer = await fetch(url, ...rest);
    if (isLost) throw new TypeError('fetch failed');
    return answer;
  });
  return asked;
}

test('a user can sign up, change the password while connected, log out and delete the account', async () => {
  const accounts = new Accounts(real.wsUrl);
  assert.deepEqual(await accounts.about(), { accounts: true, signUp: true });
  let account = await accounts.signUp({ user: 'Ann', password: 'correct horse', name: 'Ann' });
  assert.equal(account.user, 'ann');
  assert.ok(account.untilMs > Date.now());
  const client = new Client({ url: real.wsUrl, user: account.user, token: () => account.token });
  await client.connect();
  await client.live();

  const { user } = account;
  await assert.rejects(
    accounts.setPassword(account.token, { user, password: 'wrong horse', newPassword: 'correct pony' }),
    { name: 'denied' },
  );
  const isOut = client.once('connection');
  account = await accounts.setPassword(account.token, { user, password: 'correct horse', newPassword: 'correct pony' });
  assert.equal((await isOut).live, false); // changing the password revoked the old token, which disconnects the client
  await client.live();
  await client.close();

  await assert.rejects(accounts.logIn({ user, password: 'correct horse' }), { name: 'unauthorized' });
  const other = await accounts.logIn({ user, password: 'correct pony' });
  await accounts.logOut(other.token);
  await until('the token is revoked', () =>
    accounts.logOut(other.token).then(
      () => false,
      ({ name }) => name === 'unauthorized',
    ),
  );
  await accounts.remove(account.token, 'correct pony');
  await assert.rejects(accounts.signUp({ user, password: 'correct pony' }), { name: 'conflict' });
});

test('a login code works once, even if the first response is lost', async (t) => {
  const accounts = new Accounts(`http://127.0.0.1:${real.port}`);
  const code = execFileSync(parley, ['token', 'bob', '--once', '--data', real.data], {
    encoding: 'utf8',
    env: real.env,
  }).trim();
  const asked = loseFirst(t);
  assert.equal((await accounts.enter(code)).user, 'bob');
  assert.equal(asked.length, 2);
  await assert.rejects(accounts.enter(code), { name: 'conflict' });
});

test('a password change succeeds even if its response is lost', async (t) => {
  const accounts = new Accounts(real.wsUrl);
  const { token } = await accounts.signUp({ user: 'cat', password: 'correct horse' });
  const asked = loseFirst(t);
  const account = await accounts.setPassword(token, {
    user: 'cat',
    password: 'correct horse',
    newPassword: 'correct pony',
  });
  assert.equal(account.user, 'cat');
  assert.deepEqual(
    asked.map((url) => url.split('.').at(-1)),
    ['password', 'login'],
  );
});

test('an error response from a proxy is reported as unavailable', async (t) => {
  for (const text of ['{"message":"no upstream"}', '']) {
    const mocked = t.mock.method(globalThis, 'fetch', async () => new Response(text, { status: 503 }));
    await assert.rejects(new Accounts(real.wsUrl).logOut('x'), {
      name: 'unavailable',
      message: /account\.logout: the server responded with HTTP 503$/,
    });
    mocked.mock.restore();
  }
});

test('the error for an unreachable server has the URL and the reason', async () => {
  const port = await freePort(0);
  await assert.rejects(new Accounts(`ws://127.0.0.1:${port}`).about(), {
    name: 'offline',
    message: new RegExp(`^http://127\\.0\\.0\\.1:${port}/v1/about: .*ECONNREFUSED`),
  });
  assert.throws(() => new Accounts('chat.example'), /wss:\/\/HOST/);
});

test('card() returns a profile, and cards() returns only registered users', async () => {
  const accounts = new Accounts(real.wsUrl);
  for (const user of ['dan', 'eve'])
    await accounts.signUp({ user, password: 'correct horse', name: user.toUpperCase() });
  const [dan, eve] = ['dan', 'eve'].map((user) => real.client(user));
  await Promise.all([dan.connect(), eve.connect()]);
  await eve.setCard({ avatar: 'https://example.org/eve.png', locale: 'pt-BR', zone: 'Europe/Lisbon' });
  const card = {
    user: 'eve',
    name: 'EVE',
    avatar: 'https://example.org/eve.png',
    locale: 'pt-BR',
    zone: 'Europe/Lisbon',
  };
  await until('dan sees the new profile', async () => (await dan.card('eve')).avatar);
  assert.deepEqual(await dan.card('eve'), card);
  const book = Array.from({ length: 450 }, (_, i) => `stranger${i}`);
  assert.deepEqual(await dan.cards([...book, 'eve']), [card]);
  assert.deepEqual(await dan.cards([]), []);
  await assert.rejects(dan.card('stranger1'), { name: 'no_such_user' });
  await Promise.all([dan.close(), eve.close()]);
});
