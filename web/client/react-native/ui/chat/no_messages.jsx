import { View } from 'react-native';
import { isNoAccess, isOffline } from '../../../errors.js';
import { errorMessage } from '../../../view/format.js';
import { Button } from '../base/button.jsx';
import { common } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useParts, useTexts } from '../contexts.js';

/**
 * Replaces a list without rows, and says why it has none.
 * @param {{history: import('./types.js').History, isThread: boolean}} props
 */
export function NoMessages({ history: { isOpening, error, loadOlder }, isThread }) {
  const t = useTexts();
  const { Empty } = useParts();
  const screen = isThread ? 'Thread' : 'Chat';
  if (isOpening) return <Spinner style={common.fill} />;
  if (!error) return <Empty screen={screen} title={isThread ? t.rootGone : t.noMessages} />;
  if (isNoAccess(error)) return <Empty screen={screen} title={t.chatNotFound} />;
  if (isOffline(error)) return <Empty screen={screen} title={t.noConnection} text={t.olderLater} />;
  return (
    <View style={common.fill}>
      <Empty screen={screen} title={errorMessage(error)} />
      <Button label={t.retry} onPress={() => loadOlder()} />
    </View>
  );
}
