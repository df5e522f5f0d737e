// Writes screenshots of the chat list and a chat to build/phone/screenshots: one of each variant, a sheet with all of
// them, and the image of the manual. Each variant also gets a sheet of the optional features. Look at the sheets
// after a change to the screens' appearance.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import phoneArabic from '../../../web/client/react-native/ui/texts/ar.js';
import phoneEnglish from '../../../web/client/react-native/ui/texts/en.js';
import arabic from '../../../web/client/view/texts/ar.js';
import english from '../../../web/client/view/texts/en.js';
import { until } from '../../lib/cluster.mjs';
import { startBrowser } from '../lib/browser.mjs';
import { ROOT } from '../lib/bundle.mjs';
import { startServer } from '../lib/conversations.mjs';
import { recordIn } from '../lib/recordings.mjs';
import { addMedia, LANDSCAPE, PHOTO_SIZE, playShowcase } from '../lib/showcase.mjs';

const OUTPUT = join(ROOT, 'build/phone/screenshots');
const HEIGHT = 780;
const VARIANTS = {
  light: {},
  dark: { colorScheme: 'dark' },
  arabic: { locale: 'ar' },
  narrow: { width: 320 },
  doubled: { fontScale: 2 },
};
const IN_MANUAL = ['light-list', 'light-chat', 'dark-chat', 'arabic-chat'];

// Chromium inherits a time zone in which it is morning. The sign of these zones is reversed.
const hoursBehind = new Date().getUTCHours() - 11;
process.env.TZ = `Etc/GMT${hoursBehind < 0 ? '' : '+'}${hoursBehind}`;

/** Returns a screenshot once the page has stopped changing. */
function whenStill(page) {
  let previous;
  return until('the page is still', async () => {
    const [before, now] = [previous, await page.screenshot()];
    previous = now;
    return before?.equals(now) && now;
  });
}

/** Returns the screenshots of one variant. */
async function capture(browser, server, { user, chat, title, lastText }, options) {
  const props = { language: options.locale };
  const client = { threads: true, pendingInList: true };
  const page = await browser.open({ server, user, client, scene: 'showcase', props, height: HEIGHT, ...options });
  await page.getByText(title).waitFor();
  const list = await whenStill(page);
  await page.evaluate((chat) => bench.setProps({ chat }), chat);
  await page.getByRole('article').getByText(lastText).waitFor();
  await page.locator('img').waitFor({ state: 'attached' });
  const shots = { list, chat: await whenStill(page) };
  await page.close();
  return shots;
}

/** Returns the screenshots of the optional features in one variant. */
async function captureOptional(browser, server, { user, chat, word }, options) {
  const t = options.locale ? { ...arabic, ...phoneArabic } : { ...english, ...phoneEnglish };
  const props = { language: options.locale, params: { chat }, callbacks: ['onBack', 'onOpenSearch'] };
  const page = await browser.open({ server, user, scene: 'complete', props, height: HEIGHT, ...options });
  const button = (name) => page.getByRole('button', { name, exact: true }).last();
  const shots = [];
  async function shoot(locator) {
    await locator.first().waitFor({ state: 'attached' });
    shots.push(await whenStill(page));
  }
  async function shootAndClose(locator) {
    await shoot(locator);
    await page.keyboard.press('Escape');
    await locator.first().waitFor({ state: 'detached' });
  }
  async function openMenu() {
    await page.getByRole('slider').hover();
    await page.mouse.down();
    await button(t.forward).waitFor();
    await page.mouse.up();
  }

  await page.getByRole('slider').scrollIntoViewIfNeeded();
  await shoot(page.locator('img').nth(4));
  await button(t.recordVoice).click();
  await page
    .getByRole('timer')
    .filter({ hasNotText: /0:0[01]/ })
    .waitFor();
  shots.push(await page.screenshot());
  await button(t.discard).click();
  await button(t.sendFiles).click();
  await shootAndClose(button(t.camera));
  await openMenu();
  await shoot(button(t.forward));
  await button(t.moreReactions).click();
  await button(t.emojiGroups.people).click();
  await shootAndClose(button('waving hand'));
  await openMenu();
  await button(t.forward).click();
  await shootAndClose(page.getByTestId(/^forward-/));
  await button(t.pinnedOnes).click();
  await shootAndClose(page.getByTestId(/^found-/));
  await button(`${t.video}, ridge.mp4`).click();
  await page.waitForFunction(() => document.querySelector('video')?.ended);
  await shootAndClose(page.locator('video'));
  await page.evaluate(() => bench.setProps({ screen: 'Search', params: {} }));
  await page.getByLabel(t.searchMessages).fill(word);
  await shoot(page.getByTestId(/^found-/));
  await page.close();
  return shots;
}

/** Renders HTML, and returns the image of its first element. */
async function draw(page, html, options) {
  await page.setContent(`<meta name="viewport" content="width=device-width"><body style="margin: 0">${html}`);
  return page.locator('body > *').screenshot({ scale: 'css', ...options });
}

/** Returns the HTML of screenshots in rows. */
function sheetOf(shots, columns) {
  const frame = `height: ${HEIGHT}px; border: 6px solid #3a3d45; border-radius: 24px`;
  const phones = shots.map((png) => `<img style="${frame}" src="data:image/png;base64,${png.toString('base64')}">`);
  const grid = `display: inline-grid; grid-template-columns: repeat(${columns}, auto); gap: 20px; vertical-align: top`;
  return `<div style="${grid}">${phones.join('')}</div>`;
}

/** Playwright writes only PNG, which is too large for the manual, and JPEG, which has no transparency. */
async function toWebp(page, png) {
  const encode = async (base64) => {
    const image = Object.assign(new Image(), { src: `data:image/png;base64,${base64}` });
    await image.decode();
    const canvas = Object.assign(document.createElement('canvas'), { width: image.width, height: image.height });
    canvas.getContext('2d').drawImage(image, 0, 0);
    return canvas.toDataURL('image/webp', 0.9).split(',')[1];
  };
  return Buffer.from(await page.evaluate(encode, png.toString('base64')), 'base64');
}

/** Returns the browser, a page to draw on, and a server with the chats in each language. */
async function setUp(t) {
  const browser = await startBrowser(t);
  const server = await startServer({ EDGE_ORIGINS: browser.origin });
  t.after(() => server.stop());
  const easel = await browser.open({ width: 2200, height: 1700 });
  const photo = await draw(easel, `<div style="width: ${PHOTO_SIZE.width}px">${LANDSCAPE}</div>`, { type: 'jpeg' });
  const showcases = { en: await playShowcase(server, 'en', photo), ar: await playShowcase(server, 'ar', photo) };
  return { browser, server, easel, photo, showcases };
}

mkdirSync(OUTPUT, { recursive: true });
const save = (name, bytes) => writeFileSync(join(OUTPUT, name), bytes);

test('the chat list and a chat render in light, dark and Arabic, at 320 px and with doubled text', async (t) => {
  const { browser, server, easel, showcases } = await setUp(t);
  const shots = {};
  for (const [name, options] of Object.entries(VARIANTS)) {
    const { list, chat } = await capture(browser, server, showcases[options.locale ?? 'en'], options);
    Object.assign(shots, { [`${name}-list`]: list, [`${name}-chat`]: chat });
  }

  for (const [name, png] of Object.entries(shots)) save(`${name}.png`, png);
  const names = Object.keys(VARIANTS);
  const all = ['list', 'chat'].flatMap((screen) => names.map((name) => shots[`${name}-${screen}`]));
  save('all.png', await draw(easel, sheetOf(all, names.length)));
  const selected = IN_MANUAL.map((name) => shots[name]);
  const manual = await draw(easel, sheetOf(selected, selected.length), { omitBackground: true });
  save('phone-screens.webp', await toWebp(easel, manual));
});

test('the optional features render in the same variants', async (t) => {
  const { browser, server, easel, photo, showcases } = await setUp(t);
  const media = { photo, clip: await recordIn(easel, 'video'), sound: await recordIn(easel, 'audio') };
  for (const [language, showcase] of Object.entries(showcases))
    showcase.word = await addMedia(server, language, showcase, media);
  const { light, dark, arabic, narrow, doubled } = VARIANTS;
  const combined = { light, 'dark-arabic': { ...dark, ...arabic }, 'narrow-doubled': { ...narrow, ...doubled } };
  for (const [name, options] of Object.entries(combined)) {
    const shots = await captureOptional(browser, server, showcases[options.locale ?? 'en'], options);
    save(`optional-${name}.png`, await draw(easel, sheetOf(shots, 5)));
  }
});
