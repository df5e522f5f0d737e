import { Modal, Pressable, ScrollView, StyleSheet, View } from 'react-native';
import { Backdrop } from '../base/backdrop.jsx';
import { DirectedView } from '../base/directed_view.jsx';
import { KeyboardView } from '../base/keyboard_view.jsx';
import { common } from '../base/metrics.js';
import { SafeArea } from '../base/safe_area.jsx';
import { useTexts, useTheme } from '../contexts.js';

/**
 * A card above the dimmed screen. It scrolls if its content does not fit, and a tap beside it closes it.
 * @param {object} props
 * @param {ReturnType<typeof import('./dismissal.js').useDismissal>} props.dismissal
 * @param {'top' | 'middle' | 'bottom'} props.place
 * @param {string} props.label The name for screen readers.
 * @param {import('react').ReactNode} props.children
 */
export function Popup({ dismissal: { modal, dismiss }, place, label, children }) {
  const t = useTexts();
  const { scrim, surface, border } = useTheme();
  const close = () => dismiss();
  return (
    <Modal {...modal} aria-label={label} transparent animationType="fade">
      <DirectedView onAccessibilityEscape={close} style={[common.fill, { backgroundColor: scrim }]}>
        <SafeArea>
          <KeyboardView>
            <View style={[styles.area, styles[place]]}>
              <View style={[styles.card, { backgroundColor: surface, borderColor: border }]}>
                <ScrollView keyboardShouldPersistTaps="handled" alwaysBounceVertical={false} style={styles.scroller}>
                  <Backdrop name="surface">{children}</Backdrop>
                </ScrollView>
              </View>
              {/* It follows the card, so that the focus starts in the card. */}
              <Pressable role="button" aria-label={t.close} onPress={close} style={StyleSheet.absoluteFill} />
            </View>
          </KeyboardView>
        </SafeArea>
      </DirectedView>
    </Modal>
  );
}

const styles = StyleSheet.create({
  area: { flex: 1, alignItems: 'center' },
  top: { paddingHorizontal: 20, paddingTop: 48, paddingBottom: 8 },
  middle: { justifyContent: 'center', paddingHorizontal: 20, paddingVertical: 48 },
  bottom: { justifyContent: 'flex-end', paddingHorizontal: 8, paddingTop: 48, paddingBottom: 8 },
  card: {
    zIndex: 1,
    flexShrink: 1,
    width: '100%',
    maxWidth: 480,
    borderRadius: 24,
    borderWidth: 1,
    overflow: 'hidden',
  },
  scroller: { flexGrow: 0 },
});
