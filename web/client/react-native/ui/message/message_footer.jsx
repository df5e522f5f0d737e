import { StyleSheet, View } from 'react-native';
import { formatTime } from '../../../view/format.js';
import { isEdited } from '../../../view/media/metadata.js';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useTexts } from '../contexts.js';

/**
 * @type {Record<import('../index.js').Mark, {name: import('../internal.js').IconName, color:
 * import('../internal.js').Ink}>}
 */
const MARKS = {
  sending: { name: 'clock', color: 'muted' },
  failed: { name: 'alert', color: 'danger' },
  sent: { name: 'check', color: 'muted' },
  delivered: { name: 'doubleCheck', color: 'muted' },
  read: { name: 'doubleCheck', color: 'read' },
};

/**
 * The label of the enclosing element says all this in words.
 * @param {import('../index.js').MessageFooterProps} props
 */
export function MessageFooter({ message, mark }) {
  const t = useTexts();
  const time = formatTime(message.tsMs);
  return (
    <View style={[common.row, styles.footer]}>
      {message.expiresMs && !message.deleted ? <Icon name="timer" size={13} /> : null}
      <Label kind="caption" color="muted" style={styles.time}>
        {isEdited(message) && !message.deleted ? `${t.edited} ${time}` : time}
      </Label>
      {mark && <Icon {...MARKS[mark]} size={15} />}
    </View>
  );
}

const styles = StyleSheet.create({
  footer: { gap: 3 },
  time: { flexShrink: 1 },
});
