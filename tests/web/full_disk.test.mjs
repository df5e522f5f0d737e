// The browser refuses writes for a while. The app says so, returns to its storage, and loses nothing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitQuota } from '../lib/quota.mjs';
import { findings } from './axe.mjs';
import {
  base,
  bodies,
  bubble,
  caller,
  chooseForChat,
  confirm,
  confirmed,
  login,
  openChat,
  pick,
  say,
  startChat,
  until,
} from './lib.mjs';

const hasFailed = (page) => page.locator('#storage-failed').waitFor();
const sees = (page, text) => bubble(page, text).and(page.locator('[data-seq]')).waitFor();
const databases = (page) => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name).sort());

/** Returns the values in the client's own database, by key. */
const storedRows = (page) =>
  page.evaluate(async () => {
    const result = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const { name } = (await indexedDB.databases()).find(({ name }) => /^parley \S+ \S+$/.test(name));
    const db = await result(indexedDB.open(name));
    const store = db.transaction('rows').objectStore('rows');
    const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(result));
    db.close();
    return Object.fromEntries(keys.map((key, i) => [key, values[i]]));
  });
const storedIn = async (page, table) =>
  Object.entries(await storedRows(page)).flatMap(([key, value]) => (key.startsWith(`${table}/`) ? [value] : []));
const storedTexts = async (page) => (await storedIn(page, 'm')).flatMap(({ body }) => body ?? []);

/** Logs a user in. `setOnline(false)` keeps the app from connecting, although it can still be loaded. */
async function begin(t, user) {
  let quota;
  const network = { isDown: false };
  const { page, context } = await login(user, user, { bypassCSP: true }, async (page) => {
    quota = await limitQuota(await page.context().newPage(), base);
    await page.addInitScript(() => {
      window.client = async () => (await import('/app/model.js')).model.client;
      navigator.storage.persist = async () => (window.hasAskedToPersist = true);
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (text) {
        window.socket = this;
        return localStorage.isDown ? this.close() : send.call(this, text);
      };
    });
    await page.route(/\/v1\/poll/, (route) => (network.isDown ? route.abort() : route.continue()));
    await page.bringToFront();
  });
  t.after(() => context.close());
  async function setOnline(isOnline) {
    network.isDown = !isOnline;
    await page.evaluate(async (isOnline) => {
      localStorage.isDown = isOnline ? '' : 'yes';
      dispatchEvent(new Event('online'));
      if (!isOnline) window.socket.close();
    }, isOnline);
    await page.locator(isOnline ? '#state:not(.off)' : '#state.off').waitFor();
  }
  async function free() {
    await quota.free();
    await page.locator('#storage-failed').waitFor({ state: 'detached' });
  }
  return { page, fill: quota.fill, free, setOnline };
}

/** Gives a new user a chat with one stored message. */
async function beginChat(t, user) {
  const peer = caller(`${user}-peer`, 'Peer');
  const app = await begin(t, user);
  const { chat } = await peer('send', { to: user, body: 'first' });
  await openChat(app.page, 'Peer');
  await sees(app.page, 'first');
  const onServer = async () => (await peer('history', { chat })).messages.map(({ body }) => body);
  return { ...app, peer, chat, onServer };
}

test('a refused message, edit, setting or history page is stored once there is room', async (t) => {
  const earlier = await caller('old-friend')('send', { to: 'ann', body: 'before the login' });
  await caller('old-friend')('send', { to: 'ann', body: 'the preview' });
  const { page, fill, free, peer, chat } = await beginChat(t, 'ann');
  const device = (await storedRows(page))['k/device'];
  const loadPage = () => page.evaluate(async (chat) => (await client()).history(chat), earlier.chat);
  const writes = {
    message: [() => peer('send', { chat, body: 'second' }), /"body":"second"/],
    edit: [() => peer('message.edit', { chat, seq: 1, body: 'edited' }), /"body":"edited"/],
    setting: [() => caller('ann')('chat.pin', { chat }), /"pinned":true/],
    page: [loadPage, /"body":"before the login"/],
  };
  for (const [kind, [write, wanted]] of Object.entries(writes)) {
    await fill();
    await write();
    await hasFailed(page);
    if (kind === 'message') assert.deepEqual(await findings(page), []);
    await free();
    if (kind === 'page') await loadPage();
    await until(`the ${kind} is stored`, async () => wanted.test(JSON.stringify(await storedRows(page))));
    await page.reload(); // resets the backoff
    await sees(page, 'second');
    await confirmed(page);
  }
  assert.deepEqual(await bodies(page), ['edited', 'second']);
  assert.equal((await storedRows(page))['k/device'], device);
  assert.deepEqual(page.problems, []);
});

test('unsent messages and a draft reach the storage while the app is offline', async (t) => {
  const { page, fill, free, setOnline, chat, onServer } = await beginChat(t, 'bea');
  await setOnline(false);
  await say(page, 'stored');
  await until('it is stored', async () => (await storedIn(page, 'o')).some(({ type }) => type === 'send'));
  await fill();
  await say(page, 'refused');
  await hasFailed(page);
  await say(page, 'in memory');
  await page.evaluate(async (chat) => void (await client()).saveDraft(chat, 'my draft'), chat);
  assert.equal(await page.locator('.chats button', { hasText: 'Peer' }).count(), 1);
  await free();
  const queued = (await storedIn(page, 'o')).flatMap(({ fields }) => fields.body || []);
  assert.deepEqual(queued, ['stored', 'refused', 'in memory', 'my draft']);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /in memory/);
  await page.reload();
  await setOnline(true);
  await confirmed(page);
  assert.deepEqual(await onServer(), ['first', 'stored', 'refused', 'in memory']);
  assert.deepEqual(page.problems, []);
});

test('the app starts on a full disk, and sends what it has stored and what it could not store', async (t) => {
  const { page, fill, free, setOnline, onServer } = await beginChat(t, 'cat');
  await setOnline(false);
  await say(page, 'stored');
  await until('it is stored', async () => (await storedIn(page, 'o')).some(({ type }) => type === 'send'));
  await fill();
  await say(page, 'refused');
  await hasFailed(page);
  await bubble(page, 'refused').waitFor();
  await page.fill('#text', 'my draft');
  await until('the draft is queued', () =>
    page.evaluate(async () => (await client()).pending.some(({ fields }) => fields.body === 'my draft')),
  );
  await page.reload();
  await hasFailed(page);
  await bubble(page, 'refused').waitFor();
  await setOnline(true);
  await sees(page, 'refused');
  assert.equal(await page.inputValue('#text'), 'my draft');
  await confirmed(page);
  await free();
  await until('all are stored', async () => (await storedTexts(page)).join() === 'first,stored,refused');
  assert.deepEqual(await onServer(), ['first', 'stored', 'refused']);
  assert.deepEqual(await bodies(page), ['first', 'stored', 'refused']);
  assert.deepEqual(
    (await storedIn(page, 'o')).filter(({ type }) => type === 'send'),
    [],
  );
  assert.deepEqual(page.problems, []);
});

test('an encrypted chat continues with the same device, and a logout from memory erases the keys', async (t) => {
  const { page, fill, free } = await begin(t, 'dan');
  const { page: eve, context } = await login('eve', 'Eve');
  t.after(() => context.close());
  await startChat(page, 'eve');
  await say(page, 'in the clear');
  await openChat(eve, 'dan');
  await say(eve, 'so it is');
  assert.equal(await page.evaluate(() => window.hasAskedToPersist), undefined);
  await chooseForChat(page, 'Turn on encryption…');
  await confirm(page);
  await say(page, 'secret one');
  await sees(eve, 'secret one');
  assert.equal(await page.evaluate(() => window.hasAskedToPersist), true);
  const devices = async () => (await caller('dan')('keys.query', {})).members[0].devices.map(({ id }) => id);
  const before = [await devices(), await databases(page)];

  await fill();
  await say(eve, 'secret two'); // its key arrives first
  await hasFailed(page);
  await say(page, 'secret three');
  await page.evaluate(async () => (await client()).saveDraft((await client()).chats[0].id, 'secret draft'));
  await free();
  await sees(eve, 'secret three');
  await sees(page, 'secret two');
  assert.equal((await storedIn(page, 'c'))[0].own.draft, 'secret draft');
  assert.deepEqual([await devices(), await databases(page)], before);

  // Only the library's own write is refused.
  await page.workers()[0].evaluate(() => {
    IDBTransaction.prototype.commit = IDBTransaction.prototype.abort;
  });
  await say(page, 'after a refused key');
  await sees(eve, 'after a refused key');

  await fill();
  await say(eve, 'refused');
  await hasFailed(page);
  await page.fill('#text', 'later draft');
  await until('the draft is kept', () => page.evaluate(() => JSON.stringify(localStorage).includes('later draft')));
  await page.reload(); // the library opens its databases
  await hasFailed(page);
  await until('the draft is shown', async () => (await page.inputValue('#text')) === 'later draft');
  await free();
  await say(eve, 'secret four');
  for (const text of ['secret one', 'secret four']) await sees(page, text);
  assert.deepEqual([await devices(), await databases(page)], before);

  await fill();
  await say(eve, 'secret five');
  await hasFailed(page);
  await page.click('#my-menu');
  await pick(page, 'Log out', 'Log out anyway'); // the recovery key is not saved
  await page.locator('#login-form').waitFor();
  assert.deepEqual(await databases(page), ['filler']);
  assert.equal((await devices()).length, before[0].length - 1);
  assert.deepEqual(page.problems, []);
});
