// Builds the programs of the Swift SDK.
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const REPOSITORY = resolve(fileURLToPath(new URL('../../..', import.meta.url)));
// The sandbox changes HOME, under which scripts/deps.sh installs Swift.
const CACHE = process.env.XDG_CACHE_HOME || join(homedir(), '.cache');
export const SWIFT = ['env', `XDG_CACHE_HOME=${CACHE}`, join(REPOSITORY, 'scripts/swift.sh')];
const OPTIONS = ['--disable-index-store', '--disable-dependency-cache', '-debug-info-format', 'none'];
const built = new Set();

/**
 * Builds a package, and returns the command that runs one of its programs.
 * @param {string} name
 * @param {string} [root] The folder with Package.swift.
 */
export function program(name, root = REPOSITORY) {
  const output = join(root, 'build/sdk/swift');
  if (!built.has(root)) {
    mkdirSync(output, { recursive: true });
    const strict =
      root === REPOSITORY ? ['-Xswiftc', '-warnings-as-errors', '-Xswiftc', '-continue-building-after-errors'] : [];
    const command = [join(output, 'lock'), ...SWIFT, 'build', '--scratch-path', output, ...OPTIONS, ...strict];
    const { status, stdout, stderr } = spawnSync('flock', command, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
    if (status !== 0) throw new Error(`swift build failed:\n${stdout}${stderr}`);
    built.add(root);
  }
  return [...SWIFT, 'exec', join(output, 'debug', name)];
}

/** Returns the command of the conformance driver. @param {string} [copy] A copy of sdk/swift, with the same path. */
export function driver(copy) {
  if (copy) copyFileSync(join(REPOSITORY, 'Package.swift'), join(copy, '../../Package.swift'));
  return program('parley-tests', copy && resolve(copy, '../..'));
}
