// The reference app continues from the data of each release. See tests/data/phone/README.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../../web/client/node.js';
import { logIn, logOut } from './lib/app.mjs';
import { message } from './lib/conversations.mjs';
import { ACME, RELEASES, seeOldChat, startUpdated } from './lib/releases.mjs';

async function assertDelivered(t, { server, phone, chat }) {
  await phone.see(message('Missed'));
  const bob = new Client({ url: server.url, user: 'bob', token: () => server.token('bob', ACME), file: null });
  t.after(() => bob.close());
  await bob.connect();
  await phone.until('bob has the file', () => bob.chat(chat)?.last?.body === 'Unsent file');
  const { messages } = await bob.history(chat, { messagesOnly: true });
  assert.deepEqual(
    messages.flatMap(({ body }) => body ?? []),
    ['Cached', 'Missed', 'Unsent text', 'Unsent file'],
  );
  const { seq, attachments } = messages.at(-1);
  assert.equal(await (await bob.file(chat, seq, attachments[0].ref)).text(), 'The notes');
}

for (const release of RELEASES) {
  test(`the app continues with the draft, message and file of ${release}`, async (t) => {
    const set = await startUpdated(t, release, 'plain');
    await seeOldChat(set.phone, 'bob');
    await set.phone.setOnline(true);
    await assertDelivered(t, set);
  });

  test(`the data of ${release} stays with the tenant of its expired login`, async (t) => {
    const set = await startUpdated(t, release, 'plain', { isExpired: true, isOnline: true });
    const { server } = set;
    await set.phone.see(/^This phone keeps the unsent messages and keys of ann/);
    await logIn(set.phone, server, server.token('ann'));
    await set.phone.see('No chats yet.');
    const phone = await set.phone.restart();
    await phone.see('No chats yet.');
    await logOut(phone);

    await logIn(phone, server, server.token('ann', ACME));
    await seeOldChat(phone, 'bob');
    await assertDelivered(t, { ...set, phone });
    assert.deepEqual((await server.call(server.token('ann'), 'chats', {})).frame.chats ?? [], []);
  });
}

test('the data stays with its tenant if the secure store loses the login', async (t) => {
  const set = await startUpdated(t, RELEASES.at(-1), 'plain');
  const { server } = set;
  await set.phone.see({ testID: 'chat-bob' });
  set.phone.secrets.delete('login');
  const phone = await set.phone.restart({ isOnline: true });
  await logIn(phone, server, server.token('ann'));
  await phone.see('No chats yet.');
  await logOut(phone);

  await logIn(phone, server, server.token('ann', ACME));
  await seeOldChat(phone, 'bob');
  await assertDelivered(t, { ...set, phone });
});
