// Measures end-to-end encryption in Chromium.
// usage: PARLEY=BINARY node tests/bench/encryption.mjs [MEMBERS [DEVICES]]
//
// This runs the SDK in Chromium, with IndexedDB, against one `parley serve`. By default, the large group has 200
// members, each with 2 devices and a dehydrated one. Creating them is not timed.
//
// - A send is timed from `send()` to the server's acknowledgement. The other members are offline. Each of 3 rounds has
//   a new sender.
// - A later session starts with the 101st message, and with the first message after a reload of the page.
// - Traffic is the size of the WebSocket messages from `send()` until 1 s after the acknowledgement, in a group of 50
//   whose members each have one device and a dehydrated one. The server compresses large responses. It is measured
//   once.
// - The added time is the median difference between 41 pairs of sends to an encrypted and an unencrypted group.
// - Throughput is the median of 3 rounds, against plaintext of the ciphertext's length. It is measured between two
//   browsers, and for the server alone with a client that repeats one ciphertext.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { median } from '../../scripts/bench/figures.mjs';
import { createUserKeys, encryption, newRecoveryKey } from '../../web/client/encryption/node.js';
import { Client } from '../../web/client/node.js';
import { Client as RawClient } from '../lib/client.mjs';
import { now, sleep } from '../lib/cluster.mjs';
import { Api, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { put } from './results.mjs';

const MEMBERS = Number(process.argv[2] ?? 200);
const DEVICES = Number(process.argv[3] ?? 2); // per member, besides the dehydrated one
const TRAFFIC_MEMBERS = 50; // each with one device and a dehydrated one
const TEXT = 'The quick brown fox jumps over the lazy dog';
const SAMPLES = 41;
const BATCH = 100; // messages per round of the throughput measurement, which is one Megolm session
const IN_FLIGHT = 32;
const ROUNDS = 3;
const SETUP_BATCH = 10; // members that create their keys at the same time
const SETTLE_MS = 1000; // lets a client finish its key uploads and backups

execFileSync('scripts/npm-install.sh', ['tests/web'], { cwd: fileURLToPath(new URL('../..', import.meta.url)) });
const { chromium } = createRequire(new URL('../web/', import.meta.url))('playwright-core');
const server = await startServer({ settings: UNLIMITED });
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });

const loginOf = (user) => ({ url: server.wsUrl, user, token: () => server.token(user) });
const call = (page, method, ...args) => page.evaluate(([name, all]) => window.client[name](...all), [method, args]);

async function addMember(user, devices) {
  const recoveryKey = newRecoveryKey();
  if (devices === 0) await createUserKeys(loginOf(user), recoveryKey);
  for (let i = 0; i < devices; i++) {
    const client = new Client({ ...loginOf(user), encryption: encryption({ recoveryKey }) });
    await client.connect();
    await client.encryption.loaded();
    await client.close();
  }
}

// Starts or restarts the SDK, without the web app, as `window.client`.
async function start(page, user, options = {}) {
  await page.goto(`${server.url}/healthz`);
  await page.evaluate(
    async ([login, options]) => {
      const [sdk, keys] = await Promise.all([import('/client/index.js'), import('/client/encryption/index.js')]);
      window.client = new sdk.Client({ ...login, token: () => login.token, encryption: keys.encryption(options) });
      await window.client.connect();
      await window.client.encryption.loaded();
    },
    [{ ...loginOf(user), token: server.token(user) }, options],
  );
  await sleep(SETTLE_MS);
  return page;
}

const timeSend = (page, chat, body = TEXT) =>
  page.evaluate(
    async (message) => {
      const began = performance.now();
      await window.client.send(message);
      return performance.now() - began;
    },
    { chat, body },
  );

async function addMembers(members, devices) {
  for (let i = 0; i < members.length; i += SETUP_BATCH) {
    await Promise.all(members.slice(i, i + SETUP_BATCH).map((user) => addMember(user, devices)));
  }
}

async function measureFirst(name, page, members) {
  const { chat } = await call(page, 'createGroup', 'Group', members, { encrypted: true });
  await sleep(SETTLE_MS);
  put(name, (await timeSend(page, chat)) / 1000, 's');
  return chat;
}

async function addedTime(page, encrypted, plain) {
  const times = [];
  for (let i = 0; i < SAMPLES; i++) times.push((await timeSend(page, encrypted)) - (await timeSend(page, plain)));
  return median(times);
}

// The sender must be new, so that it has no Olm session with any member yet.
async function measureGroups(sender, members) {
  const page = await start(await browser.newPage(), sender);
  await measureFirst('encryption_first_pair', page, ['peer']);
  const chat = await measureFirst('encryption_first_group', page, members);
  const { chat: plain } = await call(page, 'createGroup', 'Plain', members);
  for (let sent = 1; sent < BATCH; sent++) await timeSend(page, chat);
  put('encryption_later_session', (await timeSend(page, chat)) / 1000, 's');
  await start(page, sender); // each start begins a new session
  put('encryption_after_reload', (await timeSend(page, chat)) / 1000, 's');
  put('encryption_added', await addedTime(page, chat, plain), 'ms');
  await page.close();
}

// Counts the bytes of the WebSocket messages that the first message after a reload causes, and those of the next one.
async function measureTraffic() {
  const members = Array.from({ length: TRAFFIC_MEMBERS - 1 }, (_, i) => `phone${i}`);
  await addMembers(members, 1);
  const page = await browser.newPage();
  const bytes = { up: 0, down: 0 };
  page.on('websocket', (socket) => {
    socket.on('framesent', ({ payload }) => (bytes.up += Buffer.byteLength(payload)));
    socket.on('framereceived', ({ payload }) => (bytes.down += Buffer.byteLength(payload)));
  });
  await start(page, 'starter');
  const { chat } = await call(page, 'createGroup', 'Group', members, { encrypted: true });
  const measure = async (name) => {
    Object.assign(bytes, { up: 0, down: 0 });
    await timeSend(page, chat, 'ok');
    await sleep(SETTLE_MS);
    for (const [direction, count] of Object.entries(bytes)) put(`${name}_${direction}`, count / 1000, 'kB');
  };
  await start(page, 'starter', { keepSessions: true });
  await timeSend(page, chat);
  await start(page, 'starter', { keepSessions: true });
  await measure('encryption_kept');
  await start(page, 'starter');
  await measure('encryption_start');
  await measure('encryption_next');
  await page.close();
}

// Returns the messages per second that reach the reader's `message` listener with their text.
async function deliveryRate(sender, reader, message) {
  await reader.evaluate(
    ([{ body }, left]) => {
      window.received = new Promise((done) =>
        window.client.on('message', (one) => one.body === body && --left === 0 && done()),
      );
    },
    [message, BATCH],
  );
  const began = now();
  await sender.evaluate(
    ([one, length]) => Promise.all(Array.from({ length }, () => window.client.send(one))),
    [message, BATCH],
  );
  await reader.evaluate(() => window.received);
  return (1000 * BATCH) / (now() - began);
}

async function compareRates(name, measureEncrypted, measurePlain) {
  for (let i = 0; i < ROUNDS; i++) put(name, (await measureEncrypted()) / (await measurePlain()), 'ratio');
}

async function measureThroughput() {
  const users = ['ann', 'bob', 'cat'];
  const [ann, bob, cat] = await Promise.all(users.map(async (user) => start(await browser.newPage(), user)));
  const { chat } = await call(ann, 'createDirect', 'bob', { encrypted: true });
  const { chat: plain } = await call(ann, 'createDirect', 'cat');
  await timeSend(ann, chat);
  const api = new Api(server, server.token('ann'));
  const { body, content_type } = (await api.call('history', { chat })).messages.find((message) => message.body);
  const padded = { chat: plain, body: TEXT.padEnd(body.length, 'x') };
  await compareRates(
    'encryption_browsers_of_plain',
    () => deliveryRate(ann, bob, { chat, body: TEXT }),
    () => deliveryRate(ann, cat, padded),
  );

  await browser.close();
  const { epoch } = await api.call('keys.query', { chat });
  await compareRates(
    'encryption_server_of_plain',
    () => serverRate({ chat, body, content_type, epoch }),
    () => serverRate(padded),
  );
}

// Returns the messages per second that the server acknowledges to a client that neither encrypts nor stores them.
async function serverRate({ body, ...fields }) {
  const client = new RawClient(server, 'ann');
  await client.start();
  const began = now();
  const sendAll = async () => {
    for (let i = 0; i < BATCH; i++) await client.send(fields, body);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, sendAll));
  client.stop();
  return (1000 * IN_FLIGHT * BATCH) / (now() - began);
}

try {
  const members = Array.from({ length: MEMBERS - 1 }, (_, i) => `member${i}`);
  await addMembers(['peer', ...members], DEVICES);
  for (let i = 0; i < ROUNDS; i++) await measureGroups(`sender${i}`, members);
  await measureTraffic();
  await measureThroughput();
} finally {
  await browser.close();
  await server.stop();
}
