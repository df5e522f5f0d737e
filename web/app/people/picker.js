// Selects several people, for a new group or an existing one. The selected people are shown as chips.
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { model } from '../model.js';
import { $, avatar } from '../text.js';
import { t } from '../texts.js';
import { isKnown, missing } from './directory.js';
import { PeopleBox } from './people_box.js';

export class Picker {
  /** @type {string[]} */
  chosen = [];
  #id;
  #isMember;

  /**
   * @param {{id: string, list: string, isInline?: boolean}} options
   * @param {(user: string) => boolean} [isMember] True for the people who are already in the chat.
   */
  constructor(options, isMember = () => false) {
    this.#id = options.id;
    this.#isMember = isMember;
    this.box = new PeopleBox({
      ...options,
      label: t.nameOrId,
      placeholder: t.nameOrId,
      take: (user) => this.#add(user),
      isLeftOut: (user) => this.#has(user),
      removeLast: () => this.#remove(this.chosen.at(-1)),
    });
  }

  /** @param {string} user */
  #has(user) {
    return user === model.me || this.chosen.includes(user) || this.#isMember(user);
  }
  /** @param {string} user */
  #add(user) {
    if (this.#has(user)) return this.box.setProblem(t.isInGroup(model.names.of(user)));
    if (missing.has(user)) return this.box.setProblem(t.nobodyHasId(user));
    this.chosen.push(user);
    this.box.setProblem(isKnown(user) ? '' : t.addIfSure(user));
  }
  /** @param {string} [user] */
  #remove(user) {
    this.chosen = this.chosen.filter((one) => one !== user);
    this.box.setProblem('');
    $(this.#id).focus();
  }

  /** @param {string} user */
  #chip(user) {
    const name = model.names.of(user);
    return html`<li>${avatar({ id: user, name })}<span dir="auto">${name}</span><button class="quiet" type="button"
      aria-label=${t.leaveOut(name)} @click=${() => this.#remove(user)}>${icon('x')}</button></li>`;
  }

  view() {
    return html`<ul class="chips" aria-label=${t.toBeAdded} ?hidden=${this.chosen.length === 0}>${this.chosen.map((user) => this.#chip(user))}</ul>
      <div class="new">${this.box.view()}</div><p class="problem" role="alert">${this.box.problem}</p>`;
  }
}
