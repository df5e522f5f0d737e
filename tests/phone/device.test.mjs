// Tests how the Expo services deal with the system: the screen, the audio mode, interruptions and the pickers.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { t as texts } from '../../web/client/view/texts.js';
import { tapSettled } from './lib/app.mjs';
import { button, message, setUp } from './lib/conversations.mjs';
import {
  attach,
  filesWith,
  LOADED_IMAGE,
  openComplete,
  play,
  RECORD,
  receiveFiles,
  record,
  sendFile,
} from './lib/media.mjs';
import { jpeg, LOCATION, m4a, mp4 } from './lib/photos.mjs';

const world = setUp();
const open = (t, user, options) => openComplete(t, world, user, options);
const VOICE = { contentType: 'audio/mp4', metadata: { voice: { seconds: 20 } } };
const IN_TRAY = button('Remove Voice message');
const PAUSE = button('Pause Voice message');

/** Records, plays, pauses, resumes and ends, and checks `isBusy` after each step. */
async function checkWhileBusy(phone, isBusy, isIdle) {
  await sendFile(world.bob, phone.options.user, m4a(), VOICE);
  const steps = [
    [() => record(phone, 2), () => phone.tap(button('Discard'))],
    [() => play(phone), () => phone.tap(PAUSE)],
    [() => play(phone), () => phone.audioPlayers[0].advance()],
    [() => play(phone), () => phone.setProps({ screen: 'ChatList' })],
  ];
  for (const [begin, end] of steps) {
    await begin();
    await phone.until(`it is busy after ${begin}`, isBusy);
    await end();
    await phone.until(`it is idle after ${end}`, isIdle);
  }
}

test('the screen stays on while a voice message records or plays', async (t) => {
  const { phone } = await open(t, 'ann', { recorderFailsAt: 'record' });
  await phone.tap(RECORD);
  await phone.see(texts.recordingFailed);
  await phone.advance(10_000);
  phone.options.recorderFailsAt = undefined;
  await checkWhileBusy(
    phone,
    () => phone.keepsScreenOn,
    () => !phone.keepsScreenOn,
  );
});

for (const appMode of [undefined, { interruptionMode: 'duckOthers', shouldPlayInBackground: true }]) {
  test(`${appMode ? "the app's" : 'the initial'} audio mode returns after recording and playing`, async (t) => {
    const { phone } = await open(t, appMode ? 'bea' : 'bo');
    await phone.run((bench, given) => {
      const audio = bench.require('@parley/client/react-native/expo/audio').createAudio({ appMode: given });
      bench.setProps({ services: { audio } });
    }, appMode);
    const { audioMode } = phone;
    await checkWhileBusy(
      phone,
      () => audioMode.interruptionMode === 'doNotMix',
      () => audioMode.interruptionMode === (appMode?.interruptionMode ?? 'mixWithOthers'),
    );
    assert.equal(audioMode.shouldPlayInBackground, Boolean(appMode));
  });
}

test('the export `audio` leaves a mode in which a silent iPhone plays sounds', async (t) => {
  const { phone } = await open(t, 'ben');
  await phone.run((bench) => {
    const { audio } = bench.require('@parley/client/react-native/expo/audio');
    bench.setProps({ services: { audio } });
  });
  const modes = [];
  const { ExpoAudio } = phone.engine.global.expo.modules;
  ExpoAudio.setAudioModeAsync = async (mode) => void modes.push(mode);
  await record(phone, 2);
  await phone.tap(button('Discard'));
  const { playsInSilentMode, interruptionMode } = await phone.until('the recorder is closed', () => modes[1]);
  assert.deepEqual([playsInSilentMode, interruptionMode], [true, 'doNotMix']);
});

test('an interrupted recording moves to the tray, and a failed one is reported', async (t) => {
  const { phone } = await open(t, 'cat');
  await record(phone, 2);
  phone.interruptRecording();
  await phone.tap(IN_TRAY);
  assert.ok(!phone.usesMicrophone);

  const failAtStop = () => {
    phone.options.recorderFailsAt = 'result';
    return phone.tap(button('Send'));
  };
  for (const fail of [() => phone.breakRecording(), failAtStop]) {
    await record(phone, 2);
    await fail();
    await phone.see(texts.recordingFailed);
    assert.deepEqual([phone.find(IN_TRAY), filesWith(phone, m4a())], [undefined, []]);
    await phone.advance(10_000);
    await phone.gone(texts.recordingFailed);
  }
  assert.equal(world.bob.directWith('cat').last.body, 'Hello');
});

test('a photo returns to its own composer after Android has killed the app behind the camera', async (t) => {
  const { phone: first, chat } = await open(t, 'dan', { diesBehindPicker: true });
  first.willPick([{ name: 'new.jpg', bytes: jpeg({ width: 800, height: 600, hasLocation: true }) }]);
  await first.tap(button('Attach files'));
  await first.tap(button('Camera'));
  await first.until('the app is killed', () => first.engine.isStopped);

  const phone = await first.restart({ diesBehindPicker: false, props: { params: { chat: { to: 'eve' } } } });
  await phone.run(({ require }) => require('@parley/client/react-native/expo').deleteTemporaryFiles());
  await phone.see(button('Attach files'));
  await phone.settle();
  assert.ok(phone.kept.pendingPick, 'another chat has taken the photo');
  await phone.setProps({ params: { chat } });
  await phone.see(button('Remove new.jpg'));
  await phone.tap(button('Send'));
  assert.ok(!(await receiveFiles(phone, world.bob)).contents[0].includes(LOCATION));

  phone.kept.pendingPick = { canceled: false, assets: [] };
  const later = await phone.restart({ props: { params: { chat } } });
  await later.see(message('Hello'));
  await later.settle();
  assert.ok(later.kept.pendingPick, "the composer has taken the result of the app's own picker");
});

test("a picker that has lost its activity does not make the composer take the app's own result later", async (t) => {
  const { phone } = await open(t, 'eli');
  const photo = (name) => ({ name, bytes: jpeg({ width: 8, height: 8 }) });
  async function reopenWith({ name, bytes }) {
    await phone.setProps({ screen: 'ChatList' });
    const uri = phone.writeFile(`cache/ImagePicker/${name}`, bytes);
    phone.kept.pendingPick = { canceled: false, assets: [{ type: 'image', uri, fileName: name }] };
    await phone.setProps({ screen: 'Chat' });
    await phone.see(button('Attach files'));
    await phone.settle();
  }
  phone.willPick(new Promise(() => {})); // the JavaScript outlives the activity
  await phone.tap(button('Attach files'));
  await phone.tap(button('Camera'));
  await reopenWith(photo('lost.jpg'));
  await phone.see(button('Remove lost.jpg'));

  await attach(phone, 'Photos', [photo('next.jpg')]);
  await phone.see(button('Remove next.jpg'));
  await reopenWith(photo('avatar.jpg'));
  assert.ok(phone.kept.pendingPick, "the composer has taken the result of the app's own picker");
});

test('the tray is busy until the video picker returns, or the composer is gone', async (t) => {
  const { phone } = await open(t, 'fay');
  const SPINNER = { label: texts.gallery.loading, within: { type: 'AndroidHorizontalScrollContentView' } };
  async function pick() {
    let select;
    phone.willPick(new Promise((resolve) => (select = resolve)));
    await phone.tap(button('Attach files'));
    await phone.tap(button('Videos'));
    await phone.see(SPINNER);
    return select;
  }
  (await pick())([]);
  await phone.gone(SPINNER);
  (await pick())([{ name: 'a.mp4', bytes: mp4(1000) }]);
  await phone.see(button('Remove a.mp4'));
  await pick();
  assert.ok(phone.find(button('Send')).state.disabled);
  await phone.setProps({ screen: 'ChatList' });
  await phone.gone(SPINNER);
  await phone.setProps({ screen: 'Chat' });
  await phone.see({ ...button('Send'), where: ({ state }) => !state?.disabled });
});

test('a photo of 50 megapixels is decoded at a reduced size, except with Expo 57', async (t) => {
  const { phone } = await open(t, 'gus');
  const photo = { name: 'big.jpg', bytes: jpeg({ width: 8160, height: 6120, orientation: 6 }) };
  await attach(phone, 'Photos', [photo]);
  assert.deepEqual(phone.decodedSizes[0], { width: 1920, height: 2560 });

  const { ExpoImageManipulator: module } = phone.engine.global.expo.modules;
  const { manipulate } = module;
  module.manipulate = (...args) => (args.length > 1 ? assert.fail('Received 2 arguments') : manipulate(...args));
  await attach(phone, 'Photos', [{ ...photo, name: 'old.jpg' }]);
  await phone.see(button('Remove old.jpg'));
  await phone.tap(button('Send'));
  const { attachments } = await receiveFiles(phone, world.bob, 4);
  assert.deepEqual(
    attachments.map(({ height }) => height),
    [2560, 640, 2560, 640],
  );
});

test("a video takes its poster's shape, and gets both also if it is picked as a file", async (t) => {
  const { phone } = await open(t, 'hal', { height: 1400 });
  const upload = (bytes, description) => world.bob.upload({ to: 'hal' }, bytes, description);
  const poster = await upload(jpeg({ width: 360, height: 640 }), { contentType: 'image/jpeg' });
  for (const [name, size] of Object.entries({ 'bare.mp4': {}, 'turned.mp4': { width: 1920, height: 1080 } })) {
    const attachments = [
      { ...(await upload(mp4(1000), { name, contentType: 'video/mp4' })), ...size },
      { ...poster, width: 360, height: 640, preview: true },
    ];
    await world.bob.send({ to: 'hal', attachments });
    const { box } = await phone.see({ ...LOADED_IMAGE, within: button(`Video, ${name}`) });
    assert.ok(box.height > box.width, `${name} has ${box.width} by ${box.height}`);
  }

  await attach(phone, 'Files', [{ name: 'raw.mp4', bytes: mp4(1000) }]);
  await tapSettled(phone, button('Send'));
  const { attachments, contents } = await receiveFiles(phone, world.bob, 2);
  assert.deepEqual(contents[0], mp4(1000));
  assert.deepEqual(
    attachments.map(({ width, height }) => `${width}x${height}`),
    ['640x360', '640x360'],
  );
});
