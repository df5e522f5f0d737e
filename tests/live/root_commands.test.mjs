// Tests that commands which root runs leave only files that the service can use, and respect its permissions.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, chownSync, copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Site } from '../lib/archive_site.mjs';
import { freePort, parley, tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const USER = 65534;
const skip = (process.getuid() !== 0 || spawnSync('setpriv', ['--reuid', USER, 'true']).status !== 0) && 'needs root';
const env = { ...process.env, SUDO_UID: '0' };
const attempt = (words) => spawnSync(parley, words.split(' '), { encoding: 'utf8', env });
const foreign = (dir) => execFileSync('find', [dir, '!', '-uid', `${USER}`], { encoding: 'utf8' });

function asRoot(words) {
  const { status, stdout, stderr } = attempt(words);
  assert.equal(status, 0, `${words}\n${stdout}${stderr}`);
}

// Returns a directory of the service user, one that only root can open, and options that run a server as the user.
function makeHost() {
  const top = tempDir('host');
  const [home, roots, binary] = ['home', 'root', 'parley'].map((name) => join(top, name));
  chmodSync(top, 0o755);
  for (const dir of [home, roots]) mkdirSync(dir, { mode: 0o700 });
  chownSync(home, USER, USER);
  copyFileSync(parley, binary);
  const wrap = ['setpriv', '--reuid', USER, '--regid', USER, '--clear-groups', '--pdeathsig', 'KILL'];
  return { home, roots, service: { binary, wrap } };
}

describe('commands that root runs', { skip }, () => {
  test('a service starts on data that root has restored, salvaged and served', async (t) => {
    const { home, roots, service } = makeHost();
    const old = await startServer({ ...service, data: `${home}/old` });
    t.after(() => old.stop());
    const { frame } = await old.call(old.token('ann'), 'send', { to: 'bob', body: 'kept', client_msg_id: '1' });
    asRoot(`key make backend --rights send --data ${home}/old`);
    asRoot(`push keys ${home}/old/push.key`);
    asRoot(`backup --data ${home}/old --to ${home}/backup`);
    asRoot(`backup --data ${home}/old --to ${roots}/backup`);
    asRoot(`user export --user ann --to ${roots}/ann.json --data ${home}/old`);
    asRoot(`backup --check ${home}/backup`);
    await old.stop();

    const data = `${home}/new`;
    asRoot(`restore ${roots}/backup --data ${data}`);
    asRoot(`store new-era ${data}/store1`);
    asRoot(`store salvage ${data}/store1 ${home}/salvaged`);
    asRoot(`store salvage ${data}/store1 ${roots}/salvaged`);
    await (await startServer({ data })).kill();
    assert.equal(foreign(home) + foreign(`${roots}/salvaged`), '');
    assert.equal(statSync(`${roots}/backup`).uid, 0);

    const server = await startServer({ ...service, data });
    t.after(() => server.stop());
    const history = await server.call(server.token('ann'), 'history', { chat: frame.chat });
    assert.equal(history.frame.messages.at(-1).body, 'kept');

    // The config is in a directory of root, as under systemd.
    mkdirSync(`${roots}/etc`);
    copyFileSync(`${data}/cluster.conf`, `${roots}/etc/cluster.conf`);
    execFileSync('install', ['-d', '-o', `${USER}`, `${home}/state`]);
    asRoot(`restore ${roots}/backup --conf ${roots}/etc/cluster.conf --data ${home}/state`);
    assert.equal(foreign(`${home}/state`), '');
  });

  test('the config, the keys and the bundles of a cluster belong to its user', () => {
    const { home } = makeHost();
    asRoot(`init --data ${home}/chat --hosts 127.0.0.1`);
    asRoot(`key make backend --rights send --data ${home}/chat`);
    asRoot(`bundle --data ${home}/chat`);
    asRoot(`cluster add-edge edge9 --data ${home}/chat`);
    assert.equal(foreign(home), '');
  });

  test("in root's config directory, a new key belongs to the user of its role", () => {
    const { roots } = makeHost();
    asRoot(`init --data ${roots}`);
    chownSync(`${roots}/cluster.conf`, 0, 990);
    writeFileSync(`${roots}/passwd`, 'parley:x:990:990::/:/bin/false\nparley-edge:x:991:990::/:/bin/false\n');
    const script = `mount --bind passwd /etc/passwd && touch -d yesterday keys/* && "$0" cluster add-edge edge9 --data .`;
    execFileSync('unshare', ['--mount', 'sh', '-c', script, parley], { cwd: roots });
    assert.deepEqual(
      ['edge9', 'edge1', 'operator'].map((name) => statSync(`${roots}/keys/${name}.key`).uid),
      [991, 0, 0],
    );
  });

  test("a symbolic link of the user gives no access to root's files", () => {
    const { home, roots } = makeHost();
    const link = (target, path) => {
      rmSync(path, { recursive: true, force: true });
      symlinkSync(target, path);
      execFileSync('chown', ['-h', `${USER}`, path]);
    };
    const data = `${home}/chat`;
    asRoot(`init --data ${data} --hosts 127.0.0.1`);
    writeFileSync(`${roots}/private`, 'private', { mode: 0o600 });
    link(`${roots}/private`, `${data}/api.keys`);
    assert.match(attempt(`bundle --data ${data}`).stderr, /api.keys.*Permission denied/);
    assert.ok(!existsSync(`${data}/hosts/127.0.0.1/api.keys`));
    link(roots, `${data}/keys`);
    assert.match(attempt(`cluster add-edge edge9 --data ${data}`).stderr, /Permission denied/);
    link(roots, `${home}/linked`);
    assert.match(attempt(`init --data ${home}/linked`).stderr, /Permission denied/);
    assert.deepEqual([readdirSync(roots), statSync(`${roots}/private`).uid], [['private'], 0]);
  });

  test("a server that root has always run in another user's directory keeps working", async (t) => {
    const data = join(makeHost().roots, 'volume');
    const server = await startServer({ data });
    t.after(() => server.stop());
    chownSync(data, USER, USER);
    await server.restart();
    asRoot(`key make backend --rights send --data ${data}`);
    asRoot(`revoke --user ann --data ${data}`);
    assert.equal(statSync(`${data}/api.keys`).uid, 0);
  });
});

describe("Docker's owners and capabilities", { skip }, () => {
  /** @type {(privileges: string, program: string, words: string) => { status: number | null, text: string }} */
  function runWith(privileges, program, words) {
    const args = [...privileges.split(' '), program, ...words.split(' ')];
    const { status, stdout, stderr } = spawnSync('setpriv', args, { encoding: 'utf8', env });
    return { status, text: stdout + stderr };
  }
  /** @param {string} words */
  const inDocker = (words) => runWith('--bounding-set -dac_read_search', parley, words);
  /** @param {string} dir */
  const uploadIn = (dir) => execFileSync('find', [`${dir}/media`, '-size', '4321c'], { encoding: 'utf8' }).trim();

  test("root restores its own backup and archive into the user's volume", async (t) => {
    const { home, roots, service } = makeHost();
    const site = await Site.archiving(t);
    await site.say('kept');
    await site.sendFile(Buffer.alloc(4321));
    await site.archived();
    asRoot(`backup --data ${site.data} --to ${roots}/backup`);
    await site.stop();
    utimesSync(uploadIn(`${roots}/backup`), 1700000000, 1700000000);
    assert.match(inDocker(`backup --check ${roots}/backup --data ${home}`).text, /backup good/);

    for (const [name, source] of [
      ['backup', `${roots}/backup`],
      ['archive', `--archive ${site.dir} --key ${site.key}`],
    ]) {
      const data = `${home}/${name}`;
      assert.match(inDocker(`restore ${source} --data ${data}`).text, /^restore done/m);
      assert.match(inDocker(`restore ${source} --data ${data}`).text, /restore failed/);
      assert.equal(foreign(home), '');
      assert.doesNotMatch(readdirSync(data).join(), /restore\./);
      const server = await startServer({ ...service, data });
      t.after(() => server.stop());
      const ask = async (type, fields) => (await server.call(server.token('ann'), type, fields)).frame;
      const { chat } = (await ask('chats', {})).chats.find(({ peer }) => peer === 'bob');
      assert.ok((await ask('history', { chat })).messages.some(({ body }) => body === 'kept'));
      await server.stop();
    }
    assert.equal(statSync(uploadIn(`${home}/backup`)).mtimeMs, 1700000000000);

    // The kernel still checks each write against the user's permissions.
    execFileSync('install', ['-d', '-o', `${USER}`, `${home}/linked`]);
    mkdirSync(`${roots}/private`);
    symlinkSync(`${roots}/private`, `${home}/linked/media`);
    execFileSync('chown', ['-h', `${USER}`, `${home}/linked/media`]);
    assert.match(inDocker(`restore ${roots}/backup --data ${home}/linked`).text, /Permission denied/);
    assert.deepEqual([readdirSync(`${roots}/private`), foreign(home)], [[], '']);

    rmSync(`${roots}/backup/shard-0/CURRENT`);
    assert.equal(inDocker(`restore ${roots}/backup --data ${home}/damaged`).status, 1);
    assert.equal(foreign(home), '');
  });

  test('a permission error names the path, its owner and the fix', async (t) => {
    const { home, roots, service } = makeHost();
    const server = await startServer({ ...service, data: `${home}/data` });
    t.after(() => server.stop());
    asRoot(`backup --data ${server.data} --to ${roots}/backup`);
    /** @type {(words: string, path: string) => void} */
    const blames = (words, path) =>
      assert.match(
        runWith(service.wrap.slice(1).join(' '), service.binary, words).text,
        new RegExp(`Permission denied: ${path} belongs to root .*chown (-R )?${USER} ${path}\``),
      );
    blames(`backup --data ${server.data} --to ${roots}/new`, roots);
    blames(`archive init --data ${server.data} --to ${roots}`, roots);
    blames(`restore ${roots}/backup --data ${home}/new`, roots);
    blames(`serve --data ${roots} --port ${await freePort(0)}`, roots);
    const advice = (words) => runWith(service.wrap.slice(1).join(' '), service.binary, words).text;
    assert.match(advice(`init --data /etc/no-such-parley`), /\/etc belongs to root .*choose a directory/);
    chownSync(`${server.data}/token.key`, USER + 1, USER + 1);
    assert.match(advice(`token ann --data ${server.data}`), new RegExp(`run the command as UID ${USER + 1}$`, 'm'));
    chownSync(`${server.data}/token.key`, 0, 0);
    await server.reload(/token_key_refused.*token\.key belongs to root/);
    chownSync(`${server.data}/cluster.conf`, 0, 0);
    blames(`serve --data ${server.data}`, `${server.data}/cluster.conf`);
  });

  test('the server asks for no chmod of a volume that it does not own', async (t) => {
    const { roots, service } = makeHost();
    chmodSync(roots, 0o777);
    const server = await startServer({ ...service, data: roots });
    t.after(() => server.stop());
    assert.doesNotMatch(server.log, /chmod/);
  });
});
