import { useState } from 'react';
import { View } from 'react-native';
import { useConnection } from '../../../react/index.js';
import { common } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useIsDisconnected } from '../base/status.jsx';
import { useParts, useTexts } from '../contexts.js';

/**
 * The part `Empty`, once the server has confirmed that there is nothing to show. On a new device, a list is also empty
 * until the client has caught up.
 * @param {import('../index.js').EmptyProps} props
 */
export function Placeholder(props) {
  const t = useTexts();
  const { Empty } = useParts();
  const connection = useConnection();
  const isDisconnected = useIsDisconnected(connection);
  const [wasLive, setWasLive] = useState(false);
  if (connection.live && !wasLive) setWasLive(true);

  if (wasLive) return <Empty {...props} />;
  if (isDisconnected) return <Empty screen={props.screen} title={t.listLater} />;
  return (
    <View style={[common.fill, common.center]}>
      <Spinner size="large" />
    </View>
  );
}
