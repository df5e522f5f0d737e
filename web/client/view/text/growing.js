// Parses a text that grows at its end, such as a streamed reply, without parsing its finished blocks again. A node
// that has not changed keeps its identity, so that a view need not draw it again.
import { countNodes, NODES_MAX } from './limits.js';
import { parse } from './parser.js';

/** @typedef {import('./markdown.js').Node} Node */

// A paragraph or heading after an empty line or a heading. It may start a new block, and cannot become a list item.
const START = /(?:\n\n|^#.*\n)(?=#{1,6} \S|(?:\*\*)?[^\s\d!-/:-@[-`{-~])/gm;
// A link's definition, or a sign that turns a chat message's lists off, changes the text before it.
const REACHES_BACK = /\]:|^[ >]*(?:\+|0\d+\.) /m;

/** @param {Node} node @returns {boolean} */
const hasHeading = (node) => typeof node !== 'string' && (node.tag === 'heading' || node.children.some(hasHeading));

/** Returns `node`, with the parts of `old` that are equal. @param {Node | undefined} old @param {Node} node @returns {Node} */
function reuse(old, node) {
  if (typeof old !== 'object' || typeof node !== 'object' || old.tag !== node.tag) return node;
  const children = reuseAll(old.children, node.children);
  return children === old.children && old.detail === node.detail ? old : { ...node, children };
}

/** Returns `old` itself if the lists are equal. @param {Node[]} old @param {Node[]} nodes */
function reuseAll(old, nodes) {
  const reused = nodes.map((node, i) => reuse(old[i], node));
  return reused.length === old.length && reused.every((node, i) => node === old[i]) ? old : reused;
}

/** Returns the top-level nodes. @param {Node[]} tree */
export const blocksOf = (tree) =>
  tree.flatMap((node) => (typeof node !== 'string' && node.tag === 'document' ? node.children : node));

/**
 * `headings` has the source and the number of the finished blocks that decide the level of a later heading.
 * @returns {{source: string, nodes: Node[], count: number, headings: {source: string, length: number}}}
 */
const nothing = () => ({ source: '', nodes: [], count: 0, headings: { source: '', length: 0 } });

export class GrowingText {
  #finished = nothing();
  /** @type {Node[]} */
  #open = [];
  #triedAt = 0;
  #isWhole = false; // the text cannot be parsed in parts

  /** @param {string} [contentType] */
  constructor(contentType) {
    this.contentType = contentType;
  }

  /** Returns the top-level nodes of the text so far. @param {string} text @returns {Node[]} */
  parse(text) {
    if (!text.startsWith(this.#finished.source)) this.#restart();
    const rest = text.slice(this.#finished.source.length);
    const open = this.#parseAfter(this.#finished.headings, rest);
    if (!this.#isWhole && (REACHES_BACK.test(rest) || this.#finished.count + countNodes(open) >= NODES_MAX)) {
      this.#isWhole = true;
      this.#restart();
      return this.parse(text);
    }
    this.#open = reuseAll(this.#open, open);
    if (!this.#isWhole) this.#finishBlocks(rest);
    return this.#finished.nodes.concat(this.#open);
  }

  #restart() {
    this.#open = this.#finished.nodes.concat(this.#open);
    this.#finished = nothing();
    this.#triedAt = 0;
  }

  /** @param {{source: string, length: number}} headings @param {string} text */
  #parseAfter(headings, text) {
    const nodes = blocksOf(parse(text, this.contentType, 'open'));
    if (headings.length === 0 || !nodes.some(hasHeading)) return nodes;
    return blocksOf(parse(headings.source + text, this.contentType, 'open')).slice(headings.length);
  }

  /**
   * Cuts the open text at its last possible start of a block. The parser decides whether that is one: inside a code
   * block, for example, the text after the cut has other nodes by itself than as a part of the whole.
   * @param {string} rest
   */
  #finishBlocks(rest) {
    const { source, nodes, count, headings } = this.#finished;
    const match = [...rest.matchAll(START)].at(-1);
    const cut = match ? match.index + match[0].length : 0;
    if (source.length + cut <= this.#triedAt) return;
    this.#triedAt = source.length + cut;
    const [before, after] = [rest.slice(0, cut), rest.slice(cut)];
    const { length } = blocksOf(parse(after, this.contentType, 'open'));
    if (length === 0) return;
    const [done, open] = [this.#open.slice(0, -length), this.#open.slice(-length)];
    const next = done.some(hasHeading)
      ? { source: headings.source + before, length: headings.length + done.length }
      : headings;
    if (reuseAll(open, this.#parseAfter(next, after)) !== open) return;
    this.#finished = {
      source: source + before,
      nodes: nodes.concat(done),
      count: count + countNodes(done),
      headings: next,
    };
    this.#open = open;
  }
}
