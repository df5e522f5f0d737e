// An open tab and the service worker's cache when the server changes: after an upgrade, and with another page in the
// app's place.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { bubble, choose, confirmed, login, restart, say, startChat, until } from './lib.mjs';

/** Returns a copy of the web app in which every part has another name, as in a later release. */
function nextRelease() {
  const dir = tempDir('release');
  cpSync('build/web', dir, { recursive: true });
  const renamed = (text) => text.replace(/-[A-Z\d]{4}([A-Z\d]{4}\.js)/g, '-NEXT$1');
  const scripts = readdirSync(join(dir, 'app'), { recursive: true }).filter((file) => file.endsWith('.js'));
  for (const file of ['index.html', ...scripts.map((name) => `app/${name}`)]) {
    const text = readFileSync(join(dir, file), 'utf8');
    rmSync(join(dir, file));
    writeFileSync(join(dir, renamed(file)), renamed(text));
  }
  execFileSync(process.execPath, ['scripts/web/page-manifest.mjs', dir]);
  return dir;
}

const isNext = (page) => page.evaluate(() => document.head.innerHTML.includes('-NEXT'));
let page, context;

test('without a worker, an open tab offers a reload, and does not blame the connection for a missing part', async () => {
  const { page, context } = await login('cat', 'Cat');
  await startChat(page, 'bob');
  await say(page, 'Hello');
  await confirmed(page);
  assert.equal(await page.locator('#upgraded').count(), 0);
  await restart({ EDGE_WEB_DIR: nextRelease() });
  await page.locator('#upgraded').waitFor();
  await choose(page, 'Hello', 'Reply in thread');
  await page.locator('#notice', { hasText: 'Couldn’t load this feature. Reload the page.' }).waitFor();
  await page.click('#upgraded button');
  await page.locator('#thread-text').waitFor();
  await context.close();
  await restart();
});

test('an open tab still loads its parts after an upgrade, and its offer to reload gives the new release', async () => {
  ({ page, context } = await login('ann', 'Ann', { serviceWorkers: 'allow' }));
  await startChat(page, 'bob');
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await page.evaluate(() => navigator.serviceWorker.addEventListener('controllerchange', () => (window.isOld = true)));
  await restart({ EDGE_WEB_DIR: nextRelease() });
  await until('the new worker has taken over', () => page.evaluate(() => window.isOld));
  await say(page, '**bold**');
  await bubble(page, 'bold').locator('strong').waitFor();
  assert.equal(await isNext(page), false);

  await confirmed(page);
  await Promise.all([page.waitForEvent('load'), page.click('#upgraded button')]);
  await bubble(page, 'bold').locator('strong').waitFor();
  assert.equal(await isNext(page), true);
  assert.deepEqual(page.problems, []);
});

test('the cache does not hide a page that has replaced the app', async () => {
  const dir = tempDir('own');
  writeFileSync(join(dir, 'index.html'), '<!doctype html><title>Shop</title>');
  await restart({ EDGE_WEB_DIR: dir });
  await page.reload();
  await until('the cached page is dropped', () =>
    page.evaluate(async () => !(await (await caches.open((await caches.keys()).at(-1))).match('./'))),
  );
  await page.reload();
  assert.equal(await page.title(), 'Shop');
  await context.close();
});
