// Custom storage (the `storage` option).
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { OwnRows } from '../../web/client/storage/own.js';
import { freePort, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

const folder = mkdtempSync(join(tmpdir(), 'parley-client-'));
let real;
before(async () => (real = await Real.up()));
after(async () => {
  await real.stop();
  rmSync(folder, { recursive: true, force: true });
});

// Returns a custom storage that keeps JSON strings in the Map `rows`. Its calls take a varying time, and the test fails
// if two calls overlap.
function slowStorage(rows, log = []) {
  let isBusy = false;
  const alone =
    (what, work) =>
    async (...args) => {
      assert.equal(isBusy, false, `${what} overlaps another call`);
      isBusy = true;
      await sleep(log.push(what) % 3);
      isBusy = false;
      return work(...args);
    };
  const has = (from, to) => [...rows.keys()].sort().filter((key) => key >= from && key < to);
  return {
    get: alone('get', (keys) => keys.map((key) => JSON.parse(rows.get(key) ?? 'null'))),
    range: alone('range', (from, to, limit) =>
      has(from, to)
        .slice(0, limit)
        .map((key) => JSON.parse(rows.get(key))),
    ),
    write: alone('write', ({ clear, put }) => {
      for (const [from, to] of clear) for (const key of has(from, to)) rows.delete(key);
      for (const [key, value] of put) rows.set(key, JSON.stringify(value));
    }),
    close: alone('close', () => {}),
  };
}

// Checks a storage: offline messages are sent after a restart, history is readable offline, and erase() deletes
// everything.
async function exercise(user, storage) {
  let client = real.client(user, { storage });
  await client.connect();
  await client.live();
  const { chat } = await client.send({ to: 'bob', body: '1' });
  await until('the message arrives', () => client.told.length === 1);
  await client.close();

  client = real.client(user, { storage, url: `ws://127.0.0.1:${await freePort(0)}` }); // no server listens on this port
  await client.connect();
  client.send({ chat, body: '2' }).catch(() => {});
  await until('the message is in the outbox', () => client.pending.length === 1);
  assert.deepEqual(
    (await client.history(chat)).messages.map(({ body }) => body),
    ['1'],
  );
  await client.close();

  client = real.client(user, { storage });
  await client.connect();
  await until('the message is sent', () => client.told.includes('2') && client.pending.length === 0);
  await client.erase();
  const other = await OwnRows.open(storage, 'somebody else');
  assert.deepEqual(await other.range('', '~'), ['somebody else', '']);
  await other.close();
}

test('the client works with a custom storage', async () => {
  const rows = new Map();
  await exercise('ann', () => slowStorage(rows));
});

test('the SQLite storage in the README works', async (t) => {
  const sqlite = await import('node:sqlite').catch(() => undefined);
  if (!sqlite) return t.skip('this Node has no SQLite; make check-long runs the test with a newer one');
  const [, program] = /```js\n(\/\/ In SQLite[\s\S]*?)```/.exec(
    readFileSync(new URL('../../web/client/README.md', import.meta.url), 'utf8'),
  );
  writeFileSync(join(folder, 'storage.mjs'), program);
  const { openStorage } = await import(join(folder, 'storage.mjs'));
  await exercise('cat', () => openStorage(join(folder, 'cat.db')));
});

test('a custom storage is rejected for another user, a replaced tab or a missing method', async () => {
  const rows = new Map();
  const open = () => slowStorage(rows);
  const first = await OwnRows.open(open, 'ann', 'first tab');
  await first.write({
    put: [
      ['a', 1],
      ['b', 2],
    ],
  });
  await first.write({
    put: [
      ['b', 3],
      ['b', undefined],
    ],
  });
  assert.deepEqual(await first.get(['a', 'b']), [1, undefined]);
  const second = await OwnRows.open(open, 'ann', 'second tab');
  await assert.rejects(first.write({ put: [['a', 0]] }), { name: 'replaced' });
  assert.deepEqual(await second.get(['a']), [1]);
  await assert.rejects(real.client('bob', { storage: open }).connect(), /belongs to ann/);
  await assert.rejects(
    real.client('bob', { storage: () => new Map() }).connect(),
    /storage: the method range is missing/,
  );
});

test('after a storage failure, the client emits an error and continues in memory', async () => {
  const rows = new Map();
  const storage = slowStorage(rows);
  const dan = real.client('dan', { storage: () => storage });
  const errors = [];
  dan.on('error', (error) => errors.push(error.message));
  await dan.connect();
  await dan.live();
  storage.write = () => Promise.reject(new Error('no space left'));
  await dan.send({ to: 'eve', body: 'hi' });
  await until('the error is emitted', () => errors.length > 0);
  assert.deepEqual(errors, ['local storage failed, continuing in memory: no space left']);
  await dan.close();
});
