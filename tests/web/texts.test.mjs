// Checks that all UI strings are in web/client/view/texts/, and that each table fits the English one. Needs no browser.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { errorMessage, formatDeadline } from '../../web/client/view/format.js';
import { LANGUAGES, selectLanguage, setTranslations, t } from '../../web/client/view/texts.js';
import en from '../../web/client/view/texts/en.js';

const app = new URL('../../web/app/', import.meta.url);
const view = new URL('../../web/client/view/', import.meta.url);
const tableOf = async (language) => (await import(new URL(`texts/${language}.js`, view))).default;

/** Lists each entry with its path, such as "marks.sent". */
const entriesOf = (table, prefix = '') =>
  Object.entries(table).flatMap(([key, text]) =>
    typeof text === 'object' ? entriesOf(text, `${prefix}${key}.`) : [[prefix + key, text]],
  );
const english = new Map(entriesOf(en));

const ENGLISH_SOURCE = readFileSync(new URL('texts/en.js', view), 'utf8');
/** Returns distinct arguments of the types that an English function declares. */
function argumentsOf(key) {
  const [parameters] = new RegExp(`^ +${key.split('.').at(-1)}: \\(.*?=>`, 'ms').exec(ENGLISH_SOURCE);
  return [...parameters.matchAll(/@type \{(.*?)\}/g)].map(
    ([, type], i) => ({ number: 41 + i, boolean: true, 'string[]': [`<${i}a>`, `<${i}b>`] })[type] ?? `<${i}>`,
  );
}
const placeholdersOf = (text) => text.match(/<\w+>|\b4\d\b|undefined|NaN|\[object/g)?.sort();

test('every table has the same keys and placeholders as the English one', async () => {
  assert.deepEqual(readdirSync(new URL('texts/', view)).sort(), LANGUAGES.map((language) => `${language}.js`).sort());
  for (const language of LANGUAGES) {
    const table = new Map(entriesOf(await tableOf(language)));
    for (const [key, text] of table) {
      const original = english.get(key);
      const name = `${language}: ${key}`;
      assert.equal(typeof text, typeof original, name);
      assert.ok(text || !original, `${name} is empty`);
      if (typeof text !== 'function') continue;
      const values = argumentsOf(key);
      assert.deepEqual([text.length, values.length], [original.length, original.length], name);
      assert.deepEqual(placeholdersOf(text(...values)), placeholdersOf(original(...values)), name);
    }
    assert.match(table.get('direction'), /^(ltr|rtl)$/);
    const missing = [...english.keys()].filter((key) => !table.has(key));
    assert.deepEqual(missing, [], `${language} lacks ${missing.join(', ')}`);
  }
});

/** Returns the language in which boot.js reports a failed download. */
function bootLanguage(languages) {
  let shown;
  runInNewContext(readFileSync(new URL('boot.js', app), 'utf8'), {
    navigator: { languages },
    addEventListener() {},
    setTimeout: (run) => run(),
    document: {
      documentElement: { dataset: {} },
      body: { append: ({ lang }) => (shown = lang) },
      createElement: () => ({ append() {} }),
      getElementById: () => null,
      querySelector: () => null,
      querySelectorAll: () => [],
    },
  });
  return shown;
}

test('the first supported browser language is selected, and Traditional Chinese is not Simplified', () => {
  for (const [wanted, expected] of [
    ...LANGUAGES.map((language) => [[language], language]),
    [['ar-EG', 'en'], 'ar'],
    [['he', 'en-GB', 'ar'], 'en'],
    [['it', 'PT-br', 'de'], 'pt'],
    [['xx'], 'en'],
    [[], 'en'],
    ...['zh', 'zh-CN', 'zh-SG', 'zh-Hans-HK'].map((tag) => [[tag, 'ja'], 'zh-Hans']),
    ...['zh-TW', 'zh-HK', 'zh-MO', 'zh-Hant-CN'].map((tag) => [[tag, 'zh', 'ja'], 'ja']),
    [['zh-TW', 'zh', 'zh-CN'], 'zh-Hans'],
  ])
    assert.deepEqual([selectLanguage(wanted), bootLanguage(wanted)], [expected, expected], String(wanted));
});

test('a page gets a new table only with the option, and a missing string is English', async (context) => {
  context.after(() => setTranslations('en'));
  await setTranslations('de', { send: 'Los' });
  assert.deepEqual([t.send, t.cancel], ['Los', 'Cancel']);
  await setTranslations('de-AT', { send: 'Los' }, { builtIn: true });
  assert.deepEqual([t.send, t.cancel], ['Los', 'Abbrechen']);
  await setTranslations(['it', 'fr-CA'], {}, { builtIn: true });
  assert.equal(t.cancel, 'Annuler');
  await setTranslations('zh-TW', {}, { builtIn: true });
  assert.equal(t.cancel, 'Cancel');

  const spanish = await tableOf('es');
  const { cancel, accessChoices } = spanish;
  context.after(() => Object.assign(spanish, { cancel, accessChoices }));
  Reflect.deleteProperty(spanish, 'cancel');
  spanish.accessChoices = { join: { anyone: 'Cualquiera' } };
  await setTranslations('es', {}, { builtIn: true });
  assert.deepEqual([t.cancel, t.accessChoices.join], ['Cancel', { members: 'By invitation', anyone: 'Cualquiera' }]);
});

test('counts and verbs follow the rules of each language', async () => {
  const [de, es, fr] = await Promise.all(['de', 'es', 'fr'].map(tableOf));
  assert.deepEqual([0, 1, 2].map(es.members), ['0 miembros', '1 miembro', '2 miembros']);
  assert.deepEqual([0, 1, 2].map(fr.members), ['0 membre', '1 membre', '2 membres']);
  assert.deepEqual([1, 12000].map(de.subscribers), ['1 Abonnent', '12.000 Abonnenten']);
  const events = (table) => [table.added(table.You, ['Bob']), table.added('Ann', [table.you])];
  assert.deepEqual(events(de), ['Du hast Bob hinzugefügt', 'Ann hat dich hinzugefügt']);
  assert.deepEqual(events(es), ['Añadiste a Bob', 'Ann te añadió']);
  assert.deepEqual(events(fr), ['Vous avez ajouté Bob', 'Ann vous a ajouté']);
});

test('only arguments in the opposite text direction are isolated', () => {
  assert.equal(t.left('Ann'), 'Ann left');
  assert.equal(t.left('דנה'), '\u2068דנה\u2069 left');
  assert.equal(t.added('Ann', ['دينا', 'Bob']), 'Ann added \u2068دينا\u2069, Bob');
});

// ---- errors ----

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

// The SDK handles these itself, or they are bugs in a program. They share one sentence.
const TECHNICAL = [
  ...['malformed', 'unknown_type', 'hello_first', 'hello_twice', 'ack_beyond', 'stale_keys', 'resync', 'out_of_order'],
  ...['closed', 'cancelled', 'no_token'],
];

test('every documented error has a sentence in every language', async (context) => {
  context.after(() => setTranslations('en'));
  const ofServer = [...read('docs/reference/errors.md').matchAll(/^\| (?<code>\d{3}) \| `(?<name>\w+)` \|/gm)];
  const ofClient = [...read('web/client/README.md').matchAll(/^\| `(?<name>\w+)` \| (?<code>0) \|/gm)];
  assert.ok(ofServer.length >= 29 && ofClient.length >= 11, 'the tables were found');
  const [, message] = /"refused",.*"(.+)"/.exec(read('mesh/wire/fault.c')); // from a webhook that gives no reason
  const errors = [...ofServer, ...ofClient].map(({ groups }) => ({
    name: groups.name,
    code: Number(groups.code),
    message,
  }));
  const inEnglish = errors.map((error) => errorMessage(error));
  for (const language of LANGUAGES) {
    await setTranslations(language, {}, { builtIn: true });
    for (const error of errors) {
      const text = errorMessage(error);
      const label = `${language}: ${error.name}: ${text}`;
      assert.match(text, /[.。]$/, label);
      assert.notEqual(text, message, label);
      assert.equal(inEnglish.includes(text), language === 'en', label);
      assert.equal(text === t.otherProblem, TECHNICAL.includes(error.name), label);
    }
  }
});

test("an error keeps a webhook's reason, an application's wording and the end of a ban", async (context) => {
  context.after(() => setTranslations('en'));
  await setTranslations('de', {}, { builtIn: true });
  assert.equal(errorMessage({ name: 'refused', code: 206, message: 'No phone numbers.' }), 'No phone numbers.');
  assert.equal(errorMessage(new Error('Kein Foto.')), 'Kein Foto.');
  assert.equal(errorMessage({ name: 'refused', code: 0, message: 'HTTP 400' }), t.otherProblem);
  assert.equal(errorMessage({ name: 'of_a_later_release', code: 499, message: 'x' }), t.otherProblem);
  const untilMs = Date.UTC(2030, 0, 2);
  const end = ` bis ${formatDeadline(untilMs)}`;
  const message = 'This user is banned until 2030-01-02T00:00:00Z.';
  assert.equal(errorMessage({ name: 'banned', code: 207, message }), `Dein Konto ist${end} gesperrt.`);
  assert.equal(
    errorMessage({ name: 'denied', code: 203, restriction: { kind: 'muted', untilMs } }),
    t.youAreMuted(end),
  );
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
  const files = [app, view].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .filter((file) => file.endsWith('.js') && !/^(worker.js|boot.js|texts\/)/.test(file))
      .map((file) => new URL(file, folder)),
  );
  const outside = files.flatMap((file) =>
    literals(readFileSync(file, 'utf8'))
      .flatMap(readable)
      .map((text) => `${file}: ${text.trim()}`),
  );
  assert.deepEqual(
    outside.filter((one) => !NAMES.test(one.replace(/^\S+: /, ''))),
    [],
  );
});
