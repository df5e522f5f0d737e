// Tests `undo send`, which sends the lines of undone.jsonl to a cluster.
import assert from 'node:assert/strict';
import { copyFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { operate, undo } from '../lib/undo.mjs';

describe('undo send', () => {
  let live;
  before(async () => (live = await operate(await startServer(), 'undo')));
  after(() => live?.server.stop());

  // Writes the lines to a new directory, and returns the file's path.
  function write(...lines) {
    const file = `${tempDir('undone')}/undone.jsonl`;
    const complete = (line, i) =>
      JSON.stringify({ at: '2030-01-31T12:00:00.000Z', id: `${i}`, tenant: 'default', ...line });
    writeFileSync(file, `${lines.map(complete).join('\n')}\n`);
    return file;
  }
  const results = ({ stdout }) => [...stdout.matchAll(/^\d+: (\w+):/gm)].map((match) => match[1]);
  const bannedUsers = async () => ((await live.call('user.bans', {})).bans ?? []).map(({ user }) => user);

  test('each line has a result, and a repeat does not erase again', async () => {
    const { chat, seq } = await live.call('send', { as: 'ann', to: 'bob', body: 'kept' });
    await live.call('send', { as: 'bob', chat, body: 'erased' });
    const file = write(
      { type: 'message.delete', request: { chat, client_msg_id: 'u1', seq, message_id: '1' } },
      { type: 'user.revoke', request: { user: 'not valid' } },
      { user: 'ann', manual: 'Reset the password.' },
      { type: 'user.erase', request: { user: 'bob' } },
    );
    const first = await undo(['send', file], live);
    assert.deepEqual([first.status, results(first)], [1, ['gone', 'failed', 'manual', 'sent']], first.stderr);
    await live.call('send', { as: 'bob', to: 'ann', body: 'new' });
    assert.deepEqual(results(await undo(['send', file], live)), ['gone', 'failed', 'manual', 'already']);
    const { messages } = await live.call('history', { chat });
    assert.deepEqual(
      messages.flatMap(({ body }) => body ?? []),
      ['kept', 'new'],
    );
  });

  test("a line may name an API key's user", async () => {
    const sent = await undo(['send', write({ type: 'block', request: { as: 'app', user: 'pest' } })], live);
    assert.deepEqual([sent.status, results(sent)], [0, ['sent']], sent.stdout);
    assert.deepEqual((await live.call('blocks', {})).users, ['pest']);
  });

  test('a ban that was lifted or has ended does not return, but its removal does', async () => {
    const { chat } = await live.call('chat.create', { members: ['cat', 'eve'] });
    await live.call('user.ban', { user: 'dan' });
    const until_ms = Date.now() - 1000;
    const file = write(
      { type: 'user.ban', request: { user: 'eve' } },
      { type: 'user.ban', request: { user: 'eve', off: true } },
      { type: 'user.ban', request: { user: 'dan', until_ms } },
      { type: 'chat.ban', request: { chat, client_msg_id: 'u1', user: 'eve', until_ms } },
    );
    const sent = await undo(['send', file], live);
    assert.deepEqual([sent.status, results(sent)], [0, ['skipped', 'sent', 'sent', 'sent']], sent.stdout);
    assert.deepEqual(await bannedUsers(), []);
    assert.equal((await live.call('chat.bans', { chat })).bans, undefined);
    assert.deepEqual(
      (await live.call('members', { chat })).members.map(({ user }) => user),
      ['app', 'cat'],
    );
  });

  test('a lifted or ended ban still deletes what it had deleted, and nothing later', async () => {
    const lines = [];
    const chats = [];
    for (const [user, until_ms] of [['gus'], ['hal', 1000]]) {
      const { chat, ts_ms } = await live.call('send', { as: user, to: 'ivy', body: 'spam' });
      await live.server.until('the time has passed', () => Date.now() > ts_ms + 1);
      await live.call('send', { as: user, chat, body: 'later' });
      chats.push(chat);
      lines.push({ type: 'user.ban', request: { user, until_ms, delete_messages: true, delete_until_ms: ts_ms } });
    }
    const sent = await undo(['send', write(...lines, { type: 'user.ban', request: { user: 'gus', off: true } })], live);
    assert.deepEqual(results(sent), ['sent', 'sent', 'sent'], sent.stdout);
    assert.deepEqual(await bannedUsers(), []);
    for (const chat of chats) {
      const texts = async () => (await live.call('history', { chat })).messages.flatMap(({ body }) => body ?? []);
      await live.server.until('the spam is deleted', async () => !(await texts()).includes('spam'));
      assert.deepEqual(await texts(), ['later']);
    }
  });

  test('a suspension that was lifted does not return', async () => {
    const file = write({ type: 'tenant.suspend', request: {} }, { manual: 'It was lifted.' });
    assert.deepEqual(results(await undo(['send', file], live)), ['skipped', 'manual']);
    assert.equal((await live.call('tenant.get', {})).suspended, undefined);
  });

  test('the operator is not told to lift a suspension that was set again', async () => {
    const file = write({ manual: 'It was lifted.' }, { type: 'tenant.suspend', request: {} });
    assert.deepEqual(results(await undo(['send', file], live)), ['skipped', 'sent']);
    live.server.command('tenant', 'resume', 'default');
  });

  test('a damaged file, another tenant or a key without admin access sends nothing', async () => {
    const ban = { type: 'user.ban', request: { user: 'ann' } };
    const foreign = write({ ...ban, tenant: 'shop' });
    copyFileSync(`${live.server.data}/api.keys`, foreign.replace('undone.jsonl', 'api.keys'));
    const weak = { url: live.url, key: live.server.command('key', 'make', 'weak', '--rights', 'users,read') };
    live.server.child.kill('SIGHUP');
    for (const [args, to, message] of [
      [[write(ban, { type: 'user.ban' })], live, /undone.jsonl:2 is not a line/],
      [[foreign], live, /has lines for shop; pass one as --tenant/],
      [[foreign, '--tenant', 'shop'], live, /belongs to the tenant default/],
      [[write(ban)], weak, /rejects the key: .*admin/],
    ]) {
      const { status, stderr } = await undo(['send', ...args], to);
      assert.match(stderr, message);
      assert.equal(status, 2);
    }
    const mixed = write({ ...ban, tenant: 'shop' }, { type: 'user.revoke', request: { user: 'ann' } });
    assert.deepEqual(results(await undo(['send', mixed, '--tenant', 'default'], live)), ['skipped', 'sent']);
    assert.deepEqual(await bannedUsers(), []);
  });
});
