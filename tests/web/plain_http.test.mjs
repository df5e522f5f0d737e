// The web app on plain HTTP, as when parley is first tried on a local network. Outside a secure context, browsers
// provide no Web Locks, Clipboard API or notifications.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { countTransactions, freeze } from '../lib/freeze.mjs';
import { environment, web, webKey } from '../push/lib.mjs';
import {
  base,
  bodies,
  bubble,
  choose,
  chooseSetting,
  launching,
  login,
  openChat,
  say,
  startChat,
  token,
} from './lib.mjs';

const key = webKey.publicKey.export({ format: 'der', type: 'spki' }).subarray(-65).toString('base64url');
// Enables Web Push on the server that lib.mjs starts.
Object.assign(process.env, environment({ ...web(), web_public_key: key }));

const NAME = 'chat.test'; // resolves only in this browser
let browser;
before(
  async () =>
    (browser = await chromium.launch({
      ...launching,
      args: [...launching.args, `--host-resolver-rules=MAP ${NAME} 127.0.0.1`],
    })),
);
after(() => browser?.close());

async function openTab(context, user = '') {
  const page = await context.newPage();
  page.problems = [];
  page.on('pageerror', (error) => page.problems.push(String(error)));
  page.sockets = 0;
  page.on('websocket', () => page.sockets++);
  await page.goto(`${base.replace('127.0.0.1', NAME)}/${user && `#token=${token(user, user)}`}`);
  await page.locator('#state', { hasText: 'online' }).waitFor();
  assert.equal(await page.evaluate(() => isSecureContext), false);
  return page;
}

test('tabs share one connection that fails over between them, keeping drafts and sending each message once', async () => {
  const bob = await login('bob', 'Bob');
  const context = await browser.newContext();
  await context.addInitScript(countTransactions);
  const tabs = [await openTab(context, 'ann'), await openTab(context), await openTab(context)];
  const [one, two, three] = tabs;
  assert.deepEqual(
    tabs.map((page) => page.sockets),
    [1, 0, 0],
  );
  await startChat(one, 'bob');
  await say(one, 'from one');
  await startChat(two, 'cem');
  await two.fill('#text', 'half a thou');

  const resume = await freeze(one);
  await openChat(three, 'Bob');
  await say(three, 'from three');
  await openChat(bob.page, 'ann');
  await bubble(bob.page, 'from three').waitFor();
  await resume();
  await say(one, 'awake again');
  for (const page of [three, bob.page]) await bubble(page, 'awake again').waitFor();
  assert.equal(await two.inputValue('#text'), 'half a thou');

  await one.close();
  await two.press('#text', 'Enter');
  await bubble(two, 'half a thou').locator('.mark:not(.sending)').waitFor();
  await openChat(two, 'Bob');
  for (const page of [two, three, bob.page]) {
    await bubble(page, 'awake again').waitFor();
    assert.deepEqual(await bodies(page), ['from one', 'from three', 'awake again']);
  }
  assert.deepEqual([...one.problems, ...two.problems, ...three.problems], []);
  await context.close();
  await bob.context.close();
});

test('copying falls back to the selection, and notifications explain that they need HTTPS', async () => {
  const context = await browser.newContext();
  const page = await openTab(context, 'cem');
  await startChat(page, 'cem');
  await say(page, 'to be copied');
  await choose(page, 'to be copied', 'Copy text');
  await page.focus('#text');
  await page.keyboard.press('Control+V');
  assert.equal(await page.inputValue('#text'), 'to be copied');
  await chooseSetting(page, 'notifications', 'Notifications on this device');
  await page.locator('#settings .problem', { hasText: 'This feature requires HTTPS.' }).waitFor();
  assert.deepEqual(page.problems, []);
  await context.close();
});
