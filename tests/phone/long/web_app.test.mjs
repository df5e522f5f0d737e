// Voice messages and videos pass between the reference app on the bench and the web app in Chromium.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { startApp, tapSettled } from '../lib/app.mjs';
import { ROOT } from '../lib/bundle.mjs';
import { button } from '../lib/conversations.mjs';
import { attach, PLAY, play, record, storedFiles, watch } from '../lib/media.mjs';
import { recordIn } from '../lib/recordings.mjs';

process.env.PARLEY_MEDIA_FREE_MIN_MIB = '1';
execFileSync('scripts/npm-install.sh', ['tests/web'], { cwd: ROOT });
const web = await import('../../web/lib.mjs');

async function meet(t, user, peer) {
  const { page, context } = await web.login(peer, peer, { bypassCSP: true });
  t.after(() => context.close());
  await web.startChat(page, user);
  await web.say(page, 'Hello');
  const phone = await startApp(t, { url: web.base, token: () => web.token(user, user) }, user, { height: 1400 });
  await tapSettled(phone, { testID: `chat-${peer}` });
  return { page, phone };
}

/** Returns the first file of the last message, as the web app downloads it, once it has this kind. */
async function lastFile(page, kind) {
  const download = async (kind) => {
    const { client, chat } = (await import('/app/model.js')).model;
    const { seq, attachments: [file] = [] } = chat.last;
    if (!file?.contentType.startsWith(kind)) return undefined;
    return [...new Uint8Array(await (await client.file(chat.id, seq, file.ref)).arrayBuffer())];
  };
  return Buffer.from(await web.until(`the ${kind} is stored`, () => page.evaluate(download, kind)));
}

for (const isOnline of [true, false]) {
  const situation = isOnline ? 'online' : 'through flight mode and a restart';

  test(`the web app plays the phone's voice message and video, ${situation}`, async (t) => {
    const { page, phone } = await meet(t, `ann-${isOnline}`, `bob-${isOnline}`);
    const [sound, clip] = [await recordIn(page, 'audio'), await recordIn(page, 'video')];
    await phone.setOnline(isOnline);
    await record(phone, 2, { bytes: sound });
    await phone.tap(button('Send'));
    await phone.see(PLAY);
    await attach(phone, 'Videos', [{ name: 'clip.mp4', bytes: clip }]);
    await phone.tap(button('Send'));
    await phone.see('Video, clip.mp4');
    if (!isOnline) {
      assert.equal(storedFiles(phone, 'outbox').length, 3);
      await phone.restart({ isOnline: true });
    }

    await page.locator('.player.audio', { hasText: '0:02' }).locator('.waveform').waitFor();
    const heard = await page.evaluateHandle(async () => {
      const { model } = await import('/app/model.js');
      const { audio } = model.state((await import('/app/media/playback.js')).Playback);
      return { end: new Promise((done) => audio.addEventListener('ended', done)) };
    });
    await page.getByRole('button', { name: /^Play Voice message/ }).click();
    await heard.evaluate(({ end }) => end.then(() => {}));
    const video = page.locator('video[src]');
    await video.evaluate((element) => element.play());
    await web.until('it plays', () => video.evaluate(({ currentTime, videoWidth }) => currentTime * videoWidth > 0));
    assert.deepEqual(page.problems, []);
  });

  test(`the phone plays the web app's voice message and video, ${situation}`, async (t) => {
    const peer = `dan-${isOnline}`;
    const { page, phone } = await meet(t, `cat-${isOnline}`, peer);
    await phone.setOnline(isOnline);
    await page.getByRole('button', { name: 'Record voice' }).click();
    await page.locator('.recording', { hasNotText: '0:00' }).locator('.send').click();
    const sound = await lastFile(page, 'audio');
    await page.setInputFiles('#file', {
      name: 'clip.mp4',
      mimeType: 'video/mp4',
      buffer: await recordIn(page, 'video'),
    });
    await page.locator('#chosen li').waitFor();
    await web.say(page, 'Look');
    const clip = await lastFile(page, 'video');

    async function assertPlays(running) {
      await running.see('Video, clip.mp4');
      assert.ok((await play(running)).bytes.equals(sound));
      assert.ok((await watch(running, 'clip.mp4')).bytes.equals(clip));
    }
    await phone.setOnline(true);
    await assertPlays(phone);
    if (isOnline) return;
    const offline = await phone.restart({ isOnline: false });
    await tapSettled(offline, { testID: `chat-${peer}` });
    await assertPlays(offline);
  });
}
