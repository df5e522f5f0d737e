import { Pressable, ScrollView, StyleSheet, View } from 'react-native';
import { useTheme } from '../contexts.js';
import { Label } from './label.jsx';
import { common, GUTTER } from './metrics.js';

/** A row of chips, which scrolls if they do not fit. @param {import('react').PropsWithChildren} props */
export function Chips({ children }) {
  return (
    <ScrollView
      horizontal
      keyboardShouldPersistTaps="handled"
      showsHorizontalScrollIndicator={false}
      style={styles.scroller}
      contentContainerStyle={styles.chips}
    >
      {children}
    </ScrollView>
  );
}

/**
 * A small button, whose touch target is larger than it looks. `children` follow the text.
 * @param {import('./button.jsx').TouchableProps & {text: string, isSelected?: boolean}} props
 */
export function Chip({ text, isSelected, children, ...props }) {
  const { accent, shade } = useTheme();
  return (
    <Pressable
      role="button"
      aria-label={text}
      aria-selected={isSelected}
      {...props}
      style={({ pressed }) => [common.target, common.center, pressed && styles.pressed]}
    >
      <View style={[common.row, styles.chip, { backgroundColor: isSelected ? accent : shade }]}>
        <Label kind="smallBold" color={isSelected ? 'accentText' : 'text'}>
          {text}
        </Label>
        {children}
      </View>
    </Pressable>
  );
}

const styles = StyleSheet.create({
  scroller: { flexGrow: 0, flexShrink: 0 },
  chips: { gap: 8, paddingHorizontal: GUTTER },
  chip: { minHeight: 34, gap: 6, marginVertical: 4, paddingHorizontal: 14, paddingVertical: 4, borderRadius: 999 },
  pressed: { opacity: 0.6 },
});
