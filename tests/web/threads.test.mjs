// Threads in the web app: replies that stay in their thread, following, the Threads view, links, and the rule for @all.
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { afterEach, test } from 'node:test';
import { findings } from './axe.mjs';
import { base, bodies, bubble, call, choose, login, numbered, openChat, say, token, until } from './lib.mjs';

let page; // Ann's. Bob uses the HTTP API.
const as = (user, type, fields) => call(token(user, user[0].toUpperCase() + user.slice(1)), type, fields);
const send = async (user, fields) => (await as(user, 'send', { client_msg_id: randomUUID(), ...fields })).seq;
const reply = (chat, root, body, more) => send('bob', { chat, body, reply_to: root, thread_only: true, ...more });
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const gone = (selector) => page.locator(selector).first().waitFor({ state: 'detached' });
const textsIn = (list) => page.locator(`${list} .bubble .body`).allTextContents();
const shows = (list, ...texts) =>
  until(`${list} has ${texts}`, async () => String(await textsIn(list)) === String(texts));
const unreadOf = async (chat) => (await as('ann', 'threads', { chat })).threads?.[0].unread ?? 0;
/** Evaluates an expression of the app's `model`. */
const inApp = (what, argument) =>
  page.evaluate(`import('/app/model.js').then(({ model }) => (${what})(model, ${JSON.stringify(argument)}))`);

async function sayInThread(text) {
  await page.fill('#thread-text', text);
  await page.press('#thread-text', 'Enter');
  await see('#panel .bubble[data-seq]', text);
}

/** Opens a new chat of Ann and Bob, in which Ann has written "Plan". */
async function room(name, create = 'createGroup') {
  page ??= (await login('ann', 'Ann', { bypassCSP: true })).page;
  const { chat } = await inApp((model, [how, title]) => model.client[how](title, ['bob']), [create, name]);
  const root = await send('ann', { chat, body: 'Plan' });
  await openChat(page, name);
  await see('#chat-title', name);
  await shows('#messages', 'Plan');
  return { chat, root };
}

afterEach(async () => {
  await as('ann', 'read.all', {});
  await page.click('#filter-all');
  await gone('#filter-threads .badge');
  assert.deepEqual(page.problems, []);
});

test('a reply stays in its thread, unless it is also sent to the chat or is a quote', async () => {
  const { chat, root } = await room('Design');
  await choose(page, 'Plan', 'Reply in thread');
  await page.check('#also-to-chat');
  await sayInThread('For all');
  await see('#thread-follow', 'Unfollow');
  await sayInThread('Only here @all');
  await see('#panel .bubble', 'Also sent to the chat');
  await page.press('#thread-text', 'ArrowUp');
  await sayInThread('Corrected @all');
  const seq = await reply(chat, root, 'Oops');
  await see('.thread-link', '3 replies');
  await as('bob', 'message.delete', { chat, seq, client_msg_id: randomUUID() });
  await see('.thread-link[title*="Last: "]', '2 replies');
  assert.deepEqual(await findings(page), []);

  await choose(page, 'Plan', 'Reply');
  await say(page, 'Quoted');
  await shows('#messages', 'Plan', 'For all', 'Quoted');
  await page.click('#thread-follow');
  await until('Ann no longer follows', async () => !(await as('ann', 'threads', { chat })).threads?.length);
  await page.reload();
  await shows('#messages', 'Plan', 'For all', 'Quoted');
  await see('#panel .bubble', 'Corrected');
  await page.click('#panel-close');
});

test('a thread stays unread until the user sees its end', async () => {
  const { chat, root } = await room('Release');
  for (const body of numbered('step', 105)) await reply(chat, root, body);
  await see('.thread-link', '105 replies');
  await see('.thread-link .badge', '99+');
  await see('#filter-threads .badge', '1');
  assert.deepEqual([await page.title(), await bodies(page)], ['(1) parley', ['Plan']]);
  await page.click('#filter-threads');
  await see('#threads .preview', 'You: Plan');
  await see('#threads .newest', 'Bob: step 105');
  assert.deepEqual(await findings(page), []);
  await page.press('#threads button', 'Enter');
  await see('#panel .first-new + .bubble', 'step 1');
  for (const last of ['step 99', 'step 105']) {
    await page.click('#thread-later');
    await see('#panel .bubble', last);
  }
  assert.equal(await inApp((model) => model.client.threadUnread.threads), 1);
  await page.locator('#thread-messages').evaluate((list) => list.scrollTo(0, list.scrollHeight));
  await gone('#filter-threads .badge');

  await page.click('#my-settings'); // covers the panel
  await reply(chat, root, 'Ask @Ann', { mentions: ['ann'] });
  await see('#panel .bubble', 'Ask');
  await see('#filter-threads .badge', '@');
  assert.equal(await unreadOf(chat), 1);
  await page.keyboard.press('Escape');
  await until('the thread is read', async () => (await unreadOf(chat)) === 0);
  await page.click('#panel-close');
});

test('replies from before a thread had followers are not shown as unread', async () => {
  const { chat, root } = await room('Quotes');
  for (const body of ['Old', 'Older']) await send('bob', { chat, body, reply_to: root });
  for (const body of ['Fresh', 'Fresher']) await reply(chat, root, body);
  await page.locator('.thread-link:has(.badge:text-is("2"))').click();
  assert.equal(await page.textContent('#panel .first-new + .bubble .body'), 'Fresh');
  await page.click('#panel-close');
});

test('a long thread keeps the reading position while it loads earlier replies, or replaces stored ones', async () => {
  const { chat, root } = await room('Incident');
  const seqs = [];
  for (const body of numbered('step', 55)) seqs.push(await reply(chat, root, body));
  await see('.thread-link .badge', '55');
  await as('ann', 'read.all', {});
  await gone('.thread-link .badge');
  await page.click('.thread-link');
  await see('#thread-earlier');
  await page.locator('#thread-messages').evaluate((list) => list.scrollTo(0, 0));
  const topOf = (seq) => page.locator(`#panel [data-seq="${seq}"]`).evaluate((row) => row.getBoundingClientRect().top);
  const top = await topOf(seqs[5]);

  // The next page comes from the device, although the connection is live by the time that it arrives.
  await inApp(({ client }) => {
    client.history = async (...request) => {
      delete client.history;
      const { messages } = await client.history(...request);
      return { messages: messages.map((one) => ({ ...one, body: 'outdated' })), hasMore: false, from: 'device' };
    };
  });
  await page.click('#thread-earlier');
  await shows('#panel', 'Plan', ...numbered('step', 55));
  await until('the reply is in its place', async () => Math.abs((await topOf(seqs[5])) - top) <= 1);
  await page.click('#panel-close');
  await gone('#panel');

  await inApp((model, seq) => model.goTo(seq), seqs[0]);
  await page.click('#thread-latest');
  await see('#panel .bubble', 'step 55');
  await page.click('#panel-close');
});

test('pins, quotes, search results, links and notifications open a reply in its thread', async () => {
  const { chat, root } = await room('Links');
  const seq = await reply(chat, root, 'Needle');
  await send('bob', { chat, body: 'See this', reply_to: seq });
  await inApp((model, where) => model.client.pin(...where), [chat, seq]);
  const opens = async () => {
    await see('#panel .thread .bubble', 'Needle');
    await page.click('#panel-close');
    await gone('#panel');
  };
  await page.locator('#pinned', { hasText: 'Needle' }).click();
  await opens();
  await bubble(page, 'See this').locator('.quote').click();
  await opens();
  await page.click('#find-here');
  await page.fill('#find', 'needle');
  await page.click('#panel .found');
  await opens();
  await page.goto(`${base}/#c=${chat}&m=${seq}`);
  await opens();

  await page.evaluate(() => localStorage.setItem('notified', JSON.stringify({ user: 'ann', devices: ['page'] })));
  const hash = createHash('sha256').update(`page\0${chat}`).digest('hex').slice(0, 32);
  const click = (data) =>
    page.evaluate((data) => {
      const ports = [new MessageChannel().port1];
      navigator.serviceWorker.dispatchEvent(new MessageEvent('message', { data, ports }));
    }, data);
  await click({ chat: hash, thread: root });
  await opens();
  await reply(chat, root, 'Newest');
  await see('.thread-link .badge', '1');
  await click({ chat: hash }); // without the policy push_chat_ids
  await opens();
});

test('a rejected reply is shown in the chat, and returns to the composer of its thread', async () => {
  const { chat, root } = await room('Errors');
  const fields = { chat, body: 'Lost', replyTo: root, threadOnly: true, mentionAll: true };
  await inApp((model, message) => model.send(crypto.randomUUID(), message), fields);
  await page.click('#messages .failed .again');
  await until('the text is back', async () => (await page.inputValue('#thread-text')) === 'Lost');
  assert.equal(await page.isChecked('#also-to-chat'), false);
  await page.fill('#thread-text', '');
  await page.click('#panel-close');
});

test('a new member replies in a thread that began before they joined', async () => {
  await room('Earlier');
  const { chat } = await as('bob', 'chat.create', { name: 'Late', history: 'from_join', client_msg_id: randomUUID() });
  const root = await send('bob', { chat, body: 'Hidden' });
  await as('bob', 'chat.add', { chat, members: ['ann'], client_msg_id: randomUUID() });
  await reply(chat, root, 'Question', { mentions: ['ann'] });
  await page.locator('#filter-threads:has(.badge)').click();
  await page.click('#threads button:has(.badge)');
  await shows('#panel', 'Question');
  await see('#thread-messages[aria-busy=false]');
  await sayInThread('Answer');
  const { thread, thread_only } = (await as('bob', 'history', { chat })).messages.at(-1);
  assert.deepEqual([thread, thread_only], [root, true]);
  await page.click('#panel-close');
});

test('a channel has the rule for @all, and a subscriber can follow a thread', async () => {
  await room('Own channel', 'createChannel');
  await page.click('#about-group');
  assert.equal(await page.inputValue('[data-rule=mentionAll]'), '');
  await page.selectOption('[data-rule=mentionAll]', 'admin');
  await see('.event', 'admins can mention everyone');
  await page.click('#panel-close');

  const { chat } = await as('bob', 'chat.create', {
    name: 'News',
    channel: true,
    members: ['ann'],
    client_msg_id: randomUUID(),
  });
  const root = await send('bob', { chat, body: 'Launch' });
  await reply(chat, root, 'Details');
  await openChat(page, 'News');
  await page.click('.thread-link');
  await page.click('#thread-follow');
  await until('Ann follows', async () => (await as('ann', 'threads', { chat })).threads?.length);
  await openChat(page, 'Own channel');
  await reply(chat, root, 'More');
  await page.locator('#filter-threads:has(.badge)').click();
  await page.click('#threads button:has(.badge)');
  await shows('#panel', 'Launch', 'Details', 'More');
  await shows('#messages', 'Launch');
  await gone('#filter-threads .badge');
  await page.click('#panel-close');

  await page.click('#filter-all');
  await openChat(page, 'Own channel');
  await page.click('#filter-threads');
  await see('#threads button', 'Launch');
  await as('bob', 'message.delete', { chat, seq: root, client_msg_id: randomUUID() });
  await gone('#threads button:has-text("Launch")');
});

test('a draft survives a reload, and a panel for a quoting message shows the thread that gets the reply', async () => {
  const { chat, root } = await room('Drafts');
  const quoting = await send('bob', { chat, body: 'Agreed', reply_to: root });
  await inApp((model, seq) => model.openThread(seq), quoting);
  await shows('#panel', 'Plan', 'Agreed');
  await page.fill('#thread-text', 'Half a');
  await page.reload();
  await until('the draft is back', async () => (await page.inputValue('#thread-text')) === 'Half a');
  await sayInThread('Half a thought');
  assert.deepEqual(await page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('draft '))), []);
  await page.click('#panel-close');
});

test('the composer offers @all to the roles that the rule names', async () => {
  await room('Rules');
  const { chat } = await as('bob', 'chat.create', { name: 'Crowd', members: ['ann'], client_msg_id: randomUUID() });
  await openChat(page, 'Crowd');
  await see('#chat-title', 'Crowd');
  await until('the members have loaded', () => inApp((model, id) => model.members.has(id), chat));
  await page.fill('#text', '@');
  await see('#names [role=option]', 'Bob');
  assert.equal(await page.getByRole('option').count(), 1);
  await as('bob', 'chat.rules', { chat, mention_all: 'member', client_msg_id: randomUUID() });
  await see('.event', 'all members can mention everyone');
  await page.fill('#text', '@a');
  await page.getByRole('option', { name: 'Everyone' }).click();
  await page.press('#text', 'Enter');
  await see('.bubble[data-seq] .mention', '@all');
});

test('the hover bar starts a thread, which leaves room for both composers at 1,100 px', async () => {
  const { chat } = await room('Narrow');
  const size = page.viewportSize();
  await page.setViewportSize({ width: 1100, height: 700 });
  await bubble(page, 'Plan').hover();
  await bubble(page, 'Plan').locator('.to-thread').click();
  await sayInThread('Started');
  for (const [id, min] of Object.entries({ text: 400, 'thread-text': 220 })) {
    const { width } = await page.locator(`#${id}`).boundingBox();
    assert.ok(width >= min, `#${id} has ${width} px`);
  }
  await page.click('#panel-close');
  await send('bob', { chat, body: 'long '.repeat(30) });
  await page.click('#find-all');
  await page.locator('#find').waitFor();
  const { width } = await bubble(page, 'long').boundingBox();
  assert.ok(width >= 280, `beside the search and the chat list, the hover bar leaves a message ${width} px`);
  await page.click('#panel-close');
  await page.setViewportSize(size);
  await page.click('#filter-threads');
  await see('#threads .newest', 'You: Started');
});

test("a mention in a thread marks the chat's row, and the chat leads to that thread", async () => {
  const { chat, root } = await room('Mentions');
  const mark = page.locator(`[data-chat="${chat}"]`).getByRole('img', { name: 'mentions you in a thread' });
  await reply(chat, root, 'Plain');
  await see('.thread-link .badge', '1');
  assert.equal(await mark.count(), 0);
  await reply(chat, root, 'Ask @Ann', { mentions: ['ann'] });
  await mark.waitFor();
  await page.click('#unread-threads');
  await see('#panel .bubble', 'Ask');
  await mark.waitFor({ state: 'detached' });
  await page.click('#panel-close');
});

test('a chat shows its active threads to a member who follows none', async () => {
  await room('Before');
  const { chat } = await as('bob', 'chat.create', { name: 'Busy', history: 'all', client_msg_id: randomUUID() });
  const [first, second] = [await send('bob', { chat, body: 'Budget' }), await send('bob', { chat, body: 'Venue' })];
  await reply(chat, first, 'Too high');
  await as('bob', 'chat.add', { chat, members: ['ann'], client_msg_id: randomUUID() });
  await openChat(page, 'Busy');
  await see('#active-threads', /1 active thread\s+Bob: Too high/);
  const seq = await reply(chat, second, 'The park');
  await see('#active-threads', /2 active threads\s+Bob: The park/);
  await page.click('#active-threads');
  await see('#popup li:first-child', /Bob: Venue\s*Bob: The park/);
  assert.deepEqual(await findings(page), []);
  await page.locator('#popup button', { hasText: 'Budget' }).click();
  await shows('#panel', 'Budget', 'Too high');
  await page.click('#panel-close');

  await as('bob', 'message.delete', { chat, seq, client_msg_id: randomUUID() });
  await see('#active-threads', /1 active thread\s+Bob: Too high/);
  await openChat(page, 'Before');
  await gone('#active-threads');
});
