// An HTTP proxy that applies a rule to the requests for files, as a firewall or a cache does.
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import { connect } from 'node:net';

export class Firewall {
  port = 0;
  /**
   * Returns the method to forward the request with, `deny` for an immediate 403, `full` for the response of an edge
   * whose disk is full, or `reset`.
   * @type {(method: string) => string}
   */
  rule = (method) => method;
  #server = createServer();
  /** @type {Set<import('node:net').Socket>} */
  #sockets = new Set();

  /** @param {number} port The edge's port on 127.0.0.1. */
  static async open(port) {
    const firewall = new Firewall();
    const server = firewall.#server;
    server.on('connection', (socket) => firewall.#sockets.add(socket));
    server.on('request', (request, response) => firewall.#pass(port, request, response));
    server.on('upgrade', (request, socket) => {
      const edge = connect(port, '127.0.0.1');
      firewall.#sockets.add(edge);
      const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
      edge.write(`GET ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
      socket.on('error', () => edge.destroy()).pipe(edge);
      edge.on('error', () => socket.destroy()).pipe(socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    firewall.port = server.address().port;
    return firewall;
  }

  close() {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** @param {number} port @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
  #pass(port, request, response) {
    const { url: path, headers } = request;
    const method = path.startsWith('/v1/media/') ? this.rule(request.method) : request.method;
    if (method === 'reset') return request.socket.destroy();
    if (method === 'deny') return response.writeHead(403).end('<h1>403 Forbidden</h1>');
    if (method === 'full') return response.writeHead(503).end('{"type":"error","name":"disk_full"}');
    const onward = forward({ host: '127.0.0.1', port, path, method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    );
    request.pipe(onward).on('error', () => response.destroy());
  }
}

/** The rules under which tus cannot work. Each function returns the rule for one upload. */
export const BLOCKS_TUS = {
  'PATCH is denied': () => (method) => (method === 'PATCH' ? 'deny' : method),
  'HEAD and PATCH are reset': () => (method) => (method === 'HEAD' || method === 'PATCH' ? 'reset' : method),
  'HEAD becomes GET, and the first request is lost': () => {
    let requests = 0;
    return (method) => {
      if (requests++ === 0) return 'reset';
      return method === 'HEAD' ? 'GET' : method;
    };
  },
};
