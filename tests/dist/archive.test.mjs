// Tests the tarball and the container image. `make long-dist` builds the tarball and a Debian 11 tree, and
// runs this file as root.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import https from 'node:https';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { freePort, run, signToken, tempDir, until } from '../lib/cluster.mjs';
import { enabledUnits } from '../lib/system_root.mjs';
import { authority, certificate } from '../lib/tls.mjs';

const ARCHIVE = join(
  'build/dist',
  fs.readdirSync('build/dist').find((name) => name.endsWith('.tar.gz')),
);
const UID = 54321; // has no account
const FOLDER = '/any where: é;$x';

/** @type {(...words: Array<string | number>) => string} */
const output = (command, ...args) => execFileSync(command, args, { encoding: 'utf8', stdio: 'pipe' }).trim();

/** @param {string} dir */
function unpack(dir) {
  fs.mkdirSync(dir, { recursive: true });
  output('tar', '-C', dir, '--strip-components=1', '-xf', ARCHIVE);
  return dir;
}

/** @type {(path: string, content: string | Buffer) => void} */
function put(path, content) {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, content);
}

function emptyRoot() {
  const root = tempDir('root');
  fs.chmodSync(root, 0o755);
  for (const device of ['null', 'urandom']) put(join(root, 'dev', device), '');
  output('install', '-d', '-m', '1777', join(root, 'tmp'));
  return root;
}

function debianRoot() {
  const root = tempDir('root');
  output('rsync', '-a', '--exclude=/home/*', '--exclude=/clone', '--exclude=/var/cache/*/*', 'build/debian11/', root);
  return root;
}

/**
 * Returns the words that run a command as PID 1 in `root`, where only one directory is writable.
 *
 * @type {(root: string, writable: string, options?: { uid?: number | string, env?: string[] }) => string[]}
 */
function inside(root, writable, { uid = UID, env = [] } = {}) {
  const script = `mount --bind ${root} ${root}; cd ${root}; mount --bind .${writable} .${writable}
    [ ! -d dev ] || for device in null urandom; do mount --bind /dev/$device dev/$device; done
    [ ! -d proc ] || mount -t proc none proc
    mount -o remount,bind,ro ${root}; exec "$@"`;
  const chroot = ['/usr/sbin/chroot', `--userspec=${uid}:0`, '--groups=', root];
  return ['unshare', '--mount', '--pid', '--kill-child', 'sh', '-ec', script, '-', 'env', '-i', ...env, ...chroot];
}

/**
 * Starts a server with the words of inside(), and waits for its banner.
 *
 * @param {import('node:test').TestContext} t
 * @param {Array<string | number>} words
 */
async function serve(t, [command, ...args]) {
  const child = run(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (more) => (text += more));
  await until(
    'the server is up',
    () => text.includes('cluster status') || child.exitCode !== null,
    60000,
    () => text,
  );
  assert.equal(child.exitCode, null, text);
  const pid = Number(output('pgrep', '-x', 'parley', '-P', child.pid));
  async function stop(signal = 'SIGTERM') {
    if (child.exitCode === null && child.signalCode === null) process.kill(pid, signal);
    return (await child.ended).code;
  }
  t.after(() => stop());
  return { text, pid, stop };
}

for (const [system, createRoot] of [
  ['an empty root', emptyRoot],
  ['Debian 11', debianRoot],
]) {
  test(`the archive works in ${system}, from any folder and through a symlink`, async (t) => {
    const root = createRoot();
    unpack(root + FOLDER);
    fs.symlinkSync(`${FOLDER}/bin/parley`, join(root, 'tmp/link'));
    const parley = [...inside(root, '/tmp', { env: ['PATH=/tmp', 'PARLEY_PUSH_ALLOW=127.0.0.1/32'] }), 'link'];
    const port = await freePort(0);
    const data = ['--data', '/tmp/data'];
    const post = (type, body) =>
      fetch(`http://127.0.0.1:${port}/v1/${type}`, {
        method: 'POST',
        headers: { Authorization: `Bearer ${signToken(join(root, 'tmp/data'), 'ann')}`, Connection: 'close' },
        body: JSON.stringify(body),
      });
    const server = await serve(t, [...parley, 'serve', ...data, '--port', port]);
    assert.ok(server.text.includes(`'${FOLDER}/bin/parley' cluster status`), server.text);
    output(...parley, 'load', 'direct', '--users', 4, '--rate', 20, '--duration', '1s', ...data);
    output(...parley, 'backup', '--to', '/tmp/backup', ...data);
    output(...parley, 'backup', '--check', '/tmp/backup');
    output(...parley, 'init', '--data', '/tmp/cluster');
    output(...parley, 'config', 'check', '/tmp/cluster/cluster.conf');
    const zone = async (name) => (await post('settings', { push: { zone: name } })).status;
    assert.equal(await zone('Europe/Atlantis'), 400);
    assert.equal(await zone('Europe/Berlin'), 200);
    assert.equal(await server.stop(), 0);

    // The next archive serves its own web app. It finds a CA in its own list, or where RHEL keeps it.
    const next = unpack(join(root, 'next'));
    fs.appendFileSync(join(next, 'share/parley/web/index.html'), 'next release');
    const dir = tempDir('ca');
    const list = createRoot === emptyRoot ? 'next/share/parley/ca-certificates.crt' : 'etc/pki/tls/certs/ca-bundle.crt';
    fs.rmSync(join(root, 'etc/ssl'), { recursive: true, force: true });
    put(join(root, list), fs.readFileSync(authority(dir)));
    let calls = 0;
    const backend = https.createServer(certificate(dir, 'hook.test'), (_, response) => response.end(`${calls++}`));
    await once(backend.listen(0, '127.0.0.1'), 'listening');
    t.after(() => void backend.close());
    put(join(root, 'etc/hosts'), '127.0.0.1 hook.test\n');
    put(join(root, 'etc/nsswitch.conf'), 'hosts: compat\npasswd: compat\n');
    put(join(root, 'tmp/data/hook.key'), Buffer.alloc(32, 7).toString('base64'));
    const hook = [`url = "https://hook.test:${backend.address().port}/"`, 'secret_file = hook.key', 'events = message'];
    fs.appendFileSync(join(root, 'tmp/data/cluster.conf'), `hook\n    app\n        ${hook.join('\n        ')}\n`);
    const { pid } = await serve(t, [...parley.slice(0, -1), '/next/bin/parley', 'serve', ...data]);
    assert.match(await (await fetch(`http://127.0.0.1:${port}/`)).text(), /next release$/);
    assert.equal((await post('send', { to: 'bob', body: 'hi', client_msg_id: '1' })).status, 200);
    await until('the webhook arrives', () => calls > 0);
    const libraries = fs.readFileSync(`/proc/${pid}/maps`, 'utf8').match(/\/.*\.so\b/g);
    assert.deepEqual(
      libraries.filter((path) => !path.includes('/next/lib/')),
      [],
    );
  });
}

test('without /dev/urandom, the server exits and names the cause', () => {
  const root = unpack(emptyRoot());
  fs.rmSync(join(root, 'dev'), { recursive: true });
  const words = ['--net', ...inside(root, '/tmp'), '/bin/parley', 'serve', '--data', '/tmp/data'];
  assert.throws(() => output('unshare', ...words), { status: 1, stderr: /\/dev\/urandom readable/ });
});

test('parley install copies the archive to where its units run it', () => {
  const [dir, root] = [tempDir('install'), debianRoot()];
  const parley = join(unpack(dir + FOLDER), 'bin/parley');
  output(parley, 'init', '--data', join(dir, 'cluster'), '--hosts', 'a.test,b.test,c.test');
  const install = () => output(parley, 'install', join(dir, 'cluster/hosts/a.test'), '--root', root);
  put(join(root, 'opt/parley/lib/other'), '');
  assert.throws(install, /is not from a parley archive/);
  fs.renameSync(join(root, 'opt/parley/lib'), join(root, 'opt/parley/kept'));
  install();
  install();
  assert.deepEqual(fs.readdirSync(join(root, 'opt/parley')), ['bin', 'kept', 'lib', 'share']);
  assert.ok(enabledUnits(root).includes('parley-store@store1.service'));
  const unit = fs.readFileSync(join(root, 'usr/local/lib/systemd/system/parley-store@.service'), 'utf8');
  for (const program of [/^ExecStart=(\S+)/m.exec(unit)[1], '/usr/local/bin/parley'])
    assert.match(output(...inside(root, '/tmp'), program, 'version'), /^parley \d/);
});

test('the archive has the notices of its libraries, and no link to the build host', () => {
  const top = unpack(tempDir('notices'));
  for (const name of ['libc6', 'libzmq5', 'libleveldb-dev', 'ca-certificates'])
    assert.match(fs.readFileSync(join(top, `share/doc/parley/licenses/${name}.txt`), 'utf8'), /copyright/i);
  const [sum] = output('md5sum', join(top, 'lib/libstdc++.so.6')).split(' ');
  assert.ok(output('dpkg-query', '--control-show', 'libstdc++6', 'md5sums').includes(sum), "it is not Debian's file");
  assert.equal(output('find', top, '-lname', '/*', '-o', '-xtype', 'l'), '');
});

test("the image's commands work as PID 1, for any UID and on a read-only root", async (t) => {
  const stage = fs
    .readFileSync('packaging/Containerfile', 'utf8')
    .replaceAll('\\\n', '')
    .split(/^FROM /m)
    .at(-1);
  const all = (name) => [...stage.matchAll(new RegExp(`^${name} (.*)`, 'gm'))].map(([, rest]) => rest);
  const root = debianRoot();
  output('chroot', root, 'userdel', '--force', 'tester');
  unpack(root + all('COPY')[0].split(' ').at(-1));
  for (const step of all('RUN').filter((text) => !text.startsWith('apt-get'))) output('chroot', root, 'sh', '-c', step);
  const port = await freePort(0);
  const env = ['PATH=/usr/bin', ...all('ENV')[0].split(' '), 'PARLEY_EDGE_PUBLIC_URL=http://chat.test:9000'];
  assert.match(all('USER')[0], /^[1-9]\d*$/);
  for (const uid of [all('USER')[0], UID]) {
    output('find', join(root, 'data'), '-mindepth', 1, '-delete');
    fs.mkdirSync(join(root, 'data/lost+found'), 0o700);
    const container = [...inside(root, all('VOLUME')[0], { uid, env }), ...JSON.parse(all('ENTRYPOINT')[0])];
    assert.match(output(...container, '--version'), /^parley \d/);
    for (const signal of ['SIGKILL', 'SIGINT', 'SIGTERM']) {
      const server = await serve(t, [...container, ...JSON.parse(all('CMD')[0]), '--port', port]);
      assert.match(server.text, /http:\/\/chat\.test:9000\//);
      assert.equal(server.text.includes('9000/#code='), signal === 'SIGKILL', 'only the first start has links');
      for (const host of ['127.0.0.1', '[::1]'])
        output(...container, 'parley', 'wait', '--url', `ws://${host}:${port}`);
      output(...container, ...JSON.parse(all('HEALTHCHECK .* CMD')[0]));
      output(...container, 'parley', 'backup', '--to', `/data/backup-${signal}`);
      assert.throws(() => output(...container, 'backup', '--to', '/backups/today'), /no volume is mounted/);
      assert.equal((await server.stop(signal)) === 0, signal !== 'SIGKILL');
    }
  }
});

test('the image builds and becomes healthy under podman', async (t) => {
  const base = spawnSync('podman', ['run', '--rm', '--pull=never', 'debian:12', 'true'], { encoding: 'utf8' });
  if (base.status !== 0) return t.skip(`podman cannot start debian:12: ${base.error?.message ?? base.stderr.trim()}`);
  output('podman', 'build', '-q', '--format', 'docker', '-t', 'parley-test', '-f', 'packaging/Containerfile', '.');
  const id = output('podman', 'run', '-d', '--read-only', '--user', UID, 'parley-test');
  t.after(() => output('podman', 'rm', '--force', '--volumes', id));
  await until('the container is healthy', () => spawnSync('podman', ['healthcheck', 'run', id]).status === 0);
});
