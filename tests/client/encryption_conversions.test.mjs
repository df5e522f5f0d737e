// Content behind a pending conversion, in the plain client. The conformance scenarios cover the offline client.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drafts } from '../../web/client/react/drafts.js';
import { until } from '../lib/cluster.mjs';
import { Site } from './lib/encryption/site.mjs';

const PROTECTED = { plaintextFallback: false };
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
  const later = [ann.upload({ chat }, FILE), ann.upload({ to: 'bob' }, FILE, PROTECTED)];
  await converting;
  release();
  for (const { key } of await Promise.all([earlier, ...later])) assert.ok(key);
});

test('behind a rejected conversion, an upload falls back to plaintext unless it is protected', async (t) => {
  const { site, ann, chat, sent } = await start(t, 'backend');
  const release = hold(ann, 'chat.rules');
  ann.encryptChat(chat);
  const plain = ann.upload({ chat }, FILE);
  const failing = assert.rejects(ann.upload({ to: 'bob' }, FILE, PROTECTED), FAILED);
  const controller = new AbortController();
  const aborted = ann.upload({ chat }, FILE, { signal: controller.signal });
  await ann.upload({ to: 'cat' }, FILE, PROTECTED);
  controller.abort();
  await assert.rejects(aborted, { name: 'AbortError' });
  assert.equal(sent('upload').length, 1);
  release();
  await failing;
  assert.equal((await plain).key, undefined);

  ann.encryptChat(chat, PROTECTED);
  await assert.rejects(ann.upload({ chat }, FILE), FAILED);
  assert.equal(sent('upload').length, 2);
  assert.doesNotMatch(JSON.stringify(site.requests), /fallback/i);
});

test('the row of a protected message looks rejected to release 1.3.0', async (t) => {
  const { ann, chat } = await start(t, 'backend');
  const release = hold(ann, 'chat.rules');
  ann.encryptChat(chat);
  const sending = ann.send({ chat, body: 'secret', ...PROTECTED });
  await until('both are stored', () => ann.pending.length === 2);
  const [, { error, fields }] = await ann.rows.range('o/', 'o0');
  assert.deepEqual([error.name, fields, ann.pending[1].error], [FAILED.name, { chat, body: 'secret' }, undefined]);
  release();
  await assert.rejects(sending, FAILED);
});

test('a protected draft keeps later drafts on the device until one is empty, also after a restart', async (t) => {
  const { site, ann, chat, sent } = await start(t, 'backend');
  await Promise.allSettled([ann.encryptChat(chat), ann.saveDraft(chat, 'secret', 0, PROTECTED)]);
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
    drafts.write(place, { text: 'secret', ...PROTECTED });
    release();
    await assert.rejects(converting);
    const { chat: id } = await ann.send({ ...place, body: 'public' });
    drafts.flush(place);
    await ann.pinChat(id); // queues behind a draft
    assert.deepEqual([sent('draft'), drafts.get(place).text], [[], 'secret']);
  }
});

test('without the option `encryption`, a running stream and a raw request wait for a conversion', async (t) => {
  const { ann, chat, sent } = await start(t, 'backend', { isPlain: true });
  const stream = (text, options) => {
    async function* pieces() {
      const release = hold(ann, 'chat.rules');
      ann.encryptChat(chat);
      setTimeout(release, 200);
      yield text;
    }
    return ann.stream({ chat, ...options }, pieces());
  };
  assert.equal((await stream('public')).state, 'finished');
  await assert.rejects(stream('secret', PROTECTED), FAILED);
  assert.doesNotMatch(JSON.stringify(sent('stream.append')), /secret/);
  ann.encryptChat(chat);
  await ann.request('send', { chat, body: 'public', clientMsgId: 'one' });
  ann.encryptChat(chat, PROTECTED);
  await assert.rejects(ann.request('send', { chat, body: 'secret', clientMsgId: 'two' }), FAILED);
});

test('a protected stream ends if a conversion has failed between two pieces', async (t) => {
  const { ann, chat, sent } = await start(t, 'backend');
  async function* pieces() {
    await assert.rejects(ann.encryptChat(chat));
    yield 'secret';
  }
  await assert.rejects(ann.stream({ chat, ...PROTECTED }, pieces()), FAILED);
  assert.doesNotMatch(JSON.stringify(sent('stream.append')), /secret/);
});

test('the row of a draft behind a conversion looks rejected to release 1.3.0', async (t) => {
  const { site, ann, chat } = await start(t, 'backend');
  await site.server.kill('SIGTERM');
  await until('the client is offline', () => ann.connection.state !== 'online');
  ann.encryptChat(chat);
  ann.saveDraft(chat, 'secret', 0, PROTECTED);
  await until('both are stored', () => ann.pending.length === 2);
  assert.equal((await ann.rows.range('o/', 'o0'))[1].error?.name, FAILED.name);
  await ann.close();
  await ann.connect();
  assert.equal(ann.chat(chat).draft, 'secret');
});

test('useDraft() does not give a client of release 1.3.0 the text typed behind a conversion', () => {
  const [saved, chat, place] = [[], { id: 'g:a' }, { chat: 'g:a' }];
  const drafts = new Drafts({
    pending: [{ type: 'chat.rules', fields: { ...place, encrypted: 'on' } }],
    chat: () => chat,
    saveDraft: async (_, text) => void saved.push(text),
  });
  drafts.write(place, { text: 'before the pause' });
  drafts.write(place, { text: 'secret', ...PROTECTED });
  drafts.flush(place);
  assert.deepEqual([saved, drafts.get(place).text], [[], 'secret']);
});

test('a method that had no options in release 1.3.0 still works as a callback', async (t) => {
  const { ann, chat } = await start(t, 'anyone');
  await Promise.all([chat].map(ann.encryptChat, ann));
  await ann.saveDraft.bind(ann, chat, '', 0)(new Event('click'));
  await assert.rejects(ann.encryptChat(chat, { plainTextFallback: false }), { name: 'invalid' });
});
