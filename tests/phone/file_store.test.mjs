// Tests the client's option `files`, which keeps unsent and cached files outside the database.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Disk } from '../../web/client/react-native/disk.js';
import { tempDir } from '../lib/cluster.mjs';
import { caughtUp, setUp } from './lib/conversations.mjs';
import { filesWith, receiveFiles, sendFile, storedFiles } from './lib/media.mjs';
import { jpeg, LOCATION } from './lib/photos.mjs';

const KIB = 1024;
const world = setUp();

const start = (t, user, client) => world.phoneOf(t, user, { scene: undefined, client: { files: true, ...client } });

async function restart(phone, changes) {
  const next = await phone.restart(changes);
  await next.run((bench) => bench.connected);
  return next;
}

/** Resolves once the message is in the outbox. */
async function queue(phone, files, clientMsgId = 'unsent') {
  await phone.run(({ client }, message) => void client.send(message), { to: 'bob', files, clientMsgId });
  return phone.until('it is queued', () =>
    phone.run(({ client }, id) => client.pending.find((item) => item.id === id), clientMsgId),
  );
}

async function receive(phone, bytes) {
  const source = await sendFile(world.bob, phone.options.user, bytes, { contentType: 'video/mp4' });
  await caughtUp(phone, source.chat, source.seq);
  return source;
}

const release = (phone) => phone.run(({ local }) => local.release());

/** `bench.local` keeps the result of localFile(), and the previous one is released. */
async function assertLocal(phone, source, bytes) {
  await phone.run(({ local }) => local?.release());
  const uri = await phone.run(async (bench, given) => (bench.local = await bench.client.localFile(given)).uri, source);
  assert.ok(readFileSync(new URL(uri)).equals(bytes), 'the file differs');
  return uri;
}

const isEmptied = (phone, area) => phone.until(`${area} is empty`, () => storedFiles(phone, area).length === 0);

test('an unsent file survives its original, a purged cache and a moved folder, and never becomes base64', async (t) => {
  const first = await start(t, 'ann');
  await first.setOnline(false);
  const bytes = randomBytes(600 * KIB);
  const { files } = await queue(first, [
    { uri: first.writeFile('cache/a b.pdf', bytes), contentType: 'application/pdf' },
  ]);
  await first.run(({ require }) => require('@parley/client/react-native/expo').deleteTemporaryFiles());
  await assertLocal(first, files[0], bytes);
  const dataUrl = `data:application/pdf;base64,${bytes.toString('base64')}`;
  assert.ok((await first.run(({ client }, id) => client.pendingFileUrl(id), files[0].id)) === dataUrl);
  assert.deepEqual(filesWith(first, bytes.toString('base64', 0, 30)), []);

  first.kill();
  const folder = join(tempDir('moved'), 'app');
  renameSync(first.folder, folder);
  rmSync(join(folder, 'cache'), { recursive: true });
  const phone = await restart(first, { folder, isOnline: true });
  const { chat, seq, attachments, contents } = await receiveFiles(phone, world.bob);
  assert.ok(contents[0].equals(bytes));
  assert.deepEqual(phone.bodyKinds, ['uri']);

  await caughtUp(phone, chat, seq);
  await isEmptied(phone, 'outbox');
  await phone.setOnline(false);
  await assertLocal(phone, { chat, seq, attachment: attachments[0] }, bytes);
  assert.ok(
    (await phone.run(({ client }, ...at) => client.fileDataUrl(...at), chat, seq, attachments[0].ref)) === dataUrl,
  );
});

test('an interrupted upload sends only the rest after a restart', async (t) => {
  const first = await start(t, 'cat');
  const bytes = randomBytes(600 * KIB);
  const { request } = first.network;
  first.network.request = async (url, options) => {
    const response = await request(url, { ...options, body: options.body?.subarray(0, 200 * KIB) });
    if (options.method === 'PATCH') first.kill();
    return response;
  };
  await first.run(({ client }, file) => void client.send({ to: 'bob', files: [file] }), { bytes });
  await first.until('the app is killed', () => first.engine.isStopped);

  const phone = await restart(first);
  assert.ok((await receiveFiles(phone, world.bob)).contents[0].equals(bytes));
  assert.equal(phone.requests.find(({ method }) => method === 'PATCH').sent, 400 * KIB);
  assert.deepEqual(phone.bodyKinds, ['uri']);
  await isEmptied(phone, 'temporary');
});

test('stripMetadata applies to a URI and its thumbnail, and a later text does not overtake them', async (t) => {
  const phone = await start(t, 'dan');
  const photo = jpeg({ width: 8, height: 8, hasLocation: true });
  const file = { uri: phone.writeFile('cache/a.jpg', photo), contentType: 'image/jpeg' };
  const send = ({ client }, files) =>
    Promise.all([client.send({ to: 'bob', files }), client.send({ to: 'bob', body: 'Next' })]);
  const [{ chat, seq }, next] = await phone.run(send, [{ ...file, thumbnail: file, stripMetadata: true }]);
  assert.equal(next.seq, seq + 1);
  const { attachments } = (await world.bob.history(chat)).messages.find((one) => one.seq === seq);
  const clean = jpeg({ width: 8, height: 8 });
  assert.deepEqual(
    attachments.map(({ size }) => size),
    [clean.length, clean.length],
  );
  assert.deepEqual(filesWith(phone, LOCATION), ['cache/a.jpg']);
});

test('a refused or cancelled message leaves no copy, and a truncated copy is not sent', async (t) => {
  const phone = await start(t, 'eve');
  await phone.setOnline(false);
  const good = { uri: phone.writeFile('cache/a.txt', 'Some notes') };
  const errorOf = (message) =>
    phone.run(({ client }, given) => client.send({ to: 'bob', ...given }).catch(({ name }) => name), message);
  const damaged = { bytes: Buffer.from([0xff, 0xd8, 0xff]), stripMetadata: true };
  for (const bad of [{ uri: `${good.uri}.missing` }, { uri: 'a.txt' }, { ...good, bytes: Buffer.alloc(1) }, damaged])
    assert.equal(await errorOf({ files: [good, bad] }), 'invalid');
  assert.equal(await errorOf({ files: [good], body: 'x'.repeat(100_001) }), 'text_too_long');
  await queue(phone, [good]);
  await phone.run(({ client }) => client.cancel('unsent'));
  await isEmptied(phone, 'outbox');

  await queue(phone, [good], 'cut');
  truncateSync(join(phone.folder, storedFiles(phone, 'outbox')[0]), 4);
  await phone.setOnline(true);
  assert.equal(
    await phone.until('it fails', () => phone.run(({ client }) => client.pending[0].error?.name)),
    'storage',
  );
});

test('a start deletes the files without a row, and a logout or erase() all others', async (t) => {
  for (const method of ['logout', 'erase']) {
    const first = await start(t, method);
    const bytes = randomBytes(KIB);
    await assertLocal(first, await receive(first, bytes), bytes);
    await first.setOnline(false);
    await queue(first, [{ bytes }]);
    const kept = storedFiles(first);
    assert.equal(kept.length, 2);
    for (const path of [...kept, `cache/parley-store/${method}/temporary/a`]) first.writeFile(`${path}.left`, 'x');

    const phone = await restart(first);
    await phone.until('the leftovers are gone', () => storedFiles(phone).join() === kept.join());
    await phone.run(({ client }, name) => client[name](), method);
    assert.deepEqual(storedFiles(phone), []);
  }
});

test('a download continues after a kill, starts again after a purge, and goes with its message', async (t) => {
  const first = await start(t, 'fay');
  const bytes = randomBytes(900 * KIB);
  const source = await receive(first, bytes);
  const { request } = first.network;
  let pieces = 0;
  first.network.request = (...args) => (++pieces > 2 ? new Promise(() => {}) : request(...args));
  await first.run(({ client }, given) => void client.localFile(given), source);
  await first.until('two pieces have arrived', () => pieces > 2);
  await first.settle();
  first.kill();
  // The file is ahead of its row.
  const path = join(first.folder, storedFiles(first, 'cache')[0]);
  appendFileSync(path, bytes.subarray(readFileSync(path).length, 600 * KIB));

  const phone = await restart(first);
  assert.match(await assertLocal(phone, source, bytes), /\/cache\/\w+\.mp4$/);
  assert.equal(
    phone.requests.reduce((sum, { received }) => sum + received, 0),
    300 * KIB,
  );
  rmSync(join(phone.folder, 'cache/parley-store'), { recursive: true });
  await assertLocal(phone, source, bytes);
  await release(phone);
  await world.bob.remove(source.chat, source.seq);
  await isEmptied(phone, 'cache');
});

test('the cache keeps its limit, and a larger file lasts until its release', async (t) => {
  const phone = await start(t, 'gus', { fileCacheBytes: 100 * KIB });
  for (const size of [40, 40, 40, 60]) {
    const bytes = randomBytes(size * KIB);
    await assertLocal(phone, await receive(phone, bytes), bytes);
  }
  assert.deepEqual([storedFiles(phone, 'cache').length, storedFiles(phone, 'temporary').length], [2, 1]);
  await release(phone);
  await phone.run(({ client }) => client.clearFileCache());
  assert.deepEqual(storedFiles(phone), []);
});

test('unsent and cached files in the database stay usable when the app adds a store', async (t) => {
  const first = await start(t, 'hal', { files: false });
  const bytes = randomBytes(500 * KIB);
  const source = await receive(first, bytes);
  assert.match(await first.run(async ({ client }, given) => (await client.localFile(given)).uri, source), /^data:/);
  const byUri = ({ client }, uri) => client.send({ to: 'bob', files: [{ uri }] }).catch(({ message }) => message);
  assert.match(await first.run(byUri, first.writeFile('cache/a', 'x')), /needs the option `files`/);
  await first.setOnline(false);
  const { files } = await queue(first, [{ bytes }]);

  const phone = await restart(first, { client: { files: true } });
  for (const one of [source, files[0]]) await assertLocal(phone, one, bytes);
  await phone.setOnline(true);
  assert.ok((await receiveFiles(phone, world.bob)).contents[0].equals(bytes));
});

test('a local file outlasts its upload and its cache entry until the last release, but not a logout', async (t) => {
  const phone = await start(t, 'ida');
  const bytes = randomBytes(KIB);
  await phone.setOnline(false);
  const unsent = await assertLocal(phone, (await queue(phone, [{ bytes }])).files[0], bytes);
  await phone.setOnline(true);
  await phone.until('it is cached', () => storedFiles(phone, 'cache').length === 1);
  assert.deepEqual(readFileSync(new URL(unsent)), bytes);

  const source = await receive(phone, bytes);
  const cached = await assertLocal(phone, source, bytes);
  await phone.run(async ({ client }, given) => {
    const other = await client.localFile(given);
    await client.clearFileCache();
    other.release();
    other.release();
  }, source);
  assert.deepEqual(readFileSync(new URL(cached)), bytes);
  await release(phone);
  assert.deepEqual(storedFiles(phone), []);

  await assertLocal(phone, source, bytes);
  await phone.run(({ client }) => client.logout());
  assert.deepEqual(storedFiles(phone), []);
});

test('audio and video get their extension under each common spelling of their type', () => {
  const types = ['video/x-m4v', 'audio/m4a', 'audio/mp3', 'audio/x-aac', 'Video/MP4 ; codecs=avc1', 'image/png'];
  const extensions = types.map((type) => new Disk().newPath('cache', type).split('.')[1]);
  assert.deepEqual(extensions, ['m4v', 'm4a', 'mp3', 'aac', 'mp4', 'bin']);
});
