import { useEffect, useReducer } from 'react';
import { useMessages, useThread } from '../../../react/index.js';
import { slowSecondsLeft, slowSecondsOf } from '../../../view/posting.js';
import { usePhoneClient } from '../viewer.js';

const RECENT = { maxMessages: 100 };
const TICK_MS = 1000;

/**
 * Returns the seconds until the user can send again, and counts them down. It need not be exact, because the client
 * retries a message that the server finds too early.
 * @param {import('../../../index.js').Chat} chat
 * @param {number} [thread]
 */
export function useSlowSecondsLeft(chat, thread) {
  const { user } = usePhoneClient();
  const slowed = slowSecondsOf(chat) > 0 ? chat.id : null;
  const main = useMessages(slowed, RECENT);
  const replies = useThread(thread ? slowed : null, thread, RECENT);
  const pending = [...main.pending, ...replies.pending].sort((a, b) => a.atMs - b.atMs);
  const left = slowSecondsLeft({ me: user, pending }, chat, [main.messages, replies.messages]);

  const [, tick] = useReducer((count) => count + 1, 0);
  const isWaiting = left > 0;
  useEffect(() => {
    if (!isWaiting) return;
    const timer = setInterval(tick, TICK_MS);
    return () => clearInterval(timer);
  }, [isWaiting]);
  return left;
}
