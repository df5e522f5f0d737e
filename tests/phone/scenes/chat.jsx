// The conversation screens, with the provider's settings as props.
import { Chat, MessageFooter, MessageList, ParleyUi, Thread } from '@parley/client/react-native/ui';
import { Text } from 'react-native';

const SCREENS = { Chat, MessageList, Thread };

function StarredFooter(props) {
  return (
    <>
      <Text>★</Text>
      <MessageFooter {...props} />
    </>
  );
}

const renderOrder = ({ metadata }) => metadata?.order && <Text>Order {metadata.order}</Text>;

/** It shows nothing until it has a `chat`. `hides` is the ID of an action. */
export default function Scene({ client, screen = 'Chat', theme, language, services, without, ...more }) {
  const { hasStars, hasOrders, hides, ...props } = more;
  const Screen = SCREENS[screen];
  return (
    <ParleyUi
      {...{ client, theme, language, services, without }}
      components={hasStars ? { MessageFooter: StarredFooter } : {}}
      renderMessage={hasOrders ? renderOrder : undefined}
      actions={(actions) => actions.filter(({ id }) => id !== hides)}
    >
      {props.chat && <Screen {...props} />}
    </ParleyUi>
  );
}
