import { View } from 'react-native';
import { SafeAreaInsetsContext, SafeAreaProvider, useSafeAreaInsets } from 'react-native-safe-area-context';
import { common } from './metrics.js';

/** @typedef {import('react').PropsWithChildren} PropsWithChildren */

/** @param {PropsWithChildren} props */
function Padded({ children }) {
  const { top, bottom, left, right } = useSafeAreaInsets();
  // Both sides get the same padding, because a right-to-left app swaps `paddingLeft` and `paddingRight`.
  const padding = { paddingTop: top, paddingBottom: bottom, paddingHorizontal: Math.max(left, right) };
  return <View style={[common.fill, padding]}>{children}</View>;
}

/**
 * Fills its parent, and keeps its children clear of the system's bars. It has its own provider, which reports only the
 * insets that overlap it: below a navigator's header, the top inset is 0.
 * @param {PropsWithChildren} props
 */
export function SafeArea({ children }) {
  // A provider starts with its parent's insets, so the content would jump. Without them, it measures first.
  return (
    <SafeAreaInsetsContext.Provider value={null}>
      <SafeAreaProvider>
        <Padded>{children}</Padded>
      </SafeAreaProvider>
    </SafeAreaInsetsContext.Provider>
  );
}
