// Content behind a pending conversion, in the plain client. The conformance scenarios cover the offline client.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowOf } from '../../web/client/mutations.js';
import { Drafts } from '../../web/client/react/drafts.js';
import { until } from '../lib/cluster.mjs';
import { needs, oldClient, PREVIOUS, RELEASES } from '../sdk/lib/releases.mjs';
import { Site } from './lib/encryption/site.mjs';

const FAILED = { name: 'encryption_required' };
const FILE = Buffer.from('secret');

async function start(t, policy, options) {
  const site = await Site.up(t, { EDGE_ENCRYPT_CHATS: policy, MEDIA_FREE_MIN_MIB: 1 });
  const ann = site.client('ann', { lazy: true, ...options });
  await ann.connect();
  await ann.live();
  const { chat } = await ann.send({ to: 'bob', body: 'hello' });
  await until('the message has arrived', () => ann.pending.length === 0);
  const sent = (type) => site.requests.filter((frame) => frame.type === type);
  return { site, ann, chat, sent };
}

// Delays the client's requests of one type until the returned function is called.
function hold(client, type) {
  let release;
  const released = new Promise((done) => (release = done));
  client.delay = (frame) => frame.type === type && released;
  return release;
}

test('an upload is encrypted unless its transfer began before the conversion', async (t) => {
  const { ann, chat, sent } = await start(t, 'anyone');
  const release = hold(ann, 'upload');
  const earlier = ann.upload({ chat }, FILE);
  await until('the first upload has asked for a link', () => sent('upload').length > 0);
  const converting = ann.encryptChat(chat);
  const later = [ann.upload({ chat }, FILE), ann.upload({ to: 'bob' }, FILE)];
  await converting;
  release();
  for (const { key } of await Promise.all([earlier, ...later])) assert.ok(key);
});

test('behind a rejected conversion, an upload fails', async (t) => {
  const { site, ann, chat, sent } = await start(t, 'backend');
  const release = hold(ann, 'chat.rules');
  ann.encryptChat(chat);
  const failing = [{ chat }, { to: 'bob' }].map((where) => assert.rejects(ann.upload(where, FILE), FAILED));
  const controller = new AbortController();
  const aborted = ann.upload({ chat }, FILE, { signal: controller.signal });
  await ann.upload({ to: 'cat' }, FILE);
  controller.abort();
  await assert.rejects(aborted, { name: 'AbortError' });
  assert.equal(sent('upload').length, 1);
  release();
  await Promise.all(failing);

  ann.encryptChat(chat);
  await assert.rejects(ann.upload({ chat }, FILE), FAILED);
  assert.equal(sent('upload').length, 1);
  assert.doesNotMatch(JSON.stringify(site.requests), /fallback/i);
});

test('a local draft keeps later drafts on the device until one is empty, also after a restart', async (t) => {
  const { site, ann, chat, sent } = await start(t, 'backend');
  await Promise.allSettled([ann.encryptChat(chat), ann.saveDraft(chat, 'secret', 0)]);
  await ann.close();
  await ann.connect();
  await ann.saveDraft(chat, 'secret too');
  await site.server.call(site.server.token('ann'), 'chat.pin', { chat });
  await until("the server has reported the chat's state", () => ann.chat(chat).pinned);
  assert.equal(ann.chat(chat).draft, 'secret too');
  await ann.saveDraft(chat, '');
  await ann.saveDraft(chat, 'public');
  assert.deepEqual(
    sent('draft').flatMap(({ body }) => body || []),
    ['public'],
  );
});

test('useDraft() does not save the text typed behind a conversion that has failed since', async (t) => {
  const { ann, chat, sent } = await start(t, 'backend');
  const drafts = new Drafts(ann);
  drafts.subscribe(() => {});
  for (const [place, type, convert] of [
    [{ chat }, 'chat.rules', () => ann.encryptChat(chat)],
    [{ to: 'cat' }, 'chat.create', () => ann.createDirect('cat', { encrypted: true })],
  ]) {
    const release = hold(ann, type);
    const converting = convert();
    await until('the conversion is pending', () => sent(type).length > 0);
    drafts.write(place, { text: 'secret' });
    release();
    await assert.rejects(converting);
    const { chat: id } = await ann.send({ ...place, body: 'public' });
    drafts.flush(place);
    await ann.pinChat(id); // queues behind a draft
    assert.deepEqual([sent('draft'), drafts.get(place).text], [[], 'secret']);
  }
});

test('without the option `encryption`, a running stream and a raw request fail with a conversion', async (t) => {
  const { ann, chat, sent } = await start(t, 'backend', { isPlain: true });
  const stream = (text) => {
    async function* pieces() {
      const release = hold(ann, 'chat.rules');
      ann.encryptChat(chat);
      setTimeout(release, 200);
      yield text;
    }
    return ann.stream({ chat }, pieces());
  };
  await assert.rejects(stream('secret'), FAILED);
  assert.doesNotMatch(JSON.stringify(sent('stream.append')), /secret/);
  ann.encryptChat(chat);
  await assert.rejects(ann.request('send', { chat, body: 'secret', clientMsgId: 'two' }), FAILED);
});

test('a stream ends if a conversion has failed between two pieces', async (t) => {
  const { ann, chat, sent } = await start(t, 'backend');
  async function* pieces() {
    await assert.rejects(ann.encryptChat(chat));
    yield 'secret';
  }
  await assert.rejects(ann.stream({ chat }, pieces()), FAILED);
  assert.doesNotMatch(JSON.stringify(sent('stream.append')), /secret/);
});

test('a draft behind a conversion survives a restart, also in a row of release 1.5.0', async (t) => {
  const { site, ann, chat } = await start(t, 'backend');
  await site.server.kill('SIGTERM');
  await until('the client is offline', () => ann.connection.state !== 'online');
  ann.encryptChat(chat);
  ann.saveDraft(chat, 'secret', 0);
  await until('both are stored', () => ann.pending.length === 2);
  const [, row] = await ann.rows.range('o/', 'o0');
  for (const stored of [row, { ...row, error: FAILED, isHeld: true }]) {
    await ann.rows.write({ put: [rowOf(row, stored)] });
    await ann.close();
    await ann.connect();
    assert.equal(ann.chat(chat).draft, 'secret');
    assert.deepEqual(
      ann.pending.map(({ error }) => error),
      [undefined, undefined],
    );
  }
});

test('a method with options works as a callback', async (t) => {
  const { ann, chat } = await start(t, 'anyone');
  await Promise.all([chat].map(ann.encryptChat, ann));
  await ann.saveDraft.bind(ann, chat, '', 0)(new Event('click'));
  await assert.rejects(ann.encryptChat(chat, { plainTextFallback: false }), { name: 'invalid' });
});

test('a message and an edit fail with their conversion', async (t) => {
  const { site, ann, chat } = await start(t, 'backend');
  ann.encryptChat(chat);
  const results = [ann.send({ chat, body: 'secret' }), ann.edit(chat, ann.chat(chat).last.seq, 'secret')];
  await Promise.all(results.map((result) => assert.rejects(result, FAILED)));
  assert.doesNotMatch(JSON.stringify(site.requests), /secret/);
});

test('plaintextFallback may be false, which has no effect, but not true', async (t) => {
  const { site, ann, chat } = await start(t, 'anyone');
  const { seq } = ann.chat(chat).last;
  const calls = [
    (options) => ann.send({ chat, body: 'text', ...options }),
    (options) => ann.edit(chat, seq, 'text', options),
    (options) => ann.editMetadata(chat, seq, { a: 1 }, options),
    (options) => ann.saveDraft(chat, 'text', 0, options),
    (options) => ann.upload({ chat }, FILE, options),
    (options) => ann.stream({ chat, ...options }, ['text']),
    (options) => ann.createDirect('cat', options),
    (options) => ann.encryptChat(chat, options),
  ];
  for (const call of calls) {
    await assert.rejects(call({ plaintextFallback: true }), { name: 'invalid', message: /Fallback must be false/ });
    await call({ plaintextFallback: false });
  }
  assert.doesNotMatch(JSON.stringify(site.requests), /plaintext_?fallback/i);
});

async function importOld(commit) {
  const folder = oldClient(commit);
  return { ...(await import(`${folder}/client.js`)), ...(await import(`${folder}/engine.js`)) };
}

// Leaves a conversion, a message and a draft in the storage.
async function queueBehindConversion(client, chat) {
  hold(client, 'chat.rules');
  client.encryptChat(chat);
  client.send({ chat, body: 'secret' });
  client.saveDraft(chat, 'secret');
  await until('they are stored', async () => (await client.rows.range('o/', 'o0')).length >= 2);
  await until('the draft is stored', () => client.chat(chat).draft === 'secret');
}

for (const [writer, reader] of [
  ['1.5.0', 'this release'], // its rows do not say which conversion a message is behind
  [PREVIOUS.release, 'this release'],
  ['this release', PREVIOUS.release],
]) {
  const release = writer === 'this release' ? reader : writer;
  const commit = RELEASES[release];
  test(`content that ${writer} has queued fails with its conversion in ${reader}`, needs(commit), async (t) => {
    const classes = { [release]: (await importOld(commit)).BaseClient };
    const { site, ann, chat } = await start(t, 'backend', { isPlain: true, Client: classes[writer] });
    await queueBehindConversion(ann, chat);
    await site.server.kill('SIGTERM');
    await until('the client is offline', () => ann.connection.state !== 'online');
    await ann.close();
    const next = site.client('ann', { isPlain: true, rows: ann.rows, Client: classes[reader] });
    await next.connect();
    const later = assert.rejects(next.send({ chat, body: 'secret too' }), FAILED);
    await site.server.start();
    await later;
    await next.saveDraft(chat, 'secret too');
    assert.deepEqual(
      next.pending.map(({ error }) => error?.name),
      [FAILED.name, FAILED.name],
    );
    assert.doesNotMatch(JSON.stringify(site.requests), /secret/);
  });
}

test(`a leader tab of ${PREVIOUS.release} withholds the content of this release`, needs(PREVIOUS.commit), async (t) => {
  const { Engine } = await importOld(PREVIOUS.commit);
  const createEngine = (options) => new Engine(options);
  const { site, ann, chat } = await start(t, 'backend', { isPlain: true, createEngine });
  ann.encryptChat(chat);
  const results = [
    ann.send({ chat, body: 'secret' }),
    ann.upload({ chat }, FILE),
    ann.request('send', { chat, body: 'secret', clientMsgId: 'one' }),
  ];
  await Promise.all(results.map((result) => assert.rejects(result, FAILED)));
  assert.doesNotMatch(JSON.stringify(site.requests), /secret|"upload"/);
});
