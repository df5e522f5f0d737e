// Tests what the conversation screens show, and what the user can do with a message.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { button, caughtUp, INPUT, message, PNG, setUp } from './lib/conversations.mjs';
import { checkTargets } from './lib/targets.mjs';

const world = setUp();

async function openGroup(t, user, props) {
  const phone = await world.phoneOf(t, user, { height: 1400 });
  const { chat, seq } = await world.bob.createGroup('Team', [user]);
  await caughtUp(phone, chat, seq);
  await phone.setProps({ chat, ...props });
  await phone.see('bob created “Team”');
  return { phone, chat };
}

async function choose(phone, text, ...items) {
  await phone.see(message(text));
  await phone.settle();
  await phone.longPress(message(text));
  for (const item of items) await phone.tap(item);
}

async function tapSettled(phone, query) {
  await phone.see(query);
  await phone.settle();
  await phone.tap(query);
}

async function send(phone, text) {
  await phone.type(INPUT, text);
  await phone.tap(button('Send'));
}

test('the first message to a user keeps its row and the draft, at the bottom of the screen', async (t) => {
  const phone = await world.phoneOf(t, 'ann', { props: { chat: { to: 'bob' } } });
  await phone.see('No messages yet.');
  const release = phone.holdNetwork();
  await send(phone, 'Hello');
  const row = await phone.see(message('Hello'));
  await phone.type(INPUT, 'And');
  release();
  await phone.see({ label: /^You: Hello, .*delivered$/ });
  await phone.settle();
  assert.ok(phone.find(message('Hello')) === row, 'the row is not mounted again');
  assert.equal(phone.find(INPUT).text, 'And');
  assert.ok(phone.find(INPUT).box.y - row.box.y < 80);
});

test('texts, links, mentions, photos and files are shown and open', async (t) => {
  const opened = [];
  const note = (value) => void opened.push(structuredClone(value));
  const props = { services: { open: note, openLink: note }, onOpenPhoto: note, onOpenUser: note };
  const { phone, chat } = await openGroup(t, 'cat', props);
  const { bob } = world;
  const url = 'https://example.com/a';
  const metadata = { link_preview: { url, title: 'Example' } };
  await bob.send({ chat, body: `**Hi** @cat, see ${url}`, mentions: ['cat'], metadata });
  await tapSettled(phone, { role: 'link', text: url });
  await phone.performAction(message(`Hi @cat, see ${url}`), 'link 0');
  await phone.tap('Example, example.com');
  await phone.tap({ role: 'link', text: '@cat' });
  assert.deepEqual(opened.splice(0), [url, url, url, { user: 'cat' }]);

  const body = '# Plan\n\n3. one\n4. two $x^2$\n\n|a|b|\n|-|-|\n|c|d|\n\n```\nmake\n```\n<b>raw</b>';
  await bob.send({ chat, body, contentType: 'text/markdown' });
  await phone.see({ role: 'heading', text: 'Plan' });
  assert.match(phone.text, /3\.\none\n4\.\ntwo \$x\^2\$\na\nb\nc\nd\nmake\n<b>raw<\/b>/);

  const links = '[here](https://a.example) [here](https://b.example) [call](tel:1) [run](javascript:1)';
  await bob.send({ chat, body: links, contentType: 'text/markdown' });
  const actions = (await phone.see(message('here here call run'))).props.accessibilityActions;
  assert.equal(actions.map(({ label }) => label).join(), 'Message options,Open here (1),Open here (2)');

  await bob.send({
    chat,
    body: `${'|a'.repeat(30)}\n${'|-'.repeat(30)}${'\n|b'.repeat(20)}`,
    contentType: 'text/markdown',
  });
  await phone.see({ text: /^a \| a \| / });

  const outline = Array.from({ length: 10 }, (_, i) => `${'  '.repeat(i)}- level ${i}`).join('\n');
  await bob.send({ chat, body: outline, contentType: 'text/markdown' });
  const deepest = await phone.see({ text: /^level 5\n.*level 9$/s });
  assert.equal(deepest.box.x - phone.find('level 0').box.x, 80, 'the indentation ends');
  for (let view = phone.find('level 4').parent; view.role !== 'article'; view = view.parent)
    assert.ok(view.props.flexDirection !== 'row' || view.text === '•\nlevel 4', 'no row is inside another');

  const upload = (bytes, name, contentType) => bob.upload({ chat }, bytes, { name, contentType });
  const full = await upload(Buffer.concat([PNG, Buffer.alloc(9)]), 'view.png', 'image/png');
  const small = { ...(await upload(PNG, '', 'image/png')), preview: true };
  const song = await upload(Buffer.from('la'), 'song.mp3', 'audio/mpeg');
  const { seq } = await bob.send({ chat, attachments: [{ ...full, width: 200, height: 100 }, small, song] });
  const image = await phone.see({ where: (view) => view.status === 'loaded' });
  assert.deepEqual([image.uri, image.box.height], [`data:image/png;base64,${PNG.toString('base64')}`, 100]);
  await tapSettled(phone, 'Photo, view.png');
  await phone.tap(button(/^song\.mp3, MP3/));
  await phone.until('the file has opened', () => opened.length === 2);
  assert.deepEqual(opened, [
    { chat, seq, file: full.ref },
    { name: 'song.mp3', contentType: 'audio/mpeg', dataUrl: 'data:audio/mpeg;base64,bGE=' },
  ]);

  await bob.send({ chat, body: 'Nice', replyTo: seq });
  await phone.see('Reply to bob: Photo, song.mp3');
  await bob.send({ chat, forward: { chat, seq: seq + 1 } });
  await phone.see('Forwarded from bob');
  await phone.settle();
  await checkTargets(phone);

  await bob.send({ chat, body: `${'word '.repeat(620)}END` });
  await phone.see('Show more');
  assert.doesNotMatch(phone.text, /END/);
  await tapSettled(phone, 'Show more');
  await phone.see({ text: /END$/ });
});

test('the menu reacts, replies, copies, edits, reports and deletes, and rejections are shown', async (t) => {
  const copied = [];
  const { phone, chat } = await openGroup(t, 'dan', { services: { copy: (text) => copied.push(text) } });
  const { bob } = world;
  await bob.send({ chat, body: 'Lunch?' });
  await choose(phone, 'Lunch?', 'thumbs up');
  assert.ok((await phone.see('thumbs up, 1')).state.checked);
  await tapSettled(phone, 'thumbs up, 1');
  await phone.gone('thumbs up, 1');
  await phone.performAction(message('Lunch?'), 'longpress');
  await phone.tap('Copy text');
  await phone.until('the text is copied', () => copied[0] === 'Lunch?');
  await choose(phone, 'Lunch?', 'Report…');
  await phone.type('Reason for reporting', 'Spam');
  await phone.tap(button('Report'));
  await phone.see('Message reported.');

  await choose(phone, 'Lunch?', button('Reply'));
  await phone.see(/^Reply to bob/);
  await send(phone, 'Yes');
  await phone.see({ label: /^You: Yes, .*delivered$/ });
  await phone.see(button('Reply to bob: Lunch?'));
  await bob.read(chat);
  await phone.see('Read by 1');
  await choose(phone, 'Yes', 'Edit');
  await phone.until('the field has the text', () => phone.find(INPUT)?.text === 'Yes');
  await phone.fill(INPUT, 'No');
  await phone.tap(button('Save'));
  await choose(phone, 'No', 'Delete…', 'Delete for everyone');
  await phone.see(message('This message was deleted'));

  await phone.setProps({ hides: 'react' });
  await choose(phone, 'Lunch?');
  await phone.see('Copy text');
  assert.ok(!phone.find('thumbs up'));
  await phone.pressBack();
  await phone.setProps({ hides: undefined });

  await phone.setOnline(false);
  await choose(phone, 'Lunch?', 'heart');
  for (const text of ['One', 'Two', 'Three']) {
    await send(phone, text);
    await phone.see(message(text));
  }
  await bob.ban(chat, 'dan', { mute: true });
  await phone.setOnline(true);
  await phone.see(/^Couldn’t update your reaction: /);
  await phone.until('all are rejected', () => phone.findAll(button('Retry')).length === 3);
  await bob.unban(chat, 'dan');
  await phone.see(INPUT);
  await tapSettled(phone, button('Retry'));
  await phone.see({ label: /^You: One, .*delivered$/ });
  await tapSettled(phone, button('Discard'));
  await phone.gone(message('Two'));
  await tapSettled(phone, button('Edit and resend'));
  await phone.until('the field has the text', () => phone.find(INPUT).text === 'Three');
});

test('a waiting text can be corrected or discarded', async (t) => {
  const { phone, chat } = await openGroup(t, 'wes');
  await phone.setOnline(false);
  for (const text of ['Regret', 'Tpyo']) {
    await send(phone, text);
    await phone.see(message(text));
  }
  await choose(phone, 'Regret', 'Discard');
  await phone.gone(message('Regret'));
  await choose(phone, 'Tpyo', 'Edit and resend');
  await phone.until('the field has the text', () => phone.find(INPUT).text === 'Tpyo');
  await phone.gone(message('Tpyo'));
  await phone.fill(INPUT, 'Typo');
  await phone.tap(button('Send'));
  await phone.setOnline(true);
  const last = await phone.until('bob has it', () => world.bob.chat(chat).last.body && world.bob.chat(chat).last);
  assert.equal(last.body, 'Typo');
});

test('the correction of a waiting text leaves the draft alone, and is an edit once the text has left', async (t) => {
  const { phone, chat } = await openGroup(t, 'xia');
  const hasText = (text) => phone.until(`the field has "${text}"`, () => phone.find(INPUT).text === text);
  await phone.setOnline(false);
  for (const text of ['Frist', 'Scond']) {
    await send(phone, text);
    await phone.see(message(text));
  }
  await phone.type(INPUT, 'A draft');
  await choose(phone, 'Scond', 'Edit and resend');
  await hasText('Scond');
  await phone.fill(INPUT, 'Second');
  await phone.tap(button('Send'));
  await phone.see(message('Second'));
  await hasText('A draft');

  await choose(phone, 'Frist', 'Edit and resend');
  await hasText('Frist');
  await phone.setOnline(true);
  await phone.see({ label: /^You: Second, .*delivered$/ });
  await phone.fill(INPUT, 'First');
  await phone.tap(button('Send'));
  await hasText('A draft');
  await phone.until('bob has both corrections', async () => {
    const { messages } = await world.bob.history(chat);
    const bodies = messages.filter(({ sender, kind }) => sender === 'xia' && kind === 'text').map(({ body }) => body);
    return bodies.join() === 'First,Second';
  });
});

test('a stream grows and stops, an upload shows its progress, and a message disappears', async (t) => {
  const { phone, chat } = await openGroup(t, 'eve');
  const streamed = world.bob.stream({ chat }, async function* (signal) {
    yield 'Thinking';
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    yield '';
  });
  await phone.see(message('Thinking'));
  assert.deepEqual(phone.announcements, []);
  await tapSettled(phone, button('Stop'));
  await phone.see('Stopped');
  assert.deepEqual(phone.announcements, ['bob: Thinking']);
  await world.bob.close();
  await streamed.catch(() => {});
  await world.bob.connect();

  const release = phone.holdNetwork();
  await phone.run(
    ({ client }, id, bytes) => {
      client.send({ chat: id, files: [{ bytes: new Uint8Array(bytes), name: 'a.png', contentType: 'image/png' }] });
    },
    chat,
    [...PNG],
  );
  await phone.see({ role: 'progressbar', label: 'Uploading files' });
  const image = await phone.see({ where: (view) => view.status === 'loaded' });
  release();
  await phone.see({ label: /^You: Photo, .*delivered$/ });
  assert.ok(image.isVisible && !phone.find('Uploading files'));

  await world.bob.setRules(chat, { disappearS: 60 });
  const { seq } = await world.bob.send({ chat, body: 'Secret' });
  await phone.see({ label: /^bob: Secret, .*Disappears on / });
  await world.bob.remove(chat, seq);
  await phone.gone({ label: /Secret|disappeared|deleted/ });
});

test('a thread opens from its count, is marked as read, and can be unfollowed', async (t) => {
  const { phone, chat } = await openGroup(t, 'fay');
  const { seq: thread } = await phone.run(({ client }, id) => client.send({ chat: id, body: 'Ideas?' }), chat);
  await world.bob.replyInThread({ chat, thread, body: 'Hiking' });
  await tapSettled(phone, '1 reply, 1 unread');
  await phone.see(message('Hiking'));
  assert.match(phone.text, /Ideas\?\n.*\n1 reply\nNew messages\nb\nbob\nHiking/);
  await send(phone, 'Good');
  await phone.see(message('Good'));
  await phone.until('the thread is read', () => phone.run(({ client }) => client.threads[0].unread === 0));
  await world.bob.replyInThread({ chat, thread, body: 'Sunday' });
  await phone.see(message('Sunday'));
  await phone.until('the reply is read', () =>
    phone.run(({ client }) => client.threads[0].readSeq === client.threads[0].lastSeq),
  );
  await phone.tap(button('Unfollow'));
  await phone.see(button('Follow'));
  await phone.tap('Back');
  await phone.see(button('3 replies'));
  assert.ok(!phone.find(message('Hiking')));
});

test('a channel shows its posts, and an encrypted chat what it cannot read or trust', async (t) => {
  const phone = await world.phoneOf(t, 'gus');
  const { chat, seq } = await world.bob.createChannel('News', ['gus']);
  await caughtUp(phone, chat, seq);
  await phone.setProps({ chat });
  await phone.see('2 subscribers');
  for (const body of ['locked', 'waiting', 'invalid', 'unverified', 'plain']) await world.bob.send({ chat, body });
  await phone.see(message('plain'));

  // The bench has no encryption module, so the client's results are changed to those of an encrypted chat.
  await phone.run(({ client }) => {
    const [chatOf, history] = [client.chat.bind(client), client.history.bind(client)];
    Object.defineProperty(client.encryption, 'enabled', { value: true });
    const chats = new WeakMap();
    client.chat = (id) => {
      const plain = chatOf(id);
      if (plain && !chats.has(plain)) chats.set(plain, { ...plain, encrypted: true });
      return chats.get(plain);
    };
    const encrypt = (one) => {
      if (one.body === 'unverified') return { ...one, encrypted: true, unverifiedSender: true };
      return !one.body || one.body === 'plain' ? one : { ...one, encrypted: true, undecryptable: one.body, body: '' };
    };
    client.history = async (...args) => {
      const page = await history(...args);
      return { ...page, messages: page.messages.map(encrypt) };
    };
  });
  await phone.setProps({ screen: 'MessageList' });
  await phone.see(message('Unlock this device to read this message.'));
  await phone.see(message('Waiting for this message’s key…'));
  await phone.see(message('This message is damaged or forged.'));
  await phone.see(message('unverified, Unverified sender'));
  await phone.see(message('plain, Not encrypted'));
});

test('the screen follows the access to its chat, and shows a public channel before the user joins', async (t) => {
  const { bob } = world;
  const { chat } = await bob.createGroup('Closed', []);
  const phone = await world.phoneOf(t, 'hal', { props: { chat } });
  await phone.see('This chat doesn’t exist, or you don’t have access to it.');
  await bob.addMembers(chat, ['hal']);
  await phone.see('bob added you');
  await phone.see(INPUT);
  await bob.deleteChat(chat);
  await phone.see('This chat was deleted.');
  await phone.gone(INPUT);

  const { chat: channel } = await bob.createChannel('Public', []);
  await bob.setRules(channel, { read: 'anyone', join: 'anyone' });
  await bob.send({ chat: channel, body: 'Post' });
  await phone.setProps({ chat: channel });
  await phone.see(message('Post'));
  await phone.see(button('Join channel'));
});
