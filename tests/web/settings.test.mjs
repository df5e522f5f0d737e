// The settings screen, the offer to turn on notifications, app installation, and the appearance of icons, links and
// notices.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isQuietHours } from '../../web/app/quiet.js';
import { dailyPeriods, dailyTimes } from '../../web/app/settings/daily.js';
import { Gateway, environment, subscription, web, webKey } from '../push/lib.mjs';
import { findings } from './axe.mjs';
import {
  base,
  bubble,
  chooseSetting,
  closeSettings,
  enterPerson,
  login,
  openChat,
  openSettings,
  say,
  until,
} from './lib.mjs';

const { x, y } = webKey.publicKey.export({ format: 'jwk' });
const key = Buffer.concat([Buffer.of(4), ...[x, y].map((half) => Buffer.from(half, 'base64url'))]).toString(
  'base64url',
);
// Enables Web Push and accounts on the server that lib.mjs starts.
Object.assign(process.env, environment({ ...web(), web_public_key: key }), { PARLEY_CLUSTER_ACCOUNTS: 'on' });

const SECTIONS = ['profile', 'privacy', 'notifications', 'devices', 'theme', 'language'];
const PHONE = { viewport: { width: 340, height: 640 }, hasTouch: true, isMobile: true };

// Runs in the page. The headless browser has no notifications, so this mocks the permission and counts its prompts.
function mockPermission() {
  window.prompts = 0;
  window.Notification = {
    permission: 'default',
    requestPermission: async () => {
      window.prompts++;
      return 'denied';
    },
  };
}

/** Calls a method of the page's client. */
const call = (page, method, ...values) =>
  page.evaluate(async ([name, all]) => (await import('/app/model.js')).model.client[name](...all), [method, values]);
const stored = (page) => page.evaluate(async () => (await import('/app/model.js')).model.client.me);
const style = (locator, property) => locator.evaluate((node, name) => getComputedStyle(node)[name], property);
const shoot = (page, name) => page.screenshot({ path: `build/screens/${name}.png` });

test('daily quiet hours convert to weekly periods and back', () => {
  const night = { from: '22:00', to: '07:30' };
  const quiet = dailyPeriods(night);
  assert.deepEqual(quiet[6], { from: 6 * 1440 + 1320, to: 450 });
  assert.deepEqual(dailyTimes([...quiet].reverse()), night);
  assert.equal(isQuietHours({ quiet }, Date.parse('2026-01-05T03:00Z')), true);
  assert.equal(isQuietHours({ quiet }, Date.parse('2026-01-05T07:30Z')), false);
  assert.equal(dailyTimes(quiet.slice(1)), null);
  assert.equal(dailyTimes(quiet.map((range, i) => (i === 3 ? { from: 4400, to: 4500 } : range))), null);
});

test('the settings and the look', async (t) => {
  const mock = (one) => one.addInitScript(mockPermission);
  const { page, context } = await login(
    'ann',
    'Ann',
    { bypassCSP: true, viewport: { width: 1100, height: 700 }, claims: { iat: Date.now() / 1000 } },
    mock,
  );
  const phone = (await login('bob', 'Bob', { ...PHONE, bypassCSP: true }, mock)).page;
  const screen = page.locator('#settings');
  const { chat } = await call(phone, 'createDirect', 'ann');

  await t.test('notifications are offered after the first received message, and only once', async () => {
    assert.equal(await page.locator('#offer').count(), 0);
    await call(phone, 'send', { chat, body: 'See https://example.org/plan' });
    await page.locator('#offer').waitFor();
    assert.equal(await phone.locator('#offer').count(), 0, 'the sender gets no offer');
    assert.equal(await page.evaluate(() => window.prompts), 0);
    await openChat(page, 'Bob');
    assert.deepEqual(await findings(page), []);
    await shoot(page, 'offer');
    await page.getByRole('button', { name: 'Turn on' }).click();
    await page.locator('#notice', { hasText: 'Notifications are blocked' }).waitFor();
    assert.equal(await page.evaluate(() => window.prompts), 1);

    await say(page, 'Thanks');
    await phone.getByRole('button', { name: 'No thanks' }).click();
    await phone.reload();
    await phone.locator('#state:not(.off)').waitFor();
    await say(page, 'Once more');
    await phone.locator('.chats button', { hasText: 'Once more' }).waitFor();
    assert.equal(await phone.locator('#offer').count(), 0);
  });

  await t.test('controls use the icon set, and links have their own color', async () => {
    const body = bubble(page, 'See').locator('.body');
    assert.notEqual(await style(body.locator('a'), 'color'), await style(body, 'color'));
    assert.doesNotMatch((await page.locator('#root, .frame').allTextContents()).join(), /[‹›×\u2190-\u2bff]/);
    const masks = await page.$$eval('.icon', (all) => all.map((one) => getComputedStyle(one).maskImage));
    assert.ok(masks.length > 5 && masks.every((mask) => mask.startsWith('url("data:image/svg+xml')));
    assert.doesNotMatch(readFileSync('build/web/index.html', 'utf8'), /app\/screen-/, 'the screen is lazy');
  });

  await t.test('one notice says that the app is offline, and the settings still work', async () => {
    assert.ok(!(await stored(page)).settings.hideRead); // also loads the test's module while there is a network
    await context.setOffline(true);
    await page.locator('#why-offline', { hasText: 'No internet connection.' }).waitFor();
    const notices = await page
      .getByText(/offline|connecti/i)
      .evaluateAll((all) => all.filter((one) => !one.closest('.said, #why-offline')).map((one) => one.textContent));
    assert.deepEqual(notices, []);
    await shoot(page, 'offline');
    await chooseSetting(page, 'privacy', 'Read receipts');
    await until('the change applies at once', async () => (await stored(page)).settings.hideRead);
    await closeSettings(page);
    await context.setOffline(false);
    await page.locator('#why-offline').waitFor({ state: 'detached' });
  });

  await t.test('Retry sends a rejected message again', async () => {
    await page.evaluate(async () => {
      const { client } = (await import('/app/model.js')).model;
      client.send = () => {
        delete client.send; // only this one attempt fails
        return Promise.reject({ name: 'busy', code: 1, message: 'busy' });
      };
    });
    await say(page, 'second try');
    await page.locator('.bubble.failed').waitFor();
    await shoot(page, 'failed');
    await page.getByRole('button', { name: 'Retry' }).click();
    await bubble(page, 'second try').locator('.mark:not(.sending)').waitFor();
    assert.equal(await page.locator('.bubble', { hasText: 'second try' }).count(), 1);
  });

  await t.test('the name, privacy and quiet hours are saved', async () => {
    await call(page, 'block', 'eve', true);
    await page.press('#my-settings', 'Enter');
    await page.fill('#my-name', ' ');
    await page.keyboard.press('Enter');
    await screen.getByText('Enter a name.').waitFor();
    await page.fill('#my-name', '<b>Ann</b>');
    await page.keyboard.press('Enter');
    await screen.getByText('Saved.').waitFor();
    // Pinning updates the chat, whose last message still carries Ann's old name. The old name must not replace the new
    // one.
    await call(page, 'pinChat', chat);
    await page.locator('.chats .icon-pin').waitFor();
    assert.equal(await page.textContent('#me'), '<b>Ann</b>');
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await screen.getByRole('button', { name: 'Copy link' }).click();
    await screen.getByText('Link copied.').waitFor();
    assert.equal(await page.evaluate(() => navigator.clipboard.readText()), `${base}/#user=ann`);
    await page.click('#settings-privacy');
    await call(page, 'setAudience', { online: { to: 'known', except: ['bob'] } });
    await page.click('[name=online][value=nobody]');
    await page.click('[name=lastSeen][value=contacts]');
    await screen.getByRole('button', { name: 'Unblock' }).click();
    await page.click('#settings-notifications');
    await screen.getByRole('switch', { name: 'Quiet hours' }).click();
    await screen.getByLabel('From').fill('23:15');
    await screen.getByRole('button', { name: 'Save' }).click();
    await screen.getByText('Saved.').waitFor();
    await page.keyboard.press('Escape');
    assert.equal(await page.evaluate(() => deep.focused().id), 'my-settings');
    const { settings, audience, blocked } = await stored(page);
    assert.deepEqual([settings.hideRead, audience.lastSeen.to, blocked], [true, 'contacts', []]);
    assert.deepEqual([audience.online.to, audience.online.except ?? []], ['nobody', []], 'Bob must not be admitted');
    assert.deepEqual(dailyTimes(settings.push.quiet), { from: '23:15', to: '07:00' });
  });

  await t.test('"Never share with" finds a user by name, and saves the ID', async () => {
    const other = await login('u-417', 'Dora Lee');
    await call(other.page, 'send', { to: 'ann', body: 'Hello' });
    await other.context.close();
    await page.locator('#chats .title', { hasText: 'Dora Lee' }).waitFor();
    await openSettings(page, 'privacy');
    const row = screen.locator('.setting', { hasText: 'Never share with' });
    const saved = async () => (await stored(page)).audience.lastSeen.except ?? [];
    await row.getByRole('button').click();
    await enterPerson(page, 'Dora', '#except-who');
    assert.deepEqual(await findings(page), []);
    await shoot(page, 'settings-exceptions');
    await page.click('#except-save');
    await row.getByText('Dora Lee').waitFor();
    assert.deepEqual(await saved(), ['u-417']);

    await row.getByRole('button').click();
    await page.getByRole('button', { name: 'Remove Dora Lee' }).click();
    await page.click('#except-save');
    await until('the list is empty', async () => (await saved()).length === 0);
    await closeSettings(page);
  });

  await t.test('another device is listed and can be logged out', async (step) => {
    const gateway = await Gateway.open(() => ({ status: 201 }));
    step.after(() => gateway.close());
    const other = await login('ann', 'Ann', { claims: { jti: 'other' } }); // without it, both tokens would end
    await openSettings(page, 'devices');
    await screen.locator('#devices li', { hasText: 'Last used' }).waitFor(); // it has no push registration yet
    await closeSettings(page);
    await call(other.page, 'registerPush', { ...subscription(gateway, '/push/other'), key });
    await openSettings(page, 'devices');
    await screen.locator('#devices li', { hasText: 'Web browser' }).waitFor();
    assert.equal(await screen.locator('#devices li').count(), 1, 'this device is not among the others');
    await shoot(page, 'settings-other-device');
    await screen.locator('#devices').getByRole('button', { name: 'Log out' }).click();
    assert.match(await page.textContent('#confirm-text'), /erase their unsent messages/);
    await page.click('#confirm-yes');
    await other.page.locator('#login').waitFor();
    await screen.locator('#devices').waitFor({ state: 'detached' });
    await closeSettings(page);
    await other.context.close();
  });

  await t.test('the app has a valid manifest and offers its installation', async () => {
    const { errors, data, url } = await (await context.newCDPSession(page)).send('Page.getAppManifest');
    assert.deepEqual(errors, []);
    const { display, start_url, icons } = JSON.parse(data);
    assert.deepEqual([display, new URL(start_url, url).href], ['standalone', `${base}/`]);
    for (const { src, type } of icons) assert.equal((await fetch(new URL(src, url))).headers.get('content-type'), type);
    await page.evaluate(() => {
      const prompt = async () => Object.assign(window, { isInstalled: true });
      dispatchEvent(Object.assign(new Event('beforeinstallprompt'), { prompt }));
    });
    await chooseSetting(page, 'devices', 'Install');
    assert.equal(await page.evaluate(() => window.isInstalled), true);
    await closeSettings(page);
  });

  await t.test('the chosen theme overrides the system and survives a reload', async () => {
    const wall = () => style(phone.locator('body'), 'backgroundColor');
    const light = await wall();
    await phone.emulateMedia({ colorScheme: 'dark' });
    const dark = await wall();
    assert.notEqual(dark, light);
    await chooseSetting(phone, 'theme', 'Light');
    assert.equal(await wall(), light);
    await phone.getByRole('radio', { name: 'Dark' }).click();
    await phone.emulateMedia({ colorScheme: 'light' });
    await phone.reload();
    assert.equal(await wall(), dark);
  });

  await t.test('the chosen language applies, and the screen reopens', async () => {
    await chooseSetting(phone, 'language', 'العربية');
    await phone.locator('[dir=rtl] #settings-section', { hasText: 'اللغة' }).waitFor();
    await phone.locator('#settings .back').click();
  });

  await t.test('every section is accessible and fits, also on a dark right-to-left phone', async () => {
    await page.click('#my-settings');
    await shoot(phone, 'phone-settings');
    for (const section of SECTIONS) {
      for (const [one, name] of [
        [page, 'settings'],
        [phone, 'phone-settings'],
      ]) {
        await one.click(`#settings-${section}`);
        assert.deepEqual(await findings(one), [], section);
        assert.ok(await one.$eval('#settings .content', (box) => box.scrollWidth <= box.clientWidth), section);
        await shoot(one, `${name}-${section}`);
      }
      await phone.locator('#settings .back').click();
    }
    assert.deepEqual([...page.problems, ...phone.problems], []);
  });
});
