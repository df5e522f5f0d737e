// A server whose tables are not in the page cache. tests/simulation/test_warming.c checks each kind of request.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

const GROUPS = 100;
const MESSAGES = 12; // per group; enough to keep the groups' newest pages far apart

// The command omits a store that responds late.
async function metric(server, pattern) {
  const line = new RegExp(`^parley_store_${pattern}\\S* (\\d+)$`, 'm');
  const [, value] = await server.until(`the metric ${pattern}`, () => line.exec(server.command('status', '--metrics')));
  return Number(value);
}

async function connect(t, server, cursor) {
  const ann = new Client(server, 'ann', { patient: true, cursor });
  t.after(() => ann.stop());
  await ann.start();
  return ann;
}

// Returns false if the file system keeps the files in memory.
function dropFromPageCache(dir) {
  const bytesRead = () => /^read_bytes: (\d+)$/m.exec(readFileSync('/proc/self/io', 'utf8'))[1];
  const tables = readdirSync(dir).flatMap((name) => (name.endsWith('.ldb') ? [join(dir, name)] : []));
  const drop = () =>
    tables.map((table) => execFileSync('dd', [`if=${table}`, 'iflag=nocache', 'count=0', 'status=none']));
  drop();
  const before = bytesRead();
  readFileSync(tables[0]);
  const hasDisk = bytesRead() !== before;
  drop();
  return hasDisk;
}

test('a store derives its limit on open tables by default', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  assert.ok((await metric(server, 'table_files_limit')) >= 256);
  await server.restart({ STORE_MAX_OPEN_FILES: 100 });
  assert.equal(await metric(server, 'table_files_limit'), 100);
});

test('a store derives the sizes of its caches by default', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  const limits = async () => [await metric(server, 'cached_users_limit'), await metric(server, 'cached_chats_limit')];
  const [users, chats] = await limits();
  assert.equal(users, chats);
  assert.ok(users > 100 && users * 1408 <= totalmem() / 16, `${users} users`);
  await server.restart({ STORE_CACHE_USERS: 100000, STORE_CACHE_CHATS: 50000 });
  assert.deepEqual(await limits(), [100000, 50000]);
});

test('threads read the disk for a store whose data is not in memory', async (t) => {
  const server = await startServer({ settings: { ...UNLIMITED, STORE_SEARCH_INDEX: 'off', STORE_BLOCK_CACHE_MIB: 1 } });
  t.after(() => server.stop());
  let ann = await connect(t, server);
  const newest = new Map();
  for (let i = 0; i < GROUPS; i++) {
    const { chat } = await ann.request('chat.create', { client_msg_id: `c${i}`, name: 'Notes' });
    const bodies = Array.from({ length: MESSAGES }, () => randomBytes(3000).toString('base64'));
    const acks = await Promise.all(bodies.map((body) => ann.send({ chat }, body)));
    newest.set(chat, bodies[acks.findIndex(({ seq }) => seq === MESSAGES + 1)]);
  }
  const { cursor } = ann;
  ann.stop();
  await server.restart(); // moves the rows from LevelDB's log to a table
  await server.kill('SIGTERM');
  if (!dropFromPageCache(join(server.data, 'store1'))) return t.skip('the temporary directory is in memory');
  await server.start();

  ann = await connect(t, server, cursor);
  const check = async ([chat, body]) =>
    assert.equal((await ann.request('history', { chat, limit: 2 })).messages.at(-1).body, body);
  // Read-ahead and a new leader's scans can fetch all of such a small table before the requests need it.
  await server.until('threads have read the disk', async () => {
    dropFromPageCache(join(server.data, 'store1'));
    await Promise.all([...newest].map(check));
    return (await metric(server, 'disk_reads_total\\S*"warming"')) >= GROUPS / 10;
  });
  assert.equal(await metric(server, 'disk_bound'), 1);
});
