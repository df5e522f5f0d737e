// Follows the user's clicks on the buttons of cards.
import { useEffect, useMemo, useState } from 'react';
import { useClient } from '../../../react/index.js';
import { unansweredClicks } from '../../../view/annotations.js';
import { useStable } from '../stable.js';

/** @typedef {import('../../../index.js').Message} Message */

/**
 * Returns the clicks that wait for a response. A list that lacks its end gets no new messages, so this also keeps the
 * clicks that arrive.
 * @param {import('../../../index.js').Chat | undefined} chat
 * @param {Message[]} messages
 */
export function useUnansweredClicks(chat, messages) {
  const client = useClient();
  const [arrived, setArrived] = useState(/** @type {Message[]} */ ([]));
  useEffect(() => {
    /** @type {Message[]} */
    let clicks = [];
    return client.on('message', (message) => {
      const before = clicks;
      clicks = unansweredClicks(client.user, [...clicks, message]);
      if (before.length + clicks.length > 0) setArrived(clicks);
    });
  }, [client]);
  const last = chat?.last;
  const unanswered = useMemo(() => {
    const known = [...arrived, ...messages, ...(last ? [last] : [])];
    return unansweredClicks(client.user, known);
  }, [client, arrived, messages, last]);
  return useStable(unanswered);
}
