// The messages of a chat or thread. types.d.ts has an overview of this folder.
import { useMemo, useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { canReact } from '../../../view/actions.js';
import { hasTranslations } from '../../../view/translations.js';
import { ReadProgress } from '../../../view/read_progress.js';
import { Backdrop } from '../base/backdrop.jsx';
import { common } from '../base/metrics.js';
import { Frame } from '../base/screen.jsx';
import { useParts, useTheme } from '../contexts.js';
import { useOpeners } from '../openers.jsx';
import { useSignals } from '../signals.js';
import { useStable } from '../stable.js';
import { useChatOf, useViewer } from '../viewer.js';
import { useSilenceWhenHidden } from '../voice/silence.js';
import { useUnansweredClicks } from './clicks.js';
import { useHistory } from './history.js';
import { useJumps } from './jumps.js';
import { LatestButton, UnreadButton } from './latest_button.jsx';
import { ListContext } from './list_context.js';
import { useListActions } from './message_menu.js';
import { NoMessages } from './no_messages.jsx';
import { useEdges, usePaging, useTrimming } from './paging.js';
import { keyOfTarget, usePlace } from './place.js';
import {
  useArrivals,
  useIsWatched,
  useProgress,
  useReadMark,
  useReconnect,
  useRejections,
  useReturn,
} from './reading.js';
import { messageIn, useRows } from './rows.js';
import { Scroller } from './scroller.jsx';
import { useSteadyMessages } from './streams.js';
import { WithheldEdit } from './withheld_edit.jsx';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../index.js').MessageListProps} MessageListProps
 * @typedef {import('./types.js').Row} Row
 */

/**
 * @param {Row[]} rows
 * @param {string[]} keys
 * @returns {import('./types.js').Range | undefined}
 */
function rangeOf(rows, keys) {
  const isVisible = (/** @type {Row} */ { key }) => keys.includes(key);
  const first = rows.findIndex(isVisible);
  return first < 0 ? undefined : { first, last: rows.findLastIndex(isVisible) };
}

/** @param {Row[]} rows @param {{older?: Row, newer?: Row}} edges @param {number} highlighted */
function decorate(rows, { older, newer }, highlighted) {
  const marked = rows.map((row) => (messageIn(row)?.seq === highlighted ? { ...row, isHighlighted: true } : row));
  return [older ?? [], marked, newer ?? []].flat();
}

/**
 * @param {import('./message_menu.js').Surroundings} surroundings
 * @param {import('./types.js').ListContextValue['streams']} streams
 * @param {import('../../../index.js').Message[]} messages
 */
function useListContext(surroundings, streams, messages) {
  const { chat, thread, openers } = surroundings;
  const [originals] = useState(() => new Set());
  const actions = useListActions({ ...surroundings, originals });
  const { id, kind, channel, role, encrypted } = chat ?? {};
  const { isGuest } = useViewer();
  const canVote = chat && canReact({ isGuest, has: () => true }, chat); // `useIsPoll` checks the features
  const isTranslated = messages.some(hasTranslations);
  const traits = useStable({ id, kind, channel, role, encrypted, canVote, isTranslated });
  const clicks = useUnansweredClicks(chat, messages);
  const [expanded] = useState(() => new Set());
  return useMemo(
    () => ({ ...actions, ...openers, traits, thread, expanded, originals, clicks, streams }),
    [actions, openers, traits, thread, expanded, originals, clicks, streams],
  );
}

/**
 * One contiguous range of messages.
 * @param {{list: MessageListProps, chat?: Chat, place: import('./types.js').Place,
 *   moveTo: import('./types.js').MoveTo, progress: ReadProgress}} props
 */
function Timeline({ list, chat, place, moveTo, progress }) {
  const history = useHistory({ target: list.chat, chat, thread: list.thread }, place);
  const thread = history.thread ?? list.thread;
  const { messages, streams } = useSteadyMessages(history.messages);
  const rows = useRows({ ...history, messages }, { chat, isThread: Boolean(thread), unread: place.unread });
  const edges = useEdges(history, rows);

  const [visibleKeys, setVisibleKeys] = useState(/** @type {string[]} */ ([]));
  const [isAtEnd, setIsAtEnd] = useState(true);
  const visible = useMemo(() => rangeOf(rows, visibleKeys), [rows, visibleKeys]);
  usePaging(history, rows, visible);
  useTrimming(history, rows, visible, isAtEnd);

  const openers = useOpeners(list);
  const { scroller, highlighted, jump, jumpToEnd } = useJumps({
    chat: chat?.id,
    thread,
    place,
    moveTo,
    history,
    rows,
    isShown: visible !== undefined,
    openers,
  });
  const where = { chat, thread };
  const isWatched = useIsWatched(list.isFocused ?? true);
  const view = { history, rows, visible, isAtEnd, isJumping: highlighted > 0 };
  const { seq, hasUnreadAbove, onDrag, passAll } = useProgress(progress, where, view, isWatched);
  function skipToEnd() {
    passAll();
    jumpToEnd();
  }
  const signals = useSignals(list, { jump, sent: skipToEnd });
  const context = useListContext({ chat, thread, signals, openers, jump }, streams, messages);
  const shown = useMemo(() => decorate(rows, edges, highlighted), [rows, edges, highlighted]);

  useReadMark(where, seq);
  const unread = (thread ? history.followed : chat)?.unread ?? 0;
  const showsEnd = isAtEnd && !history.hasNewer;
  const goToUnread = () => moveTo('unread');
  useReturn(isWatched, unread, () => showsEnd && !highlighted && goToUnread());
  useReconnect(
    hasUnreadAbove && place.target === 'unread' && messages[0]?.seq > (place.around ?? Infinity),
    goToUnread,
  );
  useArrivals(where, messages, isWatched);
  useRejections(chat?.id, isWatched);

  // The list takes its first position from its first rows, so unsent messages alone must not mount it too early.
  if (shown.length === 0 || (history.isOpening && place.target !== 'end'))
    return <NoMessages history={history} isThread={Boolean(thread)} />;
  return (
    <ListContext.Provider value={context}>
      <Scroller
        listRef={scroller}
        rows={shown}
        place={place}
        hasNewer={history.hasNewer}
        onVisible={setVisibleKeys}
        onAtEnd={setIsAtEnd}
        onDrag={onDrag}
      />
      {!showsEnd && <LatestButton unread={unread} onPress={skipToEnd} />}
      {showsEnd && hasUnreadAbove && <UnreadButton unread={unread} onPress={goToUnread} />}
    </ListContext.Provider>
  );
}

/** @param {MessageListProps} props */
function Conversation(props) {
  const { Status } = useParts();
  const chat = useChatOf(props.chat);
  const [place, moveTo] = usePlace(chat, props);
  const [progress] = useState(() => new ReadProgress());
  useSilenceWhenHidden(props);
  return (
    <>
      <Timeline key={place.key} list={props} chat={chat} place={place} moveTo={moveTo} progress={progress} />
      {chat && <WithheldEdit chat={chat.id} />}
      <View style={styles.status}>
        <Status />
      </View>
    </>
  );
}

/** @param {MessageListProps} props */
export function MessageList(props) {
  const { chat, thread, around, style } = props;
  const { background } = useTheme();
  return (
    <Frame style={[common.fill, { backgroundColor: background }, style]}>
      <Backdrop name="background">
        <Conversation key={`${thread} ${around} ${keyOfTarget(chat)}`} {...props} />
      </Backdrop>
    </Frame>
  );
}

const styles = StyleSheet.create({
  // It floats, so that no message moves when the connection changes.
  status: { position: 'absolute', top: 0, start: 0, end: 0, pointerEvents: 'box-none' },
});
