import { useThreadRoot } from '../../../react/index.js';
import { Screen, ScreenHeader } from '../base/screen.jsx';
import { Composer } from '../composer/composer.jsx';
import { useTexts } from '../contexts.js';
import { titleOf } from '../../../view/titles.js';
import { useChatOf, useViewer } from '../viewer.js';
import { ChatNotice } from './chat.jsx';
import { FollowButton } from './following.jsx';
import { MessageList } from './message_list.jsx';

/** @typedef {import('../index.js').ThreadProps} ThreadProps */

/** @param {ThreadProps} props */
function ThreadHeader({ chat: id, thread, onBack, headerActions }) {
  const t = useTexts();
  const viewer = useViewer();
  const chat = useChatOf(id);
  const root = useThreadRoot(id, thread)?.thread || thread; // the app may have passed the seq of a reply
  const actions = (
    <>
      <FollowButton chat={id} thread={root} />
      {headerActions}
    </>
  );
  return (
    <ScreenHeader
      screen="Thread"
      title={t.thread}
      subtitle={chat && titleOf(viewer, chat)}
      actions={actions}
      onBack={onBack}
    />
  );
}

/** @param {ThreadProps} props */
export function Thread(props) {
  const { chat, thread, around, isFocused, onOpenPhoto, onOpenUser, style } = props;
  return (
    <Screen
      key={`${thread} ${chat}`}
      name="Thread"
      onBack={props.onBack}
      headerActions={props.headerActions}
      style={style}
    >
      <ThreadHeader {...props} />
      <MessageList {...{ chat, thread, around, isFocused, onOpenPhoto, onOpenUser }} />
      <ChatNotice chat={chat} />
      <Composer chat={chat} thread={thread} />
    </Screen>
  );
}
