// Backups of a cold.dir whose messages are unreadable, and backups that another release has made.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { Api, attempt, coldCluster, command, offload } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

const top = tempDir('backup');
let server, segment;

/** Replaces a file's bytes, and returns the previous ones. @param {string} path @param {(bytes: Buffer) => any} change */
function edit(path, change) {
  const bytes = readFileSync(path);
  writeFileSync(path, change(bytes));
  return bytes;
}
/** @param {Buffer} bytes */
const damage = (bytes) => bytes.map((byte, i) => (i === bytes.length - 1 ? byte ^ 4 : byte));

/**
 * Returns a copy of the good backup with one changed file and matching checksums.
 * @param {string} file @param {(bytes: Buffer) => any} change
 */
function variant(file, change) {
  const dir = tempDir('variant');
  const digest = (input) => execFileSync('b2sum', ['-l', '256'], { input, encoding: 'utf8' }).slice(0, 64);
  const sum = (name) => digest(readFileSync(join(dir, name)));
  cpSync(join(top, 'good'), dir, { recursive: true });
  const old = digest(edit(join(dir, file), change));
  edit(join(dir, 'contents'), (text) => String(text).replace(old, sum(file)));
  edit(join(dir, 'manifest'), (text) => String(text).replace(/^contents .*/ms, `contents ${sum('contents')}\n`));
  edit(join(dir, 'manifest'), (text) => `${text}end ${digest(text)}\n`);
  return dir;
}

/** @param {string} reason @param {string[]} args */
async function assertIncomplete(reason, ...args) {
  const { code, text } = await attempt(server, 'backup', ...args);
  assert.equal(code, 1, text);
  assert.match(text, new RegExp(`backup incomplete: .*${reason}`));
}

before(async () => {
  server = await startServer();
  const ann = new Api(server, server.token('ann'));
  for (const id of ['a', 'b', 'c', 'd', 'e']) await ann.call('send', { to: 'bob', client_msg_id: id, body: id });
  await offload(server);
  assert.doesNotMatch(await command(server, 'backup', '--to', join(top, 'good')), /warning/);
  const [slot] = readdirSync(join(top, 'good/cold'));
  segment = join(slot, readdirSync(join(top, 'good/cold', slot))[0]);
});
after(() => server.stop());

test('a damaged block makes a backup incomplete', async () => {
  const path = join(server.data, 'cold', segment);
  const intact = edit(path, damage);
  await assertIncomplete(segment, '--to', join(top, 'damaged'));
  writeFileSync(path, intact);
});

test('a removed cold section makes a backup incomplete', async () => {
  const path = join(server.data, 'cluster.conf');
  const conf = edit(path, (text) => String(text).replace(/^cold\n.*\n/m, ''));
  await assertIncomplete('neither cold.dir nor cold.s3_url', '--to', join(top, 'removed'));
  writeFileSync(path, conf);
});

test('damage with matching checksums is found, and replaces no intact segment', async () => {
  const backup = variant(`cold/${segment}`, damage);
  await command(server, 'backup', '--check', join(top, 'good'));
  await assertIncomplete(segment, '--check', backup);
  await server.kill('SIGTERM');
  rmSync(join(server.data, 'store1'), { recursive: true });
  assert.match(await command(server, 'restore', backup), /backup incomplete/);
  assert.deepEqual(readFileSync(join(server.data, 'cold', segment)), readFileSync(join(top, 'good/cold', segment)));
});

test('a backup that lacks only uploaded files still repairs a segment', async () => {
  const backup = variant('contents', (text) => `${text}missing some or all uploaded files: unreadable\n`);
  const intact = edit(join(server.data, 'cold', segment), damage);
  rmSync(join(server.data, 'store1'), { recursive: true });
  assert.match(await command(server, 'restore', backup), /backup incomplete/);
  assert.deepEqual(readFileSync(join(server.data, 'cold', segment)), intact);
});

test('partial backups are checked together', async (t) => {
  const cluster = await coldCluster(t, { shards: 2 });
  const ann = new Api(cluster, cluster.token('ann'));
  const [first, second] = [join(top, 'part0'), join(top, 'part1')];
  assert.match(await command(cluster, 'backup', '--shard', 0, '--to', first), /pass all parts/);
  // These segments are newer than the copy of cold.dir. With 24 chats, shard 1 gets some.
  for (let i = 0; i < 96; i++) await ann.call('send', { to: `user${i % 24}`, client_msg_id: `m${i}`, body: 'old' });
  await offload(cluster);
  await command(cluster, 'backup', '--shard', 1, '--to', second);
  await assertIncomplete('missing or damaged', '--check', second, first);
});

test('a restore skips the settings of a later release', async () => {
  const later = `video
    later = 1
tenant
    default
        later = 1
        new_chats = 7
hook
    app
        later = 1
        url = "http://127.0.0.1:${server.port}/"
        secret_file = token.key
        events = message
`;
  const backup = variant(
    'cluster.conf',
    (text) => String(text).replace(/^( *)(edge|store1)\n/gm, '$&$1    later = 1\n') + later,
  );
  const data = join(top, 'later');
  const text = await command({ data }, 'restore', backup);
  for (const name of ['edge', 'video', 'tenant.default', 'hook.app', 'node.store1'])
    assert.ok(text.includes(`warning: skipped the backup's setting ${name}.later`), text);
  assert.match(readFileSync(join(data, 'cluster.conf'), 'utf8'), /default\n +new_chats = 7/);
});
