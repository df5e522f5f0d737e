// The web app's start with a small and a large storage, in Chromium. The start must not grow with the stored messages.
// usage: PARLEY=BINARY node tests/bench/web_storage.mjs
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { sleep, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { put } from './results.mjs';

const CHATS = 50;
const SIZES = [45000, 450000];
const ROUNDS = 9;
const COMPACTED_MS = 10000;
const QUIET_MS = 1000; // the start has ended once the page has read nothing for this long

const { chromium } = createRequire(new URL('../web/', import.meta.url))('playwright-core');
const server = await startServer();

/** Runs in the page. Records the first frame with the chat list, and counts the rows that are read. */
function watch() {
  const { getAll } = IDBObjectStore.prototype;
  window.reads = { rows: 0, atMs: 0 };
  IDBObjectStore.prototype.getAll = function (...args) {
    const request = getAll.apply(this, args);
    request.addEventListener('success', () => {
      window.reads = { rows: window.reads.rows + request.result.length, atMs: performance.now() };
    });
    return request;
  };
  (function watchList() {
    const isShown = document.querySelector('parley-chat-list')?.shadowRoot?.textContent.includes('See you');
    if (isShown) window.shownMs = performance.now();
    else requestAnimationFrame(watchList);
  })();
}

/** Runs in a page of the origin. Extends each chat's stored range to `count` messages. */
async function addMessages(count) {
  const result = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
  const { name } = (await indexedDB.databases()).find(({ name }) => name.startsWith('parley '));
  const db = await result(indexedDB.open(name));
  const chats = await result(db.transaction('rows').objectStore('rows').getAll(IDBKeyRange.bound('c/', 'c0')));
  for (const chat of chats) {
    const transaction = db.transaction('rows', 'readwrite');
    const store = transaction.objectStore('rows');
    for (let seq = 1; seq <= count; seq++) {
      const body = `${seq === 1 ? 'oldest' : 'another'} message, number ${seq} of an ordinary length for a chat`;
      const message = { ...chat.last, seq, asOf: seq, body, tsMs: chat.last.tsMs - (count - seq) * 60000 };
      store.put(message, `m/${chat.id}/${String(seq).padStart(16, '0')}`);
    }
    store.put({ ...chat, from: 1, head: count, noted: count, atStart: true }, `c/${chat.id}`);
    await new Promise((done) => (transaction.oncomplete = done));
  }
  db.close();
}

/** Runs in the page. */
async function timeSearch([words, count]) {
  const { client } = (await import('/app/model.js')).model;
  const start = performance.now();
  const { length } = await client.search(words);
  if (length !== count) throw new Error(`found ${length} messages instead of ${count}`);
  return performance.now() - start;
}

async function openApp(context, hash = '') {
  const page = await context.newPage();
  await page.goto(`${server.url}/${hash}`, { waitUntil: 'commit' });
  await until('the chats are shown', () => page.evaluate(() => window.shownMs));
  await until('the start has ended', () => page.evaluate((ms) => performance.now() > reads.atMs + ms, QUIET_MS));
  return page;
}

/** Starts a browser on a profile, and closes it after `use`. */
async function withBrowser(profile, use) {
  const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium';
  const context = await chromium.launchPersistentContext(profile, { executablePath });
  await context.addInitScript(watch);
  await use(context);
  await context.close();
}

/** Waits until the browser has compacted the new rows. A storage that has grown over years has no such backlog. */
async function untilCompacted(profile) {
  const list = () => execFileSync('ls', ['-lR', join(profile, 'Default/IndexedDB')], { encoding: 'utf8' });
  for (let before = ''; before !== list(); await sleep(COMPACTED_MS)) before = list();
}

async function fill(context, size, profile) {
  const page = await openApp(context, `#token=${server.token('reader')}`);
  await page.goto(`${server.url}/icon.svg`);
  await page.evaluate(addMessages, size / CHATS);
  await openApp(context);
  await untilCompacted(profile);
}

async function measureStart(context, size) {
  await sleep(QUIET_MS); // the browser's own start
  const page = await openApp(context);
  const session = await context.newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  put(`web_storage_${size}_start`, await page.evaluate(() => window.shownMs), 'ms');
  put(`web_storage_${size}_heap`, (await session.send('Runtime.getHeapUsage')).usedSize / 1e6, 'MB');
  put(`web_storage_${size}_rows_read`, await page.evaluate(() => reads.rows), 'rows');
}

async function measureSearches(context, size) {
  const page = await openApp(context);
  put(`web_storage_${size}_common_word`, await page.evaluate(timeSearch, ['another', 50]), 'ms');
  put(`web_storage_${size}_rare_word`, await page.evaluate(timeSearch, ['oldest', CHATS]), 'ms');
  put(`web_storage_${size}_rare_word_again`, await page.evaluate(timeSearch, ['oldest', CHATS]), 'ms');
}

for (let i = 0; i < CHATS; i++)
  await server.call(server.token(`writer${i}`), 'send', { to: 'reader', body: 'See you', client_msg_id: 'first' });
// The sizes alternate, so that other load on the host affects both.
const profiles = SIZES.map((size) => ({ size, folder: tempDir('profile') }));
for (const step of [fill, ...Array(ROUNDS).fill(measureStart), measureSearches])
  for (const { size, folder } of profiles) await withBrowser(folder, (context) => step(context, size, folder));
await server.stop();
