// The side panel, which shows group info (group.js), search or a thread (threads/). On a phone it replaces the chat.
import { searchPanel } from './threads/search.js';
import { openRoot, threadPanel } from './threads/thread.js';
import { icon } from './icons.js';
import { html, nothing } from './lit.js';
import { model } from './model.js';
import { openPanel } from './open.js';
import { importModule, OnDemand } from './text/on_demand.js';
import { t } from './texts.js';

/** @type {OnDemand<typeof import('./group.js')>} */
const group = new OnDemand((query) => importModule('../group.js', query));

/** @param {KeyboardEvent} e */
function pressed(e) {
  if (e.key === 'Escape') openPanel('');
}

/**
 * @param {string} title
 * @param {unknown} inside
 */
const frame = (title, inside) => html`<aside id="panel" class="panel" aria-labelledby="panel-title" @keydown=${pressed}>
    <header class="bar"><h2 id="panel-title" tabindex="-1">${title}</h2><button id="panel-close" class="quiet" type="button" aria-label=${t.close} @click=${() => openPanel('')}>${icon('x')}</button></header>
    ${inside}</aside>`;

export function panel() {
  const { chat, panel: name } = model;
  // Load the group info as soon as a group is open, so that it is ready before the user asks for it.
  if (chat?.kind === 'group' && !group.value) group.load().then((loaded) => loaded && model.changed());
  if (name === 'search') return frame(t.search, searchPanel());
  if (name === 'group' && chat?.kind === 'group')
    return frame(chat.channel ? t.aboutChannel : t.aboutGroup, group.value?.groupInfo(chat));
  if (chat && openRoot()) return frame(t.thread, threadPanel(chat));
  return nothing;
}
