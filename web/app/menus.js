// Context menus for messages and chats. They open from a button, by a right click or, on touch screens, by a long press.
import { bubbleText } from './annotations.js';
import { edit, reply } from './composer.js';
import { openSearch } from './threads/open_search.js';
import { openThread, threadModule } from './threads/start.js';
import { canSetTimer } from './disappearing.js';
import { encryptionItem } from './encryption/start.js';
import { openForwardMenu } from './forward.js';
import { canSetRetention } from './retention.js';
import { html } from './lit.js';
import { urlOf } from './navigation/address.js';
import { openChat } from './open.js';
import { groupModule } from './panel.js';
import { banItems, blockItem, clearItem, openProfile, peopleItems } from './people.js';
import { pollViews } from './polls/start.js';
import { closeIfForMessage, openMenu } from './popup.js';
import { loadPart, showError, showToast } from './text.js';
import { importModule, OnDemand } from './text/on_demand.js';
import { hasReactors, moreReactionsItem, userLists } from './text/reactions.js';
import { t } from '../client/view/texts.js';
import { errorMessage, formatFullTime } from '../client/view/format.js';
import { hasReacted, hasThread, messageActions, moderationActions, muteEndMs } from '../client/view/actions.js';
import { isMuted, isUnread } from '../client/view/chat_list.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */
/** @typedef {Pick<import('./types.js').PopupOptions, 'byFinger' | 'point'>} Gesture */

const PRESS_MS = 500;
const PRESS_PX = 10; // moving farther than this is a scroll, not a long press

/** @type {OnDemand<typeof import('./report.js')>} */
const reportModule = new OnDemand((query) => importModule(() => import('./report.js'), query));
/** @type {OnDemand<typeof import('./lifetime_menus.js')>} */
const lifetimeMenus = new OnDemand((query) => importModule(() => import('./lifetime_menus.js'), query));

// ---- message menu ----

/**
 * Shows an error that the client raised itself. Errors from the server, which have a code, are shown by
 * showRejection().
 * @param {Model} model
 * @param {{code?: number}} error
 */
export const showClientError = (model, error) => error.code || showError(model, error);
/**
 * @param {Model} model
 * @param {Message} message
 * @param {string} reaction
 */
export const react = (model, message, reaction) =>
  model.client
    .react(message.chat, message.seq, reaction, !hasReacted(message, reaction))
    .catch((error) => showClientError(model, error));

export async function copy(/** @type {Model} */ model, text = '') {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    if (!copySelected(model, text)) showToast(model, t.needsHttps);
  }
}
/**
 * Copies text through a hidden selection. This is the fallback for plain HTTP, where the Clipboard API is unavailable.
 * @param {Model} model
 * @param {string} text
 */
function copySelected(model, text) {
  const focused = model.dom.focused;
  const box = Object.assign(document.createElement('textarea'), { value: text, readOnly: true, className: 'said' });
  // Put the textarea inside the open dialog, if any, because the page behind a dialog is inert.
  (focused?.closest('dialog') ?? model.dom.byId('frame') ?? document.body).append(box);
  box.select();
  const isDone = document.execCommand('copy');
  box.remove();
  focused?.focus();
  return isDone;
}

/** @param {Model} model @param {string} chat */
async function copyLink(model, chat, seq = 0) {
  showToast(model, t.linkCopied); // copy() replaces this toast if it fails
  await copy(model, urlOf(chat, seq));
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 * @param {Element} at
 */
function remove(model, chat, message, at) {
  const may = messageActions(model, chat, message);
  const run =
    (forMe = false) =>
    () =>
      model.client.remove(chat.id, message.seq, { forMe }).catch((error) => showClientError(model, error));
  openMenu(model, { at, title: t.deleteThis }, [
    may.deleteForMe && { label: t.deleteForMe, run: run(true), isDanger: true },
    may.deleteForAll && { label: t.deleteForAll, run: run(), isDanger: true },
  ]);
}

/**
 * Returns the row of quick reactions.
 * @param {Model} model
 * @param {Message} message
 */
const reactionItems = (model, message) =>
  Object.entries(t.reactionNames).map(([label, words]) => ({
    label,
    words,
    isOn: hasReacted(message, label),
    run: () => react(model, message, label),
  }));

/**
 * @param {Model} model
 * @param {Element} at
 * @param {Message} message
 */
const openReactionMenu = (model, at, message) =>
  openMenu(model, { at }, [], [...reactionItems(model, message), moreReactionsItem(model, message, at)]);

/** @param {Chat} chat */
const isGuest = ({ channel, role }) => channel && role === 'none';

/** @param {Model} model @param {Chat} chat @param {Message} message */
const moderationOf = (model, chat, message) =>
  moderationActions(model, chat, message, model.members.get(chat.id)?.get(message.sender));

/** The last message menu that was requested, and the mute or ban of its sender. */
class Opening {
  /** @type {Message | undefined} */
  message;
  /** @type {import('../client/index.js').Ban | undefined} */
  ban;
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 * @param {Element} at
 */
function moderationItems(model, chat, message, at) {
  const { sender } = message;
  const may = moderationOf(model, chat, message);
  const opening = model.state(Opening);
  return [
    may.removeReaction && {
      id: 'remove-reaction',
      label: t.removeReaction,
      icon: 'x',
      run: async () => (await loadPart(model, userLists))?.openReactionRemoval(model, message, at),
    },
    ...(may.restrict ? banItems(model, chat, sender, at, opening.message === message ? opening.ban : undefined) : []),
    may.block && blockItem(model, sender),
  ];
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 * @param {Element} at
 */
function messageItems(model, chat, message, at) {
  const { client } = model;
  const { seq } = message;
  const may = messageActions(model, chat, message);
  const isPinned = chat.pinnedMessages.includes(seq);
  const panel = at?.closest('.thread') && threadModule.value; // a message can be in the chat and in the thread panel
  return [
    may.react && { id: 'react', label: t.react, run: () => openReactionMenu(model, at, message) },
    may.reply && {
      id: 'reply',
      label: t.reply,
      icon: 'reply',
      run: () => (panel ? panel.replyInThread(model, message) : reply(model, chat, message)),
    },
    may.copy && { id: 'copy', label: t.copyText, icon: 'copy', run: () => copy(model, bubbleText(model, message)) },
    !model.isEmbedded && { id: 'link', label: t.copyAddress, icon: 'link', run: () => copyLink(model, chat.id, seq) },
    may.edit && {
      id: 'edit',
      label: t.edit,
      icon: 'pencil',
      run: () => (panel ? panel.editInThread(model, message) : edit(model, chat, message)),
    },
    may.pin && {
      id: 'pin',
      label: isPinned ? t.unpin : t.pin,
      icon: isPinned ? 'pin-off' : 'pin',
      run: () => client.pin(chat.id, seq, !isPinned).catch((error) => showError(model, error)),
    },
    may.forward && {
      id: 'forward',
      label: t.forward,
      icon: 'forward',
      run: () => openForwardMenu(model, message, at),
    },
    may.thread &&
      !panel && {
        id: 'thread',
        label: hasThread(message) ? t.allReplies : t.replyInThread,
        icon: 'message-square-text',
        run: () => openThread(model, message.thread || seq),
      },
    !panel &&
      !message.threadOnly &&
      !isGuest(chat) && {
        id: 'mark-unread',
        label: t.markUnreadFrom,
        icon: 'message-square-dot',
        run: () => markUnread(model, chat, seq),
      },
    may.readers && {
      id: 'readers',
      label: t.whoHasRead,
      icon: 'check-check',
      run: async () =>
        (await loadPart(model, userLists))?.showReaders(model, message, at).catch((error) => showError(model, error)),
    },
    model.has('reactions') &&
      hasReactors(model, message) && {
        id: 'reactors',
        label: pollViews(model, message)?.votersLabel() ?? t.whoReacted,
        icon: 'smile',
        run: async () => (await loadPart(model, userLists))?.showReactors(model, message, at),
      },
    model.has('profiles') &&
      chat.kind === 'group' &&
      message.sender &&
      message.sender !== model.me && {
        id: 'profile',
        label: t.viewProfile,
        icon: 'user',
        run: () => openProfile(model, chat, message.sender, at),
      },
    may.report && {
      id: 'report',
      label: t.report,
      icon: 'flag',
      run: async () => (await loadPart(model, reportModule))?.openReportPrompt(model, message, at),
    },
    ...(model.has('moderation') ? moderationItems(model, chat, message, at) : []),
    (may.deleteForMe || may.deleteForAll) && {
      id: 'delete',
      label: t.delete,
      icon: 'trash',
      run: () => remove(model, chat, message, at),
      isDanger: true,
    },
  ];
}

/**
 * @param {Model} model
 * @param {Element} at
 * @param {number} seq
 * @param {Gesture} [how]
 */
export async function openMessageMenu(model, at, seq, how = {}) {
  const { chat } = model;
  const message = model.find(seq);
  if (!chat || message?.kind !== 'text' || message.deleted) return;
  const opening = model.state(Opening);
  Object.assign(opening, { message, ban: undefined });
  if (model.has('moderation') && model.client.connection.live && moderationOf(model, chat, message).restrict) {
    // The menu waits, because an item must not change its meaning under the pointer.
    const ban = await (await groupModule.load())?.findBan(model.client, chat.id, message.sender);
    if (opening.message !== message || !at.isConnected || model.dom.byId('popup').open) return;
    opening.ban = ban;
  }
  const all = actionsOf(model, chat, message, at);
  const items = all.filter(({ id }) => id !== 'react');
  const row =
    items.length < all.length ? [...reactionItems(model, message), moreReactionsItem(model, message, at)] : [];
  // A touch screen cannot show the tooltip of the message's time.
  const header = () => (how.byFinger ? html`<p class="sent-at">${formatFullTime(message.tsMs ?? 0)}</p>` : undefined);
  if (all.length > 0) openMenu(model, { at, header, ...how }, items, row);
}

// ---- chat menu ----

/** @param {Model} model @param {Chat} chat @param {number} [seq] The first message to show as unread. */
function markUnread(model, { id }, seq) {
  // Close the chat first, because an open chat would be marked as read again immediately.
  if (model.openId === id) openChat(model, '');
  model.client.markUnread(id, true, seq).catch((error) => showError(model, error));
}

/** @param {Model} model @param {Chat} chat */
function unreadItem(model, chat) {
  if (!model.has('mark-read') || !isUnread(chat))
    return { id: 'mark-unread', label: t.markUnread, icon: 'message-square-dot', run: () => markUnread(model, chat) };
  const run = () => model.client.read(chat.id).catch((error) => showError(model, error));
  return { id: 'mark-unread', label: t.markRead, icon: 'check-check', run };
}

/** @param {Model} model @param {Chat} chat */
export function muteItems(model, chat) {
  const mute = (/** @type {number} */ hours) => () =>
    model.client.muteChat(chat.id, muteEndMs(hours)).catch((error) => showError(model, error));
  if (isMuted(chat)) return [{ id: 'mute', label: t.unmute, icon: 'bell', run: mute(0) }];
  return [
    { id: 'mute', label: t.mute8, icon: 'clock', run: mute(8) },
    { id: 'mute', label: t.mute, icon: 'bell-off', run: mute(Infinity) },
  ];
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} at
 */
function chatItems(model, chat, at) {
  const { client } = model;
  const { id, pinned, archived } = chat;
  const search = () => {
    if (model.openId !== id) openChat(model, id);
    openSearch(model, true);
  };
  const searchItem = model.has('search') && { id: 'search', label: t.search, icon: 'search', run: search };
  if (isGuest(chat)) return [searchItem];
  return [
    searchItem,
    !model.isEmbedded && { id: 'link', label: t.copyAddress, icon: 'link', run: () => copyLink(model, id) },
    unreadItem(model, chat),
    {
      id: 'pin-chat',
      label: pinned ? t.unpin : t.pin,
      icon: pinned ? 'pin-off' : 'pin',
      run: () => client.pinChat(id, !pinned).catch((error) => showError(model, error)),
    },
    ...muteItems(model, chat),
    chat.kind === 'direct' &&
      canSetRetention(model, chat) && {
        id: 'retention',
        label: t.keepAsk,
        icon: 'history',
        run: async () => (await loadPart(model, lifetimeMenus))?.openRetentionMenu(model, chat, at),
      },
    chat.kind === 'direct' &&
      canSetTimer(model, chat) && {
        id: 'disappearing',
        label: `${t.disappearing}…`,
        icon: 'timer',
        run: async () => (await loadPart(model, lifetimeMenus))?.openTimerMenu(model, chat, at),
      },
    encryptionItem(model, chat),
    {
      id: 'archive',
      label: archived ? t.unarchive : t.archive,
      icon: 'archive',
      run: () => client.archiveChat(id, !archived).catch((error) => showError(model, error)),
    },
    ...peopleItems(model, chat, at),
    clearItem(model, chat),
  ];
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} at
 * @param {Gesture} [how]
 */
export function openChatMenu(model, chat, at, how = {}) {
  const items = actionsOf(model, chat, undefined, at);
  if (items.length > 0) openMenu(model, { at, ...how }, items);
}

// ---- the actions that an embedding page selects ----

/** @param {Model} model @param {Chat} chat @param {Message} [message] @param {Element} [at] */
const builtIn = (model, chat, message, at = model.dom.byId('frame')) =>
  message ? messageItems(model, chat, message, at) : chatItems(model, chat, at);

/**
 * Returns the actions of a message, or else of the chat.
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} [message]
 * @param {Element} [at] The anchor of the popups that the actions open.
 */
export const actionsOf = (model, chat, message, at) =>
  model.offer(builtIn(model, chat, message, at), { menu: message ? 'message' : 'chat', chat, message });

/**
 * Returns true if the page has removed an action from its menu. Other controls for that action must then go too.
 * @param {Model} model
 * @param {import('../client/ui/index.js').ActionId} id
 * @param {Chat} chat
 * @param {Message} [message]
 */
export const isRemoved = (model, id, chat, message) =>
  model.selectActions !== undefined &&
  builtIn(model, chat, message).some((item) => item && item.id === id) &&
  !actionsOf(model, chat, message).some((item) => item.id === id);

/**
 * A poll's menu never has the action `react`, so this asks the page about the message as text.
 * @param {Model} model @param {Chat} chat @param {Message} message
 */
export const isReactRemoved = (model, chat, message) =>
  isRemoved(model, 'react', chat, message.poll ? { ...message, poll: undefined } : message);

// ---- long press, right click and keyboard ----

/**
 * @param {EventTarget | null} target
 * @param {string} selector
 */
const closest = (target, selector) =>
  /** @type {HTMLElement | null} */ (/** @type {Element} */ (target).closest?.(selector));

/**
 * Opens the context menu for an event target.
 * @param {Model} model
 * @param {EventTarget | null} target
 * @param {Gesture} how
 * @returns {boolean} False if the target has no menu.
 */
function openAt(model, target, how) {
  const bubble = closest(target, '.bubble[data-seq]');
  const row = closest(target, 'button[data-chat]');
  const chat = row && model.client.chat(row.dataset.chat ?? '');
  if (bubble) openMessageMenu(model, bubble, Number(bubble.dataset.seq), how);
  else if (row && chat) openChatMenu(model, chat, row, how);
  return Boolean(bubble || chat) && model.dom.byId('popup').open;
}

/**
 * Opens the app's menu at the pointer. The browser's own menu is shown instead if Shift is held, or if the click is on
 * a link, a media player or a message with selected text.
 * @param {Model} model
 * @param {MouseEvent} e
 * @returns {boolean} False if the browser should show its menu.
 */
function rightClicked(model, e) {
  const bubble = closest(e.target, '.bubble');
  const isSelected = bubble && model.dom.hasSelection(bubble);
  if (e.shiftKey || isSelected || closest(e.target, 'a, audio, video')) return false;
  if (e.target !== model.dom.byId('popup')) return openAt(model, e.target, { point: { x: e.clientX, y: e.clientY } });
  model.dom.byId('popup').close(); // a click on the backdrop
  return true;
}

/** @param {Model} model */
function listenForLongPress(model) {
  let timer = 0;
  /** @type {PointerEvent | null} */
  let from = null;
  const end = () => clearTimeout(timer);
  model.dom.on('pointerdown', (e) => {
    end();
    from = e;
    const { target } = e; // after the dispatch, an event no longer reveals a target inside a shadow root
    if (e.pointerType !== 'mouse') timer = window.setTimeout(() => openAt(model, target, { byFinger: true }), PRESS_MS);
  });
  model.dom.on(
    'pointermove',
    (e) => from && Math.hypot(e.clientX - from.clientX, e.clientY - from.clientY) > PRESS_PX && end(),
  );
  model.dom.on('pointerup', end);
  model.dom.on('pointercancel', end);
  model.onClose(end);
  model.dom.on('scroll', end, true);
  model.dom.on('contextmenu', (e) => {
    const byFinger = Boolean(from && from.pointerType !== 'mouse');
    if (byFinger ? closest(e.target, '.bubble, button[data-chat]') : rightClicked(model, e)) e.preventDefault();
  });
}

/**
 * Moves the focus between messages and their photos with the arrow keys. Tab skips both.
 * @param {Model} model
 * @param {KeyboardEvent} e
 */
function moveInMessages(model, e) {
  const step = { ArrowUp: -1, ArrowDown: 1 }[e.key];
  const box = closest(e.target, '.messages');
  if (!step || !box) return;
  const buttons = /** @type {HTMLElement[]} */ ([...box.querySelectorAll('.more, .attachment[tabindex]')]);
  const now = buttons.indexOf(/** @type {HTMLElement} */ (model.dom.focused));
  // If the list got the focus from a mouse click, let the arrow keys scroll it instead of moving the focus.
  if (now < 0 && !(/** @type {Element} */ (e.target).matches(':focus-visible'))) return;
  const next = now < 0 ? buttons.at(-1) : buttons[now + step];
  if (!next) return;
  e.preventDefault();
  next.focus();
}

// Toast texts for changes that the server rejected. The app displays edits, deletions and reactions before the server
// confirms them. A rejection therefore undoes a visible change, possibly hours later, and the toast says why.
/** @param {string} type */
const rejectionText = (type) =>
  ({ 'message.edit': t.notEdited, 'message.delete': t.notDeleted, 'message.react': t.notReacted })[type];
/** @param {Model} model @param {import('../client/index.js').Pending} refused */
function showRejection(model, { type, fields, error }) {
  if (model.isEmbedded && fields.chat !== model.openId) return;
  const isVote = type === 'message.react' && fields.chat === model.openId && model.find(fields.seq)?.poll;
  const what = isVote ? t.notVoted : rejectionText(type);
  if (error && what) showToast(model, `${what}: ${errorMessage(error)}`);
}

/** @param {Model} model */
export function startMenus(model) {
  model.listen('refused', (pending) => showRejection(model, pending));
  model.listen('reset', () => closeIfForMessage(model)); // a restore from backup reuses seqs
  listenForLongPress(model);
  model.dom.on('keydown', (e) => moveInMessages(model, e));
}
