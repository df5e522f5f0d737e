// A TCP proxy on loopback that adds delay, limits bandwidth and counts the downloaded bytes.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { now, sleep } from './cluster.mjs';

/** @typedef {import('node:net').Socket} Socket */

const PACKET = 1448;

export class SlowLink {
  port = 0;
  downloaded = 0;
  /** When the last queued byte arrives. */
  busyUntil = 0;
  roundTripMs = 0;
  #bitsPerSecond = Infinity;
  #server = createServer();
  /** @type {Map<Socket, boolean>} Whether each socket's input is forwarded. */
  #sockets = new Map();

  /** @param {number} target The server's port. */
  static async open(target, roundTripMs = 0, bitsPerSecond = Infinity) {
    const link = new SlowLink();
    link.roundTripMs = roundTripMs;
    link.#bitsPerSecond = bitsPerSecond;
    link.#server.on('connection', (client) => {
      const server = connect(target, '127.0.0.1');
      server.on('data', ({ length }) => (link.downloaded += length));
      link.#forward(client, server, now() + roundTripMs); // the TCP handshake
      link.#forward(server, client, 0);
    });
    await once(link.#server.listen(0, '127.0.0.1'), 'listening');
    link.port = /** @type {import('node:net').AddressInfo} */ (link.#server.address()).port;
    return link;
  }

  /** Silently drops all further data of the open connections. */
  changeNetwork() {
    for (const socket of this.#sockets.keys()) this.#sockets.set(socket, false);
  }

  close() {
    this.#server.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  /** @param {Socket} source @param {Socket} sink @param {number} freeAt When the next packet can start. */
  #forward(source, sink, freeAt) {
    /** @type {{at: number, packet?: Buffer}[]} An item without a packet ends the stream. */
    const inFlight = [];
    const drain = async () => {
      for (; inFlight.length > 0; inFlight.shift()) {
        const [{ at, packet }] = inFlight;
        while (at > now()) await sleep(at - now());
        if (packet) sink.write(packet);
        else sink.end();
      }
    };
    const transmit = (/** @type {Buffer | undefined} */ packet) => {
      if (!this.#sockets.get(source)) return;
      freeAt = Math.max(freeAt, now()) + ((packet?.length ?? 0) * 8000) / this.#bitsPerSecond;
      const at = freeAt + this.roundTripMs / 2;
      this.busyUntil = Math.max(this.busyUntil, at);
      if (inFlight.push({ at, packet }) === 1) drain();
    };
    this.#sockets.set(source, true);
    source.setNoDelay();
    source.on('error', () => {}); // `close` follows
    source.on('close', () => transmit(undefined));
    source.on('data', (bytes) => {
      for (let i = 0; i < bytes.length; i += PACKET) transmit(bytes.subarray(i, i + PACKET));
    });
  }
}
