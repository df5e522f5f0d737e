// The web app's room directory, and the owner's switch that lists a room.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { findings } from './axe.mjs';
import { caller, confirm, login, openChat, pick, restart, stopServer } from './lib.mjs';
import { shoot } from './shots.mjs';

let page, chess;
const bob = caller('bob', 'Bob');
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const room = (hasText) => page.locator('.rooms li button', { hasText });
const names = () => page.locator('.rooms li b').allTextContents();
afterEach(() => assert.deepEqual(page.problems, []));

async function create(fields, listed = 'on') {
  const { chat } = await bob('chat.create', fields);
  await bob('chat.rules', { chat, join: 'anyone', listed });
  return chat;
}

test('a new user finds only listed rooms, searches them and joins one with the keyboard', async () => {
  ({ page } = await login('ann', 'Ann', { bypassCSP: true }));
  const browse = page.getByRole('button', { name: 'Browse rooms' });
  await browse.click();
  await see('.rooms [role=status]', 'No rooms are listed yet.');
  await page.click('#rooms-close');
  await shoot(page, 'welcome');
  const long = 'Announcements from the whole company, every week';
  await create({ name: long, channel: true });
  chess = await create({ name: 'Chess', members: ['cat'] });
  await create({ name: 'Weekend hiking', members: ['cat', 'dan'] });
  await create({ name: 'Unlisted', members: ['cat'] }, 'off');
  await browse.click();
  await room('3 members').waitFor();
  assert.deepEqual(await names(), [long, 'Chess', 'Weekend hiking']);
  await page.fill('.rooms input', 'unl');
  await see('.rooms [role=status]', 'No results for “unl”.');
  await page.fill('.rooms input', 'hik');
  await room('hiking').waitFor();
  assert.deepEqual(await names(), ['Weekend hiking']);
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await confirm(page);
  await see('.event', 'You joined');
});

test('the directory marks joined rooms, reports a closed one, and loads again after an outage', async () => {
  await page.click('#new-menu');
  await pick(page, 'Browse rooms');
  await room('Joined').waitFor();
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'directory');
  await bob('chat.rules', { chat: chess, join: 'members' });
  await room('Chess').click();
  await see('.rooms [role=alert]', 'This room is no longer open.');
  await stopServer();
  await see('#why-offline');
  await page.fill('.rooms input', 'week');
  await page.getByRole('button', { name: 'Retry' }).waitFor();
  await restart();
  await room('Joined').click();
  await page.click('#about-group');
  await see('#leave');
  assert.equal(await page.locator('#listed').count(), 0, 'only the owner has the switch');
});

test('the owner lists and unlists a room', async () => {
  await caller('ann', 'Ann')('chat.create', { name: 'Garden', members: ['cat'] });
  await openChat(page, 'Garden');
  await page.click('#about-group');
  const toggle = page.getByRole('switch', { name: 'List in the room directory' });
  const found = async () => (await bob('chat.browse', { prefix: 'gar' })).chats?.length ?? 0;
  await toggle.click();
  await see('.event', 'the room is listed in the directory');
  assert.deepEqual(
    [await found(), await toggle.isChecked(), await page.inputValue('#access-join')],
    [1, true, 'anyone'],
  );
  await shoot(page, 'list-room');
  await toggle.click();
  await see('.event', 'the room is no longer listed');
  assert.equal(await found(), 0);
});

test('a guest has no directory', async () => {
  ({ page } = await login('visitor', 'Visitor', { claims: { rights: 'parley-guest' } }));
  await see('#welcome');
  assert.equal(await page.getByRole('button', { name: 'Browse rooms' }).count(), 0);
});
