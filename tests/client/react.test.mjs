// The stores behind @parley/client/react, with a scripted client. marketplace.test.mjs runs the hooks in a browser.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ParleyError } from '../../web/client/errors.js';
import { History } from '../../web/client/history.js';
import { Listeners } from '../../web/client/listeners.js';
import { Client } from '../../web/client/node.js';
import { Conversation } from '../../web/client/react/conversation.js';
import { directoryOf } from '../../web/client/react/directory.js';
import { Drafts } from '../../web/client/react/drafts.js';
import { memberListOf } from '../../web/client/react/member_list.js';
import { FileUrlStore } from '../../web/client/react/file_url.js';
import { activeThreadsStore, rootStore } from '../../web/client/react/subscriptions.js';
import { openChat, typeIn } from '../../web/client/open_chats.js';
import { watchUsers } from '../../web/client/watched_users.js';
import { Screens } from '../../web/client/screens.js';

const message = (seq, body = `${seq}`, chat = 'c') => ({ chat, seq, body });

function mount(connection = { state: 'online', live: true }, around = undefined) {
  const listeners = new Listeners(true);
  const loads = [];
  const client = {
    connection,
    chats: [],
    chat: (id) => client.chats.find((chat) => chat.id === id),
    on: (event, listener) => listeners.add(event, listener),
    history: (_, { before }) => new Promise((done, fail) => loads.push({ before, done, fail })),
  };
  const conversation = new Conversation(client, 'c', undefined, around);
  return {
    conversation,
    loads,
    unmount: conversation.subscribe(() => {}),
    bodies: () => conversation.snapshot().messages.map(({ body }) => body),
    emit(event, detail) {
      if (event === 'connection') client.connection = detail;
      if (event === 'chats') client.chats = detail;
      listeners.emit(event, detail);
    },
    respond(i, seqs, hasMore = false) {
      loads[i].done({ messages: seqs.map((seq) => message(seq)), hasMore });
      return settled();
    },
  };
}

test('events that arrive while a page loads are applied to it', async () => {
  const { conversation, loads, emit, respond, bodies } = mount();
  for (const seq of [4, 5]) emit('message', message(seq));
  emit('message', message(6, 'elsewhere', 'other'));
  emit('changed', message(3, 'edited'));
  await respond(0, [3, 4], true);
  assert.deepEqual(bodies(), ['edited', '4', '5']);
  conversation.loadOlder();
  conversation.loadOlder();
  emit('changed', message(2, 'older edit'));
  assert.deepEqual([loads.length, loads[1].before, bodies().length], [2, 3, 3]);
  await respond(1, [1, 2]);
  assert.deepEqual(bodies(), ['1', 'older edit', 'edited', '4', '5']);
  assert.equal(conversation.snapshot().hasMore, false);
});

test('a gap replaces the list and discards a page that was still loading', async () => {
  const { conversation, emit, respond, bodies, unmount, loads } = mount();
  await respond(0, [3], true);
  conversation.loadOlder();
  emit('gap', { chat: 'c' });
  await respond(2, [9], true);
  await respond(1, [1, 2]);
  assert.deepEqual(bodies(), ['9']);
  unmount();
  emit('reset');
  assert.equal(loads.length, 3);
});

test('loading starts after connect() and is repeated once when the client is live', async () => {
  const { loads, emit, respond, bodies } = mount({ state: 'closed', live: false });
  assert.equal(loads.length, 0);
  emit('connection', { state: 'connecting', live: false });
  await respond(0, [1]);
  emit('connection', { state: 'online', live: true });
  await respond(1, [1, 2]);
  emit('connection', { state: 'online', live: true });
  assert.deepEqual([bodies(), loads.length], [['1', '2'], 2]);
});

test('the load after a reconnect keeps the older pages, and shows their current text', async () => {
  const { conversation, loads, emit, respond, bodies } = mount({ state: 'offline', live: false });
  await respond(0, [5, 6], true);
  conversation.loadOlder();
  await respond(1, [3, 4], true);
  emit('connection', { state: 'online', live: true });
  await respond(2, [6, 7], true);
  await respond(3, [4, 5], true);
  assert.deepEqual([bodies(), loads[4].before], [['3', '4', '5', '6'], 4]);
  loads[4].done({ messages: [message(2), message(3, 'edited')], hasMore: true });
  await settled();
  assert.deepEqual([bodies(), loads.length], [['2', 'edited', '4', '5', '6', '7'], 5]);
});

test('the load after a reconnect keeps the newer pages of a list that began around a message', async () => {
  const { conversation, emit, respond, bodies } = mount({ state: 'connecting', live: false }, 3);
  emit('chats', [{ id: 'c', last: message(9) }]);
  await respond(0, [2, 3]);
  await respond(1, [4], true); // the look-ahead, because the chat list was empty when the load began
  conversation.loadNewer();
  await respond(2, [4, 5], true);
  emit('connection', { state: 'online', live: true });
  await respond(3, [2, 3]);
  await respond(4, [4, 5], true);
  assert.deepEqual([bodies(), conversation.snapshot().hasNewer], [['2', '3', '4', '5'], true]);
});

test('a failed load is reported, and retried when the chat appears', async () => {
  const { conversation, loads, emit, respond } = mount();
  loads[0].fail({ name: 'not_found' });
  await settled();
  assert.equal(conversation.snapshot().error.name, 'not_found');
  emit('chats', [{ id: 'c' }]);
  await respond(1, [1]);
  assert.deepEqual(conversation.snapshot(), {
    messages: [message(1)],
    hasMore: false,
    hasNewer: false,
    loading: false,
    error: null,
  });
});

const range = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** Mounts a list on a chat whose messages are 1 to `count`. */
async function mountChat(count, limit, maxMessages) {
  const listeners = new Listeners(true);
  const client = {
    connection: { state: 'offline', live: false },
    chat: () => ({ last: { seq: count } }),
    on: (event, listener) => listeners.add(event, listener),
    async history(_, { before = count + 1, after, around }) {
      const start = around ? around - limit / 2 : (after ?? before - limit - 1) + 1;
      const [from, to] = [Math.max(1, start), Math.min(count, start + limit - 1)];
      return { messages: range(from, to).map((seq) => message(seq)), hasMore: after ? to < count : from > 1 };
    },
  };
  const conversation = new Conversation(client, 'c', limit, undefined, undefined, maxMessages);
  conversation.subscribe(() => {});
  await settled();
  return {
    conversation,
    receive: () => listeners.emit('message', message(++count)),
    reconnect() {
      client.connection = { state: 'online', live: true };
      listeners.emit('connection', client.connection);
      return settled();
    },
    assertShown(from, to) {
      const { messages, hasMore, hasNewer } = conversation.snapshot();
      assert.deepEqual([messages.map(({ seq }) => seq), hasMore, hasNewer], [range(from, to), from > 1, to < count]);
    },
  };
}

test('maxMessages drops the far end, a reconnect keeps the range, and loadNewest returns to the end', async () => {
  const { conversation, receive, reconnect, assertShown } = await mountChat(100, 10, 25);
  for (let i = 0; i < 4; i++) await conversation.loadOlder();
  assertShown(51, 75);
  receive();
  await reconnect();
  assertShown(51, 75);
  await conversation.loadNewer();
  assertShown(61, 85);
  const jump = conversation.loadNewest();
  receive();
  await jump;
  assertShown(92, 102);
  for (let i = 0; i < 20; i++) receive();
  assertShown(98, 122);
  await conversation.loadNewest();
  assertShown(98, 122);
});

test('a full list has no hole if a message arrives while an older page loads', async () => {
  const { conversation, receive, assertShown } = await mountChat(100, 10, 1);
  await conversation.loadOlder();
  assertShown(81, 100);
  const loading = conversation.loadOlder();
  receive();
  await loading;
  assertShown(71, 90);
});

test('loadNewest keeps the newest messages while an older page that would displace them loads', async () => {
  const { conversation, assertShown } = await mountChat(100, 10, 20);
  await conversation.loadOlder();
  await Promise.all([conversation.loadOlder(), conversation.loadNewest()]);
  assertShown(91, 100);
});

test('2,000 messages keep their identity through a new message and a reconnect', async () => {
  const { conversation, receive, reconnect } = await mountChat(2000, 200);
  while (conversation.snapshot().hasMore) await conversation.loadOlder();
  const before = conversation.snapshot().messages;
  receive();
  const { messages } = conversation.snapshot();
  assert.deepEqual([messages.length, before.every((one, i) => one === messages[i])], [2001, true]);
  await reconnect();
  assert.ok(conversation.snapshot().messages === messages);
});

test('the plain client shows a file by its signed URL, and a decrypted one by an object URL', async (t) => {
  const client = { on: () => () => {}, fileUrl: async () => 'https://signed', file: async () => new Blob(['x']) };
  const { mock } = t.mock.method(URL, 'revokeObjectURL');
  const urls = [];
  for (const key of [undefined, 'secret']) {
    const store = new FileUrlStore(client, { chat: 'c', seq: 1, attachment: { ref: 'r', key } });
    const unmount = store.subscribe(() => {});
    await settled();
    urls.push(store.snapshot().url);
    unmount();
  }
  assert.deepEqual([urls[0], ...mock.calls.map((call) => call.arguments[0])], ['https://signed', urls[1]]);
});

test('components share open chats and watched users', () => {
  const calls = [];
  const client = { open: (_, on = true) => calls.push(on), typing() {}, watch: (users) => calls.push(users.join()) };
  const removers = [openChat(client, 'c'), openChat(client, 'c')];
  removers.pop()();
  assert.deepEqual(calls, [true]);
  removers.push(watchUsers(client, ['a', 'b']), watchUsers(client, ['b', 'c']));
  for (const remove of removers) remove();
  assert.deepEqual(calls, [true, 'a,b', 'a,b,c', false, 'b,c', '']);
});

// A client whose open chats go to `screens`, as those of one tab do.
function tabOf(screens, id) {
  let open = [];
  return {
    typing: (chat, on) => assert.ok(!on || screens.open.includes(chat)),
    open(chat, on = true) {
      open = [...open.filter((one) => one !== chat), ...(on ? [chat] : [])];
      screens.set(id, { activity: 'active', open, watch: [] });
    },
  };
}

test('the rows of a chat list do not displace the open chat, in this tab or another', () => {
  for (const shown of [0, 1, 50]) {
    const screens = new Screens();
    const [first, second] = [tabOf(screens, 1), tabOf(screens, 2)];
    const rows = (tab, prefix) => Array.from({ length: 30 }, (_, i) => openChat(tab, `${prefix}${i}`, shown));
    const removers = [openChat(first, 'a15', 50), ...rows(first, 'a'), ...rows(second, 'b')];
    assert.ok(screens.open.includes('a15') && screens.open.length === 8);
    typeIn(second, 'b15', true);
    for (const remove of removers) remove();
    assert.deepEqual(screens.open, []);
  }
});

/** Returns the exports of a module that imports React. */
async function load(contents) {
  const resolveDir = fileURLToPath(new URL('.', import.meta.url));
  const options = { bundle: true, write: false, platform: 'node', nodePaths: [`${resolveDir}node_modules`] };
  const { outputFiles } = await build({ ...options, stdin: { contents, resolveDir } });
  const module = {};
  new Function('module', 'require', outputFiles[0].text)(module, createRequire(import.meta.url));
  return module.exports;
}

test('the values for hydration do not depend on what the client has received', async () => {
  const contents = `
    import { createElement as h } from 'react';
    import { renderToString } from 'react-dom/server';
    import * as parley from '../../web/client/react/index.js';
    const All = () => JSON.stringify([parley.useConnection(), parley.useChats(), parley.useChat('c'), parley.useUnread(),
      parley.useNames().of('bob'), parley.useName('bob'), parley.useAvatar('bob'), parley.useMembers('c'),
      parley.useMessages('c'), parley.useTyping('c'), parley.useDraft('c'), parley.useReadCount('c', 1),
      parley.useFile({ id: 'f' }), [...parley.usePresence(['bob'])]]);
    export const render = (client) => renderToString(h(parley.ParleyProvider, { client }, h(All)));`;
  const { render } = await load(contents);
  const chat = { id: 'c', unread: 2, mentions: 1, draft: 'text' };
  const connected = {
    connection: { state: 'online', live: true },
    chats: [chat],
    chat: () => chat,
    pending: [{ id: '1', type: 'send', fields: { chat: 'c' } }],
    presence: new Map([['bob', { user: 'bob' }]]),
    me: { contacts: { bob: 'Bobby' } },
  };
  const fresh = new Client({ url: 'http://127.0.0.1', user: 'ann', token: () => '' });
  assert.equal(render(connected), render(fresh));
});

test('useDraft() accepts plaintextFallback only if it is false', async () => {
  const { render } = await load(`
    import { createElement as h } from 'react';
    import { renderToString } from 'react-dom/server';
    import { ParleyProvider, useDraft } from '../../web/client/react/index.js';
    const Draft = (options) => useDraft('c', options).text;
    export const render = (client, options) => renderToString(h(ParleyProvider, { client }, h(Draft, options)));`);
  const client = new Client({ url: 'http://127.0.0.1', user: 'ann', token: () => '' });
  assert.equal(render(client, { plaintextFallback: false }), '');
  assert.throws(() => render(client, { plaintextFallback: true }), /plaintextFallback must be false/);
});

test('a deleted channel is cleared, also if the client is from another copy of the package', async () => {
  const copy = await import('../../web/client/errors.js?copy');
  const { loads, emit, respond, bodies } = mount();
  await respond(0, [1, 2]);
  emit('chats', [{ id: 'c', channel: true, role: 'none', memberCount: 0 }]);
  loads[1].fail(new copy.ParleyError({ name: 'not_found', code: 1 }));
  await settled();
  assert.deepEqual(bodies(), []);
});

// ---- drafts ----

/** Mounts the drafts of a client with the direct chat `d`. Its saves wait in `saves`. */
function mountDrafts(restored = []) {
  const listeners = new Listeners(true);
  const saves = [];
  const stored = new Map();
  const client = {
    connection: { state: 'online' },
    chats: [{ id: 'd', peer: 'bob', draft: '' }],
    pending: [],
    chat: (id) => client.chats.find((chat) => chat.id === id),
    directWith: (user) => client.chats.find(({ peer }) => peer === user),
    on: (event, listener) => listeners.add(event, listener),
    localDrafts: { load: async () => restored, save: (_, draft) => stored.set('text', draft?.text) },
    saveDraft: (chat, body) => new Promise((done, fail) => saves.push({ chat, body, done, fail })),
  };
  const drafts = new Drafts(client);
  drafts.subscribe(() => {});
  function emit(event, detail) {
    client[event === 'reset' ? 'chats' : event] = detail;
    listeners.emit(event, detail);
    return settled();
  }
  return { drafts, saves, stored, emit };
}

test('a stored draft to a user stays on the device if its encrypted chat was pending at the start', async () => {
  const place = { to: 'cat' };
  const { drafts, saves, emit } = mountDrafts([{ place, text: 'secret', replyTo: 0 }]);
  await emit('pending', [{ type: 'chat.create', fields: { kind: 'direct', members: ['cat'], encrypted: true } }]);
  await emit('pending', []);
  await emit('chats', [{ id: 'e', peer: 'cat', draft: '' }]);
  drafts.flush(place);
  assert.deepEqual([saves, drafts.get(place).text], [[], 'secret']);
});

test('a draft in the outbox is stored again only if the server rejects its text', async () => {
  for (const [text, name, kept] of [
    ['hello', 'denied', 'hello'],
    ['hello', 'closed', undefined],
    ['', 'denied', undefined],
  ]) {
    const { drafts, saves, stored, emit } = mountDrafts();
    drafts.write({ chat: 'd' }, { text });
    drafts.flush({ chat: 'd' });
    assert.equal(stored.get('text'), text);
    await emit('pending', [{ type: 'draft', fields: { chat: 'd', body: text } }]);
    assert.equal(stored.get('text'), undefined);
    saves[0].fail(new ParleyError({ name }));
    await settled();
    await emit('chats', [{ id: 'd', draft: 'remote' }]);
    assert.deepEqual([stored.get('text'), drafts.get({ chat: 'd' }).text, saves.length], [kept, kept ?? 'remote', 1]);
  }
});

test('typing to a user during a resync continues the draft of the chat', async () => {
  const { drafts, saves, emit } = mountDrafts();
  const bob = { to: 'bob' };
  drafts.write(bob, { text: 'hel' });
  await emit('reset', []);
  assert.equal(drafts.get(bob).text, 'hel');
  drafts.write(bob, { text: 'hello' });
  drafts.flush(bob);
  await emit('chats', [{ id: 'd', peer: 'bob', draft: '' }]);
  assert.deepEqual([drafts.get(bob).text, saves.map(({ body }) => body)], ['hello', ['hello']]);
});

test('the limit of a draft counts characters', () => {
  const { drafts, saves } = mountDrafts();
  for (const count of [4000, 4001]) {
    drafts.write({ chat: 'd' }, { text: '😀'.repeat(count) });
    drafts.flush({ chat: 'd' });
  }
  assert.equal(saves.length, 1);
});

test('the draft of a thread survives a resync, and is deleted when the user leaves the chat', async () => {
  const { drafts, stored, emit } = mountDrafts();
  const place = { chat: 'g', thread: 3 };
  const setRole = (role) => emit('chats', [{ id: 'g', kind: 'group', role }]);
  const texts = () => [drafts.get(place).text, stored.get('text')];
  await setRole('member');
  drafts.write(place, { text: 'reply' });
  drafts.flush(place);
  await emit('reset', []);
  assert.deepEqual(texts(), ['reply', 'reply']);
  await setRole('none');
  assert.deepEqual(texts(), ['', undefined]);

  drafts.write(place, { text: 'before joining' });
  await setRole('none');
  assert.equal(drafts.get(place).text, 'before joining');
});

// ---- names and members ----

/** Returns a client with a cached chat list. Its requests wait in `asked`. */
function clientWithPeople(live = false) {
  const listeners = new Listeners(true);
  const asked = [];
  const ask = (what, fields) => new Promise((done, fail) => asked.push({ what, ...fields, done, fail }));
  const client = {
    user: 'ann',
    url: 'https://chat.example',
    connection: { state: live ? 'online' : 'offline', live },
    me: { contacts: {}, blocked: [] },
    chats: [
      { id: 'd', kind: 'direct', peer: 'bob', title: 'B\u202eob' },
      { id: 'g', kind: 'group', role: 'member', memberCount: 3 },
    ],
    chat: (id) => client.chats.find((chat) => chat.id === id),
    on: (event, listener) => listeners.add(event, listener),
    members: ask,
    request: ask,
  };
  function emit(event, detail) {
    if (event === 'connection' || event === 'me') client[event] = detail;
    listeners.emit(event, detail);
    return settled();
  }
  return { client, asked, emit };
}

const from = (sender, senderName, tsMs) => ({ chat: 'g', kind: 'text', sender, senderName, tsMs });

test('names come from cached data, and only a changed name notifies', async () => {
  const { client, emit } = clientWithPeople();
  const directory = directoryOf(client);
  const first = directory.snapshot();
  assert.deepEqual(['bob', 'cat'].map(first.labelOf), ['Bob', 'cat']);

  let notified = 0;
  const unsubscribe = directory.subscribe(() => notified++);
  notified = 0;
  await emit('message', from('bob', 'Bob', 5));
  await emit('me', { contacts: {}, blocked: [], settings: { requests: true } });
  client.chats = client.chats.map((chat) => ({ ...chat, last: from('bob', 'Bob', 5) }));
  await emit('chats', client.chats);
  assert.equal(notified, 0);
  assert.equal(directory.snapshot(), first);

  await emit('message', from('cat', 'Bob', 6));
  assert.deepEqual([notified, directory.snapshot().labelOf('bob')], [1, 'Bob (bob)']);
  assert.notEqual(directory.snapshot(), first);
  directory.learn([from('cat', 'Older', 2), from('dan', 'Dan', 3)]);
  assert.deepEqual(['cat', 'dan'].map(directory.snapshot().of), ['Bob', 'Dan']);

  unsubscribe();
  await emit('me', { contacts: { bob: 'Bobby' }, blocked: [] });
  assert.deepEqual([notified, directory.snapshot().labelOf('bob')], [1, 'Bobby']);
});

test('a photo is fetched once, while it is shown and the client is online', async () => {
  const { client, asked, emit } = clientWithPeople();
  const directory = directoryOf(client);
  directory.subscribe(() => {});
  const [, hide] = ['bob', 'cat', 'dan', 'bob'].map((user) => directory.showPhoto(user));
  assert.equal(asked.length, 0);
  await emit('connection', { state: 'online', live: true });
  hide();
  asked[0].done({ name: 'Bob', avatar: 'data:image/png;base64,AA' });
  await settled();
  asked[1].done({ name: 'Dan', avatar: 'https://elsewhere.example/dan.png' });
  await settled();
  directory.showPhoto('bob');
  assert.deepEqual(
    asked.map(({ user }) => user),
    ['bob', 'dan'],
  );
  assert.deepEqual(['bob', 'dan'].map(directory.snapshot().avatarUrl), ['data:image/png;base64,AA', '']);
});

test('photos load again when the pause after a rate limit ends', async (t) => {
  const timers = t.mock.method(globalThis, 'setTimeout', () => 1).mock;
  const { client, asked } = clientWithPeople(true);
  const directory = directoryOf(client);
  directory.showPhoto('bob');
  asked[0].fail(new ParleyError({ name: 'rate_limited' }));
  await settled();
  directory.showPhoto('cat');
  assert.deepEqual([asked.length, timers.callCount()], [1, 1]);
  timers.calls[0].arguments[0]();
  assert.equal(asked[1].user, 'bob');
});

test('a member list loads in pages, follows the chat, and recovers from errors', async () => {
  const { client, asked, emit } = clientWithPeople();
  const list = memberListOf(client, 'g');
  const shown = () => list.snapshot().members.map(({ user, role }) => `${user} ${role}`);
  const respond = (users, hasMore) => {
    asked.at(-1).done({ members: users.map((user) => ({ user, role: 'member', name: user.toUpperCase() })), hasMore });
    return settled();
  };
  const refuse = (name) => {
    asked.at(-1).fail(new ParleyError({ name, code: 1 }));
    return settled();
  };
  list.subscribe(() => {});
  list.subscribe(() => {});
  assert.deepEqual([asked.length, list.snapshot().loading, list.snapshot().count], [1, true, 3]);
  await refuse('offline');
  assert.deepEqual([list.snapshot().error.name, list.snapshot().loading], ['offline', false]);

  await emit('connection', { state: 'online', live: true });
  await respond(['ann', 'cat'], true);
  assert.deepEqual([list.snapshot().error, directoryOf(client).snapshot().of('cat')], [null, 'CAT']);
  list.snapshot().loadMore();
  await refuse('busy');
  list.snapshot().loadMore();
  assert.equal(asked.at(-1).after, 'cat');
  await respond(['dan'], false);

  const before = list.snapshot();
  await emit('message', from('cat', 'CAT', 9));
  await emit('chats', client.chats);
  assert.equal(list.snapshot(), before);
  await emit('message', { chat: 'g', kind: 'left', sender: 'cat' });
  await emit('message', { chat: 'g', kind: 'role', sender: 'ann', users: ['dan'], role: 'admin' });
  assert.deepEqual([shown(), list.snapshot().count, asked.length], [['ann member', 'dan admin'], 2, 4]);

  // The first response may be older than the entry that arrives before it.
  await emit('gap', { chat: 'g' });
  await emit('message', { chat: 'g', kind: 'added', sender: 'ann', users: ['eve'] });
  await respond(['ann'], false);
  await respond(['ann', 'eve'], false);
  assert.deepEqual(shown(), ['ann member', 'eve member']);
  await emit('reset');
  await refuse('denied');
  assert.deepEqual(shown(), []);
});

// ---- failed loads ----

/** Replaces setTimeout. Returns a function that ends all pauses, and resolves with their lengths. */
function holdTimers(t) {
  const timers = new Set();
  t.mock.method(globalThis, 'clearTimeout', (timer) => timers.delete(timer));
  t.mock.method(globalThis, 'setTimeout', (run, ms) => {
    const timer = { run, ms };
    timers.add(timer);
    return timer;
  });
  return async () => {
    await settled();
    const due = [...timers];
    timers.clear();
    for (const { run } of due) run();
    await settled();
    return due.map(({ ms }) => ms);
  };
}

const STORES = {
  useMessages: (client) => new Conversation(client, 'g'),
  useMembers: (client) => memberListOf(client, 'g'),
  useThreadRoot: (client) => rootStore(client, 'g', 1),
  useActiveThreads: (client) => activeThreadsStore(client, 'g'),
  useFile: (client) => new FileUrlStore(client, { chat: 'g', seq: 1, attachment: { ref: 'r' } }),
  'the root of useThread': (client) => {
    client.history = async () => ({ messages: [], hasMore: false });
    return new Conversation(client, 'g', undefined, undefined, 1);
  },
};

for (const [name, create] of Object.entries(STORES))
  test(`${name} repeats a load only after a temporary error, and only while it is mounted`, async (t) => {
    const endPauses = holdTimers(t);
    const { client, asked, emit } = clientWithPeople(true);
    const ask = () => client.request();
    Object.assign(client, { pending: [], history: ask, threadRoot: ask, activeThreads: ask, fileUrl: ask });
    const store = create(client);
    async function fail(error) {
      await settled();
      asked.at(-1).fail(new ParleyError(error));
      return endPauses();
    }
    let unmount = store.subscribe(() => {});
    t.after(() => unmount());
    await fail({ name: 'offline' });
    assert.equal(asked.length, 2, 'the connection has stayed up');
    const [pause] = await fail({ name: 'rate_limited', code: 400, afterMs: 90000 });
    assert.ok(pause >= 90000, `${pause} ms`);

    client.connection = { state: 'offline', live: false };
    await fail({ name: 'offline' });
    assert.equal(asked.length, 3);
    await emit('connection', { state: 'online', live: true });
    assert.equal(asked.length, 4);
    assert.deepEqual(await fail({ name: 'denied', code: 203 }), []);

    unmount();
    unmount = store.subscribe(() => {});
    await settled();
    asked[4].fail(new ParleyError({ name: 'busy', code: 401 }));
    await settled();
    unmount();
    assert.deepEqual(await endPauses(), []);
  });

test("a page that stands in for the server's is requested again", async (t) => {
  const endPauses = holdTimers(t);
  const { conversation, loads, respond, bodies } = mount();
  loads[0].done({ messages: [message(4)], hasMore: true, fallback: true });
  await endPauses();
  await respond(1, [3, 4], true);
  conversation.loadOlder();
  loads[2].done({ messages: [], hasMore: true, fallback: true });
  await endPauses();
  await respond(3, [1, 2]);
  assert.deepEqual([bodies(), await endPauses()], [['1', '2', '3', '4'], []]);
});

test("the engine marks every kind of page that stands in for the server's", async () => {
  async function isMarked(options, { isComplete = false, channel = false } = {}) {
    const messages = [message(4)];
    const history = new History({
      cache: new Map([['c', { head: 4, from: 4, own: {}, channel }]]),
      messages: { read: async () => ({ messages, hasMore: true, isComplete }), thread: async () => messages },
      fetchPage: () => Promise.reject(new ParleyError({ name: 'offline' })),
    });
    return Boolean((await history.page('c', options)).fallback);
  }
  for (const options of [{}, { before: 4 }, { after: 1 }, { around: 4 }, { thread: 1 }])
    assert.ok(await isMarked(options), JSON.stringify(options));
  assert.ok(await isMarked({}, { isComplete: true, channel: true }));
  assert.ok(!(await isMarked({}, { isComplete: true })));
  assert.ok(!(await isMarked({ around: 4 }, { isComplete: true })));
});
