// A channel in the web app, from its creation to a ban.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, choose, confirmed, login, openChat, pick, say, until } from './lib.mjs';

// Runs `use` in the page, with the app's client and `argument`.
async function withClient(page, use, argument) {
  const client = await page.evaluateHandle(async () => (await import('/app/model.js')).model.client);
  return client.evaluate(use, argument);
}

test('a subscriber joins by link, reads live in two tabs, posts in slow mode and is banned', async () => {
  const people = await Promise.all([login('ann', 'Ann'), login('bob', 'Bob')]);
  const [ann, bob] = people.map(({ page }) => page);
  await ann.click('#new-menu');
  await pick(ann, 'New channel');
  await ann.fill('#pick-name', 'News');
  await ann.press('#pick-name', 'Enter');
  await say(ann, 'first post');
  await ann.click('#about-group');
  await ann.click('#new-invite');
  await pick(ann, '1 day', '10 people');

  await bob.goto(await ann.inputValue('#invites input'));
  await bob.click('#confirm-yes');
  await bob.locator('#answer', { hasText: 'Only admins can send messages.' }).waitFor();
  await bob.locator('#chat-detail', { hasText: '2 subscribers · 2 watching' }).waitFor();
  await bubble(bob, 'first post').hover();
  await bubble(bob, 'first post').locator('.more').click();
  assert.deepEqual(await bob.locator('#popup .menu > [role=menuitem]').allTextContents(), [
    'Copy text',
    'Copy link',
    'Forward…',
    'Mark as unread from here',
    'View profile',
    'Report…',
    'Block Ann…',
  ]);
  await bob.keyboard.press('Escape');

  const tab = await people[1].context.newPage();
  await tab.goto(bob.url()); // opens the channel
  await say(ann, 'second post');
  for (const page of [bob, tab]) await bubble(page, 'second post').waitFor();
  await tab.close();
  await choose(bob, 'first post', 'Mark as unread from here');
  await confirmed(bob);
  await openChat(bob, 'News');
  assert.equal(await bob.textContent('.first-new + .bubble .body'), 'first post');

  await ann.selectOption('[data-rule=post]', 'member');
  await ann.selectOption('#slow', '60');
  await bob.locator('#slow-mode', { hasText: 'one message every 1 minute' }).waitFor();
  await say(bob, 'a question');
  await bob.locator('#slow-mode', { hasText: 'you can send again in 0:5' }).waitFor();
  await bubble(ann, 'a question').waitFor();

  await ann.click('#members [data-user=bob]');
  await pick(ann, 'Ban…', '1 hour');
  await ann.locator('#bans', { hasText: 'Banned' }).waitFor();
  await bob.locator('#answer', { hasText: 'You’re banned from this chat until' }).waitFor();
  assert.equal(await bob.locator('.bubble').count(), 0);
  await ann.click('#invites .danger');
  await ann.locator('#invites li').waitFor({ state: 'detached' });
  assert.deepEqual([...ann.problems, ...bob.problems], []);
  for (const { context } of people) await context.close();
});

test('a group is converted, and a subscriber chooses notifications, is muted and is found on the second page', async () => {
  const people = await Promise.all([login('oda', 'Oda'), login('zed', 'Zed')]);
  const [oda, zed] = people.map(({ page }) => page);
  const convert = async () => {
    await oda.click('#convert');
    await pick(oda, 'Convert');
  };
  const chat = await withClient(oda, async (client) => {
    const others = Array.from({ length: 200 }, (_, n) => `user${n}`);
    return (await client.createGroup('Club', ['zed', ...others])).chat;
  });
  for (const page of [oda, zed]) {
    await openChat(page, 'Club');
    await page.click('#about-group');
  }
  await convert();
  await zed.locator('#chat-detail', { hasText: '202 subscribers' }).waitFor();
  await zed.selectOption('#notify', 'mentions');
  await until('the choice is stored', () =>
    withClient(zed, async (client, id) => (await client.heads([id]))[0].notify === 'mentions', chat),
  );
  assert.equal(await zed.inputValue('#notify'), 'mentions');

  await zed.locator('#subscribers-hidden').waitFor();
  assert.equal(await zed.locator('#members li').count(), 2);
  await oda.selectOption('#list-subscribers', 'on');
  await zed.locator('#subscribers-hidden').waitFor({ state: 'detached' });

  for (const page of [oda, zed]) {
    await page.locator('#members li').last().scrollIntoViewIfNeeded(); // scrolling loads the next page
    await page.locator('#members li').nth(201).waitFor();
  }
  await oda.click('#members [data-user=zed]');
  await pick(oda, 'Mute in this chat…', '1 hour');
  await oda.locator('#bans', { hasText: 'Muted' }).waitFor();
  await zed.locator('#answer', { hasText: 'You’re muted in this chat until' }).waitFor();
  await oda.click('#bans li button');
  await oda.locator('#bans').waitFor({ state: 'detached' });
  await say(zed, 'after the mute');
  await bubble(oda, 'after the mute').waitFor();

  await oda.click('#members [data-user=user99]');
  await pick(oda, 'Ban…', '1 hour');
  await oda.locator('#members [data-user=user99]').waitFor({ state: 'detached' });

  await convert();
  await zed.locator('#chat-detail', { hasText: '201 members' }).waitFor();
  await say(oda, 'a group again');
  await bubble(zed, 'a group again').waitFor();
  assert.deepEqual([...oda.problems, ...zed.problems], []);
  for (const { context } of people) await context.close();
});
