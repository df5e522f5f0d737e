// Starts `parley serve`, and speaks the JSON subprotocol over WebSocket.
import { execFileSync } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { environment, freePort, parley, run, signToken, until } from '../../tests/lib/cluster.mjs';
import { bodyOf, Connection } from './connection.mjs';
import { stopProcess } from './process.mjs';

// Every other setting has its default.
const SETTINGS = {
  EDGE_RATE: 1000000,
  EDGE_BURST: 1000000,
  EDGE_ADDRESS_HELLOS: 0,
  EDGE_RECEIPTS: 0,
  LOG_LEVEL: 'warn',
};
// The client acknowledges inbox entries as the SDKs do (docs/reference/protocol.md).
const ACK_ENTRIES = 32;
const ACK_MS = 50;
const ACK_OWN_MS = 5000;
const SENDER = '"sender":"';
const [TEXT, CLOSE, PING, PONG] = [1, 8, 9, 10];

class ParleyConnection extends Connection {
  #upgraded = false;
  #bytes = ''; // an incomplete WebSocket frame
  #fragments = ''; // an incomplete WebSocket message
  #received = 0;
  #acked = 0;
  #ackTimer = null;
  #ackDue = Number.POSITIVE_INFINITY;
  #ackedAt = 0;

  /** @param {string} token */
  async login(token) {
    this.write(
      'GET /v1/ws HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
        'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n' +
        'Sec-WebSocket-Protocol: parley.v1.json\r\n\r\n',
    );
    await this.expect(/^HTTP\/1.1 101 .*\r\n\r\n/s);
    this.#upgraded = true;
    this.#frame(`{"type":"hello","id":1,"device":"bench","token":"${token}"}`);
    await this.expect(/"type":"live"/);
  }

  /**
   * @param {ParleyConnection[]} members All members, starting with this one.
   * @returns {Promise<string>} The address of the group, for `send`.
   */
  async createGroup(members) {
    const others = members.slice(1).map(({ user }) => user);
    const request = { type: 'chat.create', id: 2, client_msg_id: 'group', kind: 'group', name: 'g', members: others };
    this.#frame(JSON.stringify(request));
    const created = await Promise.all(members.map((member) => member.expect(/"chat":"g:[^"]+"/)));
    return created[0][0];
  }

  get address() {
    return `"to":"${this.user}"`;
  }

  /**
   * @param {string} address
   * @param {number} id
   */
  send(address, id) {
    const shares = this.#received > this.#acked && performance.now() >= this.#ackedAt + ACK_MS;
    const ack = shares ? `${this.#takeAck()}\n` : '';
    this.#frame(`${ack}{"type":"send","id":${id},${address},"client_msg_id":"m${id}","body":"${bodyOf(id)}"}`);
  }

  /**
   * Sends a WebSocket frame. The mask is zero, so the payload is sent as it is.
   * @param {string} payload
   * @param {number} [opcode]
   */
  #frame(payload, opcode = TEXT) {
    const { length } = payload;
    const size = length < 126 ? [128 + length] : [254, length >> 8, length & 255];
    this.write(String.fromCharCode(128 + opcode, ...size, 0, 0, 0, 0) + payload);
  }

  #takeAck() {
    clearTimeout(this.#ackTimer);
    this.#ackDue = Number.POSITIVE_INFINITY;
    this.#ackedAt = performance.now();
    this.#acked = this.#received;
    return `{"type":"ack","inbox_seq":${this.#acked}}`;
  }

  /** @param {number} ms */
  #ackWithin(ms) {
    const due = performance.now() + ms;
    if (due >= this.#ackDue) return;
    clearTimeout(this.#ackTimer);
    this.#ackDue = due;
    this.#ackTimer = setTimeout(() => this.#frame(this.#takeAck()), ms);
  }

  /** @param {string} text */
  #hasOtherSender(text) {
    for (let at = text.indexOf(SENDER); at >= 0; at = text.indexOf(SENDER, at + 1)) {
      if (!text.startsWith(`${this.user}"`, at + SENDER.length)) return true;
    }
    return false;
  }

  /** @param {string} text */
  #message(text) {
    const error = text.includes('"type":"error"');
    for (const line of error ? text.split('\n').filter((frame) => frame.includes('"type":"error"')) : []) {
      const { id, retry } = JSON.parse(line);
      if (id > 2 && ['same', 'later'].includes(retry)) this.onRetry(id);
      else this.fail(line);
    }
    const at = text.lastIndexOf('"inbox_seq":');
    if (at >= 0) this.#received = Math.max(this.#received, Number.parseInt(text.slice(at + 12, at + 28), 10));
    if (this.#received - this.#acked >= ACK_ENTRIES) this.#frame(this.#takeAck());
    else if (this.#received > this.#acked) this.#ackWithin(this.#hasOtherSender(text) ? ACK_MS : ACK_OWN_MS);
    super.receive(text);
  }

  /** @param {string} chunk */
  receive(chunk) {
    if (!this.#upgraded) return super.receive(chunk);
    let bytes = this.#bytes + chunk;
    while (bytes.length >= 2) {
      let length = bytes.charCodeAt(1);
      const header = length < 126 ? 2 : length === 126 ? 4 : 10;
      if (bytes.length < header) break;
      for (let i = 2; i < header; i++) length = (i === 2 ? 0 : length * 256) + bytes.charCodeAt(i);
      if (bytes.length < header + length) break;
      const [first, payload] = [bytes.charCodeAt(0), bytes.slice(header, header + length)];
      bytes = bytes.slice(header + length);
      if (first === 128 + PING) this.#frame(payload, PONG);
      else if (first === 128 + CLOSE) this.fail(`the server closed the WebSocket: ${payload.slice(2)}`);
      else if (first < 128) this.#fragments += payload;
      else {
        this.#message(this.#fragments + payload);
        this.#fragments = '';
      }
    }
    this.#bytes = bytes;
  }

  close() {
    clearTimeout(this.#ackTimer);
    super.close();
  }
}

/** @type {import('./types.js').Product} */
export default {
  version: () => execFileSync(parley, ['version'], { encoding: 'utf8' }).trim(),

  async start(dir) {
    const [data, log, port] = [join(dir, 'data'), join(dir, 'parley.log'), await freePort(0)];
    const output = openSync(log, 'a');
    const options = { env: environment(SETTINGS), stdio: ['ignore', output, output] };
    const child = run(parley, ['serve', '--data', data, '--port', port], options);
    const healthy = async () => (await fetch(`http://127.0.0.1:${port}/healthz`).catch(() => null))?.ok;
    await until('parley is ready', healthy, undefined, () => readFileSync(log, 'utf8'));
    return {
      pids: [child.pid],
      token: (user) => signToken(data, user),
      connect: (user, fail) => new ParleyConnection(port, user, fail),
      async stop() {
        await stopProcess(child, 'SIGKILL');
      },
    };
  },
};
