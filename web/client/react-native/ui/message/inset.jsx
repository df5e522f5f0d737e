import { Pressable, StyleSheet } from 'react-native';
import { common } from '../base/metrics.js';
import { useTheme } from '../contexts.js';

/**
 * A shaded button inside a bubble: a quote, a link's preview, a photo or a file. Without `onPress`, it is only a label.
 * @param {import('../base/button.jsx').TouchableProps} props
 */
export function Inset({ style, ...props }) {
  const { shade, radius } = useTheme();
  const shape = { backgroundColor: shade, borderRadius: Math.max(0, radius - 6) };
  return (
    <Pressable
      role={props.onPress ? 'button' : 'group'}
      {...props}
      style={({ pressed }) => [common.target, styles.inset, shape, style, pressed && props.onPress && styles.pressed]}
    />
  );
}

const styles = StyleSheet.create({
  inset: { overflow: 'hidden' },
  pressed: { opacity: 0.7 },
});
