// A TCP proxy that closes all its connections whenever a fixed number of bytes has passed in both directions together.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

export class DroppingLink {
  bytes = 0;
  port = 0;
  onDrop = () => {};
  #server = createServer();
  /** @type {Set<import('node:net').Socket>} */
  #sockets = new Set();
  #left = 0;

  /** @param {number} target A port on 127.0.0.1. @param {number} every */
  static async open(target, every) {
    const link = new DroppingLink();
    link.#left = every;
    link.#server.on('connection', (client) => {
      const server = connect(target, '127.0.0.1');
      link.#forward(client, server, every);
      link.#forward(server, client, every);
    });
    await once(link.#server.listen(0, '127.0.0.1'), 'listening');
    link.port = link.#server.address().port;
    return link;
  }

  close() {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** The bytes that have passed still arrive. */
  #forward(from, to, every) {
    this.#sockets.add(from);
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      to.end();
    });
    from.on('data', (data) => {
      if (!this.#sockets.has(from)) return;
      const part = data.subarray(0, this.#left);
      to.write(part);
      this.bytes += part.length;
      this.#left -= part.length;
      if (this.#left > 0) return;
      this.#left = every;
      for (const socket of this.#sockets) socket.end(() => socket.destroy());
      this.#sockets.clear();
      this.onDrop();
    });
  }
}
