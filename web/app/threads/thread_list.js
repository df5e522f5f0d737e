// The Threads view of the chat list: the threads that the user follows, by latest reply.
import { addStyles } from '../elements/styles.js';
import { HiddenRequests } from '../../client/view/blocked.js';
import { formatTimestamp } from '../../client/view/format.js';
import { html, nothing, repeat } from '../lit.js';
import { openChatAndPanel } from '../open.js';
import { avatarOf } from '../text.js';
import { t } from '../../client/view/texts.js';
import { ListedRoots } from './listed_roots.js';
import { threadPreview } from './preview.js';
import { openRoot, selectedThreads, threadBadges } from './start.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Thread} Thread */

const PAGE = 20; // rows, each of which may need requests for its root and its newest reply

const STYLES = `
#threads li { height: auto; content-visibility: visible; }
#threads::before, #threads::after { content: none; }
#threads .newest { color: var(--ink); }
#threads #more-threads { display: block; min-height: 44px; text-align: center; color: var(--link); }`;

class State {
  limit = PAGE;
}

/** @param {Model} model @param {Thread} item */
function open(model, item) {
  if (!model.isEmbedded) return openChatAndPanel(model, item.chat, `thread-${item.thread}`);
  selectedThreads.set(model.client, item);
  model.host?.requestChat(item.chat);
  for (const sibling of model.siblings) sibling.changed(); // the chat may be open already
}

/** @param {Model} model @param {Thread} item */
function row(model, item) {
  const chat = model.client.chat(item.chat);
  if (!chat) return nothing;
  const { root, reply } = threadPreview(model, item);
  const isOpen = chat.id === model.openId && item.thread === openRoot(model);
  return html`<li class=${isOpen ? 'open' : ''}><button type="button" part="thread" aria-current=${isOpen ? 'true' : nothing} @click=${() => open(model, item)}>
    ${avatarOf(model, chat)}
    <div class="middle"><div class="title" dir="auto">${model.titleOf(chat)}</div><div class="preview" dir="auto">${root}</div><div class="preview newest" dir="auto">${reply}</div></div>
    <div class="side"><time>${formatTimestamp(item.lastMs)}</time><div class="signs">${threadBadges(item)}</div></div></button></li>`;
}

/** Moves the focus with Up, Down, Home and End. @param {Model} model @param {KeyboardEvent} e */
function moved(model, e) {
  const buttons = model.dom.all('#threads button');
  const now = buttons.indexOf(/** @type {HTMLElement} */ (e.target));
  const to = { ArrowUp: now - 1, ArrowDown: now + 1, Home: 0, End: buttons.length - 1 }[e.key];
  if (to === undefined || e.ctrlKey || e.altKey || e.metaKey) return;
  e.preventDefault();
  buttons[to]?.focus();
}

/** @param {Model} model */
function showMore(model) {
  model.dom.all('#threads [part=thread]').at(-1)?.focus(); // the button may disappear
  model.state(State).limit += PAGE;
  model.changed();
}

/** @param {Model} model */
export function threadList(model) {
  addStyles(STYLES);
  const threads = model.state(HiddenRequests).visibleThreads(model.client.threads);
  if (threads.length === 0) return html`<p class="no-chats"><b>${t.noThreads}</b><br>${t.noThreadsHow}</p>`;
  // The badge counts all unread threads, so the list must reach them without paging.
  const shown = threads.filter(({ unread }, i) => unread || i < model.state(State).limit);
  model.state(ListedRoots).show(shown);
  const rows = repeat(
    shown,
    ({ chat, thread }) => `${chat} ${thread}`,
    (item) => row(model, item),
  );
  const more = html`<li><button id="more-threads" type="button" @click=${() => showMore(model)}>${t.more}</button></li>`;
  return html`<ul id="threads" class="chats" aria-label=${t.threads} @keydown=${(/** @type {KeyboardEvent} */ e) => moved(model, e)}>${rows}${shown.length < threads.length ? more : nothing}</ul>`;
}
