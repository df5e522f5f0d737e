// A client of any release that keeps its rows and keys in IndexedDB, as in a browser.
import 'fake-indexeddb/auto';
import { randomUUID } from 'node:crypto';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { nodeSocketClass } from '../../../../web/client/transport/node_builtin.js';
import { openSocket } from '../../../../web/client/transport/websocket.js';

/**
 * Starts a client without a recovery key, so that it can decrypt only with its stored keys.
 * @param {string} folder The SDK's sources.
 * @param {import('../../../lib/server.mjs').Server} server
 * @param {string} user
 * @param {object} [options] Further options of encryption().
 */
export async function indexedClient(folder, server, user, options) {
  const load = (file) => import(pathToFileURL(resolve(folder, file)).href);
  const { BaseClient } = await load('client.js');
  const { encryption } = await load('encryption/node.js');
  const { IndexedRows } = await load('storage/indexeddb.js');
  const url = 'ws://127.0.0.1/v1/ws'; // only names the databases, which must not depend on the server's port
  const client = new BaseClient(
    { url, user, token: () => server.token(user), encryption: encryption({ recoveryKey: false, ...options }) },
    {
      newId: randomUUID,
      rows: (name) => IndexedRows.open(name, randomUUID()),
      open: (_, events) => openSocket(server.wsUrl, events, nodeSocketClass(server.wsUrl)),
    },
  );
  client.received = []; // for receive() of site.mjs
  client.on('message', (message) => void (message.kind === 'text' && client.received.push(message)));
  await client.connect();
  return client;
}
