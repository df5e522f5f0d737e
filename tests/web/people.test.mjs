// Message requests, blocking, group roles and permissions, mentions and threads.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longId } from '../lib/long_id.mjs';
import {
  bubble,
  call,
  choose,
  chooseForChat,
  chooseSetting,
  closeChat,
  closeSettings,
  confirm,
  confirmed,
  login,
  openChat,
  openSettings,
  pick,
  say,
  startChat,
  token,
  until,
} from './lib.mjs';

const row = (page, title) => page.locator('.chats button', { hasText: title });
const press = (page, name) => page.locator('#answer').getByRole('button', { name, exact: true }).click();
const button = (page, name) => page.locator('#panel').getByRole('button', { name, exact: true });
const done = async (...people) => {
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
};

test('message requests can be accepted, declined or blocked', async () => {
  const uma = await login('uma', 'Uma');
  await chooseSetting(uma.page, 'privacy', 'Message requests');
  await closeSettings(uma.page);
  await confirmed(uma.page);
  const strangers = await Promise.all([login('vic', 'Vic'), login('wim', 'Wim'), login('xan', 'Xan')]);
  for (const { page } of strangers) {
    await startChat(page, 'uma');
    await say(page, 'hello, you');
  }
  const [vic, wim, xan] = strangers.map(({ page }) => page);
  await row(uma.page, 'Vic').getByText('Message request').waitFor();
  await openChat(uma.page, 'Vic');
  await bubble(uma.page, 'hello, you').waitFor();
  assert.equal(await uma.page.locator('#composer').isVisible(), false);
  await bubble(vic, 'hello, you').getByRole('img', { name: 'sent', exact: true }).waitFor(); // no read receipt yet
  await press(uma.page, 'Accept');
  await bubble(vic, 'hello, you').getByRole('img', { name: 'read', exact: true }).waitFor();
  await say(uma.page, 'hello, Vic');
  await bubble(vic, 'hello, Vic').waitFor();
  await openChat(uma.page, 'Wim');
  await press(uma.page, 'Decline');
  await row(uma.page, 'Wim').waitFor({ state: 'detached' });
  await openChat(uma.page, 'Xan');
  await press(uma.page, 'Block');
  await confirm(uma.page);
  await row(uma.page, 'Xan').waitFor({ state: 'detached' });
  await confirmed(uma.page);
  await say(xan, 'are you there?');
  await say(wim, 'are you there?');
  await bubble(xan, 'are you there?').getByRole('img', { name: 'sent', exact: true }).waitFor();
  await uma.page.reload();
  await row(uma.page, 'Vic').waitFor();
  assert.equal(await uma.page.locator('.chats button').count(), 1);
  await openSettings(uma.page, 'privacy');
  await uma.page.locator('#blocked li', { hasText: 'xan' }).waitFor();
  await uma.page.keyboard.press('Escape');
  await done(uma, ...strangers);
});

test('messages sent while blocked are not delivered, even after unblocking', async () => {
  const yan = await login('yan', 'Yan');
  const zoe = await login('zoe', 'Zoe');
  await startChat(yan.page, 'zoe');
  await say(yan.page, 'one');
  await openChat(zoe.page, 'Yan');
  await bubble(zoe.page, 'one').waitFor();
  await chooseForChat(zoe.page, 'Block Yan…');
  await confirm(zoe.page);
  await zoe.page.locator('#answer', { hasText: 'You blocked Yan.' }).waitFor();
  await confirmed(zoe.page);
  await say(yan.page, 'two');
  await bubble(yan.page, 'two').getByRole('img', { name: 'sent', exact: true }).waitFor();
  await press(zoe.page, 'Unblock');
  await zoe.page.locator('#composer').waitFor();
  await confirmed(zoe.page);
  await bubble(yan.page, 'two').locator('.mark.sent').waitFor();
  await say(yan.page, 'three');
  await bubble(zoe.page, 'three').waitFor();
  await bubble(zoe.page, 'one').waitFor(); // messages from before the block remain
  assert.equal(await bubble(zoe.page, 'two').count(), 0);
  for (const text of ['one', 'three']) await bubble(yan.page, text).locator('.mark.read').waitFor();
  await bubble(yan.page, 'two').locator('.mark.sent').waitFor();
  await done(yan, zoe);
});

test('the owner assigns roles, an admin sets permissions, and members can be mentioned', async () => {
  const people = await Promise.all([login('ava', 'Ava'), login('ben', 'Ben'), login('cid', 'Cid')]);
  const [ava, ben, cid] = people.map(({ page }) => page);
  await startChat(ava, 'ben cid');
  await ava.click('#about-group');
  await button(ava, 'Rename').click();
  await ava.locator('#popup input').fill('Lunch');
  await ava.keyboard.press('Enter');
  for (const page of [ben, cid]) {
    await openChat(page, 'Lunch');
    await say(page, 'here');
  }
  await until(
    'both messages have arrived',
    async () => (await ava.locator('.bubble', { hasText: 'here' }).count()) === 2,
  );
  await closeChat(cid);
  await ava.locator('#members [data-user=ben]').click();
  await pick(ava, 'Make admin');
  await ben.locator('.event', { hasText: 'Ava made you an admin' }).waitFor();
  await chooseForChat(ben, 'Group info');
  await ben.selectOption('[data-rule=post]', 'admin');
  await openChat(cid, 'Lunch');
  await cid.getByText('Ben changed the chat settings: admins can send messages', { exact: true }).waitFor();
  await closeChat(cid);
  await cid.reload(); // After a reload, the app must get the group's permissions from the chat list.
  await openChat(cid, 'Lunch');
  await cid.locator('#answer', { hasText: 'Only admins can send messages.' }).waitFor();
  await cid.click('#about-group');
  await cid.locator('#members [data-user=ben] .role', { hasText: 'admin' }).waitFor();
  assert.equal(await cid.locator('#add-people:visible, #group select:visible').count(), 0);
  await cid.locator('#panel-title:focus').waitFor(); // a timer moves the focus, and only the panel handles Escape
  await cid.keyboard.press('Escape');
  await cid.locator('#panel').waitFor({ state: 'detached' });
  await closeChat(cid);

  await ava.locator('#text').pressSequentially('now @ci');
  await ava.locator('#names').getByRole('option', { name: 'Cid' }).waitFor();
  await ava.keyboard.press('Enter');
  assert.equal(await ava.inputValue('#text'), 'now @Cid ');
  await ava.keyboard.press('Enter');
  await row(cid, 'Lunch').getByRole('img', { name: 'mentions you' }).waitFor();
  assert.equal(await row(cid, 'Lunch').locator('.badge', { hasText: '1' }).count(), 1);
  await openChat(cid, 'Lunch');
  await cid.locator('.bubble.for-me', { hasText: 'now @Cid' }).waitFor();
  await row(cid, 'Lunch').getByRole('img', { name: 'mentions you' }).waitFor({ state: 'detached' });
  assert.equal(await ben.locator('.for-me').count(), 0);

  await ben.locator('#members [data-user=cid]').click();
  await pick(ben, 'Remove from group…');
  await confirm(ben);
  await cid.locator('#answer', { hasText: 'You’re no longer a member of this group.' }).waitFor();

  await ben.reload(); // the reload restores the panel
  await button(ava, 'Leave group').click();
  await confirm(ava);
  await ben.locator('.event', { hasText: 'Ava left' }).waitFor();
  await ben.locator('#members li', { hasText: 'You' }).getByText('owner').waitFor();
  await done(...people);
});

test('a thread lists a message with its replies', async () => {
  const dee = await login('dee', 'Dee');
  await startChat(dee.page, 'eli');
  await say(dee.page, 'who comes?');
  await say(dee.page, 'and when?');
  await choose(dee.page, 'who comes?', 'Reply');
  await say(dee.page, 'I do');
  await bubble(dee.page, 'I do').getByRole('img', { name: 'sent', exact: true }).waitFor();
  await choose(dee.page, 'who comes?', 'View thread');
  await until(
    'both messages are listed',
    async () =>
      (await dee.page.locator('#thread-messages .bubble .body').allTextContents()).join() === 'who comes?,I do',
  );
  await done(dee);
});

test('bidi controls in a name are stripped in action messages and read receipts', async () => {
  const fay = await login('fay', 'Fay');
  const gil = await login('gil', 'Gi\u202el');
  await startChat(fay.page, 'gil');
  await say(fay.page, 'hello');
  await openChat(gil.page, 'Fay');
  await gil.page.evaluate(async () => {
    const { model } = await import('/app/model.js');
    await model.client.send({ chat: model.openId, body: 'waves', contentType: 'text/x-irc-action' }); // like /me on IRC
  });
  await until('the action message is shown', async () =>
    (await fay.page.locator('.bubble .body').allTextContents()).some((text) => text.trim() === 'Gil waves'),
  );
  await bubble(fay.page, 'hello').locator('.mark.read').waitFor();
  await choose(fay.page, 'hello', 'Read receipts');
  await fay.page.locator('#popup li', { hasText: 'read' }).waitFor();
  assert.equal(await fay.page.locator('#popup li').textContent(), 'Gil: read');
  await fay.page.keyboard.press('Escape');
  await done(fay, gil);
});

test('users with the longest IDs can chat', async () => {
  const [one, two] = await Promise.all([login(longId('one')), login(longId('two'), 'Two')]);
  await startChat(one.page, longId('two'));
  await say(one.page, 'first');
  await openChat(two.page, longId('one'));
  await bubble(two.page, 'first').waitFor();
  await say(two.page, 'second');
  await bubble(one.page, 'second').waitFor();
  assert.ok(await two.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await two.page.reload();
  await row(two.page, longId('one')).waitFor();
  await done(one, two);
});

test('the name field counts the characters that users see', async () => {
  const fay = await login('fay', 'Fay');
  await openSettings(fay.page, 'profile');
  const input = fay.page.locator('#my-name');
  const families = '👨‍👩‍👧‍👦'.repeat(10);
  await input.fill(`${families}${'x'.repeat(60)}`);
  assert.equal(await input.inputValue(), `${families}${'x'.repeat(54)}`);
  await done(fay);
});

test('the member list and the search for people label guests, also one who has just been added', async () => {
  for (const user of ['gwen', 'gabe']) await call(token(user, user, { rights: 'parley-guest' }), 'chats', {});
  const host = (type, fields) => call(token('hope', 'Hope'), type, { client_msg_id: type, ...fields });
  const { chat } = await host('chat.create', { name: 'Audit', members: ['gwen'] });
  const hope = await login('hope', 'Hope');
  const { page } = hope;
  await openChat(page, 'Audit');
  await chooseForChat(page, 'Group info');
  await page.locator('#members [data-user=gwen] .role', { hasText: 'guest' }).waitFor();
  assert.equal(await page.locator('#members li.member .role').innerText(), 'owner');
  await host('chat.add', { chat, members: ['gabe'] });
  await page.locator('#members [data-user=gabe]').scrollIntoViewIfNeeded();
  await page.locator('#members [data-user=gabe] .role', { hasText: 'guest' }).waitFor();
  await page.fill('#new-who', 'gwen');
  await page.locator('[role=option][data-user=gwen]', { hasText: 'guest' }).waitFor();
  await done(hope);
});

test('a guest is offered no way to find users, start chats or let others in', async () => {
  const gus = await login('gus', 'Gus', { claims: { rights: 'parley-guest' } });
  const { page } = gus;
  const visible = (selector) => page.locator(`${selector}:visible`).count();
  let requests = 0;
  const host = (type, fields) => call(token('hal', 'Hal'), type, { client_msg_id: `r${requests++}`, ...fields });
  await page.locator('#welcome').waitFor();
  assert.match(await page.locator('#welcome button').innerText(), /Copy link to my profile/);
  assert.equal(await visible('#new-menu'), 0);

  const { chat } = await host('chat.create', { name: 'Project', members: ['gus'] });
  await host('chat.role', { chat, user: 'gus', role: 'owner' });
  await openChat(page, 'Project');
  await chooseForChat(page, 'Group info');
  await page.locator('#members button', { hasText: 'Hal' }).click();
  await page.locator('#popup button', { hasText: 'Block' }).waitFor();
  assert.equal(await page.locator('#popup button', { hasText: 'Send message' }).count(), 0);
  await page.keyboard.press('Escape');
  for (const control of ['#add-people', '#new-invite', '#access-join'])
    assert.equal(await visible(control), 0, control);

  await page.fill('#new-who', 'hal');
  await page.press('#new-who', 'Enter');
  await page.locator('#new-error:not(:empty)').waitFor();
  assert.equal(await visible('#people [role=option]'), 0);
  await host('send', { to: 'gus', body: 'Welcome aboard' });
  await row(page, 'Welcome aboard').waitFor();
  await page.fill('#new-who', 'Hal');
  await page.locator('#people [data-user=hal]').click();
  await bubble(page, 'Welcome aboard').waitFor();

  const { chat: news } = await host('chat.create', { name: 'News', channel: true, members: ['gus'] });
  await host('chat.rules', { chat: news, join: 'anyone', read: 'anyone' });
  await host('send', { chat: news, body: 'First post' });
  await openChat(page, 'News');
  await bubble(page, 'First post').waitFor();
  await host('chat.remove', { chat: news, members: ['gus'] });
  await bubble(page, 'First post').waitFor({ state: 'hidden' });
  assert.equal(await visible('#answer button'), 0);

  await gus.context.setOffline(true);
  await page.locator('#state.off').waitFor();
  assert.equal(await visible('#new-menu'), 0);
  await done(gus);
});
