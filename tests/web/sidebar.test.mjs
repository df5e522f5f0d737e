// The sidebar: the search field, the unread filter, the sound and the badge, long chat lists, and invitations.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import {
  base,
  browser,
  bubble,
  call,
  chooseSetting,
  closeSettings,
  confirm,
  enterPerson,
  login,
  openChat,
  token,
  until,
} from './lib.mjs';

function asBob(type, fields) {
  return call(token('bob', 'Bob Gardner'), type, { client_msg_id: randomUUID(), ...fields });
}
const create = async (name, fields) => (await asBob('chat.create', { name, members: ['ann'], ...fields })).chat;
const title = (page, text) => page.locator('#chat-title').getByText(text, { exact: true }).waitFor();

// Runs in the page.
function recordAlerts() {
  Object.assign(window, { sounds: 0, playing: 0 });
  navigator.setAppBadge = async (count) => (window.badge = count);
  window.AudioContext = class extends AudioContext {
    constructor() {
      super();
      window.sounds++;
      window.playing++;
    }
    close = () => super.close().then(() => window.playing--);
  };
}

// Runs in the page. Appends mock chats to the list, and counts every access to their fields in `reads`.
async function addChats(count) {
  const { model } = await import('/app/model.js');
  const { client } = model;
  const direct = client.directWith('bob');
  const get = (chat, field) => {
    window.reads++;
    return chat[field];
  };
  const mock = (_, i) =>
    new Proxy({ ...direct, id: `d:${i}`, peer: `u${i}`, last: { ...direct.last, tsMs: 1e12 - i } }, { get });
  const value = [model.chat, ...Array.from({ length: count }, mock)];
  Object.defineProperty(client, 'chats', { value, configurable: true });
  model.changed();
}

// Runs in the page.
async function readsOfKeystroke(box) {
  window.reads = 0;
  box.value += 'a';
  box.dispatchEvent(new InputEvent('input', { bubbles: true }));
  await new Promise(queueMicrotask);
  return window.reads;
}

test('the sidebar', async (t) => {
  const club = await create('Garden club');
  const news = await create('Gärtner news', { channel: true });
  await asBob('send', { chat: news, body: 'The market opens on Sunday.' });
  for (let i = 1; i <= 7; i++) await asBob('send', { chat: club, body: `garlic bed ${i}` });
  for (const body of ['Bring a wheelbarrow', 'Thanks']) await asBob('send', { to: 'ann', body });
  const { page } = await login('ann', 'Ann', { bypassCSP: true }, (one) => one.addInitScript(recordAlerts));
  const listed = () => page.locator('.chats .title').allTextContents();
  const badge = (count) => page.waitForFunction((n) => window.badge === n, count);
  const icon = () => page.getAttribute('link[rel=icon]', 'href');

  await t.test('one field finds people, groups, channels and messages', async () => {
    await page.fill('#new-who', 'gar');
    await page.getByRole('option', { name: 'Show all results' }).waitFor();
    const found = await page.locator('#people b').allTextContents();
    assert.deepEqual(found.slice(0, 4), ['Bob Gardner', 'Garden club', 'Gärtner news', 'Garden club (group)']);
    assert.deepEqual(await findings(page), []);
    for (const key of ['ArrowUp', 'Enter']) await page.keyboard.press(key);
    await page.locator('#find-count', { hasText: '7 messages' }).waitFor();
    await page.click('#panel-close');
    await page.locator('#find').waitFor({ state: 'detached' });
    await enterPerson(page, 'wheelb'); // only the server has this message
    await bubble(page, 'wheelbarrow').waitFor();
    await badge(8);
    await enterPerson(page, 'news');
    await title(page, 'Gärtner news');
  });

  await t.test('a channel differs from a group', async () => {
    await page.locator('.feed .bubble').waitFor();
    const marked = page.locator('.chats li', { has: page.getByRole('img', { name: 'Channel' }) });
    assert.deepEqual(await marked.locator('.title').allTextContents(), ['Gärtner news']);
  });

  await t.test('the unread filter keeps a chat while it is read, and the icons follow the count', async () => {
    await badge(7);
    assert.match(await icon(), /unread/);
    assert.ok((await fetch(`${base}/${await icon()}`)).ok);
    await page.click('#filter-unread');
    assert.deepEqual(await listed(), ['Garden club']);
    await openChat(page, 'Garden club');
    await badge(0);
    assert.deepEqual([await listed(), await icon()], [['Garden club'], 'icon.svg']);
    await enterPerson(page, 'bob');
    await page.getByText('No unread chats.').waitFor();
    await page.click('#filter-all');
    assert.equal((await listed()).length, 3);
  });

  await t.test('a new message makes a sound, unless it is seen, muted or the sound is off', async () => {
    const soundsAfter = async (...targets) => {
      for (const target of targets) await asBob('send', { ...target, body: 'ping' });
      await page.waitForTimeout(900);
      return page.evaluate(() => window.sounds);
    };
    await page.evaluate(
      async (chat) => (await import('/app/model.js')).model.client.muteChat(chat, Date.now() + 1e6),
      club,
    );
    assert.equal(await soundsAfter({ to: 'ann' }, { chat: club }), 0);
    await soundsAfter({ chat: news });
    await page.waitForFunction(() => window.sounds > 0);
    await chooseSetting(page, 'notifications', 'Sound for new messages');
    await closeSettings(page);
    await page.waitForFunction(() => window.playing === 0);
    assert.equal(await soundsAfter({ chat: club, mentions: ['ann'] }), 1);
  });

  await t.test('with 2,000 chats, a keystroke takes no more work than with 50, and all can be reached', async () => {
    const cost = async (count) => {
      await page.evaluate(addChats, count);
      const reads = () => page.locator('#text').evaluate(readsOfKeystroke);
      // One of the two may coincide with the periodic recount of unread messages.
      return [Math.min(await reads(), await reads()), (await listed()).length];
    };
    const short = await cost(50);
    assert.deepEqual(await cost(2000), short);
    await page.locator('#chats').evaluate((box) => box.scrollTo(0, box.scrollHeight / 2));
    await until('the middle is rendered', async () => (await listed()).includes('u1000'));
    await page.focus('[data-chat="d:1000"]');
    for (const key of ['End', 'ArrowUp']) await page.keyboard.press(key);
    await page.locator('[data-chat="d:1998"]:focus').waitFor();
    assert.equal((await listed()).length, short[1]);
  });
  assert.deepEqual(page.problems, []);
});

test('an invite link shows its chat before the login, and opens it afterwards', async () => {
  const chat = await create('Choir', { members: ['cat'] });
  const { invite } = await asBob('chat.invite', { chat });
  const page = await browser.newPage({ serviceWorkers: 'block', bypassCSP: true });
  await page.goto(`${base}/#invite=${chat}.${'0'.repeat(32)}`);
  await page.locator('#invitation', { hasText: 'may have expired' }).waitFor();
  await page.goto(`${base}/#invite=${invite}`);
  await page.locator('#invitation', { hasText: /Choir\s*2 members/ }).waitFor();
  assert.deepEqual(await findings(page), []);
  await page.fill('#token', token('eve', 'Eve'));
  await page.press('#token', 'Enter');
  await confirm(page);
  await title(page, 'Choir');
});
