// Tests undone.jsonl from `parley restore --archive --at`, and the procedures of docs/operations/undo.md.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { parley, tempDir, until } from '../lib/cluster.mjs';
import { commandsOf, runAsWritten } from '../lib/drill.mjs';
import { startServer } from '../lib/server.mjs';
import { operate, undo } from '../lib/undo.mjs';

test('a deleted chat returns without what was rightly removed from it', async (t) => {
  const dir = tempDir('undo');
  const server = await startServer({ settings: { CLUSTER_ACCOUNTS: 'known', BACKUP_INTERVAL_S: 1 } });
  t.after(() => server.stop());
  server.command('archive', 'init', '--to', `${dir}/archive`);
  await server.restart();
  const live = await operate(server, 'live');
  const { call } = live;

  // Resolves with the data directory, or with false if the archive does not cover the time yet.
  let restores = 0;
  let failure;
  const restore = (...args) => {
    const data = `${dir}/trial${++restores}`;
    const archive = ['--archive', `${dir}/archive`, '--key', `${server.data}/backup.key`];
    return promisify(execFile)(parley, ['restore', ...archive, '--data', data, '--trial', ...args]).then(
      () => data,
      (error) => ((failure = error.stderr), false),
    );
  };
  const eventually = (what, check) => until(what, check, 90000, () => failure);

  const members = ['bob', 'cat', 'dan', 'eve'];
  const { chat } = await call('chat.create', { as: 'ann', chat: 'team', name: 'Team', members });
  const sent = {};
  for (const as of ['ann', 'bob', 'cat', 'eve']) sent[as] = await call('send', { chat, as, body: `text of ${as}` });
  const { invite_id } = await call('chat.invite', { chat });
  for (const as of ['ann', 'fay']) await call('account.password', { as, new_password: 'first password' });
  await eventually('the archive has a base', restore);
  const at = Date.now();
  await until('the time has passed', () => Date.now() > at);

  await call('message.delete', { chat, as: 'bob', seq: sent.bob.seq });
  await call('message.delete', { chat, seq: (await call('send', { chat, as: 'ann', body: 'later' })).seq });
  await call('chat.remove', { chat, members: ['dan'] });
  await call('chat.ban', { chat, user: 'eve', delete_messages: true });
  await call('chat.uninvite', { chat, invite_id });
  await call('user.ban', { user: 'bob' });
  await call('user.ban', { user: 'bob', off: true });
  await call('user.ban', { user: 'eve' });
  await call('block', { as: 'ann', user: 'eve' });
  await call('account.password', { as: 'ann', new_password: 'second password' });
  await call('account.delete', { as: 'fay' });
  await call('chat.delete', { chat });
  await call('user.erase', { user: 'cat' });

  const data = await eventually('the archive has the erasure', async () => {
    const restored = await restore('--at', new Date(at).toISOString());
    return restored && readFileSync(`${restored}/undone.jsonl`, 'utf8').includes('user.erase') && restored;
  });
  const text = readFileSync(`${data}/undone.jsonl`, 'utf8');
  const lines = text.trim().split('\n');
  assert.equal(
    lines.map((line) => JSON.parse(line).type ?? 'manual').join(' '),
    'message.delete chat.remove chat.ban chat.uninvite user.ban user.ban user.ban block user.revoke manual ' +
      'account.delete chat.delete user.revoke user.erase',
  );
  assert.equal(JSON.parse(lines[0]).request.message_id, sent.bob.message_id);
  assert.doesNotMatch(text, /text of|argon2/);

  const copy = await startServer({ data, settings: { CLUSTER_ACCOUNTS: 'known' } });
  t.after(() => copy.stop());
  const trial = await operate(copy, 'trial');
  writeFileSync(`${data}/intended.jsonl`, lines.filter((line) => !line.includes('"type":"chat.delete"')).join('\n'));
  const resent = await undo(['send', `${data}/intended.jsonl`], trial);
  assert.match(resent.stdout, /^11 sent, 1 skipped, 1 manual$/m, resent.stdout + resent.stderr);
  assert.deepEqual(
    (await trial.call('user.bans', {})).bans.map(({ user }) => user),
    ['eve'],
  );
  const bodies = async (cluster) =>
    (await cluster.call('history', { chat })).messages.flatMap(({ body }) => body ?? []);
  await until("the ban has deleted eve's message", async () => (await bodies(trial)).length === 1);

  const copied = await undo(['copy', '--deleted', `${data}/undone.jsonl`], live, trial);
  assert.deepEqual(copied, { status: 0, stdout: 'team team\n', stderr: '1 of 1 chats copied\n' });
  assert.deepEqual(await bodies(live), ['text of ann']);
  assert.deepEqual(
    (await call('members', { chat })).members.map(({ user }) => user),
    ['ann', 'bob'],
  );
});

test("the manual's commands restore an erased tenant", async (t) => {
  const dir = tempDir('undo');
  const server = await startServer({ data: `${dir}/data`, settings: { BACKUP_INTERVAL_S: 1 } });
  t.after(() => server.stop());
  const conf = `${server.data}/cluster.conf`;
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/tenants = .*/, 'tenants = "default org-*"'));
  server.command('archive', 'init', '--to', `${dir}/archive`);
  await server.restart();
  const { call } = await operate(server, 'live', 'org-*');
  const direct = { tenant: 'org-17', as: 'ann', to: 'bob' };
  const file = { content_type: 'image/png', size: 7 };
  await call('user.set', { tenant: 'org-17', user: 'ann', name: 'Ann' });
  const { url, ref } = await call('upload', { ...direct, ...file });
  await fetch(new URL(url, server.url), { method: 'PUT', body: 'picture', headers: { 'Content-Type': 'image/png' } });
  await call('send', { ...direct, body: 'kept', attachments: [{ ref, ...file }] });

  const [restore, , ...rest] = commandsOf('Restoring an erased tenant', 'undo');
  const restores = async (time, check) => {
    const line = restore.replace('/backups/', '').replace('backup.key', 'data/backup.key').replace('--at 14:04', time);
    return (await runAsWritten(`rm -rf trial && ${line} && ${check}`, dir)).code === 0;
  };
  await until('the archive has the file', () => restores('', 'grep -rqx picture trial'), 90000);
  const at = Date.now();
  server.command('tenant', 'erase', 'org-17', '--yes');
  await until('the archive has the erasure', () => restores(`--at ${at}`, 'grep user.erase trial/undone.jsonl'), 90000);
  assert.match(readFileSync(`${dir}/trial/undone.jsonl`, 'utf8'), /"chat\.delete".*"erase": ?true/);
  const trial = await startServer({ data: `${dir}/trial` });
  t.after(() => trial.stop());
  const script = ['set -e', ...commandsOf('Undoing a mistake', 'undo'), ...rest]
    .join('\n')
    .replace('/usr/share/parley/undo', resolve('scripts/undo'))
    .replace('http://127.0.0.1:9090', trial.url)
    .replace('http://127.0.0.1:8080', server.url);
  const { code, text } = await runAsWritten(script, dir);
  assert.equal(code, 0, text);

  const place = { tenant: 'org-17b', as: 'bob', chat: readFileSync(`${dir}/ids.txt`, 'utf8').trim().split(' ')[1] };
  const { seq, body, sender_name, attachments } = (await call('history', place)).messages.find((entry) => entry.body);
  const link = await call('download', { ...place, seq, ref: attachments[0].ref });
  const content = await (await fetch(new URL(link.url, server.url))).text();
  assert.deepEqual([body, sender_name, content], ['kept', 'Ann', 'picture']);
});
