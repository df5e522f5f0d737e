// Guests against a real server. authorization.test.mjs checks each single request; this file checks what
// takes several steps: starting chats, invite links, live channel posts, login codes and a change of the token.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Client } from '../../web/client/node.js';
import { Backend, signToken } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const GUEST = { rights: ['parley-guest'] };
const ROOM = { join: 'anyone', read: 'anyone', post: 'member' };
const clients = [];
let server, secret;

before(async () => {
  server = await startServer();
  secret = readFileSync(`${server.data}/token.key`, 'utf8');
});
after(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await server?.stop();
});

const caller = (key) => (type, fields) => new Backend({ url: server.url, key }).call(type, fields);

function person(claims = {}, id = randomUUID()) {
  return { id, claims, call: caller(signToken(secret, id, claims)) };
}

async function connect(who) {
  const token = () => signToken(secret, who.id, who.claims);
  const client = new Client({ url: server.url, user: who.id, token, file: null });
  clients.push(client);
  await client.connect();
  await client.live();
  return client;
}

async function openRoom(owner, members = []) {
  const { chat } = await owner.call('chat.create', { name: 'Room', channel: true, members });
  await owner.call('chat.rules', { chat, ...ROOM });
  return chat;
}

// Opens a channel on a raw WebSocket, and returns the `posts` frames that arrive.
async function watch(who, chat) {
  const socket = new WebSocket(server.wsUrl, 'parley.v1.json');
  const posts = [];
  clients.push({ close: () => socket.terminate() });
  socket.on('message', (data) => {
    const frames = String(data).trim().split('\n');
    posts.push(...frames.map((line) => JSON.parse(line)).filter(({ type }) => type === 'posts'));
  });
  socket.on('open', () => {
    const token = signToken(secret, who.id, who.claims);
    socket.send(JSON.stringify({ type: 'hello', token, device: randomUUID(), features: ['channels'] }));
    socket.send(JSON.stringify({ type: 'focus', chat }));
  });
  await until('the first posts frame', () => posts.length > 0);
  return posts;
}
const hasPost = (posts, text) => posts.some(({ messages = [] }) => messages.some(({ body }) => body === text));

test('only the right parley-guest makes a guest, in a list or a string, and together with read_only', async () => {
  const create = (rights) => person({ rights }).call('chat.create', { name: 'Mine' });
  for (const rights of ['parley-guest', 'openid parley-guest', ['guest', 'parley-guest']])
    await assert.rejects(create(rights), { name: 'denied', message: /A guest cannot/ });
  for (const rights of ['guest', ['guest', 'parley-guests']]) {
    const token = server.token('full', { rights });
    assert.equal((await server.call(token, 'chat.create', { client_msg_id: randomUUID() })).status, 200);
  }
  const [ann, reader] = [person(), person({ rights: ['read_only', 'parley-guest'] })];
  await assert.rejects(reader.call('history', { chat: await openRoom(ann) }), { name: 'not_found' });
  const chat = await openRoom(ann, [reader.id]);
  await reader.call('history', { chat });
  await assert.rejects(reader.call('send', { chat, body: 'hi' }), { message: /read_only/ });
});

test('parley token --guest signs a guest token, and a login code passes the right on', async () => {
  const code = server.command('token', 'coded', '--guest', '--once');
  const { frame } = await server.call(undefined, 'account.code', { code, client_msg_id: 'login' });
  for (const token of [frame.token, server.command('token', 'signed', '--guest')])
    await assert.rejects(caller(token)('chat.create', {}), { name: 'denied', message: /A guest cannot/ });
});

test('a guest writes only in a direct chat that someone else has started', async () => {
  const [ann, guest] = [person(), person(GUEST)];
  const refusal = { name: 'denied', message: /A guest cannot start chats/ };
  const chat = await openRoom(ann, [guest.id]);
  const { seq } = await ann.call('send', { chat, body: 'news' });
  await guest.call('block', { user: ann.id });
  await guest.call('block', { user: ann.id, off: true });
  await assert.rejects(guest.call('send', { to: ann.id, body: 'hi' }), refusal);
  await assert.rejects(guest.call('send', { to: ann.id, forward: { chat, seq } }), refusal);
  await assert.rejects(person({ ...GUEST, app: true }).call('send', { to: ann.id, body: 'hi' }), refusal);
  await ann.call('send', { to: guest.id, body: 'hi' });
  await guest.call('send', { to: ann.id, body: 'hi' });
});

test('a guest cannot use an invite link, or use it up', async () => {
  const [ann, guest] = [person(), person(GUEST)];
  const { chat } = await ann.call('chat.create', { name: 'Private' });
  const { invite } = await ann.call('chat.invite', { chat, uses: 1 });
  for (const type of ['chat.peek', 'chat.join'])
    await assert.rejects(guest.call(type, { invite }), { name: 'denied', message: /invite links/ });
  await ann.call('chat.add', { chat, members: [guest.id] });
  assert.equal((await guest.call('chat.join', { invite })).role, 'member');
  assert.equal((await person().call('chat.join', { invite })).role, 'member');
});

test('a guest who owns a chat can close it, but not open it or let a user in', async () => {
  const [ann, guest] = [person(), person(GUEST)];
  const chat = await openRoom(ann, [guest.id]);
  await ann.call('chat.role', { chat, user: guest.id, role: 'owner' });
  for (const rule of ['join', 'read']) {
    await guest.call('chat.rules', { chat, [rule]: 'members' });
    await assert.rejects(guest.call('chat.rules', { chat, [rule]: 'anyone' }), { name: 'denied' });
  }
  const friend = person();
  await assert.rejects(guest.call('chat.role', { chat, user: friend.id, role: 'admin' }));
  await assert.rejects(friend.call('history', { chat }), { name: 'not_found' });
});

test('a ban does not reveal an open chat to a guest', async () => {
  const [ann, guest] = [person(), person(GUEST)];
  const chat = await openRoom(ann);
  await ann.call('chat.ban', { chat, user: guest.id });
  for (const type of ['chat.get', 'send', 'chat.join']) {
    const error = await guest.call(type, { chat, ...(type === 'send' && { body: 'hi' }) }).catch((failure) => failure);
    assert.deepEqual([type, error.name, error.restriction], [type, 'not_found', undefined]);
  }
  assert.deepEqual(await watch(guest, chat), [{ type: 'posts', chat, ended: true }]);
});

test('a guest receives the live posts of an open channel only while subscribed', async () => {
  const [ann, bob, guest, stranger] = [person(), person(), person(GUEST), person(GUEST)];
  const chat = await openRoom(ann, [bob.id, guest.id]);
  const [bobs, guests, strangers] = await Promise.all([bob, guest, stranger].map((who) => watch(who, chat)));
  await ann.call('send', { chat, body: 'first' });
  await until('the guest has the post', () => hasPost(guests, 'first'));
  await ann.call('chat.remove', { chat, members: [bob.id, guest.id] });
  await ann.call('send', { chat, body: 'second' });
  await until('the former subscriber still watches', () => hasPost(bobs, 'second'));
  await until("the guest's posts end", () => guests.at(-1).ended);
  assert.ok(!hasPost(guests, 'second'));
  assert.deepEqual(strangers, [{ type: 'posts', chat, ended: true }]);
});

test('a client learns that it is a guest, also when a refreshed token changes that', async () => {
  const who = person({ expiresInS: 2 });
  const client = await connect(who);
  assert.equal(client.connection.server.guest, undefined);
  who.claims = { ...GUEST, expiresInS: 2 };
  await until('the client is a guest', () => client.connection.live && client.connection.server.guest);
  await assert.rejects(client.createGroup('Mine', []), { name: 'denied' });
  who.claims = {};
  await until('the client is no guest', () => client.connection.live && !client.connection.server.guest);
  await client.createGroup('Mine', []);
});
