// What the tests of scenes/screens.jsx share.
import { join } from 'node:path';
import { after } from 'node:test';
import { Real } from '../../client/lib/real.mjs';
import { startPhone } from './phone.mjs';

/** Starts a server for the whole test file. */
export async function startWorld(settings) {
  const server = await Real.up((data) => ({ MEDIA_DIR: join(data, 'media'), MEDIA_FREE_MIN_MIB: 1, ...settings }));
  const clients = [];
  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await server.stop();
  });

  /** Connects a user in Node. */
  async function enter(user, name) {
    const client = await server.enter(user);
    clients.push(client);
    if (name) await client.setName(name);
    return client;
  }

  /** Starts a phone with one screen. `events` has the name and argument of each callback that the screen has called. */
  async function open(t, user, props, options) {
    const events = [];
    const onEvent = (...event) => events.push(structuredClone(event));
    const client = { pendingInList: true, threads: true };
    const given = { server, user, client, scene: 'screens', props: { onEvent, ...props }, ...options };
    return { phone: await startPhone(t, given), events };
  }

  return { server, enter, open };
}

/** Waits until the label of the view with this `testID` matches. */
export const seeRow = (phone, testID, label) => phone.see({ testID, label });
