// The SDK on a real server whose cold store is down: recent messages must not wait for old ones.
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir, until } from '../lib/cluster.mjs';
import { offload } from '../lib/cold.mjs';
import { Real } from './lib/real.mjs';

const NO_RETRIES = { timeout: 15000 }; // the SDK retries a query for 30 s
const bodies = ({ messages }) => messages.filter(({ kind }) => kind === 'text').map(({ body }) => body);

test('an outage of the cold store', async (t) => {
  const server = await Real.up();
  const file = join(tempDir('bob'), 'rows');
  let [ann, bob] = await Promise.all([server.enter('ann'), server.enter('bob', { file })]);
  t.after(() => Promise.all([ann.close(), bob.close()]).then(() => server.stop()));
  const { chat } = await ann.createGroup('group', []);
  const { chat: channel } = await ann.request('chat.create', { clientMsgId: 'c', channel: true, members: ['bob'] });
  await until('bob has the channel', () => bob.chat(channel)?.channel);
  await bob.history(channel);
  await bob.close();
  for (const body of ['old one', 'old two', 'recent'])
    for (const to of [chat, channel]) await ann.send({ chat: to, body });
  await ann.close();
  assert.equal(await offload(server), 4);
  const dir = join(server.data, 'cold');
  renameSync(dir, `${dir}.away`);
  [ann, bob] = await Promise.all([server.enter('ann'), server.enter('bob', { file })]);

  await t.test('history returns the recent messages', NO_RETRIES, async () => {
    const page = await ann.history(chat);
    assert.deepEqual([bodies(page), page.hasMore], [['recent'], true]);
  });
  await t.test('a subscriber who missed old posts reads the recent ones', NO_RETRIES, async () => {
    assert.deepEqual(bodies(await bob.history(channel)), ['recent']);
  });
  await t.test('a search reports that it is incomplete', () =>
    until('it skips the old messages', async () => (await ann.searchServer('old')).incomplete),
  );
  await t.test('a new message overtakes edits, which complete in order afterwards', NO_RETRIES, async () => {
    const edits = ['first', 'second'].map((body) => ann.edit(chat, 2, body));
    await ann.send({ chat, body: 'new' });
    renameSync(`${dir}.away`, dir);
    await Promise.all(edits);
    assert.deepEqual(bodies(await ann.history(chat)), ['second', 'old two', 'recent', 'new']);
    assert.deepEqual(Object.keys(await ann.searchServer('old', { chat })), ['messages', 'next']);
  });
});
