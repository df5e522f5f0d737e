import { useMemo, useState } from 'react';
import { StyleSheet, Text } from 'react-native';
import { useClient } from '../../../react/index.js';
import { textOf } from '../../../view/format.js';
import { aliasOf } from '../../../view/names.js';
import { mentionHighlighter } from '../../../view/text/mentions.js';
import { parse } from '../../../view/text/parser.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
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

/** @param {MessageTextProps} props */
function FormattedText(props) {
  const { message } = props;
  const t = useTexts();
  const theme = useTheme();
  const me = useClient().user;
  const { openLink, openUser, openMenu } = useList();
  const names = usePublicNames([message.sender, ...(message.mentions ?? [])]);
  const [isExpanded, expand] = useExpansion(props);
  const tree = useMemo(
    () => (isExpanded ? parse(message.body ?? '', message.contentType, message.stream) : treeOf(message)),
    [message, isExpanded],
  );

  const onLongPress = () => openMenu(message);
  let mentions = 0;
  const highlight = mentionHighlighter({ me, names }, message, (text, user, isMe) => (
    <Text
      key={mentions++}
      {...(user && openUser && { role: 'link', onPress: () => openUser({ user }), onLongPress })}
      style={[styles.mention, { color: theme.strong }, isMe && { backgroundColor: theme.shade }]}
    >
      {text}
    </Text>
  ));
  const actor = `${aliasOf(message) || names.publicOf(message.sender)} `;
  const nodes = isAction(message) ? [{ tag: 'em', children: [actor] }, ...tree] : tree;
  return (
    <>
      <Direction direction={directionOf(message.body ?? '')}>
        {drawBlocks(nodes, { theme, depth: 0, highlight, openLink, onLongPress })}
      </Direction>
      {isLong(message) && !isExpanded && <Button label={t.showAll} onPress={expand} />}
    </>
  );
}

/** @param {MessageTextProps} props */
export function MessageText(props) {
  const { message } = props;
  useTexts(); // the shared formatters follow the language
  if (isPlaceholder(message))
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
