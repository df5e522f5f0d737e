// Runs seeded random operations against a real server. At each checkpoint, two clients are compared field by field with
// a newly logged-in client: one that was connected throughout, and one that was offline. All three must show the same
// chats and messages, on the plain and on the offline client. Even seeds include encrypted chats, and each device has its user's recovery key. Odd seeds also run
// an encrypted group through late first logins, full mailboxes, logouts and stops at any write. Half of the seeds, from
// seed 2 on, have threads, and all devices must then show the server's list of followed threads. Each user
// also has a screen, which shows only what the events and the React stores report. Pages overtake its inbox. The offline
// client queues operations of its own before it reconnects. With odd seeds, a connected and an offline device of the
// Dart SDK must show the same too.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ChannelMethods } from '../../web/client/channels/methods.js';
import { isMessage } from '../../web/client/chats.js';
import { RequestMethods } from '../../web/client/request_methods.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { threads } from '../../web/client/threads/index.js';
import { LONG_MS, sleep, until } from '../lib/cluster.mjs';
import { sized } from '../lib/size.mjs';
import { CLIENTS, OFFLINE, PLAIN } from './lib/clients.mjs';
import { encryption } from './lib/encryption/devices.mjs';
import { Mishaps } from './lib/encryption/mishaps.mjs';
import { createGroup, eventuallyReads, recoveryKeyOf, SETTINGS, Site } from './lib/encryption/site.mjs';
import { HAS_NATIVE_DEVICES, NativeDevice } from './lib/native_device.mjs';
import { Workload } from './lib/workload.mjs';
import { Real } from './lib/real.mjs';
import { comparable, listed, Screen, stallInbox } from './lib/screen.mjs';

const { SEED, FIRST_SEED = 1, SEEDS = sized(2, 8) } = process.env;
const CHECKPOINTS = 3;
const OPERATIONS = 40; // between two checkpoints

const outages = new WeakMap(); // device -> a promise that delays its token
const erasedUsers = new Set();
let real;
let key;
before(async () => {
  real = await Real.up(() => ({ ...SETTINGS, CLUSTER_LIST_SUBSCRIBERS: 'on' })); // or a conversion would hide entries
  key = real.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,erase');
  await real.restart();
});
after(() => real.stop());

async function backend(type, fields) {
  if (type === 'user.erase') erasedUsers.add(fields.user);
  const { frame } = await real.call(key, type, fields);
  assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
  return frame;
}

// A device can list a channel that it may no longer read, until the notice arrives.
const messagesOf = (client, chat, options) =>
  client.history(chat, { limit: 200, ...options }).then(
    ({ messages }) => messages,
    (error) => (error.name === 'not_found' ? [{ seq: 0, kind: 'text', body: error.name }] : Promise.reject(error)),
  );

// Returns everything that a client shows: the chat list in order, each chat, and each chat's messages.
async function viewOf(client) {
  // A subscriber's inbox does not report every post, and nobody's reports a channel's reactions.
  await client.heads(client.chats.filter(({ channel }) => channel).map(({ id }) => id));
  const { chats } = client;
  const view = { order: chats.map(({ id }) => id).join(), unread: client.unread, threads: client.threads };
  for (const { chat, thread } of client.threads)
    view[`${chat} ${thread}`] = comparable(client.chat(chat), await client.threadRoot(chat, thread));
  for (const { id } of chats) {
    const timeline = client.threadsEnabled ? await messagesOf(client, id) : [];
    const messages = await messagesOf(client, id, { main: false });
    const chat = client.chat(id);
    view[id] = { ...chat, timeline: listed(chat, timeline.filter(isMessage)), messages: listed(chat, messages) };
    view[id].last = comparable(chat, chat.last);
  }
  return view;
}

// Compares a client's followed threads and their totals with the server's.
async function threadDifferences(client) {
  if (!client.threadsEnabled) return [];
  const { threads: list } = await client.request('threads', { limit: 500 });
  const totals = await client.unreadTotals();
  const server = { list, threads: totals.threads, mentions: totals.threadMentions };
  return differences(server, { list: client.threads, ...client.threadUnread }, `${client.user}, server: `);
}

// Lists the fields that differ. As in the protocol, an absent field equals 0, false, "" and []. `inboxSeq`, `era`
// and `unverifiedSender` are skipped, because they describe how a message and its key reached the device.
function differences(old, fresh, path = '') {
  if (erasedUsers.has(old) && path.includes('/authors/') && !fresh) return []; // a device keeps the ID, as in entries
  if ([old, fresh].every((value) => !value || typeof value !== 'object'))
    return (old || 0) === (fresh || 0) ? [] : [`${path}: ${JSON.stringify(old)}, new device ${JSON.stringify(fresh)}`];
  const names = new Set([...Object.keys(old ?? {}), ...Object.keys(fresh ?? {})]);
  names.delete('inboxSeq');
  names.delete('era');
  names.delete('unverifiedSender');
  return [...names].flatMap((name) => differences(old?.[name], fresh?.[name], `${path}/${name}`));
}

async function enter(user, options, kind = PLAIN) {
  const client = await real.enter(user, options, kind.Client);
  if (options.encryption) assert.equal(await client.encryption.loaded(), 'ready');
  return client;
}

// Entries, read positions and receipts arrive asynchronously, so the comparison is repeated until it succeeds.
async function compare(user, options, devices, workload = undefined, screen = undefined) {
  const log = workload?.log ?? [];
  const end = performance.now() + LONG_MS;
  for (let delay = 10; ; delay *= 2) {
    await screen?.reloadFormerChats();
    const fresh = await enter(user, options);
    await sleep(delay); // `state` frames follow the `live` frame
    const reads = [threadDifferences(fresh), viewOf(fresh), screen && Screen.expected(fresh)];
    const [found, expected, shown] = await Promise.all(reads).finally(() => fresh.close());
    found.push(...differences(screen?.shown(), shown, `${user}, screen: `));
    for (const [name, client] of Object.entries(devices))
      found.push(...differences(await viewOf(client), expected, `${user}, ${name}: `));
    if (found.length === 0) return;
    if (performance.now() > end) assert.fail(`${found.join('\n')}\n\n${log.join('\n')}`);
  }
}

// Returns a client that keeps its data in memory while it is closed.
function deviceWithStorage(user, options, { Client } = PLAIN) {
  const rows = new MemoryRows();
  const storage = { get: (keys) => rows.get(keys), range: (...range) => rows.range(...range), close() {} };
  storage.write = (batch) => rows.write(batch);
  const token = () => Promise.resolve(outages.get(client)).then(() => real.token(user));
  const client = new Client({ url: real.wsUrl, user, token, storage: () => storage, ...options });
  return client;
}

// Starts a device with storage, and keeps it offline until the returned function is called.
async function startOffline(client) {
  let reconnect;
  outages.set(client, new Promise((done) => (reconnect = done)));
  await client.connect();
  return reconnect;
}

async function whileConnected(client, work) {
  await client.connect();
  await client.live();
  await work?.().finally(() => client.close());
  await client.close();
}

const withRecoveryKey = (user) => ({ encryption: encryption({ recoveryKey: recoveryKeyOf(user) }) });

// Logs in a user and a peer. The user has a second device, which has stored the peer's message and is now offline.
async function directChat(t, name, kind) {
  const user = `${name}-${kind.name}`;
  const options = withRecoveryKey(user);
  const connected = await enter(user, options, kind);
  const peer = await enter(`${user}-peer`, withRecoveryKey(`${user}-peer`));
  t.after(() => Promise.all([connected.close(), peer.close()]));
  const { chat, seq } = await peer.send({ to: user, body: 'first' });
  const offline = deviceWithStorage(user, options, kind);
  const agree = (devices) => compare(user, options, devices);
  await until('the chat arrives', () => connected.chat(chat));
  await whileConnected(offline, () => agree({ connected, offline }));
  const block = async (on) => {
    await connected.block(peer.user, on);
    await until('the chat shows the change', () => (connected.chat(chat).role === 'none') === on);
  };
  return { connected, offline, peer, chat, seq, agree, block };
}

for (const kind of CLIENTS) {
  test(`${kind.name} client: a message that was deleted for one user stays hidden when its sender deletes it`, async (t) => {
    const clients = [await enter(`hal-${kind.name}`, {}, kind), await enter(`ida-${kind.name}`, {}, kind)];
    t.after(() => Promise.all(clients.map((client) => client.close())));
    const [hal, ida] = clients;
    const { chat, seq } = await hal.send({ to: ida.user, body: 'Hello' });
    await ida.remove(chat, seq, { forMe: true });
    await hal.remove(chat, seq);
    await hal.send({ chat, body: 'Bye' });
    clients.push(await enter(`ida-${kind.name}`, {}, kind));
    await until('all are current', () => clients.every((client) => client.chat(chat)?.last?.body === 'Bye'));
    const hidden = async (client) => (await client.history(chat)).messages.find((one) => one.seq === seq).hidden;
    assert.deepEqual(await Promise.all(clients.map(hidden)), [undefined, true, true]);
  });

  test(`${kind.name} client: devices agree on the quotes of an encrypted message that was deleted for one user`, async (t) => {
    const [user, peer] = [`ann-${kind.name}`, `bob-${kind.name}`];
    const options = withRecoveryKey(user);
    const [ann, bob] = [await enter(user, options, kind), await enter(peer, withRecoveryKey(peer), kind)];
    t.after(() => Promise.all([ann.close(), bob.close()]));
    const offline = deviceWithStorage(user, options, kind);
    await whileConnected(offline);
    const chat = await createGroup(bob, ann);
    const { seq } = await bob.send({ chat, body: 'quoted' });
    await bob.send({ chat, body: 'before', replyTo: seq });
    await ann.remove(chat, seq, { forMe: true });
    await bob.send({ chat, body: 'after', replyTo: seq });
    await whileConnected(offline, () => compare(user, options, { connected: ann, offline }));
    // The device handles the first entry alone, and then the edit and the reply in one batch, without the deletion.
    await bob.send({ chat, body: 'first' });
    await bob.edit(chat, seq, 'edited');
    await bob.send({ chat, body: 'after the edit', replyTo: seq });
    await whileConnected(offline, () => compare(user, options, { connected: ann, offline }));
  });

  test(`${kind.name} client: devices agree on a conversion to encryption during a block`, async (t) => {
    const { connected, offline, peer, chat, agree, block } = await directChat(t, 'eve', kind);
    await block(true);
    await peer.encryptChat(chat);
    await agree({ connected });
    await block(false);
    await whileConnected(offline, () => agree({ connected, offline }));
  });

  test(`${kind.name} client: after an unblock, devices agree on the changes during the block`, async (t) => {
    const { connected, offline, peer, chat, seq, agree, block } = await directChat(t, 'fay', kind);
    await block(true);
    await peer.send({ chat, body: 'reply', replyTo: seq });
    await peer.edit(chat, seq, 'edited');
    await peer.react(chat, seq, '👍', true);
    await peer.pin(chat, seq, true);
    await agree({ connected });
    await block(false);
    await until('the chat list shows the edit', () => connected.chat(chat).last.body === 'edited');
    await whileConnected(offline, () => agree({ connected, offline }));
  });

  test(`${kind.name} client: a device learns that its user was removed from a group that was then deleted`, async (t) => {
    const owner = await enter(`jo-${kind.name}`, {});
    t.after(() => owner.close());
    const offline = deviceWithStorage(`kim-${kind.name}`, {}, kind);
    await whileConnected(offline);
    const { chat } = await owner.createGroup('group', [offline.user]);
    await whileConnected(offline, () => until('the chat arrives', () => offline.chat(chat)?.role === 'member'));
    await owner.removeMembers(chat, [offline.user]);
    await owner.deleteChat(chat);
    await whileConnected(offline, () => until('the membership ends', () => offline.chat(chat).role === 'none'));
  });

  test(`${kind.name} client: devices agree on the authors of a group's details, and on a deleted encrypted group`, async (t) => {
    const { connected, offline, peer, agree } = await directChat(t, 'lee', kind);
    const { chat } = await peer.createGroup('group', [connected.user]);
    await peer.setPicture(chat, await peer.upload({ chat }, Uint8Array.of(1), { contentType: 'image/png' }));
    await peer.setMetadata(chat, { topic: 'lunch' });
    await whileConnected(offline, () => agree({ connected, offline }));
    await peer.addMembers(chat, ['another']); // this entry repeats the metadata
    await whileConnected(offline, () => agree({ connected, offline }));
    await peer.setPicture(chat);
    await peer.setMetadata(chat, {});
    const { chat: deleted } = await peer.createGroup('group', [connected.user], { encrypted: true });
    await peer.deleteChat(deleted);
    await until('the deletion arrives', () => connected.chat(deleted)?.deleted);
    await whileConnected(offline, () => agree({ connected, offline }));
  });

  test(`${kind.name} client: a join's response puts no ciphertext in the chat list`, async (t) => {
    const { connected, offline, peer, agree } = await directChat(t, 'max', kind);
    const chat = await createGroup(peer, connected);
    await peer.send({ chat, body: 'a secret' });
    const reconnect = await startOffline(offline);
    const resume = stallInbox(offline);
    const joined = offline.join({ chat });
    reconnect();
    assert.equal((await joined).role, 'member');
    resume();
    await whileConnected(offline, () => agree({ connected, offline }));
  });

  test(`${kind.name} client: after rejoining a direct chat, devices agree on the messages that they read as a former member`, async (t) => {
    const { connected, offline, peer, chat, seq, agree } = await directChat(t, 'gil', kind);
    await connected.send({ chat, body: 'reply', replyTo: seq });
    await peer.react(chat, seq, '👍', true);
    await connected.leave(chat);
    await until('the user has left', () => connected.chat(chat).role === 'none');
    await whileConnected(offline, () => agree({ connected, offline }));
    await connected.send({ to: peer.user, body: 'back' });
    await until('the user has rejoined', () => connected.chat(chat).role !== 'none');
    await whileConnected(offline, () => agree({ connected, offline }));
  });
}

test('no device sends plaintext to a chat that was converted during a block', async (t) => {
  const site = await Site.up(t);
  const [ann, away, dan] = await site.logins(['ann', 'ann', 'dan']);
  const { chat } = await dan.send({ to: 'ann', body: 'first' });
  await until('the chat is loaded', () => away.chat(chat)?.memberCount && ann.chat(chat)?.memberCount);
  await away.close();
  await ann.block('dan', true);
  await until('the block applies', () => ann.chat(chat).role === 'none');
  await dan.encryptChat(chat);
  await ann.block('dan', false);
  await until('the block ends', () => ann.chat(chat).role !== 'none');
  // This device sends before the `state` frame has reported the unblock.
  const back = await site.login('ann', { rows: away.rows, tamper: (frame) => delete frame.unblocked });
  for (const device of [back, ann]) await device.send({ chat, body: 'a secret' });
  assert.ok(!JSON.stringify(site.requests).includes('a secret'));
});

// The mutations that the workload omits, by the reason.
const OMITTED = {
  'no chat or message changes': 'report revokeInvite registerPush saveSettings setAudience setStatus',
  'stored messages and chats keep the old name or avatar': 'setName setCard',
  'the draft of an encrypted chat stays on its device': 'saveDraft',
  'the users accept all messages without a request': 'answer',
  'if the peer has created the chat, the server does not list it before its first message': 'createDirect',
};

test('the workload uses every mutation that is not listed as omitted', () => {
  const mutations = [RequestMethods, ChannelMethods]
    .flatMap(({ prototype }) => Object.entries(Object.getOwnPropertyDescriptors(prototype)))
    .filter(([name, { value }]) => name !== 'constructor' && /#client\.(write|set)\(|#create\(/.test(value))
    .map(([name]) => name);
  const unused = mutations.filter((name) => !String(Workload).includes(`client.${name}(`));
  assert.deepEqual(unused.sort(), Object.values(OMITTED).join(' ').split(' ').sort());
});

for (const seed of SEED ? [Number(SEED)] : Array.from({ length: Number(SEEDS) }, (_, i) => Number(FIRST_SEED) + i)) {
  test(`connected, offline and new devices agree after random operations (seed ${seed})`, async (t) => {
    const encrypts = seed % 2 === 0;
    const hasThreads = seed % 4 >= 2;
    const optionsOf = (user) => ({ ...(encrypts && withRecoveryKey(user)), ...(hasThreads && { threads }) });
    const clients = new Map();
    const offline = new Map();
    const screens = new Map();
    const closeScreen = ({ screen, client }) => {
      screen.close();
      return client.close();
    };
    t.after(() => Promise.all([...clients.values(), ...offline.values()].map((client) => client.close())));
    t.after(() => Promise.all([...screens.values()].map(closeScreen)));
    // The four users have each combination of the two clients on their two devices.
    const kinds = { ann: [PLAIN, PLAIN], bob: [OFFLINE, OFFLINE], cat: [PLAIN, OFFLINE], dan: [OFFLINE, PLAIN] };
    for (const [name, [first, second]] of Object.entries(kinds)) {
      const user = `${name}-${seed}`;
      await backend('user.set', { user, name: name.toUpperCase() });
      clients.set(user, await enter(user, optionsOf(user), first));
      offline.set(user, deviceWithStorage(user, optionsOf(user), second));
      await whileConnected(offline.get(user));
      const client = await enter(user, optionsOf(user));
      screens.set(user, { client, screen: new Screen(client) });
    }
    // Each takes a process, and their encryption needs the native library.
    const nativeUsers = HAS_NATIVE_DEVICES && !encrypts ? [...clients.keys()].slice(0, 2) : [];
    const natives = nativeUsers.map((user) => new NativeDevice(real, user, hasThreads));
    const [, nativeOffline] = natives;
    t.after(() => Promise.all(natives.map((device) => device.kill())));
    t.diagnostic(`${natives.length} devices of the Dart SDK`);
    await Promise.all(natives.map((device) => device.connect()));
    await nativeOffline?.close();
    const workload = new Workload(seed, clients, backend, { encrypts, hasThreads });
    for (let i = 1; i <= CHECKPOINTS; i++) {
      for (let n = 0; n < OPERATIONS / 2; n++) await workload.step();
      const watching = [...clients.keys()].map((user) => screens.get(user));
      const resumes = watching.map(({ client }) => stallInbox(client));
      for (let n = 0; n < OPERATIONS / 2; n++) await workload.step();
      await Promise.all(watching.map(({ screen }) => screen.openThreads()));
      for (const resume of resumes) resume();
      if (i === CHECKPOINTS - 1) await workload.erase();
      for (const [user, connected] of clients) {
        const devices = { connected, offline: offline.get(user) };
        const { screen } = screens.get(user);
        await workload.queue(devices.offline, await startOffline(devices.offline));
        await whileConnected(devices.offline, () => compare(user, optionsOf(user), devices, workload, screen));
      }
      for (const device of natives.filter(({ user }) => clients.has(user))) {
        if (device === nativeOffline) await device.connect();
        const fresh = await enter(device.user, optionsOf(device.user));
        const fail = (error) => assert.fail(`${error.message}\n\n${workload.log.join('\n')}`);
        await device
          .agreesWith(fresh)
          .catch(fail)
          .finally(() => fresh.close());
        if (device === nativeOffline) await device.close();
      }
    }
  });

  if (seed % 2 === 0) continue;
  test(`all devices read every message of their membership after random mishaps (seed ${seed})`, async (t) => {
    const site = await Site.up(t);
    const mishaps = new Mishaps(site, seed);
    await mishaps.run();
    t.diagnostic(mishaps.log.join(', '));
    for (const { user, texts, tab, hasRecovery } of mishaps.users) {
      await eventuallyReads(tab.client, mishaps.chat, texts);
      if (!hasRecovery) continue;
      const fresh = await site.login(user);
      await eventuallyReads(fresh, mishaps.chat, texts);
      await until('both agree', async () => differences(await viewOf(tab.client), await viewOf(fresh)).length === 0);
    }
  });
}
