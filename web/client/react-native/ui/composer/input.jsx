import { Platform, useWindowDimensions } from 'react-native';
import { Field } from '../base/field.jsx';
import { TARGET } from '../base/metrics.js';
import { useTheme } from '../contexts.js';

const HEIGHT_MAX = 140; // about six lines of the default size

// A browser's field has two lines and does not grow, unless it is told to. React Native's types lack both properties.
/** @type {{props?: object, style?: object}} */
const GROWING = Platform.OS === 'web' ? { props: { rows: 1 }, style: { fieldSizing: 'content' } } : {};

/**
 * The field grows with its text, up to a fifth of the window, and then scrolls.
 * @param {import('../index.js').InputProps} props
 */
export function Input({ style, ...props }) {
  const { scale } = useTheme();
  const { height } = useWindowDimensions();
  const maxHeight = Math.max(TARGET * scale, Math.min(HEIGHT_MAX * scale, height / 5));
  return <Field {...GROWING.props} {...props} style={[GROWING.style, { maxHeight }, style]} />;
}
