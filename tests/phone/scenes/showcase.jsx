// The chat list, or one chat, with the controls of a complete app, for screenshots.
import { services } from '@parley/client/react-native/expo';
import { Chat, ChatList, ParleyUi } from '@parley/client/react-native/ui';

const ignore = () => {};

export default function Showcase({ client, language, chat }) {
  return (
    <ParleyUi client={client} language={language} services={services}>
      {chat ? (
        <Chat chat={chat} onBack={ignore} />
      ) : (
        <ChatList onOpenChat={ignore} onNewChat={ignore} onOpenThreads={ignore} />
      )}
    </ParleyUi>
  );
}
