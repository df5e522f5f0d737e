// Entry point of @parley/client/offline for Node, Bun and Deno.
import { Client as PlainClient } from '../node.js';
import { OfflineClient } from './client.js';

export { SessionEnded } from './engine.js';

export class Client extends OfflineClient {
  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super(options, PlainClient.platform);
  }
}
