// Mentions: finds the users that a text mentions with @, and shows autocomplete suggestions above the composer.
import { html } from '../lit.js';
import { model } from '../model.js';
import { isAdminOrOwner } from '../roles.js';
import { $ } from '../text.js';
import { t } from '../texts.js';

/** @typedef {import('../../client/index.js').Chat} Chat */

const OFFERED = 6;
const PAGES_MAX = 10; // maximum pages of members to load for suggestions
// Matches an @ and a partial name just before the cursor. It avoids lookbehind, which needs Safari 16.4.
const BEGUN = /(^|\s)@([^\s@]*)$/;
const EVERYBODY = 'all';

/** @type {string[]} The suggested names. */
let offered = [];
let chosen = 0;

/** @param {Chat} chat */
const others = ({ id, kind, peer }) =>
  (kind === 'direct' ? [peer] : [...(model.members.get(id)?.keys() ?? [])]).filter((user) => user && user !== model.me);

/**
 * Returns the names that can be mentioned, longest first, so that "@Ann Lee" does not match Ann.
 * @param {Chat} chat
 */
function namesOf(chat) {
  const names = others(chat).flatMap((user) =>
    [...new Set([model.names.publicOf(user), user])].map((name) => ({ user, name })),
  );
  if (isAdminOrOwner(chat)) names.push({ user: EVERYBODY, name: EVERYBODY });
  return names.sort((a, b) => b.name.length - a.name.length);
}

/** @param {string} name */
const mentionPattern = (name) =>
  new RegExp(`(^|\\s)@${name.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')}(?![\\p{L}\\p{N}_])`, 'giu');

/**
 * Returns the mention options for the client's send() and edit().
 * @param {Chat} chat
 * @param {string} text
 */
export function mentionsIn(chat, text) {
  if (!text.includes('@')) return {};
  const found = new Set();
  for (const { user, name } of namesOf(chat)) {
    const rest = text.replace(mentionPattern(name), '$1 ');
    if (rest !== text) found.add(user);
    text = rest;
  }
  const mentionAll = found.delete(EVERYBODY);
  return { mentions: [...found], mentionAll };
}

// ---- autocomplete ----

/** @returns {RegExpMatchArray | null} */
const begun = () => $('text').value.slice(0, $('text').selectionStart).match(BEGUN);

let isLoading = false;
/**
 * Loads more members for suggestions. A large group starts with only its first page loaded.
 * @param {Chat} chat
 */
async function loadRest({ id }) {
  isLoading = true;
  for (let i = 0; i < PAGES_MAX && model.openId === id && model.membersEnd.get(id); i++)
    await model.loadMoreMembers(id);
  isLoading = false;
}

/** @param {Chat} chat */
export function updateSuggestions(chat) {
  offer(chat);
  if (isLoading || !model.membersEnd.get(chat.id) || !$('text').value.includes('@')) return;
  loadRest(chat).then(() => model.openId === chat.id && $('text') && offer(chat));
}

/** @param {Chat} chat */
function offer(chat) {
  const start = begun()?.[2].toLowerCase();
  const users = start === undefined ? [] : others(chat);
  const nameOf = (/** @type {string} */ user) => model.names.publicOf(user);
  const isTwice = (/** @type {string} */ user) =>
    users.some((other) => other !== user && nameOf(other) === nameOf(user));
  const names = users.filter((user) => [nameOf(user), user].some((name) => name.toLowerCase().startsWith(start ?? '')));
  offered = names.slice(0, OFFERED).map((user) => (isTwice(user) ? user : nameOf(user)));
  if (offered.some((name) => name.toLowerCase() === start)) offered = [];
  chosen = 0;
  model.changed();
}
export function closeSuggestions() {
  offered = [];
  model.changed();
}

/** @param {string} name */
function take(name) {
  const found = begun();
  closeSuggestions();
  if (!found) return;
  $('text').setRangeText(`@${name} `, (found.index ?? 0) + found[1].length, $('text').selectionStart, 'end');
  $('text').dispatchEvent(new Event('input'));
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

const keepFocus = (/** @type {Event} */ e) => e.preventDefault(); // keep the focus in the composer
export const suggestionList =
  () => html`<div id="names" class="names" role="listbox" aria-label=${t.peopleToMention} ?hidden=${offered.length === 0} @mousedown=${keepFocus}
  >${offered.map((name, i) => html`<div role="option" id="name-${i}" aria-selected=${i === chosen} @click=${() => take(name)}>${name}</div>`)}</div>`;
