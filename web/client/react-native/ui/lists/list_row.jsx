import { StyleSheet, View } from 'react-native';
import { formatTimestamp } from '../../../view/format.js';
import { localTime } from '../../../view/runtime.js';
import { ChatAvatar } from '../base/avatars.jsx';
import { Touchable } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER, LARGE_SCALE } from '../base/metrics.js';
import { useClock } from '../clock.js';
import { useTexts, useTheme } from '../contexts.js';

/** @typedef {import('react').ReactNode} ReactNode */

/** A preview's line breaks would hide all but its first line. @param {string} text */
export const inOneLine = (text) => text.replace(/\s+/g, ' ');

/** One line of a row, or two in large text. @param {Parameters<typeof Label>[0]} props */
export function RowText(props) {
  const lines = useTheme().scale < LARGE_SCALE ? 1 : 2;
  return <Label kind="small" color="muted" numberOfLines={lines} {...props} />;
}

/**
 * The layout that chats, threads and found messages share. A screen reader treats it as one button.
 * @param {object} props
 * @param {string} props.testID
 * @param {import('../../../index.js').Chat} props.chat
 * @param {ReactNode} [props.avatar] Replaces that of the chat.
 * @param {string} props.title
 * @param {number} [props.timeMs]
 * @param {boolean} props.isUnread
 * @param {(string | false | 0 | undefined)[]} props.spoken What `children`, `mark` and `signs` mean.
 * @param {ReactNode} [props.mark] Precedes the time.
 * @param {ReactNode} props.signs Icons and badges.
 * @param {ReactNode} props.children The preview.
 * @param {() => void} props.onPress
 * @param {() => void} [props.onLongPress]
 */
export function ListRow({
  testID,
  chat,
  avatar,
  title,
  timeMs,
  isUnread,
  spoken,
  mark,
  signs,
  children,
  onPress,
  onLongPress,
}) {
  const t = useTexts();
  const isLarge = useTheme().scale >= LARGE_SCALE;
  useClock(() => localTime.midnight(Date.now())); // at midnight, a time becomes "Yesterday"
  const time = timeMs ? formatTimestamp(timeMs) : '';
  const stamp = (
    <View style={[common.row, styles.signs, isLarge && styles.pushesSigns]}>
      {mark}
      <Label kind={isUnread ? 'captionBold' : 'caption'} color={isUnread ? 'strong' : 'muted'}>
        {time}
      </Label>
    </View>
  );
  const heading = (
    <RowText kind="bold" color="text" style={!isLarge && common.fill}>
      {title}
    </RowText>
  );
  return (
    <Touchable
      testID={testID}
      aria-label={[title, ...spoken, time].filter(Boolean).join(', ')}
      accessibilityActions={onLongPress && [{ name: 'longpress', label: t.chatOptions }]}
      onAccessibilityAction={({ nativeEvent }) => nativeEvent.actionName === 'longpress' && onLongPress?.()}
      onPress={() => onPress()}
      onLongPress={onLongPress && (() => onLongPress())}
      style={[common.row, styles.row, isLarge && styles.tall]}
    >
      {avatar || <ChatAvatar chat={chat} name={title} size={isLarge ? 40 : 52} />}
      {isLarge ? (
        <View style={common.fill}>
          {heading}
          {children}
          <View style={[common.row, styles.signs, styles.wrapped]}>
            {stamp}
            {signs}
          </View>
        </View>
      ) : (
        <View style={styles.lines}>
          <View style={[common.row, styles.line]}>
            {heading}
            {stamp}
          </View>
          <View style={[common.row, styles.line]}>
            <View style={styles.lines}>{children}</View>
            <View style={[common.row, styles.signs]}>{signs}</View>
          </View>
        </View>
      )}
    </Touchable>
  );
}

const styles = StyleSheet.create({
  row: { gap: 12, paddingHorizontal: GUTTER, paddingVertical: 10 },
  tall: { alignItems: 'flex-start' },
  lines: { flex: 1, gap: 2 },
  line: { gap: 8, minHeight: 22 },
  signs: { gap: 4 },
  wrapped: { flexWrap: 'wrap' },
  pushesSigns: { flexGrow: 1 },
});
