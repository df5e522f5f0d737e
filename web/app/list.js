// The chat list: pinned chats first, then by latest activity. Archived chats and the requests from blocked users
// have separate views.
import { lockSign } from './encryption/start.js';
import { icon } from './icons.js';
import { guard, html, nothing, repeat } from './lit.js';
import { unsentMessages } from './media/files.js';
import { nowPlaying } from './media/players.js';
import { Memo } from './memo.js';
import { openChat, openUnknownUser } from './open.js';
import { placeholderId } from './pending_chat.js';
import { openConfirm } from './popup.js';
import { browseRooms, hasDirectory } from './rooms/start.js';
import { RowWindow } from './row_window.js';
import { avatarOf, missingPart, showToast, withSender } from './text.js';
import { lastVisible } from './text/last_message.js';
import { draftRoots, draftSign, threadBadges, threadModule, threadViews, unreadThreads } from './threads/start.js';
import { t } from '../client/view/texts.js';
import { HiddenRequests, withoutBadge } from '../client/view/blocked.js';
import { formatTimestamp } from '../client/view/format.js';
import { shownDraft } from '../client/view/posting.js';
import {
  badgeLabel,
  badgeText,
  belongsInList,
  endedWithUnsent,
  inOrder,
  isMuted,
  isUnread,
  previewOf,
} from '../client/view/chat_list.js';
import { createsGroup, foundersOf, unsentChat, unsentGroups } from '../client/view/unsent.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/view/unsent.js').ListedChat} Chat */
/** @typedef {import('../client/index.js').Pending} Pending */

const MUTE_CHECK_MS = 30000; // how often the unread total is recounted, because a mute ends without an event

/** @typedef {'main' | 'archived' | 'hidden'} Folder */

class State {
  /** @type {Folder} */
  folder = 'main';
  showsUnread = false;
  showsThreads = false;
  /** @type {Chat[]} The chats of the current view, of which only a window is rendered. */
  shown = [];
  /** @type {Memo<ReturnType<typeof select>>} */
  selection = new Memo();
  /** @type {Memo<number>} */
  unread = new Memo();
  /** @type {Memo<Map<string, string>>} User -> the ID of the direct chat, or of its placeholder. */
  directs = new Memo();
  focused = ''; // the chat that has keyboard focus
}

/** Returns the unsent requests. A message to a user names its row in `chat`. @param {Model} model @returns {Pending[]} */
function unsentItems(model) {
  const { client } = model;
  const items = unsentMessages(model);
  const peers = [...new Set(items.flatMap(({ fields }) => fields.to ?? []))];
  if (peers.length === 0) return items;
  const find = () => new Map(peers.map((peer) => [peer, client.directWith(peer)?.id ?? placeholderId({ peer })]));
  const directs = model.state(State).directs.get([client.chats, peers.join(' ')], find);
  return items.map((item) =>
    item.fields.to ? { ...item, fields: { ...item.fields, chat: directs.get(item.fields.to) } } : item,
  );
}

/** Returns the rows of the chats that unsent requests will create. @param {Model} model @param {Pending[]} unsent */
function unsentChats(model, unsent) {
  const first = unsent.filter(({ type, fields }) => type === 'send' && fields.chat?.includes(' '));
  const peers = new Map(first.map(({ fields }) => [fields.chat, fields.to ?? '']));
  return [...unsentGroups(model.client), ...[...peers].map(([id, peer]) => unsentChat({ id, peer }))];
}

/** @param {Pending[]} unsent @param {Chat} chat */
const lastUnsent = (unsent, { id }) =>
  unsent.findLast(({ type, fields }) => type === 'send' && !fields.threadOnly && fields.chat === id);

/** Returns the ID of the row whose chat or placeholder is open. @param {Model} model */
const openRowId = ({ openId, nobody }) => (nobody ? placeholderId({ peer: nobody }) : openId);

/** A group that does not exist yet has nothing to open, but the user can discard it. @param {Model} model @param {Chat} chat */
function openRow(model, chat) {
  const { id, peer, isUnsent, creation } = chat;
  if (creation) {
    const question = { title: model.titleOf(chat), text: t.beginsLater, action: t.discard, isDanger: true };
    openConfirm(model, question, async () => (await model.client.cancel(creation.id)) || showToast(model, t.mayBeSent));
  } else if (!isUnsent) openChat(model, id);
  else if (model.host) model.host.requestChat('', peer);
  else openUnknownUser(model, peer);
}

/** @param {Model} model @param {Chat} chat */
function preview(model, chat) {
  if (chat.creation) return foundersOf(model, chat.creation);
  const draft = chat.id === model.openId || chat.isUnsent ? '' : model.drafts.get(chat).text;
  const last = lastVisible(model, chat);
  const unsent = unsentItems(model);
  const source = model.sourceOf(lastUnsent(unsent, chat));
  const { text, sender, isDraft, isRejected } = previewOf(model, chat, draft, last, unsent, source);
  if (isDraft || isRejected) return html`<em>${isDraft ? t.draft : t.notSent}</em> ${text}`;
  return sender ? withSender(sender, text) : text;
}

/** The chat's thread bar leads to such a draft. @param {Model} model @param {Chat} chat */
const hasThreadDraft = (model, { id }) => model.hasThreads && draftRoots(model, id).length > 0;

/** @param {Chat} chat */
export const badge = (chat) =>
  isUnread(chat)
    ? html`<span class="badge ${isMuted(chat) ? 'muted' : ''}" role="img" aria-label=${badgeLabel(chat)}>${badgeText(chat)}</span>`
    : nothing;

/**
 * @param {unknown} picture
 * @param {string} words
 */
const sign = (picture, words) => html`<span class="sign" role="img" aria-label=${words}>${picture}</span>`;

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {boolean} isStop
 * @param {boolean} isMentioned True if one of the chat's threads has an unread mention of the user.
 */
function row(model, chat, isStop, isMentioned) {
  const isOpen = chat.id === openRowId(model);
  const name = model.titleOf(chat);
  const state = model.presenceOf(chat.peer)?.state;
  return html`<button type="button" part="chat" data-chat=${chat.id} tabindex=${isStop ? 0 : -1} aria-current=${isOpen ? 'true' : nothing} @click=${() => openRow(model, chat)}>
    ${avatarOf(model, chat, state)}
    <div class="middle"><div class="title" dir="auto">${name}</div><div class="preview" dir="auto">${preview(model, chat)}</div></div>
    <div class="side"><time>${chat.last?.tsMs ? formatTimestamp(chat.last.tsMs) : ''}</time><div class="signs">
      ${chat.creation ? sign(icon('clock'), t.marks.sending) : nothing}${hasThreadDraft(model, chat) ? draftSign() : nothing}${lockSign(chat)}${isMuted(chat) ? sign(icon('bell-off'), t.muted) : nothing}${chat.pinned ? sign(icon('pin'), t.pinned) : nothing}
      ${isMentioned ? html`<span class="badge in-thread" role="img" aria-label=${t.mentionsYouInThread} title=${t.mentionsYouInThread}>${icon('message-square-text')}@</span>` : nothing}${threadBadges({ mentions: chat.mentions })}${badge(chat)}
    </div></div></button>`;
}

/**
 * Returns the values that a row is rendered from. lit-html's guard() re-renders the row only if one of them changes.
 * @param {Model} model
 * @param {Chat} chat
 * @param {Pending[]} unsent
 */
function rowDeps(model, chat, unsent) {
  const { names, openId, drafts } = model;
  const waits = lastUnsent(unsent, chat);
  return [
    chat,
    model.titleOf(chat),
    names.version,
    model.presenceOf(chat.peer),
    openRowId(model) === chat.id,
    openId === chat.id || chat.isUnsent || shownDraft(model, chat, drafts.get(chat).text),
    waits?.id,
    waits?.fields.body,
    model.sourceOf(waits),
    !waits?.error,
    hasThreadDraft(model, chat),
    isMuted(chat),
  ];
}

/** @param {Model} model @param {Chat} chat */
const isListed = (model, chat, unsent = unsentItems(model)) =>
  belongsInList(model, chat, unsent) || chat.id === model.openId;

/** @param {Model} model */
export function hasChats(model) {
  const unsent = unsentItems(model);
  return model.client.chats.some((chat) => isListed(model, chat, unsent)) || unsentChats(model, unsent).length > 0;
}

/** Returns the values on which isHidden() depends, other than the chat. @param {Model} model */
const hiddenDeps = (model) => [model.client.me, model.client.connection.live, model.state(HiddenRequests).version];

/** Returns the unread threads outside of hidden requests. @param {Model} model */
const countedThreads = (model) => model.state(HiddenRequests).visibleThreads(unreadThreads(model));

/**
 * Returns the chats of all views, in display order.
 * @param {Model} model @param {Chat[]} [added] @returns {Chat[]}
 */
export function listedChats(model, added = []) {
  const unsent = unsentItems(model);
  const listed = model.client.chats.filter((chat) => isListed(model, chat, unsent));
  return inOrder(model, [...added, ...listed, ...endedWithUnsent(model, unsent)], unsent);
}

/** Counts the unread messages outside of muted, archived and hidden chats, and the unread threads. @param {Model} model */
export function unreadTotal(model) {
  const { chats } = model.client;
  const counts = (/** @type {Chat} */ chat) =>
    chat.unread && !isMuted(chat) && !chat.archived && isListed(model, chat) && !model.isHidden(chat);
  const sum = () => chats.filter(counts).reduce((n, chat) => n + chat.unread, 0);
  return (
    model.state(State).unread.get([chats, ...hiddenDeps(model), Math.floor(Date.now() / MUTE_CHECK_MS)], sum) +
    countedThreads(model).length
  );
}

const idOf = (/** @type {Chat} */ { id }) => id;

/** Selects the chats of the current view, and returns the counts for its buttons. @param {Model} model */
function select(model) {
  const state = model.state(State);
  const all = listedChats(model, unsentChats(model, unsentItems(model)));
  /** @type {Record<Folder, Chat[]>} */
  const folders = { main: [], archived: [], hidden: [] };
  for (const chat of all) {
    const isHidden = model.isHidden(chat);
    folders[chat.archived ? 'archived' : isHidden ? 'hidden' : 'main'].push(isHidden ? withoutBadge(chat) : chat);
  }
  if (folders[state.folder].length === 0) state.folder = 'main';
  const chats = folders[state.folder];
  // Reading a chat must not remove it from under the pointer, so it stays until the user opens another one.
  const kept = state.shown.find(({ id }) => id === model.openId)?.id;
  state.shown = state.showsUnread ? chats.filter((chat) => isUnread(chat) || chat.id === kept) : chats;
  return {
    total: all.length,
    archived: folders.archived.length,
    hidden: folders.hidden.length,
    unread: chats.filter(isUnread).length,
  };
}

/**
 * Moves the focus between chats with Up, Down, Home and End.
 * @param {Model} model
 * @param {KeyboardEvent} e
 */
function moved(model, e) {
  const { shown, focused } = model.state(State);
  const now = shown.findIndex(({ id }) => id === focused);
  const to = { ArrowUp: now - 1, ArrowDown: now + 1, Home: 0, End: shown.length - 1 }[e.key];
  if (to === undefined || e.ctrlKey || e.altKey || e.metaKey) return;
  e.preventDefault();
  if (!shown[to]) return;
  model.state(RowWindow).include(to);
  queueMicrotask(() => model.dom.all(`#chats [aria-posinset="${to + 1}"] button`)[0]?.focus()); // after the render
}

/**
 * Opens the next or the previous chat of the current view, and continues at the other end of the list.
 * @param {Model} model
 * @param {1 | -1} step
 * @param {(chat: Chat) => boolean} isWanted
 */
export function openNextChat(model, step, isWanted) {
  const { shown } = model.state(State);
  const ordered = step > 0 ? shown : [...shown].reverse();
  const now = ordered.findIndex(({ id }) => id === openRowId(model));
  const next = [...ordered.slice(now + 1), ...ordered.slice(0, now + 1)].find(
    (chat) => !chat.creation && isWanted(chat),
  );
  if (!next || next === ordered[now]) return;
  openRow(model, next);
  model.state(RowWindow).include(shown.indexOf(next));
  queueMicrotask(() => model.dom.all('#chats .open')[0]?.scrollIntoView({ block: 'nearest' })); // after the render
}

/** @param {Model} model @param {string} [id] */
function setFocused(model, id = '') {
  model.state(State).focused = id;
  model.changed();
}

/** @param {Model} model @param {{folder?: Folder, showsUnread?: boolean, showsThreads?: boolean}} view */
function setView(model, view) {
  Object.assign(model.state(State), { showsThreads: false }, view, { shown: [], selection: new Memo() });
  model.dom.byId('chats')?.scrollTo(0, 0);
  model.state(RowWindow).include(0);
}

/** @param {Model} model @param {number} unread The number of unread chats. */
function filters(model, unread) {
  const { showsUnread, showsThreads } = model.state(State);
  const threads = countedThreads(model);
  return html`<div class="filters" part="filters">
    <button id="filter-all" type="button" aria-pressed=${!showsUnread && !showsThreads} @click=${() => setView(model, { showsUnread: false })}>${t.filterAll}</button>
    <button id="filter-unread" type="button" aria-pressed=${showsUnread} @click=${() => setView(model, { showsUnread: !showsUnread })}>${t.filterUnread} ${unread || ''}</button>
    <button id="filter-threads" type="button" ?hidden=${!model.hasThreads} aria-pressed=${showsThreads} @click=${() => setView(model, { showsUnread: false, showsThreads: !showsThreads })}>${t.threads} ${threadBadges({ unread: threads.length, mentions: threads.find(({ mentions }) => mentions)?.mentions })}</button></div>`;
}

/** @param {Model} model */
function rowList(model) {
  const { shown, focused } = model.state(State);
  const part = model.state(RowWindow);
  const { rows, above, style } = part.slice(shown);
  const ids = rows.map(idOf);
  const stop = [focused, model.openId].find((id) => ids.includes(id)) ?? ids[0]; // the only chat that Tab reaches
  const today = new Date().toDateString();
  const mentioned = new Set(countedThreads(model).map(({ chat, mentions }) => mentions && chat));
  const unsent = unsentItems(model);
  const deps = rows.map((chat) => [chat.id === stop, mentioned.has(chat.id), today, ...rowDeps(model, chat, unsent)]);
  const item = (/** @type {Chat} */ chat, /** @type {number} */ i) =>
    html`<li class=${chat.id === openRowId(model) ? 'open' : ''} aria-posinset=${above + i + 1} aria-setsize=${shown.length}>${guard(deps[i], () => row(model, chat, chat.id === stop, mentioned.has(chat.id)))}</li>`;
  queueMicrotask(() => part.attach(model.dom.byId('chats')));
  return html`<ul id="chats" class="chats" aria-label=${t.chats} .style=${style} @scroll=${() => part.measure()} @keydown=${(/** @type {KeyboardEvent} */ e) => moved(model, e)}
    @focusin=${(/** @type {Event} */ e) => setFocused(model, /** @type {HTMLElement} */ (e.target).dataset.chat)} @focusout=${() => setFocused(model)}>${guard([style, ...deps.flat()], () => repeat(rows, idOf, item))}</ul>`;
}

const noChats = (/** @type {Model} */ model) =>
  html`<slot name="empty"><p class="no-chats"><b>${t.noChats}</b><br>${model.isEmbedded || !model.canCreateChats ? '' : t.noChatsHow}</p></slot>`;

/** In the web app, the menu for new chats has this item, if the user has that menu. @param {Model} model */
const directoryButton = (model) =>
  hasDirectory(model) && (model.isEmbedded || !model.canCreateChats)
    ? html`<button id="browse-rooms" class="archived" type="button" aria-haspopup="dialog" @click=${() => browseRooms(model)}>${icon('compass')} ${t.browseRooms}</button>`
    : nothing;

/** @param {Model} model */
export function chatList(model) {
  const state = model.state(State);
  const { chats } = model.client;
  const sending = unsentItems(model)
    .filter((item) => item.type === 'send' || createsGroup(item))
    .flatMap(({ id, fields, error }) => [fields.chat ?? id, !error])
    .join();
  const replied = unreadThreads(model)
    .map(({ chat }) => chat)
    .join();
  const { total, archived, hidden, unread } = state.selection.get(
    [chats, sending, replied, model.openId, ...hiddenDeps(model)],
    () => select(model),
  );
  state.showsThreads &&= model.hasThreads && total > 0;
  const { folder, showsUnread, showsThreads, shown } = state;
  const chatRows =
    () => html`${total > 0 && showsUnread && shown.length === 0 ? html`<p class="no-chats" role="status">${t.noUnread}</p>` : nothing}${rowList(model)}
    <button id="hidden-requests" class="archived" type="button" ?hidden=${hidden === 0} @click=${() => setView(model, { folder: folder === 'hidden' ? 'main' : 'hidden', showsUnread: false })}>${folder === 'hidden' ? html`${icon('arrow-left')} ${t.allChats}` : html`${icon('ban')} ${t.hiddenRequests(hidden)}`}</button>
    <button id="archived" class="archived" type="button" ?hidden=${archived === 0} @click=${() => setView(model, { folder: folder === 'archived' ? 'main' : 'archived' })}>${folder === 'archived' ? html`${icon('arrow-left')} ${t.allChats}` : html`${icon('archive')} ${t.archivedChats(archived)}`}</button>`;
  return html`${model.openId ? nothing : nowPlaying(model)}${total > 0 ? filters(model, unread) : model.isListed && !model.client.me.loading ? noChats(model) : nothing}
    ${showsThreads ? (threadViews(model)?.threadList(model) ?? missingPart(model, threadModule)) : chatRows()}${directoryButton(model)}`;
}
