// Channels, invite links and bans against a real server. After each step, a connected client must show the same as a
// client that has just logged in.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real;
let ann;
let bob;
let cat;
before(async () => {
  real = await Real.up();
  [ann, bob, cat] = await Promise.all(['ann', 'bob', 'cat'].map((user) => real.enter(user)));
});
after(async () => {
  await Promise.all([ann, bob, cat].map((client) => client.close()));
  await real.stop();
});

const lineOf = ({ seq, kind, body, deleted, reactions, replies, quote }) =>
  JSON.stringify({ seq, kind, body, deleted, reactions, replies, quote: quote?.body || undefined });

// Returns what a client shows of a chat, or undefined if the chat is not in its list.
async function viewOf(client, id) {
  if (client.chat(id)?.channel) await client.heads([id]);
  const chat = client.chats.find((one) => one.id === id);
  if (!chat) return undefined;
  const { title, channel, role, memberCount, unread, notify, rules, pinnedMessages, last } = chat;
  const messages = (await client.history(id)).messages.map(lineOf);
  return { title, channel, role, memberCount, unread, notify, rules, pinnedMessages, last: last?.body, messages };
}

async function assertAgrees(client, id) {
  const fresh = await real.enter(client.user);
  let views;
  try {
    await until(
      `${client.user}'s devices agree`,
      async () => {
        views = await Promise.all([viewOf(client, id), viewOf(fresh, id)]);
        return isDeepStrictEqual(...views);
      },
      60000,
      () => JSON.stringify(views, null, 1),
    );
  } finally {
    await fresh.close();
  }
  return views[0];
}

test('a subscriber joins by invite, follows posts and changes live, and leaves', async () => {
  const { chat } = await ann.createChannel('News');
  const first = await ann.send({ chat, body: 'before the join' });
  const { invite, inviteId } = await ann.createInvite(chat, { uses: 5 });
  const preview = await bob.peek({ invite });
  assert.deepEqual([preview.title, preview.channel, preview.role, bob.chats], ['News', true, 'none', []]);
  const joined = await bob.join({ invite });
  assert.deepEqual([joined.id, joined.role, joined.memberCount, joined.unread], [chat, 'member', 2, 0]);
  assert.equal((await bob.peek({ invite })).role, 'member');
  assert.equal((await ann.invites(chat))[0].used, 1);
  await ann.revokeInvite(chat, inviteId);
  await assert.rejects(cat.join({ invite }), { name: 'not_found' });

  const second = await ann.send({ chat, body: 'while closed' });
  await until('the notice arrives', () => bob.chat(chat).unread === 1);
  await assertAgrees(bob, chat);

  const changed = [];
  bob.on('changed', (message) => void changed.push(message));
  bob.open(chat);
  await bob.history(chat);
  await ann.send({ chat, body: 'live', replyTo: first.seq });
  await ann.edit(chat, first.seq, 'edited');
  await ann.remove(chat, second.seq);
  await ann.pin(chat, first.seq);
  await until('the pin arrives', () => bob.chat(chat).pinnedMessages.length > 0);
  // A summary can show the pin before the next batch of live posts arrives.
  await until('the deletion arrives', () => changed.some(({ deleted }) => deleted));
  assert.ok(changed.some(({ body }) => body === 'edited'));
  await until('the post arrives', () => bob.told.includes('live'));
  await bob.react(chat, first.seq, '👍');
  await bob.setNotify(chat, 'mentions');
  await bob.read(chat);
  await assert.rejects(bob.send({ chat, body: 'no', clientMsgId: 'no' }), { name: 'denied' });
  const view = await assertAgrees(bob, chat);
  assert.deepEqual([view.unread, view.notify], [0, 'mentions']);
  await assertAgrees(ann, chat);

  await bob.leave(chat);
  assert.equal(await assertAgrees(bob, chat), undefined);
  assert.deepEqual(await bob.search('edited'), []);
});

test('a deleted post leaves the unread count of a closed channel without a request', async () => {
  const { chat } = await ann.createChannel('Drafts');
  const { invite } = await ann.createInvite(chat);
  await cat.join({ invite });
  const post = await ann.send({ chat, body: 'a mistake' });
  await until('the notice arrives', () => cat.chat(chat).unread === 1 && cat.chat(chat).last?.seq === post.seq);
  await ann.remove(chat, post.seq);
  await until('the state update arrives', () => cat.chat(chat).unread === 0, 60000);
  await cat.leave(chat);
});

test('a guest watches an open room, joins it, and is slowed down, muted and banned', async () => {
  const { chat } = await ann.createChannel('Stream');
  await ann.setRules(chat, { read: 'anyone', join: 'anyone', post: 'member', slowS: 3600 });
  assert.equal((await cat.peek({ chat })).rules.read, 'anyone');
  cat.open(chat);
  await cat.history(chat);
  await ann.send({ chat, body: 'welcome' });
  await until('the guest sees the post', () => cat.told.includes('welcome'));
  assert.deepEqual(cat.chats, []);

  await cat.join({ chat });
  await cat.send({ chat, body: 'one' });
  await until('the own post arrives', () => cat.told.includes('one') && cat.pending.length === 0);
  await ann.ban(chat, 'cat', { mute: true });
  await assert.rejects(cat.react(chat, 3, '👍'), { name: 'denied' });
  assert.deepEqual(
    (await ann.bans(chat)).bans.map(({ user, mute }) => [user, mute]),
    [['cat', true]],
  );
  await ann.unban(chat, 'cat');
  await assertAgrees(cat, chat);
  cat.send({ chat, body: 'two' });
  await until('the post is delayed', () => cat.pending[0]?.delay?.name === 'rate_limited');

  await ann.ban(chat, 'cat');
  await until('the ban arrives', () => cat.chat(chat).role === 'none');
  await assert.rejects(cat.join({ chat }), { name: 'denied' });
  await ann.setRules(chat, { slowS: 0 });
  await until('slow mode is off', () => !ann.chat(chat).rules.slowS);
});

test('an open chat has no gap when it becomes a channel and a group again', async () => {
  const { chat } = await ann.createGroup('Team', ['bob']);
  await until('bob is in the group', () => bob.chat(chat));
  bob.open(chat);
  bob.told.length = 0;
  for (const kind of ['channel', 'group']) {
    await ann.convert(chat, kind);
    await ann.send({ chat, body: kind });
    await until(`the message arrives in the ${kind}`, () => bob.told.includes(kind));
    for (const client of [ann, bob]) assert.equal((await assertAgrees(client, chat)).channel, kind === 'channel');
  }
  assert.deepEqual(
    bob.told.filter((told) => told !== 'created'),
    ['rules', 'channel', 'rules', 'group'],
  );
});

test('a group is joined by invite, and a subscriber is promoted and demoted', async () => {
  const group = await ann.createGroup('Club', []);
  const { invite } = await ann.createInvite(group.chat);
  assert.deepEqual([(await bob.peek({ invite })).memberCount, bob.chat(group.chat)], [1, undefined]);
  const { title, role } = await bob.join({ invite });
  assert.deepEqual([title, role], ['Club', 'member']);
  await assertAgrees(bob, group.chat);

  const { chat } = await ann.createChannel('Staff', ['bob']);
  await until('bob is subscribed', () => bob.chat(chat));
  bob.open(chat);
  await bob.history(chat);
  for (const to of ['admin', 'member']) {
    await ann.setRole(chat, 'bob', to);
    await ann.send({ chat, body: to });
    await until(`the post arrives for the ${to}`, () => bob.told.includes(to));
    assert.equal((await assertAgrees(bob, chat)).role, to);
  }
});

test('the channel methods reject invalid arguments', async () => {
  for (const call of [ann.join({}), ann.convert('g:1', true), ann.setNotify('g:1', 'never'), ann.heads('g:1')])
    await assert.rejects(call, { name: 'invalid' });
});
