// Localization: the app follows the browser's language. In Arabic, it is right-to-left and fully translated.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, chooseSetting, login, say, startChat, until } from './lib.mjs';

const NAMES = /\b(Ann|ann|Bob|bob|parley|Hello|there|Yes|cat)\b/g; // names and message text used by the test

/** Returns the Latin-script words in the visible text and the accessible labels. */
const foreign = (page) =>
  page
    .evaluate(() => {
      const labels = deep
        .all('[aria-label], [title], [placeholder]')
        .flatMap((node) => ['aria-label', 'title', 'placeholder'].map((name) => node.getAttribute(name) ?? ''));
      // biome-ignore lint/performance/useDomNodeTextContent: only rendered text counts, and textContent includes <noscript>
      return [...deep.all('body, .frame').map(({ innerText }) => innerText), ...labels].join('\n');
    })
    .then((text) => text.replace(NAMES, '').match(/[A-Za-z]{2,}/g) ?? []);

test('the Arabic UI is right-to-left and contains no English', async () => {
  const ann = await login('ann', 'Ann');
  const bob = await login('bob', 'Bob', { locale: 'ar', viewport: { width: 1200, height: 760 }, bypassCSP: true });
  const { page } = bob;
  assert.deepEqual(await page.evaluate(() => [document.documentElement.lang, document.documentElement.dir]), [
    'ar',
    'rtl',
  ]);
  await startChat(ann.page, 'bob');
  await say(ann.page, 'Hello there');
  await page.locator('.chats button').click();
  await bubble(page, 'Hello there').waitFor();
  await say(page, 'نعم! Yes');
  await bubble(page, 'نعم').waitFor();
  const left = async (text) => (await bubble(page, text).boundingBox()).x;
  assert.ok((await left('نعم')) < (await left('Hello there')), 'own messages are on the left');
  assert.ok(
    (await page.locator('.sidebar').boundingBox()).x > (await page.locator('#conversation').boundingBox()).x,
    'the chat list is on the right',
  );
  const overlap = await page.evaluate(() =>
    deep.all('.bubble').some((one) => {
      const range = document.createRange();
      range.selectNodeContents(one.querySelector('.body'));
      const time = one.querySelector('.meta').getBoundingClientRect();
      return [...range.getClientRects()].some(
        (at) =>
          at.left < time.right - 1 && time.left < at.right - 1 && at.top < time.bottom - 1 && time.top < at.bottom - 1,
      );
    }),
  );
  assert.equal(overlap, false, 'no timestamp overlaps a message');
  assert.deepEqual(await foreign(page), []);
  assert.deepEqual(await findings(page), []);
  for (const menu of ['#my-menu', '#chat-menu', '.bubble .more']) {
    await page
      .locator(menu)
      .first()
      .evaluate((one) => one.click());
    await until('the menu is open', () => page.locator('#popup [role=menu]').isVisible());
    assert.deepEqual(await foreign(page), [], menu);
    await page.keyboard.press('Escape');
  }
  await page.fill('#new-who', 'cat');
  await page.press('#new-who', 'Enter');
  await page.locator('#confirm-yes').waitFor();
  assert.deepEqual(await foreign(page), [], 'the confirmation of an unknown ID');
  await page.click('#confirm-yes');
  await page.locator('.doubt').waitFor();
  assert.deepEqual(await foreign(page), [], 'a doubt');
  assert.deepEqual([...ann.page.problems, ...page.problems], []);
  for (const { context } of [ann, bob]) await context.close();
});

test('the app follows the browser, and keeps only the tables in use for offline use', async () => {
  const { page, context } = await login('dora', 'Dora', { locale: 'de-DE', serviceWorkers: 'allow' });
  assert.equal(await page.getAttribute('html', 'lang'), 'de');
  await until('the worker controls the page', () => page.evaluate(() => Boolean(navigator.serviceWorker.controller)));
  await page.reload();
  await page.getByText('Willkommen, Dora').waitFor();
  await chooseSetting(page, 'language', '日本語');
  await page.getByText('このデバイスの言語').waitFor();
  const cached = await page.evaluate(async () => {
    const requests = await (await caches.open((await caches.keys()).find((name) => name.startsWith('parley ')))).keys();
    return requests.flatMap(({ url }) => /\/app\/(ar|de|es|fr|ja|pt|zh-Hans)-/.exec(url)?.[1] ?? []);
  });
  assert.deepEqual(cached.sort(), ['de', 'ja']);
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('the app starts in English if its table cannot be loaded', async () => {
  const { page, context } = await login('fay', 'Fay', { locale: 'fr' }, (fresh) =>
    fresh.route('**/app/fr-*.js', (route) => route.abort()),
  );
  await page.getByText('Welcome, Fay').waitFor();
  await context.close();
});
