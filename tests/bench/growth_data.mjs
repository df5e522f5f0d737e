// Fills the data directories of `make bench-growth`.
//
// - One user is in every chat and sends the requests. Half of the messages are in one group and a tenth in one channel.
//   The rest are spread over small groups and direct chats, each with another user.
// - The texts are lines from IRC logs. 98% are imported. The rest are sent, and some of those get a reaction or are
//   deleted.
// - The lists of contacts, blocks, bans and reports have an item for every tenth chat. The rare word, tag and name, the
//   archive and the channels have one match each, and these requests are repeated until the last page.
// - The exported and erased user is in every group, and wrote 20 messages, spread evenly over the largest.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../lib/client.mjs';
import { Api, ircLines, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

/**
 * @typedef {{ messages: number, chats: number }} Size
 * @typedef {object} Fixture The IDs that requests need.
 * @property {string} key An API key with every permission.
 * @property {string[]} chats The largest group, the channel, and then the small chats.
 * @property {string} group
 * @property {string} channel
 * @property {string} encrypted
 * @property {string} invite
 * @property {{ seq: number, ref: string }} first The group's oldest message. It has a file and 10 replies.
 * @property {number} middle A seq in the middle of the group.
 */

export const SETTINGS = { ...UNLIMITED, EDGE_USER_SEARCH: 1, MEDIA_FREE_MIN_MIB: 1 };
export const RARE_WORD = 'quokkafarm';
const PERMISSIONS = 'read,send,manage,import,as,users,export,erase,admin';
const LIVE_SHARE = 0.02;
const QUIET_MESSAGES = 20;
const REPLIES = 10;
const BATCH = 200;
const OLD_MS = Date.UTC(2019, 0, 1);

const lines = ircLines().map(({ body }) => body);
/** @type {<T>(n: number, item: (i: number) => T) => T[]} */
export const range = (n, item) => Array.from({ length: n }, (_, i) => item(i));
/** @type {(i: number) => string} The other author in chat `i`. */
export const peerOf = (i) => `user${i}`;

/** @param {number} n @param {(i: number) => Promise<unknown>} action */
async function inParallel(n, action) {
  let next = 0;
  const work = async () => {
    while (next < n) await action(next++);
  };
  await Promise.all(range(16, work));
}

class Filler {
  #ids = 0;

  /** @param {import('../lib/server.mjs').Server} server @param {string} key @param {Size} size */
  constructor(server, key, size) {
    this.server = server;
    this.api = new Api(server, key);
    this.size = size;
    this.fixture = /** @type {Fixture} */ ({ key, chats: [] });
  }

  /** @param {string | undefined} as @param {string} type @param {object} fields */
  call(as, type, fields) {
    return this.api.call(type, { as, client_msg_id: `r${this.#ids++}`, ...fields });
  }

  async createChats() {
    const { fixture: f } = this;
    for (const user of ['ann', 'quiet']) await this.call(undefined, 'user.set', { user, name: user });
    await inParallel(this.size.chats, async (i) => {
      await this.call(undefined, 'user.set', { user: peerOf(i), name: `User ${i}` });
      const isDirect = i > 1 && i % 2 === 0;
      const group = { name: `Chat ${i}`, channel: i === 1, members: [peerOf(i), 'quiet'] };
      const fields = isDirect ? { kind: 'direct', members: [peerOf(i)] } : group;
      f.chats[i] = (await this.call('ann', 'chat.create', fields)).chat;
    });
    [f.group, f.channel] = f.chats;
    await this.call('ann', 'chat.rules', { chat: f.channel, post: 'member' });
  }

  /** @param {number} index @param {number} count @param {(i: number) => object} [special] Overrides of message `i`. */
  async importInto(index, count, special) {
    const message = (/** @type {number} */ i) => ({
      as: i % 2 ? 'ann' : peerOf(index),
      client_msg_id: `m${i}`,
      ts_ms: OLD_MS + 1 + i,
      body: lines[(997 * index + i) % lines.length],
      ...special?.(i),
    });
    for (let first = 0; first < count; first += BATCH) {
      const messages = range(Math.min(BATCH, count - first), (i) => message(first + i));
      await this.api.call('chat.import', { chat: this.fixture.chats[index], messages });
    }
  }

  /** @param {number} count */
  async importGroup(count) {
    const { fixture: f } = this;
    const file = { content_type: 'text/plain', size: 3 };
    const { ref } = await this.call('ann', 'upload', { chat: f.group, ...file });
    const first = { chat: f.group, body: RARE_WORD, ts_ms: OLD_MS, attachments: [{ ref, ...file }] };
    f.first = { seq: (await this.call('ann', 'send', first)).seq, ref };
    f.middle = count / 2;
    await this.importInto(0, count, (i) => ({
      ...(i % (count / QUIET_MESSAGES) === 1 && { as: 'quiet', body: 'a rare remark' }),
      ...(i % (count / REPLIES) === 2 && { reply_to: f.first.seq }),
    }));
  }

  async importHistory() {
    const { messages, chats } = this.size;
    const small = Math.round(((0.4 - LIVE_SHARE) * messages) / (chats - 2));
    await inParallel(chats, (i) =>
      i === 0 ? this.importGroup(messages / 2) : this.importInto(i, i === 1 ? messages / 10 : small),
    );
  }

  // Imported messages skip the inboxes. These fill them, and leave deletions and a run of reactions at the group's end.
  async sendLive() {
    const { chats, group } = this.fixture;
    const count = LIVE_SHARE * this.size.messages;
    const devices = ['ann', 'quiet'].map((user) => new Client(this.server, user));
    await Promise.all(devices.map((device) => device.start()));
    /** @type {number[]} */
    const inGroup = [];
    await inParallel(count, async (i) => {
      const index = i % 2 ? 0 : (i / 2) % chats.length;
      const { seq } = await this.call(peerOf(index), 'send', { chat: chats[index], body: lines[i % lines.length] });
      if (index === 0) inGroup.push(seq);
    });
    await inParallel(count / 10, (i) =>
      i % 2
        ? this.call(peerOf(0), 'message.delete', { chat: group, seq: inGroup[i] })
        : this.call('ann', 'message.react', { chat: group, seq: inGroup[i], reaction: '+1' }),
    );
    for (const device of devices) device.stop();
  }

  // Gives each list an item for every tenth chat, and each filter one match.
  async fillLists() {
    const { fixture: f } = this;
    await inParallel(this.size.chats / 10, async (i) => {
      await this.call('ann', 'contact.add', { user: peerOf(i) });
      await this.call('ann', 'block', { user: `blocked${i}` });
      await this.call('ann', 'chat.ban', { chat: f.group, user: `banned${i}` });
      await this.call(undefined, 'user.ban', { user: `banned${i}` });
      await this.call('ann', 'report', { chat: f.chats[i], seq: 4 + (i % 2 ? 1 : 0), reason: 'spam' });
      await this.call('ann', 'keys.backup', { keys: [{ session: `session${i}`, data: 'key' }] });
    });
    await this.call('ann', 'chat.tag', { chat: f.channel, tags: ['work'] });
    await this.call('ann', 'chat.archive', { chat: f.chats[2] });
    ({ invite: f.invite } = await this.call('ann', 'chat.invite', { chat: f.group }));
    ({ chat: f.encrypted } = await this.call('ann', 'chat.create', { encrypted: true, members: [peerOf(0)] }));
  }
}

/**
 * Returns a data directory of this size below `root`, and fills it unless an earlier run has.
 * @param {string} root
 * @param {Size} size
 * @returns {Promise<{ data: string, fixture: Fixture }>}
 */
export async function filled(root, size) {
  const dir = join(root, `${size.messages}-${size.chats}`);
  const [data, file] = [join(dir, 'data'), join(dir, 'fixture.json')];
  if (!existsSync(file)) {
    rmSync(dir, { recursive: true, force: true });
    mkdirSync(dir, { recursive: true });
    const server = await startServer({ data, settings: SETTINGS });
    const key = server.command('key', 'make', 'bench', '--rights', PERMISSIONS);
    await server.restart();
    const filler = new Filler(server, key, size);
    await filler.createChats();
    await filler.importHistory();
    await filler.sendLive();
    await filler.fillLists();
    await server.stop();
    writeFileSync(file, JSON.stringify(filler.fixture));
  }
  return { data, fixture: JSON.parse(readFileSync(file, 'utf8')) };
}
