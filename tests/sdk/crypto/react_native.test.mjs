// The encrypted example of docs/clients/react-native.md, bundled with Metro, with only React Native's globals.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { Library } from '../../../web/client/encryption/native/library.js';
import { deliver, receive, Site } from '../../client/lib/encryption/site.mjs';
import { tempDir, until } from '../../lib/cluster.mjs';
import { bundle } from '../react_native/bundle.mjs';
import { Phone } from '../react_native/phone.mjs';
import { STORE_KEY } from './lib/key_file.mjs';
import { cryptoModule, LibraryProcess } from './lib/process.mjs';

const code = await bundle();

async function launch(t, site, folder, storeKey, options) {
  const [phone, processes] = [new Phone(code, folder, options), []];
  const module = cryptoModule(() => processes[processes.push(new LibraryProcess()) - 1]);
  const kill = () => Promise.all([phone.kill(), ...processes.map((process) => process.kill())]);
  t.after(kill);
  const login = { url: site.url, user: 'ann', token: () => site.server.token('ann') };
  const client = phone.app.createEncryptedClient(login, module, folder, storeKey);
  await client.connect();
  return { phone, client, kill };
}

test('an encrypted photo from flight mode survives a kill and a locked Keychain', async (t) => {
  const [site, folder, photo] = [await Site.up(t), tempDir('phone'), randomBytes(100001)];
  const [bob, first] = [await site.login('bob'), await launch(t, site, folder, STORE_KEY)];
  assert.equal(await first.client.encryption.loaded(), 'ready');
  const { chat } = await bob.createDirect('ann', { encrypted: true });
  await deliver(bob, chat, 'secret 😀');
  await until('the phone reads it', () => first.client.chat(chat)?.last?.body === 'secret 😀');
  first.phone.setOnline(false);
  const files = [{ bytes: first.phone.app.bytes(photo), contentType: 'image/png' }];
  first.client.send({ chat, body: 'secret photo', files });
  await until('the message is stored', () => first.client.pending.length === 1);
  await first.client.pendingFileUrl(first.client.pending[0].files[0].id);
  await first.kill();

  let isLocked = true;
  const storeKey = async () => (isLocked ? Promise.reject(new Error('the Keychain is locked')) : STORE_KEY);
  const { phone, client } = await launch(t, site, folder, storeKey);
  await deliver(bob, chat, 'meanwhile');
  await until('both wait', () => client.pending[0]?.delay?.name === 'locked' && client.chat(chat).last.undecryptable);
  assert.match(client.encryption.error.message, /Keychain/);
  isLocked = false;
  await until('the placeholder is replaced', async () => (await client.search('meanwhile')).length === 1);
  const { seq, attachments } = await receive(
    bob,
    await until('it arrives', () => bob.received.find(({ sender }) => sender === 'ann')),
  );
  assert.ok(Buffer.from(await (await bob.file(chat, seq, attachments[0].ref)).arrayBuffer()).equals(photo));
  await client.clearFileCache();
  assert.ok(
    (await client.fileDataUrl(chat, seq, attachments[0].ref)) === `data:image/png;base64,${photo.toString('base64')}`,
  );
  assert.doesNotMatch(JSON.stringify([first.phone.frames, phone.frames]), /secret/);

  await client.erase();
  assert.deepEqual(
    readdirSync(folder).filter((name) => name.includes('.keys')),
    [],
  );
  assert.deepEqual((await bob.request('keys.query', { chat, users: ['ann'] })).members[0].devices.length, 1);
});

test('an exception in a callback is reported, and the rest of its step is handled', async (t) => {
  const output = JSON.stringify([{ event: 'preview_keys' }, { id: 1, result: { state: 'ready' } }]);
  const module = { create: () => 0, step: () => output };
  const library = new Library(module, { event: () => assert.fail('the Keychain is locked') });
  const { mock } = t.mock.method(globalThis, 'queueMicrotask', () => {});
  assert.deepEqual(await library.call('loaded'), { state: 'ready' });
  assert.throws(mock.calls[0].arguments[0], /Keychain/);
});
