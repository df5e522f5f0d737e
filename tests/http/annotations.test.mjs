// Tests annotations: patches by a key with `admin`, the list `patched_keys`, and what former members see.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { startServer } from '../lib/server.mjs';

const TRANSLATIONS = 'parley.translations';
let server, admin, plainKey;

before(async () => {
  server = await startServer({ settings: { EDGE_STREAM_MESSAGES: 'anyone' } });
  admin = server.command('key', 'make', 'admin', '--rights', 'read,send,manage,admin');
  plainKey = server.command('key', 'make', 'plain', '--rights', 'read,send,as');
  await server.restart();
});
after(() => server.stop());

const attempt = async (token, type, fields) =>
  (await server.call(token, type, { client_msg_id: randomUUID(), ...fields })).frame;

async function call(token, type, fields) {
  const frame = await attempt(token, type, fields);
  assert.notEqual(frame.type, 'error', frame.message);
  return frame;
}

const as = (user, type, fields) => call(server.token(user), type, fields);
const patchOf = ({ chat, seq }, metadata_patch, more) => ({ chat, seq, metadata_only: true, metadata_patch, ...more });
const patch = (...args) => call(admin, 'message.edit', patchOf(...args));
const read = async (user, { chat, seq }) => (await as(user, 'history', { chat })).messages.find((m) => m.seq === seq);
const newGroup = async (owner, ...members) => (await as(owner, 'chat.create', { members })).chat;

test('an admin key annotates the message of an author who has left, in a closed chat', async () => {
  const chat = await newGroup('ann', 'bob');
  const sent = await as('bob', 'send', { chat, body: 'Hello', metadata: { own: 1 } });
  await as('bob', 'chat.leave', { chat });
  await as('ann', 'chat.rules', { chat, post: 'owner' });
  const edit = await patch(sent, { [TRANSLATIONS]: { de: 'Hallo' }, 'quote"d': 1 });

  const message = await read('ann', sent);
  assert.deepEqual(message.metadata, { own: 1, [TRANSLATIONS]: { de: 'Hallo' }, 'quote"d': 1 });
  assert.deepEqual([message.sender, message.patched_keys, message.unedited], ['bob', [TRANSLATIONS, 'quote"d'], true]);
  const entry = await read('ann', edit);
  assert.deepEqual([entry.sender, entry.metadata_only, entry.patched_keys], ['app', true, message.patched_keys]);
});

test('a former member keeps the text and its quotes, without later annotations', async () => {
  const chat = await newGroup('ann', 'bob');
  const sent = await as('ann', 'send', { chat, body: 'needle', metadata: { own: 1 } });
  const reply = await as('ann', 'send', { chat, body: 'reply', reply_to: sent.seq });
  await as('bob', 'chat.leave', { chat });
  await patch(sent, { state: 'later' });

  const { body, metadata, patched_keys, unedited } = await read('bob', sent);
  assert.deepEqual([body, metadata, patched_keys, unedited], ['needle', { own: 1 }, undefined, true]);
  assert.equal((await read('bob', reply)).quote.body, 'needle');

  await as('ann', 'message.edit', { chat, seq: sent.seq, body: 'secret' });
  await patch(sent, { state: 'even later' });
  assert.doesNotMatch(JSON.stringify(await as('bob', 'history', { chat })), /secret|later/);
});

test('an edit removes the translations and keeps other annotations, and a late translation fails', async () => {
  const chat = await newGroup('ann', 'bob');
  const sent = await as('bob', 'send', { chat, body: 'first' });
  await patch(sent, { [TRANSLATIONS]: { de: 'erster' } }, { if_text_seq: sent.seq });
  await patch(sent, { state: 1 }, { if_text_seq: sent.seq });
  const edit = await as('bob', 'message.edit', { chat, seq: sent.seq, body: 'second' });
  const edited = await read('ann', sent);
  assert.deepEqual([edited.metadata, edited.patched_keys, edited.unedited], [{ state: 1 }, ['state'], undefined]);

  const translation = { [TRANSLATIONS]: { de: 'zweiter' } };
  const late = await attempt(admin, 'message.edit', patchOf(sent, translation, { if_text_seq: sent.seq }));
  assert.equal(late.name, 'conflict');
  assert.match(late.message, /^if_text_seq/);
  await patch(sent, { ...translation, state: null }, { if_text_seq: edit.seq });
  const translated = await read('ann', sent);
  assert.deepEqual([translated.patched_keys, translated.unedited], [[TRANSLATIONS], undefined]);
});

test('a sender cannot forge an annotation', async () => {
  const chat = await newGroup('ann', 'bob');
  const card = { 'parley.buttons': [{ id: 'yes', label: 'Yes' }] };
  const bob = server.token('bob');
  assert.equal((await attempt(bob, 'send', { chat, body: 'x', metadata_patch: card })).name, 'denied');
  const sent = await as('bob', 'send', { chat, body: 'Pay?', metadata: card });
  assert.equal((await read('ann', sent)).patched_keys, undefined);
  assert.equal((await attempt(bob, 'message.edit', patchOf(sent, card))).name, 'denied');

  await patch(sent, card);
  const forward = await as('bob', 'send', { chat, forward: { chat, seq: sent.seq } });
  assert.equal((await read('ann', forward)).patched_keys, undefined);
});

test('a user cannot edit a message with buttons or an outcome, but the backend can', async () => {
  const chat = await newGroup('gus', 'hal');
  const gus = server.token('gus');
  for (const card of [{ 'parley.buttons': [{ id: 'yes', label: 'Yes' }] }, { 'parley.outcome': 'Approved' }]) {
    const sent = await as('gus', 'send', { chat, body: 'Sell 1', metadata: card });
    const at = { chat, seq: sent.seq };
    await as('gus', 'message.edit', { ...at, body: 'Sell 10' }); // her own key of that name is no annotation
    await patch(sent, card);
    const approved = await read('hal', sent);
    for (const [token, fields] of [
      [gus, { body: 'Sell 10000' }],
      [gus, { body: 'Sell 10000', metadata: {} }],
      [gus, { metadata: { amount: 10000 } }],
      [plainKey, { as: 'gus', moderated: true, body: 'Sell 10000' }],
    ]) {
      const { name, message } = await attempt(token, 'message.edit', { ...at, ...fields });
      assert.equal(name, 'denied');
      assert.match(message, /buttons or an outcome/);
    }
    assert.deepEqual(await read('hal', sent), approved);

    await call(plainKey, 'message.edit', { ...at, as: 'gus', body: 'Sell 11' });
    await call(server.token('gus', { app: true }), 'message.edit', { ...at, body: 'Sell 12' });
    await patch(sent, { 'parley.buttons': null, 'parley.outcome': null });
    await as('gus', 'message.edit', { ...at, body: 'Sell 13' });
  }
});

test('a user cannot continue a stream that has an outcome', async () => {
  const chat = await newGroup('ida', 'hal');
  const { seq } = await as('ida', 'send', { chat, stream: true });
  const first = { chat, seq, index: 1, text: 'Sell 10' };
  await as('ida', 'stream.append', first);
  const metadata_patch = { 'parley.outcome': 'Approved' };
  await call(plainKey, 'stream.append', { as: 'ida', chat, seq, index: 2, metadata_patch });
  await as('ida', 'stream.append', first); // a retry
  const denied = await attempt(server.token('ida'), 'stream.append', { chat, seq, index: 3, text: '000' });
  assert.match(denied.message, /buttons or an outcome/);
  await as('ida', 'stream.finish', { chat, seq });
  assert.equal((await read('hal', { chat, seq })).body, 'Sell 10');
});

test("a user's metadata leaves the annotations alone, and a backend's replaces them", async () => {
  const chat = await newGroup('jan', 'hal');
  const sent = await as('jan', 'send', { chat, body: 'Hello', metadata: { own: 1 } });
  const annotations = { flag: 'spam', [TRANSLATIONS]: { de: 'Hallo' } };
  await patch(sent, annotations);
  async function edit(token, fields) {
    await call(token, 'message.edit', { chat, seq: sent.seq, ...fields });
    const { metadata, patched_keys } = await read('hal', sent);
    return [metadata, patched_keys];
  }
  const [jan, keys] = [server.token('jan'), Object.keys(annotations)];
  for (const flag of ['fine', null]) {
    assert.deepEqual(await edit(jan, { metadata: { flag, other: null } }), [{ ...annotations, other: null }, keys]);
  }
  assert.deepEqual(await edit(jan, { metadata: {} }), [annotations, keys]);
  assert.deepEqual(await edit(jan, { body: 'Bye', metadata: { own: 2 } }), [{ flag: 'spam', own: 2 }, ['flag']]);
  assert.deepEqual(await edit(plainKey, { as: 'jan', metadata: { own: 3 } }), [{ own: 3 }, undefined]);
});

test('full metadata leaves room for full annotations, which a forward then omits', async () => {
  const full = (key) => ({ [key]: 'x'.repeat(8192 - JSON.stringify({ [key]: '' }).length) });
  const chat = await newGroup('kim', 'lou');
  const sent = await as('kim', 'send', { chat, body: 'Hello', metadata: full('own') });
  const forward = async () => read('kim', await as('lou', 'send', { chat, forward: { chat, seq: sent.seq } }));
  await patch(sent, full('note'));
  assert.deepEqual((await read('lou', sent)).metadata, { ...full('own'), ...full('note') });
  assert.match((await attempt(admin, 'message.edit', patchOf(sent, { a: 1 }))).message, /exceeds the limit of 8192/);
  assert.deepEqual((await forward()).metadata, full('own'));

  await as('kim', 'message.edit', { chat, seq: sent.seq, body: 'Bye', metadata: full('other') });
  assert.deepEqual((await read('lou', sent)).metadata, { ...full('other'), ...full('note') });
  await patch(sent, { note: 1, other: null });
  assert.deepEqual((await forward()).metadata, { note: 1 });
});

test("a key without `admin` annotates only its user's messages, also when it sends them", async () => {
  const chat = await newGroup('ann', 'bot');
  const fields = { as: 'bot', chat, body: 'Deploy?', metadata: { own: 1 }, metadata_patch: { state: 'open' } };
  const message = await read('ann', await call(plainKey, 'send', fields));
  assert.deepEqual([message.metadata, message.patched_keys], [{ own: 1, state: 'open' }, ['state']]);
  assert.equal(message.edited_ms, undefined);
  const other = await as('ann', 'send', { chat, body: 'mine' });
  assert.equal((await attempt(plainKey, 'message.edit', patchOf(other, { a: 1 }, { as: 'bot' }))).name, 'denied');

  const large = { ...fields, metadata: { a: 'x'.repeat(5000) }, metadata_patch: { b: 'x'.repeat(5000) } };
  assert.deepEqual(Object.keys((await read('ann', await call(plainKey, 'send', large))).metadata), ['a', 'b']);
});

test('polls and forwards can be annotated, but open streams cannot', async () => {
  const chat = await newGroup('ann', 'bob');
  const poll = await as('bob', 'send', { chat, body: 'Tea?\n1 Yes\n2 No', poll: { options: 2 } });
  const text = await as('bob', 'send', { chat, body: 'text' });
  const forward = await as('ann', 'send', { chat, forward: { chat, seq: text.seq } });
  await Promise.all([patch(poll, { a: 1 }), patch(forward, { a: 1 })]);
  assert.equal((await read('ann', poll)).poll.options, 2);
  assert.equal((await read('bob', forward)).forwarded.sender, 'bob');

  const stream = await as('bob', 'send', { chat, stream: true });
  assert.equal((await attempt(admin, 'message.edit', patchOf(stream, { a: 1 }))).name, 'denied');
  await as('bob', 'stream.append', { chat, seq: stream.seq, index: 1, text: 'done' });
  await as('bob', 'stream.finish', { chat, seq: stream.seq });
  await patch(stream, { a: 1 });
  assert.equal((await read('ann', stream)).unedited, true);
});

test('a patch causes no unread count, and no mention by a blocked author', async () => {
  const chat = await newGroup('cyd', 'dan', 'eve');
  await as('eve', 'block', { user: 'dan' });
  const sent = await as('dan', 'send', { chat, body: 'hey', mentions: ['eve'] });
  await patch(sent, { a: 1 });
  const last = await as('cyd', 'send', { chat, body: 'last', mentions: ['eve'] });
  const summary = () => as('eve', 'chats').then(({ chats }) => chats?.find((one) => one.chat === chat));
  await server.until('the last mention has arrived', async () => (await summary())?.mentions > 0);
  const { unread, mentions, last: preview } = await summary();
  assert.deepEqual([unread, mentions, preview.seq], [2, 1, last.seq]);
});

test('an edit that sends the metadata back loses the translations too', async () => {
  const sent = await as('ann', 'send', { chat: await newGroup('ann'), body: 'Yes' });
  await patch(sent, { [TRANSLATIONS]: { de: 'Ja' }, other: 1 });
  const { metadata } = await read('ann', sent);
  await as('ann', 'message.edit', { chat: sent.chat, seq: sent.seq, body: 'No', metadata });
  assert.deepEqual((await read('ann', sent)).metadata, { other: 1 });
});

test("an annotation of a stopped stream does not cost its sender's final patch, which applies once", async () => {
  const bot = server.token('bot', { app: true });
  const { chat, seq } = await call(bot, 'send', { chat: await newGroup('ann', 'bot'), stream: true });
  await call(bot, 'stream.append', { chat, seq, index: 1, text: 'Half', metadata_patch: { state: 'busy' } });
  await as('ann', 'stream.stop', { chat, seq });
  await patch({ chat, seq }, { [TRANSLATIONS]: { de: 'Halb' } });
  const finish = () => call(bot, 'stream.finish', { chat, seq, metadata_patch: { state: 'done' } });
  assert.equal((await finish()).patch_ignored, undefined);
  assert.equal((await read('ann', { chat, seq })).metadata.state, 'done');

  await patch({ chat, seq }, { state: null });
  assert.equal((await finish()).patch_ignored, true);
});
