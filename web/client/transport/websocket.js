// WebSocket transport. Browsers and Node 22 or later have a built-in WebSocket class.

/**
 * @param {string} url
 * @param {import('../internal.js').WireEvents} events
 * @param {new (url: string, protocols: string[]) => any} [Socket]
 * @returns {import('../internal.js').Wire}
 */
export function openSocket(url, events, Socket = WebSocket) {
  const socket = new Socket(url, ['parley.v1.json']);
  let isOver = false;
  socket.onopen = () => isOver || events.opened();
  socket.onmessage = (/** @type {{data: string}} */ { data }) => isOver || events.text(data);
  socket.onclose = (/** @type {{code: number, reason: string}} */ { code, reason }) => {
    if (!isOver) events.closed(code, reason ?? '');
    isOver = true;
  };
  return {
    send: (text) => socket.send(text),
    close() {
      isOver = true;
      socket.close();
    },
    get buffered() {
      return socket.bufferedAmount;
    },
  };
}
