// Renders TeX as MathML with Temml, which needs no fonts and builds its nodes without parsing HTML.
import { addStyles } from '../elements/styles.js';

const MATHML = 'http://www.w3.org/1998/Math/MathML';
const OPTIONS = { throwOnError: true, trust: false, maxExpand: 500, maxSize: [20, 200] }; // sizes in em and pt

// Beyond these limits, a formula is shown as typed, because it could freeze the page. limits.js has those of a message.
const LENGTH_MAX = 3000;
const DEPTH_MAX = 24; // levels of MathML
const REFUSED = [
  /\\(?:[gex]?def|let|futurelet|(?:re)?newcommand|providecommand)(?![a-z])/, // a macro can double its argument
  /\\(?:cancelto|(?:math)?llap|equilibrium)/, // so do these commands
  /\\begin(?!\{[a-zA-Z]+(?:(?<!at)\*?\}|\*?\}\{\d\}))/, // alignat takes a number of columns
  /\\(?:pmb|sideset)/, // these set a style attribute, which a Content Security Policy may forbid
  /\\(?:label|ref|eqref)(?![a-z])/, // these create IDs and links
];

/** @param {string} tex */
const isAllowed = (tex) => tex.length <= LENGTH_MAX && !REFUSED.some((command) => command.test(tex));

/** @type {(node: Element) => number} */
const depthOf = (node) => 1 + Math.max(0, ...[...node.children].map(depthOf));

// The rules of Temml's style sheet that common formulas need. `contain` keeps a formula from covering other text. A
// wide formula has a shadow at each edge to which it can scroll.
const STYLES = `
  .formula:has(math) { display: inline-flex; max-width: 100%; padding: .1em; overflow: auto hidden; contain: paint; white-space: normal; }
  .formula.display:has(math) { display: flex; margin: .4em 0; padding: .25em; }
  .formula.scrolls { --edge: color-mix(in srgb, currentColor 35%, transparent);
    background: linear-gradient(to right, var(--bubble-fill) 50%, transparent) left / 2em 100% no-repeat local,
      linear-gradient(to left, var(--bubble-fill) 50%, transparent) right / 2em 100% no-repeat local,
      linear-gradient(to right, var(--edge), transparent) left / .8em 100% no-repeat,
      linear-gradient(to left, var(--edge), transparent) right / .8em 100% no-repeat; }
  .formula math { font: 1.1em "Cambria Math", "STIX Two Math", "Noto Sans Math", math; text-indent: 0; }
  .formula.display math { flex: none; margin: auto; }
  .formula math * { border-color: currentColor; }
  .formula mtable.tml-jot mtd { padding-block: .7ex; }
  .tml-left { text-align: left; text-align: -webkit-left; }
  .tml-right { text-align: right; text-align: -webkit-right; }
  .tml-sml-pad { padding-left: .05em; }
  .tml-med-pad { padding-left: .1em; }
  .tml-lrg-pad { padding-left: .15em; }
  .tml-fbox { padding: 3pt; border: 1px solid; }
  @supports not (-moz-appearance: none) {
    .formula:not(.display) math { display: inline-flex; flex-wrap: wrap; align-items: baseline; }
    .tml-overline { padding-top: .1em; border-top: .065em solid; }
    .tml-underline { padding-bottom: .1em; border-bottom: .065em solid; }
    .formula menclose { position: relative; }
    .tml-cancel { position: absolute; inset: 0; background: currentColor; }
    .tml-cancel.upstrike { clip-path: polygon(.05em 100%, 0 calc(100% - .05em), calc(100% - .05em) 0, 100% .05em); }
    .tml-cancel.downstrike { clip-path: polygon(0 .05em, .05em 0, 100% calc(100% - .05em), calc(100% - .05em) 100%); }
    .tml-cancel.sout { clip-path: inset(calc(55% - .03em) 0 calc(45% - .03em)); }
  }`;

/** Marks the formulas that scroll, and lets the keyboard reach them. @param {Element[]} formulas */
function markWide(formulas) {
  const areWide = formulas.map(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth + 1);
  for (const [i, node] of formulas.entries()) {
    node.classList.toggle('scrolls', areWide[i]);
    if (areWide[i]) node.setAttribute('tabindex', '0');
  }
}

/**
 * @param {typeof import('../../lib/math.js').default} library
 * @returns {import('./painting.js').Painter} Its second argument is the formula without its delimiters.
 */
export function createPainter(library) {
  addStyles(STYLES);
  const sizes = new ResizeObserver((entries) => {
    const formulas = entries.map(({ target }) => target);
    for (const node of formulas) if (!node.isConnected) sizes.unobserve(node);
    markWide(formulas);
  });
  return (node, tex) => {
    if (!isAllowed(tex)) return;
    const displayMode = node.classList.contains('display');
    const holder = document.createElement('span');
    library.render(tex, holder, { ...OPTIONS, displayMode });
    if (depthOf(holder) > DEPTH_MAX) return;
    // Temml omits the <math> element around a formula that can wrap.
    const math = holder.querySelector(':scope > math') ?? document.createElementNS(MATHML, 'math');
    if (!math.parentNode) math.append(...holder.childNodes);
    if (displayMode) node.tabIndex = 0; // it may scroll
    node.dataset.source = node.textContent ?? '';
    node.replaceChildren(math);
    sizes.observe(node);
  };
}
