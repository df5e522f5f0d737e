import { Text } from 'react-native';
import { badgeLabel, badgeText, isMuted, isUnread } from '../../../view/chat_list.js';
import { Badge } from '../base/badge.jsx';
import { Icon } from '../base/icon.jsx';
import { useClock } from '../clock.js';
import { useTexts, useTheme } from '../contexts.js';
import { inOneLine, ListRow, RowText } from './list_row.jsx';
import { usePreview } from './preview.js';

const MARK_ICONS = /** @type {const} */ ({
  sending: 'clock',
  sent: 'check',
  delivered: 'doubleCheck',
  read: 'doubleCheck',
});

/** @param {{chat: import('../../../index.js').Chat, isQuiet: boolean}} props */
function Signs({ chat, isQuiet }) {
  return (
    <>
      {chat.encrypted && <Icon name="lock" size={16} />}
      {isQuiet && <Icon name="muted" size={16} />}
      {chat.pinned && <Icon name="pin" size={16} />}
      {chat.failed && <Icon name="alert" size={20} color="danger" />}
      {chat.mentions > 0 && <Badge value="@" />}
      {isUnread(chat) && <Badge value={badgeText(chat)} isQuiet={isQuiet} />}
    </>
  );
}

/** @param {import('../index.js').ChatRowProps} props */
export function ChatRow({ chat, title, onPress, onLongPress }) {
  const t = useTexts();
  const theme = useTheme();
  const isQuiet = useClock(() => isMuted(chat));
  const { text, sender, isDraft, mark } = usePreview(chat);
  const prefix = isDraft ? `${t.draft} ` : sender && `${sender}: `;
  const line = inOneLine(text);
  const spoken = [
    isUnread(chat) && badgeLabel(chat),
    chat.mentions && t.mentionsYou,
    chat.failed && t.hasFailedMessage,
    `${prefix ?? ''}${line}`,
    mark && t.marks[mark],
    chat.encrypted && t.encrypted,
    isQuiet && t.muted,
    chat.pinned && t.pinned,
  ];
  return (
    <ListRow
      testID={`chat-${chat.peer || chat.id}`}
      chat={chat}
      title={title}
      timeMs={chat.pendingMessage?.atMs ?? chat.last?.tsMs}
      isUnread={isUnread(chat) && !isQuiet}
      spoken={spoken}
      mark={mark && <Icon name={MARK_ICONS[mark]} size={16} color={mark === 'read' ? 'read' : 'muted'} />}
      signs={<Signs chat={chat} isQuiet={isQuiet} />}
      onPress={onPress}
      onLongPress={onLongPress}
    >
      <RowText color={chat.request ? 'strong' : 'muted'}>
        {prefix ? <Text style={{ color: isDraft ? theme.danger : theme.text }}>{prefix}</Text> : null}
        {line}
      </RowText>
    </ListRow>
  );
}
