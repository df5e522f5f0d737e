// A storage belongs to one tenant. The conformance scenarios have the rules that all SDKs share.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client as OfflineClient } from '../../web/client/offline/node.js';
import { Drafts } from '../../web/client/react/drafts.js';
import { FileRows } from '../../web/client/storage/file.js';
import { tempDir, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

const REFUSED = { name: 'wrong_user', message: /tenant one, not to two; use a separate storage/ };

let real;
before(async () => (real = await Real.up(() => ({ CLUSTER_TENANTS: 'default one two' }))));
after(() => real?.stop());

// Creates a storage of the tenant `one` with a message. `open` returns a client on it with tokens of a tenant.
async function storageOfOne(t, user) {
  const file = join(tempDir('tenant'), 'storage');
  const open = (tenant, options, Kind) => {
    const client = real.client(user, { file, token: () => real.token(user, { tenant }), ...options }, Kind);
    t.after(() => client.close());
    return client;
  };
  const client = open('one');
  await client.connect();
  await client.live();
  const { chat } = await client.send({ to: 'bob', body: 'first' });
  await until('the message is stored', () => client.told.includes('first'));
  await client.close();
  return { file, open, chat };
}

async function change(file, put) {
  const rows = await FileRows.open(file);
  await rows.write({ put });
  await rows.close();
}

test('a token that is at hand hides the storage before connect() resolves', async (t) => {
  const { open, chat } = await storageOfOne(t, 'ann');
  const client = open('two');
  await client.connect();
  assert.deepEqual([client.chats, client.storageTenant], [[], 'one']);
  await assert.rejects(client.history(chat), REFUSED);
  await assert.rejects(client.search('first'), REFUSED);
  await assert.rejects(client.live(), REFUSED);
});

test('a message written while the first token is fetched is not sent to the other tenant later', async (t) => {
  const { open, chat } = await storageOfOne(t, 'cat');
  let give;
  const token = new Promise((done) => (give = done));
  const two = open('two', { token: () => token });
  await two.connect();
  const sending = two.send({ chat, body: 'for two' });
  give(real.token('cat', { tenant: 'two' }));
  await assert.rejects(sending, REFUSED);
  await two.close();
  const one = open('one');
  await one.connect();
  assert.deepEqual(
    one.pending.map(({ fields, error }) => [fields.body, error?.name]),
    [['for two', 'wrong_user']],
  );
});

test('a refused client stays hidden after close() and connect(), and erase() frees the storage', async (t) => {
  const { open } = await storageOfOne(t, 'dan');
  let isOffline = false;
  const token = () => (isOffline ? Promise.reject(new Error('offline')) : real.token('dan', { tenant: 'two' }));
  const client = open('two', { token });
  await client.connect();
  await client.close();
  isOffline = true;
  await client.connect();
  assert.deepEqual(client.chats, []);
  await client.erase();
  isOffline = false;
  await client.connect();
  await client.live();
  assert.deepEqual([client.chats, client.storageTenant], [[], 'two']);
});

test('the drafts of useDraft() are hidden from another tenant, and kept', async (t) => {
  const { open, chat } = await storageOfOne(t, 'eve');
  let tenant = 'one';
  const client = open('', { token: () => real.token('eve', { tenant }) }, OfflineClient);
  const reopen = (name) => {
    tenant = name;
    return client.close().then(() => client.connect());
  };
  const [drafts, place] = [new Drafts(client), { chat, thread: 1 }];
  await client.connect();
  drafts.write(place, { text: 'for one' });
  await reopen('two');
  await assert.rejects(client.live(), REFUSED);
  drafts.write(place, { text: 'for two' });
  assert.equal(drafts.get(place).text, '');
  await reopen('one');
  await client.live();
  assert.equal(drafts.get(place).text, 'for one');
});

test('a storage of release 1.3.0 opens with an option that its tokens lack, but not for another tenant', async (t) => {
  const { file, open } = await storageOfOne(t, 'fay');
  await change(file, [
    ['k/tenant', undefined],
    ['k/push', { tenant: 'one' }],
  ]);
  await assert.rejects(open('two', { tenant: 'two' }).connect(), REFUSED);
  const client = open('one', { tenant: 'work' });
  await client.connect();
  assert.equal(client.chats.length, 1);
});

test("a token does not finish the logout of another tenant's user", async (t) => {
  const { file, open } = await storageOfOne(t, 'gus');
  const client = open('one', {}, OfflineClient);
  const login = { url: client.url, user: 'gus', device: 'old', attempt: 1, token: '', storageTenant: 'two' };
  await change(file, [['l/old', login]]);
  await client.connect();
  await client.live();
  assert.equal(await client.finishLogout(), 'deletePushToken');
});
