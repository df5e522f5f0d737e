// One user ID in several tenants, in one browser: in the web app, and in the elements with a page's own client.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { LONG_MS, tempDir } from '../lib/cluster.mjs';
import { extract, needs, PREVIOUS, RELEASES } from '../sdk/lib/releases.mjs';

const ISSUER = 'https://id.example.com/';
const provider = generateKeyPairSync('ed25519');
const jwks = join(tempDir('provider'), 'jwks.json');
writeFileSync(jwks, JSON.stringify({ keys: [provider.publicKey.export({ format: 'jwk' })] }));
Object.assign(process.env, {
  PARLEY_CLUSTER_TENANTS: 'default acme',
  PARLEY_EDGE_TOKEN_JWKS_FILE: jwks,
  PARLEY_EDGE_TOKEN_JWKS_FILE_TENANTS: 'acme',
  PARLEY_EDGE_TOKEN_ISSUER: ISSUER,
  PARLEY_EDGE_TOKEN_AUDIENCE: 'parley',
});
const lib = await import('./lib.mjs'); // starts the server, which needs the settings above
const {
  bodies,
  bubble,
  call,
  chooseForChat,
  confirm,
  confirmed,
  openChat,
  pick,
  restart,
  say,
  stopServer,
  token,
  until,
} = lib;

const tokenIn = (tenant, user, claims) => token(user, user, { ...(tenant !== 'default' && { tenant }), ...claims });

/** Returns a token for `acme` that does not name its tenant. */
function providerToken(sub) {
  const parts = [{ alg: 'EdDSA' }, { sub, iss: ISSUER, aud: 'parley', exp: Math.floor(Date.now() / 1000) + 3600 }];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${sign(null, Buffer.from(text), provider.privateKey).toString('base64url')}`;
}

/** Gives the user a chat with `boss` in both tenants, and returns a page in a new browser. */
async function setUp(t, user) {
  for (const tenant of ['acme', 'default'])
    await call(tokenIn(tenant, 'boss'), 'send', { to: user, body: `in ${tenant}`, client_msg_id: randomUUID() });
  const context = await lib.browser.newContext({ serviceWorkers: 'block', bypassCSP: true });
  context.setDefaultTimeout(LONG_MS);
  context.on('dialog', (dialog) => dialog.accept());
  t.after(() => context.close());
  return context.newPage();
}
async function enter(page, jwt, tenant) {
  await page.goto('about:blank');
  await page.goto(`${lib.base}/#token=${jwt}`);
  await page.locator('#state:not(.off)').waitFor();
  await openChat(page, 'boss');
  await bubble(page, `in ${tenant}`).waitFor();
}
const leaveApp = (page) => page.goto(`${lib.base}/lit/LICENSE.txt`);
const databases = (page) => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name).sort());

/** Leaves a message, a file and a draft unsent, and lets the stored login expire. */
async function leaveUnsent(page, user) {
  await stopServer();
  await say(page, 'unsent text');
  await page.setInputFiles('#file', { name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('plan') });
  await page.locator('#chosen').waitFor();
  await say(page, 'unsent file');
  await until('both are stored', async () => !(await lib.warnsBeforeUnload(page)));
  await page.fill('#text', 'a draft');
  await page.goto('about:blank');
  await restart();
  await leaveApp(page);
  const login = JSON.stringify({ user, token: tokenIn('acme', user, { seconds: -3600 }) });
  await page.evaluate((text) => (localStorage.login = sessionStorage.login = text), login);
}

async function useSecondTenant(page, user) {
  await enter(page, tokenIn('default', user), 'default');
  assert.equal(await page.inputValue('#text'), '');
  await say(page, 'second');
  await confirmed(page);
  assert.deepEqual(await bodies(page), ['in default', 'second']);
  await logOut(page);
}
async function logOut(page) {
  await page.click('#my-menu');
  await pick(page, 'Log out');
  await page.locator('#login-form').waitFor();
}
async function findUnsent(page, user) {
  await enter(page, tokenIn('acme', user), 'acme');
  for (const text of ['unsent text', 'unsent file']) await page.locator('[data-seq]', { hasText: text }).waitFor();
  assert.equal(await page.inputValue('#text'), 'a draft');
}

test('after a login has expired, a second tenant neither gets nor erases the unsent content', async (t) => {
  const page = await setUp(t, 'ann');
  await enter(page, tokenIn('acme', 'ann'), 'acme');
  await leaveUnsent(page, 'ann');
  await page.goto(lib.base);
  await page.locator('#login-form').waitFor();
  await useSecondTenant(page, 'ann');
  await findUnsent(page, 'ann');
});

// Release 1.3.0 was the last whose storage does not name its tenant.
for (const release of ['1.3.0', PREVIOUS.release])
  test(
    `a profile of ${release} keeps its keys and content for the stored login`,
    needs(RELEASES[release]),
    async (t) => {
      const root = extract(RELEASES[release], ['web', 'scripts', 'mesh/version.h']);
      mkdirSync(join(root, 'build'));
      for (const path of ['build/page', 'web/node_modules']) symlinkSync(resolve(path), join(root, path));
      copyFileSync('web/app/package-lock.json', join(root, 'web/app/package-lock.json'));
      rmSync(join(root, 'web/package-lock.json')); // the script must not install into the linked folders
      execFileSync(join(root, 'scripts/web/page.sh')); // with today's libraries
      await restart({ EDGE_WEB_DIR: join(root, 'build/web') });
      const user = `bob-${release}`;
      const page = await setUp(t, user);
      await enter(page, tokenIn('acme', user), 'acme');
      await lib.startChat(page, user);
      await chooseForChat(page, 'Turn on encryption…');
      await confirm(page);
      const recoveryKey = async () => {
        await page.getByRole('button', { name: 'Show key' }).waitFor();
        return page.evaluate(async () => (await import('/app/model.js')).model.client.encryption.recoveryKey());
      };
      const key = await recoveryKey();
      await openChat(page, 'boss');
      await leaveUnsent(page, user);
      const before = await databases(page);
      await useSecondTenant(page, user);
      await findUnsent(page, user);
      assert.equal(await recoveryKey(), key);
      assert.deepEqual(await databases(page), before);
    },
  );

test('two tenants work side by side, and the second keeps its storage when the first logs out', async (t) => {
  const first = await setUp(t, 'cat');
  await enter(first, tokenIn('default', 'cat'), 'default');
  const second = await first.context().newPage();
  await enter(second, tokenIn('acme', 'cat'), 'acme');
  const draft = 'x'.repeat(5000); // too long for the server
  await second.fill('#text', draft);
  await logOut(first);
  await second.reload();
  await bubble(second, 'in acme').waitFor();
  assert.equal(await second.inputValue('#text'), draft);
  await logOut(second);
  assert.deepEqual(await second.evaluate(() => Object.keys(localStorage)), []);
});

test("a provider's token without the claim gets the storage of its tenant", async (t) => {
  const logins = (user) => [
    [providerToken(user), 'acme'],
    [tokenIn('default', user), 'default'],
    [tokenIn('acme', user), 'acme'],
  ];
  for (const [user, order] of Object.entries({ dan: logins('dan'), eve: logins('eve').reverse() })) {
    const page = await setUp(t, user);
    for (const [jwt, tenant] of order) await enter(page, jwt, tenant);
    assert.equal((await databases(page)).length, 2);
  }
});

test('the app leaves a database to its tenant if localStorage has lost the record', async (t) => {
  const page = await setUp(t, 'fay');
  await enter(page, tokenIn('acme', 'fay'), 'acme');
  await leaveApp(page);
  await page.evaluate(() => [localStorage.clear(), sessionStorage.clear()]);
  await enter(page, tokenIn('default', 'fay'), 'default');
});

/** Shows an element with a client that lacks the option `tenant`. */
async function embed(page, options) {
  await leaveApp(page);
  await page.evaluate(async ({ jwt, peer = 'new', ...options }) => {
    const { Client } = await import('/ui/index.js');
    const client = new Client({ url: location.origin, token: () => jwt, ...options });
    const element = Object.assign(document.createElement('parley-chat'), { client, peer });
    element.toggleAttribute('lazy');
    document.body.replaceChildren(element);
    await client.connect();
    await client.live().catch(() => {});
  }, options);
}

for (const [user, file] of Object.entries({ gus: null, hal: undefined }))
  test(`an element shows no draft of another tenant on a client ${file === null ? 'in memory' : 'with a database'}`, async (t) => {
    const page = await setUp(t, user);
    await embed(page, { user, file, jwt: providerToken(user) });
    await page.fill('#text', 'for acme');
    await embed(page, { user, file, jwt: tokenIn('default', user) });
    if (file === null) assert.equal(await page.inputValue('#text'), '');
    else {
      await page.locator('.lost').waitFor();
      assert.equal(await page.locator('#text').count(), 0);
    }
    await embed(page, { user, file, jwt: tokenIn('acme', user) });
    assert.equal(await page.inputValue('#text'), 'for acme');
  });

test('an element keeps an unfinished upload when its client refuses another tenant', async (t) => {
  const page = await setUp(t, 'ida');
  const show = (tenant) => embed(page, { user: 'ida', jwt: tokenIn(tenant, 'ida'), peer: 'boss' });
  await show('acme');
  await bubble(page, 'in acme').waitFor();
  await leaveUnsent(page, 'ida');
  await show('default');
  await page.locator('.lost').waitFor();
  await show('acme');
  await page.locator('[data-seq]', { hasText: 'unsent file' }).waitFor();
});
