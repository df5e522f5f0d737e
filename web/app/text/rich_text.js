// Renders message text with its formatting, links and mentions. Each element comes from a template in this file, and
// users' text only ever becomes a text node. extras.js then replaces the text of formulas and code.
import { guard, html, nothing } from '../lit.js';
import { copy } from '../menus.js';
import { showToast } from '../text.js';
import { t } from '../texts.js';
import { EVERYBODY, findMentions } from './mention_syntax.js';
import { namesOf } from './mentions.js';
import { loadParser, parse, startParser } from './parser.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('./mention_syntax.js').Name} Name */

/** @type {Record<string, (inside: unknown, detail?: string) => unknown>} */
const ELEMENTS = {
  strong: (inside) => html`<strong>${inside}</strong>`,
  em: (inside) => html`<em>${inside}</em>`,
  s: (inside) => html`<s>${inside}</s>`,
  code: (inside) => html`<code>${inside}</code>`,
  pre: (inside, language) => html`<pre dir="ltr" data-language=${language || nothing}><code>${inside}</code></pre>`,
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
const VERBATIM = new Set(['code', 'pre', 'a', 'link']);

/** @type {Record<string, {add: import('./extras.js').Painter, resume(): unknown} | undefined>} Set by extras.js. */
export const extras = {};

/**
 * Renders text in a node that one of the extras may fill. The node is replaced only when the text changes.
 * @param {string} extra @param {string} text @param {string} detail
 */
const painted = (extra, text, detail, className = '') =>
  guard([extra, text, detail], () => {
    const node = Object.assign(document.createElement('span'), { className, textContent: text });
    if (className) node.dir = 'ltr';
    if (detail) extras[extra]?.add(node, detail);
    return node;
  });

/** @param {string} tex It equals the source while the formula is incomplete. */
const formula = (tex, source = '') =>
  painted('formula', source, tex === source ? '' : tex, /^(\$\$|\\\[)/.test(source) ? 'formula display' : 'formula');

/** Renders a code block with a copy button. @param {Model} model @param {string[]} parts */
function listing(model, parts, language = '') {
  const code = /^(|te?xt|plain(text)?)$/.test(language) ? parts : parts.map((part) => painted('code', part, language));
  const copyCode = () => {
    showToast(model, t.codeCopied); // after a failure, copy() replaces this toast
    copy(model, parts.join(''));
  };
  return html`<div class="listing" dir="ltr"><div><span>${language}</span><button class="plain" type="button"
    @click=${copyCode}>${t.copyCode}</button></div><pre tabindex="0"><code>${code}</code></pre></div>`;
}

/**
 * @param {Model} model
 * @param {string} text
 * @param {Name[]} names
 */
function withMentions(model, text, names) {
  const parts = [];
  let done = 0;
  for (const { user, start, end } of findMentions(text, names)) {
    const isMe = user === model.me || user === EVERYBODY.user;
    parts.push(
      text.slice(done, start),
      html`<bdi class="mention ${isMe ? 'me' : ''}" title=${user === EVERYBODY.user ? nothing : user}>${text.slice(start, end)}</bdi>`,
    );
    done = end;
  }
  return done > 0 ? [...parts, text.slice(done)] : text;
}

/**
 * @param {Model} model
 * @param {import('./markdown.js').Node} node
 * @param {Name[]} names
 * @returns {unknown}
 */
function draw(model, node, names) {
  if (typeof node === 'string') return names.length > 0 ? withMentions(model, node, names) : node;
  if (node.tag === 'listing') return listing(model, node.children.map(String), node.detail);
  if (node.tag === 'formula') return formula(node.children.join(''), node.detail);
  const inside = node.children.map((child) => draw(model, child, VERBATIM.has(node.tag) ? [] : names));
  return ELEMENTS[node.tag](inside, node.detail);
}

/**
 * @param {Model} model
 * @param {string} text
 * @param {Partial<import('../../client/index.js').Message>} [message] Only the users that it notifies are highlighted.
 */
export function richText(model, text, { mentions = [], mentionAll, contentType, stream, body } = {}) {
  const names = mentions.flatMap((user) => namesOf(model, user));
  if (mentionAll) names.push(EVERYBODY);
  return parse(text, contentType, text === body ? stream : 'stopped').map((node) => draw(model, node, names));
}

/** @param {Model} model */
export function startRichText(model) {
  model.onClose(startParser(() => model.redraw()));
  loadParser(); // the first render may have needed it
  model.listen('connection', ({ live }) => {
    if (!live) return;
    loadParser();
    for (const extra of Object.values(extras)) extra?.resume();
  });
}
