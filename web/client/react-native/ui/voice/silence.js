import { useEffect } from 'react';
import { useIsWatched } from '../chat/reading.js';
import { useIsCovered } from '../overlay/contexts.js';
import { useSignals } from '../signals.js';
import { playback } from './playback.js';

/** Ends playing and recording when their controls are out of sight. @param {import('../index.js').MessageListProps} list */
export function useSilenceWhenHidden(list) {
  const { isFocused = true } = list;
  const signals = useSignals(list, {});
  const isOnTop = !useIsCovered() && isFocused;
  const isWatched = useIsWatched(isFocused);
  useEffect(() => (isWatched ? () => playback.pause() : undefined), [isWatched]);
  useEffect(() => () => playback.stop(), []);
  useEffect(() => {
    if (!isOnTop) signals.broadcast('covered', undefined);
  }, [isOnTop, signals]);
}
