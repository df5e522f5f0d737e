// Colors code with highlight.js. The library returns HTML, which this module reads itself, so that the browser never
// parses a message as HTML.
import { addStyles } from '../elements/styles.js';

// Each hue is mixed with the text's color, so that it is readable on a light bubble and on a dark one.
const STYLES = `
  .listing [class^=hljs-] { color: color-mix(in oklab, oklch(.62 .32 var(--hue)) 40%, currentColor); }
  .hljs-keyword, .hljs-doctag, .hljs-name, .hljs-selector-tag, .hljs-deletion { --hue: 10; }
  .hljs-built_in, .hljs-type, .hljs-symbol, .hljs-bullet { --hue: 60; }
  .hljs-string, .hljs-regexp, .hljs-addition { --hue: 145; }
  .hljs-number, .hljs-literal, .hljs-attr, .hljs-attribute, .hljs-variable, .hljs-meta { --hue: 255; }
  .hljs-title, .hljs-section, .hljs-selector-class, .hljs-selector-id { --hue: 310; }
  .listing span:is(.hljs-comment, .hljs-quote) { color: color-mix(in oklab, gray 35%, currentColor); font-style: italic; }`;

/** @type {Record<string, string>} */
const ENTITIES = { '&amp;': '&', '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#x27;': "'" };

/** @param {string} escaped @param {string} className */
function textOf(escaped, className) {
  const textContent = escaped.replace(/&[^;]+;/g, (entity) => ENTITIES[entity]);
  return className ? Object.assign(document.createElement('span'), { className, textContent }) : textContent;
}

/**
 * @param {typeof import('../../lib/highlight.js').default} library
 * @returns {import('./painting.js').Painter} Its second argument is the language.
 */
export function createPainter(library) {
  addStyles(STYLES);
  return (node, language) => {
    if (!library.getLanguage(language)) return;
    const { value } = library.highlight(node.textContent ?? '', { language, ignoreIllegals: true });
    const spans = new DocumentFragment();
    const classes = ['']; // innermost first; the spans are not nested, because their colors would mix
    for (const [token, className] of value.matchAll(/<span class="([^"]*)">|<\/span>|[^<]+/g)) {
      if (className) classes.unshift(className);
      else if (token === '</span>') classes.shift();
      else spans.append(textOf(token, classes[0]));
    }
    node.replaceChildren(spans);
  };
}
