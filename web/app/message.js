// Renders the rows of the message list: message bubbles, pending messages, system events and separators.
import { truncate } from '../client/text.js';
import { annotationDeps, buttonCard, isTranslated, translationParts } from './annotations.js';
import { arePhotos, attachments, attachmentDeps, thumbnail } from './media/attachments.js';
import { restoreToComposer } from './composer.js';
import { asChat, clearComposer } from './corrections.js';
import { trustMark } from './encryption/start.js';
import {
  asAttachments,
  cancelUpload,
  discardUpload,
  restoreFiles,
  retryUpload,
  threadKey,
  uploadOf,
  outgoingMessages,
} from './media/files.js';
import { linkCard } from './media/link_card.js';
import { isEdited, isTextWithheld } from '../client/view/media/metadata.js';
import { icon } from './icons.js';
import { guard, html, nothing, repeat } from './lit.js';
import { daysOf, foldLines, hasVanished, linesOf, runText } from '../client/view/lines.js';
import { isFromBlocked } from '../client/view/blocked.js';
import { quotedMessage } from '../client/view/shown.js';
import { isReactRemoved } from './menus.js';
import { aliasOf } from '../client/view/names.js';
import { bubbleId, hoverBar, hoverBarKey } from './navigation/hover_bar.js';
import { pollViews } from './polls/start.js';
import { avatar, showError, showToast } from './text.js';
import { Pacer } from './text/pacer.js';
import { isLoneEmoji } from '../client/view/text/parser.js';
import { reactionChips, shownReactions } from './text/reactions.js';
import { richText } from './text/rich_text.js';
import { streamStatus } from './text/streaming.js';
import { threadDraft, threadModule, threadSummary } from './threads/start.js';
import { t } from '../client/view/texts.js';
import {
  authorLabel,
  formatTime,
  formatDay,
  formatDeadline,
  formatFullTime,
  describe,
  errorMessage,
  formatSize,
  textOf,
  personLabel,
  viaLabel,
} from '../client/view/format.js';
import { markOf } from '../client/view/marks.js';
import { forwardedContent } from '../client/view/unsent.js';
import { hue } from '../client/view/avatars.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */
/** @typedef {import('../client/index.js').Pending} Pending */

const MARKS = {
  sending: icon('clock'),
  sent: icon('check'),
  delivered: icon('check-check'),
  read: icon('check-check'),
};
const MARK_SPACE = '\u2003\u2002'; // as wide as a message's status icon
const LONG = 3000; // longer messages are collapsed to this many characters
const EXPANDED_MAX = 50; // blocked users' messages that one click shows

class State {
  /** @type {Set<string>} IDs of long messages that the user has expanded. */
  whole = new Set();
}

/** An own message keeps the ID that it had while pending. @param {Model} model @param {Message} message */
const idOf = ({ me }, { chat, seq, sender, clientMsgId }) => (sender === me && clientMsgId) || `${chat} ${seq}`;
/** @param {Model} model @param {string} id */
function showWhole(model, id) {
  model.state(State).whole.add(id);
  model.changed();
}

// ---- parts of a message ----

/**
 * Returns the message that a quote refers to, which has the attachments and translations that the quote lacks. Loads
 * the message if the quote has no text, or may have a translation.
 * @param {Model} model
 * @param {import('../client/index.js').Quote} quote
 */
function originalOf(model, { seq = 0, sender, body, deleted }) {
  if (deleted) return undefined;
  return model.find(seq) ?? (sender && (!body || isTranslated(model)) ? model.messageAt(model.openId, seq) : undefined);
}

/** @param {Model} model @param {import('../client/index.js').Quote} quote */
function quoted(model, quote) {
  const { seq, deleted, expiresMs, sender } = quote;
  const isBlocked = isFromBlocked(model, { ...quote, chat: model.openId }) || isFromBlocked(model, model.find(seq));
  const original = isBlocked ? undefined : originalOf(model, quote);
  const text = isBlocked ? t.blockedMessage : textOf(quotedMessage(quote, original));
  return html`<button class="quote" type="button" data-go=${deleted && expiresMs ? nothing : seq}>${thumbnail(model, original)}<span class="who">${sender ? authorLabel(model.names, model.me, quote) : t.reply}</span><span
  class="quoted" dir="auto">${text || '…'}</span></button>`;
}

// Matches right-to-left scripts. Each paragraph of a message has its own text direction, so a right-to-left last
// paragraph could overlap the timestamp. A message that has several paragraphs and matches this pattern therefore
// gets its timestamp on a separate line.
const RIGHT_TO_LEFT = /[\p{Script=Arabic}\p{Script=Hebrew}]/u;

/**
 * @param {Model} model
 * @param {string} id
 * @param {string} text
 * @param {{author?: string, time?: string, lang?: string, message?: Partial<Message>}} [around] `time` is placed after the last line if it fits.
 */
function body(model, id, text, { author = '', time = '', lang, message } = {}) {
  const isCut = text.length > LONG && !model.state(State).whole.has(id) && !message?.stream; // a reader follows a stream's end
  const isMixed = text.includes('\n') && RIGHT_TO_LEFT.test(text);
  return html`<div class="body" ?data-large=${!author && !message?.attachments && isLoneEmoji(text)} dir="auto" lang=${lang ?? nothing} data-time=${time && !isCut && !isMixed ? time : nothing}>${author}${richText(model, isCut ? `${truncate(text, LONG)}…` : text, message)}${
    isCut
      ? html`<button class="plain whole" type="button" @click=${() => showWhole(model, id)}>${t.showAll}</button>`
      : ''
  }</div>`;
}

/** @param {Model} model @param {import('./media/files.js').Upload} upload @param {number} root */
function progress(model, upload, root) {
  const { sent, size } = upload;
  const words = sent > 0 ? t.sentOf(formatSize(sent), formatSize(size)) : formatSize(size);
  return html`<div class="upload"><progress max=${size} .value=${sent} aria-label=${t.filesOnWay}></progress><span>${words}</span>
    <button class="plain cancel" type="button" @click=${() => editAndResend(model, upload.item, root)}>${t.cancel}</button></div>`;
}

/** @param {keyof typeof MARKS | ''} mark */
const tick = (mark) =>
  mark
    ? html` <span class="mark ${mark}" role="img" aria-label=${t.marks[mark]} title=${t.marks[mark]}>${MARKS[mark]}</span>`
    : nothing;

/** @param {number} expiresMs */
function timerMark(expiresMs) {
  const label = t.disappearsAt(formatDeadline(expiresMs));
  return html`<span class="expires" role="img" aria-label=${label} title=${label}>${icon('timer')}</span> `;
}

// ---- messages ----

/**
 * Renders a message bubble. Pending and stored messages share this template, so the DOM node and any text selection in
 * it survive the server's confirmation.
 * @param {import('./types.js').BubbleParts} parts
 */
const bubble = ({
  classes,
  seq,
  root,
  sender,
  author,
  trust,
  origin,
  quote,
  text,
  poll,
  annotations,
  extra,
  status,
  isBusy,
  photos,
  attachments,
  reactions: below,
  link,
  time,
  date,
  expiresMs,
  mark = '',
  after,
}) => html`<div
  class="bubble ${classes.filter(Boolean).join(' ')}" part="message${classes.includes('mine') ? ' own-message' : ''}${classes.includes('gone') ? ' deleted-message' : ''}" data-seq=${seq ?? nothing} id=${seq ? bubbleId(seq, root) : nothing} aria-busy=${isBusy || nothing}>${sender || html`<span class="said" data-author=${author}></span>`}${trust}${origin}${quote}${photos}${text}${poll}${annotations}${extra}${status}${attachments}${below}${link}<div
  class="meta" title=${date ?? nothing} aria-live=${seq ? nothing : 'polite'}>${expiresMs ? timerMark(expiresMs) : nothing}${time}${tick(mark)}</div>${after}</div>`;

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 * @param {boolean} isNext
 * @param {number} root The first message of the thread, if the row is in the thread panel; otherwise 0.
 */
function stored(model, chat, message, isNext, root) {
  const { me, names } = model;
  const { seq, sender, deleted, forwarded, quote, expiresMs, tsMs = 0 } = message;
  const isMine = sender === me;
  const isAction = message.contentType === 'text/x-irc-action';
  const isForMe = !isMine && (message.mentionAll || message.mentions?.includes(me));
  const isPlaceholder = Boolean(deleted || message.undecryptable);
  const note = isTextWithheld(message) ? t.textUnavailable : undefined;
  const classes = [
    isMine && 'mine',
    isForMe && 'for-me',
    isAction && 'action',
    (isPlaceholder || note) && 'deleted',
    deleted && 'gone',
    isNext && 'next',
  ];
  const time = isEdited(message) ? `${t.edited} ${formatTime(tsMs)}` : formatTime(tsMs);
  const date = formatFullTime(tsMs);
  const mark = model.isWaiting(seq) ? 'sending' : isMine && model.has('receipts') ? markOf(chat, message) : '';
  const withMark = `${expiresMs ? MARK_SPACE : ''}${time}${mark ? MARK_SPACE : ''}`;
  const link = root ? undefined : threadSummary(model, chat, message);
  const isInChatToo = root && model.hasThreads && message.thread && !message.threadOnly;
  const status = streamStatus(model, chat, message);
  const card = linkCard(model, message);
  const extra = isPlaceholder ? undefined : model.cards?.render('renderExtra', message, root);
  const custom = isPlaceholder ? undefined : model.cards?.render('renderMessage', message, root);
  const translation = custom ? undefined : translationParts(model, message);
  const shown = translation?.shown ?? message;
  const buttons = buttonCard(model, chat, message);
  const via = viaLabel(message);
  const poll = custom ? undefined : pollViews(model, message)?.pollParts(model, shown, message);
  const isPhoto = !(isPlaceholder || custom || extra) && arePhotos(model, message.attachments, message);
  const files = message.attachments && attachments(model, message.attachments, message);
  const hasText = !isPhoto || message.body || isAction || note;
  const hasReactions = !poll && model.has('reactions') && shownReactions(model, message).length > 0;
  const isTextLast =
    !(poll || translation || buttons || extra || card || status) &&
    (isPhoto || !message.attachments?.length) &&
    !hasReactions &&
    !link;
  const isEmoji =
    !(custom || translation || buttons || extra || status || files || quote || via || forwarded || isAction) &&
    isLoneEmoji(message.body ?? '');
  const alias = aliasOf(message);
  const author = personLabel(names, me, message);
  const from =
    !isMine &&
    !isNext &&
    (chat.kind === 'group' || alias) &&
    html`${chat.kind === 'group' ? avatar(model, { id: sender, name: alias || names.of(sender) }) : nothing}<div part="sender" class="sender hue-${hue(sender)}" title=${sender}>${alias || names.labelOf(sender)}</div>`;
  if (isPlaceholder)
    return bubble({
      classes,
      seq,
      root,
      sender: from,
      author,
      text: body(model, idOf(model, message), textOf(message), { time: link ? '' : withMark }),
      link,
      time,
      date,
      mark,
    });
  return bubble({
    classes: [...classes, isEmoji && 'emoji', isPhoto && 'photo', !hasText && isTextLast && 'bare'],
    seq,
    time,
    date,
    mark,
    root,
    sender: from,
    author,
    expiresMs,
    trust: trustMark(chat, message),
    origin: [via, forwarded && t.forwardedFrom(authorLabel(names, me, forwarded)), isInChatToo && t.sentToChat].map(
      (words) => (words ? html`<div class="forwarded">${words}</div>` : nothing),
    ),
    quote: quote && quote.seq !== root ? quoted(model, quote) : undefined,
    text:
      custom ??
      (hasText
        ? body(model, idOf(model, message), note ?? poll?.question ?? shown.body ?? '', {
            author: isAction ? `${alias || names.publicOf(sender)} ` : '',
            time: isTextLast && !isEmoji ? withMark : '',
            lang: translation?.lang,
            message: shown,
          })
        : undefined),
    poll: poll?.view,
    annotations: [translation?.view, buttons],
    extra,
    status,
    isBusy: message.stream === 'open',
    photos: isPhoto ? files : undefined,
    attachments: [isPhoto ? undefined : files, card],
    reactions: hasReactions ? reactionChips(model, message, isReactRemoved(model, chat, message)) : undefined,
    link,
    after: hoverBar(model, chat, message, root),
  });
}

/** Stops a waiting message. Returns false if that is too late. @param {Model} model @param {Pending} item */
async function withdraw(model, { id }) {
  const isStopped = await model.unsent.withdraw(id).catch(() => false);
  if (!isStopped) showToast(model, t.mayBeSent);
  return isStopped;
}

/**
 * Moves a waiting, failed or still uploading message back into the composer, with its reply target and attachments. A reply
 * that is shown in the thread panel, or that must stay in its thread, moves into the thread's composer.
 * @param {Model} model
 * @param {Pending} item
 * @param {number} shownIn The root of the thread, if the row is in the thread panel; otherwise 0.
 */
export async function editAndResend(model, item, shownIn) {
  const chat = model.shownChat;
  if (!chat) return;
  // A restore from backup may have given the seq of the reply target to another message.
  const fields = item.error?.name === 'not_found' ? { body: item.fields.body } : item.fields;
  let root = shownIn;
  if (!root && fields.threadOnly && model.hasThreads) {
    const [replied, views] = await Promise.all([
      model.fetchMessage(chat.id, fields.replyTo).catch(() => {}),
      threadModule.load(),
    ]);
    if (!views || chat.id !== model.openId) return;
    root = replied?.thread || fields.replyTo;
  }
  const upload = uploadOf(model, item);
  if (!upload && !item.error && !(await withdraw(model, item))) return;
  const key = root ? threadKey(chat.id, root) : chat.id;
  clearComposer(model, root ? asChat(key) : chat);
  if (upload) cancelUpload(model, upload, key);
  else restoreFiles(model, item, key);
  if (root)
    threadModule.value?.restoreToThread(model, chat.id, root, { threadOnly: item.fields.threadOnly, ...fields });
  else restoreToComposer(model, chat, fields);
  if (!upload && item.error) model.unsent.discard(item.id).catch((error) => showError(model, error));
}
/**
 * Sends a rejected message again, unchanged.
 * @param {Model} model
 * @param {Pending} item
 */
function retry(model, { id, type, fields }) {
  model.unsent.discard(id).catch((error) => showError(model, error));
  if (type === 'send') model.send(model.newMessageId(), fields);
  else model.unsent.submit({ id: model.newMessageId(), type, fields, atMs: Date.now() });
}
/** @param {Model} model @param {Pending} item */
function sendUnencrypted(model, item) {
  const upload = uploadOf(model, item);
  model.conversions.continueUnencrypted(item.fields);
  if (upload) retryUpload(model, upload);
  else retry(model, item);
}
/** @param {Model} model @param {Pending} item */
function drop(model, item) {
  const upload = uploadOf(model, item);
  if (upload) discardUpload(model, upload);
  else if (item.error) model.unsent.discard(item.id).catch((error) => showError(model, error));
  else withdraw(model, item);
}

/** The composer cannot hold a forward or a poll. @param {Pending} item */
export const fitsComposer = ({ fields }) => !fields.forward && !fields.poll;

/** Renders the choices for a message that is waiting or has failed. @param {Model} model @param {Pending} item @param {number} root */
function unsentActions(model, item, root) {
  /** @param {string} name @param {string} label @param {(model: Model, item: Pending, root: number) => unknown} run */
  const button = (name, label, run) =>
    html`<button class="plain ${name}" type="button" @click=${() => run(model, item, root)}>${label}</button>`;
  const resend = model.conversions.needsConsent(item)
    ? button('unencrypted', t.sendUnencrypted, sendUnencrypted)
    : [
        uploadOf(model, item) || !item.error ? nothing : button('retry', t.retry, retry),
        fitsComposer(item) ? button('again', t.writeAgain, editAndResend) : nothing,
      ];
  return html`<div class="actions">${resend}${button('discard', t.discard, drop)}</div>`;
}

/**
 * @param {Model} model
 * @param {Pending} item
 * @param {number} root
 */
function waiting(model, item, root) {
  const { id, atMs, error, delay } = item;
  const { forward } = item.fields;
  /** @type {Pending['fields']} */
  const fields = forward ? forwardedContent(forward, model.sourceOf(item)) : item.fields;
  const problem = error ?? delay;
  const upload = uploadOf(model, item);
  const files = upload ? asAttachments(upload.files) : fields.attachments;
  const replied = fields.replyTo && fields.replyTo !== root ? model.find(fields.replyTo) : undefined;
  const question = model.conversions.needsConsent(item) && `${t.encryptionNotOn} ${t.sendUnencryptedAsk}`;
  const reason = problem && (problem.name === 'files_lost' ? problem.message : errorMessage(problem));
  const time = problem ? `${formatTime(atMs)} ${question || reason}` : formatTime(atMs);
  const from = fields.forwarded && t.forwardedFrom(authorLabel(model.names, model.me, fields.forwarded));
  const origin = item.type === 'send' ? from : t.editMessage;
  const isPhoto = arePhotos(model, files);
  const hasActions = error || (!upload && model.unsent.canWithdraw(item));
  const isEmoji = !problem && !files && !replied && !from && isLoneEmoji(fields.body ?? '');
  const hasText = !isPhoto || fields.body;
  const poll = pollViews(model, fields)?.pollParts(model, fields);
  const isInline = !hasActions && !poll && !isEmoji && (!files || (isPhoto && !upload));
  return bubble({
    classes: [
      'mine',
      error && 'failed',
      isEmoji && 'emoji',
      isPhoto && 'photo',
      !hasText && !problem && !upload && !hasActions && 'bare',
    ],
    author: t.You,
    origin: origin && html`<div class="forwarded">${origin}</div>`,
    quote: replied && quoted(model, replied),
    text: hasText
      ? body(model, id, poll?.question ?? fields.body ?? '', {
          time: isInline ? `${time}${MARK_SPACE}` : '',
          message: fields,
        })
      : undefined,
    poll: poll?.view,
    [isPhoto ? 'photos' : 'attachments']: files && attachments(model, files),
    time,
    mark: error ? '' : 'sending',
    after: hasActions ? unsentActions(model, item, root) : upload && progress(model, upload, root),
  });
}

// ---- message list ----

/** @param {Model} model @param {import('../client/view/lines.js').Run} run */
function runRow(model, run) {
  const { messages, isBlocked } = run;
  const expand = (/** @type {Event} */ e) => {
    /** @type {HTMLElement | null} */ (/** @type {Element} */ (e.target).closest('.messages'))?.focus(); // the button disappears
    for (const { chat, seq } of messages.slice(-EXPANDED_MAX)) model.expanded.add(`${chat} ${seq}`);
    model.changed();
  };
  return html`<div class="event run" part=${isBlocked ? 'blocked-message' : 'deleted-message'} data-from=${messages[0].seq} data-seq=${messages.at(-1)?.seq}>${runText(run)}${
    isBlocked ? html` <button class="plain" type="button" @click=${expand}>${t.showBlocked}</button>` : nothing
  }</div>`;
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {import('../client/view/lines.js').Line} line
 * @param {number} root
 */
function draw(model, chat, line, root) {
  switch (line.type) {
    case 'day':
      return html`<div class="day" part="day"><span>${formatDay(line.ms)}</span></div>`;
    case 'new':
      return html`<div class="first-new">${t.newMessages}</div>`;
    case 'event': {
      const { message } = line;
      const isSystemText = message.kind === 'text' && !message.deleted;
      const custom = isSystemText && model.cards?.render('renderMessage', message, root);
      const extra = isSystemText ? model.cards?.render('renderExtra', message, root) : nothing;
      const text = custom || describe({ previousRules: line.rules, ...message }, model.names, model.me, chat.channel);
      return html`<div class="event" data-seq=${message.seq}>${text}${extra}${trustMark(chat, message)}</div>`;
    }
    case 'readBy':
      return html`<div class="read-by">${t.readBy(line.count)}</div>`;
    case 'run':
      return runRow(model, line);
    case 'pending':
      return waiting(model, line.item, root);
    default:
      return stored(model, chat, line.message, line.isNext, root);
  }
}

/**
 * Returns the values that a row is rendered from. lit-html's guard() re-renders the row only if one of them changes.
 * @param {Model} model
 * @param {Chat} chat
 * @param {import('../client/view/lines.js').Line} line
 */
function rowDeps(model, chat, line) {
  const state = model.state(State);
  const { names, me } = model;
  switch (line.type) {
    case 'day':
      return [formatDay(line.ms)];
    case 'event':
      return [line.message, line.rules, names.version, chat.channel];
    case 'readBy':
      return [line.count, names.version];
    case 'run':
      return [line.type, runText(line)];
    case 'new':
      return [line.key, names.version];
    case 'pending':
      return [
        line.item.id,
        line.item.error,
        pollViews(model, line.item.fields),
        line.item.delay?.name,
        model.unsent.canWithdraw(line.item),
        Boolean(uploadOf(model, line.item)),
        line.item.fields.replyTo && model.find(line.item.fields.replyTo),
        model.sourceOf(line.item),
        uploadOf(model, line.item)?.sent,
        state.whole.has(line.item.id),
        names.version,
      ];
    default: {
      const original = line.message.quote && originalOf(model, line.message.quote);
      return [
        line.message,
        line.message.reactions && model.has('reactions') && JSON.stringify(shownReactions(model, line.message)),
        model.isWaiting(line.message.seq),
        line.message.stream === 'open' && model.state(Pacer).version,
        line.isNext,
        pollViews(model, line.message)?.hasEnded(model, line.message),
        pollViews(model, line.message)?.lacksVotes(model),
        line.message.replies && model.followed(line.message.seq),
        threadDraft(model, chat.id, line.message.seq),
        names.version,
        line.message.sender === me && markOf(chat, line.message),
        state.whole.has(idOf(model, line.message)),
        original,
        original && attachmentDeps(model, original),
        attachmentDeps(model, line.message),
        ...annotationDeps(model, chat, line.message),
      ];
    }
  }
}

/** @param {Model} model @param {Chat} chat */
export function messageList(model, chat) {
  const { timeline, seen, me, readBy } = model;
  // A rejected reply is also shown here, because the user may have closed its thread.
  const pending = outgoingMessages(model).filter(({ fields, error }) => error || !model.staysInThread(fields));
  const hasRead = model.has('receipts') && chat.kind === 'group' && !chat.channel && readBy.seq === chat.last?.seq;
  const all = linesOf({
    messages: timeline.lines.filter((message) => !hasVanished(message)),
    atStart: timeline.atStart,
    atEnd: timeline.atEnd,
    pending,
    seen,
    readSeq: model.readSeq,
    unreadSeq: model.unreadSeq,
    me,
    readBy: hasRead ? readBy.count : 0,
  });
  const shown = model.has('events') ? all : all.filter((line) => line.type !== 'event' || line.message.kind === 'text');
  return messageRows(model, chat, shown);
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {import('../client/view/lines.js').Line[]} all
 * @param {number} [root] The first message of the thread, for the rows of the thread panel.
 */
export function messageRows(model, chat, all, root = 0) {
  const buttons = model.chat && hoverBarKey(model, chat); // the page's `actions` must not see a placeholder
  const look = (/** @type {import('../client/view/lines.js').Line} */ line) =>
    guard(
      [buttons, root, model.allows('reactions'), model.hasThreads, chat.encrypted, ...rowDeps(model, chat, line)],
      () => draw(model, chat, line, root),
    );
  const keyOf = (/** @type {{key: string}} */ { key }) => key;
  // A date label sticks to the top only within its day's element, so the next day pushes it out of view.
  const day = (/** @type {import('../client/view/lines.js').Day} */ { lines }) =>
    html`<div>${repeat(lines, keyOf, look)}</div>`;
  return repeat(daysOf(foldLines(all, model.isCollapsed)), keyOf, day);
}
