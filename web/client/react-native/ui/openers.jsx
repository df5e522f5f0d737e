// Opens what the user has tapped in a conversation: through the app's callback, or else in a modal.
import { useMemo } from 'react';
import { Linking } from 'react-native';
import { useModalScreens, useServices } from './contexts.js';
import { useOverlay } from './overlay/contexts.js';
import { useLatest } from './stable.js';

/**
 * @typedef {import('./internal.js').Dismiss} Dismiss
 * @typedef {import('./internal.js').ModalScreens} ModalScreens
 * @typedef {import('./internal.js').OpenCallbacks} OpenCallbacks
 * @typedef {import('./internal.js').Openers} Openers
 * @typedef {import('./internal.js').Overlay} Overlay
 */

/**
 * Returns a callback for a screen in a modal. The modal must close first, or it would cover what the app opens.
 * @template Params
 * @param {Dismiss} dismiss
 * @param {((params: Params) => void) | undefined} callback
 */
const afterClosing = (dismiss, callback) =>
  callback && ((/** @type {Params} */ params) => dismiss(() => callback(params)));

/**
 * @param {Overlay} overlay
 * @param {ModalScreens} screens
 * @param {{current: OpenCallbacks}} app
 * @returns {Pick<Openers, 'openInfo' | 'openPhoto' | 'openThread'>}
 */
const modalOpeners = ({ present }, { ChatInfo, PhotoViewer, Thread }, app) => ({
  openInfo: (params) =>
    present((dismiss) => (
      <ChatInfo
        {...params}
        onBack={() => dismiss()}
        onLeave={() => dismiss(app.current.onBack)}
        onOpenChat={afterClosing(dismiss, app.current.onOpenChat)}
      />
    )),
  openPhoto: (params) => present((dismiss) => <PhotoViewer {...params} onBack={() => dismiss()} />),
  openThread: (params) =>
    present((dismiss) => (
      <Thread {...params} onBack={() => dismiss()} onOpenUser={afterClosing(dismiss, app.current.onOpenUser)} />
    )),
});

/**
 * @param {OpenCallbacks} callbacks The props of a screen or list.
 * @returns {Openers}
 */
export function useOpeners(callbacks) {
  const overlay = useOverlay();
  const screens = useModalScreens();
  const services = useLatest(useServices());
  const app = useLatest(callbacks);
  const canOpenUser = Boolean(callbacks.onOpenUser);
  return useMemo(() => {
    const modal = modalOpeners(overlay, screens, app);
    return {
      openInfo: (params) => (app.current.onOpenInfo ?? modal.openInfo)(params),
      openPhoto: (params) => (app.current.onOpenPhoto ?? modal.openPhoto)(params),
      openThread: (params) => (app.current.onOpenThread ?? modal.openThread)(params),
      openLink: (url) =>
        overlay.attempt(() => (services.current.openLink ? services.current.openLink(url) : Linking.openURL(url))),
      openUser: canOpenUser ? (params) => app.current.onOpenUser?.(params) : undefined,
    };
  }, [overlay, screens, services, app, canOpenUser]);
}
