// Tests how a single store starts on a damaged Raft log or without disk space.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { parley } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let server, store, chat;
let sent = 0;
const wrap = []; // the command that runs the server

const logFiles = () =>
  readdirSync(store)
    .filter((name) => name.endsWith('.raft'))
    .sort()
    .map((name) => join(store, name));
const newestLog = () => logFiles().findLast((file) => statSync(file).size > 0);

function flipBit(file, at) {
  const bytes = readFileSync(file);
  bytes[at] ^= 1;
  writeFileSync(file, bytes);
}

async function send(count) {
  const ann = new Client(server, 'ann');
  await ann.start();
  for (let i = 0; i < count; i++) ({ chat } = await ann.send({ to: 'bob' }, `message ${++sent}`, `id-${sent}`));
  ann.stop();
}

// Logs bob in, resuming from `cursor` if given. Waits until he has received `entries` inbox entries or a resync, and
// then stops the client and returns it.
async function catchUp(cursor, entries = 0) {
  const bob = new Client(server, 'bob');
  bob.cursor = cursor && { ...cursor };
  await bob.start();
  await server.until('bob has caught up', () => bob.entries.length >= entries || bob.seen.resyncs > 0);
  bob.stop();
  return bob;
}

async function countMessages(options) {
  const { status, frame } = await server.call(server.token('bob'), 'history', { chat, limit: 100 }, options);
  assert.equal(status, 200);
  return frame.messages.length;
}

function salvage() {
  const copy = join(server.data, 'salvaged');
  const { status, stdout } = spawnSync(parley, ['store', 'salvage', store, copy], { encoding: 'utf8' });
  rmSync(copy, { recursive: true });
  return { status, stdout };
}

before(async () => {
  server = await startServer({ wrap, ready: ({ output }) => output.includes('cluster status') });
  store = join(server.data, 'store1');
  await send(5);
});

after(() => server?.stop());

const harmless = {
  'a flipped bit in an applied entry': () => flipBit(newestLog(), 40),
  'a leftover log file with garbage': () => writeFileSync(join(store, '0000000000000001.raft'), 'x'.repeat(100)),
};

for (const [name, damage] of Object.entries(harmless)) {
  test(`${name} stops neither the store nor salvage, and cursors stay valid`, async () => {
    const { cursor } = await catchUp();
    await send(1);
    await server.kill('SIGTERM');
    damage();
    assert.match(salvage().stdout, /^damaged: .*\.raft.*^salvaged: \d+ rows, 0 missing$/ms);
    await server.start();
    assert.match(server.log, /event=log_replaced .*\.raft/);
    assert.equal(await countMessages(), sent);
    const bob = await catchUp(cursor, 1);
    assert.deepEqual([bob.seen.resyncs, bob.entries.length], [0, 1]);
  });
}

test('a missing empty log file stops neither the store nor salvage', async () => {
  await server.kill('SIGTERM');
  rmSync(logFiles().at(-1));
  assert.equal(salvage().status, 0);
  await server.start();
  assert.match(server.log, /event=log_replaced .*\.raft is missing/);
  assert.match(server.log, /event=new_era/, 'the file may have had entries');
  assert.equal(await countMessages(), sent);
});

// Stops the server and leaves its data as after a crash: the Raft log has five messages that the LevelDB files lack.
// Returns the log's size before those messages, and bob's cursor after them.
async function stopWithUnappliedEntries() {
  const old = join(server.data, 'old');
  await catchUp(); // registers bob's device; an unknown device would get a resync even without damage
  await server.kill('SIGTERM');
  const size = statSync(newestLog()).size;
  cpSync(store, old, { recursive: true, filter: (file) => !file.endsWith('.raft') });
  await server.start();
  await send(5);
  const { cursor } = await catchUp();
  await server.kill();
  for (const name of readdirSync(store)) if (!name.endsWith('.raft')) rmSync(join(store, name));
  cpSync(old, store, { recursive: true });
  rmSync(old, { recursive: true });
  return { size, cursor };
}

test('damage to an unapplied entry is rejected, and a torn tail makes devices resync once', async () => {
  const { size, cursor } = await stopWithUnappliedEntries();
  flipBit(newestLog(), size + 40);
  await assert.rejects(server.start(), /event=data_refused .*\.raft: corrupt frame at offset/);
  const refused = salvage();
  assert.equal(refused.status, 1);
  assert.match(refused.stdout, /^refused: .*\.raft: corrupt frame at offset/m);

  const file = newestLog();
  const bytes = readFileSync(file);
  truncateSync(file, 0);
  assert.match(salvage().stdout, /\.raft was in use, but is empty.*^salvaged: \d+ rows, an unknown number missing/ms);
  writeFileSync(file, bytes);

  truncateSync(newestLog(), size + 30);
  assert.match(salvage().stdout, /^salvaged: \d+ rows, an unknown number missing/m);
  await server.start();
  assert.match(server.log, /event=log_tail_cut .*\.raft: incomplete frame at offset/);
  assert.equal(await countMessages(), sent - 5);
  await send(6); // these messages reuse the inbox positions of the five lost ones, which bob has already received
  const bob = await catchUp(cursor, 1);
  assert.equal(bob.seen.resyncs, 1);

  await server.kill();
  await server.start();
  assert.equal((await catchUp(bob.cursor)).seen.resyncs, 0);
});

test('parley serve starts below the free space limit and serves reads', async () => {
  const messages = await countMessages();
  await server.restart({ STORE_FREE_MIN_MIB: 1048576 });
  await server.logged('warning: the disk is full, so writes are rejected');
  await server.until('history is served', () =>
    countMessages().then(
      (n) => n === messages,
      () => false,
    ),
  );
  assert.deepEqual(await server.kill('SIGTERM'), { code: 0, signal: null });
});

test('parley serve starts if no file can be written, says that reads fail too, and resumes by itself', async () => {
  wrap.push('sh', '-c', 'trap "" XFSZ; exec "$@"', 'sh', 'prlimit', '--fsize=0:');
  await server.start();
  await server.logged('warning: the disk is full, so the database cannot be opened and all requests fail');
  await assert.rejects(countMessages({ retry: false }), { actual: 503 });
  assert.equal(spawnSync('prlimit', ['--pid', `${server.child.pid}`, '--fsize=unlimited:']).status, 0);
  await server.until('history is served', () => countMessages().catch(() => false));
});
