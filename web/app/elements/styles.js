// The stylesheet of the elements. It is constructed in script, which a Content Security Policy does not restrict.
import icons from '../../lib/icons.js';
import css from '../../lib/styles.js';

/** Returns a variable and a class for each icon. @param {Record<string, string>} table */
export const iconRules = (table) =>
  Object.entries(table)
    .map(
      ([
        name,
        svg,
      ]) => `:root, .embedded { --icon-${name}: url("data:image/svg+xml,${encodeURIComponent(svg.trim())}"); }
    .icon-${name} { --icon: var(--icon-${name}); }`,
    )
    .join('');

/** @type {CSSStyleSheet | undefined} */
let sheet;

export function styles() {
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(iconRules(icons) + css);
  }
  return sheet;
}

const added = new Set();

/**
 * Adds the rules of a part that loads on demand, once. As in the other rules, rem becomes --rem, so a media query must
 * use em.
 * @param {string} rules
 */
export function addStyles(rules) {
  if (added.has(rules)) return;
  added.add(rules);
  const scaled = rules.replace(/(-?[\d.]+)rem\b/g, 'calc($1*var(--rem))');
  styles().insertRule(`@media all {${scaled}}`, styles().cssRules.length);
}
