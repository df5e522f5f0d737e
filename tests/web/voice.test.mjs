// Voice messages keep the screen on, and have an index in which Android's player can seek.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withIndex } from '../../web/client/view/media/seek_index.js';
import { browser, login, say, startChat, until } from './lib.mjs';

Object.assign(process.env, { PARLEY_MEDIA_FREE_MIN_MIB: '1' });

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

/** Opens a user's notes to self. `prepare` runs in the page before the app. */
async function open(t, user, prepare, argument) {
  const { context, page } = await login(user, 'Ann', {}, (fresh) => fresh.addInitScript(prepare, argument));
  t.after(() => context.close());
  await startChat(page, user);
  await say(page, 'Hello');
  return page;
}

const audioOf = (page) =>
  page.evaluateHandle(async () => {
    const { model } = await import('/app/model.js');
    return model.state((await import('/app/media/playback.js')).Playback).audio;
  });

// ---- the screen ----

/** Runs in the page. Collects the browser's own locks in `locks`. */
function watchLocks() {
  const request = navigator.wakeLock.request.bind(navigator.wakeLock);
  window.locks = [];
  navigator.wakeLock.request = (type) => request(type).then((lock) => window.locks.push(lock) && lock);
}

/** A headless browser refuses wake locks by default. */
async function allowLocks(page) {
  const { targetInfo } = await (await page.context().newCDPSession(page)).send('Target.getTargetInfo');
  const { browserContextId } = targetInfo;
  const session = await browser.newBrowserCDPSession();
  await session.send('Browser.grantPermissions', { permissions: ['wakeLockScreen', 'audioCapture'], browserContextId });
}

/** Runs in the page. A headless page is never hidden, so this does what the browser would. */
async function hideAndShow() {
  for (const hidden of [true, false]) {
    Object.defineProperty(document, 'hidden', { value: hidden, configurable: true });
    if (hidden) await Promise.all(window.locks.map((lock) => lock.release()));
    document.dispatchEvent(new Event('visibilitychange'));
  }
}

test('the screen stays on while a voice message records or plays, and no longer', async (t) => {
  const page = await open(t, 'awake', watchLocks);
  await allowLocks(page);
  const holds = (count, when) =>
    until(`${count} locks are held ${when}`, () =>
      page.evaluate((wanted) => window.locks.filter(({ released }) => !released).length === wanted, count),
    );
  await press(page, 'Record voice');
  await holds(1, 'during a recording');
  await page.evaluate(hideAndShow);
  await holds(1, 'when the page is visible again');
  await press(page, 'Discard');
  await holds(0, 'after a discarded recording');

  await press(page, 'Record voice');
  await page.locator('.recording', { hasNotText: '0:00' }).waitFor();
  await page.click('.recording .send');
  const play = page.locator('.player .play');
  await play.waitFor();
  await holds(0, 'after a sent recording');
  const audio = await audioOf(page);
  await audio.evaluate((element) => (element.loop = true));
  await play.click();
  await holds(1, 'during playback');
  await play.click();
  await holds(0, 'during a pause');
  await play.click();
  await holds(1, 'after the pause');
  await audio.evaluate((element) => (element.loop = false));
  await holds(0, 'at the end');

  await audio.evaluate((element) => (element.loop = true));
  await play.click();
  await holds(1, 'during another playback');
  await startChat(page, 'someone');
  await press(page, 'Stop playing');
  await holds(0, 'after a stop');

  await startChat(page, 'awake');
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.fileUrl = () => new Promise((_, fail) => (window.failLoad = fail));
  });
  await play.dblclick();
  await holds(1, 'after a second click during the load');
  await page.evaluate(() => window.failLoad(new Error('the load has failed')));
  await holds(0, 'after a failed load');
  assert.deepEqual(page.problems, []);
});

// ---- the index ----

/** Returns the elements of a part of a WebM file. Each must have a known size. */
function elementsIn(file, { body, end } = { body: 0, end: file.length }) {
  const elements = [];
  const lengthAt = (at) => 9 - file[at].toString(2).length;
  for (let start = body; start < end; start = elements.at(-1).end) {
    const sizeAt = start + lengthAt(start);
    const inside = sizeAt + lengthAt(sizeAt);
    const size = BigInt.asUintN(7 * lengthAt(sizeAt), BigInt(`0x${file.toString('hex', sizeAt, inside)}`));
    elements.push({ id: file.toString('hex', start, sizeAt), start, body: inside, end: inside + Number(size) });
    assert.ok(elements.at(-1).end <= end, `the element at ${start} ends within its parent`);
  }
  return elements;
}

/** Asserts that each cluster has a cue with its time and position. Returns the times in seconds. */
function webmIndex(file) {
  const all = (parent, wanted) => elementsIn(file, parent).filter(({ id }) => id === wanted);
  const one = (parent, ...path) => path.reduce((found, id) => all(found, id)[0] ?? assert.fail(`no ${id}`), parent);
  const number = ({ body, end }) => file.readUIntBE(body, end - body);
  const segment = one(undefined, '18538067');
  const clusters = all(segment, '1f43b675').map((cluster) => [number(one(cluster, 'e7')), 1, cluster.start]);
  const cues = all(one(segment, '1c53bb6b'), 'bb').map((cue) => [
    number(one(cue, 'b3')),
    number(one(cue, 'b7', 'f7')),
    segment.body + number(one(cue, 'b7', 'f1')),
  ]);
  assert.deepEqual(cues, clusters);
  return [...cues.map(([ms]) => ms), file.readDoubleBE(one(segment, '1549a966', '4489').body)].map((ms) => ms / 1000);
}

/** Asserts that `sidx` has the time and the position of each fragment. Returns the times in seconds. */
function mp4Index(file) {
  const sidx = file.indexOf('sidx') - 4;
  assert.ok(sidx > 0, 'the file has an index');
  const times = [file.readUInt32BE(sidx + 20)];
  let at = sidx + file.readUInt32BE(sidx) + file.readUInt32BE(sidx + 24);
  for (let i = 0; i < file.readUInt16BE(sidx + 30); i++) {
    assert.equal(file.toString('latin1', at + 4, at + 8), 'moof');
    assert.equal(Number(file.readBigUInt64BE(file.indexOf('tfdt', at) + 8)), times.at(-1));
    at += file.readUInt32BE(sidx + 32 + 12 * i);
    times.push(times.at(-1) + file.readUInt32BE(sidx + 36 + 12 * i));
  }
  assert.equal(at, file.length);
  return times.map((time) => time / file.readUInt32BE(sidx + 16));
}

/** Runs in the page. Offers only one format, and collects the recorder's own output in `recorded`. */
function recordOnly(type) {
  window.recorded = [];
  window.MediaRecorder = class extends MediaRecorder {
    static isTypeSupported = (asked) => asked.startsWith(type) && super.isTypeSupported(asked);
    start(ms) {
      this.addEventListener('dataavailable', ({ data }) => window.recorded.push(data));
      super.start(ms);
    }
  };
}

/** Runs in the page. Downloads the last message's file, and decodes it and the recorder's output. */
async function compareWithRecorder() {
  const { client, timeline } = (await import('/app/model.js')).model;
  const { chat, seq, attachments } = timeline.lines.at(-1);
  const file = await client.file(chat, seq, attachments[0].ref);
  const decode = async (blob) =>
    (await new OfflineAudioContext(1, 1, 48000).decodeAudioData(await blob.arrayBuffer())).getChannelData(0);
  const [sent, recorded] = [await decode(file), await decode(new Blob(window.recorded))];
  return {
    type: attachments[0].contentType,
    bytes: [...new Uint8Array(await file.arrayBuffer())],
    seconds: recorded.length / 48000,
    isSame: sent.length === recorded.length && sent.every((sample, i) => sample === recorded[i]),
  };
}

for (const [type, indexOf] of Object.entries({ 'audio/webm': webmIndex, 'audio/mp4': mp4Index })) {
  test(`a voice message in ${type} has an index and a duration, and the recorded sound`, async (t) => {
    const page = await open(t, type.slice(6), recordOnly, type);
    await press(page, 'Record voice');
    await until('three parts are recorded', () =>
      page.evaluate(() => window.recorded.filter(({ size }) => size > 1000).length >= 3),
    );
    await page.click('.recording .send');
    await page.locator('.player .play').waitFor();
    const sent = await page.evaluate(compareWithRecorder);
    assert.deepEqual([sent.type, sent.isSame], [type, true]);
    const times = indexOf(Buffer.from(sent.bytes));
    assert.ok(times.length > 3, `the index has the times ${times}`);

    const audio = await audioOf(page);
    await audio.evaluate((element) => (element.loop = true));
    await page.click('.player .play');
    await until('the message plays', () => audio.evaluate(({ currentTime }) => currentTime > 0));
    assert.ok(Math.abs((await audio.evaluate(({ duration }) => duration)) - times.at(-1)) < 0.1);
    assert.ok(times.at(-1) > sent.seconds - 0.2, `the duration is ${times.at(-1)} of ${sent.seconds} s`);
    assert.deepEqual(page.problems, []);
  });
}

test('a recording with an unexpected layout is sent as it is', async () => {
  const unfragmented = readFileSync('tests/web/videos/sound_only.mp4');
  const incomplete = Buffer.from('1a45dfa39f4286', 'hex');
  for (const type of ['audio/webm', 'audio/mp4', 'audio/ogg'])
    for (const bytes of [unfragmented, incomplete, Buffer.alloc(100), Buffer.alloc(100, 0xff), Buffer.alloc(0)]) {
      const recording = new Blob([bytes], { type });
      assert.deepEqual(await withIndex(recording), [recording]);
    }
});
