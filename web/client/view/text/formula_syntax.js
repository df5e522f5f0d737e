// Finds TeX formulas in a Markdown document: $…$ and \(…\) within a line, and $$…$$ and \[…\] on their own. Prices,
// shell variables and escaped brackets stay text. Does not use the DOM.

// A formula cannot contain its own opening delimiter, so a text full of delimiters is still scanned in linear time.
export const FORMULA = new RegExp(
  [
    /(?<!\$)\$\$(?:[^$`\\]|\\[^`])+\$\$(?!\$)/,
    /(?<![\w$])\$(?!(?<=\d\s\$)\s)(?:[^$`\\\n]|\\[^`\n])+\$(?=th\b|[^\w$]|$)/, // not "5 $ + 6 $", but "$n$th"
    /\\\((?:[^`\\]|\\[^()`])+\\\)/,
    /\\\[(?:[^`\\]|\\[^[\]`])+\\\]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
);
const LINES_MAX = 100; // of a formula on its own lines
const SIGN = /[\\^_=<>+]/;
const POLYGON = /^[A-Z]{4,6}$/;
const PROSE = /[a-z]{4}|[a-z]{2} [a-z]{2}|\d [a-z]{2}|[^\0-\u03ff\u2190-\u22ff]/i;
// Text that starts like a shell or make variable with a long name: ${HOST}, ${name:-x}, $SRC_DIR.
const VARIABLE = /^\$(?:\{[#!]?[A-Za-z]{2}\w+(?:[:#%/[]|\}(?![\^_][{\d]))|\(?[A-Z]{2,}_[A-Z]{2})/;
// Text between two dollar signs that both start a variable, as in ${a}_${b} and $(CC)_$(ARCH).
const ADJACENT = /^\$+(?:[^$]*\$+\{[#!]?\w|(?:[{(]|[A-Z_]{2})[^$]*\$+\([A-Za-z_])/;

/** @param {string} source A formula with its delimiters. */
const texOf = (source) => (/^\$[^$]/.test(source) ? source.slice(1, -1) : source.slice(2, -2));

/** @param {string} source Text between delimiters, with these. */
function isFormula(source) {
  const tex = texOf(source);
  if (source.startsWith('$$')) return /[^\s,/]/.test(tex) && (SIGN.test(tex) || !PROSE.test(tex));
  if (source.startsWith('\\') && /^ +\S/.test(tex) && tex.endsWith(' ')) return true; // unlike an escaped \[1\]
  if (source.startsWith('\\[')) return SIGN.test(tex);
  if (POLYGON.test(tex)) return true;
  if (source.startsWith('\\(')) return SIGN.test(tex) || !PROSE.test(tex);
  const spaces = Number(/^\s/.test(tex)) + Number(/\s/.test(tex.slice(-1)));
  return spaces !== 1 && (SIGN.test(tex) || (!PROSE.test(tex) && /^ ?[^\s,/].*(?<![,/(-])$/.test(tex)));
}

/** @param {import('./markdown_it.js').InlineState} state @param {boolean} silent */
function inlineFormula(state, silent) {
  if (!state.env.hasFormulas) return false;
  FORMULA.lastIndex = state.pos;
  const [source] = FORMULA.exec(state.src) ?? [];
  if (!source || state.pos + source.length > state.posMax || !isFormula(source)) return false;
  if (VARIABLE.test(source) || ADJACENT.test(state.src.slice(state.pos, FORMULA.lastIndex + 3))) return false;
  if (!silent) Object.assign(state.push('formula', 'math', 0), { content: texOf(source).trim(), markup: source });
  state.pos += source.length;
  return true;
}

/**
 * Reads a formula that has its own lines, so that a line such as "- x" or "=" in it is not taken for Markdown.
 * @type {import('./markdown_it.js').BlockRule}
 */
function blockFormula(state, first, end, silent) {
  const textAt = (/** @type {number} */ line) =>
    state.src.slice(state.bMarks[line] + state.tShift[line], state.eMarks[line]).trimEnd();
  if (!state.env.hasFormulas) return false;
  const opening = textAt(first).slice(0, 2);
  const closing = { $$: '$$', '\\[': '\\]' }[opening];
  if (!closing || textAt(first).includes(closing, 2)) return false; // inlineFormula() reads a single line
  const lines = [textAt(first)];
  let isClosed = false;
  while (!isClosed && first + lines.length < end) {
    if (lines.length === LINES_MAX) return false;
    const line = textAt(first + lines.length);
    isClosed = line.endsWith(closing);
    const isBreak = line === '' && lines[0] !== '\\['; // after a stray $$, the next formula's start would close it
    if (!isClosed && (isBreak || line.startsWith(opening) || line.includes(closing))) return false;
    lines.push(line);
  }
  if (!isClosed && !state.env.isPartial) return false;
  const paragraph = state.getLines(Math.max(state.line, first - LINES_MAX), first, 0, false);
  if (opening === '$$' && paragraph.split('$$').length % 2 === 0) return false; // this $$ closes an earlier one
  if (silent) return true;
  const source = lines.join('\n');
  Object.assign(state.push('formula', 'math', 0), { content: isClosed ? texOf(source).trim() : '', markup: source });
  state.line = first + lines.length;
  return true;
}

/** @param {import('./markdown_it.js').MarkdownIt} md */
export function addFormulas(md) {
  md.inline.ruler.before('escape', 'formula', inlineFormula);
  md.block.ruler.before('fence', 'formula', blockFormula, { alt: ['paragraph', 'blockquote', 'list'] });
}

/**
 * Removes a formula that is still being written from the end of a paragraph. A lone $ may start a price, so it counts
 * only once a command, a subscript or a superscript follows.
 * @param {string} text
 */
export function withoutHalfFormula(text) {
  const tokens = new RegExp(`\`[^\`]*\`?|${FORMULA.source}|(\\\\[([]|\\$\\$|(?<!\\w)\\$(?=[^$\\d]))|\\\\.`, 'g');
  const last = [...text.matchAll(tokens)].findLast(([, opening]) => opening);
  if (!last) return text;
  const rest = text.slice(last.index + last[1].length);
  const isHalf = rest.length < 200 && !/[$`]/.test(rest) && (last[1] !== '$' || /[\\^]|_\{/.test(rest));
  return isHalf ? text.slice(0, last.index) : text;
}
