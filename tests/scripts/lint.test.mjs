// Plants bugs in a temporary copy of the tree and verifies that each checker reports them in each folder. The folders come
// from `git ls-files`, so new ones are covered automatically.
// By default cppcheck gets its bug in one source per folder, and the slow tsc test is left out. With LINT_TEST_FULL=1
// (`make check-long`) cppcheck gets a bug in every source, and the tsc test runs.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';

const isFull = Boolean(process.env.LINT_TEST_FULL);
const root = join(dirname(fileURLToPath(import.meta.url)), '../..');
const read = (file) => readFileSync(join(root, file), 'utf8');
const files = execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' })
  .split('\0')
  .filter((file) => file && !file.includes('/corpus/') && existsSync(join(root, file)));
const matching = (pattern) => files.filter((file) => pattern.test(file));
const foldersOf = (list) => [...new Set(list.map(dirname))];
const onePerFolder = (list) => foldersOf(list).map((folder) => list.find((file) => dirname(file) === folder));
const inEach = (folders, ...names) => folders.flatMap((folder) => names.map((name) => join(folder, name)));

const copy = mkdtempSync(join(tmpdir(), 'parley-lint-'));
after(() => rmSync(copy, { recursive: true, force: true }));
for (const file of files) cpSync(join(root, file), join(copy, file));

const run = (command, args, input) =>
  spawnSync(command, args, {
    cwd: copy,
    input,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
    env: { PATH: process.env.PATH, LINT_JOBS: process.env.LINT_JOBS },
  });

// Runs lint.sh with only `tracked` in the index, which keeps it fast. All other files remain available as includes.
function lint(tracked) {
  rmSync(join(copy, '.git'), { recursive: true, force: true });
  assert.equal(run('git', ['init', '-q']).status, 0);
  assert.equal(run('git', ['add', '--pathspec-from-file=-'], tracked.join('\n')).status, 0);
  const { status, stdout, stderr } = run('scripts/lint.sh', []);
  return { status, output: stdout + stderr };
}

const escape = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

// `report` is a regular expression in which FILE stands for the path of the file.
function assertReported(output, targets, report) {
  assert.ok(targets.length > 0, 'no file to plant the bug in');
  const missed = targets.filter((file) => !new RegExp(report.replace('FILE', escape(file)), 'm').test(output));
  assert.deepEqual(missed, [], `planted bug not reported in: ${missed.join(' ')}`);
}

const OUT_OF_BOUNDS = 'int planted(void)\n{\n    int a[2] = { 0 };\n    return a[2];\n}\n';
const cFolders = foldersOf(matching(/\.[ch]$/));
const productFolders = cFolders.filter((folder) => !/^tests(\/|$)/.test(folder));
const layeredFolders = productFolders.filter((folder) => !/^examples(\/|$)/.test(folder));

// The source with the most project includes is the most likely one to contain something that cppcheck cannot parse.
const sources = matching(/\.c$/)
  .map((file) => [file, read(file).split('#include "').length])
  .sort((a, b) => b[1] - a[1])
  .map(([file]) => file);

// Each row appends `bug` to its `targets`. lint.sh must print `report` for each target, and "lint: " followed by `failure`.
const checks = [
  {
    name: 'cppcheck',
    targets: isFull ? sources : onePerFolder(sources),
    bug: () => OUT_OF_BOUNDS,
    report: '^FILE:.*arrayIndexOutOfBounds',
    failure: 'cppcheck',
  },
  {
    name: 'clang-format',
    targets: inEach(cFolders, 'planted_format.c', 'planted_format.h'),
    bug: () => 'extern  int planted;\n',
    report: '^FILE:.*clang-format-violations',
    failure: 'clang-format',
  },
  {
    name: 'shellcheck',
    targets: files.filter((file) => /\.(ba)?sh$/.test(file) || /^#!.*\b(ba)?sh\b/.test(read(file))),
    bug: () => 'planted() { cd "$1"; [ $2 = x ]; }\n',
    report: '^In FILE line \\d+:\\nplanted',
    failure: 'shellcheck',
  },
  {
    name: 'the check of includes between folders',
    targets: inEach(layeredFolders, 'planted_layer.c', 'planted_layer.h'),
    bug: () => '#include "forbidden/planted.h"\n',
    report: '^FILE:1:#include "forbidden',
    failure: 'rooms: .* includes',
  },
  {
    name: 'the check for include cycles',
    targets: inEach(
      cFolders.filter((folder) => /^(edge|router)(\/|$)/.test(folder)),
      'planted_a.h',
      'planted_b.h',
    ),
    bug: (file) => `#include "${dirname(file)}/planted_${file.endsWith('_a.h') ? 'b' : 'a'}.h"\n`,
    reportedAs: (file) => file.replace(/\.h$/, ''),
    report: '^FILE$',
    failure: 'rooms: files of',
  },
  {
    name: 'the check of schema includes',
    targets: inEach(
      productFolders.filter((folder) => !/^store(\/|$)/.test(folder)),
      'planted_schema.c',
      'planted_schema.h',
    ),
    bug: () => '#include "store.pb-c.h"\n',
    report: '^FILE:1:#include "store',
    failure: 'rooms: store.proto',
  },
  {
    name: 'the library wrapper check',
    targets: inEach(productFolders, 'planted_library.c', 'planted_library.h'),
    bug: () => '#include <histedit.h>\n',
    report: '(^|is used in: )FILE$',
    failure: 'door: libedit',
  },
  {
    name: 'the clock check',
    targets: inEach(productFolders, 'planted_clock.c', 'planted_clock.h'),
    bug: () => '#define PLANTED time(NULL)\n',
    report: '^FILE:1:#define PLANTED',
    failure: 'clock',
  },
  {
    name: 'the docs check of links',
    targets: matching(/\.md$/),
    bug: () => '[planted](planted-link)\n',
    report: '^FILE:\\d+: .*planted-link',
    failure: 'docs: ',
  },
  {
    name: 'the docs check of file names in comments',
    targets: onePerFolder(matching(/\.(c|h|js|mjs|py|proto)$/)),
    bug: () => `// ${join('docs', 'planted.md')}\n`,
    isTracked: false, // lint-docs.mjs also reads untracked files
    report: '^FILE:\\d+: .*planted\\.md',
    failure: 'docs: ',
  },
];

let result; // one run of lint.sh serves all rows

function lintWithAllBugs() {
  for (const { targets, bug } of checks) for (const file of targets) appendFileSync(join(copy, file), bug(file));
  return lint(checks.filter(({ isTracked = true }) => isTracked).flatMap(({ targets }) => targets));
}

for (const { name, targets, reportedAs = (file) => file, report, failure } of checks) {
  test(`${name} reaches every folder`, () => {
    result ??= lintWithAllBugs();
    assertReported(result.output, targets.map(reportedAs), report);
    assert.ok(new RegExp(`^lint: ${failure}`, 'm').test(result.output), 'the report did not fail lint');
    assert.equal(result.status, 1);
  });
}

test('code that cppcheck cannot analyse fails lint', () => {
  const configurations = Array.from(
    { length: 20 },
    (_, i) => `#ifdef OPTION_${i + 10}\nint option${i};\n#endif\n`,
  ).join('');
  const cases = [
    ['planted_syntax.c', 'void planted(void)\n{\n    if (;\n}\n', 'syntaxError'],
    ['planted_macro.c', 'void planted(void)\n{\n    RUN(int a; a++;);\n}\n', 'unknownMacro'],
    [
      'planted_error.c',
      '#ifndef VERSION\n#error unsupported\n#endif\n#if VERSION != 7\n#error unsupported\n#endif\n',
      '(noValidConfiguration|preprocessorErrorDirective)',
    ],
    ['planted_options.c', `${configurations}#ifdef OPTION_99\n${OUT_OF_BOUNDS}#endif\n`, 'arrayIndexOutOfBounds'],
  ];
  for (const [file, text] of cases) appendFileSync(join(copy, file), text);
  const { output } = lint(cases.map(([file]) => file));
  const findings = output.split(/^lint: /m).find((section) => section.startsWith('cppcheck')) ?? '';
  for (const [file, , id] of cases) assertReported(findings, [file], `^FILE:.*${id}`);
});

test('cppcheck follows calls across files', () => {
  const planted = {
    'planted_call.h': 'int planted(int *p);\n',
    'planted_callee.c': '#include "planted_call.h"\nint planted(int *p)\n{\n    return *p;\n}\n',
    'planted_caller.c': '#include "planted_call.h"\nint caller(void)\n{\n    return planted(0);\n}\n',
  };
  for (const [file, text] of Object.entries(planted)) appendFileSync(join(copy, file), text);
  assertReported(lint(Object.keys(planted)).output, ['planted_callee.c'], '^FILE:.*ctunullpointer');
});

test('tsc reaches every source and declaration file of the JavaScript client', {
  skip: !isFull && 'runs in make check-long',
}, () => {
  const targets = matching(/^web\/client\/.*\.(js|ts)$/);
  for (const file of targets) {
    appendFileSync(
      join(copy, file),
      file.endsWith('.ts') ? 'export type Planted = PlantedName;\n' : 'PlantedName();\n',
    );
  }
  symlinkSync(join(root, 'tests/client/node_modules'), join(copy, 'tests/client/node_modules'));
  const { stdout } = run(process.execPath, ['tests/client/node_modules/typescript/bin/tsc', '-p', 'tests/client']);
  assertReported(stdout, targets, '^FILE\\(.*PlantedName');
});
