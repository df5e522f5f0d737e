// What the page says stands in web/app/texts/, in each language under the same keys, and nowhere else. Without a browser.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { choose, t } from '../../web/app/texts.js';
import en from '../../web/app/texts/en.js';

const app = new URL('../../web/app/', import.meta.url);
const tables = readdirSync(new URL('texts/', app));

/** "marks.sent string", "left function 1" … */
const keysOf = (table, prefix = '') =>
  Object.entries(table).flatMap(([key, text]) =>
    typeof text === 'object'
      ? keysOf(text, `${prefix}${key}.`)
      : `${prefix}${key} ${typeof text}${typeof text === 'function' ? ` ${text.length}` : ''}`,
  );

test('every language has the same keys, and a text for each', async () => {
  assert.ok(tables.length > 1);
  for (const file of tables) {
    const { default: table } = await import(new URL(`texts/${file}`, app));
    assert.deepEqual(keysOf(table).sort(), keysOf(en).sort(), file);
    for (const [key, text] of Object.entries(table)) assert.ok(text || !en[key], `${file}: ${key} is empty`);
    assert.match(table.direction, /^(ltr|rtl)$/);
  }
});

test('the page speaks the first language of the browser that it knows', () => {
  assert.equal(choose(['ar-EG', 'en']), 'ar');
  assert.equal(choose(['he', 'en-GB', 'ar']), 'en');
  assert.equal(choose(['xx']), 'en');
  assert.equal(choose([]), 'en');
});

test('what runs in the other direction is set apart in a sentence, and nothing else is', () => {
  assert.equal(t.left('Ann'), 'Ann left');
  assert.equal(t.left('דנה'), '\u2068דנה\u2069 left');
  assert.equal(t.added('Ann', ['دينا', 'Bob']), 'Ann added \u2068دينا\u2069, Bob');
});

// ---- no text anywhere else ----

const BEFORE_REGEX = /(^|[(,=:[!&|?{};\n]|=>|return)\s*$/;

/** The string literals of a module, and the fixed parts of its templates. */
function literals(source) {
  const found = [];
  const open = []; // templates whose ${…} is being read, with the braces in it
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

const NAMES = /^(parley|Enter|Escape|Tab|Home|End|Arrow\w+|Files|File|Bearer \0|PushManager|Menu)$/; // of the product, of keys, of headers
const WORDS = /\p{L}{2}/u;
/** The words that somebody would read in this literal. */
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

// boot.js speaks when no table may have arrived.
test('no text is outside the tables', () => {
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
  const files = readdirSync(app).filter((file) => file.endsWith('.js') && !['worker.js', 'boot.js'].includes(file));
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
