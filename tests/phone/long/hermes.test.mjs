// Runs the release bundle in Android's own Hermes library, with its Intl. ../hermes has the runner.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { say } from '../lib/app.mjs';
import { caughtUp, message, setUp } from '../lib/conversations.mjs';
import { startPhone } from '../lib/phone.mjs';

const X64 = { skip: process.arch !== 'x64' && 'the runner exists only for x86-64' };
const HERMES = { engine: 'hermes' };
/** The regular test files that run again in Hermes. */
const FILES = ['app', 'media', 'optional_features', 'routes', 'sdk_files', 'times'];
/** The date of 4 March 2024, and the time 0:05. */
const FORMATS = {
  'en-GB': [/4 March 2024/, /^0?0:05$/],
  'ar-EG': [/٤ مارس،? ٢٠٢٤/, /^١٢:٠٥\sص$/],
  'de-DE': [/4\. März 2024/, /^0?0:05$/],
  'es-ES': [/4 de marzo de 2024/, /^0?0:05$/],
  'fr-FR': [/4 mars 2024/, /^0?0:05$/],
  'ja-JP': [/2024年3月4日/, /^0?0:05$/],
  'pt-BR': [/4 de março de 2024/, /^0?0:05$/],
  'zh-Hans-CN': [/2024年3月4日/, /^0?0:05$/],
};

const world = setUp();

test('the engine is a release build of Hermes, whose errors reach the test', X64, async (t) => {
  const phone = await startPhone(t, HERMES);
  assert.equal(await phone.run(() => globalThis.HermesInternal.getRuntimeProperties().Build), 'Release');
  assert.ok(phone.engine.cpuMs() > 0);
  phone.expectError(/unhandled rejection: Error: lost/);
  await phone.run(() => void Promise.reject(new Error('lost')));
  await phone.advance(2000); // Hermes waits this long for a handler
});

test('Markdown, links, emoji and other scripts are shown, sent and found', X64, async (t) => {
  const { bob } = world;
  const phone = await world.phoneOf(t, 'ann', { ...HERMES, height: 1400 });
  const texts = ['👩‍👩‍👧 🇩🇪', '看https://example.org。好的', 'مرحبا بالعالم', 'Café Straße İstanbul'];
  for (const body of texts) await bob.send({ to: 'ann', body });
  const markdown = '# Title\n\n|left|right|\n|-|-|\n|1|2|\n\n- **item**\n\n```js\nlet a\n```';
  const { chat, seq } = await bob.send({ to: 'ann', body: markdown, contentType: 'text/markdown' });
  await caughtUp(phone, chat, seq);
  await phone.setProps({ chat });
  for (const text of texts) await phone.see(message(text));
  for (const text of [/^\W*Title\W*$/, /^\W*right\W*$/, /^\W*let a\W*$/]) await phone.see({ text });
  assert.doesNotMatch(phone.text, /[#*|`]/);

  await say(phone, 'From Hermes é😀');
  await phone.until('bob has the message', () => bob.told.includes('From Hermes é😀'));
  for (const query of ['cafe', 'strasse', 'istanbul', '好', 'بالعالم']) {
    const count = await phone.run(({ client }, one) => client.search(one).then(({ length }) => length), query);
    assert.equal(count, 1, query);
  }
});

test('dates and times are right in each language', X64, async (t) => {
  const { server } = world;
  const key = server.command('key', 'make', 'importer', '--rights', 'send,import,as');
  const ms = Date.parse('2024-03-04T00:05Z');
  await server.call(key, 'send', { as: 'bob', to: 'cat', client_msg_id: 'old', body: 'Old', ts_ms: ms });
  for (const [locale, patterns] of Object.entries(FORMATS)) {
    const props = { screen: 'Chat', params: { chat: { to: 'bob' } }, language: [locale] };
    const phone = await world.phoneOf(t, 'cat', { ...HERMES, scene: 'screens', props, locale, timeZone: 'UTC' });
    for (const text of patterns) await phone.see({ text });
    phone.kill();
  }
});

for (const name of FILES) {
  test(`${name}.test.mjs passes`, X64, () => {
    const env = { ...process.env, PHONE_ENGINE: 'hermes', NODE_TEST_CONTEXT: undefined };
    const { status, stdout, stderr } = spawnSync(process.execPath, [`tests/phone/${name}.test.mjs`], { env });
    assert.equal(status, 0, `${stdout}${stderr}`);
  });
}
