// Renders the tree of a parsed message. Each element comes from a template in this file, and users' text only ever
// becomes a text node. The libraries of extras.js then replace the text of formulas and code.
import { addStyles } from '../elements/styles.js';
import { guard, html, nothing } from '../lit.js';
import { copy } from '../menus.js';
import { showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { Queue } from './painting.js';
import { extras } from './rich_text.js';
import { selectionModule } from './streaming.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/view/text/markdown.js').Node} Node */

// A "-" in a list may be a minus sign, so it stays. The indentation of an ordered list fits a number of any length.
addStyles(`
  .body { --rule: 1px solid color-mix(in srgb, currentColor 20%, transparent); }
  .body code { font: .88em/1.45 ui-monospace, SFMono-Regular, Menlo, Consolas, monospace; unicode-bidi: plaintext; }
  .body :not(pre) > code, .body > code, .body pre { background: color-mix(in srgb, var(--wash, var(--ink)) 8%, transparent); border-radius: 6px; }
  .body :not(pre) > code, .body > code { padding: .1em .3em; }
  .body pre { margin: 0; border-radius: 0 0 7px 7px; padding: .45rem .6rem; white-space: pre-wrap; tab-size: 4; font: inherit; line-height: 1.25; text-align: left; }
  .body blockquote { unicode-bidi: plaintext; margin: .25rem 0; padding-inline-start: .6rem; border-inline-start: 3px solid color-mix(in srgb, var(--strong) 65%, transparent); }
  .body ul, .body ol { margin: .2rem 0; padding: 0; }
  .body ul { padding-inline-start: 1.2em; }
  .body li[data-marker="-"] { list-style-type: "- "; }
  .body ol > li { list-style-position: inside; padding-inline-start: 1.2em; text-indent: -1.2em; }
  .body li > * { text-indent: 0; }
  .listing { margin: .3rem 0; border: var(--rule); border-radius: 8px; }
  .listing > div { display: flex; align-items: center; justify-content: space-between; gap: 1em; padding-inline-start: .6rem; font-size: .8rem; user-select: none; -webkit-user-select: none; }
  .listing button.plain { flex: none; border: 0; }`);

/** @type {Record<string, (inside: unknown, detail?: string) => unknown>} */
const ELEMENTS = {
  strong: (inside) => html`<strong>${inside}</strong>`,
  em: (inside) => html`<em>${inside}</em>`,
  s: (inside) => html`<s>${inside}</s>`,
  code: (inside) => html`<code>${inside}</code>`,
  blockquote: (inside) => html`<blockquote>${inside}</blockquote>`,
  ul: (inside) => html`<ul>${inside}</ul>`,
  ol: (inside, start) => html`<ol start=${start || nothing}>${inside}</ol>`,
  li: (inside, marker = '') =>
    html`<li value=${Number.parseInt(marker, 10) || nothing} data-marker=${marker}>${inside}</li>`,
  // `dir` isolates the link text, so that a right-to-left override character before the link cannot reverse it.
  a: (inside, href) => html`<a href=${href} dir="ltr" target="_blank" rel="noopener noreferrer">${inside}</a>`,
  // The rest occur only in messages of the Markdown content type.
  link: (inside, href) =>
    html`<a href=${href} title=${href} dir="auto" target="_blank" rel="noopener noreferrer">${inside}</a>`,
  document: (inside) => html`<div class="document">${inside}</div>`,
  heading: (inside, level) => html`<p role="heading" aria-level=${level}>${inside}</p>`,
  p: (inside) => html`<p>${inside}</p>`,
  task: (inside, box) =>
    html`<label class="task"><input type="checkbox" disabled ?checked=${box === '☑'}>${inside}</label>`,
  hr: () => html`<hr>`,
  table: (inside) => html`<div class="table" tabindex="0"><table>${inside}</table></div>`,
  thead: (inside) => html`<thead>${inside}</thead>`,
  tbody: (inside) => html`<tbody>${inside}</tbody>`,
  tr: (inside) => html`<tr>${inside}</tr>`,
  th: (inside, align) => html`<th align=${align || nothing}>${inside}</th>`,
  td: (inside, align) => html`<td align=${align || nothing}>${inside}</td>`,
};
const VERBATIM = new Set(['code', 'a', 'link']);

/** @type {Record<string, Queue>} */
const queues = {};

/** Retries the downloads of the extras. */
export function resumePainting() {
  for (const queue of Object.values(queues)) queue.resume();
}

/**
 * Renders text in a node that one of the extras may fill. The node is replaced only when the text changes.
 * @param {string} extra @param {string} text @param {string} detail
 */
const painted = (extra, text, detail, className = '') =>
  guard([extra, text, detail], () => {
    const node = Object.assign(document.createElement('span'), { className, textContent: text });
    if (className) node.dir = 'ltr';
    const load = extras[extra];
    if (detail && load) {
      queues[extra] ??= new Queue(load);
      queues[extra].add(node, detail);
    }
    return node;
  });

class FormulaCopier {
  /** @param {Model} model */
  constructor(model) {
    const prepare = () => {
      for (const root of model.dom.roots) selectionModule.value?.showFormulaSources(root);
    };
    addEventListener('copy', prepare, { capture: true, signal: model.signal });
  }
}

/** @param {Model} model @param {string} tex It equals the source if the formula must stay as typed. */
function formula(model, tex, source = '') {
  model.state(FormulaCopier);
  const className = /^(\$\$|\\\[)/.test(source) ? 'formula display' : 'formula';
  return painted('formula', source, tex === source ? '' : tex, className);
}

/** Renders a code block with a copy button. @param {Model} model @param {Node[]} parts Only the strings are colored. */
function listing(model, parts, language = '') {
  const textOf = (/** @type {Node} */ part) => (typeof part === 'string' ? part : part.children.join(''));
  const isPlain = /^(|te?xt|plain(text)?)$/.test(language);
  const code = parts.map((part) =>
    isPlain || typeof part !== 'string' ? textOf(part) : painted('code', part, language),
  );
  const copyCode = () => {
    showToast(model, t.codeCopied); // after a failure, copy() replaces this toast
    copy(model, parts.map(textOf).join(''));
  };
  return html`<div class="listing" dir="ltr"><div><span>${language}</span><button class="plain" type="button"
    @click=${copyCode}>${t.copyCode}</button></div><pre tabindex="0"><code>${code}</code></pre></div>`;
}

/** @param {Model} model @param {Node} node @param {(text: string) => unknown} drawText */
function draw(model, node, drawText) {
  if (typeof node === 'string') return drawText(node);
  const { tag, children, detail } = node;
  if (tag === 'listing' || tag === 'pre') return listing(model, children, detail);
  if (tag === 'formula') return formula(model, children.join(''), detail);
  return ELEMENTS[tag](drawAll(model, children, VERBATIM.has(tag) ? String : drawText), detail);
}

/**
 * @param {Model} model
 * @param {Node[]} nodes
 * @param {(text: string) => unknown} drawText Renders a string outside code and links.
 * @returns {unknown[]}
 */
export const drawAll = (model, nodes, drawText) => nodes.map((node) => draw(model, node, drawText));
