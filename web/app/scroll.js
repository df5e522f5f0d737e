// The place in the conversation: what one reads stays where it is when something changes above or below, and who is at the end
// stays there. conversation.js calls keepPlace() before it draws and the result after.
import { model } from './model.js';
import { $ } from './text.js';

const NEAR_PX = 80;

let shown = ''; // the chat that was drawn last
let wasAtEnd = true; // before the window, or what is above and below the messages, changed their place
let hadEnd = false; // the newest message was there

const isSelecting = (/** @type {Element} */ box) => {
  const selection = getSelection();
  return selection !== null && !selection.isCollapsed && box.contains(selection.anchorNode);
};

export function isNearEnd() {
  const box = $('messages');
  return box.scrollHeight - box.scrollTop - box.clientHeight < NEAR_PX;
}
/** The newest message is in view. */
export const isAtEnd = () => model.timeline.atEnd && isNearEnd();

/** @param {HTMLElement} box the first line that one sees */
function firstInView(box) {
  const top = box.scrollTop + box.offsetTop;
  const lines = /** @type {HTMLElement[]} */ ([...box.querySelectorAll('[data-seq]')]);
  let [low, high] = [0, lines.length]; // they stand one below the other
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

/** @returns {() => void} call it when the conversation has been drawn */
export function keepPlace() {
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
    noteEnd();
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
    line.scrollIntoView({ block: 'start' }); // below the day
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

/** Whoever is at the end follows it. */
export function noteEnd() {
  wasAtEnd = isNearEnd();
  const isFollowed = isAtEnd();
  if (isFollowed !== model.isFollowed) model.changed();
  model.isFollowed = isFollowed;
}

// The box has another height now: a phone's keyboard, a longer text, a quote above it.
const sizes = new ResizeObserver(() => {
  const box = $('messages');
  if (!box) return;
  if (wasAtEnd && model.place === '') box.scrollTop = box.scrollHeight;
  noteEnd(); // all may fit now
});
/** @type {Element | null} */
let sized = null;
export function followSize() {
  const box = $('messages');
  if (box === sized) return;
  if (sized) sizes.unobserve(sized);
  if (box) sizes.observe(box);
  sized = box;
}
