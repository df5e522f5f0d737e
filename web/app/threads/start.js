// The parts of threads that every chat needs: opening the panel, the summary under a root, and the unread badges. The
// panel, the bar and the list of threads load on demand. `model.panel` is "thread-12" while the thread of message 12 is
// open.
import { offerFocus } from '../focus.js';
import { formatTimestamp } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { threadKey } from '../media/files.js';
import { isRemoved } from '../menus.js';
import { isWide, openPanel } from '../open.js';
import { showToast, viewsOf } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';
import { shownDraft } from '../../client/view/posting.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../../client/index.js').Message} Message */

/** @type {OnDemand<typeof import('./thread.js')>} */
export const threadModule = new OnDemand((query) => importModule(() => import('./thread.js'), query));

/** @param {Model} model */
export const threadViews = (model) => viewsOf(model, threadModule);

/**
 * The thread that the user has selected in a <parley-chat-list>. It waits for the page to show its chat.
 * @type {WeakMap<Model['client'], {chat: string, thread: number}>}
 */
export const selectedThreads = new WeakMap();

/** Returns the seq of the open thread's root, or 0. */
export const openRoot = (/** @type {Model} */ model) => Number(/^thread-(\d+)$/.exec(model.panel)?.[1] ?? 0);

/** @param {Model} model @param {number} root @param {number} [at] The seq of a reply to scroll to. */
export async function openThread(model, root, at = 0) {
  model.threadPlace = at;
  openPanel(model, `thread-${root}`);
  model.changed();
  if (!(await threadModule.load())) showToast(model, model.loadProblem);
  setTimeout(() => isWide(model) && offerFocus(model, model.dom.byId('thread-text')));
}

/** @param {{unread?: number, mentions?: number}} [counts] */
export const threadBadges = ({ unread, mentions } = {}) =>
  html`${mentions ? html`<span class="badge" role="img" aria-label=${t.mentionsYou}>@</span>` : nothing}${
    unread
      ? html`<span class="badge" role="img" aria-label=${t.unread(unread)}>${unread > 99 ? '99+' : unread}</span>`
      : nothing
  }`;

/** Returns a thread's draft, or '' while its composer shows it. @param {Model} model @param {string} chat @param {number} root */
export function threadDraft(model, chat, root) {
  const draft = chat === model.openId && root === openRoot(model) ? '' : model.drafts.localText(threadKey(chat, root));
  const known = draft && model.client.chat(chat);
  return known ? shownDraft(model, known, draft) : '';
}

/** Returns the roots of a chat's threads that have a draft. @param {Model} model @param {string} chat */
export const draftRoots = (model, chat) =>
  model.drafts.localKeys.flatMap((key) => {
    const root = Number(key.slice(chat.length));
    return key === threadKey(chat, root) && threadDraft(model, chat, root) ? root : [];
  });

export const draftSign = () =>
  html`<span class="sign draft-sign" role="img" aria-label=${t.threadDraft} title=${t.threadDraft}>${icon('pencil')}</span>`;

/** @param {Model} model @param {Message} root */
export const replyCount = (model, { replies = 0, deletedReplies = 0 }) =>
  model.hasThreads ? replies - deletedReplies : replies;

/**
 * Renders the summary under a thread's root. A page cannot remove it while it is the only way to the replies.
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} root
 */
export function threadSummary(model, chat, root) {
  const { hasThreads } = model;
  const count = replyCount(model, root);
  const draft = threadDraft(model, chat.id, root.seq);
  if (!(count || draft) || !model.has('threads') || (!hasThreads && isRemoved(model, 'thread', chat, root)))
    return undefined;
  const lastMs = hasThreads && root.lastReplyMs;
  const title = lastMs ? `${t.allReplies} · ${t.lastReply(formatTimestamp(lastMs))}` : t.allReplies;
  return html`<button class="thread-link" type="button" title=${title} @click=${() => openThread(model, root.seq)}>${icon('message-square-text')}<b>${t.replyCount(count)}</b>
    ${draft ? draftSign() : nothing}${threadBadges(model.followed(root.seq))}</button>`;
}

/** Returns the threads with unread replies, newest first. @param {Model} model @param {string} [id] Only this chat's. */
export const unreadThreads = ({ hasThreads, client }, id) =>
  hasThreads ? client.threads.filter(({ chat, unread }) => unread && (id ?? chat) === chat) : [];

/** @type {OnDemand<typeof import('./bar.js')>} */
const barModule = new OnDemand((query) => importModule(() => import('./bar.js'), query));

/** Renders the bar above the messages that leads to the chat's threads. @param {Model} model */
export const threadBar = (model) => (model.hasThreads && model.chat ? viewsOf(model, barModule)?.bar(model) : nothing);

/** @param {Model} model */
export function startThreads(model) {
  model.openThread = (root, at) => void openThread(model, root, at);
}
