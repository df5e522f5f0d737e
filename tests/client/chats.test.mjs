// Unit tests for chat state (chats.js) and for the send order of the outbox.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  changeMessage,
  newChat,
  toPublicChat,
  confirmDraft,
  applyChangedDetails,
  applyEntry,
  applyOwn,
  applyState,
  applySummary,
  applyToMessage,
} from '../../web/client/chats.js';
import { Outbox } from '../../web/client/outbox.js';

let seq;
const entry = (fields) => ({
  chat: 'g',
  seq: ++seq,
  kind: 'text',
  sender: 'bob',
  count: seq,
  inboxSeq: seq,
  ...fields,
});
function chatAfter(...entries) {
  seq = 0;
  const chat = newChat('g');
  for (const fields of entries) applyEntry(chat, entry(fields), 'ann');
  return chat;
}
const look = (chat, items = []) => toPublicChat(chat, items, {});

test('the unread count covers messages since the user last read, wrote or joined', () => {
  const created = { kind: 'created', users: ['ann', 'bob'], name: 'lunch', chatKind: 'group', count: 0 };
  assert.equal(look(chatAfter(created, { count: 1 }, { count: 2 })).unread, 2);
  assert.equal(look(chatAfter(created, { count: 1 }, { count: 2, sender: 'ann' }, { count: 3 })).unread, 1);
  assert.equal(look(chatAfter({ kind: 'added', users: ['ann'], count: 50 }, { count: 51 })).unread, 1);
  const chat = chatAfter(created, { count: 1 }, { count: 2 }, { count: 3 });
  applyState(chat, { chat: 'g', readSeq: 3, readCount: 2, mentions: 1 });
  assert.equal(look(chat).unread, 1);
  const reading = { id: 'r', n: 1, type: 'read', fields: { chat: 'g', seq: 4 }, atMs: 0, count: 3 };
  assert.deepEqual([look(chat, [reading]).unread, look(chat, [reading]).mentions, look(chat).unread], [0, 0, 1]);
});

test('a stale draft update is ignored, but a draft from another device is applied', () => {
  const chat = newChat('g');
  const save = (body) => {
    const item = { id: body, n: 1, type: 'draft', fields: { chat: 'g', body }, atMs: 0 };
    confirmDraft(chat, item, 1000);
    applyOwn(chat, item);
  };
  const after = (draft, now = 2000) => {
    applyState(chat, { chat: 'g', draft }, now);
    return look(chat).draft;
  };
  for (const body of ['one', '', 'two']) save(body);
  assert.deepEqual(
    [undefined, 'one', 'one', undefined, 'two', undefined].map((draft) => after(draft)),
    ['two', 'two', 'two', 'two', 'two', ''],
  );
  save('three');
  assert.deepEqual(
    [after('from the phone'), after('three'), after('three and four')],
    ['from the phone', 'three', 'three and four'],
  );
  save('five');
  assert.equal(after('three and four', 100000), 'three and four', 'an update after the grace period is applied');
});

test('a user ID that is also a property of every object is a valid title', () => {
  for (const peer of ['constructor', '__proto__'])
    assert.equal(look({ ...newChat('d'), kind: 'direct', peer }).title, peer);
});

test('entries update the title and the membership, and a summary the role and the member count', () => {
  const chat = chatAfter(
    { kind: 'created', sender: 'ann', users: ['ann', 'bob', 'cat'], name: 'lunch' },
    { kind: 'removed', users: ['cat'] },
    { kind: 'renamed', name: 'dinner' },
    { kind: 'role', sender: 'ann', users: ['bob'], role: 'owner' },
  );
  assert.deepEqual([chat.role, chat.memberCount, look(chat).title, chat.detailsSeq], ['owner', 0, 'dinner', 4]);
  applyChangedDetails(chat, { name: 'dinner', role: 'admin', memberCount: 2 }, false);
  assert.deepEqual([chat.role, chat.memberCount, chat.detailsSeq], ['admin', 2, undefined]);
  applyEntry(chat, entry({ kind: 'removed', users: ['ann'] }), 'ann');
  assert.equal(chat.role, 'none');
});

test('group rules come from the chat summary and from later entries', () => {
  const chat = chatAfter({ body: 'hi' });
  assert.equal(look(chat).rules.post, 'member');
  const rules = { add: 'admin', rename: 'admin', pin: 'member', post: 'admin' };
  applySummary(chat, { chat: 'g', kind: 'group', inboxSeq: 1, last: { seq: 1, count: 1 }, rules }, 'ann');
  assert.deepEqual(look(chat).rules, rules);
  applyEntry(chat, { ...entry({ kind: 'rules', rules: { ...rules, post: 'owner' } }), seq: 9 }, 'ann');
  assert.equal(look(chat).rules.post, 'owner');
});

test('a gap in the entries restarts the stored range', () => {
  const chat = newChat('g');
  for (const n of [1, 2]) applyEntry(chat, entry({ seq: n }), 'ann');
  assert.deepEqual([chat.from, chat.atStart], [1, true]);
  applyEntry(chat, entry({ seq: 4 }), 'ann');
  assert.deepEqual([chat.from, chat.atStart], [4, false]);
});

test('an entry replayed after a crash changes nothing', () => {
  const chat = chatAfter({ kind: 'created', users: ['ann', 'bob'] }, { kind: 'added', users: ['cat'] });
  const again = structuredClone(chat);
  applyEntry(again, { ...entry({ kind: 'added', users: ['cat'] }), seq: 2 }, 'ann');
  assert.deepEqual(again, chat);
});

test('a stale chat summary does not undo newer entries', () => {
  const chat = chatAfter({ body: 'old' }, { body: 'new' });
  applySummary(
    chat,
    {
      chat: 'g',
      kind: 'group',
      name: 'lunch',
      inboxSeq: 1,
      last: { seq: 1, count: 1, body: 'old' },
      unread: 1,
      role: 'member',
    },
    'ann',
  );
  assert.deepEqual([chat.last.body, look(chat).unread], ['new', 2]);
  applySummary(chat, { chat: 'g', kind: 'group', unavailable: true, inboxSeq: 9 }, 'ann');
  assert.deepEqual([chat.last.body, look(chat).unavailable], ['new', true]);
});

test('reactions are counted once, and a deletion clears the content', () => {
  const react = (n, sender, off) => ({ chat: 'g', seq: n, kind: 'reacted', refSeq: 1, reaction: '+', sender, off });
  let message = { chat: 'g', seq: 1, inboxSeq: 7, kind: 'text', sender: 'bob', body: 'hi', asOf: 1 };
  for (const change of [react(2, 'ann'), react(3, 'bob'), react(3, 'bob'), react(4, 'ann', true)])
    message = changeMessage(message, change, 'ann');
  assert.deepEqual(message.reactions, [{ reaction: '+', count: 1, mine: false }]);
  message = changeMessage(message, { chat: 'g', seq: 5, kind: 'deleted', refSeq: 1, sender: 'bob' }, 'ann');
  assert.deepEqual(
    [message.deleted, message.body, message.reactions, message.inboxSeq],
    [true, undefined, undefined, 7],
  ); // inboxSeq is kept, so that the chat keeps its position in the chat list
});

test('the outbox sends one item per chat at a time and merges last-write-wins values', () => {
  const outbox = new Outbox((user) => (user === 'bob' ? 'd:bob' : undefined));
  let n = 0;
  const put = (type, fields) => {
    const item = { id: `${++n}`, n, type, fields, atMs: 0 };
    return outbox
      .put(item)
      .map(({ id }) => id)
      .join();
  };
  put('send', { to: 'bob', body: 'a' });
  put('send', { chat: 'd:bob', body: 'b' }); // the same chat as `to: 'bob'`
  put('send', { to: 'cat', body: 'c' });
  put('read', { chat: 'g', seq: 5 });
  assert.equal(put('read', { chat: 'g', seq: 3 }), '4');
  put('chat.unread', { chat: 'g' }); // must not overtake `read`
  const next = () =>
    outbox
      .next()
      .map(({ id }) => id)
      .join();
  assert.equal(next(), '1,3,5');
  const withId = (id) => outbox.items.find((one) => one.id === id);
  assert.equal(withId('5').fields.seq, 5);
  assert.equal(next(), '');
  outbox.remove(withId('1'));
  outbox.refuse(withId('3'), { name: 'invalid', message: '', code: 103 });
  outbox.remove(withId('5'));
  assert.equal(next(), '2,6');
  assert.equal(outbox.items.map(({ id }) => id).join(), '2,3,6');
});

test('read.all does not cover a message that arrives before its response', () => {
  const chat = newChat('g');
  seq = 0;
  applyEntry(chat, entry({}), 'ann');
  const item = { type: 'read.all', fields: {}, order: chat.order };
  assert.equal(toPublicChat(chat, [item], {}).unread, 0);
  applyEntry(chat, entry({}), 'ann');
  applyOwn(chat, item);
  applyState(chat, { chat: 'g', readSeq: 1, readCount: 1 });
  assert.equal(toPublicChat(chat, [], {}).unread, 1);
});

test('the backend does not become the peer of a direct chat', () => {
  assert.equal(chatAfter({ chatKind: 'direct', sender: 'app', byAdmin: true }, { sender: 'bob' }).peer, 'bob');
});

test('a state update without a read position keeps that of the summary', () => {
  const chat = newChat('g');
  applySummary(chat, { chat: 'g', kind: 'group', channel: true, readSeq: 5 }, 'ann');
  applyState(chat, { chat: 'g', mentions: 1 });
  assert.equal(toPublicChat(chat, [], {}).readSeq, 5);
});

test("another user's encrypted edit does not change a quote", () => {
  const reply = { seq: 2, encrypted: true, quote: { seq: 1, sender: 'bob', body: 'original' } };
  const edit = { seq: 3, kind: 'edited', refSeq: 1, encrypted: true, body: 'edited' };
  const quoteAfter = (sender) => applyToMessage(reply, { ...edit, sender }, 'ann').quote.body;
  assert.deepEqual(['bob', 'eve'].map(quoteAfter), ['edited', 'original']);
});

test('a queued unread mark shows its message until the chat is read', () => {
  const chat = newChat('g');
  const mark = { type: 'chat.unread', fields: { chat: 'g', off: false, seq: 5 } };
  assert.equal(look(chat, [mark]).unreadSeq, 5);
  assert.ok(!('unreadSeq' in look(chat, [mark, { type: 'read', fields: { chat: 'g', seq: 5 } }])));
  assert.ok(!('unreadSeq' in look(chat, [mark, { type: 'chat.unread', fields: { chat: 'g', off: false } }])));
});

test('an edit does not overtake a conversion behind a forward that waits for keys', () => {
  const outbox = new Outbox(() => undefined);
  const put = (n, type, fields) => outbox.put({ id: `${n}`, n, type, fields: { chat: 'g', ...fields }, atMs: 0 });
  put(1, 'send', { forward: { chat: 'encrypted', seq: 2 } });
  const [forward] = outbox.next();
  put(2, 'chat.rules', { noDisappear: true });
  put(3, 'chat.rules', { encrypted: 'on' });
  put(4, 'message.edit', { seq: 2, body: 'secret' });
  put(5, 'message.delete', { seq: 3 });
  const [{ type }] = outbox.next(undefined, (item) => item === forward);
  assert.equal(type, 'message.delete');
});

test('an unread mark does not overtake one that waits for cold storage', () => {
  const outbox = new Outbox(() => undefined);
  const mark = (n) => outbox.put({ id: `${n}`, n, type: 'chat.unread', fields: { chat: 'g', seq: n }, atMs: 0 });
  mark(1);
  outbox.slow(outbox.next()[0]);
  mark(2);
  assert.deepEqual(outbox.next(), []);
});
