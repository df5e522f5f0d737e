// Measures the bytes of messages, chats and users, in a store and in cold storage.
//
// - `message_bytes` counts entries and deduplication rows before the offload, with ULIDs. A second run with IDs of 24
//   hex digits gives `untimed_bytes` and `hash_bytes`.
// - `chat_bytes` counts the rows of a direct chat and its members after the offload.
// - `user_bytes` counts a profile, one device and an inbox whose entries are all acknowledged.
// - `search_bytes` is one filter, divided by its 128 messages.
// - `block_bytes` is one row of the cold index. `cold_bytes` counts the segments' live bytes, without the filters.
// - `row_factor` counts the tables' uncompressed keys and values.
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '../../tests/lib/client.mjs';
import { sleep } from '../../tests/lib/cluster.mjs';
import { figure, ircLines, offload, UNLIMITED } from '../../tests/lib/cold.mjs';
import { startServer } from '../../tests/lib/server.mjs';
import { newUlid } from '../../tests/lib/ulid.mjs';
import { rounded, SETTINGS, sum } from './cluster.mjs';
import { measureTables } from './tables.mjs';

const USERS = 300;
const CHATS = 400;
const MESSAGES = 60000;
const IN_FLIGHT = 100;
const SETTLE_MS = 3000; // for the last inbox acks, and until the last full block is indexed
const TABLES = {
  messages: 'md',
  entries: 'm',
  chats: 'cklpu',
  users: 'TXahijvyz',
  filters: '_',
  blocks: 'C',
  hashes: 'D',
};

const randomId = () => randomBytes(12).toString('hex');

/** @type {(seed: string) => number} A repeatable random number between 0 and 1. */
const uniform = (seed) => (createHash('sha256').update(seed).digest().readUInt32LE() + 0.5) / 2 ** 32;
/** @type {(seed: string) => number} */
const normal = (seed) => Math.sqrt(-2 * Math.log(uniform(seed))) * Math.cos(2 * Math.PI * uniform(`${seed} angle`));
/** @type {(chat: number) => number[]} */
const membersOf = (chat) => [chat % USERS, (chat + 1 + Math.floor(chat / USERS)) % USERS];

/** Returns the messages of all chats, interleaved. A chat has a log-normal length, and consecutive lines of a log. */
function script() {
  const lines = ircLines();
  const weights = Array.from({ length: CHATS }, (_, chat) => Math.exp(2 * normal(`length ${chat}`)));
  const messages = weights.flatMap((weight, chat) => {
    const length = Math.ceil((MESSAGES * weight) / sum(weights));
    const firstLine = Math.floor(lines.length * uniform(`line ${chat}`));
    return Array.from({ length }, (_, i) => {
      const [from, to] = uniform(`sender ${chat} ${i}`) < 0.5 ? membersOf(chat) : membersOf(chat).reverse();
      return { from, to, body: lines[(firstLine + i) % lines.length].body, time: (i + 0.5) / length };
    });
  });
  return messages.sort((a, b) => a.time - b.time);
}

/** @type {(server: any, messages: ReturnType<typeof script>, newId: () => string) => Promise<void>} */
async function talk(server, messages, newId) {
  const nicks = [...new Set(ircLines().map(({ nick }) => nick))];
  const users = Array.from({ length: USERS }, () => randomUUID());
  const clients = users.map((user, i) => {
    const name = `${nicks[i % nicks.length]} ${nicks[(7 * i + 1) % nicks.length]}`;
    const options = { device: randomId(), name, patient: true, features: ['state'] };
    return new Client(server, user, options);
  });
  await Promise.all(clients.map((client) => client.start()));
  const queue = messages.values();
  const sender = async () => {
    for (const { from, to, body } of queue)
      await clients[from].request('send', { to: users[to], client_msg_id: newId(), body });
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, sender));
  for (const client of clients) {
    const { chats } = await client.request('chats');
    await Promise.all(chats.map(({ chat, last }) => client.request('read', { chat, seq: last.seq })));
  }
  await sleep(SETTLE_MS);
  const isIndexed = () => /^parley_store_search_index_backlog\S* 0$/m.test(server.command('status', '--metrics'));
  await server.until('the search index is current', isIndexed);
  for (const client of clients) client.stop();
}

/** Stops the server, and measures each group of TABLES, and all of them together. */
async function stopAndMeasure(server) {
  await server.kill('SIGTERM');
  const groups = Object.entries({ ...TABLES, all: Object.values(TABLES).join('') });
  return Object.fromEntries(
    groups.map(([name, letters]) => [name, measureTables(join(server.data, 'store1'), letters)]),
  );
}

/** @type {(messages: ReturnType<typeof script>, newId: () => string) => Promise<any>} */
async function storeAndOffload(messages, newId) {
  const server = await startServer({ settings: { ...SETTINGS, ...UNLIMITED } });
  await talk(server, messages, newId);
  const hot = await stopAndMeasure(server);
  await server.start();
  await offload(server);
  const bucket = await figure(server, 'live bytes');
  const cold = await stopAndMeasure(server);
  await server.stop();
  const messageBytes = hot.messages.disk / hot.entries.rows;
  return { hot, cold, bucket, messageBytes, offloaded: hot.entries.rows - cold.entries.rows };
}

/** Returns the part `disk` of a costs file, and the costs in the part `storage` that no other benchmark measures. */
export async function measureStorage() {
  const messages = script();
  const bodyBytes = rounded(sum(messages.map(({ body }) => Buffer.byteLength(body))) / messages.length);
  const { hot, cold, bucket, messageBytes, offloaded } = await storeAndOffload(messages, newUlid);
  const untimed = await storeAndOffload(messages, randomId);
  // The entries that stay local have no neighbours in their chat, so they compress less. That surplus is the chat's.
  const keptSurplus = cold.messages.disk - cold.entries.rows * messageBytes;
  const packBytes = hot.filters.disk - cold.filters.disk;
  return {
    disk: { body_bytes: bodyBytes, message_bytes: rounded(messageBytes), user_bytes: rounded(cold.users.disk / USERS) },
    storage: {
      untimed_bytes: rounded(untimed.messageBytes - messageBytes),
      chat_bytes: rounded((cold.chats.disk + keptSurplus) / CHATS),
      search_bytes: rounded(hot.filters.disk / hot.filters.rows / 128),
      block_bytes: rounded(cold.blocks.disk / cold.blocks.rows),
      hash_bytes: rounded(untimed.cold.hashes.disk / untimed.offloaded),
      cold_bytes: rounded((bucket - packBytes) / offloaded),
      cold_body_bytes: bodyBytes,
      row_factor: rounded(hot.all.raw / hot.all.disk),
    },
  };
}
