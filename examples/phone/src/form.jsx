// The app's own controls, in the theme of the screens.
import { KeyboardView, useTexts, useTheme } from '@parley/client/react-native/ui';
import { Platform, Pressable, ScrollView, StyleSheet, Text, TextInput, View } from 'react-native';
import { SafeAreaView } from 'react-native-safe-area-context';

/** A screen with one column. @param {import('react').PropsWithChildren} props */
export function Form({ children }) {
  const { surface, text } = useTheme();
  const { direction } = useTexts();
  const webProps = Platform.OS === 'web' && { dir: direction }; // a phone mirrors the whole app by itself
  return (
    <SafeAreaView style={[styles.screen, { backgroundColor: surface }]}>
      <KeyboardView>
        <ScrollView keyboardShouldPersistTaps="handled" contentContainerStyle={styles.scroller}>
          <View style={styles.column} {...webProps}>
            <Text role="heading" style={[styles.title, { color: text }]}>
              parley
            </Text>
            {children}
          </View>
        </ScrollView>
      </KeyboardView>
    </SafeAreaView>
  );
}

/** @param {{text: string}} props */
export function Note({ text }) {
  return <Text style={[styles.text, { color: useTheme().muted }]}>{text}</Text>;
}

/** @param {{text: string}} props */
export function Problem({ text }) {
  const { danger } = useTheme();
  if (!text) return null;
  return (
    <Text role="alert" aria-live="polite" style={[styles.text, { color: danger }]}>
      {text}
    </Text>
  );
}

/** @param {import('react-native').TextInputProps & {label: string}} props */
export function Field({ label, ...props }) {
  const { text, muted } = useTheme();
  return (
    <View style={styles.field}>
      <Note text={label} />
      <TextInput
        aria-label={label}
        autoCapitalize="none"
        autoCorrect={false}
        placeholderTextColor={muted}
        style={[styles.text, styles.input, { color: text, borderColor: muted }]}
        {...props}
      />
    </View>
  );
}

/** @param {{label: string, onPress: () => void, isPlain?: boolean, isBusy?: boolean}} props */
export function Button({ label, onPress, isPlain, isBusy }) {
  const { accent, accentText } = useTheme();
  return (
    <Pressable
      role="button"
      aria-label={label}
      aria-busy={isBusy}
      disabled={isBusy}
      onPress={() => onPress()}
      style={({ pressed }) => [
        styles.button,
        !isPlain && { backgroundColor: accent },
        (pressed || isBusy) && styles.dim,
      ]}
    >
      <Text style={[styles.text, styles.label, { color: isPlain ? accent : accentText }]}>{label}</Text>
    </Pressable>
  );
}

const styles = StyleSheet.create({
  screen: { flex: 1 },
  scroller: { flexGrow: 1, alignItems: 'center', justifyContent: 'center', padding: 24 },
  column: { width: '100%', maxWidth: 400, gap: 16 },
  title: { fontSize: 32, fontWeight: '700', textAlign: 'center' },
  text: { fontSize: 16 },
  field: { gap: 6 },
  input: { minHeight: 48, borderWidth: 1, borderRadius: 12, paddingHorizontal: 12 },
  button: { minHeight: 48, justifyContent: 'center', borderRadius: 24, paddingHorizontal: 16, paddingVertical: 8 },
  label: { fontWeight: '600', textAlign: 'center' },
  dim: { opacity: 0.6 },
});
