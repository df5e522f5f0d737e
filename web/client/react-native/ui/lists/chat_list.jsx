import { memo, useCallback } from 'react';
import { Pressable, StyleSheet, View } from 'react-native';
import { allows } from '../../../view/policies.js';
import { Icon } from '../base/icon.jsx';
import { List } from '../base/list.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { Screen, ScreenHeader } from '../base/screen.jsx';
import { useParts, useTexts, useTheme } from '../contexts.js';
import { EncryptionNotice } from '../encryption/encryption_notice.jsx';
import { useOverlay } from '../overlay/contexts.js';
import { useBlocked } from '../people/blocking.js';
import { useChatActions } from '../people/chat_actions.js';
import { canEncrypt } from '../people/direct_chat.js';
import { useHasDirectory } from '../rooms/search.js';
import { useLatest, useStable } from '../stable.js';
import { titleOf } from '../../../view/titles.js';
import { useViewer } from '../viewer.js';
import { useChannelCounts } from './channel_counts.js';
import { Filters, useFilter } from './filters.jsx';
import { Placeholder } from './placeholder.jsx';
import { targetOf } from './preview.js';
import { useRowViewer } from './row_viewer.js';
import { useActionsWithSearch } from './search.jsx';
import { UnsentGroup } from './unsent_group.jsx';

/**
 * @typedef {import('../../../view/unsent.js').ListedChat} Chat
 * @typedef {import('../index.js').ChatListProps} ChatListProps
 * @typedef {{current: {open(chat: Chat): void, showMenu(chat: Chat, title: string): void}}} Handlers
 */

const BUTTON_SIZE = 56;

/** A direct chat keeps its row when its first message gives it an ID. @param {Chat} chat */
const keyOf = ({ id, peer }) => (peer ? `user ${peer}` : `chat ${id}`);

const ChatItem = memo(function ChatItem(/** @type {{chat: Chat, handlers: Handlers}} */ { chat, handlers }) {
  useTexts(); // the title of the user's notes is translated
  const { ChatRow } = useParts();
  const title = titleOf(useRowViewer(undefined, chat), chat);
  return (
    <ChatRow
      chat={chat}
      title={title}
      onPress={() => handlers.current.open(chat)}
      onLongPress={() => handlers.current.showMenu(chat, title)}
    />
  );
});

/**
 * The client copies a chat that has an unsent message whenever any chat changes.
 * @param {{chat: Chat, handlers: Handlers}} props
 */
function StableItem({ chat, handlers }) {
  return <ChatItem chat={useStable(chat)} handlers={handlers} />;
}

/** @param {{chats: Chat[], hasButton: boolean} & Pick<ChatListProps, 'onOpenChat'>} props */
function Rows({ chats, hasButton, onOpenChat }) {
  const overlay = useOverlay();
  const actionsOf = useChatActions();
  /** @type {Handlers} */
  const handlers = useLatest({
    open: (chat) => onOpenChat({ chat: targetOf(chat) }),
    showMenu: (chat, title) => overlay.menu({ title, actions: actionsOf(chat) }),
  });
  const renderItem = useCallback(
    (/** @type {{item: Chat}} */ { item }) =>
      item.creation ? (
        <UnsentGroup chat={item} creation={item.creation} />
      ) : (
        <StableItem chat={item} handlers={handlers} />
      ),
    [handlers],
  );
  return (
    <List
      data={chats}
      keyExtractor={keyOf}
      renderItem={renderItem}
      estimatedItemSize={72}
      contentContainerStyle={hasButton ? styles.aboveButton : undefined}
    />
  );
}

/** @param {{filter: ReturnType<typeof useFilter>}} props */
function NoRows({ filter: { listed, isLoading, isSearching, folder } }) {
  const t = useTexts();
  const { Empty } = useParts();
  if (isLoading) return null;
  if (listed.length === 0) return <Placeholder screen="ChatList" title={t.noChats} text={t.noChatsHow} />;
  return <Empty screen="ChatList" title={folder === 'unread' && !isSearching ? t.noUnread : t.noChatFound} />;
}

/** It floats above the list, because the header may be off. @param {{onPress: () => void}} props */
function NewChatButton({ onPress }) {
  const { accent } = useTheme();
  return (
    <Pressable
      role="button"
      aria-label={useTexts().newDirect}
      onPress={() => onPress()}
      style={({ pressed }) => [common.center, styles.button, { backgroundColor: accent }, pressed && styles.pressed]}
    >
      <Icon name="edit" color="accentText" />
    </Pressable>
  );
}

/** Where the policy forbids new chats, `NewChat` still encrypts existing ones, and lists rooms and blocked users. */
function useOffersNewChat() {
  const viewer = useViewer();
  const hasBlocked = useBlocked().length > 0;
  const hasDirectory = useHasDirectory();
  return allows(viewer.policies, 'createChats') || canEncrypt(viewer) || hasBlocked || hasDirectory;
}

/** @param {ChatListProps} props */
function Content({ onOpenChat, onNewChat, onOpenThreads }) {
  const filter = useFilter();
  useChannelCounts(filter.listed);
  const startChat = useOffersNewChat() && onNewChat;
  return (
    <View style={common.fill}>
      {filter.listed.length > 0 && <Filters filter={filter} onOpenThreads={onOpenThreads} />}
      {filter.chats.length > 0 ? (
        // The key starts each folder at its top.
        <Rows key={filter.folder} chats={filter.chats} hasButton={Boolean(startChat)} onOpenChat={onOpenChat} />
      ) : (
        <NoRows filter={filter} />
      )}
      {startChat && <NewChatButton onPress={startChat} />}
    </View>
  );
}

/** @param {ChatListProps} props */
export function ChatList(props) {
  const t = useTexts();
  const { Status } = useParts();
  const actions = useActionsWithSearch(props, {});
  return (
    <Screen name="ChatList" onBack={props.onBack} headerActions={props.headerActions} style={props.style}>
      <ScreenHeader screen="ChatList" title={t.chats} actions={actions} onBack={props.onBack} />
      <Status />
      <EncryptionNotice />
      <Content {...props} />
    </Screen>
  );
}

const styles = StyleSheet.create({
  aboveButton: { paddingBottom: BUTTON_SIZE + 2 * GUTTER },
  button: {
    position: 'absolute',
    end: GUTTER,
    bottom: GUTTER,
    width: BUTTON_SIZE,
    height: BUTTON_SIZE,
    borderRadius: 18,
  },
  pressed: { opacity: 0.8 },
});
