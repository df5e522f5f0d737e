// The two lines by which a list shows a thread: its root and the user's draft, or else its newest reply.
import { shownOf } from '../../client/view/shown.js';
import { html } from '../lit.js';
import { withSender } from '../text.js';
import { t } from '../../client/view/texts.js';
import { hasVanished } from '../../client/view/lines.js';
import { threadDraft } from './start.js';

/** @typedef {import('../view_model.js').Model} Model */

class State {
  /** @type {Map<string, number>} "CHAT ROOT" -> the seq of the reply that was last shown. */
  shown = new Map();
}

/** @param {Model} model @param {import('../../client/index.js').Message | null} [message] */
function previewOf(model, message) {
  if (!message || hasVanished(message)) return '';
  const { author, text } = shownOf(model, message);
  return withSender(author, text);
}

/**
 * Starts to load the messages that are missing, and renders again when they arrive.
 * @param {Model} model
 * @param {{chat: string, thread: number, lastSeq: number}} item
 */
export function threadPreview(model, { chat, thread, lastSeq }) {
  const { shown } = model.state(State);
  const key = `${chat} ${thread}`;
  const before = shown.get(key) ?? lastSeq;
  if (before < lastSeq) model.pins.delete(`${chat} ${before}`); // the cache would otherwise keep every reply
  shown.set(key, Math.max(before, lastSeq));
  const draft = threadDraft(model, chat, thread);
  const reply = lastSeq > thread ? previewOf(model, model.messageAt(chat, lastSeq)) : t.replyCount(0);
  return {
    root: previewOf(model, model.messageAt(chat, thread)) || t.thread,
    reply: draft ? html`<em>${t.draft}</em> ${draft}` : reply,
  };
}
