// Navigation: opens and closes chats and the side panel through the History API. Back closes them one at a time, down
// to the chat list, and a reload restores what was open. The address bar shows the URL of the open chat.
import { model } from './model.js';
import { urlOf } from './navigation/address.js';
import { $, showToast } from './text.js';
import { t } from './texts.js';

/**
 * The state of a history entry. If the `nobody` field is set, it holds an unknown user ID, and the app shows a
 * placeholder chat for that ID. `depth` is the number of Back steps to the chat list.
 * @typedef {{chat?: string, nobody?: string, panel?: import('./model.js').Panel, depth?: number}} Place
 */

/** Returns true if the window is wide enough to show the panel next to the chat. */
export const isWide = () => matchMedia('(min-width: 46rem)').matches; // must match style.css
/** @type {Place | null} The state to restore after a reload, once its chat has loaded. */
let kept = null;
/** @type {HTMLElement | null} The element that had the focus before the panel opened. */
let opener = null;
let shown = 0; // history depth of the current view
// Counts user input and navigations, to detect whether the user did anything while a request was pending.
let interactions = 0;

/** @returns {Place} */
const here = () => history.state ?? {};

/**
 * @param {Place} place
 * @param {boolean} isStep True to push a history entry, false to replace the current one.
 */
function go(place, isStep, at = 0) {
  const depth = (here().depth ?? 0) + Number(isStep);
  history[isStep ? 'pushState' : 'replaceState']({ ...place, depth }, '', urlOf(place.chat));
  showPlace(place, at);
}

/**
 * @param {string} id '' closes the open chat.
 * @param {number} [at] The seq of a message to scroll to.
 */
export function openChat(id, at = 0) {
  const { depth = 0, panel } = here();
  // When the user opens a search result, keep the search panel open for further results.
  const stays = panel === 'search' && at > 0;
  if (id) return go({ chat: id, panel: stays && isWide() ? panel : '' }, depth === 0 || (stays && !isWide()), at);
  if (depth > 0) history.go(-depth);
  showPlace({});
}

/**
 * Shows the placeholder chat for an unknown user ID.
 * @param {string} user
 */
export const openUnknownUser = (user) => go({ nobody: user }, (here().depth ?? 0) === 0);

/**
 * Creates a chat and opens it. If the app is offline, the response may come hours later. If the user has done anything
 * else in the meantime, shows a toast instead of opening the chat.
 * @param {() => Promise<{chat: string}>} make
 */
export async function createAndOpen(make) {
  const now = interactions;
  if (!model.client.connection.live) showToast(t.beginsLater);
  const { chat: id } = await make();
  if (interactions === now) return openChat(id);
  const chat = model.client.chat(id);
  showToast(t.inListNow(chat ? model.titleOf(chat) : t.newChat));
}

/** @param {import('./model.js').Panel} panel '' closes the panel. */
export function openPanel(panel) {
  if (panel === model.panel) return;
  if (!model.panel) opener = /** @type {HTMLElement | null} */ (document.activeElement);
  // Closing the panel normally goes back in the browser history. But if the user opened the search from the chat list
  // and then opened a result, the previous history entry is the chat list. Going back would close the chat too, so
  // replace the current entry instead.
  const isOverList = here().depth === 1 && model.openId;
  if (panel || isOverList) go({ chat: model.openId, panel }, panel !== '' && !model.panel);
  else history.back();
}

/**
 * Handles Back while a dialog (such as a menu or the viewer) is open: closes the dialog and undoes the navigation. Most
 * browsers never get here, because they close the dialog themselves and send no popstate event.
 * @param {HTMLDialogElement} cover
 * @param {number} depth
 */
function stay(cover, depth) {
  cover.close();
  shown = depth;
  history.pushState({ chat: model.openId, nobody: model.nobody, panel: model.panel, depth }, '', urlOf(model.openId));
}

/**
 * Handles the Back button (popstate). If the user switched chats while the panel was open, the previous history entry
 * names a different chat. Back must not return to that chat, because the user could then send a message to the wrong
 * chat. So if the panel is open, Back only closes the panel. If the panel is closed, Back skips that history entry.
 * @param {Place} place
 */
function onPopState(place) {
  const isBack = (place.depth ?? 0) < shown;
  const cover = $('popup').open ? $('popup') : [...document.querySelectorAll('dialog')].findLast(({ open }) => open);
  if (isBack && cover) return stay(cover, (place.depth ?? 0) + 1);
  if (!isBack || !place.chat || place.panel) showPlace(place);
  else if (model.panel) go({ chat: model.openId }, false);
  else history.back();
}

/** @param {Place} place */
function showPlace({ chat = '', nobody = '', panel = '' }, at = 0) {
  const had = model.panel;
  interactions++;
  shown = here().depth ?? 0;
  const isOther = chat !== model.openId;
  kept = null;
  model.panel = panel;
  model.nobody = nobody;
  if (isOther || at || panel === had) model.open(model.client.chat(chat) ? chat : '', at);
  model.changed();
  setTimeout(() => {
    // Move the keyboard focus. The render has finished by now, so the target elements exist.
    if (panel && panel !== had) ($('find') ?? $('panel-title'))?.focus();
    else if (had && !panel && !isOther && opener?.isConnected) opener.focus();
    else if ((chat || nobody) && !panel && isWide()) $('text')?.focus();
  });
}

export function startNavigation() {
  kept = history.state;
  for (const type of ['input', 'pointerdown']) addEventListener(type, () => interactions++, true);
  addEventListener('popstate', (e) => {
    // A history entry with a URL fragment but no state comes from a link that the user has just opened.
    if (!e.state && location.hash) showPlace({});
    else onPopState(e.state ?? {});
  });
  model.onChange(() => kept && (!kept.chat || model.client.chat(kept.chat)) && showPlace(kept));
}
