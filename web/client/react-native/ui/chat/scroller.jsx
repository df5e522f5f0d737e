// The virtualized list. It is not inverted, because Android's screen reader would then read it backwards.
import { LegendList } from '@legendapp/list/react-native';
import { memo, useCallback, useEffect, useRef, useState } from 'react';
import { Platform } from 'react-native';
import { ListFooter } from './list_footer.jsx';
import { Row } from './row.jsx';
import { DIVIDER, isEntry, messageIn } from './rows.js';

/**
 * @typedef {import('./types.js').Place} Place
 * @typedef {import('./types.js').Row} RowItem
 */

const ESTIMATED_ROW_HEIGHT = 56;
/** For 100 ms after a page has loaded, the list ignores a long scroll towards that page. */
const DEAF_MS = 120;
/** A row counts as visible if all of it is, or if it fills this much of the list. */
const VIEWABILITY = { viewAreaCoveragePercentThreshold: 10 };
/** A day's label moves up when older messages of that day load, so only a message can hold the position. */
const ANCHORING = { data: true, size: true, shouldRestorePosition: isEntry };
// In a browser, the list is a plain element that does not grow by itself. It is then only as high as its rows, so
// `alignItemsAtEnd` has no room to fill. The list passes this object to the DOM, so it is not from a StyleSheet.
const FILL = { flex: 1, minHeight: 0 };
/** iOS can drag the keyboard down, but reports nothing meanwhile, so the composer would stay behind. */
const KEYBOARD = Platform.select({
  web: {},
  default: /** @type {const} */ ({ keyboardDismissMode: 'on-drag', keyboardShouldPersistTaps: 'handled' }),
});

/** @param {RowItem} row */
const keyOf = (row) => row.key;
/**
 * The list estimates a row by the average of its type. That is a fraction, and rounding it moves the visible rows by a
 * pixel when a page loads. With a type of its own, each row has the constant estimate.
 */
const typeOf = keyOf;
/** @param {{item: RowItem}} info */
const renderRow = ({ item: { key, ...row } }) => <Row key={key} {...row} />;

/** Returns the list's props for its first position. @param {RowItem[]} rows @param {Place} place */
function startOf(rows, { target, unread }) {
  const seq = typeof target === 'number' ? target : (unread?.unreadSeq ?? (unread?.readSeq ?? 0) + 1);
  const divider = target === 'unread' ? rows.findIndex(({ key }) => key === DIVIDER) : -1;
  const index = divider >= 0 ? divider : rows.findIndex((row) => (messageIn(row)?.seq ?? 0) >= seq);
  if (target === 'end' || index < 0) return { initialScrollAtEnd: true };
  /** @type {'start'} */
  const viewPositionFallback = 'start';
  return { initialScrollIndex: { index, viewPosition: target === 'unread' ? 0.1 : 0.3, viewPositionFallback } };
}

/**
 * The list holds its first visible row still while it measures others. Where the spinner was, that is a row of the new
 * page, whose size is only an estimate. So the oldest message becomes the anchor, until the list scrolls again.
 * @param {import('@legendapp/list/react-native').LegendListRef | null} list
 */
function anchorBelowEdge(list) {
  if (!list) return;
  const { data, scroll, positionAtIndex } = list.getState();
  const index = data[0]?.type === 'edge' ? data.findIndex(isEntry) : -1;
  if (index >= 0 && scroll <= positionAtIndex(index)) list.anchorVisibleContent({ key: data[index].key });
}

/**
 * At the very top, the list cannot make up for a row that is lower than its estimate, so its anchor must be set again.
 * @param {import('@legendapp/list/react-native').LegendListRef | null} list
 */
function anchorAfterMeasuring(list) {
  if (list && list.getState().scroll <= 0) anchorBelowEdge(list);
}

/**
 * Returns the list's `onScroll`. If the list has ignored the last event, it would keep the wrong rows mounted and hold
 * the wrong one still. Setting an anchor makes it read the real position.
 * @param {import('react').RefObject<import('@legendapp/list/react-native').LegendListRef | null>} listRef
 */
function useAnchoring(listRef) {
  const timer = useRef(/** @type {ReturnType<typeof setTimeout> | undefined} */ (undefined));
  useEffect(() => () => clearTimeout(timer.current), []);
  return useCallback(
    (/** @type {{nativeEvent: {contentOffset: {y: number}}}} */ { nativeEvent: { contentOffset } }) => {
      const isIgnored = () => (listRef.current?.getState().scroll ?? 0) > contentOffset.y + ESTIMATED_ROW_HEIGHT;
      anchorBelowEdge(listRef.current);
      clearTimeout(timer.current);
      if (!isIgnored()) return;
      timer.current = setTimeout(() => {
        if (isIgnored()) listRef.current?.anchorVisibleContent();
        anchorBelowEdge(listRef.current);
      }, DEAF_MS);
    },
    [listRef],
  );
}

/**
 * @param {object} props
 * @param {import('react').RefObject<import('@legendapp/list/react-native').LegendListRef | null>} props.listRef
 * @param {RowItem[]} props.rows
 * @param {Place} props.place
 * @param {boolean} props.hasNewer
 * @param {(keys: string[]) => void} props.onVisible Reports the visible messages, once the list is in position.
 * @param {(isAtEnd: boolean) => void} props.onAtEnd
 * @param {() => void} props.onDrag
 */
function MessageScroller({ listRef, rows, place, hasNewer, onVisible, onAtEnd, onDrag }) {
  const [start] = useState(() => startOf(rows, place));
  const [isReady, setIsReady] = useState(false);
  const onReady = useCallback(() => setIsReady(true), []);
  const onScroll = useAnchoring(listRef);
  const onItemSizeChanged = useCallback(
    () => void requestAnimationFrame(() => anchorAfterMeasuring(listRef.current)),
    [listRef],
  );

  const [keys, setKeys] = useState(/** @type {string[]} */ ([]));
  const onViewableItemsChanged = useCallback(
    (/** @type {{viewableItems: {item: RowItem}[]}} */ { viewableItems }) =>
      setKeys(viewableItems.flatMap(({ item }) => (isEntry(item) ? item.key : []))),
    [],
  );
  useEffect(() => {
    if (isReady) onVisible(keys);
  }, [isReady, keys, onVisible]);

  useEffect(() => {
    const state = listRef.current?.getState();
    if (!isReady || !state) return;
    onAtEnd(state.isWithinMaintainScrollAtEndThreshold);
    return state.listen('isWithinMaintainScrollAtEndThreshold', onAtEnd);
  }, [isReady, listRef, onAtEnd]);

  // The list follows new messages from one render after the last page, which it would otherwise scroll past.
  const [hadNewer, setHadNewer] = useState(hasNewer);
  useEffect(() => setHadNewer(hasNewer), [hasNewer]);

  return (
    <LegendList
      ref={listRef}
      data={rows}
      keyExtractor={keyOf}
      getItemType={typeOf}
      renderItem={renderRow}
      ListFooterComponent={ListFooter}
      estimatedItemSize={ESTIMATED_ROW_HEIGHT}
      recycleItems={false}
      alignItemsAtEnd
      maintainScrollAtEnd={!hasNewer && !hadNewer}
      maintainVisibleContentPosition={ANCHORING}
      viewabilityConfig={VIEWABILITY}
      onViewableItemsChanged={onViewableItemsChanged}
      onReady={onReady}
      onScroll={onScroll}
      onScrollBeginDrag={onDrag}
      onItemSizeChanged={onItemSizeChanged}
      style={FILL}
      {...KEYBOARD}
      {...start}
    />
  );
}

export const Scroller = memo(MessageScroller);
