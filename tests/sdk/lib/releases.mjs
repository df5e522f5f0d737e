// The sources of earlier releases, from Git's history, and the data that their SDKs stored.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { tempDir } from '../../lib/cluster.mjs';
import { missingHistory } from '../../lib/history.mjs';
import { startServer } from '../../lib/server.mjs';
import { DRIVERS } from './drivers.mjs';

/** The releases that have a folder in tests/data/sdk. The stored data of each must open. */
export const RELEASES = {
  '1.0.0': 'ffee437c5757a84a4a1311ab1c529b8927bc262f',
  '1.1.0': '42396cbea75ff532e03a79ffe12427dbbd644f12',
  '1.2.0': '5a4a47592eb0c432040aeed3dfdb4fb866687f5a',
  '1.3.0': '3441083fcb7022c6699a64b2bdd55d21b07fcdb9',
  '1.4.0': '5ab93400911bd73f79bd83f0908e764eb46b51e8',
  '1.5.0': '0395aaea8a7ed5c34457633ce698151b7d9af3ca',
  '2.0.0': 'b4ca7592012ffdd89d73e727c7e7a25fd5d54c86',
};

/** The last release. Only its programs must work with this one. */
export const PREVIOUS = { release: Object.keys(RELEASES).at(-1), commit: Object.values(RELEASES).at(-1) };

// The first release whose folder has each kind of data. `threads` also stands for resumable uploads, and `keys` for
// encryption in the phone SDKs. `polls` also stands for cleared chats and the stored tenant, and `votes` for a clear
// that waits behind a leave. `annotations` also stands for an agent's message, ended chats and changed fields, and
// `conversions` for the record that a message has never been transmitted.
const ADDED_IN = {
  swift: '1.1.0',
  offline: '1.1.0',
  threads: '1.2.0',
  keys: '1.2.0',
  tenants: '1.3.0',
  drafts: '1.3.0',
  bot: '1.3.0',
  polls: '1.4.0',
  votes: '1.5.0',
  annotations: '2.0.0',
  conversions: '2.0.0',
};

/** @param {string} release @param {string} sdk */
export const hasSdk = (release, sdk) => release.localeCompare(ADDED_IN[sdk] ?? '0', 'en', { numeric: true }) >= 0;

/** Returns the entries of `RELEASES` that have an SDK. @param {string} sdk */
export const releasesWith = (sdk) => Object.entries(RELEASES).filter(([release]) => hasSdk(release, sdk));

/** Returns the options of a test that needs this commit. @param {string} commit */
export const needs = (commit) => ({
  skip:
    spawnSync('git', ['cat-file', '-e', commit]).status !== 0 &&
    missingHistory(`this clone lacks the commit ${commit}; run git fetch --unshallow`),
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

/** Like oldDriver(), but a phone SDK can load the encryption library. @param {string} commit @param {string} sdk */
export async function oldEncryptionDriver(commit, sdk) {
  if (sdk !== 'dart' && sdk !== 'kotlin') return oldDriver(commit, sdk);
  const { encryptionDriver } = await import(`./${sdk}.mjs`);
  return encryptionDriver(join(extract(commit, ['sdk']), 'sdk', sdk));
}

/**
 * Unpacks the folder of an app. Returns the path of its storage file, and what the set's JSON file records.
 * @param {string} release
 * @param {string} name
 */
export function unpackApp(release, name) {
  const [folder, path] = [tempDir('app'), `tests/data/sdk/${release}/${name}`];
  execFileSync('tar', ['--no-same-owner', '-xmf', `${path}.tar.gz`, '-C', folder]);
  return { file: join(folder, 'storage'), ...JSON.parse(readFileSync(`${path}.json`, 'utf8')) };
}

/** The text of the file whose upload is unfinished in the sets. */
export const UPLOAD_TEXT = `${Array.from({ length: 1000 }, (_, i) => i).join()}\n`.repeat(10);

/**
 * Returns a site for a driver, whose tokens are for this tenant.
 * @param {import('../../lib/server.mjs').Server} server
 * @param {string} tenant
 */
export const inTenant = (server, tenant) => ({ port: server.port, token: (user) => server.token(user, { tenant }) });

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
