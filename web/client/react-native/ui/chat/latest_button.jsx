import { StyleSheet } from 'react-native';
import { badgeText } from '../../../view/chat_list.js';
import { Badge } from '../base/badge.jsx';
import { IconButton } from '../base/button.jsx';
import { TARGET } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';

/** @typedef {{unread: number, onPress: () => void}} Props */

/** Floats above the list. @param {Props & {icon: 'down' | 'up', name: string}} props */
function JumpButton({ icon, name, unread, onPress }) {
  const t = useTexts();
  const { bubble, border } = useTheme();
  return (
    <IconButton
      icon={icon}
      label={unread > 0 ? `${name}, ${t.unread(unread)}` : name}
      onPress={() => onPress()}
      style={[styles.button, { backgroundColor: bubble, borderColor: border }]}
    >
      {unread > 0 && <Badge value={badgeText({ unread })} style={styles.badge} />}
    </IconButton>
  );
}

/** Leads to the newest message. @param {Props} props */
export function LatestButton(props) {
  return <JumpButton icon="down" name={useTexts().latest} {...props} />;
}

/** Leads back to the first unread message. @param {Props} props */
export function UnreadButton(props) {
  return <JumpButton icon="up" name={useTexts().newMessages} {...props} />;
}

const styles = StyleSheet.create({
  button: { position: 'absolute', end: 12, bottom: 12, borderRadius: TARGET / 2, borderWidth: 1 },
  badge: { position: 'absolute', bottom: TARGET - 12 },
});
