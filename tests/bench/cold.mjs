// Measures cold storage in a directory, with lines from IRC logs. docs/internals/benchmarks.md describes the method.
// usage: PARLEY=BINARY node tests/bench/cold.mjs [CHATS]
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { formatRatio } from '../../scripts/bench/figures.mjs';
import { Client } from '../lib/client.mjs';
import { now, sleep, tempDir } from '../lib/cluster.mjs';
import { Api, command, figure, ircLines, offload, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

const CHATS = Number(process.argv[2] ?? 4); // of the small history; the large one has ten times as many
const MEMBERS = Array.from({ length: 5 }, (_, i) => `user${i}`);
const SENDERS = 16;
const IN_FLIGHT = 16; // per sender
const BASELINE_MS = 4000;
const ROUNDS = 3;
// LevelDB's buffers would otherwise hide the memory that the pass itself needs.
const SMALL_BUFFERS = { STORE_WRITE_BUFFER_MIB: 1, STORE_BLOCK_CACHE_MIB: 1 };

const lines = ircLines();
const hash = (text) => createHash('sha256').update(text).digest();
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);
const serve = (data) => startServer({ data, settings: { ...UNLIMITED, STORE_SEARCH_INDEX: 'off' } });

async function importChat(api, name) {
  const { chat } = await api.call('chat.create', { client_msg_id: name, kind: 'group', name, members: MEMBERS });
  const messages = lines.map(({ nick, body }, i) => ({
    as: MEMBERS[hash(nick)[0] % MEMBERS.length],
    client_msg_id: hash(`${name}/${i}`).toString('base64url', 0, 16),
    ts_ms: 1.5e12 + 65536 * i + hash(body).readUInt16LE(),
    body,
  }));
  for (let i = 0; i < messages.length; i += 200)
    await api.call('chat.import', { chat, messages: messages.slice(i, i + 200) });
  return chat;
}

async function withHistory(count) {
  const server = await serve();
  const key = server.command('key', 'make', 'bench', '--rights', 'send,manage,as,import');
  await server.restart();
  const chats = [];
  for (let i = 0; i < count; i++) chats.push(await importChat(new Api(server, key), `chat${i}`));
  return { server, chats };
}

// A restored backup has only the rows that remain, and opening it compresses them into tables.
async function tableBytes(server) {
  const dir = tempDir('cold');
  const data = join(dir, 'data');
  await command(server, 'backup', '--to', join(dir, 'backup'));
  await command({ data }, 'restore', join(dir, 'backup'));
  await (await serve(data)).stop();
  const tables = readdirSync(join(data, 'store1')).filter((name) => name.endsWith('.ldb'));
  return sum(tables.map((name) => statSync(join(data, 'store1', name)).size));
}

async function measurePass(server) {
  await server.restart(); // replays LevelDB's log, which takes memory
  await server.restart(SMALL_BUFFERS);
  const memory = () => Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${server.child.pid}/status`, 'utf8'))[1]);
  const [start, base] = [now(), memory()];
  let peak = base;
  const timer = setInterval(() => (peak = Math.max(peak, memory())), 10);
  const entries = await offload(server);
  clearInterval(timer);
  return `${entries} entries: ${((now() - start) / 1000).toFixed(1)} s, ${((peak - base) / 1024).toFixed(1)} MiB`;
}

async function measurePages(server, chats) {
  await server.restart();
  const api = new Api(server, server.token(MEMBERS[0]));
  const times = [];
  // The pages are far enough apart to share no block.
  for (const chat of chats.slice(0, 20)) {
    for (let end = 300; end < lines.length; end += 300) {
      const start = now();
      for (let got = 0; got < 50; )
        got += (await api.call('history', { chat, before: end - got, limit: 50 - got })).messages.length;
      times.push(now() - start);
    }
  }
  const gets = server.command('status', '--metrics').matchAll(/^parley_store_cold_requests_total.*op="get".* (\d+)$/gm);
  const reads = sum([...gets].map(([, count]) => Number(count))) / times.length;
  return `${reads.toFixed(2)} reads; median ${times.sort((a, b) => a - b)[times.length >> 1].toFixed(1)} ms`;
}

// Returns the rate during a pass, divided by the mean of the rates before and after it.
async function measureSends(server) {
  const began = now();
  await sleep(1500); // separates the age of the history from that of the new messages
  const clients = Array.from({ length: SENDERS }, (_, i) => new Client(server, `sender${i}`));
  await Promise.all(clients.map((client) => client.start()));
  let [acked, sending] = [0, true];
  const send = async (client, to) => {
    for (; sending; acked++) await client.send({ to }, lines[acked % lines.length].body);
  };
  const loops = clients.flatMap((client) => Array.from({ length: IN_FLIGHT }, (_, i) => send(client, `reader${i}`)));
  const rateDuring = async (work) => {
    const [start, before] = [now(), acked];
    await work;
    return Math.round((1000 * (acked - before)) / (now() - start));
  };
  await sleep(2000);
  const before = await rateDuring(sleep(BASELINE_MS));
  const pass = offload(server, Math.floor((now() - began) / 1000));
  const during = await rateDuring(pass);
  const after = await rateDuring(sleep(BASELINE_MS));
  sending = false;
  await Promise.all(loops);
  for (const client of clients) client.stop();
  assert.ok((await pass) > 0.9 * CHATS * lines.length);
  return (2 * during) / (before + after);
}

const row = (name, value) => console.log(`| ${name} | ${value} |`);
const small = await withHistory(CHATS);
// A pass slows down while clients send, so the small history is enough for measuring throughput.
await small.server.kill('SIGTERM');
const copies = Array.from({ length: ROUNDS }, () => tempDir('cold'));
for (const copy of copies)
  cpSync(small.server.data, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() });
const smallPass = await measurePass(small.server);
await small.server.stop();

const { server, chats } = await withHistory(10 * CHATS);
const perMessage = (bytes) => (bytes / (chats.length * lines.length)).toFixed(1);
const local = perMessage(await tableBytes(server));
const largePass = await measurePass(server);
const body = Math.round(sum(lines.map((line) => Buffer.byteLength(line.body))) / lines.length);

console.log('| Measurement | Result |\n|---|---|');
row('Local bytes per old message', `${perMessage(await tableBytes(server))} (${local} before offloading)`);
row('Cold bytes per message', `${perMessage(await figure(server, 'live bytes'))} (mean body: ${body})`);
row('An uncached page of 50 messages', await measurePages(server, chats));
row('Time and added memory of a pass', `${smallPass}; ${largePass}`);
await server.stop();
const ratios = [];
for (const copy of copies) {
  const busy = await serve(copy);
  ratios.push(await measureSends(busy));
  await busy.stop();
}
row('Send throughput while offloading, against not offloading', formatRatio(ratios));
