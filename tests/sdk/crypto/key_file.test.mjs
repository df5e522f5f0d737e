// Checks how the library opens, refuses, rebuilds and erases a key file.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { until } from '../../lib/cluster.mjs';
import { Host } from './lib/host.mjs';
import { KeyFile, STORE_KEY } from './lib/key_file.mjs';
import { LibraryProcess } from './lib/process.mjs';
import { Bot, Site } from './lib/site.mjs';

const SAVED = 'tests/data/sdk/key_files';

async function pair(t, options) {
  const site = await Site.up(t);
  const [ann, bob] = [await Bot.start(t, site, 'ann', options), await Bot.start(t, site, 'bob', options)];
  const chat = await ann.createGroup('bob');
  await ann.send(chat, { body: 'hello' });
  assert.deepEqual(await bob.read(chat), ['hello']);
  return { site, ann, bob, chat };
}

test('a second instance, another key, another user and a later format are refused, and change nothing', async (t) => {
  const { bob, chat } = await pair(t, { recovery: 'disabled' });
  const [first, device] = [bob.host, await bob.deviceId()];
  const open = (changes) => bob.host.call('open', { ...bob.options, ...changes });
  await assert.rejects(open(), { name: 'invalid' });
  bob.launch();
  await assert.rejects(open(), { name: 'storage', message: /locked/ });
  await first.close();
  await assert.rejects(open({ store_key: randomBytes(32).toString('base64') }), { name: 'wrong_store_key' });
  await assert.rejects(open({ store_key: 'short' }), { name: 'invalid' });
  await assert.rejects(open({ user: 'ann' }), { name: 'wrong_user' });
  await assert.rejects(open({ path: `${bob.file.path}/absent/keys` }), { name: 'storage' });
  bob.file.sql('PRAGMA user_version = 2;');
  await assert.rejects(open(), { name: 'unsupported' });
  bob.file.sql('PRAGMA user_version = 1;');

  await assert.rejects(bob.host.call('devices'), { name: 'closed' });
  for (const call of ['flush', 'flush_keys', 'typing']) assert.deepEqual(await bob.host.call(call, { chat }), {});
  const { entries } = await bob.host.call('decrypt', { entries: await bob.sealed(chat) });
  assert.deepEqual([entries[0].body, entries[0].undecryptable], [undefined, 'waiting']);
  await bob.start();
  assert.deepEqual([await bob.deviceId(), await bob.read(chat)], [device, ['hello']]);
});

test('the file has no readable secret, and a stored device decrypts without a connection', async (t) => {
  const { bob, chat } = await pair(t, { recovery: 'generated' });
  const [{ key }, entries] = [await bob.host.call('recovery_key'), await bob.sealed(chat)];
  await bob.host.close();
  const [{ secrets }] = bob.file.list('device');
  for (const secret of [key, secrets.backups[0], secrets.bundle.cross_signing.master_key, chat])
    assert.ok(!readFileSync(bob.file.path).includes(secret));
  await bob.launch().call('open', bob.options);
  assert.deepEqual(await bob.host.call('recovery_key'), { key });
  assert.equal((await bob.host.call('decrypt', { entries })).entries[0].body, 'hello');
});

test('a device registers again if its login has changed', async (t) => {
  const { bob, chat } = await pair(t, { recovery: 'disabled' });
  const device = await bob.deviceId();
  await bob.host.close();
  bob.options.login = 'reinstalled';
  await bob.start();
  assert.notEqual(await bob.deviceId(), device);
  assert.deepEqual(await bob.read(chat), ['hello']);
});

test('a file with a damaged row keeps its secrets, pins and keys', async (t) => {
  const { ann, bob, chat } = await pair(t, { recovery: 'disabled' });
  const who = { user: 'ann', chats: [chat] };
  await bob.host.call('verify', { ...who, ...(await bob.host.call('identity', who)) });
  // The first row is read by `open`, and the second only when a message arrives.
  for (const [i, row] of ['account', 'session/*'].entries()) {
    const device = await bob.deviceId();
    await bob.host.close();
    bob.file.sql(`UPDATE rows SET value = randomblob(99) WHERE name GLOB 'olm/*/${row}';`);
    await bob.start();
    const other = await ann.createGroup('bob');
    await ann.send(other, { body: 'new' });
    await until('the missed key arrives', async () => {
      await ann.host.call('sync');
      return (await bob.read(other)).join() === 'new' || (i === 1 && bob.last('rebuilt'));
    });
    assert.ok(bob.last('rebuilt'));
    assert.notEqual(await bob.deviceId(), device);
    assert.deepEqual(await bob.read(chat), ['hello']);
    assert.equal((await bob.host.call('identity', who)).verified, true);
  }
});

test('another store key does not rebuild a damaged file', async (t) => {
  const { bob, chat } = await pair(t, { recovery: 'disabled' });
  await bob.host.close();
  bob.file.sql("INSERT INTO rows (rowid, name, value) VALUES (0, 'damaged', 7);");
  const [before, store_key] = [readFileSync(bob.file.path), randomBytes(32).toString('base64')];
  await assert.rejects(bob.launch().call('open', { ...bob.options, store_key }), { name: 'wrong_store_key' });
  assert.ok(readFileSync(bob.file.path).equals(before) && !existsSync(`${bob.file.path}.new`));
  await bob.start();
  assert.ok(bob.last('rebuilt'));
  assert.deepEqual(await bob.read(chat), ['hello']);
});

test('has_key_file creates nothing, and fails if the system cannot tell', async (t) => {
  const [host, { path }] = [new Host(), new KeyFile()];
  t.after(() => host.close());
  for (let i = 0; i < 2; i++) assert.deepEqual(await host.call('has_key_file', { path }), { exists: false });
  await host.call('open', { user: 'bob', login: 'bot', path, store_key: STORE_KEY });
  assert.deepEqual(await host.call('has_key_file', { path }), { exists: true });
  await assert.rejects(host.call('has_key_file', { path: `${path}/below` }), { name: 'storage' });
});

test('a read error loses no row, also while a damaged file is rebuilt', async (t) => {
  const { bob } = await pair(t, { recovery: 'disabled' });
  await bob.host.close();
  bob.file.sql("UPDATE rows SET value = randomblob(99) WHERE name GLOB 'olm/*/account';");
  const damaged = new KeyFile().copyFrom(bob.file);
  const names = () => bob.file.sql("SELECT name FROM rows WHERE name NOT GLOB 'olm/*' UNION SELECT name FROM megolm;");
  const before = names();
  // SQLite tolerates some failed reads, so one success does not show that the fault is beyond the last read.
  let failures = 0;
  for (let read = 1, successes = 0; successes < 10; read++) {
    bob.file.copyFrom(damaged);
    const library = new LibraryProcess(`read ${read}`);
    const output = JSON.parse(await library.step(JSON.stringify({ id: 1, call: 'open', args: bob.options })));
    await library.close();
    const hasOpened = output.some(({ result }) => result);
    [successes, failures] = hasOpened ? [successes + 1, failures] : [0, failures + 1];
    const kept = new Set(names().map(({ name }) => name));
    const lost = before.filter(({ name }) => !kept.has(name));
    assert.deepEqual(lost, [], `read ${read} has failed`);
  }
  assert.ok(failures > 0, 'no read has failed');
});

test('a damaged file that also lacks a table keeps its other rows', async (t) => {
  const { bob } = await pair(t, { recovery: 'generated' });
  const key = await bob.host.call('recovery_key');
  await bob.host.close();
  bob.file.sql("DROP TABLE megolm; UPDATE rows SET value = randomblob(99) WHERE name GLOB 'olm/*/account';");
  await bob.start();
  assert.deepEqual(await bob.host.call('recovery_key'), key);
});

test('a file that is no database is renamed, and the recovery key restores the history', async (t) => {
  const { bob, chat } = await pair(t);
  await bob.host.close();
  const garbage = randomBytes(10000);
  writeFileSync(bob.file.path, garbage);
  await bob.start();
  assert.ok(bob.last('rebuilt'));
  assert.deepEqual(await bob.read(chat), ['hello']);
  assert.ok(readFileSync(`${bob.file.path}.damaged`).equals(garbage));
  await bob.host.close();
  await bob.launch().call('erase', bob.options);
  assert.ok(!existsSync(`${bob.file.path}.damaged`));
});

test('a logout removes the device from the directory, and erases the file', async (t) => {
  const site = await Site.up(t);
  const [other, session] = [await site.login('ann'), await site.wire('ann')];
  const ann = new Bot(t, site, 'ann');
  ann.request = (type, fields) => (type.startsWith('keys.') ? session.request(type, fields) : {});
  await ann.start();
  const { devices } = (await session.request('keys.query')).members[0];
  const id = await ann.deviceId();
  await assert.rejects(ann.host.call('erase', ann.options), { name: 'invalid' });
  await ann.host.process.kill();

  await ann.launch().call('log_out', { login: devices.find((device) => device.id === id).login });
  await ann.host.call('erase', ann.options);
  assert.ok(!existsSync(ann.file.path) && !existsSync(`${ann.file.path}-wal`));
  assert.deepEqual(
    (await other.encryption.devices()).map(({ current }) => current),
    [true],
  );
});

// Installed apps hold such files, so never recreate one. tests/data/sdk/README.md describes them.
for (const name of readdirSync(SAVED)) {
  test(`the key file ${name} continues as the same device`, async (t) => {
    const saved = JSON.parse(gunzipSync(readFileSync(`${SAVED}/${name}`)));
    const file = new KeyFile();
    writeFileSync(file.path, Buffer.from(saved.file, 'base64'));
    const mailbox = [saved.mailbox];
    const requests = [];
    const host = new Host(async (type, fields) => {
      requests.push({ type, ...fields });
      if (type === 'keys.query') return fields.chat ? saved.members : saved.own;
      return type === 'keys.sync' ? (mailbox.pop() ?? { count: 50 }) : {};
    });
    t.after(() => host.close());
    await host.call('open', { user: 'bob', login: 'bot', path: file.path, store_key: STORE_KEY });
    await host.call('connected');
    await host.call('sync');

    const { entries } = await host.call('decrypt', { entries: saved.entries });
    assert.deepEqual(
      entries.map(({ body }) => body),
      ['key in the file', 'key in the mailbox'],
    );
    assert.deepEqual(await host.call('recovery_key'), { key: saved.recovery_key });
    assert.equal((await host.call('identity', { user: 'ann' })).verified, true);
    await until('the missed key is tried', () => requests.some(({ chat }) => chat === saved.missed));
    assert.ok(!requests.some(({ type }) => type === 'keys.set'));
  });
}
