// Tests scripts/peers/report.mjs on copies of the documentation pages that it updates. The benchmark results here are
// invented.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const PAGE = 'docs/operations/performance.md';
const dir = tempDir('report');
for (const page of ['README.md', PAGE]) cpSync(page, join(dir, page));
mkdirSync(join(dir, 'docs/images'));
const read = (path) => readFileSync(join(dir, path), 'utf8');

const turn = (n) => ({ rate: 100 * n, server_us: n, p50_ms: n, p99_ms: n, kib: n, generator_cores: n / 100 });
const entry = {
  versions: { parley: 'parley 1', ejabberd: 'ejabberd 2' },
  machine: '2 cores',
  options: { rounds: 3, seconds: 1, users: 8, pairs: 2, rate: 3, members: 4, logins: 5, connections: 6, idle: 7 },
  parley: [90, 10, 20].map(turn),
  ejabberd: [5, 4, 6].map(turn),
};
const results = { many: entry, throughput: entry, latency: entry, group: entry, logins: entry, memory: entry };

function report(input) {
  writeFileSync(join(dir, 'results.json'), JSON.stringify(input));
  return spawnSync('node', [resolve('scripts/peers/report.mjs'), 'results.json'], { cwd: dir, encoding: 'utf8' });
}

test('the report shows medians, and its ratios follow the direction of each measurement', () => {
  for (let run = 0; run < 2; run++) assert.equal(report(results).status, 0);
  assert.equal(read(PAGE).match(/^## Comparison with ejabberd$/gm).length, 1);
  assert.match(read(PAGE), /s\) \| 2,000 \(1,000–9,000\) \| 500 \(400–600\) \| 3\.33 \(2\.5–18\) \| 20%; 5% \|/);
  assert.match(read(PAGE), /p50 \(ms\) \| 20 \(10–90\) \| 5 \(4–6\) \| 0\.3 \(0\.0556–0\.4\) \|/);
  assert.match(read('README.md'), /\*\*3\.3 times\*\*/);
  assert.match(read('docs/images/comparison.svg'), /Group of 4/);
});

test('incomplete or mixed results are rejected', () => {
  assert.match(report({ ...results, group: undefined }).stderr, /no result for group/);
  assert.match(report({ ...results, group: { ...entry, parley: [turn(1)] } }).stderr, /needs 3 rounds/);
  assert.match(report({ ...results, group: { ...entry, machine: '8 cores' } }).stderr, /different setups/);
});
