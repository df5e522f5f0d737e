// The thread panel: a message and all replies to it. The replies also stay in the chat. `model.panel` is "thread-12"
// while the thread that starts at seq 12 is open.
import { icon } from '../icons.js';
import { linesOf } from '../lines.js';
import { html, nothing } from '../lit.js';
import { uploading } from '../media/files.js';
import { messageRows } from '../message.js';
import { model } from '../model.js';
import { isWide, openPanel } from '../open.js';
import { $ } from '../text.js';
import { t } from '../texts.js';
import { PAGE, Timeline } from '../timeline.js';
import { hasThreadDraft, resizeThreadComposer, threadComposer } from './thread_composer.js';

/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../../client/index.js').Message} Message */

const NEAR_PX = 80;

let shown = { chat: '', root: 0 }; // the thread that model.thread holds
let isMissing = false; // the server did not answer, so only the replies loaded in the chat are shown
let isFollowed = true; // the list is scrolled to the end

/** Returns the seq of the open thread's first message, or 0. */
export const openRoot = () => Number(/^thread-(\d+)$/.exec(model.panel)?.[1] ?? 0);

/**
 * If the unsent message is a reply in the open thread, returns the seq of that thread's first message. Otherwise 0.
 * @param {import('../../client/index.js').Pending} item
 */
export const openRootOf = ({ fields: { replyTo } }) =>
  replyTo === shown.root || model.thread.find(replyTo) ? shown.root : 0;

/** @param {Pick<Message, 'seq' | 'thread'>} message Any message of the thread. */
export function openThread({ seq, thread }) {
  openPanel(`thread-${thread || seq}`);
  setTimeout(() => isWide() && $('thread-text')?.focus());
}

/**
 * Renders the reply count of a message that starts a thread.
 * @param {Message} message
 */
export const threadLink = (message) => html`<button class="thread-link" type="button" title=${t.allReplies}
  @click=${() => openThread(message)}>${icon('message-square-text')}${t.replyCount(message.replies ?? 0)}</button>`;

const belongs = (/** @type {Message} */ { chat, seq, thread }) =>
  chat === shown.chat && (seq === shown.root || thread === shown.root);

/** @param {{before?: number}} [where] The newest replies by default. */
async function load(where = {}) {
  const { thread, client } = model;
  if (thread.isLoading) return;
  thread.startLoad(0);
  const page = await client.history(shown.chat, { thread: shown.root, limit: PAGE, ...where }).catch(() => null);
  if (thread !== model.thread) return;
  const box = $('thread-messages');
  const below = box ? box.scrollHeight - box.scrollTop : 0;
  isMissing = !page;
  for (const { sender = '', senderName } of page?.messages ?? [])
    if (!model.names.isKnown(sender)) model.names.learn(sender, senderName);
  if (!page) thread.failLoad();
  else if (where.before) thread.prependPage(page.messages, page.hasMore);
  else thread.replace(page.messages, page.hasMore);
  model.changed();
  if (box && where.before) queueMicrotask(() => (box.scrollTop = box.scrollHeight - below)); // after the render
}

/**
 * Loads the open thread into model.thread. Until the server responds, it holds the replies already loaded in the chat.
 */
function follow() {
  const root = openRoot();
  const chat = root ? model.openId : '';
  if (root === shown.root && chat === shown.chat) return;
  shown = { chat, root };
  isMissing = false;
  isFollowed = true;
  model.thread = new Timeline();
  if (!root) return;
  model.thread.replace(model.timeline.lines.filter(belongs), false);
  load();
}

export function startThreads() {
  const { client } = model;
  client.on('message', (message) => void (belongs(message) && model.thread.add(message, isFollowed)));
  client.on('changed', (message) => void (belongs(message) && model.thread.change(message)));
  client.on('connection', ({ live }) => void (live && isMissing && shown.root && load()));
  client.on('gap', ({ chat }) => void (chat === shown.chat && load()));
  client.on('reset', () => void (shown.root && load()));
  addEventListener('beforeunload', (e) => hasThreadDraft() && e.preventDefault());
  model.onChange(() => {
    follow(); // if the thread was closed, this releases its messages
    resizeThreadComposer();
    const box = $('thread-messages');
    if (box && isFollowed) box.scrollTop = box.scrollHeight;
  });
}

function onScroll() {
  const box = $('thread-messages');
  if (box) isFollowed = box.scrollHeight - box.scrollTop - box.clientHeight < NEAR_PX;
}

/** Scrolls to the message that a clicked quote refers to. */
function onClick(/** @type {Event} */ e) {
  const seq = /** @type {Element} */ (e.target).closest('[data-go]')?.getAttribute('data-go');
  if (seq) $('thread-messages').querySelector(`[data-seq="${seq}"]`)?.scrollIntoView({ block: 'center' });
}

function showLatest() {
  isFollowed = true;
  if (!model.thread.atEnd) load();
}

function showEarlier() {
  isFollowed = false;
  $('thread-messages').focus(); // the button may disappear
  load({ before: model.thread.first });
}

/** @param {Chat} chat */
export function threadPanel(chat) {
  follow();
  const { thread, me } = model;
  const { lines: messages, atStart, atEnd, isLoading } = thread;
  const { root } = shown;
  const pending = [...model.pending, ...uploading()].filter(openRootOf);
  const first = messages[0]?.seq === root ? messages[0] : undefined;
  const head = first ? 2 : 0; // the rows above the divider: a date and the first message
  const lines = linesOf({ messages, atStart, atEnd, pending, seen: Infinity, me, readBy: 0 }).map((line, i) =>
    i === head && line.type === 'message' ? { ...line, isNext: false } : line,
  );
  /** @type {(id: string, label: string, run: () => void) => unknown} */
  const button = (id, label, run) =>
    html`<button id=${id} class="plain wide" type="button" @click=${run}>${label}</button>`;
  const count = Math.max(first?.replies ?? 0, messages.length - 1);
  return html`<div class="thread" data-drop=${t.dropHere}><div id="thread-messages" class="messages ${chat.kind === 'group' ? 'in-group' : ''}" role="log" tabindex="0"
    aria-label=${t.replies} aria-busy=${isLoading} @scroll=${onScroll} @click=${onClick}>
    ${atStart ? nothing : button('thread-earlier', t.earlierReplies, showEarlier)}
    ${first ? html`${messageRows(chat, lines.slice(0, head), root)}<p class="divider">${t.replyCount(count)}</p>` : nothing}
    ${messageRows(chat, lines.slice(head), root)}
    ${isMissing ? html`<p class="event">${t.repliesLater}</p>` : nothing}
    ${atEnd ? nothing : button('thread-latest', t.latest, showLatest)}
    </div>${threadComposer(chat, root, showLatest)}</div>`;
}
