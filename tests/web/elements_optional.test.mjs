// The actions that a page must turn on, and the marks that must survive in an element whose chat never closes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { count, lib, page, run, see } from './host_page.mjs';
import { shoot } from './shots.mjs';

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

test("a message's menu has Block, Mute and Ban only with the attribute", async () => {
  await run(async () => {
    const { chat } = await own.createGroup('Moderated', ['bea']);
    await peer.send({ chat, body: 'Buy now' });
    add('chat', { client: own, chat });
  });
  await lib.bubble(page, 'Buy now').click({ button: 'right' });
  await item('Report…').waitFor();
  assert.equal(await page.getByRole('menuitem', { name: /Block|Mute|Ban/ }).count(), 0);
  await page.keyboard.press('Escape');
  await pickOptional('#chat', 'moderation', lib.bubble(page, 'Buy now'), 'Mute in this chat…');
  await item('1 hour').click();
  await lib.until('Bea is muted', () => run(() => peer.chats.some(({ restriction }) => restriction?.kind === 'muted')));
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

test('"Delete chat for me" needs its attribute, and empties a chat that stays open', async () => {
  await run(async () => {
    const chat = await group('Past');
    add('list', { client: own }, 'parley-chat-list');
    add('chat', { client: own, chat });
  });
  await see('.body', 'in Past');
  const row = page.locator('[part=chat]', { hasText: 'Past' });
  await pickOptional('#list', 'clear-chat', row, 'Delete chat for me…');
  await lib.confirm(page);
  for (const gone of [row, page.locator('.bubble')]) await gone.waitFor({ state: 'detached' });
});

test('creating a poll needs the attribute, and without it, voting follows the action `react`', async () => {
  await run(async () => {
    const chat = await group('Votes', { body: 'Tea?\n1️⃣ Yes\n2️⃣ No', poll: { options: 2 } });
    add('chat', { client: own, chat, actions: () => [] });
    add('plain', { client: own, chat }).setAttribute('no-reactions', '');
  });
  await see('#chat .poll [aria-disabled=true]', 'Yes');
  await see('#plain .body', '2️⃣ No');
  assert.equal(await count('#new-poll, #plain .poll'), 0);
  await turnOn('#chat', 'polls');
  await page.getByRole('checkbox', { name: 'Yes' }).click();
  await see('.poll [aria-checked=true]', '100%');
  await page.click('#new-poll');
  await page.getByRole('textbox', { name: 'Option 2' }).waitFor();
  await shoot(page, 'element-poll');
});

test('the directory and the switch that lists a room need their attribute', async () => {
  await run(async () => {
    const { chat } = await peer.createGroup('Lobby', []);
    add('list', { client: own }, 'parley-chat-list').setAttribute('for', 'chat');
    add('owner', { client: peer, chat });
    add('chat', { client: own });
  });
  await page.click('#about-group');
  await see('#leave');
  assert.equal(await count('#listed, #browse-rooms'), 0);
  for (const id of ['#owner', '#list']) await turnOn(id, 'directory');
  await page.click('#listed');
  await page.click('#panel-close');
  await see('.event', 'listed in the directory');
  await page.click('#browse-rooms');
  await see('.rooms li', 'Lobby');
  await shoot(page, 'element-directory');
  await page.click('.rooms li button');
  await lib.confirm(page);
  await see('#chat #chat-title', 'Lobby');
});
