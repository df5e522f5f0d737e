// The open chat: header, message list and infinite scrolling.
import { liveRegion } from './announcements.js';
import { openSearch } from './threads/open_search.js';
import { threadBar } from './threads/start.js';
import { icon } from './icons.js';
import { html, nothing } from './lit.js';
import { composerBar, composer, resizeTextarea } from './composer.js';
import { lockSign } from './encryption/start.js';
import { nowPlaying } from './media/players.js';
import { outgoingMessages } from './media/files.js';
import { actionsOf, isRemoved, openChatMenu } from './menus.js';
import { messageList } from './message.js';
import { openChat, openPanel } from './open.js';
import { panel } from './panel.js';
import { openProfile } from './people.js';
import { canRead } from '../client/view/roles.js';
import { markChatRead, noteOpening } from './reading.js';
import { isLaidOut, keepScroll, followLayout, placeChat } from './scroll.js';
import { avatarOf, showError, showToast, spinner, withSender } from './text.js';
import { selectionModule } from './text/streaming.js';
import { t } from '../client/view/texts.js';
import { shownOf } from '../client/view/shown.js';
import { subtitleOf, typingText } from '../client/view/titles.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./types.js').Callback} Callback */
/** @typedef {import('./pending_chat.js').ShownChat} Chat */

// The next page of messages is loaded when the user scrolls within this many viewport heights of either end of the
// list.
const NEAR_WINDOWS = 1.5;

// ---- header ----

/** @param {Model} model @param {Chat} chat */
const detail = (model, chat) =>
  typingText(model, model.typing) || subtitleOf(model, chat, model.presenceOf(chat.peer), model.members.countOf(chat));

/** @param {Model} model */
const backButton = (model) =>
  html`<button id="back" part="back" class="quiet back" type="button" aria-label=${t.back} @click=${() => openChat(model, '')}>${icon('arrow-left')}</button>`;

/** A chat that does not exist yet has no status and no actions. @param {Model} model @param {Chat} chat */
const pendingHead = (model, chat) =>
  html`<div class="bar" part="header">${backButton(model)}<slot name="header">${chat.peer ? avatarOf(model, chat) : nothing}
    <div class="who"><h2 id="chat-title" dir="auto">${chat.peer ? model.titleOf(chat) : t.messages}</h2></div></slot><slot name="header-actions"></slot></div>`;

/** @param {Model} model @param {Chat} chat */
function head(model, chat) {
  if (chat.pending) return pendingHead(model, chat);
  const name = model.titleOf(chat);
  const state = model.presenceOf(chat.peer)?.state;
  const style = model.typing.length > 0 ? 'typing' : '';
  return html`<div class="bar" part="header">
    ${backButton(model)}
    <slot id="header" name="header" @slotchange=${() => model.changed()}>${avatarOf(model, chat, state)}
    <div class="who"><h2 id="chat-title" dir="auto" title=${chat.peer}>${
      model.has('info') && !isRemoved(model, 'info', chat)
        ? html`<button id="about-group" type="button" aria-expanded=${model.panel === 'group'}
      @click=${() => openPanel(model, model.panel === 'group' ? '' : 'group')}>${name}</button>`
        : name
    }</h2><div class="subtitle"><span id="chat-detail" class="state ${style}" role="status">${detail(model, chat)}</span><slot name="topic"></slot></div></div></slot>
    ${lockSign(chat)}
    <button id="find-here" ?hidden=${!model.has('search') || isRemoved(model, 'search', chat)} class="quiet" type="button" title=${t.search} aria-label=${t.searchHere} @click=${() => openSearch(model, true)}>${icon('search')}</button>
    <button id="chat-menu" ?hidden=${actionsOf(model, chat).length === 0} class="quiet" type="button" title=${t.options} aria-label=${t.chatOptions} aria-haspopup="menu"
      @click=${(/** @type {Event} */ e) => openChatMenu(model, chat, /** @type {Element} */ (e.currentTarget))}>${icon('ellipsis-vertical')}</button>
    <slot name="header-actions"></slot></div>`;
}

/** Returns false if the page has removed or replaced the header's status line. @param {Model} model */
const hasStatusLine = (model) =>
  model.has('header') && !(/** @type {HTMLSlotElement | null} */ (model.dom.byId('header'))?.assignedNodes().length);

/** Shows who is typing in an element without a header. @param {Model} model @param {Chat} chat */
const typingLine = (model, chat) =>
  html`<div class="state typing typing-line" role="status" ?hidden=${!model.has('typing')}>${model.typing.length > 0 ? detail(model, chat) : ''}</div>`;

/** @param {Model} model @param {Chat} chat */
function pinned(model, { id, pinnedMessages }) {
  const seq = pinnedMessages.findLast((one) => !model.messageAt(id, one)?.deleted);
  const message = seq && model.messageAt(id, seq);
  const shown = message && shownOf(model, message, { omitsPerson: true });
  return html`<button id="pinned" class="pinned" type="button" ?hidden=${!seq} data-go=${seq ?? ''}><span class="sign" role="img"
    aria-label=${t.pinned}>${icon('pin')}</span> <span dir="auto">${shown ? withSender(shown.author, shown.text) : t.pinnedMessage}</span></button>`;
}

const olderMissing = () => html`<p class="event">${t.olderLater}</p>`;
const newerMissing = () => html`<p class="event">${t.newerLater}</p>`;
/** @param {Model} model */
const earlierButton = (model) =>
  html`<button class="plain" type="button" @click=${() => model.loadOlder()}>${t.earlierMessages}</button>`;
/** Opens the chat again, at its first unread message. @param {Model} model */
const unreadButton = (model) =>
  html`<button id="first-unread" class="newer" type="button" @click=${() => model.open(model.openId)}>${t.newMessages} ${icon('arrow-up')}</button>`;

/** @param {Model} model @param {Chat} chat */
function isEmpty(model, { pending, peer }) {
  const { timeline, isListed } = model;
  if (outgoingMessages(model).length > 0) return false;
  return pending ? isListed || !peer : timeline.atStart && !timeline.lines.some(({ kind }) => kind === 'text');
}

// ---- view ----

/** Returns the class of the message list. A channel in which everyone posts is a conversation. @param {Chat} chat */
function layoutOf({ kind, channel, rules }) {
  if (channel && rules.post !== 'member') return 'feed';
  return kind === 'group' ? 'in-group' : '';
}

/** @param {Model} model */
function scrolled(model) {
  if (model.isMoving || !isLaidOut(model)) return;
  const box = model.dom.byId('messages');
  const near = NEAR_WINDOWS * box.clientHeight;
  if (box.scrollTop < near && !model.timeline.isPaused) model.loadOlder();
  if (box.scrollHeight - box.scrollTop - box.clientHeight < near) model.loadNewer();
}

/** @param {Model} model */
function onScroll(model) {
  if (!model.openId) return;
  followLayout(model);
  scrolled(model);
  markChatRead(model);
}

/** @param {Model} model @param {Event} e */
async function onClick(model, e) {
  const target = /** @type {HTMLElement} */ (e.target);
  const seq = target.closest('[data-go]')?.getAttribute('data-go');
  if (seq && !(await model.goTo(Number(seq)).catch((error) => showError(model, error))))
    showToast(model, t.messageGone);
}

/** Opens the profile behind an author's name or avatar, in the chat or a thread. @param {Model} model @param {Event} e */
function onAuthorClick(model, e) {
  const at = /** @type {HTMLElement} */ (e.target).closest('.bubble > :is(.sender, .avatar)');
  const user = at?.parentElement?.querySelector('.sender')?.getAttribute('title');
  if (at && user && model.chat) openProfile(model, model.chat, user, at);
}

/** @param {Model} model */
function conversation(model) {
  model.unknownUsers?.updatePlaceholder(model);
  const { shownChat: chat, isFollowed, timeline } = model;
  if (!chat) {
    return html`<div id="conversation" class="conversation empty">${model.isEmbedded ? nowPlaying(model) : nothing}<slot name="empty"><p class="nothing">${t.chooseChat}</p></slot></div>`;
  }
  return html`<div id="conversation" class="conversation" data-drop=${t.dropHere} @click=${(/** @type {Event} */ e) => onClick(model, e)}>
    ${model.has('header') ? head(model, chat) : nothing}${nowPlaying(model)}<div class="strips">${pinned(model, chat)}${threadBar(model)}</div>
    <div class="reading"><div id="messages" part="messages" class="messages ${layoutOf(chat)}" role="log" aria-live="off" tabindex="0" aria-label=${t.messages} aria-busy=${!timeline.isLoaded && !chat.pending} @scroll=${() => onScroll(model)}>${model.isMissing ? olderMissing() : nothing}${timeline.isPaused ? earlierButton(model) : nothing}${canRead(model, chat) ? messageList(model, chat) : nothing}${model.isEndMissing ? newerMissing() : nothing}${model.isEmbedded && isEmpty(model, chat) ? html`<slot name="empty"></slot>` : nothing}</div>
    ${!timeline.isLoaded && (timeline.isLoading || model.isMoving) ? spinner() : nothing}
    <button id="newer" class="newer" type="button" ?hidden=${isFollowed || timeline.lines.length === 0} @click=${() => model.goToEnd()}>${chat.unread > 0 ? t.newBelow : t.latest} ${icon('arrow-down')}</button>${model.endsPastUnread ? unreadButton(model) : nothing}</div>
    ${hasStatusLine(model) ? nothing : typingLine(model, chat)}${chat.pending ? nothing : model.encryption.value?.chatNotices(chat)}
    ${composerBar(model, chat) ?? html`${model.unknownUsers?.unknownPeerWarning(model, chat)}${composer(model, chat)}`}
  </div>`;
}

/** Renders the open chat and its side panel. @param {Model} model */
export const chatView = (model) =>
  html`<div class="columns ${model.panel ? 'in-panel' : ''}" @click=${(/** @type {Event} */ e) => onAuthorClick(model, e)}>${conversation(model)}${panel(model)}${liveRegion()}</div>`;

/**
 * Calls `draw` and preserves the scroll positions and the selection.
 * @param {Model} model
 * @param {Callback} draw
 */
export function renderKeepingScroll(model, draw) {
  const text = model.dom.byId('text')?.value;
  noteOpening(model);
  keepScroll(model, () => {
    const root = model.dom.byId('messages')?.getRootNode();
    const restore = root && selectionModule.value?.saveSelection(root);
    draw();
    restore?.();
    placeChat(model);
  });
  if (model.dom.byId('text')?.value !== text) resizeTextarea(model);
  if (!model.chat) return;
  scrolled(model); // Load more messages if the loaded ones do not fill the viewport.
  markChatRead(model);
}
