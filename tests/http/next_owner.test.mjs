// Tests that the next owner of an erased ID inherits nothing, and receives what is sent later.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { logIn } from '../lib/login.mjs';
import { startServer } from '../lib/server.mjs';

const SECRET = 'diagnosis';
let server, key;

before(async () => {
  server = await startServer();
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,as,admin,users,erase');
  await server.reload('api_keys');
});
after(() => server?.stop());

const tokenOf = (user, claims) => server.token(user, { iat: Date.now() / 1000, jti: randomUUID(), ...claims });
async function ask(token, type, fields) {
  const id = /^(send|message\.|chat\.(create|add|leave|update))/.test(type) && { client_msg_id: randomUUID() };
  return (await server.call(token, type, { ...id, ...fields })).frame;
}
async function call(token, type, fields) {
  const frame = await ask(token, type, fields);
  assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
  return frame;
}
const listOf = async (token) => (await call(token, 'chats')).chats ?? [];
const textsIn = async (token, chat) => (await call(token, 'history', { chat })).messages.map(({ body }) => body);

async function erase(...users) {
  await Promise.all(users.map((user) => call(key, 'user.erase', { user })));
  for (const user of users)
    await until(`${user} is erased`, async () => (await call(key, 'user.erased', { user })).done);
}

test('a new token finds no chat, message, file, thread or block of the erased user', async () => {
  const [ann, mum] = [tokenOf('ann'), tokenOf('mum', { app: true })]; // the claim permits encrypted chats
  const create = async (fields) => (await call(mum, 'chat.create', { members: ['ann'], ...fields })).chat;
  const direct = await create({ kind: 'direct' });
  const [group, left, channel] = [
    await create({ history: 'from_join' }),
    await create(),
    await create({ channel: true }),
  ];
  const friend = tokenOf('friend', { app: true });
  const encrypted = await call(friend, 'chat.create', { kind: 'direct', members: ['ann'], encrypted: true });
  const file = { content_type: 'image/png', size: 3 };
  const { ref } = await call(mum, 'upload', { chat: direct, ...file });
  const photo = await call(mum, 'send', { chat: direct, body: SECRET, attachments: [{ ref, ...file }] });
  await call(mum, 'chat.update', { chat: direct, metadata: { note: SECRET } });
  for (const chat of [group, left, channel]) await call(mum, 'send', { chat, body: SECRET });
  await call(mum, 'send', { chat: group, body: SECRET, reply_to: 2, thread_only: true, mentions: ['ann'] });
  await call(ann, 'chat.leave', { chat: left });
  await call(ann, 'block', { user: 'pest' });

  const download = { chat: direct, seq: photo.seq, ref };
  assert.equal((await call(ann, 'download', download)).type, 'link');
  assert.equal((await call(ann, 'threads')).threads.length, 1);
  await until('all chats are listed', async () => (await listOf(ann)).length === 5);
  await erase('ann');

  const heir = tokenOf('ann');
  assert.deepEqual(await listOf(heir), []);
  assert.equal((await call(heir, 'search', { query: SECRET })).messages, undefined);
  assert.equal((await call(heir, 'threads')).threads, undefined);
  assert.equal((await call(heir, 'blocks')).users, undefined);
  assert.equal((await ask(heir, 'download', download)).name, 'not_found');
  for (const chat of [direct, group, left, channel, encrypted.chat]) {
    for (const type of ['history', 'chat.get', 'members'])
      assert.equal((await ask(heir, type, { chat })).name, 'not_found', `${type} in ${chat}`);
  }

  // Both chats continue, without their history.
  await call(mum, 'send', { chat: direct, body: 'Is that you?', reply_to: photo.seq });
  await call(mum, 'message.edit', { chat: direct, seq: photo.seq, body: `Your ${SECRET}` });
  await call(mum, 'chat.add', { chat: group, members: ['ann'] });
  await call(mum, 'send', { chat: group, body: 'Welcome', reply_to: 2 });
  await until('both chats are listed', async () => (await listOf(heir)).length === 2);
  const reads = [['chats'], ['search', { query: SECRET }], ['history', { chat: direct }], ['history', { chat: group }]];
  for (const [type, fields] of reads) assert.doesNotMatch(JSON.stringify(await call(heir, type, fields)), /diagnosis/);
  assert.equal((await ask(heir, 'download', download)).name, 'not_found');
  assert.equal((await ask(heir, 'send', { to: 'spy', forward: { chat: direct, seq: photo.seq } })).name, 'not_found');

  // An SDK creates an encrypted direct chat before it asks for the keys.
  const again = { kind: 'direct', members: ['friend'], encrypted: true };
  const { chat } = await call(tokenOf('ann', { app: true }), 'chat.create', again);
  assert.ok((await call(heir, 'keys.query', { chat })).epoch);
});

const RETURNS = {
  'a request': (user) => call(tokenOf(user), 'chats'),
  'a login': async (user) => {
    const session = await logIn(server, tokenOf(user), 'phone');
    await session.ping();
    session.close();
  },
  'user.set': (user) => call(key, 'user.set', { user, name: 'Next' }),
  'a message that the backend sends': (user) => call(key, 'send', { as: user, to: 'other', body: 'hello' }),
};
test("an earlier peer's messages arrive once the ID is in use again, and not before", async (t) => {
  const peer = tokenOf('peer');
  const users = Object.keys(RETURNS).map((_, i) => `returner${i}`);
  for (const to of users) await call(peer, 'send', { to, body: 'before' });
  await erase(...users);
  for (const [i, [how, comeBack]] of Object.entries(RETURNS).entries()) {
    await t.test(`after ${how}`, async () => {
      const to = users[i];
      const { chat } = await call(peer, 'send', { to, body: 'between' });
      await comeBack(to);
      // The backend's read does not count as use of the ID, unlike a request with a token.
      await until('a message arrives', async () => {
        await call(peer, 'send', { to, body: 'later' });
        return (await ask(key, 'history', { as: to, chat })).messages;
      });
      assert.deepEqual(new Set(await textsIn(tokenOf(to), chat)), new Set(['later']));
    });
  }
});
