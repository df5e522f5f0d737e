// Fabric, the native half of React Native's renderer.
//
// React builds a tree of immutable shadow nodes. A commit updates the views from it and lays them out at once, so that
// layout effects can measure. Mounting, which runs view commands and emits layout events, follows in a later task.
import { Yoga } from './packages.mjs';
import { View } from './view.mjs';

export const ROOT_TAG = 1;
const PRIORITIES = { default: 0, discrete: 1, continuous: 2, idle: 3 };
const DISCRETE = /^top(Touch(Start|End|Cancel)|Change|Focus|Blur|SubmitEditing|KeyPress)$/;

const isSame = (a, b) => a.length === b.length && a.every((item, i) => item === b[i]);

export class Fabric {
  /** The mounted views by tag. */
  views = new Map();
  /** The subclasses of View by the name of their native component. */
  classes = {};
  #phone;
  #shadows = new WeakMap();
  #commands = [];
  #isMountDue = false;
  #handler;
  #priority = PRIORITIES.default;

  constructor(phone) {
    this.#phone = phone;
    this.root = new View(phone, 'Root', ROOT_TAG);
    this.root.restyle();
  }

  /** The global `nativeFabricUIManager`, without the methods that it shares with the module NativeDOMCxx. */
  get manager() {
    const clone = (node, children, props) => ({
      view: node.view,
      props: props ? { ...node.props, ...props } : node.props,
      children: [...children],
    });
    return {
      unstable_DefaultEventPriority: PRIORITIES.default,
      unstable_DiscreteEventPriority: PRIORITIES.discrete,
      unstable_ContinuousEventPriority: PRIORITIES.continuous,
      unstable_IdleEventPriority: PRIORITIES.idle,
      unstable_getCurrentEventPriority: () => this.#priority,
      registerEventHandler: (handler) => (this.#handler = handler),
      createNode: (tag, type, _rootTag, props, handle) => ({
        view: this.#createView(type, tag, handle),
        props: { ...props },
        children: [],
      }),
      cloneNode: (node) => clone(node, node.children),
      cloneNodeWithNewProps: (node, props) => clone(node, node.children, props),
      cloneNodeWithNewChildren: (node, children = []) => clone(node, children),
      cloneNodeWithNewChildrenAndProps: (node, ...rest) => clone(node, rest.length > 1 ? rest[0] : [], rest.at(-1)),
      createChildSet: () => [],
      appendChild: (node, child) => void node.children.push(child),
      appendChildToSet: (set, child) => void set.push(child),
      completeRoot: (_rootTag, children) => this.#commit(children),
      findShadowNodeByTag_DEPRECATED: (tag) => this.#shadows.get(this.views.get(tag)) ?? null,
      dispatchCommand: ({ view }, name, args) => {
        this.#commands.push({ view, name, args });
        this.#scheduleMount();
      },
      sendAccessibilityEvent: ({ view }, type) => void this.#phone.accessibilityEvents.push({ view, type }),
      setIsJSResponder() {},
      configureNextLayoutAnimation: (_config, onEnd) => this.#phone.engine.post(onEnd),
    };
  }

  dispatch(view, name, payload) {
    const { engine } = this.#phone;
    const event = engine.copyIn({ target: view.tag, ...payload });
    engine.post(() => {
      if (!view.yoga) return;
      this.#priority = DISCRETE.test(name) ? PRIORITIES.discrete : PRIORITIES.default;
      try {
        this.#handler(view.handle, name, event);
      } finally {
        this.#priority = PRIORITIES.default;
      }
    });
  }

  layOut() {
    const { options, windowHeight } = this.#phone;
    this.root.yoga.calculateLayout(
      options.width,
      windowHeight,
      options.isRtl ? Yoga.DIRECTION_RTL : Yoga.DIRECTION_LTR,
    );
    this.#readFrames(this.root);
    this.#scheduleMount();
  }

  /** Applies a change of the window or of the font scale. */
  restyleAll() {
    for (const view of this.views.values()) view.restyle();
    this.layOut();
  }

  /** Brings the commits so far to the screen. As in Android's MountItemDispatcher, commands come first. */
  mount() {
    if (!this.#isMountDue || this.#phone.engine.isStopped) return;
    this.#isMountDue = false;
    for (const { view, name, args } of this.#commands.splice(0)) {
      const command = view.commands?.[name];
      if (!command) this.#phone.engine.report(`the command ${name} of ${view.type} has no substitute`);
      else if (view.yoga) command(...args);
    }
    for (const view of this.views.values()) view.mounted();
  }

  /** Frees Yoga's memory. The views keep their last props and frames. */
  stop() {
    for (const view of [...this.views.values(), this.root]) this.#free(view);
  }

  #createView(type, tag, handle) {
    const Class = this.classes[type];
    if (!Class) this.#phone.engine.report(`the view ${type} has no substitute; add one in tests/phone/lib/native`);
    return new (Class ?? View)(this.#phone, type, tag, handle);
  }

  #commit(children) {
    if (this.#phone.engine.isStopped) return;
    this.#setChildren(this.root, children);
    this.layOut();
  }

  #update(shadow) {
    const { view } = shadow;
    if (this.#shadows.get(view) === shadow && view.yoga) return;
    this.#shadows.set(view, shadow);
    this.views.set(view.tag, view);
    const previous = view.props;
    view.props = shadow.props;
    if (!view.yoga || view.props !== previous || view.measure) view.restyle();
    this.#setChildren(view, shadow.children);
    view.committed(previous);
  }

  #setChildren(view, shadows) {
    const children = shadows.map((shadow) => shadow.view);
    for (const child of children) child.parent = view;
    for (const shadow of shadows) this.#update(shadow);
    if (isSame(children, view.children)) return;
    // A text measures its own children.
    if (!view.measure) {
      for (const child of view.children) view.yoga.removeChild(child.yoga);
      children.forEach((child, i) => view.yoga.insertChild(child.yoga, i));
    }
    for (const child of view.children) if (!children.includes(child)) this.#unmount(child);
    view.children = children;
  }

  #unmount(view) {
    for (const child of view.children) this.#unmount(child);
    view.unmounted();
    this.views.delete(view.tag);
    this.#free(view);
  }

  #free(view) {
    view.yoga.free();
    view.yoga = null;
  }

  #readFrames(view) {
    const { left: x, top: y, width, height } = view.yoga.getComputedLayout();
    view.place({ x, y, width, height });
    if (!view.yoga.hasNewLayout()) return;
    view.yoga.markLayoutSeen();
    if (!view.measure) for (const child of view.children) this.#readFrames(child);
  }

  #scheduleMount() {
    if (this.#isMountDue) return;
    this.#isMountDue = true;
    this.#phone.engine.post(() => this.mount());
  }
}
