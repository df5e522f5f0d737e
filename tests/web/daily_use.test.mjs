// What shows only after days of use: renamed users, namesakes, date labels, and the keys of each composer.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Client } from '../../web/client/node.js';
import { base, bubble, choose, confirm, login, numbered, openChat, token, until } from './lib.mjs';

let page, chat, dana, alex;
after(() => Promise.all([dana?.close(), alex?.close()]));

async function connect(user, name) {
  const client = new Client({ url: base, user, token: () => token(user, name) });
  await client.connect();
  return client;
}
const sendAll = (texts) => Promise.all(texts.map((body) => dana.send({ chat, body })));
const holds = (box, text) => until(`the composer has ${text}`, async () => (await box.inputValue()) === text);

// Makes the page receive the group's first entries as if they were three days old.
const backdate = (tab) =>
  tab.addInitScript(() => {
    const { parse } = JSON;
    JSON.parse = (text) =>
      parse(text, (_, one) => (one?.ts_ms && one.seq <= 21 ? { ...one, ts_ms: one.ts_ms - 3 * 86400000 } : one));
  });

test('older messages do not bring back a former name, and namesakes show their IDs', async () => {
  [dana, alex] = [await connect('u1', 'Dana Before'), await connect('u2', 'Alex Kim')];
  ({ chat } = await dana.createGroup('Team', ['ann', 'u2']));
  await sendAll(numbered('old', 20));
  await dana.request('profile', { name: 'Alex Kim' });
  await sendAll(numbered('new', 120));
  await alex.send({ chat, body: '🎉' });
  const ann = await connect('ann', 'Ann');
  await ann.send({ chat, body: 'Readings:\n- 5 degrees\n- 7 degrees' });
  await ann.close();
  ({ page } = await login('ann', 'Ann', {}, backdate));
  await openChat(page, 'Team');
  await bubble(page, 'Readings').waitFor();
  await until('Page Up reaches the start', async () => {
    await page.press('#text', 'PageUp');
    return (await page.locator('.day').count()) === 2;
  });
  assert.deepEqual(await page.locator('.sender').allTextContents(), [
    'Alex Kim (u1)',
    'Alex Kim (u1)',
    'Alex Kim (u2)',
  ]);
});

test('only one date label is at the top', async () => {
  await page.click('#newer');
  await page.locator('#newer').waitFor({ state: 'hidden' });
  const { y: top } = await page.locator('#messages').boundingBox();
  await page.hover('#messages');
  await until('only the later date floats', async () => {
    await page.mouse.wheel(0, -1);
    const [old, today] = await Promise.all((await page.locator('.day span').all()).map((one) => one.boundingBox()));
    return old.y + old.height < top && today.y >= top;
  });
  await page.$eval('#messages', (box) => box.scrollTo(0, box.scrollHeight));
});

test('a dash stays a dash, a lone emoji is large, and a changed setting names only the change', async () => {
  const style = (locator, name) => locator.evaluate((node, key) => getComputedStyle(node)[key], name);
  assert.equal(await style(page.locator('.body li').first(), 'listStyleType'), '"- "');
  await page.locator('.chats .preview', { hasText: '- 5 degrees' }).waitFor();
  assert.ok(Number.parseFloat(await style(bubble(page, '🎉').locator('.body'), 'fontSize')) > 40);
  await dana.setRules(chat, { keepDays: 30 });
  await dana.setRules(chat, { pin: 'member' });
  await page.locator('.event', { hasText: /settings: all members can pin messages$/ }).waitFor();
  const { previousRules } = (await dana.request('history', { chat, limit: 1 })).messages[0];
  assert.deepEqual([previousRules.pin, previousRules.keepDays], ['admin', 30]);
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/daily-use.png` });
});

async function checkKeys(box, code) {
  await box.fill('東京');
  await box.dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
  await box.pressSequentially(' :tada:');
  await holds(box, '東京 🎉');
  await box.press('Control+z');
  await holds(box, '東京 :tada:');
  await box.fill('```');
  await box.pressSequentially(`\n${code}\n\`\`\`\n`);
  await page.locator('.messages [data-seq] pre', { hasText: code }).first().waitFor();
}

async function checkMentions(box) {
  await box.pressSequentially('@Alex K');
  await page.getByRole('option', { name: 'Alex Kim (u2)' }).waitFor();
  await box.dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
  await box.press('Enter');
  await holds(box, '@u1 ');
  await box.press('Control+z');
  await holds(box, '@Alex K');
}

test('the composers of a chat, a thread and a new chat handle keys alike', async () => {
  await choose(page, 'Readings', 'Reply in thread');
  for (const [id, code] of Object.entries({ '#thread-text': 'a()', '#text': 'b()' })) {
    await checkMentions(page.locator(id));
    await checkKeys(page.locator(id), code);
  }
  await page.press('#thread-text', 'ArrowUp');
  await holds(page.locator('#thread-text'), '```\na()\n```');
  await page.fill('#new-who', '@zoe');
  await page.press('#new-who', 'Enter');
  await confirm(page);
  await page.locator('.doubt').waitFor();
  await checkKeys(page.locator('#text'), 'c()');
  assert.deepEqual(page.problems, []);
});

test('an alias appears on its own message and in quotes of it', async () => {
  const { chat } = await alex.createGroup('Desk', ['eve']);
  await alex.send({ chat, body: 'first' });
  const { seq } = await alex.send({ chat, body: 'by Amy' });
  await alex.send({ chat, body: 'by Amy', replyTo: seq });
  const addAlias = () => {
    const { parse } = JSON;
    JSON.parse = (text) =>
      parse(text, (_, one) => (one?.body === 'by Amy' ? { ...one, sender_name: 'Amy', sender_alias: true } : one));
  };
  const { page } = await login('eve', 'Eve', {}, (tab) => tab.addInitScript(addAlias));
  await openChat(page, 'Desk');
  await bubble(page, 'first').waitFor();
  assert.deepEqual(await page.locator('.sender, .bubble .who').allTextContents(), ['Alex Kim', 'Amy', 'Amy']);
});
