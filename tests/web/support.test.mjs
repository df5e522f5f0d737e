// Runs examples/support and its <parley-launcher> in Chromium. SCREENSHOTS names a directory for pictures of each view.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { freePort, parley, run, until } from '../lib/cluster.mjs';
import { findings } from './axe.mjs';

const SHELL = '/usr/bin/chromium-headless-shell';
const SIZES = { phone: { width: 360, height: 700 }, desktop: { width: 1280, height: 760 } };
const QUESTION = 'Is the <b>mug</b> safe in a microwave?';
const problems = [];
let example, browser, url, chatUrl, shop, amy, ben, ticket;

async function open(path, prepare = () => {}) {
  const page = await browser.newPage({ viewport: SIZES.desktop });
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (message) => ['error', 'warning'].includes(message.type()) && problems.push(message.text()));
  await prepare(page);
  await page.goto(url + path);
  return page;
}
const see = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const post = (path) => shop.request.post(url + path); // with the visitor's cookie
async function say(page, text, chat = 'parley-chat') {
  await page.fill(`${chat} #text`, text);
  await page.press(`${chat} #text`, 'Enter');
  await see(page, `${chat} .bubble[data-seq]`, text);
}
async function callAsVisitor(type, data) {
  const headers = { authorization: `Bearer ${await (await post('/visitor/token')).json()}` };
  return (await shop.request.post(`${chatUrl}/v1/${type}`, { headers, data })).json();
}

/** Checks a view's accessibility and width. A run without screenshots covers each size and scheme once. */
async function inspect(page, name) {
  const { SCREENSHOTS } = process.env;
  for (const view of [...(SCREENSHOTS ? ['phone-light', 'desktop-dark'] : []), 'phone-dark', 'desktop-light']) {
    const [size, colorScheme] = view.split('-');
    await page.setViewportSize(SIZES[size]);
    await page.emulateMedia({ colorScheme });
    for (let frame = 0; frame < 3; frame++) await page.evaluate(() => new Promise(requestAnimationFrame));
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/support-${name}-${view}.png` });
    assert.deepEqual(await findings(page), [], view);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), SIZES[size].width);
  }
}

before(async () => {
  const ports = [await freePort(0), await freePort(0)];
  [url, chatUrl] = ports.map((port) => `http://127.0.0.1:${port}`);
  const options = { env: { ...process.env, PARLEY: parley }, stdio: ['ignore', 'pipe', 'inherit'] };
  example = run(process.execPath, ['examples/support/start.mjs', ...ports], options);
  let output = '';
  example.stdout.on('data', (bytes) => (output += bytes));
  const executablePath = process.env.CHROMIUM ?? (existsSync(SHELL) ? SHELL : '/usr/bin/chromium');
  browser = await chromium.launch({ executablePath, args: ['--disable-gpu'] });
  await until('the example is running', () => output.includes('agent=ben'));
});
after(async () => {
  await browser?.close();
  example?.kill();
  await example?.ended;
});

test("the guide shows the shop's widget, which has at most 15 lines", () => {
  const [, widget] = readFileSync('examples/support/public/shop.html', 'utf8').split('<!-- The widget -->\n');
  assert.ok(widget.trim().split('\n').length <= 15);
  assert.ok(readFileSync('examples/support/README.md', 'utf8').includes(widget));
});

test('for a visitor without a chat, the closed launcher loads one small script and sets no cookie', async (t) => {
  const requests = [];
  shop = await open('/', (page) => page.on('request', (one) => one.url().startsWith(chatUrl) && requests.push(one)));
  await shop.waitForSelector('parley-chat[chat=""]', { state: 'attached' });
  assert.deepEqual(await findings(shop), []);
  assert.equal(requests.length, 1);
  const size = Number((await requests[0].response()).headers()['content-length']);
  t.diagnostic(`${size} gzipped bytes`);
  assert.ok(size < 3000, `${size} bytes`);
  assert.deepEqual(await shop.context().cookies(), []);
});

test("the launcher's icon is black or white, whichever suits the accent", async () => {
  for (const [accent, luminance] of Object.entries({ '#ffe600': '0', '#777': '0', '#747474': '1', '': '1' })) {
    await shop.$eval('parley-launcher', ({ style }, color) => style.setProperty('--parley-accent', color), accent);
    assert.equal(await shop.$eval('[part=button]', (node) => getComputedStyle(node).color.split(' ')[2]), luminance);
  }
});

test('the first message creates a ticket, which appears in the queue of each agent', async () => {
  [amy, ben] = await Promise.all(['amy', 'ben'].map((agent) => open(`/desk.html?agent=${agent}`)));
  await press(shop, 'Chat with us');
  await see(shop, '#text:focus');
  await see(shop, '[slot=empty]');
  await inspect(shop, 'empty');
  assert.equal(await (await post('/visitor/chat')).json(), '');
  await say(shop, QUESTION);
  ticket = await shop.getAttribute('parley-chat', 'chat');
  for (const page of [amy, ben]) await page.locator('#waiting a', { hasText: QUESTION }).click();
  await see(amy, '#question', QUESTION);
  assert.equal(await shop.locator('.event').count(), 0);
});

test('Escape closes the short menu of a message first, and then the launcher', async () => {
  await shop.click('.bubble', { button: 'right' });
  assert.doesNotMatch(await shop.locator('#popup', { hasText: 'Reply' }).textContent(), /Forward|Pin|Delete/);
  await shop.keyboard.press('Escape');
  await shop.locator('#popup').waitFor({ state: 'hidden' });
  await see(shop, '[part=button][aria-expanded=true]');
  await shop.keyboard.press('Escape');
  await see(shop, '[part=button][aria-expanded=false]:focus');
});

test("an agent claims the ticket, and the reply shows in the visitor's badge, also after a reload", async () => {
  await press(amy, 'Claim');
  await see(ben, '#state', 'Assigned to Amy');
  await see(amy, '#chat .event', 'Amy joined');
  await say(amy, 'Yes, all of our glazes are.', '#chat');
  await see(shop, '[part=badge]', /^1$/);
  await shop.reload();
  await see(shop, '[part=badge]', /^1$/);
  await inspect(shop, 'closed');
  await press(shop, 'Chat with us');
  await see(amy, '#chat .mark.read');
  await say(shop, 'Great. Can you ship twelve by Friday?');
});

test('a hand-over gives the next agent the history and the notes', async () => {
  await say(amy, 'A bulk order. Ben, do we have the stock?', '#notes');
  await press(amy, 'Hand over to Ben');
  await see(ben, '#chat .bubble', QUESTION);
  await see(ben, '#notes .bubble', 'A bulk order');
  await see(amy, '#summary');
  await see(shop, '.event', 'Ben took over from Amy.');
  await say(ben, 'We can. They will leave the workshop today.', '#chat');
  await see(ben, '#chat .mark.read');
  assert.equal((await post(`/agent/close?agent=amy&chat=${ticket}`)).status(), 409);
});

test('the widget and the desk are accessible and fit the screen, light and dark', async () => {
  await inspect(shop, 'widget');
  await inspect(ben, 'desk');
  await inspect(amy, 'summary');
  await amy.goBack();
  await inspect(amy, 'queue');
  await amy.goForward();
});

test('the visitor can read the metadata, but not the notes, and cannot evade the queue', async () => {
  const { chats } = await callAsVisitor('chats', {});
  assert.deepEqual(
    chats.map(({ metadata }) => metadata),
    [{ agent: 'ben', status: 'open' }],
  );
  assert.equal((await callAsVisitor('history', { chat: `notes-${ticket}` })).name, 'not_found');
  const denied = {
    profile: { name: 'Amy' },
    send: { to: 'amy', body: 'Hi', client_msg_id: '1' },
    'chat.update': { chat: ticket, metadata: { status: 'waiting' }, client_msg_id: '2' },
    'chat.leave': { chat: ticket, client_msg_id: '3' },
  };
  for (const [type, data] of Object.entries(denied))
    assert.equal((await callAsVisitor(type, data)).name, 'denied', type);
  assert.equal((await post('/webhook')).status(), 401);
});

test('closing causes no badge, and a new message from a phone reopens the ticket', async () => {
  await press(shop, 'Close');
  await press(ben, 'Close');
  await see(amy, '#closed a');
  await shop.locator('.event', { hasText: 'Ben closed' }).waitFor({ state: 'attached' });
  assert.equal(await shop.textContent('[part=badge]'), '');
  await shop.setViewportSize(SIZES.phone);
  await press(shop, 'Chat with us');
  assert.deepEqual(await shop.locator('dialog:modal').boundingBox(), { x: 0, y: 0, ...SIZES.phone });
  await say(shop, 'One more thing');
  await see(ben, '#waiting a', 'One more thing');
  await see(ben, '#summary');
});

test('only one of two simultaneous claims succeeds', async () => {
  const claims = await Promise.all(['amy', 'ben'].map((agent) => post(`/agent/claim?agent=${agent}&chat=${ticket}`)));
  assert.deepEqual(claims.map((claim) => claim.status()).sort(), [200, 409]);
  await see(claims[0].ok() ? amy : ben, '#chat .bubble', 'One more thing');
  assert.deepEqual(problems, []);
});

test('a page can preload, open and translate the launcher, which reports a failed download', async () => {
  const page = await open('/', (fresh) => fresh.route('**/ui/index.js', (route) => route.abort()));
  await see(page, '[part=button]');
  const detail = await page.$eval('parley-launcher', async (launcher) => {
    const next = (type) => new Promise((resolve) => addEventListener(type, resolve));
    launcher.setAttribute('error-text', 'Nicht geladen');
    launcher.toggleAttribute('preload');
    await next('parley-error');
    const toggled = next('parley-toggle');
    launcher.open = true;
    return (await toggled).detail;
  });
  assert.deepEqual(detail, { open: true });
  await see(page, '[role=alert]', 'Nicht geladen');
});
