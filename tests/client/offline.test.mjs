// @parley/client/offline against a real server, for what the conformance scenarios cannot show.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { encryption } from '../../web/client/encryption/node.js';
import { Client as PlainClient } from '../../web/client/node.js';
import { Client } from '../../web/client/offline/node.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { tempDir, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

const PHOTO = { bytes: Buffer.from('a secret photo'), name: 'cat.png', contentType: 'image/png' };
const OFFLINE = { token: () => Promise.reject(new Error('no network')) };

let real;
before(async () => {
  real = await Real.up((data) => ({
    PARLEY_MEDIA_DIR: join(data, 'media'),
    PARLEY_MEDIA_FREE_MIN_MIB: '1',
    PARLEY_EDGE_ENCRYPT_CHATS: 'anyone',
  }));
});
after(() => real.stop());

async function start(t, user, options, Kind = Client) {
  const client = real.client(user, options, Kind);
  t.after(() => client.close());
  await client.connect();
  return client;
}

// Returns a storage whose outbox has a photo for a new group.
async function queuePhoto(t, user) {
  const rows = new MemoryRows();
  const storage = () => rows;
  const online = await start(t, user, { storage }, PlainClient);
  await online.live();
  const { chat } = await online.createGroup('Team', [], { history: 'from_join' });
  await online.close();
  const offline = await start(t, user, { storage, ...OFFLINE });
  offline.send({ chat, body: 'Look', files: [PHOTO] });
  await until('the photo is queued', () => offline.pending.length === 1);
  await offline.close();
  return { chat, storage, copies: () => rows.range('f/', 'f0') };
}

test('a queued photo is encrypted if its chat was encrypted meanwhile', async (t) => {
  const { chat, storage, copies } = await queuePhoto(t, 'ann');
  await (await start(t, 'ann')).encryptChat(chat);
  const ann = await start(t, 'ann', { storage, encryption: encryption() });
  await until('the message arrives', () => ann.told.includes('Look'));
  const { seq, encrypted, attachments } = ann.chat(chat).last;
  assert.deepEqual([encrypted, attachments[0].name], [true, 'cat.png']);
  assert.equal(await (await ann.file(chat, seq, attachments[0].ref)).text(), 'a secret photo');
  const stored = await fetch(await ann.fileUrl(chat, seq, attachments[0].ref));
  assert.ok(stored.ok && !(await stored.text()).includes('secret'));
  assert.deepEqual(await copies(), []);
});

test('the plain client does not send a queued message without its file', async (t) => {
  const { chat, storage } = await queuePhoto(t, 'bob');
  const plain = await start(t, 'bob', { storage }, PlainClient);
  await until('the message is rejected', () => plain.pending[0].error);
  await plain.close();
  const bob = await start(t, 'bob', { storage });
  assert.equal(await bob.retry(bob.pending[0].id), true);
  await until('the message arrives', () => bob.told.includes('Look'));
  assert.equal(bob.chat(chat).last.attachments[0].size, PHOTO.bytes.length);
});

test('a message whose copy is lost is rejected, and cancelling deletes a copy', async (t) => {
  const { chat, storage, copies } = await queuePhoto(t, 'cat');
  await storage().write({ clear: [['f/', 'f0']] });
  const cat = await start(t, 'cat', { storage });
  await until('the message is rejected', () => cat.pending[0].error?.name === 'storage');
  const { id } = await cat.send({ chat, replyTo: 99, files: [PHOTO] }).catch((error) => error);
  assert.equal((await copies()).length, 1);
  await cat.cancel(id);
  assert.deepEqual(await copies(), []);
});

test('after a storage failure, a queued photo is still sent, and a logout still clears the storage', async (t) => {
  const { chat, storage } = await queuePhoto(t, 'ida');
  let { token } = OFFLINE;
  const ida = await start(t, 'ida', { storage, token: () => token() });
  storage().write = () => Promise.reject(new Error('the disk is full'));
  ida.saveDraft(chat, 'text');
  assert.match((await ida.once('error')).message, /continuing in memory/);
  delete storage().write;
  token = () => real.token('ida');
  await until('the message arrives', () => ida.chat(chat)?.last?.body === 'Look');
  assert.equal(await ida.logout(), 'done');
  assert.deepEqual([...storage().values.keys()], ['writer']);
});

test('a logout without a valid token says so, and frees the storage for another user', async (t) => {
  const file = join(tempDir('logout'), 'rows');
  for (const [user, token] of Object.entries({ jan: '', kim: 'canary', lea: await real.token('max') })) {
    const client = await start(t, user, { file, token: () => token });
    await until('the login fails', () => client.connection.error);
    client.send({ to: 'bob', body: 'canary' });
    assert.deepEqual(await Promise.all([client.logout(), client.logout()]), Array(2).fill('deletePushToken'));
    assert.equal(readFileSync(file, 'utf8'), '');
  }
});

test('a listener can await a send while the client is catching up', async (t) => {
  const { chat, storage } = await queuePhoto(t, 'dan');
  await (await start(t, 'dan')).send({ chat, body: 'ping' });
  const dan = await start(t, 'dan', { storage });
  dan.on('message', ({ body }) => body === 'ping' && dan.send({ chat, body: 'pong' }));
  await until('the reply arrives', () => dan.told.includes('pong'));
});

test('only the offline client keeps rejected changes, and at most 100', async (t) => {
  const [plain, eve] = [await start(t, 'eve', {}, PlainClient), await start(t, 'eve')];
  const { chat } = await plain.createGroup('Team', []);
  await assert.rejects(plain.pin(chat, 9));
  assert.deepEqual(plain.pending, []);
  await Promise.allSettled(Array.from({ length: 101 }, (_, i) => eve.pin(chat, 100 + i)));
  assert.deepEqual([eve.pending.length, eve.pending[0].fields.seq], [100, 101]);
});

test('invalid files and options are reported with their cause', async (t) => {
  const fay = await start(t, 'fay', OFFLINE);
  const send = (file) => fay.send({ to: 'bob', files: [file] });
  await assert.rejects(send({ bytes: 'text' }), /files\[0\].bytes must be a Uint8Array/);
  await assert.rejects(send({ path: 'cat.png' }), /unknown field "path"/);
  await assert.rejects(send({ uri: 'cat.png' }), /uri must be a file: URI/);
  await assert.rejects(send({ uri: 'file:///cat.png' }), /needs the option `files`/);
  await assert.rejects(send({ bytes: new ArrayBuffer(2 ** 25 + 1) }), /the limit is 33554432/);
  assert.throws(() => real.client('fay', { prefetchChats: -1 }, Client), /prefetchChats must be an integer/);
});

test("the guide's photo from a second tab is sent after both tabs were closed, and any tab can log out", async (t) => {
  const [, example] = /```js\nimport .*?\n(.*?)```/s.exec(readFileSync('docs/clients/offline-javascript.md', 'utf8'));
  const contents = `import { Client } from './web/client/offline/index.js';
    window.start = (options) => (window.client = new Client(options)).connect();
    window.example = async ({ url, user, token, chat, photo, showProgress }) => { ${example} };`;
  const { outputFiles } = await build({ stdin: { contents, resolveDir: '.' }, bundle: true, write: false });
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'].find(existsSync),
  });
  t.after(() => browser.close());
  const context = await browser.newContext();
  const hal = await start(t, 'hal');
  const { chat } = await hal.createGroup('Team', ['gus']);
  async function inTab(run) {
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${real.port}/v1/connect`);
    await page.evaluate(outputFiles[0].text);
    await page.evaluate(run, [{ url: real.wsUrl, user: 'gus' }, chat, await real.token('gus')]);
    return page;
  }
  const leader = await inTab(([login]) => window.start({ ...login, token: () => '' }));
  const second = await inTab(([login, chat]) => {
    const photo = new File(['pixels'], 'cat.png', { type: 'image/png' });
    const options = { ...login, token: () => '', chat, photo };
    return new Promise((done) => window.example({ ...options, showProgress: (files) => files[0] && done() }));
  });
  await Promise.all([leader.close(), second.close()]);
  const logIn = ([login, , token]) => window.start({ ...login, token: () => token });
  const online = await inTab(logIn);
  await until('the photo arrives', () => hal.chat(chat).last?.attachments);
  const { seq, attachments } = hal.chat(chat).last;
  assert.equal(await (await hal.file(chat, seq, attachments[0].ref)).text(), 'pixels');

  assert.equal(await (await inTab(logIn)).evaluate(() => window.client.logout()), 'done');
  await until('the other tab closes', () => online.evaluate(() => window.client.connection.state === 'closed'));
  const next = await inTab(([login]) => window.start({ ...login, token: () => '' }));
  for (const tab of [online, next]) assert.deepEqual(await tab.evaluate(() => window.client.chats), []);
});

test("the chat list shows the server's version of an edit, also if it was updated while that was stored", async (t) => {
  const rows = new MemoryRows();
  const write = rows.write.bind(rows);
  let release;
  rows.write = async (batch) => {
    const isEntry = batch.put?.some(([, row]) => row?.editedMs && row.body === 'second' && row.seq);
    if (isEntry && !release) await new Promise((done) => (release = done));
    return write(batch);
  };
  const uma = await start(t, 'uma', { storage: () => rows });
  await uma.live();
  const { chat } = await uma.createGroup('Team', []);
  const { chat: other } = await uma.createGroup('Other', []);
  const { seq } = await uma.send({ chat, body: 'first' });
  await until('the message arrives', () => uma.chat(chat)?.last?.seq === seq);
  uma.edit(chat, seq, 'second', { mentions: ['stranger'] }); // the server drops a mention of a non-member
  await until('the entry is being stored', () => release);
  const replied = uma.reply({ chat_id: other }, 'this updates the list before it is stored');
  await until('the reply is pending', () => uma.pending.length > 0);
  release();
  await replied;
  await until('the mention is gone', () => !uma.chat(chat).last.mentions?.length);
  assert.equal(uma.chat(chat).last.body, 'second');
});
