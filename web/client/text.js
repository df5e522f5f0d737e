// Shortens text without cutting a character.

const QUOTE_BYTES = 200;
const GRAPHEMES = typeof Intl.Segmenter === 'function' ? new Intl.Segmenter() : undefined;

/**
 * Returns a function that gives the [start, end) offsets of the character at an offset. A character is what the user
 * sees as one, such as a letter with its accents, a flag or a joined emoji. Without Intl.Segmenter, it is a code point
 * with the combining marks that follow it.
 * @param {string} text
 * @returns {(at: number) => [number, number]}
 */
export function charactersOf(text) {
  const segments = GRAPHEMES?.segment(text);
  return (at) => {
    const found = segments?.containing(at);
    if (found) return [found.index, found.index + found.segment.length];
    const start = codePointStart(text, at);
    return [start, start + (/^.\p{M}*/su.exec(text.slice(start))?.[0].length ?? 0)];
  };
}

/** @param {string} text @param {number} at */
const codePointStart = (text, at) => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);

/**
 * Returns the longest run of whole characters from the start of the text that fits in `max` UTF-16 code units. If even
 * the first character does not fit, it is cut between two code points.
 * @param {string} text
 * @param {number} max
 */
export const truncate = (text, max) =>
  text.length <= max ? text : text.slice(0, charactersOf(text)(max)[0] || codePointStart(text, max));

/**
 * Returns the first `count` characters of the text.
 * @param {string} text
 * @param {number} count
 */
export function firstCharacters(text, count) {
  const characterAt = charactersOf(text);
  let end = 0;
  for (let i = 0; i < count && end < text.length; i++) end = characterAt(end)[1];
  return text.slice(0, end);
}

/** @param {string} text */
export const firstCharacter = (text) => text.slice(0, charactersOf(text)(0)[1]);

/**
 * Returns the part of a message's text that a quote shows. The server cuts at the same place.
 * @param {string} text
 */
export const quoteBody = (text) => text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(QUOTE_BYTES)).read);
