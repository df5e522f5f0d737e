// Tests that the config that the previous version generates has today's defaults, and needs no change in either direction.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parley } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { changedSettings } from '../../lib/settings.mjs';
import { version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');

test('a config of the previous version starts unchanged, and works after a rollback', { skip }, async (t) => {
  const server = await startServer({ binary: previous });
  t.after(() => server.stop());
  const conf = join(server.data, 'cluster.conf');
  const generated = readFileSync(conf, 'utf8');
  assert.deepEqual(changedSettings(conf), [], 'its values are the defaults');
  const key = server.command('key', 'make', 'backend', '--rights', 'send');
  for (const [index, binary] of [parley, previous].entries()) {
    server.binary = binary;
    await server.restart();
    const { frame } = await server.call(key, 'send', { to: 'ann', body: 'hello', client_msg_id: `m${index}` });
    assert.equal(frame.seq, index + 1);
    assert.equal((await server.call(server.token('app'), 'chats', {})).status, 401);
    assert.doesNotMatch(server.log, /retired|_unsafe|does not match any setting/);
    assert.equal(readFileSync(conf, 'utf8'), generated);
  }
  const { status, stderr } = spawnSync(parley, ['config', 'check', conf], { encoding: 'utf8' });
  assert.deepEqual([status, stderr], [0, '']);
});
