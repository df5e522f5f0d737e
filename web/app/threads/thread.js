// The thread panel: a root and all replies to it. This is the entry point of the code for threads that loads on demand.
import { addStyles } from '../elements/styles.js';
import { isSameDay } from '../../client/view/format.js';
import { hasVanished, isReadBySending, linesOf } from '../../client/view/lines.js';
import { html, nothing } from '../lit.js';
import { outgoingMessages } from '../media/files.js';
import { messageRows } from '../message.js';
import { isWide } from '../open.js';
import { isWatched, markSoon } from '../reading.js';
import { followLayout, highlightRow, rowOf, scrollToRow, threadAnchor } from '../scroll.js';
import { showError, showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { Replies } from './replies.js';
import { openRoot, replyCount } from './start.js';
import { hasThreadDraft, resizeThreadComposer, threadComposer } from './thread_composer.js';

export { editInThread, replyInThread, restoreToThread } from './thread_composer.js';
export { threadList } from './thread_list.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../../client/index.js').Message} Message */

const STYLES = `
.panel:has(> .thread) { width: clamp(22rem, 45cqi, 26rem); }
.thread { position: relative; flex: 1; min-height: 0; display: flex; flex-direction: column; background: var(--wall); }
.thread .messages { align-content: start; }
.thread .divider { display: flex; align-items: center; gap: .6rem; margin: .8rem 0; color: var(--soft); font-size: .8rem; }
.thread .divider::after { content: ''; flex: 1; border-top: 1px solid var(--line); }
.thread .wide { margin: 0 0 .6rem; background: var(--paper); color: var(--ink); }
.thread .composer { gap: .3rem; }
.thread .composer > :is(.record, [type=submit]) { flex: none; width: 44px; margin: 0; padding: 0; }
.thread .composer textarea:placeholder-shown ~ .record ~ [type=submit]:not(:focus) { display: none; }
.thread .also-to-chat { margin-top: calc(-.6rem - env(safe-area-inset-bottom)); padding-bottom: env(safe-area-inset-bottom); box-sizing: content-box; }`;

/** Created when a model first shows the panel. */
class State {
  hadEnd = true; // whether the newest reply was among the loaded ones at the last render

  /** @param {Model} model */
  constructor(model) {
    addStyles(STYLES);
    this.replies = new Replies(model);
    this.replies.isPinned = () => threadAnchor(model).isPinned;
    this.replies.inView = () => Number(threadAnchor(model).rows[0]?.row.dataset.seq ?? 0);
    addEventListener('beforeunload', (e) => hasThreadDraft(model) && e.preventDefault(), { signal: model.signal });
    model.onChange(() => {
      if (!model.chat || !openRoot(model)) return void this.replies.show(0); // releases the messages
      resizeThreadComposer(model);
      scrollToPlace(model);
      markReadIfVisible(model);
    });
  }
}

const repliesOf = (/** @type {Model} */ model) => model.state(State).replies;

// ---- scrolling and reading ----

/** @param {Model} model */
function scrollToPlace(model) {
  const replies = repliesOf(model);
  const { place } = replies;
  if (!place || !threadAnchor(model).box) return;
  replies.place = '';
  threadAnchor(model).move((box) => {
    const row = place === 'new' ? box.querySelector('.first-new') : rowOf(box, Number(place));
    if (row && place === 'new') scrollToRow(box, row, 'start');
    else if (row) highlightRow(box, row);
    else if (typeof place === 'number' && !replies.isMissing) showToast(model, t.messageGone);
  });
}

/** @param {Model} model */
function markReadIfVisible(model) {
  const replies = repliesOf(model);
  const view = replies.isSettled && threadAnchor(model).takeView();
  const seq = view && replies.look(view, isWatched(model));
  if (!seq) return;
  const { client } = model;
  const { chat, root } = replies;
  const send = () =>
    seq > (client.thread(chat, root)?.readSeq ?? seq) && client.readThread(chat, root, seq).catch(() => {});
  if (view.before === Infinity) send();
  else markSoon(model, `${chat} ${root}`, send);
}

/** @param {Model} model */
function onScroll(model) {
  followLayout(model);
  markReadIfVisible(model);
}

/** Scrolls to the message that a clicked quote refers to. */
function onClick(/** @type {Model} */ model, /** @type {Event} */ e) {
  const seq = /** @type {Element} */ (e.target).closest('[data-go]')?.getAttribute('data-go');
  if (!seq) return;
  model.threadPlace = Number(seq);
  model.changed();
}

/** @param {Model} model */
function showLatest(model) {
  repliesOf(model).goToEnd();
  threadAnchor(model).pin();
  model.changed();
}

/** @param {Model} model @param {'earlier' | 'later' | 'latest'} page */
function showMore(model, page) {
  model.dom.byId('thread-messages').focus(); // the button may disappear
  if (page === 'latest') return showLatest(model);
  repliesOf(model).wanted = page;
  model.changed();
}

// ---- view ----

/**
 * Returns the rows of the replies, with the unread divider.
 * @param {Model} model
 * @param {Message | undefined} root
 */
function replyLines(model, root) {
  const { thread, me } = model;
  const { root: seq, readSeq } = repliesOf(model);
  const messages = thread.lines.filter((message) => message.seq !== seq && !hasVanished(message));
  const pending = outgoingMessages(model).filter(({ fields: { replyTo } }) => replyTo === seq || thread.find(replyTo));
  const lines = linesOf({ messages, atStart: true, atEnd: thread.atEnd, pending, seen: Infinity, me, readBy: 0 });
  if (root && lines[0]?.type === 'day' && isSameDay(lines[0].ms, root.tsMs ?? 0)) lines.shift();
  const unread = messages.find((message) => message.seq > readSeq && !isReadBySending(message, me) && !message.deleted);
  return lines.flatMap((line) =>
    line.type === 'message' && line.message === unread
      ? [/** @type {const} */ ({ key: 'new', type: 'new' }), { ...line, isNext: false }]
      : line,
  );
}

/** @param {Model} model @param {Chat} chat @param {Message} root */
function rootRows(model, chat, root) {
  const input = { messages: [root], atStart: true, atEnd: true, pending: [], seen: Infinity, me: model.me, readBy: 0 };
  const loaded = model.thread.lines.filter((one) => one.thread && !(one.deleted && model.hasThreads)).length;
  return html`${hasVanished(root) ? nothing : messageRows(model, chat, linesOf(input), root.seq)}<p
    class="divider">${t.replyCount(Math.max(replyCount(model, root), loaded))}</p>`;
}

/** Renders the button in the panel's header. @param {Model} model @param {Chat} chat */
export function followButton(model, chat) {
  if (!model.hasThreads || chat.role === 'none') return nothing;
  const root = openRoot(model);
  const isOn = Boolean(model.followed(root));
  const toggle = () => model.client.followThread(chat.id, root, !isOn).catch((error) => showError(model, error));
  return html`<button id="thread-follow" class="plain" type="button" title=${isOn ? t.unfollowHint : t.followHint} @click=${toggle}>${isOn ? t.unfollowThread : t.followThread}</button>`;
}

/** @param {Model} model @param {Chat} chat */
export function threadPanel(model, chat) {
  const replies = repliesOf(model);
  const state = model.state(State);
  if (replies.show(openRoot(model))) threadAnchor(model).pin();
  else if (!state.hadEnd) threadAnchor(model).isPinned = false; // the next page is no new reply
  const { thread } = model;
  const { atStart, atEnd } = thread;
  state.hadEnd = atEnd;
  const root = thread.find(replies.root) ?? model.messageAt(chat.id, replies.root) ?? undefined;
  const isGone = !root && atStart && !replies.isBusy && !replies.isMissing;
  /** @type {(page: 'earlier' | 'later' | 'latest', label: string) => unknown} */
  const button = (page, label) =>
    html`<button id="thread-${page}" class="plain wide" type="button" @click=${() => showMore(model, page)}>${label}</button>`;
  return html`<div class="thread" data-drop=${t.dropHere}><div id="thread-messages" class="messages ${chat.kind === 'group' ? 'in-group' : ''}" role="log" aria-live="off" tabindex="0"
    aria-label=${t.replies} aria-busy=${replies.isBusy} @scroll=${() => onScroll(model)} @click=${(/** @type {Event} */ e) => onClick(model, e)}>
    ${root ? rootRows(model, chat, root) : nothing}${isGone ? html`<p class="event">${t.rootGone}</p>` : nothing}
    ${atStart ? nothing : button('earlier', t.earlierReplies)}
    ${messageRows(model, chat, replyLines(model, root), replies.root)}
    ${replies.isMissing ? html`<p class="event">${t.repliesLater}</p>` : nothing}
    ${atEnd ? nothing : [button('later', t.laterReplies), button('latest', t.latest)]}
    </div>${isWide(model) ? nothing : model.encryption.value?.chatNotices(chat)}${threadComposer(model, chat, replies.root, () => showLatest(model))}</div>`;
}
