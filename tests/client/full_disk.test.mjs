// A storage refuses writes for a while. tests/web/full_disk.test.mjs and tabs.test.mjs cover IndexedDB.
import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { encryption, newRecoveryKey } from '../../web/client/encryption/node.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { tempDir, until } from '../lib/cluster.mjs';
import { mountTmpfs, noMounts } from '../lib/mounts.mjs';
import { CLIENTS, OFFLINE } from './lib/clients.mjs';
import { Real } from './lib/real.mjs';

const NO_SPACE = Object.assign(new Error('no space left'), { code: 'ENOSPC' });

let real;
let userCount = 0;
before(async () => {
  real = await Real.up((data) => ({
    PARLEY_MEDIA_DIR: join(data, 'media'),
    PARLEY_MEDIA_FREE_MIN_MIB: '1',
    PARLEY_EDGE_ENCRYPT_CHATS: 'anyone',
  }));
});
after(() => real.stop());

/** A storage that refuses the writes for which `refuses` returns true. */
class Disk extends MemoryRows {
  refuses = () => false;
  async write(batch) {
    if (this.refuses(batch)) throw NO_SPACE;
    this.apply(structuredClone(batch));
  }
  fill() {
    this.refuses = () => true;
  }
  free() {
    this.refuses = () => false;
  }
  async bodiesIn(table) {
    return (await this.range(`${table}/`, `${table}0`)).flatMap((row) => row.body ?? row.fields?.body ?? []);
  }
}

/** Returns a client that has sent one message. It cannot log in while `network.isDown`. */
async function begin(t, { Client }, options) {
  const user = `user${++userCount}`;
  const disk = new Disk();
  const network = { isDown: false };
  const token = () => (network.isDown ? Promise.reject(new Error('no network')) : real.token(user));
  const client = await real.enter(user, options?.file ? options : { storage: () => disk, token, ...options }, Client);
  const peer = await real.enter(`peer-of-${user}`, options?.encryption && { encryption: encryption() });
  t.after(() => Promise.all([client.close(), peer.close()]));
  const errors = [];
  client.on('error', ({ message }) => errors.push(message));
  const { chat } = await client.send({ to: peer.user, body: 'first' });
  await until('the message is stored', () => client.told.length === 1 && client.pending.length === 0);
  async function restartOffline() {
    await client.close();
    network.isDown = true;
    await client.connect();
  }
  function goOnline() {
    network.isDown = false;
    client.networkChanged();
  }
  return { client, peer, disk, chat, errors, restartOffline, goOnline };
}
const hasFailed = (client) => until('the client works in memory', () => client.connection.storageError);
const isBack = (client) => until('the client uses its storage', () => !client.connection.storageError);

for (const kind of CLIENTS) {
  test(`${kind.name}: messages from the time in memory are stored later, and emitted once`, async (t) => {
    const { client, peer, disk, chat, errors } = await begin(t, kind);
    const events = [];
    for (const event of ['gap', 'reset']) client.on(event, (detail) => void events.push([event, detail]));
    disk.fill();
    await peer.send({ chat, body: 'refused' });
    await hasFailed(client);
    assert.deepEqual(client.connection.storageError, { name: 'storage', message: 'no space left', code: 0 });
    await client.send({ chat, body: 'from memory' });
    await until('the message arrives', () => client.told.includes('from memory'));
    disk.free();
    await until('the chat must be reloaded', () => events.length > 0);
    const all = ['first', 'refused', 'from memory'];
    assert.deepEqual([await disk.bodiesIn('m'), client.told, events], [all, all, [['gap', { chat }]]]);
    assert.deepEqual(errors, ['local storage failed, continuing in memory: no space left']);
  });

  test(`${kind.name}: a client in memory reports the failure before a message, and sends only after a login`, async (t) => {
    const { client, disk, chat } = await begin(t, kind);
    const failures = [];
    client.on('pending', (pending) => void (pending.length > 0 && failures.push(client.connection.storageError?.name)));
    const { send } = WebSocket.prototype;
    const states = [];
    let socket;
    t.mock.method(WebSocket.prototype, 'send', function (frame) {
      if (frame.includes('from memory')) socket = this;
      if (frame.includes('while offline')) states.push(client.connection.state);
      send.call(this, frame);
    });
    disk.fill();
    await client.send({ chat, body: 'from memory' });
    assert.deepEqual([...new Set(failures)], ['storage']);
    const lost = new Promise((done) => client.on('connection', ({ state }) => state === 'offline' && done()));
    socket.close();
    await lost;
    await client.send({ chat, body: 'while offline' });
    assert.deepEqual([...new Set(states)], ['online']);
  });

  test(`${kind.name}: only what the storage lacks can be cancelled in memory, and the rest keeps its order`, async (t) => {
    const { client, peer, disk, chat, restartOffline, goOnline } = await begin(t, kind);
    await restartOffline();
    const send = (body) => client.send({ chat, body, clientMsgId: body });
    const cancelled = [];
    client.on('cancelled', ({ id }) => void cancelled.push(id));
    const kept = send('kept');
    await until('it is queued', () => client.pending.length === 1);
    disk.fill();
    // The first call discovers the failure. After a crash, the next client would send the message.
    for (let i = 0; i < 2; i++) assert.equal(await client.cancel('kept'), false);
    await hasFailed(client);
    for (const body of ['cancelled', 'new']) send(body);
    await until('all are queued', () => client.pending.length === 3);
    assert.equal(await client.cancel('cancelled'), true);
    assert.deepEqual(cancelled, ['cancelled']);
    assert.equal(client.chat(chat).last.body, 'first');
    disk.free();
    await isBack(client);
    assert.deepEqual(await disk.bodiesIn('o'), ['kept', 'new']);
    goOnline();
    await until('the messages arrive', () => peer.told.includes('new'));
    assert.deepEqual(peer.told, ['first', 'kept', 'new']);
    assert.equal((await kept).chat, chat);
  });

  test(`${kind.name}: a setting that was sent from memory is not sent again over a newer one`, async (t) => {
    const { client, disk, chat, restartOffline, goOnline } = await begin(t, kind);
    await restartOffline();
    client.saveDraft(chat, 'old');
    await until('it is queued', () => client.pending.length === 1);
    disk.fill();
    goOnline();
    await hasFailed(client);
    await client.saveDraft(chat, 'new');
    disk.free();
    await isBack(client);
    assert.deepEqual(await disk.bodiesIn('o'), []);
    await until('the newer one is shown', () => client.chat(chat).draft === 'new');
  });

  test(`${kind.name}: close() stores the work if there is room, and otherwise keeps it for connect()`, async (t) => {
    const { client, disk, chat, restartOffline } = await begin(t, kind);
    for (const [body, isFreed] of Object.entries({ one: true, two: false })) {
      await restartOffline();
      disk.fill();
      client.send({ chat, body });
      await hasFailed(client);
      if (isFreed) disk.free();
      await client.close();
      assert.deepEqual(await disk.bodiesIn('o'), ['one']);
    }
    disk.free();
    await client.connect();
    assert.deepEqual(await disk.bodiesIn('o'), ['one', 'two']);
  });

  test(`${kind.name}: erase() from memory erases the storage`, async (t) => {
    const { client, peer, disk, chat } = await begin(t, kind);
    disk.refuses = ({ put }) => put.length > 0;
    await peer.send({ chat, body: 'refused' });
    await hasFailed(client);
    await client.erase();
    assert.deepEqual([...disk.values], []);
  });
}

test('a photo and a local draft whose own writes were refused survive', async (t) => {
  const { client, peer, disk, chat, restartOffline, goOnline } = await begin(t, OFFLINE);
  await restartOffline();
  disk.fill();
  client.send({ chat, body: 'Look', files: [{ bytes: Buffer.from('a photo'), contentType: 'image/png' }] });
  const draft = { place: { chat, thread: 1 }, text: 'a reply' };
  client.localDrafts.save(`chat/1/${chat}`, draft);
  await hasFailed(client);
  disk.free();
  await isBack(client);
  await restartOffline();
  assert.deepEqual(await client.localDrafts.load(), [draft]);
  goOnline();
  await until('the message arrives', () => peer.told.includes('Look'));
  const { seq, attachments } = peer.chat(chat).last;
  assert.equal(await (await peer.file(chat, seq, attachments[0].ref)).text(), 'a photo');
});

test('a program whose keys are in memory keeps decrypting, and stays one device', async (t) => {
  const options = { encryption: encryption({ recoveryKey: newRecoveryKey() }) };
  const { client, peer, disk, chat } = await begin(t, CLIENTS[0], options);
  await Promise.all([client.encryption.loaded(), peer.encryption.loaded()]);
  await client.encryptChat(chat);
  const { length } = await client.encryption.devices();
  for (const [body, change, wait] of [
    ['in memory', 'fill', hasFailed],
    ['stored', 'free', isBack],
  ]) {
    disk[change]();
    await peer.send({ chat, body });
    await wait(client);
    await until('it is decrypted', async () => (await client.history(chat)).messages.at(-1).body === body);
    assert.equal((await client.encryption.devices()).length, length);
  }
});

test('a storage file survives a full file system', { skip: noMounts }, async (t) => {
  const folder = tempDir('small');
  mountTmpfs(folder, 2);
  const [file, filler] = [join(folder, 'rows'), join(folder, 'filler')];
  const { client, peer, chat } = await begin(t, CLIENTS[0], { file });
  t.after(() => execFileSync('umount', ['-l', folder]));
  assert.throws(() => writeFileSync(filler, Buffer.alloc(4 << 20)), { code: 'ENOSPC' });
  const body = 'long '.repeat(1000);
  await peer.send({ chat, body });
  await hasFailed(client);
  rmSync(filler);
  await isBack(client);
  await client.live();
  await client.close();
  assert.equal(existsSync(`${file}.new`), false);
  const offline = real.client(client.user, { file, token: () => Promise.reject(new Error('no network')) });
  await offline.connect();
  t.after(() => offline.close());
  assert.equal((await offline.search('long')).length, 1);
});
