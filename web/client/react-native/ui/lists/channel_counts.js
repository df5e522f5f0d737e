import { useEffect } from 'react';
import { AppState } from 'react-native';
import { useClient, useConnection } from '../../../react/index.js';
import { useTick } from '../clock.js';
import { useStable } from '../stable.js';

const CHANNELS_MAX = 50;

/**
 * Polls for the previews and unread counts of the first channels of a list. The server reports only the first new post
 * of a channel, and then none until the user has read it.
 * @param {import('../../../index.js').Chat[]} chats
 */
export function useChannelCounts(chats) {
  const client = useClient();
  const { live } = useConnection();
  const tick = useTick();
  const channels = chats.filter(({ channel }) => channel).slice(0, CHANNELS_MAX);
  const ids = useStable(channels.map(({ id }) => id).sort());
  // biome-ignore lint/correctness/useExhaustiveDependencies: each tick repeats the request
  useEffect(() => {
    if (!live || ids.length === 0 || AppState.currentState === 'background') return;
    client.heads(ids).catch(() => {});
  }, [client, live, ids, tick]);
}
