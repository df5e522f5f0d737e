// The size and the poster of a video, and videos that the browser cannot decode. Chromium has no HEVC without a GPU.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, caller, login, openChat, say, startChat, until } from './lib.mjs';

Object.assign(process.env, { PARLEY_MEDIA_FREE_MIN_MIB: '1' });

mkdirSync('build/screens', { recursive: true });
const NOTICE = /can’t play this video, which may use HEVC/;

const video = (name) => ({ name, mimeType: 'video/mp4', buffer: readFileSync(`tests/web/videos/${name}`) });

/** Returns the pages of two new users, who have their chat open. Each has only the app's own security policy. */
async function pair(t, prefix) {
  const users = await Promise.all([login(`${prefix}-ann`, 'Ann'), login(`${prefix}-bob`, 'Bob')]);
  t.after(() => Promise.all(users.map(({ context }) => context.close())));
  const [ann, bob] = users.map(({ page }) => page);
  await startChat(ann, `${prefix}-bob`);
  await say(ann, 'Hello');
  await openChat(bob, 'Ann');
  return { ann, bob };
}

async function sendFiles(page, files, text) {
  await page.setInputFiles('#file', files);
  await until('the files are selected', async () => (await page.locator('#chosen li').count()) === files.length);
  await say(page, text);
}

/** Returns the attachments of the message with this text. */
async function attachmentsOf(page, text) {
  await bubble(page, text).waitFor();
  return page.evaluate(
    async (body) => (await import('/app/model.js')).model.timeline.lines.find((one) => one.body === body).attachments,
    text,
  );
}

/** Returns the size of a player's poster, and the strongest color near its top and its bottom. */
const posterOf = (player) =>
  player.evaluate(async ({ poster }) => {
    const image = Object.assign(new Image(), { src: poster });
    await image.decode();
    const context = new OffscreenCanvas(1, 4).getContext('2d');
    context.drawImage(image, 0, 0, 1, 4);
    const colors = [0, 3].map((y) => context.getImageData(0, y, 1, 1).data);
    return [
      image.width,
      image.height,
      ...colors.map(([red, , blue]) => (red > blue + 100 ? 'red' : blue > red + 100 ? 'blue' : 'neither')),
    ];
  });

const sizes = (files) => files.map(({ width, height, preview }) => [width, height, Boolean(preview)]);

async function assertShowsPortrait(page, text) {
  const player = bubble(page, text).locator('video[poster]');
  assert.deepEqual(await posterOf(player), [360, 640, 'blue', 'red']);
  const { width, height } = await player.boundingBox();
  assert.ok(height > width, `the player is ${width} by ${height}`);
}

async function assertRefusesHevc(page, text) {
  await bubble(page, text).getByText(NOTICE).waitFor();
  assert.equal(await bubble(page, text).locator('video').count(), 0);
}

async function assertPlays(page, text) {
  const player = bubble(page, text).locator('video[src]');
  await player.evaluate((element) => element.play());
  await until('the file has played', () => player.evaluate(({ ended }) => ended));
  assert.equal(await bubble(page, text).getByText(NOTICE).count(), 0);
}

test('a video has its size after the rotation and a poster, which shows before the video loads', async (t) => {
  const { ann, bob } = await pair(t, 'poster');
  await bob.route('**/*', (route) => (route.request().resourceType() === 'media' ? undefined : route.continue()));
  await sendFiles(ann, [video('portrait.mp4')], 'Upright');
  assert.deepEqual(sizes(await attachmentsOf(bob, 'Upright')), [
    [720, 1280, false],
    [360, 640, true],
  ]);
  await assertShowsPortrait(bob, 'Upright');
  assert.equal(await bob.locator('video').evaluate(({ readyState }) => readyState), 0);
  await assertPlays(ann, 'Upright');

  await bob.click('#about-group');
  await until('the gallery shows the poster', () =>
    bob.locator('.gallery img').evaluate(({ naturalHeight }) => naturalHeight === 640),
  );
  await bob.screenshot({ path: 'build/screens/video-poster.png' });
  assert.deepEqual([...ann.problems, ...bob.problems], []);
});

test('no poster is missing because its frame was drawn too early', async (t) => {
  const { context, page } = await login('many', 'Ann');
  t.after(() => context.close());
  await startChat(page, 'many');
  await say(page, 'Hello');
  await page.setInputFiles('#file', Array(10).fill(video('portrait.mp4')));
  await page.locator('#chosen li').nth(9).waitFor();
  assert.equal(await page.locator('#chosen img').count(), 10);
});

test('posters come before thumbnails, and a video without room for one keeps its size', async (t) => {
  const { ann, bob } = await pair(t, 'room');
  const jpeg = readFileSync('sdk/conformance/vectors/rotated.jpg');
  const photo = { name: 'large.jpg', mimeType: 'image/jpeg', buffer: Buffer.concat([jpeg, Buffer.alloc(200000)]) };
  const pdf = { name: 'a.pdf', mimeType: 'application/pdf', buffer: Buffer.alloc(9) };
  await sendFiles(ann, [photo, video('portrait.mp4'), video('portrait.mp4'), ...Array(6).fill(pdf)], 'Nine');
  const files = await attachmentsOf(bob, 'Nine');
  assert.equal(files.length, 10);
  assert.deepEqual(sizes(files.slice(1, 5)), [
    [720, 1280, false],
    [360, 640, true],
    [720, 1280, false],
    [undefined, undefined, false],
  ]);
});

test('a browser without HEVC says so, but plays an MP4 file that has only sound', async (t) => {
  const { ann, bob } = await pair(t, 'hevc');
  for (const name of ['hevc.mp4', 'hevc_silent.mp4']) {
    await sendFiles(ann, [video(name)], `Watch ${name}`);
    assert.deepEqual(sizes(await attachmentsOf(bob, `Watch ${name}`)), [[undefined, undefined, false]]);
    await assertRefusesHevc(bob, `Watch ${name}`);
  }
  const download = bob.waitForEvent('download');
  await bob.getByRole('button', { name: /^Save hevc\.mp4/ }).click();
  assert.equal((await download).suggestedFilename(), 'hevc.mp4');

  await sendFiles(ann, [video('sound_only.mp4')], 'Listen');
  await assertPlays(bob, 'Listen');
  assert.deepEqual([...ann.problems, ...bob.problems], []);
});

test("a phone's HEVC video has its poster and the notice, in the chat and in the viewer", async (t) => {
  const { context, page } = await login('viewer-bob', 'Bob', { bypassCSP: true });
  t.after(() => context.close());
  const phone = caller('viewer-ann', 'Ann');
  const { chat } = await phone('send', { to: 'viewer-bob', body: 'Hello' });
  async function upload({ name, mimeType, buffer }, more) {
    const file = { content_type: mimeType, size: buffer.length };
    const { url, ref } = await phone('upload', { chat, ...file });
    await fetch(new URL(url, page.url()), { method: 'PUT', headers: { 'Content-Type': mimeType }, body: buffer });
    return { ref, name, ...file, ...more };
  }
  const image = { name: 'a.jpg', mimeType: 'image/jpeg', buffer: readFileSync('sdk/conformance/vectors/rotated.jpg') };
  async function send(name) {
    const file = await upload(video(name), { width: 1280, height: 720 }); // the size before the rotation
    const poster = await upload(image, { width: 360, height: 640, preview: true });
    await phone('send', { chat, body: `Watch ${name}`, attachments: [file, poster] });
  }
  // The viewer must be the first to load these two, so they are far from the end of the chat.
  for (const name of ['hevc_silent.mp4', 'hevc.mp4']) await send(name);
  for (let i = 0; i < 8; i++) await phone('send', { chat, body: 'line\n'.repeat(20) });
  const { seq } = await phone('send', { chat, attachments: [await upload(image)] });
  await caller('viewer-bob', 'Bob')('read', { chat, seq });
  await until('the chat is read', () =>
    page.evaluate(
      async ([id, last]) => (await import('/app/model.js')).model.client.chat(id)?.readSeq === last,
      [chat, seq],
    ),
  );
  await openChat(page, 'Ann');
  await page.getByRole('button', { name: /^Open a\.jpg/ }).click();
  for (const name of ['hevc.mp4', 'hevc_silent.mp4']) {
    await page.click('#viewer-previous');
    await page.locator('#viewer', { hasText: name }).getByText(NOTICE).waitFor();
    assert.equal(await page.locator('#viewer video').count(), 0);
  }
  await page.keyboard.press('Escape');

  await assertRefusesHevc(page, 'Watch hevc.mp4');
  const poster = bubble(page, 'Watch hevc.mp4').locator('img.poster');
  await poster.scrollIntoViewIfNeeded();
  await until('the poster has loaded', () => poster.evaluate(({ naturalWidth }) => naturalWidth > 1));
  const { width, height } = await poster.boundingBox();
  assert.ok(height > width, `the poster is ${width} by ${height}`);
  assert.deepEqual(await findings(page), []);
  await page.screenshot({ path: 'build/screens/video-hevc.png' });
});
