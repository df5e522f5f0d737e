// The bar above a chat's messages that leads to its threads.
import { addStyles } from '../elements/styles.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { t } from '../texts.js';
import { openRoot, openThread, threadBadges, unreadThreads } from './start.js';

/** @typedef {import('../view_model.js').Model} Model */

const STYLES = `
.thread-bar { flex: none; display: flex; align-items: center; gap: .4rem; color: var(--link); }`;

/**
 * An embedding page may have no list of threads, so there the bar leads to every unread one. In the app, it continues
 * the mark for a mention in the chat list.
 * @param {Model} model
 */
function unreadBar(model) {
  const unread = unreadThreads(model, model.openId).filter(({ thread }) => thread !== openRoot(model));
  const mentioned = unread.find(({ mentions }) => mentions);
  const first = mentioned ?? (model.isEmbedded && unread[0]);
  if (!first) return nothing;
  return html`<button id="unread-threads" class="pinned thread-bar" type="button" @click=${() => openThread(model, first.thread)}>${icon('message-square-text')} ${t.unreadThreads(unread.length)} ${threadBadges({ mentions: first.mentions })}</button>`;
}

/** @param {Model} model */
export function bar(model) {
  addStyles(STYLES);
  return unreadBar(model);
}
