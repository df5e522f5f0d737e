// Runs the guides' JavaScript samples against a real server. The tests of the other SDKs compile theirs.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { threads } from '../../web/client/threads/index.js';
import { until } from '../lib/cluster.mjs';
import { guideSamples } from '../lib/guide_samples.mjs';
import { Real } from './lib/real.mjs';

/** @param {string} code */
const functionsIn = (code) => code.match(/(?<=^[@\w][^(\n]* )\w+(?=\()/gm);

let real;
before(async () => {
  real = await Real.up((data) => ({ PARLEY_MEDIA_DIR: `${data}/media`, PARLEY_MEDIA_FREE_MIN_MIB: '1' }));
});
after(() => real.stop());

/** Returns the samples' functions, what they have printed, and a connected client for each user. */
async function setUp(t, ...users) {
  const code = guideSamples('JavaScript');
  const printed = [];
  const samples = new Function('console', `${code} return { ${functionsIn(code)} };`)({ log: (x) => printed.push(x) });
  const clients = await Promise.all(users.map((user) => real.enter(user)));
  t.after(() => Promise.all(clients.map((client) => client.close())));
  return [samples, printed, ...clients];
}

test('each sample exists for all client SDKs', () => {
  for (const label of ['Swift', 'Kotlin', 'Dart'])
    assert.deepEqual(functionsIn(guideSamples(label)), functionsIn(guideSamples('JavaScript')), label);
});

test('the samples for messages send, receive and page', async (t) => {
  const [samples, printed, ann, bob] = await setUp(t, 'ann', 'bob');
  samples.printMessages(bob);
  await samples.suggestLunch(ann);
  await until('bob has both messages', () => printed.length === 2);
  assert.deepEqual(printed.splice(0), ['ann: Lunch at noon?', 'ann: Or at one.']);

  const { id: chat } = await until('bob has the chat', () => bob.directWith('ann'));
  assert.equal(await samples.printPage(bob, chat, 2), undefined);
  assert.deepEqual(printed, ['ann: Lunch at noon?']);
});

test('the sample for groups lets only admins post', async (t) => {
  const [samples, , eve, dan] = await setUp(t, 'eve', 'dan');
  const chat = await samples.setUpGroup(eve);
  const { members } = await eve.members(chat);
  assert.equal(members.map(({ user, role }) => `${user} ${role}`).join(), 'bob admin,cat member,dan member,eve owner');
  await assert.rejects(dan.send({ chat, body: 'pizza?' }), { name: 'denied' });
});

test('the samples for channels show earlier and new posts', async (t) => {
  const [samples, printed, oda, sue] = await setUp(t, 'oda', 'sue');
  await samples.watchChannel(sue, await samples.startChannel(oda));
  assert.ok(printed.find(Array.isArray).includes('We open at nine.'));
  const { id: chat } = await until('sue has the channel', () => sue.chats[0]);
  await oda.send({ chat, body: 'The doors are open.' });
  await until('sue has the new post', () => printed.includes('The doors are open.'));
});

test('the samples for files send a file and load it', async (t) => {
  const [samples, , fay, gil] = await setUp(t, 'fay', 'gil');
  const { chat } = await fay.createGroup('plans', ['gil']);
  await samples.sendDocument(fay, chat, new Blob(['%PDF'], { type: 'application/pdf' }));
  await until('gil has the message', () => gil.told.includes('The plan'));
  const { messages } = await gil.history(chat);
  assert.equal(await (await samples.loadDocument(gil, messages.at(-1))).text(), '%PDF');
});

test('the samples for threads reply, and show the active threads', async (t) => {
  const [samples, printed] = await setUp(t);
  const [hal, ida] = await Promise.all(['hal', 'ida'].map((user) => real.enter(user, { threads })));
  t.after(() => Promise.all([hal.close(), ida.close()]));
  const { chat } = await hal.createGroup('team', ['ida']);
  await samples.answerInThread(ida, chat, (await hal.send({ chat, body: 'Who takes the release?' })).seq);
  await until('hal has an unread thread', () => hal.threadUnread.threads === 1);
  await samples.printActiveThreads(hal, chat);
  assert.deepEqual(printed, [['Who takes the release?', 'On it']]);
  assert.equal(hal.threadUnread.threads, 0);
});
