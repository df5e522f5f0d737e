// Tests the bench itself: that its substitutes behave like Android, and that it notices what goes wrong.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Real } from '../client/lib/real.mjs';
import { startPhone } from './lib/phone.mjs';

const ROW = /^row-/;
const PHOTO = `data:image/png;base64,${readFileSync('web/app/settings/icon-192.png', 'base64')}`;

const rowsOf = (from, to) =>
  Array.from({ length: to - from }, (_, i) => ({ id: from + i, text: `Note ${from + i}${' and more'.repeat(i % 9)}` }));

async function startList(t, options) {
  const [rows, sent] = [rowsOf(100, 300), []];
  const props = { rows, onSend: (text) => sent.push(text) };
  const phone = await startPhone(t, { scene: 'bench#List', props, ...options });
  await phone.see({ testID: 'row-299' });
  await phone.settle();
  return { phone, rows, sent };
}

async function startWidgets(t, options) {
  const events = [];
  const props = { onEvent: (event) => events.push(event) };
  const phone = await startPhone(t, { scene: 'bench#Widgets', props, ...options });
  await phone.settle();
  return { phone, events };
}

test('a list opens at its end, in reading order, and follows a new row, which alone renders', async (t) => {
  const { phone, rows } = await startList(t);
  const shown = phone.rows(ROW);
  assert.deepEqual(
    shown.map(({ text }) => text),
    rows.slice(-shown.length).map(({ text }) => text),
  );
  assert.equal(shown.at(-1).y + shown.at(-1).height, phone.find('Message').box.y);

  const renders = phone.countRenders();
  await phone.setProps({ rows: [...rows, ...rowsOf(300, 301)] });
  await phone.see('Note 300');
  await phone.settle();
  assert.equal(renders.Row, 1);
  assert.ok(phone.scroller().isAtEnd);
});

test('the rows stay in place when others are added before and after them', async (t) => {
  const { phone, rows } = await startList(t);
  await phone.scroll(-1500);
  await phone.settle();
  const [before, offset] = [phone.rows(ROW), phone.scroller().offset.y];
  assert.ok(before.length > 10 && !phone.find({ testID: 'row-299' }));
  for (const changed of [
    [...rowsOf(50, 100), ...rows],
    [...rowsOf(50, 100), ...rows, ...rowsOf(300, 310)],
  ]) {
    await phone.setProps({ rows: changed });
    await phone.settle();
    assert.deepEqual(phone.rows(ROW), before);
  }
  assert.ok(phone.scroller().offset.y > offset + 1000);
});

test('an input takes text at its cursor, grows, and is cleared by the app', async (t) => {
  const { phone, sent } = await startList(t);
  const renders = phone.countRenders();
  await phone.type('Message', 'ac');
  await phone.select('Message', 1);
  await phone.type('Message', 'b\n\n\n');
  await phone.settle();
  assert.deepEqual([renders.Composer, phone.focusedInput.box.height], [2, 4 * 17]);
  await phone.tap({ role: 'button', label: 'Send' });
  await phone.until('the input is empty', () => phone.find('Message').text === '');
  assert.deepEqual(sent, ['ab\n\n\nc']);
});

test('the keyboard covers the window, or resizes it', async (t) => {
  const { phone } = await startList(t);
  const bottom = () => phone.find('Send').box.y + 48;
  await phone.showKeyboard();
  assert.equal(bottom(), 844 - 16);
  await assert.rejects(phone.tap('Send'), /the keyboard covers button \[Send\]/);
  const metrics = await phone.run((bench) => bench.require('react-native').Keyboard.metrics());
  assert.deepEqual(metrics, { screenX: 0, screenY: 544, width: 390, height: 284 });
  await phone.showKeyboard({ resizes: true });
  await phone.until('the window has shrunk', () => bottom() === 544);
  await phone.pressBack();
  await phone.until('the window has its size again', () => bottom() === 844 - 16);
});

test('Arabic mirrors the layout, and is the default locale', async (t) => {
  const { phone } = await startList(t, { locale: 'ar', width: 320 });
  assert.deepEqual(
    [phone.find('Send').box.x, phone.find('Message').box.x, phone.find('Message').box.width],
    [0, 56, 254],
  );
  const intl = await phone.run(() => [Intl.DateTimeFormat().resolvedOptions().locale, typeof Intl.PluralRules]);
  assert.deepEqual(intl, ['ar', 'undefined']);
});

test('the color scheme and the font scale change while the app runs', async (t) => {
  const { phone } = await startWidgets(t);
  const { height } = phone.find('light 1').box;
  await phone.setColorScheme('dark');
  await phone.setDisplay({ fontScale: 2 });
  assert.equal((await phone.see('dark 2')).box.height, 2 * height);
});

test('a long press opens a modal, which hides the screen and gets the back button', async (t) => {
  const { phone, events } = await startWidgets(t);
  await phone.longPress('Options');
  await phone.tap('Delete');
  assert.equal(phone.find('Options'), undefined);
  assert.deepEqual(phone.alerts, [{ title: 'Delete?', message: '', buttons: ['No', 'Yes'] }]);
  await phone.answerAlert('Yes');
  await phone.pressBack();
  await phone.tap('Options');
  assert.deepEqual(events, ['deleted', 'pressed']);
  await phone.pressBack();
  await phone.until('the app has left', () =>
    phone.run((bench) => bench.require('react-native').AppState.currentState === 'background'),
  );
});

test('scrolling stops at the end, and measurements include it', async (t) => {
  const { phone, events } = await startWidgets(t);
  assert.equal(phone.find('Measure'), undefined);
  await phone.scroll(Infinity, { testID: 'scroller' });
  await phone.tap('Measure');
  assert.deepEqual(events, [`at 0, ${844 - 16 - 48}`]);
});

test('an image loads when the test allows it, and fails if it is none', async (t) => {
  const { phone, events } = await startWidgets(t);
  const release = phone.holdImages();
  await phone.setProps({ photo: PHOTO });
  await phone.settle();
  const { status, box } = phone.find('Photo');
  assert.deepEqual([status, box.width, box.height, events], ['loading', 195, 65, []]);
  release();
  await phone.until('it has loaded', () => events.includes('loaded 192x192'));
  await phone.setProps({ photo: phone.writeFile('cache/broken.png', 'no image') });
  await phone.until('it has failed', () => events.includes('failed'));
});

test('links, announcements and native animations reach the phone', async (t) => {
  const phone = await startPhone(t);
  const result = await phone.run(async (bench) => {
    const { AccessibilityInfo, Animated, Linking } = bench.require('react-native');
    AccessibilityInfo.announceForAccessibility('Sent');
    await Linking.openURL('https://example.com/');
    return new Promise((done) =>
      Animated.timing(new Animated.Value(0), { toValue: 1, useNativeDriver: true }).start(done),
    );
  });
  assert.deepEqual(
    [result.finished, phone.announcements, phone.openedUrls],
    [true, ['Sent'], ['https://example.com/']],
  );
});

test("files and databases are in the phone's folder, and survive a restart", async (t) => {
  const first = await startPhone(t);
  await first.run(async (bench) => {
    const { Directory, File, Paths } = bench.require('expo-file-system');
    const folder = new Directory(Paths.cache, 'my notes');
    folder.create();
    await new File(folder, 'a.txt').write('hello');
    const db = await bench.require('expo-sqlite').openDatabaseAsync('a.db', {}, folder.uri);
    await db.execAsync('CREATE TABLE t (n); INSERT INTO t VALUES (1); BEGIN; INSERT INTO t VALUES (2)');
  });
  const phone = await first.restart();
  assert.deepEqual(phone.listFiles(), ['cache/my notes/a.db', 'cache/my notes/a.txt']);
  const found = await phone.run(async (bench) => {
    const { File, Paths } = bench.require('expo-file-system');
    const file = new File(Paths.cache, 'my notes', 'a.txt');
    const handle = file.open();
    handle.offset = 3;
    const db = await bench.require('expo-sqlite').openDatabaseAsync('a.db', {}, file.parentDirectory.uri);
    const blob = await (await fetch(file.uri)).blob();
    const fromBlob = await new Response(blob.slice(1)).text();
    const bytes = await handle.readBytes(9);
    return [file.type, await file.text(), bytes, fromBlob, await db.getAllAsync('SELECT n FROM t')];
  });
  assert.deepEqual(found, ['text/plain', 'hello', new TextEncoder().encode('lo'), 'ello', [{ n: 1 }]]);
});

test('errors of the app fail a test, unless it expects them', async (t) => {
  const phone = await startPhone(t);
  const fails = (pattern, code) =>
    assert.rejects(
      phone.run(code).then(() => phone.settle()),
      pattern,
    );
  await fails(/console.error: wrong/, () => console.error('wrong'));
  await fails(/uncaught exception: Error: late/, () =>
    setTimeout(() => {
      throw new Error('late');
    }),
  );
  await fails(/unhandled rejection: Error: lost/, () => void Promise.reject(new Error('lost')));
  await fails(/Compass.read has no substitute/, (bench) => {
    try {
      bench.require('react-native').TurboModuleRegistry.getEnforcing('Compass').read();
    } catch {}
  });
  phone.expectError(/as planned/);
  await phone.run(() => void Promise.reject(new Error('as planned')));
  await phone.settle();
});

test('a wait that fails shows the screen', async (t) => {
  const { phone } = await startWidgets(t);
  await assert.rejects(
    phone.until('never', () => false, 0),
    /never\nthe screen:\n {2}Text #settings "light 1" at 0,24 390x17\n {2}button \[Options\]/,
  );
});

test('a message that is written in flight mode survives a kill, and is sent once online', async (t) => {
  const server = await Real.up();
  t.after(() => server.stop());
  const bob = await server.enter('bob');
  t.after(() => bob.close());
  await bob.send({ to: 'ann', body: 'Lunch? 🍜' });
  let phone = await startPhone(t, { server, user: 'ann', scene: 'bench#Conversation', props: { to: 'bob' } });
  await phone.see('Lunch? 🍜');
  await phone.type('Message', 'Yes');
  await phone.tap('Send');
  await phone.until('bob has the reply', () => bob.told.includes('Yes'));

  await phone.setOnline(false);
  await phone.type('Message', 'In a tunnel');
  await phone.tap('Send');
  await phone.see('In a tunnel…');
  await phone.settle();
  phone = await phone.restart();
  await phone.see('In a tunnel…');
  await phone.see('Lunch? 🍜');
  assert.ok(!bob.told.includes('In a tunnel'));
  await phone.setOnline(true);
  await phone.see('In a tunnel');
  await phone.until('bob has it', () => bob.told.includes('In a tunnel'));
});
