// Tests a community's defences: the policy `blocks_everywhere`, a ban that cleans up, and removing a reaction
// (docs/guides/blocking.md and moderation.md).
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { fakeTime } from '../lib/fake_time.mjs';
import { startServer } from '../lib/server.mjs';
import { Gateway, apns, environment } from '../push/lib.mjs';

const clock = fakeTime();
const undelivered = [];
const keys = {};
let gateway, server, backend;

const post = async (token, type, fields) =>
  (await server.call(token, type, { client_msg_id: randomUUID(), ...fields })).frame;
/** Sends a request as a user. `keys.admin` and the like act as their own user. */
const ask = (who, type, fields) =>
  post(Object.values(keys).includes(who) ? who : server.token(who, { seconds: 86400 }), type, fields);
async function call(who, type, fields) {
  const frame = await ask(who, type, fields);
  assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
  return frame;
}

/** Returns user IDs that no other test has. */
function users(...names) {
  const suffix = randomBytes(4).toString('hex');
  return names.map((name) => `${name}-${suffix}`);
}

const summary = async (user, chat) => (await call(user, 'chats', {})).chats?.find((one) => one.chat === chat);
const awaitSummary = (user, chat, check = () => true) =>
  server.until(`${user} lists ${chat}`, async () => {
    const found = await summary(user, chat);
    return found && check(found) && found;
  });

/** Returns the user's only followed thread, once it has the reply `seq`. */
const threadAfter = (user, seq) =>
  server.until(`${user} has the reply ${seq}`, async () =>
    (await call(user, 'threads', {})).threads?.find(({ last_seq }) => last_seq >= seq),
  );

before(async () => {
  gateway = await Gateway.open(() => ({ status: 200 }));
  backend = createServer(async (request, response) => {
    const parts = await request.toArray().catch(() => null);
    if (!parts) return;
    const { chat, events } = JSON.parse(Buffer.concat(parts));
    undelivered.push(...events.map(({ user }) => `${chat} ${user}`));
    response.end();
  });
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  const push = Object.entries(
    environment({
      ...apns(gateway),
      chat_ids: 'on',
      per_chat: 'on',
      default_previews: 'on',
      allow: '127.0.0.0/8 ::1/128',
    }),
  );
  const settings = Object.fromEntries(push.filter(([name]) => name.startsWith('PARLEY_PUSH_')));
  server = await startServer({
    wrap: clock.wrap,
    settings: { ...settings, EDGE_REACTIONS: 'any', EDGE_RATE: 10000, EDGE_BURST: 10000 },
  });
  keys.admin = server.command('key', 'make', 'admin', '--rights', 'read,send,manage,as,users,export,erase,admin');
  keys.cleaner = server.command('key', 'make', 'cleaner', '--rights', 'send,users,admin');
  writeFileSync(join(server.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  const hook = [`url = "http://127.0.0.1:${backend.address().port}"`, 'secret_file = hook.key', 'undelivered = 3600'];
  appendFileSync(join(server.data, 'cluster.conf'), `hook\n    app\n${hook.map((s) => `        ${s}\n`).join('')}`);
  await server.restart();
});

after(async () => {
  await server?.stop();
  gateway?.close();
  backend?.closeAllConnections();
  backend?.close();
});

/** Registers an offline phone. The result sends a marker, and returns true if the chat has caused a notification. */
async function phoneOf(user) {
  const token = randomBytes(32).toString('hex');
  const phone = new Client(server, user, { device: 'phone' });
  await phone.start();
  await phone.request('device.push', { platform: 'apns', token }).finally(() => phone.stop());
  const has = (chat) => gateway.requests.some(({ path, body }) => path.endsWith(token) && body.includes(chat));
  return async (chat) => {
    const marker = await call(keys.admin, 'send', { to: user, body: 'marker' });
    await server.until('the marker is announced', () => has(marker.chat));
    return has(chat);
  };
}

describe('a block', { concurrency: true }, () => {
  for (const channel of [false, true]) {
    const kind = channel ? 'channel' : 'group';

    test(`makes the blocked user's ${kind} a silent request, also after a decline`, async () => {
      const [kim, lou] = users('kim', 'lou');
      const rang = await phoneOf(kim);
      await call(kim, 'send', { to: lou, body: 'we know each other' });
      await call(kim, 'block', { user: lou });
      const { chat } = await call(lou, 'chat.create', { channel, members: [kim] });
      await awaitSummary(kim, chat, ({ request }) => request);
      await call(kim, 'chat.answer', { chat, verdict: 'decline' });
      await server.until('the request is gone', async () => !(await summary(kim, chat))?.request);
      await call(lou, 'chat.add', { chat, members: [kim] });
      await call(lou, 'send', { chat, body: 'still here', mentions: [kim] });
      await awaitSummary(kim, chat, ({ request, unread }) => request && unread > 0);
      assert.equal(await rang(chat), false);
    });

    test(`leaves it clear who has sent the request for a ${kind}`, async () => {
      const [kim, lou, ann] = users('kim', 'lou', 'ann');
      await call(kim, 'settings', { requests: true });
      const { chat } = await call(lou, 'chat.create', { name: 'Club', channel, members: [ann] });
      await call(lou, 'chat.role', { chat, user: ann, role: 'admin' });
      for (const adder of [ann, lou]) {
        await call(adder, 'chat.add', { chat, members: [kim] });
        const { authors } = await awaitSummary(kim, chat, ({ request }) => request);
        assert.deepEqual(authors, { name_by: lou, request_by: adder });
        assert.deepEqual((await call(kim, 'heads', { chats: [chat] })).chats[0].authors, authors);
        await call(kim, 'chat.answer', { chat, verdict: 'decline' });
        await server.until('the request is gone', async () => !(await summary(kim, chat))?.request);
        assert.equal((await summary(kim, chat))?.authors?.request_by, undefined);
      }
    });

    for (const isBlocked of [true, false]) {
      test(`${isBlocked ? 'silences' : 'is needed to silence'} mentions and replies in a shared ${kind}`, async () => {
        const [kim, lou, ann] = users('kim', 'lou', 'ann');
        const rang = await phoneOf(kim);
        await call(kim, 'block', { user: isBlocked ? lou : 'somebody' });
        const { chat } = await call(ann, 'chat.create', { channel, members: [kim, lou] });
        await call(ann, 'chat.rules', { chat, post: 'member' });
        const root = await call(kim, 'send', { chat, body: 'a question' });
        await call(lou, 'send', {
          chat,
          body: 'in the thread',
          reply_to: root.seq,
          thread_only: true,
          mentions: [kim],
        });
        await call(lou, 'send', { chat, body: 'in the room', mentions: [kim] });
        const thread = await threadAfter(kim, root.seq + 1);
        assert.deepEqual([thread.unread ?? 0, thread.mentions ?? 0], isBlocked ? [0, 0] : [1, 1]);
        await server.until('the post has arrived', async () => (await call(kim, 'unread', {})).unread > 0);
        assert.equal((await summary(kim, chat)).mentions ?? 0, isBlocked ? 0 : 1);
        if (isBlocked) assert.equal(await rang(chat), false);
        else await server.until('the phone rings', () => rang(chat));
      });
    }
  }

  test("keeps the user's replies out of a thread's counts, also after an edit and among other replies", async () => {
    const [kim, lou, ann] = users('kim', 'lou', 'ann');
    await call(kim, 'block', { user: lou });
    const { chat } = await call(ann, 'chat.create', { members: [kim, lou] });
    const root = await call(ann, 'send', { chat, body: 'a question' });
    const reply = async (user, mentions) =>
      (await call(user, 'send', { chat, body: 'a reply', reply_to: root.seq, thread_only: true, mentions })).seq;
    const countsAfter = async (seq) => {
      const { unread = 0, mentions = 0 } = await threadAfter(kim, seq);
      const { threads = 0, thread_mentions = 0 } = await call(kim, 'unread', {});
      return [unread, mentions, threads, thread_mentions];
    };
    await reply(lou, [kim]);
    const plain = await reply(lou, []);
    assert.deepEqual(await countsAfter(plain), [0, 0, 0, 0]);
    await call(lou, 'message.edit', { chat, seq: plain, body: 'an insult', mentions: [kim] });
    assert.deepEqual(await countsAfter(await reply(ann, [])), [1, 0, 1, 0]);
    await reply(ann, [kim]);
    assert.deepEqual(await countsAfter(await reply(lou, [kim])), [2, 1, 1, 1]);
  });

  /** Kim subscribes to a channel in which Lou, whom she has blocked, may post. */
  async function sharedChannel() {
    const [kim, lou, ann] = users('kim', 'lou', 'ann');
    const rang = await phoneOf(kim);
    await call(kim, 'block', { user: lou });
    const { chat } = await call(ann, 'chat.create', { channel: true, members: [kim, lou] });
    await call(ann, 'chat.rules', { chat, post: 'member', mention_all: 'member' });
    await awaitSummary(kim, chat);
    return { kim, lou, ann, chat, rang };
  }

  test("keeps a channel archived, and its notification for another user's post", async () => {
    const { kim, lou, ann, chat, rang } = await sharedChannel();
    await call(kim, 'chat.archive', { chat });
    await call(lou, 'send', { chat, body: 'first' });
    await server.until('the archived channel has the post', async () => {
      const { chats = [] } = await call(kim, 'chats', { archived: true });
      return chats.some((one) => one.chat === chat && one.unread > 0);
    });
    assert.equal(await rang(chat), false);
    await call(ann, 'send', { chat, body: 'second' });
    await server.until('the phone rings', () => rang(chat));
  });

  test('silences an announcement in a muted channel, also when another post follows it', async () => {
    const { kim, lou, ann, chat, rang } = await sharedChannel();
    await call(kim, 'chat.mute', { chat, until_ms: Date.now() + 86_400_000 });
    await call(ann, 'send', { chat, body: 'starts a pass, so that the next one covers two posts' });
    await awaitSummary(kim, chat, ({ unread }) => unread === 1);
    await call(lou, 'send', { chat, body: 'all of you', mention_all: true });
    await call(ann, 'send', { chat, body: 'later' });
    await server.until('the notice has arrived', async () => (await summary(kim, chat)).mentions === 1);
    assert.equal(await rang(chat), false);
  });

  test("announces another user's post although blocked users have written last", async () => {
    const { kim, lou, ann, chat, rang } = await sharedChannel();
    const [max] = users('max');
    await call(kim, 'block', { user: max });
    await call(ann, 'chat.add', { chat, members: [max] });
    const { seq } = await call(ann, 'send', { chat, body: 'uses up the notice until the next read' });
    await server.until('the phone rings', () => rang(chat));
    await call(ann, 'send', { chat, body: 'Welcome' });
    for (const user of [lou, max, lou]) await call(user, 'send', { chat, body: 'Insult' });
    await call(kim, 'read', { chat, seq });
    await server.until('the phone shows the post', () => rang('Welcome'));
    assert.equal(await rang('Insult'), false);
  });

  test("announces another user's announcement in a muted channel although a blocked user's follows it", async () => {
    const { kim, lou, ann, chat, rang } = await sharedChannel();
    await call(kim, 'chat.mute', { chat, until_ms: Date.now() + 86_400_000 });
    await call(ann, 'send', { chat, body: 'starts a pass, so that the next one covers all posts' });
    await awaitSummary(kim, chat, ({ unread }) => unread === 1);
    const { seq } = await call(ann, 'send', { chat, body: 'Meeting', mention_all: true });
    await call(ann, 'send', { chat, body: 'later' });
    await call(lou, 'send', { chat, body: 'Insult', mention_all: true });
    await server.until('the notification names the announcement', () => rang(`"${chat}","seq":${seq}`));
  });

  test("silences a post although its author's next one is deleted", async () => {
    const { kim, lou, chat, rang } = await sharedChannel();
    const unread = async () => (await call(kim, 'unread', {})).unread;
    await call(lou, 'send', { chat, body: 'starts a pass, so that the next one follows the deletion' });
    await server.until('the first notice has arrived', unread);
    await call(lou, 'send', { chat, body: 'stays' });
    const { seq } = await call(lou, 'send', { chat, body: 'goes' });
    await call(lou, 'message.delete', { chat, seq });
    await server.until('the second notice has arrived', async () => (await unread()) > 1);
    assert.equal(await rang(chat), false);
  });

  test('looks like an unanswered request to the blocked user', async () => {
    /** Returns all that the adder can learn, after the other user has fetched and read everything. */
    async function viewOfAdder(prepare) {
      const [kim, lou] = users('kim', 'lou');
      await prepare(kim, lou);
      const [adder, reader] = [lou, kim].map((user) => new Client(server, user, { features: ['requests'] }));
      await Promise.all([adder.start(), reader.start()]);
      try {
        const created = await call(lou, 'chat.create', { name: 'Room', members: [kim] });
        const { chat } = created;
        await awaitSummary(kim, chat, ({ request }) => request);
        const sent = await call(lou, 'send', { chat, body: 'hello' });
        await server.until('the message is acked', () => reader.entries.some(({ body }) => body === 'hello'));
        await call(kim, 'read', { chat, seq: sent.seq });
        const view = [created, sent, await ask(lou, 'chat.add', { chat, members: [kim] })];
        for (const type of ['members', 'who', 'history', 'chat.get'])
          view.push(await ask(lou, type, { chat, seq: sent.seq }));
        view.push(
          (await call(keys.admin, 'user.export', { user: lou })).state,
          await ask(lou, 'cards', { users: [kim] }),
        );
        const varies = /_ms$|^(client_msg_id|message_id|era|cursor_era)$/;
        const text = JSON.stringify(view, (name, value) => (varies.test(name) ? 0 : value));
        return JSON.parse(text.replaceAll(chat, 'room').replaceAll(kim, 'kim').replaceAll(lou, 'lou'));
      } finally {
        adder.stop();
        reader.stop();
      }
    }
    const blocked = await viewOfAdder((kim, lou) => call(kim, 'block', { user: lou }));
    assert.deepEqual(blocked, await viewOfAdder((kim) => call(kim, 'settings', { requests: true })));
  });

  test("leaves the application's own chats alone, but not those that it relays", async () => {
    const [kim, lou] = users('kim', 'lou');
    await call(kim, 'settings', { requests: true });
    for (const as of [undefined, lou]) {
      const chats = [
        await call(keys.admin, 'send', { as, to: kim, body: 'hello' }),
        await call(keys.admin, 'chat.create', { as, members: [kim] }),
        await call(keys.admin, 'chat.create', { as, members: [kim], channel: true }),
      ];
      for (const { chat } of chats) assert.equal((await awaitSummary(kim, chat)).request, as && true);
    }
  });
});

describe('a ban with delete_messages', () => {
  const messagesOf = async (chat) =>
    (await call(keys.admin, 'history', { chat, limit: 100 })).messages.filter(({ kind }) => kind === 'text');
  /** Returns the texts and reactions that the chat still has. */
  const contentOf = async (chat) =>
    (await messagesOf(chat)).flatMap(({ body, reactions = [] }) =>
      [body ?? [], reactions.map((r) => `${r.reaction}:${r.count}`)].flat(),
    );
  const isListed = async (chat) => (await call(keys.admin, 'chat.get', { chat })).rules.listed === 'on';
  async function listedRoom(owner, members) {
    const { chat } = await call(owner, 'chat.create', { name: 'Room', members });
    await call(owner, 'chat.rules', { chat, join: 'anyone', listed: 'on' });
    assert.ok(await isListed(chat));
    return chat;
  }

  test("deletes the user's messages and reactions everywhere, and keeps the rest", async () => {
    const [eve, ann] = users('eve', 'ann');
    const chats = [
      await call(ann, 'send', { to: eve, body: 'hello' }),
      await call(ann, 'chat.create', { members: [eve] }),
      await call(ann, 'chat.create', { members: [eve], channel: true }),
    ].map(({ chat }) => chat);
    await call(ann, 'chat.rules', { chat: chats[2], post: 'member' });
    const vote = '1\ufe0f\u20e3';
    for (const chat of chats) {
      const { seq } = await call(ann, 'send', { chat, body: 'mine' });
      await call(ann, 'message.react', { chat, seq, reaction: 'a' });
      for (const reaction of ['a', 'spam.example']) await call(eve, 'message.react', { chat, seq, reaction });
      const poll = await call(ann, 'send', { chat, body: 'poll', poll: { options: 2 } });
      await call(eve, 'message.react', { chat, seq: poll.seq, reaction: vote });
      const threat = await call(eve, 'send', { chat, body: 'threat' });
      await call(ann, 'report', { chat, seq: threat.seq });
    }
    await call(ann, 'block', { user: eve });
    await call(eve, 'chat.leave', { chat: chats[1] });

    await call(keys.admin, 'user.ban', { user: eve });
    assert.ok((await contentOf(chats[0])).includes('threat'));
    await call(keys.admin, 'user.ban', { user: eve, delete_messages: true });
    for (const chat of chats) {
      const rest = [...(chat === chats[0] ? ['hello'] : []), 'mine', 'a:1', 'poll', `${vote}:1`];
      await server.until('the chat is clean', async () => (await contentOf(chat)).length <= rest.length);
      assert.deepEqual(await contentOf(chat), rest);
    }
    const { reports } = await call(keys.admin, 'reports', {});
    assert.deepEqual(
      reports.filter(({ chat }) => chats.includes(chat)).map(({ message }) => message.body),
      Array(3).fill('threat'),
    );
    const { messages } = await call(ann, 'history', { chat: chats[1] });
    const later = messages.slice(messages.findIndex(({ kind }) => kind === 'left') + 1);
    assert.deepEqual(later.map(({ kind, sender, by_admin }) => [kind, sender, by_admin]).sort(), [
      [undefined, undefined, undefined],
      [undefined, undefined, undefined],
      ['deleted', 'app', true],
    ]);
  });

  test("leaves none of the user's reactions in the history, but delivers their removal", async (t) => {
    const [eve, ann] = users('eve', 'ann');
    const { chat } = await call(ann, 'chat.create', { members: [eve] });
    const { seq } = await call(ann, 'send', { chat, body: 'text' });
    const device = new Client(server, ann, { features: ['edits'] });
    t.after(() => device.stop());
    await device.start();
    const react = (who, reaction, fields) => call(who, 'message.react', { chat, seq, reaction, ...fields });
    await react(ann, 'fine');
    for (const reaction of ['spam.stays', 'spam.taken', 'spam.moderated']) await react(eve, reaction);
    await react(eve, 'spam.stays', { off: true, client_msg_id: '0' }); // the clean-up finds this request first
    await react(eve, 'spam.stays');
    await react(eve, 'spam.taken', { off: true });
    await react(ann, 'spam.moderated', { off: true, user: eve });

    await call(keys.admin, 'user.ban', { user: eve, delete_messages: true });
    const delivered = () => device.entries.filter(({ reaction }) => reaction === 'spam.stays');
    await server.until('the removal has arrived', () => delivered().length === 4);
    const { messages } = await call(ann, 'history', { chat });
    assert.doesNotMatch(JSON.stringify(messages), /spam/);
    assert.equal(messages.filter(({ reaction }) => reaction === 'fine').length, 1);
  });

  test('removes the reactions from the time when a group was a channel', async () => {
    const [eve, ann] = users('eve', 'ann');
    const { chat } = await call(ann, 'chat.create', { members: [eve], channel: true });
    const posts = Array.from({ length: 15 }, (_, i) => `post ${i}`); // their reactions exceed one step
    for (const body of posts) {
      const { seq } = await call(ann, 'send', { chat, body });
      for (const reaction of ['a', 'b', 'c']) await call(eve, 'message.react', { chat, seq, reaction });
    }
    await call(ann, 'chat.convert', { chat, channel: false });
    await call(keys.admin, 'user.ban', { user: eve, delete_messages: true });
    await server.until('the chat is clean', async () => (await contentOf(chat)).length <= posts.length);
    assert.deepEqual(await contentOf(chat), posts);
  });

  for (const [what, key, type, fields, unlists] of [
    ['unlists the rooms that only the user runs', 'admin', 'user.ban', { delete_messages: true }, true],
    ['unlists nothing without the permission manage', 'cleaner', 'user.ban', { delete_messages: true }, false],
    ['is not needed for an erasure to unlist them', 'admin', 'user.erase', {}, true],
  ]) {
    test(what, async () => {
      const [eve, ann] = users('eve', 'ann');
      const rooms = [await listedRoom(eve, [ann]), await listedRoom(eve, [ann]), await listedRoom(ann, [eve])];
      await call(eve, 'chat.role', { chat: rooms[1], user: ann, role: 'admin' });
      for (const chat of rooms) await call(eve, 'send', { chat, body: 'spam' });
      await call(keys[key], type, { user: eve, ...fields });
      for (const chat of rooms)
        await server.until('the room is clean', async () => (await contentOf(chat)).length === 0);
      assert.deepEqual(await Promise.all(rooms.map(isListed)), [!unlists, true, true]);
    });
  }

  test('rejects a time without a deletion, and a lifting without a time', async () => {
    for (const fields of [{ delete_until_ms: 1 }, { off: true, delete_messages: true }]) {
      assert.equal((await ask(keys.admin, 'user.ban', { user: 'eve', ...fields })).name, 'invalid');
    }
  });
});

test("an admin removes another user's reaction, but no vote", async () => {
  const [ann, bob, eve] = users('ann', 'bob', 'eve');
  for (const channel of [false, true]) {
    const { chat } = await call(ann, 'chat.create', { channel, members: [bob, eve] });
    const { seq } = await call(ann, 'send', { chat, body: 'text' });
    const poll = await call(ann, 'send', { chat, body: 'poll', poll: { options: 2 } });
    const link = { chat, seq, reaction: 'spam.example' };
    const vote = { chat, seq: poll.seq, reaction: '1\ufe0f\u20e3' };
    for (const fields of [link, vote]) await call(eve, 'message.react', fields);
    assert.equal((await ask(bob, 'message.react', { ...link, off: true, user: eve })).name, 'denied');
    assert.equal((await ask(ann, 'message.react', { ...vote, off: true, user: eve })).name, 'denied');
    assert.equal((await ask(ann, 'message.react', { ...link, user: eve })).name, 'invalid');
    await call(ann, 'message.react', { ...link, off: true, user: eve });
    const { messages } = await call(ann, 'history', { chat });
    assert.deepEqual(
      [seq, poll.seq].map((at) => messages.find((m) => m.seq === at).reactions?.length),
      [undefined, 1],
    );
  }
});

test("a blocked user's message causes no undelivered event", async () => {
  const [kim, lou, ann, bob] = users('kim', 'lou', 'ann', 'bob');
  await call(kim, 'block', { user: lou });
  await call(bob, 'block', { user: 'somebody' });
  const { chat } = await call(ann, 'chat.create', { members: [bob, kim, lou] });
  await call(lou, 'send', { chat, body: 'hello' });
  clock.setOffset(2 * 3600);
  await server.restart();
  await server.until('the others are reported', () =>
    [ann, bob].every((user) => undelivered.includes(`${chat} ${user}`)),
  );
  assert.ok(!undelivered.includes(`${chat} ${kim}`));

  await call(ann, 'send', { chat, body: 'hello' });
  clock.setOffset(4 * 3600);
  await server.restart();
  await server.until('she is reported', () => undelivered.includes(`${chat} ${kim}`));
});

test("a key pays for a ban's clean-up, and can still ban without one", async (t) => {
  const own = await startServer({ settings: { EDGE_RATE: 1, EDGE_BURST: 20 } });
  t.after(() => own.stop());
  const key = own.command('key', 'make', 'backend', '--rights', 'send,manage,users,admin');
  await own.restart();
  const request = async (type, fields) => (await own.call(key, type, { client_msg_id: randomUUID(), ...fields })).frame;
  for (let i = 0; i < 300; i++) assert.ok((await request('chat.create', { members: ['eve'] })).chat);
  assert.equal((await request('user.ban', { user: 'eve', delete_messages: true })).type, 'done');
  assert.equal((await request('user.ban', { user: 'eve', delete_messages: true })).name, 'rate_limited');
  assert.equal((await request('user.ban', { user: 'eve' })).type, 'done');
});

test('the retired setting does not turn the policy off', async () => {
  await server.restart({ STORE_BLOCKS_EVERYWHERE: 'off' });
  const [kim, lou] = users('kim', 'lou');
  await call(kim, 'block', { user: lou });
  const { chat } = await call(lou, 'chat.create', { members: [kim] });
  await call(lou, 'send', { chat, body: 'hello', mentions: [kim] });
  const { request, mentions } = await awaitSummary(kim, chat, ({ unread }) => unread === 1);
  assert.deepEqual([request, mentions], [true, undefined]);
});
