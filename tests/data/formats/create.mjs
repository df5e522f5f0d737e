// Creates a data set with an old version of parley: format-N.tar.gz and format-N.json in this folder. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create.mjs FORMAT [COMMIT]
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sleep, tempDir } from '../../lib/cluster.mjs';
import { offload } from '../../lib/cold.mjs';
import { writeFeatures, writeHistory } from '../../lib/level10.mjs';
import * as v11 from '../../lib/level11.mjs';
import * as v12 from '../../lib/level12.mjs';
import * as v13 from '../../lib/level13.mjs';
import * as v14 from '../../lib/level14.mjs';
import * as v15 from '../../lib/level15.mjs';
import * as v16 from '../../lib/level16.mjs';
import { ACCOUNT, post, readUser, Session, USERS } from '../../lib/old_data.mjs';
import { readRows } from '../../lib/rows.mjs';
import { startServer } from '../../lib/server.mjs';
import { archive, checkpointWritten, hasLevel } from './archive.mjs';

const format = Number(process.argv[2]);
assert.ok(format >= 2, 'usage: PARLEY=OLD_BINARY node tests/data/formats/create.mjs FORMAT [COMMIT]');
const extended = format >= 3; // format 3 adds edits, reactions, per-user state, accounts and revocation
const output = fileURLToPath(new URL(['format', ...process.argv.slice(2)].join('-'), import.meta.url));
// From level 16, open sign-up forbids messages to unregistered users, so it is on only for the second half.
const accounts = { CLUSTER_ACCOUNTS: hasLevel(16) ? 'known' : 'on' };
const settings = {
  ...(extended && accounts),
  ...(hasLevel(11) && { MEDIA_FREE_MIN_MIB: 1 }),
  ...(hasLevel(16) && v16.LONG_PERIODS),
};

// A relative data path keeps the temporary directory's name out of the files.
const cwd = tempDir('old-data');
const server = await startServer({
  cwd,
  data: 'data',
  settings,
  ready: ({ output }) => output.includes('parley is up'),
});

const sessions = {};
let writes = 0;
const write = (user, type, fields) => sessions[user].request(type, { client_msg_id: `m-${++writes}`, ...fields });
const send = (user, target, body) => write(user, 'send', { ...target, body });

async function connectAll() {
  for (const user of USERS) sessions[user] = await Session.open(server, user, 'laptop');
}

function closeAll() {
  for (const session of Object.values(sessions)) session.close();
}

// Writes the first messages. Bob's phone acks them and goes offline.
async function writeFirstHalf() {
  const phone = await Session.open(server, 'bob', 'phone');
  const request = { to: 'bob', client_msg_id: 'first', body: 'Hello, Bob' };
  const ack = await sessions.ann.request('send', request);
  const direct = ack.chat;
  await send('bob', { to: 'ann' }, 'Grüße, 你好, 👋');
  const { chat: group } = await write('ann', 'chat.create', {
    name: 'Lunch',
    members: ['bob', 'cat', 'dan'],
    history: 'from_join',
  });
  const { seq } = await send('cat', { chat: group }, 'Pizza?');
  const { era, inbox_seq } = await phone.frame('the last entry', (frame) => frame.chat === group && frame.seq === seq);
  phone.connection.send(JSON.stringify({ type: 'ack', inbox_seq }));
  await phone.request('read', { chat: direct, seq: 2 });
  phone.close();
  return { direct, group, cursor: { era, inbox_seq }, sent: { request, ack } };
}

async function writeSecondHalf({ direct, group }) {
  const chat = group;
  await write('ann', 'chat.add', { chat, members: ['eve'] });
  const { seq } = await send('eve', { chat }, 'I cannot see the earlier messages');
  await write('ann', 'chat.remove', { chat, members: ['cat'] });
  await write('ann', 'chat.update', { chat, name: 'Dinner' });
  await send('dan', { chat }, 'Cat cannot see this');
  await write('dan', 'chat.leave', { chat });
  await sessions.ann.request('profile', { name: 'Ann Example' });
  // For a text of more than 512 bytes, the inbox row stores a reference instead of a copy.
  await send('ann', { chat: direct }, Array.from({ length: 300 }, (_, i) => `Line ${i} of a long text.`).join('\n'));
  await send('ann', { chat }, 'Eight o’clock');
  await send('cat', { to: 'dan' }, 'Unread');
  await sessions.bob.request('read', { chat, seq });
  await sessions.ann.request('read', { chat: direct, seq: 2 });
}

async function writeChangesAndState({ direct, group }) {
  const chat = group;
  const { seq } = await send('ann', { chat }, 'A tpyo');
  await write('ann', 'message.edit', { chat, seq, body: 'A typo' });
  await write('bob', 'message.react', { chat, seq, reaction: '👍' });
  await write('ann', 'message.pin', { chat, seq });
  await write('eve', 'send', { chat, body: 'A reply', reply_to: seq, mentions: ['bob'] });
  const mistake = await send('ann', { chat: direct }, 'Wrong chat');
  await write('ann', 'message.delete', { chat: direct, seq: mistake.seq });
  await write('ann', 'chat.role', { chat, user: 'bob', role: 'admin' });
  await sessions.ann.request('chat.pin', { chat });
  await sessions.ann.request('contact.add', { user: 'bob', name: 'Bobby' });
  await sessions.bob.request('draft', { chat, body: 'Not sent yet' });
  await sessions.cat.request('chat.archive', { chat });
  await sessions.dan.request('block', { user: 'eve' });
  await sessions.eve.request('settings', { hide_read: true });
}

// Creates an account and revokes the tokens of its device `lost`.
async function writeAccount() {
  const { token } = await post(server, 'account.create', { ...ACCOUNT, device: 'lost' });
  assert.equal((await post(server, 'account.logout', { device: 'lost' }, token)).type, 'done');
}

const level13 = hasLevel(13) ? { key: v13.addFamily(server.data), histories: [], features: [] } : undefined;
const level14 = hasLevel(14) ? { key: v14.addPlan(server.data), features: [] } : undefined;
const level15 = hasLevel(15) ? { key: level14.key, features: [] } : undefined;
if (level13) {
  await server.restart();
  for (const tag of ['before', 'after']) level13.histories.push(await v13.writeHistory(server, level13.key, tag));
}
// Offload first, because a device that has not received an offloaded message resyncs.
const level10 = hasLevel(10) ? { histories: [], features: [] } : undefined;
if (level10) {
  for (const tag of ['before', 'after']) level10.histories.push(await writeHistory(server, tag));
  assert.ok((await offload(server)) > 0);
}
await connectAll();
const { cursor, sent, ...chats } = await writeFirstHalf();
closeAll();
const level11 = hasLevel(11) ? { key: v11.makeKey(server.data), features: [] } : undefined;
const level16 = hasLevel(16) ? { key: level11.key, features: [], versions: [] } : undefined;
if (level16) {
  await v16.assertPeriodsInEffect(join(server.data, 'store1'));
  Object.assign(settings, v16.SHORTER_PERIODS);
  Object.assign(server.settings, settings, (await v16.Journal.start({ isDown: true })).settings);
  await server.restart();
  await v16.assertPeriodsPending(server);
  level16.features = await v16.writeForDataSet(server, level16.key);
  level16.versions.push(await v16.writeVersions(server, 'old'));
}
if (level15) {
  level15.features = await v15.writeForDataSet(server, level15.key);
  level15.badMessage = await v15.writeBadMessage(server, 'old');
  await server.kill('SIGTERM');
  v15.spoil(join(server.data, 'store1'), level15.badMessage);
  await server.start();
  await v15.findBadMessage(server, level15.badMessage);
}
if (level14) {
  level14.features = await v14.writeForDataSet(server, level14.key);
  await checkpointWritten();
}
await server.restart(extended ? { CLUSTER_ACCOUNTS: 'on' } : {}); // a restart makes LevelDB flush its log to a table file
await connectAll();
await writeSecondHalf(chats);
if (extended) {
  await writeChangesAndState(chats);
  await writeAccount();
}
const last = await send('ann', { chat: chats.group }, 'The last message');
for (const user of ['ann', 'bob', 'eve'])
  await sessions[user].frame(
    'the last entry',
    (frame) => frame.inbox_seq && frame.chat === last.chat && frame.seq === last.seq,
  );
closeAll();
if (hasLevel(16)) await server.restart();
// The first read advances delivery receipts. Read once now, so that all later reads return the same responses.
for (const user of USERS) await readUser(server, user, extended);
if (level11) {
  level11.features.push(await v11.writeFeatures(server, level11.key, 'old'));
  await v11.assertFeatures(server, level11.features[0]);
  await v11.assertOwnsStores(server);
}
const level12 = hasLevel(12) ? { key: level11.key, features: [] } : undefined;
if (level12) {
  level12.features.push(await v12.writeFeatures(server, level12.key, 'old'));
  await v12.assertFeatures(server, level12.features[0]);
}
if (level13) {
  level13.features.push(await v13.writeFeatures(server, level13.key, 'old'));
  await v13.assertFeatures(server, level13.features[0]);
}
level10?.features.push(await writeFeatures(server, 'old')); // last, so that its stream is still open
await sleep(3000);
assert.equal((await server.kill('SIGTERM')).code, 0);
if (level13) v13.assertOffloaded(join(server.data, 'store1'), level13.histories);
if (level14) {
  const store = join(server.data, 'store1');
  for (const features of level14.features) v14.assertInTables(store, features);
  assert.ok(v14.hasSearchJournal(readRows(store)), 'a checkpoint has emptied the search journal; run this again');
}
if (level15) v15.assertFindingStored(join(server.data, 'store1'), level15.badMessage);
if (level16) assert.equal(v16.countCopies(readRows(join(server.data, 'store1')), level16.versions[0]), 4);
archive(server.data, `${output}.tar.gz`);

// Record the responses after archiving, so that the old and the current version both start from the archived files.
await server.start();
const users = {};
for (const user of USERS) users[user] = await readUser(server, user, extended);
const phone = await Session.open(server, 'bob', 'phone', { cursor });
assert.deepEqual(phone.ofType('resync'), []);
const offline = { user: 'bob', device: 'phone', cursor, entries: phone.ofType('message') };
phone.close();
for (const history of level13?.histories ?? []) {
  await v13.assertHistory(server, history);
  await v13.assertDeduplicated(server, history);
}
for (const features of level14?.features ?? []) await v14.assertFeatures(server, features);
for (const features of level15?.features ?? []) await v15.assertFeatures(server, features);
for (const features of level16?.features ?? []) await v16.assertFeatures(server, features);
await server.stop();
const levels = { level10, level11, level12, level13, level14, level15, level16 };
const set = { extended, settings, chats, sent, offline, users, ...levels };
writeFileSync(`${output}.json`, `${JSON.stringify(set, null, 1)}\n`);
