// A minimal WebSocket client for Node 18 and 20, which have none built in.
// It supports text messages over ws:// and follows the browser's WebSocket API.
import { randomBytes } from 'node:crypto';
import { request } from 'node:http';

const TEXT = 1,
  CLOSE = 8,
  PING = 9,
  PONG = 10;

export class WebSocket {
  constructor(url, protocols) {
    const headers = {
      Connection: 'Upgrade',
      Upgrade: 'websocket',
      'Sec-WebSocket-Version': 13,
      'Sec-WebSocket-Key': randomBytes(16).toString('base64'),
      'Sec-WebSocket-Protocol': protocols.join(', '),
    };
    this.buffer = Buffer.alloc(0);
    this.fragments = [];
    this.ended = (code) => {
      this.ended = () => {};
      this.socket?.destroy();
      this.onclose?.({ code });
    };
    request(url.replace(/^ws:/, 'http:'), { headers })
      .on('upgrade', (_response, socket, first) => {
        this.socket = socket.on('data', (bytes) => this.parse(bytes));
        socket.on('error', () => {}).on('close', () => this.ended(1006));
        this.onopen?.();
        this.parse(first);
      })
      .on('response', (response) => response.resume() && this.ended(1006)) // the server rejected the upgrade
      .on('error', () => this.ended(1006))
      .end();
  }

  send(text) {
    this.write(TEXT, Buffer.from(text));
  }

  close(code = 1000) {
    this.write(CLOSE, Buffer.from([code >> 8, code & 255]));
  }

  // RFC 6455 requires clients to mask their frames. Frames from the server are not masked.
  write(opcode, payload) {
    const size = payload.length;
    const head = Buffer.alloc(size < 126 ? 2 : size < 65536 ? 4 : 10);
    head[0] = 128 | opcode;
    head[1] = 128 | (size < 126 ? size : size < 65536 ? 126 : 127);
    if (head.length > 2) head.writeUIntBE(size, head.length === 4 ? 2 : 4, head.length === 4 ? 2 : 6);
    const mask = randomBytes(4);
    this.socket.write(Buffer.concat([head, mask, payload.map((byte, i) => byte ^ mask[i & 3])]));
  }

  parse(bytes) {
    this.buffer = Buffer.concat([this.buffer, bytes]);
    for (;;) {
      const short = this.buffer[1];
      const at = short < 126 ? 2 : short === 126 ? 4 : 10;
      if (this.buffer.length < at) return;
      const size = at === 2 ? short : at === 4 ? this.buffer.readUInt16BE(2) : this.buffer.readUIntBE(4, 6);
      if (this.buffer.length < at + size) return;
      const first = this.buffer[0];
      const payload = this.buffer.subarray(at, at + size);
      this.buffer = this.buffer.subarray(at + size);
      this.frame(first & 15, first >= 128, payload);
    }
  }

  frame(opcode, last, payload) {
    if (opcode === CLOSE) return this.ended(payload.length >= 2 ? payload.readUInt16BE(0) : 1005);
    if (opcode === PING) return this.write(PONG, payload);
    if (opcode > 2) return;
    this.fragments.push(payload);
    if (!last) return;
    const data = Buffer.concat(this.fragments).toString();
    this.fragments = [];
    this.onmessage?.({ data });
  }
}
