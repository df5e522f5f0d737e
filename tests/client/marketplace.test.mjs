// Runs examples/marketplace in Chromium, with the SDK installed from its tarball. The example uses React's development
// build and strict mode, so this test also covers the SDK's React hooks. Any warning from React fails the test.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import { freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';

const SHELL = '/usr/bin/chromium-headless-shell';
const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const json = (name) => JSON.parse(readFileSync(path(name), 'utf8'));

// Copies the example to a temporary directory. Installs the SDK there from its tarball, and takes the other
// dependencies from tests/client.
function install() {
  const project = tempDir('marketplace');
  cpSync(path('../../examples/marketplace'), project, { recursive: true, filter: (f) => !f.endsWith('node_modules') });
  const target = join(project, 'node_modules/@parley/client');
  mkdirSync(target, { recursive: true });
  const pack = ['pack', path('../../web/client'), '--silent', '--offline', '--cache', join(project, 'cache')];
  const tarball = execFileSync('npm', pack, { cwd: project, encoding: 'utf8' }).trim();
  execFileSync('tar', ['xf', join(project, tarball), '--strip-components=1', '-C', target]);
  for (const name of ['esbuild', 'react', 'react-dom', 'scheduler'])
    symlinkSync(path(`node_modules/${name}`), join(project, 'node_modules', name));
  return project;
}

let example, browser, url, ann, bob;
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
  await page.fill(`[name=${field}]`, text);
  await page.press(`[name=${field}]`, 'Enter');
}

before(async () => {
  const ports = [await freePort(0), await freePort(0)];
  url = `http://127.0.0.1:${ports[0]}`;
  const env = { ...process.env, PARLEY: parley };
  example = run(process.execPath, ['start.mjs', ...ports], { cwd: install(), env, stdio: ['ignore', 'pipe', 'pipe'] });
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
  for (const [name, version] of Object.entries(others))
    assert.equal(json('package.json').devDependencies[name], version);
});

test('an order gets a chat with metadata and a system message', async () => {
  await ann.click('text=Buy Apple pie');
  await shows(ann, 'Apple pie, $12.00, paid');
  await ann.waitForSelector('.notice:has-text("The order is paid.")');
  await shows(bob, 'order-1: Apple pie (1)');
});

test('buyer and seller see unread counts, presence, typing indicators and receipts', async () => {
  await submit(ann, 'body', 'With crème fraîche?');
  await shows(bob, '2 unread');
  const dashboard = await fetch(`${url}/api/dashboard?user=bob`, { method: 'POST', body: '{}' });
  assert.deepEqual(await dashboard.json(), { unread: 2, chats: 1 });
  await shows(ann, 'Ann: With crème fraîche? sent');
  await bob.click('text=order-1');
  await shows(bob, '0 unread');
  await shows(ann, 'Ann: With crème fraîche? read');
  await shows(ann, 'bob is online');
  await bob.fill('[name=body]', 'Of');
  await shows(ann, 'bob is typing');
  await submit(bob, 'body', 'Of course.');
  assert.doesNotMatch(await shows(bob, 'Bob the baker: Of course.'), /sending/);
  await shows(ann, 'Bob the baker: Of course.');
});

test('the moderation webhook rejects a phone number, and requires a signature', async () => {
  await submit(ann, 'body', 'Call 0171 555123');
  await shows(ann, 'Call 0171 555123 Phone numbers are not allowed.');
  assert.equal((await fetch(`${url}/webhook`, { method: 'POST', body: '{}' })).status, 401);
});

test('users cannot create chats or change their names', async () => {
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
});

test('the assistant streams the status of a shipped order', async () => {
  await bob.click('text=Mark as shipped');
  await shows(ann, 'Apple pie, $12.00, shipped');
  await ann.evaluate(() => {
    const observer = new MutationObserver(
      () => (window.sawDraft ||= /Assistant: Your.* …/.test(document.body.textContent)),
    );
    observer.observe(document.body, { subtree: true, childList: true, characterData: true });
  });
  await submit(ann, 'body', '/status');
  await ann.waitForSelector('li:not(.notice):has-text("Assistant: Your order of one Apple pie is shipped.")');
  assert.equal(await ann.evaluate(() => window.sawDraft), true);
});

test('a search finds a message without its accents', async () => {
  await submit(bob, 'query', 'creme');
  await shows(bob, 'order-1: With crème fraîche?');
});

test('the pages reported no errors, and the example exits cleanly', async () => {
  assert.deepEqual(problems, []);
  await browser.close();
  example.kill();
  assert.equal((await example.ended).code, 0, output);
});
