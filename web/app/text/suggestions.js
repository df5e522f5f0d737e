// The suggestion list above the composer: members after an @, and emoji after a colon.
import { html, nothing } from '../lit.js';
import { composerBox, composerId } from '../text.js';
import { t } from '../../client/view/texts.js';
import { begunShortcode, emojiLibrary, replaceInComposer } from './emoji.js';
import { AT_SIGN, begunMention, mentionsAwaitParser } from '../../client/view/text/mention_syntax.js';
import { loadMembers, suggestMembers } from './mentions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {{label: string, text: string, picture: unknown, onTake?: () => void}} Suggestion */

const OFFERED = 6;
const LOOK_BACK = 200; // characters before the cursor that can belong to a name

class State {
  /** @type {Suggestion[]} */
  offered = [];
  chosen = 0;
  begun = ''; // the text that a suggestion replaces, including its @ or colon
}

/** @param {Model} model */
function beforeCursor(model) {
  const { value, selectionStart } = composerBox(model);
  return value.slice(Math.max(0, selectionStart - LOOK_BACK), selectionStart);
}

/** @param {Model} model @param {Chat} chat @param {boolean} threadOnly */
function offer(model, chat, threadOnly) {
  const state = model.state(State);
  const name = begunMention(beforeCursor(model));
  const code = begunShortcode(model, beforeCursor(model));
  const mention = name === undefined ? '' : beforeCursor(model).slice(-name.length - 1);
  state.begun = code ? `:${code}` : mention;
  if (code) state.offered = emojiLibrary(model).value?.suggestEmoji(code, OFFERED) ?? [];
  else state.offered = name === undefined ? [] : suggestMembers(model, chat, name, OFFERED, threadOnly);
  state.chosen = 0;
  model.changed();
}

/** @param {Model} model @param {Chat} chat */
export function updateSuggestions(model, chat, threadOnly = false) {
  offer(model, chat, threadOnly);
  const again = (/** @type {unknown} */ isLoaded) =>
    isLoaded &&
    model.shownChat?.id === chat.id &&
    model.dom.focused === composerBox(model) &&
    offer(model, chat, threadOnly);
  if (model.state(State).begun.startsWith(':') && !emojiLibrary(model).value) emojiLibrary(model).load().then(again);
  if (AT_SIGN.test(composerBox(model).value)) loadMembers(model, chat).then(again);
  mentionsAwaitParser(composerBox(model).value); // requests the parser, for which an edit does not wait
}

/** @param {Model} model */
export function closeSuggestions(model) {
  model.state(State).offered = [];
  model.changed();
}

/** @param {Model} model @param {Suggestion} suggestion */
function take(model, { text, onTake }) {
  const state = model.state(State);
  closeSuggestions(model);
  if (!beforeCursor(model).endsWith(state.begun)) return; // the cursor has moved
  onTake?.();
  replaceInComposer(model, state.begun.length, text);
}

/**
 * Handles a key press for the suggestion list. Returns true if the key was consumed.
 * @param {Model} model
 * @param {KeyboardEvent} e
 */
export function handleSuggestionKey(model, e) {
  const state = model.state(State);
  const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
  if (state.offered.length === 0 || !(step || ['Enter', 'Tab', 'Escape'].includes(e.key))) return false;
  e.preventDefault();
  if (step) state.chosen = (state.chosen + step + state.offered.length) % state.offered.length;
  else if (e.key === 'Escape') state.offered = [];
  else take(model, state.offered[state.chosen]);
  model.changed();
  return true;
}

/** Returns the element ID of the highlighted suggestion, for aria-activedescendant. */
export const activeSuggestionId = (/** @type {Model} */ model) =>
  model.state(State).offered.length > 0 ? `name-${model.state(State).chosen}` : undefined;

/**
 * @param {Model} model
 * @param {Suggestion} one
 * @param {number} i
 */
const option = (
  model,
  one,
  i,
) => html`<div role="option" id="name-${i}" aria-selected=${i === model.state(State).chosen} @click=${() => take(model, one)}><div
  class="suggested" aria-hidden="true">${one.picture}</div><bdi>${one.label}</bdi></div>`;

const keepFocus = (/** @type {Event} */ e) => e.preventDefault(); // keep the focus in the composer
/** Renders the list if the textarea with this ID is the one in use. */
export const suggestionList = (/** @type {Model} */ model, id = 'text') =>
  composerId(model) !== id
    ? nothing
    : html`<div class="suggestions"><div id="names" class="names" role="listbox"
  aria-label=${model.state(State).begun.startsWith(':') ? t.emoji : t.peopleToMention} ?hidden=${model.state(State).offered.length === 0} @mousedown=${keepFocus}>${model.state(State).offered.map((one, i) => option(model, one, i))}</div></div>`;
