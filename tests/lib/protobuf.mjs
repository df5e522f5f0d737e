// A minimal protobuf client. Messages are objects keyed by the field numbers of proto/client.proto. Only strings can be
// sent, and a repeated field is decoded to its last value.
import assert from 'node:assert/strict';
import { frame, handshake, OP, Raw } from './ws.mjs';

export const varint = (n) => (n < 128 ? [n] : [(n % 128) + 128, ...varint(Math.floor(n / 128))]);
export const sized = (bytes) => [...varint(bytes.length), ...bytes];
const field = (number, bytes) => [...varint((number << 3) | 2), ...sized(bytes)];

export class Reader {
  constructor(bytes) {
    this.rest = bytes;
  }
  take(n) {
    const taken = this.rest.subarray(0, n);
    this.rest = this.rest.subarray(n);
    return taken;
  }
  varint() {
    const [byte] = this.take(1);
    assert.notEqual(byte, undefined, 'a varint is cut off');
    return byte < 128 ? byte : byte - 128 + 128 * this.varint();
  }
}

function* fieldsOf(bytes) {
  const reader = new Reader(bytes);
  while (reader.rest.length > 0) {
    const tag = reader.varint();
    const type = tag & 7;
    yield [tag >> 3, type === 0 ? reader.varint() : reader.take({ 1: 8, 5: 4 }[type] ?? reader.varint())];
  }
}

// Returns varints as numbers and all other values as Buffers.
export const decode = (bytes) => Object.fromEntries(fieldsOf(bytes));

// Returns all values of a repeated field that is not packed.
export const repeated = (bytes, number) => [...fieldsOf(bytes)].filter(([n]) => n === number).map(([, value]) => value);

export class ProtobufSocket extends Raw {
  #unread = new Reader(Buffer.alloc(0));

  static async open({ host, port }) {
    const socket = new ProtobufSocket(host, port);
    socket.send(handshake(`${host}:${port}`, { 'Sec-WebSocket-Protocol': 'parley.v1.protobuf' }));
    assert.equal((await socket.head()).status, 101);
    return socket;
  }

  // Sends a Request. `number` is the field number of the request type in the oneof `body`.
  request(number, fields) {
    const body = Object.entries(fields).flatMap(([n, text]) => field(Number(n), Buffer.from(text)));
    this.send(frame(OP.binary, sized(field(number, body))));
  }

  // Waits for the next Event that has the field `number` set in its oneof `body`, and returns that field decoded.
  async next(number) {
    for (;;) {
      if (this.#unread.rest.length === 0) {
        const message = await this.whole();
        assert.equal(message?.opcode, OP.binary);
        this.#unread = new Reader(message.payload);
      }
      const event = decode(this.#unread.take(this.#unread.varint()));
      if (event[number]) return decode(event[number]);
    }
  }
}
