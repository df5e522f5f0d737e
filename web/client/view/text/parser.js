// Parses message text. The caller supplies the parsers, because a page downloads them on demand and a phone app bundles
// them. A text whose parser is missing is shown as typed.
import { truncate } from '../../text.js';

/** @typedef {import('./markdown.js').Node} Node */
/** @typedef {(text: string, stream?: string, hasFormulas?: boolean) => Node[]} Parser */

const MAY_HAVE_MARKUP = /[*_`]|~~|:\/\/|www\.|\w@[^\s@]+\.|^ *(?:[-+>]|\d+[.)]) /im;
const PREVIEW_MAX = 1000; // characters of a message that a one-line preview parses

const DOCUMENT_TYPE = /^text\/(?:markdown|plain *;(?:.*;)? *markup="?markdown"?) *(?:;|$)/i;

/**
 * @typedef {object} Dialect
 * @property {Parser} [value] Set once the parser is available.
 * @property {() => void} [request] Called for each text that needs the parser before then.
 */

/** @type {Dialect} The light markup of ordinary messages. */
export const forChat = {};
/** @type {Dialect} Messages of the Markdown content type. */
export const forDocuments = {};

/**
 * Removes leading blank lines and trailing white space. The first line keeps its indentation.
 * @param {string} text
 */
export const trimBlankLines = (text) => text.trimEnd().replace(/^\s*\n/, '');

// A picture with its skin tone or the tags of a regional flag. Symbols such as © need the emoji variation selector.
const PICTURE = '(?:\\p{EBase}\\p{EMod}|\\p{Emoji}\\ufe0f\\u20e3?|\\p{EPres}|❤)[\\u{e0020}-\\u{e007f}]*';
const EMOJI = new RegExp(`^(?:\\p{RI}{2}|${PICTURE}(?:\\u200d${PICTURE}){0,3})$`, 'u');
/** @param {string} text */
export const isLoneEmoji = (text) => EMOJI.test(text.trim());

/** Returns false for a text without markup. @param {string} text @param {string} contentType */
const dialectOf = (text, contentType) =>
  DOCUMENT_TYPE.test(contentType) ? forDocuments : MAY_HAVE_MARKUP.test(text) && forChat;

/** Returns true if the text needs a parser that has not loaded, and requests it. @param {string} text */
export function lacksParser(text, contentType = '') {
  const dialect = dialectOf(text, contentType);
  if (!dialect || dialect.value) return false;
  dialect.request?.();
  return true;
}

/**
 * @param {string} body
 * @param {string} [contentType]
 * @param {string} [stream] The state of a streamed message. Pass 'stopped' for any other text that has been cut.
 * @returns {Node[]}
 */
export function parse(body, contentType = '', stream = '', hasFormulas = true) {
  const text = trimBlankLines(body);
  const parser = dialectOf(text, contentType);
  if (!parser) return [text];
  if (parser.value) return parser.value(text, stream, hasFormulas);
  parser.request?.();
  return [text];
}

/**
 * @param {Node} node
 * @returns {string}
 */
function flatten(node) {
  if (typeof node === 'string') return node;
  // A formula keeps its delimiters, which are ordinary text in a page that has turned formulas off.
  const text = node.tag === 'formula' ? (node.detail ?? '') : node.children.map(flatten).join('');
  if (!node.isBlock) return text;
  // One line cannot show the layout of a block, so the block keeps its marker.
  const marker = node.tag === 'blockquote' ? '>' : node.tag === 'li' && node.detail;
  return marker ? `\n${marker} ${text}\n` : `\n${text}\n`;
}

/**
 * Returns a message without its markup, for previews, quotes and notifications.
 * @param {string} body
 * @param {string} [contentType]
 * @param {string} [stream]
 */
export function plainText(body, contentType, stream) {
  const text = body.length > PREVIEW_MAX ? `${truncate(body, PREVIEW_MAX)}…` : body;
  return parse(text, contentType, text === body ? stream : 'stopped')
    .map(flatten)
    .join('')
    .replace(/\n+/g, '\n')
    .trim();
}
