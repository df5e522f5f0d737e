// Runs examples/marketplace in Chromium, with the SDK installed from its tarball. The example uses React's development
// build and strict mode, so this test also covers the SDK's React hooks. Any warning from React fails the test.
import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { installPacked } from '../lib/package.mjs';
import { assertLoginAfterRevocation, exampleData } from '../lib/revocation.mjs';

const SHELL = '/usr/bin/chromium-headless-shell';
const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const json = (name) => JSON.parse(readFileSync(path(name), 'utf8'));

// Copies the example to a temporary directory. Installs the SDK there from its tarball, and takes the other
// dependencies from tests/client and the web app's build.
function install() {
  const project = join(tempDir('marketplace'), 'examples/marketplace');
  cpSync(path('../../examples/lib'), join(project, '../lib'), { recursive: true });
  cpSync(path('../../examples/marketplace'), project, { recursive: true, filter: (f) => !f.endsWith('node_modules') });
  // The assistant's whole reply takes 0.6 s, which a page on a busy machine could miss.
  const backend = join(project, 'backend.mjs');
  writeFileSync(backend, readFileSync(backend, 'utf8').replace(/(?<=const WORD_MS = )\d+/, '700'));
  installPacked(project);
  for (const name of ['libphonenumber-js', 'react', 'react-dom', 'scheduler'])
    symlinkSync(path(`node_modules/${name}`), join(project, 'node_modules', name));
  return project;
}

const project = install();
const folder = tempDir('marketplace');
let example, browser, url, chatUrl, ann, bob;
let output = '';
const problems = [];

async function open(context, user) {
  const page = await context.newPage();
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (message) => ['error', 'warning'].includes(message.type()) && problems.push(message.text()));
  await page.goto(`${url}/?user=${user}`);
  await shows(page, '· online ·');
  return page;
}
async function shows(page, text) {
  let shown = '';
  const check = async () => (shown = await page.evaluate(() => document.body.textContent)).includes(text);
  await until(`the page shows "${text}"`, check, 30000, () => [shown, ...problems, output].join('\n'));
  return shown;
}
async function submit(page, field, text) {
  await page.fill(field, text);
  await page.press(field, 'Enter');
}
const bubble = (page, hasText) => page.locator('parley-chat .bubble', { hasText });

before(async () => {
  const ports = [await freePort(0), await freePort(0)];
  [url, chatUrl] = ports.map((port) => `http://127.0.0.1:${port}`);
  const env = { ...process.env, PARLEY: parley, TMPDIR: folder };
  example = run(process.execPath, ['start.mjs', ...ports], { cwd: project, env, stdio: ['ignore', 'pipe', 'pipe'] });
  for (const stream of [example.stdout, example.stderr]) stream.on('data', (bytes) => (output += bytes));
  const executablePath = process.env.CHROMIUM ?? (existsSync(SHELL) ? SHELL : '/usr/bin/chromium');
  browser = await chromium.launch({ executablePath, args: ['--disable-gpu'] });
  await until('the example is running', () => output.includes('?user=bob') || example.exitCode !== null);
  assert.equal(example.exitCode, null, output);
  const context = await browser.newContext();
  context.setDefaultTimeout(20000);
  [ann, bob] = await Promise.all([open(context, 'ann'), open(context, 'bob')]);
});
after(async () => {
  await browser?.close();
  example?.kill();
  await example?.ended;
});

test('the example is tested with the versions that it installs', () => {
  const { '@parley/client': _, ...others } = json('../../examples/marketplace/package.json').dependencies;
  const tested = { ...json('package.json').devDependencies, ...json('../../web/app/package.json').dependencies };
  for (const [name, version] of Object.entries(others)) assert.equal(tested[name], version);
});

test('an order gets a chat with metadata and a system message, and a double click pays once', async () => {
  let orders = 0;
  ann.on('request', (request) => request.url().includes('/api/buy') && orders++);
  await ann.dblclick('text=Buy Apple pie');
  await shows(ann, 'Apple pie, $12.00, paid');
  await ann.locator('button:enabled', { hasText: 'Buy Apple pie' }).hover();
  await ann.mouse.down({ clickCount: 2 }); // a second click that comes after the response
  await ann.mouse.up({ clickCount: 2 });
  await ann.waitForSelector('.receipt:has-text("The order is paid. Total: $12.00")');
  await shows(bob, '1 unread');
  assert.equal(orders, 1);
});

test('buyer and seller see unread counts, presence, typing indicators and receipts', async () => {
  await submit(ann, '#text', 'With crème fraîche?');
  await shows(bob, '2 unread');
  const dashboard = await fetch(`${url}/api/dashboard?user=bob`, { method: 'POST', body: '{}' });
  assert.deepEqual(await dashboard.json(), { unread: 2, chats: 1 });
  await bubble(ann, 'With crème fraîche?').locator('.mark:is(.sent, .delivered)').waitFor();
  await bob.click('parley-chat-list >> text=Apple pie');
  await shows(bob, '0 unread');
  await bubble(ann, 'With crème fraîche?').locator('.mark.read').waitFor();
  await shows(ann, 'bob is online');
  await bob.fill('#text', 'Of');
  await ann.waitForSelector('parley-chat >> text=/Bob.* typing/');
  await submit(bob, '#text', 'Of course.');
  await bubble(ann, 'Of course.').waitFor();
});

test('the moderation webhook rejects a phone number, and requires a signature', async () => {
  await submit(ann, '#text', 'Call 213 373 4253');
  await bubble(ann, 'Call 213 373 4253').getByText('Phone numbers are not allowed.').waitFor();
  assert.equal((await fetch(`${url}/webhook`, { method: 'POST', body: '{}' })).status, 401);
});

test('users cannot create chats, leave an order or change their names', async () => {
  const post = async (to, body, headers) => (await fetch(to, { method: 'POST', body, headers })).json();
  const [{ chatUrl }, token] = await Promise.all(
    ['session', 'token'].map((to) => post(`${url}/api/${to}?user=ann`, '{}')),
  );
  const headers = { authorization: `Bearer ${token}` };
  assert.equal(
    (await post(`${chatUrl}/v1/send`, '{"to":"bob","client_msg_id":"1","body":"hi"}', headers)).name,
    'denied',
  );
  assert.equal((await post(`${chatUrl}/v1/profile`, '{"name":"Support"}', headers)).name, 'denied');
  const leaving = await post(`${chatUrl}/v1/chat.leave`, '{"chat":"order-1","client_msg_id":"2"}', headers);
  assert.equal(leaving.name, 'denied');
});

test('the assistant streams the status of a shipped order', async () => {
  await bob.click('text=Mark as shipped');
  await shows(ann, 'Apple pie, $12.00, shipped');
  await ann.evaluate(() => {
    const root = document.querySelector('parley-chat').shadowRoot;
    const isDraft = ({ textContent }) => /^Your[^.]*$/.test(textContent);
    const observer = new MutationObserver(
      () => (window.sawDraft ||= [...root.querySelectorAll('.body')].some(isDraft)),
    );
    observer.observe(root, { subtree: true, childList: true, characterData: true });
  });
  await submit(ann, '#text', '/status');
  await bubble(ann, 'Your order of one Apple pie is shipped.').waitFor();
  assert.equal(await ann.evaluate(() => window.sawDraft), true);
});

test('a search finds a message without its accents', async () => {
  await submit(bob, '[name=query]', 'creme');
  await shows(bob, 'order-1: With crème fraîche?');
});

test('a conversation that is built from the hooks shares its client with the elements', async () => {
  const stdin = { contents: readFileSync(path('lib/hooks.jsx')), loader: 'jsx', resolveDir: project };
  const { outputFiles } = await build({ stdin, bundle: true, write: false, jsx: 'automatic' });
  await ann.addScriptTag({ content: outputFiles[0].text });
  await shows(ann, 'Chats: order-1');
  await shows(ann, 'bob: Of course.');
  await bob.fill('#text', 'Enjoy');
  await shows(ann, 'Typing: bob');
  await submit(ann, '[name=body]', 'Thanks');
  assert.doesNotMatch(await shows(ann, 'ann: Thanks'), /sending/);
  await bubble(ann, 'Thanks').waitFor();
  await submit(ann, '[name=body]', '213 373 4254');
  await shows(ann, '213 373 4254 Phone numbers are not allowed.');
  await ann.fill('[name=body]', 'Sorry');
  await bob.waitForSelector('parley-chat >> text=/Ann.* typing/');
});

test('the pages reported no errors', async () => {
  assert.deepEqual(problems, []);
  await browser.close();
});

test('a revoked user can log in with a new token', () => {
  const request = () => fetch(`${url}/api/token?user=bob`, { method: 'POST', body: '{}' });
  return assertLoginAfterRevocation({ url: chatUrl, data: exampleData(folder) }, async () => (await request()).json());
});

test('the example exits cleanly', async () => {
  example.kill();
  assert.equal((await example.ended).code, 0, output);
});
