// The roots of the public components.
import { useContext } from 'react';
import { View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { useFeature, useParts, useTheme } from '../contexts.js';
import { IsModalContext, OverlayContext } from '../overlay/contexts.js';
import { OverlayHost } from '../overlay/host.jsx';
import { DirectedView } from './directed_view.jsx';
import { common } from './metrics.js';
import { SafeArea } from './safe_area.jsx';

/** @typedef {Pick<import('react-native').ViewProps, 'style' | 'children'>} RootProps */

/** @type {WeakMap<object, number>} */
const clientKeys = new WeakMap();
let lastClientKey = 0;

/** Returns a key that changes with the client, so that no dialog or loaded data of one account remains in another. */
function useClientKey() {
  const client = useClient();
  if (!clientKeys.has(client)) clientKeys.set(client, ++lastClientKey);
  return clientKeys.get(client);
}

/**
 * The root of a screen. It sets the direction, avoids the system's bars and the keyboard, and hosts the overlays. Its
 * color is that of the enclosing `Backdrop`.
 * @param {RootProps} props
 */
export function Screen({ style, children }) {
  const { fill } = useTheme();
  const { KeyboardView } = useParts();
  const key = useClientKey();
  return (
    <DirectedView style={[common.fill, { backgroundColor: fill }, style]}>
      <SafeArea>
        <KeyboardView>
          <View style={common.fill}>
            <OverlayHost key={key}>{children}</OverlayHost>
          </View>
        </KeyboardView>
      </SafeArea>
    </DirectedView>
  );
}

/** The root of a component that an app can also use outside a screen. @param {RootProps} props */
export function Frame({ style, children }) {
  const hasHost = useContext(OverlayContext) !== null;
  const key = useClientKey();
  return (
    <DirectedView style={style}>{hasHost ? children : <OverlayHost key={key}>{children}</OverlayHost>}</DirectedView>
  );
}

/** Returns false if the app has turned headers off. A screen in a modal keeps its header, as the only way back. */
export function useHasHeader() {
  const isModal = useContext(IsModalContext);
  return useFeature('header') || isModal;
}

/** The part `Header`, if the screen has one. @param {import('../index.js').HeaderProps} props */
export function ScreenHeader(props) {
  const { Header } = useParts();
  return useHasHeader() ? <Header {...props} /> : null;
}
