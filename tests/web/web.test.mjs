// Basic end-to-end tests of the web app in Chromium, against a real `parley serve`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { base, bodies, browser, bubble, login, numbered, say, sayAll, startChat, token, until } from './lib.mjs';

test('two users chat, with optimistic echo, a sent mark and an unread badge', async () => {
  const ann = await login('ann', 'Ann');
  const bob = await login('bob', 'Bob');
  await startChat(ann.page, 'bob');
  await say(ann.page, 'hello bob');
  assert.deepEqual(await bodies(ann.page), ['hello bob'], 'echo before the server answered');
  await ann.page.locator('.bubble .mark:not(.sending)').waitFor();
  await bob.page.locator('.badge', { hasText: '1' }).waitFor();
  await bob.page.locator('.chats button').first().click();
  await bob.page.getByText('hello bob', { exact: true }).last().waitFor();
  await say(bob.page, 'hello ann');
  await ann.page.locator('.bubble', { hasText: 'hello ann' }).waitFor();
  await until('badge cleared by reading', async () => (await bob.page.locator('.badge').count()) === 0);
  assert.deepEqual([...ann.page.problems, ...bob.page.problems], []);
  await ann.context.close();
  await bob.context.close();
});

test('after a reconnect, both users have every message exactly once', async () => {
  const ann = await login('carol', 'Carol');
  const bob = await login('dave', 'Dave');
  await startChat(ann.page, 'dave');
  await say(ann.page, 'before');
  await bob.page.locator('.chats button').first().click();
  await bob.page.locator('.bubble', { hasText: 'before' }).waitFor();
  await bob.context.setOffline(true);
  await bob.page.locator('#state', { hasText: 'offline' }).waitFor();
  await sayAll(ann.page, numbered('while away', 20));
  await say(bob.page, 'written offline');
  await bob.context.setOffline(false);
  const want = ['before', ...Array.from({ length: 20 }, (_, i) => `while away ${i + 1}`), 'written offline'].sort();
  await until('Dave has all messages', async () => (await bodies(bob.page)).length >= want.length);
  await bob.page.locator('.bubble.mine .mark:not(.sending)').waitFor();
  await until('Carol has all messages', async () => (await bodies(ann.page)).length >= want.length);
  assert.deepEqual((await bodies(bob.page)).sort(), want);
  assert.deepEqual((await bodies(ann.page)).sort(), want);
  const order = (await bodies(bob.page)).filter((b) => b.startsWith('while away'));
  assert.deepEqual(
    order,
    Array.from({ length: 20 }, (_, i) => `while away ${i + 1}`),
  );
  await ann.context.close();
  await bob.context.close();
});

test('a chat that was opened offline loads after the reconnect', async () => {
  const kim = await login('kim', 'Kim');
  await startChat(kim.page, 'kim');
  await sayAll(kim.page, numbered('note', 60));
  const { context, page } = await login('kim', 'Kim'); // another device, which has no messages yet
  await page.locator('.chats button', { hasText: 'note 60' }).waitFor();
  await context.setOffline(true);
  await page.locator('#state', { hasText: 'offline' }).waitFor();
  await page.locator('.chats button').click();
  await page.getByText('Older messages will load when you’re back online.').waitFor();
  await context.setOffline(false);
  await bubble(page, 'note 60').waitFor();
  await bubble(page, 'note 20').waitFor();
  assert.equal(await page.getByText('Older messages will load').count(), 0);
  assert.deepEqual(page.problems, []);
  await kim.context.close();
  await context.close();
});

test('a chat on an unavailable shard is listed, and loads when the shard is back', async () => {
  const ann = await login('ida', 'Ida');
  await startChat(ann.page, 'jo');
  await say(ann.page, 'first');
  await ann.page.locator('.bubble .mark:not(.sending)').waitFor();
  let silent = true;
  let asked = 0;
  const mute = ({ chat, kind, inbox_seq }) => ({ chat, kind, inbox_seq, unavailable: true });
  const jo = await login('jo', 'Jo', {}, (page) =>
    page.routeWebSocket(/v1\/ws/, (socket) => {
      const server = socket.connectToServer();
      server.onMessage((text) => {
        const frames = text
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line));
        for (const frame of frames) {
          asked += frame.type === 'chats';
          if (silent && frame.chats) frame.chats = frame.chats.map(mute);
        }
        socket.send(frames.map((frame) => JSON.stringify(frame)).join('\n'));
      });
    }),
  );
  const row = jo.page.locator('.chats button');
  await row.getByText('Temporarily unavailable').waitFor();
  await until('the client retries', () => asked > 0);
  assert.equal(await row.getByText('Temporarily unavailable').count(), 1);
  await row.click(); // opening the unavailable chat must not fail
  silent = false;
  await jo.page.locator('.bubble', { hasText: 'first' }).waitFor();
  await row.getByText('Temporarily unavailable').waitFor({ state: 'detached' }); // the history can load a retry earlier
  assert.equal(await row.getByText('Ida', { exact: true }).count(), 1);
  const was = asked;
  await say(ann.page, 'second');
  await jo.page.locator('.bubble', { hasText: 'second' }).waitFor();
  assert.equal(asked, was, 'the client stops retrying');
  assert.deepEqual([...ann.page.problems, ...jo.page.problems], []);
  await ann.context.close();
  await jo.context.close();
});

test('history loads on scroll after a reload', async () => {
  const { context, page } = await login('erin', 'Erin');
  await startChat(page, 'erin');
  await sayAll(page, numbered('note', 120));
  await page.reload();
  await page.locator('.chats button').first().click();
  await bubble(page, 'note 120').waitFor();
  assert.ok((await bodies(page)).length < 120, 'only one page is loaded at first');
  await until('scrolling loads older pages', async () => {
    await page.locator('#messages').evaluate((box) => (box.scrollTop = 0));
    return (await bodies(page)).length === 120;
  });
  assert.deepEqual(
    await bodies(page),
    Array.from({ length: 120 }, (_, i) => `note ${i + 1}`),
  );
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('HTML in a message is shown as text', async () => {
  const { context, page } = await login('mallory', 'Mallory');
  await startChat(page, 'mallory');
  const text = '<img src=x onerror="document.title=1"> <script>alert(1)</script> & "quotes" \u202e reversed';
  await say(page, text);
  await page.locator('.bubble .mark:not(.sending)').waitFor();
  assert.deepEqual(await bodies(page), [text]);
  assert.equal(await page.locator('.bubble img').count(), 0);
  assert.equal(await page.title(), 'parley');
  await context.close();
});

test('a letter with 10,000 combining marks is clipped to its bubble', async () => {
  const { context, page } = await login('nils', 'Nils');
  await startChat(page, 'nils');
  await say(page, 'above');
  await say(page, `e${'\u0301'.repeat(10000)}`);
  await until('both are stored', async () => (await page.locator('.bubble .mark:not(.sending)').count()) === 2);
  const clip = await page.locator('.bubble').first().boundingBox();
  const withAccents = await page.screenshot({ clip });
  await page
    .locator('.bubble .body')
    .last()
    .evaluate((body) => {
      // Keep this message's height constant, so that the message above it does not move.
      body.style.height = `${body.getBoundingClientRect().height}px`;
      body.textContent = 'e';
    });
  assert.ok(withAccents.equals(await page.screenshot({ clip })), 'the message above looks the same without the marks');
  await context.close();
});

test('a phone shows one pane at a time, without horizontal scrolling', async () => {
  const { context, page } = await login('frank', 'Frank', {
    viewport: { width: 360, height: 640 },
    hasTouch: true,
    isMobile: true,
  });
  await startChat(page, 'grace heidi');
  await say(page, 'a'.repeat(300));
  await page.locator('.bubble .mark:not(.sending)').waitFor();
  assert.equal(await page.locator('.sidebar').isVisible(), false);
  const wide = await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth);
  assert.equal(wide, false);
  await page.locator('#back').click();
  assert.equal(await page.locator('.sidebar').isVisible(), true);
  assert.equal(await page.locator('#conversation').isVisible(), false);
  await context.close();
});

test('examples/browser.mjs sends and receives a message', async () => {
  const context = await browser.newContext();
  const page = await context.newPage();
  const module = (route) =>
    route.fulfill({ path: new URL(route.request().url()).pathname.slice(1), contentType: 'text/javascript' });
  // The server has only the built app, so serve the examples and the unbundled modules from the source tree.
  await page.route(`${base}/examples/*`, module);
  await page.route(`${base}/web/**`, module);
  await page.goto(base);
  await page.locator('#login').waitFor(); // showing the form resets the title
  await page.evaluate(
    async ([url, ivan]) => {
      const { openChat } = await import('/examples/browser.mjs');
      const parley = openChat(url, ivan, (line) => (document.title = line));
      await parley.send({ to: 'judy', body: 'from a page' });
    },
    [`${base.replace('http', 'ws')}/v1/ws`, token('ivan', 'Ivan')],
  );
  await until('the message is shown', async () => (await page.title()) === 'Ivan: from a page');
  await context.close();
});
