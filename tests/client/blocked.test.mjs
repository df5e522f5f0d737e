// What the SDK does so that an application does not show a blocked user's text.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ChatCache } from '../../web/client/chat_cache.js';
import { Client } from '../../web/client/offline/node.js';
import { HiddenRequests } from '../../web/client/view/blocked.js';
import { BlockedReactions } from '../../web/client/view/blocked_reactions.js';
import { previewOf } from '../../web/client/view/chat_list.js';
import { keepGroupLabels } from '../../web/client/view/group_labels.js';
import { Names } from '../../web/client/view/names.js';
import { titleOf } from '../../web/client/view/titles.js';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real;
before(async () => {
  real = await Real.up();
});
after(() => real.stop());

async function enter(t, user, options = {}, Kind = undefined) {
  const client = await real.enter(user, options, Kind);
  t.after(() => client.close());
  return client;
}

test('the block list outlasts a resync until the state has arrived again', () => {
  const cache = new ChatCache();
  const shown = () => [cache.me([]).blocked, cache.me([]).loading];
  cache.applyChanges({ type: 'state', stateSeq: 1, blocked: ['mal'] });
  cache.clear(5);
  assert.deepEqual(shown(), [['mal'], true]);
  cache.applyChanges({ type: 'state', stateSeq: 3, blocked: ['eve'], hasMore: true });
  assert.deepEqual(shown(), [['eve', 'mal'], true]);
  cache.applyChanges({ type: 'state', stateSeq: 5 });
  assert.deepEqual(shown(), [['eve'], undefined]);
});

test("a notification's content omits what a blocked user has written", async (t) => {
  const [kim, bob, mal] = await Promise.all([enter(t, 'kim', {}, Client), enter(t, 'bob'), enter(t, 'mal')]);
  const { chat } = await mal.createGroup('Insult', ['kim', 'bob']);
  await kim.block('mal');
  const { seq } = await mal.send({ chat, body: 'Insult' });
  await bob.send({ chat, forward: { chat, seq } });
  await bob.send({ chat, body: 'Hello' });
  const content = await kim.fetchPush({ chat_id: chat });
  assert.deepEqual([content.chat.name, content.messages.map(({ body }) => body)], [undefined, ['Hello']]);
});

/** Returns the reactions that a new view shows at first, and after its lookup. */
async function chipsOf(client, message) {
  const { promise, resolve: changed } = Promise.withResolvers();
  const view = new BlockedReactions({ client, changed });
  const chips = () => view.visible(message).map(({ reaction, count }) => `${reaction} ${count}`);
  const first = chips();
  await promise;
  return [first, chips()];
}

test("a blocked user's reactions never show, whether or not the device has their entries", async (t) => {
  const [lea, bob, mal] = await Promise.all(['lea', 'bob', 'mal'].map((user) => enter(t, user)));
  await lea.block('mal');
  const { chat } = await bob.createGroup('Chess', ['lea', 'mal']);
  const seqs = [(await lea.send({ chat, body: 'Mine' })).seq, (await bob.send({ chat, body: 'His' })).seq];
  for (const seq of seqs) {
    for (const reaction of ['🤮', '👍', '🎉']) await mal.react(chat, seq, reaction);
    await bob.react(chat, seq, '👍');
    await lea.react(chat, seq, '🎉');
  }
  await until('the reactions have arrived', async () => (await lea.storedReactions(chat, 0)).entries.length === 10);
  const messages = (await lea.history(chat)).messages.filter(({ seq }) => seqs.includes(seq));
  const laptop = await enter(t, 'lea');
  await until('the laptop is current', () => laptop.me.blocked.length && laptop.chat(chat) && laptop.connection.live);
  assert.deepEqual((await laptop.storedReactions(chat, 0)).entries, []);
  for (const client of [lea, laptop])
    for (const message of messages) assert.deepEqual(await chipsOf(client, message), [['🎉 1'], ['👍 1', '🎉 1']]);

  await lea.block('mal', false);
  assert.equal(new BlockedReactions({ client: lea }).visible(messages[0]), messages[0].reactions);
});

/** A client whose device has a group's entries from the seq 5000 on. Every page of its server is full. */
function recordingClient(blocked) {
  const calls = [];
  const old = { kind: 'reacted', seq: 2, refSeq: 1, sender: 'bob', reaction: '👍' };
  const client = {
    user: 'lea',
    me: { blocked },
    connection: { live: true },
    chat: () => ({ kind: 'group' }),
    async storedReactions() {
      calls.push('stored');
      return { entries: [], from: 5000 };
    },
    async request(type, { after = 4799 }) {
      calls.push(type);
      await setImmediate();
      return { messages: [...(after === 1 ? [old] : []), { seq: after + 200 }], hasMore: true };
    },
  };
  return { client, calls };
}

const liked = (seq, count) => ({ chat: 'chess', seq, sender: 'lea', reactions: [{ reaction: '👍', count }] });

test("an old message's reactions are fetched once, however often they change", async () => {
  const { client, calls } = recordingClient(['mal']);
  const view = new BlockedReactions({ client, changed() {} });
  for (let seq = 1; seq < 4000; seq += 100) view.visible(liked(seq, 1));
  for (let count = 2; count < 30; count++) {
    view.visible(liked(1, count));
    await setImmediate();
  }
  assert.equal(calls.filter((call) => call === 'history').length, 6);
  assert.deepEqual(view.visible(liked(1, 30)), [{ reaction: '👍', count: 1 }]);
});

test('reactions and labels cost no lookup for a user without blocks', async () => {
  const { client, calls } = recordingClient([]);
  const message = liked(1, 2);
  assert.equal(new BlockedReactions({ client }).visible(message), message.reactions);
  Object.defineProperty(client, 'chats', { get: () => calls.push('chats') && [] });
  keepGroupLabels(Object.assign(client, { on: () => () => {} }), new Names(String), assert.fail)();
  await setImmediate();
  assert.deepEqual(calls, []);
});

test("after a resync, other users' previews in groups wait for the block list", () => {
  const client = { user: 'lea', me: { blocked: [], loading: true }, pending: [] };
  const preview = (chat, more) => {
    const last = { chat, kind: 'text', sender: 'mal', body: 'Text', ...more };
    return previewOf({ client, me: 'lea', names: new Names(String) }, { id: chat }, '', last).text;
  };
  const forwarded = { sender: 'mal' };
  assert.deepEqual([preview('chess'), preview('d:bob:lea', { sender: 'bob', forwarded })], ['', '']);
  assert.deepEqual([preview('chess', { sender: 'lea' }), preview('d:lea:mal')], ['Text', 'Text']);
  client.me = { blocked: [] };
  assert.equal(preview('chess'), 'Text');
});

test('the other members label a group that a blocked user has named', async (t) => {
  const [liv, mal] = await Promise.all([enter(t, 'liv'), enter(t, 'mal')]);
  const { chat } = await mal.createGroup('Insult', ['liv', 'ben', 'cat']);
  await until('the group has arrived', () => liv.chat(chat)?.authors?.nameBy);
  await liv.block('mal');
  const names = new Names(String);
  names.setBlocked(liv.me);
  const title = () => titleOf({ me: 'liv', names }, liv.chat(chat));
  assert.equal(title(), 'Group');
  t.after(keepGroupLabels(liv, names, () => {}));
  await until('the members label it', () => title() === 'ben, cat');
  await mal.addMembers(chat, ['dan', 'eve']);
  await until('the label follows them', () => title() === 'ben, cat, dan, …');
});

test("a channel's request is hidden only if its sender is blocked or unknown", () => {
  const requests = new HiddenRequests({ client: { me: { blocked: ['mal'] } } });
  const isHidden = (requestBy) =>
    requests.has({ id: 'news', kind: 'group', channel: true, request: true, authors: { requestBy } });
  assert.deepEqual(['bob', 'mal', undefined].map(isHidden), [false, true, true]);
});

test('a device that was closed during a block receives it before the missed messages', async (t) => {
  const file = join(real.data, 'lou.json');
  const [phone, laptop, mal] = await Promise.all([real.enter('lou', { file }), enter(t, 'lou'), enter(t, 'mal')]);
  const { chat } = await mal.createGroup('Chess', ['lou']);
  await until('the group has arrived', () => phone.chat(chat) && !phone.me.loading);
  await phone.close();
  await laptop.block('mal');
  await mal.send({ chat, body: 'Insult' });
  await until('the inbox has the message', () => laptop.chat(chat)?.last?.body === 'Insult');
  const restarted = real.client('lou', { file });
  t.after(() => restarted.close());
  let blocked;
  restarted.on('message', ({ body }) => {
    if (body === 'Insult') blocked = restarted.me.blocked;
  });
  await restarted.connect();
  assert.deepEqual(await until('the message has arrived', () => blocked), ['mal']);
});
