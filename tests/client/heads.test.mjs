// Unit tests for channels/heads.js.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Heads } from '../../web/client/channels/heads.js';
import { ChatCache } from '../../web/client/chat_cache.js';

// A notice that shares a packet with the response is applied a few microtasks before or after it.
for (const [change, chats, role] of [
  ['subscription', [], 'member'],
  ['removal', [{ chat: 'news', kind: 'group', channel: true, role: 'member' }], 'none'],
]) {
  test(`an older response does not undo a ${change} that arrives with it`, async () => {
    for (let microtasks = 0; microtasks < 10; microtasks++) {
      const cache = new ChatCache();
      for (const id of ['gone', 'news']) cache.edit(id).channel = true;
      const heads = new Heads(
        { user: 'bob', cache, clock: { set() {} }, query: async () => ({ chats }) },
        { removed: async (id) => (cache.edit(id).role = 'none'), save() {} },
      );
      const fetching = heads.fetch(['gone', 'news'], 1); // one attempt, because `query` has only the older response
      for (let i = 0; i < microtasks; i++) await null;
      cache.edit('news').role = role;
      heads.expire('news');
      await fetching;
      assert.deepEqual([cache.get('news').role, cache.get('news').outdated], [role, true], `${microtasks} microtasks`);
    }
  });
}
