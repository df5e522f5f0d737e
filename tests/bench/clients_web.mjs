// How the web app's cost grows with the length of a chat, in Chromium.
// usage: PARLEY=BINARY node tests/bench/clients_web.mjs [SMALL_SIZE]
//
// A new device opens the chat, scrolls back to its first message, opens it again from the storage, and receives
// messages. A cost is the CPU time of the page's main thread. The sizes alternate, so that other load affects both.
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { startServer } from '../lib/server.mjs';
import { Costs } from './clients_costs.mjs';

const SMALL = Number(process.argv[2] ?? 200);
const SIZES = [SMALL, 10 * SMALL];
const ROUNDS = 3;
const RECEIVED = 20;
const IMPORT_MESSAGES = 200;
const NEWEST = 'The newest message';

const { chromium } = createRequire(new URL('../web/', import.meta.url))('playwright-core');
const server = await startServer();
const key = server.command('key', 'make', 'bench', '--rights', 'send,manage,as,import');
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });
const costs = new Costs();

/** @param {string} type @param {Record<string, unknown>} fields */
async function call(type, fields) {
  const { frame } = await server.call(key, type, fields);
  if (frame.type === 'error') throw new Error(`${type}: ${frame.message}`);
  return frame;
}

/** @param {string} chat @param {string} body @returns {Promise<{seq: number}>} */
const send = (chat, body) => call('send', { as: 'writer', chat, body, client_msg_id: randomUUID() });

/** @param {string} user @param {number} size @returns {Promise<string>} */
async function createChat(user, size) {
  const { chat } = await call('chat.create', { client_msg_id: user, name: 'Project', members: [user, 'writer'] });
  /** @param {number} i */
  const message = (i) => ({
    as: i % 3 ? 'writer' : user,
    client_msg_id: `m${i}`,
    ts_ms: 1.6e12 + 60000 * i,
    body: `Message ${i} ${'and more '.repeat(i % 20)}`,
  });
  for (let first = 0; first < size; first += IMPORT_MESSAGES) {
    const messages = Array.from({ length: Math.min(IMPORT_MESSAGES, size - first) }, (_, i) => message(first + i));
    await call('chat.import', { chat, messages });
  }
  return chat;
}

/** Runs in the page, and defines what the measurements call there. */
async function install() {
  const { model } = await import('/app/model.js');
  const pause = () => new Promise((done) => setTimeout(done, 5));
  const painted = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  window.bench = {
    model,
    /** @param {number} seq */
    async shows(seq) {
      while (!(model.timeline?.last >= seq)) await pause();
      await painted();
    },
    /** @param {HTMLElement} box */
    async scrollBack(box) {
      while (model.timeline.first > 1) {
        box.scrollTop = 0;
        await painted();
      }
    },
  };
}

/** @param {string} user @param {number} sizeIndex */
async function round(user, sizeIndex) {
  const size = SIZES[sizeIndex];
  const chat = await createChat(user, size);
  const { seq } = await send(chat, NEWEST);
  const context = await browser.newContext();
  const page = await context.newPage();
  await page.goto(`${server.url}/#token=${server.token(user)}`);
  await page.locator('parley-chat-list').getByText(NEWEST).waitFor({ timeout: 0 });
  await page.evaluate(install);
  const session = await context.newCDPSession(page);
  await session.send('Performance.enable');
  const cpuMs = async () =>
    1000 * (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ThreadTime').value;
  /** @param {string} name @param {number} count @param {() => Promise<unknown>} run */
  const measure = async (name, count, run) => {
    const before = await cpuMs();
    await run();
    costs.add(`${name}: CPU ms`, sizeIndex, ((await cpuMs()) - before) / count);
  };
  const open = () => page.evaluate(([chat, seq]) => bench.model.open(chat).then(() => bench.shows(seq)), [chat, seq]);

  await measure('open from the server', 1, open);
  await measure('scroll back, per 100 messages', size / 100, () =>
    page.locator('#messages').evaluate((box) => bench.scrollBack(box), undefined, { timeout: 0 }),
  );
  await page.locator('#newer').click(); // otherwise the chat would reopen at its start
  await page.evaluate((seq) => bench.shows(seq).then(() => bench.model.open('')), seq);
  await measure('open from the storage', 1, open);
  await measure('receive a message', RECEIVED, async () => {
    for (let i = 0; i < RECEIVED; i++) await page.evaluate(({ seq }) => bench.shows(seq), await send(chat, `New ${i}`));
  });
  await context.close();
}

try {
  for (let i = 0; i < 2 * ROUNDS; i++) await round(`reader${i}`, i % 2);
} finally {
  await browser.close();
  await server.stop();
}
costs.print('web app, messages in the chat:', SIZES);
