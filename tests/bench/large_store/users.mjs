// The users of `make bench-large-store`. Each has one device, which connects for one session at a time.
import { createHash, randomUUID } from 'node:crypto';
import { Client } from '../../lib/client.mjs';
import { ircLines } from '../../lib/cold.mjs';
import { newUlid } from '../../lib/ulid.mjs';

/** @typedef {{ era: string, inbox_seq: number, state_seq?: number }} Cursor */
/** @typedef {import('../../lib/server.mjs').Server} Server */

export const USERS = 1000;
const UNTIMED_EVERY = 10; // one message in this many has an ID without a time

const lines = ircLines();
let sent = 0;

/** @type {(user: number) => string} */
export const idOf = (user) => createHash('md5').update(String(user)).digest('hex');
/** @type {(user: number) => number} The user with whom this one talks in every period. */
export const partnerOf = (user) => (user % 2 === 0 ? user + 1 : user - 1);

class Device extends Client {
  live = new Promise((done) => (this.onLive = done));
  stateSeq = this.cursor?.state_seq;
  /** @type {any[]} The chat list, if the login ended in a resync. */
  chats = [];

  /** @param {any} event */
  event(event) {
    if (event.type === 'live') this.onLive();
    if (event.type === 'state') this.stateSeq = event.state_seq;
    if (event.type === 'resync') this.chats = event.chats ?? [];
    super.event(event);
  }

  /** @param {number} user */
  sendLine(user) {
    sent++;
    const id = sent % UNTIMED_EVERY === 0 ? randomUUID() : newUlid();
    return this.send({ to: idOf(user) }, lines[sent % lines.length].body, id);
  }

  /** Acknowledges the inbox, and sends a read receipt for each chat with new messages. */
  async readAll() {
    if (this.entries.length === 0) return;
    this.connection.send(JSON.stringify({ type: 'ack', inbox_seq: this.cursor.inbox_seq }));
    const received = this.entries.splice(0).filter(({ sender }) => sender !== this.user);
    const positions = new Map(received.map(({ chat, seq }) => [chat, seq]));
    await Promise.all([...positions].map(([chat, seq]) => this.request('read', { chat, seq })));
  }
}

/**
 * Logs a user in, waits until the device has caught up, runs `work` and disconnects. Resolves with the next cursor.
 * @param {Server} server
 * @param {number} user
 * @param {Cursor | undefined} cursor
 * @param {(device: Device) => unknown} work
 * @returns {Promise<Cursor>}
 */
export async function session(server, user, cursor, work) {
  const options = { device: idOf(USERS + user), name: lines[user].nick, features: ['state', 'edits'] };
  const device = new Device(server, idOf(user), { ...options, cursor, patient: true });
  try {
    await device.start();
    await device.live;
    await work(device);
    return { ...device.cursor, state_seq: device.stateSeq };
  } finally {
    device.stop();
  }
}
