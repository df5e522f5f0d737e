// Stops a device at each of its storage writes, and breaks Olm sessions. No user has a recovery key, so no backup can
// hide a lost key.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { sized } from '../lib/size.mjs';
import { nativeDeviceOf } from './lib/encryption/devices.mjs';
import { copyKeys, restoreKeys } from './lib/encryption/key_store.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import {
  createGroup,
  deliver,
  deviceOf,
  eventuallyReads,
  fillMailbox,
  readHistory,
  Site,
} from './lib/encryption/site.mjs';
import { Tab } from './lib/encryption/tab.mjs';

const OPTIONS = { recoveryKey: false };

// Calls `round` with growing numbers, until it ends before that write.
async function eachWrite(step, round) {
  let write = 1;
  while (await round(write)) write += step;
  assert.ok(write > 5, 'the writes are counted');
}

test('a stop at any write loses no key of a mailbox page', async (t) => {
  const site = await Site.up(t);
  const bob = new Tab(site, 'bob', OPTIONS);
  const known = await OlmPeer.register(await site.wire('known')); // an OlmPeer never sends a key again
  await eachWrite(sized(2, 1), async (write) => {
    // Each new sender adds one write before the keys are saved, so every second write includes such a stop.
    const peers = [known];
    for (const name of ['a', 'b']) peers.push(await OlmPeer.register(await site.wire(`${name}${write}`)));
    const chats = new Map();
    for (const peer of peers) chats.set(peer, await createGroup(await bob.open(), peer));
    await bob.close();
    for (const [peer, chat] of chats) await peer.send(chat, { body: `write ${write}` });
    const wasStopped = await bob.stopAt(write, undefined, sized('keys.sync', undefined));
    for (const chat of chats.values()) assert.deepEqual(await readHistory(await bob.open(), chat), [`write ${write}`]);
    return wasStopped;
  });
});

test('a stop at any write of the first login loses no key', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann', OPTIONS);
  await eachWrite(sized(8, 1), async (write) => {
    const tab = new Tab(site, `user${write}`, OPTIONS);
    const chat = await createGroup(ann, tab);
    const wasStopped = await tab.stopAt(write, undefined, sized('keys.set', undefined));
    await deliver(ann, chat, 'hello');
    await eventuallyReads(await tab.open(), chat, ['hello']);
    await tab.close();
    return wasStopped;
  });
});

test('a stop at any write of a send or a resend loses no missed key', async (t) => {
  const site = await Site.up(t);
  const ann = new Tab(site, 'ann', OPTIONS);
  await eachWrite(sized(12, 1), async (write) => {
    const user = `user${write}`;
    const chat = await createGroup(await ann.open(), { user });
    const send = (client) => client.send({ chat, body: 'hello', clientMsgId: user });
    const wasSending = await ann.stopAt(write, send);
    await send(await ann.open());
    await ann.close();
    const late = await site.login(user, OPTIONS);
    const wasResending = await ann.stopAt(write, (client) => client.firstMissedKeys);
    await eventuallyReads(await ann.open(), chat, ['hello']);
    await eventuallyReads(late, chat, ['hello']);
    await late.close();
    return wasSending || wasResending;
  });
});

test('a stop at any write while a missed key arrives leaves no placeholder', async (t) => {
  const site = await Site.up(t);
  const ann = new Tab(site, 'ann', OPTIONS);
  await eachWrite(sized(4, 1), async (write) => {
    const late = new Tab(site, `user${write}`, OPTIONS);
    const chat = await createGroup(await ann.open(), late);
    await ann.client.send({ chat, body: 'hello' });
    await ann.close();
    assert.deepEqual(await readHistory(await late.open(), chat), ['<no_key>']);
    await late.close();
    await (await ann.open()).encryption.flushKeys();
    const reads = (client) => eventuallyReads(client, chat, ['hello']);
    const wasStopped = await late.stopAt(write, reads, 'keys.sync');
    await reads(await late.open());
    await late.close();
    return wasStopped;
  });
});

test('a device that only reads repairs a broken Olm session, and gets the lost keys again', async (t) => {
  const site = await Site.up(t);
  let [ann, bob] = await site.logins(['ann', 'bob'], OPTIONS);
  const chats = [await createGroup(ann, bob), await createGroup(ann, bob)];
  const device = await deviceOf(bob);
  const snapshot = await copyKeys(device);
  await deliver(bob, await createGroup(bob, ann), 'starts the Olm session', ann);
  await bob.close();
  restoreKeys(device, snapshot);
  for (const chat of chats) await deliver(ann, chat, 'lost');

  bob = await site.login('bob', { ...OPTIONS, rows: bob.rows });
  assert.equal(await deviceOf(bob), device);
  for (const chat of chats) await eventuallyReads(bob, chat, ['lost']);
  await deliver(ann, chats[0], 'later', bob);
});

test('a repair survives a full mailbox and a stop of either device', async (t) => {
  const site = await Site.up(t);
  const restart = ({ user, rows }) => site.login(user, { ...OPTIONS, rows });
  let [ann, bob] = await site.logins(['ann', 'bob'], OPTIONS);
  const chat = await createGroup(ann, bob);
  const [sender, reader] = [await deviceOf(ann), await deviceOf(bob)];
  const snapshot = await copyKeys(reader);
  await deliver(bob, await createGroup(bob, ann), 'starts the Olm session', ann);
  await bob.close();
  restoreKeys(reader, snapshot);
  await deliver(ann, chat, 'lost');
  await ann.close();
  await fillMailbox(await site.wire('bob'), chat, 'ann', sender);

  bob = await restart(bob);
  await until('the repair is tried', () => site.toDeviceMessages().some(({ body }) => body.includes('parley.probe')));
  await deviceOf(bob); // waits for the end of the attempt
  await bob.close();
  ann = await restart(ann);
  const isRepaired = () =>
    site.toDeviceMessages().some(({ by, body }, i) => i >= sent && by === 'bob' && body.includes('m.room.encrypted'));
  const sent = site.toDeviceMessages().length;
  await ann.encryption.identity('bob', chat); // so that the next query for bob follows the decryption
  // The sender stops after it has decrypted the repair, and before it has recorded the lost key.
  const stopped = new Promise((done) => {
    ann.delay = ({ type, users }) =>
      nativeDeviceOf(ann) && type === 'keys.query' && users && isRepaired() && new Promise(done);
    ann.rows.write = async (batch) =>
      batch.put?.some(([key]) => key.startsWith('e/missed/')) ? new Promise(done) : ann.rows.apply(batch);
  });
  bob = await restart(bob);
  await stopped;
  await ann.close();
  delete ann.rows.write;
  await restart(ann);
  await eventuallyReads(bob, chat, ['lost']);
});
