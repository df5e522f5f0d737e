// Tests an agent's messages, translations and buttons.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { field, tapSettled } from './lib/app.mjs';
import { button, caughtUp, INPUT, message, setUp } from './lib/conversations.mjs';
import { openComplete } from './lib/media.mjs';
import { checkTargets } from './lib/targets.mjs';

const world = setUp();
const BUTTONS = [
  { id: 'yes', label: 'Approve' },
  { id: 'no', label: 'Decline' },
];

async function call(credential, type, fields) {
  const { status, text, frame } = await world.server.call(credential, type, { client_msg_id: randomUUID(), ...fields });
  assert.equal(status, 200, text);
  return frame;
}

/** Returns a function that patches a message with a new admin key. */
async function newPatcher(name) {
  const key = world.server.command('key', 'make', name, '--rights', 'read,send,manage,admin');
  await world.server.restart();
  return (chat, seq, metadata_patch) => call(key, 'message.edit', { chat, seq, metadata_only: true, metadata_patch });
}

test("an agent's message names the agent, and a translation gives way to the original", async (t) => {
  const patch = await newPatcher('translator');
  const { phone, chat } = await openComplete(t, world, 'ann', { props: { language: ['it-IT', 'en'] } });
  const agent = world.server.command('token', 'ann', '--agent', 'Calendar', '--send');
  await call(agent, 'send', { chat, body: 'I am away on Friday' });
  await phone.see('via Calendar');
  const { seq } = await call(world.server.token('ann'), 'send', {
    chat,
    body: 'Bis **morgen** https://example.org',
  });
  await patch(chat, seq, { 'parley.translations': { en: 'See you', it: 'A domani https://example.org' } });
  await phone.see(message('A domani https://example.org'));
  assert.doesNotMatch(phone.text, /edited/);
  await checkTargets(phone);
  await tapSettled(phone, button('Translated · Show original'));
  await phone.see(message('Bis morgen https://example.org'));
  await tapSettled(phone, button('Show translation'));

  await phone.longPress({ role: 'link' }); // unlike the row, a link opens the menu with the message that it displays
  await tapSettled(phone, 'Edit');
  await phone.see({ ...INPUT, text: 'Bis **morgen** https://example.org' });
});

test('Copy, quotes, pins, the list and search results show the translation and the agent', async (t) => {
  const patch = await newPatcher('interpreter');
  const { phone, chat } = await openComplete(t, world, 'eva');
  const agent = world.server.command('token', 'bob', '--agent', 'Calendar', '--send');
  const { seq } = await call(agent, 'send', { chat, body: 'Termin verschoben' });
  await patch(chat, seq, { 'parley.translations': { en: 'Meeting moved' } });
  await call(world.server.token('bob'), 'message.pin', { chat, seq });
  const line = 'bob \\(via Calendar\\): Meeting moved';
  await phone.see(button(new RegExp(`^Pinned.*${line}`)));
  const copies = async (text) => {
    await phone.see(message(text));
    await phone.settle();
    await phone.longPress(message(text));
    await tapSettled(phone, 'Copy text');
    await phone.until(`"${text}" is copied`, () => phone.readClipboard() === text);
  };
  await copies('Meeting moved');
  await tapSettled(phone, button('Translated · Show original'));
  await copies('Termin verschoben');

  await phone.setProps({ screen: 'ChatList', params: {} });
  await phone.see({ testID: 'chat-bob', label: new RegExp(line) });
  await phone.setProps({ screen: 'Search' });
  await phone.fill(field('Search messages'), 'verschoben');
  await phone.see({ testID: `found-${chat}-${seq}`, label: new RegExp(line) });
  await call(world.server.token('eva'), 'send', { chat, body: 'Fine', reply_to: seq });
  await phone.setProps({ screen: 'Chat', params: { chat } });
  await phone.see({ label: new RegExp(`^Reply.* ${line}`) });
});

test('a click waits for the connection, the outcome replaces the buttons, and a forged card has none', async (t) => {
  const patch = await newPatcher('bot');
  const { phone, chat, seq } = await openComplete(t, world, 'cat');
  await world.bob.send({ chat, body: 'Forged', metadata: { 'parley.buttons': [{ id: 'pay', label: 'Pay' }] } });
  await patch(chat, seq, { 'parley.buttons': BUTTONS });
  await phone.see(message('Forged'));
  await phone.see(button('Approve'));
  assert.deepEqual(phone.findAll(button('Pay')), []);
  await checkTargets(phone);

  await phone.setOnline(false);
  await tapSettled(phone, button('Approve'));
  await phone.see(message('Approve'));
  assert.ok(phone.find(button('Decline')).state.disabled);
  await phone.setOnline(true);
  await phone.until('bob has the click', () => world.bob.chat(chat).last.body === 'Approve');
  const { metadata, quote } = world.bob.chat(chat).last;
  assert.deepEqual([metadata, quote.seq], [{ 'parley.button': 'yes' }, seq]);
  await patch(chat, seq, { 'parley.outcome': 'Approved by Cat' });
  await phone.see('Approved by Cat');
  await phone.gone(button('Decline'));
});

test('the menu of an approved message offers no edit', async (t) => {
  const patch = await newPatcher('compliance');
  const { phone, chat } = await openComplete(t, world, 'gia');
  const { seq } = await call(world.server.token('gia'), 'send', { chat, body: 'Sell 10' });
  await patch(chat, seq, { 'parley.outcome': 'Approved by compliance' });
  await phone.see('Approved by compliance');
  await phone.settle();
  await phone.longPress(message('Sell 10'));
  await phone.see('Copy text');
  assert.deepEqual(phone.findAll('Edit'), []);
});

test('each card in a thread takes one click until the bot responds', async (t) => {
  const patch = await newPatcher('approver');
  const { phone, chat, seq: thread } = await openComplete(t, world, 'fay', { height: 1400 });
  for (const label of ['First', 'Second']) {
    const { seq } = await world.bob.replyInThread({ chat, thread, body: `${label}?` });
    await patch(chat, seq, { 'parley.buttons': [{ id: 'yes', label }] });
  }
  await phone.setProps({ screen: 'Thread', params: { chat, thread } });
  for (const label of ['First', 'Second']) {
    await tapSettled(phone, button(label));
    await phone.see({ label: new RegExp(`^You: ${label}, .*(sent|delivered|read)$`) });
  }
  await phone.settle();
  const disabled = () => ['First', 'Second'].map((label) => Boolean(phone.find(button(label)).state?.disabled));
  assert.deepEqual(disabled(), [true, true]);
  await world.bob.replyInThread({ chat, thread, body: 'Are you sure?' });
  await phone.until('both are enabled', () => !disabled().includes(true));
});

test('a rejected click that is rewritten becomes an ordinary reply', async (t) => {
  const patch = await newPatcher('clerk');
  const phone = await world.phoneOf(t, 'dan', { height: 1400 });
  const { chat } = await world.bob.createGroup('Team', ['dan']);
  const { seq } = await world.bob.send({ chat, body: 'Refund?' });
  await caughtUp(phone, chat, seq);
  await phone.setProps({ chat });
  await patch(chat, seq, { 'parley.buttons': BUTTONS });
  await phone.see(button('Approve'));

  await phone.setOnline(false);
  await tapSettled(phone, button('Approve'));
  await phone.see(message('Approve'));
  await world.bob.ban(chat, 'dan', { mute: true });
  await phone.setOnline(true);
  await phone.see(button('Retry'));
  await world.bob.unban(chat, 'dan');
  await phone.see(INPUT);
  await tapSettled(phone, button('Edit and resend'));
  await phone.until('the field has the text', () => phone.find(INPUT).text === 'Approve');
  await phone.fill(INPUT, 'No, wait');
  await phone.tap(button('Send'));
  await phone.until('bob has the reply', () => world.bob.chat(chat).last.body === 'No, wait');
  assert.equal(world.bob.chat(chat).last.metadata, undefined);
});
