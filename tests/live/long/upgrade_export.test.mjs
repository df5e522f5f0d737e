// Exports give the same data at each step of a rolling upgrade from the previous version.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { Cluster, parley } from '../../lib/cluster.mjs';
import { UNLIMITED } from '../../lib/cold.mjs';
import { Backend, exportedUsers, readExport } from '../../lib/user_export.mjs';
import { version } from '../../lib/versions.mjs';

const { binary, skip } = version('previous');

test('the command and the edges export the same data from any mix of versions', { skip }, async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED }, binary });
  t.after(() => cluster.stop());
  const backend = await Backend.create(cluster);
  const users = [];
  for (const [user, create] of Object.entries(exportedUsers)) {
    const texts = await create(backend, user);
    users.push({ user, texts, data: await backend.assertExports(user, texts) });
  }
  // The previous version's command writes the same frames.
  for (const { user, data } of users) {
    const { file, args } = backend.exportCommand(user);
    execFileSync(binary, [...args, '--data', cluster.data]);
    assert.deepEqual(readExport(file), data);
  }
  const firstPage = await backend.call('user.export', { user: 'member-of-a-long-group' });
  const { next } = await backend.call('user.export', { user: firstPage.user, after: firstPage.next });
  const lastPage = await backend.call('user.export', { user: firstPage.user, after: next });

  for (const node of ['store1', 'edge1', 'router1', 'store2']) {
    await cluster.term(node);
    cluster.binaries[node] = parley;
    cluster.start(node);
    await cluster.wait();
    for (const { user, texts, data } of users) assert.deepEqual(await backend.assertExports(user, texts), data, node);
    // A cursor from an edge of the previous version stays valid.
    const page = await backend.call('user.export', { user: firstPage.user, after: next });
    assert.deepEqual([page.messages, page.next], [lastPage.messages, lastPage.next]);
  }
});
