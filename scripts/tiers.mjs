#!/usr/bin/env node
// Defines which Node test files each tier, area and long check runs. docs/internals/testing.md describes them.
//
// usage: tiers.mjs NAME…          prints the files of these selections, in the order in which they should start
//        tiers.mjs --check        fails if a test file belongs to no tier, or a list names a file that does not exist
//        tiers.mjs --costs FILE   prints what each tier cost in a run of CI, from its times.tsv
//
// SDKS (all)   the SDKs to test besides JavaScript; may be empty
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

/** @param {string} folder @returns {string[]} */
function filesUnder(folder) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return [path];
    return entry.name === 'node_modules' ? [] : filesUnder(path);
  });
}

// A file's name is its path without `tests/` and `.test.mjs`, such as `live/serve`.
const pathOf = (/** @type {string} */ name) => `tests/${name}.test.mjs`;
const ALL = filesUnder('tests')
  .flatMap((path) => path.match(/^tests\/(.*)\.test\.mjs$/)?.[1] ?? [])
  .sort();

/** @param {RegExp} pattern */
const matching = (pattern) => ALL.filter((name) => pattern.test(name));
/** @param {string[]} names @param {string[]} others */
const without = (names, ...others) => names.filter((name) => !others.includes(name));
/** @param {string[]} folders */
const inFolders = (...folders) => matching(new RegExp(`^(${folders.join('|')})/(?!long/)`));
/** @param {string} path @returns {string[]} */
const readList = (path) => readFileSync(path, 'utf8').match(/^[^#\s]\S*/gm) ?? [];

const LISTS = { readme: 'scripts/readme-node-tests.txt', slow: 'scripts/slow-node-tests.txt' };
const README = readList(LISTS.readme);
const SLOW = readList(LISTS.slow);
const FOLDERS = ['live', 'push', 'http', 'web', 'client', 'sdk', 'scripts'];
const REGULAR = inFolders(...FOLDERS);

/** Puts the slow files first, so that a run does not end with one of them running alone. @param {string[]} names */
const slowFirst = (names) => [...SLOW.filter((name) => names.includes(name)), ...without(names, ...SLOW)];

// These need the packages of examples/phone, and Node 26 or later to bundle it, so they are not part of `all`.
const PHONE = inFolders('phone');

// CI runs all files of these tiers, except that it chooses among the slow ones.
const TIERS = {
  readme: README,
  phone: PHONE,
  gate: without(REGULAR, ...README, ...SLOW),
  slow: SLOW,
};

// SDKS narrows the folder `sdk` to one SDK, and to JavaScript for `web`.
const AREAS = {
  'area-server': inFolders('live', 'push', 'http', 'client', 'scripts'),
  'area-web': inFolders('web', 'client', 'sdk'),
  'area-encryption': REGULAR.filter((name) => /encrypt|crypto|agreement|threads_phones/.test(name)),
};

// Each of these is a target in tests/long.mk.
const UPGRADES = matching(/^live\/long\/(upgrade|console_previous)/);
const DISASTERS = matching(/^live\/long\/(archive|drill)/);
const LONG = {
  'long-mixed-versions': UPGRADES,
  'long-disasters': DISASTERS,
  'long-live': without(
    matching(/^live\/long\//),
    ...UPGRADES,
    ...DISASTERS,
    'live/long/sick_nodes',
    'live/long/regions',
  ),
  'long-regions': ['live/long/regions'],
  'long-sick': ['live/long/sick_nodes'],
  'long-client': matching(/^client\/long\//),
  'long-mutants': ['sdk/long/mutants'],
  'long-releases': ['sdk/long/releases'],
  'long-sdk': without(matching(/^sdk\/long\//), 'sdk/long/mutants', 'sdk/long/releases'),
  'long-engines': ['web/engines'],
  'long-flutter': matching(/^flutter\/long\//),
  'long-phone': matching(/^phone\/long\//),
  'long-dist': without(matching(/^dist\//), 'dist/image'),
  'long-image': ['dist/image'],
  'long-helm': matching(/^helm\/long\//),
  'long-openapi': matching(/^openapi\/long\//),
};

/** @type {Record<string, string[]>} */
const SELECTIONS = {
  ...Object.fromEntries(FOLDERS.map((folder) => [folder, inFolders(folder)])),
  all: REGULAR,
  ...TIERS,
  ...AREAS,
  ...LONG,
};

const NATIVE_SDKS = ['dart', 'kotlin', 'swift', 'python', 'crypto'];
const PHONES_ONLY = /^sdk\/(live|lifecycle|full_disk|encryption|old_encryption|threads_phones|react_native\/app)$/;

/** Returns false for a file that tests only other SDKs than these. @param {string} name @param {string[]} sdks */
function suitsSdks(name, sdks) {
  if (!name.startsWith('sdk/')) return true;
  const owner = NATIVE_SDKS.find((sdk) => name.replace('long/', '').startsWith(`sdk/${sdk}`));
  if (owner) return sdks.includes(owner);
  if (sdks.length === 0) return !PHONES_ONLY.test(name);
  return !['python', 'crypto'].includes(sdks.join()); // the shared files test client SDKs
}

/** @param {string} area An area of check.sh. @returns {string[]} */
function filesOfArea(area) {
  if (area === 'phone') return PHONE;
  if (NATIVE_SDKS.includes(area)) return SELECTIONS.sdk.filter((name) => suitsSdks(name, [area]));
  return SELECTIONS[`area-${area}`].filter((name) => area !== 'web' || suitsSdks(name, []));
}

// ---- CI's choice of slow files: it depends only on the commit ----

const SLOW_FILES = 6; // how many CI runs
const SDK_WEIGHT = 3; // a file of tests/sdk counts as this many, because it compiles programs or the encryption library
const WINDOWS = [20, 100]; // the commits of a small and of a large submission
const NARROW_MAX = 15; // a path that relates to more files than this says little about any of them

/** @param {string} program @param {string[]} args @param {string} [input] */
const outputOf = (program, args, input) => execFileSync(program, args, { input, encoding: 'utf8', maxBuffer: 2 ** 26 });

/** Returns the paths that the last commits have changed, newest first. @param {number} count */
function changedPaths(count) {
  const commits = outputOf('git', ['rev-list', `--max-count=${count}`, 'HEAD']);
  const paths = outputOf('git', ['diff-tree', '--stdin', '--no-commit-id', '--name-only', '-r', '-z'], commits);
  return [...new Set(paths.split('\0'))].filter(Boolean);
}

/** Returns the paths that a test file imports or cites. @param {string} name */
function citedPaths(name) {
  const paths = readFileSync(pathOf(name), 'utf8').match(/[\w.-]+(\/[\w.-]*\w)+/g) ?? [];
  return paths.map((path) => (path.startsWith('.') ? join(dirname(pathOf(name)), path) : path));
}

/** Returns the words of a path, without a plural's s. @param {string} path */
const wordsOf = (path) => (path.match(/[A-Z]?[a-z]+/g) ?? []).map((word) => word.toLowerCase().replace(/s$/, ''));

/**
 * Returns three groups of slow files for each path: those that cite it or its folder, those of its areas, and those of
 * its areas whose name shares a word with it. A test or a page is no source of an area, and has only the first group.
 * @param {string[]} paths
 */
function relatedGroups(paths) {
  const cited = new Map(SLOW.map((name) => [name, citedPaths(name)]));
  const areas = outputOf('scripts/areas.sh', ['--each'], `${paths.join('\n')}\n`).split('\n');
  return paths.flatMap((path, i) => {
    const citing = SLOW.filter((name) => cited.get(name)?.some((each) => `${path}/`.startsWith(`${each}/`)));
    if (/^(tests|docs|\.\w+)\/|-tests\.txt$/.test(path)) return [citing];
    const files = new Set(areas[i].split(' ').filter(Boolean).flatMap(filesOfArea));
    const inAreas = SLOW.filter((name) => files.has(name));
    const words = wordsOf(path.replace(/\.\w+$/, ''));
    const namesakes = inAreas.filter((name) => wordsOf(name.replace(/^\w+/, '')).some((word) => words.includes(word)));
    return [citing, namesakes, inAreas];
  });
}

/**
 * Orders the slow files by their relation to the changed paths. Each window gives its changed slow files, and then its
 * narrow groups. The broad groups follow. Among groups, the smaller comes first, and then that of the newer change.
 * Returns no unrelated file.
 */
function rankSlowFiles() {
  const windows = WINDOWS.map(changedPaths).map((paths) => ({
    changed: paths.flatMap((path) => SLOW.filter((name) => pathOf(name) === path)),
    groups: relatedGroups(paths).sort((a, b) => a.length - b.length),
  }));
  const close = windows.flatMap(({ changed, groups }) => [changed, ...groups.filter((g) => g.length <= NARROW_MAX)]);
  return [...new Set([...close, ...windows.flatMap(({ groups }) => groups)].flat())];
}

function chooseSlowFiles() {
  let room = SLOW_FILES;
  return rankSlowFiles().filter((name) => {
    const weight = name.startsWith('sdk/') ? SDK_WEIGHT : 1;
    if (weight > room) return false;
    room -= weight;
    return true;
  });
}

/** These selections read Git's history. @type {Record<string, () => string[]>} */
const CHOICES = {
  chosen: chooseSlowFiles,
  'not-chosen': () => without(SLOW, ...chooseSlowFiles()),
};

/** @param {string[]} selections @returns {string[]} */
function select(selections) {
  const sdks = process.env.SDKS?.split(' ').filter(Boolean) ?? NATIVE_SDKS;
  const names = [...new Set(selections.flatMap((key) => SELECTIONS[key] ?? CHOICES[key]()))];
  return slowFirst(names.filter((name) => suitsSdks(name, sdks))).map(pathOf);
}

// ---- costs ----

const GATE_CPU_SECONDS = 15; // a file that needs more belongs in the list of slow files

/** @param {string} path A times.tsv. Of a file that ran several times, the last row counts. */
function printCosts(path) {
  const rows = readFileSync(path, 'utf8').split('\n');
  const times = new Map(rows.map((row) => row.split('\t')).map(([s, user, sys, file]) => [file, [+s, +user + +sys]]));
  /** @param {string[]} names @param {number} column */
  const sum = (names, column) => names.reduce((total, name) => total + (times.get(pathOf(name))?.[column] ?? 0), 0);
  /** @param {string} label @param {string[]} names */
  const print = (label, names) =>
    console.log(`${label}: ${Math.round(sum(names, 0))} s elapsed, ${Math.round(sum(names, 1))} s of CPU`);
  for (const [tier, names] of Object.entries(TIERS)) {
    const ran = names.filter((name) => times.has(pathOf(name))).sort((a, b) => sum([b], 1) - sum([a], 1));
    print(`${tier}, ${ran.length} files`, ran);
    for (const name of ran) if (tier === 'slow' || sum([name], 1) > GATE_CPU_SECONDS) print(`  ${name}`, [name]);
  }
}

// ---- checks of the lists ----

// Where the Makefile and pytest look for their tests.
const OTHER_TESTS = /^(tests\/unit\/.*|tests\/simulation\/[^/]*)\.c$|^sdk\/python\/tests\/.*\.py$/;

/** Returns the paths of test files that nothing runs. */
function orphans() {
  const run = [...Object.values(TIERS), ...Object.values(LONG)].flat().map(pathOf);
  return outputOf('git', ['ls-files', '--cached', '--others', '--exclude-standard'])
    .split('\n')
    .filter((path) => /\.test\.[cm]?[jt]sx?$|(^|\/)test_[^/]*\.(c|py)$/.test(path) && existsSync(path))
    .filter((path) => !run.includes(path) && !OTHER_TESTS.test(path) && path !== 'tests/fixtures/test_main.c');
}

/** @returns {string[]} */
function problems() {
  const listed = [...README, ...SLOW];
  const inAreas = Object.values(AREAS).flat();
  const lists = readFileSync('tests/long.mk', 'utf8').match(/^LONG_(FEATURE|RELEASE|OTHER) :=(.*\\\n)*.*/gm) ?? [];
  const parts = lists.join(' ').split(/\s+/);
  return [
    ...orphans().map((path) => `${path} belongs to no tier`),
    ...without(REGULAR, ...inAreas).map((name) => `${pathOf(name)} belongs to no area`),
    ...without(listed, ...REGULAR).map((name) => `${name} is listed, but is no file of a regular test folder`),
    ...listed.filter((name, i) => listed.indexOf(name) < i).map((name) => `${name} is listed twice`),
    ...without(Object.keys(LONG), ...parts).map((part) => `no list in tests/long.mk has ${part}`),
  ];
}

const NAMES = Object.keys({ ...SELECTIONS, ...CHOICES });
const args = process.argv.slice(2);
if (args.join() === '--check') {
  const found = problems();
  for (const problem of found) console.error(`tiers: ${problem}`);
  process.exitCode = found.length > 0 ? 1 : 0;
} else if (args.length === 2 && args[0] === '--costs') {
  printCosts(args[1]);
} else if (args.length > 0 && args.every((name) => NAMES.includes(name))) {
  for (const path of select(args)) console.log(path);
} else {
  console.error(`usage: scripts/tiers.mjs --check | --costs FILE | NAME…\nnames: ${NAMES.join(' ')}`);
  process.exitCode = 2;
}
