// Scroll anchoring for the message list. Visible messages stay in place when content above or below changes, and a list
// that is scrolled to the end stays at the end.
import { model } from './model.js';
import { $ } from './text.js';

/** @typedef {import('./types.js').Callback} Callback */

const NEAR_PX = 80;

let shown = ''; // the chat that was rendered last
let wasAtEnd = true; // whether the list was at the end before the last resize
let hadEnd = false; // whether the chat's newest message was among the loaded ones at the last render

const isSelecting = (/** @type {Element} */ box) => {
  const selection = getSelection();
  return selection !== null && !selection.isCollapsed && box.contains(selection.anchorNode);
};

export function isNearEnd() {
  const box = $('messages');
  return box.scrollHeight - box.scrollTop - box.clientHeight < NEAR_PX;
}
/** Returns true if the newest message is visible. */
export const isAtEnd = () => model.timeline.atEnd && isNearEnd();

/**
 * Returns the first visible row.
 * @param {HTMLElement} box
 */
function firstInView(box) {
  const top = box.scrollTop + box.offsetTop;
  const lines = /** @type {HTMLElement[]} */ ([...box.querySelectorAll('[data-seq]')]);
  let [low, high] = [0, lines.length]; // binary search; the rows are in vertical order
  while (low < high) {
    const middle = (low + high) >> 1;
    if (lines[middle].offsetTop + lines[middle].offsetHeight > top) high = middle;
    else low = middle + 1;
  }
  return lines[low];
}

model.inView = () => {
  const box = $('messages');
  const line = box && firstInView(box);
  return line
    ? { seq: Number(line.dataset.seq), px: box.scrollTop + box.offsetTop - line.offsetTop }
    : { seq: 0, px: 0 };
};

/**
 * Records the scroll position before a render.
 * @returns {Callback} Call it after the render to restore the position.
 */
export function captureScroll() {
  const old = $('messages');
  const line = old && firstInView(old);
  const top = line?.offsetTop ?? 0;
  const isStuck = !old || shown !== model.openId || (hadEnd && isNearEnd() && !isSelecting(old));
  return () => {
    const box = $('messages');
    shown = model.openId;
    if (!box) return;
    if (model.place !== '' && model.timeline.isLoaded) goToPlace(box);
    else if (isStuck) box.scrollTop = box.scrollHeight;
    else if (line?.isConnected) box.scrollTop += line.offsetTop - top;
    hadEnd = model.timeline.atEnd;
    updateAtEnd();
  };
}

/** @param {HTMLElement} box */
function goToPlace(box) {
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
    line.scrollIntoView({ block: 'start' });
  } else {
    line.scrollIntoView({ block: 'center' });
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

/** Records whether the list is scrolled to the end. A list at the end scrolls automatically to show new messages. */
export function updateAtEnd() {
  wasAtEnd = isNearEnd();
  const isFollowed = isAtEnd();
  if (isFollowed !== model.isFollowed) model.changed();
  model.isFollowed = isFollowed;
}

// Keeps the list at the end when its height changes, for example for the on-screen keyboard or a taller composer.
const sizes = new ResizeObserver(() => {
  const box = $('messages');
  if (!box) return;
  if (wasAtEnd && model.place === '') box.scrollTop = box.scrollHeight;
  // Check again whether the list is at the end, because the resize may have made the newest message visible.
  updateAtEnd();
});
/** @type {Element | null} */
let sized = null;
export function observeResize() {
  const box = $('messages');
  if (box === sized) return;
  if (sized) sizes.unobserve(sized);
  if (box) sizes.observe(box);
  sized = box;
}
