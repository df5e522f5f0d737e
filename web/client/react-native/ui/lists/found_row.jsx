import { StyleSheet, Text } from 'react-native';
import { marks } from '../../../index.js';
import { useChat } from '../../../react/index.js';
import { truncate } from '../../../text.js';
import { withThumbnails } from '../../../view/media/attachments.js';
import { titleOf } from '../../../view/titles.js';
import { UserAvatar } from '../base/avatars.jsx';
import { useTheme } from '../contexts.js';
import { useIsFromBlocked } from '../people/blocking.js';
import { inOneLine, ListRow, RowText } from './list_row.jsx';
import { useRowViewer, useShown } from './row_viewer.js';

/** @typedef {import('../../../index.js').Message} Message */

const BEFORE_MATCH = 24; // characters
const EXCERPT_MAX = 200;

/**
 * Returns the text around the first match, which may lie beyond a preview.
 * @param {{text: string, body: string}} shown
 * @param {Message} message
 * @param {string} words
 */
function excerptOf(shown, { attachments = [] }, words) {
  const texts = [shown.text, shown.body, ...withThumbnails(attachments).map(({ file }) => file.name)];
  const text = inOneLine(texts.find((one) => marks(one, words).length > 0) ?? texts[0]);
  const [[start] = [0]] = marks(text, words);
  const lead = [...text.slice(0, start)];
  const shortened = lead.length > BEFORE_MATCH ? `…${lead.slice(-BEFORE_MATCH).join('')}${text.slice(start)}` : text;
  return truncate(shortened, EXCERPT_MAX);
}

/** @param {{text: string, words: string}} props */
function Marked({ text, words }) {
  const color = useTheme().strong;
  const parts = [];
  let done = 0;
  for (const [start, end] of marks(text, words)) {
    parts.push(
      text.slice(done, start),
      <Text key={start} style={[styles.match, { color }]}>
        {text.slice(start, end)}
      </Text>,
    );
    done = end;
  }
  return [...parts, text.slice(done)];
}

/**
 * A message among search results or pins. Its title is the chat's, or its author's in a list of one chat.
 * @param {{message: Message, words?: string, namesChat?: boolean, onPress: () => void}} props
 */
export function FoundRow({ message, words = '', namesChat, onPress }) {
  const isBlocked = useIsFromBlocked(message);
  const chat = useChat(message.chat);
  const viewer = useRowViewer(message, chat);
  const shown = useShown(message, { omitsPerson: namesChat && message.sender === chat?.peer });
  if (!chat || !shown) return null;
  const { author } = shown;
  const prefix = namesChat && author ? `${author}: ` : '';
  const text = isBlocked ? shown.text : excerptOf(shown, message, words);
  return (
    <ListRow
      testID={`found-${chat.id}-${message.seq}`}
      chat={chat}
      avatar={!namesChat && <UserAvatar user={message.sender} name={viewer.names.of(message.sender)} size={40} />}
      title={namesChat ? titleOf(viewer, chat) : author}
      timeMs={message.tsMs}
      isUnread={false}
      spoken={[prefix + text]}
      signs={null}
      onPress={onPress}
    >
      <RowText numberOfLines={2}>
        {prefix}
        <Marked text={text} words={words} />
      </RowText>
    </ListRow>
  );
}

const styles = StyleSheet.create({
  match: { fontWeight: '700' },
});
