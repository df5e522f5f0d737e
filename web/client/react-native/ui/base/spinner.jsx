import { ActivityIndicator } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';

/** @param {import('react-native').ActivityIndicatorProps} props */
export function Spinner(props) {
  return <ActivityIndicator aria-label={useTexts().gallery.loading} color={useTheme().muted} {...props} />;
}
