import { ScrollView, StyleSheet } from 'react-native';
import { begunMention } from '../../../view/text/mention_syntax.js';
import { suggestMentions } from '../../../view/text/mentions.js';
import { UserAvatar } from '../base/avatars.jsx';
import { Touchable } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER, TARGET } from '../base/metrics.js';
import { useParts, useTexts } from '../contexts.js';
import { useViewer } from '../viewer.js';
import { keepMentionable } from './mentions.js';

const LOOK_BACK = 200; // characters before the cursor in which a mention can begin
const SUGGESTIONS_MAX = 8;
const AVATAR_SIZE = 32;

/**
 * Suggests members while the cursor is in an unfinished mention.
 * @param {object} props
 * @param {import('../../../index.js').Chat} props.chat
 * @param {string[]} props.members
 * @param {boolean} props.threadOnly
 * @param {string} props.text
 * @param {number} props.cursor
 * @param {(text: string, cursor: number) => void} props.onComplete
 */
export function Suggestions({ chat, members, threadOnly, text, cursor, onComplete }) {
  const t = useTexts();
  const { Avatar } = useParts();
  const viewer = useViewer();
  const before = text.slice(0, cursor);
  const typed = begunMention(before.slice(-LOOK_BACK));
  if (typed === undefined) return null;
  const suggestions = suggestMentions(viewer, chat, members, typed, SUGGESTIONS_MAX, threadOnly);
  if (suggestions.length === 0) return null;

  /** @param {string} user @param {string} mention It ends with a space. */
  const complete = (user, mention) => {
    keepMentionable(viewer, chat, user);
    const start = before.slice(0, -`@${typed}`.length) + mention;
    onComplete(start + text.slice(cursor).replace(/^ /, ''), start.length);
  };
  return (
    <ScrollView aria-label={t.peopleToMention} keyboardShouldPersistTaps="always" style={styles.list}>
      {suggestions.map(({ user, name, label, text: mention }) => (
        <Touchable
          key={user}
          aria-label={label}
          onPress={() => complete(user, mention)}
          style={[common.row, styles.row]}
        >
          {user ? (
            <UserAvatar user={user} name={name} size={AVATAR_SIZE} />
          ) : (
            <Avatar id={chat.id} name={name} size={AVATAR_SIZE} isGroup />
          )}
          <Label style={common.fill}>{label}</Label>
        </Touchable>
      ))}
    </ScrollView>
  );
}

const styles = StyleSheet.create({
  list: { flexGrow: 0, maxHeight: 3.5 * TARGET }, // half a row shows that the list scrolls
  row: { gap: 12, paddingHorizontal: GUTTER, paddingVertical: 4 },
});
