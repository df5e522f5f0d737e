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
/** In the edge's script, a form feed marks the place of each rule that only a lazy part needs. */
const pieces = css.split('\f');
/** @type {Record<number, string>} The rules that have arrived for these places. */
const restored = {};
/** @type {Set<string>} */
const added = new Set();

/** No length may depend on the page's font size, so rem becomes --rem. @param {string} rules */
const scaled = (rules) => rules.replace(/(-?[\d.]+)rem\b/g, 'calc($1*var(--rem))');

function update() {
  const rules = pieces.map((piece, place) => piece + (restored[place] ?? ''));
  sheet?.replaceSync(iconRules(icons) + scaled([...rules, ...added].join('')));
}

export function styles() {
  if (!sheet) {
    sheet = new CSSStyleSheet();
    update();
  }
  return sheet;
}

/**
 * Adds the rules of a part that loads on demand, once. As in the other rules, rem becomes --rem, so a media query must
 * use em.
 * @param {string} rules
 */
export function addStyles(rules) {
  if (added.has(rules)) return;
  added.add(rules);
  update();
}

/** Puts rules back in their places, which decide the cascade. The build calls this. @param {typeof restored} rules */
export function restoreStyles(rules) {
  Object.assign(restored, rules);
  update();
}
