// Small screens, touch input and on-screen keyboards, and keeping the newest message visible while typing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bodies, bubble, login, numbered, say, sayAll, startChat, until } from './lib.mjs';

const PHONE = { viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true };
const below = (page) =>
  page.locator('#messages').evaluate((box) => Math.round(box.scrollHeight - box.scrollTop - box.clientHeight));
const hides = (page, id) =>
  page.locator(`#${id}`).evaluate((node) => {
    const { x, y, width, height } = node.getBoundingClientRect();
    return !node.contains(node.getRootNode().elementFromPoint(x + width / 2, y + height / 2));
  });

test('Back closes an open menu or viewer first, and then the chat', async () => {
  const { context, page } = await login('ann', 'Ann', PHONE);
  await startChat(page, 'bob');
  await say(page, 'one');
  const covers = {
    popup: () => page.tap('#chat-menu'),
    viewer: () => page.evaluate(() => deep.one('#viewer').showModal()),
  };
  for (const [id, open] of Object.entries(covers)) {
    await open();
    await page.locator(`#${id}[open]`).waitFor();
    await page.goBack();
    await until('the dialog is closed', async () => (await page.locator(`#${id}[open]`).count()) === 0);
    assert.ok(await bubble(page, 'one').isVisible());
  }
  await page.goBack();
  await page.locator('#chats').waitFor();
  assert.equal(await page.locator('#chat-title').count(), 0);
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('on a phone, Enter inserts a newline and the button sends', async () => {
  const { context, page } = await login('cat', 'Cat', PHONE);
  await startChat(page, 'dan');
  await page.locator('#text').pressSequentially('one\ntwo');
  assert.equal(await page.inputValue('#text'), 'one\ntwo');
  await page.tap('#composer [type=submit]');
  await until('the message is sent', async () => (await bodies(page)).includes('one\ntwo'));
  await page.fill('#text', 'three');
  await page.press('#text', 'Control+Enter'); // from a tablet's hardware keyboard
  await until('the second message is sent', async () => (await bodies(page)).includes('three'));
  await context.close();
});

test('a growing composer keeps the newest message visible, and nothing covers its controls', async () => {
  const { context, page } = await login('eva', 'Eva', PHONE);
  await startChat(page, 'eva');
  await sayAll(page, numbered('line', 40));
  await until('the newest message is visible', async () => (await below(page)) < 2);
  await page.fill('#text', numbered('pasted', 8).join('\n'));
  await page.evaluate(() => new Promise(requestAnimationFrame));
  assert.ok((await below(page)) < 2, `${await below(page)} px from the end`);
  assert.ok(await page.locator('#newer').isHidden());
  await page.fill('#text', '');
  await page.locator('#messages').evaluate((box) => (box.scrollTop = box.scrollHeight / 2));
  await page.locator('#newer').waitFor();
  await page.evaluate(async () => {
    const { model } = await import('/app/model.js');
    (await import('/app/composer.js')).reply(model, model.chat, model.timeline.find(20));
  });
  await page.locator('#about').waitFor();
  assert.equal(await hides(page, 'about-cancel'), false);
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('the jump-to-latest button disappears when the window grows to fit all messages', async () => {
  const { context, page } = await login('gil', 'Gil', { viewport: { width: 1000, height: 400 } });
  await startChat(page, 'gil');
  await sayAll(page, numbered('line', 10));
  await page.locator('#messages').evaluate((box) => (box.scrollTop = 0));
  await page.locator('#newer').waitFor();
  await page.setViewportSize({ width: 1000, height: 1400 });
  await page.locator('#newer').waitFor({ state: 'hidden' });
  await context.close();
});
