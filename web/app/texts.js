// Localization. Each file in texts/ holds the table of UI strings for one language. The app uses the language chosen in
// the settings, or else the first browser language that has a table, or else English. A table entry is a string
// (t.send) or a function (t.left('Ann')). To add a language, add its file to texts/ and list it in OTHERS.
import { browserStorage } from './storage.js';
import en from './texts/en.js';

/** @typedef {typeof en} Texts */

/** @type {Record<string, () => Promise<{default: Texts}>>} */
const OTHERS = { ar: () => import('./texts/ar.js') };
/** The supported languages. */
export const LANGUAGES = ['en', ...Object.keys(OTHERS)];

/**
 * Selects the UI language.
 * @param {readonly string[]} wanted Language tags, as in navigator.languages.
 * @returns {string}
 */
export function selectLanguage(wanted) {
  const known = wanted.map((tag) => tag.toLowerCase().split('-')[0]).find((language) => LANGUAGES.includes(language));
  return known ?? 'en';
}

const wanted = globalThis.navigator?.languages ?? [];
export const language = selectLanguage([browserStorage.getItem('language') ?? '', ...wanted]);
/** The UI language with its region, for formatting dates and times. */
export const locale = wanted.find((tag) => tag.toLowerCase().split('-')[0] === language) ?? language;
const table = language === 'en' ? en : (await OTHERS[language]()).default;
export const { direction } = table;

// User-supplied text may run in the opposite direction to the UI language. When such text is an argument of a UI
// string, it is wrapped in Unicode bidi isolates, so that the surrounding words keep their order.
const RIGHT_TO_LEFT = /[\p{Script=Arabic}\p{Script=Hebrew}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}]/u;
const LEFT_TO_RIGHT =
  /[\p{Script=Latin}\p{Script=Greek}\p{Script=Cyrillic}\p{Script=Han}\p{Script=Hangul}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Devanagari}\p{Script=Thai}]/u;
/**
 * @param {unknown} value
 * @returns {unknown}
 */
function isolate(value) {
  if (Array.isArray(value)) return value.map(isolate);
  return typeof value === 'string' && (table.direction === 'rtl' ? LEFT_TO_RIGHT : RIGHT_TO_LEFT).test(value)
    ? `\u2068${value}\u2069`
    : value;
}

/** @param {unknown} text */
const ready = (text) =>
  typeof text === 'function' ? (/** @type {unknown[]} */ ...values) => text(...values.map(isolate)) : text;
export const t = /** @type {Texts} */ (
  Object.fromEntries(Object.entries(table).map(([key, text]) => [key, ready(text)]))
);
