// Tests ChatList and ThreadList.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seeRow, startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { enter, open } = await startWorld();
const [bob, cat] = [await enter('bob', 'Bob Miller'), await enter('cat', 'Cat Diaz')];

const LIST = { screen: 'ChatList', callbacks: ['onOpenChat', 'onNewChat', 'onOpenThreads'] };
const order = (phone) => phone.rows(/^chat-/).map(({ label }) => label.split(',')[0]);
const seeOrder = (phone, ...titles) => phone.until(`the order is ${titles}`, () => `${order(phone)}` === `${titles}`);

async function choose(phone, testID, item) {
  await phone.longPress({ testID });
  await phone.tap({ role: 'button', label: item });
}

test('an empty list tells loading, offline and no chats apart', async (t) => {
  const { phone, events } = await open(t, 'new', LIST, { isOnline: false });
  await phone.see('This list will load when you’re back online.');
  await phone.see({ role: 'status', text: /^No connection/ });
  await phone.setOnline(true);
  await phone.see('No chats yet.');
  await phone.tap('New chat');
  assert.deepEqual(events, [['onNewChat']]);
  await phone.setProps({ parts: 'replaced' });
  await phone.see('Empty ChatList');

  const second = await phone.restart({ isOnline: true });
  second.holdNetwork();
  await second.see('Loading…');
});

test('a chat that has ended is listed until its failed message is discarded', async (t) => {
  const { chat } = await bob.createGroup('Order', ['ivy']);
  const { phone } = await open(t, 'ivy', LIST);
  await seeOrder(phone, 'Order');
  await bob.deleteChat(chat, { forget: true });
  await phone.see('No chats yet.');
  await phone.run(({ client }, chat) => client.send({ chat, body: 'Late' }).catch(() => {}), chat);
  await seeRow(phone, `chat-${chat}`, /a message wasn’t sent, You: Late/);
  await phone.run(({ client }) => client.cancel(client.pending[0].id));
  await phone.see('No chats yet.');
});

test('an unsent forward shows its text, and an unsent group is listed until it exists or is discarded', async (t) => {
  const { chat, seq } = await bob.send({ to: 'jo', body: 'Trail map' });
  const { phone } = await open(t, 'jo', LIST);
  await seeOrder(phone, 'Bob Miller');
  await phone.run(({ client }, chat) => client.history(chat), chat);
  await phone.setOnline(false);
  await phone.run(
    ({ client }, chat, seq) => {
      client.send({ to: 'cat', forward: { chat, seq } });
      for (const name of ['Hikers', 'Regret']) client.createGroup(name, ['bob']);
    },
    chat,
    seq,
  );
  await seeRow(phone, 'chat-cat', /You: Trail map/);
  await phone.see({ role: 'button', label: /^Hikers, You, Bob Miller, Sending/i });
  await phone.tap({ role: 'button', label: /^Regret/ });
  await phone.tap({ role: 'button', label: 'Discard' });
  await phone.until('the row is gone', () => !order(phone).includes('Regret'));
  await phone.setOnline(true);
  await phone.until('the group has replaced its row', () => {
    const rows = phone.rows(/^chat-/).filter(({ label }) => label.startsWith('Hikers'));
    return rows.length === 1 && !rows[0].testID.includes(' ');
  });
});

test('rows show previews and counts, and a change in one chat renders one row', async (t) => {
  const { chat } = await bob.createGroup('Team', ['ann', 'cat']);
  await cat.send({ chat, body: 'Hello **all**\nand Ann', mentions: ['ann'] });
  await cat.send({ to: 'ann', body: 'Coffee?' });
  const direct = await bob.send({ to: 'ann', body: 'Lunch?' });
  const { phone, events } = await open(t, 'ann', { ...LIST, parts: 'recorded' });
  await seeRow(phone, `chat-${chat}`, /^Team, 1 unread, mentions you, Cat Diaz: Hello all and Ann, /);
  await seeOrder(phone, 'Bob Miller', 'Cat Diaz', 'Team');
  await checkTargets(phone);
  await phone.tap({ testID: 'chat-bob' });
  assert.deepEqual(events, [['onOpenChat', { chat: direct.chat }]]);

  // The client copies a chat with a rejected message at each change of the list.
  await phone.run(({ client }, chat) => client.send({ chat, body: 'Lost', replyTo: 999 }).catch(() => {}), chat);
  await seeRow(phone, `chat-${chat}`, /a message wasn’t sent, You: Lost/);
  await phone.settle();
  await phone.run((bench) => void (bench.renderedRows = new Set()));
  await cat.send({ to: 'ann', body: 'Or tea?' });
  await seeRow(phone, 'chat-cat', /^Cat Diaz, 2 unread, Or tea\?/);
  await seeOrder(phone, 'Cat Diaz', 'Team', 'Bob Miller');
  await phone.setProps({ theme: {} }); // also passes new callbacks
  await phone.settle();
  assert.deepEqual(await phone.run((bench) => [...bench.renderedRows]), ['Cat Diaz']);

  await phone.setProps({ theme: { text: '#123456' }, parts: 'replaced' });
  assert.equal((await phone.see('CAT DIAZ')).props.color & 0xffffff, 0x123456);
  await phone.setProps({ language: 'de' });
  await seeRow(phone, 'chat-cat', /2 ungelesen/);
});

test('a row shows no draft once the user cannot write', async (t) => {
  const { chat } = await bob.createGroup('Choir', ['yara']);
  const { phone } = await open(t, 'yara', LIST);
  await seeRow(phone, `chat-${chat}`, /Choir/);
  await phone.run(({ client }, id) => client.saveDraft(id, 'Maybe'), chat);
  await seeRow(phone, `chat-${chat}`, /Draft: Maybe/);
  await bob.ban(chat, 'yara', { mute: true });
  await bob.send({ chat, body: 'Rehearsal at six' });
  await seeRow(phone, `chat-${chat}`, /Rehearsal at six/);
});

test('rows show drafts, receipts and unsent messages, and skip a hidden message', async (t) => {
  await bob.send({ to: 'dan', body: 'First' });
  const { chat, seq } = await bob.send({ to: 'dan', body: 'Second' });
  const { phone, events } = await open(t, 'dan', LIST);
  await seeRow(phone, 'chat-bob', /Second/);
  await phone.run(({ client }, ...at) => client.remove(...at, { forMe: true }), chat, seq);
  await seeRow(phone, 'chat-bob', /First/);
  await phone.run(({ client }, id) => client.saveDraft(id, 'Maybe'), chat);
  await seeRow(phone, 'chat-bob', /Draft: Maybe/);
  await phone.run(({ client }, id) => client.saveDraft(id, ''), chat);

  await phone.setOnline(false);
  await phone.run(({ client }) => void client.send({ to: 'cat', body: 'In a tunnel' }));
  await seeRow(phone, 'chat-cat', /You: In a tunnel, sending/);
  await phone.tap({ testID: 'chat-cat' });
  assert.deepEqual(events, [['onOpenChat', { chat: { to: 'cat' } }]]);
  await phone.setOnline(true);
  await seeRow(phone, 'chat-cat', /You: In a tunnel, (sent|delivered)/);

  const sent = await phone.run(({ client }) => client.send({ to: 'bob', body: 'Yes' }));
  await phone.until('bob has it', () => bob.chat(chat).last.seq === sent.seq);
  await bob.read(chat);
  await seeRow(phone, 'chat-bob', /You: Yes, read/);

  await phone.run(({ client }) => client.saveSettings({ ...client.me.settings, requests: true }));
  await (await enter('stranger')).send({ to: 'dan', body: 'Buy this' });
  await seeRow(phone, 'chat-stranger', /Message request/);
});

test('the menu pins, mutes, marks and archives, and the filters find the chats', async (t) => {
  await cat.send({ to: 'eve', body: 'One' });
  await bob.send({ to: 'eve', body: 'Two' });
  const { phone } = await open(t, 'eve', LIST);
  await seeOrder(phone, 'Bob Miller', 'Cat Diaz');
  await choose(phone, 'chat-cat', 'Pin');
  await seeOrder(phone, 'Cat Diaz', 'Bob Miller');
  await choose(phone, 'chat-cat', 'Mute');
  await choose(phone, 'chat-cat', 'Mark as read');
  await seeRow(phone, 'chat-cat', /^Cat Diaz, One, muted, pinned/);
  await phone.tap('Unread');
  await seeOrder(phone, 'Bob Miller');
  await choose(phone, 'chat-bob', 'Archive');
  await phone.see('No unread chats.');
  await phone.tap('All');
  await seeOrder(phone, 'Cat Diaz');

  await phone.type('Search', 'MILLÉ');
  await seeOrder(phone, 'Bob Miller');
  await phone.type('Search', 'x');
  await phone.see('No chats found.');
  await checkTargets(phone);
  await phone.tap('Clear search');
  await phone.tap('Archived (1)');
  await choose(phone, 'chat-bob', 'Unarchive');
  await seeOrder(phone, 'Cat Diaz', 'Bob Miller');

  const actions = (items, { menu }) => [items[0], { id: 'own', label: `Own ${menu}`, run() {} }];
  await phone.setProps({ actions, without: ['search', 'threads', 'header'] });
  await phone.gone('Search');
  assert.deepEqual([phone.find('Threads'), phone.find('Chats')], [undefined, undefined]);
  await phone.performAction({ testID: 'chat-cat' }, 'longpress');
  await phone.see('Own chat');
  assert.equal(phone.find('Unpin'), undefined);
  await phone.tap('Mark as unread');
  await seeRow(phone, 'chat-cat', /marked as unread/);
});

test("a channel's row shows the posts that the server does not announce", async (t) => {
  const { chat } = await bob.createChannel('News', ['gus']);
  await bob.send({ chat, body: 'Post 1' });
  const { phone } = await open(t, 'gus', LIST);
  await seeRow(phone, `chat-${chat}`, /Post 1/);
  await bob.send({ chat, body: 'Post 2' });
  await phone.run(() => {
    const { now } = Date;
    Date.now = () => now() + 30000;
  });
  await phone.setAppState('background');
  await phone.setAppState('active');
  await seeRow(phone, `chat-${chat}`, /2 unread, Bob Miller: Post 2/);
});

test('followed threads show their root, last reply and unread count', async (t) => {
  const { chat } = await bob.createGroup('Design', ['fay', 'cat']);
  const { seq } = await bob.send({ chat, body: 'Which logo?' });
  const { phone, events } = await open(t, 'fay', { screen: 'ThreadList', callbacks: ['onOpenThread', 'onBack'] });
  await phone.see('No threads yet');
  await phone.run(({ client }, ...root) => client.followThread(...root), chat, seq);
  const row = `thread-${chat}-${seq}`;
  await seeRow(phone, row, /^Design, Bob Miller: Which logo\?, No replies yet/);
  await cat.send({ chat, replyTo: seq, threadOnly: true, body: 'The blue one', mentions: ['fay'] });
  await seeRow(phone, row, /1 unread, mentions you, Bob Miller: Which logo\?, Cat Diaz: The blue one/);
  await bob.edit(chat, seq, 'Which icon?');
  await seeRow(phone, row, /Which icon/);
  await checkTargets(phone);
  await phone.tap({ testID: row });

  await phone.setProps(LIST);
  await phone.tap('Threads, New replies in 1 thread, mentions you in a thread');
  assert.deepEqual(events, [['onOpenThread', { chat, thread: seq }], ['onOpenThreads']]);
});

test('a deleted group, which has lost its name, is not titled with its ID', async (t) => {
  const { chat } = await bob.createGroup('Doomed', ['uma']);
  const { phone } = await open(t, 'uma', LIST);
  await seeRow(phone, `chat-${chat}`, /^Doomed, /);
  await bob.request('chat.delete', { chat, clientMsgId: 'doomed' });
  await seeRow(phone, `chat-${chat}`, /^Group, .*This chat was deleted/);
  await phone.setProps({ screen: 'Chat', params: { chat } });
  await phone.see('You’re no longer a member of this group.');
  assert.ok(!phone.text.includes(chat));
});
