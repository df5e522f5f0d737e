#!/usr/bin/env node
// Takes the screenshots of the web app and the elements for the README and the manual. Starts a temporary
// `parley serve --demo`, and opens it in Chromium.
//
// Run it from the repository root after `make`, `npm ci --prefix tests/web` and
// `apt-get install fonts-inter fonts-noto-color-emoji`. PARLEY and CHROMIUM select the binaries.
//
// usage: screenshot.mjs [APP_FILE [ELEMENTS_FILE]]
import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { startDemo } from '../tests/lib/demo.mjs';
import { launchChromium } from '../tests/web/chromium.mjs';
import { Client } from '../web/client/node.js';

const FONTS = ['Inter', 'Noto Color Emoji'];

const [file = 'docs/images/web-app.png', elementsFile = join(dirname(file), 'elements.png')] = process.argv.slice(2);

function checkFonts() {
  const missing = FONTS.filter((family) => execFileSync('fc-list', [family]).length === 0);
  if (missing.length > 0) throw new Error(`Install the missing fonts: ${missing.join(', ')}.`);
}

/** @param {string} user */
async function connect(user) {
  const client = new Client({ url: server.url, user, token: () => server.token(user) });
  await client.connect();
  return client;
}

/** Shows the demo's group, as Ann sees it. @param {any} page */
async function showGroup(page) {
  await page.goto(`${server.url}/#token=${server.token('ann')}`);
  await page.evaluate(`document.documentElement.style.setProperty('--parley-font', '${FONTS.join()}')`);
  await page.locator('.chats button', { hasText: 'Team trip' }).click();
  for (const part of ['.poll', '#active-threads', '.picture[src^="blob:"]', '.bubble strong'])
    await page.locator(part).waitFor();
  await page.locator('.picture').evaluate((/** @type {any} */ image) => image.decode());
  await page.mouse.move(0, 0);
}

/**
 * Shows a shop's page, on which Bob negotiates with Emma.
 * @param {any} page
 * @param {Client[]} clients
 */
async function showShop(page, [bob, emma]) {
  const { chat } = await bob.send({ to: 'emma', body: 'Hi! Is the green road bike still available?' });
  const { seq } = await emma.send({ chat, body: 'It is, and it has **new tires**.' });
  await bob.react(chat, seq, '❤️');
  await emma.send({ chat, body: 'Road bike, 56 cm', metadata: { price: '$240' } });
  await emma.read(chat, (await bob.send({ chat, body: 'Can I pick it up on Saturday?' })).seq);
  const { url } = server;
  const token = server.token('bob');
  await page.route(`${url}/shop`, (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await page.goto(`${url}/shop`);
  await page.setContent(`<!doctype html><html lang="en"><title>Shop</title>
    <meta name="viewport" content="width=device-width"><style>
    body { margin: 0 3vw; font: 16px var(--parley-font); background: #faf6ef; --parley-font: ${FONTS.join()};
      --parley-accent: #6d4fd6; --parley-accent-text: #fff;
      --parley-own-bubble: light-dark(#e6defc, #392c69); --parley-background: light-dark(#f6f4fb, #15131c); }
    h1 { font: bold 26px Georgia, serif; }
    main { display: flex; gap: 16px; }
    main > * { height: 470px; border: 1px solid #8884; border-radius: 12px; }
    parley-chat-list { flex: 0 0 280px; }
    button { margin: 4px 0; padding: 10px 16px; border: 0; border-radius: 8px; font: inherit; color: #fff; background: #6d4fd6; }
    @media (width < 600px) { parley-chat-list { display: none; } }
    </style><header><h1>Second Spin Bikes</h1></header>
    <main><parley-chat-list for="chat" token="${token}"></parley-chat-list>
    <parley-chat id="chat" peer="emma" token="${token}"></parley-chat></main>
    <script type="module">
      import '/ui/index.js';
      chat.renderMessage = ({ body, metadata }) => metadata &&
        Object.assign(document.createElement('button'), { textContent: body + ': buy for ' + metadata.price });
    </script>`);
  await page.locator('.bubble strong').waitFor();
}

checkFonts();
const server = await startDemo();
/** @type {Client[]} */
let clients = [];
let browser;
try {
  browser = await launchChromium();
  const page = await browser.newPage({ viewport: { width: 1040, height: 910 }, locale: 'en-US' });
  await showGroup(page);
  await page.screenshot({ path: file });

  clients = await Promise.all(['bob', 'emma'].map(connect));
  const shop = await browser.newPage({ viewport: { width: 960, height: 570 }, locale: 'en-US' });
  await showShop(shop, clients);
  await shop.screenshot({ path: elementsFile });
  console.log(file, elementsFile);
} finally {
  await browser?.close();
  await Promise.all(clients.map((client) => client.close()));
  await server.stop();
}
