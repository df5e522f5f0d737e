import { Platform, View } from 'react-native';
import { useTexts } from '../contexts.js';

/**
 * A view whose layout follows the direction of the language. `I18nManager` cannot do this: it applies to the whole app,
 * and changes only at a restart.
 * @param {import('react-native').ViewProps} props
 */
export function DirectedView({ style, ...props }) {
  const { direction } = useTexts();
  // react-native-web rejects the style, and has a prop that React Native's types lack.
  if (Platform.OS === 'web') return <View {...props} {...{ dir: direction }} style={style} />;
  return <View {...props} style={[{ direction }, style]} />;
}
