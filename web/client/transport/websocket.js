// WebSocket transport. By default it uses the runtime's own WebSocket class.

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
  socket.onerror = (/** @type {{message?: string}} */ { message }) => {
    failure = message ?? '';
  };
  socket.onclose = (/** @type {{code?: number, reason?: string}} */ { code, reason }) => {
    if (!isClosed) events.closed(code ?? 1006, reason || failure);
    isClosed = true;
  };
  return {
    isSocket: true,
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
