// One client of each SDK writes to a group and a channel, while edges, the store leader and the clients are killed.
// The test never repeats a call, so each message depends on its SDK's outbox.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectedChats, expectedMessages } from '../../sdk/conformance/runner/expected.mjs';
import { mismatches } from '../../sdk/conformance/runner/match.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, tempDir, until } from '../lib/cluster.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { changeOffline, replyFromHandler } from './lib/offline.mjs';

const MESSAGES = 1000;

// Logs in a device without an SDK, which reports the server's view.
async function witness(t, cluster, user) {
  const client = new Client(cluster, user, { features: ['state', 'edits', 'channels'] });
  t.after(() => client.stop());
  await client.start();
  return client;
}

async function createChats(owner, members) {
  const create = (name, channel) => owner.request('chat.create', { client_msg_id: name, name, members, channel });
  const [group, channel] = [await create('group', false), await create('channel', true)];
  await owner.request('chat.rules', { chat: channel.chat, client_msg_id: 'rules', post: 'member' });
  return [group.chat, channel.chat];
}

// Each fault is a function that receives the messages in flight.
function faultsOf(cluster, apps, channel) {
  const restartNode = (choose) => async (batch) => {
    await until('the first message is confirmed', () => batch.some(({ app, id }) => app.results.has(id)));
    const name = choose();
    await cluster.kill(name);
    cluster.start(name);
  };
  const restartApp = (app) => async () => {
    await app.kill();
    app.start();
    await app.call('open', { chat: channel });
  };
  return [
    // The edges share a port, so only killing both is certain to disconnect each client.
    ...cluster.names('edge').map((edge) => restartNode(() => edge)),
    restartNode(() => cluster.names('store').find((store) => cluster.leads(store))),
    ...apps.map(restartApp),
  ];
}

// Sends messages while the router is paused, so that they are all in the outboxes when a fault begins.
async function enqueue(cluster, apps, batch) {
  const [router] = cluster.names('router');
  cluster.signal(router, 'SIGSTOP');
  try {
    for (const one of batch) one.id = one.app.begin('send', { chat: one.chat, body: one.body });
    for (const app of apps)
      await app.shows({ pending: batch.filter((one) => one.app === app).map(({ body }) => ({ body })) });
    // A message can be visible before it is stored, but the result of a later call waits for that write.
    for (const app of apps) await app.call('cancel', { client_msg_id: 'none' });
  } finally {
    cluster.signal(router, 'SIGCONT');
  }
}

// Compares a client with the server, and returns a function that compares it again without the server.
async function compare(app, device, chats, messages) {
  const logs = new Map();
  const showsChat = (chat) =>
    app.shows((view) => ({ messages: logs.get(chat).slice(-Math.max(50, view.messages.length)) }));
  for (const chat of chats) {
    const { messages: entries } = await device.history(chat);
    assert.deepEqual(
      entries.filter(({ kind, sender }) => kind === 'text' && sender === app.user).map(({ body }) => body),
      messages.filter((one) => one.app === app && one.chat === chat).map(({ body }) => body),
    );
    logs.set(chat, expectedMessages(entries));
  }
  const list = expectedChats((await device.request('chats')).chats);
  assert.ok(list.every(({ unread }) => unread > 0));
  await app.shows({ chats: list, pending: [] });
  await showsChat(chats[1]);
  for (const chat of chats) assert.deepEqual(mismatches(logs.get(chat), await app.history(chat)), []);
  return async () => {
    await app.kill();
    app.start();
    await app.shows({ chats: list, pending: [] });
    for (const chat of chats) {
      await app.call('open', { chat });
      await showsChat(chat);
    }
  };
}

test('the SDKs exchange 1,000 messages through crashes, and end with the state of the server', async (t) => {
  const commands = {};
  for (const [sdk, build] of Object.entries(DRIVERS)) commands[sdk] = await build();
  const all = { STORE_CHANNEL_POSTS: 0, MEDIA_DIR: tempDir('media'), MEDIA_FREE_MIN_MIB: 1 };
  const cluster = await Cluster.up({ routers: 1, replicas: 3, env: { all } });
  t.after(() => cluster.stop({ quiet: true }));
  const owner = await witness(t, cluster, 'owner');
  const chats = await createChats(owner, Object.keys(commands));
  const apps = Object.entries(commands).map(([sdk, command]) => new LiveDriver(command, cluster, sdk));
  for (const app of apps) app.start();
  t.after(() => Promise.all(apps.map((app) => app.kill())));
  for (const app of apps) await app.shows({ connection: 'online', chats: [{}, {}] });

  const changing = apps.filter((app) => app.supports('changes') && app.supports('files'));
  await changeOffline(cluster, changing, owner, (user) => witness(t, cluster, user));
  for (const app of apps) await app.call('open', { chat: chats[1] });

  const messages = Array.from({ length: MESSAGES }, (_, i) => ({
    app: apps[i % apps.length],
    chat: chats[Math.floor(i / apps.length) % 2],
    body: `message ${i} é語😀`,
  }));
  const faults = faultsOf(cluster, apps, chats[1]);
  const size = Math.ceil(MESSAGES / faults.length);
  for (const [i, fault] of faults.entries()) {
    const batch = messages.slice(i * size, (i + 1) * size);
    await enqueue(cluster, apps, batch);
    await fault(batch);
    for (const app of apps) await app.shows({ pending: [] });
  }

  const phones = apps.filter((app) => app.supports('phone'));
  for (const app of phones) messages.push(...(await replyFromHandler(app, chats[0])));

  // Each user reads up to a different message, so that the unread counts differ.
  for (const chat of chats) {
    for (const app of apps) await app.call('read', { chat, seq: (await owner.send({ chat }, 'read')).seq });
    await owner.send({ chat }, 'unread');
  }
  const offlineChecks = [];
  for (const app of apps) offlineChecks.push(await compare(app, await witness(t, cluster, app.user), chats, messages));
  await cluster.stop();
  await Promise.all(offlineChecks.map((check) => check()));
});
