// Tests the tables of react-native/ui/texts. It needs no phone.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { buildLanguage } from '../../web/client/react-native/ui/language.js';
import { TABLES } from '../../web/client/react-native/ui/texts/index.js';
import { LANGUAGES } from '../../web/client/view/texts.js';
import shared from '../../web/client/view/texts/en.js';

/** Lists each entry with its path, such as "problems.locked". */
const entriesOf = (table, prefix = '') =>
  Object.entries(table).flatMap(([key, text]) =>
    typeof text === 'object' ? entriesOf(text, `${prefix}${key}.`) : [[prefix + key, text]],
  );
const render = (text) => (typeof text === 'function' ? text('<0>', '<1>') : text);
const shapeOf = (table) => entriesOf(table).map(([key, text]) => [key, typeof text, render(text).match(/<\d>/g)]);

/** Returns the code of all modules in a folder of the SDK, without the tables and lines of comments. */
function sourceOf(name) {
  const folder = new URL(`../../web/client/${name}/`, import.meta.url);
  const files = readdirSync(folder, { recursive: true }).filter((file) => /^(?!texts\/).*\.jsx?$/.test(file));
  return files.map((file) => readFileSync(new URL(file, folder), 'utf8').replace(/^ *(\/\/|\*).*/gm, '')).join('\n');
}

test('each language has a table with the keys and placeholders of the English one', () => {
  assert.deepEqual(Object.keys(TABLES), LANGUAGES);
  for (const [language, table] of Object.entries(TABLES))
    assert.deepEqual(shapeOf(table), shapeOf(TABLES.en), language);
});

test('each table is translated, and replaces the shared strings', () => {
  const english = new Map(entriesOf(TABLES.en));
  for (const language of LANGUAGES.filter((one) => one !== 'en')) {
    const built = new Map(entriesOf(buildLanguage({ language, additions: TABLES }).texts));
    for (const [key, text] of entriesOf(TABLES[language])) {
      assert.notEqual(render(text), render(english.get(key)), `${language}: ${key}`);
      assert.equal(render(built.get(key)), render(text), `${language}: ${key}`);
    }
  }
});

test('no English string that the screens can show mentions a browser, a tab or a page', () => {
  const words = new Set(['react-native/ui', 'view'].flatMap((folder) => sourceOf(folder).match(/\w+/g)));
  const { texts } = buildLanguage({ language: 'en', additions: TABLES });
  // Any word counts as a key, because a module may compute one. A built table wraps its functions, so their source is
  // taken from the plain tables.
  const plain = { ...shared, ...TABLES.en };
  const shown = entriesOf(texts).filter(([key]) => words.has(key.split('.')[0]));
  assert.ok(shown.some(([key]) => key === 'undecryptable.locked'));
  const wording = ([key, text]) => (typeof text === 'function' ? String(plain[key]) : text);
  const forBrowsers = shown.filter((entry) => /\b(browser|tab|page|site)s?\b/i.test(wording(entry)));
  assert.deepEqual(forBrowsers, []);
});
