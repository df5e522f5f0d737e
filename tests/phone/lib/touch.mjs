// Finds the view that a finger hits, as Android's TouchTargetHelper does.
import { describeView } from './queries.mjs';

const isInside = ({ x, y, width, height }, point) =>
  point.x >= x && point.x < x + width && point.y >= y && point.y < y + height;

export function viewAt(view, point) {
  const { display, pointerEvents = 'auto' } = view.props;
  if (view.isDetached || display === 'none' || pointerEvents === 'none') return undefined;
  const isHit = isInside(view.box, point);
  if (pointerEvents !== 'box-only' && !view.measure && (isHit || !view.clipsChildren)) {
    const topFirst = [...view.children].sort((a, b) => (a.props.zIndex ?? 0) - (b.props.zIndex ?? 0)).reverse();
    for (const child of topFirst) {
      const found = viewAt(child, point);
      if (found) return found;
    }
  }
  return isHit && pointerEvents !== 'box-none' ? view : undefined;
}

/** Returns the middle of the view's uncovered part, and the view there. Throws if a user could not touch it. */
export function aimAt(phone, view) {
  const { x, y, width, height } = view.visibleBox;
  const bottom = Math.min(y + height, phone.options.height - phone.keyboardHeight);
  if (bottom <= y) throw new Error(`the keyboard covers ${describeView(view)}`);
  const point = { x: x + width / 2, y: (y + bottom) / 2 };
  const hit = viewAt(phone.topWindow, point);
  // A span has no frame of its own, so it counts as hit if its paragraph is.
  if (hit?.measure && hit.contains(view)) return { point, target: view };
  if (view.contains(hit) || hit?.contains(view)) return { point, target: hit };
  throw new Error(`${hit ? describeView(hit) : 'another window'} covers ${describeView(view)}\n${phone.dump()}`);
}

export function sendTouch(phone, name, { point, target }) {
  const { x, y } = target.box;
  const touch = {
    identifier: 0,
    target: target.tag,
    pageX: point.x,
    pageY: point.y,
    locationX: point.x - x,
    locationY: point.y - y,
    timestamp: phone.engine.now(),
  };
  target.emit(name, { ...touch, changedTouches: [touch], touches: name === 'topTouchEnd' ? [] : [touch] });
}
