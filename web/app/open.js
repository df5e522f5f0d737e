// Opening and closing chats, and the panel at their side. The browser's Back takes back one after the other, as far as the list of
// chats; a reload comes back to what was open.
import { model } from './model.js';
import { $, notice } from './text.js';
import { t } from './texts.js';

/**
 * What an entry of the browser's history shows. nobody: an id that nobody has, in the place of a chat. depth: so many steps back is the list of chats.
 * @typedef {{chat?: string, nobody?: string, panel?: import('./model.js').Panel, depth?: number}} Place
 */

/** The panel stands beside the chat, and does not cover it. */
export const isWide = () => matchMedia('(min-width: 46rem)').matches; // as in style.css
/** @type {Place | null} was open when the page was reloaded, and is not here yet */
let kept = null;
/** @type {HTMLElement | null} had the focus before the panel */
let opener = null;
let shown = 0; // the depth of what is open
let uses = 0; // how often somebody has typed, pressed or opened something

/** @returns {Place} */
const here = () => history.state ?? {};

/** @param {Place} place @param {boolean} isStep Back comes back to what is open now */
function go(place, isStep, at = 0) {
  const depth = (here().depth ?? 0) + Number(isStep);
  history[isStep ? 'pushState' : 'replaceState']({ ...place, depth }, '');
  turnTo(place, at);
}

/** @param {string} id '' for none @param {number} [at] the message to be shown */
export function openChat(id, at = 0) {
  const { depth = 0, panel } = here();
  const stays = panel === 'search' && at > 0; // who looks for a message may want the next one
  if (id) return go({ chat: id, panel: stays && isWide() ? panel : '' }, depth === 0 || (stays && !isWide()), at);
  if (depth > 0) history.go(-depth);
  turnTo({});
}

/** @param {string} user an id that nobody has */
export const openNobody = (user) => go({ nobody: user }, (here().depth ?? 0) === 0);

/**
 * Open a chat that the server makes. It may answer hours later: who has gone on to something else by then stays there.
 * @param {() => Promise<{chat: string}>} make
 */
export async function openMade(make) {
  const now = uses;
  if (!model.client.connection.live) notice(t.beginsLater);
  const { chat: id } = await make();
  if (uses === now) return openChat(id);
  const chat = model.client.chat(id);
  notice(t.inListNow(chat ? model.titleOf(chat) : t.newChat));
}

/** @param {import('./model.js').Panel} panel '' closes it */
export function openPanel(panel) {
  if (panel === model.panel) return;
  if (!model.panel) opener = /** @type {HTMLElement | null} */ (document.activeElement);
  const isOverList = here().depth === 1 && model.openId; // the search was opened there, and has led to this chat
  if (panel || isOverList) go({ chat: model.openId, panel }, panel !== '' && !model.panel);
  else history.back();
}

// What lies over the page, a menu or a picture, closes alone: most browsers do so themselves before it comes to this.
/** @param {HTMLDialogElement} cover @param {number} depth */
function stay(cover, depth) {
  cover.close();
  shown = depth;
  history.pushState({ chat: model.openId, nobody: model.nobody, panel: model.panel, depth }, '');
}

// Another chat may have been open before the panel. Going back closes the panel alone: what somebody writes next is for the chat that
// they see. If the panel is closed already, since it has led to a chat, the one before is passed over.
/** @param {Place} place */
function wentTo(place) {
  const isBack = (place.depth ?? 0) < shown;
  const cover = [$('popup'), $('viewer')].find(({ open }) => open);
  if (isBack && cover) return stay(cover, (place.depth ?? 0) + 1);
  if (!isBack || !place.chat || place.panel) turnTo(place);
  else if (model.panel) go({ chat: model.openId }, false);
  else history.back();
}

/** @param {Place} place */
function turnTo({ chat = '', nobody = '', panel = '' }, at = 0) {
  const had = model.panel;
  uses++;
  shown = here().depth ?? 0;
  const isOther = chat !== model.openId;
  kept = null;
  model.panel = panel;
  model.nobody = nobody;
  if (isOther || at || panel === had) model.open(model.client.chat(chat) ? chat : '', at);
  model.changed();
  setTimeout(() => {
    // it has been drawn by then
    if (panel && panel !== had) ($('find') ?? $('panel-title'))?.focus();
    else if (had && !panel && !isOther && opener?.isConnected) opener.focus();
    else if ((chat || nobody) && !panel && isWide()) $('text')?.focus();
  });
}

export function startOpening() {
  kept = history.state;
  for (const type of ['input', 'pointerdown']) addEventListener(type, () => uses++, true);
  addEventListener('popstate', (e) => wentTo(e.state ?? {}));
  model.onChange(() => kept && (!kept.chat || model.client.chat(kept.chat)) && turnTo(kept));
}
