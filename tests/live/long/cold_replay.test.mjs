// Offloads whole IRC logs from a replicated cluster, to a directory and to SeaweedFS.
import { test } from 'node:test';
import { coldCluster, IRC_LOGS, replayAndOffload } from '../../lib/cold.mjs';
import { noSeaweed, seaweed } from '../../lib/storage.mjs';

test('history and search are unchanged with a directory', async (t) => {
  await replayAndOffload(await coldCluster(t, { shards: 2, replicas: 3 }), IRC_LOGS);
});

test('history and search are unchanged with SeaweedFS', { skip: noSeaweed }, async (t) => {
  await replayAndOffload(await coldCluster(t, { replicas: 3, bucket: await seaweed() }), IRC_LOGS);
});
