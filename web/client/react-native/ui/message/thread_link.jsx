import { StyleSheet } from 'react-native';
import { badgeText } from '../../../view/chat_list.js';
import { Badge } from '../base/badge.jsx';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useUnreadReplies } from '../chat/following.jsx';
import { useList } from '../chat/list_context.js';
import { replyCountOf } from '../chat/rows.js';
import { useTexts } from '../contexts.js';

/** The number of replies below a thread's root. @param {{message: import('../../../index.js').Message}} props */
export function ThreadLink({ message }) {
  const t = useTexts();
  const { openThread } = useList();
  const { chat, seq } = message;
  const unread = useUnreadReplies(chat, seq);
  const text = t.replyCount(replyCountOf(message));
  return (
    <Touchable
      aria-label={unread ? `${text}, ${t.unread(unread)}` : text}
      accessibilityHint={t.allReplies}
      onPress={() => openThread({ chat, thread: seq })}
      style={[common.row, styles.link]}
    >
      <Icon name="thread" size={16} color="strong" />
      <Label kind="smallBold" color="strong" style={styles.text}>
        {text}
      </Label>
      {unread ? <Badge value={badgeText({ unread })} /> : null}
    </Touchable>
  );
}

const styles = StyleSheet.create({
  link: { gap: 6, paddingHorizontal: 12, marginTop: -6, marginBottom: -4, borderRadius: 12 },
  text: { flexShrink: 1 },
});
