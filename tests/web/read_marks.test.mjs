// Only what has been on screen becomes read, and a screen reader hears only new messages.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startStream } from '../client/lib/stream.mjs';
import { bubble, caller, closeChat, login, numbered, openChat, until } from './lib.mjs';
import { connect, inApp, inElement } from './reader.mjs';

process.env.PARLEY_EDGE_RATE = '10000'; // configures the server that lib.mjs starts

const post = async (sender, chat, word, count, fields) =>
  (await Promise.all(numbered(word, count).map((body) => sender.send({ chat, body: `${body}.`, ...fields })))).map(
    ({ seq }) => seq,
  );
const rowOf = async (user, chat) => (await caller(user)('chats')).chats.find((one) => one.chat === chat);
const readSeqOf = async (user, chat) => (await rowOf(user, chat)).read_seq ?? 0;
const isRead = (user, chat) => until('the chat is read', async () => !(await rowOf(user, chat)).unread);
const inModel = (page, run, ...args) =>
  page.evaluate(`import('/app/model.js').then(({ model }) => (${run})(model, ...${JSON.stringify(args)}))`);

/** Runs in the page. Collects the seqs of the messages that any frame has shown. */
function recordShown() {
  window.shown = new Set();
  const record = () => {
    for (const list of deep.all('.messages')) {
      const { top, bottom } = list.getBoundingClientRect();
      for (const row of list.querySelectorAll('[data-seq]')) {
        const box = row.getBoundingClientRect();
        if (box.bottom > top && box.top < bottom) shown.add(Number(row.dataset.seq));
      }
    }
    requestAnimationFrame(record);
  };
  record();
}

/** Waits until some of the messages are read, and fails if any of those has never been on screen. */
async function assertReadAsShown(page, seqs, getReadSeq) {
  await until('the first message is read', async () => (await getReadSeq()) >= seqs[0]);
  const readSeq = await getReadSeq();
  const shown = await page.evaluate(() => [...shown]);
  assert.deepEqual(
    seqs.filter((seq) => seq <= readSeq && !shown.includes(seq)),
    [],
  );
  assert.ok(readSeq < seqs.at(-1));
}

/** Logs a user in. Each frame then takes `link.delayMs` in either direction, and waits for `link.gate`. */
async function loginOnLink(t, user) {
  const link = { delayMs: 0, gate: undefined };
  const relay = (from, to) => {
    let queue = Promise.resolve();
    from.onMessage((frame) => {
      const travel = new Promise((done) => setTimeout(done, link.delayMs));
      queue = Promise.all([queue, travel, link.gate]).then(() => to.send(frame));
    });
  };
  const { context, page } = await login(user, user, {}, (fresh) =>
    fresh.routeWebSocket(/v1\/ws/, (socket) => {
      const server = socket.connectToServer();
      relay(socket, server);
      relay(server, socket);
    }),
  );
  t.after(() => context.close());
  return { page, link };
}

test('on a slow or stalled link, the read position never passes what was shown', async (t) => {
  const bob = await connect(t, 'bob', 'Bob');
  const chats = new Map();
  // The device gets the unread messages when they are sent, but lacks the earlier ones.
  for (const delayMs of [0, 1200, 3000, Infinity]) {
    const { chat } = await bob.createGroup(`Delay ${delayMs}`, ['ann']);
    await caller('ann')('read', { chat, seq: (await post(bob, chat, 'Old', 3)).at(-1) });
    chats.set(delayMs, chat);
  }
  const { page, link } = await loginOnLink(t, 'ann');
  await page.evaluate(recordShown);
  for (const [delayMs, chat] of chats) {
    const seqs = await post(bob, chat, 'News', 55);
    await page.locator(`[data-chat="${chat}"] .badge`, { hasText: '55' }).waitFor();
    await page.evaluate(() => shown.clear());
    const { promise: gate, resolve: release } = Promise.withResolvers();
    Object.assign(link, delayMs === Infinity ? { gate } : { delayMs });
    await openChat(page, `Delay ${delayMs}`);
    await page.locator('.first-new, #first-unread').waitFor();
    const isFallback = await page.isVisible('#first-unread');
    if (delayMs !== 3000) assert.equal(isFallback, delayMs === Infinity, `${delayMs} ms`); // 3 s is at the limit
    link.delayMs = 0;
    release();
    if (isFallback) await page.click('#first-unread');
    await assertReadAsShown(page, seqs, () => readSeqOf('ann', chat));
    await closeChat(page);
  }
});

test('offline, a chat that the device has never opened stays unread, and then goes to its first unread message', async (t) => {
  const jon = await connect(t, 'jon', 'Jon');
  const { chat } = await jon.createGroup('Team', ['kim']);
  const seqs = await post(jon, chat, 'News', 55);
  const page = await inApp(t, 'kim');
  await page.locator('.chats .badge').waitFor();
  await page.evaluate(recordShown);
  await page.context().setOffline(true);
  await page.locator('#state.off').waitFor();
  await openChat(page, 'Team');
  await page.getByText('Older messages will load').waitFor();
  await page.context().setOffline(false);
  await assertReadAsShown(page, seqs, () => readSeqOf('kim', chat));
});

test('reading 140 of 500 messages keeps that progress, and only the user can skip the rest', async (t) => {
  const cat = await connect(t, 'cat', 'Cat');
  const { chat } = await cat.createGroup('Backlog', ['dan']);
  const seqs = await post(cat, chat, 'News', 500);
  const page = await inApp(t, 'dan', chat);
  await page.locator('.first-new').waitFor();
  await bubble(page, 'News 140.').waitFor({ state: 'attached' });
  await bubble(page, 'News 140.').evaluate((row) => {
    const list = row.closest('.messages');
    list.scrollTop += row.getBoundingClientRect().bottom - list.getBoundingClientRect().bottom + 2;
    return new Promise((done) => list.addEventListener('scroll', done, { once: true }));
  });
  await closeChat(page);
  await until('140 messages are read', async () => (await rowOf('dan', chat)).unread === 360);
  await page.locator('.chats .badge').waitFor();
  await openChat(page, 'Backlog');
  assert.equal(await page.textContent('.first-new + .bubble .body'), 'News 141.');

  // A search result or a link leads past unread messages.
  await inModel(page, (model, seq) => model.goTo(seq), seqs.at(-1));
  await page.locator('#first-unread').waitFor();
  await page.locator('#messages').evaluate((list) => list.scrollBy(0, -200));
  await page.locator('#newer').waitFor();
  assert.ok((await inModel(page, (model) => model.chat.readSeq)) < seqs[200]);
  await page.click('#newer');
  await isRead('dan', chat);

  // More messages than fit arrive while the user is away.
  await page.click('#my-settings');
  const missed = await post(cat, chat, 'Missed', 60);
  await bubble(page, 'Missed 60.').waitFor({ state: 'attached' });
  await page.keyboard.press('Escape');
  await page.evaluate(recordShown);
  await page.click('#first-unread');
  await assertReadAsShown(page, missed, () => readSeqOf('dan', chat));
  assert.deepEqual(page.problems, []);
});

test('a thread is read as far as it was shown, and not by opening it at its last reply', async (t) => {
  const eve = await connect(t, 'eve', 'Eve');
  const { chat } = await eve.createGroup('Plans', ['fay']);
  const root = await caller('fay')('send', { chat, body: 'Plan' });
  const seqs = await post(eve, chat, 'Step', 40, { replyTo: root.seq, threadOnly: true });
  const page = await inApp(t, 'fay', chat);
  await page.locator('.thread-link .badge').waitFor();
  await inModel(page, (model, seq) => model.goTo(seq), seqs.at(-1));
  await page.locator('#thread-messages[aria-busy=false] .bubble', { hasText: 'Step 40.' }).waitFor();
  await page.click('#panel-close');
  await page.locator('#panel').waitFor({ state: 'detached' });
  await page.evaluate(recordShown);
  await page.click('.thread-link');
  await assertReadAsShown(page, seqs, async () => (await caller('fay')('threads', { chat })).threads[0].read_seq);
});

/** Runs in the page. Collects what ariaNotify() gets, or without that method, what enters the live region. */
function recordSpeech(region, hasNotify) {
  window.spoken = [];
  Element.prototype.ariaNotify = hasNotify ? (text) => spoken.push(text) : undefined;
  const note = (records) =>
    spoken.push(...records.flatMap(({ addedNodes }) => [...addedNodes].map((one) => one.textContent)));
  new MutationObserver(note).observe(region, { childList: true });
}

test('a screen reader hears new messages and a stream at its end, but no history', async (t) => {
  const bot = await connect(t, 'bot', 'Bot', { app: true });
  const { chat } = await bot.createGroup('Help', ['gus']);
  const [root] = await post(bot, chat, 'Old', 120);
  await caller('gus')('send', { chat, body: 'Question' });
  const early = startStream(bot, { chat });
  early.write('Early');
  await until('the stream is open', async () => (await rowOf('gus', chat)).last.stream);
  const [app, element] = await Promise.all([inApp(t, 'gus', chat), inElement(t, 'gus', chat)]);
  const pages = [app, element];
  const shows = (text) => Promise.all(pages.map((page) => bubble(page, text).waitFor({ state: 'attached' })));
  await shows('Early');
  for (const page of pages) {
    await page.locator('#arrivals[aria-live=polite]').evaluate(recordSpeech, page === app);
    assert.equal(await page.getAttribute('#messages', 'aria-live'), 'off');
    await page.locator('#messages').evaluate((list) => list.scrollTo(0, 0));
  }
  await shows('Old 30.');

  early.end(' answer');
  await early.result;
  const late = startStream(bot, { chat });
  for (const piece of ['Late', ' answer']) {
    late.write(piece);
    await shows(piece === 'Late' ? piece : 'Late answer');
  }
  late.end();
  await late.result;
  await bot.react(chat, bot.chat(chat).last.seq, '👍');
  await bot.send({ chat, body: 'In a closed thread', replyTo: root, threadOnly: true });
  await bot.send({ chat, body: 'Done' });
  await shows('Done');
  const streams = ['Bot: Early answer', 'Bot: Late answer'];
  assert.deepEqual(await app.evaluate(() => spoken), [...streams, 'Bot: Done']);
  // Without the attribute `threads`, an element shows all replies in the chat.
  assert.deepEqual(await element.evaluate(() => spoken), [...streams, 'Bot: In a closed thread', 'Bot: Done']);
});

test('opening a channel does not announce the posts that the device has missed', async (t) => {
  const hal = await connect(t, 'hal', 'Hal');
  const { chat } = await hal.createChannel('News', ['ida']);
  await post(hal, chat, 'First', 1);
  const page = await inApp(t, 'ida', chat);
  await isRead('ida', chat);
  await closeChat(page);
  const seqs = await post(hal, chat, 'Missed', 60);
  await page.locator('#arrivals').evaluate(recordSpeech, true);
  await page.evaluate(recordShown);
  await page.locator('.chats .badge').waitFor();
  await openChat(page, 'News');
  await assertReadAsShown(page, seqs, () => readSeqOf('ida', chat));
  await hal.send({ chat, body: 'Fresh' });
  await until('a post is announced', () => page.evaluate(() => spoken.length));
  assert.deepEqual(await page.evaluate(() => spoken), ['Hal: Fresh']);
});
