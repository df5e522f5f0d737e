// The suggestion list above the composer: members after an @, and emoji after a colon.
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { composerBox, composerId } from '../text.js';
import { t } from '../texts.js';
import { begunShortcode, emojiLibrary, replaceInComposer } from './emoji.js';
import { begunMention } from './mention_syntax.js';
import { loadMembers, suggestMembers } from './mentions.js';

/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {{label: string, text: string, picture: unknown, onTake?: () => void}} Suggestion */

const OFFERED = 6;
const LOOK_BACK = 200; // characters before the cursor that can belong to a name

/** @type {Suggestion[]} */
let offered = [];
let chosen = 0;
let begun = ''; // the text that a suggestion replaces, including its @ or colon

function beforeCursor() {
  const { value, selectionStart } = composerBox();
  return value.slice(Math.max(0, selectionStart - LOOK_BACK), selectionStart);
}

/** @param {Chat} chat */
function offer(chat) {
  const name = begunMention(beforeCursor());
  const code = begunShortcode(beforeCursor());
  begun = code ? `:${code}` : `@${name}`;
  if (code) offered = emojiLibrary.value?.suggestEmoji(code, OFFERED) ?? [];
  else offered = name === undefined ? [] : suggestMembers(chat, name, OFFERED);
  chosen = 0;
  model.changed();
}

/** @param {Chat} chat */
export function updateSuggestions(chat) {
  offer(chat);
  const again = (/** @type {unknown} */ isLoaded) =>
    isLoaded && model.openId === chat.id && document.activeElement === composerBox() && offer(chat);
  if (begun.startsWith(':') && !emojiLibrary.value) emojiLibrary.load().then(again);
  if (composerBox().value.includes('@')) loadMembers(chat).then(again);
}

export function closeSuggestions() {
  offered = [];
  model.changed();
}

/** @param {Suggestion} suggestion */
function take({ text, onTake }) {
  closeSuggestions();
  if (!beforeCursor().endsWith(begun)) return; // the cursor has moved
  onTake?.();
  replaceInComposer(begun.length, text);
}

/**
 * Handles a key press for the suggestion list. Returns true if the key was consumed.
 * @param {KeyboardEvent} e
 */
export function handleSuggestionKey(e) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
  if (offered.length === 0 || !(step || ['Enter', 'Tab', 'Escape'].includes(e.key))) return false;
  e.preventDefault();
  if (step) chosen = (chosen + step + offered.length) % offered.length;
  else if (e.key === 'Escape') offered = [];
  else take(offered[chosen]);
  model.changed();
  return true;
}

/** Returns the element ID of the highlighted suggestion, for aria-activedescendant. */
export const activeSuggestionId = () => (offered.length > 0 ? `name-${chosen}` : undefined);

/**
 * @param {Suggestion} one
 * @param {number} i
 */
const option = (
  one,
  i,
) => html`<div role="option" id="name-${i}" aria-selected=${i === chosen} @click=${() => take(one)}><div
  class="suggested" aria-hidden="true">${one.picture}</div><bdi>${one.label}</bdi></div>`;

const keepFocus = (/** @type {Event} */ e) => e.preventDefault(); // keep the focus in the composer
/** Renders the list if the textarea with this ID is the one in use. */
export const suggestionList = (id = 'text') =>
  composerId() !== id
    ? nothing
    : html`<div class="suggestions"><div id="names" class="names" role="listbox"
  aria-label=${begun.startsWith(':') ? t.emoji : t.peopleToMention} ?hidden=${offered.length === 0} @mousedown=${keepFocus}>${offered.map(option)}</div></div>`;
