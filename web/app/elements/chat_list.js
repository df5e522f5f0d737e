// <parley-chat-list>: the user's chats. The attribute `for` names the <parley-chat> that shows the selected one.
import { chatList, unreadTotal } from '../list.js';
import { html } from '../lit.js';
import { ParleyElement } from './element.js';

/** @typedef {import('../view_model.js').Model} Model */

export class ParleyChatList extends ParleyElement {
  /** @type {MutationObserver | undefined} Notices when the page opens another chat in the target. */
  #observer;

  get #target() {
    const root = /** @type {Document | ShadowRoot} */ (this.getRootNode());
    return this.isConnected ? root.getElementById(this.getAttribute('for') ?? '') : null;
  }

  /** @param {Model} model */
  prepare(model) {
    model.showsMessages = false;
    // The target also requests chats, for example after the user has forwarded a message.
    const select = (/** @type {Event} */ e) => {
      if (e.target !== this && e.target !== this.#target) return;
      const { chat, peer } = /** @type {CustomEvent} */ (e).detail;
      this.chat = chat;
      if (peer) this.#target?.setAttribute('peer', peer);
      else this.#target?.removeAttribute('peer');
      this.#target?.setAttribute('chat', this.chat);
    };
    this.getRootNode().addEventListener('parley-open', select, { signal: model.signal, capture: true });
    this.#observer = new MutationObserver(() => model.changed());
    model.onClose(() => {
      this.#observer?.disconnect();
      this.#observer = undefined;
    });
  }

  /** @param {Model} model */
  update(model) {
    const source = this.#target ?? this;
    const peer = source.getAttribute('peer');
    this.#observer?.observe(source, { attributeFilter: ['chat', 'peer'] });
    model.openId = source.getAttribute('chat') || (peer && model.client.directWith(peer)?.id) || '';
    model.disabled.add('search').add('info'); // a list has no side panel
    super.update(model);
  }

  /** @param {Model} model */
  countUnread(model) {
    return unreadTotal(model);
  }

  /** @param {Model} model */
  view(model) {
    return html`<div class="list">${chatList(model)}</div>`;
  }
}

if (globalThis.customElements && !customElements.get('parley-chat-list'))
  customElements.define('parley-chat-list', ParleyChatList);
