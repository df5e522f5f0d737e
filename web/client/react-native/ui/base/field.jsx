import { Platform, StyleSheet, TextInput } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';
import { useTextStyle } from './label.jsx';
import { GUTTER, TARGET } from './metrics.js';

/** The props of a field for a key, an ID or a search. @type {import('react-native').TextInputProps} */
export const VERBATIM = { autoCapitalize: 'none', autoComplete: 'off', autoCorrect: false, spellCheck: false };

/**
 * A text field. `label` is its name for screen readers, and its default placeholder.
 * @param {import('../index.js').InputProps & {label?: string}} props
 */
export function Field({ label, style, ...props }) {
  const theme = useTheme();
  const { direction } = useTexts();
  // A line height misplaces the text of a field on iOS. Unlike a `Text`, a field on Android has a physical `left`.
  const { color, fontFamily, fontSize, textAlign } = useTextStyle();
  const start = Platform.OS === 'android' && direction === 'rtl' ? 'right' : textAlign;
  return (
    <TextInput
      aria-label={label}
      placeholder={label}
      placeholderTextColor={theme.muted}
      cursorColor={theme.strong}
      selectionColor={Platform.OS === 'ios' ? theme.strong : undefined} // on Android, it would hide the selected text
      keyboardAppearance={theme.scheme}
      underlineColorAndroid="transparent"
      {...props}
      style={[styles.field, { color, fontFamily, fontSize, textAlign: start, backgroundColor: theme.shade }, style]}
    />
  );
}

const styles = StyleSheet.create({
  // A field with several lines starts at its top, so the padding must center the first line.
  field: { minHeight: TARGET, borderRadius: TARGET / 2, paddingHorizontal: GUTTER, paddingVertical: 14 },
});
