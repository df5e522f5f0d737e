// Loads the next page before the user reaches an end of the loaded messages, and drops old ones.
import { useEffect, useMemo, useRef } from 'react';
import { isOffline } from '../../../errors.js';
import { useConnection } from '../../../react/index.js';
import { isEntry, messageIn } from './rows.js';

/**
 * @typedef {import('./types.js').EdgeRowData} EdgeRowData
 * @typedef {import('./types.js').History} History
 * @typedef {import('./types.js').Range} Range
 * @typedef {import('./types.js').Row} Row
 */

/** A page loads when no more than this many rows are left. */
const ROWS_AHEAD = 15;
/** After this many messages without a row, the user must ask for more. A chat's whole history may have disappeared. */
const HIDDEN_MAX = 200;
/** A list at its end that has more messages than the first number keeps the second. */
const LOADED_MAX = 2500;
const KEPT = 500;

/** @param {History} history @param {Row[]} rows */
function isPaused({ messages }, rows) {
  const oldest = rows.find(isEntry);
  const oldestSeq = (oldest && messageIn(oldest)?.seq) ?? Infinity;
  return (messages[HIDDEN_MAX]?.seq ?? Infinity) < oldestSeq;
}

/**
 * Offline, a page may come back empty or late, without an error.
 * @param {History} history
 * @param {boolean} live
 * @returns {EdgeRowData['state']}
 */
function stateOf({ error }, live) {
  if (!error) return live ? 'loading' : 'offline';
  return isOffline(error) ? 'offline' : 'failed';
}

/**
 * Returns the rows that stand for the messages before and after the loaded ones.
 * @param {History} history
 * @param {Row[]} rows
 * @returns {{older?: Row, newer?: Row}}
 */
export function useEdges(history, rows) {
  const { hasMore, hasNewer, isOpening, loading, loadOlder, loadNewer } = history;
  const state = stateOf(history, useConnection().live);
  const olderState = !loading && !history.error && isPaused(history, rows) ? 'paused' : state;
  return useMemo(() => {
    /** @type {Row} */
    const older = { key: 'older', type: 'edge', side: 'older', state: olderState, onLoad: loadOlder };
    /** @type {Row} */
    const newer = { key: 'newer', type: 'edge', side: 'newer', state, onLoad: loadNewer };
    return isOpening ? {} : { older: hasMore ? older : undefined, newer: hasNewer ? newer : undefined };
  }, [isOpening, hasMore, hasNewer, state, olderState, loadOlder, loadNewer]);
}

/**
 * The list's own `onStartReached` would not fire again when the network returns, or after a page without rows.
 * @param {History} history
 * @param {Row[]} rows
 * @param {Range | undefined} visible
 */
export function usePaging(history, rows, visible) {
  const { messages, hasMore, hasNewer, isOpening, loading, loadOlder, loadNewer } = history;
  const { live } = useConnection();
  const isBlank = !isOpening && !rows.some(isEntry);
  const wantsOlder = hasMore && (visible ? visible.first < ROWS_AHEAD : isBlank) && !isPaused(history, rows);
  const wantsNewer = hasNewer && (visible ? visible.last >= rows.length - ROWS_AHEAD : isBlank);
  const load = wantsNewer ? loadNewer : wantsOlder ? loadOlder : undefined;

  // Offline, the client may return an empty page at once. So each page is requested once, and again only when the
  // network returns or the user comes back to that end.
  const request = load && `${wantsNewer ? messages.at(-1)?.seq : messages[0]?.seq} ${live}`;
  const lastRequest = useRef(/** @type {string | undefined} */ (undefined));
  useEffect(() => {
    if (loading || request === lastRequest.current) return;
    lastRequest.current = request;
    load?.();
  }, [load, request, loading]);
}

/**
 * Limits the messages of a busy chat that stays open at its end. Those near the visible rows always stay.
 * @param {History} history
 * @param {Row[]} rows
 * @param {Range | undefined} visible
 * @param {boolean} isAtEnd
 */
export function useTrimming({ messages, hasNewer, loading, keepNewest }, rows, visible, isAtEnd) {
  const topSeq = visible && messageIn(rows[visible.first])?.seq;
  const isFarAbove = topSeq ? topSeq > (messages.at(-KEPT / 2)?.seq ?? 0) : !rows.some(messageIn);
  const isDue = messages.length > LOADED_MAX && isAtEnd && isFarAbove && !hasNewer && !loading;
  useEffect(() => {
    if (isDue) keepNewest(KEPT);
  }, [isDue, keepNewest]);
}
