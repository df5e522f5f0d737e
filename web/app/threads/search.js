// The search panel: shows the chats and messages that match a query, in all chats or in the open one.
import { marks } from '../../client/marks.js';
import { truncate } from '../../client/text.js';
import { isFromBlocked } from '../../client/view/blocked.js';
import { addStyles } from '../elements/styles.js';
import { icon } from '../icons.js';
import { guard, html, live, nothing, repeat } from '../lit.js';
import { sanitizeName } from '../../client/view/names.js';
import { openChat, openPanel } from '../open.js';
import { avatarOf, withSender } from '../text.js';
import { plainText } from '../../client/view/text/parser.js';
import { t } from '../../client/view/texts.js';
import { formatTimestamp } from '../../client/view/format.js';
import { shownOf } from '../../client/view/shown.js';
import { MessageSearch } from '../../client/view/message_search.js';
import { SearchFilters } from './search_filters.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */

const PAGE = 50; // results per page
const BEFORE = 40; // characters of a snippet before the first match
const SHOWN = 160; // total characters of a snippet

const STYLES = `
.find { padding: .7rem .9rem .2rem; }
.find fieldset { display: flex; gap: 1rem; border: 0; margin: .3rem 0 0; padding: 0; }
.find label { display: flex; align-items: center; gap: .4rem; min-height: 40px; }
.find [type=radio] { width: auto; margin: 0; accent-color: var(--strong); }
.find-choices { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: 0 .6rem; }
.found-file { display: block; overflow-wrap: anywhere; font-size: .92rem; }`;

class State {
  words = '';
  isHere = false; // search only the open chat

  /** @param {Model} model */
  constructor(model) {
    this.search = new MessageSearch(model, PAGE, () => model.panel === 'search');
    this.filters = new SearchFilters(model);
  }
}

/** Starts a new search if the words, the scope or the filters have changed. */
function refresh(/** @type {Model} */ model) {
  const { words, isHere, search, filters } = model.state(State);
  const scope = isHere ? model.openId : '';
  const { options } = filters;
  const isSame =
    JSON.stringify([words.trim(), scope, options]) === JSON.stringify([search.words, search.scope, search.filters]);
  if (!isSame) search.start(words.trim(), scope, options);
}

/** @param {Model} model @param {{words?: string, isHere?: boolean}} change */
function setQuery(model, change) {
  const state = model.state(State);
  state.words = change.words ?? state.words;
  state.isHere = change.isHere ?? state.isHere;
  model.changed();
  refresh(model);
}

/** @param {Model} model @param {boolean} inChat True to search only the open chat. */
export function showSearch(model, inChat, words = '') {
  model.state(State).search.start(''); // force a new search, because messages may have arrived since the last one
  if (words) model.state(State).filters.clear(); // these words have had results without filters
  setQuery(model, { isHere: inChat, words: words || undefined });
  openPanel(model, 'search');
}

// ---- results ----

/**
 * Returns a snippet around the first match, with all matches highlighted.
 * @param {string} words
 * @param {string} text
 */
export function marked(words, text) {
  const places = marks(text, words);
  const from = (places[0]?.[0] ?? 0) > BEFORE ? text.indexOf(' ', places[0][0] - BEFORE) + 1 || places[0][0] : 0;
  const begin = Math.min(from, places[0]?.[0] ?? 0);
  const stop = begin + truncate(text.slice(begin), SHOWN).length;
  const parts = [];
  let at = begin;
  for (const [low, high] of places.filter(([, end]) => end <= stop)) {
    parts.push(text.slice(at, low), html`<mark>${text.slice(low, high)}</mark>`);
    at = high;
  }
  return [begin > 0 ? '…' : '', ...parts, text.slice(at, stop), text.length > stop ? '…' : ''];
}

/**
 * @param {Model} model
 * @param {MessageSearch} search
 * @param {import('../../client/index.js').Chat} chat
 * @param {Message} message
 */
export function foundMessage(model, { words, scope, isFiltered }, chat, message) {
  addStyles(STYLES);
  const { sender, tsMs = 0 } = message;
  const omitsPerson = !scope && chat.kind === 'direct' && sender !== model.me;
  const { author, body } = shownOf(model, message, { omitsPerson });
  const attachments = isFromBlocked(model, message) ? [] : (message.attachments ?? []);
  const title = scope ? author : model.fullTitleOf(chat);
  const files = attachments
    .map(({ name = '', preview }) => (preview ? '' : sanitizeName(name)))
    .filter((name) => name && (isFiltered || marks(name, words).length > 0))
    .map((name) => html`<span class="found-file">${icon('paperclip')} <bdi>${marked(words, name)}</bdi></span>`);
  // For a long message, plainText() returns only the start. If that lacks the match, use the raw body.
  const plain = plainText(body, message.contentType, message.stream);
  const isMatchLost = marks(plain, words).length === 0 && marks(body, words).length > 0;
  const text = body ? marked(words, isMatchLost ? body : plain) : files.shift();
  return html`<span class="top"><b dir="auto">${title}</b> <time>${formatTimestamp(tsMs)}</time></span><span
    class="text" dir="auto">${scope ? text : withSender(author, text)}</span>${files}`;
}

/** @param {Model} model @param {Message} message */
function result(model, message) {
  const chat = model.client.chat(message.chat);
  if (!chat) return nothing;
  return html`<li><button type="button" class="found" data-found=${message.seq} @click=${() => openChat(model, chat.id, message.seq)}>${foundMessage(model, model.state(State).search, chat, message)}</button></li>`;
}

/** @param {Model} model @param {import('../../client/index.js').Chat} chat */
const chatFound = (
  model,
  chat,
) => html`<li><button type="button" class="found chat" @click=${() => openChat(model, chat.id)}>${avatarOf(model, chat)}<b
  dir="auto">${marked(model.state(State).words, model.titleOf(chat))}</b></button></li>`;

/** @param {MessageSearch} search */
function rest(search) {
  const { remote, found, limit } = search;
  if (remote.isOffline && found.length <= limit) return html`<p class="note">${t.searchedDevice}</p>`;
  if (!search.hasMore || (remote.isBusy && !remote.after)) return nothing;
  return html`<button id="find-more" class="plain wide" type="button" aria-disabled=${remote.isBusy} @click=${() => search.loadMore()}>${
    remote.isBusy ? t.looking : found.length >= limit ? t.more : t.lookOlder
  }</button>`;
}

/** @param {MessageSearch} search */
function count({ words, scope, remote, found, chats, limit, hasMore, isFiltered }) {
  if (!words && !isFiltered) return t.findsWords;
  if (remote.isBusy) return t.looking;
  if (found.length + chats.length === 0) return hasMore ? t.nothingYet : scope ? t.nothingHere : t.noResults;
  return t.foundCount(Math.min(found.length, limit), hasMore);
}

/**
 * Moves the focus to the first result on Enter. A form with several fields needs a submit button for that.
 * @param {Event} e
 */
function submit(e) {
  e.preventDefault();
  /** @type {HTMLElement | undefined} */ (
    /** @type {Element} */ (e.target).closest('.panel')?.querySelector('.found')
  )?.focus();
}

/** @param {Model} model */
export function searchPanel(model) {
  addStyles(STYLES);
  const state = model.state(State);
  const { chat } = model;
  const { search } = state;
  if (!chat && state.isHere) setQuery(model, { isHere: false });
  refresh(model); // Search again if the open chat, and with it the search scope, has changed.
  if (search.remote.isOffline && model.client.connection.live) search.searchServer();
  const drawn = (/** @type {Message} */ message) =>
    guard([message, state.words, state.isHere, search.isFiltered, model.names.version], () => result(model, message));
  const choice = (/** @type {boolean} */ here, /** @type {string} */ label) =>
    html`<label><input type="radio" name="scope" .checked=${live(state.isHere === here)} @change=${() => setQuery(model, { isHere: here })}>${label}</label>`;
  return html`<form class="find" role="search" novalidate @submit=${submit}><button hidden></button>
      <input id="find" type="search" placeholder=${t.search} aria-label=${t.searchFor} autocomplete="off" enterkeyhint="search" .value=${live(state.words)}
        @input=${(/** @type {Event} */ e) => setQuery(model, { words: /** @type {HTMLInputElement} */ (e.target).value })}>
      <div class="find-choices"><fieldset ?hidden=${!chat}><legend class="said">${t.where}</legend>${choice(false, t.inAll)}${choice(true, t.inThis)}</fieldset>${state.filters.button()}</div>${state.filters.view()}
      <p id="find-count" class="note" role="status">${count(search)}</p><p class="problem" role="alert">${search.problem || (search.remote.isIncomplete ? t.searchIncomplete : '')}</p>
    </form>
    <div class="inside"><ul class="results" aria-label=${t.found}>${search.chats.slice(0, PAGE).map((chat) => chatFound(model, chat))}${repeat(search.found.slice(0, search.limit), ({ chat: id, seq }) => `${id} ${seq}`, drawn)}</ul>${rest(search)}</div>`;
}
