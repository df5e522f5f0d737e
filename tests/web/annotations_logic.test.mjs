// Tests the shared rules for translations, buttons and an agent's messages. Needs no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_RULES } from '../../web/client/chats.js';
import { canClick, cardOf, clickReply, unansweredClicks } from '../../web/client/view/annotations.js';
import { arrivalText } from '../../web/client/view/arrivals.js';
import { previewOf } from '../../web/client/view/chat_list.js';
import { isRead, linesOf } from '../../web/client/view/lines.js';
import { isEdited, isTextWithheld } from '../../web/client/view/media/metadata.js';
import { isEditable } from '../../web/client/view/roles.js';
import { quotedMessage, shownOf } from '../../web/client/view/shown.js';
import { setTranslations } from '../../web/client/view/texts.js';
import { translationOf } from '../../web/client/view/translations.js';

const YES = { id: 'yes', label: 'Approve' };
const patched = (metadata, more) => ({
  chat: 'c',
  seq: 5,
  body: 'Hello',
  metadata,
  patchedKeys: Object.keys(metadata),
  ...more,
});
const translated = (texts, more) => patched({ 'parley.translations': texts }, more);

test("a translation has the reader's language and script, and if possible the region", () => {
  for (const [reader, tags, expected] of [
    ['de-AT', ['fr', 'de-CH', 'DE'], 'DE'],
    ['pt-BR', ['pt', 'pt-PT', 'pt_br'], 'pt_br'],
    ['pt', ['pt-BR'], 'pt-BR'],
    ['zh-TW', ['zh', 'zh-CN', 'zh-Hant'], 'zh-Hant'],
    ['zh-Hans', ['zh-HK', 'zh-CN'], 'zh-CN'],
    ['zh-TW', ['zh-Hans'], undefined],
    ['sr-Latn', ['sr-Cyrl'], undefined],
    ['fi', ['fil', 'en'], undefined],
  ]) {
    const message = translated(Object.fromEntries(tags.map((tag) => [tag, `in ${tag}`])));
    assert.deepEqual(translationOf(message, reader), expected && { tag: expected, body: `in ${expected}` }, reader);
  }
});

test("the reader's language is the first wanted one, even if the screens lack it", async (t) => {
  t.after(() => setTranslations('en'));
  const message = translated({ en: 'Hi', de: 'Hallo', it: 'Ciao' });
  await setTranslations(['', 'it-IT', 'en']);
  assert.equal(translationOf(message).body, 'Ciao');
  await setTranslations(['de', 'it-IT'], {}, { builtIn: true });
  assert.equal(translationOf(message).body, 'Hallo');
});

test('malformed, empty and needless translations are ignored', () => {
  for (const texts of [null, 'Hallo', ['Hallo'], { de: 7 }, { de: { text: 'Hallo' } }, { de: ' ' }, { de: 'Hello' }])
    assert.equal(translationOf(translated(texts), 'de'), undefined, JSON.stringify(texts));
  const poll = { body: 'Tea?\n1️⃣ Yes\n2️⃣ No', poll: { options: 2 } };
  assert.equal(translationOf(translated({ de: 'Tee?' }, poll), 'de'), undefined);
  assert.ok(translationOf(translated({ de: 'Tee?\n1️⃣ Ja\n2️⃣ Nein' }, poll), 'de'));
});

const READER = { me: 'ann', names: { labelOf: () => 'Bob' }, client: { me: { blocked: [] }, pending: [] } };
const GERMAN = translated({ en: 'See you' }, { kind: 'text', sender: 'bob', body: 'Bis morgen' });

test('a preview has the translation, and names an agent even where it omits the person', () => {
  assert.deepEqual(shownOf(READER, GERMAN), { author: 'Bob', body: 'See you', text: 'See you' });
  assert.equal(shownOf(READER, GERMAN, { isOriginal: true }).text, 'Bis morgen');
  assert.equal(shownOf(READER, { ...GERMAN, system: true }).text, 'Bis morgen');
  const preview = (last) => previewOf(READER, { kind: 'direct' }, '', last);
  assert.deepEqual(preview(GERMAN), { text: 'See you' });
  assert.deepEqual(preview({ ...GERMAN, via: 'Calendar' }), { text: 'See you', sender: 'Bob (via Calendar)' });
  assert.equal(arrivalText(READER, { ...GERMAN, via: 'Calendar' }), 'Bob (via Calendar): See you');
});

test('a draft hides the last message only where the user can write', () => {
  const viewer = { ...READER, client: { ...READER.client, connection: {} } };
  const group = { kind: 'group', role: 'member', rules: DEFAULT_RULES };
  const preview = (change) => previewOf(viewer, { ...group, ...change }, 'Maybe', GERMAN).text;
  assert.equal(preview({}), 'Maybe');
  for (const change of [{ role: 'none' }, { restriction: { kind: 'muted' } }, { rules: { post: 'admin' } }])
    assert.equal(preview(change), 'See you', JSON.stringify(change));
});

test('a quote has the translation of its original, unless that is outdated', () => {
  const quoted = (quote) => shownOf(READER, quotedMessage({ sender: 'bob', ...quote }, GERMAN)).text;
  assert.deepEqual([{ body: 'Bis' }, { body: 'Bis Montag' }, { deleted: true }].map(quoted), [
    'See you',
    'Bis Montag',
    'This message was deleted',
  ]);
});

test('only the keys that a patch wrote count, in a finished and unencrypted message', () => {
  const metadata = { 'parley.translations': { de: 'Hallo' }, 'parley.buttons': [YES], 'parley.outcome': 'Done' };
  assert.deepEqual(cardOf(patched(metadata)), { buttons: [], outcome: 'Done' });
  assert.deepEqual(cardOf(patched(metadata, { patchedKeys: ['parley.buttons'] })), { buttons: [YES] });
  for (const change of [{ patchedKeys: undefined }, { patchedKeys: ['x'] }, { encrypted: true }, { stream: 'open' }]) {
    const message = patched(metadata, change);
    assert.deepEqual([cardOf(message), translationOf(message, 'de')], [undefined, undefined], JSON.stringify(change));
  }
});

test('a card has 1 to 10 distinct buttons, with texts of 1 to 80 characters', () => {
  const many = (length) => Array.from({ length }, (_, i) => ({ id: `${i}`.padEnd(80, '-'), label: '😀'.repeat(80) }));
  assert.deepEqual(cardOf(patched({ 'parley.buttons': many(10) })), { buttons: many(10) });
  const invalid = [null, YES, { id: 1, label: 'No' }, { id: 'no' }, { id: 'no', label: '\u202e' }];
  const tooLong = [
    { id: 'no', label: 'x'.repeat(81) },
    { id: 'x'.repeat(81), label: 'No' },
  ];
  for (const buttons of [YES, 'yes', [], many(11), ...[...invalid, ...tooLong].map((one) => [YES, one])])
    assert.equal(cardOf(patched({ 'parley.buttons': buttons })), undefined, JSON.stringify(buttons));
});

test("a click on a card in a thread stays in that thread, and has the button's ID", () => {
  assert.deepEqual(clickReply({ chat: 'c', seq: 5, threadOnly: true }, YES), {
    chat: 'c',
    body: 'Approve',
    replyTo: 5,
    metadata: { 'parley.button': 'yes' },
    threadOnly: true,
  });
});

test('buttons are disabled until the bot can have responded, and where the user cannot reply', () => {
  const viewer = { me: 'ann', client: { connection: {} } };
  const card = { chat: 'c', seq: 5 };
  const fields = clickReply(card, YES);
  const text = (seq, more) => ({ chat: 'c', seq, kind: 'text', sender: 'bot', ...more });
  const click = text(6, { sender: 'ann', quote: { seq: 5 }, thread: 5, metadata: fields.metadata, tsMs: 100 });
  const can = ({ messages = [], ...more }, outbox = [], message = card) => {
    const chat = { id: 'c', kind: 'group', role: 'member', rules: DEFAULT_RULES, ...more };
    return canClick(viewer, chat, message, outbox, unansweredClicks('ann', messages));
  };
  const after = (...messages) => can({ messages });
  assert.deepEqual(
    [can({}, [{ fields }]), after(click), can({ role: 'none' }), can({ encrypted: true })],
    [false, false, false, false],
  );
  assert.ok(can({}, [{ fields, error: {} }]), 'the click was rejected');
  assert.ok(can({}, [{ fields: { ...fields, replyTo: 4 } }]), 'the click is on another card');
  assert.ok(after({ ...click, sender: 'bob' }), "the click is another user's");
  assert.ok(can({ messages: [click] }, [], { ...card, editedMs: 101 }), 'the card has changed since');
  assert.ok(after(click, text(7)), 'the bot has responded');
  const unrelated = [
    { ...click, seq: 7, quote: { seq: 4 }, thread: 4 },
    { ...click, seq: 7, sender: 'bob' },
    text(7, { kind: 'added' }),
    text(7, { chat: 'd' }),
    text(7, { thread: 2, threadOnly: true }),
  ];
  for (const next of unrelated) assert.ok(!after(click, next), JSON.stringify(next));
  const inThread = { ...click, threadOnly: true };
  assert.deepEqual([after(inThread, text(7)), after(inThread, text(7, { thread: 5 }))], [false, true]);
});

test('an own message with keepUnread can be the first unread one', () => {
  const text = (seq, sender, more) => ({ seq, count: seq, kind: 'text', sender, tsMs: 1, ...more });
  const messages = [text(1, 'ann'), text(2, 'ann', { keepUnread: true }), text(3, 'bob')];
  const lines = linesOf({ messages, atStart: true, atEnd: true, pending: [], seen: 1, readSeq: 0, me: 'ann' });
  assert.deepEqual(
    lines.slice(1).map(({ key }) => key),
    ['at 1', 'new', 'at 2', 'at 3'],
  );
  assert.equal(isRead(messages[1], 0, 'ann'), false);
});

test('a message that only patches have changed is not marked as edited', () => {
  assert.deepEqual([isEdited({ editedMs: 1 }), isEdited({ editedMs: 1, unedited: true })], [true, false]);
});

test('a text counts as withheld only if it has changed since the user left', () => {
  const withheld = { tsMs: 5, editedMs: 5 };
  assert.ok(isTextWithheld(withheld) && isTextWithheld({ tsMs: 5, stream: 'finished' }));
  for (const change of [
    { body: 'Hi' },
    { editedMs: 6 },
    { editedMs: undefined },
    { unedited: true },
    { deleted: true },
  ])
    assert.ok(!isTextWithheld({ ...withheld, ...change }), JSON.stringify(change));
});

test('buttons or an outcome make a message uneditable, unless its sender wrote those keys', () => {
  const chat = { rules: DEFAULT_RULES };
  for (const metadata of [{ 'parley.buttons': [YES] }, { 'parley.buttons': [] }, { 'parley.outcome': 'Approved' }]) {
    assert.equal(isEditable(chat, patched(metadata)), false);
    assert.equal(isEditable(chat, patched(metadata, { patchedKeys: undefined })), true);
  }
  assert.equal(isEditable(chat, translated({ de: 'Hallo' })), true);
});
