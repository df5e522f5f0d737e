// Avoids the keyboard by measuring how much of the view it covers. That needs no offset for a header, a tab bar or a
// safe area, and it is zero if Android has already resized the window.
import { useCallback, useEffect, useRef, useState } from 'react';
import { Keyboard, Platform, View } from 'react-native';
import { common } from './metrics.js';

/** @typedef {import('react-native').KeyboardEvent} KeyboardEvent */
/** @typedef {import('react-native').KeyboardMetrics} KeyboardMetrics */

// Only iOS reports the keyboard before it moves. It sends the first event again when the keyboard's height changes.
const SHOW = Platform.OS === 'ios' ? 'keyboardWillShow' : 'keyboardDidShow';
const HIDE = Platform.OS === 'ios' ? 'keyboardWillHide' : 'keyboardDidHide';

// React Native loads `Keyboard` at its first use, and it misses a keyboard that has opened before then.
Keyboard.isVisible();

/**
 * Reports the position of a view's lower edge in the window. On Android, `measureInWindow` can subtract the status bar
 * although the app is drawn behind it. The position in the root view is then the larger one, and is correct.
 * @param {import('react-native').HostInstance} view
 * @param {(bottom: number) => void} report
 */
function measureBottom(view, report) {
  view.measure((_x, _y, _width, height, _rootX, rootY) => {
    view.measureInWindow((_windowX, windowY) => report(Math.max(rootY, windowY) + height));
  });
}

/** @param {import('../index.js').KeyboardViewProps} props */
export function KeyboardView({ style, children }) {
  const view = useRef(/** @type {import('react-native').HostInstance | null} */ (null));
  const keyboard = useRef(/** @type {KeyboardMetrics | undefined} */ (undefined));
  const [overlap, setOverlap] = useState(0);

  const update = useCallback(() => {
    // With the setting "Prefer Cross-Fade Transitions", iOS reports a hidden keyboard at the top of the screen.
    const top = keyboard.current?.screenY;
    if (top && view.current) measureBottom(view.current, (bottom) => setOverlap(bottom > top ? bottom - top : 0));
    else setOverlap(0);
  }, []);

  useEffect(() => {
    /** @param {KeyboardEvent} event @param {KeyboardMetrics} [metrics] */
    const move = (event, metrics) => {
      keyboard.current = metrics;
      if (Platform.OS === 'ios') Keyboard.scheduleLayoutAnimation(event);
      update();
    };
    const subscriptions = [
      Keyboard.addListener(SHOW, (event) => move(event, event.endCoordinates)),
      Keyboard.addListener(HIDE, (event) => move(event)),
    ];
    keyboard.current = Keyboard.isVisible() ? (Keyboard.metrics() ?? undefined) : undefined;
    update();
    return () => {
      for (const subscription of subscriptions) subscription.remove();
    };
  }, [update]);

  // The padding is on an inner view, so that it cannot change the frame that was measured.
  return (
    <View ref={view} collapsable={false} onLayout={update} style={[common.fill, style]}>
      <View style={[common.fill, { paddingBottom: overlap }]}>{children}</View>
    </View>
  );
}
