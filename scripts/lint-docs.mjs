// Checks the Markdown pages: line lengths, links, the index, and the names of tests, files, limits and settings.
// Also checks that files named in comments exist, and that every error, log event and metric is documented.
// Prints one line per problem, and exits with status 1 if there are any.
//
// usage: lint-docs.mjs [--release]    without --release, a manual that exceeds its word budget is only a warning
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { exceededBudgets } from './docs/budgets.mjs';
import { generateReferences } from './generate/references.mjs';

const LINE_MAX = 120;
const INDEX = 'docs/contents.md';
const LIMITS = 'docs/reference/limits.md';

const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\n').filter(Boolean);
const read = (file) => readFileSync(file, 'utf8');
const files = git('ls-files', '--cached', '--others', '--exclude-standard').filter(existsSync);
const pages = files.filter((file) => file.endsWith('.md'));
const sources = files.filter((file) => /\.[ch]$/.test(file) && !file.startsWith('tests/'));
const code = sources.map(read).join('\n');
const identifiers = new Set(code.match(/\b[A-Z]\w+/g));
const problems = [];

// ---- line lengths, links and names ----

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
  if (!existsSync(file)) return `broken link: ${target}`;
  if (fragment && !anchors(file).includes(fragment)) return `${file} has no heading #${fragment}`;
}

// A path such as store/kv/leveldb/kv.c, tests/simulator, edge/ws/ws*.c or */serve.c must match a file or folder.
const tops = new Set(files.filter((file) => file.includes('/')).map((file) => file.split('/')[0]));
function checkPath(name) {
  if (!tops.has(name.split('/')[0]) && !name.startsWith('*/')) return;
  const pattern = new RegExp(`^${name.replace(/\/$/, '').replace(/\./g, '\\.').replace(/\*+/g, '[^/]*')}(/|$)`);
  if (!files.some((file) => pattern.test(file))) return `no such file or folder: ${name}`;
}

function checkName(name) {
  if (/^[\w.*-]+\/[\w./*-]*$/.test(name)) return checkPath(name);
  if (/^(EDGE|ROUTER|STORE|LINK|MESH)_[A-Z_]+$/.test(name) && !identifiers.has(name))
    return `no such constant: ${name}`;
  if (/^(cluster|edge|router|store|log)\.(?!proto$)[a-z_]{2,}$/.test(name) && !code.includes(`"${name}"`))
    return `no such setting: ${name}`;
}

for (const page of pages) {
  read(page)
    .split('\n')
    .forEach((line, i) => {
      const report = (problem) => problem && problems.push(`${page}:${i + 1}: ${problem}`);
      if ([...line].length > LINE_MAX && !line.trimStart().startsWith('|'))
        report(`longer than ${LINE_MAX} characters`);
      for (const [, target] of line.matchAll(/\]\(([^)\s]+)\)/g))
        if (!/^https?:/.test(target)) report(checkLink(page, target));
      for (const [, name] of line.matchAll(/`([^`]+)`/g)) report(checkName(name));
    });
}

// ---- the index ----

const docs = pages.filter((page) => page.startsWith('docs/') && page !== INDEX);
const index = read(INDEX);

for (const page of docs) {
  if (!index.includes(`](${page.replace('docs/', '')})`)) problems.push(`${page}: is not linked from ${INDEX}`);
}

// ---- word budgets ----

const { readme, manual } = exceededBudgets(pages.map((page) => [page, read(page)]));
if (readme) problems.push(readme);
if (manual && process.argv.includes('--release')) problems.push(manual);
else if (manual) console.error(`warning: ${manual} before the next release`);

// ---- test names ----

// The README and the docs outside docs/internals/ must not name a test file or a C test.
const tests = files.filter((name) => /^tests\/.*test_\w+\.c$/.test(name)).map(read);
const cTests = new Set(tests.flatMap((text) => text.match(/(?<=^TEST\w*\()\w+(_\w+){3}/gm) ?? []));
for (const page of pages.filter((name) => /^(README\.md|docs\/(?!internals\/))/.test(name))) {
  for (const [name] of read(page).matchAll(/\w+(\.c\b|\.test\.mjs)?/g)) {
    if (/^test_\w+\.c$|\.test\.mjs$/.test(name) || cTests.has(name))
      problems.push(`${page}: cites the test ${name}; only pages under docs/internals/ may name tests`);
  }
}

// ---- limits: a header defines each constant in the first column ----

const headers = sources.filter((file) => file.endsWith('.h')).map(read);
const constants = new Set(headers.flatMap((text) => text.match(/(?<=^#define )\w+/gm) ?? []));
for (const [firstCell] of read(LIMITS).matchAll(/^\|[^|\n]*/gm)) {
  for (const [, name] of firstCell.matchAll(/`([A-Z][A-Z\d_]*)`/g)) {
    if (!constants.has(name)) problems.push(`${LIMITS}: the row of ${name} names a constant that no header defines`);
  }
}

// ---- files named in comments and scripts ----

for (const file of files.filter((name) => /\.(c|h|mjs|js|sh|py|proto|mk)$|^Makefile$/.test(name))) {
  if (/^tests\/scripts\/(quick|tiers)\./.test(file)) continue; // their paths refer to a temporary repository
  read(file)
    .split('\n')
    .forEach((line, i) => {
      for (const [, name] of line.matchAll(
        /(?<![\w./*$}-])((?:\w+|\*)\/[\w./*-]*\.(?:c|h|md|mjs|js|sh|py|proto))(?![\w*{])/g,
      )) {
        // Do not check generated protobuf files, or names that are URLs of the web app's files.
        const isExempt = /\.pb-c\.[ch]$/.test(name) || files.includes(`web/${name}`);
        const problem = isExempt ? undefined : checkPath(name);
        if (problem) problems.push(`${file}:${i + 1}: ${problem}`);
      }
    });
}

// ---- sections that programs, alerts and comments cite ----

const CITATION = 'docs/[a-z/-]+[.]md#[a-z0-9_-]+';
for (const line of git('grep', '--untracked', '-InoE', CITATION, '--', ':!*.md', ':!tests')) {
  const [file, number, target] = line.split(':');
  const problem = checkLink('.', target);
  if (problem) problems.push(`${file}:${number}: ${problem}`);
}

// ---- errors, log events and metrics ----

// Checks that `page` mentions each of `names`. Also reports a problem if there are fewer than `minimum` names, because
// the regular expression that extracts the names has then probably stopped matching the source.
function checkDocumented(page, kind, names, minimum, format = (name) => `\`${name}\``) {
  const text = read(page);
  for (const name of names) {
    if (!text.includes(format(name))) problems.push(`${page}: does not document the ${kind} ${name}`);
  }
  if (names.size < minimum) problems.push(`scripts/lint-docs.mjs: found only ${names.size} ${kind}s in the source`);
}

// Clients can receive the errors with codes from 1 to 499.
const errors = new Map();
for (const [, name, number] of read('mesh/wire/fault.h').matchAll(/^ *FAULT_([A-Z_]+) = (\d+)/gm)) {
  if (Number(number) > 0 && Number(number) < 500 && read('mesh/wire/fault.c').includes(`"${name.toLowerCase()}"`))
    errors.set(name.toLowerCase(), number);
}
checkDocumented(
  'docs/reference/errors.md',
  'error',
  new Set(errors.keys()),
  15,
  (name) => `| ${errors.get(name)} | \`${name}\``,
);

// In mesh_log(LEVEL, EVENT, ...), both arguments may be conditional expressions.
const events = new Set();
for (const [, level, event] of code.matchAll(/\bmesh_log\(\s*([^,;]+),\s*([^,;]*"[^,;]+),/g)) {
  if (level !== 'MESH_DEBUG') for (const [, name] of event.matchAll(/"([a-z_]+)"/g)) events.add(name);
}
checkDocumented('docs/reference/log-events.md', 'log event', events, 50);

// A metric name appears in the source either as a whole "parley_..." literal, or as a suffix that a macro in the same
// file appends to a "parley_..." prefix.
const metrics = new Set();
for (const text of sources.map(read)) {
  for (const [, name] of text.matchAll(/"(?:# HELP )?(parley_[a-z_]*[a-z])[" ]/g)) metrics.add(name);
  const prefix = text.match(/#define \w+\(\w+, \w+, \w+\).*"(parley_[a-z]+_)" \w/)?.[1];
  if (prefix) for (const [, name] of text.matchAll(/^\s+[A-Z]+\(\w+,\s*"([a-z_]+)",/gm)) metrics.add(prefix + name);
}
// This finds a metric whose definition the generator does not recognize. A histogram has one row for all its series.
const families = [...metrics].map((name) => name.replace(/(?<=_ms|_seconds)_(bucket|sum|count)$/, ''));
checkDocumented('docs/reference/metrics.md', 'metric', new Set(families), 120);

for (const [page, text] of generateReferences()) {
  if (read(page) !== text) problems.push(`${page}: is out of date; run node scripts/generate/references.mjs`);
}

// ---- alerts and dashboards use only metrics that exist ----

for (const file of files.filter((name) => name.startsWith('monitoring/'))) {
  for (const name of new Set(read(file).match(/\bparley_[a-z_]+/g)))
    if (!metrics.has(name)) problems.push(`${file}: no such metric: ${name}`);
}

for (const problem of problems) console.error(problem);
process.exitCode = problems.length > 0 ? 1 : 0; // process.exit() would drop output that is still queued for a pipe
