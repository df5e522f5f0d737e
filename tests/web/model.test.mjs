// Unit tests of the UI state, without a browser: timeline, drafts, names, unread counts and date formatting.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LocalPreviews, PREVIEWS_MAX } from '../../web/app/media/previews.js';
import { Drafts } from '../../web/app/drafts.js';
import { daysOf, linesOf } from '../../web/client/view/lines.js';
import { Model } from '../../web/app/view_model.js';
import { ReadProgress } from '../../web/client/view/read_progress.js';
import { Names, sanitizeName } from '../../web/client/view/names.js';
import { findUsers } from '../../web/client/view/find_users.js';
import { isQuietHours } from '../../web/app/quiet.js';
import { WINDOW_MAX, PAGE, Timeline } from '../../web/app/timeline.js';
import { authorLabel, formatDay, describe, formatLastSeen } from '../../web/client/view/format.js';
import { t as strings } from '../../web/client/view/texts.js';
import { similarUsers } from '../../web/app/people/similar_users.js';

const newNames = () => new Names(strings.withId);

const text = (seq, more = {}) => ({
  chat: 'g',
  seq,
  kind: 'text',
  sender: 'bob',
  body: `${seq}`,
  count: seq,
  tsMs: 1000,
  ...more,
});
const texts = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => text(from + i));
const seqs = ({ lines }) => lines.map(({ seq }) => seq);

function opened(from, to, end = to) {
  const timeline = new Timeline();
  timeline.startLoad(end);
  timeline.replace(texts(from, to), from > 1);
  return timeline;
}

test('changes and new messages that arrive while a page is loading are applied exactly once', () => {
  const timeline = new Timeline();
  timeline.startLoad(2);
  timeline.change(text(1, { reactions: [{ reaction: '❤️', count: 1 }] }));
  timeline.add(text(3), true);
  timeline.replace(texts(1, 2), false);
  timeline.add(text(3), true);
  assert.deepEqual(seqs(timeline), [1, 2, 3]);
  assert.equal(timeline.find(1).reactions[0].count, 1);
});

test('deleted messages take little of the window, which still has a limit and pauses its loading', () => {
  const end = 20000;
  const timeline = opened(end - PAGE + 1, end);
  const loadOlder = () => {
    const page = texts(timeline.first - PAGE, timeline.first - 1).map((message) => ({ ...message, deleted: true }));
    timeline.startLoad(end);
    timeline.prependPage(page, true);
  };
  for (let i = 0; i < 10; i++) loadOlder();
  assert.deepEqual([timeline.lines.length, timeline.atEnd, timeline.isPaused], [11 * PAGE, true, true]);
  while (timeline.atEnd) loadOlder();
  assert.ok(timeline.lines.length <= 50 * WINDOW_MAX);
});

test('the timeline stays bounded when scrolling in either direction', () => {
  const timeline = opened(951, 1000);
  for (let first = 951; first > 1; first -= PAGE) {
    timeline.startLoad(1000);
    timeline.prependPage(texts(first - PAGE, first - 1), first - PAGE > 1);
    assert.ok(timeline.lines.length <= WINDOW_MAX);
  }
  assert.deepEqual([timeline.first, timeline.atStart, timeline.atEnd], [1, true, false]);
  timeline.add(text(1001), false);
  assert.equal(timeline.last, WINDOW_MAX, 'a new message is not appended while the end is not loaded');
  while (!timeline.atEnd) {
    timeline.startLoad(1001);
    timeline.appendPage(texts(timeline.last + 1, Math.min(1001, timeline.last + PAGE)), timeline.last + PAGE < 1001);
  }
  assert.deepEqual([timeline.last, timeline.lines.length, timeline.atStart], [1001, WINDOW_MAX, false]);
});

test('new messages do not evict the messages being read', () => {
  const timeline = opened(1, PAGE);
  for (let seq = PAGE + 1; seq <= 2 * WINDOW_MAX; seq++) timeline.add(text(seq), false);
  assert.deepEqual([timeline.first, timeline.last, timeline.atEnd], [1, WINDOW_MAX, false]);
  const followed = opened(1, PAGE);
  for (let seq = PAGE + 1; seq <= 2 * WINDOW_MAX; seq++) followed.add(text(seq), true);
  assert.equal(followed.last, 2 * WINDOW_MAX);
  assert.ok(followed.lines.length <= WINDOW_MAX + PAGE);
});

test('older messages, quotes, forwards and cached titles do not bring back a former name', () => {
  const names = newNames();
  const former = { sender: 'bob', senderName: 'Before', tsMs: 1000 };
  names.learnCached('bob', 'Before', 1000);
  names.learnFrom(text(2, { senderName: 'After', tsMs: 2000 }));
  names.learnFrom(text(1, former));
  names.learnFrom(text(1, { sender: 'cat', users: ['bob'], userNames: ['Before'] }));
  names.learnFrom(text(3, { sender: 'cat', tsMs: 3000, quote: former, forwarded: former }));
  names.learnCached('bob', 'Before', 4000);
  assert.equal(names.of('bob'), 'After');
  names.learn('bob', 'Looked up');
  names.learnFrom(text(2, { senderName: 'After', tsMs: 3000 }));
  assert.equal(names.of('bob'), 'Looked up');
  names.learnFrom(text(4, { senderName: 'Newest', tsMs: 5000 }));
  assert.equal(names.of('bob'), 'Newest');
});

test('an alias labels only its own message, and lists', () => {
  const names = newNames();
  const alias = { sender: 'bob', senderName: 'Amy', senderAlias: true, tsMs: 2000 };
  const messages = [text(1), text(2, alias), text(3, alias), text(4, { quote: alias, forwarded: alias })];
  for (const message of messages) names.learnFrom(message);
  const labels = linesOf({ messages, pending: [] })
    .filter(({ message, isNext }) => message && !isNext)
    .map(({ message }) => authorLabel(names, 'ann', message));
  assert.deepEqual(labels, ['bob', 'Amy', 'bob']);
  names.learnListed({ user: 'bob', name: 'Amy', alias: true });
  assert.deepEqual([names.listLabelOf('bob'), authorLabel(names, 'ann', messages[0])], ['Amy', 'bob']);
  names.learnListed({ user: 'bob' });
  assert.equal(names.listLabelOf('bob'), 'bob');
});

test('users who share a name are labelled with their IDs', () => {
  const names = newNames();
  const all = { a: 'Alex', b: 'alex', bob: '', eve: 'bob', cat: 'Cat' };
  for (const [user, name] of Object.entries(all)) names.learn(user, name);
  const labels = () => Object.keys(all).map((user) => names.labelOf(user));
  assert.deepEqual(labels(), ['Alex (a)', 'alex (b)', 'bob', 'bob (eve)', 'Cat']);
  names.setContacts({ b: 'Lex' });
  assert.deepEqual(labels().slice(0, 2), ['Alex', 'Lex']);
});

test('a change of the settings names only what changed', () => {
  const previousRules = { post: 'member', pin: 'admin', slowS: 10, keepDays: 7, join: 'anyone', disappearS: 60 };
  const tell = (more) => describe({ kind: 'rules', sender: 'bob', name: 'Team', ...more }, newNames(), 'ann');
  for (const [change, words] of [
    [{ post: 'admin' }, 'admins can send messages'],
    [{ slowS: 0, join: 'members' }, 'slow mode is off; joining requires an invitation'],
    [{ locks: { editing: true } }, 'editing is not allowed'],
  ])
    assert.equal(tell({ previousRules, rules: { ...previousRules, ...change } }).split(': ')[1], words);
  assert.equal(tell({ users: ['ann'] }), 'bob converted the channel to a group');
  const messages = [text(1, { kind: 'rules', rules: previousRules }), text(2), text(3, { kind: 'rules', rules: {} })];
  assert.equal(linesOf({ messages, pending: [] }).at(-1).rules, previousRules);
});

test('the rows of a day form a group with a stable, unique key', () => {
  const keys = (messages, pending = []) => daysOf(linesOf({ messages, pending, atEnd: true })).map(({ key }) => key);
  const later = text(3, { tsMs: 1e9 });
  assert.deepEqual(keys([text(2)], [{ id: 'a', atMs: 1e9 }]), keys([...texts(1, 2), later]));
  assert.equal(new Set(keys([text(2), later, text(4)])).size, 3);
});

// Creates a model with a mock client for a chat of 1,000 messages. While the client is offline, it has only the
// messages numbered `from` to `to`.
function modelWith(from, to) {
  const model = new Model();
  const chat = { id: 'g', kind: 'direct', peer: 'bob', title: 'Bob', last: text(1000), readSeq: 1000, unread: 0 };
  const on = {};
  const client = {
    connection: { live: false },
    user: 'ann',
    me: { contacts: {}, blocked: [] },
    pending: [],
    on: (event, hear) => (on[event] = hear),
    chat: () => chat,
    open() {},
    typing() {},
    members: async () => null,
  };
  client.history = async (_, { before = 1001, after, around, limit }) => {
    const { live } = client.connection;
    const [low, high] = live ? [1, 1000] : [from, to];
    const answer = (messages, hasMore) => ({ messages, hasMore, from: live ? 'server' : 'device' });
    // The mock serves `around` requests even offline, as if an earlier visit had cached them.
    if (around) return answer(texts(Math.max(1, around - limit / 2), Math.min(1000, around + limit / 2)), true);
    if (after !== undefined && after >= low - 1)
      return answer(texts(after + 1, Math.min(high, after + limit)), after + limit < high);
    if (after === undefined && before > low && before <= high + 1)
      return answer(texts(Math.max(low, before - limit), before - 1), Math.max(low, before - limit) > 1);
    return answer([], after !== undefined || before > 1);
  };
  model.bindClient(client);
  const connect = (live) => {
    client.connection.live = live;
    on.connection({ state: live ? 'online' : 'offline', live });
  };
  return { model, client, chat, connect };
}

test('a chat opens with its newest page if the first unread message does not load', async () => {
  const { model } = modelWith(1, 1000);
  const { client } = model;
  const { history } = client;
  Object.assign(client.chat('g'), { readSeq: 10, unread: 990 });
  client.history = (chat, where) => (where.around ? new Promise(() => {}) : history(chat, where));
  await model.open('g');
  assert.deepEqual([model.timeline.last, model.isMoving], [1000, false]);
});

test('on a slow device, a chat opens at its first unread message even if a smaller response overtakes it', async () => {
  const { model } = modelWith(1, 1000);
  const { client } = model;
  const { history } = client;
  const { promise: overtaken, resolve } = Promise.withResolvers();
  Object.assign(client.chat('g'), { readSeq: 10, unread: 990 });
  client.history = async (chat, where) => {
    if (where.around) await overtaken;
    if (where.limit === 1) {
      await sleep(100);
      setTimeout(resolve, 10);
    }
    return history(chat, where);
  };
  await model.open('g');
  assert.ok(model.timeline.find(11));
});

test('the read position advances only while no unread message lies above the screen', () => {
  /** Returns the position after the messages 61 to 70 have been on screen. */
  const reached = (messages, counts, progress = new ReadProgress(), isScrolled = false) => {
    const screen = { messages, atStart: false, after: messages[0].seq < 61 ? 60 : 0, before: 71, isScrolled };
    progress.look(screen, { readSeq: 10, unread: 90, lastSeq: 100, me: 'ann', isThread: false, ...counts }, true);
    return progress.seq;
  };
  const changed = (from, to, fields) =>
    texts(51, 100).map((one) => (one.seq >= from && one.seq <= to ? { ...one, ...fields } : one));
  assert.equal(reached(texts(61, 100)), 0, 'the first unread message is not loaded');
  assert.equal(reached(texts(51, 100), { readSeq: 59, unread: 41 }), 0);
  assert.equal(reached(texts(61, 80), { readSeq: 60, unread: 40 }), 70);
  assert.equal(reached(texts(61, 100), { unread: 40 }), 70, 'an own message has cleared the count');
  assert.equal(reached(changed(56, 60, { deleted: true }).slice(0, 30), { readSeq: 55, unread: 40 }), 70);
  assert.equal(reached(changed(60, 60, { sender: 'ann' }).slice(0, 30), { unread: 40 }), 70);
  assert.equal(reached(changed(60, 60, { sender: 'ann', keepUnread: true })), 0);
  assert.equal(reached(texts(51, 100), { unread: 0, lastSeq: 10 }), 0, 'the page is ahead of the chat list');
  assert.equal(reached(texts(51, 100), {}, new ReadProgress(), true), 0, 'the scrolling began past unread messages');
});

test('a page that failed to load is not mistaken for the end of the chat', async () => {
  const { model, connect } = modelWith(901, 1000);
  await model.open('g', 200);
  assert.deepEqual([model.timeline.last, model.timeline.atEnd], [250, false]);
  await model.loadNewer();
  model.timeline.add(text(1001), false);
  assert.deepEqual([model.timeline.last, model.timeline.atEnd, model.isEndMissing], [250, false, true]);
  const other = modelWith(1001, 1000);
  await other.model.open('g');
  assert.deepEqual([other.model.timeline.lines, other.model.timeline.atEnd], [[], false]);
  connect(true);
  await model.loadNewer(); // waits for the reload that the reconnect started
  assert.equal(model.isEndMissing, false);
});

test('offline, all locally stored messages can be scrolled in both directions', async () => {
  const { model } = modelWith(601, 1000);
  await model.open('g');
  const scrollUp = async () => {
    while (!model.isMissing) await model.loadOlder();
    assert.equal(model.timeline.first, 601);
  };
  await scrollUp();
  for (let i = 0; i < 9; i++) await model.loadNewer();
  assert.deepEqual([model.timeline.last, model.timeline.atEnd], [1000, true]);
  await scrollUp();
  await model.goToEnd();
  assert.equal(model.timeline.first, 951);
  await scrollUp();
});

test('opening another chat cancels a pending jump to a message', async () => {
  const { model, client } = modelWith(1, 1000);
  await model.open('g');
  const [{ history }, asked] = [client, []];
  let arrive;
  const onItsWay = new Promise((done) => (arrive = done));
  client.history = async (id, where) => {
    asked.push([id, where.around]);
    if (id === 'g') await onItsWay;
    return history(id, where);
  };
  const all = [model.loadOlder(), model.goTo(300), model.open('h')];
  arrive();
  await Promise.all(all);
  assert.deepEqual(
    [asked, model.isMoving, model.timeline.last],
    [
      [
        ['g', undefined],
        ['h', undefined],
      ],
      false,
      1000,
    ],
  );
});

test('rows include date separators and the unread divider, and own messages keep their key when stored', () => {
  const now = new Date(2026, 2, 9, 0, 5).getTime();
  const before = new Date(2026, 2, 8, 23, 55).getTime();
  const messages = [
    text(1, { tsMs: before }),
    text(2, { tsMs: now }),
    text(3, { tsMs: now, sender: 'ann', clientMsgId: 'a' }),
  ];
  const show = (more) =>
    linesOf({ messages, atStart: true, atEnd: true, pending: [], seen: 1, me: 'ann', readBy: 0, ...more });
  assert.deepEqual(
    show({}).map(({ type }) => type),
    ['day', 'message', 'day', 'new', 'message', 'message'],
  );
  assert.equal(
    show({ messages: messages.slice(1), atStart: false }).some(({ type }) => type === 'new'),
    false,
    'the first unread message is not loaded',
  );
  const pending = [{ id: 'a' }, { id: 'b' }];
  assert.deepEqual(
    show({ pending })
      .slice(-2)
      .map(({ key }) => key),
    ['own a', 'own b'],
  );
  assert.equal(show({ messages: messages.slice(0, 2), pending }).at(-2).key, 'own a');
});

test('a draft from another device does not overwrite local typing', () => {
  const drafts = new Drafts();
  const chat = { id: 'g', draft: 'from the phone', draftReplyTo: 0 };
  const shown = (draft) => drafts.get({ ...chat, draft }).text;
  assert.equal(shown('from the phone'), 'from the phone');
  drafts.write(chat, { text: 'typed here' });
  assert.equal(shown('from the laptop'), 'typed here');
  assert.equal(drafts.save('g').text, 'typed here');
  drafts.write(chat, { text: 'typed here and on' });
  drafts.saved('g', true);
  assert.equal(shown('typed here'), 'typed here and on', 'an earlier save does not revert the text');
  drafts.save('g');
  assert.equal(shown('from the laptop'), 'typed here and on', 'the save is still in flight');
  drafts.saved('g', true);
  assert.equal(shown(''), '', 'sent from another device');
  drafts.write({ ...chat, draft: '' }, { replyTo: 7 });
  assert.equal(drafts.save('g'), undefined);
  assert.equal(drafts.get({ ...chat, draft: '' }).replyTo, 7, 'a reply without text is kept');
});

// A minimal mock of localStorage.
function storageWith(values = {}) {
  const storage = Object.create({
    getItem: (key) => storage[key] ?? null,
    setItem: (key, value) => {
      storage[key] = value;
    },
    removeItem: (key) => void delete storage[key],
  });
  return Object.assign(storage, values);
}

test('a draft that was unsaved at unload is saved on the next load, unless another device changed or sent it', () => {
  const chat = { id: 'g', draft: 'see', draftReplyTo: 0 };
  const next = (draft) => {
    const storage = storageWith();
    const before = new Drafts();
    before.useStorage('ann', storage);
    before.write(chat, { text: 'see you' });
    before.persist('g');
    const drafts = new Drafts();
    drafts.useStorage('ann', storage);
    assert.equal(drafts.get({ ...chat, draft }).text, 'see you');
    const saved = drafts.takeRestored(() => ({ ...chat, draft })).map((id) => drafts.save(id)?.text);
    return [saved, drafts.get({ ...chat, draft }).text, Object.keys(storage).length];
  };
  assert.deepEqual(next('see'), [['see you'], 'see you', 0]);
  assert.deepEqual(next(''), [[], '', 0], 'sent from the phone');
  assert.deepEqual(next('see?'), [[], 'see?', 0]);
});

test('a draft that is too long or that the server rejects stays in localStorage', () => {
  const storage = storageWith();
  const drafts = new Drafts();
  drafts.useStorage('ann', storage);
  const chat = { id: 'g', draft: '', draftReplyTo: 0 };
  drafts.write(chat, { text: 'x'.repeat(4001) });
  assert.equal(drafts.save('g'), undefined);
  const later = new Drafts();
  later.useStorage('ann', storage);
  assert.deepEqual(
    later.takeRestored(() => chat),
    [],
  );
  assert.equal(later.get(chat).text.length, 4001);
  later.write(chat, { text: 'short' });
  assert.equal(later.save('g').text, 'short');
  assert.deepEqual(Object.keys(storage), []);
  later.saved('g', false);
  assert.deepEqual(Object.keys(storage), ['draft ann g']);
  assert.equal(later.get(chat).text, 'short');
});

test('a contact name overrides the display name, except in text that others see', () => {
  const names = newNames();
  names.learn('bob', 'Bob');
  names.setContacts({ bob: 'Bobby', cat: '' });
  assert.deepEqual([names.of('bob'), names.publicOf('bob'), names.of('cat')], ['Bobby', 'Bob', 'cat']);
  assert.deepEqual(findUsers(names, 'bo'), ['bob']);
  names.setContacts({ cat: '' });
  assert.deepEqual([names.of('bob'), names.users], ['Bob', ['cat', 'bob']]);
});

test('people are found by any word of their name, ignoring case and accents', () => {
  const names = newNames();
  const all = {
    zoe: 'Zoë Müller-Øst',
    dan: 'Dan Smith',
    d2: 'Dana',
    al: 'Al Dan',
    ahmad: 'أَحمد علي',
    taro: '山田太郎',
  };
  for (const [user, name] of Object.entries(all)) names.learn(user, name);
  for (const text of ['ZOE', 'mull', 'ost', 'müller zo', '@zoe'])
    assert.deepEqual(findUsers(names, text), ['zoe'], text);
  assert.deepEqual(findUsers(names, 'Dan'), ['dan', 'd2', 'al']);
  assert.deepEqual(findUsers(names, 'Dan Smith'), ['dan']);
  assert.deepEqual([findUsers(names, 'احمد'), findUsers(names, '太郎')], [['ahmad'], ['taro']]);
  for (const text of ['mith', 'Dan Miller', '?']) assert.deepEqual(findUsers(names, text), [], text);
});

test('only the previews of the newest sent photos are kept', () => {
  const previews = new LocalPreviews();
  for (let i = 0; i <= PREVIEWS_MAX; i++) previews.keep(`ref${i}`, 'data:');
  assert.equal(previews.urls.size, PREVIEWS_MAX);
  assert.deepEqual([previews.urls.has('ref0'), previews.urls.has(`ref${PREVIEWS_MAX}`)], [false, true]);
});

test('invisible and bidi control characters are stripped from names', () => {
  assert.equal(sanitizeName(' a\u202enn\u2066\u200b \t\u00ad b\u3164 '), 'ann b');
  assert.equal(sanitizeName('\u200d\u2800'), '');
  for (const name of ['👩‍💻 Eva', 'می‌خواهم', 'क्‍ष', 'Zoë 👍🏽']) assert.equal(sanitizeName(name), name);
  assert.equal(sanitizeName('bo\u200db'), 'bob');
});

test('group names are sanitized in system messages', () => {
  const tell = (kind) => describe({ kind, sender: 'bob', name: 'Tr\u202eip' }, newNames(), 'ann');
  assert.deepEqual([tell('created'), tell('renamed')], ['bob created “Trip”', 'bob renamed the group to “Trip”']);
});

test('a system message describes a change of the retention period', () => {
  const tell = (rules) => describe({ kind: 'rules', sender: 'bob', rules }, newNames(), 'ann');
  assert.equal(tell({ keepDays: 7 }), 'bob changed the chat settings: messages are kept for 7 days');
  assert.equal(tell({}), 'bob changed the chat settings: messages are kept for the server’s default period');
  assert.match(tell({ post: 'member', keepDays: 1 }), /all members can send messages; messages are kept for 1 day$/);
});

test('last-seen times and date separators are formatted relative to now', () => {
  const now = new Date(2026, 2, 9, 13, 30).getTime();
  const ago = (...date) => formatLastSeen(new Date(2026, ...date).getTime(), now);
  assert.equal(ago(2, 9, 13, 29), 'just now');
  assert.equal(ago(2, 9, 13, 10), '20 minutes ago');
  assert.match(ago(2, 9, 0, 5), /^at .*05/);
  assert.match(ago(2, 8, 23, 59), /^yesterday at .*59/);
  assert.match(ago(2, 7, 23, 59), /^on .*2026/);
  assert.equal(formatDay(new Date(2026, 2, 9, 0, 0).getTime(), now), 'Today');
  assert.equal(formatDay(new Date(2026, 2, 8, 23, 59).getTime(), now), 'Yesterday');
  assert.match(formatDay(new Date(2025, 2, 9).getTime(), now), /2025/);
});

test('a mistyped ID suggests similar users', () => {
  const names = newNames();
  for (const [user, name] of [
    ['zoe', 'Zoe Miller'],
    ['bob', 'Bob'],
    ['katharina', 'Kathi'],
    ['u1', 'Ann'],
  ])
    names.learn(user, name);
  const near = { zeo: ['zoe'], zo: ['zoe'], milelr: ['zoe'], catharina: ['katharina'], ahn: ['u1'], xyz: [], '': [] };
  for (const [typed, found] of Object.entries(near)) assert.deepEqual(similarUsers(names, typed), found, typed);
});

test('the unread divider is at the read position even if later messages were deleted', () => {
  const messages = [text(1), text(2, { sender: 'ann' }), text(3), text(4, { deleted: true }), text(5)];
  const afterDivider = (readSeq, seen) => {
    const lines = linesOf({ messages, atStart: true, atEnd: true, pending: [], seen, readSeq, me: 'ann', readBy: 0 });
    return lines[lines.findIndex(({ type }) => type === 'new') + 1].message.seq;
  };
  assert.equal(afterDivider(0, 3), 3);
  assert.equal(afterDivider(3, 4), 5);
  messages[3] = text(4, { count: 3, silent: true });
  assert.equal(afterDivider(3, 3), 5, 'a silent message is not unread');
  messages[1] = text(2, { sender: 'ann', keepUnread: true });
  assert.equal(afterDivider(1, 1), 2, "an agent's message is unread");
  assert.equal(afterDivider(0, 2), 1, "an agent's message does not mark earlier ones as read");
});

test('quiet hours use the configured time zone and wrap around the end of the week', () => {
  const at = (text) => Date.parse(text);
  const nights = { zone: 'Europe/Berlin', quiet: [{ from: 22 * 60, to: 31 * 60 }] }; // Monday 22:00 to Tuesday 7:00
  assert.equal(isQuietHours(nights, at('2026-01-05T20:59:00Z')), false);
  assert.equal(isQuietHours(nights, at('2026-01-05T21:00:00Z')), true);
  assert.equal(isQuietHours(nights, at('2026-01-06T05:59:00Z')), true);
  assert.equal(isQuietHours(nights, at('2026-01-06T06:00:00Z')), false);
  assert.equal(isQuietHours({ quiet: [{ from: 10000, to: 10140 }] }, at('2026-01-05T00:30:00Z')), true); // Sunday 22:40 to Monday 1:00
  assert.equal(isQuietHours(), false);
});

test('a change of only the metadata gets no line, unlike a rename', () => {
  const messages = [
    { seq: 1, kind: 'renamed' },
    { seq: 2, kind: 'renamed', metadataOnly: true },
  ];
  const lines = linesOf({ messages, atStart: true, atEnd: true, pending: [], seen: 0, me: 'ann', readBy: 0 });
  assert.deepEqual(
    lines.map(({ key }) => key),
    ['day 1', 'at 1'],
  );
});

test('a chosen message takes the unread divider, even if it is read or one of the user’s own', () => {
  const messages = [text(4), text(5, { sender: 'ann' }), text(7)];
  const below = (more) => {
    const lines = linesOf({ messages, atStart: false, atEnd: true, pending: [], seen: Infinity, me: 'ann', ...more });
    return lines.find((_, i) => lines[i - 1]?.type === 'new')?.message.seq;
  };
  assert.deepEqual(
    [5, 6, 3].map((unreadSeq) => below({ unreadSeq })),
    [5, 7, undefined],
  );
  assert.equal(below({ unreadSeq: 7, seen: 4, readSeq: 4 }), 7);
});
