// The rules by which a search query matches a message or a name (docs/guides/search.md). The server implements the same
// rules, and both are tested against sdk/conformance/vectors/search.json.
import { truncate } from './text.js';

/** Separates texts that no term may span. A folded text never contains it. */
export const END = '\0';

// The soft hyphen, accents, Hebrew and Arabic marks, variation selectors, joiners, direction marks and skin tones.
const IGNORED =
  // biome-ignore lint/suspicious/noMisleadingCharacterClass: each mark is removed on its own
  /[\u00ad\u0300-\u036f\u0591-\u05bd\u05bf\u05c1-\u05c2\u05c4-\u05c5\u05c7\u0610-\u061a\u061c\u0640\u064b-\u065f\u0670\u06d6-\u06ed\u08ca-\u08ff\u180b-\u180f\u200d-\u200f\u2060\ufe00-\ufe0f\u{1f3fb}-\u{1f3ff}\u{e0100}-\u{e01ef}]/gu;
/** @type {Record<string, string>} Letters that users type as other letters, although Unicode does not decompose them. */
const VARIANTS = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ı: 'i',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  ħ: 'h',
  ŧ: 't',
  ƀ: 'b',
  ɨ: 'i',
  ƶ: 'z',
  ǥ: 'g',
  ʉ: 'u',
  ɇ: 'e',
  ɉ: 'j',
  ɍ: 'r',
  ɏ: 'y',
  ȼ: 'c',
  ⱥ: 'a',
  ƚ: 'l',
  ᵽ: 'p',
  ⱦ: 't',
  ғ: 'г',
  ұ: 'ү',
  ς: 'σ',
  ى: 'ي',
  ی: 'ي',
  ک: 'ك',
  ة: 'ه',
  ٱ: 'ا',
  ʻ: "'",
  ʼ: "'",
};
const VARIANT = new RegExp(`[${Object.keys(VARIANTS).join('')}]`, 'g');
const ARABIC_DIGIT = /[\u0660-\u0669\u06f0-\u06f9]/g;

// The first code points of Greek, Cyrillic, Armenian, Hebrew, Arabic, the ten scripts from Devanagari to Sinhala, Thai,
// Georgian, Ethiopic and all later scripts. Latin and the digits come before them.
const SCRIPTS = [
  0x370, 0x400, 0x530, 0x590, 0x600, 0x900, 0x980, 0xa00, 0xa80, 0xb00, 0xb80, 0xc00, 0xc80, 0xd00, 0xd80, 0xe00,
  0x10a0, 0x1200, 0x13a0,
];
const NO_SPACES =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}\p{Script=Tibetan}]/u;
const LETTERS = /^[\p{L}\p{N}\p{M}]+$/u;

const QUERY_MAX = 1000; // the rest of a query is ignored, because JavaScript engines limit the size of a pattern
const NON_JOINER = '\u200c'; // separates the parts of a Persian word, but users often leave it out
const SEPARATORS = String.raw`\p{Z}\p{P}\p{Cf}\p{Co}\x01-\x1f\x7f-\x9f`;
const QUOTES = '"«»“”„';
const IN_URL = String.raw`[^\0- ${QUOTES}]`;
const LINK = String.raw`(?![${SEPARATORS}])(?=www\.|${IN_URL}[^.:\0- ${QUOTES}]*[.:]${IN_URL}*/)${IN_URL}*[^${SEPARATORS}]`;
const GAPS = ' ·・'; // may separate the parts of a Chinese or Japanese name
const NUMBER_LINK = String.raw`\d[\-/:\u2010-\u2013](?=\d)`; // as in 2026-03-04 or 10:30
const LINKED_NUMBERS = new RegExp(NUMBER_LINK, 'u');
const WORD = String.raw`(?:\d\.(?=\d)|${NUMBER_LINK}|\b[a-z]#|[^${SEPARATORS}]${NON_JOINER}*)+`;
const TERMS = new RegExp(`[${QUOTES}]([^${QUOTES}]*)[${QUOTES}]|${LINK}|${WORD}`, 'gu');
const WORDS = new RegExp(WORD, 'gu');

/** @typedef {{pattern: RegExp, isPhrase: boolean}} Term A word, a URL or a quoted phrase. */

/**
 * Removes the differences that a search ignores, such as case and accents.
 * @param {string} text
 */
export function fold(text) {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the fast path is for all of ASCII except NUL
  if (/^[\x01-\x7f]*$/.test(text)) return text.toLowerCase();
  return text
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(END, ' ')
    .replace(IGNORED, '')
    .replace(VARIANT, (letter) => VARIANTS[letter])
    .replace(ARABIC_DIGIT, (digit) => String(digit.charCodeAt(0) % 16));
}

const scriptOf = (/** @type {number} */ point) => SCRIPTS.findIndex((first) => point < first);
const isAlphanumeric = (/** @type {number} */ code) => (code >= 97 && code <= 122) || (code >= 48 && code <= 57);

/**
 * Returns true if a word can start or end at this offset of a folded text.
 * @param {string} text
 * @param {number} at
 */
function isBoundary(text, at) {
  const isAfterPair = (text.charCodeAt(at - 1) & 0xfc00) === 0xdc00;
  const before = text.codePointAt(at - (isAfterPair ? 2 : 1)) ?? 0;
  const after = text.codePointAt(at) ?? 0;
  if (before < 128 && after < 128) return !isAlphanumeric(before) || !isAlphanumeric(after);
  const both = String.fromCodePoint(before, after);
  return !LETTERS.test(both) || scriptOf(before) !== scriptOf(after) || NO_SPACES.test(both);
}

/**
 * Returns a pattern for one character of a word, and for what the text may have in front of it.
 * @param {string[]} word
 * @param {number} i
 * @param {boolean} isPhrase
 */
function characterPattern(word, i, isPhrase) {
  const literal = `\\u{${word[i].codePointAt(0)?.toString(16)}}`;
  if (i === 0) return literal;
  const pair = word[i - 1] + word[i];
  if (LINKED_NUMBERS.test(pair + (word[i + 1] ?? ''))) return `[${SEPARATORS}${isPhrase ? '' : '~年月時时点分'}]+`;
  const skipsGap =
    !isPhrase && /^#|\P{ASCII}/u.test(pair) && !GAPS.includes(word[i]) && isBoundary(pair, word[i - 1].length);
  return `[${NON_JOINER}${skipsGap ? GAPS : ''}]*${literal}`;
}

/**
 * Returns a pattern for these words in a row. They need no separator where a word ends anyway.
 * @param {string[]} words
 * @param {boolean} isPhrase
 */
function patternOf(words, isPhrase) {
  const parts = words.map((word, i) => {
    const letters = [...word].map((_, at, all) => characterPattern(all, at, isPhrase)).join('');
    if (i === words.length - 1) return letters;
    return `${letters}[${SEPARATORS}]${isBoundary(word + words[i + 1], word.length) ? '*' : '+'}`;
  });
  return new RegExp(parts.join(''), 'gu');
}

/**
 * Splits a query into terms, longest first.
 * @param {string} query
 * @returns {Term[]}
 */
export function termsOf(query) {
  return [...truncate(fold(query), QUERY_MAX).matchAll(TERMS)]
    .sort((a, b) => b[0].length - a[0].length)
    .flatMap(([all, quoted]) => {
      const isPhrase = quoted !== undefined;
      const words = (isPhrase ? quoted.match(WORDS) : [all])?.map((word) => word.replaceAll(NON_JOINER, ''));
      return words ? [{ pattern: patternOf(words, isPhrase), isPhrase }] : [];
    });
}

/**
 * Returns the [start, end) offsets of the term's first occurrence in a folded text, from the offset `at`.
 * @param {string} text
 * @param {Term} term
 * @returns {[number, number] | null}
 */
export function findTerm(text, { pattern, isPhrase }, at = 0) {
  pattern.lastIndex = at;
  for (let found = pattern.exec(text); found; found = pattern.exec(text)) {
    const { index } = found;
    if (isBoundary(text, index) && (!isPhrase || isBoundary(text, pattern.lastIndex)))
      return [index, pattern.lastIndex];
    pattern.lastIndex = index + ((text.codePointAt(index) ?? 0) > 0xffff ? 2 : 1);
  }
  return null;
}

/**
 * Returns true if the query has terms, and the text contains all of them.
 * @param {string} text
 * @param {string} query
 */
export function matchesQuery(text, query) {
  const terms = termsOf(query);
  const folded = fold(text);
  return terms.length > 0 && terms.every((term) => findTerm(folded, term));
}
