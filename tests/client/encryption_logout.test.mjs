// Checks how a device leaves the key directory: by a logout, an eviction or a removal.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { until } from '../lib/cluster.mjs';
import { createGroup, deliver, deviceOf, readHistory, Site } from './lib/encryption/site.mjs';

// Uses HTTP, because a session can have only one device.
async function changeDirectory({ server }, user, fields) {
  const post = (type, body) => callApi(server, server.token(user), type, body);
  const { members } = (await post('keys.query', {})).frame;
  assert.equal((await post('keys.set', { previous: members[0].version, ...fields })).status, 200);
}
const evictAll = (site, user) =>
  changeDirectory(site, user, { put: Array.from({ length: 10 }, () => ({ id: randomUUID(), keys: '{}' })) });

test('erase() removes the device, even at the limit of directory changes', async (t) => {
  const site = await Site.up(t, { EDGE_RATE: 100 });
  const [phone, computer] = await site.logins(['ann', 'ann']);
  for (let i = 0; i < 8; i++) await changeDirectory(site, 'ann', {});
  await computer.erase();
  assert.deepEqual(
    (await phone.encryption.devices()).map(({ current }) => current),
    [true],
  );

  await site.server.kill();
  await phone.erase();
  assert.deepEqual(await phone.rows.get(['e/device']), [undefined], 'it erases without a server too');
});

test('an evicted device returns with its secrets, and a removed one does not', async (t) => {
  const site = await Site.up(t);
  const [bob, phone] = [await site.login('bob'), await site.login('ann', { recoveryKey: undefined })];
  const recoveryKey = await phone.encryption.recoveryKey();
  const tablet = await site.login('ann', { recoveryKey });
  const laptop = await site.login('ann', { recoveryKey });
  const [chat, tabletId] = [await createGroup(bob, phone), await deviceOf(tablet)];
  await Promise.all([phone.close(), tablet.close(), laptop.close()]);
  await evictAll(site, 'ann');
  await deliver(bob, chat, 'meanwhile');

  const restart = ({ rows }) => site.login('ann', { rows, recoveryKey: undefined });
  const back = await restart(phone);
  assert.deepEqual([back.encryption.state, await back.encryption.recoveryKey()], ['ready', recoveryKey]);
  assert.deepEqual(await readHistory(back, chat), ['meanwhile']);
  await back.encryption.removeDevice(tabletId);
  assert.equal((await restart(tablet)).encryption.state, 'locked');
  await back.encryption.removeDevice('evicted');
  assert.equal((await restart(laptop)).encryption.state, 'locked');

  // After another eviction, the device pauses, because it would evict an active one in turn.
  await evictAll(site, 'ann');
  await until('the device reports the eviction', () => back.encryption.error?.name === 'evicted');
  assert.equal(await back.encryption.recoveryKey(), recoveryKey);
});

test('a device keeps its unsaved recovery key if all tokens are revoked, but not if the device is', async (t) => {
  const site = await Site.up(t);
  const token = () => site.server.token('ann', { iat: Date.now() / 1000, jti: randomUUID() });
  const [bob, ann] = [await site.login('bob'), await site.login('ann', { recoveryKey: undefined, token })];
  const recoveryKey = await ann.encryption.recoveryKey();
  const chat = await createGroup(bob, ann);
  const devices = async () => (await callApi(site.server, token(), 'keys.query', {})).frame.members[0].devices;

  // The second return must not wait for the pause between evictions.
  for (const text of ['first', 'second']) {
    site.server.command('revoke', '--user', 'ann');
    await until('the device is back', async () => (await devices()).some(({ dehydrated }) => !dehydrated));
    await deliver(bob, chat, text, ann);
    assert.deepEqual([ann.encryption.state, await ann.encryption.recoveryKey()], ['ready', recoveryKey]);
  }

  await ann.live();
  site.server.command('revoke', '--user', 'ann', '--device', ann.connection.device);
  await until('the device is locked', () => ann.encryption.state === 'locked');
  assert.equal(await ann.encryption.recoveryKey(), undefined);
});
