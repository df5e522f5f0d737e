// Tests the tenant policy and the channel rule `list_subscribers`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parley, tempDir } from '../lib/cluster.mjs';
import { post } from '../lib/old_data.mjs';
import { startServer } from '../lib/server.mjs';

const members = ['ann-customer', 'mal', 'zoe-customer'];
let server, file, generated;

before(async () => {
  server = await startServer();
  file = join(server.data, 'cluster.conf');
  generated = readFileSync(file, 'utf8');
});
after(() => server.stop());

const run = (...args) => spawnSync(parley, args, { encoding: 'utf8' });
const call = (user, type, fields) => post(server, type, { client_msg_id: randomUUID(), ...fields }, server.token(user));
const list = async (user, fields) => (await call(user, 'members', fields)).members.map((member) => member.user);
const createChannel = async () => (await call('shop', 'chat.create', { channel: true, members })).chat;

function restoredConfig(...flags) {
  const [backup, data] = ['backup', 'data'].map((name) => join(tempDir(name), name));
  server.command('backup', '--to', backup, ...flags);
  assert.equal(run('restore', backup, '--data', data).status, 0);
  return readFileSync(join(data, 'cluster.conf'), 'utf8');
}

test('by default, a subscriber sees only the staff and themselves, unless the owner allows more', async () => {
  const chat = await createChannel();
  assert.deepEqual(await list('mal', { chat }), ['mal', 'shop']);
  assert.deepEqual(await list('mal', { chat, after: 'mal' }), ['shop']);
  assert.equal((await call('mal', 'members', { chat })).subscribers_hidden, true);
  assert.equal((await list('shop', { chat })).length, 4);
  for (const user of ['ann-customer', 'stranger'])
    assert.equal((await call('mal', 'chat.role', { chat, user, role: 'admin' })).name, 'denied');

  await call('shop', 'chat.role', { chat, user: 'ann-customer', role: 'admin' });
  assert.equal((await call('ann-customer', 'chat.rules', { chat, list_subscribers: 'on' })).name, 'denied');
  await call('shop', 'chat.rules', { chat, list_subscribers: 'on' });
  assert.equal((await call('mal', 'chat.get', { chat })).rules.list_subscribers, 'on');
  assert.equal((await list('mal', { chat })).length, 4);
});

test('the entries of a converted group do not name its subscribers', async () => {
  await call('ann-customer', 'profile', { name: 'A customer' });
  const { chat } = await call('shop', 'chat.create', { members });
  for (const channel of [true, false]) await call('shop', 'chat.convert', { chat, channel });
  await call('shop', 'chat.rules', { chat, join: 'anyone' });
  await call('bea-customer', 'chat.join', { chat });
  const offer = await call('shop', 'send', { chat, body: 'An offer' });
  assert.equal((await call('bea-customer', 'message.react', { chat, seq: offer.seq, reaction: '👍' })).type, 'ack');
  await call('zoe-customer', 'chat.leave', { chat });
  await call('shop', 'chat.add', { chat, members: ['cy-customer'] });
  await call('shop', 'chat.convert', { chat, channel: true });
  const { seq } = await call('shop', 'chat.rules', { chat, read: 'anyone' });
  for (const user of ['shop', 'mal', 'viewer']) {
    for (const type of ['history', 'chat.get', 'chat.peek', 'heads', 'chat.join']) {
      const text = JSON.stringify(await call(user, type, type === 'heads' ? { chats: [chat] } : { chat }));
      assert.ok(text.includes(chat), text);
      assert.equal(text.includes('customer'), user === 'shop', `${type} as ${user}: ${text}`);
    }
    assert.equal((await call(user, 'history', { chat })).messages.length, seq);
  }
});

test('the setting opens the lists, also after a restore, unless a channel or a tenant closes them', async () => {
  const [open, closed] = [await createChannel(), await createChannel()];
  await call('shop', 'chat.rules', { chat: closed, list_subscribers: 'off' });
  const existing = generated.replace(/^cluster\n/m, '$&    list_subscribers = on\n');
  writeFileSync(file, existing);
  await server.restart();
  assert.equal((await list('mal', { chat: open })).length, 4);
  assert.deepEqual(await list('mal', { chat: closed }), ['mal', 'shop']);
  for (const flags of [[], ['--no-secrets']]) assert.match(restoredConfig(...flags), /list_subscribers = on/);

  writeFileSync(file, `${existing}tenant\n    default\n        list_subscribers = off\n`);
  await server.restart();
  assert.deepEqual(await list('mal', { chat: open }), ['mal', 'shop']);
});
