// An HTTP/2 backend behind a TCP load balancer, whose open connections can be made to hang.
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { certificate } from './tls.mjs';

// `dir` has the CA of authority(). Connections are listed as { hangs, closed }, in the order in which they were opened.
export async function startBalancer(t, dir, handle) {
  const backend = http2.createSecureServer(certificate(dir, 'localhost'), handle);
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  const connections = [];
  const front = net.createServer((client) => {
    const sockets = [client, net.connect(backend.address().port, '127.0.0.1')];
    const connection = { sockets, hangs: false, closed: false };
    connections.push(connection);
    for (const socket of sockets) socket.on('error', () => {});
    client.on('close', () => (connection.closed = true));
    client.pipe(sockets[1]).pipe(client);
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    for (const { sockets } of connections) for (const socket of sockets) socket.destroy();
    front.close();
    backend.close();
  });
  // The open connections still accept bytes, but return none. New connections work.
  const hang = () => {
    for (const connection of connections) {
      connection.hangs = true;
      for (const socket of connection.sockets) socket.unpipe().resume();
    }
  };
  return { url: `https://localhost:${front.address().port}`, connections, hang };
}
