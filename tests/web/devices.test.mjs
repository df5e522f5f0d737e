// Delivery and read receipts, sync of badges, drafts and chat settings between a user's devices, and touch menus.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, chooseForChat, closeChat, login, openChat, say, startChat, until } from './lib.mjs';

const mark = (page, text, word) => bubble(page, text).getByRole('img', { name: word, exact: true }).waitFor();

test('a message is marked as sent, then delivered, then read', async () => {
  const ann = await login('jan', 'Jan');
  await startChat(ann.page, 'kim');
  await say(ann.page, 'are you there?');
  await mark(ann.page, 'are you there?', 'sent');
  const kim = await login('kim', 'Kim');
  await kim.page.locator('.badge', { hasText: '1' }).waitFor();
  await mark(ann.page, 'are you there?', 'delivered');
  await openChat(kim.page, 'Jan');
  await mark(ann.page, 'are you there?', 'read');
  await ann.page.reload();
  await openChat(ann.page, 'Kim');
  await mark(ann.page, 'are you there?', 'read');
  assert.deepEqual([...ann.page.problems, ...kim.page.problems], []);
  await ann.context.close();
  await kim.context.close();
});

test('a group message is marked as read once all members have read it', async () => {
  const people = await Promise.all([login('lars', 'Lars'), login('mona', 'Mona'), login('nils', 'Nils')]);
  const [lars, mona, nils] = people.map(({ page }) => page);
  await startChat(lars, 'mona nils');
  await say(lars, 'hello both');
  await openChat(mona, 'mona, nils');
  await mona.locator('.bubble', { hasText: 'hello both' }).waitFor();
  await lars.locator('.read-by', { hasText: 'Read by 1' }).waitFor();
  await mark(lars, 'hello both', 'delivered');
  await mona.locator('#text').pressSequentially('hm');
  await lars.locator('#chat-detail', { hasText: 'Mona is typing…' }).waitFor();
  await openChat(nils, 'mona, nils');
  await mark(lars, 'hello both', 'read');
  await lars.locator('.read-by', { hasText: 'Read by 2' }).waitFor();
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
});

test('read state, drafts and chat settings sync to another device', async () => {
  const phone = (await login('olga', 'Olga')).page;
  const laptop = (await login('olga', 'Olga')).page;
  const pia = (await login('pia', 'Pia')).page;
  await startChat(pia, 'olga');
  await say(pia, 'one');
  await say(pia, 'two');
  for (const page of [phone, laptop]) await page.locator('.badge', { hasText: '2' }).waitFor();
  const soon = async (what, locator, state) => {
    const began = Date.now();
    await locator.waitFor({ state });
    console.log(`${what}: ${Date.now() - began} ms`);
  };
  await openChat(phone, 'Pia');
  await soon('badge cleared', laptop.locator('.badge'), 'detached');
  await phone.fill('#text', 'half a thou');
  await soon('draft synced', laptop.locator('.preview', { hasText: 'Draft: half a thou' }));
  await openChat(laptop, 'Pia');
  assert.equal(await laptop.inputValue('#text'), 'half a thou');
  await say(laptop, 'half a thought');
  await until('the composer is empty', async () => (await phone.inputValue('#text')) === '');
  await chooseForChat(phone, 'Pin');
  await soon('chat pinned', laptop.locator('.chats').getByRole('img', { name: 'pinned' }));
  await chooseForChat(phone, 'Mute');
  await soon('chat muted', laptop.getByRole('img', { name: 'muted' }));
  await closeChat(laptop);
  await chooseForChat(phone, 'Mark as unread');
  await soon('chat marked as unread', laptop.getByRole('img', { name: 'marked as unread' }));
  await openChat(phone, 'Pia');
  await soon('chat marked as read', laptop.getByRole('img', { name: 'marked as unread' }), 'detached');
  await chooseForChat(phone, 'Archive');
  await soon('chat archived', laptop.locator('#archived', { hasText: 'Archived (1)' }));
  assert.equal(await laptop.locator('.chats button').count(), 0);
  await laptop.click('#archived');
  await laptop.locator('.chats button', { hasText: 'Pia' }).waitFor();
  assert.deepEqual(
    [phone, laptop, pia].flatMap((page) => page.problems),
    [],
  );
  for (const page of [phone, laptop, pia]) await page.context().close();
});

test('a long press opens the context menus on a phone', async () => {
  const { context, page } = await login('rosa', 'Rosa', {
    viewport: { width: 360, height: 640 },
    hasTouch: true,
    isMobile: true,
  });
  await startChat(page, 'sam');
  await say(page, 'short');
  await bubble(page, 'short').locator('.more').waitFor();
  const finger = await context.newCDPSession(page);
  const press = async (locator) => {
    const { x, y, width, height } = await locator.boundingBox();
    await finger.send('Input.dispatchTouchEvent', {
      type: 'touchStart',
      touchPoints: [{ x: x + width / 2, y: y + height / 2 }],
    });
    await page.locator('#popup').waitFor();
    await finger.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  };
  await press(bubble(page, 'short').locator('.body'));
  await page.getByRole('menuitemcheckbox', { name: 'thumbs up' }).tap();
  await page.locator('.reaction', { hasText: '👍 1' }).waitFor();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth > innerWidth), false);
  await page.locator('#back').tap();
  await page.locator('.chats button').waitFor();
  await until('the browser has gone back', () => page.evaluate(() => !window.isGoingBack)); // that would close a menu
  await press(page.locator('.chats button').first());
  await page.getByRole('menuitem', { name: 'Pin', exact: true }).tap();
  await page.locator('.chats').getByRole('img', { name: 'pinned' }).waitFor();
  assert.deepEqual(page.problems, []);
  await context.close();
});
