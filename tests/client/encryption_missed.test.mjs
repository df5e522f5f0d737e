// Checks that a key which did not reach a member is sent again.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MISSED_MAX } from '../../web/client/encryption/device/missed.js';
import { createUserKeys } from '../../web/client/encryption/node.js';
import { until } from '../lib/cluster.mjs';
import { deviceRows, nativeDeviceOf } from './lib/encryption/devices.mjs';
import { sessionOf } from './lib/encryption/format.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import {
  createGroup,
  deliver,
  deviceOf,
  eventuallyReads,
  fillMailbox,
  readHistory,
  recoveryKeyOf,
  Site,
} from './lib/encryption/site.mjs';

const recordsOf = (client) => deviceRows(client).list('missed');

function eventsOf(client) {
  const events = [];
  client.on('missedKeys', ({ users, state }) => void events.push(`${state} ${users}`));
  return events;
}

test('a member reads the messages from before the first login, and the sender reports the wait', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const events = eventsOf(ann);
  const chat = await createGroup(ann, { user: 'bob' });
  const sent = await deliver(ann, chat, 'one');
  await deliver(ann, chat, 'two');
  assert.deepEqual(events, ['waiting bob']);

  await eventuallyReads(await site.login('bob'), chat, ['one', 'two']);
  await until('the sender is done', () => events.length > 1);
  assert.deepEqual([events, await recordsOf(ann)], [['waiting bob', 'sent bob'], []]);
  await ann.close();
  assert.deepEqual(await readHistory(await site.login('bob'), chat), ['one', 'two']);
  const backedUp = site.requests.filter(({ type }) => type === 'keys.backup').flatMap(({ keys }) => keys);
  assert.deepEqual([...new Set(backedUp.map(({ session }) => session))], [sessionOf(await site.stored('ann', sent))]);
});

test('a restarted sender without a backup gives many sessions to a member who has only a dehydrated device', async (t) => {
  const site = await Site.up(t);
  let ann = await site.login('ann', { recoveryKey: false });
  const chat = await createGroup(ann, { user: 'bob' });
  const texts = Array.from({ length: 32 }, (_, i) => `session ${i}`); // more than one attempt sends
  for (const [i, text] of texts.entries()) {
    await ann.addMembers(chat, [`absent${i}`]);
    await deliver(ann, chat, text);
  }
  await ann.close();
  assert.equal((await recordsOf(ann)).length, texts.length);
  await createUserKeys({ url: site.url, user: 'bob', token: () => site.server.token('bob') }, recoveryKeyOf('bob'));

  ann = await site.login('ann', { recoveryKey: false, rows: ann.rows });
  assert.deepEqual(await ann.firstMissedKeys, { chat, users: ['bob'], state: 'sent' });
  await ann.close();
  assert.deepEqual(await readHistory(await site.login('bob'), chat), texts);
});

test('a key that a full mailbox refused is sent when there is room', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob'], { recoveryKey: false });
  const events = eventsOf(ann);
  const chat = await createGroup(ann, bob);
  const device = await deviceOf(bob);
  await bob.close();
  await fillMailbox(ann, chat, 'bob', device);
  await deliver(ann, chat, 'hello');
  assert.deepEqual(events, ['waiting bob']);
  await eventuallyReads(await site.login('bob', { recoveryKey: false, rows: bob.rows }), chat, ['hello']);
});

test('flushKeys() resolves when each missed key has been sent or has failed once more', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const events = eventsOf(ann);
  for (const user of ['bob', 'cat', 'absent']) await deliver(ann, await createGroup(ann, { user }), 'hello');
  for (const user of ['bob', 'cat'])
    await createUserKeys({ url: site.url, user, token: () => site.server.token(user) }, recoveryKeyOf(user));
  await ann.encryption.flushKeys();
  assert.deepEqual(events.filter((event) => !event.startsWith('waiting')).sort(), ['sent bob', 'sent cat']);
});

test('a sender stops polling an abandoned device, also after a restart, until that device returns', async (t) => {
  const site = await Site.up(t);
  const [first, bob] = await site.logins(['ann', 'bob'], { recoveryKey: false });
  const older = await createGroup(first, { user: 'cat' });
  await deliver(first, older, 'polled last');
  const [chat, device] = [await createGroup(first, bob), await deviceOf(bob)];
  await bob.close();
  await fillMailbox(first, chat, 'bob', device);
  await deliver(first, chat, 'one');
  for (let i = 0; i < 3; i++) await first.encryption.flushKeys();
  await first.close();
  await createUserKeys({ url: site.url, user: 'cat', token: () => site.server.token('cat') }, recoveryKeyOf('cat'));

  site.requests.length = 0;
  const ann = await site.login('ann', { recoveryKey: false, rows: first.rows });
  assert.deepEqual(await ann.firstMissedKeys, { chat: older, users: ['cat'], state: 'sent' });
  assert.ok(!site.requests.some((request) => request.type.startsWith('keys.') && request.chat === chat));
  await deliver(ann, chat, 'two');
  await eventuallyReads(await site.login('bob', { recoveryKey: false, rows: bob.rows }), chat, ['one', 'two']);
});

test("another implementation can resend its own key, but cannot displace another sender's", async (t) => {
  const site = await Site.up(t);
  const [ann, eve] = [await site.login('ann'), await OlmPeer.register(await site.wire('eve'))];
  const chat = await createGroup(ann, eve, { user: 'bob' });
  const session = sessionOf(await site.stored('ann', await deliver(ann, chat, 'from ann')));
  await eve.send(chat, { body: 'from eve' });
  await ann.close();

  const bob = await site.login('bob');
  const { key, proof } = eve.lastKey(chat);
  const renamed = { key: { ...key, session_id: session }, proof: proof.replace(key.session_id, session) };
  const bytes = Buffer.concat([
    Buffer.from(key.session_key, 'base64').subarray(0, -32),
    Buffer.from(session, 'base64'),
  ]);
  const forged = { ...renamed, key: { ...renamed.key, session_key: bytes.toString('base64') } };
  for (const keys of [[renamed, forged, null], 7, [{ key, proof }]]) await eve.resend(chat, 'bob', keys);
  await eventuallyReads(bob, chat, ['<no_key>', 'from eve']);
  await site.login('ann', { rows: ann.rows });
  await eventuallyReads(bob, chat, ['from ann', 'from eve']);
});

test('a sender delivers what it can before it leaves, reports the rest, and continues after its return', async (t) => {
  const site = await Site.up(t);
  const [owner, first] = await site.logins(['owner', 'ann']);
  const chat = await createGroup(owner, first, { user: 'bob' }, { user: 'cat' });
  await deliver(first, chat, 'hello');
  await first.close();
  const bob = await site.login('bob');

  const ann = site.client('ann', { rows: first.rows });
  const events = eventsOf(ann);
  await ann.connect();
  await ann.leave(chat);
  await until('the rest is reported', () => events.some((event) => event.startsWith('dropped')));
  assert.deepEqual(events, ['sent bob', 'dropped cat']);
  await eventuallyReads(bob, chat, ['hello']);

  const cat = await site.login('cat');
  await owner.addMembers(chat, ['ann']);
  await eventuallyReads(cat, chat, ['hello']);
  await until('the sender is done', () => events.length > 3);
  assert.deepEqual(events.slice(2), ['waiting cat', 'sent cat']);
});

// Returns two chats whose message Bob cannot read. Their senders are offline.
async function unreadableChats(site, options) {
  const senders = await site.logins(['ann', 'cat']);
  const chats = [];
  for (const sender of senders) {
    chats.push((await deliver(sender, await createGroup(sender, { user: 'bob' }), 'late')).chat);
    await sender.close();
  }
  const bob = await site.login('bob', options);
  for (const chat of chats) await eventuallyReads(bob, chat, ['<no_key>']);
  // Until its first round of refetching has ended, a native device treats the placeholders as older than its key file.
  if (nativeDeviceOf(bob)) await until('the round has ended', async () => (await deviceRows(bob).list('tracked'))[0]);
  await bob.close();
  return { ann: senders[0], bob, chats };
}

// Unlike eventuallyReads(), this does not fetch the message itself.
const shows = (client, chat, body) => until(`the chat shows ${body}`, () => client.chat(chat)?.last?.body === body);

test('a restarted device fetches an unreadable chat again only when its key arrives', async (t) => {
  const site = await Site.up(t);
  const { ann, bob, chats } = await unreadableChats(site);
  site.requests.length = 0;
  const restarted = await site.login('bob', { rows: bob.rows });
  await site.login('ann', { rows: ann.rows });
  await shows(restarted, chats[0], 'late');
  const fetched = site.requests.filter(({ type, by }) => type === 'history' && by === 'bob').map(({ chat }) => chat);
  assert.deepEqual([...new Set(fetched)], [chats[0]]);
});

test('a key that another device has backed up is found, and its refetch survives a restart', async (t) => {
  const site = await Site.up(t);
  const { ann, bob, chats } = await unreadableChats(site);
  const other = await site.login('bob');
  await site.login('ann', { rows: ann.rows });
  await shows(other, chats[0], 'late');
  await site.login('bob'); // a login empties the dehydrated device

  const interrupted = site.client('bob', { rows: bob.rows });
  const asked = new Promise((done) => {
    interrupted.delay = ({ type }) => type === 'history' && new Promise(() => done());
  });
  await Promise.all([interrupted.connect(), asked]);
  await interrupted.close();
  await shows(await site.login('bob', { rows: bob.rows }), chats[0], 'late');
});

test('a message that an earlier release has stored without its key becomes readable', async (t) => {
  const site = await Site.up(t);
  const { ann, bob, chats } = await unreadableChats(site);
  await deviceRows(bob).clear('wanted', 'tracked');
  const upgraded = await site.login('bob', { rows: bob.rows });
  await site.login('ann', { rows: ann.rows });
  await shows(upgraded, chats[0], 'late');
});

test('the oldest missed key is dropped and reported at the limit', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const chat = await createGroup(ann, { user: 'bob' });
  await deliver(ann, chat, 'oldest');
  await ann.close();
  const [row] = await recordsOf(ann);
  const later = { ...row, atMs: Date.now(), at_ms: Date.now(), to: [{ user: 'cat', identity: '' }] };
  await deviceRows(ann).put(
    Array.from({ length: MISSED_MAX }, (_, i) => [`missed/${chat}/${i}`, { ...later, session: `${i}` }]),
  );
  const restarted = await site.login('ann', { rows: ann.rows });
  assert.deepEqual(await restarted.firstMissedKeys, { chat, users: ['bob'], state: 'dropped' });
  await until('the record is deleted', async () => (await recordsOf(ann)).length === MISSED_MAX);
});
