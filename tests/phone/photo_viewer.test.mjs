// Tests PhotoViewer.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { enter, open } = await startWorld();
const bob = await enter('bob', 'Bob Miller');

const SMALL = readFileSync('web/app/settings/icon-192.png');
const LARGE = readFileSync('web/app/settings/icon-512.png');
const urlOf = (bytes) => `data:image/png;base64,${bytes.toString('base64')}`;
const loaded = (testID, bytes) => ({ testID, where: ({ uri, status }) => status === 'loaded' && uri === urlOf(bytes) });

/** Sends a photo with a thumbnail, a document, a second photo and a damaged one. */
async function sendPhotos(to) {
  const upload = (name, bytes, contentType = 'image/png') => bob.upload({ to }, bytes, { name, contentType });
  const attachments = [
    await upload('lake.png', LARGE),
    { ...(await upload('', SMALL)), preview: true },
    await upload('notes.txt', Buffer.from('text'), 'text/plain'),
    await upload('hill.png', SMALL),
    await upload('damaged.png', Buffer.from('no image')),
  ];
  const { chat, seq } = await bob.send({ to, attachments });
  return { chat, seq, file: attachments[0].ref };
}

test("the viewer shows and shares a message's photos, until the message is deleted", async (t) => {
  const params = await sendPhotos('ann');
  const opened = [];
  const services = { open: async (file) => opened.push({ ...file }) };
  const props = { screen: 'PhotoViewer', params, services, callbacks: ['onBack'] };
  const { phone, events } = await open(t, 'ann', props, { client: {} });
  await phone.see(loaded('photo', LARGE));
  await phone.gone({ testID: 'thumbnail' });
  await phone.see('Bob Miller');
  await checkTargets(phone);
  await phone.tap('Save or share');
  assert.deepEqual(opened, [{ name: 'lake.png', contentType: 'image/png', dataUrl: urlOf(LARGE) }]);

  await phone.tap('Next');
  await phone.see(loaded('photo', SMALL));
  await phone.see('2 of 3');
  await phone.tap('Next');
  await phone.see('This file can’t be shown right now.');
  assert.ok(phone.find('Next').state.disabled);

  await phone.setProps({ without: ['header'], services: {} });
  await phone.tap('Close');
  assert.deepEqual([events, phone.find('Save or share')], [[['onBack']], undefined]);
  await bob.remove(params.chat, params.seq);
  await phone.see('This message is no longer available.');
});

test('the thumbnail stays while the photo loads or fails, and a retry loads it', async (t) => {
  const params = await sendPhotos('cat');
  const { phone } = await open(t, 'cat', { screen: 'ChatList' });
  await phone.see({ testID: 'chat-bob', label: /, Photo, / });
  await phone.run((bench, file) => {
    const load = bench.client.fileDataUrl.bind(bench.client);
    const failing = new Promise((_, fail) => (bench.fail = fail));
    bench.client.fileDataUrl = (chat, seq, ref) => (ref === file && bench.fail ? failing : load(chat, seq, ref));
  }, params.file);
  await phone.setProps({ screen: 'PhotoViewer', params });
  await phone.see(loaded('thumbnail', SMALL));
  await phone.see('Loading…');

  await phone.run((bench) => {
    bench.fail(Object.assign(new Error('no network'), { name: 'offline' }));
    bench.fail = undefined;
  });
  await phone.see({ role: 'alert', text: 'No connection. Try again later.' });
  assert.ok(phone.find({ testID: 'thumbnail' }));
  await checkTargets(phone);
  await phone.tap('Retry');
  await phone.see(loaded('photo', LARGE));
  await phone.gone('Loading…');
});
