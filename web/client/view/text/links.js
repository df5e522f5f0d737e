// Finds URLs and email addresses with linkify-it. Does not use the DOM.
import { parseUrl } from '../runtime.js';

/** @typedef {{start: number, end: number, href: string, text: string}} Link */

const CJK = '\\p{scx=Han}\\p{scx=Hiragana}\\p{scx=Katakana}\\p{sc=Hangul}\\p{sc=Thai}';
// linkify-it expects spaces around a link, but these patterns can also delimit one. Their matches are replaced with
// spaces in the copy of the text that linkify-it searches.
const BOUNDARIES = [
  // Quotes, CJK and Arabic punctuation, emoji, and invisible characters that could disguise an address.
  /["`«»‘’“”„…،؛؟\u3000-\u3004\u3008-\u3020\uff01-\uff0f\uff1a-\uff20\uff5b-\uff65\p{Cf}\p{Extended_Pictographic}]/gu,
  // The character just before a link, if it is an emphasis marker or a letter in a script such as Chinese.
  new RegExp(`[${CJK}\\p{sc=Arabic}*_~](?=https?://|www\\.)|[${CJK}](?=[\\w.+-]{1,64}@)`, 'giu'),
  // Closing bold and strikethrough markers.
  /(?:\*{1,3}|~~)(?![\w/.=&%-]*[a-z\d/])/gi,
];
const AFTER_HOST = new RegExp(`((?:://|www\\.|@)[a-z\\d.:-]{1,253}[a-z\\d])[${CJK}]`, 'giu');
const ITALIC_LINK = /(^|\s)(_{1,3}[^\s_][^_\n]{0,200}?:\/\/\S{1,2000}?)(_{1,3})(?=[\s.,!?]|$)/g;
const blank = (/** @type {string} */ text) => ' '.repeat(text.length);

/** @param {string} text */
function withSpaces(text) {
  const spaced = text
    .replace(ITALIC_LINK, (_, space, inside, marker) => space + inside + blank(marker))
    .replace(AFTER_HOST, (all, host) => host + blank(all.slice(host.length)));
  return BOUNDARIES.reduce((result, pattern) => result.replace(pattern, blank), spaced);
}

/**
 * Returns the address to display. A host with non-ASCII letters can imitate another one, so it is shown as Punycode.
 * @param {string} typed
 * @param {URL} url
 */
const displayed = (typed, url) =>
  typed.replace(url.protocol === 'mailto:' ? /(@)([^@]+)$/ : /^(https?:\/\/)?([^/?#]+)/i, (all, before = '', host) =>
    /[^!-~]/.test(host) ? before + (url.host || parseUrl(`https://${host}`).host) : all,
  );

/**
 * Returns a function that finds the links in a text: http, https, "www." and email addresses. Other bare domains are
 * not links, because many file names look the same (README.md, main.py).
 * @param {import('./markdown_it.js').Linkify} linkify
 * @returns {(text: string) => Link[]}
 */
export function createLinkFinder(linkify) {
  linkify.add('ftp:', null).add('//', null).set({ fuzzyLink: true }).tlds(['[a-z]{2,24}']);
  return (text) =>
    (linkify.match(withSpaces(text)) ?? []).flatMap(({ schema, index: start, lastIndex: end }) => {
      const typed = text.slice(start, end);
      if (!schema && !/^www\./i.test(typed)) return [];
      const href = typed.toLowerCase().startsWith(schema || ':') ? typed : `${schema || 'https://'}${typed}`;
      try {
        return [{ start, end, href, text: displayed(typed, parseUrl(href)) }];
      } catch {
        return []; // the browser cannot open this address
      }
    });
}
