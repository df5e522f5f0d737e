// While the server is unresponsive, the app opens from the service worker's cache with the locally stored chats. It
// reconnects when the server is back.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { bodies, bubble, hang, login, openChat, say, startChat, until } from './lib.mjs';

after(() => hang(false));

test('messages can be read and written while the server is unresponsive', async () => {
  const { page } = await login('ann', 'Ann', { serviceWorkers: 'allow' });
  const isState = (state) => page.locator(`#state${state}`).waitFor();
  await startChat(page, 'bob');
  await say(page, 'before');
  await until('the app is cached', () => page.evaluate(async () => Boolean(await caches.match('./'))));
  hang(true);
  await page.reload();
  await openChat(page, 'bob');
  await until('the message is shown', async () => (await bodies(page)).join() === 'before');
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
