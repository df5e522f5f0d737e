// The emoji picker: search, categories, recently used emoji and skin tones. emoji.js loads it on first use.
import { addStyles } from '../elements/styles.js';
import { icon } from '../icons.js';
import { guard, html, render } from '../lit.js';
import { openPopup } from '../popup.js';
import { browserStorage } from '../storage.js';
import { ownerIn } from '../tenant_storages.js';
import { isComposing } from './keys.js';
import { direction, t } from '../../client/view/texts.js';
import { searchEmoji, withTone } from '../../client/view/text/emoji_search.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/view/text/emoji_search.js').Emoji} Emoji */
/** @typedef {{title: string, entries: Emoji[], symbol?: unknown}} Section */

const STYLES = `
  .emoji-top { display: flex; gap: .4rem; padding: .6rem .6rem .3rem; }
  .emoji-top input { min-width: 0; padding-block: .45rem; }
  .emoji-top select { border: 1px solid var(--line); border-radius: 10px; background: var(--paper); color: inherit; font: 1.1rem var(--emoji-font); padding: 0 .3rem; }
  .emoji-list { position: relative; overflow: hidden auto; padding: 0 .4rem; scroll-padding-top: 2rem; overscroll-behavior: contain; scrollbar-width: thin; }
  .emoji-list p { margin: 3rem 0; text-align: center; color: var(--soft); }
  .popup .emoji-list h2 { position: sticky; top: 0; z-index: 1; padding: .3rem; font-size: .8rem; color: var(--soft); background: var(--paper); }
  .emoji-grid { display: grid; grid-template-columns: repeat(8, minmax(0, 1fr)); grid-auto-rows: var(--cell); height: calc(var(--rows) * var(--cell)); content-visibility: auto; }
  .emoji-grid button { min-height: 0; padding: 0; border-radius: 8px; background: none; color: inherit; font: 1.5rem/1 var(--emoji-font); overflow: hidden; }
  .emoji-grid button:focus-visible { outline-offset: -2px; background: var(--shade); }
  .emoji-tabs { display: flex; padding: 0 .3rem; border-top: 1px solid var(--line); }
  .emoji-tabs button.quiet { flex: 1; min-width: 0; padding: 0; font-size: 1rem; outline-offset: -3px; }
  @media (hover: hover) { .emoji-grid button:hover { background: var(--shade); } }`;

const COLUMNS = 8; // as in STYLES
const RECENT_MAX = 2 * COLUMNS;
const FOUND_MAX = 12 * COLUMNS;
const COMMON_VERSION = 13.1; // all supported systems can draw the emoji up to this Unicode Emoji version
const HANDS = ['✋', '✋🏻', '✋🏼', '✋🏽', '✋🏾', '✋🏿'];
/**
 * The categories, by their `group` number in the emoji data. Group 2 is left out; it holds parts such as hair styles.
 */
const GROUPS = /** @type {const} */ ([
  [0, 'smileys', icon('smile')],
  [1, 'people', icon('hand')],
  [3, 'nature', icon('paw-print')],
  [4, 'food', icon('apple')],
  [5, 'travel', icon('car')],
  [6, 'activities', icon('volleyball')],
  [7, 'objects', icon('lightbulb')],
  [8, 'symbols', icon('heart')],
  [9, 'flags', icon('flag')],
]);

// ---- preferences, which login.js erases at logout ----

/** @param {Model} model @returns {{tone: number, recent: string[]}} */
function preferences(model) {
  try {
    const { tone, recent } = JSON.parse(
      browserStorage.getItem(`emoji ${ownerIn(model.me, model.tenantStorage)}`) ?? '',
    );
    return { tone: Number(tone) || 0, recent: [...recent] };
  } catch {
    return { tone: 0, recent: [] };
  }
}

/** @param {Model} model @param {Partial<ReturnType<typeof preferences>>} change */
function savePreferences(model, change) {
  try {
    browserStorage.setItem(
      `emoji ${ownerIn(model.me, model.tenantStorage)}`,
      JSON.stringify({ ...preferences(model), ...change }),
    );
  } catch {} // the storage is full
}

/**
 * Records an emoji as recently used, and returns it in the user's skin tone.
 * @param {Model} model
 * @param {Emoji} entry
 */
function use(model, entry) {
  const { tone, recent } = preferences(model);
  savePreferences(model, { recent: [...new Set([entry.emoji, ...recent])].slice(0, RECENT_MAX) });
  return withTone(entry, tone);
}

/**
 * Removes the emoji that are too new for the device's font. For such an emoji, the font draws nothing, a box or several
 * separate glyphs. A box and separate glyphs are detected by their width, which differs from that of an old emoji.
 * @param {Model} model
 * @param {Emoji[]} all
 */
function drawable(model, all) {
  const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  if (!canvas) return all;
  const size = 16;
  canvas.font = `${size}px ${getComputedStyle(model.dom.byId('popup')).getPropertyValue('--emoji-font')}`;
  const { width } = canvas.measureText('😀');
  return all.filter(({ emoji, version }) => {
    if (version <= COMMON_VERSION) return true;
    canvas.clearRect(0, 0, size, size);
    canvas.fillText(emoji, 0, size);
    const isDrawn = canvas.getImageData(0, 0, size, size).data.some(Boolean);
    return isDrawn && Math.abs(canvas.measureText(emoji).width - width) < 1;
  });
}

// ---- keyboard ----

/**
 * Returns the button that an arrow key leads to. Up and Down keep the column across categories.
 * @param {Model} model
 * @param {HTMLElement} from
 * @param {string} key
 */
function neighbor(model, from, key) {
  const grid = /** @type {Element} */ (from.parentElement);
  const grids = [...model.dom.byId('popup').querySelectorAll('.emoji-grid')];
  const side = direction === 'rtl' ? -1 : 1;
  const step = { ArrowRight: side, ArrowLeft: -side, ArrowDown: COLUMNS, ArrowUp: -COLUMNS }[key];
  if (!step) return undefined;
  const at = [...grid.children].indexOf(from);
  const next = [...(grids[grids.indexOf(grid) + Math.sign(step)]?.children ?? [])];
  if (grid.children[at + step]) return grid.children[at + step];
  if (Math.abs(step) === 1) return next.at(step > 0 ? 0 : -1) ?? from;
  const column = next.filter((_, i) => i % COLUMNS === at % COLUMNS);
  return column.at(step > 0 ? 0 : -1) ?? next.at(-1) ?? (step < 0 ? model.dom.byId('emoji-search') : from);
}

/** @param {Model} model @param {KeyboardEvent} e */
function moveFocus(model, e) {
  const to = /** @type {HTMLElement | undefined} */ (neighbor(model, /** @type {HTMLElement} */ (e.target), e.key));
  if (!to) return;
  e.preventDefault();
  to.focus();
}

// ---- view ----

class Picker {
  root = Object.assign(document.createElement('div'), { className: 'emoji-picker' });
  #query = '';
  #all;
  #groups;
  #onPick;
  #model;

  /**
   * @param {Model} model
   * @param {Emoji[]} all
   * @param {(emoji: string) => void} onPick
   */
  constructor(model, all, onPick) {
    this.#model = model;
    const recent = preferences(model).recent.flatMap((emoji) => all.find((entry) => entry.emoji === emoji) ?? []);
    this.#all = all;
    this.#onPick = onPick;
    this.#groups = [
      { title: t.emojiGroups.recent, symbol: icon('clock'), entries: recent },
      ...GROUPS.map(([number, key, symbol]) => ({
        title: t.emojiGroups[key],
        symbol,
        entries: all.filter(({ group }) => group === number),
      })),
    ].filter(({ entries }) => entries.length > 0);
    this.#draw();
  }

  #firstButton() {
    return /** @type {HTMLElement | null} */ (this.root.querySelector('.emoji-grid button'));
  }

  /** @param {string} query */
  #search(query) {
    this.#query = query;
    this.#draw();
    this.root.querySelector('.emoji-list')?.scrollTo(0, 0);
  }

  /** @param {KeyboardEvent} e */
  #onSearchKey(e) {
    if (isComposing(e) || !['Enter', 'ArrowDown'].includes(e.key)) return;
    e.preventDefault();
    if (e.key === 'ArrowDown') this.#firstButton()?.focus();
    else if (this.#query.trim()) this.#firstButton()?.click();
  }

  /** @param {number} index */
  #showGroup(index) {
    this.#search('');
    const section = /** @type {HTMLElement} */ (this.root.querySelectorAll('section')[index]);
    section.querySelector('button')?.focus({ preventScroll: true });
    section.parentElement?.scrollTo(0, section.offsetTop);
  }

  /**
   * Only the first emoji of the list is a tab stop. The arrow keys reach the others.
   * @param {Section} section
   * @param {boolean} isFirst
   * @param {number} tone
   */
  #section({ title, entries }, isFirst, tone) {
    const pick = (/** @type {Event} */ e) => {
      const entry = entries[Number(/** @type {HTMLElement} */ (e.target).dataset.index)];
      if (!entry) return;
      this.#model.dom.byId('popup').close();
      this.#onPick(use(this.#model, entry));
    };
    const button = (/** @type {Emoji} */ entry, /** @type {number} */ i) =>
      html`<button type="button" tabindex=${isFirst && i === 0 ? 0 : -1} data-index=${i} aria-label=${entry.annotation}
        title=${entry.shortcodes?.[0] ? `:${entry.shortcodes[0]}:` : entry.annotation}>${withTone(entry, tone)}</button>`;
    // The Content Security Policy forbids style attributes, but allows setting the element's `style` property.
    return html`<section><h2>${title}</h2><div class="emoji-grid" lang="en" .style=${`--rows: ${Math.ceil(entries.length / COLUMNS)}`}
      @click=${pick} @keydown=${(/** @type {KeyboardEvent} */ e) => moveFocus(this.#model, e)}>${entries.map(button)}</div></section>`;
  }

  /** @param {number} tone */
  #results(tone) {
    const entries = searchEmoji(this.#all, this.#query).slice(0, FOUND_MAX);
    if (entries.length === 0) return html`<p role="status">${t.noEmoji}</p>`;
    return this.#section({ title: t.emoji, entries }, true, tone);
  }

  #draw() {
    const { tone } = preferences(this.#model);
    const valueIn = (/** @type {Event} */ e) => /** @type {HTMLInputElement} */ (e.target).value;
    const setTone = (/** @type {Event} */ e) => {
      savePreferences(this.#model, { tone: Number(valueIn(e)) });
      this.#draw();
    };
    const tones = Object.values(t.skinTones).map(
      (name, i) => html`<option value=${i} aria-label=${name} ?selected=${i === tone}>${HANDS[i]}</option>`,
    );
    const tabs = this.#groups.map(
      ({ title, symbol }, i) =>
        html`<button class="quiet" type="button" title=${title} aria-label=${title} @click=${() => this.#showGroup(i)}>${symbol}</button>`,
    );
    const list = this.#query.trim()
      ? this.#results(tone)
      : guard([tone], () => this.#groups.map((group, i) => this.#section(group, i === 0, tone)));
    render(
      html`<div class="emoji-top"><input id="emoji-search" type="search" aria-label=${t.searchEmoji} placeholder=${t.searchEmoji}
        autocomplete="off" autocapitalize="none" .value=${this.#query} @input=${(/** @type {Event} */ e) => this.#search(valueIn(e))}
        @keydown=${(/** @type {KeyboardEvent} */ e) => this.#onSearchKey(e)}><select aria-label=${t.skinTone} title=${t.skinTone} @change=${setTone}>${tones}</select></div>
      <div class="emoji-list">${list}</div><div class="emoji-tabs">${tabs}</div>`,
      this.root,
    );
  }
}

/** @param {Model} model @param {Emoji[]} data The content of lib/emoji.js. */
export function createEmojiLibrary(model, data) {
  addStyles(STYLES);
  const all = drawable(
    model,
    data.filter(({ group }) => GROUPS.some(([number]) => number === group)),
  );
  return {
    /**
     * @param {Element} at
     * @param {(emoji: string) => void} onPick
     */
    openPicker(at, onPick) {
      const { root } = new Picker(model, all, onPick);
      // On a touch screen, a focused search box would open the keyboard over the emoji.
      if (matchMedia('(pointer: coarse)').matches) root.querySelector('section button')?.setAttribute('autofocus', '');
      openPopup(model, { at }, () => root);
      model.dom.byId('popup').setAttribute('aria-label', t.emoji);
    },
    /**
     * Returns the emoji with exactly this name.
     * @param {string} name
     */
    takeByName(name) {
      const entry = all.find(({ shortcodes }) => shortcodes?.includes(name.toLowerCase()));
      return entry && use(model, entry);
    },
    /**
     * @param {string} typed
     * @param {number} limit
     * @returns {import('./suggestions.js').Suggestion[]}
     */
    suggestEmoji(typed, limit) {
      const { tone } = preferences(model);
      return searchEmoji(all, typed)
        .slice(0, limit)
        .map((entry) => {
          const { shortcodes = [], annotation } = entry;
          const name = shortcodes.find((code) => code.startsWith(typed)) ?? shortcodes[0];
          const emoji = withTone(entry, tone);
          return {
            label: name ? `:${name}:` : annotation,
            text: `${emoji} `,
            picture: emoji,
            onTake: () => use(model, entry),
          };
        });
    },
  };
}
