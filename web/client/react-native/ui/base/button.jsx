// Buttons. Each has a role, a label and the minimum size of a touch target.
import { Pressable, StyleSheet, View } from 'react-native';
import { useTheme } from '../contexts.js';
import { Icon } from './icon.jsx';
import { Label } from './label.jsx';
import { common, GUTTER, TARGET } from './metrics.js';

/**
 * @typedef {import('../internal.js').IconName} IconName
 * @typedef {import('../internal.js').Ink} Ink
 * @typedef {Omit<import('react-native').PressableProps, 'style' | 'children'> &
 *   Pick<import('react-native').ViewProps, 'style' | 'children'>} TouchableProps
 */

/** A target that is shaded while it is pressed, such as a row of a list. @param {TouchableProps} props */
export function Touchable({ style, ...props }) {
  const { shade } = useTheme();
  return (
    <Pressable
      role="button"
      {...props}
      style={({ pressed }) => [common.target, style, pressed && { backgroundColor: shade }]}
    />
  );
}

/**
 * A button with a text. The main action of a screen or dialog is filled.
 * @param {TouchableProps & {label: string, isFilled?: boolean, isDanger?: boolean}} props
 */
export function Button({ label, isFilled, isDanger, style, ...props }) {
  const { accent } = useTheme();
  const plainColor = isDanger ? 'danger' : 'strong';
  return (
    <Pressable
      role="button"
      aria-label={label}
      {...props}
      style={({ pressed }) => [
        common.target,
        common.center,
        styles.button,
        isFilled && { backgroundColor: accent },
        pressed && styles.pressed,
        props.disabled && styles.disabled,
        style,
      ]}
    >
      <Label kind="bold" color={isFilled ? 'accentText' : plainColor} style={styles.text}>
        {label}
      </Label>
    </Pressable>
  );
}

/**
 * A round button with an icon. `children` are drawn on top of it, such as a badge.
 * @param {TouchableProps & {icon: IconName, label: string, color?: Ink, isFilled?: boolean}} props
 */
export function IconButton({ icon, label, color = 'text', isFilled, style, children, ...props }) {
  const { accent } = useTheme();
  return (
    <Pressable
      role="button"
      aria-label={label}
      {...props}
      style={({ pressed }) => [
        common.target,
        common.center,
        pressed && styles.pressed,
        props.disabled && styles.disabled,
        style,
      ]}
    >
      <View style={[common.center, styles.circle, isFilled && { backgroundColor: accent }]}>
        <Icon name={icon} size={22} color={isFilled ? 'accentText' : color} />
      </View>
      {children}
    </Pressable>
  );
}

const styles = StyleSheet.create({
  button: { flexShrink: 1, borderRadius: TARGET / 2, paddingHorizontal: GUTTER, paddingVertical: 8 },
  text: { textAlign: 'center' },
  circle: { width: 40, height: 40, borderRadius: 20 },
  pressed: { opacity: 0.6 },
  disabled: { opacity: 0.4 },
});
