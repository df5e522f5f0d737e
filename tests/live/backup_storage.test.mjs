// Tests backups whose source or destination is not fully accessible: an unreadable media.dir, and read-only storage.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { parley, tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const top = tempDir('backup');
const at = (...names) => join(top, ...names);
let server, chat;

function expect(status, pattern, words, { binary = parley, env, ...options } = {}) {
  const result = spawnSync(binary, words, { encoding: 'utf8', env: { ...process.env, ...env }, ...options });
  assert.match(result.stdout + result.stderr, pattern);
  assert.equal(result.status, status, result.stderr);
}

before(async () => {
  server = await startServer();
  const ann = new Client(server, 'ann');
  await ann.start();
  ({ chat } = await ann.send({ to: 'bob' }, 'keep this'));
  ann.stop();
});
after(() => server?.stop());

test('a backup that cannot read media.dir fails, as does its check, but it can be restored', () => {
  fs.mkdirSync(at('unmounted'));
  fs.cpSync(join(server.data, 'media'), at('broken'), { recursive: true });
  fs.mkdirSync(at('broken', '00', '0'.repeat(64)), { recursive: true }); // not readable as a file
  for (const name of ['absent', 'unmounted', 'broken']) {
    const env = { PARLEY_MEDIA_DIR: at(name) };
    const backup = ['backup', '--data', server.data, '--to'];
    expect(1, /backup incomplete: .*--no-media/, [...backup, at(`${name}-all`)], { env });
    expect(1, /backup incomplete/, ['backup', '--check', at(`${name}-all`)]);
    expect(0, /backup done/, [...backup, at(`${name}-bare`), '--no-media'], { env });
    expect(0, /backup good/, ['backup', '--check', at(`${name}-bare`)]);
  }
  expect(0, /^missing: some or all.*restore done/ms, ['restore', at('absent-all'), '--data', at('partial')]);
});

test('a read-only backup is checked and restored, and leaves no temporary files', async (t) => {
  const cwd = tempDir('read-only');
  const dir = join(cwd, 'backup');
  const options = { cwd, binary: './parley', env: { TMPDIR: 'tmp' } };
  server.command('backup', '--to', dir);
  fs.mkdirSync(join(cwd, 'tmp'));
  fs.copyFileSync(parley, join(cwd, 'parley'));
  if (process.getuid() === 0) {
    Object.assign(options, { uid: 65534, gid: 65534 }); // file modes do not restrict root
    execFileSync('chown', ['-R', '65534:65534', cwd]);
  }
  execFileSync('chmod', ['-R', 'a-w', dir]);
  t.after(() => execFileSync('chmod', ['-R', 'u+w', dir]));
  const check = ['backup', '--check', 'backup'];
  expect(0, /backup good/, check, options);
  expect(1, /cannot check the backup: .*TMPDIR/, check, { ...options, env: { TMPDIR: 'absent' } });
  expect(0, /restore done/, ['restore', 'backup', '--data', 'new'], options);

  const restored = await startServer({ data: join(cwd, 'new') });
  t.after(() => restored.stop());
  assert.match((await restored.call(restored.token('bob'), 'history', { chat })).text, /keep this/);

  const shard = join(dir, 'shard-0');
  const table = fs.readdirSync(shard).find((name) => name.endsWith('.ldb'));
  fs.chmodSync(shard, 0o700);
  fs.rmSync(join(shard, table));
  expect(1, /backup bad: backup\/shard-0/, check, options);
  assert.deepEqual(fs.readdirSync(join(cwd, 'tmp')), []);
});
