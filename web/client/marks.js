// Highlighting of search results.
import { findTerm, fold, termsOf } from './matching.js';
import { charactersOf } from './text.js';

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
    const one = fold(character);
    for (let i = 0; i < one.length; i++) places.push(at);
    low += one;
    at += character.length;
  }
  const characterAt = charactersOf(text);
  /** @type {[number, number][]} */
  const found = [];
  for (const term of termsOf(query)) {
    for (let match = findTerm(low, term); match; match = findTerm(low, term, match[1]))
      found.push([characterAt(places[match[0]])[0], characterAt(places[match[1] - 1])[1]]);
  }
  return found
    .sort((a, b) => a[0] - b[0] || b[1] - a[1])
    .filter(([begin], i, all) => i === 0 || begin >= all[i - 1][1]);
}
