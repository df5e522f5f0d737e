// Runs a real `parley serve` that a test can kill and restart, and creates clients for it.
import { freePort } from '../../lib/cluster.mjs';
import { Server } from '../../lib/server.mjs';
import { SELECTED } from './clients.mjs';

export class Real extends Server {
  // Starts a server. `settings` receives the data directory and returns extra settings.
  static async up(settings) {
    const real = new Real({ settings, port: await freePort(0) });
    await real.start();
    return real;
  }

  // Creates a client that records the body of each received message in `told`.
  client(user, options = {}, Kind = SELECTED.Client) {
    const client = new Kind({ url: this.wsUrl, user, token: () => this.token(user), ...options });
    client.told = [];
    client.on('message', (message) => void client.told.push(message.body ?? message.kind));
    return client;
  }

  // Creates a client, connects it and waits until it has caught up.
  async enter(user, options, Kind) {
    const client = this.client(user, options, Kind);
    await client.connect();
    await client.live();
    return client;
  }
}
