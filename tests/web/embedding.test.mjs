// The elements in a page of another origin that has hostile CSS and the guide's Content Security Policy. They come from
// the edge's script and from the packed npm package. Chromium resolves *.localhost to the loopback address itself.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { extname } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { namesIn, splitStyles } from '../../scripts/web/lazy-styles.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { installPacked } from '../lib/package.mjs';
import { findings } from './axe.mjs';

const SCRIPT_MAX = 167_000; // gzipped bytes; load new features on demand instead of raising this
const GUIDE = readFileSync(new URL('../../docs/clients/elements.md', import.meta.url), 'utf8');
const PHOTO = readFileSync(new URL('../../web/app/settings/icon-192.png', import.meta.url));
const TYPES = { '': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const HOSTILE = `
  html { font-size: 5px; }
  * { box-sizing: content-box !important; color: #a00 !important; font-family: cursive !important;
      letter-spacing: 4px !important; line-height: 3 !important; text-transform: uppercase !important;
      text-align: right; white-space: pre; --ink: red; --paper: red; --accent: red; --rem: 50px; }
  div, p, button, textarea, dialog, img, svg, .bubble, #text { display: none !important; }`;

const files = new Map([
  ['/layout.css', 'main { display: flex; }'],
  ['/hostile.css', HOSTILE],
]);
let policy = '';
const site = createServer(({ url }, response) => {
  response.writeHead(200, { 'Content-Type': TYPES[extname(url)] ?? '', 'Content-Security-Policy': policy });
  response.end(files.get(url));
});
await once(site.listen(0, '127.0.0.1'), 'listening');
after(() => site.close());
const SHOP = `http://shop.localhost:${site.address().port}`;
process.env.PARLEY_EDGE_ORIGINS = SHOP;
const lib = await import('./lib.mjs'); // starts the server, which needs the setting above
const { pick, token, until } = lib;

/** Returns the guide's first code block in a language, for the test's server. */
const fromGuide = (language) =>
  GUIDE.split(`\`\`\`${language}\n`)[1]
    .split('```')[0]
    .replaceAll('https://chat.example', lib.base)
    .replaceAll('wss://chat.example', lib.base.replace('http', 'ws'));
const strictPolicy = () => fromGuide('text').replaceAll('\n', ' ');

/** Opens a page of the shop. `problems` collects its errors, which include violations of the policy. */
async function visit(t, content, csp = strictPolicy(), origin = SHOP) {
  policy = csp;
  files.set(
    '/',
    `<!doctype html><html lang="en"><title>Shop</title><link rel="stylesheet" href="/layout.css">
    <link rel="stylesheet" href="/hostile.css"><main><h1>Shop</h1>${content}</main>`,
  );
  const page = await lib.browser.newPage();
  t.after(() => page.close());
  const [problems, scripts] = [[], []];
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('response', (response) => response.request().resourceType() === 'script' && scripts.push(response));
  await page.goto(origin);
  return { page, problems, scripts };
}

/** Opens a page with both sides of a direct chat, and the second user's chat list. */
async function visitPair(t, script, [one, other], csp) {
  const login = (user) => `url="${lib.base}" token="${token(user, user)}"`;
  const content = `<script type="module" src="${script}"></script>
    <parley-chat id="left" ${login(one)} peer="${other}"></parley-chat>
    <parley-chat-list for="right" ${login(other)}></parley-chat-list>
    <parley-chat id="right" ${login(other)} theme="dark"></parley-chat>`;
  const { page, problems } = await visit(t, content, csp);
  const [left, right] = [page.locator('#left'), page.locator('#right')];
  await say(left, 'Hello');
  await page.locator('parley-chat-list').getByText('Hello').click();
  await message(right, 'Hello').waitFor();
  return { page, problems, left, right };
}

const message = (chat, hasText) => chat.locator('.bubble[data-seq]', { hasText }).first();
async function say(chat, text, field = '#text') {
  await chat.locator(field).fill(text);
  await chat.locator(field).press('Enter');
}
async function choose(chat, text, item) {
  await message(chat, text).click({ button: 'right' });
  await pick(chat, item);
}
async function sendPhoto(from, to) {
  await from.locator('#file').setInputFiles({ name: 'a.png', mimeType: 'image/png', buffer: PHOTO });
  await say(from, 'A photo');
  await until('the photo has loaded', () =>
    message(to, 'A photo')
      .locator('img')
      .evaluate((img) => img.naturalWidth),
  );
}

/** Returns the properties that the hostile CSS sets, and the size, for each node of a chat. */
const looks = (chat) =>
  chat.locator('.bubble, .bubble *, #composer *').evaluateAll((nodes) =>
    nodes.map((node) => {
      const { font, color, backgroundColor, letterSpacing, textTransform, textAlign, height } = getComputedStyle(node);
      return [font, color, backgroundColor, letterSpacing, textTransform, textAlign, height].join();
    }),
  );

async function converse({ page, problems, left, right }) {
  await message(left, 'Hello').locator('.mark.read').waitFor();
  const setHostile = (isOn) => page.evaluate((on) => (document.styleSheets[1].disabled = !on), isOn);
  const withHostile = await looks(left);
  await setHostile(false);
  assert.deepEqual(withHostile, await looks(left));
  await setHostile(true);

  await right.locator('#text').fill('Hi');
  await left
    .getByText(/typing/)
    .first()
    .waitFor();
  await say(right, 'Hi **there**');
  await message(left, 'Hi').locator('strong').waitFor();
  await choose(left, 'Hi there', 'More reactions');
  const mask = await left.locator('.icon-paw-print').evaluate((icon) => getComputedStyle(icon).maskImage);
  assert.match(mask, /svg/, 'a lazy part brings its icons');
  await left.locator('#emoji-search').fill('pizza');
  await left.locator('.emoji-grid').getByText('🍕').click();
  await right.locator('.reaction', { hasText: '🍕' }).waitFor();
  await sendPhoto(left, right);
  assert.deepEqual(problems, []);
  assert.deepEqual(await findings(page), []);
  await choose(right, 'Hello', 'Reply in thread');
  await say(right, 'In a thread', '#thread-text');
  await message(left, 'In a thread').waitFor();
  assert.deepEqual(await findings(page), []);
}

test('the six lines of the guide give a chat, within the size limit', async (t) => {
  files.set('/chat-token', token('ann', 'Ann'));
  const { page, problems, scripts } = await visit(t, fromGuide('html'), '');
  await say(page, 'Hello');
  await message(page, 'Hello').waitFor();
  let size = 0;
  for (const script of scripts) {
    if (script.url().includes('/cipher-')) break; // the first lazy part, which a client with encryption loads at login
    size += gzipSync(await script.body(), { level: 9 }).length;
  }
  t.diagnostic(`${size} gzipped bytes`);
  assert.ok(size <= SCRIPT_MAX, `${size} bytes`);
  assert.deepEqual(problems, []);

  // A sender must not be able to make the reader's browser request a URL of the shop.
  await page.$eval('parley-chat', ({ client }) => {
    const attachments = [{ ref: `${location.origin}/logout`, name: 'a.png', contentType: 'image/png' }];
    return client.send({ to: 'bob', body: 'Look', attachments });
  });
  await message(page, 'Look').waitFor();
  assert.equal(await message(page, 'Look').locator('img').count(), 0);

  await page.route('**/markdown*.js', (route) => route.abort());
  await say(page, '**Bold**');
  await until('a lazy part has failed to load', () => problems.length > 0);
  await page.unrouteAll();
  await until('the download is retried', async () => {
    await page.evaluate(() => document.querySelector('parley-chat').toggleAttribute('no-files')); // renders again
    return message(page, 'Bold').locator('strong').count();
  });
});

test('the info panel asks for a reload if its code is missing, as after an upgrade', async (t) => {
  const { page } = await visit(
    t,
    `<script type="module" src="${lib.base}/ui/index.js"></script>
    <parley-chat peer="bob" token="${token('inf', 'Inf')}"></parley-chat>`,
  );
  await page.route('**/ui/group-*', (route) => route.fulfill({ status: 404 }));
  await say(page, 'Hello');
  await message(page, 'Hello').waitFor();
  await page.click('#about-group');
  await page.locator('#panel').getByText('Couldn’t load this feature. Reload the page.').waitFor();
});

test("the edge's script loads long polling if WebSockets fail", async (t) => {
  files.set('/blocked.js', `WebSocket = class extends WebSocket { constructor(url) { super(url + '/blocked'); } };`);
  const { page, scripts } = await visit(
    t,
    `<script src="/blocked.js"></script><script type="module" src="${lib.base}/ui/index.js"></script>
    <parley-chat peer="bob" token="${token('pol', 'Pol')}"></parley-chat>`,
  );
  await say(page, 'Hello');
  await message(page, 'Hello').waitFor();
  assert.ok(scripts.some((script) => script.url().includes('/ui/poll-')));
});

test("the script's client loads streaming, search and a custom storage at their first use", async (t) => {
  files.set('/chat-token', token('lazy', 'Lazy', { app: true }));
  const { page, problems } = await visit(t, fromGuide('html'), '');
  await say(page, 'A first word');
  await message(page, 'A first word').waitFor();
  const result = await page.$eval('parley-chat', async ({ client }) => {
    const { state, chat } = await client.stream({ chat: client.chats[0].id }, ['A second ', 'word']);
    const bodiesOf = (messages) => messages.map(({ body }) => body);
    const stored = bodiesOf(await client.search('first'));
    const older = bodiesOf((await client.searchOlder('second', chat, 100)).messages);
    const keys = [];
    const storage = () => ({
      get: () => [],
      range: () => [],
      write: ({ put }) => void keys.push(...put.map(([key]) => key)),
      close() {},
    });
    const own = new client.constructor({ url: client.url, user: 'own', token: () => new Promise(() => {}), storage });
    own.connect();
    while (keys.length === 0) await new Promise((done) => setTimeout(done, 20));
    await own.close();
    return [state, stored, older, keys[0]];
  });
  assert.deepEqual([result, problems], [['finished', ['A first word'], ['A second word'], 'k/user'], []]);
});

test('the first load keeps each CSS rule that its code can match', () => {
  const isNamed = namesIn(`x(\`<p class="a hue-\${n}" id=b>\`,"c",y.lazy,".other")`);
  const kept = '.a #b{x:1}.hue-3{x:2}.lazy,.c{x:3}.a:not(.lazy){x:4}p[a=".lazy"]{x:5}';
  const { css, removed } = splitStyles(`${kept}.a .lazy{x:6}@media print{.other,#lazy{x:7}}`, isNamed);
  assert.equal(css, `${kept}\f@media print{\f}`);
  assert.deepEqual(
    removed.map(({ names }) => names),
    [['lazy'], ['other', 'lazy']],
  );
});

test('the previous release can still load the web directory after a rollback', () => {
  const args = ['build/web/', '-type', 'f', '!', '-name', '*+gzip', '-printf', '%s '];
  const sizes = execFileSync('find', args, { encoding: 'utf8' }).trim().split(' ').map(Number);
  assert.ok(sizes.length <= 512, `${sizes.length} files`);
  assert.ok(sizes.reduce((sum, size) => sum + size) <= 8 * 1024 * 1024);
});

test('a page whose origin is not listed cannot load the script', async (t) => {
  const { page, problems } = await visit(t, fromGuide('html'), '', SHOP.replace('shop', 'other'));
  await until('the browser reports the reason', () => /CORS/.test(problems.join()));
  assert.equal(await page.locator('parley-chat:defined').count(), 0);
});

/** Sends a formula and code, and waits until both are rendered. */
async function showExtras({ page, problems, left }) {
  const body = '$$\\boxed{\\vec{x}^2}$$\n```js\nreturn 1;\n```';
  await left.evaluate(
    ({ client, peer }, text) => client.send({ to: peer, body: text, contentType: 'text/markdown' }),
    body,
  );
  for (const selector of ['math msup', '.hljs-keyword']) await page.locator(selector).first().waitFor();
  assert.deepEqual(problems, []);
}

test("two chats from the edge's script exchange messages", async (t) => {
  const pair = await visitPair(t, `${lib.base}/ui/index.js`, ['cat', 'dan']);
  await converse(pair);
  await showExtras(pair);
});

test('a page that imports ui/markdown from the npm package has formulas and colored code', async (t) => {
  const project = tempDir('shop');
  installPacked(project);
  const { outputFiles } = await createRequire(`${project}/`)('esbuild').build({
    stdin: { contents: "import '@parley/client/ui'; import '@parley/client/ui/markdown';", resolveDir: project },
    outdir: '/',
    bundle: true,
    splitting: true,
    format: 'esm',
    write: false,
  });
  for (const { path, text } of outputFiles) files.set(path, text);
  const onlyOwnScripts = strictPolicy().replace(/script-src[^;]*/, "script-src 'self'");
  await showExtras(await visitPair(t, '/stdin.js', ['ida', 'jon'], onlyOwnScripts));
});

test('two chats from the npm package exchange messages', async (t) => {
  const project = tempDir('shop');
  installPacked(project);
  for (const name of ['temml', 'highlight.js']) rmSync(`${project}/node_modules/${name}`); // they are optional
  writeFileSync(`${project}/launcher.js`, "import '@parley/client/ui/launcher';");
  const { outputFiles } = await createRequire(`${project}/`)('esbuild').build({
    stdin: {
      contents: "import '@parley/client/ui'; export * from '@parley/client/ui/react-dom';",
      resolveDir: project,
    },
    entryPoints: { launcher: `${project}/launcher.js` },
    nodePaths: ['tests/web/node_modules'],
    outdir: '/',
    bundle: true,
    splitting: true,
    format: 'esm',
    write: false,
  });
  for (const { path, text } of outputFiles) files.set(path, text);
  const onlyOwnScripts = strictPolicy().replace(/script-src[^;]*/, "script-src 'self'");
  await converse(await visitPair(t, '/stdin.js', ['eva', 'fay'], onlyOwnScripts));

  const widget = `<script type="module" src="/launcher.js"></script><parley-launcher>
    <parley-chat url="${lib.base}" token="${token('eva', 'eva')}" peer="fay"></parley-chat></parley-launcher>`;
  const { page, problems } = await visit(t, widget, onlyOwnScripts);
  assert.equal(await page.locator('parley-chat:defined').count(), 0);
  await page.getByRole('button', { name: 'Chat' }).click();
  await message(page, 'Hello').waitFor();
  assert.deepEqual(problems, []);
});

test("a video has a poster, and a voice message an index, under the guide's policy", async (t) => {
  const { page, problems, left, right } = await visitPair(t, `${lib.base}/ui/index.js`, ['ida', 'jon']);
  await left.locator('#file').setInputFiles(['tests/web/videos/portrait.mp4', 'tests/web/videos/hevc.mp4']);
  await left.locator('#chosen li').nth(1).waitFor();
  await say(left, 'Two videos');
  const { width, height } = await right.locator('video[poster]').boundingBox();
  assert.ok(height > width, `the player is ${width} by ${height}`);
  await right.getByText('This browser can’t play this video').waitFor();

  await left.getByRole('button', { name: 'Record voice' }).click();
  await left.locator('.recording', { hasNotText: '0:00' }).locator('.send').click();
  await right.locator('.player .waveform').waitFor();
  const bytes = await page.$eval('#right', async ({ client, chat }) => {
    const { seq, attachments } = client.chat(chat).last;
    return [...new Uint8Array(await (await client.file(chat, seq, attachments[0].ref)).arrayBuffer())];
  });
  const cues = Buffer.from('1c53bb6b', 'hex');
  assert.ok([cues, 'sidx'].some((index) => Buffer.from(bytes).includes(index)));
  assert.deepEqual(problems, []);
});

test('a video is sent and loads under a policy that forbids decoding it first', async (t) => {
  const csp = strictPolicy().replace('media-src blob:', 'media-src');
  const { left, right } = await visitPair(t, `${lib.base}/ui/index.js`, ['kim', 'lou'], csp);
  await left.locator('#file').setInputFiles('tests/web/videos/portrait.mp4');
  await left.locator('#chosen li').waitFor();
  await say(left, 'A video');
  await until('it has loaded', () => right.locator('video:not([poster])').evaluate((video) => video.videoWidth));
});

test("an encrypted chat loads its worker and WebAssembly from the edge's origin", async (t) => {
  const csp = strictPolicy()
    .replace(/(script|img|media)-src/g, '$& blob:')
    .replace('script-src', "$& 'wasm-unsafe-eval'");
  const { page, problems, left, right } = await visitPair(t, `${lib.base}/ui/index.js`, ['gus', 'hal'], csp);
  await left.locator('#chat-menu').click();
  await pick(left, 'Turn on encryption…');
  assert.match(await left.locator('#confirm-text').textContent(), /no encryption keys yet.*neither of you can write/);
  await left.locator('#confirm-yes').click();
  for (const side of [left, right]) await side.locator('.event', { hasText: 'end-to-end encrypted' }).waitFor();
  await sendPhoto(left, right);
  assert.equal(await right.evaluate(({ client, chat }) => client.chat(chat).last.encrypted), true);
  await right.getByText('Save your recovery key').waitFor();
  assert.deepEqual(problems, []);
  assert.deepEqual(await findings(page), []);
});
