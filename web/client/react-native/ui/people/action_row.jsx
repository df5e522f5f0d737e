import { StyleSheet, View } from 'react-native';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';

/**
 * An action as a row, which lines up with those of people. It shows the error if `run` fails.
 * @param {Omit<import('../internal.js').MenuAction, 'id'>} props
 */
export function ActionRow({ icon = 'forward', label, isDanger, run }) {
  const { shade } = useTheme();
  const { attempt } = useOverlay();
  return (
    <Touchable aria-label={label} onPress={() => attempt(run)} style={[common.row, styles.row]}>
      <View style={[common.center, styles.circle, { backgroundColor: shade }]}>
        <Icon name={icon} size={20} color={isDanger ? 'danger' : 'strong'} />
      </View>
      <Label color={isDanger ? 'danger' : 'text'} style={common.fill}>
        {label}
      </Label>
    </Touchable>
  );
}

/** @param {{text: string}} props */
export function SectionTitle({ text }) {
  return (
    <Label role="heading" kind="smallBold" color="muted" style={styles.section}>
      {text}
    </Label>
  );
}

const styles = StyleSheet.create({
  row: { gap: 14, paddingHorizontal: GUTTER, paddingVertical: 7 },
  circle: { width: 40, height: 40, borderRadius: 20 },
  section: { paddingHorizontal: GUTTER, paddingTop: 16, paddingBottom: 6 },
});
