// Tests `parley serve`, the single-process server: operator commands work while it runs, the commands that it prints
// are valid, and its data directory can be moved, backed up and restored.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { assertNoDoubleClose, traceCloses } from '../lib/closes.mjs';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const top = mkdtempSync(join(tmpdir(), 'parley-serve-'));
const data = "Mes données d'été"; // relative to `top`, the working directory of all commands
let port, server, text, chat;

after(async () => {
  server?.kill('SIGTERM');
  await server?.ended;
  rmSync(top, { recursive: true, force: true });
});

const command = (...words) => spawnSync(parley, words, { cwd: top, encoding: 'utf8' });

async function serve(dir) {
  port = await freePort(0);
  server = run(parley, ['serve', '--data', dir, '--port', port], { cwd: top, stdio: ['ignore', 'pipe', 'ignore'] });
  text = '';
  server.stdout.setEncoding('utf8').on('data', (part) => (text += part));
  await until('it is up', () => text.includes('cluster status'));
}

async function stop() {
  server.kill('SIGTERM');
  assert.deepEqual(await server.ended, { code: 0, signal: null });
}

async function login(dir) {
  // Uses a token signed with the key in `dir`.
  const token = command('token', 'ann', '--data', dir).stdout.trim();
  const client = new Client({ address: () => ({ host: '127.0.0.1', port }), token: () => token }, 'ann');
  await client.start();
  return client;
}

before(() => serve(data));

test('the commands printed at startup work in the same directory', () => {
  const lines = text.split('\n').filter((line) => line.startsWith('  /'));
  assert.equal(lines.length, 3, text);
  for (const line of lines) {
    const { status, stderr } = spawnSync('sh', ['-c', line], { cwd: top, encoding: 'utf8', input: '/list\n' });
    assert.equal(status, 0, `${line}: ${stderr}`);
  }
});

test('status and metrics include the router and the store', async () => {
  const ann = await login(data);
  ({ chat } = await ann.send({ to: 'bob' }, 'kept'));
  ann.stop();
  const status = command('cluster', 'status', '--data', data);
  assert.deepEqual([status.status, status.stdout.trimEnd().split('\n').at(-1)], [0, 'green'], status.stderr);
  assert.match(command('status', '--data', data).stdout, /^store1 .* up .* messages [1-9]/m);
  assert.match(
    command('status', '--metrics', '--data', data).stdout,
    /^parley_store_kv_syncs_total\{node="store1"\} [1-9]/m,
  );
});

test('commands for multi-process clusters are rejected and change nothing', () => {
  const conf = () => readFileSync(join(top, data, 'cluster.conf'), 'utf8');
  const was = conf();
  for (const words of [['roll'], ['drain', 'store1'], ['add-edge', 'edge2']]) {
    const { status, stderr } = command('cluster', ...words, '--data', data);
    assert.equal(status, 1);
    assert.match(stderr, /one process/);
  }
  assert.equal(conf(), was);
  const second = command('serve', '--data', data, '--port', String(port + 1));
  assert.equal(second.status, 1);
  assert.match(second.stderr, /another `parley serve` runs/);
  assert.equal(command('cluster', 'status', '--data', data).status, 0);
});

test('the data directory is not created if the port is in use or --data is empty', () => {
  const taken = command('serve', '--data', 'new', '--port', String(port));
  // Otherwise its config would keep the unusable port.
  assert.deepEqual([taken.status, existsSync(join(top, 'new'))], [1, false], taken.stderr);
  assert.match(taken.stderr, /taken by another process/);
  for (const words of [['--data', ''], ['--data='], ['--data']]) {
    // These forms result from an unset shell variable.
    const { status, stderr } = command('serve', ...words);
    assert.deepEqual([status, stderr], [2, 'parley: --data wants DIR\n']);
  }
  assert.match(command('token', 'ann', '--data', 'new').stderr, /new\/token\.key: No such file/);
});

test('an online backup can be restored to a new directory with the same hash key', async () => {
  const backup = command('backup', '--data', data, '--to', 'backup');
  assert.equal(backup.status, 0, backup.stderr);
  for (const dir of [data, '.'])
    assert.match(
      command('backup', '--data', data, '--to', dir).stderr,
      /holds other things, as .*: a backup wants a directory of its own/,
    );
  const made = command('restore', 'backup', '--data', 'from backup');
  assert.equal(made.status, 0, made.stderr);
  assert.match(made.stdout, /^restore done: /m);
  await stop();
  await serve('from backup'); // on a different port than the one in its config
  assert.equal(command('wait', '--data', 'from backup').status, 0);
  const ann = await login('from backup');
  assert.equal((await ann.history(chat)).messages[0].body, 'kept');
  ann.stop();
  await stop();
});

test('a data directory can be copied and moved, even with the absolute paths of earlier releases', async () => {
  const conf = join(top, data, 'cluster.conf');
  assert.ok(!readFileSync(conf, 'utf8').includes(top));
  cpSync(join(top, data), join(top, 'copy'), { recursive: true, filter: (from) => !from.endsWith('/operator') });
  writeFileSync(
    conf,
    readFileSync(conf, 'utf8')
      .replace('"token.key"', `"${join(top, data, 'token.key')}"`)
      .replace(/web_dir = .*/, 'web_dir = "/gone/web"'),
  );
  renameSync(join(top, data), join(top, 'moved'));
  const copied = join(top, 'copy', 'cluster.conf');
  const withoutPage = join(top, 'sources'); // like web/, which held the web app in earlier releases
  mkdirSync(withoutPage);
  writeFileSync(copied, readFileSync(copied, 'utf8').replace(/web_dir = .*/, `web_dir = "${withoutPage}"`));
  for (const dir of ['copy', 'moved']) {
    await serve(dir);
    const ann = await login(dir);
    assert.equal((await ann.history(chat)).messages[0].body, 'kept');
    ann.stop();
    assert.equal((await fetch(`http://127.0.0.1:${port}/`)).status, 200);
    await stop();
  }
  assert.ok(!existsSync(join(top, data)));
});

test('with edge.host set, the printed URL and commands use that address', async () => {
  const conf = join(top, 'moved', 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/^edge$/m, 'edge\n    host = "127.0.0.2"'));
  await serve('moved');
  assert.match(text, new RegExp(`open {2}http://127\\.0\\.0\\.2:${port}/`));
  const chat = text.split('\n').find((line) => line.includes(' chat --user ann'));
  assert.equal(spawnSync('sh', ['-c', chat], { cwd: top, input: '/list\n' }).status, 0);
  await stop();
});

test('no descriptor is closed twice by the startup probe or at shutdown', async () => {
  const trace = join(top, 'closes');
  const ownPort = await freePort(0);
  const traced = run('strace', [...traceCloses(trace), parley, 'serve', '--data', 'traced', '--port', ownPort], {
    cwd: top,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let output = '';
  traced.stdout.setEncoding('utf8').on('data', (part) => (output += part));
  await until('it is up', () => output.includes('cluster status'));
  process.kill(Number(readFileSync(`/proc/${traced.pid}/task/${traced.pid}/children`, 'utf8').trim()), 'SIGTERM');
  assert.deepEqual(await traced.ended, { code: 0, signal: null });
  assertNoDoubleClose(trace);
});
