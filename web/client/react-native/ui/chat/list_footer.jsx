import { StyleSheet, View } from 'react-native';
import { useChat, useReadCount, useTyping } from '../../../react/index.js';
import { withoutBlocked } from '../../../view/blocked.js';
import { typingText } from '../../../view/titles.js';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useViewer } from '../viewer.js';
import { useList } from './list_context.js';

/** Shows who is typing, and how many have read the user's last message. Its height is constant, so no message moves. */
export function ListFooter() {
  const t = useTexts();
  const viewer = useViewer();
  const { traits, thread } = useList();
  const chat = useChat(thread ? undefined : traits.id); // typing and receipts belong to the chat's own timeline
  const { users } = useTyping(viewer.has('typing') ? chat?.id : undefined);
  const isCounted = viewer.has('receipts') && chat?.kind === 'group' && !chat.channel;
  const own = isCounted && chat.last?.kind === 'text' && chat.last.sender === viewer.me ? chat.last : undefined;
  const readCount = useReadCount(chat?.id, own?.seq);
  const typing = typingText(viewer, withoutBlocked(viewer, users));
  return (
    <View style={[common.row, styles.footer]}>
      <Label kind="caption" color="muted" numberOfLines={1} aria-hidden={!typing} style={common.fill}>
        {typing || '\u00a0'}
      </Label>
      {readCount > 0 && (
        <Label kind="caption" color="muted" numberOfLines={1}>
          {t.readBy(readCount)}
        </Label>
      )}
    </View>
  );
}

const styles = StyleSheet.create({
  footer: { gap: 8, paddingHorizontal: GUTTER, paddingTop: 2, paddingBottom: 4 },
});
