// Tests that every form of the chart has the built-in defaults, also in a pod of the previous release.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../../lib/cluster.mjs';
import { changedSettings, printedSettings } from '../../lib/settings.mjs';
import { version } from '../../lib/versions.mjs';
import { chart, tool } from '../chart.mjs';

const { binary: previous, skip } = version('previous');
const SAFE_VALUES = {
  'edge.auto_admin_port': 'off',
  'edge.token_require_app_claim': 'on',
  'store.blocks_everywhere': 'on',
  'store.guests_inherit_last': 'on',
};
// The previous chart left this default too. Writing the new one would hide the note of `config check` about the
// bucket's CORS rule, without which uploads fail after the upgrade.
const UNWRITTEN = ['media.s3_write_once'];

/** Renders the chart, and returns the path of its cluster.conf. */
async function renderConfig(values, ...flags) {
  const command = ['helm', 'template', 'chat', chart, '-f', '-', '-s', 'templates/config.yaml', ...flags];
  const [, text] = /^ {2}cluster\.conf: \|\n((?: {4}.*\n)+)/m.exec(await tool(command, values));
  const file = join(tempDir('chart'), 'cluster.conf');
  writeFileSync(file, text.replace(/^ {4}/gm, '').replace(/^cluster\n/m, `$&    hash_key = ${'a'.repeat(32)}\n`));
  return file;
}

for (const mode of ['single', 'cluster']) {
  for (const existingSecret of ['', 'own']) {
    for (const flags of [[], ['--is-upgrade']]) {
      test(`${mode} ${existingSecret || 'generated'} keys ${flags}`, async (t) => {
        const file = await renderConfig({ mode, keys: { existingSecret } }, ...flags);
        assert.deepEqual(changedSettings(file), []);
        await t.test('in the previous release', { skip }, () => {
          assert.deepEqual(changedSettings(file, previous), UNWRITTEN);
          const effective = printedSettings(previous, 'show', file);
          for (const [name, value] of Object.entries(SAFE_VALUES)) assert.equal(effective[name], value, name);
        });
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
