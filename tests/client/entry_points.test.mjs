// An app downloads only the parts of the engine that its entry point uses.
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { build } from 'esbuild';

async function optionalPartsOf(entry, folder = 'offline') {
  const options = { bundle: true, write: false, metafile: true, platform: 'node', format: 'esm', external: ['react'] };
  const { metafile } = await build({ entryPoints: [`web/client/${entry}`], ...options });
  return Object.keys(metafile.inputs).filter((path) => path.startsWith(`web/client/${folder}/`));
}

test('only the offline client imports the optional parts of the engine', async () => {
  for (const entry of ['index.js', 'node.js']) assert.deepEqual(await optionalPartsOf(entry), []);
  assert.ok((await optionalPartsOf('offline/index.js')).includes('web/client/offline/gate.js'));
});

test('no client imports the code of the option `threads`', async () => {
  for (const entry of ['index.js', 'offline/index.js']) assert.deepEqual(await optionalPartsOf(entry, 'threads'), []);
});

test('the React hooks import no table of strings', async () => {
  const parts = await optionalPartsOf('react/index.js', 'view');
  const names = ['avatars.js', 'group_labels.js', 'members.js', 'names.js', 'refresh.js', 'retry.js'];
  assert.deepEqual(parts.map((path) => basename(path)).sort(), names);
});
