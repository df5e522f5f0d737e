// Android ends the JavaScript after a background task and at a reload, while the process keeps its SQLite connections.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startPhone } from './lib/phone.mjs';

// These run inside the engine.
async function openAndRead(bench) {
  const { sqliteStorage } = bench.require('@parley/client/react-native');
  bench.storage = await sqliteStorage(bench.require('expo-sqlite'), 'test.db')();
  return bench.storage.range('', '~');
}

function startWriteAndRead(bench, round) {
  const put = Array.from({ length: 300 }, (_, i) => [`${round}/${i}`, round]);
  const writing = bench.storage.write({ clear: [['', '~']], put });
  writing.then(() => bench.storage.range('', '~')).then(() => console.log('finished'));
}

async function readFirstRow(bench) {
  const db = await bench.require('expo-sqlite').openDatabaseAsync('test.db');
  await db.execAsync('CREATE TABLE IF NOT EXISTS t (n); INSERT INTO t VALUES (1), (2)');
  await (await db.prepareAsync('SELECT n FROM t')).executeAsync();
}

test('the bench keeps the lock of an unfinished query until the process ends', async (t) => {
  const first = await startPhone(t);
  await first.run(readFirstRow);
  first.endRuntime();
  const second = await first.restart();
  await assert.rejects(second.run(readFirstRow), { message: /locked/ });
  await (await second.restart()).run(readFirstRow);
});

test('a runtime that ends at any call of a write or a read leaves no lock, and no part of a write', async (t) => {
  let phone = await startPhone(t);
  let before = await phone.run(openAndRead);
  const outcomes = new Set();
  for (let calls = 1; ; calls++) {
    phone.endRuntimeAfterSqliteCalls(calls);
    await phone.run(startWriteAndRead, calls);
    await phone.until('it has ended or finished', () => phone.engine.isStopped || phone.logs.includes('finished'));
    if (!phone.engine.isStopped) break;

    phone = await phone.restart();
    const after = await phone.run(openAndRead);
    const isWritten = after.includes(calls);
    assert.deepEqual(after, isWritten ? Array(300).fill(calls) : before);
    outcomes.add(isWritten);
    before = after;
  }
  assert.deepEqual([...outcomes], [false, true]);
});
