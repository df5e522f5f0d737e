// Tests the room directory, and the switch that lists a room.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setListed } from '../../web/client/view/rooms.js';
import { field, tapSettled } from './lib/app.mjs';
import { button, message } from './lib/conversations.mjs';
import { startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { enter, open } = await startWorld();
const bob = await enter('bob');
const features = ['directory'];
const SWITCH = { role: 'switch', label: 'List in the room directory' };
const BROWSE = button('Browse rooms');
const SEARCH = field('Search by name');

test('only an owner lists a room, after agreeing to open it', async (t) => {
  const { chat } = await (await enter('ann')).createGroup('Garden', ['bob']);
  const { phone } = await open(t, 'ann', { screen: 'ChatInfo', params: { chat } });
  const isListed = async () => (await bob.browse({ prefix: 'Garden' })).chats?.length === 1;
  await phone.see({ testID: 'member-bob' });
  assert.equal(phone.find(SWITCH), undefined);
  await phone.setProps({ features });
  await tapSettled(phone, SWITCH);
  await phone.tap(button('Cancel'));
  await tapSettled(phone, SWITCH);
  await phone.tap(button('Turn on'));
  await phone.until('it is listed', isListed);
  await phone.until('the phone knows', () => phone.run(({ client }, id) => client.chat(id).rules.listed, chat));
  await checkTargets(phone);
  assert.ok(phone.find(SWITCH).state.checked);

  await phone.setOnline(false);
  await tapSettled(phone, SWITCH);
  await phone.see({ ...SWITCH, where: ({ state }) => !state.checked });
  await phone.setOnline(true);
  await phone.until('it is unlisted', async () => !(await isListed()));

  const other = await bob.createGroup('Private', ['ann']);
  await phone.setProps({ params: { chat: other.chat } });
  await phone.see('Private');
  assert.equal(phone.find(SWITCH), undefined);
});

test('a user finds a room after an outage, joins a group, and reads a public channel', async (t) => {
  const chess = await bob.createGroup('Chess', ['ann']);
  const closed = await bob.createGroup('Closing', ['ann', 'dan']);
  const news = await bob.createChannel('News');
  await bob.setRules(news.chat, { read: 'anyone' });
  await bob.send({ chat: news.chat, body: 'Headline' });
  for (const { chat } of [chess, closed, news]) await setListed(bob, chat, true);
  const { phone, events } = await open(t, 'cat', { screen: 'NewChat', callbacks: ['onOpenChat'] });
  await phone.run((bench) => bench.connected.then(() => bench.client.live()));
  await phone.settle();
  assert.equal(phone.find(BROWSE), undefined);
  await phone.setProps({ features });
  await tapSettled(phone, BROWSE);
  await phone.see(button(/^News/));
  await checkTargets(phone);
  assert.deepEqual(
    phone.rows(/^room-/).map(({ label }) => label),
    ['Chess, 2 members', 'Closing, 3 members', 'News, 1 subscriber'],
  );
  await bob.setRules(closed.chat, { join: 'members' });
  await phone.tap(button(/^Closing/));
  await phone.see('This room is no longer open.');
  await phone.fill(SEARCH, 'zebra');
  await phone.see('No results for “zebra”.');

  await phone.setOnline(false);
  await phone.fill(SEARCH, 'che');
  await phone.until('the request has timed out', async () => {
    await phone.advance(10000);
    return phone.find(button('Retry'));
  });
  await phone.setOnline(true);
  await tapSettled(phone, button(/^Chess/));
  await phone.tap(button('Join group'));
  await tapSettled(phone, BROWSE);
  await phone.see(button('Chess, 3 members, Joined'));
  await tapSettled(phone, button(/^News/));
  await phone.until('both have opened', () => events.length === 2);
  assert.deepEqual(
    events,
    [chess, news].map(({ chat }) => ['onOpenChat', { chat }]),
  );
  await phone.setProps({ screen: 'Chat', params: { chat: news.chat } });
  await phone.see(message('Headline'));
  await phone.see(button('Join channel'));
});

test('the directory omits a room that a blocked user has named', async (t) => {
  const mal = await enter('mal');
  await setListed(mal, (await mal.createChannel('Insult')).chat, true);
  await setListed(bob, (await bob.createChannel('Insects')).chat, true);
  await (await enter('kim')).block('mal');
  const { phone } = await open(t, 'kim', { screen: 'NewChat', features });
  await tapSettled(phone, BROWSE);
  await phone.see(/Insects/);
  assert.doesNotMatch(phone.dump(), /Insult/);
});
