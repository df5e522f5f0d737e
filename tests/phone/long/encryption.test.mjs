// Tests the reference app with encryption on, and the Linux library in place of the phone's.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LibraryProcess } from '../../sdk/crypto/lib/process.mjs';
import { ADDRESS, field, say, startApp, tapSettled } from '../lib/app.mjs';
import { button, message, startServer } from '../lib/conversations.mjs';
import { attach, filesWith, LOADED_IMAGE, play, record, storedFiles, watch } from '../lib/media.mjs';
import { jpeg, LOCATION, m4a, mp4 } from '../lib/photos.mjs';

const PHOTO = {
  type: 'RCTImageView',
  where: ({ uri, status }) => /^data:image\/jpeg/.test(uri) && status === 'loaded',
};
const hasKeyFile = (phone) => phone.listFiles().includes('files/parley.keys');

function hasPlaintext(folder, text) {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files.some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text));
}

test('an encrypted chat with a photo and a voice message is locked on a second phone until it has the recovery key', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  const start = (user) => startApp(t, server, user, { height: 1400, crypto: () => new LibraryProcess() });
  const [ann, bob] = [await start('ann'), await start('bob')];
  const card = () => server.call(server.token('ann'), 'card', { user: 'bob' });
  await bob.until('the server has his name', async () => (await card()).frame.name === 'bob');
  await ann.tap(button('New chat'));
  await ann.tap('New encrypted chat');
  await ann.see({ role: 'heading', text: 'New encrypted chat' });
  await ann.type(field('Name or user ID'), 'bob');
  await tapSettled(ann, { testID: 'member-bob' });
  await ann.see('Attach files');
  await say(ann, 'The code is 4711');
  ann.willPick([{ name: 'door.jpg', bytes: jpeg({ width: 800, height: 600, size: 5000 }) }]);
  await ann.tap('Attach files');
  await ann.tap({ role: /button|menuitem/, label: /^Photo/ });
  await ann.see({ label: /^Remove/ });
  await say(ann, 'This door');

  await tapSettled(bob, { testID: 'chat-ann' });
  await bob.see(message('The code is 4711'));
  await bob.see(PHOTO);
  assert.ok(!hasPlaintext(server.data, 'The code is 4711'));

  // The plaintext is on the disk only while it plays.
  await record(ann, 2);
  await ann.tap(button('Send'));
  for (const phone of [bob, ann]) {
    await phone.until('the outbox is empty', () => storedFiles(phone, 'outbox').length === 0);
    const player = await play(phone);
    assert.deepEqual(player.bytes, m4a());
    player.advance();
    await phone.until('the plaintext is gone', () => filesWith(phone, m4a()).length === 0);
    assert.equal(storedFiles(phone, 'cache').length, 2);
    assert.ok(
      !filesWith(phone, Buffer.alloc(100, 1)).some((path) => path.includes('parley-store')),
      'the photo is readable',
    );
  }
  assert.ok(!hasPlaintext(server.data, m4a()));

  // A file on the disk keeps the limits of an encrypted chat.
  const videos = [26, 20, 21].map((mib) => ({ name: `${mib}.mp4`, bytes: mp4(mib * 1024 * 1024) }));
  await attach(ann, 'Videos', videos);
  await ann.see(/26\.mp4.*26 MB.* can’t be larger than 34 MB together/);
  await ann.tap(button('Send'));
  await bob.see({ ...LOADED_IMAGE, within: button('Video, 20.mp4') });
  const { bytes } = await watch(bob, '20.mp4');
  assert.deepEqual([bytes.length, bytes.includes(LOCATION)], [videos[1].bytes.length, false]);
  await bob.tap(button('Back'));
  await bob.until('the plaintext is gone', () => storedFiles(bob, 'temporary').length === 0);

  await tapSettled(bob, 'Show key');
  await bob.tap('Copy');
  const recoveryKey = await bob.until('it is copied', () => bob.readClipboard());
  await bob.tap('I’ve saved it');

  let second = await start('bob');
  await tapSettled(second, { testID: 'chat-ann' });
  await second.see('Unlock this device to read this message.');
  assert.doesNotMatch(second.text, /4711/);
  await tapSettled(second, 'Unlock');
  await second.type(field('Recovery key'), recoveryKey);
  await second.tap(button('Unlock'));
  await second.see(message('The code is 4711'));
  await second.see(PHOTO);
  await say(second, 'Got it');
  await ann.see(message('Got it'));

  // The secure store loses the key of the key file.
  second.secrets.delete('storeKey');
  second = await second.restart();
  await second.answerAlert('Start over');
  await second.see('Encrypted chats are locked on this device.');

  assert.ok(hasKeyFile(second));
  await second.tap(button('Log out'));
  await second.see(/^Save your recovery key/);
  await second.tap(button('Log out anyway'));
  await second.see(ADDRESS);
  await second.until('the key file is gone', () => !hasKeyFile(second));
});
