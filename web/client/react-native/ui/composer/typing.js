import { useCallback, useEffect } from 'react';
import { typeIn } from '../../../open_chats.js';
import { useFeature } from '../contexts.js';
import { usePhoneClient } from '../viewer.js';

/**
 * Returns a function that reports the user's typing. Unlike `useTyping`, it renders nothing when others type.
 * @param {import('../../../index.js').Chat} chat
 */
export function useSetTyping({ id, channel }) {
  const client = usePhoneClient();
  const isOn = useFeature('typing') && id !== '' && !channel;
  const setTyping = useCallback(
    (/** @type {boolean} */ isTyping) => {
      if (isOn) typeIn(client, id, isTyping);
    },
    [client, id, isOn],
  );
  useEffect(() => () => setTyping(false), [setTyping]);
  return setTyping;
}
