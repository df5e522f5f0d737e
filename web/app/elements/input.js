// Divides keys, scrolling and the focus between an element and its page. The page's shortcuts, and the focus traps and
// scroll locks of its dialogs, do not look into a shadow root. To them, the element is one control that cannot scroll.
import { isComposing } from '../text/keys.js';

/** @typedef {import('../view_model.js').Model} Model */

const elementsOf = (/** @type {Event} */ e) => e.composedPath().filter((node) => node instanceof Element);
const isInDialog = (/** @type {Event} */ e) => elementsOf(e).some((node) => node.matches('dialog, [role$=dialog]'));
/** Returns the element's topmost open dialog. @param {Model} model */
const openDialog = (model) => model.dom.all('dialog').find(({ open }) => open);

/** The page cannot see that a key was pressed in a text field, so it would run its shortcuts. @param {KeyboardEvent} e */
function keepTyping(e) {
  const isCommand = e.metaKey || (e.ctrlKey && !e.altKey) || e.key === 'Escape' || e.key === 'Tab';
  if (!isCommand && /** @type {Element} */ (e.target).matches('#frame :is(input, textarea)')) e.stopPropagation();
}

/**
 * Hides Escape from the page if it closes something in the element. A dialog may listen in the capture phase, before
 * the views do. They therefore first get a copy that stays inside the shadow root, and stop it if they use it.
 * @param {Model} model
 * @param {ShadowRoot} root
 * @param {KeyboardEvent} e
 */
function claimEscape(model, root, e) {
  const target = root.activeElement;
  const dialog = openDialog(model);
  if (e.key !== 'Escape' || !(target || dialog)) return;
  if (isComposing(e)) return e.stopPropagation();
  let isUsed = target !== null;
  const reachRoot = () => (isUsed = false);
  root.addEventListener('keydown', reachRoot);
  target?.dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape', bubbles: true }));
  root.removeEventListener('keydown', reachRoot);
  if (!isUsed && !dialog) return;
  if (!isUsed) dialog?.close();
  e.preventDefault();
  e.stopPropagation();
}

/** @param {Model} model @param {ShadowRoot} root */
export function shareInput(model, root) {
  const { signal } = model;
  for (const type of /** @type {const} */ (['keydown', 'keypress', 'keyup'])) model.dom.on(type, keepTyping);
  addEventListener('keydown', (e) => claimEscape(model, root, e), { signal, capture: true });
  for (const type of ['wheel', 'touchmove'])
    root.addEventListener(type, (e) => isInDialog(e) && e.stopPropagation(), { signal, passive: true });
  // A menu is modal, so in a hidden element it would block the page.
  const sizes = new ResizeObserver(() => root.host.clientHeight || openDialog(model)?.close());
  sizes.observe(root.host);
  model.onClose(() => sizes.disconnect());
}

/**
 * Returns the controls that Tab reaches, in order, including those in slots.
 * @param {Element} parent
 * @returns {HTMLElement[]}
 */
function tabStops(parent) {
  const children =
    parent instanceof HTMLSlotElement
      ? parent.assignedElements({ flatten: true })
      : (parent.shadowRoot ?? parent).children;
  return /** @type {HTMLElement[]} */ ([...children]).flatMap((node) => {
    const isStop =
      node.tabIndex >= 0 &&
      !node.matches(':disabled') &&
      node.offsetWidth > 0 &&
      getComputedStyle(node).visibility === 'visible';
    return isStop ? [node, ...tabStops(node)] : tabStops(node);
  });
}

export class Focus {
  #root;
  /** @type {{from: Element | null, options?: FocusOptions} | undefined} A request that waits for the content. */
  #wanted;
  /** @type {number | undefined} While Tab is down, the index of the control at which the focus enters the element. */
  #entry;

  /** @param {ShadowRoot} root */
  constructor(root) {
    this.#root = root;
  }

  /** @param {Model} model */
  start(model) {
    const { host } = this.#root;
    const options = { signal: model.signal, capture: true };
    if (!host.hasAttribute('tabindex')) host.setAttribute('tabindex', '0'); // focus traps look for this
    addEventListener('keydown', (e) => (this.#entry = e.key === 'Tab' ? -e.shiftKey : undefined), options);
    for (const type of ['keyup', 'pointerdown']) addEventListener(type, () => (this.#entry = undefined), options);
    // A trap sees only the Tab that leaves the element. Otherwise, it would wrap around from any control inside.
    model.dom.on('keydown', (e) => {
      if (e.key !== 'Tab' || !isInDialog(e)) return;
      if (openDialog(model) || elementsOf(e)[0] !== tabStops(host).at(e.shiftKey ? 0 : -1)) e.stopPropagation();
      else if (!e.shiftKey && host.firstElementChild) this.#exitAfterChildren();
    });
    // A trap that wraps backwards focuses the element's last child, wherever its slot is.
    model.dom.on('focusin', (e) => {
      const from = /** @type {Node | null} */ (e.relatedTarget);
      if (this.#entry === -1 && from && !host.contains(from) && !this.#root.contains(from)) this.request();
    });
  }

  /** A trap expects the element's children to follow it, so Tab must leave from the last child. */
  #exitAfterChildren() {
    const exit = Object.assign(document.createElement('span'), { slot: 'tab-exit', tabIndex: 0 });
    exit.onblur = () => {
      exit.tabIndex = -1;
      setTimeout(() => exit.remove());
    };
    this.#root.host.appendChild(exit).focus({ preventScroll: true });
  }

  /** Focuses the composer or the selected chat, as soon as it exists. @param {FocusOptions} [options] */
  request(options) {
    const stops = tabStops(this.#root.host);
    const last = (/** @type {string} */ selector) => stops.findLast((node) => node.matches(`#frame :is(${selector})`));
    const target =
      this.#entry === undefined
        ? (last('textarea, [data-chat]') ?? last('#messages') ?? stops[0])
        : stops.at(this.#entry);
    const isLoading = !this.#root.querySelector('#messages, [data-chat]');
    target?.focus(options);
    this.#wanted = isLoading ? { from: this.#focused, options } : undefined;
  }

  get #focused() {
    return this.#root.activeElement ?? document.activeElement;
  }

  /** Repeats a waiting request, unless the user has focused something else since. */
  retry() {
    if (this.#wanted?.from === this.#focused) this.request(this.#wanted.options);
    else this.#wanted = undefined;
  }
}
