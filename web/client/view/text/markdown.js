// Parses message text into a tree with markdown-it. Only the syntax rules enabled here apply, so raw HTML, images,
// headings and links with a label stay plain text. This module uses neither the library's HTML renderer nor the DOM.
import { withLimits } from './limits.js';
import { createLinkFinder } from './links.js';
import { configureEmphasis, literalAt } from './markers.js';

/** @typedef {import('./markdown_it.js').MarkdownIt} MarkdownIt */
/** @typedef {import('./markdown_it.js').Token} Token */
/** @typedef {import('./markdown_it.js').BlockRule} BlockRule */
/**
 * `detail` is the target of a link, the marker of a list item, the language of a code block, the level of a heading,
 * the first number of a list, the alignment of a cell, the box of a task or the source of a formula.
 * @typedef {{tag: string, children: Node[], isBlock?: boolean, detail?: string}} Element
 * @typedef {string | Element} Node
 */

const NESTING_MAX = 20;
// A message with such a line has no lists: its "+" and "-" are signs, and a list would drop the zero of "07.".
const SIGNED_LINE = /^[ >]*(?:\+|0\d+\.) /m;
const LANGUAGE = /^[\w+#.-]{0,20}$/;

/**
 * Adapts Markdown's block rules to chat messages, in which every typed line break is intentional.
 * @param {MarkdownIt} md
 */
function configureBlocks(md) {
  const { ruler } = md.enable(['fence', 'blockquote', 'list']).block;
  const [fence, blockquote, list] = ruler.getRules('');
  /** @type {(state: import('./markdown_it.js').BlockState, line: number) => string} */
  const textAt = (state, line) => state.src.slice(state.bMarks[line] + state.tShift[line], state.eMarks[line]);
  /** @type {(rule: BlockRule, start: RegExp) => BlockRule} */
  const only = (rule, start) => (state, line, end, silent) =>
    start.test(textAt(state, line)) && rule(state, line, end, silent);
  /** @type {BlockRule} */
  const quote = (state, line, end, silent) => {
    let next = line + 1;
    while (!silent && next < end && /^>( |$)/.test(textAt(state, next))) next++;
    return blockquote(state, line, next, silent);
  };
  /** @type {BlockRule} */
  const items = (state, line, end, silent) => !state.env.hasSigns && list(state, line, end, silent);
  const alt = ['paragraph', 'blockquote'];
  ruler.at('fence', only(fence, /^`/), { alt: [...alt, 'list'] });
  // A quote or list marker counts only if a space and content follow it, so that ">_<", "-" and "42." stay text.
  ruler.at('blockquote', only(quote, /^> +\S/), { alt: [...alt, 'list'] });
  ruler.at('list', only(items, /^(?:[-*]|[1-9]\d*\.) +[*+-]*[^\s*+-]/), { alt });
  // A line without a marker or indentation ends a quote or a list. In CommonMark, such a line would continue it.
  ruler.before(
    'paragraph',
    'unmarked_line',
    (state, line, _end, silent) =>
      silent && (state.parentType === 'blockquote' || state.sCount[line] < state.blkIndent),
    { alt },
  );
}

const PLAIN = /[^*_~`\\]+/y; // the text up to the next possible marker

/**
 * Replaces markdown-it's rule that consumes plain text. The new rule also consumes links, so that formatting markers
 * such as _ inside a URL have no effect.
 * @param {MarkdownIt} md
 */
function configureInline(md) {
  const findLinks = createLinkFinder(md.linkify);
  /** @type {WeakMap<object, import('./links.js').Link[]>} The links that lie ahead, last first. */
  const remaining = new WeakMap();
  md.enable(['backticks', 'emphasis', 'strikethrough']).inline.ruler.at('text', (state) => {
    const { src, pos } = state;
    const links = remaining.get(state) ?? findLinks(src).reverse();
    remaining.set(state, links);
    while ((links.at(-1)?.start ?? pos) < pos) links.pop(); // skip the links that were inside code
    const link = links.at(-1);
    if (link?.start === pos) {
      Object.assign(state.push('link', 'a', 0), { content: link.text, info: link.href });
      state.pos = link.end;
      return true;
    }
    const literal = literalAt(src, pos);
    if (literal) {
      state.pending += literal.shown;
      state.pos += literal.typed.length;
      return true;
    }
    PLAIN.lastIndex = pos;
    const plain = PLAIN.exec(src.slice(0, link?.start))?.[0] ?? '';
    state.pending += plain;
    state.pos += plain.length;
    return plain !== '';
  });
}

/**
 * Moves the fences of code blocks to lines of their own, because users also type ```first line … last line```.
 * @param {string} text
 */
const separateFences = (text) =>
  text.replace(/^```([^`\n]*)\n([\s\S]*?)```(`*) *(\n?)/gm, (all, first, code, longer) => {
    if (longer) return all;
    const start = LANGUAGE.test(first.trim()) ? first : `\n${first}`;
    return `\`\`\`${start}\n${code.replace(/\n? *$/, '')}\n\`\`\`\n`;
  });

/**
 * Builds a tree from markdown-it's flat list of tokens.
 * @param {Token[]} tokens
 * @param {(token: Token) => Node[]} leaf Converts a token that has no closing token.
 */
function nest(tokens, leaf) {
  /** @type {Node[][]} */
  const open = [[]];
  for (const token of tokens) {
    const siblings = open[open.length - 1];
    if (token.tag === 'p') continue; // paragraphs need no element: the typed newlines separate them
    if (token.nesting < 0) open.pop();
    else if (token.nesting === 0) for (const node of leaf(token)) siblings.push(node);
    else {
      const detail = token.tag === 'li' ? token.info + token.markup : '';
      const element = { tag: token.tag, children: [], isBlock: token.block, detail };
      siblings.push(element);
      open.push(element.children);
    }
  }
  return open[0];
}

/**
 * @param {Token} token
 * @returns {Node[]}
 */
function inlineLeaf({ tag, content, info }) {
  if (tag) return [{ tag, children: [content], detail: info }];
  return content ? [content] : [];
}

/**
 * @param {import('./markdown_it.js').Constructor} MarkdownIt
 * @returns {import('./parser.js').Parser}
 */
export function createParser(MarkdownIt) {
  const md = new MarkdownIt('zero', { maxNesting: NESTING_MAX });
  configureBlocks(md);
  configureInline(md);
  configureEmphasis(md);
  /** @param {string} text */
  const inline = (text) => {
    const tokens = md.parseInline(text, {})[0].children ?? [];
    return tokens.some(({ level }) => level > NESTING_MAX) ? [text] : nest(tokens, inlineLeaf);
  };

  return withLimits((typed) => {
    const text = separateFences(typed.replace(/\r\n?/g, '\n'));
    const lines = text.split('\n');
    /** @type {Token[]} */
    const tokens = [];
    md.block.parse(text, md, { hasSigns: SIGNED_LINE.test(text.replace(/```.*?```/gs, '')) }, tokens);
    // markdown-it drops content that is nested too deeply, so show such a message as plain text.
    if (tokens.some(({ level }) => level >= NESTING_MAX - 1)) return [typed];
    const previous = new Map(tokens.map((token, i) => [token, tokens[i - 3]]));
    return nest(tokens, (token) => {
      const [from, to] = token.map ?? [0, 0];
      if (token.type === 'fence') {
        const info = token.info.trim();
        const code = token.content.replace(/\n$/, '');
        if (code && LANGUAGE.test(info)) return [{ tag: 'pre', children: [code], isBlock: true, detail: info }];
        return ['\n'.repeat(Number(from > 0)) + lines.slice(from, to).join('\n')]; // not meant as a code block
      }
      const before = previous.get(token);
      const gap = before?.type === 'inline' ? ['\n'.repeat(from - (before.map?.[1] ?? from) + 1)] : [];
      // A paragraph outside lists and quotes keeps its indentation.
      return [...gap, ...inline(token.level === 1 ? lines.slice(from, to).join('\n') : token.content)];
    });
  });
}
