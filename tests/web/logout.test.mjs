// What stays in a browser when its token ends: nothing after a logout, and everything after any other refusal.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { claimsOf } from '../../web/client/codec.js';
import { LONG_MS } from '../lib/cluster.mjs';
import {
  apiKey,
  base,
  browser,
  bubble,
  call,
  chooseSetting,
  closeSettings,
  confirm,
  login,
  openChat,
  pick,
  say,
  token,
  until,
} from './lib.mjs';

process.env.PARLEY_CLUSTER_ACCOUNTS = 'on'; // configures the server that lib.mjs starts

const PASSWORD = 'correct horse';
const LONG_DRAFT = 'draft '.repeat(1000); // too long for the server, so it is in localStorage

const online = (page) => page.locator('#state:not(.off)').waitFor();
const loggedOut = (page) => page.locator('#login-error', { hasText: 'You’ve been logged out' }).waitFor();
const newToken = async (user) => (await call('', 'account.login', { user, password: PASSWORD })).token;

/** Runs in the page. Returns the names and contents of everything that the origin has stored, as lines of text. */
async function readStorage() {
  const resultOf = (request) =>
    new Promise((done, fail) => Object.assign(request, { onsuccess: () => done(request.result), onerror: fail }));
  const lines = [localStorage, sessionStorage].flatMap((one) => Object.entries(one).map((entry) => entry.join(' ')));
  for (const { name } of await indexedDB.databases()) {
    const db = await resultOf(indexedDB.open(name));
    lines.push(`database ${name}`);
    for (const store of db.objectStoreNames)
      for (const method of ['getAllKeys', 'getAll'])
        lines.push(JSON.stringify(await resultOf(db.transaction(store).objectStore(store)[method]())));
    db.close();
  }
  for (const name of await caches.keys())
    for (const { url } of await (await caches.open(name)).keys()) lines.push(`cache ${url}`);
  return lines;
}
const stored = async (page) => (await page.evaluate(readStorage)).join('\n');

/** One user's browser, whose network the test can cut off. */
class Device {
  isOffline = false;
  problems = [];
  #sockets = new Set();

  /** Signs a new user up, and opens a chat that has the message "secret sent". */
  static async open(t, { encrypted = false, polls = false, ...options } = {}) {
    const device = new Device();
    device.user = `user-${randomUUID().slice(0, 8)}`;
    await call('', 'account.create', { user: device.user, password: PASSWORD });
    device.context = await browser.newContext({ serviceWorkers: 'block', ...options });
    t.after(() => device.context.close());
    device.context.setDefaultTimeout(LONG_MS);
    device.context.on('weberror', (error) => device.problems.push(String(error.error())));
    await device.context.routeWebSocket(/v1\/ws/, (socket) => {
      if (polls || device.isOffline) return socket.close();
      socket.connectToServer();
      device.#sockets.add(socket);
    });
    await device.context.route('**/v1/poll', (route) => (device.isOffline ? route.abort() : route.continue()));
    device.page = await device.newTab();
    await device.enterPassword();
    device.token = await device.page.evaluate(() => JSON.parse(localStorage.login).token);
    await call(device.token, 'chat.create', { name: 'Notes', encrypted, client_msg_id: randomUUID() });
    await openChat(device.page, 'Notes');
    await say(device.page, 'secret sent');
    await device.sees('secret sent');
    if (encrypted) assert.match(await stored(device.page), /^database .* keys /m);
    return device;
  }

  async newTab(fragment = '') {
    const page = await this.context.newPage();
    await page.goto(`${base}/${fragment}`);
    return page;
  }
  async enterPassword(password = PASSWORD) {
    await this.page.fill('#user', this.user);
    await this.page.fill('#password', password);
    await this.page.press('#password', 'Enter');
    await online(this.page);
  }
  sees(text) {
    return bubble(this.page, text).and(this.page.locator('[data-seq]')).waitFor();
  }
  /** Goes offline, and leaves the message "secret unsent" and a draft. */
  async writeOffline() {
    this.isOffline = true;
    for (const socket of this.#sockets) await socket.close();
    await this.page.locator('#state.off').waitFor();
    await say(this.page, 'secret unsent');
    await this.page.fill('#text', LONG_DRAFT);
    await until('both are stored', async () => /^(?=.*secret unsent)(?=.*draft draft)/s.test(await stored(this.page)));
  }
  async logOutElsewhere() {
    await call(await newToken(this.user), 'account.logout', { all: true });
  }

  /** Also reloads the pages, which write their drafts when they unload. */
  async assertErased(...pages) {
    for (const page of pages) await page.locator('#password').waitFor();
    for (const page of pages) {
      await page.reload();
      await page.locator('#password').waitFor();
    }
    const traces = new RegExp(`${this.user}|secret|draft|eyJ|^cache .*/v1/`);
    for (const page of pages)
      assert.deepEqual(
        (await page.evaluate(readStorage)).filter((line) => traces.test(line)),
        [],
      );
    assert.deepEqual(this.problems, []);
  }
}

test('"Log out of all devices" warns, and erases every tab of both browsers', async (t) => {
  const device = await Device.open(t, { encrypted: true, serviceWorkers: 'allow' });
  const tab = await device.newTab();
  await openChat(tab, 'Notes');
  await tab.fill('#text', LONG_DRAFT);
  await device.page.evaluate(async (user) => {
    await navigator.serviceWorker.ready;
    localStorage.setItem('notified', JSON.stringify({ user, devices: [] }));
    localStorage.setItem('notifications answered', user);
  }, device.user);
  for (const page of [device.page, tab])
    await page.evaluate(() => {
      PushManager.prototype.getSubscription = async () => ({ unsubscribe: () => localStorage.setItem('ended', 'yes') });
    });

  const other = await browser.newContext({ serviceWorkers: 'block' });
  t.after(() => other.close());
  const others = [await other.newPage(), await other.newPage()];
  await others[0].goto(`${base}/#token=${await newToken(device.user)}`);
  await online(others[0]);
  await others[1].goto(base);
  await online(others[1]);
  await chooseSetting(others[1], 'devices', 'Log out of all devices');
  assert.match(await others[1].textContent('#confirm-text'), /erase their unsent messages and encryption keys/);
  await confirm(others[1]);

  for (const page of [device.page, tab]) await loggedOut(page);
  await device.assertErased(device.page, tab, ...others);
  assert.equal(await tab.evaluate(() => localStorage.ended), 'yes', 'the push subscription has ended');
});

test('an offline browser erases when it reconnects after the deletion of the account', async (t) => {
  const device = await Device.open(t);
  await device.writeOffline();
  await call(device.token, 'account.delete', { password: PASSWORD });
  device.isOffline = false;
  await loggedOut(device.page);
  await device.assertErased(device.page);
});

test('a browser that uses long polling erases too', async (t) => {
  const device = await Device.open(t, { polls: true });
  await device.logOutElsewhere();
  await loggedOut(device.page);
  await device.assertErased(device.page);
});

test("a closed browser erases at its next start, and keeps another user's data", async (t) => {
  const device = await Device.open(t);
  const tab = await device.context.newPage();
  tab.once('dialog', (dialog) => dialog.accept());
  await tab.goto(`${base}/#token=${token('neighbour')}`);
  await online(tab);
  await device.writeOffline();
  await device.page.close();
  await device.logOutElsewhere();
  device.isOffline = false;
  const page = await device.newTab();
  await loggedOut(page);
  await device.assertErased(page);
  assert.match(await stored(page), /^database parley neighbour /m);
  await online(tab);
});

test('an erasure that the closing of the page interrupts is repeated', async (t) => {
  const device = await Device.open(t, { encrypted: true }); // the erasure then waits 3 s for the server to remove the device
  await device.logOutElsewhere();
  await device.page.locator('#state.off').waitFor();
  await device.page.close();
  const page = await device.newTab();
  await device.assertErased(page);
});

test("a logout erases this browser's other tabs, and no other browser", async (t) => {
  const device = await Device.open(t);
  const { page: other, context } = await login(device.user, 'Other');
  t.after(() => context.close());
  const tab = await device.newTab();
  await openChat(tab, 'Notes');
  await tab.fill('#text', LONG_DRAFT);
  await device.page.click('#my-menu');
  await pick(device.page, 'Log out');
  await device.assertErased(tab, device.page);
  await other.reload();
  await online(other);
});

test('unsent messages, drafts and keys survive the revocation of the token', async (t) => {
  const device = await Device.open(t, { encrypted: true });
  await device.writeOffline();
  await call(apiKey('revoker', 'users'), 'user.revoke', { user: device.user, jti: claimsOf(device.token).jti });
  device.isOffline = false;
  await loggedOut(device.page);
  await device.enterPassword();
  await openChat(device.page, 'Notes');
  for (const text of ['secret sent', 'secret unsent']) await device.sees(text);
  assert.equal(await device.page.inputValue('#text'), LONG_DRAFT);
});

test('a password change keeps the unsaved recovery key, and offers it first if the server would not', async (t) => {
  const device = await Device.open(t, { encrypted: true });
  const { page } = device;
  const press = (name) => page.getByRole('button', { name, exact: true }).last().click();
  await page.getByText('Save your recovery key').waitFor();
  const recoveryKey = () =>
    page.evaluate(async () => (await import('/app/model.js')).model.client.encryption.recoveryKey());
  const key = await recoveryKey();
  await chooseSetting(page, 'account', 'Change password…');
  await page.press('#old-password', 'Escape');
  // A server whose upgrade is not finalized
  await page.evaluate(async () => {
    const { server } = (await import('/app/model.js')).model.client.connection;
    server.features = server.features.filter((name) => name !== 'devices');
  });
  await press('Change password…');
  await page.locator('#popup').getByText('Show key').waitFor();
  await pick(page, 'Change password…');
  await page.press('#old-password', 'Escape');
  await closeSettings(page);

  await device.writeOffline();
  await call(device.token, 'account.password', { password: PASSWORD, new_password: 'battery staple' });
  device.isOffline = false;
  await loggedOut(page);
  await device.enterPassword('battery staple');
  await openChat(page, 'Notes');
  await device.sees('secret sent');
  assert.equal(await page.inputValue('#text'), LONG_DRAFT);
  await device.sees('secret unsent');
  assert.equal(await recoveryKey(), key);
});

test('a logout warns of the unsaved recovery key until it is saved, also if the library cannot load', async (t) => {
  const device = await Device.open(t, { encrypted: true });
  const { page, context } = device;
  async function askToLogOut() {
    await page.click('#my-menu');
    await pick(page, 'Log out');
  }
  await page.getByRole('button', { name: 'Show key' }).click();
  const key = await page.locator('#popup .key').textContent();

  device.isOffline = true;
  await context.route(/\.wasm/, (route) => route.abort());
  await context.route(/app\/ui-/, (route) => route.abort());
  await page.goto('about:blank');
  const [question] = await Promise.all([
    page.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message())),
    page.goto(`${base}/#token=${token('somebody-else')}`),
  ]);
  assert.match(question, /You haven’t saved your recovery key/);
  await askToLogOut();
  await page.getByRole('menuitem', { name: 'Log out anyway' }).waitFor();

  await context.unroute(/app\/ui-/);
  await page.reload();
  await askToLogOut();
  await pick(page, 'Show key');
  assert.equal(await page.locator('#popup .key').textContent(), key);
  await page.getByRole('button', { name: 'I’ve saved it' }).click();
  await askToLogOut();
  await page.locator('#login-form').waitFor();
});

test('the token of an earlier logout does not erase the data of a later login', async (t) => {
  const device = await Device.open(t);
  const { user } = device;
  const old = token(user, 'Old', { jti: 'old', iat: Math.floor(Date.now() / 1000) - 60, seconds: 100 * 86400 });
  await call(old, 'account.logout', {});
  await device.writeOffline();
  await device.page.close();
  const ping = () => fetch(`${base}/v1/ping`, { method: 'POST', headers: { Authorization: `Bearer ${old}` } });
  await until('the edge no longer caches the token', async () => (await ping()).status === 401);

  // A link with that token, opened before the server can refuse it
  device.page = await device.newTab(`#token=${old}`);
  device.isOffline = false;
  await online(device.page);
  await openChat(device.page, 'Notes');
  await device.sees('secret unsent');
  assert.equal(await device.page.inputValue('#text'), LONG_DRAFT);

  // A restored tab that still has it
  await device.page.evaluate((login) => sessionStorage.setItem('login', JSON.stringify(login)), { user, token: old });
  await device.page.reload();
  await online(device.page);

  // The form
  await call(device.token, 'account.password', { password: PASSWORD, new_password: 'battery staple' });
  await loggedOut(device.page);
  await device.page.getByText('Log in with a token').click();
  await device.page.fill('#token', old);
  await device.page.press('#token', 'Enter');
  await device.page.locator('#login-error', { hasText: /login isn’t valid/ }).waitFor();
  assert.match(await stored(device.page), /^(?=.*secret unsent)(?=.*draft draft)/s);
});
