// A short conversation between a live driver and ann, who uses no SDK. It must work with the previous release.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { expectedChats, expectedMessages } from '../../../sdk/conformance/runner/expected.mjs';
import { Client } from '../../lib/client.mjs';
import { sleep, until } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { LiveDriver } from './live_driver.mjs';

/**
 * @typedef {import('../../lib/server.mjs').Server} Server
 * @typedef {{chats: object[], messages: Record<string, object[]>}} State Patterns for the chat list and each chat.
 */

/** @template T @param {Server} server @param {string} user @param {(device: Client) => Promise<T>} work */
export async function withDevice(server, user, work) {
  const device = new Client(server, user, { features: ['state', 'edits', 'channels'], patient: true });
  try {
    await device.start();
    return await work(device);
  } finally {
    device.stop();
  }
}

/** @param {LiveDriver} app @param {State} state */
export async function showsState(app, { chats, messages }) {
  await app.shows({ chats });
  for (const chat of Object.keys(messages)) {
    await app.call('open', { chat });
    await app.shows({ messages: messages[chat] });
  }
}

/** Leaves one unread message in a direct chat, a group and a channel. @param {Client} ann @param {LiveDriver} app */
async function write(ann, app) {
  const request = (type, fields) => ann.request(type, { client_msg_id: randomUUID(), ...fields });
  const members = [app.user];
  const { chat: direct } = await app.call('send', { to: 'ann', body: 'hello é語😀' });
  const { chat } = await request('chat.create', { name: 'Team', members });
  const { chat: channel } = await request('chat.create', { name: 'News', members, channel: true });
  const { seq } = await request('send', { chat, body: 'question', metadata: { order: 7 } });
  await app.call('open', { chat });
  await app.shows({ messages: [{ kind: 'created' }, { body: 'question' }] });
  const reply = await app.call('send', { chat, body: 'draft', reply_to: seq });
  await app.call('edit', { chat, seq: reply.seq, body: 'answer' });
  await app.call('react', { chat, seq, reaction: '👍' });
  await app.call('delete', { chat, seq: (await app.call('send', { chat, body: 'mistake' })).seq });
  await app.shows({ chats: [{}, {}, {}] });
  for (const id of [chat, channel])
    await app.call('read', { chat: id, seq: (await request('send', { chat: id, body: 'read' })).seq });
  for (const id of [channel, direct, chat]) {
    await sleep(2); // distinct timestamps give the chat list one order
    await request('send', { chat: id, body: 'unread', mentions: members });
  }
  return chat;
}

/**
 * Plays the conversation, and waits until the SDK agrees with the server.
 * @param {Server} server
 * @param {LiveDriver} app
 * @returns {Promise<State & {group: string}>}
 */
export async function exchange(server, app) {
  await app.shows({ connection: 'online' });
  const group = await withDevice(server, 'ann', (ann) => write(ann, app));
  const state = await withDevice(server, app.user, async (device) => {
    const chats = await until('each chat has one unread mention', async () => {
      const { chats } = await device.request('chats');
      return chats.filter(({ unread, mentions }) => unread === 1 && mentions === 1).length === 3 && chats;
    });
    const messages = {};
    for (const { chat } of chats) messages[chat] = expectedMessages((await device.history(chat)).messages);
    return { group, chats: expectedChats(chats), messages };
  });
  const texts = state.messages[group].slice(1).map(({ body }) => body);
  assert.deepEqual(texts, ['question', 'answer', null, 'read', 'unread']);
  assert.equal(state.messages[group][1].reactions[0].mine, true);
  await showsState(app, state);
  return state;
}

/**
 * Tests a driver against a server: the conversation, a send during a restart, and the history of a new device.
 * @param {import('node:test').TestContext} t
 * @param {string[]} command
 * @param {string} [binary]
 */
export async function assertCompatible(t, command, binary) {
  const server = await startServer({ binary });
  const [app, fresh] = [new LiveDriver(command, server, 'bob'), new LiveDriver(command, server, 'bob')];
  t.after(() => Promise.all([app.kill(), fresh.kill(), server.stop()]));
  app.start();
  const state = await exchange(server, app);
  fresh.start();
  await showsState(fresh, state);

  const chat = state.group;
  await fresh.call('open', { chat });
  await server.kill();
  app.begin('send', { chat, body: 'offline' });
  await server.start();
  await fresh.shows({ messages: [...state.messages[chat], { body: 'offline' }] });
  await app.shows({ pending: [] });
}
