// Installs both parsers at once, for an app that bundles markdown-it. Web pages load them on demand instead.
import { setUrlParser } from '../runtime.js';
import { createDocumentParser } from './document.js';
import { createParser } from './markdown.js';
import { forChat, forDocuments } from './parser.js';

/** @typedef {import('./markdown_it.js').Constructor} MarkdownIt */

/**
 * React Native's and Expo's URL classes leave a host in Unicode, where it can imitate another one. markdown-it has a
 * Punycode encoder.
 * @param {MarkdownIt} MarkdownIt
 * @param {string} address
 */
function parseWithAsciiHost(MarkdownIt, address) {
  const url = new URL(address);
  if (!/[^!-~]/.test(url.host)) return url;
  const md = new MarkdownIt('zero', { maxNesting: 1 });
  const encoded = md.normalizeLink(`https://${url.host.normalize('NFKC').toLowerCase()}`);
  return new URL(url.href.replace(/^([a-z]+:\/\/(?:[^/?#]*@)?)[^/?#]*/i, (_, start) => start + new URL(encoded).host));
}

/**
 * Creates a parser on first use, which keeps that work out of the app's start.
 * @param {() => import('./parser.js').Parser} create
 * @returns {import('./parser.js').Parser}
 */
function onFirstUse(create) {
  /** @type {import('./parser.js').Parser | undefined} */
  let parser;
  return (...values) => {
    parser ??= create();
    return parser(...values);
  };
}

/**
 * Enables formatting and links in parse() and plainText().
 * @param {MarkdownIt} MarkdownIt The default export of markdown-it.
 */
export function installParsers(MarkdownIt) {
  setUrlParser((address) => parseWithAsciiHost(MarkdownIt, address));
  forChat.value = onFirstUse(() => createParser(MarkdownIt));
  forDocuments.value = onFirstUse(() => createDocumentParser(MarkdownIt));
}
