// Disappearing messages in the web app: setting the timer, and what the members see before and after it ends.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PAGE, Timeline } from '../../web/app/timeline.js';
import { chooseForChat, login, openChat, pick, say, startChat } from './lib.mjs';

test('a message shows its timer, and then leaves the conversation and the chat list', async () => {
  const people = await Promise.all([login('ann', 'Ann'), login('bob', 'Bob')]);
  const [ann, bob] = people.map(({ page }) => page);
  await startChat(bob, 'ann');
  await chooseForChat(bob, 'Disappearing messages…');
  await pick(bob, '1 hour');
  await bob.locator('.event', { hasText: 'new messages disappear after 1 hour' }).waitFor();
  await say(bob, 'Gone in an hour');
  await openChat(ann, 'Gone in an hour');
  for (const page of [ann, bob]) await page.locator('.bubble .expires').waitFor();
  await chooseForChat(bob, 'Disappearing messages…');
  await pick(bob, 'Off');
  await bob.locator('.event', { hasText: 'new messages no longer disappear' }).waitFor();

  await startChat(ann, 'bob cat');
  await ann.click('#about-group');
  await ann.locator('#timer', { hasText: 'Off' }).click();
  await pick(ann, '5 seconds');
  await openChat(bob, 'Ann, bob, cat');
  await bob.locator('#timer-note', { hasText: '5 seconds' }).waitFor();
  await bob.locator('#conversation textarea').fill('The door code is 4711');
  await bob.keyboard.press('Enter');
  for (const page of [ann, bob]) {
    await page.getByText('This message has disappeared').waitFor();
    await page.locator('.bubble').waitFor({ state: 'detached' });
    assert.doesNotMatch((await page.locator('body, .frame').allTextContents()).join(), /4711/);
    assert.deepEqual(page.problems, []);
  }
  for (const { context } of people) await context.close();
});

test('a long run of vanished messages neither fills the window nor loads without end', () => {
  const timeline = new Timeline();
  const vanished = (_, i) => ({ seq: timeline.first - PAGE + i, deleted: true, expiresMs: 1 });
  const loadOlder = () => timeline.prependPage(Array.from({ length: PAGE }, vanished), true);
  timeline.replace([{ seq: 10000, body: 'newest' }], true);
  for (let i = 0; i < 100 && !timeline.isPaused; i++) loadOlder();
  assert.deepEqual(
    timeline.lines.map(({ seq }) => seq),
    [9500, 9999, 10000],
  );
  loadOlder();
  assert.equal(timeline.isPaused, false);
});
