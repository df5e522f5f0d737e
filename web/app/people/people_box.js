// A combobox that suggests users by partial name or ID.
import { html, live, nothing } from '../lit.js';
import { model } from '../model.js';
import { findUsers } from '../names.js';
import { avatar } from '../text.js';
import { t } from '../texts.js';

/** @typedef {import('../types.js').Callback} Callback */

const OFFERED = 6;

export class PeopleBox {
  text = '';
  #at = -1; // index of the highlighted suggestion; -1 for none
  #isOpen = false;
  #o;

  /** @param {import('../types.js').PeopleBoxOptions} options */
  constructor(options) {
    this.#o = options;
  }

  get #offered() {
    const text = this.text.trim();
    return this.#isOpen && text
      ? findUsers(model.names, text)
          .filter((user) => !this.#o.isLeftOut(user))
          .slice(0, OFFERED)
      : [];
  }
  /** @returns {string | undefined} */
  get chosen() {
    return this.#offered[this.#at];
  }

  /**
   * Closes the suggestion list.
   * @param {string} [text] The new input value; unchanged if absent.
   */
  close(text = this.text) {
    this.text = text;
    this.#show(false);
  }
  /** @param {boolean} isOpen */
  #show(isOpen, at = -1) {
    this.#isOpen = isOpen;
    this.#at = at;
    model.changed();
  }
  /** @param {string} user */
  #take(user) {
    this.close();
    this.#o.take(user);
  }

  /** @param {KeyboardEvent} e */
  #pressed(e) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    const n = this.#offered.length;
    if (e.key === 'Escape' && n > 0) {
      e.stopPropagation(); // do not also close the enclosing panel
      this.close();
    }
    if (!step || n === 0) return;
    e.preventDefault();
    this.#show(true, (Math.max(this.#at, step < 0 ? 0 : -1) + step + n) % n);
  }

  /** @param {Callback} [typed] */
  input(typed = () => {}) {
    const { id, list, label, placeholder, title } = this.#o;
    const change = (/** @type {Event} */ e) => {
      this.text = /** @type {HTMLInputElement} */ (e.target).value;
      this.#show(true);
      typed();
    };
    return html`<input id=${id} role="combobox" aria-expanded=${this.#offered.length > 0} aria-controls=${list} aria-autocomplete="list"
      aria-activedescendant=${this.#at < 0 ? nothing : `${list}-${this.#at}`} placeholder=${placeholder} title=${title} aria-label=${label}
      autocomplete="off" spellcheck="false" autocapitalize="none" autocorrect="off" .value=${live(this.text)} @input=${change}
      @keydown=${(/** @type {KeyboardEvent} */ e) => this.#pressed(e)} @focus=${() => this.#show(true)} @blur=${() => this.#show(false)}>`;
  }

  list() {
    const { list } = this.#o;
    const keepFocus = (/** @type {Event} */ e) => e.preventDefault();
    const person = (
      /** @type {string} */ user,
      /** @type {number} */ i,
    ) => html`<li role="option" id="${list}-${i}" data-user=${user} aria-selected=${i === this.#at}
      @mousedown=${keepFocus} @click=${() => this.#take(user)}>${avatar({ id: user, name: model.names.of(user) })}<span><b>${model.names.of(user)}</b> ${user}</span></li>`;
    return html`<ul id=${list} class="people" role="listbox" aria-label=${t.people} ?hidden=${this.#offered.length === 0}>${this.#offered.map(person)}</ul>`;
  }
}
