// Checks the documented wire format against independent code, and against data that an earlier SDK has stored.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { ENCRYPTED, openFile } from './lib/encryption/format.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import { createGroup, readHistory, receive, Site } from './lib/encryption/site.mjs';

test('a libolm peer exchanges messages with the SDK in both directions', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const peer = await OlmPeer.register(await site.wire('olm'));
  const toPeer = async (client, chat) => {
    const sent = await client.send({ chat, body: 'grüß dich 👋', metadata: { order_id: '7' } });
    const stored = await site.stored('olm', sent);
    assert.equal(stored.content_type, ENCRYPTED);
    const { id, from, body, metadata } = await peer.decrypt(stored);
    assert.deepEqual(
      [id, from, body, metadata],
      [stored.client_msg_id, client.user, 'grüß dich 👋', { order_id: '7' }],
    );
  };
  const fromPeer = async (client, chat) => {
    const message = await receive(client, await peer.send(chat, { body: '*你好*', contentType: 'text/markdown' }));
    assert.deepEqual([message.body, message.contentType, message.encrypted], ['*你好*', 'text/markdown', true]);
    assert.ok(!message.unverifiedSender);
  };
  // Each implementation starts one of the two Olm sessions. A new chat for each message advances the ratchet.
  for (const send of [toPeer, fromPeer, toPeer, fromPeer]) await send(ann, await createGroup(ann, peer));
  for (const send of [fromPeer, toPeer, fromPeer, toPeer]) await send(bob, await createGroup(bob, peer));
});

test('independent code decrypts a file and an edit', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const peer = await OlmPeer.register(await site.wire('olm'));
  const chat = await createGroup(ann, peer);
  const attachment = await ann.upload({ chat }, Buffer.from('a,b'), { name: 'plan.csv', contentType: 'text/csv' });
  const sent = await ann.send({ chat, body: 'draft', attachments: [attachment] });
  await ann.edit(chat, sent.seq, 'final');

  const { seq, body, files } = await peer.decrypt(await site.stored('olm', sent));
  assert.deepEqual([seq, body, files[0].name, files[0].contentType], [sent.seq, 'final', 'plan.csv', 'text/csv']);
  const response = await fetch(await ann.fileUrl(chat, seq, files[0].ref));
  assert.equal(openFile(Buffer.from(await response.arrayBuffer()), files[0].key).toString(), 'a,b');
});

// Written with matrix-sdk-crypto-wasm 18.9.0 and jose 6.3.1. Users' servers hold such data, so never regenerate it.
const saved = JSON.parse(readFileSync(new URL('lib/encryption/saved_1.0.0.json', import.meta.url), 'utf8'));

test('checked-in secrets, backup keys and a dehydrated device stay readable', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = [await site.wire('ann'), await site.wire('bob')];
  await bob.request('keys.set', saved.directory);
  await bob.request('keys.backup', { keys: saved.backup });
  const direct = { client_msg_id: 'chat', kind: 'direct', members: ['bob'], encrypted: true };
  const { chat } = await ann.request('chat.create', direct);
  await ann.request('keys.send', { chat, to: [{ user: 'bob', messages: saved.mailbox }] });
  for (const message of saved.messages) {
    await until('the epoch is current', async () => {
      const { epoch } = await ann.request('keys.query', { chat });
      const sending = ann.request('send', { chat, epoch, content_type: ENCRYPTED, ...message });
      return sending.catch(({ event }) => assert.equal(event.name, 'stale_keys'));
    });
  }
  const texts = await readHistory(await site.login('bob', { recoveryKey: saved.recoveryKey }), chat);
  assert.deepEqual(texts, ['key in the backup before a reset', 'key in the backup', 'key in the dehydrated mailbox']);
});

test('a checked-in file stays readable', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const peer = await OlmPeer.register(await site.wire('olm'));
  const chat = await createGroup(ann, peer);
  const [body, type] = [Buffer.from(saved.file.ciphertext, 'base64'), 'application/octet-stream'];
  const { url, ref } = await peer.wire.request('upload', { chat, content_type: type, size: body.length });
  await fetch(new URL(url, site.server.url), { method: 'PUT', headers: { 'Content-Type': type }, body });
  const files = [{ ref, name: 'saved.txt', size: body.length, key: saved.file.key }];
  const { seq } = await receive(ann, await peer.send(chat, { files }));
  assert.equal(await (await ann.file(chat, seq, ref)).text(), 'the saved file');
});
