import { Modal, View } from 'react-native';
import { common } from '../base/metrics.js';
import { useTheme } from '../contexts.js';
import { IsModalContext } from './contexts.js';
import { useDismissal } from './dismissal.js';

/**
 * Shows a screen on top of the whole app.
 * @param {{render: Parameters<import('../internal.js').Overlay['present']>[0], onClose: () => void}} props
 */
export function ModalScreen({ render, onClose }) {
  const { surface } = useTheme();
  const { modal, dismiss } = useDismissal(onClose);
  // An opaque modal is white until its content is laid out, and iOS detaches the screen below it.
  return (
    <Modal {...modal} transparent animationType="slide">
      <View onAccessibilityEscape={() => dismiss()} style={[common.fill, { backgroundColor: surface }]}>
        <IsModalContext.Provider value={true}>{render(dismiss)}</IsModalContext.Provider>
      </View>
    </Modal>
  );
}
