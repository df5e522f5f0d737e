// A channel in the web app, from its creation to a ban.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, login, pick, say } from './lib.mjs';

test('a subscriber joins by link, reads live in two tabs, posts in slow mode and is banned', async () => {
  const people = await Promise.all([login('ann', 'Ann'), login('bob', 'Bob')]);
  const [ann, bob] = people.map(({ page }) => page);
  await ann.click('#new-form [type=submit]');
  await pick(ann, 'New channel');
  await ann.fill('#popup input', 'News');
  await ann.press('#popup input', 'Enter');
  await say(ann, 'first post');
  await ann.click('#about-group');
  await ann.click('#new-invite');
  await pick(ann, '1 day', '10 people');

  await bob.goto(await ann.inputValue('#invites input'));
  await pick(bob, 'Join channel');
  await bob.locator('#answer', { hasText: 'Only admins can send messages.' }).waitFor();
  await bob.locator('#chat-detail', { hasText: '2 subscribers' }).waitFor();
  await bubble(bob, 'first post').hover();
  await bubble(bob, 'first post').locator('.more').click();
  assert.deepEqual(await bob.locator('#popup [role=menuitem]').allTextContents(), ['Copy text', 'Forward…', 'Report…']);
  await bob.keyboard.press('Escape');

  const tab = await people[1].context.newPage();
  await tab.goto(bob.url());
  await tab.click('.chats button');
  await say(ann, 'second post');
  for (const page of [bob, tab]) await bubble(page, 'second post').waitFor();
  await tab.close();

  await ann.selectOption('[data-rule=post]', 'member');
  await ann.selectOption('#slow', '60');
  await bob.locator('#slow-mode', { hasText: 'one message every 1 minute' }).waitFor();
  await say(bob, 'a question');
  await bob.locator('#slow-mode', { hasText: 'you can send again in 0:5' }).waitFor();
  await bubble(ann, 'a question').waitFor();

  await ann.click('#members [data-user=bob]');
  await pick(ann, 'Ban…', '1 hour');
  await ann.locator('#bans', { hasText: 'Banned' }).waitFor();
  await bob.locator('#answer', { hasText: 'You’re not subscribed to this channel.' }).waitFor();
  assert.equal(await bob.locator('.bubble').count(), 0);
  await ann.click('#invites .danger');
  await ann.locator('#invites li').waitFor({ state: 'detached' });
  assert.deepEqual([...ann.problems, ...bob.problems], []);
  for (const { context } of people) await context.close();
});
