// A proxy that forwards HTTP but can block WebSockets, as some corporate networks do.
import http from 'node:http';
import net from 'node:net';

// `rule` decides how a WebSocket upgrade request is handled: 'pass' forwards it, 'drop' closes the connection,
// 'silence' never responds, and a number is the HTTP status to respond with.
export class Gateway {
  rule = 'pass';
  upgrades = 0; // upgrade requests received
  polls = 0; // polls that returned 200
  sockets = new Set(); // open WebSockets
  #all = new Set(); // all client connections

  // edgePorts: one port, or several that are used round-robin.
  static async up(edgePorts, rule = 'pass') {
    const gateway = new Gateway();
    gateway.rule = rule;
    gateway.edgePorts = [edgePorts].flat();
    gateway.agent = new http.Agent({ keepAlive: true });
    gateway.server = http.createServer({ maxHeaderSize: 32768 }, (request, response) =>
      gateway.#pass(request, response),
    );
    gateway.server.on('connection', (socket) => {
      gateway.#all.add(socket);
      socket.on('close', () => gateway.#all.delete(socket));
    });
    gateway.server.on('upgrade', (request, socket, head) => gateway.#upgrade(request, socket, head));
    await new Promise((done) => gateway.server.listen(0, '127.0.0.1', done));
    gateway.port = gateway.server.address().port;
    return gateway;
  }

  get edgePort() {
    this.edgePorts.push(this.edgePorts.shift());
    return this.edgePorts[0];
  }

  #pass(request, response) {
    const { method, url, headers } = request;
    const upstream = http.request(
      { host: '127.0.0.1', port: this.edgePort, agent: this.agent, method, path: url, headers },
      (back) => {
        this.polls += back.statusCode === 200 && url === '/v1/poll';
        response.writeHead(back.statusCode, back.headers);
        back.on('error', () => response.destroy()); // the edge crashed in the middle of the response
        back.pipe(response);
      },
    );
    upstream.on('error', () =>
      response.headersSent ? response.destroy() : response.writeHead(502).end('the edge is down'),
    );
    request.on('error', () => {});
    response.on('close', () => response.writableFinished || upstream.destroy());
    request.pipe(upstream);
  }

  #upgrade(request, socket, head) {
    this.upgrades++;
    socket.on('error', () => {});
    if (this.rule === 'silence') return;
    if (this.rule === 'drop') return socket.destroy();
    if (this.rule !== 'pass') {
      socket.end(`HTTP/1.1 ${this.rule} Not here\r\nContent-Type: text/html\r\nContent-Length: 9\r\n\r\n<p>no</p>`);
      return;
    }
    const edge = net.connect(this.edgePort, '127.0.0.1');
    edge.write(`${request.method} ${request.url} HTTP/1.1\r\n`);
    for (let i = 0; i < request.rawHeaders.length; i += 2)
      edge.write(`${request.rawHeaders[i]}: ${request.rawHeaders[i + 1]}\r\n`);
    edge.write('\r\n');
    edge.write(head);
    this.sockets.add(socket);
    edge.on('error', () => socket.destroy());
    edge.on('close', () => socket.destroy());
    socket.on('close', () => {
      this.sockets.delete(socket);
      edge.destroy();
    });
    socket.pipe(edge).pipe(socket);
  }

  // Changes the rule. Any rule other than 'pass' also closes the open WebSockets.
  set(rule) {
    this.rule = rule;
    if (rule !== 'pass') for (const socket of this.sockets) socket.destroy();
  }

  // Also destroys all client connections, because server.close() alone would wait for the connections that requested a
  // WebSocket upgrade.
  async stop() {
    const closed = new Promise((done) => this.server.close(done));
    this.agent.destroy();
    for (const socket of this.#all) socket.destroy();
    await closed;
  }
}
