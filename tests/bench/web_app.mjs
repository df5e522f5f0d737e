// The web app's start on a slow network, in Chromium. tests/bench/network.mjs describes the method.
// usage: PARLEY=BINARY node tests/bench/web_app.mjs
import { createRequire } from 'node:module';
import { Client } from '../../web/client/node.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { SlowLink } from '../lib/slow_link.mjs';
import { put } from './results.mjs';

const ROUND_TRIP_MS = 200;
const BITS_PER_SECOND = 1e6;
const CHATS = 20;
const ROUNDS = 5;

const { chromium } = createRequire(new URL('../web/', import.meta.url))('playwright-core');
const server = await startServer();
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });

/** Runs in the page, and records the first frame in which the chat list shows a message. */
function watchList() {
  if (!document.querySelector('parley-chat-list')?.shadowRoot?.textContent.includes('See you'))
    return void requestAnimationFrame(watchList);
  window.shown = { ms: performance.now(), requests: performance.getEntriesByType('resource').length + 1 };
}

/** Opens the app in a new tab, and closes that once the app is cached. */
async function visit(context, url) {
  const page = await context.newPage();
  await page.goto(url, { waitUntil: 'commit' });
  await until('the chats are shown', () => page.evaluate(() => window.shown));
  const shown = await page.evaluate(() => window.shown);
  await until('the app is cached', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await page.close();
  return shown;
}

async function round() {
  const link = await SlowLink.open(server.port, ROUND_TRIP_MS, BITS_PER_SECOND);
  const url = `http://127.0.0.1:${link.port}/`;
  const context = await browser.newContext();
  await context.addInitScript(watchList);
  const first = await visit(context, `${url}#token=${server.token('reader')}`);
  const later = await visit(context, url);
  link.close();
  const offline = await visit(context, url);
  await context.close();
  put('web_app_requests', first.requests, 'requests');
  for (const [name, { ms }] of Object.entries({ first, later, offline })) put(`web_app_${name}`, ms / 1000, 's');
}

const writer = new Client({ url: server.url, user: 'writer', token: () => server.token('writer') });
await writer.connect();
for (let i = 0; i < CHATS; i++) {
  const { chat } = await writer.createGroup(`Project ${i}`, ['reader']);
  await writer.send({ chat, body: 'See you tomorrow' });
}
await writer.close();

for (let i = 0; i < ROUNDS; i++) await round();
await browser.close();
await server.stop();
