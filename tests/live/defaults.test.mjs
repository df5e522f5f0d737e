// Tests that each setting has one default however parley is installed, and that configs with retired settings work.
// tests/helm/long/defaults.test.mjs covers the chart, and long/upgrade_config.test.mjs a rollback.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { parley, signToken, tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { changedSettings } from '../lib/settings.mjs';

const run = (...args) => execFileSync(parley, args, { encoding: 'utf8', stdio: 'pipe' });
const confOf = (data) => join(data, 'cluster.conf');
const check = ({ data, env }) => spawnSync(parley, ['config', 'check', confOf(data)], { env, encoding: 'utf8' });

async function start(t, options) {
  const server = await startServer(options);
  t.after(() => server.stop());
  return server;
}

function restore(server) {
  const [backup, data] = ['backup', 'data'].map((name) => join(tempDir(name), name));
  server.command('backup', '--to', backup);
  run('restore', backup, '--data', data);
  return data;
}

test('init, serve and restore write no security setting', async (t) => {
  const server = await start(t);
  const dirs = [server.data, restore(server)];
  for (const options of [[], ['--hosts', '10.0.0.1,10.0.0.2,10.0.0.3']]) {
    dirs.push(tempDir('init'));
    run('init', '--data', dirs.at(-1), ...options);
  }
  for (const dir of dirs) assert.deepEqual(changedSettings(confOf(dir)), [], dir);
});

test('the package and the image run the same commands, and change no security setting', () => {
  const units = execFileSync('sh', ['-c', 'cat scripts/systemd/*.service'], { encoding: 'utf8' });
  assert.match(units, /^ExecStart=PREFIX\/bin\/parley serve --data \S+$/m);
  const texts = ['Containerfile', 'compose.yaml'].map((name) => readFileSync(`packaging/${name}`, 'utf8'));
  const variables = [units, ...texts].join('\n').match(/PARLEY_(CLUSTER|EDGE|STORE|MEDIA)_\w+/g);
  assert.deepEqual(variables, ['PARLEY_EDGE_HOST', 'PARLEY_EDGE_PUBLIC_URL']);
});

test('every unit sends its log to the journal', () => {
  for (const name of readdirSync('scripts/systemd').filter((file) => file.endsWith('.service'))) {
    const unit = readFileSync(`scripts/systemd/${name}`, 'utf8');
    const target = (stream) => new RegExp(`^Standard${stream}=(.*)`, 'm').exec(unit)?.[1];
    // The log goes to stderr, which follows stdout unless it is set.
    assert.equal(target('Error') ?? target('Output') ?? 'journal', 'journal', name);
  }
});

test('an unsafe value of a retired setting is logged and fails the check, but stops no start or restore', async (t) => {
  const server = await start(t);
  const lines = [
    'store\n    blocks_everywhere = off\n',
    'tenant\n    default\n        guests_inherit_last = off\n',
    'plan\n    pro\n        blocks_everywhere = off\n',
  ].join('');
  appendFileSync(confOf(server.data), lines);
  await server.restart({ EDGE_STRICT_FIELDS: 'off', EDGE_AUTO_ADMIN_PORT: 'off' });
  const { status, stderr } = check(server);
  assert.equal(status, 1);
  for (const text of [stderr, server.log]) {
    assert.deepEqual(text.match(/[\w.]+(?=: this setting is retired.* Remove it)/g), [
      'store.blocks_everywhere',
      'guests_inherit_last',
      'blocks_everywhere',
      'PARLEY_EDGE_STRICT_FIELDS',
    ]);
    assert.doesNotMatch(text, /AUTO_ADMIN_PORT/);
  }
  const data = restore(server);
  assert.ok(readFileSync(confOf(data), 'utf8').includes(lines));
  await start(t, { data });
});

test('a token.previous.key counts beside the config, but not in the working directory', async (t) => {
  const [cwd, old] = [tempDir('cwd'), tempDir('old')];
  writeFileSync(join(old, 'token.key'), 'ab'.repeat(32), { mode: 0o600 });
  copyFileSync(join(old, 'token.key'), join(cwd, 'token.previous.key'));
  const server = await start(t, { cwd, binary: resolve(parley) });
  const status = async () => (await server.call(signToken(old, 'ann'), 'chats', {})).status;
  assert.equal(await status(), 401);
  copyFileSync(join(old, 'token.key'), join(server.data, 'token.previous.key'));
  await server.restart();
  assert.equal(await status(), 200);
});
