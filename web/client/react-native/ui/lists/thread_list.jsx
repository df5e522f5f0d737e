import { useCallback } from 'react';
import { List } from '../base/list.jsx';
import { Screen, ScreenHeader } from '../base/screen.jsx';
import { useParts, useTexts } from '../contexts.js';
import { useLatest } from '../stable.js';
import { useHiddenRequests, useVisibleThreads } from './hidden_requests.js';
import { Placeholder } from './placeholder.jsx';
import { ThreadRow } from './thread_row.jsx';

/** @typedef {import('../../../index.js').Thread} Thread */

/** @param {Thread} item */
const keyOf = ({ chat, thread }) => `${thread} ${chat}`;

/** @param {import('../index.js').ThreadListProps} props */
export function ThreadList({ onOpenThread, onBack, headerActions, style }) {
  const t = useTexts();
  const { Status } = useParts();
  const threads = useVisibleThreads(useHiddenRequests());
  const onOpen = useLatest(onOpenThread);
  const renderItem = useCallback(
    (/** @type {{item: Thread}} */ { item }) => <ThreadRow item={item} onOpen={onOpen} />,
    [onOpen],
  );
  return (
    <Screen name="ThreadList" onBack={onBack} headerActions={headerActions} style={style}>
      <ScreenHeader screen="ThreadList" title={t.threads} actions={headerActions} onBack={onBack} />
      <Status />
      {threads.length > 0 ? (
        <List data={threads} keyExtractor={keyOf} renderItem={renderItem} estimatedItemSize={84} />
      ) : (
        <Placeholder screen="ThreadList" title={t.noThreads} text={t.noThreadsHow} />
      )}
    </Screen>
  );
}
