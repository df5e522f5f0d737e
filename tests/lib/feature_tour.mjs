// Sends the writes that ordinary load lacks, so that an upgrade test can compare the rows that two versions produce from
// them. When a fix changes rows from a new level on, add the requests that it affects here.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { callApi } from './api.mjs';
import { until } from './cluster.mjs';

// `phase` makes the names of the users unique.
export async function tourFeatures(cluster, phase) {
  const [owner, admin, member, guest] = ['owner', 'admin', 'member', 'guest'].map((name) => `${name}|${phase}`);

  // Returns the response, which may be a permanent error. Use it where the versions respond differently.
  function attempt(user, type, fields, claims) {
    const body = { client_msg_id: randomUUID(), ...fields };
    return until(`${type} is within the rate limit`, async () => {
      const { status, frame } = await callApi(cluster, cluster.token(user, claims), type, body);
      return status !== 429 && status !== 503 && frame;
    });
  }
  async function call(user, type, fields) {
    const response = await attempt(user, type, fields);
    assert.notEqual(response.type, 'error', `${type}: ${response.message}`);
    return response;
  }

  // State that a user saves before the first connection.
  const early = `early|${phase}`;
  await attempt(early, 'settings', { push: { locale: 'de', preview_choice: 'default' } });
  await call(early, 'settings', { hide_read: true, requests: true });
  const direct = await call(owner, 'send', { to: early, body: 'text' });
  await attempt(early, 'chat.archive', { chat: direct.chat });
  await call(owner, 'send', { to: early, body: 'text' });

  // Below level 10, encryption is rejected or ignored. The claim `app` exempts the owner from encrypt_chats.
  const secret = await attempt(owner, 'chat.create', { members: [member], encrypted: true }, { app: true });
  await attempt(member, 'keys.set', { identity: 'identity', put: [{ id: 'device', keys: 'keys' }] });
  await attempt(owner, 'chat.rules', { chat: direct.chat, encrypted: 'on' }, { app: true });
  for (const { chat } of [secret, direct]) {
    const { epoch = '1' } = await attempt(owner, 'keys.query', { chat });
    const content = { chat, epoch, body: 'session.ciphertext' };
    const { seq } = await attempt(owner, 'send', { ...content, content_type: 'application/vnd.parley.encrypted' });
    await attempt(owner, 'message.edit', { ...content, seq });
    await attempt(owner, 'report', { chat, seq, text: 'text' });
  }

  // Level 11 treats the keys of strangers and blocked users differently, remembers evictions, and sizes the backup.
  const keeper = `keeper|${phase}`;
  const put = Array.from({ length: 10 }, (_, i) => ({ id: `d${i}`, keys: 'keys', one_time_keys: ['a', 'b'] }));
  const first = await attempt(keeper, 'keys.set', { put: [{ id: 'old', keys: 'keys' }] }, { device: 'old' });
  await attempt(keeper, 'keys.set', { previous: first.version, put });
  const asked = await attempt(
    owner,
    'chat.create',
    { kind: 'direct', members: [keeper], encrypted: true },
    { app: true },
  );
  for (const off of [false, true]) {
    await attempt(owner, 'keys.claim', { chat: asked.chat, devices: [{ user: keeper, device: 'd0' }] });
    await attempt(owner, 'keys.send', {
      chat: asked.chat,
      to: [{ user: keeper, messages: [{ device: 'd0', body: 'key' }] }],
    });
    await call(keeper, 'block', { user: owner, off });
  }
  await attempt(keeper, 'keys.backup', { keys: ['a', 'b'].map((session) => ({ session, data: 'data' })) });
  await attempt(keeper, 'keys.backup', { remove: ['a'] });

  for (const channel of [false, true]) {
    const { chat } = await call(owner, 'chat.create', {
      kind: 'group',
      name: phase,
      members: [admin, member],
      channel,
    });
    const post = async (user, fields) => (await call(user, 'send', { chat, body: 'text', ...fields })).seq;
    await call(owner, 'message.delete', { chat, seq: await post(owner) });
    const seq = await post(owner, { mentions: [admin, member], metadata: { phase } });
    await call(owner, 'chat.role', { chat, user: admin, role: 'admin' });
    await post(admin, { reply_to: seq });
    // Below level 12, thread_only is rejected or ignored, and so are the requests for threads.
    const reply = { chat, body: 'text', reply_to: seq, thread_only: true, mentions: [member] };
    await attempt(admin, 'thread.follow', { chat, thread: seq });
    await attempt(owner, 'message.delete', { chat, seq: (await attempt(owner, 'send', reply)).seq ?? seq + 1000 });
    await attempt(admin, 'thread.read', { chat, thread: seq, seq: (await attempt(owner, 'send', reply)).seq ?? seq });
    await attempt(owner, 'thread.follow', { chat, thread: seq, off: true });
    // Below level 13, `seq` is rejected or ignored.
    await attempt(member, 'chat.unread', { chat, seq });
    await attempt(member, 'chat.clear', { chat, seq: 1 }); // rejected below level 14
    // From level 13 on, this unfollow holds, and the deletion makes the first reply the thread's last one again.
    const root = await post(admin, { mentions: [member] });
    await attempt(admin, 'thread.follow', { chat, thread: root, off: true });
    const answered = (await attempt(owner, 'send', { ...reply, reply_to: root, mentions: [] })).seq ?? root;
    const answer = await attempt(admin, 'send', { ...reply, reply_to: answered });
    await attempt(admin, 'message.delete', { chat, seq: answer.seq ?? seq + 1000 });
    await call(owner, 'chat.update', { chat, metadata: { phase } });
    await attempt(owner, 'card.set', { avatar: 'small', large_avatar: `large ${phase}` });
    await attempt(owner, 'message.edit', { chat, seq, metadata: { phase, edited: true } });
    await call(member, 'message.react', { chat, seq, reaction: '👍' });
    // Below level 14, a poll is rejected or ignored. From level 15 on, a vote in a channel reaches the voter's state.
    const poll = await attempt(owner, 'send', { chat, body: 'Lunch?', poll: { options: 2 } });
    await attempt(member, 'message.react', { chat, seq: poll.seq ?? seq, reaction: '1️⃣' });
    await call(owner, 'message.pin', { chat, seq });
    await call(member, 'report', { chat, seq, reason: 'spam' });
    await attempt(owner, 'message.edit', { chat, seq, body: 'changed after its report' });
    await call(admin, 'report', { chat, seq });
    await call(member, 'read', { chat, seq });
    const { invite } = await call(admin, 'chat.invite', { chat });
    await call(owner, 'chat.role', { chat, user: admin, role: 'member' });
    await attempt(guest, 'chat.preview', { invite });
    await attempt(guest, 'chat.join', { chat, invite });
    await call(owner, 'chat.ban', { chat, user: member, mute: true });
    await attempt(member, 'chat.update', { chat, name: 'muted' });
    await call(owner, 'chat.rules', { chat, pin: 'member', ...(channel && { read: 'anyone' }) });
    await attempt(member, 'message.pin', { chat, seq, off: true });
    await attempt(guest, 'report', { chat, seq });
    await call(owner, 'chat.rules', { chat, join: 'anyone' });
    for (const change of [{ mute: true }, { off: true }])
      await call(owner, 'chat.ban', { chat, user: guest, ...change });
    await attempt(guest, 'message.react', { chat, seq, reaction: '+1' });
    for (let i = 0; i < 2; i++) await call(owner, 'chat.ban', { chat, user: admin, delete_messages: true });
    await post(owner, { mentions: [member] });
    await attempt(owner, 'chat.rules', { chat, mention_all: 'admin' }); // rejected or ignored below level 12
    await post(owner, { mention_all: true });
    await call(owner, 'chat.update', { chat, metadata: { viewers: 1 } });
    // Rejected or ignored below level 13.
    await attempt(owner, 'chat.update', { chat, metadata: { viewers: 2 }, silent: true }, { app: true });
    await call(owner, 'chat.convert', { chat, channel: !channel });
    await post(owner);
    // Below level 10, a stream is rejected.
    const empty = { chat, seq: (await attempt(owner, 'send', { chat, stream: true })).seq ?? seq };
    await attempt(owner, 'stream.finish', { ...empty, interrupted: true }); // deleted only from level 11
    for (const end of ['stream.finish', 'stream.stop']) {
      const stream = { chat, seq: (await attempt(owner, 'send', { chat, stream: true })).seq ?? seq };
      await attempt(owner, 'stream.append', { ...stream, index: 1, text: 'text' });
      await attempt(owner, end, stream);
    }
    // Below level 10, the timer is rejected or ignored. It is long, so that no row changes during a comparison.
    await attempt(owner, 'chat.rules', { chat, disappear_s: 86400 });
    await call(owner, 'message.delete', { chat, seq: await post(owner, { reply_to: await post(owner) }) });
  }

  // Level 14 marks a guest, who then inherits last. Below level 13, the token is rejected or its right is ignored.
  const marked = `contractor|${phase}`;
  const inherited = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [marked, member] });
  await attempt(marked, 'chats', {}, { rights: 'parley-guest' });
  await call(owner, 'chat.leave', { chat: inherited.chat });

  // Level 15 lets an admin remove a reaction. Below it, `user` is rejected or ignored.
  const room = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [member] });
  const { seq } = await call(owner, 'send', { chat: room.chat, body: 'text' });
  const reaction = { chat: room.chat, seq, reaction: 'x' };
  await call(member, 'message.react', reaction);
  await attempt(owner, 'message.react', { ...reaction, off: true, user: member });

  // Level 13 numbers the steps of a deletion.
  const doomed = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [member] });
  await call(owner, 'chat.delete', { chat: doomed.chat });
}
