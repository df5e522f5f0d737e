// The web app's start on a slow network, in Chromium. docs/internals/benchmarks.md describes the method.
// usage: PARLEY=BINARY node tests/bench/web_app.mjs
import { createRequire } from 'node:module';
import { median } from '../../scripts/bench/figures.mjs';
import { Client } from '../../web/client/node.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { SlowLink } from '../lib/slow_link.mjs';

const ROUND_TRIP_MS = 200;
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

/** @param {number} bitsPerSecond */
async function round(bitsPerSecond) {
  const link = await SlowLink.open(server.port, ROUND_TRIP_MS, bitsPerSecond);
  const url = `http://127.0.0.1:${link.port}/`;
  const context = await browser.newContext();
  await context.addInitScript(watchList);
  const first = await visit(context, `${url}#token=${server.token('reader')}`);
  const later = await visit(context, url);
  link.close();
  const offline = await visit(context, url);
  await context.close();
  return { 'first visit': first, 'later visit': later, 'later visit without a network': offline };
}

const writer = new Client({ url: server.url, user: 'writer', token: () => server.token('writer') });
await writer.connect();
for (let i = 0; i < CHATS; i++) {
  const { chat } = await writer.createGroup(`Project ${i}`, ['reader']);
  await writer.send({ chat, body: 'See you tomorrow' });
}
await writer.close();

for (const [name, bitsPerSecond] of Object.entries({ 'no bandwidth limit': Infinity, '1 Mbit/s': 1e6 })) {
  console.log(`The web app at ${ROUND_TRIP_MS} ms per round trip, ${name}`);
  const rounds = [];
  while (rounds.length < ROUNDS) rounds.push(await round(bitsPerSecond));
  for (const situation of Object.keys(rounds[0])) {
    const times = rounds.map((one) => one[situation].ms / 1000);
    const [middle, least, most] = [median(times), Math.min(...times), Math.max(...times)].map((s) => s.toFixed(2));
    const requests = situation === 'first visit' ? `, ${rounds[0][situation].requests} requests` : '';
    console.log(`  ${situation}: ${middle} s (${least} to ${most})${requests}`);
  }
}
await browser.close();
await server.stop();
