import { ActivityIndicator } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';

/**
 * Unlike `View`, the native `ActivityIndicator` ignores `aria-label` and `aria-hidden`.
 * @param {import('react-native').ActivityIndicatorProps} props
 */
export function Spinner(props) {
  const label = useTexts().gallery.loading;
  const spoken = props['aria-hidden'] ? {} : { accessible: true, accessibilityLabel: label };
  return <ActivityIndicator {...spoken} color={useTheme().muted} {...props} />;
}
