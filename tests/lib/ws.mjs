// Builds raw WebSocket frames (RFC 6455), including invalid ones that no library would send, and sends them over a
// plain TCP connection.
import net from 'node:net';
import { createHash, randomBytes } from 'node:crypto';

export const OP = { cont: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 };

// Builds one client frame. options: fin, rsv (0..7), masked, and declared, which overrides the length in the header.
export function frame(opcode, payload = Buffer.alloc(0), options = {}) {
  const { fin = true, rsv = 0, masked = true, declared } = options;
  const body = Buffer.from(payload);
  const length = declared ?? body.length;
  const head = [(fin ? 0x80 : 0) | (rsv << 4) | opcode];
  const bit = masked ? 0x80 : 0;
  if (length < 126) {
    head.push(bit | length);
  } else if (length < 65536) {
    head.push(bit | 126, length >> 8, length & 255);
  } else {
    const big = Buffer.alloc(8);
    big.writeBigUInt64BE(BigInt(length));
    head.push(bit | 127, ...big);
  }
  if (!masked) return Buffer.concat([Buffer.from(head), body]);
  const mask = randomBytes(4);
  for (let i = 0; i < body.length; i++) body[i] ^= mask[i & 3];
  return Buffer.concat([Buffer.from(head), mask, body]);
}

// A TCP connection that buffers its input until the test reads it.
export class Raw {
  constructor(host, port) {
    this.input = Buffer.alloc(0);
    this.ended = false;
    this.waiters = [];
    this.socket = net.connect({ host, port, noDelay: true });
    this.socket.on('data', (chunk) => {
      this.input = Buffer.concat([this.input, chunk]);
      this.wake();
    });
    const end = () => {
      this.ended = true;
      this.wake();
    };
    this.socket.on('end', end);
    this.socket.on('close', end);
    this.socket.on('error', end); // a reset also ends the connection
  }

  wake() {
    for (const waiter of this.waiters.splice(0)) waiter();
  }

  send(bytes) {
    if (!this.socket.destroyed) this.socket.write(bytes);
  }

  destroy() {
    this.socket.destroy();
  }

  // Waits until take() returns a value other than undefined. Returns null if the connection ends first.
  async until(take, ms = 60000) {
    const stop = Date.now() + ms;
    for (;;) {
      const got = take();
      if (got !== undefined) return got;
      if (this.ended) return null;
      const left = stop - Date.now();
      if (left <= 0) throw new Error(`timed out after ${ms} ms waiting for input`);
      await new Promise((resolve) => {
        const timer = setTimeout(resolve, left);
        this.waiters.push(() => {
          clearTimeout(timer);
          resolve();
        });
      });
    }
  }

  // Reads the head of an HTTP response as { status, headers, text }. The body stays in `input`.
  head(ms) {
    return this.until(() => {
      const end = this.input.indexOf('\r\n\r\n');
      if (end < 0) return undefined;
      const text = this.input.subarray(0, end).toString('latin1');
      this.input = this.input.subarray(end + 4);
      const [first, ...lines] = text.split('\r\n');
      const headers = {};
      for (const line of lines) {
        const colon = line.indexOf(':');
        headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1).trim();
      }
      return { status: Number(first.split(' ')[1]), headers, text };
    }, ms);
  }

  async end(ms) {
    return this.until(() => (this.ended ? true : undefined), ms);
  }

  // Reads the next frame as { opcode, fin, payload }, plus `code` and `reason` for a close frame. Returns null when the
  // connection ends.
  message(ms) {
    return this.until(() => {
      const b = this.input;
      if (b.length < 2) return undefined;
      let size = b[1] & 127;
      let at = 2;
      if (size === 126) {
        if (b.length < 4) return undefined;
        size = b.readUInt16BE(2);
        at = 4;
      } else if (size === 127) {
        if (b.length < 10) return undefined;
        size = Number(b.readBigUInt64BE(2));
        at = 10;
      }
      if (b.length < at + size) return undefined;
      const payload = Buffer.from(b.subarray(at, at + size));
      this.input = b.subarray(at + size);
      const out = { opcode: b[0] & 15, fin: b[0] >= 128, payload };
      if (out.opcode === OP.close && size >= 2) {
        out.code = payload.readUInt16BE(0);
        out.reason = payload.subarray(2).toString();
      }
      return out;
    }, ms);
  }

  // Reads the next complete message, joining fragments. Control frames are returned as they arrive.
  async whole(ms) {
    for (;;) {
      const m = await this.message(ms);
      if (m === null || m.opcode >= 8) return m;
      this.parts ??= [];
      this.parts.push(m);
      if (!m.fin) continue;
      const parts = this.parts;
      this.parts = undefined;
      return {
        opcode: parts[0].opcode,
        fin: true,
        payload: Buffer.concat(parts.map((p) => p.payload)),
        fragments: parts.length,
      };
    }
  }

  // Reads until the server closes the connection. Returns the close frame's `code` and `reason`, and the JSON `events`
  // before it.
  async closing(ms) {
    const events = [];
    for (;;) {
      const m = await this.whole(ms);
      if (m === null) return { code: null, reason: '', events };
      if (m.opcode === OP.close) return { code: m.code, reason: m.reason, events };
      if (m.opcode === OP.text) {
        for (const line of m.payload.toString().split('\n')) if (line) events.push(JSON.parse(line));
      }
    }
  }

  // Reads the next JSON event of `type`, or of any type if none is given.
  async event(type, ms) {
    this.events ??= [];
    for (;;) {
      while (this.events.length > 0) {
        const event = this.events.shift();
        if (!type || event.type === type) return event;
      }
      const m = await this.whole(ms);
      if (m === null || m.opcode === OP.close) return null;
      if (m.opcode === OP.text) {
        for (const line of m.payload.toString().split('\n')) if (line) this.events.push(JSON.parse(line));
      }
    }
  }
}

export function acceptOf(key) {
  return createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
}

// Builds the handshake request. `headers` override the defaults; a null value removes a header.
export function handshake(host, headers = {}, path = '/v1/ws', method = 'GET') {
  const all = {
    Host: host,
    Upgrade: 'websocket',
    Connection: 'Upgrade',
    'Sec-WebSocket-Key': randomBytes(16).toString('base64'),
    'Sec-WebSocket-Version': '13',
    'Sec-WebSocket-Protocol': 'parley.v1.json',
    ...headers,
  };
  const lines = Object.entries(all)
    .filter(([, value]) => value !== null)
    .map(([name, value]) => `${name}: ${value}`);
  return `${method} ${path} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`;
}
