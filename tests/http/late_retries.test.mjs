// A stored request stays a duplicate after a time limit in it has passed.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeTime } from '../lib/fake_time.mjs';
import { startServer } from '../lib/server.mjs';

test('an expired ref or ban is rejected only in a new request', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const server = await startServer({ wrap, settings: { MEDIA_FREE_MIN_MIB: 1 } });
  t.after(() => server.stop());
  const key = server.command('key', 'make', 'app', '--rights', 'read,send,manage,import');
  await server.reload('api_keys_read');
  /** @param {string} type @param {object} fields */
  async function call(type, fields) {
    const response = (await server.call(key, type, { chat: 'late', ...fields })).frame;
    return response.messages?.[0] ?? response;
  }
  await call('chat.create', { client_msg_id: 'create', name: 'Late', members: ['bob'] });
  const file = { content_type: 'image/png', size: 1 };
  const picture = { ...file, name: 'a.png', ref: (await call('upload', file)).ref };
  const until_ms = Date.now() + 3600000;
  /** @param {string} id */
  const callAll = async (id) => [
    await call('chat.import', { messages: [{ client_msg_id: `${id}1`, attachments: [picture], ts_ms: 1.6e12 }] }),
    await call('send', { client_msg_id: `${id}2`, attachments: [picture] }),
    await call('chat.update', { client_msg_id: `${id}3`, picture }),
    await call('chat.ban', { client_msg_id: `${id}4`, user: 'bob', until_ms }),
  ];
  const stored = await callAll('first');

  setOffset(24.5 * 3600); // the file store distrusts a jump of over 25 hours
  await server.restart();
  assert.deepEqual(
    (await callAll('first')).map(({ seq, dup, message }) => message ?? [seq, dup]),
    stored.map(({ seq }) => [seq, true]),
  );
  const expected = [/^messages\[0\]: .*ref expired/, /ref expired/, /ref expired/, /^until_ms: must be a future/];
  for (const [i, { name, message }] of (await callAll('new')).entries()) {
    assert.equal(name, 'invalid');
    assert.match(message, expected[i]);
  }
});
