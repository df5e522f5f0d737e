// A WebSocket client for complete text messages. To send invalid frames, use ws.mjs instead.
import { createRequire } from 'node:module';

const WebSocket = createRequire(new URL('../http/package.json', import.meta.url))('ws');
const NO_CODE = [1005, 1006]; // reported for a close frame without a code, and for a missing close frame

export class Connection {
  // handler: { open(), text(string), close(code) }. open() and close() are called at most once. `code` is null if the
  // socket closed without a close code. The handler is not called after this side has closed the connection.
  constructor({ host, port }, handler) {
    this.dropped = false;
    this.socket = new WebSocket(`ws://${host}:${port}/v1/ws`, 'parley.v1.json', { perMessageDeflate: false });
    this.socket.on('open', () => handler.open());
    this.socket.on('message', (data, isBinary) => this.dropped || isBinary || handler.text(data.toString()));
    this.socket.on('error', () => {});
    this.socket.on('close', (code) => this.dropped || handler.close(NO_CODE.includes(code) ? null : code));
  }

  send(text) {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(text);
  }

  close(code = 1000) {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.close(code);
    this.drop();
  }

  // Closes the socket without a close frame.
  drop() {
    this.dropped = true;
    this.socket.terminate();
  }
}
