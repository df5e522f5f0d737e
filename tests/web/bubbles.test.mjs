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
    const boxes = (node) => [node.querySelector('img'), node].map((one) => one.getBoundingClientRect().toJSON());
    assert.deepEqual(...(await lone.evaluate(boxes)));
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
  await Promise.all(numbered('line', 220).map((body) => dan.send({ chat, body }))); // more than a reload fetches
  await dan.send({ chat, body: 'Remember?', replyTo: seq });
  const page = await inElement(t, 'dan', chat);
  await isLoaded(page.locator('.quote img'));
  assert.equal(await page.locator(`[data-seq="${seq}"]`).count(), 0);
  await dan.remove(chat, seq);
  await page.locator('.quote img').waitFor({ state: 'detached' });
});

test('an unsent reply loses the thumbnail of a photo that is deleted', async (t) => {
  const joe = await connect(t, 'joe', 'Joe');
  const { chat } = await joe.createGroup('Drafts', ['kim']);
  const { seq } = await joe.send({ chat, attachments: [await upload(joe, chat, 'wrong.png')] });
  const page = await inElement(t, 'kim', chat);
  await page.locator(`[data-seq="${seq}"] .more`).press('Enter');
  await page.getByRole('menuitem', { name: 'Reply', exact: true }).click();
  await isLoaded(page.locator('#about img'));
  await page.evaluate(() => {
    WebSocket.prototype.send = () => {};
  });
  await page.fill('#text', 'Nice');
  await page.press('#text', 'Enter');
  const thumbnail = page.locator('.bubble:not([data-seq]) .quote img');
  await thumbnail.waitFor();
  await joe.remove(chat, seq);
  await page.locator('.bubble.gone').waitFor();
  assert.equal(await thumbnail.count(), 0);
});

test("a page's cards keep their padding, their variables and their full width", async (t) => {
  const lea = await connect(t, 'lea', 'Lea');
  const { chat } = await lea.createGroup('Offers', ['max']);
  for (const body of ['renderMessage', 'renderExtra'])
    await lea.send({ chat, body, attachments: [await upload(lea, chat, 'bike.png')] });
  const page = await inElement(t, 'max', chat, { viewport: { width: 500, height: 640 } });
  await page.locator('.picture').nth(1).waitFor();
  await page.$eval('parley-chat', (element) => {
    element.style.cssText = '--fill: 1px; --indent: 2px; --bar: 3px';
    for (const id of ['renderMessage', 'renderExtra'])
      element[id] = ({ body }) => body === id && Object.assign(document.createElement('p'), { id, textContent: id });
  });
  const found = {};
  for (const [i, id] of ['renderMessage', 'renderExtra'].entries()) {
    const card = await page.locator(`#${id}`).boundingBox();
    found[id] = card.x - (await page.locator('.bubble').nth(i).boundingBox()).x;
  }
  found.variables = await page.$eval('#renderMessage', (card) => {
    card.style.width = '800px';
    return ['--fill', '--indent', '--bar'].map((name) => getComputedStyle(card).getPropertyValue(name)).join();
  });
  found.overflow = await styleOf(page.locator('#messages'), 'overflowX');
  assert.deepEqual(found, { renderMessage: 12, renderExtra: 12, variables: '1px,2px,3px', overflow: 'auto' });
});

test('a stream renders in a hidden frame of Firefox, which has no selection', async () => {
  const { saveSelection } = await import('../../web/app/text/selection.js');
  globalThis.getSelection = () => null;
  assert.equal(saveSelection({}), undefined);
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

  await page.evaluate(async () => (await import('/ui/index.js')).setTranslations('ar'));
  await swipe(bubble(page, 'Ramen?'), 80);
  assert.deepEqual(await replies(), []);
  const arrows = new Set();
  const readArrow = async () =>
    arrows.add(await bubble(page, 'Ramen?').evaluate((node) => getComputedStyle(node, '::before').scale));
  await drag(await centerOf(bubble(page, 'Ramen?')), [-45, 0], 2, readArrow);
  await until('a swipe to the left replies', async () => (await replies()).join() === 'Ramen?');
  assert.ok(arrows.has('-1 1'), 'the arrow is mirrored');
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
  const { tsMs } = await gus.send({ chat, body: 'Hello' });
  const format = (locale, options) => new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' }).format(tsMs);
  const page = await inApp(t, 'gus', chat, { locale: 'sk-SK', timezoneId: 'UTC' });
  assert.equal((await page.textContent('.meta')).trim(), format('sk-SK', { hour: 'numeric', minute: '2-digit' }));
  for (const [days, text] of [
    [1, 'Yesterday'],
    [6, format('en', { weekday: 'short' })],
    [7, format('sk-SK')],
  ]) {
    await page.clock.setFixedTime(tsMs + days * DAY_MS);
    await page.fill('#text', `day ${days}`); // renders
    await until(`the list shows ${text}`, async () => (await page.textContent('.chats time')) === text);
  }

  const shop = await inElement(t, 'gus', chat, { locale: 'sk-SK' });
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

/** Returns the nodes of the browser's accessibility tree, which is what a screen reader gets. */
async function accessible(page, expression) {
  const session = await page.context().newCDPSession(page);
  const { result } = await session.send('Runtime.evaluate', { expression });
  const { nodes } = await session.send('Accessibility.queryAXTree', { objectId: result.objectId });
  await session.detach();
  return nodes.filter(({ ignored }) => !ignored);
}

async function spoken(page, expression) {
  const texts = (await accessible(page, expression)).filter(({ role }) => role.value === 'StaticText');
  return texts.map(({ name }) => name.value).join('');
}

async function focused(page) {
  const [{ name, description }] = await accessible(page, 'deep.focused()');
  return `${name?.value} | ${description?.value ?? ''}`;
}

test('a screen reader gets the author of every message, and the message under the arrow keys', async (t) => {
  const [jan, kim] = await Promise.all([connect(t, 'jan', 'Ann'), connect(t, 'kim', 'Kim')]);
  const direct = await kim.send({ to: 'jan', body: 'I will pay' });
  await jan.send({ to: 'kim', body: 'Thanks' });
  await kim.remove(direct.chat, (await kim.send({ to: 'jan', body: 'Oops' })).seq);
  const { chat } = await kim.createGroup('Bills', ['jan']);
  for (const body of ['Rent', 'Water']) await kim.send({ chat, body });

  const page = await inApp(t, 'jan', direct.chat);
  await bubble(page, 'was deleted').waitFor();
  assert.match(
    await spoken(page, "deep.one('#messages')"),
    /Kim: ?I will pay.*You: ?Thanks.*Kim: ?This message was deleted/,
  );
  await page.press('#messages', 'ArrowUp');
  assert.match(await focused(page), /^Message options \| You: Thanks/);
  await page.keyboard.press('ArrowUp');
  assert.match(await focused(page), /^Message options \| Kim: I will pay/);

  await page.click(`[data-chat="${chat}"]`);
  await bubble(page, 'Water').waitFor();
  assert.match(await spoken(page, "deep.one('#messages')"), /Kim ?Rent.*Kim: ?Water/);
});

test('after a thread closes, the focus is on its opener, or else on its root', async (t) => {
  const lou = await connect(t, 'lou', 'Ann');
  const { chat } = await lou.createGroup('Trip', []);
  const { seq } = await lou.send({ chat, body: 'Where to?' });
  await lou.send({ chat, body: 'Oslo', replyTo: seq, threadOnly: true });
  for (const width of [1440, 360]) {
    const page = await inApp(t, 'lou', chat, { viewport: { width, height: 700 } });
    const closesTo = async (expected) => {
      await page.locator('#panel .bubble', { hasText: 'Oslo' }).waitFor();
      await page.press('#panel-close', 'Enter');
      await until(`the focus is on ${expected}`, async () => expected.test(await focused(page)));
    };
    await page.press('.thread-link', 'Enter');
    await closesTo(/^1 reply/);

    await page.press('.thread-link', 'Enter');
    await page.locator('#panel').waitFor();
    await page.reload();
    await bubble(page, 'Where to?').waitFor({ state: 'attached' });
    await closesTo(/^Message options \| You: Where to\?/);

    if (width === 360) await page.click('#back');
    await page.click('#filter-threads');
    await page.press('#threads button', 'Enter');
    await closesTo(/Where to\?/);
  }
});
