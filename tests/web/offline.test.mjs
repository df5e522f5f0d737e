// The page opens though its server does not answer, with the chats that this browser has, and goes on when it does.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { bodies, bubble, hang, login, openChat, say, startChat, until } from './lib.mjs';

after(() => hang(false));

test('one reads and writes without a server', async () => {
  const { page } = await login('ann', 'Ann');
  const isState = (state) => page.locator(`#state${state}`).waitFor();
  await startChat(page, 'bob');
  await say(page, 'before');
  await until('the files are here', () => page.evaluate(async () => Boolean(await caches.match('./'))));
  hang(true);
  await page.reload();
  await openChat(page, 'bob');
  await until('the message is there', async () => (await bodies(page)).join() === 'before');
  await isState('.off');
  await say(page, 'meanwhile');
  await bubble(page, 'meanwhile').waitFor();
  hang(false);
  await isState(':not(.off)');
  const bob = await login('bob', 'Bob');
  await openChat(bob.page, 'Ann');
  await bubble(bob.page, 'meanwhile').waitFor();
  assert.deepEqual(await bodies(page), ['before', 'meanwhile']);
  assert.deepEqual(page.problems, []);
});
