// The view of a <parley-chat> whose chat does not exist yet. Sending the first message creates it.
import { moveDraft, resizeTextarea } from '../composer.js';
import { icon } from '../icons.js';
import { html, live } from '../lit.js';
import { showToast } from '../text.js';
import { handleComposerKey } from '../text/composer_keys.js';
import { trimBlankLines } from '../text/parser.js';
import { t } from '../texts.js';

/** @typedef {import('../../client/index.js').Chat} Chat */
/**
 * @typedef {object} Target
 * @property {string} peer The other user of a direct chat. Without one, the page creates the chat.
 * @property {(body: string) => unknown} create
 * @property {(chat: string) => void} open
 * @property {(error: unknown) => string} report Returns the text for the user.
 */

export class FirstMessage {
  /** The ID that the page has returned. */
  created = '';
  #model;
  #target;
  #text = '';
  /** @type {string[]} The user can send further messages while the chat is being created. */
  #sent = [];
  /** @type {Promise<void> | undefined} */
  #creating;

  /** @param {import('../view_model.js').Model} model @param {Target} target */
  constructor(model, target) {
    this.#model = model;
    this.#target = target;
  }

  /** Returns false if the text was typed for another chat. @param {Chat} chat */
  leadsTo({ id, peer }) {
    return this.#target.peer ? peer === this.#target.peer : !this.created || id === this.created;
  }

  /** Moves the unsent text to the chat's own composer. @param {Chat} chat */
  moveDraft(chat) {
    if (this.#model.dom.byId('text')) moveDraft(this.#model, { text: this.#text }, chat);
    this.#text = '';
  }

  /** @param {string} body */
  async #create(body) {
    const chat = await this.#target.create(body);
    if (typeof chat !== 'string' || !chat) throw new TypeError("createChat must return the chat's ID as a string");
    this.created = chat;
  }

  /** @param {string} body */
  async #deliver(body) {
    const { client } = this.#model;
    const { peer, open } = this.#target;
    if (peer) return void (await client.send({ to: peer, body }));
    this.#creating ??= this.#create(body);
    await this.#creating;
    await client.send({ chat: this.created, body });
    open(this.created);
  }

  /** @param {Event} e */
  async #submit(e) {
    e.preventDefault();
    const model = this.#model;
    const body = trimBlankLines(this.#text);
    if (!body.trim()) return;
    this.#text = '';
    this.#sent.push(body);
    model.changed();
    try {
      await this.#deliver(body);
    } catch (error) {
      if (model.signal.aborted) return;
      if (!this.created) this.#creating = undefined;
      this.#sent.splice(this.#sent.indexOf(body), 1);
      this.#text = [this.#text, body].filter(Boolean).join('\n');
      if (model.chat && this.leadsTo(model.chat)) this.moveDraft(model.chat);
      showToast(model, this.#target.report(error));
    }
  }

  view() {
    const model = this.#model;
    const { peer } = this.#target;
    const submit = (/** @type {Event} */ e) => this.#submit(e);
    const pressed = (/** @type {KeyboardEvent} */ e) =>
      handleComposerKey(model, e, { messages: model.dom.byId('messages'), send: () => submit(e) });
    const typed = () => {
      this.#text = model.dom.byId('text').value;
      resizeTextarea(model);
    };
    const bubble = (/** @type {string} */ body) =>
      html`<div class="bubble mine" part="message own-message"><div class="body" dir="auto">${body}</div><div
        class="meta"><span class="mark sending" role="img" aria-label=${t.marks.sending}>${icon('clock')}</span></div></div>`;
    return html`<div class="columns"><div id="conversation" class="conversation">
      <div class="bar" part="header" ?hidden=${!model.has('header')}><slot name="header"><div class="who"><h2
        dir="auto">${peer ? model.names.labelOf(peer) : t.messages}</h2></div></slot><slot name="header-actions"></slot></div>
      <div id="messages" part="messages" class="messages" role="log" tabindex="0" aria-label=${t.messages}><slot name="empty"
        ?hidden=${this.#sent.length > 0 || (peer && !model.isListed)}></slot>${this.#sent.map(bubble)}</div>
      <form id="composer" class="composer" part="composer" @submit=${submit}>
        <textarea id="text" part="input" rows="1" placeholder=${t.message} aria-label=${t.message} dir="auto"
          .value=${live(this.#text)} @input=${typed} @keydown=${pressed}></textarea><slot name="composer-actions"></slot>
        <button type="submit" part="send" aria-label=${t.send} @mousedown=${(/** @type {Event} */ e) => e.preventDefault()}>${icon('send-horizontal')}</button></form></div></div>`;
  }
}
