// Runs the last SDK version that had no channel support against the current server. That SDK must keep working in
// direct chats and groups when it receives channel notices, and when a group is converted to a channel. The SDK of the
// previous release must also be able to continue from the current SDK's storage.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { tempDir, until } from '../lib/cluster.mjs';
import { previousCommit } from '../lib/versions.mjs';
import { Real } from './lib/real.mjs';

const COMMIT = 'd5a4e5972dbb3bf99f07df5ab0efa6835faf1ac1';
const skip = spawnSync('git', ['cat-file', '-e', COMMIT]).status !== 0 && `this clone lacks the commit ${COMMIT}`;

async function oldSdk(commit = COMMIT) {
  const dir = tempDir('old-sdk');
  execFileSync('tar', ['-x', '-C', dir], { input: execFileSync('git', ['archive', commit, 'web/client']) });
  return (await import(pathToFileURL(`${dir}/web/client/node.js`).href)).Client;
}

test('the SDK of the previous release ends up with the text of a stream', { skip }, async (t) => {
  const real = await Real.up();
  const bob = real.client('bob', {}, await oldSdk(previousCommit()));
  const ann = await real.enter('ann');
  t.after(() => Promise.all([ann.close(), bob.close()]).then(() => real.stop()));
  await bob.connect();
  await bob.live();
  const { chat } = await ann.stream({ to: 'bob' }, ['one ', 'two']);
  await until('bob has the text', () => bob.chat(chat)?.last?.body === 'one two');
  assert.equal(bob.chat(chat).unread, 1);
});

test('the SDK of the previous release removes a caption while it changes the metadata', { skip }, async (t) => {
  const real = await Real.up();
  const bob = real.client('bob', {}, await oldSdk(previousCommit()));
  t.after(() => bob.close().then(() => real.stop()));
  await bob.connect();
  const { chat, seq } = await bob.send({ to: 'ann', body: 'caption', attachments: [{ ref: 'photo' }] });
  await bob.edit(chat, seq, '', { metadata: { sold: true } });
  const { body, metadata } = (await bob.getChat(chat)).last;
  assert.deepEqual([body, metadata], [undefined, { sold: true }]);
});

test('an SDK without channels survives notices and conversions', { skip }, async (t) => {
  const real = await Real.up();
  const bob = real.client('bob', {}, await oldSdk());
  const ann = await real.enter('ann');
  t.after(async () => {
    await Promise.all([ann.close(), bob.close()]);
    await real.stop();
  });
  await bob.connect();
  await bob.live();
  const problems = [];
  bob.on('error', (error) => problems.push(error));
  const hears = (text) =>
    until(
      `bob receives "${text}"`,
      () => bob.told.includes(text),
      20000,
      () => bob.told.join(),
    );
  const names = () => bob.chats.map(({ title }) => title).sort();

  const { chat: kept } = await ann.createGroup('kept', ['bob']);
  const { chat: converted } = await ann.createGroup('converted', ['bob']);
  await ann.send({ chat: converted, body: 'before' });
  const { chat: news } = await ann.createChannel('news', ['bob']);
  await ann.send({ chat: news, body: 'unseen', mentions: ['bob'] });
  await ann.convert(converted, 'channel');
  await ann.send({ chat: converted, body: 'unseen', mentions: ['bob'] });
  await ann.send({ chat: kept, body: 'in the group' });
  await ann.send({ to: 'bob', body: 'direct' });
  await hears('in the group');
  await hears('direct');
  await hears('removed');
  await bob.send({ chat: kept, body: 'reply' });
  await hears('reply');

  assert.deepEqual([...bob.told].sort(), [
    'before',
    'created',
    'created',
    'direct',
    'in the group',
    'removed',
    'reply',
  ]);
  assert.deepEqual(names(), ['ann', 'converted', 'kept']);
  const { role, unread, mentions } = bob.chats.find(({ title }) => title === 'converted');
  assert.deepEqual({ role, unread, mentions }, { role: 'none', unread: 1, mentions: 0 }, 'only "before" is unread');
  assert.deepEqual(problems, []);

  await ann.convert(converted, 'group');
  await ann.send({ chat: converted, body: 'a group again' });
  await hears('a group again');
  await hears('added');
  assert.equal(bob.chats.find(({ title }) => title === 'converted').role, 'member');
});

test('the SDK of the previous release continues from the storage of this one', { skip }, async (t) => {
  const real = await Real.up();
  const file = `${tempDir('storage')}/bob`;
  const [ann, current] = [await real.enter('ann'), await real.enter('bob', { file })];
  const clients = [ann, current];
  t.after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await real.stop();
  });
  await ann.send({ to: 'bob', body: 'before' });
  await until('bob has the first message', () => current.told.includes('before'));
  await current.close();
  await ann.send({ to: 'bob', body: 'meanwhile' });

  const previous = real.client('bob', { file }, await oldSdk(previousCommit()));
  clients.push(previous);
  await previous.connect();
  await until('bob has the second message', () => previous.told.includes('meanwhile'));
  assert.deepEqual(previous.told, ['meanwhile']);
  assert.equal(previous.chats[0].unread, 2);
});

test('an SDK without timers that was offline deletes a disappeared message', { skip }, async (t) => {
  const real = await Real.up();
  const [file, Old] = [`${tempDir('old-timer')}/rows`, await oldSdk()];
  const ann = await real.enter('ann');
  let bob = real.client('bob', { file }, Old);
  t.after(() => Promise.all([ann.close(), bob.close()]).then(() => real.stop()));
  await bob.connect();
  await bob.live();
  const { chat } = await ann.createGroup('brief', ['bob']);
  await ann.setRules(chat, { disappearS: 5 });
  await ann.send({ chat, body: 'secret' });
  await until('bob has it', () => bob.told.includes('secret'));
  await bob.close();
  await until('it disappears', () => ann.chat(chat).last.deleted);
  bob = real.client('bob', { file }, Old);
  await bob.connect();
  await until('bob deletes it', () => bob.chat(chat)?.last.deleted);
  assert.doesNotMatch(JSON.stringify(await bob.history(chat)), /secret/);
});
