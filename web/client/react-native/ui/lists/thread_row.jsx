import { memo } from 'react';
import { useChat, useThreadRoot } from '../../../react/index.js';
import { badgeText } from '../../../view/chat_list.js';
import { hasVanished } from '../../../view/lines.js';
import { Badge } from '../base/badge.jsx';
import { useTexts } from '../contexts.js';
import { titleOf } from '../../../view/titles.js';
import { inOneLine, ListRow, RowText } from './list_row.jsx';
import { useRowViewer, useShown } from './row_viewer.js';

/**
 * @typedef {import('../../../index.js').Thread} Thread
 * @typedef {import('../index.js').ThreadListProps} ThreadListProps
 */

/** Returns a message's author and text, or '' until it has loaded. @param {string} chat @param {number} seq */
function useLine(chat, seq) {
  const message = useThreadRoot(chat, seq); // it also finds a reply
  const shown = useShown(message);
  return message && shown && !hasVanished(message) ? `${shown.author}: ${inOneLine(shown.text)}` : '';
}

/** @param {{item: Thread, onOpen: {current: ThreadListProps['onOpenThread']}}} props */
function FollowedThread({ item, onOpen }) {
  const { thread, lastSeq, lastMs, unread, mentions } = item;
  const t = useTexts();
  const chat = useChat(item.chat);
  const viewer = useRowViewer(undefined, chat);
  const root = useLine(item.chat, thread) || t.thread;
  const last = useLine(item.chat, lastSeq);
  if (!chat) return null;

  const reply = lastSeq > thread ? last : t.replyCount(0);
  const signs = (
    <>
      {mentions > 0 && <Badge value="@" />}
      {unread > 0 && <Badge value={badgeText(item)} />}
    </>
  );
  return (
    <ListRow
      testID={`thread-${chat.id}-${thread}`}
      chat={chat}
      title={titleOf(viewer, chat)}
      timeMs={lastMs}
      isUnread={unread > 0}
      spoken={[unread && t.unread(unread), mentions && t.mentionsYou, root, reply]}
      signs={signs}
      onPress={() => onOpen.current({ chat: chat.id, thread })}
    >
      <RowText color="text">{root}</RowText>
      {/* The space keeps the row's height while the reply loads. */}
      <RowText>{reply || '\u00a0'}</RowText>
    </ListRow>
  );
}

export const ThreadRow = memo(FollowedThread);
