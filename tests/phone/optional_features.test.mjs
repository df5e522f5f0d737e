// Tests swiping, the emoji picker, pins, forwarding and search, and that an app has none of them unless it asks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { field, tapSettled } from './lib/app.mjs';
import { button, caughtUp, INPUT, message, setUp } from './lib/conversations.mjs';
import { openComplete, RECORD, sendFile } from './lib/media.mjs';
import { m4a } from './lib/photos.mjs';
import { checkTargets } from './lib/targets.mjs';

const world = setUp();
const open = (t, user, options) => openComplete(t, world, user, options);
const REPLY_STRIP = /^Reply/;

async function choose(phone, text, label) {
  await phone.settle();
  await phone.longPress(message(text));
  await phone.tap(button(label));
}

test("an app with Expo's default services has none of the optional controls", async (t) => {
  const { phone, chat, seq } = await open(t, 'ann', { scene: 'screens', props: { screen: 'Chat' } });
  await phone.run((bench) => bench.setProps({ services: bench.require('@parley/client/react-native/expo').services }));
  await world.bob.pin(chat, seq);
  for (const kind of ['audio', 'video']) {
    await sendFile(world.bob, 'ann', m4a(), { name: `${kind}.mp4`, contentType: `${kind}/mp4` });
    await phone.see(button(new RegExp(`^${kind}.mp4, MP4`)));
  }
  await phone.swipe(message('Hello'), { x: 100 });
  await phone.settle();
  for (const control of [RECORD, REPLY_STRIP, /^Pinned/, /^Search/]) assert.ok(!phone.find(control), phone.dump());
  await phone.tap(button('Attach files'));
  await phone.see(button('Photos'));
  assert.doesNotMatch(phone.text, /Camera|Videos/);
  await phone.pressBack();
  await phone.longPress(message('Hello'));
  await phone.see(button('Reply'));
  assert.doesNotMatch(phone.text, /pin|forward|more reactions/i);
});

test('a long sideways swipe replies, unless the app hides that action', async (t) => {
  const { phone, chat, seq } = await open(t, 'cat', { props: { hides: 'reply' } });
  await phone.settle();
  await phone.swipe(message('Hello'), { x: 100 });
  await phone.setProps({ hides: undefined });
  await phone.settle();
  for (const move of [{ x: 40 }, { x: 100, y: -100 }]) await phone.swipe(message('Hello'), move);
  await phone.settle();
  assert.ok(!phone.find(REPLY_STRIP));

  for (const x of [100, -100]) {
    await phone.settle();
    await phone.swipe(message('Hello'), { x });
    await phone.see(REPLY_STRIP);
    await phone.type(INPUT, `By ${x}`);
    await phone.tap(button('Send'));
    await phone.until('bob has it', () => world.bob.chat(chat).last.body === `By ${x}`);
    assert.equal(world.bob.chat(chat).last.quote.seq, seq);
  }
});

test('any emoji is a reaction: from a category with a skin tone, by its name, or typed', async (t) => {
  const { phone, chat } = await open(t, 'dan');
  const hasReacted = (emoji) =>
    phone.until(`bob sees ${emoji}`, async () => {
      const { messages } = await world.bob.history(chat, { messagesOnly: true });
      return messages.at(-1).reactions?.some(({ reaction }) => reaction === emoji);
    });
  await choose(phone, 'Hello', 'More reactions');
  await phone.tap(button('People'));
  await phone.tap(button('Skin tone, Medium'));
  await checkTargets(phone);
  await tapSettled(phone, button('waving hand'));
  await hasReacted('👋🏽');
  for (const [query, name, emoji] of [
    ['octop', 'octopus', '🐙'],
    ['👍🏿', 'thumbs up', '👍🏿'],
  ]) {
    await choose(phone, 'Hello', 'More reactions');
    await phone.fill(field('Search emoji'), query);
    await tapSettled(phone, button(name));
    await hasReacted(emoji);
  }
});

test('the bar and the list of pins lead to their messages, and follow edits and unpinning', async (t) => {
  const { phone, chat, seq } = await open(t, 'eve');
  await choose(phone, 'Hello', 'Pin');
  await phone.see(button('Pinned message, Hello'));
  await phone.until('bob sees the pin', () => world.bob.chat(chat).pinnedMessages.includes(seq));
  const notes = await world.sendNotes(chat, 1, 40);
  await world.bob.pin(chat, notes[40]);
  await world.bob.edit(chat, seq, 'Welcome');
  await tapSettled(phone, button('Pinned message · 1 of 2, Note 40'));
  await phone.see(message('Note 40'));
  await tapSettled(phone, button('Pinned message · 2 of 2, Welcome'));
  await phone.see(message('Welcome'));
  await checkTargets(phone);
  await phone.tap(button('Pinned messages'));
  await tapSettled(phone, { testID: `found-${chat}-${notes[40]}` });
  await choose(phone, 'Note 40', 'Unpin');
  await phone.see(button('Pinned message, Welcome'));
});

test('a message is forwarded in flight mode, only to a chat in which the user can post', async (t) => {
  const { phone } = await open(t, 'fay');
  const [team, former] = [await world.bob.createGroup('Team', ['fay']), await world.bob.createGroup('Tea', ['fay'])];
  await caughtUp(phone, team.chat, 1);
  await phone.run(({ client }, chat) => client.leave(chat), former.chat);
  await choose(phone, 'Hello', 'Forward…');
  await phone.fill(field('Search'), 'tea');
  await phone.until('one chat is left', () => phone.rows(/^forward-/).length === 1);
  await phone.setOnline(false);
  await checkTargets(phone);
  await tapSettled(phone, { testID: `forward-${team.chat}` });
  await phone.tap(button('Forward'));
  await phone.see('Forwarded to Team');
  await phone.setProps({ params: { chat: team.chat } });
  await phone.see('Forwarded from bob');
  await phone.see(message('Hello'));
  await phone.setOnline(true);
  await phone.until('bob has it', () => world.bob.chat(team.chat).last.body === 'Hello');
});

test('a search finds messages on the device and then on the server, and opens them', async (t) => {
  const { bob } = world;
  const { chat: group } = await bob.createGroup('Hike', ['gus']);
  const old = await bob.send({ chat: group, body: `${'Far from the start. '.repeat(80)}Bring a lantern` });
  const reply = await bob.replyInThread({ chat: group, thread: old.seq, body: 'Which lantern?' });
  const edited = await bob.send({ chat: group, body: 'A spare lantern' });
  await bob.send({ chat: group, body: 'See you' });
  const events = [];
  const props = {
    callbacks: ['onOpenSearch', 'onOpenChat', 'onOpenThread'],
    onEvent: (...event) => events.push(structuredClone(event)),
  };
  const { phone, chat } = await open(t, 'gus', { props, client: { threads: true, prefetchChats: 0 } });
  const recent = await bob.send({ chat, body: 'My lantern is red' });
  await phone.see(message('My lantern is red'));
  await phone.tap(button('Search in this chat'));
  const row = (sent) => ({ testID: `found-${sent.chat}-${sent.seq}` });

  await phone.setOnline(false);
  await phone.setProps({ screen: 'Search', params: {} });
  await phone.fill(field('Search messages'), 'lant');
  await phone.see(row(recent));
  await phone.see(/^Only the messages on this device/);
  assert.ok(!phone.find(row(old)));
  await phone.setOnline(true);
  await tapSettled(phone, { ...row(old), label: /^Hike, bob: ….{16}Bring a lantern/ });
  await tapSettled(phone, row(reply));
  await checkTargets(phone);
  assert.deepEqual(events, [
    ['onOpenSearch', { chat }],
    ['onOpenChat', { chat: group, around: old.seq }],
    ['onOpenThread', { chat: group, thread: old.seq, around: reply.seq }],
  ]);

  await phone.see(row(edited));
  await bob.edit(group, edited.seq, 'A spare rope');
  await phone.gone(row(edited));
  await bob.remove(group, old.seq);
  await phone.gone(row(old));
  await phone.see(row(reply));

  await phone.setProps({ params: { chat } });
  await phone.gone(row(reply));
  await phone.see(row(recent));
  await bob.remove(chat, recent.seq);
  await phone.see('No results.');
});

test('a streamed word draws only the last block again, and the list follows the text', async (t) => {
  const { phone, chat } = await open(t, 'hal');
  async function* pieces() {
    yield `${'## Step\n\nSome **bold** words for @hal.\n\n- one\n- two\n\n'.repeat(4)}The end `;
    await phone.see(/The end/);
    await phone.settle();
    const renders = phone.countRenders();
    yield 'follows ';
    await phone.see(/The end follows/);
    assert.deepEqual([renders.AnyBlock, renders.AnySpan, renders.ListItem], [1, 1, undefined]);
    assert.equal(renders.MessageScroller, undefined);
    for (const [i, lines] of [1, 6, 6, 40, 1, 1, 6].entries()) {
      yield `${'\n\nMore'.repeat(lines)} ${i} `;
      await phone.see({ text: `More ${i}` });
      await phone.settle();
      await phone.until('the list is at its end', () => phone.scroller().isAtEnd);
    }
  }
  await world.bob.stream({ chat, contentType: 'text/markdown', mentions: ['hal'] }, pieces());
});
