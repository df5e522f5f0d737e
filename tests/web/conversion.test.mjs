// Content that follows "Turn on encryption" during an outage never reaches the server as plaintext without consent.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  base,
  bubble,
  choose,
  chooseForChat,
  confirm,
  confirmed,
  login,
  openChat,
  restart,
  say,
  startChat,
  stopServer,
  token,
  until,
  warnsBeforeUnload,
} from './lib.mjs';

const PHOTO = readFileSync(new URL('../../web/app/settings/icon-192.png', import.meta.url));
const FORBIDDEN = { EDGE_ENCRYPT_CHATS: 'backend' };

/** Opens the user's chat with a peer, and records the frames that the browser sends. */
async function setUp(t, user, peer) {
  await restart();
  const frames = [];
  function record(page) {
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => frames.push(String(payload))));
    // A client whose first attempts fall into the outage may continue with long polling.
    page.on('request', (request) => request.url().endsWith('/v1/poll') && frames.push(request.postData()));
  }
  const { page, context } = await login(user, user, { serviceWorkers: 'allow', bypassCSP: true }, record);
  context.on('page', record);
  t.after(() => context.close());
  await startChat(page, peer);
  await say(page, 'earlier');
  await confirmed(page);
  await until('the app is cached', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  return { page, sent: () => frames.join('\n') };
}
async function turnOn(page) {
  await chooseForChat(page, 'Turn on encryption…');
  await confirm(page);
  await page.locator('#conversion', { hasText: 'Turning on encryption' }).waitFor();
}
async function sendPhoto(page, text) {
  await page.setInputFiles('#file', { name: 'secret.png', mimeType: 'image/png', buffer: PHOTO });
  await page.locator('#chosen').waitFor();
  await say(page, text);
}
async function reconnect(page, settings) {
  await restart(settings);
  await page.evaluate(() => dispatchEvent(new Event('online')));
}
const stored = (page) => until('all content is stored', async () => !(await warnsBeforeUnload(page)));
const questions = (page, count) =>
  until(`${count} messages ask`, async () => (await page.locator('#messages .unencrypted').count()) === count);
const delivered = (page, hasText) => page.locator('#messages [data-seq]', { hasText }).first().waitFor();
const answer = (page, text, name) => bubble(page, text).getByRole('button', { name }).click();

test('the question warns unless the other user is known to have keys', async (t) => {
  const { page } = await setUp(t, 'asker', 'keyless');
  async function question() {
    await chooseForChat(page, 'Turn on encryption…');
    const text = await page.textContent('#confirm-text');
    await page.click('#confirm-no');
    return text;
  }
  assert.match(await question(), /^keyless has no encryption keys yet.*neither of you can write/);
  const headers = { authorization: `Bearer ${token('keyless')}` };
  const body = JSON.stringify({ identity: 'identity', put: [{ id: 'phone', keys: 'keys', fallback_key: 'fallback' }] });
  assert.equal((await fetch(`${base}/v1/keys.set`, { method: 'POST', headers, body })).status, 200);
  assert.match(await question(), /^Only the two of you/);
  await stopServer();
  assert.match(await question(), /^If the app that keyless uses can’t encrypt/);
});

test('after a rejection, every kind of content stays unsent across reloads, until the user decides', async (t) => {
  const { page, sent } = await setUp(t, 'ann', 'bob');
  await stopServer();
  await turnOn(page);
  await say(page, 'secret text');
  await choose(page, 'earlier', 'Forward…', 'bob');
  await confirm(page);
  await choose(page, 'earlier', 'Edit');
  await say(page, 'secret edit');
  await sendPhoto(page, 'secret photo');
  await page.getByRole('button', { name: 'Record voice' }).click();
  await page.locator('.recording', { hasNotText: '0:00' }).locator('.send').click();
  await page.locator('.upload').nth(1).waitFor();
  await choose(page, 'earlier', 'Reply in thread');
  await page.fill('#thread-text', 'secret reply');
  await page.press('#thread-text', 'Enter');
  await page.goBack();
  await page.fill('#text', 'secret draft');
  await stored(page);
  await page.reload();
  await bubble(page, 'secret photo').waitFor();
  await reconnect(page, FORBIDDEN);
  await questions(page, 6);
  assert.equal(await page.locator('.retry').count(), 0);
  for (const width of [360, 1440]) {
    await page.setViewportSize({ width, height: 1100 });
    await page.screenshot({ path: `build/screens/conversion-${width}.png` });
  }

  // Consent for new content releases none of the old.
  await page.getByRole('button', { name: 'Continue unencrypted' }).click();
  await page.reload();
  await questions(page, 6);
  assert.equal(await page.inputValue('#text'), 'secret draft');
  await page.fill('#text', 'secret draft, continued');
  assert.doesNotMatch(sent(), /secret |secret\.png|"forward"|"upload/);

  await answer(page, 'secret reply', 'Discard');
  for (const text of ['secret text', 'secret photo', 'secret edit']) {
    await answer(page, text, 'Send unencrypted');
    await delivered(page, text);
  }
  await questions(page, 2);
  assert.match(sent(), /"upload/);
  assert.doesNotMatch(sent(), /secret (draft|reply)/);
  assert.deepEqual(page.problems, []);
});

test('after a success, files are encrypted, including one whose upload was waiting before', async (t) => {
  const { page, sent } = await setUp(t, 'cat', 'cat');
  await stopServer();
  await sendPhoto(page, 'secret before');
  await turnOn(page);
  await sendPhoto(page, 'secret after');
  await say(page, 'secret text');
  await reconnect(page);
  for (const text of ['secret before', 'secret after', 'secret text']) await delivered(page, text);
  assert.doesNotMatch(sent(), /secret |secret\.png|image\//);
  assert.equal(await page.locator('#conversion').count(), 0);
});

test("an element asks after a conversion by the page's own client has failed", async (t) => {
  const { page, sent } = await setUp(t, 'dan', 'bob');
  await page.goto(`${base}/lit/LICENSE.txt`);
  await page.evaluate(async (jwt) => {
    const { Client } = await import('/ui/index.js');
    window.client = new Client({ url: location.origin, user: 'dan', token: () => jwt, file: null });
    document.body.replaceChildren(Object.assign(document.createElement('parley-chat'), { client, peer: 'bob' }));
  }, token('dan'));
  await delivered(page, 'earlier');
  await stopServer();
  await page.evaluate(() => void client.encryptChat(client.directWith('bob').id));
  await page.locator('#conversion').waitFor();
  await say(page, 'secret text');
  await sendPhoto(page, 'secret photo');
  await reconnect(page, FORBIDDEN);
  await questions(page, 2);
  await say(page, 'secret afterthought');
  await questions(page, 3);
  assert.doesNotMatch(sent(), /secret |"upload/);
  await answer(page, 'secret text', 'Send unencrypted');
  await delivered(page, 'secret text');
});

/** Opens the chat in another tab of the same browser. */
async function openTab(page, peer) {
  const tab = await page.context().newPage();
  await tab.goto(base);
  await openChat(tab, peer);
  await delivered(tab, 'earlier');
  return tab;
}

test('another tab holds its content, also after the tab that requested encryption has closed', async (t) => {
  const { page, sent } = await setUp(t, 'fay', 'bob');
  const tab = await openTab(page, 'bob');
  await stopServer();
  await turnOn(page);
  await tab.locator('#conversion').waitFor();
  await say(tab, 'secret text');
  await sendPhoto(tab, 'secret photo');
  await stored(tab);
  await page.close();
  await reconnect(tab, FORBIDDEN);
  await questions(tab, 2);
  await say(tab, 'secret afterthought');
  await questions(tab, 3);
  assert.doesNotMatch(sent(), /secret |"upload/);
  await answer(tab, 'secret text', 'Send unencrypted');
  await delivered(tab, 'secret text');
  await until('the frames of this tab are recorded', () => sent().includes('secret text'));
});

test('an answer in one tab ends the question in the other', async (t) => {
  const { page, sent } = await setUp(t, 'gus', 'bob');
  const follower = await openTab(page, 'bob');
  await stopServer();
  await turnOn(follower);
  await page.locator('#conversion').waitFor();
  await reconnect(page, FORBIDDEN);
  await say(page, 'secret regret');
  await say(page, 'public text');
  await questions(page, 2);
  await follower.reload();
  await questions(follower, 2);
  await answer(follower, 'secret regret', 'Discard');
  await answer(follower, 'public text', 'Send unencrypted');
  await delivered(page, 'public text');
  await questions(page, 0);
  assert.doesNotMatch(sent(), /secret /);
});

test('an element does not offer plaintext that the option `required` has refused', async (t) => {
  const { page, sent } = await setUp(t, 'hal', 'bob');
  await page.goto(`${base}/lit/LICENSE.txt`);
  await page.evaluate(async (jwt) => {
    const { Client, encryption } = await import('/ui/index.js');
    const options = { url: location.origin, user: 'hal', token: () => jwt };
    const client = new Client({ ...options, encryption: encryption({ required: true }) });
    document.body.replaceChildren(Object.assign(document.createElement('parley-chat'), { client, peer: 'bob' }));
  }, token('hal'));
  await page.locator('#messages [data-seq]').first().waitFor();
  await say(page, 'secret text');
  await sendPhoto(page, 'secret photo');
  await page.locator('#messages .discard').nth(1).waitFor();
  assert.equal(await page.locator('#messages .unencrypted').count(), 0);
  assert.equal(await page.locator('#messages .again').count(), 2);
  assert.doesNotMatch(sent(), /secret /);
});
