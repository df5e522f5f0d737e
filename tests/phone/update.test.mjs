// The reference app continues from the data of each release. See tests/data/phone/README.md.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client } from '../../web/client/node.js';
import { caller } from '../lib/level10.mjs';
import { logIn, logOut, tapSettled } from './lib/app.mjs';
import { button, message } from './lib/conversations.mjs';
import { filesWith, storedFiles } from './lib/media.mjs';
import {
  ACME,
  largeFile,
  RELEASES,
  SINCE_1_4,
  SINCE_1_5,
  SINCE_2_0,
  seeOldChat,
  startUpdated,
} from './lib/releases.mjs';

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

  test(`the data of ${release} stays with its tenant if the secure store loses the login`, async (t) => {
    const set = await startUpdated(t, release, 'plain');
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
}

for (const release of SINCE_1_4) {
  test(`the app sends the file that ${release} has left on the disk, and removes it from the outbox`, async (t) => {
    const set = await startUpdated(t, release, 'plain');
    const { phone } = set;
    await seeOldChat(phone, 'bob');
    const outbox = storedFiles(phone, 'outbox');
    assert.equal(outbox.length, 1);
    assert.deepEqual(filesWith(phone, 'The notes'), outbox, 'no other file has the content');
    assert.deepEqual(filesWith(phone, btoa('The notes')), [], 'the database has no copy');
    await phone.setOnline(true);
    await assertDelivered(t, set);
    await phone.until('the outbox has no file', () => storedFiles(phone, 'outbox').length === 0);
  });

  test(`the app keeps the cleared chat of ${release}, and sends its vote`, async (t) => {
    const { server, phone, pollChat } = await startUpdated(t, release, 'plain');
    await phone.see({ testID: 'chat-dan' });
    assert.equal(phone.find({ testID: 'chat-cat' }), undefined);
    await tapSettled(phone, { testID: 'chat-dan' });
    assert.ok((await phone.see({ role: 'checkbox', label: /^Soup, 1 vote/ })).state.checked);

    await phone.setOnline(true);
    const call = async (user, type, fields) => (await server.call(server.token(user, ACME), type, fields)).frame;
    const votes = async () => (await call('dan', 'history', { chat: pollChat })).messages[0].reactions;
    assert.deepEqual(await phone.until('the server has the vote', votes), [{ reaction: '2️⃣', count: 1 }]);
    await call('cat', 'send', { to: 'ann', client_msg_id: 'later', body: 'Later' });
    await phone.pressBack();
    await tapSettled(phone, { testID: 'chat-cat' });
    await phone.see(message('Later'));
    assert.equal(phone.find(message('Cleared')), undefined);
  });
}

for (const release of SINCE_1_5) {
  test(`the app keeps the channel vote of ${release}, and follows its change on another device`, async (t) => {
    const { phone, chat } = await startUpdated(t, release, 'channel');
    const option = (label, checked) => ({ role: 'checkbox', label, where: ({ state }) => state.checked === checked });
    await tapSettled(phone, { testID: `chat-${chat}` });
    await phone.see(option(/^Soup, 1 vote/, true));
    await phone.setOnline(true);
    await phone.see(option(/^Pizza, 1 vote/, true));
    await phone.see(option(/^Soup/, false));
  });

  test(`the app continues the large download of ${release}`, async (t) => {
    const { phone } = await startUpdated(t, release, 'channel', { isOnline: true });
    const storedBytes = statSync(join(phone.folder, storedFiles(phone, 'cache')[0])).size;
    assert.ok(storedBytes > 0);
    await tapSettled(phone, { testID: 'chat-gus' });
    await tapSettled(phone, button(/^plan\.pdf/));
    const { bytes } = await phone.until('it opens', () => phone.viewedFiles[0]);
    assert.ok(bytes.equals(largeFile()), 'the file differs');
    const downloads = phone.requests.filter(({ method }) => method === 'GET');
    assert.equal(
      downloads.reduce((sum, { received }) => sum + received, 0),
      bytes.length - storedBytes,
    );
  });
}

for (const release of SINCE_2_0) {
  test(`the app shows the annotations and the agent's message of ${release}, and sends its click`, async (t) => {
    const { server, phone, chat, card } = await startUpdated(t, release, 'annotations');
    await tapSettled(phone, { testID: 'chat-ivy' });
    for (const query of [message('See you tomorrow'), 'via Calendar', message('Approve')]) await phone.see(query);
    assert.doesNotMatch(phone.text, /edited/);
    assert.ok(phone.find(button('Decline')).state.disabled);

    await phone.setOnline(true);
    const ivy = caller(server, server.token('ivy', ACME));
    const click = async () => (await ivy('history', { chat })).messages.find(({ body }) => body === 'Approve');
    const { metadata, quote } = await phone.until('the server has the click', click);
    assert.deepEqual([metadata, quote.seq], [{ 'parley.button': 'approve' }, card]);
  });

  test(`the app lists the ended chat of ${release} only after a rejoin, without its messages`, async (t) => {
    const { server, phone, ended } = await startUpdated(t, release, 'annotations');
    const row = { testID: `chat-${ended}` };
    await phone.see({ testID: 'chat-ivy' });
    assert.equal(phone.find(row), undefined);

    await phone.setOnline(true);
    const ivy = caller(server, server.token('ivy', ACME));
    await ivy('chat.add', { chat: ended, members: ['hal'] });
    await ivy('send', { chat: ended, body: 'Later' });
    await tapSettled(phone, row);
    await phone.see(message('Later'));
    assert.equal(phone.find(message('Cleared')), undefined);
  });
}
