// The window: its size, the keyboard, safe areas, modals and the back button.
import { View } from '../view.mjs';

const SIDES = { top: 'Top', right: 'Right', bottom: 'Bottom', left: 'Left' };

export default function window(phone) {
  const { options, fabric } = phone;
  const modals = [];
  let isResized = false;

  function dimensions() {
    const metrics = { width: options.width, height: options.height, scale: 1, fontScale: options.fontScale };
    return { window: metrics, screen: metrics };
  }

  /** Returns how far the system bars overlap a box, as SafeAreaUtils.kt does. The keyboard is no inset. */
  function insetsOf({ x, y, width, height }) {
    const { top, right, bottom, left } = options.insets;
    return {
      top: Math.max(0, top - y),
      right: Math.max(0, Math.min(x + width - options.width, 0) + right),
      bottom: Math.max(0, Math.min(y + height - options.height, 0) + bottom),
      left: Math.max(0, left - x),
    };
  }

  class SafeAreaProvider extends View {
    #reported;

    mounted() {
      super.mounted();
      const metrics = { insets: insetsOf(this.box), frame: this.box };
      if (this.frame.height === 0 || JSON.stringify(metrics) === this.#reported) return;
      this.#reported = JSON.stringify(metrics);
      this.emit('topInsetsChange', metrics);
    }
  }

  // It adds the insets of the nearest provider to its padding or margin, or its own insets if there is none.
  class SafeAreaView extends View {
    #insets = { top: 0, right: 0, bottom: 0, left: 0 };

    get style() {
      const style = { ...this.props };
      const { mode = 'padding', edges } = style;
      for (const [side, suffix] of Object.entries(SIDES)) {
        const axis = side === 'top' || side === 'bottom' ? 'Vertical' : 'Horizontal';
        const own = style[mode + suffix] ?? style[mode + axis] ?? style[mode] ?? 0;
        if (edges[side] === 'additive') style[mode + suffix] = own + this.#insets[side];
        if (edges[side] === 'maximum') style[mode + suffix] = Math.max(own, this.#insets[side]);
      }
      return style;
    }

    mounted() {
      super.mounted();
      let provider = this;
      while (provider && !(provider instanceof SafeAreaProvider)) provider = provider.container;
      const insets = insetsOf((provider ?? this).box);
      if (JSON.stringify(insets) === JSON.stringify(this.#insets)) return;
      this.#insets = insets;
      this.invalidate();
    }
  }

  // A window of its own, wherever it is in the tree.
  class Modal extends View {
    get container() {
      return null;
    }

    get style() {
      return { position: 'absolute', width: options.width, height: phone.windowHeight };
    }

    place(frame) {
      super.place({ ...frame, x: 0, y: 0 });
    }

    mounted() {
      if (modals.includes(this)) return;
      modals.push(this);
      this.emit('topShow');
    }

    unmounted() {
      if (modals.includes(this)) modals.splice(modals.indexOf(this), 1);
    }
  }

  // The numbers of ReactRootView.checkForKeyboardEvents(): the height leaves out the navigation bar.
  function setKeyboard(height, resizes) {
    phone.keyboardHeight = height;
    isResized = resizes;
    fabric.restyleAll();
    const endCoordinates = {
      screenX: 0,
      screenY: options.height - height,
      width: options.width,
      height: Math.max(0, height - options.insets.bottom),
    };
    phone.emit(height > 0 ? 'keyboardDidShow' : 'keyboardDidHide', { endCoordinates, easing: 'keyboard', duration: 0 });
    return phone.frame();
  }

  const wholeScreen = { x: 0, y: 0, width: options.width, height: options.height };
  return {
    modules: {
      DeviceInfo: { getConstants: () => ({ Dimensions: dimensions(), isEdgeToEdge: true }) },
      DeviceEventManager: { invokeDefaultBackPressHandler: () => void phone.setAppState('background') },
      RNCSafeAreaContext: {
        getConstants: () => ({ initialWindowMetrics: { insets: options.insets, frame: wholeScreen } }),
      },
      StatusBarManager: {
        getConstants: () => ({ HEIGHT: options.insets.top, DEFAULT_BACKGROUND_COLOR: 0 }),
        setStyle: (style) => void (phone.statusBarStyle = style),
        setColor() {},
        setHidden() {},
        setTranslucent() {},
      },
    },
    views: { RNCSafeAreaProvider: SafeAreaProvider, RNCSafeAreaView: SafeAreaView, ModalHostView: Modal },
    controls: {
      modals,
      /** From the bottom of the screen. */
      keyboardHeight: 0,
      get windowHeight() {
        return options.height - (isResized ? phone.keyboardHeight : 0);
      },
      /** The keyboard covers an edge-to-edge window, and shrinks an older one, which `resizes` selects. */
      showKeyboard: ({ height = 300, resizes = false } = {}) => setKeyboard(height, resizes),
      hideKeyboard: () => (phone.keyboardHeight > 0 ? setKeyboard(0, false) : undefined),
      /** Changes `width`, `height` or `fontScale`. */
      setDisplay(changes) {
        Object.assign(options, changes);
        fabric.restyleAll();
        phone.emit('didUpdateDimensions', dimensions());
        return phone.frame();
      },
      /** Closes the keyboard, an alert or a modal, or else reaches BackHandler. Unhandled, it leaves the app. */
      pressBack() {
        if (phone.keyboardHeight > 0) return phone.hideKeyboard();
        if (phone.alerts.length > 0) return phone.dismissAlert();
        if (modals.length > 0) modals.at(-1).emit('topRequestClose');
        else phone.emit('hardwareBackPress', { timeStamp: phone.engine.now() });
        return phone.frame();
      },
    },
  };
}
