// Each phone SDK continues from the key file that its earlier releases wrote. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encryptionDriver, inNode, PHONE_SDKS, Phone } from './lib/encrypted_members.mjs';
import { hasSdk, releasesWith, startSavedServer, unpackApp } from './lib/releases.mjs';

const SETTINGS = { EDGE_ENCRYPT_CHATS: 'anyone', MEDIA_FREE_MIN_MIB: 1 };

for (const [release] of releasesWith('keys')) {
  const hasDrafts = hasSdk(release, 'drafts');
  const unsent = hasDrafts ? ['unsent', 'unsent file'] : [];

  for (const sdk of PHONE_SDKS) {
    test(`the ${sdk} SDK continues from the key file of ${release}`, async (t) => {
      const command = await encryptionDriver(sdk);
      const { file, chat, device } = unpackApp(release, `${sdk}-keys`);
      const server = await startSavedServer(release, { settings: SETTINGS });
      t.after(() => server.stop());
      const phone = await Phone.start(t, command, server, `${sdk}-keys`, file);
      await phone.shows({ pending: [], chats: [{ last: { body: unsent[0] ?? 'missed' } }] });
      if (hasDrafts) await phone.shows({ chats: [{ draft: 'draft' }] });
      await phone.send(chat, 'new');
      await phone.shows({ chats: [{ last: { body: 'new' } }] });
      assert.deepEqual(await phone.texts(chat), ['from the peer', 'from the phone', 'missed', ...unsent, 'new']);
      const { devices } = await phone.encryption('devices');
      assert.deepEqual(
        devices.map(({ id, current }) => [id, current]),
        [[device, true]],
      );

      // A new peer claims a one-time key that the earlier release has published.
      const peer = await inNode(t, server, 'newcomer');
      const group = await peer.run((client) => client.createGroup('New', [phone.user], { encrypted: true }));
      await peer.send(group.chat, 'hello');
      await phone.shows({ chats: [{ last: { body: 'hello' } }, {}] });
      await phone.send(group.chat, 'answer');
      await server.until('the peer reads the answer', async () => (await peer.texts(group.chat)).includes('answer'));
    });
  }
}
