// The actions that a page must turn on, and the marks that must survive in an element whose chat never closes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { count, lib, page, run, see } from './host_page.mjs';

const turnOn = (id, name) => page.$eval(id, (element, one) => element.setAttribute(one, ''), name);
const item = (name) => page.getByRole('menuitem', { name, exact: true });

/** Checks that a menu has the item only with the attribute, and selects it. */
async function pickOptional(id, attribute, target, name) {
  await target.click({ button: 'right' });
  await see('[open] [role=menuitem]');
  assert.equal(await item(name).count(), 0);
  await page.keyboard.press('Escape');
  await turnOn(id, attribute);
  await target.click({ button: 'right' });
  await item(name).click();
}

test('"Mark as read", profiles and "Delete group" need their attributes', async () => {
  await run(async () => {
    await group('News');
    const { chat } = await own.createGroup('Mine', ['bea']);
    await peer.send({ chat, body: 'Hello' });
    add('list', { client: own }, 'parley-chat-list');
    add('chat', { client: own, chat });
  });
  const news = page.locator('[part=chat]:has(.badge)', { hasText: 'News' });
  await pickOptional('#list', 'mark-read', news, 'Mark as read');
  await news.waitFor({ state: 'detached' });
  await pickOptional('#chat', 'profiles', lib.bubble(page, 'Hello'), 'View profile');
  await see('.profile-card', 'Bea');
  await page.keyboard.press('Escape');
  await page.click('#about-group');
  await see('#leave');
  assert.equal(await count('#delete-group, #edit-topic'), 0);
  await turnOn('#chat', 'delete-group');
  await see('#delete-group', 'Delete group');
});

test('"Mark as unread" outlasts the next message, and ends when the user writes', async () => {
  await run(async () => add('chat', { client: own, chat: (window.id = await group('Later')) }));
  await see('.body', 'in Later');
  await lib.until('the chat is read', () => run(() => own.chat(id).unread === 0));
  await lib.chooseForChat(page, 'Mark as unread');
  await lib.until('the chat is marked', () => run(() => own.chat(id).markedUnread));
  for (const body of ['Second', 'Third']) {
    await page.evaluate((text) => peer.send({ chat: id, body: text }), body);
    await see('.body', body);
  }
  assert.deepEqual(await run(() => [own.chat(id).markedUnread, own.chat(id).unread]), [true, 2]);
  await lib.say(page, 'Done');
  await lib.until('the mark is gone', () => run(() => !own.chat(id).markedUnread && own.chat(id).unread === 0));
});

test("a list marks the draft in another element's thread", async () => {
  await run(async () => {
    const chat = await group('Drafts');
    add('list', { token: tokens.abe }, 'parley-chat-list').setAttribute('threads', '');
    add('chat', { token: tokens.abe, chat }).setAttribute('threads', '');
  });
  await lib.choose(page, 'in Drafts', 'Reply in thread');
  await page.fill('#thread-text', 'Half a thought');
  await see('#list .draft-sign');
  await page.fill('#thread-text', '');
  await page.locator('#list .draft-sign').waitFor({ state: 'detached' });
});
