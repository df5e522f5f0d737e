import { useMemo, useState } from 'react';
import { StyleSheet, Text } from 'react-native';
import { useClient } from '../../../react/index.js';
import { textOf } from '../../../view/format.js';
import { isTextWithheld } from '../../../view/media/metadata.js';
import { aliasOf } from '../../../view/names.js';
import { AT_SIGN } from '../../../view/text/mention_syntax.js';
import { mentionHighlighter, SIGNS_MAX } from '../../../view/text/mentions.js';
import { parse } from '../../../view/text/parser.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
import { useLatest, useStable } from '../stable.js';
import { drawBlocks } from './blocks.jsx';
import { isAction, isLargeEmoji, isLong, isPlaceholder, treeOf, usePublicNames } from './content.js';
import { Direction, directionOf } from './direction.jsx';

/** @typedef {import('../index.js').MessageTextProps} MessageTextProps */

/** @param {MessageTextProps} props @returns {[boolean, () => void]} */
function useExpansion({ message, isOwn }) {
  const { expanded } = useList();
  const id = (isOwn && message.clientMsgId) || message.seq;
  const [isExpanded, setIsExpanded] = useState(expanded.has(id));
  const expand = () => {
    expanded.add(id);
    setIsExpanded(true);
  };
  return [isExpanded, expand];
}

/**
 * The pen stays the same while a text grows, so that its finished blocks are not drawn again.
 * @param {MessageTextProps['message']} message
 * @param {ReturnType<typeof usePublicNames>} names
 * @returns {import('./spans.jsx').Pen}
 */
function usePen(message, names) {
  const theme = useTheme();
  const me = useClient().user;
  const { openLink, openUser, openMenu } = useList();
  const latest = useLatest(message);
  const mentioned = useStable({ mentions: message.mentions, mentionAll: message.mentionAll });
  // One highlighter bounds the work for a text with too many signs. It counts them, so it serves only that text.
  const crowded = (message.body ?? '').split(AT_SIGN, SIGNS_MAX + 1).length > SIGNS_MAX ? message : undefined;
  return useMemo(() => {
    const onLongPress = () => openMenu(latest.current);
    let key = 0;
    const newHighlighter = () =>
      mentionHighlighter({ me, names }, mentioned, (text, user, isMe) => (
        <Text
          key={key++}
          {...(user && openUser && { role: 'link', onPress: () => openUser({ user }), onLongPress })}
          style={[styles.mention, { color: theme.strong }, isMe && { backgroundColor: theme.shade }]}
        >
          {text}
        </Text>
      ));
    const highlight = crowded ? newHighlighter() : (/** @type {string} */ text) => newHighlighter()(text);
    return { theme, depth: 0, highlight, openLink, onLongPress };
  }, [theme, me, names, mentioned, crowded, latest, openLink, openUser, openMenu]);
}

/** @param {MessageTextProps} props */
function FormattedText(props) {
  const { message } = props;
  const t = useTexts();
  const names = usePublicNames([message.sender, ...(message.mentions ?? [])]);
  const [isExpanded, expand] = useExpansion(props);
  const tree = useMemo(
    () => (isExpanded ? parse(message.body ?? '', message.contentType, message.stream) : treeOf(message)),
    [message, isExpanded],
  );
  const pen = usePen(message, names);
  const actor = `${aliasOf(message) || names.publicOf(message.sender)} `;
  const nodes = isAction(message) ? [{ tag: 'em', children: [actor] }, ...tree] : tree;
  return (
    <>
      <Direction direction={directionOf(message.body ?? '')}>{drawBlocks(nodes, pen)}</Direction>
      {isLong(message) && !isExpanded && <Button label={t.showAll} onPress={expand} />}
    </>
  );
}

/** @param {MessageTextProps} props */
export function MessageText(props) {
  const { message } = props;
  useTexts(); // the shared formatters follow the language
  if (isPlaceholder(message) || isTextWithheld(message))
    return (
      <Label color="muted" style={styles.placeholder}>
        {textOf(message)}
      </Label>
    );
  if (!message.body) return null;
  if (isLargeEmoji(message)) return <Label style={styles.emoji}>{message.body.trim()}</Label>;
  return <FormattedText {...props} />;
}

const styles = StyleSheet.create({
  placeholder: { fontStyle: 'italic' },
  emoji: { fontSize: 40, lineHeight: 50 },
  mention: { fontWeight: '600' },
});
