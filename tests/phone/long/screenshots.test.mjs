// Writes screenshots of the chat list and a chat to build/phone/screenshots: one of each variant, a sheet with all of
// them, and the image of the manual. Look at the sheet after a change to the screens' appearance.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../lib/cluster.mjs';
import { startBrowser } from '../lib/browser.mjs';
import { ROOT } from '../lib/bundle.mjs';
import { startServer } from '../lib/conversations.mjs';
import { LANDSCAPE, PHOTO_SIZE, playShowcase } from '../lib/showcase.mjs';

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

test('the chat list and a chat render in light, dark and Arabic, at 320 px and with doubled text', async (t) => {
  const browser = await startBrowser(t);
  const server = await startServer({ EDGE_ORIGINS: browser.origin });
  t.after(() => server.stop());
  const easel = await browser.open({ width: 2200, height: 1700 });
  const photo = await draw(easel, `<div style="width: ${PHOTO_SIZE.width}px">${LANDSCAPE}</div>`, { type: 'jpeg' });
  const showcases = { en: await playShowcase(server, 'en', photo), ar: await playShowcase(server, 'ar', photo) };

  const shots = {};
  for (const [name, options] of Object.entries(VARIANTS)) {
    const { list, chat } = await capture(browser, server, showcases[options.locale ?? 'en'], options);
    Object.assign(shots, { [`${name}-list`]: list, [`${name}-chat`]: chat });
  }

  mkdirSync(OUTPUT, { recursive: true });
  const save = (name, bytes) => writeFileSync(join(OUTPUT, name), bytes);
  for (const [name, png] of Object.entries(shots)) save(`${name}.png`, png);
  const names = Object.keys(VARIANTS);
  const all = ['list', 'chat'].flatMap((screen) => names.map((name) => shots[`${name}-${screen}`]));
  save('all.png', await draw(easel, sheetOf(all, names.length)));
  const selected = IN_MANUAL.map((name) => shots[name]);
  const manual = await draw(easel, sheetOf(selected, selected.length), { omitBackground: true });
  save('phone-screens.webp', await toWebp(easel, manual));
});
