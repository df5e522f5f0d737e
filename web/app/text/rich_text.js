// Renders message text with its mentions. markup_view.js adds formatting and links, and loads with the parsers.
import { guard, html, nothing } from '../lit.js';
import { EVERYBODY, findMentions } from '../../client/view/text/mention_syntax.js';
import { namesOf } from './mentions.js';
import { Pacer } from './pacer.js';
import { parse } from '../../client/view/text/parser.js';
import { loadParser, markupView, startParser } from './lazy_parsers.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/view/text/mention_syntax.js').Name} Name */

const SIGNS_MAX = 500; // after this many @ in a message, mentions are not highlighted

/** @type {Record<string, ((query: string) => Promise<import('./painting.js').Painter>) | undefined>} Set by extras.js. */
export const extras = {};

/**
 * Returns a function that renders the strings of one message, with their mentions.
 * @param {Model} model
 * @param {Name[]} names
 * @returns {(text: string) => unknown}
 */
function highlighter(model, names) {
  let signs = 0;
  return (text) => {
    if (names.length === 0 || signs >= SIGNS_MAX) return text;
    const searched = text.split('@', SIGNS_MAX - signs + 1);
    signs += searched.length - 1;
    const parts = [];
    let done = 0;
    for (const { user, start, end } of findMentions(searched.join('@'), names)) {
      const isMe = user === model.me || user === EVERYBODY.user;
      parts.push(
        text.slice(done, start),
        html`<bdi class="mention ${isMe ? 'me' : ''}" title=${user === EVERYBODY.user ? nothing : user}>${text.slice(start, end)}</bdi>`,
      );
      done = end;
    }
    return done > 0 ? [...parts, text.slice(done)] : text;
  };
}

/**
 * @param {Model} model
 * @param {string} text
 * @param {Partial<import('../../client/index.js').Message>} [message] Only the users that it notifies are highlighted.
 */
export function richText(model, text, message = {}) {
  const { mentions = [], mentionAll, contentType, stream, body } = message;
  const draw = () => {
    const names = mentions.flatMap((user) => namesOf(model, user));
    if (mentionAll) names.push(EVERYBODY);
    const nodes = parse(text, contentType, text === body ? stream : 'stopped', model.has('formulas'));
    const drawText = highlighter(model, names);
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
