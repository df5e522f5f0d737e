// Tests invite links, bans and slow mode from the HTTP API to the store, including the errors for invalid input.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let server;
const keys = {};
const tokens = {};

before(async () => {
  server = await startServer({
    settings: { CLUSTER_TENANTS: 'default other', EDGE_GROW_GROUPS: '1', STORE_CHANNEL_POSTS: '1' },
  });
  for (const tenant of ['default', 'other'])
    keys[tenant] = server.command('key', 'make', tenant, '--rights', 'read,send,manage,as,users', '--tenant', tenant);
  await server.reload('event=api_keys_read');
  for (const user of ['ann', 'bob', 'cat', 'eve', 'mal']) tokens[user] = server.command('token', user);
});

after(() => server.stop());

const HAS_ID = ['send', 'chat.create', 'chat.add', 'chat.role', 'chat.rules', 'chat.join', 'chat.ban'];

async function call(user, type, fields) {
  const body = { ...(HAS_ID.includes(type) && { client_msg_id: randomUUID() }), ...fields };
  return (await server.call(tokens[user] ?? keys[user], type, body)).frame;
}

async function ok(...args) {
  const frame = await call(...args);
  assert.notEqual(frame.type, 'error', JSON.stringify(frame));
  return frame;
}

async function fails(name, message, ...args) {
  const frame = await call(...args);
  assert.equal(frame.name, name, JSON.stringify(frame));
  assert.match(frame.message, message);
  return frame;
}

for (const channel of [false, true]) {
  test(`a user joins a ${channel ? 'channel' : 'group'} by link, is slowed down and is banned`, async () => {
    const { chat } = await ok('ann', 'chat.create', { name: 'Lunch', channel });
    await ok('ann', 'chat.rules', { chat, post: 'member', slow_s: 60 });
    const { invite, invite_id } = await ok('ann', 'chat.invite', { chat, uses: 5 });
    const seen = await ok('bob', 'chat.peek', { invite });
    assert.deepEqual([seen.chat, seen.name, seen.member_count], [chat, 'Lunch', 1]);
    assert.equal((await ok('bob', 'chat.join', { invite })).role, 'member');
    assert.deepEqual((await ok('ann', 'chat.invites', { chat })).invites, [
      { chat, invite_id, creator: 'ann', uses: 5, used: 1 },
    ]);
    await until('bob has the chat', async () => (await ok('bob', 'chats', {})).chats?.some((c) => c.chat === chat));

    const { seq } = await ok('bob', 'send', { chat, body: 'spam' });
    const early = await fails('rate_limited', /slow mode/, 'bob', 'send', { chat, body: 'more' });
    assert.ok(early.after_ms > 30000);
    assert.equal(early.chat_limit, 'slow_mode');

    await ok('ann', 'chat.ban', { chat, user: 'bob', delete_messages: true });
    assert.deepEqual((await ok('ann', 'chat.bans', { chat })).bans, [{ user: 'bob', by: 'ann' }]);
    await fails('denied', /You are banned/, 'bob', 'chat.join', { invite });
    await fails('denied', /User bob is banned/, 'ann', 'chat.add', { chat, members: ['bob'] });
    await until('the message is deleted', async () =>
      (await ok('ann', 'history', { chat })).messages.some((m) => m.seq === seq && m.deleted),
    );

    await fails('not_found', /./, 'other', 'chat.join', { as: 'cat', invite });
    await ok('default', 'chat.join', { as: 'cat', invite });
    await ok('ann', 'chat.uninvite', { chat, invite_id });
    await fails('not_found', /./, 'eve', 'chat.peek', { invite });
    assert.ok(!server.log.includes(invite.slice(-32)), 'the secret is not logged');
  });

  test(`a user who was removed from a ${channel ? 'channel' : 'group'} needs a newer link`, async () => {
    const user = `removed-${channel}`;
    tokens[user] = server.token(user);
    const { chat } = await ok('default', 'chat.create', { name: 'Support', channel });
    const { invite } = await ok('default', 'chat.invite', { chat });
    await ok(user, 'chat.join', { invite });
    await ok('default', 'chat.remove', { chat, members: [user], client_msg_id: randomUUID() });
    for (const type of ['chat.peek', 'chat.join']) await fails('not_found', /were removed/, user, type, { invite });
    await ok(user, 'chat.join', { invite: (await ok('default', 'chat.invite', { chat })).invite });
  });

  test(`in a ${channel ? 'channel' : 'group'}, ban_id deletes the messages before that ban, and changes no ban`, async () => {
    const { chat } = await ok('ann', 'chat.create', { name: 'Lunch', channel, members: ['bob', 'cat'] });
    await ok('ann', 'chat.rules', { chat, post: 'member' });
    await ok('ann', 'chat.role', { chat, user: 'cat', role: 'admin' });
    const bans = async () => (await ok('ann', 'chat.bans', { chat })).bans ?? [];
    const isDeleted = async ({ seq }) =>
      (await ok('ann', 'history', { chat })).messages.some((m) => m.seq === seq && m.deleted);
    const mute = { chat, user: 'bob', mute: true };
    const deletion = (ban_id) => ({ ...mute, ban_id, delete_messages: true });
    const sent = [];
    for (const client_msg_id of ['first', 'second']) {
      sent.push(await ok('bob', 'send', { chat, body: `before the ${client_msg_id} mute` }));
      await ok('cat', 'chat.ban', { ...mute, client_msg_id });
      await ok('ann', 'chat.ban', { ...mute, off: true });
    }
    await fails('not_found', /./, 'cat', 'chat.ban', deletion('third'));
    await fails('not_found', /./, 'ann', 'chat.ban', deletion('first'));
    await fails('conflict', /./, 'cat', 'chat.ban', { ...deletion('first'), user: 'eve' });

    await ok('cat', 'chat.ban', deletion('first'));
    await until('the first message is deleted', () => isDeleted(sent[0]));
    assert.deepEqual([await isDeleted(sent[1]), await bans()], [false, []]);

    await ok('ann', 'chat.ban', { chat, user: 'bob' });
    await ok('cat', 'chat.ban', deletion('second'));
    await until('the second message is deleted', () => isDeleted(sent[1]));
    assert.deepEqual(await bans(), [{ user: 'bob', by: 'ann' }]);
  });
}

test('edge.grow_groups turns the rule grow on in new groups that can become channels', async () => {
  const growOf = async (fields) => {
    const { chat } = await ok('ann', 'chat.create', { name: 'new', ...fields });
    return (await ok('ann', 'heads', { chats: [chat] })).chats[0].rules.grow;
  };
  assert.equal(await growOf({}), 'on');
  assert.equal(await growOf({ history: 'from_join' }), undefined);
  assert.equal(await growOf({ channel: true }), undefined);
});

test("the error for a channel's post rate names that limit", async () => {
  const { chat } = await ok('ann', 'chat.create', { name: 'busy', channel: true, members: ['cat'] });
  await ok('ann', 'chat.rules', { chat, post: 'member' });
  const error = await until('a rejected post', async () => {
    const response = await call('cat', 'send', { chat, body: 'hi' });
    return response.type === 'error' && response;
  });
  assert.deepEqual([error.name, error.chat_limit, error.after_ms > 0], ['rate_limited', 'channel_posts', true]);
});

test('invalid fields are named in the error', async () => {
  const chat = 'g:none';
  const cases = [
    ['chat.join', {}, /^chat, invite:/],
    ['chat.peek', { chat, invite: 'x' }, /^chat, invite:/],
    ['chat.join', { invite: 'g:none.abc' }, /^invite:/],
    ['chat.join', { invite: `.${'0'.repeat(32)}` }, /^invite:/],
    ['chat.join', { invite: `${'g'.repeat(65)}.${'0'.repeat(32)}` }, /^invite:/],
    ['chat.join', { chat, client_msg_id: '' }, /^client_msg_id:/],
    ['chat.invite', { chat, until_ms: 1000 }, /^until_ms:/],
    ['chat.uninvite', { chat, invite_id: 'z'.repeat(16) }, /^invite_id:/],
    ['chat.invites', { chat: 'a b' }, /^chat:/],
    ['chat.ban', { chat, user: 'a b' }, /^user:/],
    ['chat.ban', { chat, user: 'bob', off: true, delete_messages: true }, /^off:/],
    ['chat.ban', { chat, user: 'bob', ban_id: 'ban' }, /^ban_id:/],
    ['chat.ban', { chat, user: 'bob', ban_id: 'a b', delete_messages: true }, /^ban_id:/],
    ['chat.bans', { chat, limit: 201 }, /^limit:/],
  ];
  for (const [type, fields, message] of cases) await fails('invalid', message, 'ann', type, fields);
});

test('guessing links exhausts the rate limit quickly', async () => {
  const guess = () => call('eve', 'chat.peek', { invite: `g:none.${randomUUID().replaceAll('-', '')}` });
  let limited = false;
  // The rate limit allows a burst of 500 ordinary requests. A wrong guess costs extra, so 100 guesses must exceed it.
  for (let round = 0; round < 10 && !limited; round++)
    limited = (await Promise.all(Array.from({ length: 10 }, guess))).some(({ name }) => name === 'rate_limited');
  assert.ok(limited);
});

test('a ban from the tenant revokes only the links of the banned user', async () => {
  const links = [];
  for (const channel of [false, true]) {
    const { chat } = await ok('ann', 'chat.create', { members: ['mal'], channel });
    await ok('ann', 'chat.role', { chat, client_msg_id: randomUUID(), user: 'mal', role: 'admin' });
    links.push([await ok('ann', 'chat.invite', { chat }), await ok('mal', 'chat.invite', { chat })]);
  }
  await until('mal has the chats', async () => (await ok('mal', 'chats', {})).chats?.length === 2);
  await ok('default', 'user.ban', { user: 'mal' });
  for (const [kept, { invite }] of links) {
    await until('the link is revoked', async () => (await call('cat', 'chat.peek', { invite })).name === 'not_found');
    await ok('bob', 'chat.join', { invite: kept.invite });
  }
});

test('a valid link shows the name and size of its chat without a token, and nothing else', async () => {
  const preview = async (fields) => (await server.call(null, 'chat.preview', fields)).frame;
  const { chat } = await ok('other', 'chat.create', { name: 'News', channel: true, members: ['zoe'] });
  await ok('other', 'chat.rules', { chat, read: 'anyone', join: 'anyone' });
  await ok('other', 'send', { chat, body: 'for users only' });
  const { invite, invite_id } = await ok('other', 'chat.invite', { chat, uses: 1 });
  const link = { invite, tenant: 'other' };
  const shown = { type: 'chat', chat, kind: 'group', name: 'News', channel: true, member_count: 1 };
  Object.assign(shown, { role: 'none', unread: 0, read_seq: 0 }); // the JSON codec never omits these
  for (const _ of [1, 2]) assert.deepEqual(await preview(link), shown, 'a preview is not a use');

  const guess = { ...link, invite: `${chat}.${'0'.repeat(32)}` };
  for (const fields of [guess, { invite }]) assert.equal((await preview(fields)).name, 'not_found');
  for (const fields of [{ chat }, { invite: chat }, { invite, tenant: 'none' }])
    assert.equal((await preview(fields)).name, 'invalid');
  await ok('other', 'chat.uninvite', { chat, invite_id });
  assert.equal((await preview(link)).name, 'not_found');
  await until('guessing is rate limited', async () => (await preview(guess)).name === 'rate_limited');
  await ok('other', 'chat.get', { chat });
});
