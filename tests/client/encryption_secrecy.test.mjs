// Checks what old secrets can decrypt: the Double Ratchet, the removal of members and devices, and a reset. The old
// secrets are given recorded traffic, so no result depends on the server's authorization.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { decode } from '../lib/protobuf.mjs';
import { openBackupKey, openMessage, openSecrets, sessionOf } from './lib/encryption/format.mjs';
import { DeviceCopy } from './lib/encryption/key_store.mjs';
import { changeEpoch, createGroup, deliver, deviceOf, recoveryKeyOf, Site } from './lib/encryption/site.mjs';

// Returns the Olm message that carries the key of a new chat from one client to the other.
async function sendOlm(site, from, to) {
  const before = site.toDeviceMessages().length;
  await deliver(from, await createGroup(from, to), 'hello', to);
  const messages = site.toDeviceMessages().slice(before);
  assert.equal(messages.length, 1);
  return messages[0];
}

// An Olm message is a version byte, protobuf fields and a MAC. A pre-key message (type 0) wraps one in its field 4.
function ratchetKeyOf(toDevice) {
  const [{ type, body }] = Object.values(JSON.parse(toDevice.body).content.ciphertext);
  const bytes = Buffer.from(body, 'base64');
  const message = type === 0 ? decode(bytes.subarray(1))[4] : bytes;
  return decode(message.subarray(1, -8))[1].toString('hex');
}

test('without a recovery key, each Olm reply has a new ratchet key', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob'], { recoveryKey: false });
  const keys = [];
  for (let round = 0; round < 3; round++)
    keys.push(ratchetKeyOf(await sendOlm(site, ann, bob)), ratchetKeyOf(await sendOlm(site, bob, ann)));
  assert.equal(new Set(keys).size, 6);
  assert.equal(ratchetKeyOf(await sendOlm(site, bob, ann)), keys.at(-1), 'only a reply changes the key');
  assert.equal(site.requests.filter(({ type }) => type === 'keys.claim').length, 1, 'all messages use one session');
  assert.ok(!site.requests.some(({ type, sealed }) => type === 'keys.backup' || sealed));
});

test('a copy of a device decrypts no earlier Olm message, and none after a round trip', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob'], { recoveryKey: false });
  const earlier = [await sendOlm(site, ann, bob), await sendOlm(site, bob, ann), await sendOlm(site, ann, bob)];
  const copy = await DeviceCopy.of(bob);
  assert.equal(await copy.receive(earlier), 0);
  assert.equal(await copy.receive([await sendOlm(site, ann, bob)]), 1, 'the copy works until the device replies');
  assert.equal(await copy.receive([await sendOlm(site, bob, ann), await sendOlm(site, ann, bob)]), 0);
});

const REMOVALS = {
  'a removed member': ({ ann, chat }) => ann.removeMembers(chat, ['cat']),
  'a member who has left': ({ cat, chat }) => cat.leave(chat),
  'a banned member': ({ ann, chat }) => ann.ban(chat, 'cat'),
  'a removed device': async ({ cat, lost }) => cat.encryption.removeDevice(await deviceOf(lost)),
  'a device from before a reset': ({ cat }) => cat.encryption.reset(recoveryKeyOf('the new cat')),
};
for (const [who, remove] of Object.entries(REMOVALS)) {
  test(`${who} decrypts nothing later, given all to-device messages`, async (t) => {
    const site = await Site.up(t);
    const [ann, bob, cat, lost] = await site.logins(['ann', 'bob', 'cat', 'cat']);
    const chat = await createGroup(ann, bob, cat);
    const copy = await DeviceCopy.of(lost);
    const talk = async (body) => [await deliver(ann, chat, body, bob), await deliver(bob, chat, body, ann)];
    const sent = await talk('before');
    await changeEpoch(ann, chat, () => remove({ ann, cat, lost, chat }));
    sent.push(...(await talk('after')));

    await copy.receive(site.toDeviceMessages());
    const texts = [];
    for (const message of sent) texts.push(await copy.read(await site.stored('ann', message)));
    assert.deepEqual(texts, ['before', 'before', 'MissingRoomKey', 'MissingRoomKey']);
  });
}

test('after a reset, the old recovery key and backup key open no new key', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob);
  const backupSecret = async (key) => openSecrets((await bob.request('keys.query')).members[0].sealed, key).backups[0];
  const backedUp = async (sender, body) => {
    const message = await site.stored('ann', await deliver(sender, chat, body, ann, bob));
    const restore = async () => (await bob.request('keys.restore', { sessions: [sessionOf(message)] })).keys?.[0];
    const key = await until('the key is in the backup', restore);
    return (secret) => openMessage(message, openBackupKey(key, secret)).body;
  };
  const oldSecret = await backupSecret(recoveryKeyOf('bob'));
  for (const sender of [ann, bob]) assert.equal((await backedUp(sender, 'before'))(oldSecret), 'before');

  const newKey = recoveryKeyOf('the new bob');
  await changeEpoch(ann, chat, () => bob.encryption.reset(newKey));
  await assert.rejects(backupSecret(recoveryKeyOf('bob')), /unable to authenticate/);
  for (const sender of [ann, bob]) {
    const readWith = await backedUp(sender, 'after');
    assert.equal(readWith(await backupSecret(newKey)), 'after');
    assert.throws(() => readWith(oldSecret), /BAD_MESSAGE_MAC/);
  }
});
