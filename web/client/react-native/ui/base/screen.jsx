// The roots of the public components.
import { useContext } from 'react';
import { View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { useFeature, useParts, useTexts, useTheme } from '../contexts.js';
import { IsModalContext, OverlayContext } from '../overlay/contexts.js';
import { OverlayHost } from '../overlay/host.jsx';
import { useClientValue } from '../viewer.js';
import { Banner } from './banner.jsx';
import { DirectedView } from './directed_view.jsx';
import { common } from './metrics.js';
import { SafeArea } from './safe_area.jsx';

/**
 * @typedef {Pick<import('react-native').ViewProps, 'style' | 'children'>} RootProps
 * @typedef {{name?: import('../index.js').ScreenName, onBack?: () => void, headerActions?: RootProps['children']}} Exits
 */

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
 * Unlike the connection's error, `tenantRefusal` stays while the app connects again.
 * @param {import('../../../index.js').Client & {tenantRefusal?: object}} client
 */
const hasRefused = ({ connection, tenantRefusal }) => Boolean(tenantRefusal) || connection.error?.name === 'wrong_user';

/** Returns true if the client has refused a token, because its data belongs to another user or tenant. */
function useIsRefused() {
  useClientValue('chats', hasRefused);
  return useClientValue('connection', hasRefused);
}

/** Replaces a screen. The header keeps the app's way out, such as its logout. @param {Exits} props */
function Refusal({ name, onBack, headerActions }) {
  const t = useTexts();
  return (
    <>
      {name && <ScreenHeader screen={name} title={t.chats} actions={headerActions} onBack={onBack} />}
      <View role="alert">
        <Banner icon="alert" text={t.otherAccountData} />
      </View>
    </>
  );
}

/**
 * The root of a screen. It sets the direction, avoids the system's bars and the keyboard, and hosts the overlays. Its
 * color is that of the enclosing `Backdrop`.
 * @param {RootProps & Exits} props
 */
export function Screen({ style, children, ...exits }) {
  const { fill } = useTheme();
  const { KeyboardView } = useParts();
  const key = useClientKey();
  const isRefused = useIsRefused();
  return (
    <DirectedView style={[common.fill, { backgroundColor: fill }, style]}>
      <SafeArea>
        <KeyboardView>
          <View style={common.fill}>
            <OverlayHost key={`${key} ${isRefused}`}>{isRefused ? <Refusal {...exits} /> : children}</OverlayHost>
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
  if (useIsRefused()) return null;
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
