// A user may have thousands of contacts and blocked users, so the cache must not copy them without need.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChatCache, newMe } from '../../web/client/chat_cache.js';
import { newChat } from '../../web/client/chats.js';

/** @param {string} type @param {Record<string, unknown>} fields */
const item = (type, fields) => ({ type, fields });

/** Returns a cache with two direct chats, and counts how often it reads through one of the lists. */
function loaded() {
  const passes = { contacts: 0, blocked: 0 };
  const contacts = new Proxy({ bob: 'Bobby' }, { ownKeys: (all) => ++passes.contacts && Reflect.ownKeys(all) });
  const blocked = Object.assign(['mal'], { [Symbol.iterator]: () => ++passes.blocked && ['mal'].values() });
  const chats = ['bob', 'cat'].map((peer) => ({ ...newChat(`d:${peer}`), kind: 'direct', peer, order: 1 }));
  const cache = new ChatCache();
  cache.load(chats, { ...newMe(), contacts, blocked });
  return { cache, passes };
}

test('a chat shows pending changes of its contact without copying the lists', () => {
  const { cache, passes } = loaded();
  const title = (chat, ...items) => cache.show(chat, [item('block', { user: 'eve' }), ...items]).title;
  const add = item('contact.add', { user: 'cat', name: 'Kitty' });
  assert.equal(title('d:bob', add), 'Bobby');
  assert.equal(title('d:cat', add), 'Kitty');
  assert.equal(title('d:cat', { ...add, error: { name: 'invalid' } }), 'cat');
  assert.equal(title('d:bob', item('contact.remove', { user: 'bob' })), 'bob');
  assert.deepEqual(passes, { contacts: 0, blocked: 0 });
});

test('many pending changes apply in order, to one copy of each list', (t) => {
  const { cache } = loaded();
  const copies = t.mock.method(Object, 'fromEntries');
  const { contacts, blocked } = cache.me([
    item('contact.add', { user: 'cat', name: 'Cat' }),
    item('block', { user: 'eve' }),
    item('contact.remove', { user: 'bob' }),
    item('block', { user: 'mal', off: true }),
    item('contact.add', { user: '__proto__' }),
    item('contact.add', { user: 'cat', name: 'Kitty' }),
  ]);
  assert.equal(copies.mock.callCount(), 1);
  assert.deepEqual(Object.entries(contacts).flat(), ['__proto__', '', 'cat', 'Kitty']);
  assert.deepEqual(blocked, ['eve']);
});

test("a change of a contact updates only that user's chat", () => {
  const { cache } = loaded();
  const updated = (items) => cache.takeUpdates(items).chats.map(({ title }) => title);
  cache.applyChanges({ type: 'state', contacts: [{ user: 'cat', name: 'Kitty' }] });
  assert.deepEqual(updated([]), ['Kitty']);
  const rename = item('contact.add', { user: 'bob', name: 'Rob' });
  cache.touch(rename);
  assert.deepEqual(updated([rename]), ['Rob']);
});
