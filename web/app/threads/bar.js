// The bar above a chat's messages that leads to its threads.
import { addStyles } from '../elements/styles.js';
import { formatTimestamp } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing, repeat } from '../lit.js';
import { openPopup } from '../popup.js';
import { direction, t } from '../../client/view/texts.js';
import { ActiveThreads } from './active.js';
import { threadPreview } from './preview.js';
import { draftRoots, openRoot, openThread, threadBadges, unreadThreads } from './start.js';

/** @typedef {import('../view_model.js').Model} Model */

const STYLES = `
.thread-bar { color: var(--link); }
#pinned:not([hidden]) + .thread-bar { flex: 0 1 auto; max-width: 55%; border-inline-start: 1px solid var(--line); }
@container (width < 30em) { #pinned:not([hidden]) + .thread-bar .newest { display: none; } }
.thread-bar b { font-weight: 600; }
.thread-bar .badge { flex: none; }
.thread-bar .newest { color: var(--soft); }
.thread-bar em { color: var(--bad); font-style: normal; }
.popup:has(.active-threads) { width: 22rem; }
.active-threads { padding: 0 0 .3rem; }
.active-threads li { height: auto; content-visibility: visible; }
.active-threads::before, .active-threads::after { content: none; }
.chats.active-threads button { grid-template-columns: minmax(0, 1fr) auto; padding-inline: 1rem; }
.chats.active-threads .title { font-size: .92rem; }
@media (max-width: 46em) { .popup:has(.active-threads) { width: 100%; } }`;

/**
 * An embedding page may have no list of threads, so there the bar leads to every unread one. In the app, it continues
 * the mark for a mention in the chat list.
 * @param {Model} model
 */
function unreadBar(model) {
  const unread = unreadThreads(model, model.openId).filter(({ thread }) => thread !== openRoot(model));
  const mentioned = unread.find(({ mentions }) => mentions);
  const first = mentioned ?? (model.isEmbedded && unread[0]);
  if (!first) return undefined;
  return html`<button id="unread-threads" class="pinned thread-bar" type="button" @click=${() => openThread(model, first.thread)}>${icon('message-square-text')} <span>${t.unreadThreads(unread.length)}</span> ${threadBadges({ mentions: first.mentions })}</button>`;
}

/** @param {Model} model @param {import('./active.js').Item} item */
function row(model, item) {
  const { root, reply } = threadPreview(model, item);
  const open = () => {
    model.dom.byId('popup').close();
    openThread(model, item.thread);
  };
  return html`<li><button type="button" @click=${open}>
    <div class="middle"><div class="title" dir="auto">${root}</div><div class="preview" dir="auto">${reply}</div></div>
    <div class="side"><time>${item.lastMs ? formatTimestamp(item.lastMs) : ''}</time><div class="signs">${threadBadges(model.followed(item.thread))}</div></div></button></li>`;
}

/** Returns the active threads, followed by the others that have a draft. @param {Model} model */
function itemsOf(model) {
  const { items } = model.state(ActiveThreads);
  const others = draftRoots(model, model.openId).filter((root) => !items.some(({ thread }) => thread === root));
  return [...items, ...others.map((thread) => ({ chat: model.openId, thread, lastSeq: thread, lastMs: 0 }))];
}

/** Shows the newest reply in the chat, and opens its thread, or the list if there are several. @param {Model} model */
function activeBar(model) {
  const items = itemsOf(model);
  if (items.length === 0) return nothing;
  const open = (/** @type {Event} */ e) => {
    if (items.length === 1) return openThread(model, items[0].thread);
    const at = /** @type {Element} */ (e.currentTarget);
    const { left, right, bottom } = at.getBoundingClientRect();
    openPopup(
      model,
      { at, point: { x: direction === 'rtl' ? right : left, y: bottom }, title: t.activeThreads },
      () =>
        html`<ul class="chats active-threads">${repeat(
          itemsOf(model),
          ({ thread }) => thread,
          (item) => row(model, item),
        )}</ul>`,
    );
  };
  return html`<button id="active-threads" class="pinned thread-bar" type="button" aria-haspopup=${items.length > 1 ? 'dialog' : nothing} @click=${open}>${icon('message-square-text')}
    <b>${t.activeCount(items.length)}</b> <span class="newest" dir="auto">${threadPreview(model, items[0]).reply}</span></button>`;
}

/** @param {Model} model */
export function bar(model) {
  addStyles(STYLES);
  return unreadBar(model) ?? activeBar(model);
}
