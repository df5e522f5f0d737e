// Single sign-on through examples/sign_on and an OpenID provider, and tokens whose user ID is not a string in `sub`.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import Provider from 'oidc-provider';
import { freePort, LONG_MS, run, tempDir } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';
import { findings } from './axe.mjs';

execFileSync('scripts/npm-install.sh', ['examples/sign_on']);
const ISSUER = `http://localhost:${await freePort(0)}`;
const LOGIN_URL = `http://127.0.0.1:${await freePort(0)}/login`;
const keys = newKeyPair('rsa', { modulusLength: 2048 });
const jwks = join(tempDir('provider'), 'jwks.json');
writeFileSync(jwks, JSON.stringify({ keys: [keys.publicKey.export({ format: 'jwk' })] }));
Object.assign(process.env, {
  PARLEY_EDGE_LOGIN_URL: LOGIN_URL,
  PARLEY_EDGE_TOKEN_JWKS_FILE: jwks,
  PARLEY_EDGE_TOKEN_ISSUER: ISSUER,
  PARLEY_EDGE_TOKEN_USER_CLAIM: 'email',
  PARLEY_EDGE_TOKEN_SKEW_S: '0',
});
const lib = await import('./lib.mjs'); // starts the server, which needs the settings above
const { bubble, call, openChat, pick, token } = lib;

async function startProviderAndService(t) {
  const provider = new Provider(ISSUER, {
    clients: [{ client_id: 'parley', client_secret: 'secret', redirect_uris: [`${LOGIN_URL}/callback`] }],
    jwks: { keys: [keys.privateKey.export({ format: 'jwk' })] },
    claims: { profile: ['name'] },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, name: `Dr. ${sub}` }) }),
  });
  provider.use((context, next) => {
    context.set('Content-Security-Policy', "default-src 'self'"); // its login page would load a font from the internet
    return next();
  });
  const server = provider.listen(new URL(ISSUER).port, 'localhost');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const env = {
    ISSUER,
    LOGIN_URL,
    APP_URL: lib.base,
    CLIENT_ID: 'parley',
    CLIENT_SECRET: 'secret',
    TOKEN_KEY_FILE: join(lib.data, 'token.key'),
    PORT: new URL(LOGIN_URL).port,
  };
  const service = run(process.execPath, ['examples/sign_on/service.mjs'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => service.kill());
  await Promise.race([once(service.stdout, 'data'), service.ended]);
}

/** Returns a page in a new browser. `visits` counts its visits to the service. */
async function newPage(t) {
  const context = await lib.browser.newContext({ serviceWorkers: 'block' });
  context.setDefaultTimeout(LONG_MS);
  t.after(() => context.close());
  const page = Object.assign(await context.newPage(), { visits: 0 });
  page.on('request', (request) => request.url() === LOGIN_URL && page.visits++);
  return page;
}
const online = (page) => page.locator('#state:not(.off)').waitFor();
const leaveApp = (page) => page.goto(`${lib.base}/lit/LICENSE.txt`);
const asBoss = (type, fields) => call(token('boss', 'Boss'), type, { ...fields, client_msg_id: randomUUID() });
const greet = (to) => asBoss('send', { to, body: `hello ${to}` });

/** Replaces the stored token with one that expires in this many seconds. */
const expire = (page, user, seconds = -3600) =>
  page.evaluate(
    (text) => (localStorage.login = sessionStorage.login = text),
    JSON.stringify({ user, token: token(user, user, { seconds }) }),
  );

/** Reloads the page, and waits until it has returned from the service. */
async function reloadAndReturn(page) {
  const returned = page.waitForRequest(LOGIN_URL).then(() => page.waitForEvent('domcontentloaded'));
  await Promise.all([returned, page.reload({ waitUntil: 'commit' })]);
}

async function inviteLink(name) {
  const { chat } = await asBoss('chat.create', { name });
  const { invite } = await asBoss('chat.invite', { chat });
  return `${lib.base}/#invite=${invite}`;
}
async function acceptInvite(page, name) {
  await page.locator('#popup', { hasText: name }).waitFor();
  await lib.confirm(page);
  await page.locator('#text').waitFor();
}

/** The app would leave in the task that draws the form, and would then have saved its fragment. */
async function assertStaysAtForm(page, visits) {
  await page.locator('#sign-on').waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.getItem('sign-on fragment')), null);
  assert.equal(page.visits, visits);
}

test('single sign-on with an OpenID provider', async (t) => {
  await startProviderAndService(t);
  const page = await newPage(t);

  await t.test('the button logs the user in, and keeps the invite', async () => {
    await page.goto(await inviteLink('Staff'));
    await assertStaysAtForm(page, 0);
    assert.deepEqual(await findings(page), []);
    await page.click('#sign-on');
    await page.fill('[name=login]', 'ann');
    await page.fill('[name=password]', 'any');
    await page.getByRole('button', { name: 'Sign-in' }).click();
    await page.getByRole('button', { name: 'Continue' }).click();
    await acceptInvite(page, 'Staff');
    await page.locator('#me', { hasText: 'Dr. ann' }).waitFor();
  });

  await t.test('a token that expires in an open app is renewed, and the chat and draft remain', async () => {
    await greet('ann');
    await openChat(page, 'hello ann');
    await page.fill('#text', 'a draft');
    await expire(page, 'ann', 8);
    await reloadAndReturn(page);
    await online(page);
    await bubble(page, 'hello ann').waitFor();
    assert.equal(await page.inputValue('#text'), 'a draft');
    assert.equal(page.visits, 2);
  });

  await t.test('an invite that is opened with an expired token is kept', async () => {
    await leaveApp(page);
    await expire(page, 'ann');
    await page.goto(await inviteLink('Lunch'), { waitUntil: 'commit' });
    await acceptInvite(page, 'Lunch');
    assert.equal(page.visits, 3);
  });

  await t.test('after a logout, not even a leftover expired token starts a login', async () => {
    await page.click('#my-menu');
    await pick(page, 'Log out');
    await assertStaysAtForm(page, 3);
    await expire(page, 'ann');
    await page.reload();
    await assertStaysAtForm(page, 3);
  });

  await t.test('the service accepts a callback only from the browser that began the login', async () => {
    const next = async (url) => (await page.request.get(url, { maxRedirects: 0 })).headers().location;
    const callback = await next(await next(LOGIN_URL));
    assert.equal((await fetch(callback, { redirect: 'manual' })).status, 400);
    assert.match(await next(callback), /#token=/);
  });
});

test('a service that returns expired tokens is visited once', async (t) => {
  const page = await newPage(t);
  const headers = { Location: `${lib.base}/#token=${token('bob', 'Bob', { seconds: -3600 })}` };
  await page.route(LOGIN_URL, (route) => route.fulfill({ status: 303, headers }));
  await page.goto(`${lib.base}/#token=${token('bob', 'Bob')}`);
  await online(page);
  await expire(page, 'bob');
  await reloadAndReturn(page);
  await assertStaysAtForm(page, 1);
});

test('a logout on another device shows the form, with the button beside the password', async (t) => {
  await lib.restart({ CLUSTER_ACCOUNTS: 'on' });
  t.after(() => lib.restart());
  const page = await newPage(t);
  await page.goto(`${lib.base}/#token=${token('eve', 'Eve')}`);
  await online(page);
  await call(token('eve'), 'account.logout', { all: true });
  await assertStaysAtForm(page, 0);
  await page.locator('#password').waitFor();
});

/** @param {string} claims JSON members, as text so that they can hold a 64-bit integer. */
function providerToken(claims) {
  const payload = `{${claims},"iss":"${ISSUER}","aud":"parley","exp":${Math.floor(Date.now() / 1000) + 3600}}`;
  const text = ['{"alg":"RS256"}', payload].map((part) => Buffer.from(part).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), keys.privateKey).toString('base64url')}`;
}

/** Runs in the page. */
async function addElements({ jwt, chat }) {
  await import('/ui/index.js');
  window.errors = [];
  addEventListener('parley-error', ({ detail }) => window.errors.push(detail.error.message));
  for (const tag of ['parley-chat', 'parley-chat-list'])
    document.body.append(Object.assign(document.createElement(tag), { url: location.origin, token: jwt, chat }));
}

for (const [what, user, tokenOf] of [
  ['another claim beside sub', 'cat@example.com', () => providerToken('"sub":"8f1c","email":"cat@example.com"')],
  ['no sub, and few rights', 'dan', () => providerToken('"email":"dan","rights":["read_only","parley-guest"]')],
  ['a 64-bit ID', '9007199254740993', () => providerToken('"sub":"x","email":9007199254740993')],
  ["the backend's integer sub", '42', () => token(42, 'Max', { email: 'max@example.com' })],
]) {
  test(`the web app and the elements accept a token with ${what}`, async (t) => {
    const { chat } = await greet(user);
    const app = await newPage(t);
    await app.goto(`${lib.base}/#token=${tokenOf()}`);
    await app.locator(`[data-chat="${chat}"]`).waitFor();

    const host = await newPage(t);
    let pings = 0;
    for (const isRemembered of [false, true]) {
      await leaveApp(host);
      if (isRemembered) host.on('request', (request) => request.url().endsWith('/ping') && pings++);
      await host.evaluate(addElements, { jwt: tokenOf(), chat });
      await bubble(host, `hello ${user}`).waitFor();
      await host.locator(`parley-chat-list [data-chat="${chat}"]`).waitFor();
      assert.deepEqual(await host.evaluate(() => window.errors), []);
    }
    assert.equal(pings, 0);
  });
}

test("the form accepts a provider's token after an invalid one", async (t) => {
  const page = await newPage(t);
  await page.goto(lib.base);
  await page.click('summary');
  await page.fill('#token', providerToken('"mail":"fay"'));
  await page.press('#token', 'Enter');
  await page.locator('#login-error', { hasText: /./ }).waitFor();
  await page.fill('#token', providerToken('"sub":"1","email":"fay"'));
  await page.press('#token', 'Enter');
  await online(page);
});
