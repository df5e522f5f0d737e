// Tests files of the sizes that a camera produces. They must stay on the disk.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stripMetadata } from '../../web/client/metadata/index.js';
import { tapSettled } from './lib/app.mjs';
import { button, caughtUp, setUp } from './lib/conversations.mjs';
import { attach, openComplete, PLAY, receiveFiles, sendFile, storedFiles, watch } from './lib/media.mjs';
import { addedBytes } from './lib/memory.mjs';
import { box, jpeg, LOCATION, mp4 } from './lib/photos.mjs';

const MIB = 1024 * 1024;
const VIDEO = { name: 'trip.mp4', contentType: 'video/mp4' };
// The length is prime, so that a piece at a wrong offset differs.
const video = (size) => mp4(size, randomBytes(1009));
const world = setUp();
const open = (t, user, options) => openComplete(t, world, user, options);
const start = (t, user, client) => world.phoneOf(t, user, { scene: undefined, client: { files: true, ...client } });

const downloads = (phone) => phone.requests.filter(({ method }) => method === 'GET');
const receivedBytes = (phone) => downloads(phone).reduce((sum, { received }) => sum + received, 0);
const assertSame = (uri, bytes) => assert.ok(readFileSync(new URL(uri)).equals(bytes), 'the file differs');
const localUri = (phone, source) =>
  phone.run(({ client }, given) => client.localFile(given).then(({ uri }) => uri, String), source);

async function receive(phone, bytes, description = VIDEO) {
  const source = await sendFile(world.bob, phone.options.user, bytes, description);
  await caughtUp(phone, source.chat, source.seq);
  return source;
}

/** Holds the second request of a download back until `resume()`. */
function holdSecondRange(phone) {
  const { request } = phone.network;
  const held = {};
  const promise = new Promise((resolve) => (held.resume = resolve));
  let count = 0;
  phone.network.request = async (url, options) => {
    if (++count === 2) {
      held.signal = options.signal;
      await promise;
    }
    return request(url, options);
  };
  held.reached = () => phone.until('the second range is requested', () => held.signal);
  return held;
}

async function assertSmall(t, what, phone, steps) {
  const added = await addedBytes(phone, steps);
  t.diagnostic(`${what} adds ${(added / MIB).toFixed(1)} MiB`);
  assert.ok(added <= 16 * MIB, `${what} adds ${added} bytes`);
}

test('sending, resuming and playing 100 MiB add at most 16 MiB to the memory', async (t) => {
  const { phone, chat } = await open(t, 'ann');
  const bytes = video(100 * MIB);
  const clean = stripMetadata(bytes);
  const { request } = phone.network;
  phone.network.request = (url, options) => {
    phone.network.request = request;
    return request(url, { ...options, body: options.body.subarray(0, MIB) });
  };
  await assertSmall(t, 'sending', phone, async () => {
    await attach(phone, 'Videos', [{ name: VIDEO.name, bytes }]);
    assert.equal(phone.find(/location/), undefined);
    await phone.tap(button('Send'));
    await phone.until('it arrives', () => world.bob.chat(chat).last.attachments);
    await phone.until('it is cached', () => storedFiles(phone, 'cache').length === 2);
    await watch(phone, VIDEO.name);
  });
  assert.deepEqual(downloads(phone), []);
  const patches = phone.requests.filter(({ method }) => method === 'PATCH').slice(0, -1);
  assert.equal(
    patches.reduce((sum, { sent }) => sum + sent, 0),
    bytes.length,
  );
  assert.deepEqual(storedFiles(phone, 'temporary'), []);

  await phone.tap(button('Back'));
  await phone.until('the player is released', () => phone.videoPlayers.length === 0);
  await phone.run(({ client }) => client.clearFileCache());
  await assertSmall(t, 'playing', phone, () => watch(phone, VIDEO.name));
  assertSame(phone.videoPlayers[0].uri, clean);
  assert.ok(downloads(phone).length <= 15, `${downloads(phone).length} requests`);
  assert.ok(bytes.includes(LOCATION)); // this also keeps it in the memory throughout
});

test("the server's limit applies to each file on the disk, and 32 MiB to those in memory", async (t) => {
  const { phone } = await open(t, 'bea');
  await phone.setOnline(false);
  const files = ['a.zip', 'b.zip'].map((name) => ({ name, bytes: Buffer.alloc(33 * MIB) }));
  await attach(phone, 'Files', [...files, { name: 'c.zip', bytes: Buffer.alloc(100 * MIB + 1) }]);
  await phone.see(/c\.zip.*105 MB/);
  await phone.tap(button('Send'));
  await phone.until('both are queued', () => storedFiles(phone, 'outbox').length === 2);
  const photo = phone.writeFile('cache/a.jpg', jpeg({ width: 8, height: 8, size: 32 * MIB }));
  const send = ({ client }, uri) => client.send({ to: 'bob', files: [{ uri, stripMetadata: true }] }).catch(String);
  assert.match(await phone.run(send, photo), /the limit is 33554432/);

  const { phone: plain } = await open(t, 'bo', { client: { files: false } });
  plain.willPick([{ name: VIDEO.name, bytes: video(33 * MIB) }]);
  await plain.tap(button('Attach files'));
  await plain.tap(button('Videos'));
  await plain.see(/trip\.mp4.*34 MB/);
});

test("the outbox's copy is clean before send() returns, and the picked file is unchanged", async (t) => {
  const { phone } = await open(t, 'cat');
  const bytes = Buffer.concat([video(MIB), Buffer.from(`\xff\xff\xff\xffSEFH${LOCATION}`, 'latin1')]);
  const uri = phone.writeFile('cache/trip.mp4', bytes);
  const { mtimeMs } = statSync(new URL(uri));
  let copy;
  const inspect = () => void (copy = readFileSync(join(phone.folder, storedFiles(phone, 'outbox')[0])));
  await phone.run(
    ({ client }, file, sent) => [client.send({ to: 'bob', files: [file] }), sent()][0],
    { ...VIDEO, uri, stripMetadata: true },
    inspect,
  );
  assert.ok(copy.equals(stripMetadata(bytes)) && !copy.includes(LOCATION));
  assert.ok((await receiveFiles(phone, world.bob)).contents[0].equals(copy));
  assertSame(uri, bytes);
  assert.equal(statSync(new URL(uri)).mtimeMs, mtimeMs);

  const damaged = Buffer.concat([box('ftyp', 'mp42'), box('moov', box('udta', LOCATION)).subarray(0, -1)]);
  await attach(phone, 'Videos', [{ name: 'cut.mp4', bytes: damaged }]);
  await phone.see(/location/);
});

test('a read-only video loses its location too', async (t) => {
  const phone = await start(t, 'ria');
  const bytes = video(MIB + 1);
  const uri = phone.writeFile('cache/locked.mp4', bytes);
  chmodSync(new URL(uri), 0o444);
  const file = { ...VIDEO, uri, stripMetadata: true };
  await phone.run(({ client }, given) => void client.send({ to: 'bob', files: [given] }), file);
  assert.ok((await receiveFiles(phone, world.bob)).contents[0].equals(stripMetadata(bytes)));
});

test('the viewer shows the progress, closing it stops the download, and opening it continues', async (t) => {
  const { phone } = await open(t, 'dan');
  const bytes = video(40 * MIB);
  await receive(phone, bytes);
  const held = holdSecondRange(phone);
  await tapSettled(phone, button('Video, trip.mp4'));
  await held.reached();
  assert.match((await phone.see({ role: 'progressbar', text: /^262 kB of/ })).text, /42 MB$/);
  await phone.tap(button('Back'));
  await phone.until('the request is aborted', () => held.signal.aborted);

  phone.cutDownloadAfter(5 * MIB);
  assertSame((await watch(phone, VIDEO.name)).uri, bytes);
  assert.ok(receivedBytes(phone) < bytes.length + MIB, 'it has started again');
  await phone.tap(button('Back'));
  await phone.setOnline(false);
  await watch(phone, VIDEO.name);
});

test('files above 32 MiB have their own room in the cache, unless the app has set a limit', async (t) => {
  const fetch = (phone, source) =>
    phone.run(async ({ client }, given) => (await client.localFile(given)).release(), source);
  async function assertCached(phone, mibs) {
    const sizes = () => storedFiles(phone, 'cache').map((path) => statSync(join(phone.folder, path)).size);
    const cached = () => sizes().map((size) => Math.round(size / MIB));
    await phone.until(`the cache has ${mibs}`, () => `${cached().sort((a, b) => a - b)}` === `${mibs}`);
  }
  const receiveMib = (phone, mib) => receive(phone, Buffer.alloc(mib * MIB));

  const phone = await start(t, 'deb');
  for (const mib of [21, 22, 23, 90, 91, 92]) await fetch(phone, await receiveMib(phone, mib));
  await assertCached(phone, [22, 23, 91, 92]);

  const limited = await phone.restart({ client: { files: true, fileCacheBytes: 100 * MIB } });
  await fetch(limited, await receiveMib(limited, 51));
  await assertCached(limited, [92]);
});

test('pausing a voice message stops its download', async (t) => {
  const { phone } = await open(t, 'don');
  await receive(phone, video(2 * MIB), { contentType: 'audio/mp4', metadata: { voice: { seconds: 300 } } });
  const held = holdSecondRange(phone);
  await tapSettled(phone, PLAY);
  await held.reached();
  await phone.tap(button('Pause Voice message'));
  await phone.until('the request is aborted', () => held.signal.aborted);
});

test('a document shows the progress of its download, and a tap cancels it', async (t) => {
  const { phone } = await open(t, 'dot');
  const bytes = randomBytes(2 * MIB);
  await receive(phone, bytes, { name: 'plan.pdf', contentType: 'application/pdf' });
  const held = holdSecondRange(phone);
  await tapSettled(phone, button(/^plan\.pdf/));
  await held.reached();
  await phone.tap(button(/^plan\.pdf, PDF · 262 kB of/));
  await phone.until('the request is aborted', () => held.signal.aborted);
  await phone.tap({ ...button(/^plan\.pdf, PDF · 2\.1 MB/), where: ({ state }) => !state.busy });
  assert.ok((await phone.until('it opens', () => phone.viewedFiles[0])).bytes.equals(bytes));
  assert.equal(receivedBytes(phone), bytes.length);
});

for (const fileCacheBytes of [undefined, 0]) {
  test(`calls share a download until the last one cancels, ${fileCacheBytes === 0 ? 'without' : 'with'} a cache`, async (t) => {
    const phone = await start(t, `shares-${fileCacheBytes}`, { fileCacheBytes });
    const bytes = video(3 * MIB);
    const source = await receive(phone, bytes);
    const held = holdSecondRange(phone);
    await phone.run((bench, given) => {
      bench.calls = [1, 2, 3].map(() => {
        const call = { control: new AbortController() };
        const onProgress = (progress) => (call.progress = progress);
        call.result = bench.client
          .localFile(given, { signal: call.control.signal, onProgress })
          .catch(() => 'rejected');
        return call;
      });
    }, source);
    await held.reached();
    assert.equal(await phone.run(({ calls: [{ control, result }] }) => control.abort() ?? result), 'rejected');
    held.resume();
    const uri = await phone.run(async ({ calls }) => (await calls[1].result).release() ?? (await calls[2].result).uri);
    assertSame(uri, bytes);
    assert.equal(receivedBytes(phone), bytes.length);
    assert.deepEqual(await phone.run(({ calls }) => calls.map(({ progress }) => progress.received)), [
      MIB / 4,
      3 * MIB,
      3 * MIB,
    ]);
    await phone.run(async ({ calls }) => (await calls[2].result).release());
    assert.equal(storedFiles(phone).length, fileCacheBytes === 0 ? 0 : 1);
  });
}

test('a call right after a cancellation gets the file', async (t) => {
  const phone = await start(t, 'eli');
  const bytes = video(2 * MIB);
  const again = async ({ client }, source) => {
    const control = new AbortController();
    const onProgress = ({ received }) => received > 0 && control.abort();
    await client.localFile(source, { signal: control.signal, onProgress }).catch(() => {});
    return (await client.localFile(source)).uri;
  };
  assertSame(await phone.run(again, await receive(phone, bytes)), bytes);
});

test('a download outlasts an emptied cache and a purged folder, but not its message', async (t) => {
  const phone = await start(t, 'eve');
  const bytes = video(2 * MIB);
  async function during(disturb) {
    const source = await receive(phone, bytes);
    const held = holdSecondRange(phone);
    const result = localUri(phone, source);
    await held.reached();
    await disturb(source, held);
    held.resume();
    return result;
  }
  const remove = async ({ chat, seq }, held) => {
    await world.bob.remove(chat, seq);
    await phone.until('the request is aborted', () => held.signal.aborted);
  };
  assert.match(await during(remove), /no readable file/);
  await phone.until('its beginning is deleted', () => storedFiles(phone).length === 0);
  assertSame(await during(() => phone.run(({ client }) => client.clearFileCache())), bytes);
  assertSame(await during(() => rmSync(join(phone.folder, 'cache/parley-store'), { recursive: true })), bytes);
});

test('a full disk fails localFile() and send() with `storage`, but not fileDataUrl(), and leaves no file', async (t) => {
  const phone = await start(t, 'fay');
  const bytes = video(5 * MIB);
  const [large, small] = [await receive(phone, bytes), await receive(phone, Buffer.from('Hi'))];
  const uri = phone.writeFile('cache/trip.mp4', bytes);
  phone.options.isDiskFull = true;
  for (const source of [large, small]) assert.match(await localUri(phone, source), /cannot store a download/);
  const dataUrl = ({ client }, { chat, seq, attachment }) => client.fileDataUrl(chat, seq, attachment.ref);
  assert.equal(await phone.run(dataUrl, small), 'data:video/mp4;base64,SGk=');
  assert.ok((await phone.run(dataUrl, large)) === `data:video/mp4;base64,${bytes.toString('base64')}`);
  const send = ({ client }, file) => client.send({ to: 'bob', files: [file] }).catch(({ name }) => name);
  for (const file of [{ uri }, { bytes }]) assert.equal(await phone.run(send, file), 'storage');
  await phone.until('no file is left', () => storedFiles(phone).length === 0);
  phone.options.isDiskFull = false;
  assertSame(await localUri(phone, large), bytes);
});
