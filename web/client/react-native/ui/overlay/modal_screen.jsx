import { useCallback, useEffect, useState } from 'react';
import { Modal, View } from 'react-native';
import { common } from '../base/metrics.js';
import { useTheme } from '../contexts.js';
import { HoldModalContext, IsModalContext } from './contexts.js';
import { useDismissal } from './dismissal.js';

/** @typedef {import('../internal.js').Dismiss} Dismiss */

/**
 * Delays `dismiss` while the screen has a modal of its own, as it may when a slow response arrives. iOS would close
 * only that one, and leave an empty modal that blocks all touches.
 * @param {Dismiss} dismiss
 */
function useHold(dismiss) {
  const [holds, setHolds] = useState(0);
  const [request, setRequest] = useState(/** @type {{next?: () => void} | null} */ (null));
  useEffect(() => {
    if (request && holds === 0) dismiss(request.next);
  }, [request, holds, dismiss]);

  const hold = useCallback(() => {
    setHolds((count) => count + 1);
    return () => setHolds((count) => count - 1);
  }, []);
  /** @type {Dismiss} */
  const dismissWhenFree = (next) => setRequest((first) => first ?? { next });
  return { hold, dismissWhenFree };
}

/**
 * Shows a screen on top of the whole app.
 * @param {{render: Parameters<import('../internal.js').Overlay['present']>[0], onClose: () => void}} props
 */
export function ModalScreen({ render, onClose }) {
  const { surface } = useTheme();
  const { modal, dismiss } = useDismissal(onClose);
  const { hold, dismissWhenFree } = useHold(dismiss);
  // An opaque modal is white until its content is laid out, and iOS detaches the screen below it.
  return (
    <Modal {...modal} transparent animationType="slide">
      <View onAccessibilityEscape={() => dismiss()} style={[common.fill, { backgroundColor: surface }]}>
        <IsModalContext.Provider value={true}>
          <HoldModalContext.Provider value={hold}>{render(dismissWhenFree)}</HoldModalContext.Provider>
        </IsModalContext.Provider>
      </View>
    </Modal>
  );
}
