// Text in the theme's font and colors.
import { Platform, Text } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';

/**
 * @typedef {import('react-native').TextProps} TextProps
 * @typedef {import('react-native').TextStyle} TextStyle
 * @typedef {import('../internal.js').Ink} Ink
 */

/** Sizes are relative to the theme's `fontSize`. */
const KINDS = /** @type {const} */ ({
  title: { size: 1.375, weight: '700' },
  heading: { size: 1.0625, weight: '600' },
  body: { size: 1, weight: '400' },
  bold: { size: 1, weight: '600' },
  small: { size: 0.875, weight: '400' },
  smallBold: { size: 0.875, weight: '600' },
  caption: { size: 0.75, weight: '400' },
  captionBold: { size: 0.75, weight: '600' },
});
const LINE_HEIGHT = 1.375; // leaves room for the marks of Arabic and Thai

/**
 * Returns the style of a kind of text. The platform multiplies its sizes by the system's font scale.
 * @param {keyof typeof KINDS} [kind]
 * @param {Ink} [color]
 * @returns {TextStyle}
 */
export function useTextStyle(kind = 'body', color = 'text') {
  const theme = useTheme();
  const { direction } = useTexts();
  const fontSize = theme.fontSize * KINDS[kind].size;
  return {
    color: theme[color],
    fontFamily: theme.font,
    fontSize,
    fontWeight: KINDS[kind].weight,
    lineHeight: Math.round(fontSize * LINE_HEIGHT),
    // On iOS and Android, `left` means the start of the layout. A browser would follow the text's own direction.
    textAlign: Platform.OS === 'web' && direction === 'rtl' ? 'right' : 'left',
  };
}

/**
 * A paragraph. For a span inside it, use a plain `Text`, which inherits this style.
 * @param {TextProps & {kind?: keyof typeof KINDS, color?: Ink}} props
 */
export function Label({ kind, color, style, ...props }) {
  return <Text {...props} style={[useTextStyle(kind, color), style]} />;
}
