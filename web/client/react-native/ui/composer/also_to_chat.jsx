import { memo } from 'react';
import { StyleSheet, View } from 'react-native';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';
import { useStore } from './store.js';

/**
 * The checkbox that also shows a thread's next reply in its chat.
 * @param {{extras: import('./files.js').ExtrasStore}} props
 */
function Checkbox({ extras }) {
  const t = useTexts();
  const { accent, muted } = useTheme();
  const { alsoToChat } = useStore(extras);
  const colors = alsoToChat ? { borderColor: accent, backgroundColor: accent } : { borderColor: muted };
  return (
    <Touchable
      role="checkbox"
      aria-label={t.alsoToChat}
      aria-checked={alsoToChat}
      onPress={() => extras.set({ alsoToChat: !alsoToChat })}
      style={[common.row, styles.row]}
    >
      <View style={[styles.box, colors]}>
        <View style={!alsoToChat && styles.hidden}>
          <Icon name="check" size={16} color="accentText" />
        </View>
      </View>
      <Label kind="small" color="muted" style={common.fill}>
        {t.alsoToChat}
      </Label>
    </Touchable>
  );
}

export const AlsoToChat = memo(Checkbox);

const styles = StyleSheet.create({
  row: { gap: 12, paddingHorizontal: GUTTER, paddingVertical: 4 },
  box: { borderWidth: 2, borderRadius: 5 },
  hidden: { opacity: 0 }, // the icon gives the box its size, which grows with the text
});
