import { ScrollView, StyleSheet, View } from 'react-native';
import { useTheme } from '../contexts.js';
import { Icon } from './icon.jsx';
import { Label } from './label.jsx';
import { common, GUTTER, LARGE_SCALE } from './metrics.js';

/** @param {import('../index.js').EmptyProps} props */
export function Empty({ screen, title, text }) {
  const { shade, scale } = useTheme();
  return (
    <ScrollView keyboardShouldPersistTaps="handled" contentContainerStyle={[common.center, styles.content]}>
      {scale < LARGE_SCALE && (
        <View style={[common.center, styles.circle, { backgroundColor: shade }]}>
          <Icon name={screen === 'NewChat' ? 'search' : 'thread'} size={32} color="strong" />
        </View>
      )}
      <Label kind="heading" style={styles.text}>
        {title}
      </Label>
      {text ? (
        <Label kind="small" color="muted" style={styles.text}>
          {text}
        </Label>
      ) : null}
    </ScrollView>
  );
}

const styles = StyleSheet.create({
  content: { flexGrow: 1, gap: 6, padding: 2 * GUTTER },
  circle: { width: 80, height: 80, borderRadius: 40, marginBottom: 10 },
  text: { textAlign: 'center' },
});
