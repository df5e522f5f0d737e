// A message's row: the avatar, the bubble, and what hangs below the bubble.
import { Pressable, StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { UserAvatar } from '../base/avatars.jsx';
import { Backdrop } from '../base/backdrop.jsx';
import { common, LARGE_SCALE, TARGET } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { replyCountOf } from '../chat/rows.js';
import { useFeature, useTheme } from '../contexts.js';
import { useIsPoll } from '../polls/shown.js';
import { Bubble } from './bubble.jsx';
import { useAuthor } from './content.js';
import { Reactions } from './reactions.jsx';
import { ThreadLink } from './thread_link.jsx';
import { Problem } from './unsent.jsx';

/** @typedef {import('../index.js').MessageProps} MessageProps */

const AVATAR_SIZE = 32;

/** @param {Pick<MessageProps, 'message'>} props */
function SenderAvatar({ message }) {
  const { openUser } = useList();
  const name = useAuthor(message);
  const avatar = <UserAvatar user={message.sender} name={name} size={AVATAR_SIZE} />;
  if (!openUser) return <View style={styles.avatar}>{avatar}</View>;
  return (
    <Pressable
      role="button"
      aria-label={name}
      onPress={() => openUser({ user: message.sender })}
      style={[styles.avatar, common.target]}
    >
      {avatar}
    </Pressable>
  );
}

/** @param {MessageProps} props */
export function Message(props) {
  const { message, pending, isOwn, isNext, isInGroup, isHighlighted, onLongPress } = props;
  const { accent, scale } = useTheme();
  const { thread } = useList();
  const { threadsEnabled } = useClient();
  const isPoll = useIsPoll(message);
  const hasReactions = useFeature('reactions') && !isPoll && !message.deleted && Boolean(message.reactions?.length);
  const hasReplies = threadsEnabled && !thread && replyCountOf(message) > 0;
  const isLarge = scale >= LARGE_SCALE;
  const hasAvatarColumn = isInGroup && !isOwn && !isLarge;
  return (
    // The whole row opens the menu. A screen reader uses the action of the bubble's text instead.
    <Pressable
      accessible={false}
      tabIndex={-1}
      onLongPress={onLongPress}
      style={[styles.row, !isNext && styles.first, hasAvatarColumn && styles.besideAvatar]}
    >
      {isHighlighted && <View testID="parley-highlight" style={[styles.highlight, { backgroundColor: accent }]} />}
      {hasAvatarColumn && !isNext && <SenderAvatar message={message} />}
      <View style={[isOwn ? styles.own : styles.other, isLarge ? styles.wide : styles.narrow]}>
        <Backdrop name={isOwn ? 'ownBubble' : 'bubble'}>
          <Bubble {...props} />
        </Backdrop>
        {hasReactions && <Reactions message={message} isOwn={isOwn} />}
        {hasReplies && <ThreadLink message={message} />}
        {pending && <Problem pending={pending} />}
      </View>
    </Pressable>
  );
}

const styles = StyleSheet.create({
  row: { paddingHorizontal: 10, paddingVertical: 1, cursor: 'auto' },
  first: { paddingTop: 8 },
  besideAvatar: { paddingStart: TARGET },
  avatar: { position: 'absolute', top: 8, start: 0, width: TARGET, alignItems: 'center' },
  highlight: { position: 'absolute', top: 0, bottom: 0, start: 0, end: 0, opacity: 0.18 },
  own: { alignSelf: 'flex-end', alignItems: 'flex-end' },
  other: { alignSelf: 'flex-start', alignItems: 'flex-start' },
  narrow: { width: '86%', maxWidth: 560 },
  wide: { width: '96%' },
});
