// The thread panel: a message and all replies to it. The replies also stay in the chat. `model.panel` is "thread-12"
// while the thread that starts at seq 12 is open.
import { offerFocus } from '../focus.js';
import { icon } from '../icons.js';
import { linesOf } from '../lines.js';
import { html, nothing } from '../lit.js';
import { outgoingMessages } from '../media/files.js';
import { messageRows } from '../message.js';
import { isWide, openPanel } from '../open.js';
import { followLayout, scrollToRow, threadAnchor } from '../scroll.js';
import { t } from '../texts.js';
import { hasVanished, PAGE, Timeline } from '../timeline.js';
import { hasThreadDraft, resizeThreadComposer, threadComposer } from './thread_composer.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../../client/index.js').Message} Message */

class State {
  shown = { chat: '', root: 0 }; // the thread that model.thread holds
  isMissing = false; // the server did not answer, so only the replies loaded in the chat are shown
}

/** Returns the seq of the open thread's first message, or 0. */
export const openRoot = (/** @type {Model} */ model) => Number(/^thread-(\d+)$/.exec(model.panel)?.[1] ?? 0);

/**
 * If the unsent message is a reply in the open thread, returns the seq of that thread's first message. Otherwise 0.
 * @param {Model} model
 * @param {import('../../client/index.js').Pending} item
 */
export const openRootOf = (model, { fields: { replyTo } }) =>
  replyTo === model.state(State).shown.root || model.thread.find(replyTo) ? model.state(State).shown.root : 0;

/** @param {Model} model @param {Pick<Message, 'seq' | 'thread'>} message Any message of the thread. */
export function openThread(model, { seq, thread }) {
  openPanel(model, `thread-${thread || seq}`);
  setTimeout(() => isWide(model) && offerFocus(model, model.dom.byId('thread-text')));
}

/**
 * Renders the reply count of a message that starts a thread.
 * @param {Model} model
 * @param {Message} message
 */
export const threadLink = (model, message) => html`<button class="thread-link" type="button" title=${t.allReplies}
  @click=${() => openThread(model, message)}>${icon('message-square-text')}${t.replyCount(message.replies ?? 0)}</button>`;

const belongs = (/** @type {Model} */ model, /** @type {Message} */ { chat, seq, thread }) =>
  chat === model.state(State).shown.chat &&
  (seq === model.state(State).shown.root || thread === model.state(State).shown.root);

/** @param {Model} model @param {{before?: number}} [where] The newest replies by default. */
async function load(model, where = {}) {
  const state = model.state(State);
  const { thread, client } = model;
  if (thread.isLoading) return;
  thread.startLoad(0);
  const page = await client
    .history(state.shown.chat, { thread: state.shown.root, limit: PAGE, ...where })
    .catch(() => null);
  if (thread !== model.thread) return;
  state.isMissing = !page;
  for (const message of page?.messages ?? []) model.names.learnFrom(message);
  if (!page) thread.failLoad();
  else if (where.before) thread.prependPage(page.messages, page.hasMore);
  else thread.replace(page.messages, page.hasMore);
  model.changed();
}

/**
 * Loads the open thread into model.thread. Until the server responds, it holds the replies already loaded in the chat.
 */
function follow(/** @type {Model} */ model) {
  const state = model.state(State);
  const root = openRoot(model);
  const chat = root ? model.openId : '';
  if (root === state.shown.root && chat === state.shown.chat) return;
  state.shown = { chat, root };
  state.isMissing = false;
  threadAnchor(model).pin();
  model.thread = new Timeline();
  if (!root) return;
  model.thread.replace(
    model.timeline.lines.filter((message) => belongs(model, message)),
    false,
  );
  load(model);
}

/** @param {Model} model */
export function startThreads(model) {
  const state = model.state(State);
  model.listen(
    'message',
    (message) => void (belongs(model, message) && model.thread.add(message, threadAnchor(model).isPinned)),
  );
  model.listen('changed', (message) => void (belongs(model, message) && model.thread.change(message)));
  model.listen('connection', ({ live }) => void (live && state.isMissing && state.shown.root && load(model)));
  model.listen('gap', ({ chat }) => void (chat === state.shown.chat && load(model)));
  model.listen('reset', () => void (state.shown.root && load(model)));
  addEventListener('beforeunload', (e) => hasThreadDraft(model) && e.preventDefault(), { signal: model.signal });
  model.onChange(() => {
    follow(model); // if the thread was closed, this releases its messages
    resizeThreadComposer(model);
  });
}

/** Scrolls to the message that a clicked quote refers to. */
function onClick(/** @type {Model} */ model, /** @type {Event} */ e) {
  const seq = /** @type {Element} */ (e.target).closest('[data-go]')?.getAttribute('data-go');
  const box = model.dom.byId('thread-messages');
  const row = seq && box.querySelector(`[data-seq="${seq}"]`);
  if (row) scrollToRow(box, row, 'center');
}

/** @param {Model} model */
function showLatest(model) {
  threadAnchor(model).pin();
  model.changed();
  if (!model.thread.atEnd) load(model);
}

/** @param {Model} model */
function showEarlier(model) {
  model.dom.byId('thread-messages').focus(); // the button may disappear
  load(model, { before: model.thread.first });
}

/** @param {Model} model @param {Chat} chat */
export function threadPanel(model, chat) {
  const state = model.state(State);
  follow(model);
  const { thread, me } = model;
  const { atStart, atEnd, isLoading } = thread;
  const messages = thread.lines.filter((message) => !hasVanished(message));
  const { root } = state.shown;
  const pending = outgoingMessages(model).filter((pending) => openRootOf(model, pending));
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
    aria-label=${t.replies} aria-busy=${isLoading} @scroll=${() => followLayout(model)} @click=${(/** @type {Event} */ e) => onClick(model, e)}>
    ${atStart ? nothing : button('thread-earlier', t.earlierReplies, () => showEarlier(model))}
    ${first ? html`${messageRows(model, chat, lines.slice(0, head), root)}<p class="divider">${t.replyCount(count)}</p>` : nothing}
    ${messageRows(model, chat, lines.slice(head), root)}
    ${state.isMissing ? html`<p class="event">${t.repliesLater}</p>` : nothing}
    ${atEnd ? nothing : button('thread-latest', t.latest, () => showLatest(model))}
    </div>${threadComposer(model, chat, root, () => showLatest(model))}</div>`;
}
