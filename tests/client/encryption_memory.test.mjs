// Checks the key store of a Node client. This file must not load a fake IndexedDB.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { javascriptTest } from './lib/encryption/devices.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import { createGroup, deliver, readHistory, Site } from './lib/encryption/site.mjs';

test('a device that replaces the dehydrated one does not process its own keys again', async (t) => {
  const site = await Site.up(t);
  const bot = await site.login('bot');
  const chat = await createGroup(bot);
  await deliver(bot, chat, 'hello', bot);
  const dehydrated = async () => (await bot.request('keys.query')).members[0].devices.find((one) => one.dehydrated).id;
  const device = await dehydrated();
  await bot.request('keys.send', { to: [{ user: 'bot', messages: Array(500).fill({ device, body: '{}' }) }] });
  await until('the device is replaced', async () => (await dehydrated()) !== device);
  assert.equal(site.requests.filter(({ type }) => type === 'keys.backup').length, 1);
  assert.deepEqual(await readHistory(await site.login('bot'), chat), ['hello']);
});

javascriptTest('a new chat with a new peer reads no key of another chat, and leaves no global indexedDB', async (t) => {
  const site = await Site.up(t);
  const bot = await site.login('bot');
  for (let i = 0; i < 3; i++) await deliver(bot, await createGroup(bot), 'earlier', bot);

  const read = new Set();
  Object.defineProperty(IDBRequest.prototype, 'result', {
    get() {
      for (const row of [this.found?.value ?? this.found].flat()) if (row?.pickled_session) read.add(row.session_id);
      return this.found;
    },
    set(found) {
      this.found = found;
    },
  });
  const customer = await OlmPeer.register(await site.wire('customer'));
  await deliver(bot, await createGroup(bot, customer, { user: 'absent' }), 'hello', bot);
  assert.equal(read.size, 1);
  assert.ok(!('indexedDB' in globalThis));
});
