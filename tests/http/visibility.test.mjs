// Checks every rule that hides a message against every path that shows one (store/apply/chat/messages/visibility.h).
//
// Each rule has a chat of its own, with a pinned message that has a file, and a thread-only reply to it. Both contain
// SECRET. Push notifications and webhook events are held back until the rule has taken effect. The rule "nothing"
// proves that each path would show the messages. A new read request or webhook event fails here until it is listed.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { readTraits } from '../../scripts/generate/lib/request_traits.mjs';
import { Client } from '../lib/client.mjs';
import { fakeTime } from '../lib/fake_time.mjs';
import { startServer } from '../lib/server.mjs';
import { Gateway, apns, environment } from '../push/lib.mjs';

const SECRET = 'xyzzy';
// The server's clock advances twice by this. Messages are kept for a day, so those from before the first step expire.
const STEP_S = 20 * 3600;
const WEEK = [
  { from: 0, to: 5040 },
  { from: 5040, to: 0 },
]; // in minutes

// ---- the rules ----

// `before` runs before the messages are sent, and `hide` afterwards. With `forAll`, the backend must not
// see them either. `keeps` lists the paths that remain: the thread still exists, and an edit keeps the file.
const both = (w, action) => Promise.all([w.root, w.reply].map(({ seq }) => action({ chat: w.chat, seq })));
const RULES = {
  nothing: {},
  deleted: { forAll: true, keeps: ['threads'], hide: (w) => both(w, (at) => call(w.author, 'message.delete', at)) },
  'deleted in a channel': {
    forAll: true,
    keeps: ['threads'],
    create: { channel: true },
    hide: (w) => both(w, (at) => call(w.author, 'message.delete', at)),
  },
  edited: {
    forAll: true,
    keeps: ['download', 'chat.threads', 'threads'],
    hide: (w) => both(w, (at) => call(w.author, 'message.edit', { ...at, body: 'harmless' })),
  },
  'deleted for the reader after an unread reply': {
    keeps: ['download', 'chat.threads', 'threads'],
    hasEarlierReply: true, // which quotes the root, so only the last reply contains SECRET
    hide: (w) => call(w.reader, 'message.delete', { chat: w.chat, seq: w.reply.seq, for_me: true }),
  },
  'deleted for the reader': {
    keeps: ['chat.threads', 'threads'],
    hide: (w) => both(w, (at) => call(w.reader, 'message.delete', { ...at, for_me: true })),
  },
  cleared: { hide: async (w) => call(w.reader, 'chat.clear', { chat: w.chat, seq: await headOf(w) }) },
  'sent before joining': {
    create: { history: 'from_join' },
    isOutside: true,
    hide: (w) => call(w.author, 'chat.add', { chat: w.chat, members: [w.reader] }),
  },
  'sent after a removal': { before: (w) => call(w.author, 'chat.remove', { chat: w.chat, members: [w.reader] }) },
  'sent during a block': {
    isDirect: true,
    before: (w) => call(w.reader, 'block', { user: w.author }),
    async hide(w) {
      await call(w.reader, 'block', { user: w.author, off: true });
      await call(w.author, 'message.react', { chat: w.chat, seq: w.greeting.seq, reaction: '👍' }); // the last entry
    },
  },
  disappeared: { forAll: true, keeps: ['threads'], create: { disappear_s: 3600 } },
  expired: { forAll: true, isOld: true },
  'in a deleted chat': { forAll: true, hide: (w) => call(w.author, 'chat.delete', { chat: w.chat }) },
  'of an erased user': {
    forAll: true,
    keeps: ['threads'],
    hide: (w) => call(undefined, 'user.erase', { user: w.author }),
  },
  'of a banned user': {
    forAll: true,
    keeps: ['threads'],
    hide: (w) => call(undefined, 'user.ban', { user: w.author, delete_messages: true }),
  },
};

// ---- the paths ----

const hasSecret = (value) => JSON.stringify(value).includes(SECRET);
const listsThread = (frame) => frame.threads?.length > 0;
const inChat = (w) => ({ chat: w.chat });

// Each read that can show a message: its variants, and how to tell that a response does.
const READS = {
  history: { requests: (w) => [inChat(w), { ...inChat(w), thread: w.root.seq }, { ...inChat(w), around: w.root.seq }] },
  search: {
    requests: (w) => [{ query: SECRET }, { ...inChat(w), query: SECRET }],
    shows: (frame) => hasSecret({ ...frame, query: '' }),
  },
  chats: { requests: () => [{}] },
  'chat.get': { requests: (w) => [inChat(w)] },
  'chat.peek': { requests: (w) => [inChat(w)] },
  heads: { requests: (w) => [{ chats: [w.chat] }] },
  download: { requests: (w) => [{ ...inChat(w), seq: w.root.seq, ref: w.ref }], shows: ({ type }) => type === 'link' },
  'chat.threads': { requests: (w) => [inChat(w)], shows: listsThread },
  threads: { requests: () => [{}], shows: listsThread },
};
const READS_WITHOUT_MESSAGES = `about blocks card cards chat.bans chat.browse chat.event chat.invites
  chat.preview connect contacts devices keys.query keys.restore members ping pushes tenant.get tenant.usage typing
  unread user.bans user.erased user.list user.presence user.search watch who`.split(/\s+/);
// These are for the backend. They ignore what a user has cleared, and a report keeps its message on purpose.
// The inbox is exempt too: it delivers cleared entries, which the clients discard.
const EXEMPT_READS = ['chat.list', 'reports', 'user.export'];

// `undelivered` is for one user, and the other events are for the backend.
const EVENTS_WITH_MESSAGES = ['message', 'changed', 'reported', 'undelivered'];
const EVENTS_WITHOUT_MESSAGES = ['joined', 'left', 'chat', 'read'];
const EXEMPT_EVENTS = [
  'stream', // it is sent only while the stream is open, which every rule for all users ends
  'versions', // a journal gets deleted texts too; webhook_versions.test.mjs and the store's tests cover what it omits
];

// ---- the server ----

const clock = fakeTime();
const worlds = {};
const events = [];
let gateway, server, backend, key;
let acceptsEvents = false;

async function ask(as, type, fields) {
  return (await server.call(key, type, { as, client_msg_id: randomUUID(), ...fields })).frame;
}

async function call(as, type, fields) {
  const frame = await ask(as, type, fields);
  assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
  return frame;
}

const headOf = async (w) => (await call(w.author, 'history', inChat(w))).last_seq;

/** Runs `use` with a new session of the reader. Like an old client, it declares no features. */
async function withSession(w, device, use) {
  const client = new Client(server, w.reader, { device });
  client.token = server.token(w.reader, { seconds: 4 * STEP_S });
  await client.start();
  return use(client).finally(() => client.stop());
}

async function populate(rule, number) {
  const w = { author: `author${number}`, reader: `reader${number}`, pushToken: randomBytes(32).toString('hex') };
  await withSession(w, 'phone', (phone) => phone.request('device.push', { platform: 'apns', token: w.pushToken }));
  await call(w.reader, 'settings', { push: { quiet: WEEK, previews: true } });
  if (rule.isDirect) {
    w.greeting = await call(w.reader, 'send', { to: w.author, body: 'hello' });
    w.chat = w.greeting.chat;
  } else {
    const members = rule.isOutside ? ['witness'] : ['witness', w.reader];
    ({ chat: w.chat } = await call(w.author, 'chat.create', { members, ...rule.create }));
  }
  await rule.before?.(w);
  const file = { content_type: 'image/png', size: 3 };
  ({ ref: w.ref } = await call(w.author, 'upload', { ...inChat(w), ...file }));
  const attachments = [{ ref: w.ref, name: 'photo', ...file }];
  const body = rule.hasEarlierReply ? 'root' : `${SECRET} root`;
  w.root = await call(w.author, 'send', { ...inChat(w), body, attachments });
  await call(w.author, 'message.pin', { ...inChat(w), seq: w.root.seq });
  const reply = { body: `${SECRET} reply`, reply_to: w.root.seq, thread_only: true, mentions: [w.reader] };
  if (rule.hasEarlierReply) await call(w.author, 'send', { ...inChat(w), ...reply, body: 'harmless' });
  w.reply = await call(w.author, 'send', { ...inChat(w), ...reply });
  if (!rule.isDirect) await call('witness', 'report', { ...inChat(w), seq: w.root.seq });
  await rule.hide?.(w);
  return w;
}

async function startBackend() {
  backend = createServer(async (request, response) => {
    const parts = await request.toArray().catch(() => null);
    if (parts && acceptsEvents) {
      const { chat, events: list } = JSON.parse(Buffer.concat(parts));
      const typeOf = ({ type, kind }) => (type === 'message' && kind !== 'text' ? 'changed' : type);
      events.push(...list.map((event) => ({ ...event, chat, type: typeOf(event) })));
    }
    response.writeHead(acceptsEvents ? 200 : 503).end();
  });
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  writeFileSync(join(server.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  const settings = [
    `url = "http://127.0.0.1:${backend.address().port}"`,
    'secret_file = hook.key',
    'events = "message changed reported"',
    'undelivered = 3600',
  ];
  appendFileSync(join(server.data, 'cluster.conf'), `hook\n    app\n${settings.map((s) => `        ${s}\n`).join('')}`);
}

const eventsOf = (w, type) => events.filter((event) => event.chat === w.chat && event.type === type);
const pushesOf = (w) => gateway.requests.filter(({ path }) => path.endsWith(w.pushToken)).map(({ body }) => `${body}`);

/** Sends a later message to the reader in another chat. Its notification is built after those that were held back. */
async function releasePushes(w) {
  await call(w.reader, 'settings', { push: { previews: true } });
  if (w !== worlds.nothing) await call('witness', 'send', { to: w.reader, body: 'marker' });
  await server.until('a notification arrives', () => pushesOf(w).length > 0);
}

const isEmpty = async (w) => !hasSecret(await ask('witness', 'history', inChat(w)));
const hasNoEvents = () => /^app .*Z +0 /m.test(server.command('hooks'));

before(async () => {
  gateway = await Gateway.open(() => ({ status: 200 }));
  const push = Object.entries(
    environment({ ...apns(gateway), previews: 1, per_chat: 'on', allow: '127.0.0.0/8 ::1/128' }),
  );
  const settings = Object.fromEntries(push.filter(([name]) => name.startsWith('PARLEY_PUSH_')));
  server = await startServer({
    wrap: clock.wrap,
    settings: { ...settings, MEDIA_FREE_MIN_MIB: 1, STORE_KEEP_DAYS: 1, EDGE_RATE: 10000, EDGE_BURST: 10000 },
  });
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,as,users,export,erase,admin');
  await startBackend();
  await server.restart();
  for (const [step, isOld] of [true, undefined].entries()) {
    for (const [number, [name, rule]] of Object.entries(RULES).entries()) {
      if (rule.isOld === isOld) worlds[name] = await populate(rule, number);
    }
    clock.setOffset((step + 1) * STEP_S);
    await server.restart();
  }
  for (const [name, rule] of Object.entries(RULES)) {
    if (rule.forAll) await server.until(`a message is ${name}`, () => isEmpty(worlds[name]));
  }
  await Promise.all(Object.values(worlds).map(releasePushes));
  acceptsEvents = true;
  await server.restart(); // ends the webhook's backoff
  await server.until('undelivered arrives', () => eventsOf(worlds.nothing, 'undelivered').length > 0);
  await server.until('all events have arrived', hasNoEvents);
});

after(async () => {
  await server?.stop();
  gateway?.close();
  backend?.closeAllConnections();
  backend?.close();
});

// ---- the table ----

/** Returns the names of the paths on which the reader, or with `forAll` the backend, learns of the messages. */
async function pathsThatShow(w, rule) {
  const paths = new Set();
  if (pushesOf(w).some(hasSecret)) paths.add('push');
  for (const type of EVENTS_WITH_MESSAGES) {
    const relevant = eventsOf(w, type).filter(
      ({ user }) => rule.forAll || (type === 'undelivered' && user === w.reader),
    );
    if (relevant.some(hasSecret)) paths.add(`event ${type}`);
  }
  await withSession(w, 'laptop', async (session) => {
    for (const [type, { requests, shows = hasSecret }] of Object.entries(READS)) {
      for (const fields of requests(w)) {
        if (shows(await ask(w.reader, type, fields))) paths.add(type);
        if (shows(await session.request(type, fields).catch(({ event }) => event))) paths.add(type);
      }
    }
  });
  return [...paths].sort();
}

test('every read request and every webhook event is listed', () => {
  const [reads] = readTraits('LOW_PRIORITY');
  assert.deepEqual([...Object.keys(READS), ...READS_WITHOUT_MESSAGES, ...EXEMPT_READS].sort(), [...reads.items].sort());
  const proto = readFileSync(new URL('../../proto/mesh.proto', import.meta.url), 'utf8');
  const kinds = [...proto.matchAll(/^ {2}HOOK_(\w+) = [1-9]/gm)].map(([, kind]) => kind.toLowerCase());
  assert.deepEqual([...EVENTS_WITH_MESSAGES, ...EVENTS_WITHOUT_MESSAGES, ...EXEMPT_EVENTS].sort(), kinds.sort());
});

test('every path shows a message that no rule hides', async () => {
  const all = [...Object.keys(READS), 'push', ...EVENTS_WITH_MESSAGES.map((type) => `event ${type}`)];
  assert.deepEqual(await pathsThatShow(worlds.nothing, { forAll: true }), all.sort());
});

for (const [name, rule] of Object.entries(RULES).slice(1)) {
  test(`no path shows a message that is ${name}`, async () => {
    const paths = await pathsThatShow(worlds[name], rule);
    assert.deepEqual(
      paths.filter((path) => !rule.keeps?.includes(path)),
      [],
    );
  });
}

test('admin access still has a cleared message, and the user can still act on it', async () => {
  const w = worlds.cleared;
  assert.ok(hasSecret(await call(undefined, 'history', inChat(w))));
  const at = { ...inChat(w), seq: w.root.seq };
  await call(w.reader, 'message.react', { ...at, reaction: '👍' });
  await call(w.reader, 'report', at);
  await call(w.reader, 'send', { ...inChat(w), body: 'an answer', reply_to: w.root.seq });
  const { messages } = await call(w.reader, 'history', inChat(w));
  assert.equal(messages.at(-1).quote.body, `${SECRET} root`);
});

test('an author can still edit, vote on and export a cleared message', async () => {
  const { chat } = await call('cy', 'chat.create', { members: ['di'] });
  const text = await call('cy', 'send', { chat, body: 'draft' });
  const poll = await call('cy', 'send', { chat, body: 'poll', poll: { options: 2 } });
  await call('cy', 'chat.clear', { chat, seq: poll.seq });
  await call('cy', 'message.edit', { chat, seq: text.seq, body: SECRET });
  await call('cy', 'message.react', { chat, seq: poll.seq, reaction: '1\ufe0f\u20e3' });
  const pages = [await call(undefined, 'user.export', { user: 'cy' })];
  while (pages.at(-1).next) pages.push(await call(undefined, 'user.export', { user: 'cy', after: pages.at(-1).next }));
  assert.equal(pages.flatMap(({ messages = [] }) => messages).find(({ seq }) => seq === text.seq).body, SECRET);
});

test('a dropped undelivered event does not use up the one event of its chat', async () => {
  const w = worlds['deleted for the reader'];
  const { seq } = await call(w.author, 'send', { ...inChat(w), body: 'are you there?' });
  clock.setOffset(2 * STEP_S + 2 * 3600);
  await server.restart();
  await server.until('the event arrives', () =>
    eventsOf(w, 'undelivered').some((e) => e.user === w.reader && e.seq === seq),
  );
});

test("clearing keeps the group's avatar, but no earlier one", async () => {
  const { chat } = await call('ann', 'chat.create', { members: ['bob'] });
  const avatars = [];
  for (let i = 0; i < 2; i++) {
    const file = { content_type: 'image/png', size: 3 };
    const { ref } = await call('ann', 'upload', { chat, ...file });
    const { seq } = await call('ann', 'chat.update', { chat, picture: { ref, ...file } });
    avatars.push({ chat, seq, ref });
  }
  const { seq } = await call('ann', 'send', { chat, body: 'hello' });
  await call('bob', 'chat.clear', { chat, seq });
  assert.equal((await ask('bob', 'download', avatars[0])).name, 'not_found');
  assert.equal((await ask('bob', 'download', avatars[1])).type, 'link');
  for (const fields of [{}, { before: avatars[1].seq + 1, limit: 1 }]) {
    assert.equal((await call('bob', 'history', { chat, ...fields })).oldest_available, seq + 1);
  }
  assert.deepEqual((await call('bob', 'history', { chat })).messages ?? [], []);
});
