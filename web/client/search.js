// In-memory full-text search by word prefix, in any script.
//
// Texts are concatenated into long strings and scanned with indexOf. This is faster than a word index, adds almost no
// cost per incoming message, and is independent of language. Matching ignores case, accents and character width. In
// scripts without spaces between words, a query matches anywhere.
import { charactersOf } from './text.js';

const BLOCK = 1000; // messages concatenated into one block
// Once fewer than this many messages of a block still match, the remaining query words are checked in each of those
// messages. That is faster than scanning the whole block again.
const FEW = 30;
const END = '\0';
const INSIDE = /[\p{L}\p{N}]/u;
const NO_SPACES =
  /^[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}\p{Script=Tibetan}]/u;

/** @param {string} text */
function normalize(text) {
  const low = text.toLowerCase();
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the fast path is for all of ASCII except NUL
  if (/^[\x01-\x7f]*$/.test(low)) return low;
  return low
    .normalize('NFKD')
    .replace(/[\u0300-\u036f\0]/g, '')
    .replace(/ß/g, 'ss')
    .replace(/ς/g, 'σ');
}

/**
 * Splits a query into normalized words, longest first.
 * @param {string} query
 */
const wordsOf = (query) =>
  normalize(query)
    .split(/[\s\p{P}\p{C}]+/u)
    .filter(Boolean)
    .sort((a, b) => b.length - a.length);

/**
 * @typedef {{chat: string, seq: number, ts: number, at: number, end: number, isOld: boolean}} Place The location
 *   of a message's text in its block.
 */

class Block {
  text = '';
  /** @type {Place[]} In the order of the text. */
  places = [];
  newest = 0;

  /**
   * Returns the location of the message that contains the offset `at`.
   * @param {number} at
   */
  find(at) {
    let low = 0;
    let high = this.places.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.places[middle].at <= at) low = middle;
      else high = middle - 1;
    }
    return this.places[low];
  }
}

export class Search {
  /** @type {Block[]} */
  #blocks = [];
  /**
   * The location of each message's current text. Replaced texts stay in their block and are ignored.
   * @type {Map<string, Place>}
   */
  #places = new Map();

  get size() {
    return this.#places.size;
  }

  /**
   * Adds a message to the index, or replaces its text. The names of attachments count as part of the text. A message
   * without any text is removed from the index.
   * @param {{chat: string, seq: number, tsMs?: number, body?: string, attachments?: {name?: string}[]}} message
   */
  put({ chat, seq, tsMs = 0, body = '', attachments = [] }) {
    for (const { name } of attachments) if (name) body += `\n${name}`;
    const key = `${chat} ${seq}`;
    const old = this.#places.get(key);
    if (old) old.isOld = true;
    if (!body) return void this.#places.delete(key);
    let block = this.#blocks.at(-1);
    if (!block || block.places.length >= BLOCK) {
      block = new Block();
      this.#blocks.push(block);
    }
    const at = block.text.length;
    block.text += normalize(body) + END;
    const place = { chat, seq, ts: tsMs, at, end: block.text.length - 1, isOld: false };
    block.places.push(place);
    block.newest = Math.max(block.newest, tsMs);
    this.#places.set(key, place);
  }

  clear() {
    this.#blocks = [];
    this.#places.clear();
  }

  /**
   * Returns the messages that contain all words of the query, newest first.
   * @param {string} query
   * @param {{chat?: string, limit?: number}} [options]
   * @returns {{chat: string, seq: number}[]}
   */
  find(query, { chat, limit = 50 } = {}) {
    const words = wordsOf(query);
    if (words.length === 0) return [];
    /** @type {Place[]} */
    let found = [];
    for (const block of [...this.#blocks].sort((a, b) => b.newest - a.newest)) {
      if (found.length >= limit && found[limit - 1].ts >= block.newest) break;
      const more = search(block, words, chat);
      if (more.length > 0) found = [...found, ...more].sort((a, b) => b.ts - a.ts || b.seq - a.seq).slice(0, limit);
    }
    return found.map((place) => ({ chat: place.chat, seq: place.seq }));
  }
}

/** @param {Block} block @param {string[]} words @param {string} [chat] */
function search(block, words, chat) {
  let found = withWord(block, words[0]).filter((place) => !place.isOld && (!chat || place.chat === chat));
  for (const word of words.slice(1)) {
    if (found.length < FEW) {
      found = found.filter(({ at, end }) => next(block.text.slice(at, end), word, 0) >= 0);
    } else {
      const others = new Set(withWord(block, word));
      found = found.filter((place) => others.has(place));
    }
  }
  return found;
}

/** @param {Block} block @param {string} word */
function withWord(block, word) {
  const out = [];
  for (let at = next(block.text, word, 0); at >= 0; ) {
    const place = block.find(at);
    out.push(place);
    at = next(block.text, word, place.end + 1);
  }
  return out;
}

/**
 * Searches `text`, from the offset `at`, for a word that has the prefix `word`. Returns its offset, or -1.
 * @param {string} text
 * @param {string} word
 * @param {number} at
 */
function next(text, word, at) {
  const anywhere = NO_SPACES.test(word);
  for (let found = text.indexOf(word, at); found >= 0; found = text.indexOf(word, found + 1)) {
    if (anywhere || found === 0 || !isInside(text, found)) return found;
  }
  return -1;
}

/**
 * Returns true if the character before the offset `at` is a letter or digit.
 * @param {string} text
 * @param {number} at
 */
function isInside(text, at) {
  const code = text.charCodeAt(at - 1);
  if (code < 128) return (code >= 97 && code <= 122) || (code >= 48 && code <= 57); // the text is lowercase
  return INSIDE.test(code >= 0xdc00 && code < 0xe000 ? text.slice(at - 2, at) : text[at - 1]);
}

/**
 * Returns the sorted [start, end) offsets at which the query's words occur in the text, for highlighting.
 * @param {string} text
 * @param {string} query
 * @returns {[number, number][]}
 */
export function marks(text, query) {
  let low = '';
  /** @type {number[]} Offset in `low` -> offset in `text`. */
  const places = [];
  let at = 0;
  for (const character of text) {
    const one = normalize(character);
    for (let i = 0; i < one.length; i++) places.push(at);
    low += one;
    at += character.length;
  }
  const characterAt = charactersOf(text);
  /** @type {[number, number][]} */
  const found = [];
  for (const word of wordsOf(query)) {
    for (let begin = next(low, word, 0); begin >= 0; begin = next(low, word, begin + word.length))
      found.push([characterAt(places[begin])[0], characterAt(places[begin + word.length - 1])[1]]);
  }
  return found
    .sort((a, b) => a[0] - b[0] || b[1] - a[1])
    .filter(([begin], i, all) => i === 0 || begin >= all[i - 1][1]);
}
