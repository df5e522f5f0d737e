// Renders message text with its mentions. markup_view.js adds formatting and links, and loads with the parsers.
import { guard, html, nothing } from '../lit.js';
import { Pacer } from './pacer.js';
import { parse } from '../../client/view/text/parser.js';
import { loadParser, markupView, startParser } from './lazy_parsers.js';
import { mentionHighlighter } from '../../client/view/text/mentions.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @type {Record<string, ((query: string) => Promise<import('./painting.js').Painter>) | undefined>} Set by extras.js. */
export const extras = {};

/** @type {(text: string, user: string, isMe: boolean) => unknown} */
const mention = (text, user, isMe) =>
  html`<bdi class="mention ${isMe ? 'me' : ''}" title=${user || nothing}>${text}</bdi>`;

/**
 * @param {Model} model
 * @param {string} text
 * @param {Partial<import('../../client/index.js').Message>} [message] Only the users that it notifies are highlighted.
 */
export function richText(model, text, message = {}) {
  const { contentType, stream, body } = message;
  const draw = () => {
    const nodes = parse(text, contentType, text === body ? stream : 'stopped', model.has('formulas'));
    const drawText = mentionHighlighter(model, message, mention);
    return markupView?.drawAll(model, nodes, drawText) ?? drawText(nodes.join(''));
  };
  const key = `${message.chat} ${message.seq} ${model.names.version}`;
  const drawn = stream === 'open' ? model.state(Pacer).draw(key, text, draw) : draw();
  return guard([drawn], () => drawn);
}

/** @param {Model} model */
export function startRichText(model) {
  model.onClose(startParser(() => model.redraw()));
  loadParser(); // the first render may have needed it
  model.listen('connection', ({ live }) => {
    if (!live) return;
    loadParser();
    markupView?.resumePainting();
  });
}
