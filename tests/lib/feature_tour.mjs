// Sends the writes that ordinary load lacks, so that an upgrade test can compare the rows that two versions produce from
// them. When a fix changes rows from a new level on, add the requests that it affects here.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import { callApi } from './api.mjs';
import { until } from './cluster.mjs';
import { command } from './cold.mjs';
import { logIn } from './login.mjs';

// `phase` makes the names of the users unique.
export async function tourFeatures(cluster, phase) {
  const [owner, admin, member, guest] = ['owner', 'admin', 'member', 'guest'].map((name) => `${name}|${phase}`);

  function attempt(user, type, fields, claims) {
    const body = { client_msg_id: randomUUID(), ...fields };
    return until(`${type} is within the rate limit`, async () => {
      const { status, frame } = await callApi(cluster, cluster.token(user, claims), type, body);
      return status !== 429 && status !== 503 && frame;
    });
  }
  // Repeats the request after `not_found`, because a user's shard learns of a new chat after a delay.
  async function call(...request) {
    let response;
    const isFound = async () => (response = await attempt(...request)).name !== 'not_found';
    await until(`${request[1]} finds its chat`, isFound);
    assert.notEqual(response.type, 'error', `${request[1]}: ${response.message}`);
    return response;
  }
  const refused = async (name, ...request) => assert.equal((await attempt(...request)).name, name, request[1]);

  // Writes that change only the listed fields.
  const merge = (type, fields, ...changed) => call(`merging|${phase}`, type, { ...fields, changed });
  await merge('settings', { hide_read: true }, 'hide_read');
  await merge('settings', { push: { locale: 'de' } }, 'push.locale');
  await merge('audience', { online: { to: 'nobody' } }, 'online');
  await merge('audience', { last_seen: { to: 'contacts' } }, 'last_seen');
  await merge('status', { show: 'invisible' }, 'show');
  await merge('status', { text: 'text' }, 'text');
  await merge('card.set', { avatar: 'small' }, 'avatar');
  await merge('card.set', { locale: 'de' }, 'locale');

  // State that a user saves before the first connection.
  const early = `early|${phase}`;
  await call(early, 'settings', { push: { locale: 'de', preview_choice: 'default' } });
  await call(early, 'settings', { hide_read: true, requests: true });
  const direct = await call(owner, 'send', { to: early, body: 'text' });
  await call(early, 'chat.archive', { chat: direct.chat });
  await call(owner, 'send', { to: early, body: 'text' });

  // A removal beside a link, a channel's conversion, and a user's retention period in a direct chat.
  const club = { chat: (await call(owner, 'chat.create', { members: [member], channel: true })).chat };
  await call(owner, 'chat.invite', club);
  await call(owner, 'chat.remove', { ...club, members: [member] });
  await call(owner, 'chat.convert', { ...club, channel: false });
  await call(owner, 'chat.rules', { chat: direct.chat, keep_days: 36500 });

  // An agent's message, with its quote and its forward.
  const agent = execFileSync(cluster.binary, ['token', member, '--agent', 'Agent', '--send', '--data', cluster.data]);
  const desk = await call(owner, 'chat.create', { members: [admin, member, guest] });
  const text = { chat: desk.chat, body: 'text', client_msg_id: randomUUID() };
  const sendAsAgent = async () => (await callApi(cluster, String(agent).trim(), 'send', text)).frame.seq;
  const byAgent = await until("the agent's message is stored", sendAsAgent);
  await call(owner, 'send', { chat: desk.chat, forward: { chat: desk.chat, seq: byAgent } });
  await call(owner, 'chat.add', { chat: desk.chat, members: [early] });
  await call(owner, 'send', { chat: desk.chat, body: 'text', reply_to: byAgent });

  // The claim `app` exempts the owner from encrypt_chats.
  const secret = await call(owner, 'chat.create', { members: [member], encrypted: true }, { app: true });
  await call(member, 'keys.set', { identity: 'identity', put: [{ id: 'device', keys: 'keys' }] });
  await call(owner, 'chat.rules', { chat: direct.chat, encrypted: 'on' }, { app: true });
  for (const { chat } of [secret, direct]) {
    const { epoch } = await call(owner, 'keys.query', { chat });
    const content = { chat, epoch, body: 'session.ciphertext' };
    const { seq } = await call(owner, 'send', { ...content, content_type: 'application/vnd.parley.encrypted' });
    await call(owner, 'message.edit', { ...content, seq });
    await call(owner, 'report', { chat, seq, text: 'text' });
  }

  // The keys of strangers and blocked users, the eviction of a device, and the backup.
  const keeper = `keeper|${phase}`;
  const put = Array.from({ length: 10 }, (_, i) => ({ id: `d${i}`, keys: 'keys', one_time_keys: ['a', 'b'] }));
  const first = await call(keeper, 'keys.set', { put: [{ id: 'old', keys: 'keys' }] }, { device: 'old' });
  await call(keeper, 'keys.set', { previous: first.version, put });
  const asked = await call(owner, 'chat.create', { kind: 'direct', members: [keeper], encrypted: true }, { app: true });
  for (const off of [false, true]) {
    await call(owner, 'keys.claim', { chat: asked.chat, devices: [{ user: keeper, device: 'd0' }] });
    await call(owner, 'keys.send', {
      chat: asked.chat,
      to: [{ user: keeper, messages: [{ device: 'd0', body: 'key' }] }],
    });
    await call(keeper, 'block', { user: owner, off });
  }
  await call(keeper, 'keys.backup', { keys: ['a', 'b'].map((session) => ({ session, data: 'data' })) });
  await call(keeper, 'keys.backup', { remove: ['a'] });
  await call(keeper, 'keys.backup', { keys: [{ session: 'b', data: 'other' }] }, { rights: 'read_only' });

  for (const channel of [false, true]) {
    const { chat } = await call(owner, 'chat.create', {
      kind: 'group',
      name: phase,
      members: [admin, member],
      channel,
    });
    // The channel becomes public below, and the group does not.
    const asOutsider = (...request) => (channel ? call(guest, ...request) : refused('not_found', guest, ...request));
    const post = async (user, fields) => (await call(user, 'send', { chat, body: 'text', ...fields })).seq;
    await call(owner, 'message.delete', { chat, seq: await post(owner) });
    const seq = await post(owner, { mentions: [admin, member], metadata: { phase } });
    await call(owner, 'chat.role', { chat, user: admin, role: 'admin' });
    await post(admin, { reply_to: seq });
    const reply = { chat, body: 'text', reply_to: seq, thread_only: true, mentions: [member] };
    await call(admin, 'thread.follow', { chat, thread: seq });
    await call(owner, 'message.delete', { chat, seq: (await call(owner, 'send', reply)).seq });
    await call(admin, 'thread.read', { chat, thread: seq, seq: (await call(owner, 'send', reply)).seq });
    await call(owner, 'thread.follow', { chat, thread: seq, off: true });
    await call(member, 'chat.unread', { chat, seq });
    if (channel) await refused('denied', member, 'chat.clear', { chat, seq: 1 });
    else await call(member, 'chat.clear', { chat, seq: 1 });
    // This unfollow holds, and the deletion makes the first reply the thread's last one again.
    const root = await post(admin, { mentions: [member] });
    await call(admin, 'thread.follow', { chat, thread: root, off: true });
    const answered = (await call(owner, 'send', { ...reply, reply_to: root, mentions: [] })).seq;
    const answer = await call(admin, 'send', { ...reply, reply_to: answered });
    await call(admin, 'message.delete', { chat, seq: answer.seq });
    await call(owner, 'chat.update', { chat, metadata: { phase } });
    await call(owner, 'card.set', { avatar: 'small', large_avatar: `large ${phase}` });
    await call(owner, 'message.edit', { chat, seq, metadata: { phase, edited: true } });
    const translation = { metadata_only: true, metadata_patch: { 'parley.translations': { de: 'Text' } } };
    await call(owner, 'message.edit', { chat, seq, ...translation }, { app: true });
    // From level 17 on, a user's metadata keeps the annotations, which have their own limit and can forbid an edit.
    const card = { chat, seq: await post(owner, { metadata: { large: 'x'.repeat(5000) } }), metadata_only: true };
    await attempt(owner, 'message.edit', { ...card, metadata_patch: { note: 'x'.repeat(5000) } }, { app: true });
    await call(owner, 'message.edit', { ...card, metadata_patch: { checked: true } }, { app: true });
    await call(owner, 'message.edit', { ...card, metadata: { checked: false } });
    await call(owner, 'message.edit', { ...card, metadata_patch: { 'parley.outcome': 'Approved' } }, { app: true });
    await attempt(owner, 'message.edit', { chat, seq: card.seq, body: 'changed after its approval' });
    await call(owner, 'message.edit', { chat, seq, body: 'text', mentions: [admin, member] });
    await call(member, 'message.react', { chat, seq, reaction: '👍' });
    const poll = await call(owner, 'send', { chat, body: 'Lunch?', poll: { options: 2 } });
    await call(member, 'message.react', { chat, seq: poll.seq, reaction: '1️⃣' });
    await call(owner, 'message.pin', { chat, seq });
    await call(member, 'report', { chat, seq, reason: 'spam' });
    await call(owner, 'message.edit', { chat, seq, body: 'changed after its report' });
    await call(admin, 'report', { chat, seq });
    await call(member, 'read', { chat, seq });
    const { invite } = await call(admin, 'chat.invite', { chat });
    await call(owner, 'chat.role', { chat, user: admin, role: 'member' });
    await refused('not_found', guest, 'chat.preview', { invite });
    await refused('not_found', guest, 'chat.join', { invite });
    await call(owner, 'chat.ban', { chat, user: member, mute: true });
    await refused('denied', member, 'chat.update', { chat, name: 'muted' });
    await call(owner, 'chat.rules', { chat, pin: 'member', ...(channel && { read: 'anyone' }) });
    await refused('denied', member, 'message.pin', { chat, seq, off: true });
    await asOutsider('report', { chat, seq });
    await call(owner, 'chat.rules', { chat, join: 'anyone' });
    for (const change of [{ mute: true }, { off: true }])
      await call(owner, 'chat.ban', { chat, user: guest, ...change });
    await asOutsider('message.react', { chat, seq, reaction: '👍' });
    for (let i = 0; i < 2; i++) await call(owner, 'chat.ban', { chat, user: admin, delete_messages: true });
    await post(owner, { mentions: [member] });
    await call(owner, 'chat.rules', { chat, mention_all: 'admin' });
    await post(owner, { mention_all: true });
    await call(owner, 'chat.update', { chat, metadata: { viewers: 1 } });
    await call(owner, 'chat.update', { chat, metadata: { viewers: 2 }, silent: true }, { app: true });
    await call(owner, 'chat.convert', { chat, channel: !channel });
    await post(owner);
    const empty = { chat, seq: (await call(owner, 'send', { chat, stream: true }, { app: true })).seq };
    await call(owner, 'stream.finish', { ...empty, interrupted: true });
    for (const end of ['stream.finish', 'stream.stop']) {
      const stream = { chat, seq: (await call(owner, 'send', { chat, stream: true }, { app: true })).seq };
      await call(owner, 'stream.append', { ...stream, index: 1, text: 'text' }, { app: true });
      await call(owner, end, stream);
    }
    // The timer is long, so that no row changes during a comparison.
    await call(owner, 'chat.rules', { chat, disappear_s: 86400 });
    await call(owner, 'message.delete', { chat, seq: await post(owner, { reply_to: await post(owner) }) });
  }

  // The token marks its user as a guest, who then inherits last.
  const marked = `contractor|${phase}`;
  const inherited = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [marked, member] });
  await call(marked, 'chats', {}, { rights: 'parley-guest' });
  await call(owner, 'chat.leave', { chat: inherited.chat });

  // The backend marks a guest, who then logs in with full rights.
  const id = `tour-${randomUUID().slice(0, 8)}`;
  const keyArgs = ['key', 'make', id, '--rights', 'users', '--data', cluster.data];
  const key = execFileSync(cluster.binary, keyArgs, { encoding: 'utf8', stdio: 'pipe' }).trim();
  const visitor = { user: `visitor|${phase}`, guest: true };
  await until('the guest is marked', async () => (await callApi(cluster, key, 'user.set', visitor)).status === 200);
  (await logIn(cluster, cluster.token(visitor.user), 'phone')).close();

  // An erasure closes the name of a tenant.
  await command(cluster, 'tenant', 'erase', id, '--yes');

  // Devices record each kind of token, and keep the record when they log in again.
  const traveller = `traveller|${phase}`;
  for (const claims of [{ jti: randomUUID() }, { device: 'phone', jti: randomUUID() }, { iat: 1 }])
    (await logIn(cluster, cluster.token(traveller, claims), 'phone')).close();
  execFileSync(cluster.binary, ['revoke', '--user', traveller, '--device', 'phone', '--data', cluster.data]);

  // A revocation states an expiry and is repeated. The next one evicts the key devices. A logout then marks a device.
  const revoke = (...args) => command(cluster, 'revoke', '--user', ...args); // only this version sends the expiry
  const leaver = `leaver|${phase}`;
  await call(leaver, 'keys.set', { put: [{ id: 'phone', keys: 'keys' }] }, { device: 'phone' });
  for (let i = 0; i < 2; i++) await revoke(leaver, '--token', 'parley-exp-4102444800-agent');
  await revoke(leaver);
  const fresh = () => ({ jti: randomUUID(), iat: Date.now() / 1000 + 30 });
  for (let i = 0; i < 2; i++) {
    (await logIn(cluster, cluster.token(leaver, fresh()), 'phone')).close();
    const { type, name } = await attempt(leaver, 'device.logout', { device: 'phone' }, fresh());
    assert.match(name ?? type, /^(done|unsupported|unknown_type)$/); // it needs a finalized cluster
  }

  // An admin removes a reaction.
  const room = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [member] });
  const { seq } = await call(owner, 'send', { chat: room.chat, body: 'text' });
  const reaction = { chat: room.chat, seq, reaction: '👍' };
  await call(member, 'message.react', reaction);
  await call(owner, 'message.react', { ...reaction, off: true, user: member });

  // A mute does not replace a ban.
  await call(owner, 'chat.ban', { chat: room.chat, user: guest });
  await refused('conflict', owner, 'chat.ban', { chat: room.chat, user: guest, mute: true });

  // One notice stands for several posts, and a blocked user has written the last.
  const blocker = `blocker|${phase}`;
  const news = await call(owner, 'chat.create', { channel: true, name: phase, members: [blocker, admin] });
  await call(owner, 'chat.rules', { chat: news.chat, post: 'member' });
  await call(blocker, 'block', { user: admin });
  const opening = await call(owner, 'send', { chat: news.chat, body: 'text' });
  for (const author of [owner, admin]) await call(author, 'send', { chat: news.chat, body: 'text' });
  await call(blocker, 'read', { chat: news.chat, seq: opening.seq });

  // The author's shard records a forward.
  await call(member, 'send', { to: admin, forward: { chat: room.chat, seq } });

  // A deletion runs as a chain of steps.
  const doomed = await call(owner, 'chat.create', { kind: 'group', name: phase, members: [member] });
  await call(owner, 'chat.delete', { chat: doomed.chat });

  // Former members learn of a ban, a conversion and a deletion, and a cleared chat ends.
  const { chat } = await call(owner, 'chat.create', {
    kind: 'group',
    name: phase,
    members: [member, admin, traveller],
  });
  const left = await call(member, 'chat.leave', { chat });
  await call(member, 'chat.clear', { chat, seq: left.seq });
  await call(owner, 'chat.remove', { chat, members: [traveller] });
  await call(owner, 'chat.ban', { chat, user: traveller });
  await call(owner, 'chat.convert', { chat, channel: true });
  await call(admin, 'chat.leave', { chat });
  await call(admin, 'chat.clear', { chat, seq: 1000 });
  await call(owner, 'chat.delete', { chat });
  await call(owner, 'chat.delete', { chat, forget: true });

  // Two users are erased, and one of the IDs is used again.
  const erased = [`vacant|${phase}`, `reused|${phase}`];
  const family = await call(owner, 'chat.create', { members: erased, history: 'from_join' });
  for (const user of erased) {
    await call(owner, 'send', { to: user, body: 'text' });
    await call(user, 'chat.pin', { chat: family.chat });
    await call(user, 'block', { user: member });
    await call(member, 'send', { to: user, body: 'text' });
  }
  const erase = (user) =>
    promisify(execFile)(cluster.binary, ['user', 'erase', '--user', user, '--data', cluster.data]);
  await Promise.all(erased.map(erase));
  await call(erased[1], 'chats', {}, { iat: Date.now() / 1000 });
  await call(owner, 'chat.add', { chat: family.chat, members: erased });
  for (const to of erased) await call(owner, 'send', { to, body: 'text', reply_to: 1 });
}
