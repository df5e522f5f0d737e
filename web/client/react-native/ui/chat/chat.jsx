import { useName, usePresence, useTyping } from '../../../react/index.js';
import { withoutBlocked } from '../../../view/blocked.js';
import { presenceText } from '../../../view/format.js';
import { ChatAvatar, UserAvatar } from '../base/avatars.jsx';
import { Screen, ScreenHeader } from '../base/screen.jsx';
import { Composer } from '../composer/composer.jsx';
import { useOptionalFeature, useTexts } from '../contexts.js';
import { EncryptionNotice } from '../encryption/encryption_notice.jsx';
import { useActionsWithSearch } from '../lists/search.jsx';
import { useOpeners } from '../openers.jsx';
import { subtitleOf, titleOf, typingText } from '../../../view/titles.js';
import { useChatOf, useViewer } from '../viewer.js';
import { MessageList } from './message_list.jsx';
import { PinBar } from './pins.jsx';
import { keyOfTarget } from './place.js';

/** @typedef {import('../index.js').ChatProps} ChatProps */

const AVATAR_SIZE = 40;

/** @param {ChatProps} props */
function ChatHeader(props) {
  const { chat: target, onBack } = props;
  useTexts(); // the shared formatters follow the language
  const viewer = useViewer();
  const { openInfo } = useOpeners(props);
  const chat = useChatOf(target);
  const peer = typeof target === 'string' ? chat?.peer : target.to;
  const peerName = useName(peer);
  const presence = usePresence(peer ? [peer] : []).get(peer ?? '');
  const { users: typists } = useTyping(viewer.has('typing') ? chat?.id : undefined);
  const actions = useActionsWithSearch(props, chat && { chat: chat.id });

  const title = chat ? titleOf(viewer, chat) : peerName;
  const description = chat ? subtitleOf(viewer, chat, presence, chat.memberCount) : presenceText(presence);
  const avatar = peer ? (
    <UserAvatar user={peer} name={title} size={AVATAR_SIZE} />
  ) : (
    chat && <ChatAvatar chat={chat} name={title} size={AVATAR_SIZE} />
  );
  return (
    <ScreenHeader
      screen="Chat"
      title={title}
      subtitle={typingText(viewer, withoutBlocked(viewer, typists)) || description}
      avatar={avatar}
      actions={actions}
      onBack={onBack}
      onPress={viewer.has('info') && (chat || peer) ? () => openInfo({ chat: target }) : undefined}
    />
  );
}

/** Without a chat, `EncryptionNotice` would describe all of the user's chats. @param {Pick<ChatProps, 'chat'>} props */
export function ChatNotice({ chat: target }) {
  const chat = useChatOf(target);
  return chat ? <EncryptionNotice chat={chat} /> : null;
}

/** @param {ChatProps} props */
export function Chat(props) {
  const { chat, around, isFocused, onOpenPhoto, onOpenThread, onOpenUser, style } = props;
  const hasPins = useOptionalFeature('pins');
  return (
    <Screen key={keyOfTarget(chat)} name="Chat" onBack={props.onBack} headerActions={props.headerActions} style={style}>
      <ChatHeader {...props} />
      {hasPins && <PinBar chat={chat} />}
      <MessageList {...{ chat, around, isFocused, onOpenPhoto, onOpenThread, onOpenUser }} />
      <ChatNotice chat={chat} />
      <Composer chat={chat} />
    </Screen>
  );
}
