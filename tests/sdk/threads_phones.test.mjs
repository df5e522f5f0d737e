// The phone SDKs' threads and their notifications, in a plain chat and in an encrypted one, against a real server.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { encryption } from '../../web/client/encryption/node.js';
import { Client } from '../../web/client/node.js';
import { threads } from '../../web/client/threads/index.js';
import { until } from '../lib/cluster.mjs';
import { encryptionDriver, PHONE_SDKS, Phone } from './lib/encrypted_members.mjs';
import { setUp } from './lib/sandbox.mjs';
import { wiretap } from './lib/wiretap.mjs';

process.env.PARLEY_THREADS = '1'; // for the drivers

const CANARY = 'canary';
const marked = (...topics) => topics.map((topic) => `${CANARY} ${topic}`);

async function yields(what, load, expected) {
  let actual;
  const matches = async () => isDeepStrictEqual((actual = await load()), expected);
  await until(what, matches, undefined, () => JSON.stringify(actual));
}

for (const sdk of PHONE_SDKS)
  for (const encrypted of [false, true])
    test(`the ${sdk} SDK acts on a thread's notification in ${encrypted ? 'an encrypted' : 'a plain'} chat`, async (t) => {
      const [command, { server }] = await Promise.all([
        encryptionDriver(sdk),
        setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' }),
      ]);
      const site = await wiretap(t, server);
      const token = () => site.token('bob');
      const bob = new Client({ url: site.url, user: 'bob', token, encryption: encryption(), threads });
      t.after(() => bob.close());
      await bob.connect();
      const [ann] = await Promise.all([Phone.start(t, command, site, 'ann'), bob.encryption.loaded()]);
      const { chat } = await bob.createGroup('Team', ['ann'], { encrypted });
      await ann.shows({ chats: [{ title: 'Team' }] });
      const { seq: thread } = await ann.call('send', { chat, body: `${CANARY} root` });
      const { seq } = await bob.replyInThread({ chat, thread, body: `${CANARY} reply` });
      await bob.send({ chat, body: `${CANARY} room` });
      await ann.shows({ threads: [{ thread, unread: 1 }], chats: [{ unread: 1 }] });

      if (encrypted) await until('the app has stored the preview keys', () => existsSync(`${ann.file}.preview`));
      const payload = { chat_id: chat, seq: `${seq}`, thread: `${thread}` };
      const previews = async () => (await ann.call('push_fetch', { payload })).messages.map(({ body }) => body);
      await yields('the notification has both texts', previews, marked('reply', 'room'));
      await ann.call('push_read', { payload });
      await ann.shows({ threads: [{ thread, unread: 0 }], chats: [{ unread: 1 }] });
      await yields('the notification lacks the read reply', previews, marked('room'));

      await ann.call('push_reply', { payload, body: `${CANARY} from the notification` });
      await ann.call('open', { chat, thread });
      await ann.shows({ messages: [{ seq }, { thread_only: true, quote: { seq } }] });
      await ann.call('reply_in_thread', { chat, thread, body: `${CANARY} from the app` });
      const replies = marked('reply', 'from the notification', 'from the app');
      const stored = async () => (await bob.history(chat, { thread })).messages.slice(1).map(({ body }) => body);
      await yields('bob reads the replies', stored, replies);
      await ann.shows({
        root: { body: `${CANARY} root`, replies: 3 },
        messages: replies.map((body) => ({ body, thread_only: true })),
        chats: [{ unread: 1, last: { body: `${CANARY} room` } }],
      });

      const active = await ann.call('active_threads', { chat });
      assert.deepEqual(
        active.threads.map((item) => [item.thread, item.following]),
        [[thread, true]],
      );
      await ann.call('search', { chat, query: '', sender: 'bob', exclude: `"${CANARY} room"` });
      await ann.shows({ search_pages: [{ messages: [{ seq }] }] });
      await ann.call('mark_unread', { chat, seq: thread });
      await ann.shows({ chats: [{ marked_unread: true, unread_seq: thread, unread: 1 }] });
      assert.equal(site.hasSeen(CANARY), !encrypted);
    });
