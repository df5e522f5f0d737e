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
import { parley, run, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const top = mkdtempSync(join(tmpdir(), 'parley-serve-'));
const data = "Mes données d'été"; // relative to `top`, the working directory of all commands
let server, chat;

after(async () => {
  await server?.stop();
  rmSync(top, { recursive: true, force: true });
});

const command = (...words) => spawnSync(parley, words, { cwd: top, encoding: 'utf8' });

async function serve(dir, options) {
  server = await startServer({
    data: dir,
    cwd: top,
    ready: ({ output }) => output.includes('cluster status'),
    ...options,
  });
}

async function stop() {
  assert.deepEqual(await server.stop(), { code: 0, signal: null });
}

async function login(dir) {
  // Uses a token signed with the key in `dir`.
  const token = command('token', 'ann', '--data', dir).stdout.trim();
  const client = new Client({ address: () => server.address(), token: () => token }, 'ann');
  await client.start();
  return client;
}

before(() => serve(data));

test('the commands printed at startup work in the same directory', async () => {
  const lines = server.output.split('\n').filter((line) => line.startsWith('  /'));
  assert.equal(lines.length, 5, server.output);
  const [dashboard] = lines.splice(3, 1); // it runs until it is stopped
  const child = run('sh', ['-c', `exec ${dashboard}`], { cwd: top, stdio: ['ignore', 'pipe', 'ignore'] });
  let output = '';
  child.stdout.on('data', (text) => (output += text));
  await until('the console prints its URL', () => output.includes('http://127.0.0.1:'));
  child.kill('SIGTERM');
  await child.ended;
  for (const line of lines) {
    const command = line.includes(' chat --user ') ? `${line} --commands` : line;
    const { status, stderr } = spawnSync('sh', ['-c', command], { cwd: top, encoding: 'utf8', input: '/list\n' });
    assert.equal(status, 0, `${line}: ${stderr}`);
  }
});

test('status and metrics include the router and the store', async () => {
  const ann = await login(data);
  ({ chat } = await ann.send({ to: 'bob' }, 'kept'));
  ann.stop();
  const status = command('cluster', 'status', '--data', data);
  assert.deepEqual([status.status, status.stdout.trimEnd().split('\n').at(-1)], [0, 'green'], status.stderr);
  assert.match(command('doctor', '--data', data).stdout, /^0 problems, .*^ok +keys /ms);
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
    assert.match(stderr, /single-process/);
  }
  assert.equal(conf(), was);
  const second = command('serve', '--data', data, '--port', String(server.port + 1));
  assert.equal(second.status, 1);
  assert.match(second.stderr, /another `parley serve` is already running/);
  assert.equal(command('cluster', 'status', '--data', data).status, 0);
});

test('the data directory is not created if the port is in use or --data is empty', () => {
  const taken = command('serve', '--data', 'new', '--port', String(server.port));
  // The failed start must not create the data directory, because the config in it would keep the unusable port.
  assert.deepEqual([taken.status, existsSync(join(top, 'new'))], [1, false], taken.stderr);
  assert.match(taken.stderr, /is already in use/);
  for (const words of [['--data', ''], ['--data='], ['--data']]) {
    // A script produces these arguments when its shell variable is unset.
    const { status, stderr } = command('serve', ...words);
    assert.deepEqual([status, stderr], [2, 'parley: --data requires a value: DIR\n']);
  }
  assert.match(command('token', 'ann', '--data', 'new').stderr, /new\/token\.key: No such file/);
});

test('an online backup can be restored to a new directory with the same hash key', async () => {
  const backup = command('backup', '--data', data, '--to', 'backup');
  assert.equal(backup.status, 0, backup.stderr);
  for (const dir of [data, '.'])
    assert.match(
      command('backup', '--data', data, '--to', dir).stderr,
      /contains other files, such as .*; a backup needs its own directory/,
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
  // Set web_dir to a directory without the web app. This happens when a config from an earlier release points to web/.
  const withoutPage = join(top, 'sources');
  mkdirSync(withoutPage);
  writeFileSync(copied, readFileSync(copied, 'utf8').replace(/web_dir = .*/, `web_dir = "${withoutPage}"`));
  for (const dir of ['copy', 'moved']) {
    await serve(dir);
    const ann = await login(dir);
    assert.equal((await ann.history(chat)).messages[0].body, 'kept');
    ann.stop();
    assert.equal((await fetch(`http://127.0.0.1:${server.port}/`)).status, 200);
    await stop();
  }
  assert.ok(!existsSync(join(top, data)));
});

test("a config with another checkout's web app causes a warning, and that app is still served", async (t) => {
  // The binary finds its own app in ../web.
  const [first, second] = ['first', 'second'].map((name) => join(top, name, 'build'));
  for (const build of [first, second]) {
    cpSync(parley, join(build, 'release/parley'));
    cpSync('build/web', join(build, 'web'), { recursive: true });
  }
  const version = readFileSync('build/web/+version', 'utf8').trim();
  assert.match(version, /^\d+\.\d+\.\d+.*\+app\.[\da-f]{8}$/);
  t.after(() => server.stop());
  const start = async (build) => {
    await serve('checkouts', { binary: join(build, 'release/parley') });
    await server.logged('event=edge_started');
    return /event=web_app_version_differs (.*)/.exec(server.log)?.[1];
  };
  assert.equal(await start(first), undefined);
  await stop();

  const other = version.replace(/\w+$/, 'other');
  writeFileSync(join(second, 'web/+version'), `${other}\n`);
  writeFileSync(join(second, 'web/index.html'), 'second');
  const advice = `set edge.web_dir to ${second}/web, and restart`;
  assert.equal(await start(second), `dir=${first}/web app_version=${version} server_version=${other} next="${advice}"`);
  assert.equal(await (await fetch(server.url)).text(), readFileSync('build/web/index.html', 'utf8'));
  assert.equal((await fetch(`${server.url}/+version`)).status, 404);
  const finding = `edge1 has version ${other}, but its web app in ${first}/web has version ${version}: ${advice}.`;
  const { status, stdout } = command('doctor', '--data', 'checkouts');
  assert.ok(status === 0 && stdout.includes(`warning  web app      ${finding}\n`), stdout);
  await stop();
});

test('with edge.host set, the printed URL and commands use that address', async () => {
  const conf = join(top, 'moved', 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/^edge$/m, 'edge\n    host = "127.0.0.2"'));
  await serve('moved');
  assert.match(server.output, new RegExp(`open {2}http://127\\.0\\.0\\.2:${server.port}/`));
  const chat = server.output.split('\n').find((line) => line.includes(' chat --user ann'));
  assert.equal(spawnSync('sh', ['-c', `${chat} --commands`], { cwd: top, input: '/list\n' }).status, 0);
  await stop();
});

test('no descriptor is closed twice by the startup probe or at shutdown', async () => {
  const trace = join(top, 'closes');
  await serve('traced', { wrap: ['strace', ...traceCloses(trace)] });
  const { pid, ended } = server.child;
  process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()), 'SIGTERM');
  assert.deepEqual(await ended, { code: 0, signal: null });
  assertNoDoubleClose(trace);
});

test('SIGTERM during the startup self-check is a clean exit', async () => {
  const starting = await startServer({ ready: ({ log }) => log.includes('event=edge_started') });
  assert.deepEqual(await starting.stop(), { code: 0, signal: null }, starting.log);
});
