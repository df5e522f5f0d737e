// Checks that all UI strings are in web/app/texts/, with the same keys in every language. Needs no browser.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { selectLanguage, t } from '../../web/app/texts.js';
import en from '../../web/app/texts/en.js';

const app = new URL('../../web/app/', import.meta.url);
const tables = readdirSync(new URL('texts/', app));

/** Lists each key with its type and arity, such as "marks.sent string" or "left function 1". */
const keysOf = (table, prefix = '') =>
  Object.entries(table).flatMap(([key, text]) =>
    typeof text === 'object'
      ? keysOf(text, `${prefix}${key}.`)
      : `${prefix}${key} ${typeof text}${typeof text === 'function' ? ` ${text.length}` : ''}`,
  );

test('every language has the same keys and no empty strings', async () => {
  assert.ok(tables.length > 1);
  for (const file of tables) {
    const { default: table } = await import(new URL(`texts/${file}`, app));
    assert.deepEqual(keysOf(table).sort(), keysOf(en).sort(), file);
    for (const [key, text] of Object.entries(table)) assert.ok(text || !en[key], `${file}: ${key} is empty`);
    assert.match(table.direction, /^(ltr|rtl)$/);
  }
});

test('the first supported browser language is selected', () => {
  assert.equal(selectLanguage(['ar-EG', 'en']), 'ar');
  assert.equal(selectLanguage(['he', 'en-GB', 'ar']), 'en');
  assert.equal(selectLanguage(['xx']), 'en');
  assert.equal(selectLanguage([]), 'en');
});

test('only arguments in the opposite text direction are isolated', () => {
  assert.equal(t.left('Ann'), 'Ann left');
  assert.equal(t.left('דנה'), '\u2068דנה\u2069 left');
  assert.equal(t.added('Ann', ['دينا', 'Bob']), 'Ann added \u2068دينا\u2069, Bob');
});

// ---- no hard-coded strings ----

const BEFORE_REGEX = /(^|[(,=:[!&|?{};\n]|=>|return)\s*$/;

/** Returns the string literals of a module, and the static parts of its template literals. */
function literals(source) {
  const found = [];
  const open = []; // stack of the template literals whose `${` is not yet closed, each with its brace depth
  let at = 0;
  const template = () => {
    let text = '';
    for (; source[at] !== '`' && at < source.length; at++) {
      if (source.startsWith('${', at)) {
        open.push({ text, braces: 0 });
        at += 2;
        return;
      }
      if (source[at] === '\\') at++;
      text += source[at];
    }
    at++;
    found.push(text);
  };
  while (at < source.length) {
    const rest = source.slice(at, at + 2);
    const inside = open.at(-1);
    if (rest === '//') at = (source.indexOf('\n', at) + 1 || source.length + 1) - 1;
    else if (rest === '/*') at = source.indexOf('*/', at) + 2;
    else if (source[at] === '/' && BEFORE_REGEX.test(source.slice(Math.max(0, at - 20), at)))
      at += source.slice(at).match(/^\/(\\.|\[(\\.|[^\]])*\]|[^/\\[\n])+\//)[0].length;
    else if (source[at] === "'" || source[at] === '"') {
      const [all] = source.slice(at).match(/^(['"])(\\.|(?!\1).)*\1/);
      found.push(all.slice(1, -1));
      at += all.length;
    } else if (source[at] === '`') {
      at++;
      template();
    } else if (source[at] === '}' && inside?.braces === 0) {
      const { text } = open.pop();
      const before = found.length;
      at++;
      template();
      if (found.length > before) found.push(`${text}\0${found.pop()}`);
      else open.at(-1).text = `${text}\0${open.at(-1).text}`;
    } else {
      if (inside && source[at] === '{') inside.braces++;
      if (inside && source[at] === '}') inside.braces--;
      at++;
    }
  }
  return found;
}

// Not UI text: the product name, key names, API and header names, and JPEG segment names.
const NAMES =
  /^(parley|Enter|Escape|Backspace|Tab|Home|End|Arrow\w+|Files|File|Bearer \0|PushManager|Menu|Adobe|Exif)$/;
const WORDS = /\p{L}{2}/u;
/** Returns the human-readable text in a literal. */
function readable(literal) {
  const isMarkup = /<\/?\w/.test(literal);
  if (!isMarkup)
    return /^[“\p{Lu}]\p{Ll}+($|[ ,.…?!:])/u.test(literal) || / \p{L}+ \p{L}+.*[.?!…]$/u.test(literal) ? [literal] : [];
  const labels = [...literal.matchAll(/(?:aria-label|title|placeholder|alt)="([^"]*)"/g)].map(([, label]) => label);
  return [
    ...labels,
    ...literal
      .replace(/<[^>]*>/g, '\n')
      .replace(/^[^<]*>|<[^>]*$/g, '\n')
      .split('\n'),
  ].filter((text) => WORDS.test(text));
}

// boot.js is exempt, because it must work when the string tables have failed to load.
test('no UI string is hard-coded outside the tables', () => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the string is JavaScript source for the scanner
  assert.deepEqual(literals("a = 'one'; b = `x ${c ? `<b>${d}</b>` : 'two'} y`; // 'no'").sort(), [
    '<b>\0</b>',
    'one',
    'two',
    'x \0 y',
  ]);
  assert.deepEqual(['<b>Hello</b>', '<i title="Close">', 'Save', 'It is gone.'].flatMap(readable), [
    'Hello',
    'Close',
    'Save',
    'It is gone.',
  ]);
  const files = readdirSync(app, { recursive: true }).filter(
    (file) => file.endsWith('.js') && !/^(worker.js|boot.js|texts\/)/.test(file),
  );
  const outside = files.flatMap((file) =>
    literals(readFileSync(new URL(file, app), 'utf8'))
      .flatMap(readable)
      .map((text) => `${file}: ${text.trim()}`),
  );
  assert.deepEqual(
    outside.filter((one) => !NAMES.test(one.replace(/^\S+: /, ''))),
    [],
  );
});
