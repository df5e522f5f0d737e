// Checks the selection of keys that a full backup drops, with more keys than tests/client/encryption_backup.test.mjs
// has.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sessionOf } from '../../client/lib/encryption/format.mjs';
import { until } from '../../lib/cluster.mjs';
import { Bot, Site } from './lib/site.mjs';

for (const [max_bytes, expected] of [
  [20000, (all) => all.slice(1, 201)],
  [1, (all) => [...all.slice(1, 1000), all[0]]],
]) {
  test(`a full backup drops a message's key last, and never the newest keys (${max_bytes} bytes)`, async (t) => {
    const ann = await Bot.start(t, await Site.up(t), 'ann');
    const { chat } = await ann.send(await ann.createGroup(), { body: 'note' });
    const sessions = [sessionOf((await ann.sealed(chat))[0]), ...Array.from({ length: 1999 }, (_, i) => `s${i}`)];
    const entries = sessions.map((session, i) => ({ session, size: 10, stored_ms: Date.now() + i }));
    const [removed, { request }] = [[], ann];
    ann.request = async (type, fields) => {
      if (fields.list) return { entries, max_keys: 200000, max_bytes };
      if (type !== 'keys.backup') return request(type, fields);
      removed.push(...(fields.remove ?? []));
      return removed.length > 0 ? {} : { type: 'error', name: 'invalid', code: 103 };
    };
    await ann.send(await ann.createGroup(), { body: 'fills the backup' });
    await until('the backup works again', () => removed.length > 0 && !ann.last('status').error);
    assert.deepEqual(removed, expected(sessions));
  });
}
