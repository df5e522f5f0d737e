// Builds the programs of the Swift SDK.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const REPOSITORY = resolve(fileURLToPath(new URL('../../..', import.meta.url)));
// The sandbox changes HOME, under which scripts/deps.sh installs Swift.
const CACHE = process.env.XDG_CACHE_HOME || join(homedir(), '.cache');
export const SWIFT = ['env', `XDG_CACHE_HOME=${CACHE}`, join(REPOSITORY, 'scripts/swift.sh')];
const OPTIONS = ['--disable-index-store', '--disable-dependency-cache', '-debug-info-format', 'none'];
let isBuilt = false; // the repository, which no test changes

/**
 * Builds a package, and returns the command that runs one of its programs.
 * @param {string} name
 * @param {string} [root] The folder with Package.swift.
 */
export function program(name, root = REPOSITORY) {
  const output = join(root, 'build/sdk/swift');
  if (root !== REPOSITORY || !isBuilt) {
    mkdirSync(output, { recursive: true });
    const strict =
      root === REPOSITORY ? ['-Xswiftc', '-warnings-as-errors', '-Xswiftc', '-continue-building-after-errors'] : [];
    const command = [join(output, 'lock'), ...SWIFT, 'build', '--scratch-path', output, ...OPTIONS, ...strict];
    const { status, stdout, stderr } = spawnSync('flock', command, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
    if (status !== 0) throw new Error(`swift build failed:\n${stdout}${stderr}`);
    isBuilt ||= root === REPOSITORY;
  }
  return [...SWIFT, 'exec', join(output, 'debug', name)];
}

/** Returns the command of the conformance driver. @param {string} [copy] A copy of sdk/swift, with the same path. */
export function driver(copy) {
  for (const path of copy ? ['Package.swift', 'sdk/swift_encryption'] : [])
    cpSync(join(REPOSITORY, path), join(copy, '../..', path), { recursive: true });
  return program('parley-tests', copy && resolve(copy, '../..'));
}
