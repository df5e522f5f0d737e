// Runs the Debian package's postinst against a real server, with a systemctl that only records its arguments.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { runPostinst } from '../lib/postinst.mjs';
import { startServer } from '../lib/server.mjs';

test('an upgrade restarts a server whose level allows it, and no other', async () => {
  const data = tempDir('serve');
  const server = await startServer({ data });
  try {
    assert.deepEqual(runPostinst(data), { restarted: true, stderr: '' });
    assert.equal(runPostinst(data, { from: '' }).restarted, false);
  } finally {
    await server.stop();
  }
  const { restarted, stderr } = runPostinst(data);
  assert.equal(restarted, false);
  assert.match(stderr, /no store reports the cluster's level.*was not restarted.*Back up first/s);
  assert.deepEqual(runPostinst(data, { isActive: false }), { restarted: false, stderr: '' });
});

test('an upgrade does not restart a server whose config or variables fail the check', async (t) => {
  const server = await startServer({ settings: { EDGE_TOKEN_REQUIRE_APP_CLAIM: 'off' } });
  t.after(() => server.stop());
  function assertRefused(reason) {
    const { restarted, stderr } = runPostinst(server.data, { pid: server.child.pid });
    assert.equal(restarted, false);
    assert.match(stderr, reason);
    assert.match(stderr, /was not restarted, because its config/);
  }
  assertRefused(/PARLEY_EDGE_TOKEN_REQUIRE_APP_CLAIM: .*retired/);
  await server.restart({ EDGE_TOKEN_REQUIRE_APP_CLAIM: 'on' });
  const { restarted, stderr } = runPostinst(server.data, { pid: server.child.pid });
  assert.deepEqual([restarted, stderr], [true, '']);
  appendFileSync(`${server.data}/cluster.conf`, 'store\n    blocks_everywhere = off\n');
  assertRefused(/store.blocks_everywhere: .*retired/);
});
