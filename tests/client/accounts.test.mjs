// People with a password that the server keeps, and what others see of them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Accounts, Client } from '../../web/client/node.js';
import { freePort, parley, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real;
before(async () => (real = await Real.up(() => ({ PARLEY_CLUSTER_ACCOUNTS: 'on', PARLEY_CLUSTER_USERS: 'known' }))));
after(() => real.stop());

// The first answer does not arrive. Gives the addresses that are asked.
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

test('sign up, talk, change the password while the client runs, log out, delete the account', async () => {
  const accounts = new Accounts(real.url);
  assert.deepEqual(await accounts.about(), { accounts: true, signUp: true });
  let account = await accounts.signUp({ user: 'Ann', password: 'correct horse', name: 'Ann' });
  assert.equal(account.user, 'ann');
  assert.ok(account.untilMs > Date.now());
  const client = new Client({ url: real.url, user: account.user, token: () => account.token });
  await client.connect();
  await client.live();

  const { user } = account;
  await assert.rejects(
    accounts.setPassword(account.token, { user, password: 'wrong horse', newPassword: 'correct pony' }),
    { name: 'denied' },
  );
  const isOut = client.once('connection');
  account = await accounts.setPassword(account.token, { user, password: 'correct horse', newPassword: 'correct pony' });
  assert.equal((await isOut).live, false); // the token is void
  await client.live();
  await client.close();

  await assert.rejects(accounts.logIn({ user, password: 'correct horse' }), { name: 'unauthorized' });
  const other = await accounts.logIn({ user, password: 'correct pony' });
  await accounts.logOut(other.token);
  await until('its token is void', () =>
    accounts.logOut(other.token).then(
      () => false,
      ({ name }) => name === 'unauthorized',
    ),
  );
  await accounts.remove(account.token, 'correct pony');
  await assert.rejects(accounts.signUp({ user, password: 'correct pony' }), { name: 'conflict' });
});

test('the code of a link lets in once, also if its answer is lost', async (t) => {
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

test('a new password whose answer is lost counts', async (t) => {
  const accounts = new Accounts(real.url);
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

test('the words of a proxy are no answer', async (t) => {
  for (const text of ['{"message":"no upstream"}', '']) {
    const mocked = t.mock.method(globalThis, 'fetch', async () => new Response(text, { status: 503 }));
    await assert.rejects(new Accounts(real.url).logOut('x'), {
      name: 'unavailable',
      message: /account\.logout: the server answered 503$/,
    });
    mocked.mock.restore();
  }
});

test('without a server the error says where and why', async () => {
  const port = await freePort(0);
  await assert.rejects(new Accounts(`ws://127.0.0.1:${port}`).about(), {
    name: 'offline',
    message: new RegExp(`^http://127\\.0\\.0\\.1:${port}/v1/about: .*ECONNREFUSED`),
  });
  assert.throws(() => new Accounts('chat.example'), /wss:\/\/HOST/);
});

test('what others see of somebody, and who of an address book is here', async () => {
  const accounts = new Accounts(real.url);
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
  await until('dan sees it', async () => (await dan.card('eve')).avatar);
  assert.deepEqual(await dan.card('eve'), card);
  const book = Array.from({ length: 450 }, (_, i) => `stranger${i}`);
  assert.deepEqual(await dan.cards([...book, 'eve']), [card]);
  assert.deepEqual(await dan.cards([]), []);
  await assert.rejects(dan.card('stranger1'), { name: 'no_such_user' });
  await Promise.all([dan.close(), eve.close()]);
});
