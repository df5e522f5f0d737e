// The composer alone, with buttons that do what a message list would.
import { useClient, useMessages } from '@parley/client/react';
import { services } from '@parley/client/react-native/expo';
import { Composer, ParleyUi } from '@parley/client/react-native/ui';
import { View } from 'react-native';
import { Button } from '../../../web/client/react-native/ui/base/button.jsx';
import { Screen } from '../../../web/client/react-native/ui/base/screen.jsx';
import { useSignals } from '../../../web/client/react-native/ui/signals.js';

function List({ chat, thread, onSignal }) {
  const client = useClient();
  const { messages } = useMessages(chat);
  const signals = useSignals(
    { chat, thread },
    { sent: () => onSignal?.('sent'), jump: (seq) => onSignal?.(`jump ${seq}`) },
  );
  const last = (isOwn) =>
    messages.findLast(({ kind, sender }) => kind === 'text' && isOwn === (sender === client.user));
  const rejected = () => client.pending.find(({ type, error }) => type === 'send' && error);
  return (
    <View style={{ flex: 1, overflow: 'hidden' }}>
      {last(false) && <Button label="Answer" onPress={() => signals.emit('reply', last(false))} />}
      {last(true) && <Button label={`Change ${last(true).body}`} onPress={() => signals.emit('edit', last(true))} />}
      <Button label="Correct" onPress={() => signals.emit('rewrite', rejected())} />
    </View>
  );
}

/** `lacks` names the services to remove. */
export default function Conversation({ client, chat, thread, lacks = [], onSignal, ...settings }) {
  const offered = { ...services, ...Object.fromEntries(lacks.map((name) => [name, undefined])) };
  return (
    <ParleyUi client={client} services={offered} {...settings}>
      <Screen>
        <List chat={chat} thread={thread} onSignal={onSignal} />
        <Composer chat={chat} thread={thread} />
      </Screen>
    </ParleyUi>
  );
}
