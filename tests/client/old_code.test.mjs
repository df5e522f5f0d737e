// The JavaScript examples and the type tests of the previous release work unchanged with today's package.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { copySources } from '../lib/package.mjs';
import { startServer } from '../lib/server.mjs';
import { extract, needs, PREVIOUS } from '../sdk/lib/releases.mjs';

const { release, commit } = PREVIOUS;

const node = (cwd, ...args) =>
  promisify(execFile)(process.execPath, args, { cwd }).catch(({ stdout, stderr }) => assert.fail(stdout + stderr));

// Returns a tree with today's package and these files of the commit.
function project(commit, paths) {
  const root = extract(commit, paths, copySources());
  mkdirSync(join(root, 'node_modules/@parley'), { recursive: true });
  symlinkSync(join(root, 'web/client'), join(root, 'node_modules/@parley/client'));
  symlinkSync(resolve('web/node_modules'), join(root, 'web/node_modules'));
  return root;
}

const withoutLibraries = {
  name: 'without-libraries',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^[^./]/ }, ({ path }) => (path.startsWith('@parley/') ? undefined : { external: true })),
};

test(`the type tests of ${release} compile`, needs(commit), async () => {
  const folder = join(project(commit, ['tests/client/types*.ts*', 'tests/client/*.json']), 'tests/client');
  symlinkSync(resolve('tests/client/node_modules'), join(folder, 'node_modules'));
  // types.test.mjs checks the package's own files.
  const compilerOptions = { checkJs: false, skipLibCheck: true };
  const config = { extends: './tsconfig.json', compilerOptions, files: [], include: ['types*.ts', 'types*.tsx'] };
  writeFileSync(join(folder, 'only.json'), JSON.stringify(config));
  await node(folder, 'node_modules/typescript/bin/tsc', '-p', 'only.json');
});

test(`the examples of ${release} find all their imports, and the encrypted one runs`, needs(commit), async (t) => {
  const root = project(commit, ['examples']);
  await node(root, 'scripts/web/package-ui.mjs');
  const files = readdirSync(join(root, 'examples'), { recursive: true });
  for (const [platform, extension] of Object.entries({ node: '.mjs', browser: '.jsx' })) {
    const entryPoints = files.filter((file) => file.endsWith(extension)).map((file) => join(root, 'examples', file));
    assert.ok(entryPoints.length > 0);
    const output = { bundle: true, format: 'esm', write: false, outdir: join(root, 'out') };
    const { warnings } = await build({ entryPoints, platform, plugins: [withoutLibraries], ...output });
    assert.deepEqual(warnings, []);
  }

  const settings = (data) => ({ EDGE_ENCRYPT_CHATS: 'anyone', MEDIA_DIR: `${data}/media`, MEDIA_FREE_MIN_MIB: 1 });
  const server = await startServer({ settings });
  t.after(() => server.stop());
  const { stdout } = await node(root, 'examples/encrypted.mjs', server.url, server.token('ann'), server.token('bob'));
  assert.equal(stdout, 'ann: The door code is 4711.\ndirections.txt: Second floor, room 12\n');
});
