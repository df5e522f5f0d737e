// WebSocket transport. Browsers and Node 22 or later have a built-in WebSocket class.

/**
 * @param {string} url
 * @param {import('../internal.js').TransportEvents} events
 * @param {new (url: string, protocols: string[]) => any} [Socket]
 * @returns {import('../internal.js').Transport}
 */
export function openSocket(url, events, Socket = WebSocket) {
  const socket = new Socket(url, ['parley.v1.json']);
  let isClosed = false;
  socket.onopen = () => isClosed || events.opened();
  socket.onmessage = (/** @type {{data: string}} */ { data }) => isClosed || events.text(data);
  socket.onclose = (/** @type {{code: number, reason: string}} */ { code, reason }) => {
    if (!isClosed) events.closed(code, reason ?? '');
    isClosed = true;
  };
  return {
    send: (text) => socket.send(text),
    close() {
      isClosed = true;
      socket.close();
    },
    get buffered() {
      return socket.bufferedAmount;
    },
  };
}
