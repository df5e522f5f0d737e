// Navigation: logging in, browser history, jumping to unread messages, links and keyboard use.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  base,
  browser,
  bubble,
  choose,
  chooseForChat,
  closeChat,
  confirm,
  confirmed,
  enterPerson,
  login,
  numbered,
  openChat,
  pick,
  say,
  sayAll,
  startChat,
  token,
  until,
} from './lib.mjs';

const title = (page) => page.locator('#chat-title').textContent();
const isInView = (locator) =>
  locator.evaluate((node) => {
    const [line, box] = [node, node.parentElement].map((one) => one.getBoundingClientRect());
    return line.top >= box.top - 1 && line.bottom <= box.bottom + 1;
  });

test('Enter submits the token, and a link for another user asks for confirmation', async () => {
  const context = await browser.newContext();
  const page = await context.newPage();
  await page.goto(base);
  assert.match(await page.textContent('#passwords-off'), /cluster\.conf.*accounts = on/s);
  await page.fill('#token', token('abi', 'Abi'));
  await page.press('#token', 'Enter');
  await page.locator('#state', { hasText: 'online' }).waitFor();
  await page.getByText('No chats yet.').waitFor();
  const asked = [];
  const answer = (accept) =>
    page.once('dialog', (dialog) => {
      asked.push(dialog.message());
      return accept ? dialog.accept() : dialog.dismiss();
    });
  for (const [accept, name] of [
    [false, 'Abi'],
    [true, 'Bea'],
  ]) {
    answer(accept);
    await page.evaluate((hash) => (location.hash = hash), `token=${token('bea', 'Bea')}`);
    await until('the confirmation was shown', () => asked.length === (accept ? 2 : 1));
    await page.locator('#state', { hasText: 'online' }).waitFor();
    await page.locator('#me', { hasText: name }).waitFor();
  }
  assert.equal(asked[0], 'You’re logged in as abi. Log out and switch to bea?');
  await context.close();
});

test('Back returns from a chat to the list, and a reload keeps the chat open', async () => {
  const { context, page } = await login('cyd', 'Cyd');
  await startChat(page, 'dov');
  await say(page, 'one');
  await startChat(page, 'eda');
  await say(page, 'two');
  await bubble(page, 'two').locator('.mark.sent').waitFor();
  await page.reload();
  await bubble(page, 'two').waitFor();
  await page.goBack();
  await page.getByText('Select a chat').waitFor();
  await page.goForward();
  await bubble(page, 'two').waitFor();
  await closeChat(page);
  await page.getByText('Select a chat').waitFor();
  await openChat(page, 'dov');
  assert.equal(await title(page), 'dov');
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('closing the search keeps the chat of the result open, and Back then returns to the list', async () => {
  const { context, page } = await login('ela', 'Ela');
  for (const [who, text] of [
    ['flo', 'the blue one'],
    ['gus', 'the red one'],
  ]) {
    await startChat(page, who);
    await say(page, text);
    await bubble(page, text).locator('.mark.sent').waitFor();
  }
  const close = {
    click: () => page.click('#panel-close'),
    key: () => page.press('#find', 'Escape'),
    back: () => page.goBack(),
  };
  for (const [from, how] of [
    ['gus', 'click'],
    ['gus', 'key'],
    ['gus', 'back'],
    ['', 'click'],
  ]) {
    if (from) await openChat(page, from);
    await page.click('#find-all');
    await page.fill('#find', 'blue');
    await page.locator('.found', { hasText: 'the blue one' }).click();
    await until('the chat of the result is open', async () => (await title(page)) === 'flo');
    await close[how]();
    await page.locator('#panel').waitFor({ state: 'detached' });
    await page.locator('#chat-title').waitFor();
    assert.equal(await title(page), 'flo', `${from} ${how}`);
    await page.goBack();
    await page.getByText('Select a chat').waitFor();
  }
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('Back returns directly to the list after navigating from the panel', async () => {
  const { context, page } = await login('ida', 'Ida');
  await startChat(page, 'ida');
  await startChat(page, 'jim kim');
  await say(page, 'the plan');
  await choose(page, 'the plan', 'Pin');
  for (const next of ['#panel .results .found', '.chats button:has-text("notes")']) {
    await openChat(page, 'jim');
    await page.click('#about-group');
    await page.locator('#panel .results', { hasText: 'the plan' }).waitFor();
    await page.click(next);
    await page.locator('#panel').waitFor({ state: 'detached' });
    await page.goBack();
    await page.getByText('Select a chat').waitFor();
  }
  await context.close();
});

test('a chat whose creation was delayed does not interrupt typing in another chat', async () => {
  const { context, page } = await login('lia', 'Lia');
  for (const who of ['mia', 'ned']) {
    await startChat(page, who);
    await say(page, `hello, ${who}`);
    await bubble(page, `hello, ${who}`).locator('.mark.sent').waitFor();
  }
  await context.setOffline(true);
  await page.locator('#why-offline').waitFor();
  await startChat(page, 'mia'); // this chat already exists
  await until('the existing chat opens offline', async () => (await title(page)) === 'mia');
  await choose(page, 'hello, mia', 'Forward…', 'ned');
  await confirm(page);
  await until('the forward target opens offline', async () => (await title(page)) === 'ned');
  await page.click('#new-menu');
  await pick(page, 'New group');
  await page.fill('#pick-name', 'oto');
  await page.click('#pick-create');
  await page.locator('#notice', { hasText: 'The chat will be created' }).waitFor();
  assert.equal(await page.locator('#text').count(), 0, 'a message for the new group cannot go to ned');
  await openChat(page, 'ned');
  await page.fill('#text', 'for ned');
  await context.setOffline(false);
  await page.locator('.chats button', { hasText: 'oto' }).waitFor();
  await page.locator('#notice', { hasText: 'oto was added to your chats' }).waitFor();
  assert.deepEqual(
    [await title(page), await page.inputValue('#text'), await page.inputValue('#new-who')],
    ['ned', 'for ned', ''],
  );
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('a chat opens at its first unread message', async () => {
  const fil = await login('fil', 'Fil');
  const gia = await login('gia', 'Gia');
  await startChat(fil.page, 'gia');
  await say(fil.page, 'old');
  await openChat(gia.page, 'Fil');
  await bubble(fil.page, 'old').locator('.mark.read').waitFor();
  await gia.page.goBack();
  await sayAll(
    fil.page,
    numbered('line', 70).map((text) => `${text}.`),
  ); // 70 messages exceed one page of history
  await gia.page.locator('.badge', { hasText: '70' }).waitFor();
  await openChat(gia.page, 'Fil');
  const line = gia.page.locator('.first-new');
  await until('the unread divider is visible', async () => (await line.count()) === 1 && isInView(line));
  assert.match(await line.evaluate((node) => node.nextElementSibling.textContent), /^line 1\./);
  await gia.page.locator('.chats .badge', { hasText: /^[456]\d$/ }).waitFor(); // only the first screen is read
  await gia.page.getByRole('button', { name: 'New messages' }).click();
  await bubble(fil.page, 'line 70.').locator('.mark.read').waitFor();
  await gia.page.locator('.badge').waitFor({ state: 'detached' });
  await say(gia.page, 'so many lines');
  await line.waitFor({ state: 'detached' });
  assert.deepEqual([...fil.page.problems, ...gia.page.problems], []);
  for (const { context } of [fil, gia]) await context.close();
});

test('a message that arrives while the chat is covered is not marked as read', async () => {
  const lou = await login('lou', 'Lou');
  const max = await login('max', 'Max', { viewport: { width: 360, height: 640 } });
  await startChat(lou.page, 'max');
  await say(lou.page, 'in sight');
  await openChat(max.page, 'Lou');
  await bubble(lou.page, 'in sight').locator('.mark.read').waitFor();
  await max.page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    const read = client.read.bind(client);
    window.reads = 0;
    client.read = (chat) => {
      window.reads++;
      return read(chat);
    };
  });
  const viewer = (what) => max.page.evaluate((name) => deep.one('#viewer')[name](), what);
  const search = async () => {
    await chooseForChat(max.page, 'Search');
    await max.page.locator('#find').waitFor(); // the panel loads on demand
  };
  const covers = [
    ['search', search, () => max.page.click('#panel-close')],
    ['picture', () => viewer('showModal'), () => viewer('close')],
  ];
  for (const [name, cover, uncover] of covers) {
    await cover();
    await say(lou.page, `behind the ${name}`);
    // The search panel or photo viewer covers the chat. If the app wrongly treated the chat as visible, it would mark
    // the message as read by the time the bubble exists.
    await bubble(max.page, `behind the ${name}`).waitFor({ state: 'attached' });
    assert.equal(
      await max.page.evaluate(() => window.reads),
      covers.findIndex((one) => one[0] === name),
      name,
    );
    await uncover();
    await bubble(lou.page, `behind the ${name}`).locator('.mark.read').waitFor();
  }
  assert.deepEqual([...lou.page.problems, ...max.page.problems], []);
  for (const { context } of [lou, max]) await context.close();
});

test('URLs become links, and the send button keeps the focus in the composer', async () => {
  const { context, page } = await login('hue', 'Hue');
  await startChat(page, 'hue');
  await page.fill(
    '#text',
    'see https://example.org/a_(b). And (http://example.org/?q="x"), javascript:alert(1) or https://example.org! www.example.org, or ann@example.org.',
  );
  await page.click('#composer [type=submit]');
  const focused = () => page.evaluate(() => deep.focused().id);
  assert.equal(await focused(), 'text');
  await page.click('#messages');
  await page.click('#text');
  assert.equal(await focused(), 'text');
  const links = page.locator('.bubble a');
  await links.first().waitFor(); // the parser loads on demand
  assert.deepEqual(await links.evaluateAll((all) => all.map((a) => a.getAttribute('href'))), [
    'https://example.org/a_(b)',
    'http://example.org/?q=',
    'https://example.org',
    'https://www.example.org',
    'mailto:ann@example.org',
  ]);
  assert.equal(await links.first().getAttribute('rel'), 'noopener noreferrer');
  await confirmed(page); // the next message must become the chat's last one
  await page.evaluate(
    async (given) => {
      const { model } = await import('/app/model.js');
      const socket = new WebSocket(`ws://${location.host}/v1/ws`, ['parley.v1.json']);
      await new Promise((done) => (socket.onopen = done));
      const attachments = [
        { ref: 'https://example.org/plan.pdf', name: 'plan.pdf', size: 12345 },
        { ref: 'javascript:alert(1)', name: 'photo' },
      ];
      const frames = [
        { type: 'hello', id: 1, token: given, device: 'camera', attempt: Date.now() },
        { type: 'send', id: 2, chat: model.openId, client_msg_id: 'files', attachments },
      ];
      socket.send(frames.map((frame) => JSON.stringify(frame)).join('\n'));
    },
    token('hue', 'Hue'),
  );
  await page.locator('a.attachment', { hasText: /plan\.pdf\s*12 kB\s*example\.org/ }).waitFor();
  assert.equal(await page.locator('a', { hasText: 'photo' }).count(), 0);
  await page.locator('.chats .preview', { hasText: 'You: plan.pdf, photo' }).waitFor();
  await context.close();
});

test('the composer grows with its text, and the last message stays visible', async () => {
  const { context, page } = await login('jon', 'Jon', { viewport: { width: 400, height: 400 } });
  await startChat(page, 'jon');
  await sayAll(page, numbered('line', 9));
  const [low, last] = [await page.locator('#text').boundingBox(), bubble(page, 'line 9')];
  const draws = (does) =>
    page.evaluate(async (yes) => {
      const { model } = await import('/app/model.js');
      if (yes) delete model.changed;
      else model.changed = () => {};
      model.changed(); // the composer's handlers need a render to see a draft that was saved meanwhile
    }, does);
  // Disable rendering, because a render scrolls to the last message and would make the test pass regardless.
  await draws(false);
  const text = 'A message without a line end that needs three lines in this window, or even four.';
  await page.locator('#text').pressSequentially(text);
  await until(
    'the composer has grown',
    async () => (await page.locator('#text').boundingBox()).height > 2 * low.height - 10,
  );
  await until('the last message is visible', () => isInView(last));
  await draws(true);
  // If a part of the text was saved without a render, the composer takes the saved draft for empty until the next save.
  await until('the draft is saved', () =>
    page.evaluate(async (all) => (await import('/app/model.js')).model.chat.draft === all, text),
  );
  await page.press('#text', 'Enter');
  await until('the composer has shrunk', async () => (await page.locator('#text').boundingBox()).height === low.height);
  await context.close();
});

test('a new group can be named, and consecutive messages show their sender once', async () => {
  const ike = await login('ike', 'Ike');
  const joy = await login('joy', 'Joy');
  await ike.page.click('#new-menu');
  await pick(ike.page, 'New group');
  for (const user of ['@joy', 'kim']) await enterPerson(ike.page, user, '#pick-who');
  await ike.page.fill('#pick-name', 'Trip');
  await ike.page.keyboard.press('Enter');
  await until('the group is open', async () => (await title(ike.page)) === 'Trip');
  await say(ike.page, 'first');
  await say(ike.page, 'second');
  await openChat(joy.page, 'Trip');
  await ike.page.getByText('Read by 1').waitFor();
  assert.equal(await joy.page.locator('.sender').count(), 1);
  await say(joy.page, 'third');
  await bubble(ike.page, 'third').waitFor();
  assert.equal(await ike.page.getByText('Read by').count(), 0, 'the read count is shown only for own messages');
  await ike.page.fill('#new-who', 'jo');
  await ike.page.focus('#new-who');
  assert.equal(await ike.page.locator('#people [data-user=joy] b').textContent(), 'Joy');
  for (const { context } of [ike, joy]) await context.close();
});

test('the arrow keys reach messages, and the chat header shows a lost connection', async () => {
  const { context, page } = await login('kay', 'Kay');
  await startChat(page, 'lou');
  await say(page, 'first');
  await say(page, 'secnod');
  await bubble(page, 'secnod').locator('.mark.sent').waitFor();
  await page.press('#text', 'ArrowUp');
  assert.equal(await page.inputValue('#text'), 'secnod');
  await say(page, 'second');
  await bubble(page, 'second').getByText('edited').waitFor();
  for (const key of ['Shift+Tab', 'Shift+Tab', 'ArrowUp', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
  await page.locator('#popup').getByRole('menuitem', { name: 'Reply', exact: true }).click();
  assert.equal(await page.textContent('#about-text'), 'first');
  await context.setOffline(true);
  await page.locator('#why-offline').waitFor();
  await context.setOffline(false);
  await page.locator('#state', { hasText: 'online' }).waitFor();
  await page.locator('#why-offline').waitFor({ state: 'detached' });
  await context.close();
});
