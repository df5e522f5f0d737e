// Long polling for the edge's script, which loads it only if WebSockets fail. scripts/web/page-elements.mjs gives this
// module to the SDK in place of its own, so that the npm package needs no import().
import { importModule, OnDemand } from '../text/on_demand.js';

const NETWORK_ERROR = 1006; // the close code of a failed poll

/** @type {OnDemand<typeof import('../../client/transport/poll.js')>} */
const polling = new OnDemand((query) => importModule(() => import('../../client/transport/poll.js'), query));

/** @type {import('../../client/internal.js').OpenTransport} */
export function openPoll(url, events) {
  /** @type {import('../../client/internal.js').Transport | undefined} */
  let poll;
  let isClosed = false;
  polling.load().then((loaded) => {
    if (isClosed) return;
    if (loaded) poll = loaded.openPoll(url, events);
    else events.closed(NETWORK_ERROR, '');
  });
  return {
    send: (frame) => poll?.send(frame),
    close() {
      isClosed = true;
      poll?.close();
    },
    get inflates() {
      return poll?.inflates;
    },
    get buffered() {
      return poll?.buffered ?? 0;
    },
  };
}
