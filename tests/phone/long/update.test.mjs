// The reference app continues from the key file of each release. See tests/data/phone/README.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LibraryProcess } from '../../sdk/crypto/lib/process.mjs';
import { field, logIn, logOut, tapSettled } from '../lib/app.mjs';
import { button, message } from '../lib/conversations.mjs';
import { storedFiles } from '../lib/media.mjs';
import { startPhone } from '../lib/phone.mjs';
import { ACME, RELEASES, SINCE_1_4, seeOldChat, startUpdated } from '../lib/releases.mjs';

const crypto = () => new LibraryProcess();

async function shownKey(phone) {
  await tapSettled(phone, 'Show key');
  await phone.tap('Copy');
  await phone.see('Copied');
  await phone.tap('Cancel');
  return phone.readClipboard();
}

for (const release of RELEASES) {
  test(`the app keeps the keys of ${release}, and encrypts its unsent messages`, async (t) => {
    const { server, phone, recoveryKey } = await startUpdated(t, release, 'keys', { crypto });
    await seeOldChat(phone, 'max');
    assert.equal(storedFiles(phone, 'outbox').length, SINCE_1_4.includes(release) ? 1 : 0);
    await phone.setOnline(true);
    await phone.see(message('Missed'));
    assert.equal(await shownKey(phone), recoveryKey);

    const second = await startPhone(t, { app: true, height: 1400, allowsNotifications: false, crypto });
    await logIn(second, server, server.token('eve', ACME));
    await tapSettled(second, { testID: 'chat-max' });
    await tapSettled(second, 'Unlock');
    await second.type(field('Recovery key'), recoveryKey);
    await second.tap(button('Unlock'));
    await second.see(message('Unsent text'));
    await second.see({ label: /notes\.txt/ });
  });

  test(`another tenant neither sees nor deletes the keys of ${release}`, async (t) => {
    const options = { crypto, isExpired: true, isOnline: true };
    const { server, phone, recoveryKey } = await startUpdated(t, release, 'keys', options);
    await logIn(phone, server, server.token('eve'));
    const fields = { client_msg_id: 'a', kind: 'direct', members: ['eve'], encrypted: true };
    await server.call(server.token('max'), 'chat.create', fields);
    assert.notEqual(await shownKey(phone), recoveryKey);
    await logOut(phone, 'Log out anyway');

    await logIn(phone, server, server.token('eve', ACME));
    await seeOldChat(phone, 'max');
    await phone.see(message('Missed'));
    assert.equal(await shownKey(phone), recoveryKey);
  });

  test(`the keys of ${release} survive if the secure store loses the login and its owner`, async (t) => {
    const { server, phone: first, recoveryKey } = await startUpdated(t, release, 'keys', { crypto });
    await first.see({ testID: 'chat-max' });
    for (const name of ['login', 'owner']) first.secrets.delete(name);
    const phone = await first.restart({ isOnline: true });
    await logIn(phone, server, server.token('eve', ACME));
    assert.equal(await shownKey(phone), recoveryKey);
  });
}
