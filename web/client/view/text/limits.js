// Bounds the work that one message causes, whichever constructs it uses. Both parsers apply these limits, and no text is
// lost: whatever exceeds them is shown as typed. Does not use the DOM.

/** @typedef {import('./markdown.js').Node} Node */
/** @typedef {import('./parser.js').Parser} Parser */

const MARK = /[\n*_~`[|$\\<&@]|:\/\/|www\./gi; // where a parser does more than copy text
const MARKS_MAX = 8192;
export const NODES_MAX = 4000; // elements and strings
export const COLORED_MAX = 30000; // characters of code
const PART_MAX = 3000; // characters of code that are colored at a time
export const TEX_MAX = 15000; // characters and matrix cells of all formulas
const CELLS_MAX = 5000; // of one formula
const FORMULAS_MAX = 500;
const LINE_MAX = 500; // a cut moves back by up to this many characters, to the end of a line

/** @type {(nodes: Node[]) => number} */
export const countNodes = (nodes) =>
  nodes.reduce((sum, node) => sum + 1 + (typeof node === 'string' ? 0 : countNodes(node.children)), 0);

/**
 * Splits code into parts that are colored separately, because that can take quadratic time. A part ends before a
 * top-level statement if possible, where no string or comment is open.
 * @param {string} code
 */
function partsOf(code) {
  const parts = [];
  let rest = code;
  while (rest.length > PART_MAX) {
    const start = rest.slice(0, PART_MAX);
    const ends = [/^.*\n\n(?=\S)/s, /^.*\n\n/s, /^.*\n/s].map((end) => end.exec(start)?.[0] ?? '');
    const part = ends.find(({ length }) => length > PART_MAX / 4) ?? start.replace(/[\ud800-\udbff]$/, '');
    parts.push(part);
    rest = rest.slice(part.length);
  }
  return [...parts, rest];
}

/** The code and the TeX that the libraries may still expand into elements. */
class Allowance {
  #colored = COLORED_MAX;
  #tex = TEX_MAX;
  #formulas = FORMULAS_MAX;

  /** @param {Node[]} nodes */
  apply(nodes) {
    for (const node of nodes) {
      if (typeof node === 'string') continue;
      if (node.tag === 'listing' || node.tag === 'pre') node.children = this.#code(node.children.join(''));
      else if (node.tag !== 'formula') this.apply(node.children);
      else if (!this.#allowsFormula(node.children.join(''))) node.children = [node.detail ?? ''];
    }
    return nodes;
  }

  /** Returns a string for each part to color, and an element for each other one. @param {string} code */
  #code(code) {
    return partsOf(code).map((part) => {
      this.#colored -= part.length;
      return this.#colored >= 0 ? part : { tag: 'plain', children: [part] };
    });
  }

  /** @param {string} tex */
  #allowsFormula(tex) {
    const cells = tex.split('&').length * tex.split(/\\\\|\\cr/).length; // short rows of a matrix are filled up
    if (cells > CELLS_MAX) return false;
    this.#tex -= tex.length + cells;
    return this.#tex >= 0 && --this.#formulas >= 0;
  }
}

/**
 * Returns where to cut a text before a position. A cut inside a word could leave half an address.
 * @param {string} text
 * @param {number} position
 */
function cutBefore(text, position) {
  const line = text.lastIndexOf('\n', position);
  return Math.max(0, line, position - line > LINE_MAX ? text.lastIndexOf(' ', position) : 0);
}

/**
 * Returns a parser that formats only the start of a text that has too many marks or nodes. The cut depends only on the
 * text before it, so it stays in place while a stream grows.
 * @param {Parser} parse
 * @returns {Parser}
 */
export const withLimits = (parse) => (text, stream, hasFormulas) => {
  const marks = [];
  for (const { index } of text.matchAll(MARK)) if (marks.push(index) > MARKS_MAX) break;
  let tried = -1;
  for (let allowed = MARKS_MAX; allowed >= 1; allowed /= 2) {
    const end = allowed < marks.length ? cutBefore(text, marks[allowed]) : text.length;
    if (end === tried) continue;
    tried = end;
    const rest = text.slice(end);
    const nodes = parse(text.slice(0, end), rest ? 'stopped' : stream, hasFormulas);
    if (countNodes(nodes) <= NODES_MAX) return new Allowance().apply(rest ? [...nodes, rest] : nodes);
  }
  return [text];
};
