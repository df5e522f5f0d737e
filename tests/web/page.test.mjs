// Tabs, drafts, failed and long messages, scroll stability, reconnects and IME input.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { assertPunctual } from '../lib/ulid.mjs';
import {
  warnsBeforeUnload,
  base,
  bodies,
  bubble,
  choose,
  login,
  numbered,
  openChat,
  say,
  sayAll,
  startChat,
  until,
} from './lib.mjs';

const online = (page) => page.locator('#state', { hasText: 'online' }).waitFor();

// Collects the device IDs that this browser's tabs send to the server in their `hello` requests.
function devicesOf(context) {
  const devices = new Set();
  const follow = (page) =>
    page.on('websocket', (socket) =>
      socket.on('framesent', ({ payload }) => {
        for (const [, device] of String(payload).matchAll(/"type":"hello".*?"device":"([^"]+)"/g)) devices.add(device);
      }),
    );
  context.on('page', follow);
  context.pages().forEach(follow);
  return devices;
}
// Duplicates a tab. Like "Duplicate tab", window.open() copies sessionStorage.
const duplicate = async (context, page) =>
  (await Promise.all([context.waitForEvent('page'), page.evaluate(() => void window.open(location.href))]))[0];

test("each tab's message IDs are ULIDs on the server's clock", async () => {
  const ids = new Set();
  const { context, page } = await login('tim', 'Tim', {}, (first) => {
    first.on('websocket', (socket) =>
      socket.on('framesent', ({ payload }) => {
        for (const [, id] of String(payload).matchAll(/"client_msg_id":"([^"]+)"/g)) ids.add(id);
      }),
    );
    return first.context().addInitScript(() => {
      const { now } = Date;
      Date.now = () => now() - 86_400_000;
    });
  });
  await startChat(page, 'tim');
  await say(page, 'from the leader');
  const copy = await duplicate(context, page);
  await online(copy);
  await openChat(copy, 'Tim');
  await say(copy, 'from the copy');
  await bubble(page, 'from the copy').locator('.mark:not(.sending)').waitFor();
  assert.ok(ids.size >= 2);
  for (const id of ids) assertPunctual(id, Date.now());
  await context.close();
});

test('a duplicated or reloaded tab stays connected and keeps the same device ID', async () => {
  let devices;
  const { context, page } = await login('amy', 'Amy', {}, (first) => (devices = devicesOf(first.context())));
  await startChat(page, 'amy');
  const copy = await duplicate(context, page);
  await online(copy);
  await page.reload();
  await online(page);
  await online(copy);
  await openChat(copy, 'Amy');
  await say(copy, 'from the copy');
  await page.locator('.bubble', { hasText: 'from the copy' }).waitFor();
  assert.equal(devices.size, 1);
  await context.close();
});

test('a page that is unloading does not show as online', async () => {
  const { context, page } = await login('ada', 'Ada');
  const stateAfter = () =>
    page.evaluate(async () => {
      dispatchEvent(new Event('beforeunload', { cancelable: true }));
      await null;
      await null;
      return deep.one('#state').textContent;
    });
  assert.equal(await stateAfter(), 'connecting');
  // the page was not actually left, so the app reconnects
  await page.locator('#state', { hasText: 'online' }).waitFor();
  await context.close();
});

test('each chat keeps its own draft', async () => {
  const { context, page } = await login('bea', 'Bea');
  await startChat(page, 'cem');
  await say(page, 'hello cem');
  await startChat(page, 'dan');
  await page.fill('#text', 'about cem');
  await openChat(page, 'cem');
  assert.equal(await page.inputValue('#text'), '');
  await openChat(page, 'dan');
  assert.equal(await page.inputValue('#text'), 'about cem');
  await context.close();
});

test('a draft that is too long for the server survives a reload and syncs between tabs', async () => {
  const { context, page } = await login('bix', 'Bix');
  await startChat(page, 'cem');
  await page.fill('#text', 'x'.repeat(5000));
  await page.reload();
  await until(
    'the draft is restored',
    async () => (await page.locator('#text').count()) === 1 && (await page.inputValue('#text')).length === 5000,
  );
  const other = await context.newPage();
  await other.goto(base);
  await openChat(other, 'cem');
  assert.equal((await other.inputValue('#text')).length, 5000);
  await page.press('#text', 'End');
  await page.keyboard.type('y');
  await until('the other tab is updated', async () => (await other.inputValue('#text')).length === 5001);
  await page.press('#text', 'Enter');
  await page.locator('.bubble .mark.sent').waitFor();
  await until('the draft is cleared in the other tab', async () => (await other.inputValue('#text')) === '');
  await page.reload();
  await page.locator('.bubble .mark.sent').waitFor();
  assert.equal(await page.inputValue('#text'), '');
  await context.close();
});

test('text typed just before a reload is restored, and then syncs to other devices', async () => {
  const { context, page } = await login('bob', 'Bob');
  const phone = await login('bob', 'Bob');
  await startChat(page, 'cem');
  await page.locator('#text').pressSequentially('see you');
  await page.reload();
  await until(
    'the draft is restored',
    async () => (await page.locator('#text').count()) === 1 && (await page.inputValue('#text')) === 'see you',
  );
  await phone.page.locator('.preview', { hasText: 'Draft: see you' }).waitFor();
  await context.close();
  await phone.context.close();
});

test('a rejected message returns to the composer with its reply, and survives a reload', async () => {
  const { context, page } = await login('eli', 'Eli');
  await startChat(page, 'eli');
  await say(page, 'a question');
  await page.locator('.bubble .mark:not(.sending)').waitFor();
  await choose(page, 'a question', 'Reply');
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.send = () => {
      delete client.send;
      return Promise.reject(Object.assign(new Error('refused'), { name: 'denied' }));
    };
  });
  await say(page, 'an answer');
  await page.locator('.bubble.failed').waitFor();
  assert.ok(!(await warnsBeforeUnload(page)), 'the message is saved in localStorage');
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  await page.locator('.bubble.failed').waitFor({ state: 'detached' });
  await page.reload();
  await until(
    'the draft is restored',
    async () => (await page.locator('#text').count()) === 1 && (await page.inputValue('#text')) === 'an answer',
  );
  await page.locator('#about-text', { hasText: 'a question' }).waitFor();
  assert.ok(!(await warnsBeforeUnload(page)));
  await choose(page, 'a question', 'Edit');
  assert.ok(!(await warnsBeforeUnload(page)));
  await page.fill('#text', 'a better question');
  assert.ok(await warnsBeforeUnload(page), 'an edit in progress is not saved as a draft');
  await context.close();
});

test('a delayed message shows the reason for the delay', async () => {
  const { context, page } = await login('eon', 'Eon');
  await startChat(page, 'eon');
  await page.evaluate(async () => {
    const { model } = await import('/app/model.js');
    const item = { id: 'late', type: 'send', fields: { chat: model.openId, body: 'patience' }, atMs: Date.now() };
    let pending = [item];
    // Ignore updates from the real client.
    Object.defineProperty(model.client, 'pending', { get: () => pending, set() {} });
    model.changed();
    await new Promise(requestAnimationFrame);
    pending = [{ ...item, delay: { name: 'disk_full', message: 'full', code: 403 } }];
    model.changed();
  });
  await page.locator('.bubble .meta', { hasText: 'The server is out of storage' }).locator('.sending').waitFor();
  await context.close();
});

test('a message that is too long can be edited after a reload, and does not block later messages', async () => {
  let delay = Promise.resolve(); // holds back what the server sends
  const { context, page } = await login('eve', 'Eve', {}, (p) =>
    p.routeWebSocket(/v1\/ws/, (socket) =>
      socket.connectToServer().onMessage((text) => void delay.then(() => socket.send(text))),
    ),
  );
  const refused = page.locator('.bubble.failed', { hasText: 'too long' });
  await startChat(page, 'fay');
  await say(page, 'x'.repeat(100001));
  await refused.waitFor();
  await say(page, 'short');
  await page.locator('.bubble .mark:not(.sending)').waitFor();
  await page.reload();
  await refused.getByRole('button', { name: 'Edit and resend' }).click();
  await until('the text is back in the composer', async () => (await page.inputValue('#text')).length === 100001);
  assert.equal(await refused.count(), 0);
  await online(page);
  let confirm;
  delay = new Promise((resolve) => (confirm = resolve));
  await say(page, 'y'.repeat(5000));
  const length = async () => (await bodies(page)).at(-1).match(/^y*/)[0].length;
  assert.equal(await length(), 3000);
  await page.getByRole('button', { name: 'Show more' }).click();
  await until('the whole text is shown', async () => (await length()) === 5000);
  confirm();
  await page.locator('.bubble[data-seq]', { hasText: 'yyy' }).locator('.mark:not(.sending)').waitFor();
  assert.equal(await length(), 5000, 'the message stays expanded when the server confirms it');
  await page.press('#text', 'ArrowUp');
  await page.fill('#text', 'z'.repeat(100001));
  await page.press('#text', 'Enter');
  await page.locator('#notice', { hasText: 'too long' }).waitFor();
  assert.equal((await page.inputValue('#text')).length, 100001);
  assert.equal(await page.textContent('#about-what'), 'Edit message');
  await online(page);
  await context.close();
});

test('a new message preserves the text selection and the scroll position', async () => {
  const gus = await login('gus', 'Gus');
  const hal = await login('hal', 'Hal');
  await startChat(gus.page, 'hal');
  await sayAll(gus.page, numbered('line', 60));
  await openChat(hal.page, 'gus');
  await bubble(hal.page, 'line 60').waitFor();
  const place = () =>
    deep
      .all('.bubble .body')
      .find((b) => b.textContent === 'line 30')
      .getBoundingClientRect().top;
  await hal.page.evaluate(() => {
    const line = deep.all('.bubble .body').find((b) => b.textContent === 'line 30');
    line.scrollIntoView({ block: 'center' });
    getSelection().selectAllChildren(line);
  });
  await until('older messages have loaded', () =>
    hal.page.evaluate(async () => !(await import('/app/model.js')).model.timeline.isLoading),
  );
  const was = await hal.page.evaluate(place);
  await say(gus.page, 'news');
  await hal.page.locator('.bubble', { hasText: 'news' }).waitFor({ state: 'attached' });
  assert.equal(await hal.page.evaluate(() => String(getSelection())), 'line 30');
  assert.ok(Math.abs((await hal.page.evaluate(place)) - was) < 2);
  assert.deepEqual([...gus.page.problems, ...hal.page.problems], []);
  await gus.context.close();
  await hal.context.close();
});

test('a dead connection is detected when the page becomes visible again', async () => {
  let connections = 0;
  let isDead = false; // simulates a NAT that has dropped the connection
  const { context, page } = await login('jil', 'Jil', {}, (p) =>
    p.routeWebSocket(/v1\/ws/, (socket) => {
      const server = socket.connectToServer();
      const isOld = ++connections === 1;
      server.onMessage((text) => (isOld && isDead) || socket.send(text));
    }),
  );
  isDead = true;
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await until('the client has reconnected', () => connections === 2);
  await online(page);
  await context.close();
});

test('older messages can be loaded after a resync', async () => {
  let drop = () => {};
  const { context, page } = await login('ina', 'Ina', {}, (p) =>
    p.routeWebSocket(/v1\/ws/, (socket) => {
      const server = socket.connectToServer();
      drop = () => socket.close({ code: 1012 });
      // Remove the inbox cursor from the `hello` request, so that the server makes the client resync (reload its
      // state).
      socket.onMessage((text) => server.send(text.replace(/"cursor":\{[^}]*\},?/, '')));
    }),
  );
  await startChat(page, 'ina');
  await sayAll(page, numbered('note', 80));
  await page.evaluate(async () =>
    (await import('/app/model.js')).model.client.on('reset', () => (window.isReset = true)),
  );
  drop();
  await until('the client has resynced', () => page.evaluate(() => window.isReset));
  await online(page);
  await until('scrolling loads older pages', async () => {
    await page.locator('#messages').evaluate((box) => (box.scrollTop = 0));
    return (await bodies(page)).length === 80;
  });
  await context.close();
});

test('an open edit, a menu and a rejected reply do not apply to the message that reuses their seq', async () => {
  let drop = () => {};
  let isRestored = false;
  const { context, page } = await login('ivo', 'Ivo', {}, (p) =>
    p.routeWebSocket(/v1\/ws/, (socket) => {
      const server = socket.connectToServer();
      drop = () => socket.close({ code: 1012 });
      // Until the resync, the client sees other message IDs, like those of messages that a restore then loses.
      server.onMessage((text) => socket.send(isRestored ? text : text.replace(/("message_id":)"\d+"/g, '$1"7"')));
      socket.onMessage((text) => server.send(text.replace(/"cursor":\{[^}]*\},?/, '')));
    }),
  );
  await startChat(page, 'ivo');
  await say(page, 'a typo');
  await page.locator('.bubble .mark:not(.sending)').waitFor();
  await choose(page, 'a typo', 'Reply');
  await say(page, 'an answer');
  await page.locator('.bubble.failed').waitFor();
  await choose(page, 'a typo', 'Edit');
  await choose(page, 'a typo', 'Delete…');
  await page.locator('#popup[open]').waitFor();
  isRestored = true;
  drop();
  await page.locator('#popup[open]').waitFor({ state: 'detached' });
  await online(page);

  await say(page, 'corrected');
  await page.locator('#notice').waitFor();
  await until('the editor has its text again', async () => (await page.inputValue('#text')) === 'corrected');
  await bubble(page, 'a typo').first().waitFor();
  await page.click('#about-cancel');
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  await until('the composer has the reply', async () => (await page.inputValue('#text')) === 'an answer');
  assert.equal(await page.locator('#about').count(), 0);
  await context.close();
});

test('an Enter that confirms IME input does not send', async () => {
  const { context, page } = await login('kei', 'Kei');
  await startChat(page, 'kei');
  await page.fill('#text', 'にほん');
  const press = (init) =>
    page
      .locator('#text')
      .evaluate(
        (box, i) =>
          box.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true, cancelable: true, ...i })),
        init,
      );
  await press({ isComposing: true, keyCode: 229 }); // Chrome and Firefox
  await press({ isComposing: false, keyCode: 229 }); // Safari, which ends the composition first
  assert.equal(await page.inputValue('#text'), 'にほん');
  await press({ keyCode: 13 });
  assert.equal(await page.inputValue('#text'), '');
  await context.close();
});

test('a new group has its title immediately, and the ID input is not autocapitalized', async () => {
  const { context, page } = await login('lea', 'Lea');
  assert.equal(await page.getAttribute('#new-who', 'autocapitalize'), 'none');
  await startChat(page, 'moe ned');
  assert.equal(await page.textContent('#chat-title'), 'Lea, moe, ned');
  await context.close();
});

test('the first load stays within its budget', async (t) => {
  // The maximum number of gzipped bytes that the app may download before a plain-text chat is usable.
  const BUDGET = 240_000;
  const sizes = [];
  const { page, context } = await login('lightweight', 'Light', {}, (fresh) =>
    fresh.on('response', (response) => sizes.push(Number(response.headers()['content-length']))),
  );
  assert.ok(sizes.length <= 20, `${sizes.length} requests`);
  await startChat(page, 'lightweight');
  await say(page, 'hello');
  await bubble(page, 'hello').locator('.mark:not(.sending)').waitFor();
  const total = sizes.reduce((sum, size) => sum + size);
  t.diagnostic(`${total} gzipped bytes`);
  assert.ok(total <= BUDGET, `${sizes.length} files have ${total} bytes. Load new features on demand.`);
  await context.close();
});

// A browser silently drops the rule that follows a stray brace.
test('the braces of each style sheet are balanced', () => {
  const web = new URL('../../web/', import.meta.url);
  for (const file of readdirSync(web, { recursive: true }).filter((name) => name.endsWith('.css'))) {
    const text = readFileSync(new URL(file, web), 'utf8');
    assert.equal(text.split('{').length, text.split('}').length, file);
  }
});
