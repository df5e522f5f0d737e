// The operations behind the recorded conformance scenarios. Each story receives a Recording of recording.mjs.

const createGroup = (r, fields) =>
  r.as('bob', 'chat.create', { chat: undefined, name: 'Team', members: ['ann', 'cat'], history: 'all', ...fields });

export async function edits(r) {
  await r.open(await createGroup(r));
  r.forbidQueries();
  const { seq } = await r.step('bob', 'send', { body: 'lunch?' });
  const reply = await r.step('cat', 'send', { body: 'yes', reply_to: seq });
  await r.step('ann', 'send', { body: 'me too', reply_to: reply.seq });
  await r.step('bob', 'message.edit', { seq, body: `a${'😀'.repeat(51)}` }); // the quote's limit is inside a character
  await r.step('ann', 'message.delete', { seq, for_me: true });
  await r.step('cat', 'message.delete', { seq: reply.seq });
  const last = await r.step('bob', 'send', { body: 'at 12' });
  await r.step('bob', 'message.edit', { seq: last.seq, body: 'at 1' });
}

export async function hiding(r) {
  await r.open(await createGroup(r));
  r.forbidQueries();
  const { seq } = await r.step('bob', 'send', { body: 'the last message' });
  await r.step('ann', 'message.delete', { seq, for_me: true });
  await r.step('bob', 'message.delete', { seq }); // it stays hidden
}

export async function reactions(r) {
  await r.open(await createGroup(r));
  r.forbidQueries();
  const { seq } = await r.step('bob', 'send', { body: 'released' });
  await r.step('cat', 'message.react', { seq, reaction: '👍' });
  await r.step('ann', 'message.react', { seq, reaction: '👍' });
  await r.step('bob', 'message.react', { seq, reaction: '🎉' });
  await r.step('ann', 'message.react', { seq, reaction: '👍', off: true });
  await r.step('bob', 'message.react', { seq, reaction: '🎉', off: true });
  await r.as('bob', 'message.react', { seq, reaction: '\u2764\ufe0f' });
  await r.step('cat', 'message.react', { seq, reaction: '\u2764' }); // the same heart, without a variation selector
  const other = await r.as('bob', 'send', { body: 'a mistake' });
  await r.step('cat', 'message.react', { seq: other.seq, reaction: '👀' });
  await r.step('bob', 'message.delete', { seq: other.seq });
}

export async function unread(r) {
  const { chat } = await createGroup(r);
  await r.open(await r.as('bob', 'send', { chat, body: 'before the login' }));
  r.forbidQueries();
  const first = await r.step('bob', 'send', { body: 'one', mentions: ['ann'] });
  const second = await r.as('cat', 'send', { body: 'two' });
  const third = await r.step('bob', 'send', { body: 'three', mentions: ['ann'] });
  await r.step('cat', 'message.delete', { seq: second.seq });
  await r.step('ann', 'read', { seq: first.seq });
  await r.step('bob', 'message.edit', { seq: third.seq, body: 'no mention' });
  await r.step('ann', 'send', { body: 'from another device' });
  await r.step('bob', 'send', { body: 'four' });
}

export async function members(r) {
  await r.open(await createGroup(r));
  const { seq } = await r.as('bob', 'send', { body: 'rules' });
  await r.step('bob', 'message.pin', { seq });
  await r.step('bob', 'chat.update', { name: 'Crew' });
  await r.step('bob', 'chat.role', { user: 'ann', role: 'admin' });
  await r.step('cat', 'chat.leave');
  await r.step('bob', 'chat.remove', { members: ['ann'] });
  await r.as('bob', 'send', { body: 'without ann' });
  await r.step('bob', 'chat.add', { members: ['ann', 'cat'] });
  await r.step('bob', 'message.delete', { seq });
}

export async function leaving(r) {
  await r.open(await createGroup(r));
  const { seq } = await r.step('bob', 'send', { body: 'unread' });
  await r.step('ann', 'chat.leave');
  await r.step('ann', 'message.delete', { seq, for_me: true });
}

export async function deletion(r) {
  const { chat } = await createGroup(r);
  await r.open(await r.as('bob', 'send', { chat, body: 'stored on both devices' }));
  await r.step('bob', 'chat.delete');
}

export async function blocking(r) {
  const first = await r.as('bob', 'send', { to: 'ann', body: 'before the block' });
  await r.open(first);
  await r.step('ann', 'block', { user: 'bob' });
  await r.as('bob', 'message.edit', { seq: first.seq, body: 'edited during the block' });
  await r.step('ann', 'block', { user: 'bob', off: true });
  await r.step('bob', 'send', { body: 'after the block' });
}

export async function conversion(r) {
  await r.open(await createGroup(r));
  await r.step('bob', 'send', { body: 'in the group' });
  await r.step('bob', 'chat.convert', { channel: true });
  await r.refocus();
  await r.step('bob', 'send', { body: 'in the channel' });
  await r.step('bob', 'chat.role', { user: 'ann', role: 'admin' });
  await r.step('bob', 'send', { body: 'to an admin' });
}

export async function chats(r) {
  await r.open(await createGroup(r));
  await r.step('cat', 'send', { chat: undefined, to: 'ann', body: 'a new direct chat' });
  await createGroup(r, { name: 'Second' });
  await r.check();
  const { chat } = await r.as('backend', 'chat.create', { chat: undefined, name: 'Old', members: ['ann', 'bob'] });
  const messages = [{ as: 'bob', as_name: 'Bob', client_msg_id: 'old', body: 'imported', ts_ms: Date.UTC(2020, 0) }];
  await r.step('backend', 'chat.import', { chat, messages });
  await r.step('bob', 'send', { body: 'back to the top' });
}

export async function erasure(r) {
  await r.open(await createGroup(r));
  const { seq } = await r.as('cat', 'send', { body: 'my address' });
  await r.step('bob', 'send', { body: 'thanks', reply_to: seq, mentions: ['cat'] });
  await r.erase('cat');
  await r.check();
}

export async function channel(r) {
  await r.open(await createGroup(r, { channel: true }));
  const first = await r.step('bob', 'send', { body: 'one' });
  const second = await r.step('bob', 'send', { body: 'two', reply_to: first.seq });
  await r.step('ann', 'read', { seq: first.seq });
  await r.step('bob', 'message.edit', { seq: first.seq, body: 'edited' });
  await r.step('bob', 'message.delete', { seq: second.seq });
  await r.step('bob', 'send', { body: 'three' });
}

export async function streams(r) {
  await r.open(await createGroup(r));
  const { seq } = await r.step('bob', 'send', { stream: true });
  await r.step('bob', 'stream.append', { seq, index: 1, text: 'Hello' });
  await r.step('bob', 'stream.append', { seq, index: 2, text: ', Ann' });
  await r.step('bob', 'stream.finish', { seq });
  const stopped = await r.as('bob', 'send', { stream: true, reply_to: seq, mentions: ['ann'] });
  await r.step('bob', 'stream.append', { seq: stopped.seq, index: 1, text: 'Once upon' });
  await r.step('ann', 'stream.stop', { seq: stopped.seq });
}

export async function metadata(r) {
  await r.open(await createGroup(r));
  const { seq } = await r.step('bob', 'send', { body: 'an offer', mentions: ['ann'], metadata: { priceCents: 100 } });
  await r.step('bob', 'chat.update', { metadata: { state: 'open' } });
  await r.step('bob', 'message.edit', { seq, metadata_only: true, metadata: { priceCents: 90 } });
}
