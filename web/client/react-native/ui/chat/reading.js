// What happens only while the user is looking at the list: read marks, announcements and reports of rejected changes.
import { useCallback, useEffect, useRef, useState, useSyncExternalStore } from 'react';
import { AccessibilityInfo, AppState } from 'react-native';
import { loadedMessages } from '../../../react/conversation.js';
import { directoryOf } from '../../../react/directory.js';
import { useClient, useConnection } from '../../../react/index.js';
import { Arrivals, arrivalText } from '../../../view/arrivals.js';
import { errorMessage } from '../../../view/format.js';
import { isCatchingUp } from '../../../view/read_progress.js';
import { useTexts } from '../contexts.js';
import { isWithheld } from '../encryption/conversion.js';
import { useIsCovered, useOverlay } from '../overlay/contexts.js';
import { useLatest } from '../stable.js';
import { isEntry, messageIn } from './rows.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('./types.js').History} History
 * @typedef {import('./types.js').Range} Range
 * @typedef {import('./types.js').Row} Row
 */

/** Scrolling through unread messages sends one read mark per interval. */
const READ_INTERVAL_MS = 300;

/** @param {() => void} changed */
function subscribeToAppState(changed) {
  const subscription = AppState.addEventListener('change', changed);
  return () => subscription?.remove();
}
const isAppActive = () => AppState.currentState === 'active';

/** Returns true while the screen is focused and uncovered, in an active app. @param {boolean} isFocused */
export function useIsWatched(isFocused) {
  const isActive = useSyncExternalStore(subscribeToAppState, isAppActive, () => false);
  return !useIsCovered() && isFocused && isActive;
}

/** Returns the seqs of the nearest rows outside the screen. @param {Row[]} rows @param {Range | undefined} visible */
function boundsOf(rows, visible) {
  const above = rows.slice(0, visible?.first ?? 0).findLast(messageIn);
  const below = rows.slice((visible?.last ?? -1) + 1).find(messageIn);
  const before = below?.type === 'run' ? below.from : below && messageIn(below)?.seq;
  return { after: (above && messageIn(above)?.seq) ?? 0, before: before ?? Infinity };
}

/**
 * Reports the visible rows to `progress`, and returns its state and the list's handlers.
 * @param {import('../../../view/read_progress.js').ReadProgress} progress
 * @param {{chat?: Chat, thread?: number}} where
 * @param {{history: History, rows: Row[], visible?: Range, isAtEnd: boolean, isJumping: boolean}} list
 * @param {boolean} isWatched
 */
export function useProgress(progress, { chat, thread }, { history, rows, visible, isAtEnd, isJumping }, isWatched) {
  const me = useClient().user;
  const connection = useConnection();
  const { messages, hasMore, hasNewer, loading, isOpening, followed } = history;
  const { readSeq = 0, unread = 0 } = (thread ? followed : chat) ?? {};
  const lastSeq = (thread ? followed?.lastSeq : chat?.last?.seq) ?? 0;
  // A reload may be about to fill a gap before the newest messages, and the device may have only some replies.
  const mayHaveGaps = (loading && isAtEnd && !hasNewer) || Boolean(thread && hasMore && !connection.live);
  const isSettled = !isOpening && !mayHaveGaps && (visible !== undefined || !rows.some(isEntry));
  const isSeen = isWatched && !isCatchingUp(connection);

  // After a drag, all movement is the user's, until the list jumps or has a new message to follow.
  const draggedAt = useRef(-1);
  const latestSeq = useLatest(lastSeq);
  const onDrag = useCallback(() => {
    draggedAt.current = latestSeq.current;
  }, [latestSeq]);

  const [seq, setSeq] = useState(progress.seq);
  const [hasSkipped, setHasSkipped] = useState(false);
  useEffect(() => {
    if (isJumping || !isSeen) draggedAt.current = -1;
    if (!isSettled) return;
    const screen = {
      ...boundsOf(rows, visible),
      messages,
      atStart: !hasMore,
      isScrolled: draggedAt.current === lastSeq,
    };
    progress.look(screen, { readSeq, unread, lastSeq, me, isThread: Boolean(thread) }, isSeen);
    setSeq(progress.seq);
    setHasSkipped(progress.hasSkipped);
  }, [progress, rows, visible, messages, hasMore, readSeq, unread, lastSeq, me, thread, isSettled, isSeen, isJumping]);

  function passAll() {
    progress.pass(lastSeq);
    setSeq(progress.seq);
  }
  return { seq, hasUnreadAbove: hasSkipped && unread > 0, onDrag, passAll };
}

/**
 * @param {{chat?: Chat, thread?: number}} where
 * @param {number} seq How far the user has read.
 */
export function useReadMark({ chat, thread }, seq) {
  const client = useClient();
  const followed = chat && thread ? client.thread(chat.id, thread) : undefined;
  const isMember = chat && !(chat.channel && chat.role === 'none');
  const readSeq = thread ? followed?.readSeq : isMember ? chat.readSeq : undefined;
  // Opening a chat clears the mark "unread". If the user sets it while the chat is open, it stays.
  const [wasMarked, setWasMarked] = useState(/** @type {boolean | undefined} */ (undefined));
  if (chat && wasMarked === undefined) setWasMarked(!thread && chat.markedUnread);
  const [sentSeq, setSentSeq] = useState(0);
  const isDue = seq > sentSeq && readSeq !== undefined && (seq > readSeq || (wasMarked && sentSeq === 0));

  const send = useLatest(() => {
    if (!chat || !isDue) return;
    setSentSeq(seq);
    const request = thread
      ? client.readThread(chat.id, thread, seq)
      : client.read(chat.id, Math.max(seq, chat.readSeq));
    request.catch(() => {}); // the user can do nothing about it, and the next message tries again
  });
  useEffect(() => {
    if (!isDue) return;
    const timer = setInterval(() => send.current(), READ_INTERVAL_MS);
    return () => clearInterval(timer);
  }, [isDue, send]);
  useEffect(() => () => send.current(), [send]); // the user may leave within the interval
}

/**
 * A list at the end follows new messages even while the user is away or the client catches up, and then lies past
 * unread ones. This calls `onMissed` if several have arrived by the time that the user is back.
 * @param {boolean} isWatched
 * @param {number} unread
 * @param {() => unknown} onMissed
 */
export function useReturn(isWatched, unread, onMissed) {
  const isPresent = useConnection().live && isWatched;
  const latest = useLatest({ unread, onMissed });
  const unreadAtLeaving = useRef(unread);
  useEffect(() => {
    const now = latest.current;
    if (isPresent && now.unread > unreadAtLeaving.current + 1) now.onMissed();
    unreadAtLeaving.current = now.unread;
  }, [isPresent, latest]);
}

/**
 * Offline, a list that lacks its first unread message shows the newest ones. This calls `onRetry` when the network returns.
 * @param {boolean} isFallback
 * @param {() => unknown} onRetry
 */
export function useReconnect(isFallback, onRetry) {
  const { live } = useConnection();
  const latest = useLatest({ isFallback, onRetry });
  useEffect(() => {
    if (live && latest.current.isFallback) latest.current.onRetry();
  }, [live, latest]);
}

/**
 * Has a screen reader speak the messages that arrive.
 * @param {{chat?: Chat, thread?: number}} where
 * @param {Message[]} messages The loaded ones.
 * @param {boolean} isWatched
 */
export function useArrivals({ chat, thread }, messages, isWatched) {
  const client = useClient();
  const id = chat?.id;
  const arrivals = useRef(/** @type {Arrivals | undefined} */ (undefined));
  useEffect(() => {
    if (!id || !isWatched) return;
    const started = new Arrivals(client, id, (message) => {
      const isHere = thread ? message.thread === thread : !(message.threadOnly && client.threadsEnabled);
      if (!isHere) return;
      const viewer = { client, me: client.user, names: directoryOf(client).snapshot() };
      AccessibilityInfo.announceForAccessibility(arrivalText(viewer, message));
    });
    arrivals.current = started;
    return () => started.stop();
  }, [client, id, thread, isWatched]);
  useEffect(() => arrivals.current?.findStreams(messages));
}

/**
 * Edits, deletions and reactions show at once, so a rejection undoes a visible change, possibly hours later. The client
 * keeps it until this hook has told the user why.
 * @param {string | undefined} chat
 * @param {boolean} isWatched
 */
export function useRejections(chat, isWatched) {
  const client = useClient();
  const { notify } = useOverlay();
  const t = useTexts();
  useEffect(() => {
    if (!chat || !isWatched) return;
    /** @type {Record<string, string | undefined>} */
    const texts = { 'message.edit': t.notEdited, 'message.delete': t.notDeleted, 'message.react': t.notReacted };
    /** @param {import('../../../index.js').Pending} item */
    const report = ({ id, type, fields, error }) => {
      if (!error || fields.chat !== chat || !texts[type]) return;
      if (type === 'message.edit' && isWithheld(error)) return; // `WithheldEdit` asks the user
      const target = loadedMessages(client, chat).find(({ seq }) => seq === fields.seq);
      const isVote = type === 'message.react' && target?.poll;
      notify(`${isVote ? t.notVoted : texts[type]}: ${errorMessage(error)}`);
      client.cancel(id).catch(() => {}); // it is then reported again
    };
    client.pending.forEach(report);
    return client.on('refused', report);
  }, [client, chat, isWatched, notify, t]);
}
