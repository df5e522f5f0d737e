// Runs the JavaScript SDKs of earlier releases against the current server, and on the current SDK's storage. The last
// version without channels must also keep working when it receives channel notices, and when a group is converted.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { tempDir, until } from '../lib/cluster.mjs';
import { assertBackendCompatible, BACKENDS } from '../sdk/lib/backends.mjs';
import { assertCompatible } from '../sdk/lib/exchange.mjs';
import { needs, oldBackends, oldClient, oldDriver, RELEASES, releasesWith } from '../sdk/lib/releases.mjs';
import { Real } from './lib/real.mjs';

const BEFORE_CHANNELS = 'd5a4e5972dbb3bf99f07df5ab0efa6835faf1ac1';
const ALL_RELEASES = { '0.1.0': '35c4deb34a8ac138156b4a4c9da61ecd4c73f31e', ...RELEASES };

const oldSdk = async (commit) => (await import(pathToFileURL(`${oldClient(commit)}/node.js`).href)).Client;

for (const [release, commit] of Object.entries(RELEASES))
  test(`the SDK of ${release} agrees with this server`, needs(commit), (t) =>
    assertCompatible(t, oldDriver(commit, 'javascript')),
  );

for (const [release, commit] of releasesWith('backend'))
  test(`the server SDK of ${release} works with this server`, needs(commit), (t) =>
    assertBackendCompatible(t, BACKENDS.node(oldBackends(commit))),
  );

for (const [release, commit] of Object.entries(ALL_RELEASES)) {
  test(`the SDK of ${release} ends up with the text of a stream`, needs(commit), async (t) => {
    const real = await Real.up();
    const bob = real.client('bob', {}, await oldSdk(commit));
    const ann = await real.enter('ann');
    t.after(() => Promise.all([ann.close(), bob.close()]).then(() => real.stop()));
    await bob.connect();
    await bob.live();
    const { chat } = await ann.stream({ to: 'bob' }, ['one ', 'two']);
    await until('bob has the text', () => bob.chat(chat)?.last?.body === 'one two');
    assert.equal(bob.chat(chat).unread, 1);
  });

  test(`the SDK of ${release} removes a caption while it changes the metadata`, needs(commit), async (t) => {
    const real = await Real.up();
    const bob = real.client('bob', {}, await oldSdk(commit));
    t.after(() => bob.close().then(() => real.stop()));
    await bob.connect();
    const { chat, seq } = await bob.send({ to: 'ann', body: 'caption', attachments: [{ ref: 'photo' }] });
    await bob.edit(chat, seq, '', { metadata: { sold: true } });
    const { body, metadata } = (await bob.getChat(chat)).last;
    assert.deepEqual([body, metadata], [undefined, { sold: true }]);
  });

  test(`the SDK of ${release} continues from the storage of this one`, needs(commit), async (t) => {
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

    const previous = real.client('bob', { file }, await oldSdk(commit));
    clients.push(previous);
    await previous.connect();
    await until('bob has the second message', () => previous.told.includes('meanwhile'));
    assert.deepEqual(previous.told, ['meanwhile']);
    assert.equal(previous.chats[0].unread, 2);
  });
}

test('an SDK without channels survives notices and conversions', needs(BEFORE_CHANNELS), async (t) => {
  const real = await Real.up();
  const bob = real.client('bob', {}, await oldSdk(BEFORE_CHANNELS));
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

test('an SDK without timers that was offline deletes a disappeared message', needs(BEFORE_CHANNELS), async (t) => {
  const real = await Real.up();
  const [file, Old] = [`${tempDir('old-timer')}/rows`, await oldSdk(BEFORE_CHANNELS)];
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
