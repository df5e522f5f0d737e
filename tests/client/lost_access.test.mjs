// After a permanent error, the SDK and the store behind useMessages stop sending requests.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ChatCache } from '../../web/client/chat_cache.js';
import { ParleyError } from '../../web/client/errors.js';
import { Listing } from '../../web/client/listing.js';
import { Conversation } from '../../web/client/react/conversation.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { sleep, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real, ann, bob;
before(async () => {
  real = await Real.up();
  [ann, bob] = await Promise.all(['ann', 'bob'].map((user) => real.enter(user)));
});
after(async () => {
  await Promise.all([ann, bob].map((client) => client.close()));
  await real.stop();
});

// Does what useMessages does. Returns a function that checks whether the post is shown.
function mount(t, client, chat) {
  const conversation = new Conversation(client, chat);
  t.after(conversation.subscribe(() => {}));
  client.open(chat);
  t.after(() => client.open(chat, false));
  return () => conversation.snapshot().messages.some(({ body }) => body === 'post');
}

async function isQuiet(mock) {
  mock.resetCalls();
  await sleep(300);
  return mock.callCount() === 0;
}

const LOSSES = {
  leaving: (chat) => bob.leave(chat),
  removal: (chat) => ann.removeMembers(chat, ['bob']),
  'a ban': (chat) => ann.ban(chat, 'bob'),
  deletion: (chat) => ann.deleteChat(chat),
};
for (const [name, lose] of Object.entries(LOSSES)) {
  test(`after ${name}, a channel's posts disappear and the client goes quiet`, async (t) => {
    const { chat } = await ann.createChannel(name, ['bob']);
    await ann.send({ chat, body: 'post' });
    const [ownerSees, sees] = [ann, bob].map((client) => mount(t, client, chat));
    await until('the post is shown', () => ownerSees() && sees());
    const { mock } = t.mock.method(bob, 'history');
    // An application that reloads after every change must not loop either.
    t.after(bob.on('chats', () => void bob.history(chat).catch(() => {})));
    await lose(chat);
    await until('the post is gone', () => !sees() && ownerSees() === (name !== 'deletion'), 10000);
    await until('the requests stop', () => isQuiet(mock), 10000);
    if (name !== 'removal') return;
    await ann.addMembers(chat, ['bob']);
    await until('the post is back', sees);
  });

  // A former admin can still read the earlier posts, but gets no summary.
  test(`after ${name}, the client of a channel's admin goes quiet`, async (t) => {
    const { chat } = await ann.createChannel(name, ['bob']);
    await ann.setRole(chat, 'bob', 'admin');
    await ann.send({ chat, body: 'post' });
    await until('the post is shown', mount(t, bob, chat));
    const { mock } = t.mock.method(bob, 'history');
    await lose(chat);
    await until('the role is gone', () => bob.chat(chat).role === 'none');
    await bob.heads([chat]);
    await until('the requests stop', () => isQuiet(mock), 10000);
  });
}

test('deleting a group also removes the messages that only the hook holds', async () => {
  const listeners = {};
  const client = {
    connection: { state: 'online', live: true },
    chat: () => ({ role: 'member' }),
    on: (event, listener) => Object.assign(listeners, { [event]: listener }),
    history: async () => ({ messages: [{ chat: 'g', seq: 2, body: 'post' }] }),
  };
  const conversation = new Conversation(client, 'g');
  conversation.subscribe(() => {});
  await until('the page is loaded', () => !conversation.snapshot().loading);
  const deletion = { chat: 'g', seq: 3, kind: 'removed', chatDeleted: true };
  listeners.message(deletion);
  assert.deepEqual(conversation.snapshot().messages, [deletion]);
});

test('events that leave the access unchanged do not repeat a rejected load', async (t) => {
  const listeners = {};
  const client = {
    connection: { state: 'online', live: true },
    chat: () => ({ role: 'member' }),
    on: (event, listener) => Object.assign(listeners, { [event]: listener }),
    history: t.mock.fn(() => Promise.reject(new ParleyError({ name: 'invalid', code: 103 }))),
  };
  const conversation = new Conversation(client, 'g');
  conversation.subscribe(() => {});
  await until('the load fails', () => conversation.snapshot().error);
  listeners.chats([{ id: 'g' }]);
  listeners.connection(client.connection);
  assert.equal(client.history.mock.callCount(), 1);
});

test('an unavailable chat that the server no longer lists is requested once by ID and once in the list', async () => {
  const cache = new ChatCache();
  cache.edit('g').unavailable = true;
  let requests = 0;
  const query = async () => (++requests < 5 ? {} : assert.fail());
  const clock = { set: setImmediate, clear: clearImmediate };
  await new Listing({ cache, query, rows: new MemoryRows(), clock, show() {} }).complete();
  assert.equal(requests, 2);
});

test('a chat list that a rejoin has overtaken is requested again', async () => {
  const cache = new ChatCache();
  const chat = 'd:ann.bob';
  cache.applyState({ chat, left: true }, 0);
  const roles = ['none', 'member'];
  const query = async () => {
    cache.applyState({ chat }, 0);
    return { chats: [{ chat, kind: 'direct', inboxSeq: 1, role: roles.shift() }] };
  };
  const clock = { set: setImmediate, clear: clearImmediate };
  await new Listing({ cache, query, rows: new MemoryRows(), clock, show() {}, resumeChat() {} }).complete();
  assert.equal(cache.get(chat).role, 'member');
});

test('a channel whose summary in the chat list is overtaken is fetched with heads', async () => {
  const cache = new ChatCache();
  const summary = { chat: 'g:news', kind: 'group', channel: true, inboxSeq: 2 };
  const query = async () => {
    cache.revise(summary.chat);
    return { chats: [summary] };
  };
  const expired = [];
  const channels = { expire: (id) => expired.push(id) };
  const listing = new Listing({ cache, channels, query, rows: new MemoryRows(), show() {} });
  listing.restart({ chats: [summary], hasMore: true });
  await listing.complete();
  assert.deepEqual(expired, [summary.chat]);
});
