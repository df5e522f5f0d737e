// Goes to a message or to the end of the chat, whether or not it is loaded.
import { useEffect, useRef, useState } from 'react';
import { useClient } from '../../../react/index.js';
import { hasVanished } from '../../../view/lines.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { messageIn } from './rows.js';

const HIGHLIGHT_MS = 1600;
/** A message that the device has loads within this time. A request for any other may wait 30 s for a connection. */
const DEVICE_WAIT_MS = 1500;

/**
 * Resolves with undefined if the message is unavailable.
 * @param {import('../../../index.js').Client} client
 * @param {string} chat
 * @param {number} seq
 */
function fetchMessage(client, chat, seq) {
  const request = client.threadRoot(chat, seq); // it returns any message
  if (client.connection.live) return request;
  /** @type {Promise<undefined>} */
  const timeout = new Promise((resolve) => setTimeout(resolve, DEVICE_WAIT_MS));
  return Promise.race([request.catch(() => undefined), timeout]);
}

/**
 * @param {object} list
 * @param {string} [list.chat]
 * @param {number} [list.thread]
 * @param {import('./types.js').Place} list.place
 * @param {import('./types.js').MoveTo} list.moveTo
 * @param {import('./types.js').History} list.history
 * @param {import('./types.js').Row[]} list.rows
 * @param {boolean} list.isShown True once the list is in position.
 * @param {import('../internal.js').Openers} list.openers
 */
export function useJumps({ chat, thread, place, moveTo, history, rows, isShown, openers }) {
  const t = useTexts();
  const client = useClient();
  const { attempt, notify } = useOverlay();
  const scroller = useRef(/** @type {import('@legendapp/list/react-native').LegendListRef | null} */ (null));
  const [highlighted, setHighlighted] = useState(typeof place.target === 'number' ? place.target : 0);

  useEffect(() => {
    if (!highlighted || !isShown) return;
    const timer = setTimeout(() => setHighlighted(0), HIGHLIGHT_MS);
    return () => clearTimeout(timer);
  }, [highlighted, isShown]);

  /** The message is fetched first, so that the user keeps the place if it is unavailable. @param {number} seq */
  async function jumpFar(seq) {
    const message = chat && (await fetchMessage(client, chat, seq));
    if (!message || hasVanished(message)) {
      notify(client.connection.live ? t.messageGone : t.olderLater);
    } else if (!thread && message.thread && message.threadOnly && client.threadsEnabled) {
      openers.openThread({ chat, thread: message.thread, around: seq });
    } else {
      moveTo(seq);
    }
  }

  /** @param {number} seq */
  function jump(seq) {
    const row = rows.find((one) =>
      one.type === 'run' ? one.from <= seq && seq <= one.message.seq : messageIn(one)?.seq === seq,
    );
    if (!row) return void attempt(() => jumpFar(seq));
    setHighlighted(seq);
    scroller.current?.scrollToKey({ key: row.key, viewPosition: 0.3, animated: false });
  }

  function jumpToEnd() {
    if (history.hasNewer) moveTo('end');
    else scroller.current?.scrollToEnd({ animated: false });
  }

  return { scroller, highlighted, jump, jumpToEnd };
}
