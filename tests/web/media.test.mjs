// Albums, the photo viewer, media players, location metadata in photos, the thread panel and server-side search.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import {
  bodies,
  bubble,
  choose,
  closeChat,
  login,
  numbered,
  openChat,
  say,
  sayAll,
  startChat,
  until,
  warnsBeforeUnload,
} from './lib.mjs';
import { exif, jpegSegment, PLACE, pngChunk } from './photos.mjs';

Object.assign(process.env, { PARLEY_MEDIA_FREE_MIN_MIB: '1' });

mkdirSync('build/screens', { recursive: true });
const DESKTOP = { bypassCSP: true, viewport: { width: 1280, height: 760 } };
const PHONE = {
  bypassCSP: true,
  viewport: { width: 360, height: 700 },
  hasTouch: true,
  isMobile: true,
  colorScheme: 'dark',
};

let ann, bob;
async function people() {
  if (ann) return;
  [ann, bob] = (await Promise.all([login('ann', 'Ann', DESKTOP), login('bob', 'Bob', { ...PHONE, locale: 'ar' })])).map(
    ({ page }) => page,
  );
  await startChat(ann, 'bob');
  await say(ann, 'Hello');
  await openChat(bob, 'Ann');
}
async function check(page, name) {
  assert.deepEqual(await findings(page), [], name);
  assert.deepEqual(page.problems, []);
  await page.screenshot({ path: `build/screens/media-${name}.png` });
}

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();
const audioOf = (page) =>
  page.evaluateHandle(async () => {
    const { model } = await import('/app/model.js');
    return model.state((await import('/app/media/playback.js')).Playback).audio;
  });
const pdf = (name) => ({ name, mimeType: 'application/pdf', buffer: Buffer.alloc(9) });

/** Returns a 300 × 200 image. */
async function image(name, mimeType, hue = 0) {
  const url = await ann.evaluate(
    ([type, color]) => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 300, height: 200 });
      Object.assign(canvas.getContext('2d'), { fillStyle: `hsl(${color} 50% 50%)` }).fillRect(0, 0, 300, 200);
      return canvas.toDataURL(type);
    },
    [mimeType, hue],
  );
  return { name, mimeType, buffer: Buffer.from(url.split(',')[1], 'base64') };
}
const insert = (file, at, bytes) => ({
  ...file,
  buffer: Buffer.concat([file.buffer.subarray(0, at), bytes, file.buffer.subarray(at)]),
});

async function sendFiles(files, text, beforeSending = async () => {}) {
  await ann.setInputFiles('#file', files);
  await ann
    .locator('#chosen li')
    .nth(files.length - 1)
    .waitFor();
  await beforeSending();
  await say(ann, text);
  await bubble(ann, text).locator('.mark:not(.sending)').waitFor();
}

/** Downloads the files of the last message as the recipient, and decodes them. */
async function received(text) {
  await bubble(bob, text).waitFor();
  return bob.evaluate(async () => {
    const { client, timeline } = (await import('/app/model.js')).model;
    const { chat, seq, attachments } = timeline.lines.at(-1);
    const read = async ({ ref, name }) => {
      const blob = await (await fetch(await client.fileUrl(chat, seq, ref))).blob();
      const { width, height } = await createImageBitmap(blob).catch(() => ({}));
      return { name, shape: `${width}x${height}`, bytes: [...new Uint8Array(await blob.arrayBuffer())] };
    };
    return Promise.all(attachments.map(read));
  });
}

test('photos lose their location and keep their orientation, unless they are sent as files', async () => {
  await people();
  const jpeg = insert(
    await image('a.jpg', 'image/jpeg'),
    2,
    jpegSegment(0xe1, Buffer.concat([Buffer.from('Exif\0\0'), exif(6)])),
  );
  const png = await image('b.png', 'image/png', 60);
  const rotated = { ...insert(png, 33, pngChunk('eXIf', exif(6))), name: 'c.png' };
  await sendFiles([jpeg, insert(png, 33, pngChunk('eXIf', exif(1))), rotated], 'Private', () => check(ann, 'chosen'));
  const files = await received('Private');
  assert.deepEqual(
    files.map(({ name, shape }) => `${name} ${shape}`),
    ['a.jpg 200x300', 'b.png 300x200', 'c.png 200x300'],
  );
  for (const { name, bytes } of files) assert.ok(!Buffer.from(bytes).includes(PLACE), name);

  await sendFiles([jpeg], 'Original', () => ann.getByLabel('Send as file').check());
  assert.deepEqual(Buffer.from((await received('Original'))[0].bytes), jpeg.buffer);

  const vector = (name) => readFileSync(`sdk/conformance/vectors/${name}`);
  for (const [name, mimeType] of Object.entries({ 'photo.heic': 'image/heic', 'video.mov': 'video/quicktime' })) {
    await sendFiles([{ name, mimeType, buffer: vector(name) }], `Clean ${name}`);
    const [{ bytes }] = await received(`Clean ${name}`);
    assert.ok(vector(name.replace('.', '.clean.')).equals(Buffer.from(bytes)), name);
  }

  const uncleaned = { 'd.heic': 'image/heic', 'e.mov': 'video/quicktime', 'f.HEIC': 'application/octet-stream' };
  for (const [name, mimeType] of Object.entries(uncleaned)) {
    await ann.setInputFiles('#file', { name, mimeType, buffer: Buffer.alloc(50, 1) });
    await ann.locator('#chosen', { hasText: 'with any location data' }).getByRole('button').click();
  }
});

test('photos form an album, and the viewer steps through the chat beyond the loaded messages', async () => {
  await people();
  await sendFiles([await image('old.png', 'image/png')], 'Old');
  await sayAll(ann, numbered('note', 55));
  await sendFiles(await Promise.all([1, 2, 3, 4, 5].map((n) => image(`${n}.png`, 'image/png', n * 60))), 'Album');
  await ann.reload();
  const tiles = bubble(ann, 'Album').locator('.album img');
  await until('the album has loaded', () =>
    tiles.evaluateAll((all) => all.filter((img) => img.naturalWidth === 300).length === 5),
  );
  assert.equal(await bubble(ann, 'Old').count(), 0);
  const tops = await tiles.evaluateAll((all) => all.map((img) => img.getBoundingClientRect().top));
  assert.equal(new Set(tops).size, 2, 'five photos fill two rows');
  await check(ann, 'album');

  const shows = (page, name) => page.locator(`#viewer img[alt="${name}"]`).waitFor();
  await tiles.nth(1).click();
  await ann.locator('#viewer', { hasText: '2 of 5' }).waitFor();
  await check(ann, 'viewer');
  await ann.keyboard.press('ArrowLeft');
  await shows(ann, '1.png');
  await ann.click('#viewer-previous');
  await shows(ann, 'old.png');
  await ann.keyboard.press('ArrowRight');
  await shows(ann, '1.png');
  await ann.keyboard.press('Escape');

  await bubble(bob, 'Album').locator('.album img').nth(3).tap();
  await shows(bob, '4.png');
  await bob.locator('#viewer img').evaluate((target) => {
    const at = (clientX) => [new Touch({ identifier: 1, target, clientX, clientY: 300 })];
    target.dispatchEvent(new TouchEvent('touchstart', { bubbles: true, touches: at(50) }));
    target.dispatchEvent(new TouchEvent('touchend', { bubbles: true, changedTouches: at(250) }));
  });
  await shows(bob, '5.png'); // Bob's layout is right-to-left, so a swipe to the right shows the next photo.
  assert.equal(await bob.getAttribute('#viewer-next', 'aria-disabled'), 'true');
  await check(bob, 'viewer-phone');
  await bob.keyboard.press('Escape');
});

test('audio and video play in the message, one at a time', async () => {
  await people();
  const wave = Buffer.alloc(240044, 128); // 30 seconds of 8-bit silence at 8 kHz
  wave.write(
    'RIFF\xa4\xa9\x03\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x40\x1f\0\0\x01\0\x08\0data\x80\xa9\x03\0',
    'latin1',
  );
  const clip = await ann.evaluate(async () => {
    const canvas = document.createElement('canvas');
    const context = canvas.getContext('2d');
    const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm;codecs=vp8' });
    const parts = [];
    const timer = setInterval(() => Object.assign(context, { fillStyle: 'teal' }).fillRect(0, 0, 300, 150), 20);
    recorder.ondataavailable = ({ data }) => parts.push(data) && new Blob(parts).size > 400 && recorder.stop();
    recorder.start(50);
    await new Promise((done) => (recorder.onstop = done));
    clearInterval(timer);
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
  });
  await sendFiles(
    [
      { name: 'song.wav', mimeType: 'audio/wav', buffer: wave },
      { name: 'clip.webm', mimeType: 'video/webm', buffer: Buffer.from(clip) },
      { name: 'broken.mp4', mimeType: 'video/mp4', buffer: Buffer.alloc(500, 1) },
    ],
    'Listen',
  );
  await until('the players are ready', () =>
    ann.locator('video').evaluateAll((all) => all.length === 1 && all.every(({ readyState }) => readyState > 0)),
  );
  await ann.locator('button.attachment', { hasText: 'broken.mp4' }).waitFor(); // an unplayable file is a download
  await press(ann, 'Play song.wav');
  await ann.locator('.player', { hasText: '/ 0:30' }).waitFor();
  const audio = await audioOf(ann);
  await audio.evaluate((element) => (element.loop = true)); // the next steps can outlast the song
  await choose(ann, 'Listen', 'Reply');
  await say(ann, 'Still playing');
  await bubble(ann, 'Listen').locator('.thread-link').waitFor();
  assert.equal(await audio.evaluate(({ paused }) => paused), false, 'a change of the message does not stop playback');
  await startChat(ann, 'ann');
  await ann.locator('.now-playing').waitFor();
  const left = await audio.evaluate(({ currentTime }) => currentTime);
  await until('the audio plays on', async () => (await audio.evaluate(({ currentTime }) => currentTime)) > left);
  await ann.screenshot({ path: 'build/screens/media-now-playing.png' });
  await press(ann, 'song.wav');
  await ann.locator('video[src]').evaluate((element) => element.play());
  await until('the audio is paused', () => audio.evaluate(({ paused }) => paused));
  await check(ann, 'players');
  await check(bob, 'players-phone');
});

test('a text waits for the file before it, but not for a canceled upload', async () => {
  await people();
  async function sendBoth(caption, text) {
    const held = [];
    await ann.route('**/v1/media/**', (route) =>
      route.request().method() === 'PATCH' ? held.push(route) : route.continue(),
    );
    await ann.setInputFiles('#file', pdf('Invoice.pdf'));
    await ann.locator('#chosen li').waitFor();
    await say(ann, caption);
    await say(ann, text);
    await until('the upload has started', () => held.length > 0);
    assert.deepEqual((await bodies(ann)).slice(-2), [caption, text]);
    return held[0];
  }
  await (await sendBoth('The invoice', 'Please pay it')).continue();
  await bubble(bob, 'Please pay it').waitFor();
  assert.deepEqual((await bodies(bob)).slice(-2), ['The invoice', 'Please pay it']);
  await sendBoth('Canceled', 'After canceling');
  await ann.click('.upload .cancel');
  await bubble(bob, 'After canceling').waitFor();
  await ann.click('#chosen button');
  await sendBoth('Interrupted', 'After reloading');
  await until('both are stored', async () => !(await warnsBeforeUnload(ann)));
  await ann.route('**/v1/media/**', (route) => route.continue());
  await ann.reload();
  for (const text of ['Interrupted', 'After reloading']) await bubble(bob, text).waitFor();
  await ann.unroute('**/v1/media/**');
});

test('an edit removes a caption and keeps the file', async () => {
  await people();
  await sendFiles([pdf('Tickets.pdf')], 'Wrong caption');
  await bubble(bob, 'Wrong caption').waitFor();
  await choose(ann, 'Wrong caption', 'Edit');
  await say(ann, '');
  await bubble(bob, 'Wrong caption').waitFor({ state: 'detached' });
  await bob.locator('.attachment', { hasText: 'Tickets.pdf' }).waitFor();
});

test('a voice message is recorded and played, and leaving the chat turns the microphone off', async () => {
  await people();
  const streams = await ann.evaluateHandle(() => {
    const all = [];
    const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    navigator.mediaDevices.getUserMedia = (what) => open(what).then((stream) => all.push(stream) && stream);
    return all;
  });
  async function record() {
    await press(ann, 'Record voice');
    await ann.locator('.recording', { hasNotText: '0:00' }).waitFor();
  }
  await press(ann, 'Record voice');
  await press(ann, 'Discard');
  await record();
  await ann.screenshot({ path: 'build/screens/media-recording.png' });
  await ann.keyboard.press('Enter');
  await ann.locator('.chats .preview', { hasText: 'Voice message' }).waitFor();
  const audio = await audioOf(bob);
  await audio.evaluate((element) => (element.loop = true));
  await bob.locator('.player:has(.waveform) .play').tap();
  await until('the recording plays', () => audio.evaluate(({ currentTime }) => currentTime > 0));
  await closeChat(bob);
  await bob.locator('.now-playing:visible .name').tap();
  await bob.locator('.player:has(.waveform) .play').tap();

  await record();
  await startChat(ann, 'ann');
  await until('the microphone is off', () => streams.evaluate((all) => all.every(({ active }) => !active)));
  await openChat(ann, 'Bob');
  await ann.locator('#chosen li', { hasText: 'Voice message' }).getByRole('button').click();
});

test('a link preview is a card that loads nothing from another origin', async () => {
  await people();
  await ann.evaluate(async () => {
    const { client, openId: chat } = (await import('/app/model.js')).model;
    const url = 'https://bakery.example/rye';
    const { seq } = await client.send({ chat, body: `Try ${url}` });
    const image = `http://localhost:${location.port}/app/icon.svg`;
    await client.editMetadata(chat, seq, {
      link_preview: { url, image, title: 'Rye bread', description: 'A <b>simple</b> recipe.' },
    });
  });
  const card = bob.locator('.link-card', { hasText: 'A <b>simple</b> recipe.' });
  assert.equal(await card.getAttribute('href'), 'https://bakery.example/rye');
  assert.equal(await card.locator('img').count(), 0);
  await check(bob, 'card-phone');
});

test('the info panel lists photos and files, and a photo can be zoomed', async () => {
  await people();
  await ann.click('#about-group');
  await sendFiles([await image('map.png', 'image/png', 200), pdf('Route.pdf')], 'Trip');
  await ann.click('.gallery img[alt="map.png"]');
  const box = (page) => page.locator('#viewer img').boundingBox();
  const hasWidth = (page, px) =>
    until(`the photo is ${px} px wide`, async () => Math.round((await box(page))?.width) === px);
  await hasWidth(ann, 300);
  await press(ann, 'Zoom in');
  await hasWidth(ann, 450);
  await ann.keyboard.press('0');
  await ann.dblclick('#viewer img');
  await hasWidth(ann, 750);
  await ann.mouse.wheel(0, -3000);
  await hasWidth(ann, 2400);
  await ann.mouse.down();
  await ann.mouse.move(1270, 400);
  await ann.mouse.up();
  assert.equal(Math.round((await box(ann)).x), 0, 'a drag stops at the edge of the photo');
  await ann.keyboard.press('Escape');
  await check(ann, 'gallery');
  await press(ann, 'Files');
  await ann.locator('.shared-file', { hasText: 'Route.pdf' }).waitFor();
  await ann.screenshot({ path: 'build/screens/media-gallery-files.png' });
  await ann.click('#panel-close');

  await bubble(bob, 'Trip').locator('img').tap();
  await hasWidth(bob, 300);
  const touch = await bob.context().newCDPSession(bob);
  for (const [type, ...fingers] of [['touchStart', 140, 220], ['touchMove', 100, 260], ['touchEnd']])
    await touch.send('Input.dispatchTouchEvent', { type, touchPoints: fingers.map((x, id) => ({ x, y: 380, id })) });
  await hasWidth(bob, 600);
  await bob.keyboard.press('Escape');
});

test('a thread shows its reply count, and opens in a panel with its own composer', async () => {
  await people();
  const inPanel = (page) => page.locator('#panel .bubble .body').allTextContents();
  const has = (page, ...texts) =>
    until(`the thread has ${texts}`, async () => String(await inPanel(page)) === String(texts));
  await say(ann, 'Lunch?');
  await bubble(ann, 'Lunch?').locator('.mark:not(.sending)').waitFor();
  await choose(ann, 'Lunch?', 'Reply in thread');
  await ann.locator('#thread-text:focus').waitFor();
  await ann.keyboard.type('At noon @B');
  await ann.locator('#panel').getByRole('option', { name: 'Bob' }).waitFor();
  for (const key of ['Enter', 'Backspace', 'Enter']) await ann.keyboard.press(key);
  await bubble(ann, 'Lunch?').getByRole('button', { name: '1 reply' }).waitFor();
  await say(ann, 'Unrelated');

  await bubble(bob, 'Lunch?').locator('.thread-link').tap();
  await has(bob, 'Lunch?', 'At noon @Bob');
  await bob.fill('#thread-text', 'حسنًا');
  assert.ok(!(await warnsBeforeUnload(bob)), 'the draft is stored');
  await bob.tap('#panel [type=submit]');
  await has(ann, 'Lunch?', 'At noon @Bob', 'حسنًا');
  await bubble(ann, 'Lunch?').getByRole('button', { name: '2 replies' }).waitFor();

  await choose(ann, 'حسنًا', 'Reply');
  await ann.setInputFiles('#thread-file', {
    name: 'Menu of the day.pdf',
    mimeType: 'application/pdf',
    buffer: Buffer.alloc(9),
  });
  await ann.locator('#thread-chosen li').waitFor();
  await check(ann, 'thread');
  // When an upload is canceled, the file, the text and the reply target return to the thread's composer.
  await ann.route('**/v1/media/**', (route) => route.abort());
  await ann.keyboard.type('Menu');
  await ann.keyboard.press('Enter');
  await ann.click('#panel .upload .cancel');
  await ann.locator('#thread-chosen li').waitFor();
  assert.deepEqual([await ann.inputValue('#thread-text'), await ann.inputValue('#text')], ['Menu', '']);
  assert.equal(await ann.locator('#chosen li').count(), 0);
  await ann.unroute('**/v1/media/**');
  await ann.keyboard.press('Enter');
  await bob
    .locator('#panel .bubble', { hasText: 'Menu of the day.pdf' })
    .locator('.quote', { hasText: 'حسنًا' })
    .waitFor();
  assert.equal(await bob.locator('#panel .quote').count(), 1, 'replies do not repeat the first message');
  await check(bob, 'thread-phone');
  await bob.goBack();
  await bob.locator('#text').waitFor();

  // A reload reopens the thread, although its first message is no longer among the loaded ones.
  await ann.evaluate(async () => {
    const { model } = await import('/app/model.js');
    const reply = (i) => ({ chat: model.openId, body: `reply ${i}`, replyTo: model.thread.first });
    await Promise.all(Array.from({ length: 55 }, (_, i) => model.client.send(reply(i))));
  });
  await ann.reload();
  await ann.click('#thread-earlier');
  await ann.locator('#panel .divider', { hasText: '58 replies' }).waitFor();
  await until('all replies are loaded', async () => (await inPanel(ann)).length === 59);
  await ann.click('#panel-close');
});

test('offline, a thread shows the loaded replies and queues an answer, and search resumes later', async () => {
  await people();
  let isCut = false;
  const sockets = [];
  const { page, context } = await login('cyd', 'Cyd', { ...DESKTOP, serviceWorkers: 'allow' }, (fresh) =>
    fresh.routeWebSocket(/./, (socket) => (isCut ? socket.close() : sockets.push(socket) && socket.connectToServer())),
  );
  await startChat(page, 'cyd');
  await say(page, 'Plan');
  await bubble(page, 'Plan').locator('.mark:not(.sending)').waitFor();
  // The search panel loads on demand, so it needs the worker's cache.
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  isCut = true;
  await context.setOffline(true);
  for (const socket of sockets) await socket.close();
  await choose(page, 'Plan', 'Reply in thread');
  await page.fill('#thread-text', 'Later');
  await page.press('#thread-text', 'Enter');
  await page.locator('#panel .bubble', { hasText: 'Later' }).locator('.mark.sending').waitFor();
  assert.deepEqual(await page.locator('#panel .body').allTextContents(), ['Plan', 'Later']);
  await page.click('#find-here');
  await page.fill('#find', 'plan');
  const note = page.getByText('Only the messages on this device were searched.');
  await note.waitFor();
  assert.equal(await page.locator('.found').count(), 1);
  isCut = false;
  await context.setOffline(false);
  await note.waitFor({ state: 'detached' });
  await bubble(page, 'Plan').getByRole('button', { name: '1 reply' }).waitFor();
  await context.close();
});

test('threads work in a group, and a subscriber who may not post can read one in a channel', async () => {
  await people();
  for (const [name, create] of [
    ['Team', 'createGroup'],
    ['News', 'createChannel'],
  ]) {
    await ann.evaluate(
      async ([title, method]) => void (await (await import('/app/model.js')).model.client[method](title, ['bob'])),
      [name, create],
    );
    await openChat(ann, name);
    await ann.locator('#chat-title', { hasText: name }).waitFor();
    await say(ann, 'Agenda');
    await bubble(ann, 'Agenda').locator('.mark:not(.sending)').waitFor();
    await choose(ann, 'Agenda', 'Reply in thread');
    await ann.locator('#thread-text:focus').waitFor();
    await ann.fill('#thread-text', 'First item');
    await ann.press('#thread-text', 'Enter');
    await bubble(ann, 'Agenda').getByRole('button', { name: '1 reply' }).waitFor();
    await ann.click('#panel-close');

    await bob.tap('#back');
    await openChat(bob, name);
    await bubble(bob, 'Agenda').locator('.thread-link').tap();
    await bob.locator('#panel .bubble', { hasText: 'First item' }).waitFor();
    assert.equal(await bob.locator('#thread-text').isVisible(), name === 'Team');
    await bob.tap('#panel-close');
  }
  await openChat(ann, 'Bob');
  await ann.locator('#chat-title', { hasText: 'Bob' }).waitFor();
});

test('in a new browser, search finds old messages and file names on the server', async () => {
  await people();
  await sendFiles([{ name: 'Budget 2027.pdf', mimeType: 'application/pdf', buffer: Buffer.alloc(9) }], 'Numbers');
  await say(ann, 'A **bold** idea');
  await sayAll(ann, numbered('entry', 60));
  const { page } = await login('bob', 'Bob', DESKTOP);
  await page.click('#find-all');
  await page.fill('#find', 'entry');
  await page.locator('#find-count', { hasText: '50 or more' }).waitFor();
  await page.click('#find-more');
  await page.locator('#find-count', { hasText: '60 messages' }).waitFor();
  await page.fill('#find', 'idea');
  await page.locator('.found', { hasText: 'A bold idea' }).waitFor(); // without its Markdown markers
  await page.fill('#find', 'budg');
  await page.locator('#find-count', { hasText: '1 message' }).waitFor();
  assert.deepEqual(await page.locator('.found mark').allTextContents(), ['Budg']);
  await page.locator('.found', { hasText: 'Budget 2027.pdf' }).click();
  await bubble(page, 'Numbers').waitFor();
  await check(page, 'search');
});
