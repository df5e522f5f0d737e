import { StyleSheet } from 'react-native';
import { badgeText } from '../../../view/chat_list.js';
import { Badge } from '../base/badge.jsx';
import { IconButton } from '../base/button.jsx';
import { TARGET } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';

/** Floats above the list, and leads to the newest message. @param {{unread: number, onPress: () => void}} props */
export function LatestButton({ unread, onPress }) {
  const t = useTexts();
  const { bubble, border } = useTheme();
  return (
    <IconButton
      icon="down"
      label={unread > 0 ? `${t.latest}, ${t.unread(unread)}` : t.latest}
      onPress={() => onPress()}
      style={[styles.button, { backgroundColor: bubble, borderColor: border }]}
    >
      {unread > 0 && <Badge value={badgeText({ unread })} style={styles.badge} />}
    </IconButton>
  );
}

const styles = StyleSheet.create({
  button: { position: 'absolute', end: 12, bottom: 12, borderRadius: TARGET / 2, borderWidth: 1 },
  badge: { position: 'absolute', bottom: TARGET - 12 },
});
