// Keys that work anywhere in the app: those that switch chats, and the one that lists all keys. Typed or pasted text goes
// to the composer.
import { isMuted, isUnread } from '../../client/view/chat_list.js';
import { openNextChat } from '../list.js';
import { model } from '../model.js';
import { showToast } from '../text.js';
import { isComposing } from '../text/keys.js';
import { openSwitcher } from './switcher.js';

const TAKES_KEYS = 'textarea, select, input:not([type=checkbox], [type=radio], [type=range]), [contenteditable]';

export const openKeyList = () =>
  import('./key_list.js').then(
    ({ show }) => show(),
    () => showToast(model, model.loadProblem),
  );

let isInPanel = false; // the user last clicked or focused the side panel

/**
 * Returns true if the event is Ctrl or Command plus this letter. On a keyboard layout without Latin letters, the key's
 * physical position is compared instead.
 * @param {KeyboardEvent} e
 * @param {string} letter
 */
function isShortcut(e, letter) {
  if (!(e.ctrlKey || e.metaKey) || e.altKey || e.shiftKey) return false;
  return /^[ -~]$/.test(e.key) ? e.key.toLowerCase() === letter : e.code?.toLowerCase() === `key${letter}`;
}

/**
 * Returns true if the key enters text. Space does not count, because it presses buttons and scrolls.
 * @param {KeyboardEvent} e
 */
function entersText(e) {
  if ((e.ctrlKey || e.metaKey) && !e.getModifierState('AltGraph')) return isShortcut(e, 'v');
  return /^(\S|Dead|Process)$/u.test(e.key);
}

/** Many layouts need Shift for the slash, and some have none. @param {KeyboardEvent} e */
const isKeyListKey = (e) =>
  (e.ctrlKey || e.metaKey) &&
  !e.altKey &&
  (e.key === '/' || (e.code?.toLowerCase() === 'slash' && !/^[ -~]$/.test(e.key)));

/**
 * Handles Alt with Up or Down, which with Shift skips to an unread chat. It runs before the lists' own arrow keys.
 * @param {KeyboardEvent} e
 */
function switchChat(e) {
  if (!e.altKey || e.ctrlKey || e.metaKey || !/^Arrow(Up|Down)$/.test(e.key) || isComposing(e)) return;
  const isSelect = /** @type {Element} */ (e.composedPath()[0]).matches?.('select'); // these keys open it
  if (isSelect || !model.dom.byId('app') || document.querySelector('dialog[open]')) return;
  e.preventDefault();
  e.stopPropagation();
  openNextChat(model, e.key === 'ArrowDown' ? 1 : -1, (chat) => !e.shiftKey || (isUnread(chat) && !isMuted(chat)));
}

/** @param {KeyboardEvent} e */
function pressed(e) {
  if (e.defaultPrevented || !model.dom.byId('app')) return;
  if (isShortcut(e, 'k')) {
    e.preventDefault();
    if (model.dom.byId('popup').open && model.dom.byId('switch-to')) model.dom.byId('popup').close();
    else if (!document.querySelector('dialog[open]:not(#popup)')) openSwitcher();
    return;
  }
  if (isKeyListKey(e) && !document.querySelector('dialog[open]')) {
    e.preventDefault();
    return openKeyList();
  }
  const target = /** @type {Element} */ (e.composedPath()[0]);
  if (!entersText(e) || target.matches?.(TAKES_KEYS) || document.querySelector('dialog[open]')) return;
  // Moving the focus is enough, because the browser types the character into whichever element has the focus after this
  // event.
  ((isInPanel && model.dom.byId('panel')?.querySelector('textarea')) || model.dom.byId('text'))?.focus();
}

export function startKeys() {
  addEventListener('keydown', switchChat, { capture: true });
  addEventListener('keydown', pressed);
  for (const type of /** @type {const} */ (['pointerdown', 'focusin']))
    model.dom.on(type, (e) => {
      const target = /** @type {Element} */ (e.target);
      if (e.composedPath().includes(model.dom.byId('app'))) isInPanel = target.closest('#panel') !== null;
    });
}
