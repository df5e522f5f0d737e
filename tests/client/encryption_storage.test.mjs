// Checks that every device reads history and new messages after its own storage or the server's has lost data.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { Cluster, parley, tempDir, until } from '../lib/cluster.mjs';
import { offload } from '../lib/cold.mjs';
import { copyKeys, copyRows, restoreKeys, wipeKeys } from './lib/encryption/key_store.mjs';
import {
  createGroup,
  deliver,
  deviceOf,
  readHistory,
  receive,
  SETTINGS,
  Site,
  textOf,
} from './lib/encryption/site.mjs';

class Conversation {
  texts = [];

  constructor(chat) {
    this.chat = chat;
  }

  // Each client sends a message to all, and then reads the whole chat.
  async round(...clients) {
    for (const sender of clients) {
      this.texts.push(`message ${this.texts.length} from ${sender.user}`);
      await deliver(sender, this.chat, this.texts.at(-1), ...clients);
    }
    for (const client of clients) assert.deepEqual(await readHistory(client, this.chat), this.texts);
  }
}

// Each function returns the SDK's rows for the next start.
const DAMAGE = {
  'a wipe of all storage': () => new MemoryRows(),
  'a wipe of the key store': ({ device, rows }) => {
    wipeKeys(device, { rows });
    return rows;
  },
  'a rollback of all storage': ({ device, oldKeys, oldRows }) => {
    restoreKeys(device, oldKeys);
    return oldRows;
  },
  "a rollback of the SDK's rows": ({ oldRows }) => oldRows,
};
for (const [name, damage] of Object.entries(DAMAGE)) {
  test(`after ${name}, the device replaces itself and reads history and new messages`, async (t) => {
    const site = await Site.up(t);
    let [ann, bob] = await site.logins(['ann', 'bob']);
    const conversation = new Conversation(await createGroup(ann, bob));
    await conversation.round(ann, bob);
    const device = await deviceOf(bob);
    await bob.close();
    const [oldKeys, oldRows] = [await copyKeys(device), await copyRows(bob)];

    bob = await site.login('bob', { rows: bob.rows });
    assert.equal(await deviceOf(bob), device, 'an intact device continues');
    await conversation.round(bob, ann);
    await Promise.all([ann.close(), bob.close()]);
    ann = await site.login('ann', { rows: ann.rows }); // starts a session whose key waits in bob's mailbox
    await conversation.round(ann);

    bob = await site.login('bob', { rows: damage({ device, rows: bob.rows, oldKeys, oldRows }) });
    assert.notEqual(await deviceOf(bob), device);
    await conversation.round(ann, bob);
  });
}

test('without a recovery key, a device reads a key that arrives while it replaces itself', async (t) => {
  const site = await Site.up(t);
  let [ann, bob] = await site.logins(['ann', 'bob'], { recoveryKey: false });
  const chat = await createGroup(ann, bob);
  await bob.close();
  const rows = await copyRows(bob);
  await (await site.login('bob', { rows: bob.rows, recoveryKey: false })).close();

  let sent;
  const delay = ({ type }) => type === 'keys.set' && (sent ??= deliver(ann, chat, 'just then'));
  bob = await site.login('bob', { rows, recoveryKey: false, delay });
  assert.equal(textOf(await receive(bob, await sent)), 'just then');
});

for (const [mode, options] of Object.entries({ with: {}, without: { recoveryKey: false } })) {
  test(`${mode} a recovery key, a peer who keeps sending cannot stop a device from replacing itself`, async (t) => {
    const site = await Site.up(t);
    const [bob, eve] = [await site.login('bob', options), await site.wire('eve')];
    const chat = await createGroup(bob, eve);
    const { devices } = (await bob.request('keys.query')).members[0];
    await bob.close();
    const rows = await copyRows(bob);
    await (await site.login('bob', { ...options, rows: bob.rows })).close();

    const to = [{ user: 'bob', messages: devices.map(({ id }) => ({ device: id, body: '{}' })) }];
    const delay = ({ type }) => type === 'keys.set' && eve.request('keys.send', { chat, to });
    const device = await deviceOf(await site.login('bob', { ...options, rows, delay }));
    assert.ok(devices.every(({ id }) => id !== device));
  });
}

test('the generated recovery key survives a first registration that takes effect late', async (t) => {
  const site = await Site.up(t);
  // The client sees `keys.set` fail, and the next query does not show its effect yet.
  const tamper = (frame) => {
    const first = site.requests.findIndex(({ type }) => type === 'keys.set');
    if (first < 0) return;
    const query = site.requests.slice(first).find(({ type }) => type === 'keys.query');
    if (frame.id === site.requests[first].id) Object.assign(frame, { type: 'error', name: 'offline' });
    if (query && frame.id === query.id) frame.members = [{ user: 'ann', era: frame.members[0].era }];
  };
  const { encryption } = await site.login('ann', { recoveryKey: undefined, tamper });
  assert.equal(encryption.state, 'ready');
  const laptop = await site.login('ann', { recoveryKey: await encryption.recoveryKey() });
  assert.equal(laptop.encryption.state, 'ready');
});

test('a new device reads and edits messages that were offloaded to cold storage', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob);
  const { seq } = await deliver(ann, chat, 'one', bob);
  for (const body of ['two', 'recent']) await deliver(bob, chat, body, ann);
  assert.equal(await offload(site.server), 2);

  const laptop = await site.login('ann');
  assert.deepEqual(await readHistory(laptop, chat), ['one', 'two', 'recent']);
  await laptop.edit(chat, seq, 'edited');
  assert.deepEqual(await readHistory(await site.login('bob'), chat), ['edited', 'two', 'recent']);
});

test("after a restore of an idle cluster's backup, running, restarted and new devices read everything", async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: SETTINGS } });
  const site = new Site(t, cluster);
  const [ann, bob, cat] = await site.logins(['ann', 'bob', 'cat']);
  const conversation = new Conversation(await createGroup(ann, bob, cat));
  await conversation.round(ann, bob, cat);
  const backup = join(tempDir('backup'), 'backup');
  execFileSync(parley, ['backup', '--data', cluster.data, '--to', backup]);

  // The restore forgets this device, the one-time keys that it claims, and these steps of the Olm sessions.
  const late = await site.login('ann');
  await new Conversation(await createGroup(ann, bob, cat)).round(ann, bob, cat, late);
  await cat.close();
  const running = [ann, bob, late];
  const resets = running.map((client) => client.once('reset'));
  await cluster.stop({ keep: true });
  for (const name of cluster.names('store')) rmSync(join(cluster.data, name), { recursive: true });
  execFileSync(parley, ['restore', backup, '--data', cluster.data]);
  for (const name of cluster.names()) cluster.start(name);
  await Promise.all(resets);
  await until('the clients have caught up', () => running.every(({ connection }) => connection.live));

  await conversation.round(...running);
  await conversation.round(await site.login('cat', { rows: cat.rows }), await site.login('bob'), ...running);
});
