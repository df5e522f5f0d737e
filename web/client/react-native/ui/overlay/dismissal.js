import { useCallback, useContext, useEffect, useState } from 'react';
import { Platform } from 'react-native';
import { useLatest } from '../stable.js';
import { HoldModalContext } from './contexts.js';

/** @type {import('react-native').ModalProps} */
const MODAL_PROPS = {
  statusBarTranslucent: true,
  navigationBarTranslucent: true,
  supportedOrientations: ['portrait', 'portrait-upside-down', 'landscape'], // the default is portrait only
};

/**
 * Closes a `Modal` before anything else happens. While one is closing, iOS refuses to present another, or a picker or
 * a share sheet, and a text field below it cannot take the focus.
 * @param {() => void} onClose Runs when the modal is gone, before the argument of `dismiss`.
 * @param {() => void} [onCancel] Runs in place of that argument if there is none.
 * @returns {{modal: import('react-native').ModalProps, dismiss: import('../internal.js').Dismiss}}
 */
export function useDismissal(onClose, onCancel) {
  const [closing, setClosing] = useState(/** @type {{next?: () => void} | null} */ (null));
  /** @type {import('../internal.js').Dismiss} A second tap during the animation is ignored. */
  const dismiss = useCallback((next) => setClosing((first) => first ?? { next }), []);
  const finish = useLatest(() => {
    onClose();
    (closing?.next ?? onCancel)?.();
  });

  const holdParent = useContext(HoldModalContext);
  useEffect(() => holdParent(), [holdParent]);

  // Android removes a modal at once, and does not call `onDismiss`.
  useEffect(() => {
    if (closing && Platform.OS === 'android') finish.current();
  }, [closing, finish]);

  return {
    modal: { ...MODAL_PROPS, visible: !closing, onRequestClose: () => dismiss(), onDismiss: () => finish.current() },
    dismiss,
  };
}
