// WebSocket transport. Browsers, React Native, Bun, Deno and Node 22 or later have a built-in WebSocket class.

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
  let failure = ''; // outside browsers, the error event says why the connection failed
  const closed = (/** @type {{code?: number, reason?: string}} */ { code, reason }) => {
    if (!isClosed) events.closed(code || 1006, reason || failure);
    isClosed = true;
  };
  socket.onclose = closed;
  socket.onerror = (/** @type {{message?: string}} */ { message }) => {
    failure = message ?? '';
    setTimeout(() => closed({})); // Node 22 sends no close event after a failed handshake
  };
  return {
    send: (text) => socket.send(text),
    close() {
      isClosed = true;
      socket.close();
    },
    get buffered() {
      return socket.bufferedAmount ?? 0; // React Native does not report it
    },
  };
}
