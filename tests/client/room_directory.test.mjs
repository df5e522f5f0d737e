// The rule `listed` and chat.browse against a real server. Each test has a tenant of its own.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { canBrowse, canList, findRooms, setListed } from '../../web/client/view/rooms.js';
import { until } from '../lib/cluster.mjs';
import { UNLIMITED } from '../lib/cold.mjs';
import { Real } from './lib/real.mjs';

const LISTED = { join: 'anyone', listed: 'on' };
let real, family;

before(async () => {
  real = await Real.up(() => ({ ...UNLIMITED, CLUSTER_TENANTS: 'default org-*' }));
  const key = real.command('key', 'make', 'rooms', '--rights', 'read,send,manage,as,admin', '--tenant', 'org-*');
  writeFileSync(`${real.data}/cluster.conf`, 'tenant\n    org-strict\n        list_chats = backend\n', { flag: 'a' });
  await real.restart();
  family = new Backend({ url: real.url, key, strict: true });
});
after(() => real.stop());

function site(t, tenant) {
  const backend = family.tenant(tenant);
  return {
    backend,
    async enter(user, claims) {
      const client = await real.enter(user, { token: () => real.token(user, { tenant, ...claims }) });
      t.after(() => client.close());
      return client;
    },
    async create(chat, rules, fields) {
      await backend.call('chat.create', { as: 'ann', chat, name: chat, ...fields });
      await backend.call('chat.rules', { as: 'ann', chat, ...rules });
    },
  };
}

const found = async (client, words) => (await findRooms(client, words)).rooms.map(({ chat }) => chat);
const chatOf = (client, id, check) =>
  until(String(check), () => client.chats.find((one) => one.id === id && check(one)));

test("a user finds and joins only the tenant's listed rooms, and sees no private field", async (t) => {
  const { enter, create } = site(t, 'org-find');
  await create('cafe', LISTED, { name: 'Le Café', metadata: { secret: 1 } });
  await create('news', LISTED, { channel: true, members: ['cat', 'dan'] });
  await create('open', { join: 'anyone' });
  await site(t, 'org-find2').create('foreign', LISTED);
  const bob = await enter('bob');
  assert.deepEqual((await findRooms(bob)).rooms, [
    { chat: 'cafe', kind: 'group', name: 'Le Café', memberCount: 1 },
    { chat: 'news', kind: 'group', channel: true, name: 'news', memberCount: 3 },
  ]);
  assert.deepEqual(await found(bob, 'CAFE'), ['cafe']);
  for (const words of ['afe', 'open', '\u0301']) assert.deepEqual(await found(bob, words), []);
  assert.equal((await bob.join({ chat: 'cafe' })).rules.listed, 'on');
});

test('a room is hidden from the users who have blocked the author of its name', async (t) => {
  const { backend, enter, create } = site(t, 'org-block');
  await create('insult', LISTED, { channel: true });
  await create('renamed', LISTED, { members: ['cat'] });
  await backend.call('chat.role', { as: 'ann', chat: 'renamed', user: 'cat', role: 'admin' });
  await backend.call('chat.update', { as: 'cat', chat: 'renamed', name: 'Chess' });
  const bob = await enter('bob');
  await bob.block('ann');
  assert.deepEqual((await findRooms(bob)).rooms, [{ chat: 'renamed', kind: 'group', name: 'Chess', memberCount: 2 }]);
  assert.deepEqual(await found(await enter('dan')), ['renamed', 'insult']);
  await bob.block('ann', false);
  assert.deepEqual(await found(bob), ['renamed', 'insult']);
});

test("a page that a block has emptied keeps its cursor, and an API key uses its user's blocks", async (t) => {
  const { backend, enter, create } = site(t, 'org-emptied');
  for (const chat of ['one', 'two', 'three', 'chess']) await create(chat, LISTED);
  await backend.call('chat.update', { chat: 'chess', name: 'Chess club' });
  await (await enter('bob')).block('ann');
  async function pagesOf(scope) {
    const pages = [];
    for (let after = ''; pages.length === 0 || after;) {
      const { chats = [], next } = await backend.call('chat.browse', { ...scope, after, limit: 1 });
      pages.push(chats.map(({ chat }) => chat));
      after = next;
    }
    return pages;
  }
  const [all, filtered] = [await pagesOf({}), await pagesOf({ as: 'bob' })];
  assert.deepEqual(all.flat().sort(), ['chess', 'one', 'three', 'two']);
  assert.deepEqual([filtered.flat(), filtered.length], [['chess'], all.length]);
  assert.deepEqual(await pagesOf({ as: 'never-logged-in' }), all);
});

test('a room has the member count that its members see, which omits the app user', async (t) => {
  const { backend, enter } = site(t, 'org-app');
  await backend.call('chat.create', { chat: 'lobby', name: 'Lobby', members: ['ann'] });
  await backend.call('chat.rules', { chat: 'lobby', ...LISTED });
  const bob = await enter('bob');
  assert.equal((await findRooms(bob)).rooms[0].memberCount, 1);
  assert.equal((await bob.join({ chat: 'lobby' })).memberCount, 2);
  assert.equal((await backend.call('chat.list')).chats[0].memberCount, 3);
});

test('a room is not shown after its last member has left', async (t) => {
  const { backend, enter, create } = site(t, 'org-empty');
  await create('empty', LISTED);
  await backend.call('chat.leave', { as: 'ann', chat: 'empty' });
  const bob = await enter('bob');
  assert.deepEqual(await found(bob), []);
});

test('closing, encrypting and deleting unlist a room for good, whereas converting does not', async (t) => {
  const { backend, enter, create } = site(t, 'org-unlist');
  const ann = await enter('ann');
  for (const chat of ['closed', 'deleted', 'unlisted', 'converted']) await create(chat, LISTED);
  await create('encrypted', LISTED, { history: 'from_join' });
  await chatOf(ann, 'closed', ({ rules }) => rules.listed === 'on');
  await ann.setRules('closed', { join: 'members' });
  await ann.setRules('closed', { join: 'anyone' });
  await ann.setRules('unlisted', { listed: 'off' });
  await backend.call('chat.rules', { chat: 'encrypted', encrypted: 'on' });
  await backend.call('chat.convert', { as: 'ann', chat: 'converted', channel: true });
  await backend.call('chat.delete', { chat: 'deleted' });
  assert.deepEqual(await found(ann), ['converted']);
  await create('deleted', { join: 'anyone' });
  await real.restart();
  await chatOf(ann, 'closed', ({ rules }) => !rules.listed);
  const { chats } = await backend.call('chat.browse');
  assert.deepEqual(
    chats.map(({ chat }) => chat),
    ['converted'],
  );
});

test('only the owner lists a room, and only an open one without encryption', async (t) => {
  const { enter, create } = site(t, 'org-owner');
  const [ann, bob] = [await enter('ann'), await enter('bob')];
  const invalid = { name: 'invalid', message: /listed: requires/ };
  await assert.rejects(create('closed', { listed: 'on' }), invalid);
  await assert.rejects(create('encrypted', LISTED, { encrypted: true }), invalid);
  await assert.rejects(ann.setRules((await ann.createDirect('bob')).chat, { listed: 'on' }), { name: 'denied' });
  await create('room', { join: 'anyone' }, { members: ['bob'] });
  await ann.setRole('room', 'bob', 'admin');
  assert.equal(canList({ client: bob }, await chatOf(bob, 'room', ({ role }) => role === 'admin')), false);
  await assert.rejects(setListed(bob, 'room', true), { name: 'denied' });
  assert.equal(canList({ client: ann }, await chatOf(ann, 'room', ({ role }) => role === 'owner')), true);
  await setListed(ann, 'room', true);
  await assert.rejects(setListed(bob, 'room', false), { name: 'denied' });
  assert.deepEqual(await found(bob), ['room']);
});

test('the switch that has opened a room closes it again', async (t) => {
  const { enter, create } = site(t, 'org-switch');
  const [ann, bob] = [await enter('ann'), await enter('bob')];
  await create('room', { join: 'members' });
  await setListed(ann, 'room', true);
  assert.deepEqual(await found(bob), ['room']);
  await setListed(ann, 'room', false);
  await assert.rejects(bob.join({ chat: 'room' }), { name: 'not_found' });
});

test('a guest neither browses nor lists', async (t) => {
  const { enter, create } = site(t, 'org-guest');
  await create('room', { join: 'anyone' });
  const ann = await enter('ann', { rights: ['parley-guest'] });
  assert.equal(canBrowse({ client: ann, isGuest: true }), false);
  await assert.rejects(ann.browse(), { name: 'denied' });
  await assert.rejects(ann.setRules('room', { listed: 'on' }), { name: 'denied' });
});

test('with list_chats = backend, an owner can only unlist', async (t) => {
  const { enter, create } = site(t, 'org-strict');
  await create('room', LISTED);
  const ann = await enter('ann');
  assert.equal(canList({ client: ann }, await chatOf(ann, 'room', ({ rules }) => rules.listed)), true);
  await setListed(ann, 'room', false);
  assert.equal(canList({ client: ann }, await chatOf(ann, 'room', ({ rules }) => !rules.listed)), false);
  await assert.rejects(setListed(ann, 'room', true), { name: 'denied', message: /backend/ });
});

test('pages return each room once, and invalid requests are rejected', async (t) => {
  const { backend, enter, create } = site(t, 'org-pages');
  const ids = Array.from({ length: 105 }, (_, i) => `room${100 + i}`);
  for (const id of ids) await create(id, LISTED);
  assert.deepEqual(await found(await enter('bob')), ids);
  const listed = [];
  for await (const { chat } of backend.list('chat.browse', { limit: 7 })) listed.push(chat);
  assert.deepEqual(listed.sort(), ids);
  for (const fields of [{ limit: 101 }, { after: 'x' }, { prefix: 'x'.repeat(65) }])
    await assert.rejects(backend.call('chat.browse', fields), { name: 'invalid' });
});
