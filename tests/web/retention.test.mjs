// The message retention setting of a chat: who can change it, and how the other members see it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, caller, chooseForChat, login, openChat, pick, startChat, token } from './lib.mjs';

test('the retention period is set by the owner in a group, and only lengthened in a direct chat', async () => {
  const people = await Promise.all([login('ann', 'Ann'), login('bob', 'Bob')]);
  const [ann, bob] = people.map(({ page }) => page);
  await startChat(ann, 'bob cat');
  await ann.click('#about-group');
  await ann.locator('#panel', { hasText: 'A shorter period takes effect after 3 days.' }).waitFor();
  await ann.locator('#keep', { hasText: 'Server default' }).click();
  await pick(ann, 'Keep for 30 days');
  await ann.locator('#keep', { hasText: 'Keep for 30 days' }).waitFor();
  await ann.locator('.event', { hasText: 'messages are kept for 30 days' }).waitFor();
  await openChat(bob, 'Ann, bob, cat');
  await bob.click('#about-group');
  await bob.locator('#panel', { hasText: 'Keep for 30 days' }).waitFor();
  assert.equal(await bob.locator('#keep').count(), 0, 'only the owner can change it');
  await ann.click('#keep');
  await pick(ann, 'Server default');
  await ann.locator('#keep', { hasText: 'Server default' }).waitFor();
  await bob.locator('#panel', { hasText: 'Server default' }).waitFor();

  const { chat } = await caller('bob', 'Bob')('send', { to: 'ann', body: 'Hi' });
  await startChat(bob, 'ann');
  await bob.locator('.bubble', { hasText: 'Hi' }).waitFor();
  const items = bob.locator('#popup [role^=menuitem]');
  await bob.click('#chat-menu');
  await items.filter({ hasText: 'Disappearing messages…' }).waitFor();
  assert.equal(await items.filter({ hasText: 'Message history…' }).count(), 0);
  await bob.keyboard.press('Escape');

  await call(token('ann', 'Ann', { app: true }), 'chat.rules', { chat, keep_days: 30, client_msg_id: 'backend' });
  await bob.locator('.event', { hasText: 'messages are kept for 30 days' }).waitFor();
  await chooseForChat(bob, 'Message history…');
  await items.filter({ hasText: 'Keep for 90 days' }).waitFor();
  assert.deepEqual(
    (await items.allInnerTexts()).map((label) => label.trim()),
    ['Server default', 'Keep for 30 days', 'Keep for 90 days', 'Keep for 365 days'],
  );
  await pick(bob, 'Keep for 90 days');
  await bob.locator('.event', { hasText: 'messages are kept for 90 days' }).waitFor();
  assert.deepEqual(
    people.flatMap((one) => one.page.problems),
    [],
  );
  for (const { context } of people) await context.close();
});
