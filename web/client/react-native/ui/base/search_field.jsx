import { StyleSheet, View } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';
import { IconButton } from './button.jsx';
import { Field, VERBATIM } from './field.jsx';
import { Icon } from './icon.jsx';
import { common, GUTTER, TARGET } from './metrics.js';

/** @param {{label: string, value: string, onChangeText: (text: string) => void, autoFocus?: boolean}} props */
export function SearchField({ label, value, onChangeText, autoFocus }) {
  const t = useTexts();
  const { shade } = useTheme();
  return (
    <View style={[common.row, styles.box, { backgroundColor: shade }]}>
      <Icon name="search" size={20} />
      <Field
        {...VERBATIM}
        enterKeyHint="search"
        autoFocus={autoFocus}
        label={label}
        value={value}
        onChangeText={onChangeText}
        style={styles.field}
      />
      {value ? <IconButton icon="close" color="muted" label={t.clearSearch} onPress={() => onChangeText('')} /> : null}
    </View>
  );
}

const styles = StyleSheet.create({
  box: { marginHorizontal: GUTTER, marginTop: 12, marginBottom: 4, paddingStart: GUTTER, borderRadius: TARGET / 2 },
  field: { flex: 1, minWidth: 0, paddingHorizontal: 10 },
});
