// Tests what a block hides, an admin's actions on a message, runs of deleted messages, and a ban's notice.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tapSettled } from './lib/app.mjs';
import { button, message } from './lib/conversations.mjs';
import { seeRow, startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { server, enter, open } = await startWorld({ EDGE_REACTIONS: 'any' });
const [bob, mal] = [await enter('bob'), await enter('mal')];
const features = ['moderation', 'pins'];
const BLOCKED = 'Message from a blocked user';

async function choose(phone, text, ...labels) {
  await phone.settle();
  await phone.longPress(message(text));
  for (const label of labels) await tapSettled(phone, button(label));
}

test("blocking from a message's menu needs the feature, and hides the sender's texts in a group", async (t) => {
  const { chat } = await bob.createGroup('Chess', ['ann', 'mal']);
  const { seq } = await mal.send({ chat, body: 'Insult one' });
  await bob.pin(chat, seq);
  await bob.send({ chat, body: 'Please stop', replyTo: seq });
  for (const body of ['Insult two', 'Insult three']) await mal.send({ chat, body });
  const { phone } = await open(t, 'ann', { screen: 'Chat', params: { chat } });
  await choose(phone, 'Insult three');
  await phone.see(button('Report…'));
  assert.doesNotMatch(phone.text, /Block/);
  await phone.pressBack();

  await phone.setProps({ features });
  await choose(phone, 'Insult three');
  await phone.see(button('Block mal…'));
  assert.doesNotMatch(phone.text, /Mute|Ban/);
  await phone.tap(button('Block mal…'));
  await tapSettled(phone, button('Block'));
  await phone.see('2 messages from blocked users');
  await phone.see(button(`Pinned message, ${BLOCKED}`));
  await mal.send({ chat, body: 'Insult four' });
  await phone.see('3 messages from blocked users');
  assert.doesNotMatch(`${phone.dump()} ${phone.announcements}`, /Insult/);
  await checkTargets(phone);

  await tapSettled(phone, button('Show'));
  await phone.see(/Insult (one|two)/);
  assert.equal(phone.findAll(button('Show')).length, 1);
  await phone.setProps({ screen: 'ChatList', params: {} });
  await seeRow(phone, `chat-${chat}`, new RegExp(BLOCKED));
  await phone.run(({ client }) => client.block('mal', false));
  await seeRow(phone, `chat-${chat}`, /Insult four/);
});

test('a group to which a blocked user adds the user is listed apart, has no badge and stays unanswered', async (t) => {
  const laptop = await enter('cat');
  await laptop.saveSettings({ requests: true });
  await laptop.block('mal');
  const trap = await mal.createGroup('Trap', ['cat', 'bob']);
  await bob.send({ chat: trap.chat, body: 'Who is Cat?' });
  const choir = await bob.createGroup('Choir', ['cat', 'mal']);
  await mal.send({ chat: choir.chat, body: 'Insult' });
  const { phone } = await open(t, 'cat', { screen: 'ChatList' });
  await seeRow(phone, `chat-${choir.chat}`, /unread/);
  await phone.see('Hidden requests (1)');
  assert.equal(phone.rows(/^chat-/).length, 1);
  await tapSettled(phone, 'Hidden requests (1)');
  await seeRow(phone, `chat-${trap.chat}`, /Group invitation/);
  assert.doesNotMatch(phone.dump(), /Choir|\d unread|Who is/);
  assert.ok(laptop.chat(trap.chat).request);
  await laptop.answer(trap.chat, true);
  await phone.until('both are in the main list', () => phone.rows(/^chat-/).length === 2);
  await seeRow(phone, `chat-${trap.chat}`, /^bob\b/); // the other member replaces the hidden name
});

test("a blocked user's reactions are hidden, and those of other users show", async (t) => {
  const laptop = await enter('ida');
  await laptop.block('mal');
  const { chat } = await bob.createGroup('Chess', ['ida', 'mal']);
  const { seq } = await laptop.send({ chat, body: 'My move' });
  await mal.react(chat, seq, 'ugly');
  const { phone } = await open(t, 'ida', { screen: 'Chat', params: { chat } });
  await phone.see(message('My move'));
  for (const reaction of ['stupid', 'nice']) await mal.react(chat, seq, reaction);
  await bob.react(chat, seq, 'nice');
  await phone.see({ role: 'checkbox', label: 'nice, 1' });
  assert.doesNotMatch(phone.dump(), /ugly|stupid/);
  await laptop.block('mal', false);
  await phone.see({ role: 'checkbox', label: 'nice, 2' });
});

test("another user's channel invitation has its badge, and a blocked user's reply has none", async (t) => {
  const laptop = await enter('joy');
  await laptop.block('mal');
  const { chat } = await bob.createGroup('Chess', ['joy', 'mal']);
  const { seq } = await bob.send({ chat, body: 'Who plays?' });
  await mal.send({ chat, replyTo: seq, threadOnly: true, body: 'Insult', mentions: ['joy'] });
  await laptop.saveSettings({ requests: true });
  const news = await bob.createChannel('News', ['joy']);
  await bob.send({ chat: news.chat, body: 'Headline' });
  const { phone } = await open(t, 'joy', { screen: 'ChatList', callbacks: ['onOpenThreads'] });
  await seeRow(phone, `chat-${news.chat}`, /1 unread/);
  await phone.until('the thread has arrived', () => phone.run(({ client }) => client.threads.length));
  await phone.settle();
  assert.doesNotMatch(phone.dump(), /Hidden requests|New replies/);
});

test('a phone that was offline during a block never shows the missed messages', async (t) => {
  const laptop = await enter('zoe');
  const { chat } = await bob.createGroup('Chess', ['zoe', 'mal']);
  await bob.send({ chat, body: 'Welcome' });
  const { phone } = await open(t, 'zoe', { screen: 'Chat', params: { chat } });
  await phone.see(message('Welcome'));
  await phone.setOnline(false);
  await laptop.block('mal');
  await mal.send({ chat, body: 'Insult' });
  await phone.run(({ client }) => {
    client.on('message', () => {
      globalThis.blockedAtArrival ??= client.me.blocked;
    });
  });
  await phone.setOnline(true);
  await phone.see(new RegExp(BLOCKED));
  assert.deepEqual(await phone.run(() => globalThis.blockedAtArrival), ['mal']);
  assert.doesNotMatch(`${phone.dump()} ${phone.announcements}`, /Insult/);
});

test("a new phone's chat list shows no text until the block list has arrived", async (t) => {
  await (await enter('uma')).block('mal');
  const [his, bobs] = [await bob.createGroup('Chess', ['uma', 'mal']), await bob.createGroup('Choir', ['uma'])];
  await mal.send({ chat: his.chat, body: 'Insult' });
  await bob.send({ chat: bobs.chat, body: 'Welcome' });
  const { phone } = await open(t, 'uma', { screen: 'ChatList' }, { isOnline: false });
  const { emit } = phone;
  const held = [];
  phone.emit = (name, payload) => {
    const at = name === 'websocketMessage' ? payload.data.indexOf('{"type":"state"') : -1;
    if (at < 0) return emit.call(phone, name, payload);
    held.push({ ...payload, data: payload.data.slice(at) });
    if (at > 0) emit.call(phone, name, { ...payload, data: payload.data.slice(0, at) });
  };
  await phone.setOnline(true);
  await phone.until('the chats have arrived', () => held.length > 0 && phone.run(({ client }) => client.chats.length));
  await phone.settle();
  assert.doesNotMatch(phone.dump(), /Insult/);
  phone.emit = emit;
  for (const payload of held) phone.emit('websocketMessage', payload);
  await seeRow(phone, `chat-${his.chat}`, new RegExp(BLOCKED));
  await seeRow(phone, `chat-${bobs.chat}`, /Welcome/);
});

test('the threads of a hidden request are neither listed nor counted until the user accepts it', async (t) => {
  const laptop = await enter('gil');
  await laptop.block('mal');
  const { chat } = await mal.createGroup('Trap', ['gil', 'bob']);
  const { seq } = await mal.send({ chat, body: 'Insult' });
  await bob.send({ chat, replyTo: seq, threadOnly: true, body: 'Look', mentions: ['gil'] });
  const { phone } = await open(t, 'gil', { screen: 'ChatList', callbacks: ['onOpenThreads'] });
  await phone.until('the thread is unread', () => phone.run(({ client }) => client.threads[0]?.unread));
  await phone.see('Hidden requests (1)');
  await phone.see('Threads');
  assert.doesNotMatch(phone.dump(), /New replies/);
  await phone.setProps({ screen: 'ThreadList', callbacks: [] });
  await phone.see('No threads yet');
  await laptop.answer(chat, true);
  await seeRow(phone, `thread-${chat}-${seq}`, /1 unread/);
});

test('an admin mutes and bans, and the deleted messages take one row', async (t) => {
  const { chat } = await bob.createGroup('Lobby', ['dan', 'mal']);
  await bob.setRole(chat, 'dan', 'admin');
  await bob.send({ chat, body: 'Welcome' });
  for (const number of [1, 2, 3]) await mal.send({ chat, body: `Spam ${number}` });
  const { phone } = await open(t, 'dan', { screen: 'Chat', params: { chat }, features });
  await phone.see(message('Welcome'));
  await phone.run(({ client }, id) => client.members(id), chat); // the screen's own request is answered first
  await choose(phone, 'Welcome');
  await phone.see(button('Block bob…'));
  assert.doesNotMatch(phone.text, /Mute|Ban/);
  await phone.pressBack();

  await choose(phone, 'Spam 3', 'Mute in this chat…', '1 hour');
  await phone.until('mal is muted', () => mal.chat(chat).restriction?.kind === 'muted');
  assert.ok(mal.chat(chat).restriction.untilMs > Date.now());
  await choose(phone, 'Spam 3', 'Ban…', 'Forever, and delete their messages');
  await phone.see('3 deleted messages');
  await phone.until('mal is banned', () => mal.chat(chat).restriction?.kind === 'banned');
});

test("a message's menu lifts its sender's mute or ban", async (t) => {
  const { chat } = await bob.createGroup('Porch', ['kay', 'mal']);
  await bob.setRole(chat, 'kay', 'admin');
  await mal.send({ chat, body: 'Noise' });
  const { phone } = await open(t, 'kay', { screen: 'Chat', params: { chat }, features });
  await phone.see(message('Noise'));
  await phone.run(({ client }) => client.live());
  for (const mute of [true, false]) {
    await phone.run(({ client }, id, options) => client.ban(id, 'mal', options), chat, { mute });
    await phone.until('mal is restricted', () => mal.chat(chat).restriction);
    await choose(phone, 'Noise');
    await phone.see(button('Ban…'));
    assert.doesNotMatch(phone.text, /Mute in this chat/);
    await tapSettled(phone, button(mute ? 'Unmute' : 'Unban'));
    await phone.until('it is lifted', () => !mal.chat(chat).restriction);
  }
});

test("an admin removes another user's reaction", async (t) => {
  const { chat } = await bob.createGroup('News', ['fay', 'mal']);
  await bob.setRole(chat, 'fay', 'admin');
  const { seq } = await bob.send({ chat, body: 'Welcome' });
  await mal.react(chat, seq, 'spam.example');
  const { phone } = await open(t, 'fay', { screen: 'Chat', params: { chat }, features });
  await phone.see('spam.example, 1');
  await choose(phone, 'Welcome', 'Remove a reaction…', 'mal: spam.example');
  await phone.gone('spam.example, 1');
});

test('a banned user reads that she is banned, and no promise to send later', async (t) => {
  const { phone } = await open(t, 'eve', { screen: 'ChatList' });
  await phone.run((bench) => bench.connected.then(() => bench.client.live()));
  const key = server.command('key', 'make', 'bans', '--rights', 'users', '--tenant', 'default');
  assert.equal((await server.call(key, 'user.ban', { user: 'eve' })).status, 200);
  await phone.see('Your account is banned.');
});

test('a banned user has no composer', async (t) => {
  const { chat } = await bob.createGroup('Attic', ['liv']);
  const { phone } = await open(t, 'liv', { screen: 'Chat', params: { chat } });
  await phone.type('Message', 'Hello');
  await phone.see(button('Send'));
  const key = server.command('key', 'make', 'late', '--rights', 'users', '--tenant', 'default');
  assert.equal((await server.call(key, 'user.ban', { user: 'liv' })).status, 200);
  await phone.gone(button('Send'));
});
