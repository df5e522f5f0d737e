// Runs the Debian package's postinst against a real server, with a systemctl that only records its arguments.
import assert from 'node:assert/strict';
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
