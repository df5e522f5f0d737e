// Tests that every form of the chart has the built-in defaults, also in a pod of the previous release.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parley, tempDir } from '../../lib/cluster.mjs';
import { changedSettings, printedSettings } from '../../lib/settings.mjs';
import { version } from '../../lib/versions.mjs';
import { chart, tool } from '../chart.mjs';

const { binary: previous, skip } = version('previous');
process.env.PARLEY_CLUSTER_HASH_KEY = 'a'.repeat(32); // as in a pod

/** Renders the chart, and returns the path of its cluster.conf. */
async function renderConfig(values, ...flags) {
  const command = ['helm', 'template', 'chat', chart, '-f', '-', '-s', 'templates/config.yaml', ...flags];
  const [, text] = /^ {2}cluster\.conf: \|\n((?: {4}.*\n)+)/m.exec(await tool(command, values));
  const file = join(tempDir('chart'), 'cluster.conf');
  writeFileSync(file, text.replace(/^ {4}/gm, ''));
  return file;
}

for (const mode of ['single', 'cluster']) {
  for (const existingSecret of ['', 'own']) {
    for (const flags of [[], ['--is-upgrade']]) {
      test(`${mode} ${existingSecret || 'generated'} keys ${flags}`, async (t) => {
        const file = await renderConfig({ mode, keys: { existingSecret } }, ...flags);
        assert.deepEqual(changedSettings(file), []);
        await t.test('in the previous release', { skip }, () => assert.deepEqual(changedSettings(file, previous), []));
      });
    }
  }
}

test('the values override a default, also with off', async () => {
  const settings = { store: { follow_addressees: false, cache_users: 9000 }, media: { trash_days: 9 } };
  assert.deepEqual(changedSettings(await renderConfig({ settings })), [
    'store.cache_users',
    'store.follow_addressees',
    'media.trash_days',
  ]);
});

test('users of a single process may encrypt, unless a webhook needs the text or the values say otherwise', async () => {
  const policy = async (values) => printedSettings(parley, 'show', await renderConfig(values))['edge.encrypt_chats'];
  const beside = (fields, edge = {}) => {
    const app = { url: 'https://app.example/', secret_file: 'hook.key', ...fields };
    return policy({ mode: 'single', settings: { hook: { app }, edge } });
  };
  assert.equal(await policy({ mode: 'single' }), 'anyone');
  assert.equal(await beside({ events: 'message' }), 'anyone');
  assert.equal(await beside({ events: 'message versions' }), 'backend');
  assert.equal(await beside({ before_default: 'allow' }), 'backend');
  assert.equal(await beside({ before_default: 'allow' }, { encrypt_chats: 'anyone' }), 'anyone');
  assert.equal(await policy({ mode: 'cluster' }), 'backend');
});
