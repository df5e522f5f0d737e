// Packs and installs @parley/client without network access.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { tempDir } from './cluster.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Copies the package's sources to a new directory. Packing writes files, so parallel tests cannot share one tree. */
export function copySources() {
  const copy = tempDir('sources');
  const filter = (/** @type {string} */ path) => !/\/(build|node_modules)$/.test(path);
  for (const file of ['.gitignore', 'package.json', 'README.md', 'scripts', 'web'])
    cpSync(join(root, file), join(copy, file), { recursive: true, filter });
  return copy;
}

/** Runs `npm pack` and returns the path of the tarball. */
export function pack() {
  const copy = copySources();
  const cwd = join(copy, 'web/client');
  const args = ['pack', '--silent', '--offline', '--cache', join(copy, 'cache')];
  return join(cwd, execFileSync('npm', args, { cwd, encoding: 'utf8' }).trim());
}

/**
 * Links esbuild and the libraries of the elements into a project, from the web app's build.
 * @param {string} project
 */
export function linkLibraries(project) {
  const from = join(root, 'build/page/node_modules');
  for (const name of readdirSync(from))
    if (!name.startsWith('.')) symlinkSync(join(from, name), join(project, 'node_modules', name));
}

/**
 * Installs the tarball and the libraries of the elements.
 * @param {string} project
 */
export function installPacked(project) {
  unpack(project);
  linkLibraries(project);
}

/** Installs only the tarball. @param {string} project */
export function unpack(project) {
  const target = join(project, 'node_modules/@parley/client');
  mkdirSync(target, { recursive: true });
  execFileSync('tar', ['xf', pack(), '--strip-components=1', '-C', target]);
}
