// Creating polls and voting in the web app.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, caller, choose, confirmed, login, openChat, restart, stopServer, until } from './lib.mjs';
import { shoot } from './shots.mjs';

let page, chat;
const bob = caller('bob', 'Bob');
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const option = (name, state) => page.getByRole('checkbox', { name, ...state });
const field = (name) => page.getByRole('textbox', { name });
const lastPoll = async () => (await bob('history', { chat })).messages.findLast(({ poll }) => poll);
afterEach(() => assert.deepEqual(page.problems, []));

test('the form checks its input, survives Escape, and sends a poll', async () => {
  ({ page } = await login('ann', 'Ann', { bypassCSP: true }));
  ({ chat } = await bob('chat.create', { name: 'Team', members: ['ann'] }));
  await openChat(page, 'Team');
  await page.click('#new-poll');
  await page.click('#poll-send');
  await see('.poll-form [role=alert]', 'Enter a question and at least two options.');
  await field('Question').focus();
  for (const text of ['Where shall we eat?', 'Pizza', 'Pizza', 'Sushi', 'The new place <b>by the river</b>']) {
    await page.keyboard.insertText(text);
    await page.keyboard.press('Enter');
  }
  await page.click('#poll-send');
  await see('.poll-form [role=alert]', 'Two options are the same.');
  await page.getByRole('button', { name: 'Remove Option 2' }).click();
  await page.getByLabel('Duration').selectOption({ label: '1 day' });
  await page.keyboard.press('Escape');
  await page.click('#new-poll');
  assert.equal(await field('Option 2').inputValue(), 'Sushi');
  assert.equal(await page.textContent('.poll-form [role=alert]'), '');
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'poll-form');
  await page.click('#poll-send');
  const { body, poll, ts_ms: sentMs } = await until('the server has the poll', lastPoll);
  assert.equal(body, 'Where shall we eat?\n1️⃣ Pizza\n2️⃣ Sushi\n3️⃣ The new place <b>by the river</b>');
  assert.deepEqual([poll.options, poll.choices, Math.round((poll.until_ms - sentMs) / 3600000)], [3, 1, 24]);
});

test('a vote replaces the earlier one, and a plain reaction counts too', async () => {
  await bob('message.react', { chat, seq: (await lastPoll()).seq, reaction: '2️⃣' });
  await option('Sushi, 1 vote, 100%', { checked: false }).click();
  await option('Sushi, 2 votes', { checked: true }).waitFor();
  await option('Pizza').press('Space');
  await option('Pizza, 1 vote, 50%', { checked: true }).waitFor();
  await confirmed(page);
  assert.deepEqual(
    (await lastPoll()).reactions.map(({ count }) => count),
    [1, 1],
  );
  await page.press('#text', 'ArrowUp');
  assert.equal(await page.locator('.reactions, .to-react, .poll b, #about').count(), 0);
  await choose(page, 'Where shall', 'Who voted');
  await see('.reactor', /Bob.*Sushi/);
  await shoot(page, 'poll-voters');
  await page.keyboard.press('Escape');
});

test('a poll with two choices takes no third, and votes wait for the connection', async () => {
  await bob('send', { chat, body: 'Which days?\n1️⃣ Monday\n2️⃣ Tuesday\n3️⃣ Friday', poll: { options: 3, choices: 2 } });
  await option('Monday').click();
  await confirmed(page);
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'poll');
  await stopServer();
  await option('Friday').click();
  await option('Tuesday', { disabled: true }).press('Space');
  await see('#notice', 'Remove one of your votes first.');
  await restart();
  await confirmed(page);
  assert.deepEqual(
    (await lastPoll()).reactions.map(({ reaction }) => reaction),
    ['1️⃣', '3️⃣'],
  );
});

test('a poll closes at its end, and one without its option lines is text', async () => {
  await bob('send', { chat, body: 'Quick?\n1️⃣ Sure\n2️⃣ Never', poll: { options: 2, until_ms: Date.now() + 3000 } });
  await see('.poll', 'Poll ended');
  await option('Sure', { disabled: true }).waitFor();
  await bob('send', { chat, body: 'Rewritten', poll: { options: 2 } });
  await bubble(page, 'Rewritten').waitFor();
  assert.equal(await bubble(page, 'Rewritten').locator('.poll').count(), 0);
});

test("a subscriber who cannot post can vote, and a channel's older poll reloads when it comes into view", async () => {
  ({ chat } = await bob('chat.create', { name: 'News', channel: true, members: ['ann'] }));
  const { seq } = await bob('send', { chat, body: 'Next topic?\n1️⃣ Raft\n2️⃣ Push', poll: { options: 2 } });
  let last;
  for (let i = 1; i <= 25; i++) last = await bob('send', { chat, body: `Post ${i}` });
  await page.locator('#chats button:has(.badge)', { hasText: 'News' }).waitFor();
  await caller('ann', 'Ann')('read', { chat, seq: last.seq });
  await page.locator('#chats .badge').first().waitFor({ state: 'detached' }); // the open chat may still have one
  await openChat(page, 'News');
  await option('Raft, 0 votes').waitFor();
  await bob('message.react', { chat, seq, reaction: '1️⃣' });
  await page.press('#messages', 'Home');
  await option('Raft, 1 vote').click();
  await confirmed(page);
  await option('Raft, 2 votes', { checked: true }).waitFor();
  assert.equal(await page.locator('#new-poll').count(), 0);
});

test('a former member learns that votes and a later edit are unavailable', async () => {
  ({ chat } = await bob('chat.create', { name: 'Club', members: ['ann'] }));
  const { seq } = await bob('send', { chat, body: 'At six' });
  const poll = await bob('send', { chat, body: 'Tea?\n1️⃣ Green\n2️⃣ Black', poll: { options: 2 } });
  await bob('message.react', { chat, seq: poll.seq, reaction: '1️⃣' });
  await openChat(page, 'Club');
  await option('Green, 1 vote').waitFor();
  await bob('chat.remove', { chat, members: ['ann'] });
  await see('.poll', 'Votes are unavailable');
  await bob('message.edit', { chat, seq, body: 'At seven' });
  await page.reload();
  await see('.bubble .body', 'The text of this message is unavailable');
  await see('.poll', 'Votes are unavailable');
  await option('Green', { exact: true, disabled: true }).waitFor();
});

test('an encrypted poll says what the server sees, here in Arabic and in the dark theme', async () => {
  await page.context().close();
  ({ page } = await login('dina', 'دينا', { locale: 'ar', colorScheme: 'dark', bypassCSP: true }));
  await page.evaluate(async () =>
    (await import('/app/model.js')).model.client.createGroup('الفريق', [], { encrypted: true }),
  );
  await openChat(page, 'الفريق');
  await page.click('#new-poll');
  await see('.poll-form .note', 'الخادم يرى');
  for (const [i, text] of ['متى نلتقي؟', 'صباحًا', 'Later'].entries())
    await page.locator('.poll-form input').nth(i).fill(text);
  await shoot(page, 'poll-form-arabic');
  await page.click('#poll-send');
  await option('Later', { disabled: false }).click();
  await confirmed(page);
  await option('Later', { checked: true }).waitFor();
  await see('.poll p', 'الخادم يرى');
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'poll-arabic');
});
