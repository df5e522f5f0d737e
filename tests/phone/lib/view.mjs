// A mounted native view: what queries return, and the base class of the substitutes for native components.
import { applyStyle, newYogaNode } from './style.mjs';

export function intersect(a, b) {
  const [x, y] = [Math.max(a.x, b.x), Math.max(a.y, b.y)];
  const width = Math.min(a.x + a.width, b.x + b.width) - x;
  const height = Math.min(a.y + a.height, b.y + b.height) - y;
  return { x, y, width: Math.max(0, width), height: Math.max(0, height) };
}

export class View {
  /** The props that native code receives: the style is flattened into them, and a handler is `true` or absent. */
  props = {};
  /** The position in the parent, and the size. */
  frame = { x: 0, y: 0, width: 0, height: 0 };
  /** How far the children are scrolled. */
  offset = { x: 0, y: 0 };
  children = [];
  parent = null;
  yoga = null;
  #reportedFrame;

  constructor(phone, type, tag, handle) {
    // Not enumerable, so that a failed assertion about a view does not print the whole phone.
    Object.defineProperties(this, {
      phone: { value: phone },
      handle: { value: handle },
      parent: { enumerable: false },
    });
    Object.assign(this, { type, tag });
  }

  get label() {
    return this.props.accessibilityLabel; // native code ignores an `aria-label` that JavaScript has not converted
  }

  get role() {
    return this.props.role ?? this.props.accessibilityRole;
  }

  get testID() {
    return this.props.testID;
  }

  /** `disabled`, `selected`, `checked`, `busy` and `expanded`, as far as they are set. */
  get state() {
    return Object.fromEntries(Object.entries(this.props.accessibilityState ?? {}).filter(([, value]) => value != null));
  }

  /** The view's own text, if it is a Text or a TextInput. */
  get ownText() {
    return undefined;
  }

  /** All text in the view, in reading order, with a line for each Text. */
  get text() {
    const texts = this.ownText === undefined ? this.readingOrder.map(({ text }) => text) : [this.ownText];
    return texts.filter(Boolean).join('\n');
  }

  /** The displayed children as Android's screen reader orders them: by position, whatever their order in the tree. */
  get readingOrder() {
    const start = ({ x, width }) => (this.phone.options.isRtl ? -x - width : x);
    const isAbove = (a, b) => a.y + a.height <= b.y && a.y < b.y;
    const compare = (a, b) => isAbove(b, a) - isAbove(a, b) || start(a) - start(b) || a.y - b.y;
    return this.children.filter(({ props }) => props.display !== 'none').sort((a, b) => compare(a.frame, b.frame));
  }

  /** The view that this one is positioned in. */
  get container() {
    return this.parent;
  }

  /** The position in the window, and the size. Transforms are ignored. */
  get box() {
    const box = { ...this.frame };
    for (let view = this.container; view; view = view.container) {
      box.x += view.frame.x - view.offset.x;
      box.y += view.frame.y - view.offset.y;
    }
    return box;
  }

  get clipsChildren() {
    return this.props.overflow === 'hidden' || this.props.overflow === 'scroll';
  }

  /** The part of `box` that no ancestor clips. */
  get visibleBox() {
    let box = intersect(this.box, { x: 0, y: 0, width: this.phone.options.width, height: this.phone.windowHeight });
    for (let view = this.container; view; view = view.container) if (view.clipsChildren) box = intersect(box, view.box);
    return box;
  }

  /** True for a view that keeps its layout, but is not in the window, such as a covered screen of a stack. */
  get isDetached() {
    return false;
  }

  get isVisible() {
    for (let view = this; view; view = view.parent)
      if (!view.yoga || view.isDetached || view.props.display === 'none' || view.props.opacity === 0) return false;
    const { width, height } = this.visibleBox;
    return width > 0 && height > 0;
  }

  contains(other) {
    return other === this || (Boolean(other?.parent) && this.contains(other.parent));
  }

  /** Sends an event such as `topScroll` to React. */
  emit(name, payload) {
    this.phone.fabric.dispatch(this, name, payload);
  }

  /** Lays the view out again, after its native state has changed its style or its size. */
  invalidate() {
    if (!this.yoga) return;
    this.restyle();
    this.phone.fabric.layOut();
  }

  restyle() {
    this.yoga ??= newYogaNode();
    applyStyle(this.yoga, this.style);
    if (!this.measure) return;
    this.yoga.setMeasureFunc((width) => this.measure(Number.isNaN(width) ? Infinity : width));
    this.yoga.markDirty();
  }

  // ---- for subclasses, which may also define measure(maxWidth) and `commands` ----

  /** The props that Yoga gets. */
  get style() {
    return this.props;
  }

  /** Called with the result of the layout. `frame` stays the same object for as long as its values do. */
  place(frame) {
    if (Object.keys(frame).some((name) => frame[name] !== this.frame[name])) this.frame = frame;
  }

  /** Called when React commits new props or children, before the layout. */
  committed(_previousProps) {}

  /** Called for every view whenever commits reach the screen, which is in a later task. */
  mounted() {
    if (!this.props.onLayout || this.frame === this.#reportedFrame) return;
    this.#reportedFrame = this.frame;
    this.emit('topLayout', { layout: this.frame });
  }

  unmounted() {}
}
