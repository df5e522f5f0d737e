// <parley-chat>: one conversation, with its composer and side panel.
import { resizeTextarea } from '../composer.js';
import { chatView, renderKeepingScroll } from '../conversation.js';
import { errorMessage } from '../format.js';
import { html } from '../lit.js';
import { t } from '../texts.js';
import { Cards } from './cards.js';
import { ParleyElement } from './element.js';
import { FirstMessage } from './first_message.js';

/** @typedef {import('../view_model.js').Model} Model */

const VISIBLE_MIN = 0.01; // the share of the element that must be in view; a collapsed parent touches its edge

/** The search for the chat that the attributes name. */
class Lookup {
  key = '';
  isAsked = false;
  problem = '';
  /** @type {FirstMessage | undefined} Set while the chat waits for its first message. */
  first = undefined;
}

export class ParleyChat extends ParleyElement {
  /** @type {Partial<Pick<import('../../client/ui/index.js').ParleyChat, 'renderMessage' | 'renderExtra' | 'createChat'>>} */
  #hooks = {};

  /** The user whose direct chat is shown, unless `chat` is set. */
  get peer() {
    return this.getAttribute('peer') ?? '';
  }
  set peer(user) {
    this.reflect('peer', user);
  }
  get renderMessage() {
    return this.#hooks.renderMessage;
  }
  set renderMessage(hook) {
    this.#hooks.renderMessage = hook;
    this.refresh();
  }
  get renderExtra() {
    return this.#hooks.renderExtra;
  }
  set renderExtra(hook) {
    this.#hooks.renderExtra = hook;
    this.refresh();
  }
  get createChat() {
    return this.#hooks.createChat;
  }
  set createChat(hook) {
    this.#hooks.createChat = hook;
    this.refresh();
  }

  /** @param {Model} model */
  prepare(model) {
    model.cards = new Cards(model, this);
    model.isOnScreen = false;
    const observer = new IntersectionObserver(
      (entries) => {
        model.isOnScreen = entries[entries.length - 1].intersectionRatio >= VISIBLE_MIN;
        if (model.isOnScreen) resizeTextarea(model); // a hidden element cannot measure its draft
        model.changed();
      },
      { threshold: VISIBLE_MIN },
    );
    observer.observe(this);
    model.onClose(() => observer.disconnect());
    // No observer reports that the page has made the element visible with `visibility` or `opacity`.
    model.dom.on('focusin', () => model.changed());
    this.addEventListener('pointerenter', () => model.changed(), { signal: model.signal });
    model.listen('connection', ({ live }) => {
      if (!live) model.state(Lookup).isAsked = false;
    });
  }

  /** @param {Model} model */
  update(model) {
    const lookup = model.state(Lookup);
    const { first } = lookup;
    const isTyping = model.dom.focused?.id === 'text';
    this.#openWanted(model);
    renderKeepingScroll(model, () => super.update(model));
    model.cards?.removeUnused();
    if (!first || !model.chat) return;
    if (first.leadsTo(model.chat)) first.moveDraft(model.chat);
    if (isTyping) this.focus();
  }

  /** @param {Model} model */
  view(model) {
    const { first, problem } = model.state(Lookup);
    if (first) return first.view();
    return !model.chat && (this.chat || this.peer)
      ? html`<p class="nothing" role="status">${problem}</p>`
      : chatView(model);
  }

  /** Opens the chat that the attributes name, as soon as the client has it. @param {Model} model */
  #openWanted(model) {
    const { client } = model;
    const { chat, peer } = this;
    const id = (chat ? client.chat(chat) : peer ? client.directWith(peer) : undefined)?.id ?? '';
    if (id !== model.openId) {
      for (const dialog of model.dom.all('dialog')) dialog.close(); // they belong to the previous chat
      model.panel = '';
      model.open(id);
    }
    const lookup = model.state(Lookup);
    const key = `${chat} ${peer}`;
    const isCreated = chat !== '' && chat === lookup.first?.created; // the client is about to receive it
    if (key !== lookup.key) Object.assign(lookup, new Lookup(), { key, first: isCreated ? lookup.first : undefined });
    const isLazy = !id && (chat ? isCreated : peer ? this.isSet('lazy') : this.createChat);
    lookup.first = isLazy ? (lookup.first ?? this.#awaitFirstMessage(model)) : undefined;
    if (!id && !isLazy && (chat || peer) && client.connection.live && !lookup.isAsked) this.#askServer(model, lookup);
  }

  /** @param {Model} model */
  #awaitFirstMessage(model) {
    return new FirstMessage(model, {
      peer: this.peer,
      create: (body) => this.createChat?.({ body }),
      report: (error) => this.report(error),
      open: (chat) => {
        if (model.signal.aborted || this.chat || this.peer) return; // the page has moved on
        this.chat = chat;
        this.emit('parley-open', { chat });
      },
    });
  }

  /** Creates the direct chat, or looks for a public chat. @param {Model} model @param {Lookup} lookup */
  async #askServer({ client, signal }, lookup) {
    const { chat, peer } = this;
    const { key } = lookup;
    lookup.isAsked = true;
    try {
      const found = await (chat ? client.peek({ chat }) : client.createDirect(peer));
      if (key === lookup.key && 'role' in found && found.role === 'none') lookup.problem = t.chatNotFound;
      this.refresh();
    } catch (error) {
      if (signal.aborted || key !== lookup.key) return;
      lookup.problem = chat ? t.chatNotFound : errorMessage(/** @type {Error} */ (error));
      this.report(error);
    }
  }
}

if (globalThis.customElements && !customElements.get('parley-chat')) customElements.define('parley-chat', ParleyChat);
