// The scroll positions of the open chat and its thread, across renders and changes of the layout.
import { ScrollAnchor } from './scroll_anchor.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./types.js').Callback} Callback */

class State {
  shown = ''; // the chat that was rendered last
  hadEnd = false; // whether the chat's newest message was among the loaded ones at the last render
  wasHidden = false;

  /** @param {Model} model */
  constructor(model) {
    this.chat = new ScrollAnchor(model, 'messages');
    this.thread = new ScrollAnchor(model, 'thread-messages');
  }
}

export const chatAnchor = (/** @type {Model} */ model) => model.state(State).chat;
export const threadAnchor = (/** @type {Model} */ model) => model.state(State).thread;

/** Returns false while the list cannot be measured, because it is absent, hidden or collapsed. @param {Model} model */
export const isLaidOut = (model) => Boolean(model.state(State).chat.box);

/** Returns true if the newest message is visible. @param {Model} model */
export function isAtEnd(model) {
  const { chat } = model.state(State);
  return model.timeline.atEnd && (chat.isPinned || chat.isAtEnd);
}

/** Returns the message that the user is reading, and how many pixels of it are scrolled out of view. */
function readingPosition(/** @type {Model} */ model) {
  followLayout(model);
  const [{ row, px } = {}] = model.state(State).chat.rows;
  return { seq: row?.isConnected ? Number(row.dataset.seq) : 0, px: px ?? 0 };
}

/**
 * Changes the page, and preserves the scroll positions.
 * @param {Model} model
 * @param {Callback} change
 */
export function keepScroll(model, change) {
  const { chat, thread } = model.state(State);
  followLayout(model);
  change();
  chat.restore();
  thread.restore();
  report(model);
}

/** Scrolls to `model.place`, or to the end of a chat that has just opened. Call it after a render. @param {Model} model */
export function placeChat(model) {
  const state = model.state(State);
  const { chat } = state;
  if (state.shown !== model.openId) chat.pin();
  else if (!state.hadEnd) chat.isPinned = false; // the next page of history is no new message
  state.shown = model.openId;
  state.hadEnd = model.timeline.atEnd;
  if (model.place !== '' && model.timeline.isLoaded) chat.move((box) => goToPlace(model, box));
}

/** @param {Model} model @param {HTMLElement} box The list, scrolled to its end. */
function goToPlace(model, box) {
  const { place, left, openId } = model;
  const { seq, px } = (place === 'left' && left.get(openId)) || { seq: place, px: 0 };
  model.place = '';
  const line = /** @type {HTMLElement | null} */ (
    place === 'end' ? null : place === 'new' ? box.querySelector('.first-new') : rowOf(box, Number(seq))
  );
  if (!line) {
    if (model.dom.hasSelection(box)) getSelection()?.removeAllRanges(); // it would keep the list from following
  } else if (place === 'left') {
    box.scrollTop = line.offsetTop - box.offsetTop + px;
  } else if (place === 'new') {
    // Align the unread divider with the top of the list. It leaves room for the floating date.
    scrollToRow(box, line, 'start');
  } else {
    highlightRow(box, line);
  }
}

/** Returns the row of a message, which may be a folded run. @param {Element} box @param {number} seq */
export const rowOf = (box, seq) =>
  /** @type {HTMLElement[]} */ ([...box.querySelectorAll('[data-seq]')]).find(
    ({ dataset }) => Number(dataset.from ?? dataset.seq) <= seq && seq <= Number(dataset.seq),
  );

/** Scrolls a list to one of its rows, and outlines it briefly. @param {Element} box @param {Element} row */
export function highlightRow(box, row) {
  scrollToRow(box, row, 'center');
  row.animate(
    [
      { boxShadow: '0 0 0 4px var(--accent)' },
      { boxShadow: '0 0 0 4px var(--accent)', offset: 0.6 },
      { boxShadow: '0 0 0 4px transparent' },
    ],
    2500,
  );
}

/**
 * Scrolls a list to one of its rows. scrollIntoView() would also scroll the page around an embedded chat.
 * @param {Element} box
 * @param {Element} row
 * @param {'start' | 'center'} align
 */
export function scrollToRow(box, row, align) {
  const { top, height } = row.getBoundingClientRect();
  const above =
    align === 'start' ? Number.parseFloat(getComputedStyle(row).scrollMarginTop) : (box.clientHeight - height) / 2;
  box.scrollTop += top - box.getBoundingClientRect().top - above;
}

/** Updates `model.isFollowed`, and renders a list that the page has shown again. @param {Model} model */
function report(model) {
  const state = model.state(State);
  const { wasHidden } = state;
  state.wasHidden = !isLaidOut(model);
  if (state.wasHidden) return;
  const isFollowed = isAtEnd(model);
  if (isFollowed !== model.isFollowed || wasHidden) model.changed();
  model.isFollowed = isFollowed;
}

/**
 * Accounts for what has happened outside a render: the user has scrolled, the on-screen keyboard has opened, a card has
 * grown, or the page has shown the list again. A scroll event or a render can precede the ResizeObserver's callback, so
 * all three call this first.
 * @param {Model} model
 */
export function followLayout(model) {
  const { chat, thread } = model.state(State);
  chat.update();
  thread.update();
  report(model);
}

/** @param {Model} model */
export function startScroll(model) {
  const sizes = new ResizeObserver(() => followLayout(model));
  /** @type {Element[]} */
  let observed = [];
  model.inView = () => readingPosition(model);
  model.onClose(() => sizes.disconnect());
  model.onChange(() => {
    /** @type {Element[]} */
    const wanted = model.dom.all('.messages, .messages > *');
    for (const node of observed) if (!wanted.includes(node)) sizes.unobserve(node);
    for (const node of wanted) if (!observed.includes(node)) sizes.observe(node);
    observed = wanted;
  });
}
