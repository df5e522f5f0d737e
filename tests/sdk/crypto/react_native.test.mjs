// examples/react-native/encryption.js, bundled with Metro, with only React Native's globals.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { Library } from '../../../web/client/encryption/native/library.js';
import { deliver, receive, Site } from '../../client/lib/encryption/site.mjs';
import { tempDir, until } from '../../lib/cluster.mjs';
import { bundle } from '../react_native/bundle.mjs';
import { bytesOf, Phone } from '../react_native/phone.mjs';
import { cryptoModule, LibraryProcess } from './lib/process.mjs';

const code = await bundle();

// The guide's `app`. Its Keychain returns nothing while it is locked, and its user agrees to nothing.
class App {
  secrets = new Map();
  isLocked = false;
  questions = [];
  readSecret = async (name) => (this.isLocked ? null : this.secrets.get(name));
  writeSecret = async (name, value) => void this.secrets.set(name, value);
  randomBase64 = (bytes) => randomBytes(bytes).toString('base64');
  offerToStartOver = (startOver) => void this.questions.push(startOver);
}

async function launch(t, site, folder, app, options) {
  const [phone, processes] = [new Phone(code, folder, options), []];
  const module = cryptoModule(() => processes[processes.push(new LibraryProcess()) - 1]);
  const kill = () => Promise.all([phone.kill(), ...processes.map((process) => process.kill())]);
  t.after(kill);
  const login = { url: site.url, user: 'ann', token: () => site.server.token('ann') };
  const client = phone.app.createEncryptedClient(login, module, folder, app);
  await client.connect();
  return { phone, client, kill };
}

test('an encrypted photo from flight mode survives a kill and a locked Keychain', async (t) => {
  const [site, folder, photo] = [await Site.up(t), tempDir('phone'), randomBytes(100001)];
  const app = new App();
  const [bob, first] = [await site.login('bob'), await launch(t, site, folder, app)];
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

  app.isLocked = true;
  const { phone, client } = await launch(t, site, folder, app);
  await deliver(bob, chat, 'meanwhile');
  await until('both wait', () => client.pending[0]?.delay?.name === 'locked' && client.chat(chat).last.undecryptable);
  assert.match(client.encryption.error.message, /Keychain/);
  await assert.rejects(client.encryption.discardKeyFile(), { name: 'no_store_key' });
  app.isLocked = false;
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

test('a phone with another store key starts over when the user agrees, and caches a photo encrypted', async (t) => {
  const [site, folder, app] = [await Site.up(t), tempDir('phone'), new App()];
  const [bob, first] = [await site.login('bob'), await launch(t, site, folder, app)];
  const recoveryKey = await first.client.encryption.recoveryKey();
  await assert.rejects(first.client.encryption.discardKeyFile(), { name: 'conflict' });
  await first.kill();

  for (const name of app.secrets.keys()) app.secrets.set(name, app.randomBase64(32));
  const { client } = await launch(t, site, folder, app);
  const startOver = await until('the user is asked', () => app.questions[0]);
  assert.equal(client.encryption.error.name, 'wrong_store_key');
  await startOver();
  assert.equal(await client.encryption.loaded(), 'locked');
  await client.encryption.unlock(recoveryKey);

  const [{ chat }, photo] = [await bob.createDirect('ann', { encrypted: true }), Buffer.alloc(30000, 'pixels')];
  const file = await bob.upload({ chat }, new Blob([photo], { type: 'image/png' }));
  const { seq } = await bob.send({ chat, attachments: [file] });
  await until('the photo arrives', () => client.chat(chat)?.last?.attachments);
  for (let i = 0; i < 2; i++)
    assert.ok((await client.fileDataUrl(chat, seq, file.ref)).endsWith(photo.toString('base64')));
  const paths = readdirSync(folder, { recursive: true }).map((name) => `${folder}/${name}`);
  const stored = Buffer.concat(paths.filter((path) => statSync(path).isFile()).map((path) => readFileSync(path)));
  for (const encoding of ['latin1', 'base64']) assert.ok(!stored.includes(photo.toString(encoding, 0, 60)));
});

test('file() decrypts where a Blob can be created, and forwarding works everywhere', async (t) => {
  const [site, folder, app, photo] = [await Site.up(t), tempDir('phone'), new App(), randomBytes(1000)];
  const [bob, first] = [await site.login('bob'), await launch(t, site, folder, app, { platform: 'expo' })];
  await first.client.encryption.loaded();
  const { chat } = await bob.createDirect('ann', { encrypted: true });
  const file = await bob.upload({ chat }, new Blob([photo], { type: 'image/png' }));
  const { seq } = await bob.send({ chat, attachments: [file] });
  await until('the photo arrives', () => first.client.chat(chat)?.last?.attachments);
  assert.ok(photo.equals(bytesOf(await first.client.file(chat, seq, file.ref))));
  await first.client.close();

  for (const platform of ['android', 'expo']) {
    const { client } = await launch(t, site, folder, app, { platform });
    if (platform === 'android')
      await assert.rejects(async () => client.file(chat, seq, file.ref), { name: 'unsupported', message: /DataUrl/ });
    const sent = await client.send({ chat, forward: { chat, seq } });
    const { attachments } = await receive(bob, sent);
    assert.ok(photo.equals(Buffer.from(await (await bob.file(chat, sent.seq, attachments[0].ref)).arrayBuffer())));
    await client.close();
  }
});

test('a phone that has lost its store key creates one only when the user agrees', async (t) => {
  const [site, folder, app] = [await Site.up(t), tempDir('phone'), new App()];
  const first = await launch(t, site, folder, app);
  await first.client.encryption.loaded();
  await first.kill();

  app.secrets.clear();
  const { client } = await launch(t, site, folder, app);
  const startOver = await until('the user is asked', () => app.questions[0]);
  assert.equal(app.secrets.size, 0);
  await startOver();
  assert.equal(await client.encryption.loaded(), 'locked');
});

test('an exception in a callback is reported, and the rest of its step is handled', async (t) => {
  const output = JSON.stringify([{ event: 'preview_keys' }, { id: 1, result: { state: 'ready' } }]);
  const module = { create: () => 0, step: () => output };
  const library = new Library(module, { event: () => assert.fail('the Keychain is locked') });
  const { mock } = t.mock.method(globalThis, 'queueMicrotask', () => {});
  assert.deepEqual(await library.call('loaded'), { state: 'ready' });
  assert.throws(mock.calls[0].arguments[0], /Keychain/);
});
