// While the server is unresponsive, the app opens from the service worker's cache with the locally stored chats. It
// reconnects when the server is back.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { afterEach, test } from 'node:test';
import {
  base,
  bodies,
  bubble,
  choose,
  confirmed,
  hang,
  login,
  openChat,
  say,
  sayAll,
  startChat,
  until,
} from './lib.mjs';

afterEach(() => hang(false));

test('messages can be read and written while the server is unresponsive', async () => {
  const { page } = await login('ann', 'Ann', { serviceWorkers: 'allow' });
  const isState = (state) => page.locator(`#state${state}`).waitFor();
  await startChat(page, 'bob');
  await say(page, 'before');
  await bubble(page, 'before').locator('.mark:not(.sending)').waitFor();
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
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

test('a later visit shows the chats without a network, and the cache holds no messages', async () => {
  const { page, context } = await login('cat', 'Cat', { serviceWorkers: 'allow' });
  await startChat(page, 'dan');
  await sayAll(page, ['secret']);
  await choose(page, 'secret', 'Delete…', 'Delete for everyone');
  await bubble(page, 'secret').waitFor({ state: 'detached' });
  await confirmed(page);
  // The device stores entries in order, so it has the deletion once it has the next message.
  await sayAll(page, ['**kept**']);
  await bubble(page, 'kept').locator('.mark:not(.sending)').waitFor();
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await page.close();

  // A paused server answers nothing, so any request that the start waits for would fail the test.
  hang(true);
  const later = await context.newPage();
  await later.goto(base);
  await openChat(later, 'kept');
  await bubble(later, 'kept').locator('strong').waitFor();
  assert.doesNotMatch((await bodies(later)).join(), /secret/);
  const { responseStart } = await later.evaluate(() => performance.getEntriesByType('navigation')[0].toJSON());
  assert.ok(responseStart < 4500, `the page waited ${responseStart} ms for the server`);
  hang(false);

  await later.locator('#state:not(.off)').waitFor();
  const cached = await later.evaluate(async () => {
    const names = await caches.keys();
    return (await (await caches.open(names[0])).keys()).map(({ url }) => url);
  });
  for (const url of cached) assert.ok(existsSync(`build/web${url.slice(base.length)}`), url);
  await later.evaluate(async () => (await import('/app/login.js')).logOut());
  await context.setOffline(true);
  await later.reload();
  await later.locator('#login').waitFor();
  await context.close();
});
