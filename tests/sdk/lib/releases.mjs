// The sources of earlier releases, from Git's history, and the data that their SDKs stored.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { tempDir } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { DRIVERS } from './drivers.mjs';

/** The releases that have a conformance driver and a folder in tests/data/sdk. */
export const RELEASES = {
  '1.0.0': 'ffee437c5757a84a4a1311ab1c529b8927bc262f',
  '1.1.0': '42396cbea75ff532e03a79ffe12427dbbd644f12',
};

// `backend` stands for the tests of backends.mjs, which need the Python SDK and the requests of 1.1.0.
const ADDED_IN_1_1_0 = ['swift', 'offline', 'backend', 'importer'];

/** @param {string} release @param {string} sdk */
export const hasSdk = (release, sdk) => release !== '1.0.0' || !ADDED_IN_1_1_0.includes(sdk);

/** Returns the entries of `RELEASES` that have an SDK. @param {string} sdk */
export const releasesWith = (sdk) => Object.entries(RELEASES).filter(([release]) => hasSdk(release, sdk));

/** Returns the options of a test that needs this commit. @param {string} commit */
export const needs = (commit) => ({
  skip:
    spawnSync('git', ['cat-file', '-e', commit]).status !== 0 &&
    `this clone lacks the commit ${commit}; run git fetch --unshallow`,
});

/** Extracts files of a commit, and returns their root. @param {string} commit @param {string[]} paths */
export function extract(commit, paths, root = tempDir('release')) {
  const input = execFileSync('git', ['archive', commit, ...paths], { maxBuffer: Infinity });
  execFileSync('tar', ['-xm', '-C', root], { input });
  return root;
}

/** Returns the folder of a commit's JavaScript SDK, which uses today's libraries. @param {string} commit */
export function oldClient(commit) {
  const root = extract(commit, ['web/client']);
  symlinkSync(resolve('web/node_modules'), join(root, 'web/node_modules'));
  return join(root, 'web/client');
}

/** Returns the root of a tree with a commit's server SDKs. @param {string} commit */
export const oldBackends = (commit) => extract(commit, ['web/client', 'sdk/python/src']);

// Swift builds inside the package, which takes minutes. These sources therefore stay under build/ for later runs.
function keptSwiftSdk(commit) {
  const root = resolve('build/sdk/releases', commit);
  if (!existsSync(join(root, 'extracted'))) {
    mkdirSync(root, { recursive: true });
    extract(commit, ['sdk/swift'], root);
    writeFileSync(join(root, 'extracted'), '');
  }
  return join(root, 'sdk/swift');
}

/** Builds a commit's driver of an SDK, and returns its command. @param {string} commit @param {string} sdk */
export function oldDriver(commit, sdk) {
  if (sdk === 'swift') return DRIVERS.swift(keptSwiftSdk(commit));
  const root = extract(commit, ['web/client', 'sdk']);
  return DRIVERS[sdk](join(root, sdk === 'javascript' ? 'web/client' : `sdk/${sdk}`));
}

/**
 * Starts the server under test on the data that belongs to a release's storage files.
 * @param {string} release
 * @param {import('../../lib/server.mjs').ServerOptions} [options]
 */
export function startSavedServer(release, options) {
  const data = tempDir('saved');
  execFileSync('tar', ['-xmf', `tests/data/sdk/${release}/server.tar.gz`, '-C', data]);
  return startServer({ ...options, data });
}
