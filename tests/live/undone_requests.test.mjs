// Classifies every request that is not a read: undone.jsonl either lists it, or omits it for a reason.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { readRows } from '../../scripts/generate/lib/request_traits.mjs';
import { parley, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { operate, undo } from '../lib/undo.mjs';

const chat = 'team';
/** These identify a request or its target. */
const COMMON_FIELDS = ['chat', 'client_msg_id', 'seq', 'message_id', 'cursor_era'];

/**
 * The requests that can remove data or access. `fields` names those that command/archive/undone.c has considered.
 * `sample` is sent in the order of this table, and `lines` has the types of the lines that it causes.
 *
 * @type {Record<string, { fields: string, sample: (made: Record<string, any>) => object, lines?: string }>}
 */
const LISTED = {
  'message.delete': { fields: 'for_me', sample: ({ seq }) => ({ chat, seq }) },
  'chat.clear': { fields: '', sample: ({ seq }) => ({ as: 'ann', chat, seq }) },
  'chat.role': { fields: 'user role', sample: () => ({ chat, user: 'bob', role: 'member' }) },
  'chat.remove': { fields: 'members', sample: () => ({ chat, members: ['bob'] }) },
  'chat.leave': { fields: '', sample: () => ({ as: 'cat', chat }), lines: 'chat.remove' },
  'chat.answer': { fields: 'verdict', sample: () => ({ as: 'dan', chat, verdict: 'decline' }), lines: 'chat.remove' },
  'chat.ban': { fields: 'user until_ms mute off delete_messages ban_id', sample: () => ({ chat, user: 'eve' }) },
  'chat.rules': {
    fields: `add rename pin post locks keep_days join read grow slow_s no_slow notify list_subscribers disappear_s
      no_disappear encrypted mention_all listed`,
    sample: ({ direct }) => ({ as: 'ann', chat: direct, encrypted: 'on' }),
  },
  'chat.uninvite': { fields: 'invite_id', sample: ({ invite_id }) => ({ chat, invite_id }) },
  'chat.delete': { fields: 'forget erase', sample: () => ({ chat, forget: true, erase: true }) },
  block: { fields: 'user off', sample: () => ({ as: 'ann', user: 'eve' }) },
  'keys.set': {
    fields: 'previous identity sealed put remove drained drained_device clear_backup',
    sample: ({ previous }) => ({ as: 'ann', previous, clear_backup: true }),
    lines: 'manual',
  },
  'device.logout': { fields: 'device', sample: () => ({ as: 'fay', device: 'phone' }), lines: 'user.revoke' },
  'account.logout': { fields: 'device all', sample: () => ({ as: 'fay', all: true }), lines: 'user.revoke' },
  'account.password': {
    fields: 'password new_password',
    sample: () => ({ as: 'fay', new_password: 'second password' }),
    lines: 'user.revoke manual',
  },
  'account.delete': { fields: 'password', sample: () => ({ as: 'fay' }) },
  'user.revoke': { fields: 'user device jti logged_out_ms until_ms', sample: () => ({ user: 'bob' }) },
  'user.ban': {
    fields: 'user until_ms reason off delete_messages delete_until_ms',
    sample: () => ({ user: 'eve', delete_messages: true }),
  },
  'tenant.suspend': { fields: 'off erasing close reopen', sample: () => ({}) },
  'user.erase': { fields: 'user', sample: () => ({ user: 'cat' }), lines: 'user.revoke user.erase' },
};

/** The other requests, by reason. docs/operations/undo.md names those whose loss an operator must know of. */
const OMITTED = {
  'it stores nothing': 'refresh state watch focus typing chat.event upload account.login',
  'it only adds data or access': `hello send stream.append stream.finish stream.stop chat.create chat.add chat.join
    chat.invite chat.import report contact.add account.create keys.send keys.backup`,
  'it moves a position': 'ack read read.all thread.read keys.claim keys.sync',
  'it changes content, which is lost like a later message': 'message.edit message.react message.pin draft',
  'it changes a setting': `chat.update chat.convert chat.notify chat.mute chat.pin chat.archive chat.unread
    chat.tag thread.follow settings profile card.set audience status contact.remove user.set tenant.plan`,
  'the report opens again': 'report.resolve',
};

/** These are listed too, but no API key can send them. Their tests are in restore_suspension.test.mjs and in C. */
const LISTED_FOR_DEVICES = ['device.push', 'push.remove', 'account.code'];

/** @param {string} text */
const words = (text) => text.match(/\S+/g) ?? [];

test('every request that is not a read is classified, and so is every field of a listed one', () => {
  const writes = readRows().filter(({ isRead }) => !isRead);
  assert.deepEqual(
    [...Object.keys(LISTED), ...LISTED_FOR_DEVICES, ...Object.values(OMITTED).flatMap(words)].sort(),
    writes.map(({ type }) => type).sort(),
    'if the request can remove data or access, list it in command/archive/undone.c',
  );
  for (const { type, fields } of writes.filter(({ type }) => type in LISTED)) {
    const own = fields.filter((name) => !COMMON_FIELDS.includes(name));
    assert.deepEqual(words(LISTED[type].fields).sort(), own.sort(), `decide what the line of ${type} repeats`);
  }
});

test('each listed request has its lines, and the restored cluster accepts them', async (t) => {
  const dir = tempDir('undone');
  const settings = { CLUSTER_ACCOUNTS: 'known', BACKUP_INTERVAL_S: 1 };
  const server = await startServer({ settings });
  t.after(() => server.stop());
  server.command('archive', 'init', '--to', `${dir}/archive`);
  await server.restart();
  const { call } = await operate(server, 'live');

  let restores = 0;
  const restore = (...args) => {
    const data = `${dir}/trial${++restores}`;
    const archive = ['--archive', `${dir}/archive`, '--key', `${server.data}/backup.key`];
    return promisify(execFile)(parley, ['restore', ...archive, '--data', data, '--trial', ...args]).then(
      () => data,
      () => false,
    );
  };

  await call('settings', { as: 'dan', requests: true });
  await call('chat.create', { as: 'ann', chat, members: ['bob', 'cat', 'dan', 'eve'] });
  await call('chat.role', { chat, user: 'bob', role: 'admin' });
  await call('account.password', { as: 'fay', new_password: 'first password' });
  const { seq } = await call('send', { as: 'ann', chat, body: 'text' });
  await call('send', { as: 'eve', to: 'ann', body: 'spam' });
  const { chat: direct } = await call('send', { as: 'ann', to: 'gus', body: 'plain' });
  const { invite_id } = await call('chat.invite', { chat });
  const { version: previous } = await call('keys.set', { as: 'ann', identity: 'AAAA' });
  await until('dan has a message request', async () => (await call('chat.get', { as: 'dan', chat })).request);
  await until('the archive has a base', restore, 90000);
  const at = Date.now();
  await until('the time has passed', () => Date.now() > at);

  for (const off of [false, true]) await call('tenant.suspend', { erasing: true, off }); // an erasure's is not listed
  for (const [type, { sample }] of Object.entries(LISTED))
    await call(type, sample({ seq, invite_id, previous, direct }));

  const read = (data) => readFileSync(`${data}/undone.jsonl`, 'utf8');
  const restoreAll = async () => {
    const data = await restore('--at', `${at}`);
    return data && read(data).includes('user.erase') && data;
  };
  const data = await until('the archive has the last request', restoreAll, 90000);
  assert.deepEqual(
    read(data)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).type ?? 'manual'),
    Object.entries(LISTED).flatMap(([type, { lines = type }]) => words(lines)),
  );

  const copy = await startServer({ data, settings });
  t.after(() => copy.stop());
  const restored = await operate(copy, 'restored');
  const { stdout, stderr } = await undo(['send', `${data}/undone.jsonl`], restored);
  assert.match(stdout, /^\d+ sent, \d+ manual$/m, stdout + stderr);
  const { suspended, erasing } = await restored.call('tenant.get', {});
  assert.deepEqual([suspended, erasing], [true, undefined]);
  const { at: bannedAt, request } = JSON.parse(/^.*"user.ban".*$/m.exec(read(data))[0]);
  assert.equal(request.delete_until_ms, Date.parse(bannedAt));
  const hasSpam = async () => JSON.stringify(await restored.call('chats', { as: 'eve' })).includes('spam');
  await until('the spam is deleted again', async () => !(await hasSpam()));
});
