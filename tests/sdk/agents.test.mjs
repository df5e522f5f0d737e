// The JavaScript SDK follows a delegated token's messages and an admin key's annotations on a real server.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { withoutCiphertext } from '../../web/client/encrypted.js';
import { withChanges } from '../../web/client/optimistic.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { LiveDriver } from './lib/live_driver.mjs';

const TRANSLATIONS = 'parley.translations';

test("an agent's messages stay unread, and a backend annotates them", async (t) => {
  const server = await startServer();
  const app = new LiveDriver(DRIVERS.javascript(), server, 'ann');
  t.after(() => Promise.all([app.kill(), server.stop()]));
  const admin = server.command('key', 'make', 'admin', '--rights', 'read,send,manage,admin');
  await server.restart();
  const [ann, bob] = [server.token('ann'), server.token('bob')];
  const agent = server.command('token', 'ann', '--agent', 'Calendar', '--send');
  /** @param {string} token @param {string} type @param {object} [fields] */
  async function call(token, type, fields) {
    const { frame } = await server.call(token, type, { client_msg_id: randomUUID(), ...fields });
    assert.notEqual(frame.type, 'error', frame.message);
    return frame;
  }
  /** @param {number} unread @param {object} last */
  async function expectChat(unread, last) {
    await until(`the server counts ${unread}`, async () => (await call(ann, 'chats')).chats[0].unread === unread);
    await app.shows({ live: true, chats: [{ unread, mentions: 1, last }] });
  }

  const { chat } = await call(bob, 'chat.create', { members: ['ann'] });
  app.start();
  await app.shows({ live: true, chats: [{ chat }] });
  await call(bob, 'send', { chat, body: 'Lunch?', mentions: ['ann'] });
  await call(agent, 'send', { chat, body: 'Ann is free.', mentions: ['ann'] });
  await expectChat(2, { via: 'Calendar', keep_unread: true });

  await app.close();
  const { seq } = await call(agent, 'send', { chat, body: 'At one.' });
  const metadata_patch = { card: 1, [TRANSLATIONS]: { de: 'Um eins.' } };
  await call(admin, 'message.edit', { chat, seq, metadata_only: true, metadata_patch });
  app.start();
  await expectChat(3, { seq, sender: 'ann', patched_keys: ['card', TRANSLATIONS], unedited: true });

  await call(ann, 'message.delete', { chat, seq });
  await expectChat(2, { deleted: true, via: '', patched_keys: [] });

  const scheduled = { chat, body: 'At one.', keep_unread: true, metadata_patch };
  const own = await call(server.token('ann', { app: true }), 'send', scheduled);
  await call(ann, 'message.edit', { chat, seq: own.seq, body: 'At two.' });
  await expectChat(3, { body: 'At two.', patched_keys: ['card'], unedited: false });
});

test('a pending change of the metadata cannot write an annotation', () => {
  const message = { chat: 'g:team', seq: 2, metadata: { card: 1 }, patchedKeys: ['card'], editedMs: 5, unedited: true };
  /** @param {object} fields */
  const after = (fields) =>
    withChanges([message], [{ type: 'message.edit', atMs: 6, fields: { chat: 'g:team', seq: 2, ...fields } }])[0];
  const { metadata, patchedKeys, unedited } = after({
    metadata: { card: 2, own: 1 },
    patchedKeys: ['own'],
    unedited: true,
  });
  assert.deepEqual([metadata, patchedKeys, unedited], [{ card: 1, own: 1 }, ['card'], undefined]);
  assert.deepEqual(after({ metadataPatch: { card: 2 } }), message);
});

test('an encrypted entry loses the annotations of the plaintext that it replaces', () => {
  const entry = { kind: 'edited', body: 'ciphertext', metadata: { card: 1 }, patchedKeys: ['card'] };
  assert.deepEqual(withoutCiphertext(entry), { kind: 'edited', encrypted: true });
});
