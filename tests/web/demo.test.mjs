// Opens the content of `parley serve --demo` in the web app, and checks its layout, previews, photos and keys.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { LONG_MS, until } from '../lib/cluster.mjs';
import { startDemo } from '../lib/demo.mjs';
import { findings } from './axe.mjs';
import { launchChromium } from './chromium.mjs';

const DESKTOP = { width: 1440, height: 900 };
const PHOTO = readFileSync('command/node/demo_photo.jpg');
let server, browser, page;

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const boxOf = (selector) => page.locator(selector).boundingBox();
const rowOf = (title) => page.locator('#chats button', { has: page.locator('.title', { hasText: title }) });
const seePreview = (title, text) => rowOf(title).getByText(text, { exact: true }).waitFor();
const seeTitle = (title) => see('#chat-title', title);

async function call(user, type, fields) {
  const { status, text, frame } = await server.call(server.token(user), type, {
    client_msg_id: randomUUID(),
    ...fields,
  });
  assert.equal(status, 200, text);
  return frame;
}

async function sendPhoto(user) {
  const file = { content_type: 'image/jpeg', size: PHOTO.length };
  const { url, ref } = await call(user, 'upload', { to: 'ann', ...file });
  await fetch(server.url + url, { method: 'PUT', headers: { 'Content-Type': file.content_type }, body: PHOTO });
  await call(user, 'send', { to: 'ann', attachments: [{ ...file, ref, name: 'IMG.jpg', width: 480, height: 480 }] });
}

before(async () => {
  [server, browser] = await Promise.all([startDemo(), launchChromium()]);
  page = await browser.newPage({ viewport: DESKTOP, bypassCSP: true, serviceWorkers: 'block' });
  page.setDefaultTimeout(LONG_MS);
  await page.goto(/http:\S+/.exec(server.output)[0]);
  await rowOf('Team trip').click();
  await Promise.all([see('.poll'), see('#active-threads'), see('#pinned', 'The cabin'), see('#topic')]);
});
after(async () => {
  await browser?.close();
  await server?.stop();
});

test('the header, topic, pin and thread bar take two rows, in both sizes and themes', async () => {
  for (const viewport of [{ width: 360, height: 740 }, DESKTOP]) {
    await page.setViewportSize(viewport);
    const [header, pin, threads, messages] = await Promise.all(
      ['[part=header]', '#pinned', '#active-threads', '#messages'].map(boxOf),
    );
    assert.ok(header.height < 70 && pin.y === threads.y && messages.y < 110, JSON.stringify({ header, messages }));
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await findings(page), []);
    }
  }
  const root = await page.locator('.bubble:has(.thread-link)').innerText();
  assert.equal(root.match(/\d:\d\d/g).length, 1, root);
});

test('a narrow composer has one menu for files, emoji and polls', async (t) => {
  await page.setViewportSize({ width: 360, height: 740 });
  t.after(() => page.setViewportSize(DESKTOP));
  const { width } = await boxOf('#text');
  assert.ok(width >= 240, `${width} px`);
  const choose = async (name) => {
    await page.click('#composer-menu');
    await page.getByRole('menuitem', { name }).click();
  };
  await Promise.all([page.waitForEvent('filechooser'), choose('Attach files')]);
  await choose('Emoji');
  await page.locator('.emoji-picker [data-index="0"]').first().click();
  assert.match(await page.inputValue('#text'), /^\p{Emoji}/u);
  await page.fill('#text', '');
  await choose('Create poll');
  await see('.poll-form');
  await page.keyboard.press('Escape');
});

test('Alt and the arrows switch chats, with Shift to unread ones, and Ctrl+/ lists the keys', async () => {
  await call('dev', 'send', { to: 'ann', body: 'One more thing' });
  await call('bob', 'send', { to: 'ann', body: 'Muted' });
  await call('ann', 'chat.mute', { chat: await rowOf('Bob').getAttribute('data-chat'), until_ms: Date.now() + 1e7 });
  await see('.badge.muted');
  assert.deepEqual(await page.locator('#chats .title').allTextContents(), [
    'Bob Okafor',
    'Dev Patel',
    'Team trip',
    'Carla Ruiz',
  ]);
  await page.focus('#text');
  for (const [key, title] of [
    ['Alt+ArrowDown', 'Carla'],
    ['Alt+Shift+ArrowDown', 'Dev'], // past the end of the list, and past the muted chat
    ['Alt+ArrowUp', 'Bob'],
  ]) {
    await page.keyboard.press(key);
    await seeTitle(title);
  }
  await page.keyboard.press('Control+/');
  await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).getByText('Next unread chat').waitFor();
  assert.deepEqual(await findings(page), []);
  await page.keyboard.press('Escape');
});

test('photos load before they are visible, have a visible placeholder, and are no tab stops', async () => {
  for (let i = 0; i < 10; i++) await sendPhoto('carla');
  await seePreview('Carla', 'Photo');
  await rowOf('Carla').locator('.badge', { hasText: /^1\d$/ }).waitFor();
  await rowOf('Carla').click();
  await see('.first-new'); // the chat opens at its first unread photo
  await until('a photo below the window has loaded', () =>
    page
      .locator('#messages .picture')
      .evaluateAll((all) => all.some((one) => one.getBoundingClientRect().top > innerHeight && one.naturalWidth > 1)),
  );
  const colorOf = (locator) => locator.evaluate((node) => getComputedStyle(node).backgroundColor);
  const waiting = page.locator('.picture[src^="data:"]').first();
  assert.notEqual(await colorOf(waiting), await colorOf(page.locator('body')));

  await page.focus('#messages');
  await page.keyboard.press('Tab');
  await see('#newer:focus');
  await page.keyboard.press('Shift+Tab');
  for (const key of ['ArrowUp', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
  await see('#viewer[open]');
  await page.keyboard.press('Escape');
});

test('the list previews a poll by its question, and a poll with several choices shows no percentages', async () => {
  const body = 'Which **days**?\n1️⃣ Monday\n2️⃣ Tuesday\n3️⃣ Friday';
  const { chat, seq } = await call('dev', 'send', { to: 'ann', body, poll: { options: 3, choices: 3 } });
  for (const reaction of ['1️⃣', '2️⃣', '3️⃣']) await call('dev', 'message.react', { chat, seq, reaction });
  await seePreview('Dev', '📊 Which days?');
  await rowOf('Dev').click();
  await page.getByRole('checkbox', { name: 'Friday, 1 vote', exact: true }).waitFor();
  assert.deepEqual(await page.locator('.poll-count').allTextContents(), ['1', '1', '1']);
  assert.equal(await page.locator('.poll-bar[style="--share: 1;"]').count(), 3);
});

test('the list marks a rejected message', async () => {
  await page.evaluate(async () => {
    const { model } = await import('/app/model.js');
    model.send('rejected', { chat: model.openId, body: 'Which one?', replyTo: 999 });
  });
  await seePreview('Dev', 'Not sent: Which one?');
  await page.click('.bubble.failed .discard');
  await seePreview('Dev', '📊 Which days?');
});
