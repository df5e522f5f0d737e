// Whether the user follows a thread.
import { useCallback, useSyncExternalStore } from 'react';
import { useClient } from '../../../react/index.js';
import { Button } from '../base/button.jsx';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useChatOf } from '../viewer.js';

/**
 * Returns the number of unread replies, or undefined unless the user follows the thread. Other threads cause no render.
 * @param {string} chat
 * @param {number} thread
 */
export function useUnreadReplies(chat, thread) {
  const client = useClient();
  const subscribe = useCallback((/** @type {() => void} */ changed) => client.on('threads', changed), [client]);
  const read = () => client.thread(chat, thread)?.unread;
  return useSyncExternalStore(subscribe, read, read);
}

/** @param {{chat: string, thread: number}} props */
export function FollowButton({ chat, thread }) {
  const t = useTexts();
  const client = useClient();
  const { attempt } = useOverlay();
  const isFollowed = useUnreadReplies(chat, thread) !== undefined;
  const role = useChatOf(chat)?.role ?? 'none';
  if (!client.threadsAvailable || role === 'none') return null;
  return (
    <Button
      label={isFollowed ? t.unfollowThread : t.followThread}
      accessibilityHint={isFollowed ? t.unfollowHint : t.followHint}
      onPress={() => attempt(() => client.followThread(chat, thread, !isFollowed))}
    />
  );
}
