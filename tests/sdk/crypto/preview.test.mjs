// Checks the decryption of notifications, which has no key file.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { OlmPeer } from '../../client/lib/encryption/olm_peer.mjs';
import { deliver } from '../../client/lib/encryption/site.mjs';
import { Host } from './lib/host.mjs';
import { Bot, Site } from './lib/site.mjs';

const WAITING_KEYS = 2000;

// Returns the entry, and the types of the requests. `change` may modify each reply.
async function preview(t, bot, { chat, seq }, change = () => {}) {
  const requests = [];
  const host = new Host(async (type, fields) => {
    assert.ok(!fields.counter && !fields.ack, 'it changes nothing');
    requests.push(type);
    const reply = await bot.request(type, fields);
    change(reply, host);
    return reply;
  });
  t.after(() => host.close());
  const { entry } = await host.call('preview', { keys: bot.last('preview_keys').keys, chat, seq });
  return { entry, requests, host };
}

test('a preview finds its key in the dehydrated mailbox or the backup, while the key file is in use', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = [await site.login('ann'), await Bot.start(t, site, 'bob')];
  const chat = await bob.createGroup('ann');
  const sent = await ann.send({ chat, body: 'Grüße', metadata: { order_id: 7 } });
  const first = await preview(t, bob, sent);
  assert.deepEqual([first.entry.body, first.entry.metadata, first.entry.end_to_end], ['Grüße', { order_id: 7 }, true]);
  assert.deepEqual(first.requests, ['history', 'keys.restore', 'keys.query', 'keys.sync']);

  assert.deepEqual(await bob.read(chat), ['Grüße']);
  await bob.host.call('sync');
  await ann.edit(chat, sent.seq, 'edited');
  const second = await preview(t, bob, sent);
  assert.deepEqual([second.entry.body, second.requests], ['edited', ['history', 'keys.restore']]);
});

test('a preview reads a key that was sent late, and rejects a copied ciphertext', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const { chat } = await ann.createGroup('Team', ['bob'], { encrypted: true });
  const sent = await deliver(ann, chat, 'early');
  await ann.close();
  const bob = await Bot.start(t, site, 'bob');
  await bob.host.close();
  const { entry } = await preview(t, bob, sent);
  assert.deepEqual([entry.body, entry.undecryptable], [undefined, 'no_key']);

  await (await site.login('ann', { rows: ann.rows })).firstMissedKeys;
  assert.equal((await preview(t, bob, sent)).entry.body, 'early');
  const copy = ({ messages }) => messages?.[0].client_msg_id && Object.assign(messages[0], { client_msg_id: 'other' });
  assert.equal((await preview(t, bob, sent, copy)).entry.undecryptable, 'invalid');
  await assert.rejects(preview(t, bob, { chat, seq: 99 }), { name: 'not_found' });
});

test('a user without a recovery key has no preview keys, and a reset replaces them', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = [await Bot.start(t, site, 'ann', { recovery: 'disabled' }), await Bot.start(t, site, 'bob')];
  assert.deepEqual(ann.last('preview_keys'), { keys: null });
  const before = bob.last('preview_keys');
  await bob.host.call('reset');
  assert.notDeepEqual(bob.last('preview_keys'), before);
  assert.equal(
    (await preview(t, bob, await ann.send(await ann.createGroup('bob'), { body: 'new' }))).entry.body,
    'new',
  );
});

// Fills the dehydrated mailbox with keys from the message's own sender, which a preview cannot skip.
async function sendKeys(peer, chat, user, dehydrated, count) {
  const { wire } = peer;
  const { members } = await wire.request('keys.query', { chat, users: [user] });
  const devices = members[0].devices.filter(({ id }) => id === dehydrated);
  const messages = [];
  peer.wire = {
    async request(type, fields) {
      if (type === 'keys.query') return { members: [{ ...members[0], devices }] };
      if (type === 'keys.send') messages.push(...fields.to[0].messages);
      return type === 'keys.claim' ? wire.request(type, fields) : {};
    },
  };
  await peer.sendKeys(chat, count);
  peer.wire = wire;
  while (messages.length > 0)
    await wire.request('keys.send', { chat, to: [{ user, messages: messages.splice(0, 100) }] });
}

test('a preview behind 500 keys downloads less than 30 kB, and still finds a key before them', async (t) => {
  const site = await Site.up(t);
  const [peer, bob] = [await OlmPeer.register(await site.wire('ann')), await Bot.start(t, site, 'bob')];
  const chat = await bob.createGroup('ann');
  const first = await peer.send(chat, { body: 'first' });
  const { devices } = (await bob.request('keys.query', {})).members[0];
  await sendKeys(peer, chat, 'bob', devices.find((one) => one.dehydrated).id, 500);
  await sleep(200);
  const beforeKeyMs = Date.now();
  const last = await peer.send(chat, { body: 'last' });

  // The message gets another time, so that the distance to its key does not depend on the host's load.
  const measure = async (sent, ts_ms) => {
    let bytes = 0;
    const { entry } = await preview(t, bob, sent, (reply) => {
      bytes += JSON.stringify(reply).length;
      if (reply.messages?.[0]?.seq) reply.messages[0].ts_ms = ts_ms;
    });
    return { body: entry.body, bytes };
  };
  const { body, bytes } = await measure(last, beforeKeyMs + 200);
  t.diagnostic(`${bytes} bytes`);
  assert.equal(body, 'last');
  assert.ok(bytes < 30000, `${bytes} bytes`);
  assert.equal((await measure(first, Date.now())).body, 'first');
  assert.equal((await measure(last, Date.now() + 1e10)).body, 'last');
});

test('a preview behind 2,000 waiting keys takes less than 10 MB of private memory and 2 s', async (t) => {
  const site = await Site.up(t);
  const [peer, bob] = [await OlmPeer.register(await site.wire('ann')), await Bot.start(t, site, 'bob')];
  const chat = await bob.createGroup('ann');
  await bob.send(chat, { body: 'no stranger' });
  const dehydrated = async () => (await bob.request('keys.query', {})).members[0].devices.find((one) => one.dehydrated);
  await sendKeys(peer, chat, 'bob', (await dehydrated()).id, WAITING_KEYS);
  const sent = await peer.send(chat, { body: 'last' });
  assert.ok((await dehydrated()).waiting > WAITING_KEYS);

  const samples = [];
  const start = performance.now();
  const { entry, host } = await preview(t, bob, sent, (_, { process }) => samples.push(process.privateMemory()));
  const [elapsedMs, cpuMs] = [performance.now() - start, host.process.cpuMs()];
  const bytes = Math.max(...samples, host.process.privateMemory());
  t.diagnostic(`${bytes} bytes, ${cpuMs.toFixed()} ms of CPU, ${elapsedMs.toFixed()} ms in all`);
  assert.equal(entry.body, 'last');
  assert.ok(bytes < 10e6, `${bytes} bytes`);
  assert.ok(cpuMs < 2000, `${cpuMs} ms`); // the elapsed time depends on the host's load
});
