// JSON from a peer that the library's parser cannot read, or cannot read a second time, must not disable the device.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OlmPeer } from '../../client/lib/encryption/olm_peer.mjs';
import { Bot, Site } from './lib/site.mjs';

/** The parser allows 127 levels, and the key file adds up to three. */
const LEVELS = [122, 123, 124, 125];

/** The crate keeps `unsigned` only if it has a display name. */
function nested(deviceKeys, levels) {
  const extra = JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`);
  return { ...deviceKeys, unsigned: { device_display_name: 'Phone', extra } };
}

async function meet(t) {
  const site = await Site.up(t);
  const [bob, eve] = [await Bot.start(t, site, 'bob'), await OlmPeer.register(await site.wire('eve'))];
  return { bob, eve, chat: await bob.createGroup('eve') };
}

async function assertWorks(bob, chat) {
  await bob.send(chat, { body: 'last' });
  assert.equal((await bob.read(chat)).at(-1), 'last');
  assert.equal(bob.host.events.find(({ detail }) => detail.error)?.detail.error.message, undefined);
}

test('deeply nested keys in a directory leave the key file readable', async (t) => {
  const { bob, eve, chat } = await meet(t);
  for (const levels of LEVELS) {
    const [{ version }] = (await eve.wire.request('keys.query')).members;
    const put = [{ id: eve.id, keys: JSON.stringify(nested(eve.deviceKeys, levels)) }];
    await eve.wire.request('keys.set', { previous: version, put });
    await bob.host.call('refresh', { chat });
    await assertWorks(bob, chat);
  }
});

test('deeply nested keys in an Olm message leave the key file readable', async (t) => {
  const { bob, eve, chat } = await meet(t);
  const unsigned = await OlmPeer.register(eve.wire); // a Megolm key is stored with the keys of such a device
  for (const levels of LEVELS) {
    unsigned.deviceKeys = nested(unsigned.deviceKeys, levels);
    await unsigned.send(chat, { body: 'text' });
    await bob.host.call('sync');
  }
  await assertWorks(bob, chat);
});

test('metadata with a name that the parser reserves fails neither a call nor a reply', async (t) => {
  const { bob, eve } = await meet(t);
  const { chat } = await bob.request('chat.create', { client_msg_id: 'create', name: 'Team', members: ['eve'] });
  const metadata = { '$serde_json::private::RawValue': 1 };
  await eve.wire.request('send', { chat, client_msg_id: 'send', body: 'plain', metadata });
  await bob.request('chat.rules', { chat, client_msg_id: 'convert', encrypted: 'on' });
  const { messages } = await bob.request('history', { chat });
  const { entries } = await bob.host.call('decrypt', { entries: messages });
  assert.equal(entries.find((entry) => entry.metadata).body, 'plain');
  assert.deepEqual(await bob.host.call('clean_backup'), { count: 0 });
});
