// Measures continuous archiving to a directory, and restores from it.
// usage: PARLEY=BINARY node tests/bench/archive.mjs [--only cost|restore] [--users N] [--seconds N] [--rounds N]
//   [--messages N]
// example: make bench-archive ARCHIVE_ARGS="--only restore --messages 1000000"
//
// Both parts run `parley serve` with an archive in a directory, and the default `backup` settings.
//
// `cost` runs the workload `many_serve` against two new servers, one of which archives. They alternate every 0.5 s, as
// docs/internals/benchmarks.md describes. CPU time covers the server and its archiver, in 3 rounds of 40 s after a
// warm-up of 5 s. Bytes per message cover the whole archive, including logins and read receipts.
//
// `restore` imports 10 million messages while the archiver runs, and copies the archive after a tenth of them. Each
// group gets 10,000 random lines from IRC logs, and its members never connect. It restores each archive once, and
// checks the length of every chat. The time also depends on the age of the newest base. Memory is the peak anonymous
// memory of the command and its workers, sampled every 50 ms. It excludes mapped files.
import assert from 'node:assert/strict';
import { copyFileSync, cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { RATIO_ROUNDS } from '../../scripts/bench/figures.mjs';
import { load } from '../../scripts/bench/workloads.mjs';
import { cpuSeconds, flags, memoryBytes, SETTINGS, sum } from '../../scripts/size/cluster.mjs';
import { untilArchived } from '../lib/archive_times.mjs';
import { now, parley, run, tempDir } from '../lib/cluster.mjs';
import { Api, command, ircLines, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { put } from './results.mjs';

const DEFAULTS = { only: '', users: 10000, seconds: 40, rounds: RATIO_ROUNDS, messages: 10000000 };
const LOAD = 'direct --receipts --rate 20000 --in-flight 500 --timeout 5m';
const WARM_UP_S = 5;
const TURN_MS = 500;
const MEMBERS = Array.from({ length: 5 }, (_, i) => `user${i}`);
const CHAT_MESSAGES = 10000;
const IMPORT_MESSAGES = 200; // per request
const IMPORTERS = 4;
const CATCH_UP_MS = 30 * 60 * 1000;
const SAMPLE_MS = 50;
const TICKS_PER_S = 100;
const MIB = 2 ** 20;

const { values } = parseArgs({
  options: Object.fromEntries(Object.keys(DEFAULTS).map((name) => [name, { type: 'string' }])),
});
const options = { ...DEFAULTS, ...values };
const lines = ircLines();

// ---- processes and files ----

const childrenOf = (pid) =>
  readdirSync(`/proc/${pid}/task`).flatMap((task) =>
    readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean).map(Number),
  );
const peakRss = (pid) => 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
const treeMemory = (pid) => memoryBytes(pid) + sum(childrenOf(pid).map(treeMemory));

// Returns the CPU seconds of all descendants of this process that have exited.
function exitedCpuSeconds() {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ');
  return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_S;
}

function bytesIn(path) {
  const stats = statSync(path);
  return stats.isDirectory() ? sum(readdirSync(path).map((name) => bytesIn(join(path, name)))) : stats.size;
}

const serve = (data) => startServer({ data, settings: { ...SETTINGS, ...UNLIMITED } });

// Sets up an archive, and returns its directory once the server's archiver has written the first base.
async function startArchiving(server) {
  const archive = tempDir('archive');
  await command(server, 'archive', 'init', '--to', archive);
  await untilArchived(server, 0);
  return archive;
}

// ---- the cost of archiving ----

// Loads the server, and returns the CPU time per message of it and its archiver, in microseconds.
async function measureLoad(server) {
  const pids = [server.child.pid, ...childrenOf(server.child.pid)];
  const end = WARM_UP_S + Number(options.seconds);
  const words = [...LOAD.split(' '), ...flags({ data: server.data, users: options.users, duration: `${end}s` })];
  const nodes = pids.map((pid) => ({ child: { pid } }));
  const { result, samples } = await load(parley, words, nodes);
  const [first, last] = [WARM_UP_S, end].map((s) => samples.findLast(({ at }) => at <= result.started_ms + 1000 * s));
  const { acknowledged } = result.timeline;
  const messages = sum(acknowledged.slice(WARM_UP_S, end));
  const each = pids.map((_, i) => (1e6 * (last.cpu[i] - first.cpu[i])) / messages);
  console.error(`${messages} messages; ${each.map((us) => us.toFixed(1)).join(' + ')} µs`);
  return { us: sum(each), archiverUs: each[1], allMessages: sum(acknowledged) };
}

// Lets only one of the servers run at a time, until the returned function is called.
function takeTurns(servers) {
  const signal = (server, name) => process.kill(-server.child.pid, name); // the group includes the archiver
  let turn = 0;
  const timer = setInterval(() => {
    signal(servers[turn++ % 2], 'SIGSTOP');
    signal(servers[turn % 2], 'SIGCONT');
  }, TURN_MS);
  return () => {
    clearInterval(timer);
    for (const server of servers) signal(server, 'SIGCONT');
  };
}

async function measureCost() {
  const servers = [await serve(), await serve()];
  const archive = await startArchiving(servers[1]);
  const endTurns = takeTurns(servers);
  const [plain, archived] = await Promise.all(servers.map(measureLoad)).finally(endTurns);
  const rss = peakRss(childrenOf(servers[1].child.pid)[0]);
  await Promise.all(servers.map((server) => server.kill('SIGTERM'))); // the archiver stores the rest of the log
  console.error(await command(servers[1], 'archive', 'list'));
  await Promise.all(servers.map((server) => server.stop()));
  put('archive_cpu_of_none', archived.us / plain.us, 'of the CPU per message without archiving');
  put('archive_cpu', archived.archiverUs, "µs of the archiver's CPU per message");
  put('archive_rss', rss / MIB, "MiB of the archiver's peak RSS");
  put('archive_bytes', bytesIn(archive) / archived.allMessages, 'bytes/message');
}

// ---- restoring ----

async function importChat(api, name) {
  const { chat } = await api.call('chat.create', { client_msg_id: name, kind: 'group', name, members: MEMBERS });
  const message = (i) => ({
    as: MEMBERS[i % MEMBERS.length],
    client_msg_id: `m${1e6 + i}`,
    ts_ms: 1.5e12 + 60000 * i,
    body: lines[Math.floor(Math.random() * lines.length)].body,
  });
  for (let first = 0; first < CHAT_MESSAGES; first += IMPORT_MESSAGES) {
    const messages = Array.from({ length: IMPORT_MESSAGES }, (_, i) => message(first + i));
    await api.call('chat.import', { chat, messages });
  }
  return chat;
}

// Adds chats until the server has `messages`, and waits until they are archived.
async function fill(server, api, chats, messages) {
  let started = chats.length;
  const importer = async () => {
    while (started * CHAT_MESSAGES < messages) chats.push(await importChat(api, `chat${started++}`));
  };
  await Promise.all(Array.from({ length: IMPORTERS }, importer));
  const { ts_ms } = await api.call('send', { to: MEMBERS[0], client_msg_id: `end${messages}`, body: 'imported' });
  await untilArchived(server, ts_ms, CATCH_UP_MS);
  const [archiver] = childrenOf(server.child.pid);
  const cpu = [server.child.pid, archiver].map((pid) => cpuSeconds(pid).toFixed(1));
  console.error(`${messages} messages; server ${cpu[0]} s, archiver ${cpu[1]} s of CPU`);
  console.error(await command(server, 'archive', 'list'));
  return peakRss(archiver);
}

async function restore({ archive, key, chats }) {
  const data = join(tempDir('restored'), 'data');
  const [began, cpuBefore] = [now(), exitedCpuSeconds()];
  const child = run(parley, ['restore', ...flags({ archive, key, data })], { stdio: ['ignore', 'pipe', 'pipe'] });
  let memory = 0;
  const timer = setInterval(() => {
    try {
      memory = Math.max(memory, treeMemory(child.pid));
    } catch {} // a process or thread has just exited
  }, SAMPLE_MS);
  const [output, errors, { code }] = await Promise.all([text(child.stdout), text(child.stderr), child.ended]);
  clearInterval(timer);
  assert.equal(code, 0, errors);
  const measured = { seconds: (now() - began) / 1000, cpu: exitedCpuSeconds() - cpuBefore, memory };
  console.error(output);

  const server = await serve(data);
  const api = new Api(server, server.token(MEMBERS[0]));
  for (const chat of chats) assert.ok((await api.call('history', { chat, limit: 1 })).last_seq > CHAT_MESSAGES);
  await server.stop();
  rmSync(data, { recursive: true });
  return measured;
}

// Returns the archive of a tenth of the messages, and that of all.
async function createArchives() {
  const server = await serve();
  const apiKey = server.command('key', 'make', 'bench', '--rights', 'send,manage,as,import');
  await server.restart();
  const api = new Api(server, apiKey);
  const archive = await startArchiving(server);
  const key = join(tempDir('key'), 'backup.key');
  copyFileSync(join(server.data, 'backup.key'), key);
  const chats = [];
  await fill(server, api, chats, options.messages / 10);
  await server.kill('SIGTERM');
  const small = { archive: tempDir('archive'), key, chats: [...chats] };
  cpSync(archive, small.archive, { recursive: true });
  await server.start();
  const rss = await fill(server, api, chats, options.messages);
  put('archive_import_rss', rss / MIB, "MiB of the archiver's peak RSS");
  await server.stop();
  return [small, { archive, key, chats }];
}

async function measureRestores() {
  for (const source of await createArchives()) {
    const messages = source.chats.length * CHAT_MESSAGES;
    const { seconds, cpu, memory } = await restore(source);
    put(`restore_${messages}`, seconds, 's');
    put(`restore_${messages}_cpu`, cpu, 's of CPU');
    put(`restore_${messages}_memory`, memory / MIB, 'MiB');
    put(`restore_${messages}_archive`, bytesIn(source.archive) / MIB, 'MiB');
  }
}

if (options.only !== 'restore') for (let i = 0; i < options.rounds; i++) await measureCost();
if (options.only !== 'cost') await measureRestores();
