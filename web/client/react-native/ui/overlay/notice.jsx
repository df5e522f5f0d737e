import { useEffect } from 'react';
import { StyleSheet, View } from 'react-native';
import { useAnnouncement } from '../base/announce.js';
import { Label } from '../base/label.jsx';
import { GUTTER } from '../base/metrics.js';
import { useTheme } from '../contexts.js';

const SHOWN_MS = 6000;

/**
 * A message that floats above the composer for a few seconds. Touches pass through it.
 * @param {{text: string, onClose: () => void}} props
 */
export function Notice({ text, onClose }) {
  const theme = useTheme();
  useAnnouncement(text);
  useEffect(() => {
    const timer = setTimeout(onClose, SHOWN_MS);
    return () => clearTimeout(timer);
  }, [onClose]);
  return (
    <View style={styles.area}>
      <View role="alert" style={[styles.notice, { backgroundColor: theme.text }]}>
        <Label kind="small" style={{ color: theme.fill }}>
          {text}
        </Label>
      </View>
    </View>
  );
}

const styles = StyleSheet.create({
  area: { position: 'absolute', start: GUTTER, end: GUTTER, bottom: 76, alignItems: 'center', pointerEvents: 'none' },
  notice: { maxWidth: '100%', borderRadius: 14, paddingHorizontal: GUTTER, paddingVertical: 12 },
});
