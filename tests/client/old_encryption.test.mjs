// A browser with encrypted chats continues from the IndexedDB of each release. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { deserialize } from 'node:v8';
import { gunzipSync } from 'node:zlib';
import { callApi } from '../lib/api.mjs';
import { until } from '../lib/cluster.mjs';
import { hasSdk, needs, oldClient, PREVIOUS, RELEASES, releasesWith, startSavedServer } from '../sdk/lib/releases.mjs';
import { ENCRYPTED, sessionOf } from './lib/encryption/format.mjs';
import { indexedClient } from './lib/encryption/indexed_client.mjs';
import { createGroup, deliver, deviceOf, readHistory, SETTINGS, Site } from './lib/encryption/site.mjs';
import { createDatabase } from './lib/indexeddb.mjs';

/** Restores a release's databases. Returns what its set records, and its server, which is down. */
async function restore(release) {
  const { databases, ...saved } = deserialize(gunzipSync(readFileSync(`tests/data/sdk/${release}/indexeddb.gz`)));
  globalThis.indexedDB = new IDBFactory();
  for (const database of databases) await createDatabase(database);
  const server = await startSavedServer(release, { settings: SETTINGS });
  await server.kill('SIGTERM');
  return { ...saved, server };
}

// Eve runs the SDK in `folder`, and Max runs today's.
async function assertContinues(t, release, folder) {
  const { chat, devices, server } = await restore(release);
  const [eve, max] = [await indexedClient(folder, server, 'eve'), await indexedClient('web/client', server, 'max')];
  t.after(() => Promise.all([eve.close(), max.close()]).then(() => server.stop()));
  assert.deepEqual([eve.chat(chat).encrypted, eve.pending.map(({ fields }) => fields.body)], [true, ['unsent']]);
  assert.deepEqual(await readHistory(eve, chat), ['from eve', 'from max']);

  let resyncs = 0;
  for (const client of [eve, max]) client.on('reset', () => void resyncs++);
  await server.start();
  await until('both have the unsent message', () => eve.received.length >= 2 && max.received.length >= 1);
  await deliver(max, chat, 'new', eve, max);
  for (const client of [eve, max]) {
    assert.deepEqual(await readHistory(client, chat), ['from eve', 'from max', 'missed', 'unsent', 'new']);
    assert.equal(await deviceOf(client), devices[client.user]);
  }
  if (hasSdk(release, 'drafts')) assert.equal(max.chat(chat).draft, 'draft');
  assert.equal(resyncs, 0, 'both resume from their cursors');
  await eve.send({ to: 'ann', body: 'a chat without encryption also works' });
}

for (const release of Object.keys(RELEASES))
  test(`the SDK continues from the rows and keys of ${release}`, (t) => assertContinues(t, release, 'web/client'));

for (const [release] of releasesWith('conversions')) {
  async function startKim(t) {
    const { server, converted: chat } = await restore(release);
    const kim = await indexedClient('web/client', server, 'kim');
    t.after(() => kim.close().then(() => server.stop()));
    const ask = async (type, fields) => (await callApi(server, server.token('kim'), type, fields)).frame;
    const sent = async () => (await ask('history', { chat })).messages.filter(({ kind }) => kind === 'text');
    const pendingOf = (wanted) => kim.pending.find(({ type }) => type === wanted);
    async function goOnline() {
      await server.start();
      kim.networkChanged();
      await kim.live();
    }
    return { kim, chat, sent, pendingOf, goOnline };
  }

  test(`the message that ${release} has queued behind a conversion is encrypted`, async (t) => {
    const { kim, chat, sent, goOnline } = await startKim(t);
    await goOnline();
    await until('the outbox is sent', () => kim.pending.length === 0);
    assert.deepEqual(
      (await sent()).map(({ content_type }) => content_type),
      [ENCRYPTED],
    );
    assert.deepEqual([await readHistory(kim, chat), kim.chat(chat).draft], [['behind'], 'secret']);
  });

  test(`a message of ${release} fails if its conversion is cancelled`, async (t) => {
    const { kim, sent, pendingOf, goOnline } = await startKim(t);
    assert.equal(await kim.cancel(pendingOf('chat.rules').id), true);
    await goOnline();
    const { name } = await until('the message fails', () => pendingOf('send')?.error);
    assert.deepEqual([name, await sent()], ['encryption_required', []]);
  });

  test(`a message that ${release} has never transmitted can be cancelled`, async (t) => {
    const { chat, server } = await restore(release);
    const eve = await indexedClient('web/client', server, 'eve');
    t.after(() => eve.close().then(() => server.stop()));
    assert.equal(await eve.cancel(eve.pending[0].id), true);
    await server.start();
    eve.networkChanged();
    await deliver(eve, chat, 'new', eve);
    assert.deepEqual(await readHistory(eve, chat), ['from eve', 'from max', 'missed', 'new']);
  });
}

const { release, commit } = PREVIOUS;

test(`the SDK of ${release} exchanges encrypted messages with this one`, needs(commit), (t) =>
  assertContinues(t, release, oldClient(commit)),
);

test(`a key that is sent late does not disturb the SDK of ${release}`, needs(commit), async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const chat = await createGroup(ann, { user: 'late' });
  await deliver(ann, chat, 'early');
  const resent = ann.once('missedKeys');
  const late = await indexedClient(oldClient(commit), site.server, 'late');
  t.after(() => late.close());
  assert.equal((await resent).state, 'sent');
  await deliver(late, chat, 'from the old SDK', ann);
  await deliver(ann, chat, 'from the new SDK', late);
});

test(`the SDK of ${release} reads a kept session, and ends it after a downgrade`, needs(commit), async (t) => {
  globalThis.indexedDB = new IDBFactory();
  const { server } = await Site.up(t);
  const old = oldClient(commit);
  const bob = await indexedClient(old, server, 'bob');
  t.after(() => bob.close());
  await bob.encryption.loaded();
  const chat = await createGroup(bob, { user: 'ann' });
  const sessions = [];
  for (const folder of ['web/client', 'web/client', old, 'web/client']) {
    const ann = await indexedClient(folder, server, 'ann', folder === old ? {} : { keepSessions: true });
    const { seq } = await deliver(ann, chat, 'hello', bob).finally(() => ann.close());
    const { frame } = await callApi(server, server.token('bob'), 'history', { chat });
    sessions.push(sessionOf(frame.messages.find((message) => message.seq === seq)));
  }
  assert.deepEqual(
    sessions.map((session) => sessions.indexOf(session)),
    [0, 0, 2, 3],
  );
});

// A tab loads cipher.js when it takes over the engine, which may happen after an upgrade of the server.
test(`an open tab of ${release} can load this cipher`, needs(RELEASES[release]), (t) => {
  const folder = oldClient(RELEASES[release]);
  const filter = (path) => !path.endsWith('encryption/index.js');
  cpSync('web/client/encryption', join(folder, 'encryption'), { recursive: true, filter });
  return assertContinues(t, release, folder);
});
