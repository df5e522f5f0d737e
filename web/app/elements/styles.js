// The stylesheet of the elements. It is constructed in script, which a Content Security Policy does not restrict.
import icons from '../../lib/icons.js';
import css from '../../lib/styles.js';

/** A variable and a class for each icon. */
const iconRules = Object.entries(icons).map(
  ([name, svg]) => `:root, .embedded { --icon-${name}: url("data:image/svg+xml,${encodeURIComponent(svg.trim())}"); }
    .icon-${name} { --icon: var(--icon-${name}); }`,
);

/** @type {CSSStyleSheet | undefined} */
let sheet;

export function styles() {
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(iconRules.join('') + css);
  }
  return sheet;
}

/** Adds the rules of a part that loads on demand. @param {string} rules */
export const addStyles = (rules) => styles().insertRule(`@media all {${rules}}`, styles().cssRules.length);
