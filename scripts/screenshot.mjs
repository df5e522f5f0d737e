#!/usr/bin/env node
// Takes the README's screenshots of the web app and the elements. Starts a temporary `parley serve`, plays a
// conversation with @parley/client, and opens it in Chromium.
//
// Run it from the repository root after `make` and `npm ci --prefix tests/web`. PARLEY and CHROMIUM select the binaries.
//
// usage: screenshot.mjs [APP_FILE [ELEMENTS_FILE]]
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePort, until } from '../tests/lib/cluster.mjs';
import { Client } from '../web/client/node.js';

const { chromium } = createRequire(new URL('../tests/web/', import.meta.url))('playwright-core');
const NAMES = { ann: 'Ann Lee', bob: 'Bob Okafor', carla: 'Carla Ruiz', dev: 'Dev Patel', emma: 'Emma Berg' };

const [file = 'docs/images/web-app.png', elementsFile = join(dirname(file), 'elements.png')] = process.argv.slice(2);
const parley = process.env.PARLEY ?? 'build/release/parley';
const executablePath = process.env.CHROMIUM ?? execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();
const data = mkdtempSync(join(tmpdir(), 'parley-screenshot-'));
const port = await freePort(0);
const url = `http://127.0.0.1:${port}`;

/** @param {string} user */
const tokenOf = (user) => execFileSync(parley, ['token', user, '--data', data], { encoding: 'utf8' }).trim();

/**
 * Logs a user in and sets the display name.
 * @param {[user: string, name: string]} entry
 */
async function connect([user, name]) {
  const client = new Client({ url, user, token: () => tokenOf(user) });
  await client.connect();
  await client.setName(name);
  return client;
}

/**
 * Fills Ann's chat list.
 * @param {Client[]} clients in the order of NAMES
 * @returns {Promise<string>} the ID of the group to show
 */
async function playConversation([ann, bob, carla, dev, emma]) {
  await dev.send({ to: 'ann', body: 'Can you review my pull request?' });
  await ann.send({ to: 'dev', body: 'Done, looks good to me.' });
  const lunch = await emma.createGroup('Lunch', ['ann', 'bob', 'dev']);
  await emma.send({ chat: lunch.chat, body: 'Ramen at 12:30?' });
  await dev.send({ chat: lunch.chat, body: 'Count me in' });
  await ann.send({ to: 'carla', body: 'Do you have the new mockups?' });
  await carla.send({ to: 'ann', body: 'Sending them after lunch' });

  const { chat } = await ann.createGroup('App launch', ['bob', 'carla', 'dev']);
  await ann.send({ chat, body: 'Are we still on track for Thursday?' });
  const review = await bob.send({ chat, body: 'Yes. The iOS build passed review this morning.' });
  for (const client of [ann, carla, dev]) await client.react(chat, review.seq, '❤️');
  const pdf = new Blob([new Uint8Array(84000)], { type: 'application/pdf' });
  const attachments = [await carla.upload({ chat }, pdf, { name: 'Release notes.pdf' })];
  const notes = await carla.send({ chat, body: 'Who wants to proofread these?', attachments });
  await ann.send({ chat, body: 'I will, right after the stand-up.', replyTo: notes.seq });
  const last = await dev.send({ chat, body: 'Android is rolling out to the beta group now.' });
  for (const client of [bob, carla]) await client.read(chat, last.seq);
  await ann.read(chat, last.seq);
  return chat;
}

/**
 * Shows a shop's page, on which Bob negotiates with Emma.
 * @param {any} page
 * @param {Client[]} clients in the order of NAMES
 */
async function showShop(page, [, bob, , , emma]) {
  const { chat } = await bob.send({ to: 'emma', body: 'Hi! Is the green road bike still available?' });
  const { seq } = await emma.send({ chat, body: 'It is, and it has **new tires**.' });
  await bob.react(chat, seq, '❤️');
  await emma.send({ chat, body: 'Road bike, 56 cm', metadata: { price: '$240' } });
  await emma.read(chat, (await bob.send({ chat, body: 'Can I pick it up on Saturday?' })).seq);
  const token = tokenOf('bob');
  await page.route(`${url}/shop`, (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await page.goto(`${url}/shop`);
  await page.setContent(`<!doctype html><html lang="en"><title>Shop</title>
    <meta name="viewport" content="width=device-width"><style>
    body { margin: 0 3vw; font: 16px system-ui; background: #faf6ef; --parley-accent: #6d4fd6; --parley-accent-text: #fff;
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

const server = spawn(parley, ['serve', '--data', data, '--port', String(port)], {
  stdio: 'ignore',
  env: { ...process.env, PARLEY_MEDIA_FREE_MIN_MIB: '1' },
});
const exited = once(server, 'exit');
/** @type {Client[]} */
let clients = [];
let browser;
try {
  await until('the server is ready', () =>
    fetch(`${url}/healthz`).then(
      (response) => response.ok,
      () => false,
    ),
  );
  clients = await Promise.all(Object.entries(NAMES).map(connect));
  const chat = await playConversation(clients);

  browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-background-networking'] });
  const page = await browser.newPage({ viewport: { width: 960, height: 760 }, locale: 'en-US', colorScheme: 'light' });
  await page.goto(`${url}/#token=${tokenOf('ann')}`);
  await page.locator('.chats button', { hasText: 'App launch' }).click();
  await page.locator('.reaction').waitFor();
  await page.mouse.move(0, 0);

  const bob = clients[1];
  bob.open(chat);
  bob.typing(chat);
  await page
    .getByText(/typing/)
    .first()
    .waitFor();
  await page.screenshot({ path: file });

  const shop = await browser.newPage({ viewport: { width: 960, height: 570 }, locale: 'en-US' });
  await showShop(shop, clients);
  await shop.screenshot({ path: elementsFile });
  console.log(file, elementsFile);
} finally {
  await browser?.close();
  await Promise.all(clients.map((client) => client.close()));
  server.kill('SIGTERM');
  await exited;
  rmSync(data, { recursive: true, force: true });
}
