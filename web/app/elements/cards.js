// Runs the hooks `renderMessage` and `renderExtra` of a <parley-chat>. A hook's node becomes a child of the element and
// appears in the bubble through a slot, so the page's own styles and event listeners apply to it.
import { html } from '../lit.js';

/** @typedef {import('../../client/index.js').Message} Message */
/** @typedef {import('../../client/ui/index.js').RenderMessage} Hook */
/** @typedef {'renderMessage' | 'renderExtra'} HookName */

/** A message gains these fields later. Any other new field counts as read, because no getter could observe that. */
const LATER_FIELDS = ['reactions', 'replies', 'editedMs', 'pieces'];

/** Tracks which fields of a message a hook reads, so that a change of the others does not rebuild its node. */
class Reading {
  /** The hook's argument. Unlike a Proxy, an object with getters can be cloned. */
  copy = /** @type {Message} */ ({});
  #message;
  #unread;

  /** @param {Message} message */
  constructor(message) {
    this.#message = message;
    this.#unread = new Set([...Object.keys(message), ...LATER_FIELDS]);
    for (const field of this.#unread) {
      const get = () => {
        this.#unread.delete(field);
        return Reflect.get(this.#message, field);
      };
      const set = (/** @type {unknown} */ value) => Object.defineProperty(this.copy, field, { value, writable: true });
      Object.defineProperty(this.copy, field, { get, set, enumerable: true, configurable: true });
    }
  }

  /** Moves to a newer version of the message. Returns false if a field that was read differs. @param {Message} next */
  follow(next) {
    const old = this.#message;
    const isSame = (/** @type {string} */ field) =>
      this.#unread.has(field) || JSON.stringify(Reflect.get(old, field)) === JSON.stringify(Reflect.get(next, field));
    if (old !== next && !Object.keys({ ...old, ...next }).every(isSame)) return false;
    this.#message = next;
    return true;
  }
}

export class Cards {
  #host;
  /** @type {Map<string, {reading: Reading, hook: Hook, node: Element}>} By slot name. */
  #shown = new Map();

  /**
   * @param {import('../view_model.js').Model} model
   * @param {HTMLElement & Partial<Record<HookName, Hook>>} host
   */
  constructor(model, host) {
    this.#host = host;
    model.onClose(() => {
      for (const name of this.#shown.keys()) this.#remove(name);
    });
  }

  /**
   * Returns the hook's content for a message, or undefined if it has none.
   * @param {HookName} hookName
   * @param {Message} message
   * @param {number} root The open thread, or 0. A message can be in the chat and in the thread panel at the same time.
   */
  render(hookName, message, root) {
    const hook = this.#host[hookName];
    if (!hook) return undefined;
    const name = `${hookName === 'renderExtra' ? 'extra-' : ''}${root ? 'thread' : 'message'}-${message.seq}`;
    if (this.#shown.get(name)?.reading.copy.chat !== message.chat) this.#remove(name);
    const old = this.#shown.get(name);
    if (old?.hook !== hook || !old.reading.follow(message)) {
      const reading = new Reading(message);
      const content = callHook(hook, reading.copy, old?.node);
      if (content !== old?.node) this.#remove(name);
      if (!(content instanceof Node))
        return content ? html`<div class="body" dir="auto">${String(content)}</div>` : undefined;
      const node = content instanceof Element ? content : document.createElement('div');
      if (node !== content) node.append(content);
      if (node.slot !== name) node.slot = name;
      if (node.parentNode !== this.#host) this.#host.append(node); // moving a node would take its focus
      this.#shown.set(name, { reading, hook, node });
    }
    return html`<slot name=${name}></slot>`;
  }

  /** Removes the nodes of the messages that are no longer rendered. */
  removeUnused() {
    for (const [name, { node }] of this.#shown) if (!node.assignedSlot) this.#remove(name);
  }

  /** @param {string} name */
  #remove(name) {
    this.#shown.get(name)?.node.remove();
    this.#shown.delete(name);
  }
}

/**
 * Any member can send content that the hook fails on, so an error must not stop the rendering.
 * @param {Hook} hook
 * @param {Message} message
 * @param {Element} [previous]
 */
function callHook(hook, message, previous) {
  try {
    const content = hook(message, previous);
    if (content instanceof Node || !/^\[object \w+]/.test(typeof content === 'object' ? String(content) : ''))
      return content;
    throw new TypeError('a card must be a DOM node or a string. For JSX, use Chat from @parley/client/ui/react-dom');
  } catch (error) {
    reportError(error);
    return undefined;
  }
}
