// Entry point of @parley/client/offline for browsers.
import { Client as PlainClient } from '../index.js';
import { OfflineClient } from './client.js';

export { SessionEnded } from './engine.js';

export class Client extends OfflineClient {
  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super(options, /** @type {any} */ (PlainClient).platform);
  }
}
