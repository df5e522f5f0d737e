// Tests the review of reports in `parley console` while the cluster still runs an earlier release.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callApi } from '../../lib/api.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { startConsole } from '../../lib/console.mjs';
import { numbers, previousCommit, version } from '../../lib/versions.mjs';
import { RELEASES } from '../../sdk/lib/releases.mjs';

const [old, previous] = [version(RELEASES['1.1.0']), version('previous')];

// Starts a cluster and its console, and reports a message.
async function startWithReport(t, binary) {
  const cluster = await Cluster.up({ edges: 1, routers: 1, binary });
  t.after(() => cluster.stop());
  const moderator = await startConsole(cluster.data, '--moderate');
  t.after(moderator.stop);
  const call = async (user, type, fields) => (await callApi(cluster, cluster.token(user), type, fields)).frame;
  const { chat, seq } = await call('eve', 'send', { to: 'bob', body: 'rude', client_msg_id: '1' });
  await call('bob', 'report', { chat, seq });
  const [report] = await moderator.reports();
  return { moderator, report };
}

test('on 1.1.0, the console shows the conversation and bans, but does not delete', { skip: old.skip }, async (t) => {
  const { moderator, report } = await startWithReport(t, old.binary);
  assert.equal(await moderator.close(report, { delete: 'on' }), '503 oldStore');
  assert.equal((await moderator.context(report))[0].body, 'rude');
  assert.equal(await moderator.close(report, { ban: 'on' }), '200');
  assert.deepEqual(await moderator.reports(), []);
});

const skip = previous.skip ?? (numbers(previousCommit()).level < 12 && 'the previous version lacks this feature');

test('on the previous release, the console shows the conversation, deletes and bans', { skip }, async (t) => {
  const { moderator, report } = await startWithReport(t, previous.binary);
  assert.equal((await moderator.context(report))[0].body, 'rude');
  if (numbers(previousCommit()).level < 15)
    assert.equal(await moderator.act('ban-and-clean', { user: 'eve' }), '503 notFinalized');
  assert.equal(await moderator.close(report, { delete: 'on', ban: 'on' }), '200');
  assert.ok((await moderator.get('/user/ban', { user: 'eve' })).ban);
  assert.deepEqual(await moderator.reports(), []);
});
