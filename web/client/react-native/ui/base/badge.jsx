import { StyleSheet, View } from 'react-native';
import { useTheme } from '../contexts.js';
import { Label } from './label.jsx';
import { common } from './metrics.js';

const SIZE = 22;
const DOT_SIZE = 12;

/**
 * Shows a short text, such as `badgeText()` or "@", or else a dot. Screen readers skip it, so the label of its row
 * must say what it means. A quiet badge is for a muted chat.
 * @param {{value?: string, isQuiet?: boolean, style?: import('react-native').ViewProps['style']}} props
 */
export function Badge({ value, isQuiet, style }) {
  const theme = useTheme();
  const size = (value ? SIZE : DOT_SIZE) * theme.scale;
  const backgroundColor = isQuiet ? theme.muted : theme.accent;
  return (
    <View
      aria-hidden
      style={[common.center, styles.badge, { minWidth: size, minHeight: size, backgroundColor }, style]}
    >
      {value ? (
        <Label kind="captionBold" style={[styles.text, { color: isQuiet ? theme.fill : theme.accentText }]}>
          {value}
        </Label>
      ) : null}
    </View>
  );
}

const styles = StyleSheet.create({
  badge: { borderRadius: 999 },
  text: { paddingHorizontal: 6, fontVariant: ['tabular-nums'] },
});
