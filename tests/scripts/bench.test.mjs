// Tests scripts/bench with a stub benchmark, on copies of the documentation pages that the scripts update. The
// benchmark results here are invented.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { RATIO } from '../../scripts/bench/figures.mjs';
import { READS, unmeasured } from '../bench/growth_requests.mjs';
import { tempDir } from '../lib/cluster.mjs';

const PAGE = 'docs/operations/performance.md';
const dir = tempDir('bench');
for (const page of ['README.md', PAGE]) cpSync(page, join(dir, page));
for (const folder of ['docs/images', 'a', 'b']) mkdirSync(join(dir, folder));
const read = (path) => readFileSync(join(dir, path), 'utf8');
const cellsOf = (page) => [...page.matchAll(/\| ([^|\n]+)<!--(\w+)-->/g)].map(([, text, name]) => [name, text]);
const cell = (name) => new Map(cellsOf(read(PAGE))).get(name);
const write = (path, text) => writeFileSync(join(dir, path), text, { mode: 0o755 });
const run = (script, ...args) =>
  spawnSync('node', [resolve('scripts/bench', script), ...args], { cwd: dir, encoding: 'utf8' });

// The stub reports 100 times the number of runs so far.
write(
  'stub.mjs',
  `import { appendFileSync, readFileSync } from 'node:fs';
  import { dirname } from 'node:path';
  import { compare } from '${resolve('scripts/bench/compare.mjs')}';
  await compare([...process.argv.slice(2), '--only', 'direct'], async (_, { server }) => {
    appendFileSync('order', dirname(server) + '\\n');
    return { main_direct: 100 * readFileSync('order', 'utf8').match(/\\n/g).length };
  });`,
);

test('the comparison alternates the order of the builds and prints the ratio of each round', () => {
  for (const build of ['a', 'b']) write(`${build}/parley`, '');
  const { stdout } = run(join(dir, 'stub.mjs'), '--base', 'a', '--new', 'b');
  assert.equal(read('order').replaceAll('\n', ''), 'abbaab');
  assert.match(stdout, /400 \(100–500\) +300 \(200–600\) +1\.2 \(0\.75–2\)/);
  assert.deepEqual(JSON.parse(read('build/bench-compare.json')).results.main_direct.new, [200, 300, 600]);
  assert.match(run('compare.mjs', '--base', 'a', '--only', 'unknown').stderr, /usage/);
});

test('without a base, the comparison measures one build', () => {
  write('order', '');
  assert.match(run(join(dir, 'stub.mjs'), '--new', 'b').stdout, /\) {2}200 \(100–300\)\n/);
  assert.equal(read('order').replaceAll('\n', ''), 'bbb');
});

test('the comparison builds a commit once and then reuses the build', () => {
  write('Makefile', 'build/release/parley:\n\tmkdir -p build/release && touch $@\n');
  const git = (...args) => spawnSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@t', ...args], { cwd: dir });
  for (const args of [['init'], ['add', 'Makefile'], ['commit', '-m', 'base']]) assert.equal(git(...args).status, 0);
  const compare = () => run(join(dir, 'stub.mjs'), '--base', 'HEAD', '--new', 'b');
  assert.match(compare().stderr, /building HEAD/);
  assert.match(read('order'), /^build\/compare\/[0-9a-f]+\/build\/release$/m);
  assert.doesNotMatch(compare().stderr, /building|compare\.mjs/);
});

test('the report replaces the measured values and keeps all others', () => {
  const before = cell('main_many_serve_cpu'); // shares its row with a new result
  assert.match(before, /µs$/);
  const results = { leader_kill_p50: 0.123, full_store_of_empty: 0.9, full_store_messages: 5000 };
  const ranges = {
    main_many_serve: { base: [1, 1, 1], new: [9000, 1000, 2000] },
    catch_up_s_per_gb: { new: [3, 1, 2] },
  };
  write(
    '1.json',
    JSON.stringify(results, (key, value) => (key in results ? { value } : value)),
  );
  write('2.json', JSON.stringify({ results: ranges }));
  for (let i = 0; i < 2; i++) assert.equal(run('report.mjs', '1.json', '2.json').status, 0);
  assert.equal(cell('main_many_serve'), '2,000 (1,000–9,000) messages/s');
  assert.equal(cell('leader_kill_p50'), '0.123 s');
  assert.equal(cell('catch_up_s_per_gb'), '2 (1–3) s');
  write('3.json', JSON.stringify({ catch_up_s_per_gb: { value: 4 } }));
  assert.equal(run('report.mjs', '3.json').status, 0);
  assert.equal(cell('catch_up_s_per_gb'), '4 s');
  assert.equal(cell('full_store_of_empty'), '0.9 with 5,000 messages');
  assert.equal(cell('main_many_serve_cpu'), before);
  assert.equal(read(PAGE).match(/performance\.svg/g).length, 1);
  assert.match(read('README.md'), /replicas is killed \| 0\.123 s \|/);
  assert.match(read('docs/images/performance.svg'), />2,000</);
});

test('the report publishes a ratio with its median and range, and only after three rounds', () => {
  const report = (rounds) => {
    write('ratio.json', JSON.stringify({ http_sends_of_frames: { value: rounds[0], rounds } }));
    return run('report.mjs', 'ratio.json').stderr || cell('http_sends_of_frames');
  };
  assert.equal(report([0.1, 2.3, 2.5]), '2.3 (0.1–2.5)');
  assert.match(report([0.7]), /a ratio needs 3 rounds, but has 1/);
});

test('a Node benchmark replaces its own results, and the report publishes them', () => {
  const measure = (name, values) => {
    const module = resolve('tests/bench/results.mjs');
    write('put.mjs', `import { put } from '${module}'; for (const value of [${values}]) put('${name}', value, 'ms');`);
    assert.equal(run(join(dir, 'put.mjs')).status, 0);
  };
  measure('stream_p50', [100]);
  measure('stream_p99', [9, 7, 8]);
  measure('stream_p50', [3, 1, 2]);
  measure('stream_bytes', [5, 5, 5]);
  assert.equal(run('report.mjs', 'build/bench.json').status, 0);
  assert.equal(cell('stream_p50'), '2 (1–3) ms');
  assert.equal(cell('stream_p99'), '8 (7–9) ms');
  assert.equal(cell('stream_bytes'), '5');
});

test('each ratio on the performance page has a range', () => {
  const cells = cellsOf(readFileSync(PAGE, 'utf8'));
  const ratios = cells.filter(([name]) => RATIO.test(name) && name !== 'full_store_of_empty'); // a mean over bursts
  assert.ok(ratios.length > 0);
  for (const [name, text] of ratios) assert.match(text, /^[\d.]+ \([\d.]+–[\d.]+\)$/, name);
});

test('each result appears once on the performance page', () => {
  const names = cellsOf(read(PAGE)).map(([name]) => name);
  assert.deepEqual(names, [...new Set(names)]);
});

test('bench-growth measures every read request of the request table', () => {
  assert.deepEqual(unmeasured(READS), []);
  assert.deepEqual(unmeasured(READS.filter(({ type }) => type !== 'chat.preview')), ['chat.preview']);
});
