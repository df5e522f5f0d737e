// Each order has a group with its customer and its courier. The chat's ID derives from the order's, so every step can
// be repeated.
import { randomUUID } from 'node:crypto';

// A real app looks these up in its database.
export const CUSTOMER = 'ann';
export const COURIER = 'bob';

/** @param {string} order */
const chatOf = (order) => `order-${order}`;

export class Orders {
  #parley;

  /** @param {import('@parley/client/server').Backend} parley */
  constructor(parley) {
    this.#parley = parley;
  }

  /** Also opens a closed or removed order again, as a new trip. @param {string} order */
  async open(order) {
    const chat = chatOf(order);
    const metadata = { courier: COURIER, trip: randomUUID() };
    const { dup } = await this.#parley.call('chat.create', {
      chat,
      name: `Order ${order}`,
      members: [CUSTOMER, COURIER],
      metadata,
      locks: { chatMetadata: true, leaving: true },
    });
    if (!dup) return;
    await this.#parley.call('chat.update', { chat, metadata });
    await this.#parley.call('chat.rules', { chat, post: 'member' });
  }

  /** Keeps the chat readable, but ends its messages and the courier's location events. @param {string} order */
  async close(order) {
    const chat = chatOf(order);
    await this.#parley.call('chat.rules', { chat, post: 'owner' });
    // An idempotency key works once per chat, so it names the trip.
    const { metadata } = await this.#parley.call('chat.get', { chat });
    const clientMsgId = `delivered-${metadata?.trip}`;
    await this.#parley.call('send', { chat, clientMsgId, body: 'The order has arrived.', system: true });
  }

  /** Deletes the chat, and removes it from both users' lists. The journal keeps its messages. @param {string} order */
  async remove(order) {
    await this.#parley.call('chat.delete', { chat: chatOf(order), forget: true });
  }
}
