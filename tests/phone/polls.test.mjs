// Tests creating polls and voting in them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composePoll, POLL_EMOJI, readPoll } from '../../web/client/view/polls.js';
import { field, tapSettled } from './lib/app.mjs';
import { button, INPUT, message, setUp } from './lib/conversations.mjs';
import { openComplete } from './lib/media.mjs';
import { writePoll } from './lib/polls.mjs';
import { checkTargets } from './lib/targets.mjs';

const world = setUp();
const HOUR_MS = 3600000;
const LUNCH = { question: 'Lunch?', options: ['Pizza', 'Soup', 'Salad'] };

const option = (start) => ({ role: 'checkbox', label: new RegExp(`^${start}`) });
const pollsIn = async (chat) => (await world.bob.history(chat)).messages.flatMap((one) => readPoll(one) ?? []);

const bobCounts = (phone, chat, counts) =>
  phone.until(`bob counts ${counts}`, async () => {
    const [poll] = await pollsIn(chat);
    return poll?.options.map(({ count }) => count).join() === counts.join();
  });

test('a poll that is written offline is validated, sent once, and leaves the draft alone', async (t) => {
  const { phone, chat } = await openComplete(t, world, 'ann', { width: 360 });
  async function openMenu() {
    await tapSettled(phone, button('Attach files'));
    await phone.see(button('Photos'));
  }
  await phone.setOnline(false);
  await phone.type(INPUT, 'A draft');
  await openMenu();
  await writePoll(phone, '', ['Pizza', 'Pizza', 'Soup', 'Salad']);
  await checkTargets(phone);
  await phone.tap(button('Send'));
  await phone.see('Enter a question and at least two options.');
  await phone.fill(field('Question'), 'Lunch?');
  await phone.tap(button('Send'));
  await phone.see('Two options are the same.');

  await phone.pressBack(); // the form keeps its text
  await openMenu();
  for (const label of ['Create poll', 'Remove Option 2', 'Votes per person: 2', 'Duration: 1 hour'])
    await tapSettled(phone, button(label));
  await phone.tap(button('Send'));
  await phone.see(message('Lunch?'));
  assert.ok(phone.find(option('Soup')).state.disabled);
  await phone.see({ ...INPUT, text: 'A draft' });

  await phone.setOnline(true);
  await bobCounts(phone, chat, [0, 0, 0]);
  const [{ options, untilMs }, ...others] = await pollsIn(chat);
  assert.deepEqual([options.map(({ text }) => text), others], [LUNCH.options, []]);
  assert.equal(Math.round((untilMs - Date.now()) / HOUR_MS), 1);

  await phone.until('the poll is stored', () => !phone.find(option('Soup')).state.disabled);
  for (const text of ['Pizza', 'Soup']) {
    await tapSettled(phone, option(text));
    await phone.see(option(`${text}, 1 vote`));
  }
  await tapSettled(phone, option('Salad'));
  await phone.see('Remove one of your votes first.');
  await bobCounts(phone, chat, [1, 1, 0]);
});

test('a vote replaces the previous one, also offline, until the poll ends', async (t) => {
  const { phone, chat } = await openComplete(t, world, 'cat');
  const { seq } = await world.bob.send({ chat, ...composePoll({ ...LUNCH, untilMs: Date.now() + HOUR_MS }) });
  await world.bob.react(chat, seq, POLL_EMOJI[0]);
  await tapSettled(phone, option('Pizza, 1 vote, 100%'));
  await bobCounts(phone, chat, [2, 0, 0]);
  await phone.setOnline(false);
  await tapSettled(phone, option('Soup'));
  await phone.see(option('Soup, 1 vote, 50%'));
  const checked = phone.findAll({ role: 'checkbox' }).map(({ state }) => state.checked);
  assert.deepEqual(checked, [false, true, false]);
  await checkTargets(phone);
  await phone.setOnline(true);
  await bobCounts(phone, chat, [1, 1, 0]);

  await phone.longPress(option('Salad'));
  await phone.see(button('Reply'));
  assert.doesNotMatch(phone.text, /more reactions/i);
  await phone.pressBack();

  await phone.setOnline(false);
  await phone.run(({ client }, ms) => void Object.assign(client, { clockSkewMs: ms }), HOUR_MS);
  await phone.advance(30000);
  await phone.see('Poll ended');
  assert.ok(phone.find(option('Soup')).state.disabled);
});

test('without the feature, an app creates no poll, and votes only where it can react', async (t) => {
  const props = { features: [], services: {}, hides: 'react' };
  const { phone, chat } = await openComplete(t, world, 'dan', { props });
  await world.bob.send({ chat, ...composePoll({ ...LUNCH, choices: 2 }) });
  await tapSettled(phone, option('Pizza'));
  assert.equal(phone.find('Create poll'), undefined);
  await phone.setProps({ hides: undefined });
  await tapSettled(phone, option('Soup'));
  await bobCounts(phone, chat, [0, 1, 0]);

  await phone.setProps({ without: ['reactions'] });
  await phone.gone(option('Soup'));
  assert.ok(phone.text.includes(`${POLL_EMOJI[1]} Soup`));
  await phone.setProps({ features: ['polls'] });
  await phone.see(button('Create poll'));
  await tapSettled(phone, option('Soup'));
  await bobCounts(phone, chat, [0, 0, 0]);
});

test("a subscriber votes in a channel's older poll, and gets its new counts", async (t) => {
  const { chat } = await world.bob.createChannel('News', ['eve']);
  const { seq } = await world.bob.send({ chat, ...composePoll(LUNCH) });
  await world.sendNotes(chat, 1, 25);
  const phone = await world.phoneOf(t, 'eve', { scene: 'complete', props: { params: { chat, around: seq } } });
  await tapSettled(phone, option('Soup'));
  await bobCounts(phone, chat, [0, 1, 0]);
  await phone.setOnline(false);
  await world.bob.react(chat, seq, POLL_EMOJI[0]);
  await phone.setOnline(true);
  await phone.see(option('Pizza, 1 vote'));
});

test('the question can mention a member, but the options are plain text', async (t) => {
  const { chat } = await world.bob.createGroup('Team', ['fay', 'gil']);
  const props = { params: { chat }, services: {} };
  const phone = await world.phoneOf(t, 'fay', { scene: 'complete', props });
  await phone.see(/created “Team”/); // it shows that bob is a member, even if the member list is late
  await writePoll(phone, '@bob who leads?', ['@gil', 'I do']);
  await phone.tap(button('Send'));
  await bobCounts(phone, chat, [0, 0]);
  assert.deepEqual((await world.bob.history(chat)).messages.at(-1).mentions, ['bob']);
});

test('a former member learns that votes and a later edit are unavailable', async (t) => {
  const { bob } = world;
  const { chat } = await bob.createGroup('Club', ['hal']);
  const { seq } = await bob.send({ chat, body: 'At six' });
  const poll = await bob.send({ chat, ...composePoll(LUNCH) });
  await bob.react(chat, poll.seq, POLL_EMOJI[0]);
  await bob.removeMembers(chat, ['hal']);
  await bob.edit(chat, seq, 'At seven');
  const phone = await world.phoneOf(t, 'hal', { scene: 'complete', props: { params: { chat }, services: {} } });
  await phone.see(message('The text of this message is unavailable'));
  await phone.see('Votes are unavailable');
  assert.equal(phone.find(option('Pizza')).label, 'Pizza');
});
