// How messages look, and their gestures: photos, emoji, files, quotes, dates, and the first screen of a new user.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, numbered, until } from './lib.mjs';
import { centerOf, connect, fingerOf, inApp, inElement, PHONE, sideways } from './reader.mjs';

const PHOTO = readFileSync(new URL('../../docs/images/elements.png', import.meta.url));
const DAY_MS = 86400000;
mkdirSync('build/screens', { recursive: true });

const styleOf = (locator, name) => locator.evaluate((node, key) => getComputedStyle(node)[key], name);
const isLoaded = (image) => until('the image has loaded', () => image.evaluate((node) => node.naturalWidth > 1));

async function upload(client, chat, name, contentType = 'image/png') {
  const file = await client.upload({ chat }, new Blob([PHOTO]), { name, contentType });
  return contentType === 'image/png' ? { ...file, width: 960, height: 570 } : file;
}

/** Checks both themes, and saves screenshots for manual review. */
async function check(page, name) {
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await findings(page), [], `${name}, ${colorScheme}`);
    await page.screenshot({ path: `build/screens/bubbles-${name}-${colorScheme}.png` });
  }
  assert.deepEqual(await sideways(page), []);
  assert.deepEqual(page.problems, []);
}

test('photos fill their bubbles, a lone emoji has none, a file is a card, and a quote shows its photo', async (t) => {
  const [ann, bob] = [await connect(t, 'ann', 'Ann'), await connect(t, 'bob', 'Bob')];
  const { chat } = await bob.createGroup('Trip', ['ann']);
  const photo = async (client, name = 'shop.png') => upload(client, chat, name);
  const first = await bob.send({
    chat,
    body: 'The shop has a new page. Do you like it?',
    attachments: [await photo(bob)],
  });
  const { seq } = await ann.send({ chat, attachments: [await photo(ann, 'mine.png')] });
  await bob.send({ chat, body: '🎉' });
  await ann.send({ chat, body: 'Much better', replyTo: first.seq });
  await bob.send({ chat, attachments: [await upload(bob, chat, 'Tickets for Saturday.pdf', 'application/pdf')] });
  await ann.send({ chat, body: '👍' });
  const album = await ann.send({ chat, attachments: [await photo(ann), await photo(ann)] });
  await bob.react(chat, album.seq, '❤️');

  const views = [
    ['desktop', inApp, { viewport: { width: 1100, height: 1300 } }],
    ['phone', inApp, { ...PHONE, viewport: { width: 360, height: 1250 } }],
    ['element', inElement, { viewport: { width: 500, height: 640 } }],
  ];
  for (const [name, open, options] of views) {
    const page = await open(t, 'ann', chat, { ...options, bypassCSP: true });
    const lone = page.locator(`[data-seq="${seq}"]`);
    assert.deepEqual(await lone.locator('img').boundingBox(), await lone.boundingBox());
    const captioned = bubble(page, 'new page');
    assert.equal((await captioned.locator('img').boundingBox()).width, (await captioned.boundingBox()).width);
    assert.equal(await styleOf(bubble(page, '🎉'), 'backgroundColor'), 'rgba(0, 0, 0, 0)');
    const file = page.getByRole('button', { name: /^Save Tickets for Saturday.pdf \d+ kB$/ });
    assert.equal(await styleOf(file.locator('.kind'), 'width'), await styleOf(file.locator('.kind'), 'height'));
    assert.equal(await styleOf(file.locator('.name'), 'textDecorationLine'), 'none');
    await page.locator('.quote').scrollIntoViewIfNeeded();
    await isLoaded(page.locator('.quote img'));
    await check(page, name);
    await page.close();
  }
});

test('a quote loads a photo that is far back, and loses it when the photo is deleted', async (t) => {
  const dan = await connect(t, 'dan', 'Dan');
  const { chat } = await dan.createGroup('Notes', []);
  const { seq } = await dan.send({ chat, attachments: [await upload(dan, chat, 'old.png')] });
  await Promise.all(numbered('line', 120).map((body) => dan.send({ chat, body })));
  await dan.send({ chat, body: 'Remember?', replyTo: seq });
  const page = await inElement(t, 'dan', chat);
  await isLoaded(page.locator('.quote img'));
  assert.equal(await page.locator(`[data-seq="${seq}"]`).count(), 0);
  await dan.remove(chat, seq);
  await page.locator('.quote img').waitFor({ state: 'detached' });
});

test('on a phone, a swipe replies, and the menu button shows only for the keyboard', async (t) => {
  const fay = await connect(t, 'fay', 'Fay');
  const { chat } = await fay.createGroup('Lunch', ['eva']);
  await fay.send({ chat, body: 'Ramen?' });
  await fay.send({ chat, body: `\`\`\`\n${'long();'.repeat(30)}\n\`\`\``, contentType: 'text/markdown' });
  await fay.send({ chat, body: 'Or this', attachments: [await upload(fay, chat, 'menu.png')] });
  const page = await inElement(t, 'eva', chat, PHONE);
  const code = page.locator('.listing pre');
  await code.waitFor();
  const opacities = () => page.$$eval('.hover-bar > div', (all) => all.map((bar) => getComputedStyle(bar).opacity));
  assert.deepEqual(await opacities(), ['0', '0', '0']);
  assert.equal(await page.getByRole('button', { name: 'Message options' }).count(), 3, 'for screen readers');
  await page.press('#messages', 'ArrowUp');
  assert.deepEqual(await opacities(), ['0', '0', '1']);
  await page.keyboard.press('Enter');
  await page.getByRole('menuitem', { name: 'Reply', exact: true }).click();
  await isLoaded(page.locator('#about img'));
  await page.click('#about-cancel');

  const drag = await fingerOf(page);
  const swipe = async (target, px) => {
    await target.scrollIntoViewIfNeeded();
    await drag(await centerOf(target), [px / 2, 0], 2);
  };
  const replies = () => page.locator('#about-text').allTextContents();
  await swipe(bubble(page, 'Ramen?'), 40);
  await swipe(bubble(page, 'Ramen?'), -80);
  await swipe(code, -80);
  await until('the code has scrolled', () => code.evaluate((node) => node.scrollLeft > 0));
  assert.deepEqual(await replies(), []);
  await swipe(bubble(page, 'Ramen?'), 90);
  await until('the composer replies', async () => (await replies()).join() === 'Ramen?');
  await page.click('#about-cancel');
  await page.$eval('parley-chat', (element) => element.toggleAttribute('no-replies'));
  await swipe(bubble(page, 'Ramen?'), 90);
  await page.$eval('parley-chat', (element) => element.toggleAttribute('no-replies'));
  assert.deepEqual(await replies(), []);
  assert.deepEqual(page.problems, []);
});

test('the arrow keys reach the menus of a thread', async (t) => {
  const ida = await connect(t, 'ida', 'Ida');
  const { chat } = await ida.createGroup('Plans', []);
  await ida.send({ chat, body: 'Answer', replyTo: (await ida.send({ chat, body: 'Question' })).seq });
  const page = await inElement(t, 'ida', chat, PHONE);
  await page.tap('.thread-link');
  await page.locator('.thread .more').nth(1).waitFor();
  await page.press('#thread-messages', 'ArrowUp');
  await page.keyboard.press('Enter');
  await page.getByRole('menuitem', { name: 'Edit' }).waitFor();
});

test("dates and times follow the browser's region, and recent days have names", async (t) => {
  const gus = await connect(t, 'gus', 'Gus');
  const { chat } = await gus.createGroup('Dates', []);
  await gus.send({ chat, body: 'Hello' });
  const [{ tsMs }] = (await gus.history(chat)).messages.slice(-1);
  const format = (locale, options) => new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' }).format(tsMs);
  const page = await inApp(t, 'gus', chat, { locale: 'de-DE', timezoneId: 'UTC' });
  assert.equal((await page.textContent('.meta')).trim(), format('de-DE', { hour: 'numeric', minute: '2-digit' }));
  for (const [days, text] of [
    [1, 'Yesterday'],
    [6, format('en', { weekday: 'short' })],
    [7, format('de-DE')],
  ]) {
    await page.clock.setFixedTime(tsMs + days * DAY_MS);
    await page.fill('#text', `day ${days}`); // renders
    await until(`the list shows ${text}`, async () => (await page.textContent('.chats time')) === text);
  }

  const shop = await inElement(t, 'gus', chat, { locale: 'de-DE' });
  assert.doesNotMatch(await shop.textContent('.meta'), /[AP]M/);
  await shop.evaluate(async () => (await import('/ui/index.js')).setTranslations('en-US'));
  await shop.locator('.meta', { hasText: /[AP]M/ }).waitFor();
});

test('a new user is offered the first steps', async (t) => {
  const page = await inApp(t, 'new', '', { bypassCSP: true });
  const welcome = page.getByRole('heading', { name: 'Welcome, Ann' });
  await welcome.waitFor();
  await check(page, 'welcome-desktop');
  await page.setViewportSize(PHONE.viewport);
  await check(page, 'welcome-phone');
  await page.getByRole('button', { name: 'New chat', exact: true }).click();
  await page.press('#pick-who', 'Escape');
  await (await connect(t, 'old', 'Old')).send({ to: 'new', body: 'Hello' });
  await welcome.waitFor({ state: 'detached' });
  await page.locator('.chats button').waitFor();
});
