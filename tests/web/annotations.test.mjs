// An agent's messages, translations and buttons in the web app.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { afterEach, test } from 'node:test';
import { findings } from './axe.mjs';
import {
  agentToken,
  apiKey,
  bubble,
  call,
  caller,
  choose,
  closeChat,
  confirmed,
  login,
  numbered,
  openChat,
  restart,
  say,
  stopServer,
  until,
} from './lib.mjs';
import { shoot } from './shots.mjs';

const BUTTONS = [
  { id: 'yes', label: 'Approve <b>now</b>' },
  { id: 'no', label: 'Decline' },
];
let page, chat, key;
const ann = caller('ann', 'Ann');
const bob = caller('bob', 'Bob');
const backend = (type, fields) => call(key, type, { client_msg_id: randomUUID(), chat, ...fields });
const patch = (seq, metadata_patch) => backend('message.edit', { seq, metadata_only: true, metadata_patch });
const sendCard = (body) => backend('send', { as: 'bob', body, metadata_patch: { 'parley.buttons': BUTTONS } });
const button = (name, state) => page.getByRole('button', { name, exact: true, ...state });
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
afterEach(() => assert.deepEqual(page.problems, []));

/** Runs in the page. Counts the sounds. */
function watchSounds() {
  window.sounds = 0;
  window.AudioContext = new Proxy(AudioContext, { construct: (Audio) => ++window.sounds && new Audio() });
}

test("an agent's message names the agent, is unread without a sound, and cannot be edited", async () => {
  key = apiKey('annotations', 'read,send,manage,as,admin');
  await restart();
  ({ page } = await login('ann', 'Ann', { bypassCSP: true }, (one) => one.addInitScript(watchSounds)));
  ({ chat } = await bob('chat.create', { name: 'Team', members: ['ann'] }));
  await openChat(page, 'Team');
  await say(page, 'In person');
  await confirmed(page);
  await closeChat(page);
  await call(agentToken('ann', '<i>Calendar</i>'), 'send', { client_msg_id: 'a', chat, body: 'I am away on Friday' });
  await see('.chats .badge', '1');
  // Timers run in order, so the one that would play the sound has run by then.
  await page.evaluate(() => new Promise((done) => setTimeout(done, 1500)));
  assert.equal(await page.evaluate(() => window.sounds), 0);
  await openChat(page, 'Team');
  await see('.first-new + .bubble.mine .forwarded', 'via <i>Calendar</i>');
  await choose(page, 'I am away');
  await page.getByRole('menuitem', { name: 'Copy text' }).waitFor();
  assert.equal(await page.getByRole('menuitem', { name: 'Edit' }).count(), 0);
  await page.keyboard.press('Escape');
  await page.press('#text', 'ArrowUp');
  await until(
    'the last message that Ann typed is edited',
    async () => (await page.inputValue('#text')) === 'In person',
  );
  await page.press('#text', 'Escape');
});

test('a translation has a way to the original and back, and an edit starts from the original', async () => {
  await bob('send', { chat, body: 'Gefälscht', metadata: { 'parley.translations': { en: 'Forged' } } });
  const { seq } = await ann('send', { chat, body: 'Bis morgen' });
  await patch(seq, { 'parley.translations': { fr: 'À demain', en: 'See you <b>tomorrow</b>' } });
  await see('.body[lang=en]', 'See you <b>tomorrow</b>');
  await see('.body', 'Gefälscht');
  assert.equal(await page.locator('.translation').textContent(), 'Translated · Show original');
  assert.doesNotMatch(await bubble(page, 'See you').locator('.meta').textContent(), /edited/);
  await button('Show original').press('Enter');
  await see('.body:not([lang])', 'Bis morgen');
  await page.keyboard.press('Enter');
  await see('.body', 'See you');
  await sendCard('Deploy to production?');
  await button('Decline').waitFor();
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'annotations');

  await choose(page, 'See you', 'Edit');
  assert.equal(await page.inputValue('#text'), 'Bis morgen');
  await stopServer();
  await page.fill('#text', 'Bis Montag');
  await page.press('#text', 'Enter');
  await see('.body', 'Bis Montag');
  await restart();
  await confirmed(page);
  await see('.bubble.mine .meta', 'edited');
  assert.equal(await page.locator('.translation').count(), 0);
});

test('Copy, the list, quotes, pins, threads and search results show the translation and the agent', async () => {
  const { chat: direct } = await ann('send', { to: 'bob', body: 'Hi' });
  const agent = agentToken('bob', 'Calendar');
  const { seq } = await call(agent, 'send', { client_msg_id: 'b', chat: direct, body: 'Termin verschoben' });
  const metadata_patch = { 'parley.translations': { en: 'Meeting moved' } };
  await backend('message.edit', { chat: direct, seq, metadata_only: true, metadata_patch });
  await bob('message.pin', { chat: direct, seq });
  const line = 'Bob (via Calendar): Meeting moved';
  await see('.chats .preview', line);
  await page.locator(`.chats [data-chat="${direct}"]`).click();
  await see('#pinned', line);

  await page.evaluate(() => (navigator.clipboard.writeText = async (text) => (window.copied = text)));
  const copies = async (text) => {
    await choose(page, text, 'Copy text');
    await until(`"${text}" is copied`, async () => (await page.evaluate(() => window.copied)) === text);
  };
  await copies('Meeting moved');
  await button('Show original').click();
  await copies('Termin verschoben');
  await choose(page, 'Termin verschoben', 'Reply');
  await see('#about-text', 'Meeting moved');
  await say(page, 'Fine');
  await see('.bubble[data-seq] .quoted', 'Meeting moved');

  await ann('send', { chat: direct, body: 'When?', reply_to: seq, thread_only: true });
  await page.click('#filter-threads');
  await see('#threads', line);
  await page.click('#filter-all');
  await page.click('#find-here');
  await page.locator('.find [type=radio]').first().check();
  await page.fill('#find', 'verschoben');
  await see('.found .text', line);
  await page.click('#panel-close');
});

test('a quote has the translation of a message that is not loaded', async () => {
  const { chat: long } = await bob('chat.create', { name: 'Long', members: ['ann'] });
  const send = (body, en, more) =>
    backend('send', { as: 'bob', chat: long, body, metadata_patch: { 'parley.translations': { en } }, ...more });
  const { seq } = await send('Wer kommt?', 'Who is coming?');
  await Promise.all(numbered('Note', 60).map((body) => bob('send', { chat: long, body })));
  await ann('read', { chat: long, seq: (await send('Niemand?', 'Nobody?', { reply_to: seq })).seq });
  await page.locator('.chats button:not(:has(.badge))', { hasText: 'Nobody?' }).click();
  await see('.quoted', 'Who is coming?');
  await openChat(page, 'Team');
});

test('a click waits for the connection, and the outcome then replaces the buttons on every device', async () => {
  const other = (await login('ann', 'Ann')).page;
  await openChat(other, 'Team');
  await other.getByRole('button', { name: 'Decline' }).waitFor();
  await stopServer();
  await button('Approve <b>now</b>').press('Enter');
  await button('Decline', { disabled: true }).waitFor();
  await restart();
  const lastMessage = async () => (await bob('history', { chat })).messages.at(-1);
  await until('the server has the click', async () => (await lastMessage()).quote);
  const { sender, body, metadata, quote } = await lastMessage();
  assert.deepEqual(
    [sender, body, metadata, quote.body],
    ['ann', 'Approve <b>now</b>', { 'parley.button': 'yes' }, 'Deploy to production?'],
  );
  await other.getByRole('button', { name: 'Decline', disabled: true }).waitFor();

  await patch(quote.seq, { 'parley.outcome': 'Approved by <i>Ann</i>' });
  for (const device of [page, other]) await device.getByText('Approved by <i>Ann</i>').waitFor();
  assert.equal(await page.locator('.card-buttons button').count(), 0);
  assert.equal(await page.locator('.card-buttons:focus').count(), 1);
  await other.context().close();
});

test('each card in a thread takes one click until the bot responds', async () => {
  const { seq: root } = await bob('send', { chat, body: 'Approvals' });
  const reply = { as: 'bob', reply_to: root, thread_only: true };
  for (const body of ['First?', 'Second?'])
    await backend('send', { ...reply, body, metadata_patch: { 'parley.buttons': BUTTONS } });
  await bubble(page, 'Approvals').locator('.thread-link').click();
  for (const card of ['First?', 'Second?']) {
    await bubble(page, card).getByRole('button', { name: 'Decline' }).click();
    await see('#panel .bubble[data-seq] .quoted', card);
  }
  await confirmed(page);
  assert.equal(await button('Decline', { disabled: true }).count(), 2);
  await backend('send', { ...reply, body: 'Are you sure?' });
  await button('Decline', { disabled: false }).nth(1).waitFor();
  await page.click('#panel-close');
});

test('a forged or forwarded card has no buttons, and a user who may not post cannot click', async () => {
  const { seq } = await sendCard('Restart?');
  await bob('send', { chat, forward: { chat, seq } });
  await bob('send', { chat, body: 'Forged', metadata: { 'parley.buttons': BUTTONS } });
  await see('.body', 'Forged');
  assert.equal(await button('Decline', { disabled: false }).count(), 1);
  await bob('chat.rules', { chat, post: 'admin' });
  await button('Decline', { disabled: true }).waitFor();
});

test('neither the menu nor the Up key edits an approved message', async () => {
  ({ chat } = await bob('chat.create', { name: 'Trades', members: ['ann'] }));
  const { seq } = await ann('send', { chat, body: 'Sell 10' });
  await patch(seq, { 'parley.outcome': 'Approved by compliance' });
  await openChat(page, 'Trades');
  await see('.bubble.mine', 'Approved by compliance');
  await choose(page, 'Sell 10');
  await page.getByRole('menuitem', { name: 'Copy text' }).waitFor();
  assert.equal(await page.getByRole('menuitem', { name: 'Edit' }).count(), 0);
  await page.keyboard.press('Escape');
  await page.press('#text', 'ArrowUp');
  assert.equal(await page.inputValue('#text'), '');
});
