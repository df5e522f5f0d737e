// What the steps for a phone need: the payloads of notifications, and long idle times.
import { createHash } from 'node:crypto';

const SLICE_MS = 5000; // shorter than the timeouts for `welcome` and `pong`

/** Returns the default payload of a notification. @param {string} device @param {string} [chat] */
export const payloadOf = (device, chat) => ({
  badge: '1',
  chat: chat && createHash('sha256').update(`${device}\0${chat}`).digest('hex').slice(0, 32),
});

/**
 * Lets time pass, and fails each new socket. Returns the number of timer wake-ups.
 * @param {import('./world.mjs').World} world @param {number} ms
 */
export async function idle(world, ms) {
  const count = () => world.execute({ do: 'view' }).then(() => world.view.wakeups ?? 0);
  const before = await count();
  for (let passed = 0; passed < ms; passed += SLICE_MS) {
    world.now += SLICE_MS;
    await world.execute({ do: 'tick', ms: SLICE_MS });
    if (world.socket !== 'opening') continue;
    world.socket = 'closed';
    await world.execute({ do: 'closed', code: 1006 });
  }
  return (await count()) - before;
}
