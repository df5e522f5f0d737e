// Saves screenshots of the app's main states to build/screens/*.png, for manual review.
import { mkdirSync } from 'node:fs';
import { test } from 'node:test';
import { bubble, choose, login, openChat, pick, say, startChat } from './lib.mjs';

const dir = 'build/screens';
const wide = { viewport: { width: 1200, height: 760 } };
const phone = { viewport: { width: 320, height: 600 }, hasTouch: true, isMobile: true, colorScheme: 'dark' };

test('takes screenshots of the main states', async () => {
  mkdirSync(dir, { recursive: true });
  const shoot = (page, name) => page.screenshot({ path: `${dir}/${name}.png` });
  const ann = (await login('ann', 'Ann Lee', wide)).page;
  const bob = (await login('bob', 'Bob', phone)).page;
  await shoot(ann, 'empty');
  await startChat(ann, 'zed');
  await shoot(ann, 'stranger');
  await startChat(ann, 'bob');
  for (const text of [
    'Shall we go at eight?',
    'It is at https://example.org/hall_(old)',
    'مرحبا يا صديقي، كيف حالك اليوم؟',
  ])
    await say(ann, text);
  await bob.locator('.badge', { hasText: '3' }).waitFor();
  await shoot(bob, 'phone-list');
  await openChat(bob, 'Ann Lee');
  await say(bob, 'Yes. '.repeat(30));
  await bubble(ann, 'Yes.').waitFor();
  await choose(ann, 'Yes.', 'Reply');
  await say(ann, 'That is clear.');
  await bubble(bob, 'That is clear').waitFor();
  await bob.locator('#text').pressSequentially('half a line');
  await shoot(bob, 'phone-chat');
  await choose(ann, 'Yes.', 'heart');
  await ann.locator('.reaction').waitFor();
  await bubble(ann, 'Yes.').hover();
  await bubble(ann, 'Yes.').locator('.more').click();
  await shoot(ann, 'menu');
  await ann.keyboard.press('Escape');
  await startChat(ann, 'bob cat dan');
  await say(ann, 'A group now');
  await ann.fill('#new-who', 'b');
  await ann.locator('#people li').first().waitFor();
  await shoot(ann, 'group');
  await ann.click('#about-group');
  await ann.locator('#members li').nth(3).waitFor();
  await shoot(ann, 'panel');
  await ann.click('#find-here');
  await ann.fill('#find', 'now');
  await ann.locator('.found').waitFor();
  await shoot(ann, 'search');
  await bob.locator('#back').tap();
  await bob.locator('#my-menu').tap();
  await shoot(bob, 'phone-menu');
  await bob.keyboard.press('Escape');
  await ann.click('#my-menu');
  await pick(ann, 'Log out');
  await ann.locator('#login').waitFor();
  await shoot(ann, 'login');
});
