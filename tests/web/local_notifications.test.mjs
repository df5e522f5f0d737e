// If the server has no Web Push key, an open tab shows notifications itself.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { chromium } from 'playwright-core';
import { Desktop } from './desktop.mjs';
import {
  agentToken,
  apiKey,
  base,
  browser,
  bubble,
  call,
  caller,
  chooseSetting,
  closeChat,
  closeSettings,
  launching,
  login,
  restart,
  say,
  startChat,
  token,
  until,
} from './lib.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-ring-'));
let desktop, context;

after(async () => {
  await context?.close();
  desktop?.close();
  rmSync(dir, { recursive: true, force: true });
});

test('a hidden tab shows a notification, except for a blocked user, and clicking it opens the chat', async () => {
  desktop = await Desktop.open(join(dir, 'bus'));
  await until('the server and the browser have started', () => browser);
  const env = { ...process.env, DBUS_SESSION_BUS_ADDRESS: `unix:path=${join(dir, 'bus')}` };
  context = await chromium.launchPersistentContext(join(dir, 'profile'), { ...launching, env });
  await context.grantPermissions(['notifications'], { origin: base });
  const page = await context.newPage();
  await page.goto(`${base}/#token=${token('bob', 'Bob')}`);
  await page.locator('#state:not(.off)').waitFor();
  await startChat(page, 'cat');
  await chooseSetting(page, 'notifications', 'Notifications on this device');
  await closeSettings(page);
  await until('notifications are enabled', () => page.evaluate(() => localStorage.getItem('notified') !== null));
  const ann = await login('ann', 'Ann');
  await startChat(ann.page, 'bob');
  // The chat list can show a message before its `message` event, at which the app decides whether to notify.
  const received = await page.evaluateHandle(async () => {
    const all = [];
    (await import('/app/model.js')).model.client.on('message', ({ body }) => void all.push(body));
    return all;
  });
  await say(ann.page, 'while you look');
  await until('the message has arrived', () => received.evaluate((all) => all.includes('while you look')));
  await page.evaluate(() => {
    Object.defineProperty(document, 'hidden', { value: true, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  });
  const [bob, mal] = [caller('bob', 'Bob'), caller('mal', 'Mal')];
  const { chat } = await bob('chat.create', { name: 'Club', members: ['mal'] });
  await bob('block', { user: 'mal' });
  await until('the page knows of the block', () =>
    page.evaluate(async () => (await import('/app/model.js')).model.client.me.blocked.includes('mal')),
  );
  await mal('send', { chat, body: 'from a blocked user', mentions: ['bob'] });
  await until('that message has arrived', () => received.evaluate((all) => all.includes('from a blocked user')));
  await say(ann.page, 'are you there?');
  await until('the notification is shown', () => desktop.shown.size > 0);
  assert.equal(desktop.shown.size, 1);
  const [[id, { title, body }]] = desktop.shown;
  assert.equal(title, 'Ann');
  assert.match(body, /are you there\?$/);
  desktop.click(id);
  await bubble(page, 'are you there?').waitFor();
  assert.equal(await page.locator('#chat-title').textContent(), 'Ann');
});

test('a notification names the agent, and has a translation that follows its message', async () => {
  const key = apiKey('translator', 'read,send,manage,admin');
  await restart();
  const page = context.pages().at(-1);
  await page.reload();
  await page.locator('#state:not(.off)').waitFor();
  await closeChat(page);
  await page.evaluate(() => (document.hasFocus = () => false));
  const fields = { client_msg_id: 'a', to: 'bob', body: 'Termin verschoben' };
  const { chat, seq } = await call(agentToken('ann', 'Calendar'), 'send', fields);
  const metadata_patch = { 'parley.translations': { en: 'Meeting moved' } };
  await call(key, 'message.edit', { client_msg_id: 'b', chat, seq, metadata_only: true, metadata_patch });
  await until('the notification is shown', () =>
    [...desktop.shown.values()].some(({ body }) => body.endsWith('Ann (via Calendar): Meeting moved')),
  );
});
