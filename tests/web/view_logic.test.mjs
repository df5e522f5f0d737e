// Runs web/client/view as a phone does: without a DOM, and without the parts of Intl that Hermes lacks. It needs no
// browser, but the libraries that `make page` installs.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createContext, runInContext } from 'node:vm';

const require = createRequire(new URL('../../build/page/', import.meta.url));
const client = fileURLToPath(new URL('../../web/client/', import.meta.url));

const modules = [
  ...readdirSync(`${client}view`, { recursive: true })
    .filter((file) => file.endsWith('.js'))
    .map((file) => `view/${file}`),
  'react/directory.js',
  'react-native/ui/language.js',
  'react-native/ui/intl.js',
];
const { outputFiles, metafile } = require('esbuild').buildSync({
  stdin: { contents: modules.map((file) => `export * from './${file}';`).join('\n'), resolveDir: client },
  absWorkingDir: client,
  bundle: true,
  ignoreAnnotations: true,
  globalName: 'view',
  metafile: true,
  write: false,
});

const MISSING = ['DisplayNames', 'ListFormat', 'Locale', 'PluralRules', 'RelativeTimeFormat', 'Segmenter'];
const AS_HERMES = `
  globalThis.HermesInternal = {};
  for (const name of ${JSON.stringify(MISSING)}) delete Intl[name];
  for (const name of ['toSorted', 'toReversed', 'toSpliced', 'with']) delete Array.prototype[name];
  delete Object.groupBy;`;

/** Like Expo's class, it does not encode a host as Punycode. */
class UnicodeUrl {
  constructor(address) {
    const { protocol, pathname } = new URL(address);
    const host = /^\w+:\/\/([^/]*)/.exec(address)?.[1] ?? '';
    Object.assign(this, { protocol, pathname, host, hostname: host, href: address });
  }
}

/** Loads all modules into a new context, which has no web API. Returns its globals. */
function load(setUp, globals = {}) {
  const context = createContext({ console, URL: UnicodeUrl, ...globals });
  runInContext(`${setUp};${outputFiles[0].text};globalThis.intl = Intl;`, context);
  return context;
}

const { view: phone, intl: phoneGlobal } = load(AS_HERMES);
const { view: browser } = load('');
const plain = (value) => JSON.parse(JSON.stringify(value));
const select = (view, options) => view.applyLanguage(view.buildLanguage(options));

test('the shared logic imports only the SDK, and changes no global', () => {
  assert.deepEqual(
    Object.keys(metafile.inputs).filter((file) => /^\.\.|node_modules/.test(file)),
    [],
  );
  assert.deepEqual(
    MISSING.filter((name) => name in phoneGlobal),
    [],
  );
});

const COUNTS = [...Array(130).keys(), 1000, 1001, 1011, 12000, 1e6];
const NOON = new Date(2026, 5, 15, 12).getTime();

/** Returns what the current language makes of many counts, lists and durations. */
function samples({ t, formatDuration, formatLastSeen, formatDay, formatTime }) {
  const lists = [['Ann'], ['Ann', 'Iris'], ['Ann', 'Hilda'], ['Ann', 'Bob', 'Hiato']];
  return [
    t.direction,
    formatDay(0, NOON),
    formatTime(NOON),
    ...lists.map((users) => t.added('Eve', users)),
    ...COUNTS.flatMap((n) => [t.members(n), t.subscribers(n), t.replyCount(n), t.unsent(n), t.kept(n)]),
    ...COUNTS.flatMap((n) => [1, 60, 3600, 86400].map((unit) => formatDuration(n * unit))),
    ...COUNTS.map((n) => formatLastSeen(NOON - n * 60000, NOON)),
  ];
}
// Releases of CLDR differ in the kind of space before a unit.
const spaced = (text) => text.replace(/\s/g, ' ');

test('each language reads the same with the substitutes as with a complete Intl', () => {
  for (const language of phone.LANGUAGES) {
    for (const view of [phone, browser]) select(view, { language });
    assert.deepEqual(plain(samples(phone).map(spaced)), plain(samples(browser).map(spaced)), language);
    for (const [bytes, value, unit] of [
      [1, 1, 'byte'],
      [999, 999, 'byte'],
      [1540, 1.5, 'kilobyte'],
      [25_400_000, 25, 'megabyte'],
      [2e9, 2, 'gigabyte'],
    ]) {
      const options = { style: 'unit', unit, unitDisplay: unit === 'byte' ? 'long' : 'short' };
      assert.equal(spaced(phone.formatSize(bytes)), spaced(value.toLocaleString(language, options)), language);
    }
  }
});

test('a language without a table has its direction', () => {
  for (const language of ['he', 'fa-IR', 'ur', 'ckb', 'dv', 'yi', 'az-Arab', 'ar-Latn', 'it', 'zh-TW']) {
    const [actual, expected] = [phone, browser].map((view) => view.buildLanguage({ language }).texts.direction);
    assert.equal(actual, expected, language);
  }
});

test("an app's polyfills take precedence, even if it installs them late", () => {
  const { view, intl } = load(AS_HERMES);
  for (const name of MISSING) intl[name] = Intl[name];
  intl.NumberFormat.polyfilled = true;
  for (const name of Object.keys(view.phoneIntl)) assert.equal(view.phoneIntl[name], intl[name], name);
});

test('a language has the added and the overridden strings, and is current only once applied', (t) => {
  select(phone, { language: 'en' });
  const additions = { en: { camera: 'Camera', library: 'Photos' }, ja: { camera: 'カメラ' } };
  const japanese = phone.buildLanguage({ language: ['it', 'ja-JP'], additions, overrides: { marks: { sent: 'OK' } } });
  const { camera, library, cancel, marks } = japanese.texts;
  assert.deepEqual([camera, library, cancel, marks.sent], ['カメラ', 'Photos', 'キャンセル', 'OK']);
  assert.deepEqual([japanese.locale, phone.t.cancel], ['ja-JP', 'Cancel']);

  const heard = [];
  const stop = phone.onTextsChange(() => heard.push(phone.t.cancel));
  phone.applyLanguage(japanese);
  const { names } = phone.directoryOf({});
  for (const user of ['a', 'b']) names.learn(user, 'Ann');
  assert.equal(names.labelOf('a'), 'Ann（a）');
  stop();
  select(phone, { language: 'en' });
  assert.deepEqual(heard, ['キャンセル']);

  assert.throws(() => phone.buildLanguage({ overrides: { left: 'gone' } }), /left: expected type function/);
  const warn = t.mock.method(console, 'warn', () => {});
  phone.buildLanguage({ additions, overrides: { camera: 'Snap', sned: 'Go' } });
  assert.match(warn.mock.calls[0].arguments[0], /unknown keys: sned$/);
});

test('one call installs both parsers, and a look-alike host is shown as Punycode', () => {
  assert.equal(phone.plainText('**bold**'), '**bold**');
  phone.installParsers(require('markdown-it'));
  assert.equal(phone.plainText('**bold**'), 'bold');
  assert.equal(phone.plainText('# Title', 'text/markdown'), 'Title');
  const host = new URL('https://аpple.com').host;
  assert.equal(phone.plainText('https://аpple.com/a'), `https://${host}/a`);
  assert.equal(phone.plainText('[аpple.com](https://аpple.com)', 'text/markdown'), `аpple.com (${host})`);
});

test('a message that a member has missed is not marked as read', () => {
  const chat = { othersReadSeq: 5, othersDeliveredSeq: 6, othersMissed: [2, 3] };
  const marks = [1, 2, 3, 4, 6, 7].map((seq) => phone.markOf(chat, { seq }));
  assert.deepEqual(marks, ['read', 'sent', 'sent', 'read', 'delivered', 'sent']);
});
