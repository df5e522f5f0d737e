// File attachments: picking, pasting and dropping, thumbnails, layout stability and rejected uploads.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { warnsBeforeUnload, base, browser, data, login, openChat, pick, say, startChat, token, until } from './lib.mjs';

Object.assign(process.env, {
  PARLEY_MEDIA_DIR: join(data, 'media'),
  PARLEY_MEDIA_MAX_MIB: '3',
  PARLEY_MEDIA_FREE_MIN_MIB: '1',
  PARLEY_MEDIA_TYPES: 'image/* application/pdf text/html audio/wav',
});

const dir = 'build/screens';
mkdirSync(dir, { recursive: true });

// Generates a PNG of this size in the browser.
const draw = async (page, width, height) =>
  Buffer.from(
    await page.evaluate(
      async ([w, h]) => {
        const canvas = new OffscreenCanvas(w, h);
        const context = canvas.getContext('2d');
        for (let i = 0; i < 400; i++) {
          context.fillStyle = `hsl(${(i * 47) % 360} 60% ${30 + (i % 5) * 10}%)`;
          context.fillRect((i % 20) * (w / 20), Math.floor(i / 20) * (h / 20), w / 20, h / 20);
        }
        const bytes = new Uint8Array(await (await canvas.convertToBlob({ type: 'image/png' })).arrayBuffer());
        return [...bytes];
      },
      [width, height],
    ),
  );
const noisy = (name, bytes) => ({
  name,
  mimeType: 'image/png',
  buffer: Buffer.concat([bytes, Buffer.alloc(200000, 7)]),
}); // decoders ignore bytes after the end of a PNG
const notice = (page, text) => page.locator('#notice', { hasText: text }).waitFor();
const sizes = (page) =>
  page.locator('.bubble img.picture').evaluateAll((all) => all.map((img) => `${img.clientWidth}x${img.clientHeight}`));

// Simulates a paste or a drop of files.
const give = (page, event, selector, files) =>
  page.evaluate(
    ([type, to, list]) => {
      const transfer = new DataTransfer();
      for (const { name, type: kind, bytes } of list)
        transfer.items.add(new File([Uint8Array.from(bytes)], name, { type: kind }));
      const target = deep.one(to);
      if (type === 'paste')
        target.dispatchEvent(new ClipboardEvent('paste', { clipboardData: transfer, bubbles: true, cancelable: true }));
      else
        for (const one of ['dragover', 'drop'])
          target.dispatchEvent(new DragEvent(one, { dataTransfer: transfer, bubbles: true, cancelable: true }));
    },
    [event, selector, files],
  );

test('the recipient can view a sent image and download a sent file', async () => {
  const ann = (await login('ann', 'Ann', { bypassCSP: true, viewport: { width: 1200, height: 760 } })).page;
  const bob = (
    await login('bob', 'Bob', { bypassCSP: true, colorScheme: 'dark', viewport: { width: 320, height: 600 } })
  ).page;
  await startChat(ann, 'bob');
  await say(ann, 'look');
  const picture = await draw(ann, 1200, 800);
  await ann.setInputFiles('#file', [
    noisy('hall.png', picture),
    { name: 'plan.pdf', mimeType: 'application/pdf', buffer: Buffer.alloc(5000, 1) },
  ]);
  await ann.locator('#chosen li').nth(1).waitFor();
  assert.deepEqual(await findings(ann), [], 'selected files');
  assert.ok(await warnsBeforeUnload(ann));
  await ann.screenshot({ path: `${dir}/files-chosen.png` });
  await ann.fill('#text', 'The hall');
  await ann.press('#text', 'Enter');
  assert.equal(await ann.locator('#chosen').count(), 0);

  await openChat(bob, 'Ann');
  const shown = bob.locator('.bubble img.picture');
  await shown.waitFor();
  assert.equal(await shown.getAttribute('alt'), 'hall.png');
  const early = await sizes(bob);
  await until('the image has loaded', () => shown.evaluate((img) => img.complete && img.src.startsWith('blob:')));
  assert.deepEqual(await sizes(bob), early, 'no layout shift');
  assert.ok((await shown.evaluate((img) => img.naturalWidth)) < 1200, 'the thumbnail is shown');
  assert.deepEqual(await findings(bob), [], 'an image and a file');
  await bob.screenshot({ path: `${dir}/files-phone.png` });
  await ann.screenshot({ path: `${dir}/files-sent.png` });

  await shown.click();
  await until('the original has loaded', () => bob.locator('#viewer img').evaluate((img) => img.naturalWidth === 1200));
  assert.deepEqual(await findings(bob), [], 'the image viewer');
  await bob.screenshot({ path: `${dir}/files-viewer.png` });
  await bob.keyboard.press('Escape');
  const saved = bob.waitForEvent('download');
  await bob.getByRole('button', { name: 'Save plan.pdf' }).click();
  assert.deepEqual(readFileSync(await (await saved).path()), Buffer.alloc(5000, 1));
  assert.deepEqual([...ann.problems, ...bob.problems], []);
  for (const page of [ann, bob]) await page.context().close();
});

test('an image that the browser cannot decode is shown as a file and is not retried', async () => {
  const people = await Promise.all([login('eva', 'Eva'), login('fin', 'Fin')]);
  const [eva, fin] = people.map(({ page }) => page);
  await startChat(eva, 'fin');
  await eva.setInputFiles('#file', [{ name: 'IMG_1.heic', mimeType: 'image/heic', buffer: Buffer.alloc(5000, 1) }]);
  await eva.locator('#chosen li').waitFor();
  await eva.press('#text', 'Enter');
  let loads = 0;
  fin.on('request', (request) => (loads += Number(request.url().includes('/v1/media/'))));
  await openChat(fin, 'Eva');
  for (const page of [eva, fin]) await page.getByRole('button', { name: 'Save IMG_1.heic' }).waitFor();
  assert.equal(await fin.locator('.bubble img.picture').count(), 0);
  assert.ok(loads <= 2, `${loads} times`);

  // Simulates a sender whose browser can decode the HEIC image. Such a sender attaches a thumbnail that every browser
  // can show.
  const bytes = [...(await draw(eva, 400, 300))];
  await eva.evaluate(async (small) => {
    const { model } = await import('/app/model.js');
    const [chat, type] = [model.openId, { contentType: 'image/png' }];
    const file = await model.client.upload({ chat }, new Blob([new Uint8Array(6000)]), {
      name: 'IMG_2.heic',
      contentType: 'image/heic',
    });
    const preview = await model.client.upload({ chat }, new Blob([Uint8Array.from(small)]), {
      name: 'IMG_2.png',
      ...type,
    });
    await model.client.send({
      chat,
      attachments: [
        { ...file, width: 4000, height: 3000 },
        { ...preview, preview: true },
      ],
    });
  }, bytes);
  await fin.getByRole('button', { name: 'Open IMG_2.heic' }).click();
  await until('the thumbnail has loaded', () => fin.locator('#viewer img').evaluate((img) => img.naturalWidth === 400));
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
});

test('files can be pasted, dropped, removed and cancelled, and disallowed files are rejected', async () => {
  const { page, context } = await login('cyd', 'Cyd');
  await startChat(page, 'cyd');
  const bytes = [...(await draw(page, 40, 30))];
  await give(page, 'paste', '#text', [{ name: 'image.png', type: 'image/png', bytes }]);
  await page.locator('#chosen li').waitFor();
  await give(page, 'drop', '#messages', [{ name: 'b.png', type: 'image/png', bytes }]);
  await page.locator('#chosen li').nth(1).waitFor();
  await page.getByRole('button', { name: 'Remove b.png' }).click();
  assert.deepEqual(await page.locator('#chosen .name').allTextContents(), ['image.png']);

  await page.setInputFiles('#file', { name: 'a.zip', mimeType: 'application/zip', buffer: Buffer.alloc(10) });
  await notice(page, '“a.zip” can’t be sent. Allowed file types: images, PDF');
  await page.setInputFiles('#file', { name: 'big.png', mimeType: 'image/png', buffer: Buffer.alloc(4000000) });
  await notice(page, '“big.png” is too large (4 MB). The maximum file size is 3.1 MB.');

  // While the media endpoint is unreachable, the upload shows its progress and can be cancelled.
  let isBroken = true;
  await page.route('**/v1/media/**', (route) => (isBroken ? route.abort() : route.continue()));
  await page.fill('#text', 'slow');
  await page.press('#text', 'Enter');
  await page.locator('.upload progress').waitFor();
  await page.screenshot({ path: `${dir}/files-upload.png` });
  await page.getByRole('button', { name: 'Cancel' }).click();
  assert.equal(await page.inputValue('#text'), 'slow');
  assert.equal(await page.locator('#chosen li').count(), 1);
  await page.press('#text', 'Enter');
  await page.locator('.upload progress').waitFor();
  isBroken = false;
  await page.locator('.bubble', { hasText: 'slow' }).locator('.mark.sent, .mark.read, .mark.delivered').waitFor();
  assert.deepEqual(await sizes(page), ['60x60']);
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('an interrupted upload continues, and the SDK downloads its image', async () => {
  const { page, context } = await login('gus', 'Gus');
  await startChat(page, 'gus');
  const buffer = await draw(page, 80, 70);
  const offsets = [];
  await page.route('**/v1/media/**', async (route) => {
    const request = route.request();
    if (request.resourceType() === 'image') return route.abort();
    if (request.method() !== 'PATCH' || offsets.push(request.headers()['upload-offset']) > 1) return route.continue();
    await route.fetch({ postData: buffer.subarray(0, 30) });
    await route.abort();
  });
  await page.setInputFiles('#file', { name: 'a.png', mimeType: 'image/png', buffer });
  await page.locator('#chosen li').waitFor();
  await say(page, 'Tunnel');
  await page.locator('.bubble', { hasText: 'Tunnel' }).locator('.mark.sent, .mark.read, .mark.delivered').waitFor();
  assert.deepEqual(offsets, ['0', '30']);
  await page.reload();
  const isLoaded = (selector) => page.locator(selector).evaluate(({ naturalWidth }) => naturalWidth === 80);
  await until('the photo is shown', () => isLoaded('.bubble img.picture'));
  await page.click('.bubble img.picture');
  await until('the viewer shows the photo', () => isLoaded('#viewer img'));
  await context.close();
});

const storedKeys = (page) =>
  page.evaluate(() => Object.keys(localStorage).filter((key) => /^(parley first|refused|draft) /.test(key)));

/** Sends a PDF, whose upload stalls after 30 bytes. Returns the offsets of all PATCH requests. */
async function stalledUpload(page, text) {
  const buffer = Buffer.alloc(5000, 1);
  const offsets = [];
  let isStalled = false;
  await page.route('**/v1/media/**', async (route) => {
    const request = route.request();
    if (request.method() !== 'PATCH' || offsets.push(request.headers()['upload-offset']) > 1) return route.continue();
    await route.fetch({ postData: buffer.subarray(0, 30) });
    isStalled = true;
  });
  await page.setInputFiles('#file', { name: 'plan.pdf', mimeType: 'application/pdf', buffer });
  await page.locator('#chosen li').waitFor();
  await say(page, text);
  await until('the file is stored and partly sent', async () => isStalled && !(await warnsBeforeUnload(page)));
  return offsets;
}

test('after a reload, an upload continues where it stopped, and its text survives the loss of its file', async () => {
  const { page, context } = await login('hal', 'Hal');
  await startChat(page, 'hal');
  const offsets = await stalledUpload(page, 'The plan');
  await page.reload();
  await page
    .locator('.bubble[data-seq]', { hasText: 'The plan' })
    .getByRole('button', { name: 'Save plan.pdf' })
    .waitFor();
  assert.deepEqual(offsets, ['0', '30']);
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);

  await stalledUpload(page, 'Second plan');
  await page.evaluate(() => new Promise((done) => (indexedDB.deleteDatabase('parley first').onsuccess = () => done())));
  await page.reload();
  await page.locator('.bubble.failed', { hasText: 'Attach them again' }).waitFor();
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  assert.equal(await page.inputValue('#text'), 'Second plan');
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  assert.deepEqual(page.problems, []);
  await context.close();
});

/** Inserts a <parley-chat> into a page without the app. `options` are those of a client that the page passes. */
async function embed(page, user, options) {
  if (page.url() === 'about:blank') await page.goto(`${base}/lit/LICENSE.txt`);
  await page.evaluate(
    async ([user, jwt, options]) => {
      const { Client } = await import('/ui/index.js');
      const client = options && new Client({ url: location.origin, user, token: () => jwt, ...options });
      const properties = { peer: user, ...(client ? { client } : { token: jwt }) };
      document.body.replaceChildren(Object.assign(document.createElement('parley-chat'), properties));
    },
    [user, token(user, user), options],
  );
  await page.locator('#attach').waitFor();
}

test("an element's upload continues after a reload, and is canceled by the element's removal", async () => {
  const page = await browser.newPage({ bypassCSP: true });
  await embed(page, 'kit');
  await stalledUpload(page, 'Kept');
  await page.reload();
  await embed(page, 'kit');
  await page.locator('.bubble[data-seq]', { hasText: 'Kept' }).waitFor();

  await stalledUpload(page, 'Canceled');
  await page.evaluate(() => document.body.replaceChildren());
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  await embed(page, 'kit');
  await say(page, 'Later'); // it would wait for a resumed upload
  await page.locator('.bubble[data-seq]', { hasText: 'Later' }).waitFor();
  assert.deepEqual(await page.locator('.bubble .body').allTextContents(), ['Kept', 'Later']);
  await page.close();
});

test("with a client that has file: null, an element stores neither an upload nor a thread's draft", async () => {
  const page = await browser.newPage({ bypassCSP: true });
  await embed(page, 'lou', { file: null });
  await page.$eval('parley-chat', async (element) => {
    const { seq } = await element.client.send({ to: 'lou', body: 'Root' });
    element.setAttribute('thread', seq);
    element.client.upload = () => new Promise(() => {});
  });
  await page.fill('#thread-text', 'Half a thought');
  assert.deepEqual([await storedKeys(page), await warnsBeforeUnload(page)], [[], true]);
  await page.setInputFiles('#thread-file', { name: 'a.pdf', mimeType: 'application/pdf', buffer: Buffer.alloc(9) });
  await page.locator('#thread-chosen li').waitFor();
  await page.press('#thread-text', 'Enter');
  await page.locator('.upload').first().waitFor();
  assert.deepEqual([await storedKeys(page), await warnsBeforeUnload(page)], [[], true]);
  assert.deepEqual(await page.evaluate(() => indexedDB.databases()), []);
  await page.close();
});

test('after a logout, the browser has no photo, audio file or unfinished upload', async () => {
  const { page, context } = await login('joy', 'Joy', { serviceWorkers: 'allow' });
  await startChat(page, 'joy');
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  // The header of a WAV file with one second of 8-bit samples.
  const wav = Buffer.from('UklGRmQfAABXQVZFZm10IBAAAAABAAEAQB8AAEAfAAABAAgAZGF0YUAfAAA=', 'base64');
  const played = page.waitForResponse((response) => response.request().resourceType() === 'media');
  const links = await page.evaluate(
    async (files) => {
      const { client, openId: chat } = (await import('/app/model.js')).model;
      const urls = [];
      for (const [contentType, bytes] of files) {
        const file = await client.upload({ chat }, Uint8Array.from(bytes), { contentType, name: 'file' });
        urls.push(await client.fileUrl(chat, (await client.send({ chat, attachments: [file] })).seq, file.ref));
      }
      const audio = new Audio(urls[1]);
      await new Promise((oncanplaythrough, onerror) => Object.assign(audio, { oncanplaythrough, onerror }));
      client.upload = () => new Promise(() => {});
      return urls;
    },
    [
      ['image/png', [...(await draw(page, 80, 70))]],
      ['audio/wav', [...wav, ...Buffer.alloc(8000, 128)]],
    ],
  );
  assert.ok((await played).fromServiceWorker(), 'the worker bypasses the cache for audio');
  const photo = page.locator('.bubble img.picture');
  await until('the photo is shown', () => photo.evaluate(({ naturalWidth }) => naturalWidth === 80));
  await page.setInputFiles('#file', { name: 'a.pdf', mimeType: 'application/pdf', buffer: Buffer.alloc(9) });
  await page.locator('#chosen li').waitFor();
  await say(page, 'Unfinished');
  await until('the upload is stored', async () => !(await warnsBeforeUnload(page)));
  await page.click('#my-menu');
  await pick(page, 'Log out');
  await pick(page, 'Log out anyway');
  await page.locator('#login').waitFor();
  const isCached = (url) =>
    fetch(url, { cache: 'only-if-cached', mode: 'same-origin' }).then(
      ({ ok }) => ok,
      () => false,
    );
  for (const link of links) assert.equal(await page.evaluate(isCached, link), false, link);
  await page.evaluate(async (url) => void (await (await fetch(url)).blob()), links[0]);
  await until('the check detects a cached file', () => page.evaluate(isCached, links[0]));
  assert.deepEqual(await storedKeys(page), []);
  const countFiles = async () => {
    const resultOf = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const db = await resultOf(indexedDB.open('parley first'));
    return resultOf(db.transaction('parley first').objectStore('parley first').count());
  };
  assert.equal(await page.evaluate(countFiles), 0);
  await context.close();
});

test('a photo is sent with PUT if HEAD and PATCH get no response', async () => {
  const { page, context } = await login('ida', 'Ida');
  await startChat(page, 'ida');
  await page.route('**/v1/media/**', (route) =>
    /HEAD|PATCH/.test(route.request().method()) ? route.abort() : route.continue(),
  );
  await page.setInputFiles('#file', { name: 'a.png', mimeType: 'image/png', buffer: await draw(page, 80, 70) });
  await page.locator('#chosen li').waitFor();
  await say(page, 'Firewall');
  await page.locator('.bubble', { hasText: 'Firewall' }).locator('.mark.sent, .mark.read, .mark.delivered').waitFor();
  await context.close();
});

test('a failed message keeps its files, whether or not they were uploaded', async () => {
  const { page, context } = await login('eda', 'Eda');
  await startChat(page, 'eda');
  let puts = 0;
  let isRefused = true;
  await page.route('**/v1/media/**', (route) =>
    /PATCH|PUT/.test(route.request().method()) && ++puts && isRefused
      ? route.fulfill({ status: 400 })
      : route.continue(),
  );
  await page.setInputFiles('#file', noisy('hall.png', await draw(page, 1200, 800)));
  await page.locator('#chosen li').waitFor();
  await say(page, 'The hall');
  await page.locator('.bubble.failed').waitFor();
  await until('the browser has stored the files', async () => !(await warnsBeforeUnload(page)));
  await page.reload();
  await page.locator('.bubble.failed', { hasText: 'The hall' }).waitFor();
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  isRefused = false;
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.send = () => {
      delete client.send;
      return Promise.reject(Object.assign(new Error('refused'), { name: 'denied' }));
    };
  });
  await page.press('#text', 'Enter');
  await page.locator('.bubble.failed', { hasText: 'You don’t have permission' }).waitFor();
  const before = puts;
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  assert.deepEqual(await page.locator('#chosen .name').allTextContents(), ['hall.png']);
  await page.press('#text', 'Enter');
  await page.locator('.bubble', { hasText: 'The hall' }).locator('.mark:not(.sending)').waitFor();
  assert.equal(puts, before, 'the file is not uploaded again');
  await page.reload();
  await page.locator('.bubble img.picture[src^="blob:"]').waitFor(); // replaces the placeholder
  const width = await page.locator('.bubble img.picture').evaluate((img) => img.decode().then(() => img.naturalWidth));
  assert.ok(width < 1200, 'the thumbnail is kept');
  await context.close();
});

test('SVG and HTML attachments are downloaded and never executed', async () => {
  const { page, context } = await login('dan', 'Dan');
  await startChat(page, 'dan');
  const script = '<script>parent.document.title = "run"; document.title = "run"</script>';
  await page.setInputFiles('#file', [
    {
      name: 'a.svg',
      mimeType: 'image/svg+xml',
      buffer: Buffer.from(`<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">${script}</svg>`),
    },
    { name: 'a.html', mimeType: 'text/html', buffer: Buffer.from(script) },
  ]);
  await page.locator('#chosen li').nth(1).waitFor();
  await page.press('#text', 'Enter');
  for (const name of ['a.svg', 'a.html']) {
    const saved = page.waitForEvent('download');
    await page.getByRole('button', { name: `Save ${name}` }).click();
    assert.equal((await saved).suggestedFilename(), name);
  }
  assert.notEqual(await page.title(), 'run');
  assert.equal(context.pages().length, 1);
  await context.close();
});
