// The shared popup for menus and prompts. It appears next to its anchor, or as a bottom sheet on a phone. It is a modal
// <dialog>, which traps the focus, closes on Escape and then restores the focus.
import { matchesQuery } from '../client/matching.js';
import { icon } from './icons.js';
import { html, nothing, render } from './lit.js';
import { presenceDot } from './text.js';
import { isComposing } from './text/keys.js';
import { direction, t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./types.js').Callback} Callback */

const GAP = 4; // px between the popup and its anchor
const ROOM_MIN = 160; // px; a popup leaves an element of which less than this is in view
const LONG = 15; // a menu with more items than this gets a search box

/**
 * @typedef {import('./types.js').MenuItem} Item
 * @typedef {import('./types.js').PopupOptions} Options
 * @typedef {import('./types.js').OnText} OnText
 */

class State {
  // True from a long press that opens the popup until the next press. Lifting the finger after the long press fires a
  // click, which must be ignored.
  awaitsPress = false;
  isForMessage = false;
  /** @type {import('./types.js').View} */
  content = () => nothing;
  place = () => {};
}

/** @param {Model} model */
export const draw = (model) => render(model.state(State).content(), model.dom.byId('popup'));
/** @param {Model} model */
const menuButtons = (model) =>
  /** @type {HTMLElement[]} */ ([...model.dom.byId('popup').querySelectorAll('.menu button')]);

/** Returns the area for the popup: the visible part of an embedded element, or the window. @param {Model} model */
function roomOf(model) {
  const all = new DOMRect(0, 0, innerWidth, innerHeight);
  const { left, top, right, bottom } = model.dom.byId('frame')?.getBoundingClientRect() ?? all;
  const [x, y] = [Math.max(left, 0), Math.max(top, 0)];
  const room = new DOMRect(x, y, Math.min(right, all.right) - x, Math.min(bottom, all.bottom) - y);
  return Math.min(room.width, room.height) < ROOM_MIN ? all : room;
}

/**
 * @param {HTMLElement} popup
 * @param {DOMRect} room
 * @param {DOMRect} [at] Without an anchor, the popup is centered.
 */
function place(popup, room, at) {
  const { width, height } = popup.getBoundingClientRect();
  let [left, top] = [room.left + (room.width - width) / 2, room.top + (room.height - height) / 2];
  if (at) {
    top = at.bottom + GAP + height <= room.bottom ? at.bottom + GAP : at.top - GAP - height;
    // A popup at the mouse pointer (`at.width` is 0) extends in the reading direction. A popup anchored to an element
    // extends the opposite way, towards the center of the page.
    left = (direction === 'rtl') === at.width > 0 ? at.left : at.right - width;
  }
  popup.style.top = `${Math.max(room.top + GAP, Math.min(top, room.bottom - height - GAP))}px`;
  popup.style.left = `${Math.max(room.left + GAP, Math.min(left, room.right - width - GAP))}px`;
}

/**
 * Places the popup of an element. elements.css derives its maximum size and the bottom sheet from the variables.
 * @param {Model} model
 * @param {DOMRect} [at]
 */
function placeInElement(model, at) {
  const popup = model.dom.byId('popup');
  const room = roomOf(model);
  for (const name of /** @type {const} */ (['left', 'bottom', 'width', 'height']))
    popup.style.setProperty(`--room-${name}`, `${room[name]}px`);
  place(popup, room, at);
}

/**
 * Shows any content in the popup. `inside` is rendered again whenever the model changes.
 * @param {Model} model
 * @param {Options} options
 * @param {import('./types.js').View} inside
 */
export function openPopup(model, { at, point, title, header, byFinger = false }, inside) {
  if (model.signal.aborted) return; // the element was removed while the content loaded
  const state = model.state(State);
  const popup = model.dom.byId('popup');
  popup.close();
  state.content = () => nothing;
  draw(model); // clear the previous content, including typed input
  state.content = () => html`${header?.() ?? (title ? html`<h2>${title}</h2>` : nothing)}${inside()}`;
  draw(model);
  popup.setAttribute('aria-label', title ?? t.menu);
  for (const name of ['role', 'aria-describedby', 'style']) popup.removeAttribute(name);
  popup.classList.toggle('centered', !at);
  state.awaitsPress = byFinger;
  state.isForMessage = Boolean(at?.closest('[data-seq]'));
  popup.showModal();
  const anchor = point ? new DOMRect(point.x, point.y) : at?.getBoundingClientRect();
  state.place = () => popup.open && placeInElement(model, anchor);
  if (model.isEmbedded) state.place();
  else if (at) place(popup, roomOf(model), anchor);
  model.changed(); // The app's next render subscribes to the presence of any users that the popup shows.
}

/** Closes the popup if its anchor is a message. @param {Model} model */
export function closeIfForMessage(model) {
  if (model.state(State).isForMessage) model.dom.byId('popup').close();
}

/** @param {Model} model @param {Callback} run */
export const closeAnd = (model, run) => () => {
  model.dom.byId('popup').close();
  run();
};

/** @param {Model} model @param {Item} item */
const button = (
  model,
  { label, run, isOn, isDanger, words, user, symbol, icon: picture },
) => html`<button type="button" class=${isDanger ? 'danger' : ''}
  role=${isOn === undefined ? 'menuitem' : 'menuitemcheckbox'} aria-checked=${isOn ?? nothing} aria-label=${words ?? nothing}
  data-user=${user ?? nothing} @click=${closeAnd(model, run)}>${picture ? icon(picture) : nothing}${user ? presenceDot(model.presenceOf(user)?.state) : ''}${symbol ?? label}</button>`;

/** @param {Model} model @param {KeyboardEvent} e */
function pickFirstOnEnter(model, e) {
  if (e.key !== 'Enter' || isComposing(e)) return;
  e.preventDefault(); // the key would also press the focused button of a confirmation that the item opens
  menuButtons(model)[0]?.click();
}

/**
 * Renders the search box of a menu.
 * @param {Model} model
 * @param {string} text
 * @param {OnText} look
 */
const searchBox = (
  model,
  text,
  look,
) => html`<input id="seek" type="search" aria-label=${t.search} placeholder=${t.search} autocomplete="off" autocapitalize="none" .value=${text}
  @input=${(/** @type {Event} */ e) => look(/** @type {HTMLInputElement} */ (e.target).value)}
  @keydown=${(/** @type {KeyboardEvent} */ e) => pickFirstOnEnter(model, e)}>`;

/**
 * @param {Model} model
 * @param {import('./types.js').MenuOptions} options
 * @param {(Item | false | undefined | '' | null)[]} items Falsy items are skipped.
 * @param {Item[]} [first] Short items, shown in a row at the top.
 */
export function openMenu(model, options, items, first = []) {
  const row =
    first.length > 0
      ? html`<div class="row" role="group" aria-label=${t.reactions}>${first.map((item) => button(model, item))}</div>`
      : nothing;
  const all = /** @type {Item[]} */ (items.filter(Boolean));
  const hasSearch = options.hasSearch || all.length > LONG;
  let text = '';
  const look = (/** @type {string} */ now) => {
    text = now;
    draw(model);
  };
  openPopup(model, options, () => {
    const found = text.trim() ? all.filter(({ label }) => matchesQuery(label, text)) : all;
    const menu =
      text && found.length === 0
        ? html`<p class="no-chats" role="status">${t.nothingCalled(text)}</p>`
        : html`<div class="menu" role="menu">${row}${found.map((item) => button(model, item))}</div>`;
    return html`${hasSearch ? searchBox(model, text, look) : nothing}${menu}`;
  });
  if (hasSearch && matchMedia('(pointer: coarse)').matches)
    // Focus the first item, not the search box, so that the on-screen keyboard does not cover the list.
    menuButtons(model)[0]?.focus();
}

/**
 * Asks for confirmation, in the middle of the window. Cancel has the focus if the action is destructive.
 * @param {Model} model
 * @param {import('./types.js').Confirmation} question
 * @param {Callback} run Called only if the user confirms.
 */
export function openConfirm(model, { title, text, action, isDanger = false }, run) {
  openPopup(
    model,
    { title },
    () => html`<div class="confirm">${text ? html`<p id="confirm-text" dir="auto">${text}</p>` : nothing}<div class="actions">
    <button id="confirm-no" class="plain" type="button" @click=${() => model.dom.byId('popup').close()}>${t.cancel}</button>
    <button id="confirm-yes" class=${isDanger ? 'danger' : ''} type="button" @click=${closeAnd(model, run)}>${action}</button></div></div>`,
  );
  model.dom.byId('popup').setAttribute('role', 'alertdialog');
  if (text) model.dom.byId('popup').setAttribute('aria-describedby', 'confirm-text');
  model.dom.byId(isDanger ? 'confirm-no' : 'confirm-yes').focus();
}

/** @type {Record<string, number>} */
const STEPS = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 };
/** @type {Record<string, number>} */
const ENDS = { Home: 0, End: -1 };

/** @param {Model} model @param {KeyboardEvent} e */
function moveFocus(model, e) {
  const buttons = menuButtons(model);
  const at = buttons.indexOf(/** @type {HTMLElement} */ (model.dom.focused));
  const to = e.key in STEPS ? Math.max(at, STEPS[e.key] < 0 ? 0 : -1) + STEPS[e.key] : ENDS[e.key];
  // While a text input has the focus, only Up and Down move to the buttons. The other keys move the text cursor.
  if (buttons.length === 0 || to === undefined || (at < 0 && !/^Arrow(Up|Down)$/.test(e.key))) return;
  e.preventDefault();
  buttons.at(to % buttons.length)?.focus();
}

/** @param {Model} model */
export function startPopup(model) {
  const state = model.state(State);
  const popup = model.dom.byId('popup');
  popup.addEventListener('keydown', (e) => moveFocus(model, e), { signal: model.signal });
  popup.addEventListener('pointerdown', () => (state.awaitsPress = false));
  popup.addEventListener('close', () => model.changed());
  popup.addEventListener(
    'click',
    (/** @type {MouseEvent} */ e) => {
      if (state.awaitsPress && e.detail > 0) e.stopPropagation();
      else if (e.target === popup) popup.close(); // a click on the backdrop
    },
    true,
  );
  model.onChange(() => popup.open && draw(model));
  if (!model.isEmbedded) return;
  const sizes = new ResizeObserver(() => state.place());
  sizes.observe(popup, { box: 'border-box' });
  model.onClose(() => sizes.disconnect());
  for (const type of ['resize', 'scroll']) addEventListener(type, () => state.place(), { signal: model.signal });
}
