// Tests which profiles a guest can read, on a cluster whose users and chats are spread over two shards.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

let cluster;
before(async () => {
  const env = { all: { CLUSTER_USERS: 'known', EDGE_RATE: 10000, EDGE_BURST: 10000 } };
  cluster = await Cluster.up({ shards: 2, replicas: 1, env });
  await cluster.green();
});
after(() => cluster?.stop({ quiet: true }));

async function person(claims) {
  const id = randomUUID();
  const token = cluster.token(id, claims);
  const call = async (type, fields = {}) => (await callApi(cluster, token, type, fields)).frame;
  const write = (type, fields) => call(type, { client_msg_id: randomUUID(), ...fields });
  await call('chats');
  return { id, call, write };
}
const newGuest = () => person({ rights: 'parley-guest' });
const group = async (owner, members, more) =>
  (await owner.write('chat.create', { kind: 'group', name: 'Team', members: members.map(({ id }) => id), ...more }))
    .chat;
// A user's shard learns of a change in a chat after a delay.
const sees = (guest, { id }, expected) =>
  until(`the guest ${expected ? 'reads' : 'is denied'} the profile`, async () => {
    const card = await guest.call('card', { user: id });
    return expected ? card.user === id : card.name === 'denied';
  });

test('a guest reads the profiles of the users in a shared group or direct chat, while they share it', async () => {
  const [gil, ann, bob, cyd] = await Promise.all([newGuest(), person(), person(), person()]);
  const chat = await group(ann, [gil, bob]);
  await cyd.write('send', { to: gil.id, body: 'Hello' });
  for (const other of [gil, ann, bob, cyd]) await sees(gil, other, true);
  await bob.write('chat.leave', { chat });
  await sees(gil, bob, false);
  await ann.write('chat.remove', { chat, members: [gil.id] });
  await sees(gil, ann, false);
});

test('a shared channel reveals no profile', async () => {
  const [gil, ann, bob] = await Promise.all([newGuest(), person(), person()]);
  await group(ann, [gil, bob], { channel: true });
  await until('the guest has the channel', async () => (await gil.call('chats')).chats?.length === 1);
  for (const { id } of [ann, bob]) assert.equal((await gil.call('card', { user: id })).name, 'denied');
});

test('no request tells a guest a stranger from an unknown ID', async () => {
  const [alone, member, ann, stranger] = await Promise.all([newGuest(), newGuest(), person(), person()]);
  await group(ann, [member]);
  await sees(member, ann, true);
  const requests = {
    card: (user) => ({ user, large: true }),
    send: (to) => ({ to, body: 'Hello', client_msg_id: randomUUID() }),
    'contact.add': (user) => ({ user }),
    block: (user) => ({ user }),
    'keys.query': (user) => ({ users: [user] }),
  };
  for (const guest of [alone, member]) {
    for (const [type, fields] of Object.entries(requests)) {
      const answer = async (id) => JSON.stringify(await guest.call(type, fields(id))).replaceAll(id, 'ID');
      assert.equal(await answer(stranger.id), await answer(randomUUID()), type);
    }
    assert.equal((await guest.call('card', { user: stranger.id })).name, 'denied');
  }
});

test('only the 200 latest groups and direct chats count, and channels take no place among them', async () => {
  const [gil, ann, bob] = await Promise.all([newGuest(), person(), person()]);
  await group(bob, [gil]);
  await sees(gil, bob, true);
  await group(ann, [gil], { channel: true });
  const owners = await Promise.all(Array.from({ length: 4 }, () => person()));
  await Promise.all(Array.from({ length: 199 }, (_, i) => group(owners[i % 4], [gil])));
  await until('all chats have arrived', async () => {
    let [count, page] = [0, {}];
    do {
      page = await gil.call('chats', { limit: 100, page_token: page.next_page_token });
      count += page.chats.length;
    } while (page.has_more);
    return count === 201;
  });
  assert.equal((await gil.call('card', { user: bob.id })).user, bob.id);
  await group(ann, [gil]);
  await sees(gil, bob, false);
});

test('a lookup in the latest group does not read all chats of the guest', async () => {
  const [GROUPS, LOOKUPS] = [100, 20];
  const [gil, ann, bob] = await Promise.all([newGuest(), person(), person()]);
  await Promise.all(Array.from({ length: GROUPS }, () => group(bob, [gil])));
  await group(ann, [gil]);
  await until('all chats have arrived', async () => (await gil.call('chats', { limit: GROUPS })).has_more);
  const work = async () => {
    const [, first, second] = await cluster.metric(
      /^parley_store_work_total\S* (\d+)$.*^parley_store_work_total\S* (\d+)$/ms,
    );
    return Number(first) + Number(second);
  };
  // Deliveries can add work for a while.
  await until('the lookups cost less than a unit per group', async () => {
    const before = await work();
    for (let i = 0; i < LOOKUPS; i++) assert.equal((await gil.call('card', { user: ann.id })).user, ann.id);
    return (await work()) - before < LOOKUPS * GROUPS;
  });
});
