// Tests the reference app, against a server whose push node sends to a mock of FCM.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { threads } from '../../web/client/threads/index.js';
import { environment, fcm, Gateway } from '../push/lib.mjs';
import { ADDRESS, CHAT_LIST, enterAddress, field, logIn, logOut, say, startApp, tapSettled } from './lib/app.mjs';
import { button, message, PNG, startServer } from './lib/conversations.mjs';
import { startPhone } from './lib/phone.mjs';
import { checkTargets } from './lib/targets.mjs';

const gateway = await Gateway.open(() => ({ body: { access_token: 'a' } }));
const push = Object.entries(environment({ ...fcm(gateway), fcm_data_only: 1 }));
const server = await startServer({
  ...Object.fromEntries(push.filter(([name]) => name.startsWith('PARLEY_PUSH_'))),
  CLUSTER_ACCOUNTS: 'on',
  CLUSTER_TENANTS: 'default org-*',
});
const bob = await server.enter('bob', { threads });
after(async () => {
  await bob.close();
  await server.stop();
  gateway.close();
});

const alert = (text) => ({ role: 'alert', text });
const savedLogin = (phone) => JSON.parse(phone.secrets.get('login'));
const ask = async (user, type, fields = {}) => (await server.call(server.token(user), type, fields)).frame;
const isRegistered = async (user) => (await ask(user, 'pushes')).devices?.length > 0;
const readSeqOf = async (user, chat) =>
  (await ask(user, 'chats')).chats.find((one) => one.chat === chat)?.read_seq ?? 0;
const hasOnDisk = (phone, text) =>
  phone.listFiles().some((path) => readFileSync(join(phone.folder, path)).includes(text));

/** Waits for a notification to the phone's token, and returns its data. */
function pushTo(phone) {
  const messages = () =>
    gateway.requests.filter(({ path }) => path !== '/token').map(({ body }) => JSON.parse(body).message);
  return server.until('FCM has a message', () => messages().find(({ token }) => token === phone.pushToken)?.data);
}

/** It uses a socket, because an edge remembers the result for an HTTP request for 4 s. */
async function assertLoggedOut(user, token) {
  assert.equal(await isRegistered(user), false);
  const client = server.client(user, { token: () => token });
  await client.connect();
  const isRejected = () => client.connection.error?.name === 'unauthorized';
  await server.until('the token is rejected', isRejected).finally(() => client.close());
}

test('the login form explains each mistake, signs up and logs in', async (t) => {
  const phone = await startPhone(t, { app: true });
  const mistakes = [
    ['', /^Enter an address/],
    ['http://chat.example.com', /only over HTTPS/],
    ['my server', /^Enter an address/],
    ['192.168.1.5:8090', /only over HTTPS/],
    ['ftp://127.0.0.1', /^Enter an address/],
    [`${server.url}/#code=eyJ`, 'This login link is incomplete.'],
  ];
  for (const [address, problem] of mistakes) {
    await enterAddress(phone, address);
    await phone.see(alert(problem));
  }
  await phone.setOnline(false);
  await enterAddress(phone, server.url);
  await phone.see(alert(/^Can’t reach the server/));
  await phone.setOnline(true);
  for (const address of [` 127.0.0.1:${server.port}/ `, server.wsUrl, `HTTP://127.0.0.1:${server.port}/index.html#x`]) {
    await enterAddress(phone, address);
    await phone.see(field('Username'));
    await phone.tap(button('Back'));
    assert.equal((await phone.see(ADDRESS)).text, server.url);
  }

  async function submit(user, password, label) {
    await phone.fill(field('Username'), user);
    await phone.fill(field('Password'), password);
    await phone.tap(button(label));
  }
  await phone.tap(button('Next'));
  await submit('Ann', 'short', 'Log in');
  await phone.see(alert(/at least 8 characters/));
  await submit('Ann', 'correct horse', 'Log in');
  await phone.see(alert('Incorrect username or password.'));
  await phone.tap(button('Create an account'));
  await checkTargets(phone);
  await submit('Ann ', 'correct horse', 'Sign up');
  await phone.see('No chats yet.');

  await logOut(phone);
  await phone.tap(button('Next'));
  await submit('ann', 'correct horse', 'Log in');
  await phone.see(CHAT_LIST);
  assert.equal(savedLogin(phone).user, 'ann');
});

test('a login link works once, and the form follows the system’s language', async (t) => {
  const link = `${server.url}/#code=${server.command('token', 'cat', '--once')}`;
  const phone = await startPhone(t, { app: true, allowsNotifications: false });
  await enterAddress(phone, link);
  await phone.see('No chats yet.');
  await phone.settle();
  assert.equal(await isRegistered('cat'), false);

  const second = await startPhone(t, { app: true, locale: 'de-DE' });
  await enterAddress(second, link);
  await second.see(alert(/bereits/));
});

test('the token form sends no link of another server', async (t) => {
  const phone = await startPhone(t, { app: true });
  await enterAddress(phone, server.url);
  await phone.tap(button('Log in with a token'));
  async function submit(page) {
    await phone.fill(field('Login link or token'), `${page}#token=${server.token('jo')}`);
    await phone.tap(button('Log in'));
  }
  await submit('https://other.example/');
  await phone.see(alert(/^This link is for another server/));
  await submit('http://localhost:8090/');
  await phone.see(CHAT_LIST);
});

test('the stack leads through all screens, reads only the top one, and survives a kill', async (t) => {
  const first = await startApp(t, server, 'dan', { height: 1400 });
  const { chat } = await bob.createGroup('Team', ['dan']);
  const photo = await bob.upload({ chat }, PNG, { name: 'view.png', contentType: 'image/png' });
  await bob.send({ chat, attachments: [{ ...photo, width: 192, height: 192 }] });
  const root = await bob.send({ chat, body: 'Lunch?' });
  await bob.replyInThread({ chat, thread: root.seq, body: '@dan?', mentions: ['dan'] });
  await tapSettled(first, { role: 'button', label: /^Team/ });
  await first.see(message('Lunch?'));
  await tapSettled(first, { label: /^Photo|view\.png/, role: /button|img|image/ });
  await first.see(button('Save or share'));
  await first.pressBack();
  await tapSettled(first, { role: 'button', label: /1 reply/ });
  await say(first, 'Pizza');
  await first.tap(button('Back'));

  await tapSettled(first, { role: 'button', label: /^Team/ });
  await first.see('Group info');
  const { seq } = await bob.send({ chat, body: 'Covered' });
  await first.see({ ...message('Covered'), hidden: true });
  await first.advance(2000);
  await first.settle();
  assert.ok((await readSeqOf('dan', chat)) < seq);
  await first.pressBack();
  await first.until('it is read', async () => (await readSeqOf('dan', chat)) >= seq);
  await first.pressBack();
  await tapSettled(first, { label: /^Threads/ });
  await tapSettled(first, { role: 'button', label: /Lunch\?/ });
  await first.see(message('Pizza'));

  const phone = await first.restart({ isOnline: false });
  await phone.see({ role: 'button', label: /^Team.*Covered/ });
  await phone.setOnline(true);
  await phone.tap(button('New chat'));
  await phone.type(field('Name or user ID'), 'bob');
  await tapSettled(phone, { testID: 'member-bob' });
  await say(phone, 'Hi Bob');
  await phone.pressBack();
  await phone.see(CHAT_LIST);
  await phone.pressBack();
  await phone.until('the app has gone to the background', () => phone.options.appState === 'background');
});

test('a notification reaches a dead app, which replies, marks as read and opens its chat', async (t) => {
  let phone = await startApp(t, server, 'eve');
  await phone.until('it is registered', () => isRegistered('eve'));
  phone.kill();
  const { chat } = await bob.send({ to: 'eve', body: 'Coffee?' });
  const data = await pushTo(phone);
  phone = await phone.receivePush(data);
  assert.deepEqual(phone.notifications, [{ title: data.title, body: data.body, buttons: ['Reply', 'Mark as read'] }]);

  phone.kill();
  phone = await phone.answerNotification('Reply', 'Yes');
  assert.deepEqual(phone.notifications, []);
  const { seq } = await bob.send({ chat, body: 'Now?' });
  const { messages } = await ask('eve', 'history', { chat });
  assert.equal(messages.filter(({ body }) => body === 'Yes').length, 1);

  // A mark covers the messages up to the client's estimate of the server's time, which can lag.
  await phone.until('it is read', async () => {
    await phone.receivePush(data);
    await phone.answerNotification('Mark as read');
    return (await readSeqOf('eve', chat)) === seq;
  });
  await phone.receivePush(data);
  await phone.receivePush({ read: '1', badge: '0' });
  assert.deepEqual(phone.notifications, []);

  await phone.receivePush(data);
  phone.kill();
  phone = await phone.answerNotification();
  await phone.see(message('Now?'));
  await phone.pressBack();
  await phone.see(CHAT_LIST);
  await phone.receivePush(data);
  assert.deepEqual(phone.notifications, [], 'nothing is shown in the foreground');

  await phone.setAppState('background');
  await phone.receivePush(data);
  await phone.answerNotification();
  await phone.see(message('Now?'));

  const registeredMs = async () => (await ask('eve', 'pushes')).devices[0].registered_ms;
  const before = await registeredMs();
  phone.renewPushToken();
  await phone.until('the new token is registered', async () => (await registeredMs()) > before);
});

test('the app replies and opens after a background task has ended its runtime', async (t) => {
  let phone = await startApp(t, server, 'ned');
  await phone.until('it is registered', () => isRegistered('ned'));
  phone.kill();
  await bob.send({ to: 'ned', body: 'Where?' });
  phone = await phone.receivePush(await pushTo(phone));
  phone.endRuntime();
  phone = await phone.answerNotification('Reply', 'On my way');
  phone.endRuntime();
  phone = await phone.restart();
  await phone.see(CHAT_LIST);
  await phone.until('bob has the reply', () => bob.told.includes('On my way'));
});

test('the language and time zone are saved for notifications, and the other settings stay', async (t) => {
  const laptop = await server.enter('oda');
  t.after(() => laptop.close());
  const quiet = [{ from: 60, to: 120 }];
  await laptop.saveSettings({ hideRead: true, push: { quiet } });
  const phone = await startApp(t, server, 'oda', { locale: 'en-GB', timeZone: 'Europe/London' });
  const hasZone = (zone) => phone.until(`the zone is ${zone}`, () => laptop.me.settings.push.zone === zone);
  await hasZone('Europe/London');
  await phone.setAppState('background');
  phone.setClock({ timeZone: 'Asia/Tokyo' });
  await phone.setAppState('active');
  await hasZone('Asia/Tokyo');
  const { hideRead, push: saved } = laptop.me.settings;
  assert.deepEqual([hideRead, saved.locale, saved.quiet], [true, 'en-GB', quiet]);
});

test('a logout deletes the data, ends notifications and revokes the token, also after flight mode', async (t) => {
  let phone = await startPhone(t, { app: true });
  await logIn(phone, server, server.token('fay', { jti: 'a' })); // only a token with an ID can be revoked
  await bob.send({ to: 'fay', body: 'Private words' });
  await phone.see({ label: /Private words/ });
  await phone.until('it is registered', () => isRegistered('fay'));
  assert.ok(hasOnDisk(phone, 'Private words'));
  phone.writeFile('cache/parley-files/a/opened.txt', Buffer.from('Private words'));
  let { token } = savedLogin(phone);
  await logOut(phone);
  await phone.until('the logout is complete', () => savedLogin(phone).token === '');
  await assertLoggedOut('fay', token);
  assert.ok(!hasOnDisk(phone, 'Private words'));

  await logIn(phone, server, server.token('gus', { jti: 'b' }));
  ({ token } = savedLogin(phone));
  await bob.send({ to: 'gus', body: 'Hello' });
  await tapSettled(phone, { testID: 'chat-bob' });
  await phone.until('it is registered', () => isRegistered('gus'));
  await phone.setOnline(false);
  await say(phone, 'Never sent');
  await phone.pressBack();
  await phone.tap(button('Log out'));
  await phone.see('1 unsent message will be lost.');
  await phone.tap(button('Cancel'));
  await logOut(phone, 'Log out anyway');
  await phone.until('the data is gone', () => savedLogin(phone).stage === 'unregistering');
  assert.ok(!hasOnDisk(phone, 'Never sent'));
  phone.kill();
  assert.ok(await isRegistered('gus'));

  phone.options.isOnline = true;
  phone = await phone.receivePush({ tag: 'parley', title: 'Bob', body: 'Late', chat: '0' });
  assert.deepEqual(phone.notifications, []);
  assert.equal(savedLogin(phone).token, '');
  await assertLoggedOut('gus', token);
});

test('the login of another user completes a logout that had no network', async (t) => {
  const phone = await startPhone(t, { app: true });
  const token = server.token('kim', { jti: 'c' });
  await logIn(phone, server, token);
  await phone.until('it is registered', () => isRegistered('kim'));
  await phone.setOnline(false);
  await logOut(phone);
  await phone.until('the data is gone', () => savedLogin(phone).stage === 'unregistering');
  await phone.setOnline(true);
  await logIn(phone, server, server.token('lee'));
  await assertLoggedOut('kim', token);
});

test('a revoked session keeps unsent messages for the same user, and for no other', async (t) => {
  let phone = await startApp(t, server, 'hal');
  await bob.send({ to: 'hal', body: 'Hello' });
  await tapSettled(phone, { testID: 'chat-bob' });
  await phone.setOnline(false);
  await say(phone, 'Kept for later');
  await phone.until('it is stored', () => hasOnDisk(phone, 'Kept for later'));
  server.command('revoke', '--user', 'hal');
  await phone.setOnline(true);
  await phone.see(/^You’ve been logged out/);
  await phone.until('that is saved', () => savedLogin(phone).stage === 'expired');

  phone = await phone.restart();
  await phone.see(/^You’ve been logged out/);
  await phone.tap(button('Next'));
  assert.equal((await phone.see(field('Username'))).text, 'hal');
  await phone.tap(button('Log in with a token'));
  await phone.fill(field('Login link or token'), server.token('hal', { iat: Date.now() / 1000 }));
  await phone.tap(button('Log in'));
  await phone.until('bob has it', () => bob.told.includes('Kept for later'));

  server.command('revoke', '--user', 'hal');
  await phone.see(/^You’ve been logged out/);
  await logIn(phone, server, server.token('ida'));
  await phone.see('No chats yet.');
  assert.ok(!hasOnDisk(phone, 'Kept for later'));
});

test('another tenant gets neither the notifications nor the opened files of an expired login', async (t) => {
  const phone = await startPhone(t, { app: true });
  await enterAddress(phone, `${server.url}/#token=${server.token('max', { tenant: 'org-1', seconds: -3600 })}`);
  await phone.see(/^You’ve been logged out/);
  phone.writeFile('cache/parley-files/a/opened.txt', Buffer.from('Private words'));
  const { pushToken } = phone;
  await logIn(phone, server, server.token('max', { tenant: 'org-2' }));
  assert.ok(!hasOnDisk(phone, 'Private words'));
  assert.notEqual(phone.pushToken, pushToken);

  await phone.setAppState('background');
  for (const tenant of ['org-1', 'org-2'])
    await phone.receivePush({ tag: tenant, title: 'Bob', body: tenant, chat: '0', tenant });
  assert.deepEqual(
    phone.notifications.map(({ body }) => body),
    ['org-2'],
  );
});

test('a login to another tenant removes the push registration of an expired login', async (t) => {
  const token = server.token('ned', { tenant: 'org-1' });
  const registrations = async () => (await server.call(token, 'pushes', {})).frame.devices?.length ?? 0;
  let phone = await startPhone(t, { app: true });
  await logIn(phone, server, token);
  await phone.until('it is registered', async () => (await registrations()) === 1);
  phone.secrets.set('login', JSON.stringify({ ...savedLogin(phone), stage: 'expired', endReason: 'token_expired' }));
  phone = await phone.restart();
  await logIn(phone, server, server.token('oda', { tenant: 'org-2' }));
  await phone.until('the registration is removed', async () => (await registrations()) === 0);
});
