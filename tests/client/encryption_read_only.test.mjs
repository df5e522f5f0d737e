// A read_only token reads encrypted chats, but cannot destroy what the user's other devices need.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { createGroup, deliver, deviceOf, eventuallyReads, Site } from './lib/encryption/site.mjs';

/** Gives `user` read_only tokens from now on. @param {Site} site @param {string} user */
function restrict({ server }, user) {
  const sign = server.token.bind(server);
  server.token = (/** @type {string} */ name) => sign(name, name === user ? { rights: 'read_only' } : {});
}

test('a read_only user creates an identity, reads on two devices and logs out', async (t) => {
  const site = await Site.up(t);
  restrict(site, 'rita');
  const [ann, first] = await site.logins(['ann', 'rita']);
  const chat = await createGroup(ann, first);
  await deliver(ann, chat, 'one', first);
  await until('the key is backed up', async () => (await first.request('keys.restore', { list: true })).entries);
  const second = await site.login('rita');
  await deliver(ann, chat, 'two', first, second);
  await eventuallyReads(second, chat, ['one', 'two']);

  const { version } = (await second.request('keys.query', {})).members[0];
  await second.request('keys.set', { previous: version, remove: [await deviceOf(second)] });
  assert.equal((await first.encryption.devices()).length, 1);
});

test("a read_only token destroys neither the user's history nor keys", async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const chat = await createGroup(ann);
  const { seq } = await deliver(ann, chat, 'one', ann);
  const listBackup = async () => (await ann.request('keys.restore', { list: true })).entries;
  const [{ session }] = await until('the key is backed up', listBackup);
  const device = await deviceOf(ann);
  const { token } = site.server;
  restrict(site, 'ann');
  const reader = await site.login('ann');

  const { version: previous, devices } = (await reader.request('keys.query', {})).members[0];
  const dehydrated = devices.find((/** @type {{dehydrated?: string}} */ one) => one.dehydrated).id;
  for (const [type, fields] of /** @type {[string, object][]} */ ([
    ['chat.clear', { chat, seq }],
    ['keys.set', { previous, identity: 'other' }],
    ['keys.set', { previous, sealed: 'other' }],
    ['keys.set', { previous, clearBackup: true }],
    ['keys.set', { previous, remove: [device] }],
    ['keys.set', { previous, remove: [dehydrated] }],
    ['keys.set', { previous, put: [{ id: device, keys: 'other' }] }],
    ['keys.set', { previous, put: [{ id: device, keys: 'other', dehydrated: 'other' }] }],
    ['keys.sync', { device, counter: 1e6 }],
    ['keys.sync', { device: dehydrated, counter: 1e6 }],
    ['keys.backup', { remove: [session] }],
  ]))
    await assert.rejects(reader.request(type, fields), { name: 'denied', message: /read_only/ }, type);
  await assert.rejects(reader.request('keys.set', { identity: 'other' }), { name: 'conflict' });
  await assert.rejects(reader.encryption.reset(), { name: 'denied' });
  await reader.request('keys.backup', { keys: [{ session, index: 0, data: 'garbage' }] });

  await deliver(ann, chat, 'two', reader);
  site.server.token = token;
  await eventuallyReads(await site.login('ann'), chat, ['one', 'two']);
});
