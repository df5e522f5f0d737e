// Scroll anchoring for the message list. Visible messages stay in place when content above or below changes, and a list
// that is scrolled to the end stays at the end.

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./types.js').Callback} Callback */

const NEAR_PX = 80;

class State {
  shown = ''; // the chat that was rendered last
  wasAtEnd = true; // whether the list was at the end when it was last measured
  hadEnd = false; // whether the chat's newest message was among the loaded ones at the last render
  wasHidden = false;
  /** @type {{size: string, scrollTop: number, line?: HTMLElement, lineTop: number, px: number} | undefined} */
  measured;
}

/** Returns false while the list cannot be measured, because it is absent, hidden or collapsed. @param {Model} model */
export function isLaidOut(model) {
  const frame = model.dom.byId('frame');
  return model.dom.byId('messages')?.clientHeight > 0 && (!frame || frame.clientHeight * frame.clientWidth > 0);
}

/** @param {Model} model */
export function isNearEnd(model) {
  const box = model.dom.byId('messages');
  return box.scrollHeight - box.scrollTop - box.clientHeight < NEAR_PX;
}
/** Returns true if the newest message is visible. */
export const isAtEnd = (/** @type {Model} */ model) => model.timeline.atEnd && isNearEnd(model);

/**
 * Returns the first visible row.
 * @param {HTMLElement} box
 */
function firstInView(box) {
  const top = box.scrollTop + box.offsetTop;
  const all = /** @type {HTMLElement[]} */ ([...box.querySelectorAll('[data-seq]')]);
  const lines = all.filter((line) => line.offsetHeight); // a page can hide rows through their parts
  let [low, high] = [0, lines.length]; // binary search; the rows are in vertical order
  while (low < high) {
    const middle = (low + high) >> 1;
    if (lines[middle].offsetTop + lines[middle].offsetHeight > top) high = middle;
    else low = middle + 1;
  }
  return lines[low];
}

/** Returns the first visible message, and how many pixels of it are scrolled out of view. */
function readingPosition(/** @type {Model} */ model) {
  followLayout(model);
  const { line, px = 0 } = model.state(State).measured ?? {};
  return { seq: line?.isConnected ? Number(line.dataset.seq) : 0, px };
}

/**
 * Records the scroll position before a render.
 * @param {Model} model
 * @returns {Callback} Call it after the render to restore the position.
 */
export function captureScroll(model) {
  const state = model.state(State);
  const old = model.dom.byId('messages');
  followLayout(model);
  const isOther = !old || state.shown !== model.openId;
  const isStuck = isOther || (state.hadEnd && state.wasAtEnd && !model.dom.hasSelection(old));
  return () => {
    const box = model.dom.byId('messages');
    state.shown = model.openId;
    state.hadEnd = model.timeline.atEnd;
    state.wasAtEnd = isStuck;
    if (!isLaidOut(model)) return;
    if (model.place !== '' && model.timeline.isLoaded) goToPlace(model, box);
    else restore(state, box, isStuck);
    measure(model, box);
  };
}

/**
 * Scrolls to the end, or back to the row that was in view when the list was last measured.
 * @param {State} state
 * @param {HTMLElement} box
 * @param {boolean} isStuck
 */
function restore({ measured, wasHidden }, box, isStuck) {
  if (isStuck) box.scrollTop = box.scrollHeight;
  else if (measured?.line?.isConnected)
    box.scrollTop = (wasHidden ? measured : box).scrollTop + measured.line.offsetTop - measured.lineTop;
}

/** @param {Model} model @param {HTMLElement} box */
function goToPlace(model, box) {
  const { place, left, openId } = model;
  const { seq, px } = (place === 'left' && left.get(openId)) || { seq: place, px: 0 };
  model.place = '';
  const line = /** @type {HTMLElement | null} */ (
    place === 'end' ? null : box.querySelector(place === 'new' ? '.first-new' : `[data-seq="${seq}"]`)
  );
  if (!line) {
    box.scrollTop = box.scrollHeight;
  } else if (place === 'left') {
    box.scrollTop = line.offsetTop - box.offsetTop + px;
  } else if (place === 'new') {
    // Align the unread divider with the top of the list. It ends up just below the sticky date label.
    scrollToRow(box, line, 'start');
  } else {
    scrollToRow(box, line, 'center');
    line.animate(
      [
        { boxShadow: '0 0 0 4px var(--accent)' },
        { boxShadow: '0 0 0 4px var(--accent)', offset: 0.6 },
        { boxShadow: '0 0 0 4px transparent' },
      ],
      2500,
    );
  }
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

const sizeOf = (/** @type {HTMLElement} */ box) => `${box.clientHeight} ${box.scrollHeight}`;

/**
 * Records the position. A list at the end scrolls automatically to show new messages.
 * @param {Model} model
 * @param {HTMLElement} box
 */
function measure(model, box) {
  const state = model.state(State);
  const { scrollTop, offsetTop } = box;
  const line = firstInView(box);
  const lineTop = line?.offsetTop ?? 0;
  const isFollowed = isAtEnd(model);
  if (isFollowed !== model.isFollowed || state.wasHidden) model.changed();
  model.isFollowed = isFollowed;
  state.measured = { size: sizeOf(box), scrollTop, line, lineTop, px: scrollTop + offsetTop - lineTop };
  state.wasAtEnd = isNearEnd(model);
  state.wasHidden = false;
}

/**
 * Accounts for what has happened outside a render: the user has scrolled, the on-screen keyboard has opened, a card has
 * grown, or the page has shown the list again. A scroll event or a render can precede the ResizeObserver's callback, so
 * all three call this first.
 * @param {Model} model
 */
export function followLayout(model) {
  const state = model.state(State);
  const box = model.dom.byId('messages');
  const { measured, wasAtEnd, wasHidden } = state;
  if (!isLaidOut(model)) {
    state.wasHidden = true;
    return;
  }
  if (measured && model.place === '' && (wasHidden || measured.size !== sizeOf(box))) {
    const hasScrolledUp = !wasHidden && box.scrollTop < measured.scrollTop - NEAR_PX && !isNearEnd(model);
    restore(state, box, wasAtEnd && !hasScrolledUp);
  }
  measure(model, box);
}

/** @param {Model} model */
export function startScroll(model) {
  const sizes = new ResizeObserver(() => followLayout(model));
  /** @type {Element[]} */
  let observed = [];
  model.inView = () => readingPosition(model);
  model.onClose(() => sizes.disconnect());
  model.onChange(() => {
    const box = model.dom.byId('messages');
    const wanted = box ? [box, ...box.children] : [];
    for (const node of observed) if (!wanted.includes(node)) sizes.unobserve(node);
    for (const node of wanted) if (!observed.includes(node)) sizes.observe(node);
    observed = wanted;
  });
}
