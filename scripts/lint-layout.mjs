// Checks the C sources against the tables in docs/internals/source-layout.md: the dependency order of folders, include
// cycles, and which files may use each schema, third-party library, restricted call, old feature level and the
// system clock.
// Prints one line per problem, and exits with status 1 if there are any.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

const PAGE = 'docs/internals/source-layout.md';
const VERSIONS = 'mesh/version.h';
const MINIMUM = 'STORE_GROUP_LEVEL_MIN';
const FIRST_LEVEL = 2; // 0 stands for an unknown level, and no feature needs level 1
const SHARED_STATE = /^(core|state|\w+_state|\w+_priv)$/;

const problems = [];
const untracked = process.env.LINT_FILES ? ['--cached', '--others', '--exclude-standard'] : [];
const sources = new Map(
  execFileSync('git', ['ls-files', ...untracked, '*.c', '*.h', ':!tests'], { encoding: 'utf8' })
    .split('\n')
    .filter(existsSync)
    .map((file) => [file, readFileSync(file, 'utf8')]),
);
const includes = [...sources].flatMap(([file, text]) =>
  [...text.matchAll(/^#include "([^"]+)"/gm)].map(([, header]) => ({ file, header })),
);

// Returns the tables of the source layout page whose first column has this heading. The result is indexed as
// [table][row][cell].
function textTables(heading) {
  const found = readFileSync(PAGE, 'utf8')
    .split('\n\n')
    .filter((block) => block.startsWith(`| ${heading} |`));
  if (found.length === 0) problems.push(`${PAGE}: the table "${heading}" is missing`);
  const cells = (row) => row.split('|').slice(1, -1);
  return found.map((table) => table.trim().split('\n').slice(2).map(cells));
}

const names = (cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, name]) => name);

// Like textTables, but each cell is an array of the names that appear in backticks in that cell.
const tables = (heading) => textTables(heading).map((table) => table.map((row) => row.map(names)));

// In a glob, `*` matches within one path component and `**` matches across components.
function matches(path, glob) {
  const pattern = glob.replaceAll('.', '\\.').replace(/\*+/g, (stars) => (stars === '*' ? '[^/]*' : '.*'));
  return new RegExp(`^${pattern}$`).test(path);
}

const matchesAny = (path, globs) => globs.some((glob) => matches(path, glob));
const folderOf = (file) => `${dirname(file)}/`;

function checkFolderOrder() {
  const rows = tables('folder').flatMap((table) => table.map(([[folder], , also]) => ({ folder, also, table })));
  const allowed = new Map(
    rows.map(({ folder, also, table }, i) => [
      folder,
      rows
        .slice(i)
        .filter((below) => below.table === table || matchesAny(below.folder, [...also, 'mesh/**']))
        .map((below) => below.folder),
    ]),
  );
  for (const folder of new Set([...sources.keys()].map(folderOf))) {
    if (!allowed.has(folder) && !folder.startsWith('examples/')) problems.push(`${PAGE}: ${folder} has no row`);
  }
  for (const { file, header } of includes) {
    if (header.includes('/') && allowed.get(folderOf(file))?.includes(folderOf(header)) === false)
      problems.push(`${file}: must not include ${header}; see the folder order in ${PAGE}`);
  }
}

// Runs a depth-first search over `edges`, a list of [from, to] pairs, and reports one cycle per back edge.
function reportCycles(kind, edges) {
  const next = new Map();
  for (const [from, to] of edges) next.set(from, (next.get(from) ?? new Set()).add(to));
  const finished = new Set();
  function visit(node, path) {
    if (path.includes(node)) {
      problems.push(`${kind} cycle: ${[...path.slice(path.indexOf(node)), node].join(' -> ')}`);
    } else if (!finished.has(node)) {
      for (const to of next.get(node) ?? []) visit(to, [...path, node]);
      finished.add(node);
    }
  }
  for (const node of next.keys()) visit(node, []);
}

function checkCycles() {
  reportCycles(
    'header',
    includes.filter(({ file }) => file.endsWith('.h')).map(({ file, header }) => [file, header]),
  );
  const groups = tables('cycle in')
    .flat()
    .map(([[folder], modules]) => modules.map((name) => folder + name));
  reportCycles(
    'module',
    includes
      .map(({ file, header }) => [file, header].map((name) => name.slice(0, -'.c'.length)))
      .filter(([from, to]) => from !== to && !SHARED_STATE.test(basename(from)) && !SHARED_STATE.test(basename(to)))
      .filter(([from, to]) => !groups.some((group) => group.includes(from) && group.includes(to))),
  );
}

function checkConfined(marker, globs) {
  for (const [file, text] of sources) {
    if (text.includes(marker) && !matchesAny(file, globs))
      problems.push(`${file}: must not use ${marker}, which is only for ${globs.join(', ')}`);
  }
}

// Matches whole identifiers, in which `*` stands for any characters.
function checkRestricted(name, globs, reason) {
  const pattern = new RegExp(`\\b${name.replace('*', '\\w*')}\\b`);
  for (const [file, text] of sources) {
    if (pattern.test(text) && !matchesAny(file, globs)) problems.push(`${file}: must not use ${name}. ${reason}`);
  }
}

// A level is old if every running cluster has it. Finds its constant, and a comparison of a level with its number.
function checkOldLevels() {
  const defines = readFileSync(VERSIONS, 'utf8').matchAll(/^#define (STORE_GROUP_LEVEL_\w+) (\d+)/gm);
  const levels = new Map([...defines].map(([, name, number]) => [name, Number(number)]));
  const [anyLevel, minimum] = tables('level')
    .flat()
    .map(([, globs]) => globs);
  const uses = /\bSTORE_GROUP_LEVEL_\w+|level(?:\([^()]*\))? (?:[<>]=?|[=!]=) (\d+)\b/g;
  for (const [file, text] of sources) {
    if (matchesAny(file, anyLevel)) continue;
    for (const [use, number] of text.matchAll(uses)) {
      const level = levels.get(use) ?? Number(number);
      const isAllowed = use === MINIMUM && matchesAny(file, minimum);
      if (level >= FIRST_LEVEL && level <= levels.get(MINIMUM) && !isAllowed)
        problems.push(`${file}: must not use ${use}, which every running cluster has; see "Old levels" in ${PAGE}`);
    }
  }
}

checkFolderOrder();
checkCycles();
checkOldLevels();
for (const [[schema], globs] of tables('schema').flat())
  checkConfined(`"${schema.replace('.proto', '.pb-c.h')}"`, globs);
for (const [, [marker], globs] of tables('library').flat()) checkConfined(marker, globs);
for (const marker of ['clock_gettime', 'gettimeofday', 'time(NULL)', 'zclock_'])
  checkConfined(marker, ['mesh/base/clock.c']);
for (const [restricted, files, reason] of textTables('name').flat()) {
  for (const name of names(restricted)) checkRestricted(name, names(files), reason.trim());
}

for (const problem of problems) console.error(problem);
process.exitCode = problems.length > 0 ? 1 : 0; // process.exit() would drop output that is still queued for a pipe
