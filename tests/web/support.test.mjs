// Runs examples/support and its <parley-launcher> in Chromium. SCREENSHOTS names a directory for pictures of each view.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { assertLoginAfterRevocation, exampleData } from '../lib/revocation.mjs';
import { findings } from './axe.mjs';

const SHELL = '/usr/bin/chromium-headless-shell';
const SIZES = { phone: { width: 360, height: 700 }, desktop: { width: 1280, height: 760 } };
const QUESTION = 'Is the <b>mug</b> safe in a microwave?';
const PHOTO = { name: 'mug.png', mimeType: 'image/png', buffer: readFileSync('web/app/settings/icon-192.png') };
const folder = tempDir('support');
const problems = [];
let example, browser, url, chatUrl, shop, amy, ben, ticket;

async function open(path, prepare = () => {}, context = undefined) {
  const page = await (context?.newPage() ?? browser.newPage({ viewport: SIZES.desktop }));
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
  const options = { env: { ...process.env, PARLEY: parley, TMPDIR: folder }, stdio: ['ignore', 'pipe', 'inherit'] };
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
  assert.ok(size < 3300, `${size} bytes`);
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
  await see(amy, '#transcript', QUESTION);
  assert.equal(await shop.locator('.event').count(), 0);
});

test('an agent reads the whole conversation with its photos before claiming it, without a read receipt', async () => {
  await shop.setInputFiles('#file', PHOTO);
  await say(shop, 'This one');
  await see(amy, '#transcript li:last-child', 'This one');
  await see(amy, '#transcript li:first-child', QUESTION);
  await until('the photo has loaded', () => amy.$eval('#transcript img', (img) => img.naturalWidth));
  assert.equal(await shop.locator('.mark.read').count(), 0);
  assert.equal((await post(`/agent/transcript?chat=${ticket}`)).status(), 401);
  await inspect(amy, 'transcript');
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
  await see(shop, '[part=preview]', /Amy\s+Yes, all of our glazes are\./);
  await inspect(shop, 'closed');
  await shop.click('#preview-open');
  await see(shop, '#text:focus');
  assert.equal(await shop.locator('[part=preview]').count(), 0);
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

// ---- a visitor's first message ----

/** Returns a function that opens a tab of a new visitor. `edit` runs in each page, before its scripts. */
async function newVisitor(t, edit) {
  const context = await browser.newContext({ viewport: SIZES.desktop });
  t.after(() => context.close());
  await context.addInitScript(countSounds);
  if (edit) await context.addInitScript(`document.addEventListener('readystatechange', ${edit}, { once: true })`);
  return () => open('/', undefined, context);
}
/** Runs in the page. */
function countSounds() {
  window.sounds = 0;
  window.AudioContext = new Proxy(AudioContext, { construct: (Audio) => ++window.sounds && new Audio() });
}
/** Runs in a page, which then behaves as if it ended before it learned that its first message was sent. */
function keepFirstMessages() {
  const { removeItem } = Storage.prototype;
  Storage.prototype.removeItem = function (key) {
    if (!key.startsWith('parley first')) removeItem.call(this, key);
  };
}
const stallCreation = (page) =>
  page.$eval('parley-chat', (chat) => void (chat.createChat = () => new Promise(() => {})));
async function submit(page, text) {
  await page.fill('#text', text);
  await page.press('#text', 'Enter');
  await see(page, '.bubble', text);
}
const chatOf = (page) => until('the chat exists', () => page.getAttribute('parley-chat', 'chat'));
const storedKeys = (page) =>
  page.evaluate(() => Object.keys(localStorage).filter((key) => /^(parley first|refused)/.test(key)));
/** Waits until the page has nothing left to send, and returns what the server has. */
async function received(page) {
  const chat = await chatOf(page);
  await until('no message is stored', async () => (await storedKeys(page)).length === 0);
  const { lines } = await (await page.request.post(`${url}/agent/transcript?agent=amy&chat=${chat}`)).json();
  return lines.map(({ body, photos }) => [body, ...photos.map(({ name }) => name)].join(' '));
}
const answer = async (page, body) => {
  const [agent, chat] = ['amy', await chatOf(page)];
  await page.request.post(`${url}/agent/claim?agent=${agent}&chat=${chat}`);
  const headers = {
    authorization: `Bearer ${await (await page.request.post(`${url}/agent/token?agent=${agent}`)).json()}`,
  };
  await page.request.post(`${chatUrl}/v1/send`, { headers, data: { chat, body, client_msg_id: body } });
};

test('the next page has the open panel and the draft, and sends the waiting text and photo once, in order', async (t) => {
  const page = await (await newVisitor(t))();
  await press(page, 'Chat with us');
  await page.fill('#text', 'one');
  await page.goto(`${url}/?page=2`);
  assert.equal(await page.inputValue('#text:visible'), 'one');
  assert.equal(await page.evaluate(() => document.activeElement.localName), 'body');
  await stallCreation(page);
  await page.setInputFiles('#file', PHOTO);
  await submit(page, 'one');
  await see(page, '.bubble img');
  await submit(page, 'two');
  await page.fill('#text', 'three');
  await press(page, 'Close');
  await until('the photo is stored', () =>
    page.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true }))),
  );
  await page.goto(`${url}/?page=3`);
  assert.deepEqual(await received(page), ['one mug.png', 'two']);
  await see(page, '[part=button][aria-expanded=false]');
  await press(page, 'Chat with us');
  assert.equal(await page.inputValue('#text'), 'three');
});

test('a first message is sent once if the response of createChat or the acknowledgment is lost', async (t) => {
  const newTab = await newVisitor(t);
  const [other, page] = [await newTab(), await newTab()];
  await other.waitForSelector('parley-chat[chat=""]', { state: 'attached' });
  await press(page, 'Chat with us');
  await page.$eval('parley-chat', (chat) => {
    const create = chat.createChat;
    chat.createChat = () => create().then(() => new Promise(() => (window.isCreated = true)));
  });
  await page.setInputFiles('#file', PHOTO);
  await submit(page, 'Hello');
  await page.waitForFunction(() => window.isCreated && dispatchEvent(new Event('beforeunload', { cancelable: true })));
  await page.addInitScript(keepFirstMessages);
  await other.evaluate(keepFirstMessages);
  await page.goto(`${url}/?page=2`);
  await see(page, '.bubble[data-seq] img');
  assert.equal((await storedKeys(page)).length, 1);
  assert.equal(await chatOf(other), await chatOf(page));
  const last = await newTab();
  assert.deepEqual(await received(last), ['Hello mug.png']);
  await last.waitForSelector('.bubble[data-seq] img', { state: 'attached' });
  assert.equal(await last.locator('.bubble').count(), 1);
});

test('a first message waits while the visitor is offline', async (t) => {
  const page = await (await newVisitor(t))();
  await press(page, 'Chat with us');
  await see(page, '#attach');
  await page.context().setOffline(true);
  await submit(page, 'From a tunnel');
  await see(page, '.mark.sending');
  await page.context().setOffline(false);
  assert.deepEqual(await received(page), ['From a tunnel']);
});

test("another tab takes over a closed tab's message, and all tabs show the answer, with one sound", async (t) => {
  const newTab = await newVisitor(t);
  const [first, closed] = [await newTab(), await newTab()];
  await closed.waitForSelector('parley-chat[chat=""]', { state: 'attached' });
  await closed.click('h1'); // a browser allows sound only after an input
  await press(first, 'Chat with us');
  await stallCreation(first);
  await submit(first, 'Anyone there?');
  const [second, third] = [await newTab(), await newTab()];
  for (const page of [second, third]) await press(page, 'Chat with us');
  for (const page of [second, third]) await see(page, '#attach');
  await first.close();
  assert.deepEqual(await received(second), ['Anyone there?']);
  for (const page of [second, third, closed]) await page.waitForSelector('.bubble[data-seq]', { state: 'attached' });
  for (const page of [second, third]) await press(page, 'Close');
  await answer(second, 'Yes');
  for (const page of [second, third, closed]) await see(page, '[part=preview]', 'Yes');
  const sounds = async () =>
    (await Promise.all([second, third, closed].map((page) => page.evaluate(() => sounds)))).reduce((a, b) => a + b);
  assert.equal(await until('a tab has played the sound', sounds), 1);
  await closed.click('#preview-close');
  await closed.reload();
  await see(closed, '[part=badge]', /^1$/);
  await until('the module of the preview has loaded', () =>
    closed.$eval('parley-launcher', ({ shadowRoot }) => shadowRoot.adoptedStyleSheets.length > 1),
  );
  assert.equal(await closed.locator('[part=preview]').count(), 0);
});

test('with only `resend`, a reload sends a first message, but another page only keeps its text', async (t) => {
  const newTab = await newVisitor(t, () => {
    for (const name of ['remember', 'preview', 'sound', 'chat-key'])
      document.querySelector(`[${name}]`)?.removeAttribute(name);
    document.querySelector('parley-chat')?.toggleAttribute('resend');
  });
  const page = await newTab();
  await press(page, 'Chat with us');
  await stallCreation(page);
  await submit(page, 'About this product');
  await page.goto(`${url}/?product=2`);
  await see(page, '[part=button][aria-expanded=false]');
  await press(page, 'Chat with us');
  await until('the text is in the composer', async () => (await page.inputValue('#text')) === 'About this product');
  await stallCreation(page);
  await submit(page, 'About that product');
  await page.reload();
  assert.deepEqual(await received(page), ['About that product']);
  await answer(page, 'Yes');
  await see(page, '[part=badge]', /^1$/);
  assert.equal(await page.$eval('parley-launcher', ({ shadowRoot }) => shadowRoot.adoptedStyleSheets.length), 1);
});

test("a launcher that a script opens leaves the typing in the page's form, unless the user has clicked", async (t) => {
  const newTab = await newVisitor(t, () => {
    const form = '<label>Email <input id="email"></label><button id="help">Help</button>';
    document.querySelector('main')?.insertAdjacentHTML('afterbegin', form);
  });
  const page = await newTab();
  await page.$eval('parley-launcher:defined', (launcher) => {
    email.oninput = () => email.value === 'a' && (launcher.open = true);
    help.onclick = () => (launcher.open = true);
  });
  for (const [name, size] of Object.entries(SIZES)) {
    await page.setViewportSize(size);
    await page.fill('#email', '');
    await page.keyboard.type('a');
    await see(page, '#attach');
    await page.keyboard.type('nn');
    assert.equal(await page.inputValue('#email:focus'), 'ann');
    if (process.env.SCREENSHOTS)
      await page.screenshot({ path: `${process.env.SCREENSHOTS}/support-beside-${name}.png` });
    await page.$eval('parley-launcher', (launcher) => (launcher.open = false));
    await see(page, '#email:focus');
    await press(page, 'Help');
    await see(page, name === 'phone' ? 'dialog:modal' : '#text:focus');
    await press(page, 'Close');
  }
});

test('a revoked visitor or agent can log in with a new token', async () => {
  const request = { method: 'POST', headers: { cookie: `visitor=${'0'.repeat(64)}` } };
  const server = { url: chatUrl, data: exampleData(folder) };
  for (const path of ['/visitor/token', '/agent/token?agent=ben'])
    await assertLoginAfterRevocation(server, async () => (await fetch(url + path, request)).json());
});
