// The dialog that lists and searches the rooms that any user can join.
import { errorMessage } from '../../client/view/format.js';
import { sanitizeName } from '../../client/view/names.js';
import { findRooms } from '../../client/view/rooms.js';
import { t } from '../../client/view/texts.js';
import { openOrOfferToJoin } from '../channels/join_offer.js';
import { addStyles } from '../elements/styles.js';
import { html, nothing, repeat } from '../lit.js';
import { openPopup } from '../popup.js';
import { avatar, limitTo } from '../text.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').ListedChat} Room */

const TYPING_MS = 300; // the server is asked after this pause in typing
const WORDS_MAX = 64; // characters

const STYLES = `
.rooms { display: flex; flex-direction: column; gap: .5rem; width: 22rem; min-width: 100%; max-width: 100%; height: min(28rem, var(--room-height, 80vh) - 4rem); padding: .5rem 1.2rem 1.1rem; }
.rooms > div { flex: 1; min-height: 0; margin-inline: -.5rem; overflow-y: auto; text-align: center; }
.rooms ul { grid-template-columns: minmax(0, 1fr); margin: 0; padding: 0; list-style: none; }
.rooms li button { display: flex; align-items: center; gap: .7rem; width: 100%; min-height: 56px; padding: 0 .5rem; }
.rooms .who { flex: 1; min-width: 0; display: grid; }
.rooms b { overflow: hidden; text-overflow: ellipsis; }
.rooms small { color: var(--strong); }
.rooms .no-chats { overflow-wrap: anywhere; }
.rooms .no-chats:empty { padding: 0; }`;

/** The results for one search text. */
class Search {
  /** @type {Map<string, Room>} By chat ID. */
  rooms = new Map();
  next = '';
  isLoading = true;
  hasFailed = false;
  problem = '';

  constructor(words = '') {
    this.words = words;
  }

  get status() {
    if (this.isLoading) return t.loading;
    if (this.rooms.size > 0 || this.next || this.problem) return '';
    return this.words ? t.nothingCalled(this.words) : t.rooms.none;
  }
}

class Directory {
  #search = new Search();
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
    model.listen('connection', ({ live }) => void (live && this.#search.hasFailed && this.#isOpen && this.#load()));
  }

  get #isOpen() {
    return this.#model.dom.all('[open] .rooms').length > 0;
  }

  open() {
    this.#search = new Search();
    openPopup(this.#model, { title: t.browseRooms }, () => this.#view());
    if (matchMedia('(pointer: coarse)').matches) this.#model.dom.byId('rooms-close')?.focus(); // a keyboard would cover the list
    this.#load();
  }

  async #load() {
    const search = Object.assign(this.#search, { isLoading: true, hasFailed: false, problem: '' });
    this.#model.changed();
    try {
      const { rooms, next } = await findRooms(this.#model.client, search.words, search.next);
      for (const room of rooms) search.rooms.set(room.chat, room);
      search.next = next;
    } catch (error) {
      search.hasFailed = true;
      search.problem = errorMessage(/** @type {Error} */ (error));
    }
    search.isLoading = false;
    this.#model.changed();
  }

  #loadMore() {
    this.#model.dom.all('.rooms :is(input, li button)').at(-1)?.focus(); // the button disappears
    this.#load();
  }

  /** @param {Event} e */
  #typed(e) {
    limitTo(WORDS_MAX)(e);
    const search = new Search(/** @type {HTMLInputElement} */ (e.target).value.trim());
    if (search.words === this.#search.words) return;
    this.#search = search;
    this.#model.changed();
    this.#model.after(TYPING_MS, () => search === this.#search && this.#load());
  }

  /** @param {Room} room */
  async #select({ chat }) {
    const model = this.#model;
    const search = this.#search;
    try {
      const found = await model.client.peek({ chat });
      if (search !== this.#search || !this.#isOpen) return;
      model.dom.byId('popup').close();
      openOrOfferToJoin(model, found, { chat });
    } catch (error) {
      const failure = /** @type {Error} */ (error);
      search.problem = { not_found: t.rooms.gone, denied: t.cannotJoin }[failure.name] ?? errorMessage(failure);
      model.changed();
    }
  }

  /** @param {Room} room */
  #row(room) {
    const { chat: id, channel, memberCount = 0 } = room;
    const name = sanitizeName(room.name ?? '') || id;
    const isMember = (this.#model.client.chat(id)?.role ?? 'none') !== 'none';
    return html`<li><button type="button" @click=${() => this.#select(room)}>${avatar(this.#model, { id, name, isGroup: true, isChannel: channel })}
      <span class="who"><b dir="auto">${name}</b> <span class="state">${channel ? t.subscribers(memberCount) : t.members(memberCount)}</span></span>
      ${isMember ? html`<small>${t.rooms.joined}</small>` : nothing}</button></li>`;
  }

  #view() {
    const { rooms, next, isLoading, hasFailed, problem, status } = this.#search;
    const rows = repeat(
      [...rooms.values()],
      ({ chat }) => chat,
      (room) => this.#row(room),
    );
    return html`<div class="rooms">
      <input type="search" aria-label=${t.rooms.search} placeholder=${t.rooms.search} autocomplete="off" @input=${(/** @type {Event} */ e) => this.#typed(e)}>
      <p class="problem" role="alert">${problem}</p>
      <div><ul class="menu" aria-label=${t.found}>${rows}</ul><p class="no-chats" role="status">${status}</p>
        <button class="plain" type="button" ?hidden=${isLoading || !(next || hasFailed)} @click=${() => this.#loadMore()}>${hasFailed ? t.retry : t.more}</button></div>
      <button id="rooms-close" class="plain" type="button" @click=${() => this.#model.dom.byId('popup').close()}>${t.close}</button></div>`;
  }
}

/** @param {Model} model */
export function openDirectory(model) {
  addStyles(STYLES);
  model.state(Directory).open();
}
