// User and group avatars, sanitizing of file names, and the warning about unknown user IDs.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { bubble, chooseSetting, closeSettings, data, login, openChat, pick, say, startChat, until } from './lib.mjs';

Object.assign(process.env, {
  PARLEY_MEDIA_DIR: join(data, 'media'),
  PARLEY_MEDIA_FREE_MIN_MIB: '1',
  PARLEY_MEDIA_TYPES: '*',
});

const wide = { viewport: { width: 1200, height: 760 }, bypassCSP: true };
const done = async (...people) => {
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
};

// Generates a photo-like JPEG in the browser.
async function photo(page) {
  const bytes = await page.evaluate(async () => {
    const canvas = new OffscreenCanvas(900, 600);
    const context = canvas.getContext('2d');
    const sky = context.createLinearGradient(0, 0, 900, 600);
    sky.addColorStop(0, '#fc9');
    sky.addColorStop(0.5, '#48a');
    sky.addColorStop(1, '#243');
    context.fillStyle = sky;
    context.fillRect(0, 0, 900, 600);
    for (let i = 0; i < 300; i++) {
      context.fillStyle = `hsl(${(i * 37) % 360} 50% 50% / .3)`;
      context.fillRect((i * 71) % 900, (i * 53) % 600, 40, 30);
    }
    return [...new Uint8Array(await (await canvas.convertToBlob({ type: 'image/jpeg' })).arrayBuffer())];
  });
  return { name: 'photo.jpg', mimeType: 'image/jpeg', buffer: Buffer.from(bytes) };
}
/** Runs `ask`, which opens the file picker, and selects the file in it. */
async function give(page, file, ask) {
  const chooser = page.waitForEvent('filechooser');
  await ask();
  await (await chooser).setFiles(file);
}
const button = (page, name) => page.locator('#panel').getByRole('button', { name, exact: true });
const isShown = (img) => img.evaluate((one) => one.complete && one.naturalWidth > 1);

test('the owner sets and removes a group photo, and all members see it', async () => {
  const people = [await login('ann', 'Ann', wide), await login('bob', 'Bob', wide), await login('cat', 'Cat', wide)];
  const [ann, bob, cat] = people.map(({ page }) => page);
  await startChat(ann, 'bob cat');
  await say(ann, 'hello');
  await ann.click('#about-group');
  await give(ann, await photo(ann), async () => {
    await button(ann, 'Photo').click();
    await pick(ann, 'Choose photo…');
  });
  await ann.locator('.event', { hasText: 'You changed the group photo' }).waitFor();
  await openChat(bob, 'Ann, Bob, Cat');
  await bob.click('#about-group');
  for (const place of ['.chats', '#conversation .bar', '#panel'])
    await until(`Bob sees the photo in ${place}`, () => isShown(bob.locator(`${place} .avatar.group img`)));
  assert.equal(await button(bob, 'Photo').isVisible(), false, 'a member cannot change the photo');
  assert.deepEqual(await findings(bob), []);
  await cat.reload();
  await until('the photo shows after a reload', () => isShown(cat.locator('.chats .avatar.group img')));
  await ann.screenshot({ path: 'build/screens/group-picture.png' });

  await button(ann, 'Photo').click();
  await pick(ann, 'Remove photo');
  await bob.locator('.event', { hasText: 'Ann removed the group photo' }).waitFor();
  for (const page of [ann, bob, cat]) await page.locator('.avatar.group img').first().waitFor({ state: 'detached' });
  await done(...people);
});

test('other users see a profile photo', async () => {
  const dan = await login('dan', 'Dan', wide);
  const eve = await login('eve', 'Eve', wide);
  await startChat(dan.page, 'eve');
  await say(dan.page, 'hello');
  await give(dan.page, await photo(dan.page), async () => {
    await chooseSetting(dan.page, 'profile', 'Choose photo…');
  });
  await closeSettings(dan.page);
  await until('Dan sees his photo', () => isShown(dan.page.locator('.sidebar > .bar .avatar img')));
  await eve.page.reload();
  await until('Eve sees the photo', () => isShown(eve.page.locator('.chats .avatar img')));
  assert.equal(await eve.page.locator('.chats .avatar img').evaluate((img) => img.naturalWidth), 288);
  await eve.page.screenshot({ path: 'build/screens/own-picture.png' });
  await chooseSetting(dan.page, 'profile', 'Remove photo');
  await dan.page.locator('.avatar img').first().waitFor({ state: 'detached' });
  await done(dan, eve);
});

test('an empty chat with an unknown ID suggests similar users', async () => {
  const zoe = await login('zoe', 'Zoe Miller');
  const fay = await login('fay', 'Fay');
  const { page } = fay;
  const title = (text) => page.locator('#chat-title', { hasText: text }).waitFor();
  const doubt = page.locator('#conversation .doubt');
  await startChat(page, 'zoe'); // the server knows zoe's display name
  await title('Zoe Miller');
  await say(page, 'hello');
  assert.equal(await doubt.count(), 0);
  await startChat(page, 'zeo');
  await title('zeo');
  await page.fill('#text', 'are you there?');
  await doubt.getByText('No profile found for zeo. Did you mean:').waitFor();
  await doubt.getByRole('button', { name: 'Zoe Miller (zoe)' }).click();
  await title('Zoe Miller');
  await until('the draft has moved', async () => (await page.inputValue('#text')) === 'are you there?');
  await until('the mistaken chat is removed', async () => (await page.locator('.chats button').count()) === 1);
  await page.press('#text', 'Enter');
  await bubble(page, 'are you there?').waitFor();

  await startChat(page, 'zeo');
  await title('zeo');
  await say(page, 'hello, zeo');
  await bubble(page, 'hello, zeo').getByRole('img', { name: 'sent', exact: true }).waitFor();
  assert.equal(await doubt.count(), 0, 'sending a message dismisses the warning');
  await done(zoe, fay);
});

test('bidi overrides in a file name cannot disguise its extension', async () => {
  const hal = await login('hal', 'Hal');
  const ida = await login('ida', 'Ida');
  const name = 'holiday\u202egpj.exe'; // without sanitizing, this would appear as "holidayexe.jpg"
  await startChat(hal.page, 'ida');
  await hal.page.evaluate(async (called) => {
    const { model } = await import('/app/model.js');
    const file = await model.client.upload({ chat: model.openId }, new Blob(['MZ']), {
      name: called,
      contentType: 'application/octet-stream',
    });
    // Bypasses the UI, which would sanitize the name.
    await model.client.send({ chat: model.openId, body: 'see', attachments: [file] });
    await model.client.send({ chat: model.openId, body: '', attachments: [file] });
  }, name);
  await openChat(ida.page, 'Hal');
  await ida.page.locator('.bubble .name').nth(1).waitFor();
  const shown = [ida.page.locator('.bubble .name').first(), ida.page.locator('.chats .preview')];
  for (const one of shown) assert.equal(await one.textContent(), 'holidaygpj.exe');
  const saved = ida.page.waitForEvent('download');
  await ida.page.locator('.bubble .attachment').first().click();
  assert.equal((await saved).suggestedFilename(), 'holidaygpj.exe', 'the server sanitizes the download name');
  await done(hal, ida);
});

test('the chat with an unknown ID has the ordinary composer, and a chat that opens later leaves the focus', async () => {
  const gus = await login('gus', 'Gus');
  const { page } = gus;
  await page.fill('#new-who', '@hilda');
  await page.press('#new-who', 'Enter');
  await page.click('#confirm-yes');
  await page.locator('#conversation .doubt', { hasText: 'hilda' }).waitFor();
  await page.fill('#text', 'hello, hilda');
  await page.reload();
  await until('the draft is back', async () => (await page.inputValue('#text')) === 'hello, hilda');
  await page.press('#text', 'Enter');
  await page.locator('.bubble[data-seq]', { hasText: 'hello, hilda' }).waitFor();
  await page.locator('#text:focus').waitFor();

  const link = page.url();
  await page.goBack();
  await page.locator('#text').waitFor({ state: 'detached' });
  await page.fill('#new-who', 'zo');
  await page.evaluate((url) => location.assign(url), link);
  await bubble(page, 'hello, hilda').waitFor();
  await page.evaluate(() => new Promise((next) => setTimeout(next)));
  await page.keyboard.type('e');
  assert.equal(await page.inputValue('#new-who'), 'zoe');
  await done(gus);
});
