// The app offers no action that the tenant's policies forbid.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canSetRetention } from '../../web/app/retention.js';
import { allows, allowsReaction } from '../../web/client/view/policies.js';
import {
  base,
  call,
  chooseForChat,
  closeSettings,
  login,
  openChat,
  openSettings,
  restart,
  stopServer,
  token,
  until,
} from './lib.mjs';

async function menuText(page, button) {
  if (button) await page.click(button);
  await page.locator('#popup button').first().waitFor();
  const labels = await page.locator('#popup [role^=menuitem]').allInnerTexts();
  await page.keyboard.press('Escape');
  return labels.join().trim();
}

test('absent and unknown policies hide nothing, and every kind of emoji is a reaction', () => {
  for (const policies of [undefined, {}, { encryptChats: 'admins' }]) assert.ok(allows(policies, 'encryptChats'));
  for (const emoji of ['❤️', '👍🏽', '🇩🇪', '1️⃣', '👩‍👩‍👧'])
    assert.ok(allowsReaction({ reactions: 'emoji' }, emoji), emoji);
  for (const text of ['1', 'ok', '👍👍']) assert.ok(!allowsReaction({ reactions: 'emoji' }, text), text);
});

test('a retention period is offered only if the user may shorten it, or if there is one to lengthen', () => {
  const offers = (disappearingMessages, chat) =>
    canSetRetention({ me: 'ann', allows: (policy) => allows({ disappearingMessages }, policy) }, chat);
  const group = { kind: 'group', role: 'owner', rules: {} };
  const direct = { kind: 'direct', role: 'member', peer: 'bob', rules: {} };
  const notes = { ...direct, peer: 'ann' };
  for (const chat of [group, direct, notes]) {
    assert.equal(offers('on', chat), chat !== direct);
    assert.ok(!offers('off', chat));
    assert.ok(offers('off', { ...chat, rules: { keepDays: 7 } }));
  }
});

test('forbidden actions are hidden, also after a reload during an outage', async () => {
  const { chat, seq } = await call(token('bob', 'Bob'), 'send', { to: 'ann', body: 'Hi', client_msg_id: 'a' });
  await call(token('bob', 'Bob', { app: true }), 'message.react', { chat, seq, reaction: 'ok', client_msg_id: 'b' });
  const timed = await call(token('cat', 'Cat'), 'send', { to: 'ann', body: 'Hi', client_msg_id: 'c' });
  await call(token('cat'), 'chat.rules', { chat: timed.chat, disappear_s: 3600, client_msg_id: 'd' });
  await restart({ EDGE_ENCRYPT_CHATS: 'backend', EDGE_REACTIONS: 'any' });
  const { page } = await login('ann', 'Ann', { serviceWorkers: 'allow' });
  assert.doesNotMatch(await menuText(page, '#new-menu'), /encrypted/);
  await openChat(page, 'Bob');
  await page.locator('.reaction:enabled').waitFor();
  await until('the app is cached', () => page.evaluate(() => navigator.serviceWorker.controller !== null));

  await restart({
    EDGE_ENCRYPT_CHATS: 'backend',
    EDGE_CREATE_CHATS: 'backend',
    EDGE_CHANGE_NAME: 'off',
    EDGE_DISAPPEARING_MESSAGES: 'off',
  });
  await page.locator('.reaction:disabled').waitFor();
  await page.goto(`${base}/#user=dan`);
  await page.getByText('You can’t start new chats here.').waitFor();
  await stopServer();
  await page.reload();
  await openChat(page, 'Bob');
  assert.ok(await page.locator('#new-menu').isHidden());
  assert.doesNotMatch(await menuText(page, '#chat-menu'), /encryption|Disappearing/);
  await openChat(page, 'Cat');
  await chooseForChat(page, 'Disappearing messages…');
  assert.equal(await menuText(page), 'Off');
  await (await openSettings(page, 'profile')).locator('.portrait').waitFor();
  assert.equal(await page.locator('#my-name').count(), 0);
  await page.screenshot({ path: 'build/screens/policies.png' });
  await closeSettings(page);
  await page.fill('#new-who', '@dan');
  assert.equal(await page.locator('#people .avatar.other').count(), 0);
});
