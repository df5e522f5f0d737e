// The search panel: finds chats by name and messages by text, in all chats or in the open one. It searches the recent
// messages on the device. Within one chat, the user can also search older messages on the server.
import { marks } from '../../client/index.js';
import { truncate } from '../../client/text.js';
import { guard, html, live, nothing, repeat } from '../lit.js';
import { model } from '../model.js';
import { openChat, openPanel } from '../open.js';
import { avatarOf, matchesQuery, withSender } from '../text.js';
import { t } from '../texts.js';
import { senderLabel, formatDay, errorMessage, formatTimestamp } from '../format.js';

/** @typedef {import('../../client/index.js').Message} Message */

const PAGE = 50; // results per page
const CHATS = 5;
const BEFORE = 40; // characters of a snippet before the first match
const SHOWN = 160; // total characters of a snippet
const LOOKED = 1000; // only this many characters of each chat's last message are searched

let words = '';
let isHere = false; // search only the open chat
let limit = PAGE;
/** @type {Message[]} */
let found = [];
/** @type {import('../../client/index.js').Chat[]} Chats whose title matches. */
let foundChats = [];
let foundFor = ''; // key of the query that the results belong to
let problem = '';
/** Progress of the search through older messages on the server. `before` is 0 until the first request. */
let older = { isBusy: false, before: 0, beforeMs: 0, hasMore: true };

const scope = () => (isHere ? model.openId : '');
const wanted = () => `${limit} ${scope()} ${words.trim()}`;

// Searches the last message of each chat. This gives results on a new device, which has stored no other messages
// yet.
const lastOnes = () =>
  model.client.chats.flatMap(({ id, last }) => {
    const isFound =
      last?.kind === 'text' &&
      (!isHere || id === model.openId) &&
      matchesQuery(truncate(last.body ?? '', LOOKED), words);
    return isFound ? [last] : [];
  });

async function search() {
  const key = wanted();
  if (key === foundFor) return;
  foundFor = key;
  older = { isBusy: false, before: 0, beforeMs: 0, hasMore: true };
  problem = '';
  foundChats = isHere
    ? []
    : model.client.chats.filter((chat) => matchesQuery(model.titleOf(chat), words)).slice(0, CHATS);
  try {
    const messages = words.trim() ? await model.client.search(words, { limit, ...(scope() && { chat: scope() }) }) : [];
    const known = new Set(messages.map(({ chat, seq }) => `${chat} ${seq}`));
    const others = messages.length < limit ? lastOnes().filter(({ chat, seq }) => !known.has(`${chat} ${seq}`)) : [];
    if (key === wanted())
      found = [...messages, ...others].sort((a, b) => (b.tsMs ?? 0) - (a.tsMs ?? 0)).slice(0, limit);
  } catch (error) {
    problem = errorMessage(/** @type {Error} */ (error));
  }
  model.changed();
}

async function searchOlder() {
  const key = wanted();
  older = { ...older, isBusy: true };
  problem = '';
  model.changed();
  try {
    const { messages, ...rest } = await model.client.searchOlder(words, scope(), older.before || undefined);
    if (key !== wanted()) return;
    const known = new Set(found.map(({ seq }) => seq));
    found = [...found, ...messages.filter(({ seq }) => !known.has(seq))];
    older = { isBusy: false, ...rest };
  } catch (error) {
    if (key !== wanted()) return;
    problem = errorMessage(/** @type {Error} */ (error));
    older = { ...older, isBusy: false };
  }
  model.changed();
}

/** @param {{words?: string, isHere?: boolean, limit?: number}} change */
function setQuery(change) {
  words = change.words ?? words;
  isHere = change.isHere ?? isHere;
  limit = change.limit ?? PAGE;
  model.changed();
  search();
}

/** @param {boolean} inChat True to search only the open chat. */
export function openSearch(inChat) {
  setQuery({ isHere: inChat });
  openPanel('search');
}

// ---- results ----

/**
 * Returns a snippet around the first match, with all matches highlighted.
 * @param {string} text
 */
function marked(text) {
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

/** @param {Message} message */
function result({ chat: id, seq, sender, tsMs = 0, body = '' }) {
  const chat = model.client.chat(id);
  if (!chat) return nothing;
  const who = senderLabel(model.names, model.me, sender);
  const title = isHere ? who : model.fullTitleOf(chat);
  const isPlain = isHere || (chat.kind === 'direct' && sender !== model.me);
  return html`<li><button type="button" class="found" data-found=${seq} @click=${() => openChat(id, seq)}><span class="top"><b dir="auto">${title}</b> <time>${formatTimestamp(tsMs)}</time></span><span
    class="text" dir="auto">${isPlain ? marked(body) : withSender(who, marked(body))}</span></button></li>`;
}

/** @param {import('../../client/index.js').Chat} chat */
const chatFound = (
  chat,
) => html`<li><button type="button" class="found chat" @click=${() => openChat(chat.id)}>${avatarOf(chat)}<b
  dir="auto">${marked(model.titleOf(chat))}</b></button></li>`;

function rest() {
  if (!words.trim() || (found.length === 0 && !isHere)) return nothing;
  if (found.length >= limit && !older.beforeMs)
    return html`<button id="find-more" class="plain wide" type="button" @click=${() => setQuery({ limit: limit + PAGE })}>${t.more}</button>`;
  if (!isHere) return nothing;
  const upTo = older.beforeMs ? t.lookedSince(formatDay(older.beforeMs)) : '';
  return html`<p class="note">${older.hasMore ? upTo : t.lookedAll}</p><button id="find-older" class="plain wide" type="button" ?hidden=${!older.hasMore} ?disabled=${older.isBusy}
    @click=${searchOlder}>${older.isBusy ? t.looking : t.lookOlder}</button>`;
}

function count() {
  if (!words.trim()) return t.findsWords;
  if (found.length + foundChats.length === 0) return isHere ? t.nothingHere : t.nothingOnDevice;
  return t.foundCount(found.length, found.length >= limit);
}

/**
 * Moves the focus to the first result on Enter.
 * @param {Event} e
 */
function submit(e) {
  e.preventDefault();
  /** @type {HTMLElement | null} */ (document.querySelector('.panel .found'))?.focus();
}

export function searchPanel() {
  const { chat } = model;
  if (!chat && isHere) setQuery({ isHere: false });
  search(); // Search again if the open chat, and with it the search scope, has changed.
  const drawn = (/** @type {Message} */ message) =>
    guard([message, words, isHere, model.names.version], () => result(message));
  const choice = (/** @type {boolean} */ here, /** @type {string} */ label) =>
    html`<label><input type="radio" name="scope" .checked=${live(isHere === here)} @change=${() => setQuery({ isHere: here })}>${label}</label>`;
  return html`<form class="find" role="search" @submit=${submit}>
      <input id="find" type="search" placeholder=${t.search} aria-label=${t.searchFor} autocomplete="off" enterkeyhint="search" .value=${live(words)}
        @input=${(/** @type {Event} */ e) => setQuery({ words: /** @type {HTMLInputElement} */ (e.target).value })}>
      <fieldset ?hidden=${!chat}><legend class="said">${t.where}</legend>${choice(false, t.inAll)}${choice(true, t.inThis)}</fieldset>
      <p id="find-count" class="note" role="status">${count()}</p><p class="problem" role="alert">${problem}</p>
    </form>
    <div class="inside"><ul class="results" aria-label=${t.found}>${foundChats.map(chatFound)}${repeat(found, ({ chat: id, seq }) => `${id} ${seq}`, drawn)}</ul>${rest()}</div>`;
}
