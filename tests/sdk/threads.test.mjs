// Threads against a real server: each SDK with the option, and each SDK of the previous release without it.
import { after, before, test } from 'node:test';
import { Client } from '../../web/client/node.js';
import { threads } from '../../web/client/threads/index.js';
import { startServer } from '../lib/server.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { needs, oldDriver, PREVIOUS } from './lib/releases.mjs';

const { release, commit } = PREVIOUS;

let server;
let ann;
before(async () => {
  server = await startServer();
  ann = new Client({ url: server.wsUrl, user: 'ann', token: () => server.token('ann'), threads });
  await ann.connect();
});
after(() => ann.close().then(() => server.stop()));

const bodies = (...texts) => texts.map((body) => ({ body }));
const CREATED = { kind: 'created' };

/** Starts a driver whose user has written a root in a new group, in which one later message is unread. */
async function setUp(t, command, user, hasThreads = true) {
  const app = new LiveDriver(command, server, user);
  app.threads = hasThreads;
  t.after(() => app.kill());
  app.start();
  const { chat } = await ann.createGroup('Team', [user]);
  await app.shows({ connection: 'online', chats: [{ chat }] });
  const { seq: thread } = await app.call('send', { chat, body: 'root' });
  await ann.send({ chat, body: 'room' });
  return { app, chat, thread };
}

for (const [sdk, build] of Object.entries(DRIVERS)) {
  test(`the ${sdk} SDK follows, reads and answers a thread`, async (t) => {
    const { app, chat, thread } = await setUp(t, await build(), sdk);
    const room = (unread, body) => [{ unread, mentions: 0, last: { body } }];
    await ann.replyInThread({ chat, thread, body: 'one', mentions: [sdk] });
    await app.call('open', { chat });
    await app.shows({
      messages: [CREATED, { body: 'root', replies: 1 }, { body: 'room' }],
      chats: room(1, 'room'),
      thread_unread: { threads: 1, mentions: 1 },
    });

    await app.kill();
    const { seq } = await ann.replyInThread({ chat, thread, body: 'two' });
    await ann.remove(chat, seq);
    app.start();
    await app.call('open', { chat, thread });
    await app.shows({
      root: { replies: 2, deleted_replies: 1 },
      messages: [{ body: 'one', thread_only: true }, { deleted: true }],
      threads: [{ chat, thread, last_seq: seq, unread: 1 }],
    });
    await app.call('read_thread', { chat, thread });
    await app.call('reply_in_thread', { chat, thread, body: 'mine' });
    await app.shows({ threads: [{ last_seq: seq + 2, read_seq: seq + 2, unread: 0 }], chats: room(1, 'room') });

    await app.call('follow_thread', { chat, thread, off: true });
    await app.shows({ threads: [] });
    await app.call('reply_in_thread', { chat, thread, body: 'both', also_to_chat: true });
    await ann.replyInThread({ chat, thread, body: 'last' });
    await app.call('open', { chat });
    const state = { messages: [CREATED, ...bodies('root', 'room', 'both')], threads: [{ thread, unread: 1 }] };
    await app.shows({ ...state, chats: room(0, 'both') });

    const fresh = new LiveDriver(await build(), server, sdk);
    fresh.threads = true;
    t.after(() => fresh.kill());
    fresh.start();
    await fresh.call('open', { chat });
    await fresh.shows(state);
    await ann.removeMembers(chat, [sdk]);
    for (const device of [app, fresh]) await device.shows({ threads: [] });
  });

  test(`without the option, the ${sdk} SDK of ${release} shows thread-only replies`, needs(commit), async (t) => {
    const user = `old-${sdk}`;
    const { app, chat, thread } = await setUp(t, await oldDriver(commit, sdk), user, false);
    await app.call('open', { chat });
    await ann.replyInThread({ chat, thread, body: 'one', mentions: [user] });
    const other = new Client({ url: server.wsUrl, user, token: () => server.token(user), threads });
    t.after(() => other.close());
    await other.connect();
    await other.replyInThread({ chat, thread, body: 'mine' });
    const messages = [CREATED, { body: 'root', replies: 2 }, ...bodies('room', 'one', 'mine')];
    await app.shows({ messages, chats: [{ unread: 1, mentions: 0 }] });
    await ann.send({ chat, body: 'more' });
    await app.shows({ chats: [{ unread: 2 }] });
    const { seq } = await ann.replyInThread({ chat, thread, body: 'two' });
    await app.shows({ messages: [...messages.map(() => ({})), ...bodies('more', 'two')] });
    await app.call('read', { chat, seq });
    await app.shows({ chats: [{ unread: 0 }] });

    // The device needs this chat's summary while its newest entry is a reply.
    await app.kill();
    const { chat: late } = await ann.createGroup('Late', ['bob']);
    const root = await ann.send({ chat: late, body: 'root' });
    await ann.addMembers(late, [user]);
    await ann.replyInThread({ chat: late, thread: root.seq, body: 'reply' });
    app.start();
    await app.shows({ chats: [{ title: 'Late', member_count: 3, unread: 0 }, {}] });
  });
}
