// Installs the package into an empty project, from an npm tarball and from a git URL, without network access.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { until } from '../lib/cluster.mjs';
import { copySources, linkLibraries, pack } from '../lib/package.mjs';
import { Real } from './lib/real.mjs';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../..');
const folder = mkdtempSync(join(tmpdir(), 'parley-install-'));
const run = async (cwd, command, ...args) => (await promisify(execFile)(command, args, { cwd })).stdout.trim();
const npm = (cwd, ...args) =>
  run(
    cwd,
    'npm',
    ...args,
    '--offline',
    '--no-audit',
    '--no-fund',
    '--no-update-notifier',
    '--cache',
    join(folder, 'cache'),
  );
const json = (...path) => JSON.parse(readFileSync(join(root, ...path), 'utf8'));

let real;
before(async () => (real = await Real.up()));
after(async () => {
  await real?.stop();
  rmSync(folder, { recursive: true, force: true });
});

// Creates an empty project and installs the package from `source`. Returns the project directory.
async function install(name, source) {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
  await npm(project, 'install', source);
  const installed = readdirSync(join(project, 'node_modules')).filter((entry) => !entry.startsWith('.'));
  assert.deepEqual(installed, ['@parley'], 'the SDK installs no other package');
  return project;
}

// The SDK bundles without any library, and the elements without the encryption libraries.
async function checkBundles(project) {
  const bundle = async (contents) => {
    const stdin = { contents, resolveDir: project };
    return (await build({ stdin, bundle: true, format: 'esm', write: false })).outputFiles[0].text;
  };
  assert.ok(!(await bundle("export * from '@parley/client';")).includes('parley-chat'));
  linkLibraries(project);
  assert.ok((await bundle("import '@parley/client/ui';")).includes('"parley-chat-list"'));
  // Server-side rendering imports the elements without a DOM.
  for (const entry of ['react', 'launcher'])
    await run(project, process.execPath, '--input-type=module', '-e', `import '@parley/client/ui/${entry}';`);
}

// Runs the README's quick start program unchanged, as `user` writing to `to`, until it prints `wanted`.
async function quickStart(project, user, to, wanted, token = real.token(user)) {
  const [, program] = /## Quick start\n\n```js\n([\s\S]*?)```/.exec(
    readFileSync(join(root, 'web/client/README.md'), 'utf8'),
  );
  assert.ok(program.trim().split('\n').length <= 10);
  writeFileSync(join(project, 'talk.mjs'), program);
  const child = spawn(process.execPath, ['talk.mjs', real.wsUrl, user, token, to, `hello from ${user}`], {
    cwd: project,
  });
  let out = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (out += bytes));
  await until(
    `"${wanted}" is shown`,
    () => out.includes(wanted),
    60000,
    () => out,
  ).finally(() => child.kill());
}

test('the tarball from npm pack works in an empty project', async () => {
  const project = await install('packed', pack());
  const files = readdirSync(join(project, 'node_modules/@parley/client'));
  for (const file of ['README.md', 'index.d.ts', 'index.js', 'node.js', 'storage', 'transport'])
    assert.ok(files.includes(file), file);
  const readme = readFileSync(join(project, 'node_modules/@parley/client/README.md'), 'utf8');
  assert.deepEqual(
    [...readme.matchAll(/\]\((?!#|https?:)([^)]*)\)/g)].map(([, link]) => link).filter((link) => !files.includes(link)),
    [],
    'the packaged README has broken links',
  );
  await quickStart(project, 'ann', 'bob', 'ann: hello from ann');
  await quickStart(project, 'cat', 'bob', 'token: not a JWT', 'rubbish');
  await checkBundles(project);
});

test('the package installed from a git URL works in an empty project', async () => {
  const repository = copySources();
  await run(repository, 'git', 'init', '-q');
  await run(repository, 'git', 'add', '.');
  await run(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', 'all');
  const project = await install('from-git', `git+file://${repository}`);
  await quickStart(project, 'bob', 'ann', 'bob: hello from bob');
  await checkBundles(project);
});

test('both package.json files describe the same package', () => {
  const [inner, outer] = [json('web/client/package.json'), json('package.json')];
  for (const field of [
    'name',
    'version',
    'license',
    'type',
    'engines',
    'sideEffects',
    'peerDependencies',
    'peerDependenciesMeta',
  ])
    assert.deepEqual(outer[field], inner[field], field);
  assert.equal(JSON.stringify(outer.exports).replaceAll('./web/client/', './'), JSON.stringify(inner.exports));
});

test('the guide installs the versions of the libraries that the elements are tested with', () => {
  const { esbuild: _, ...libraries } = json('web/app/package.json').dependencies;
  const guide = readFileSync(join(root, 'docs/clients/elements.md'), 'utf8');
  for (const [name, version] of Object.entries(libraries)) {
    assert.ok(guide.includes(` ${name}@${version}`), name);
    assert.ok(json('package.json').peerDependenciesMeta[name].optional, name);
  }
});
