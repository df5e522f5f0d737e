// Tests the `keys.*` requests over HTTP, with opaque keys, on a cluster of two shards.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';

let cluster;
let sent = 0;

before(async () => {
  const env = { all: { EDGE_ENCRYPT_CHATS: 'anyone', EDGE_RATE: 100, EDGE_BURST: 100000 } };
  cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env });
});
after(() => cluster.stop());

async function attempt(user, type, fields = {}) {
  const response = await fetch(`http://127.0.0.1:${cluster.port}/v1/${type}`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${cluster.token(user)}` },
    body: JSON.stringify(fields),
  });
  return response.json();
}
async function call(...request) {
  const response = await attempt(...request);
  assert.notEqual(response.type, 'error', JSON.stringify(response));
  return response;
}
const write = (user, type, fields) => call(user, type, { client_msg_id: `m${sent++}`, ...fields });
const own = async (user) => (await call(user, 'keys.query')).members[0];
const set = async (user, fields) => attempt(user, 'keys.set', { previous: (await own(user)).version, ...fields });
const names = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}${String(i).padStart(3, '0')}`);
const group = async ([owner, ...members], encrypted = true) =>
  (await write(owner, 'chat.create', { name: 'group', members, encrypted })).chat;
const phone = (user) => ({ id: 'phone', keys: 'k', one_time_keys: [`once-${user}`], fallback_key: `always-${user}` });
const to = (user, device = 'phone') => ({ user, messages: [{ device, body: `for ${user}` }] });

test('claims and messages reach the members on all shards, and no other user', async () => {
  const users = names('a', 12);
  const all = [...users, 'outsider'];
  for (const user of all) await set(user, { identity: 'i', sealed: 's', put: [phone(user)] });
  const chat = await group(users);
  const { members, epoch } = await call('a000', 'keys.query', { chat });
  assert.deepEqual(
    members.map(({ version, ...rest }) => rest),
    users.map((user) => ({ user, identity: 'i', devices: [{ id: 'phone', keys: 'k' }] })),
  );
  const devices = all.map((user) => ({ user, device: 'phone' }));
  for (const kind of ['once', 'always']) {
    const { keys } = await call('a000', 'keys.claim', { chat, devices });
    assert.deepEqual(
      keys.map(({ key }) => key).sort(),
      users.map((user) => `${kind}-${user}`),
    );
  }
  await set('a001', { put: [{ id: 'laptop', keys: 'k' }] });
  await until('the epoch changes', async () => (await call('a000', 'keys.query', { chat })).epoch !== epoch);
  const known = members.map(({ user, version }) => ({ user, version }));
  const again = await call('a000', 'keys.query', { chat, known });
  assert.deepEqual(
    again.members.filter(({ unchanged }) => !unchanged).map(({ user }) => user),
    ['a001'],
  );
  const { changed } = await call('a000', 'keys.send', {
    chat,
    to: all.map((user, i) => ({ ...to(user), ...known[i] })),
  });
  assert.deepEqual(changed.sort(), ['a001', 'outsider']);
  for (const user of users) {
    const { messages } = await call(user, 'keys.sync', { device: 'phone' });
    assert.deepEqual(messages, [{ sender: 'a000', chat, body: `for ${user}` }]);
  }
  for (const chat of [undefined, await group(['a000', 'outsider'], false)]) {
    await call('a000', 'keys.claim', { chat, devices });
    assert.deepEqual((await call('a000', 'keys.send', { chat, to: [to('outsider')] })).changed, ['outsider']);
  }
  const { messages = [], count } = await call('outsider', 'keys.sync', { device: 'phone' });
  assert.deepEqual([messages, count], [[], 1]);
});

test('large directories are paged in order', async () => {
  const users = names('b', 14);
  const put = names('d', 10).map((id) => ({ id, keys: 'k'.repeat(8192) }));
  for (const user of users) await set(user, { put });
  const chat = await group(users);
  const pages = [];
  for (let after = ''; after !== undefined; ) {
    const page = await call('b000', 'keys.query', { chat, after });
    pages.push(page.members.map(({ user }) => user));
    after = page.next;
  }
  assert.deepEqual(pages, [users.slice(0, 6), users.slice(6, 12), users.slice(12)]);
});

test('a former member can look up earlier members only', async () => {
  const chat = await group(['ann', 'bob']);
  await write('ann', 'chat.remove', { chat, members: ['bob'] });
  await write('ann', 'chat.add', { chat, members: ['cyd'] });
  const list = async (caller, users) =>
    (await call(caller, 'keys.query', { chat, users })).members.map(({ user }) => user);
  assert.deepEqual(await list('ann'), ['ann', 'cyd']);
  assert.deepEqual(await list('ann', ['bob', 'outsider']), ['bob']);
  assert.deepEqual(await list('bob', ['ann', 'cyd']), ['ann']);
  assert.equal((await attempt('bob', 'keys.send', { chat, to: [to('ann')] })).name, 'denied');
});

test('the dehydrated device is removed only after its mailbox was read', async () => {
  await set('dov', { identity: 'i', sealed: 's', put: [{ id: 'dry+/', keys: 'k', dehydrated: 'state' }] });
  await call('dov', 'keys.send', { to: [to('dov', 'dry+/')] });
  for (const change of [
    { identity: 'new' },
    { remove: ['dry+/'] },
    { put: [{ id: 'next', keys: 'k', dehydrated: 's' }] },
  ])
    assert.match((await set('dov', change)).message, /^drained: /);
  const { last } = await call('dov', 'keys.sync', { device: 'dry+/' });
  await set('dov', { identity: 'new', drained: last });
  const { identity, sealed, devices = [] } = await own('dov');
  assert.deepEqual([identity, sealed, devices], ['new', undefined, []]);
});

test('directory changes need the current version, and are rate limited', async () => {
  for (const identity of names('i', 10)) assert.ok((await set('eve', { identity })).version);
  assert.equal((await attempt('eve', 'keys.set', { previous: '1' })).name, 'conflict');
  assert.equal((await set('eve', { identity: 'more' })).name, 'rate_limited');
});

test('the backup keeps the lower index until it is cleared', async () => {
  for (const index of [5, 3, 4])
    await call('fay', 'keys.backup', { keys: [{ session: 'a+/', index, data: `d${index}` }] });
  const restore = async (user) => (await call(user, 'keys.restore', { sessions: ['none', 'a+/'] })).keys ?? [];
  assert.deepEqual(await restore('fay'), [{ session: 'a+/', index: 3, data: 'd3' }]);
  assert.deepEqual(await restore('eve'), []);
  await set('fay', { clear_backup: true });
  assert.deepEqual(await restore('fay'), []);
});

test('an error names the invalid field', async () => {
  const messages = Array(33).fill({ device: 'd', body: 'x'.repeat(8192) });
  for (const [type, fields, message] of [
    ['keys.set', { identity: 'x'.repeat(8193) }, /^identity: is 8193 bytes long; the limit is 8192/],
    ['keys.set', { put: [{ id: 'd', keys: 'é' }] }, /^put.keys: must contain only printable ASCII/],
    ['keys.query', { chat: 'a b' }, /^chat: /],
    ['keys.query', { users: ['bob'] }, /^users: requires chat/],
    ['keys.claim', { devices: Array(251).fill({ user: 'u', device: 'd' }) }, /^devices: has 251 items/],
    ['keys.send', { to: [{ user: 'gus', messages }] }, /^to.messages: .* the limit is 262144/],
    ['keys.sync', { device: 'd', ack: '1' }, /^counter: is required/],
    ['keys.sync', { device: 'd' }, /^device: is not in your key directory/],
    ['keys.backup', { keys: [{ session: 's' }] }, /^keys.data: must not be empty/],
    ['keys.restore', { sessions: names('s', 101) }, /^sessions: has 101 items/],
  ])
    assert.match((await attempt('gus', type, fields)).message, message);
});
