// File storage in Node: durability, atomic writes, compaction and locking.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Client } from '../../web/client/node.js';
import { FileRows } from '../../web/client/storage/file.js';
import { claim } from '../../web/client/storage/pid_file.js';

const folder = mkdtempSync(join(tmpdir(), 'parley-client-'));
const path = join(folder, 'ann.log');
after(() => rmSync(folder, { recursive: true }));

test('rows are restored in order, and a truncated write is dropped', async () => {
  let rows = await FileRows.open(path);
  await rows.write({
    put: [
      ['b', 2],
      ['a', 1],
      ['c', { text: 'läuft\n' }],
    ],
  });
  await rows.write({
    clear: [['a', 'b']],
    put: [
      ['c', undefined],
      ['d', 4],
    ],
  });
  await rows.close();
  const { size } = statSync(path);
  appendFileSync(path, '{"put":[["e",5],["f"');
  rows = await FileRows.open(path);
  assert.deepEqual(await rows.range('a', 'z'), [2, 4]);
  assert.deepEqual(await rows.get(['a', 'b', 'e']), [undefined, 2, undefined]);
  await rows.write({ put: [['e', 5]] });
  await rows.close();
  assert.ok(statSync(path).size < size + 40);
  truncateSync(path, statSync(path).size - 3);
  rows = await FileRows.open(path);
  assert.deepEqual(await rows.range('a', 'z', 1), [2]);
  assert.deepEqual(await rows.range('c', 'z'), [4]);
  await rows.close();
});

test('the file is compacted and readable only by its owner', async () => {
  const rows = await FileRows.open(path);
  const text = 'x'.repeat(100000);
  for (let i = 0; i < 150; i++) await rows.write({ put: [['same', text + i]] });
  assert.ok(statSync(path).size < 10e6);
  assert.equal(statSync(path).mode & 0o777, 0o600);
  await rows.close();
  const again = await FileRows.open(path);
  assert.deepEqual(await again.get(['same']), [`${text}149`]);
  await again.erase();
  assert.throws(() => statSync(path));
});

test('a file in another format is rejected and left unchanged', async () => {
  for (const text of ['dear diary\nmore\n', '{"name":"ann"}\n{"name":"bob"}\n', '[1]\n', 'null\n']) {
    writeFileSync(path, text);
    await assert.rejects(FileRows.open(path), /corrupt or was not written by this library/);
    assert.equal(readFileSync(path, 'utf8'), text);
  }
});

test('a second process waits for the file lock and then sees all writes', async (t) => {
  rmSync(path);
  const program = `import { FileRows } from './web/client/storage/file.js';
    const rows = await FileRows.open(${JSON.stringify(path)});
    await rows.write({ put: [['a', 1]] });
    console.log('ready');
    process.stdin.once('data', () => rows.write({ put: [['b', 2]] }).then(() => rows.close())).once("end", () => process.exit());`;
  const run = async () => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      cwd: new URL('../..', import.meta.url),
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await once(child.stdout, 'data');
    return child;
  };
  let child = await run();
  await assert.rejects(FileRows.open(path, 0), new RegExp(`${path} is used by process ${child.pid}:`));
  const next = FileRows.open(path, 60000);
  child.stdin.write('end');
  let rows = await next;
  assert.deepEqual(await rows.range('a', 'z'), [1, 2]);
  child.stdin.end();
  await rows.close();
  child = await run();
  child.kill('SIGKILL');
  await once(child, 'exit');
  rows = await FileRows.open(path, 0);
  await rows.close();
  for (const left of ['', '1 0', 'x']) {
    // Each value is a stale lock file: '' is left by a crash before the PID was written, '1 0' names a PID that another
    // process now uses, and 'x' is invalid.
    writeFileSync(`${path}.lock`, left);
    await (await FileRows.open(path, 60000)).close();
  }
  // The lock is held by a process in another container, whose PID cannot be checked from here. The holder shows that it
  // is alive by updating the lock file's modification time.
  writeFileSync(`${path}.lock`, `${process.pid} 5 elsewhere pid:[1]`);
  // The clock advances only with the heartbeat, so that a pause of this process is no silence.
  let now = Date.now();
  const clock = t.mock.method(Date, 'now', () => now);
  const beat = setInterval(() => {
    now += 100;
    utimesSync(`${path}.lock`, new Date(now), new Date(now));
  }, 100);
  await assert.rejects(claim(path, 1500, 1000), /is used by process \d+ of elsewhere/);
  clearInterval(beat);
  clock.mock.restore();
  await (await claim(path, 60000, 1000))();
  await assert.rejects(FileRows.open(join(folder, 'no folder', 'ann.log')), { code: 'ENOENT' });
  await (await FileRows.open(path)).erase();
  assert.deepEqual([path, `${path}.lock`].filter(existsSync), []);
});

test('a file of another user is rejected', async () => {
  const open = (user) => new Client({ url: 'ws://127.0.0.1:9', user, token: () => 'none', file: path });
  const ann = open('ann');
  await ann.connect();
  const secret = ann.send({ to: 'carl', body: 'secret' });
  await ann.close();
  await assert.rejects(secret, { name: 'closed' });
  const bob = open('bob');
  await assert.rejects(bob.connect(), /ann\.log belongs to ann/);
  assert.deepEqual(bob.pending, []);
  const again = open('ann');
  await again.connect();
  assert.equal(again.pending[0].fields.body, 'secret');
  await again.close();
});
