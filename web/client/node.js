// Entry point of @parley/client for Node 18 and later, Bun and Deno.
import { randomBytes } from 'node:crypto';
import { inflateRawSync } from 'node:zlib';
import { BaseClient } from './client.js';
import { FileRows } from './storage/file.js';
import { MemoryRows } from './storage/memory.js';
import { OwnRows } from './storage/own.js';
import { withFallback } from './transport/fallback.js';
import { nodeSocketClass } from './transport/node_builtin.js';
import { put } from './transport/node_put.js';
import { openPoll } from './transport/poll.js';
import { openSocket } from './transport/websocket.js';

export { Accounts } from './accounts.js';
export { ParleyError } from './errors.js';
export { marks } from './marks.js';

/** @param {string} file @param {string} user */
async function openFile(file, user) {
  const rows = await FileRows.open(file);
  try {
    const [owner = user] = await rows.get(['k/user']);
    if (owner !== user) throw new Error(`${file} belongs to ${owner}; use a separate file for each user`);
    await rows.write({ put: [['k/user', user]] });
    return rows;
  } catch (error) {
    await rows.close().catch(() => {});
    throw error;
  }
}

/** @param {string} url */
const socketClass = (url) => ('Bun' in globalThis || 'Deno' in globalThis ? WebSocket : nodeSocketClass(url));

/** @type {import('./internal.js').Inflate} */
const inflate = (bytes, size) => inflateRawSync(bytes, { maxOutputLength: Math.max(size, 1) }).toString();

/** @type {import('./client.js').Platform} */
const node = {
  newId: () => randomBytes(12).toString('hex'),
  randomBytes,
  put,
  open: withFallback((url, events) => openSocket(url, events, socketClass(url), inflate), openPoll),
  rows: async (_, { file, storage, user }) =>
    storage ? OwnRows.open(storage, user) : file ? openFile(file, user) : new MemoryRows(),
};

export class Client extends BaseClient {
  static platform = node;
  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super(options, node);
  }
}
