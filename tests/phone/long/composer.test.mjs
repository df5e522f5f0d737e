// Tests the composer and Expo's services in Chromium, which has real text fields, pickers and image codecs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Real } from '../../client/lib/real.mjs';
import { until } from '../../lib/cluster.mjs';
import { startBrowser } from '../lib/browser.mjs';

/** Returns the base64 of a JPEG that compresses badly. */
function drawNoise() {
  const canvas = Object.assign(document.createElement('canvas'), { width: 3000, height: 600 });
  const context = canvas.getContext('2d');
  const image = context.createImageData(canvas.width, canvas.height);
  image.data.set(image.data.map((_, index) => (index % 4 === 3 ? 255 : Math.random() * 256)));
  context.putImageData(image, 0, 0);
  return canvas.toDataURL('image/jpeg').split(',')[1];
}

async function attach(page, source, file) {
  await page.getByLabel('Attach files').tap();
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser'),
    page.getByText(source, { exact: true }).tap(),
  ]);
  await chooser.setFiles(file);
}

test('a browser completes a mention, sends a photo and a file, and saves a file', async (t) => {
  const browser = await startBrowser(t);
  const settings = (data) => ({ EDGE_ORIGINS: browser.origin, MEDIA_DIR: join(data, 'media'), MEDIA_FREE_MIN_MIB: 1 });
  const server = await Real.up(settings);
  const bob = await server.enter('bob');
  t.after(() => bob.close().then(() => server.stop()));
  const { chat } = await bob.send({ to: 'ann', body: 'Photos?' });
  const page = await browser.open({ server, user: 'ann', scene: 'composer', props: { chat } });

  const field = page.getByRole('textbox');
  const { height } = await field.boundingBox();
  await field.pressSequentially('For @\nand all');
  assert.ok((await field.boundingBox()).height > height, 'the field does not grow');
  for (const _ of '\nand all') await field.press('ArrowLeft');
  await page.getByRole('button', { name: 'bob' }).tap();
  await page.keyboard.type('too');

  const buffer = Buffer.from(await page.evaluate(drawNoise), 'base64');
  await attach(page, 'Photos', { name: 'wide.jpeg', mimeType: 'image/jpeg', buffer });
  await page.getByLabel('Remove wide.jpg').waitFor();
  const type = 'application/vnd.openxmlformats-officedocument.wordprocessingml.document';
  await attach(page, 'Files', { name: 'notes.docx', mimeType: type, buffer: Buffer.from('PK') });
  await page.getByLabel('Remove notes.docx').waitFor();
  await page.getByLabel('Send').tap();
  const message = await until('bob has it', () => bob.chat(chat).last.sender === 'ann' && bob.chat(chat).last);
  const { body, mentions, attachments } = (await bob.history(chat)).messages.find(({ seq }) => seq === message.seq);
  assert.deepEqual([body, mentions], ['For @bob too\nand all', ['bob']]);
  assert.deepEqual(
    attachments.map(({ name, contentType, width = 0 }) => `${name} ${contentType} ${width}`),
    ['wide.jpg image/jpeg 2560', 'wide.jpg image/jpeg 640', `notes.docx ${type} 0`],
  );

  const file = { name: '../page.html', contentType: 'text/html', dataUrl: `data:text/html;base64,${btoa('Hi')}` };
  const open = (given) => bench.require('@parley/client/react-native/expo').services.open(given);
  const [download] = await Promise.all([page.waitForEvent('download'), page.evaluate(open, file)]);
  assert.deepEqual([download.suggestedFilename(), readFileSync(await download.path(), 'utf8')], ['page.html', 'Hi']);
  await page.evaluate(() => bench.require('@parley/client/react-native/expo').deleteTemporaryFiles());
});

test("a browser's recording has an index, and decodes", async (t) => {
  const browser = await startBrowser(t);
  const page = await browser.open({});
  await page.evaluate(async () => {
    const audio = bench.require('@parley/client/react-native/expo/audio').createAudio();
    window.recording = await audio.record({ bitsPerSecond: 32000 });
  });
  await until('it has two seconds', () => page.evaluate(() => window.recording.status().seconds > 2));
  const { bytes, seconds } = await page.evaluate(async () => {
    const recorded = await window.recording.stop();
    const { duration } = await new OfflineAudioContext(1, 1, 48000).decodeAudioData(recorded.slice().buffer);
    return { bytes: [...recorded], seconds: duration };
  });
  assert.ok(Buffer.from(bytes).includes('sidx'));
  assert.ok(seconds > 1, `it has ${seconds} s`);
});
