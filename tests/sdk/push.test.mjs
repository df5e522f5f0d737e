// Push handlers and logout of each phone SDK, against a real server and a mock of APNs.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { payloadOf } from '../../sdk/conformance/runner/phone.mjs';
import { Client } from '../../web/client/offline/node.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { apns, dir, environment, fcm, Gateway } from '../push/lib.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { newId, Phone } from './lib/push_phone.mjs';

// The settings for actions, from the guide.
const GUIDE = readFileSync('docs/guides/push.md', 'utf8');
const [, dataOnly, styles] = /### Actions.*?fcm_data_only = (\d).*?```json\n(.*?)```/s.exec(GUIDE);
const actions = { styles_file: join(dir, 'push-styles.json'), fcm_data_only: dataOnly };
writeFileSync(actions.styles_file, styles);

const gateway = await Gateway.open(() => ({ body: { access_token: 'a' } }));
const push = Object.entries(environment({ ...apns(gateway), ...fcm(gateway), ...actions })).filter(([name]) =>
  name.startsWith('PARLEY_PUSH_'),
);
const settings = {
  ...Object.fromEntries(push),
  EDGE_RATE: 10000,
  EDGE_ENCRYPT_CHATS: 'anyone',
  CLUSTER_TENANTS: 'default other',
};
const current = await startServer({ settings });
after(async () => {
  await current.stop();
  gateway.close();
});

async function repliesArriveAfterAKill(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  await phone.app.call('background', {});
  phone.setNetwork('down');
  const peer = newId();
  const { chat, seq } = await phone.request('send', { to: phone.user, body: 'question' }, peer);
  const { body } = await until('APNs has the notification', () =>
    gateway.requests.find(({ path }) => path.endsWith(phone.pushToken)),
  );
  const payload = JSON.parse(body);
  for (const [i, text] of ['one', 'two'].entries()) {
    if (i > 0) phone.app.begin('push_read', { payload });
    phone.app.begin('push_reply', { payload, body: text });
    await phone.app.call('foreground', {});
    await phone.app.shows({ pending: Array(i + 1).fill({}) });
  }
  await phone.app.call('push_reply', { payload, body: 'three' }); // returns once it is stored
  await phone.app.kill();
  const later = await phone.request('send', { chat, body: 'later' }, peer);
  phone.setNetwork('up');
  await phone.launch();
  await phone.app.shows({ pending: [], chats: [{ read_seq: seq, last: { body: 'three' } }] });
  const { messages } = await phone.request('history', { chat, after: later.seq });
  assert.deepEqual(
    messages.map((message) => message.body),
    ['one', 'two', 'three'],
  );
}

async function handlerActsOnline(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  const peer = newId();
  const { chat, seq, ts_ms } = await phone.request('send', { to: phone.user, body: 'question' }, peer);
  // A read mark covers the messages up to the SDK's estimate of the server's time, which lags by the welcome's delay.
  await until('the question is older than that delay', () => Date.now() - ts_ms > phone.loginMs);
  const payload = payloadOf(phone.device, chat);
  await phone.app.shows({ chats: [{ chat }] }); // a notification follows the inbox entry
  assert.deepEqual(await phone.app.call('push_read', { payload }), { done: true });
  await phone.app.shows({ chats: [{ read_seq: seq }] });
  const reply = () => phone.app.call('push_reply', { payload, body: 'answer', client_msg_id: 'm1' });
  assert.deepEqual([(await reply()).seq, (await reply()).seq], [seq + 1, seq + 1]);

  const secret = await phone.request('chat.create', { name: 'Secret', members: [phone.user], encrypted: true }, peer);
  await phone.app.shows({ chats: [{ encrypted: true }, {}] });
  const refusals = { encryption_required: payloadOf(phone.device, secret.chat), not_found: payloadOf('other', chat) };
  for (const [error, refused] of Object.entries(refusals))
    await assert.rejects(phone.app.call('push_reply', { payload: refused, body: error }), new RegExp(error));
  await phone.app.shows({ pending: Object.keys(refusals).map((error) => ({ body: error, error })) });
}

async function fetchReturnsUnread(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  const peer = newId();
  const { chat } = await phone.request('chat.create', { name: 'Team', members: [], history: 'all' }, peer);
  const say = (body, user = peer) => phone.request('send', { chat, body }, user);
  const expect = async (...bodies) => {
    const found = await phone.app.call('push_fetch', { payload: payloadOf(phone.device, chat) });
    assert.deepEqual(
      [found.chat.unread ?? 0, ...(found.messages ?? []).map(({ body }) => body)],
      [bodies.length, ...bodies],
    );
  };
  await say('before joining');
  await phone.request('chat.add', { chat, members: [phone.user] }, peer);
  await say('answered');
  await phone.app.shows({ chats: [{ chat }] });
  await expect('answered');
  const own = await say('answer', phone.user);
  await phone.request('message.delete', { chat, seq: own.seq });
  await expect();
  const [read, deleted, hidden] = [await say('read'), await say('deleted'), await say('hidden'), await say('new')];
  await phone.request('read', { chat, seq: read.seq });
  await phone.request('message.delete', { chat, seq: deleted.seq }, peer);
  await phone.request('message.delete', { chat, seq: hidden.seq, for_me: true });
  await phone.request('message.react', { chat, seq: read.seq, reaction: '👍' });
  await expect('new');
  const agent = current.command('token', phone.user, '--agent', 'Calendar', '--send');
  await current.call(agent, 'send', { chat, body: 'by an agent', client_msg_id: newId() });
  const found = await phone.app.call('push_fetch', { payload: payloadOf(phone.device, chat) });
  assert.deepEqual([found.chat.unread, found.messages.map(({ body }) => body)], [2, ['new']]);
  await phone.request('chat.leave', { chat });
  await expect();
}

async function handlerReplacesRejectedToken(t, command) {
  const phone = await Phone.start(t, command, current);
  const { chat } = await phone.request('send', { to: phone.user, body: 'question' }, newId());
  await phone.app.shows({ chats: [{ chat }] });
  const forged = current.token(phone.user).replace(/[^.]*$/, 'A'.repeat(43));
  await phone.launch(forged, phone.port, { PARLEY_FRESH_TOKEN: current.token(phone.user) });
  const { messages } = await phone.app.call('push_fetch', { payload: { chat_id: chat } });
  assert.equal(messages[0].body, 'question');
}

async function logoutNeedsNoToken(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  assert.deepEqual([await phone.logOutOffline(), await phone.finishLogout()], ['pending', 'pending']);
  phone.setNetwork('portal');
  assert.deepEqual([await phone.finishLogout(), await phone.devices()], ['pending', [phone.device]]);
  phone.setNetwork('up');
  assert.deepEqual([await phone.finishLogout(), await phone.devices()], ['done', []]);
  phone.setNetwork('down');
  assert.equal(await phone.finishLogout(), 'done');
}

async function endPushKeepsTheData(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  phone.setNetwork('down');
  phone.app.begin('send', { to: newId(), body: 'kept' });
  await phone.app.shows({ pending: [{ body: 'kept' }] });
  await phone.app.close();
  assert.deepEqual([await phone.endPush(), await phone.devices()], ['pending', [phone.device]]);
  phone.setNetwork('up');
  assert.deepEqual([await phone.endPush(), await phone.devices()], ['done', []]);
  phone.setNetwork('down');
  assert.equal(await phone.endPush(), 'done');

  phone.setNetwork('up');
  await phone.launch();
  await phone.app.shows({ chats: [{ last: { body: 'kept' } }] });
  await phone.register(); // with the spent secret, this would fail
  assert.equal(await phone.logOutOffline(), 'pending');
  phone.setNetwork('up');
  assert.deepEqual([await phone.endPush(), await phone.devices()], ['done', []]);
}

async function nextClientFinishesLogout(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  await phone.logOutOffline();
  phone.setNetwork('up');
  await phone.launch('expired');
  await until('the registration is removed', async () => (await phone.devices()).length === 0);
}

// Both addresses lead to one server, so a token that is sent to the first address removes the registration.
async function tokenStaysWithItsServer(t, command) {
  const phone = await Phone.start(t, command, current);
  const isRemoved = async () => (await phone.devices()).length === 0;
  await phone.register();
  await phone.logOutOffline();
  phone.setNetwork('no_secrets');
  await phone.launch(current.token(phone.user), phone.otherPort);
  // The client tries at its start and on each connection, so the third attempt follows one with a live session.
  await until('the client has tried three times', async () => {
    await phone.app.shows({ live: true });
    if (phone.refusedSecrets >= 3 || (await isRemoved())) return true;
    if (phone.refusedSecrets === 2) phone.setNetwork('no_secrets'); // ends the connection
    return false;
  });
  assert.deepEqual(await phone.devices(), [phone.device]);
  await phone.launch();
  await until('a login at the first address removes the registration', isRemoved);
}

async function handlerRefusesAnotherTenant(t, command) {
  const phone = await Phone.start(t, command, current);
  const other = current.token(phone.user, { tenant: 'other' });
  const { frame } = await current.call(other, 'send', { to: newId(), body: 'question', client_msg_id: newId() });
  await phone.launch(other);
  await phone.app.shows({ connection_error: 'wrong_user' });
  const payload = { chat_id: frame.chat };
  for (const method of ['push_fetch', 'push_read', 'push_reply'])
    await assert.rejects(phone.app.call(method, { payload, body: 'answer' }), /wrong_user/);
  await phone.launch();
  await phone.app.shows({ live: true, pending: [] });
}

// In the other tenant, the removal would succeed without an effect, and the device would forget the logout.
async function logoutStaysWithItsTenant(t, command) {
  const phone = await Phone.start(t, command, current);
  await phone.register();
  await phone.logOutOffline();
  phone.setNetwork('no_secrets');
  await phone.launch(current.token(phone.user, { tenant: 'other' }));
  await until('the client has tried three times', async () => {
    await phone.app.shows({ live: true });
    if (phone.refusedSecrets === 2) phone.setNetwork('no_secrets'); // ends the connection
    return phone.refusedSecrets >= 3;
  });
  await phone.app.kill();
  phone.setNetwork('up');
  assert.deepEqual([await phone.finishLogout(), await phone.devices()], ['done', []]);
}

async function repairKeepsTenant(t, command) {
  const phone = await Phone.start(t, command, current);
  const { file } = phone.app;
  await phone.app.close();
  rmSync(`${file}.shared`, { recursive: true }); // the handlers' directory knows the tenant too
  writeFileSync(file, readFileSync(file).fill(7, 8192, 12288)); // the third page is the index
  await phone.launch(current.token(phone.user, { tenant: 'other' }));
  await phone.app.shows({ connection_error: 'wrong_user' });
  assert.ok(existsSync(`${file}.damaged`));
}

test("with the guide's settings, both platforms get payloads that allow actions", async (t) => {
  const user = newId();
  const clients = {};
  for (const platform of ['apns', 'fcm']) {
    const client = new Client({ url: current.url, user, token: () => current.token(user) });
    t.after(() => client.close());
    await client.connect();
    await client.registerPush({ platform, token: platform === 'apns' ? user : `fcm:${user}` });
    clients[platform] = client;
  }
  const { frame } = await current.call(current.token('bob'), 'send', { to: user, body: 'hi', client_msg_id: newId() });
  const received = async (matches) =>
    JSON.parse((await until('a notification', () => gateway.requests.find(matches))).body);
  const apple = await received(({ path }) => path.endsWith(user));
  const { message } = await received(({ body }) => body.includes(`"token":"fcm:${user}"`));
  assert.deepEqual([apple.aps.category, message.apns.payload.aps.category], ['MESSAGE', 'MESSAGE']);
  assert.deepEqual([message.notification, message.android.notification], [undefined, undefined]);
  assert.deepEqual(await clients.apns.resolvePush(apple), { chat: frame.chat });
  assert.deepEqual(await clients.fcm.resolvePush(message.data), { chat: frame.chat });
});

const TESTS = {
  'replies to a notification from flight mode survive a kill, and later messages stay unread': repliesArriveAfterAKill,
  'a handler reads and replies once, and a refused reply stays in pending': handlerActsOnline,
  'a notification fetches only the unread messages': fetchReturnsUnread,
  'a handler replaces a rejected token': handlerReplacesRejectedToken,
  'a logout after an offline start is done only when the registration is removed': logoutNeedsNoToken,
  'the next client finishes a logout without logging in': nextClientFinishesLogout,
  "an unfinished logout never gets a token that is meant for another server's address": tokenStaysWithItsServer,
  'a handler refuses the token of another tenant, and stores no reply': handlerRefusesAnotherTenant,
  'after a logout, another tenant can use the storage, but not finish that logout': logoutStaysWithItsTenant,
};

for (const [sdk, build] of Object.entries(DRIVERS)) {
  let command;
  describe(`the ${sdk} SDK`, { concurrency: 2 }, () => {
    if (sdk !== 'javascript')
      test(`${sdk}: a repaired database keeps its tenant`, async (t) =>
        repairKeepsTenant(t, await (command ??= build())));
    if (sdk !== 'kotlin')
      test(`${sdk}: endPush ends the notifications without a token, and the user can return`, async (t) =>
        endPushKeepsTheData(t, await (command ??= build())));
    for (const [name, run] of Object.entries(TESTS)) {
      test(`${sdk}: ${name}`, async (t) => run(t, await (command ??= build())));
    }
  });
}
