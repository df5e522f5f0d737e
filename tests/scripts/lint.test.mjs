// Plants bugs in a temporary copy of the tree and verifies that each checker reports them in each folder. The folders
// come from `git ls-files`, so new ones are covered automatically.
// By default, the bugs for cppcheck and clang-tidy are planted in one source file per folder. With FULL_SIZE=1
// (`make check-long`), they are planted in every source file, and the slow tests of tsc and clang's analyzer run too.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { MANUAL_WORDS } from '../../scripts/docs/budgets.mjs';
import { sized } from '../lib/size.mjs';

const isFull = sized(false, true);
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
// The copy shares the original tree's node_modules. Preserving the timestamps keeps npm-install.sh from reinstalling
// the packages.
for (const file of files) cpSync(join(root, file), join(copy, file), { preserveTimestamps: true });
for (const folder of ['scripts/docs', 'scripts/lint', 'tests/client']) {
  execFileSync('scripts/npm-install.sh', [folder], { cwd: root });
  symlinkSync(join(root, folder, 'node_modules'), join(copy, folder, 'node_modules'));
}

const run = (command, args, input) =>
  spawnSync(command, args, {
    cwd: copy,
    input,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
    env: { PATH: process.env.PATH, LINT_JOBS: process.env.LINT_JOBS },
  });

// Runs the given steps of lint.sh. To keep the run fast, the Git index holds only the files in `tracked`, so only those
// are checked. All other files remain available as includes.
function lint(steps, tracked) {
  rmSync(join(copy, '.git'), { recursive: true, force: true });
  assert.equal(run('git', ['init', '-q']).status, 0);
  assert.equal(run('git', ['add', '--pathspec-from-file=-'], tracked.join('\n')).status, 0);
  const { status, stdout, stderr } = run('scripts/lint.sh', steps);
  return { status, output: stdout + stderr };
}

const escapeRegExp = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

// `report` is a regular expression in which FILE stands for the path of the file.
function assertReported(output, targets, report) {
  assert.ok(targets.length > 0, 'no file to plant the bug in');
  const missed = targets.filter((file) => !new RegExp(report.replace('FILE', escapeRegExp(file)), 'm').test(output));
  assert.deepEqual(missed, [], `planted bug not reported in: ${missed.join(' ')}`);
}

const OUT_OF_BOUNDS = 'int planted(void)\n{\n    int a[2] = { 0 };\n    return a[2];\n}\n';
const cFolders = foldersOf(matching(/\.[ch]$/));
const productFolders = cFolders.filter((folder) => !/^tests(\/|$)/.test(folder));
const layeredFolders = productFolders.filter((folder) => !/^examples(\/|$)/.test(folder));
const javaScriptFolders = foldersOf(matching(/^(?!tests\/data\/).*\.(js|mjs|cjs|ts)$/));
const docsFolders = foldersOf(matching(/^docs\/.*\.md$/));

// Sort the C sources by their number of project includes, lowest first, because such a source is quick to analyse.
const sources = matching(/\.c$/)
  .map((file) => [file, read(file).split('#include "').length])
  .sort((a, b) => a[1] - b[1])
  .map(([file]) => file);

// Each row appends `bug` to its `targets`. lint.sh must print `report` for each target, and `step` must fail.
const checks = [
  {
    name: 'cppcheck',
    targets: isFull ? sources : onePerFolder(sources),
    bug: () => OUT_OF_BOUNDS,
    report: '^FILE:.*arrayIndexOutOfBounds',
    step: 'cppcheck',
  },
  {
    name: 'clang-format',
    targets: [...inEach(cFolders, 'planted_format.c', 'planted_format.h'), 'sdk/kotlin/robolectric/OnAndroid.java'],
    bug: () => 'extern  int planted;\n',
    report: '^FILE:.*clang-format-violations',
    step: 'clang-format',
  },
  {
    name: 'shellcheck',
    targets: files.filter((file) => /\.(ba)?sh$/.test(file) || /^#!.*\b(ba)?sh\b/.test(read(file))),
    bug: () => 'planted() { cd "$1"; [ $2 = x ]; }\n',
    report: '^In FILE line \\d+:\\nplanted',
    step: 'shellcheck',
  },
  {
    name: 'clang-tidy',
    targets: isFull ? sources : onePerFolder(sources),
    bug: () => 'int planted_tidy(int a)\n{\n    return a && a;\n}\n',
    report: '/FILE:.*misc-redundant-expression',
    step: 'clang-tidy',
  },
  {
    name: 'the check of clang warnings',
    targets: isFull ? sources : onePerFolder(sources),
    bug: () => 'unsigned planted_sign(int a)\n{\n    return a;\n}\n',
    report: '/FILE:.*clang-diagnostic-sign-conversion',
    step: 'clang-tidy',
  },
  {
    name: "Biome's linter",
    targets: inEach(javaScriptFolders, 'planted_lint.js'),
    bug: () => 'const planted = 1;\n', // Biome reports this only as a warning, but the step must still fail
    report: '^FILE:.*noUnusedVariables',
    step: 'biome',
  },
  {
    name: "Biome's formatter",
    targets: inEach(javaScriptFolders, 'planted_format.mjs'),
    bug: () => 'export  const planted = 1;\n',
    report: '^FILE format',
    step: 'biome',
  },
  {
    name: 'the check of includes between folders',
    targets: inEach(layeredFolders, 'planted_layer.c', 'planted_layer.h'),
    bug: (file) => `#include "${dirname(file) === 'command' ? 'router' : 'command'}/planted"\n`,
    report: '^FILE: must not include',
    step: 'layout',
  },
  {
    name: 'the check of the order within a table',
    targets: inEach(['edge/common', 'edge/ws', 'mesh', 'mesh/conf', 'store', 'store/apply/model'], 'planted_order.h'),
    bug: (file) =>
      `#include "${{ edge: 'edge', mesh: 'mesh/link', store: 'store/recovery' }[file.split('/')[0]]}/planted"\n`,
    report: '^FILE: must not include',
    step: 'layout',
  },
  {
    name: 'the check for folders without a row',
    targets: inEach(['planted', 'edge/planted'], 'planted.h'),
    bug: () => '',
    reportedAs: dirname,
    report: ': FILE/ has no row',
    step: 'layout',
  },
  {
    name: 'the check for header cycles',
    targets: inEach(layeredFolders, 'planted_a_priv.h', 'planted_b_priv.h'),
    bug: (file) => `#include "${dirname(file)}/planted_${file.endsWith('_a_priv.h') ? 'b' : 'a'}_priv.h"\n`,
    report: '^header cycle:.* FILE',
    step: 'layout',
  },
  {
    name: 'the check for module cycles',
    targets: inEach(layeredFolders, 'planted_a.c', 'planted_b.c'),
    bug: (file) => `#include "${dirname(file)}/planted_${file.endsWith('_a.c') ? 'b' : 'a'}.h"\n`,
    reportedAs: (file) => file.replace(/\.c$/, ''),
    report: '^module cycle:.* FILE',
    step: 'layout',
  },
  {
    name: 'the check of schema includes',
    targets: inEach(
      productFolders.filter((folder) => !/^(store|command\/archive)(\/|$)/.test(folder)),
      'planted_schema.c',
      'planted_schema.h',
    ),
    bug: () => '#include "store.pb-c.h"\n',
    report: '^FILE: must not use "store',
    step: 'layout',
  },
  {
    name: 'the library wrapper check',
    targets: inEach(productFolders, 'planted_library.c', 'planted_library.h'),
    bug: () => '#include <histedit.h>\n',
    report: '^FILE: must not use <histedit',
    step: 'layout',
  },
  {
    name: 'the clock check',
    targets: inEach(productFolders, 'planted_clock.c', 'planted_clock.h'),
    bug: () => '#define PLANTED time(NULL)\n',
    report: '^FILE: must not use time',
    step: 'layout',
  },
  {
    name: 'the check of forbidden calls',
    targets: [...inEach(productFolders, 'planted_snapshot.c'), 'store/kv/leveldb/kv_open.c'],
    bug: () => '#define PLANTED leveldb_create_snapshot(NULL)\n',
    report: '^FILE: must not use leveldb_create_snapshot\\. A snapshot can split a key',
    step: 'layout',
  },
  {
    name: 'the check of forbidden options',
    targets: inEach(['mesh/link'], 'planted_heartbeat.c'),
    bug: () => '#define PLANTED ZMQ_HEARTBEAT_IVL\n',
    report: '^FILE: must not use ZMQ_HEARTBEAT_',
    step: 'layout',
  },
  {
    name: 'the check of confined calls',
    targets: inEach(['store/kv/leveldb'], 'kv_planted_write.c'),
    bug: () => '#define PLANTED leveldb_write(NULL, NULL, NULL, NULL)\n',
    report: '^FILE: must not use leveldb_write\\. After a failed write',
    step: 'layout',
  },
  {
    name: 'the check of old level gates',
    targets: inEach(
      productFolders.filter((folder) => !/^(store\/apply|command\/backup)(\/|$)/.test(folder)),
      'planted_gate.c',
    ),
    bug: () => '#define PLANTED (mesh_ring_level(core->ring) >= STORE_GROUP_LEVEL_V1_5)\n',
    report: '^FILE: must not use STORE_GROUP_LEVEL_V1_5, which every running cluster has',
    step: 'layout',
  },
  {
    name: 'the check of old level gates with a number',
    targets: inEach(['edge/handler'], 'planted_number_gate.c'),
    bug: () => '#define PLANTED (mesh_ring_level(core->ring) < 13)\n',
    report: '^FILE: must not use level.* < 13, which',
    step: 'layout',
  },
  {
    name: 'the check of gates on the minimum level',
    targets: inEach(['edge/handler'], 'planted_minimum_gate.c'),
    bug: () => '#define PLANTED (level >= STORE_GROUP_LEVEL_MIN)\n',
    report: '^FILE: must not use STORE_GROUP_LEVEL_MIN, which',
    step: 'layout',
  },
  {
    name: 'the docs check of the index',
    targets: inEach(docsFolders, 'planted_unlisted.md'),
    bug: () => '# Planted\n',
    report: '^FILE: is not linked',
    step: 'docs',
  },
  {
    name: 'the docs check of generated references',
    targets: ['docs/reference/metrics.md', 'docs/reference/requests.md'],
    bug: () => '| `planted` | A row that the source lacks |\n',
    report: '^FILE: is out of date',
    step: 'docs',
  },
  {
    name: "the docs check of the README's length",
    targets: ['README.md'],
    bug: () => 'planted\n'.repeat(600),
    report: '^FILE: has \\d+ words',
    step: 'docs',
  },
  {
    name: 'the docs check of cited sections',
    targets: inEach(['mesh', 'monitoring'], 'planted_citation.txt'),
    bug: () => 'See docs/features.md#planted\n',
    report: '^FILE:1: .* has no heading #planted',
    step: 'docs',
  },
  {
    name: 'the docs check for test names in user pages',
    targets: matching(/^(README|docs\/(?!internals\/).*)\.md$/),
    bug: () => 'See `planted.test.mjs`.\n',
    report: '^FILE: cites the test planted',
    step: 'docs',
  },
  {
    name: 'the docs check of limits',
    targets: ['docs/reference/limits.md'],
    bug: () => '| `PLANTED_MAX` | 1 | rejected |\n',
    report: '^FILE: the row of PLANTED_MAX',
    step: 'docs',
  },
  {
    name: 'the docs check of log events and metrics',
    targets: inEach(['mesh'], 'planted_event.h'),
    bug: () => 'mesh_log(MESH_INFO, "planted_event", "parley_planted_total");\n',
    report: 'the log event planted_event$[\\s\\S]*the metric parley_planted_total$',
    step: 'docs',
  },
  {
    name: 'the docs check of links',
    targets: matching(/\.md$/),
    bug: () => '[planted](planted-link)\n',
    report: '^FILE:\\d+: .*planted-link',
    step: 'docs',
  },
  {
    name: 'the docs check of file names in comments',
    targets: onePerFolder(matching(/\.(c|h|js|mjs|py|proto)$/)),
    bug: () => `// ${join('docs', 'planted.md')}\n`,
    report: '^FILE:\\d+: .*planted\\.md',
    step: 'docs',
  },
];

// Each lint step runs once, with the bugs of all its rows in `checks` planted. The files are restored afterwards, so
// that one step's bugs do not affect the next.
const results = new Map();

function lintWithBugs(step) {
  const rows = checks.filter((row) => row.step === step);
  const planted = rows.flatMap(({ targets }) => targets);
  for (const { targets, bug } of rows) {
    for (const file of targets) {
      mkdirSync(dirname(join(copy, file)), { recursive: true });
      appendFileSync(join(copy, file), bug(file));
    }
  }
  const result = lint([step], planted);
  for (const file of planted) {
    if (files.includes(file)) cpSync(join(root, file), join(copy, file));
    else rmSync(join(copy, file), { force: true });
  }
  return result;
}

for (const { name, targets, reportedAs = (file) => file, report, step } of checks) {
  test(`${name} reaches every folder`, () => {
    if (!results.has(step)) results.set(step, lintWithBugs(step));
    const { status, output } = results.get(step);
    assertReported(
      output,
      targets.map((file) => reportedAs(file)),
      report,
    );
    assert.ok(output.includes(`lint: ${step} failed`), 'the report did not fail lint');
    assert.equal(status, 1);
  });
}

test('a manual that exceeds its word budget is a warning in lint, and stops a release', (t) => {
  const page = 'docs/features.md';
  t.after(() => cpSync(join(root, page), join(copy, page)));
  appendFileSync(join(copy, page), 'planted\n'.repeat(MANUAL_WORDS));
  const { output } = lint(['docs'], [page]);
  assert.deepEqual(output.match(/^.*(?=docs\/: has \d+ words)/gm), ['warning: ']);
  const release = run('scripts/release.sh', []);
  assert.match(release.stderr, /^docs\/: has \d+ words/m);
  assert.deepEqual([release.status, release.stdout], [1, '']);
});

test('a step that finds no files fails', () => {
  const steps = [
    'clang-format',
    'shellcheck',
    'layout',
    'cppcheck',
    'clang-tidy',
    'clang-analyzer',
    'dart',
    'ktlint',
    'swift',
    'python',
    'crypto',
  ];
  const { output } = lint(steps, ['LICENSE']);
  assert.deepEqual(output.match(/(?<=^lint: )\S+(?= failed$)/gm), steps);
});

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
  const { output } = lint(
    ['cppcheck'],
    cases.map(([file]) => file),
  );
  for (const [file, , id] of cases) assertReported(output, [file], `^FILE:.*${id}`);
});

test('cppcheck knows the values of mesh_err', () => {
  const text = `#include "mesh/base/err.h"\n${OUT_OF_BOUNDS.replace('return a[2]', 'return a[MESH_IO]')}`;
  appendFileSync(join(copy, 'planted_enum.c'), text);
  assertReported(lint(['cppcheck'], ['planted_enum.c']).output, ['planted_enum.c'], '^FILE:.*arrayIndexOutOfBounds');
});

test('cppcheck follows calls across files', () => {
  const planted = {
    'planted_call.h': 'int planted(int *p);\n',
    'planted_callee.c': '#include "planted_call.h"\nint planted(int *p)\n{\n    return *p;\n}\n',
    'planted_caller.c': '#include "planted_call.h"\nint caller(void)\n{\n    return planted(0);\n}\n',
  };
  for (const [file, text] of Object.entries(planted)) appendFileSync(join(copy, file), text);
  assertReported(lint(['cppcheck'], Object.keys(planted)).output, ['planted_callee.c'], '^FILE:.*ctunullpointer');
});

const slow = { skip: !isFull && 'runs in make check-long' };

test("clang's analyzer follows paths through a function", slow, () => {
  const text = 'int planted(int *p, int a)\n{\n    if (a) {\n        p = 0;\n    }\n    return *p;\n}\n';
  appendFileSync(join(copy, 'planted_path.c'), text);
  const { status, output } = lint(['clang-analyzer'], ['planted_path.c']);
  assertReported(output, ['planted_path.c'], 'FILE:.*NullDereference');
  assert.equal(status, 1);
});

test('tsc-phone reaches every source file of the phone screens and the reference app', slow, (t) => {
  execFileSync('scripts/phone.sh', ['install'], { cwd: root });
  const packages = 'examples/phone/node_modules';
  symlinkSync(join(root, packages), join(copy, packages));
  const targets = matching(/^(examples\/phone\/(index|src\/.*)|web\/client\/react-native\/(ui|expo|jest)\/.*)\.jsx?$/);
  t.after(() => {
    for (const file of targets) cpSync(join(root, file), join(copy, file));
  });
  for (const file of targets) appendFileSync(join(copy, file), 'PlantedName();\n');
  const { status, stdout } = run('env', [`XDG_CACHE_HOME=${join(copy, 'build')}`, 'scripts/lint.sh', 'tsc-phone']);
  assertReported(stdout, targets, '^FILE\\(.*PlantedName');
  assert.equal(status, 1);
});

test('tsc reaches every source and declaration file of the SDK, the web app and the scripts', slow, () => {
  // web/app/lit.js only re-exports files that exist after the build, so tsc reads lit.d.ts in its place.
  // The phone screens have a step of their own, which needs Expo's packages.
  const isLeftOut = (file) => /^web\/(app\/lit\.js|client\/react-native\/(ui|expo|jest)\/)/.test(file);
  const targets = matching(/^(web\/.*\.(js|ts)|scripts\/.*\.mjs)$/).filter((file) => !isLeftOut(file));
  for (const file of targets) {
    appendFileSync(
      join(copy, file),
      file.endsWith('.ts') ? 'export type Planted = PlantedName;\n' : 'PlantedName();\n',
    );
  }
  const { status, output } = lint(['tsc'], targets);
  const sdk = run(process.execPath, ['tests/client/node_modules/typescript/bin/tsc', '-p', 'tests/client']);
  assertReported(output + sdk.stdout, targets, '^FILE\\(.*PlantedName');
  assert.equal(status, 1);
});
