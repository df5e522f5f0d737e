// Checks the Markdown pages against the tree: line lengths, links, names of files, limits and settings; that the files
// exist that comments and scripts name; and that every log event, metric and setting an operator can meet is explained.
// One line per problem; exit status 1 if there is any.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

const LINE_MAX = 120;
const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\n').filter(Boolean);
const read = (file) => readFileSync(file, 'utf8');
const files = git('ls-files', '--cached', '--others', '--exclude-standard').filter(existsSync);
const pages = files.filter((file) => file.endsWith('.md'));
const sources = files.filter((file) => /\.[ch]$/.test(file) && !file.startsWith('tests/'));
const code = sources.map(read).join('\n');
const problems = [];

// ---- each page ----

const anchor = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replace(/ /g, '-');
const anchors = (page) =>
  read(page)
    .match(/(?<=^#+ ).+$/gm)
    ?.map(anchor) ?? [];

function checkLink(page, target) {
  const [path, fragment] = target.split('#');
  const file = path ? normalize(join(dirname(page), path)) : page;
  if (!existsSync(file)) return `the link ${target} leads nowhere`;
  if (fragment && !anchors(file).includes(fragment)) return `${file} has no heading #${fragment}`;
}

// A name like store/kv/kv.c, tests/sim, edge/ws*.c or */serve.c: some file of the tree is it, or is in it.
const tops = new Set(files.filter((file) => file.includes('/')).map((file) => file.split('/')[0]));
function checkPath(name) {
  if (!tops.has(name.split('/')[0]) && !name.startsWith('*/')) return;
  const pattern = new RegExp(`^${name.replace(/\/$/, '').replace(/\./g, '\\.').replace(/\*/g, '[^/]*')}(/|$)`);
  if (!files.some((file) => pattern.test(file))) return `there is no ${name}`;
}

function checkName(name) {
  if (/^[\w.*-]+\/[\w./*-]*$/.test(name)) return checkPath(name);
  if (/^(EDGE|ROUTER|STORE|LINK|MESH)_[A-Z_]+$/.test(name) && !code.includes(`#define ${name} `))
    return `there is no ${name} in the source`;
  if (/^(cluster|edge|router|store|log)\.(?!proto$)[a-z_]{2,}$/.test(name) && !code.includes(`"${name}"`))
    return `there is no setting ${name}`;
}

for (const page of pages) {
  read(page)
    .split('\n')
    .forEach((line, i) => {
      const say = (what) => what && problems.push(`${page}:${i + 1}: ${what}`);
      if ([...line].length > LINE_MAX && !line.trimStart().startsWith('|')) say(`longer than ${LINE_MAX} characters`);
      for (const [, target] of line.matchAll(/\]\(([^)\s]+)\)/g))
        if (!/^https?:/.test(target)) say(checkLink(page, target));
      for (const [, name] of line.matchAll(/`([^`]+)`/g)) say(checkName(name));
    });
}

// ---- tests that pages name: `file`: `name`, `another name` ----

const tests = new Map(); // by the file's name; some folders have a file of the same name
for (const file of files.filter((name) => /^tests\/.*(test_\w+\.c|\.test\.mjs)$/.test(name))) {
  const name = file.split('/').at(-1);
  tests.set(name, (tests.get(name) ?? '') + read(file));
}
for (const page of pages) {
  for (const [, file, names] of read(page).matchAll(/`([\w.]+\.(?:c|mjs))`: ((?:`[^`]+`(?:, )?)+)/g)) {
    for (const [, name] of names.matchAll(/`([^`]+)`/g)) {
      if (!tests.get(file)?.includes(name)) problems.push(`${page}: ${file} has no test "${name}"`);
    }
  }
}
read('docs/security.md')
  .split('\n')
  .forEach((row, i, rows) => {
    const inTable = /^\| what \| parley \| test \|$/.test(
      rows.slice(0, i).findLast((line) => /^\| (what|who) \|/.test(line)) ?? '',
    );
    if (inTable && /^\| (?!what|who|---)/.test(row) && !/`[\w.]+\.(c|mjs)`: `|\| no test/.test(row))
      problems.push(`docs/security.md:${i + 1}: neither a test nor why there is none`);
  });

// ---- limits.md: each limit stands in the header that its row names ----

for (const row of read('docs/limits.md')
  .split('\n')
  .filter((line) => line.startsWith('| `'))) {
  const cells = row.split('|');
  if (cells.length !== 6) continue; // a table of something else
  const headers = [...cells[4].matchAll(/`([^`]+\.h)`/g)]
    .filter(([, name]) => existsSync(name))
    .map(([, name]) => read(name))
    .join('\n');
  for (const [, name] of cells[1].matchAll(/`([A-Z_]+)`/g)) {
    if (!headers.includes(`#define ${name} `))
      problems.push(`docs/limits.md: the row of ${name} does not name its header`);
  }
}

// ---- files that comments and scripts name ----

for (const file of files.filter((name) => /\.(c|h|mjs|js|sh|py|proto|mk)$|^Makefile$/.test(name))) {
  read(file)
    .split('\n')
    .forEach((line, i) => {
      for (const [, name] of line.matchAll(
        /(?<![\w./*$}-])((?:\w+|\*)\/[\w./*-]*\.(?:c|h|md|mjs|js|sh|py|proto))(?![\w*{])/g,
      )) {
        const problem = /\.pb-c\.[ch]$/.test(name) ? undefined : checkPath(name);
        if (problem) problems.push(`${file}:${i + 1}: ${problem}`);
      }
    });
}

// ---- what an operator can meet ----

function explained(page, what, names, least) {
  const text = read(page);
  for (const name of names)
    if (!text.includes(`\`${name}\``)) problems.push(`${page}: does not explain the ${what} ${name}`);
  if (names.size < least) problems.push(`scripts/lint-docs.mjs: only ${names.size} of the source's ${what}s are found`);
}

// mesh_log(LEVEL, EVENT, ...): both may be a choice of two.
const events = new Set();
for (const [, level, event] of code.matchAll(/\bmesh_log\(\s*([^,;]+),\s*([^,;]*"[^,;]+),/g)) {
  if (level !== 'MESH_DEBUG') for (const [, name] of event.matchAll(/"([a-z_]+)"/g)) events.add(name);
}
explained('docs/trouble.md', 'log event', events, 50);

// "parley_...", or a macro of the same file that puts the first part in front.
const metrics = new Set();
for (const text of sources.map(read)) {
  for (const [, name] of text.matchAll(/"(?:# HELP )?(parley_[a-z_]*[a-z])[" ]/g)) metrics.add(name);
  const prefix = text.match(/#define \w+\(\w+, \w+, \w+\).*"(parley_[a-z]+_)" \w/)?.[1];
  if (prefix) for (const [, name] of text.matchAll(/^\s+[A-Z]+\(\w+,\s*"([a-z_]+)",/gm)) metrics.add(prefix + name);
}
explained('docs/metrics.md', 'metric', metrics, 120);

// ---- alerts and boards ask for metrics that exist ----

for (const file of files.filter((name) => name.startsWith('monitoring/'))) {
  for (const name of new Set(read(file).match(/\bparley_[a-z_]+/g)))
    if (!metrics.has(name)) problems.push(`${file}: there is no metric ${name}`);
}

for (const problem of problems) console.error(problem);
process.exit(problems.length > 0 ? 1 : 0);
