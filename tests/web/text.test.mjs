// Formatted text, links, mentions, emoji and reactions in Chromium. To save screenshots, set the SCREENSHOTS
// environment variable to a directory.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, choose, login, openChat, say, until } from './lib.mjs';

let ann, bob;
const shoot = (page, name) =>
  process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/text-${name}.png` });
const newest = (page) => page.evaluate(async () => (await import('/app/model.js')).model.timeline.lines.at(-1));
const downloads = (page) =>
  page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => new URL(name).pathname));
const composerHas = (page, text) =>
  until(`the composer has ${text}`, async () => (await page.inputValue('#text')) === text);

test('plain text loads no library, and loses its surrounding blank lines', async () => {
  ({ page: ann } = await login('ann', 'Ann Lee', { viewport: { width: 1100, height: 800 } }));
  const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
  ({ page: bob } = await login('bob', 'Bob Ray', { ...phone, locale: 'ar', colorScheme: 'dark' }));
  ann.on('console', (message) => /Content Security Policy/.test(message.text()) && ann.problems.push(message.text()));
  await ann.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    await client.request('chat.create', { clientMsgId: 'team', name: 'Team', members: ['bob'] });
  });
  for (const page of [ann, bob]) await openChat(page, 'Team');
  await say(ann, '\n \nhello\n\nall\n\n');
  await bubble(bob, 'hello').waitFor();
  assert.equal((await newest(bob)).body, 'hello\n\nall');
  assert.deepEqual(
    (await downloads(ann)).filter((path) => /lib\/(markdown|emoji)/.test(path)),
    [],
  );
});

test('Markdown is formatted, and the stored body is unchanged', async () => {
  const body =
    '**Plan** for *today*, ~~not~~ `x < 1`\n- milk\n- tea\n\n3. third\n> quoted\n```js\nif (a) b();\n```\nThanks';
  await say(ann, body);
  for (const page of [ann, bob]) {
    await bubble(page, 'Plan').locator('strong').waitFor();
    const parts = bubble(page, 'Plan').locator('.body').locator('strong, em, s, code, li, blockquote');
    assert.deepEqual(await parts.allTextContents(), [
      'Plan',
      'today',
      'not',
      'x < 1',
      'milk',
      'tea',
      'third',
      'quoted',
      'if (a) b();',
    ]);
  }
  assert.equal((await newest(bob)).body, body);
  await ann.locator('.chats .preview', { hasText: 'Plan for today, not x < 1' }).waitFor();
});

test('markup stays text, and a link shows its address', async () => {
  const markup = '<img src=x onerror=alert(1)> ![a](/icon.svg) [b](javascript:alert(1))';
  await say(bob, markup);
  assert.equal(await bubble(ann, 'onerror').locator('.body').textContent(), markup);
  assert.equal(await bubble(ann, 'onerror').locator('.body *').count(), 0);
  await say(bob, '请看https://example.org/a，[bank](https://example.org/b)');
  await bubble(ann, 'bank').locator('a').first().waitFor();
  assert.deepEqual(await ann.locator('.body a').evaluateAll((all) => all.map((a) => [a.href, a.textContent])), [
    ['https://example.org/a', 'https://example.org/a'],
    ['https://example.org/b', 'https://example.org/b'],
  ]);
});

test('a mention after a bracket is suggested, sent and highlighted', async () => {
  await ann.locator('#text').pressSequentially('done (@ra');
  await ann.getByRole('option', { name: 'Bob Ray' }).waitFor();
  assert.deepEqual(await findings(ann), []);
  await shoot(ann, 'mention');
  await ann.keyboard.press('Enter');
  await ann.keyboard.type('please), not @nobody\n');
  await bubble(bob, 'please').waitFor();
  assert.deepEqual(await bob.locator('.mention.me').allTextContents(), ['@Bob Ray']);
  await say(bob, '请@ann看一下');
  assert.equal(await bubble(ann, '看一下').locator('.mention.me').textContent(), '@ann');
  await say(bob, 'قائمة **مهمة**:\n- حليب\n- شاي\n> اقتباس');
});

test(':name: is suggested and expanded, except in code and times', async () => {
  await ann.locator('#text').pressSequentially('yes :tad');
  await ann.getByRole('option', { name: ':tada:' }).waitFor();
  await ann.keyboard.press('Enter');
  await ann.keyboard.type(':+1: `:smile:` 10:100:');
  await composerHas(ann, 'yes 🎉 👍 `:smile:` 10:100:');
  await ann.fill('#text', '');
});

test('the picker inserts an emoji at the cursor, by keyboard', async () => {
  await ann.fill('#text', 'ab');
  await ann.keyboard.press('ArrowLeft');
  await ann.keyboard.press('Tab');
  await ann.keyboard.press('Enter');
  await ann.locator('#emoji-search:focus').waitFor();
  assert.deepEqual(await ann.locator('.emoji-grid').first().locator('button').allTextContents(), ['👍', '🎉']);
  await shoot(ann, 'picker');
  await ann.getByLabel('Skin tone').selectOption('3');
  await ann.locator('#emoji-search').fill('thumbs');
  assert.deepEqual(await findings(ann), []);
  for (const key of ['ArrowDown', 'ArrowRight', 'Enter']) await ann.keyboard.press(key);
  await ann.keyboard.type('!');
  await composerHas(ann, 'a👎🏽!b');
  await ann.fill('#text', '');
});

test('any emoji is a reaction, and the app shows who reacted', async () => {
  await choose(bob, 'please', 'مزيد من التفاعلات');
  await bob.locator('.emoji-tabs').getByRole('button', { name: 'الطعام والشراب' }).tap();
  await shoot(bob, 'picker-phone');
  await bob.locator('.emoji-grid [aria-label=grapes]').tap();
  await ann.locator('.reaction', { hasText: '🍇 1' }).click();
  await bob.locator('.reaction', { hasText: '🍇 2' }).waitFor();
  await ann.mouse.move(0, 0);
  await ann.locator('.reaction').hover();
  await ann.locator('.reaction[title="You and Bob Ray"]').waitFor();
  await choose(ann, 'please', 'Who reacted');
  await ann.locator('.reactor').first().waitFor();
  assert.deepEqual(await ann.locator('.reactor bdi').allTextContents(), ['You', '🍇', 'Bob Ray', '🍇']);
  assert.deepEqual(await findings(ann), []);
  assert.deepEqual(await findings(bob), []);
  await shoot(ann, 'reactors');
  await shoot(bob, 'phone');
  assert.deepEqual([...ann.problems, ...bob.problems], []);
});

test('the libraries load from the offline cache after the connection is lost', async () => {
  const { page, context } = await login('cem', 'Cem', { serviceWorkers: 'allow' });
  await until(
    'the worker controls the page',
    () => page.evaluate(() => navigator.serviceWorker.controller !== null),
    60000,
  );
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    await client.request('chat.create', { clientMsgId: 'notes', name: 'Notes', members: ['ann'] });
  });
  await openChat(page, 'Notes');
  await context.setOffline(true);
  await say(page, '**offline**');
  await page.locator('.body strong').waitFor();
  await page.click('#emoji');
  await page.locator('#emoji-search').waitFor();
});
