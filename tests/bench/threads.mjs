// Compares the server's CPU time for a thread-only reply with that for an ordinary message.
// usage: PARLEY=BINARY node tests/bench/threads.mjs [MESSAGES_PER_ROUND [IN_FLIGHT]]
//
// `make bench-threads` compares the CPU time of one `parley serve` for an ordinary message, a quote, and a thread-only
// reply with three followers. The group has 100 connected members, who acknowledge but do not read. The three kinds
// alternate in 21 rounds, and a round ends when every member has its last message. A round has 200 messages with 1 in
// flight, or 1,000 messages with 16 in flight.
import { withRange } from '../../scripts/bench/figures.mjs';
import { cpuSeconds } from '../../scripts/size/cluster.mjs';
import { Client } from '../lib/client.mjs';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const MESSAGES = Number(process.argv[2] ?? 1000);
const IN_FLIGHT = Number(process.argv[3] ?? 16);
const MEMBERS = 100;
const FOLLOWERS = 3; // including the sender
const ROUNDS = 21;

const server = await startServer({ settings: { EDGE_RATE: 1000000, EDGE_BURST: 1000000 } });
const clients = Array.from({ length: MEMBERS }, (_, i) => new Client(server, `user${i}`, { features: ['threads'] }));
await Promise.all(clients.map((client) => client.start()));
const [sender] = clients;
const members = clients.slice(1).map(({ user }) => user);
const { chat } = await sender.request('chat.create', { client_msg_id: 'c', name: 'Team', members });
const { seq: thread } = await sender.send({ chat }, 'root');
for (const client of clients.slice(0, FOLLOWERS)) await client.request('thread.follow', { chat, thread });

// Returns the microseconds of CPU time per message, until every member has received the last one.
async function round(fields) {
  const before = cpuSeconds(server.child.pid);
  let [sent, last] = [0, 0];
  async function keepSending() {
    while (sent++ < MESSAGES) {
      const { seq } = await sender.send({ chat, ...fields }, 'A message of an ordinary length, in a team chat.');
      last = Math.max(last, seq);
    }
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, keepSending));
  const hasAll = ({ entries }) => entries.findLast(({ seq }) => seq > 0)?.seq === last;
  await until('all members have all messages', () => clients.every(hasAll));
  for (const { entries } of clients) entries.length = 0;
  return (1e6 * (cpuSeconds(server.child.pid) - before)) / MESSAGES;
}

const kinds = {
  message: {},
  quote: { reply_to: (await sender.send({ chat }, 'root')).seq },
  reply: { reply_to: thread, thread_only: true },
};
const costs = { message: [], quote: [], reply: [] };
await round({}); // warms up
for (let i = 0; i < ROUNDS; i++)
  for (const [kind, fields] of Object.entries(kinds)) costs[kind].push(await round(fields));
for (const client of clients) client.stop();
await server.stop();

const ratio = (kind) => withRange(costs[kind].map((cost, i) => cost / costs.message[i]));
console.log(`CPU time in a group of ${MEMBERS} with ${IN_FLIGHT} in flight, median and range of ${ROUNDS} rounds`);
console.log(`ordinary message: ${withRange(costs.message)} us`);
console.log(`quote without followers: ${ratio('quote')} times that`);
console.log(`thread-only reply with ${FOLLOWERS} followers: ${ratio('reply')} times that`);
