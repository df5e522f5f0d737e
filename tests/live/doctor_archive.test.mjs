// Tests `parley doctor` against a real archiver, and scripts/cluster.sh as its supervisor.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort, parley, tempDir, until } from '../lib/cluster.mjs';
import { attempt, command } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

// Waits until the findings about backups and the archive match, and resolves with them.
function doctorSays(site, pattern) {
  let found;
  const matches = async () => {
    const { findings } = JSON.parse(/^\{.*/m.exec((await attempt(site, 'doctor', '--json')).text)[0]);
    found = findings
      .filter(({ check }) => check === 'archive' || check === 'backup')
      .map(({ severity, text }) => `${severity}: ${text}`)
      .join('\n');
    return pattern.test(found) && found;
  };
  return until(`doctor says ${pattern}`, matches, undefined, () => found);
}

const CURRENT = /^ok: all shards are archived up to \S+Z, a lag of \d+ s$/;

test('doctor follows an archive from its setup through an outage', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  await doctorSays(server, /^ok: no complete backup is recorded\nok: .*`parley archive init`[^\n]*$/);

  const disk = tempDir('disk');
  await server.kill('SIGTERM');
  await command(server, 'archive', 'init', '--to', join(disk, 'archive'));
  await server.start({ BACKUP_INTERVAL_S: 1 });
  await doctorSays(server, CURRENT);

  renameSync(join(disk, 'archive'), join(disk, 'away'));
  writeFileSync(join(disk, 'archive'), '');
  await command(server, 'wait'); // sends a message
  await doctorSays(server, /^problem: The archiver cannot use the archive/m);
  renameSync(join(disk, 'archive'), join(disk, 'file'));
  renameSync(join(disk, 'away'), join(disk, 'archive'));
  await doctorSays(server, CURRENT);
});

test('cluster.sh runs the archiver if the config has an archive', async (t) => {
  const site = { data: join(tempDir('script'), 'data') };
  const env = { ...process.env, PARLEY: parley, PARLEY_BACKUP_INTERVAL_S: '1' };
  const script = (status, ...words) => {
    const result = spawnSync('scripts/cluster.sh', [...words, '--data', site.data, '--no-build'], {
      env,
      encoding: 'utf8',
    });
    assert.equal(result.status, status, result.stdout + result.stderr);
    return result.stdout;
  };
  const pid = () => readFileSync(join(site.data, 'run/archiver.pid'), 'utf8').trim();
  const log = () => readFileSync(join(site.data, 'log/archiver.log'), 'utf8');
  const started = (n) => until(`start ${n} of the archiver`, () => log().split('event=archive_started').length > n);
  t.after(() => script(0, 'down'));
  script(0, 'up', '--edges', '1', '--routers', '1', '--shards', '2', '--port', String(await freePort(5)));
  assert.doesNotMatch(script(0, 'status'), /archiver/);

  await command(site, 'archive', 'init', '--to', join(tempDir('disk'), 'archive'));
  assert.match(script(1, 'status'), /^archiver down/m);
  script(0, 'up');
  const first = pid();
  assert.match(script(0, 'status'), /^archiver up/m);
  await doctorSays(site, CURRENT);
  script(0, 'up');
  assert.equal(pid(), first);

  script(0, 'down');
  assert.ok(!existsSync(`/proc/${first}`));
  assert.match(log(), /event=archive_finished shards=2/);

  // Otherwise an upgrade would leave the archiver on the old release.
  script(0, 'up');
  await started(2);
  const beforeRoll = pid();
  assert.match(script(0, 'roll'), /^The archiver is not a node/m);
  assert.notEqual(pid(), beforeRoll);
  await started(3);
});
