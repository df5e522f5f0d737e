// First use: login and logout, several users in one browser, mistyped and spoofed names, and accessibility.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { base, browser, bubble, login, openChat, pick, say, startChat, token, until } from './lib.mjs';

const online = (page) => page.locator('#state', { hasText: 'online' }).waitFor();

test('a new tab shares the login, a link for another user asks first, and logout erases local data', async () => {
  const { context, page } = await login('ada', 'Ada');
  await startChat(page, 'ada');
  await say(page, 'a secret');
  const second = await context.newPage();
  await second.goto(base);
  await online(second);
  await second.locator('#me', { hasText: 'Ada' }).waitFor();
  const other = await context.newPage();
  const asked = [];
  other.on('dialog', (dialog) => {
    asked.push(dialog.message());
    return dialog.accept();
  });
  await other.goto(`${base}/#token=${token('ben', 'Ben')}`);
  await online(other);
  assert.deepEqual(asked, ['You’re logged in as ada in this browser. Log in as ben in this tab?']);
  await other.reload();
  await online(other);
  await other.locator('#me', { hasText: 'Ben' }).waitFor(); // after the reload, the tab is still logged in as Ben
  await page.click('#my-menu');
  await pick(page, 'Log out');
  for (const one of [page, second]) await one.locator('#login').waitFor();
  await page.reload();
  await page.locator('#login').waitFor();
  assert.equal((await page.evaluate(() => indexedDB.databases())).filter(({ name }) => name.includes('ada')).length, 0);
  assert.equal(await other.textContent('#state'), 'online');
  await context.close();
});

test('logging out or switching users warns about unsent messages', async () => {
  const { context, page } = await login('amal', 'Amal');
  await startChat(page, 'amal');
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    await client.send({ chat: 'no such chat', body: 'refused, and kept' }).catch(() => {});
    client.send = () => {
      delete client.send;
      return Promise.reject(Object.assign(new Error('refused'), { name: 'denied' }));
    };
  });
  await say(page, 'only in this tab');
  await page.locator('.bubble.failed').waitFor();
  await page.click('#my-menu');
  await pick(page, 'Log out');
  await page.getByText('2 unsent messages will be lost.').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Discard' }).click();
  const asked = [];
  page.on('dialog', (dialog) => {
    asked.push(dialog.message());
    return dialog.dismiss();
  });
  await page.evaluate((hash) => (location.hash = hash), `token=${token('bela', 'Bela')}`);
  await until('the confirmation was shown', () => asked.length === 1);
  assert.equal(asked[0], 'You’re logged in as amal. 1 unsent message will be lost. Log out and switch to bela?');
  await page.locator('#me', { hasText: 'Amal' }).waitFor();
  await online(page);
  assert.equal(await page.evaluate(async () => (await import('/app/model.js')).model.client.pending.length), 1);
  await context.close();
});

test('a miscapitalized ID or a spoofed group name cannot be mistaken for a known user', async () => {
  const cleo = await login('cleo', 'Cleo');
  const dov = await login('dov', 'Dov');
  await startChat(dov.page, 'cleo');
  await say(dov.page, 'hello');
  const { page } = cleo;
  await openChat(page, 'Dov');
  await startChat(page, 'Dov'); // as autocapitalized by a phone
  await page.locator('.doubt').getByRole('button', { name: 'Dov (dov)' }).click();
  await until('the mistaken chat is removed', async () => (await page.locator('.chats button').count()) === 1);
  await bubble(page, 'hello').waitFor();
  await startChat(page, 'dov eva');
  await page.click('#about-group');
  await page.getByRole('button', { name: 'Rename' }).click();
  await page.fill('#popup input', 'D\u202eov\u200b');
  await page.keyboard.press('Enter');
  await page.locator('.chats .title', { hasText: /^Dov/ }).nth(1).waitFor();
  assert.equal(await page.locator('.chats .avatar.group').count(), 1, 'a group avatar differs from a user avatar');
  assert.deepEqual([...page.problems, ...dov.page.problems], []);
  for (const { context } of [cleo, dov]) await context.close();
});

test('axe finds no violations in the light and dark themes', async () => {
  const fay = await login('fay', 'Fay');
  await startChat(fay.page, 'gil');
  await say(fay.page, 'see https://example.org/');
  for (const colorScheme of ['light', 'dark']) {
    const context = await browser.newContext({ serviceWorkers: 'block', colorScheme, bypassCSP: true });
    const page = await context.newPage();
    await page.goto(base);
    await page.locator('#token').waitFor();
    assert.deepEqual(await findings(page), [], 'the login form');
    await page.fill('#token', token('gil', 'Gil'));
    await page.press('#token', 'Enter');
    await online(page);
    await page.locator('.chats button').first().waitFor();
    assert.deepEqual(await findings(page), [], 'the chat list');
    await openChat(page, 'Fay');
    await say(page, 'I see');
    await bubble(page, 'I see').locator('.mark.sent, .mark.delivered, .mark.read').waitFor();
    await page.fill('#new-who', 'f');
    await page.locator('#people li').first().waitFor();
    assert.deepEqual(await findings(page), [], 'a chat and user suggestions');
    await page.click('#chat-menu');
    assert.deepEqual(await findings(page), [], 'a menu');
    await context.close();
  }
  await fay.context.close();
});
