#!/usr/bin/env node
// Compares the throughput, latency and memory use of two builds by running them alternately, and prints the ratios. Run
// it in the repository root. The same load generator, with JSON clients, drives both builds.
// docs/internals/benchmarks.md describes the options.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { BENCHMARKS, FIGURES, ratios, withRange } from './figures.mjs';
import { measureManyUsers, WORKLOADS } from './many_users.mjs';

const USAGE = `usage: compare.mjs --base COMMIT|DIR [--new COMMIT|DIR] [--rounds N] [--seconds N] [--only NAME,...]
                   [--quick] [--bench PROGRAM] [--load PROGRAM] [--dir DIR] [--out FILE]
names: ${BENCHMARKS.join(', ')}`;

const OPTIONS = /** @type {const} */ ({
  base: { type: 'string' },
  new: { type: 'string', default: 'build/release' },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '4' },
  only: { type: 'string', default: BENCHMARKS.join(',') },
  quick: { type: 'boolean', default: false },
  bench: { type: 'string', default: 'build/release/tests/bench/bench' },
  load: { type: 'string', default: 'build/release/parley' },
  dir: { type: 'string', default: '/tmp' },
  out: { type: 'string', default: 'build/bench-compare.json' },
});

/**
 * Returns a directory with a `parley` binary. A commit is built in build/compare, where later runs reuse it.
 * @param {string} name a build directory or a commit
 */
function build(name) {
  if (existsSync(`${name}/parley`)) return name;
  const commit = execFileSync('git', ['rev-parse', '--verify', `${name}^{commit}`], { encoding: 'utf8' }).trim();
  const tree = `build/compare/${commit}`;
  if (!existsSync(`${tree}/build/release/parley`)) {
    console.error(`building ${name} in ${tree}`);
    mkdirSync(tree, { recursive: true });
    execFileSync('git', ['archive', '--output', `${tree}.tar`, commit]);
    execFileSync('tar', ['-xf', `${tree}.tar`, '-C', tree]);
    rmSync(`${tree}.tar`);
    // If make started this script, its command-line variables, such as MODE, must not reach this build.
    const env = { ...process.env, MAKEFLAGS: '' };
    const args = ['-s', `-j${availableParallelism()}`, '-C', tree, 'MODE=release', 'build/release/parley'];
    execFileSync('make', args, { stdio: 'inherit', env });
  }
  return `${tree}/build/release`;
}

/**
 * Runs one benchmark on a new cluster and returns its results by name.
 * @param {Record<string, any>} options
 * @param {string} directory
 * @param {string} benchmark
 * @returns {Promise<Record<string, { value: number }>>}
 */
async function measure({ bench, load, seconds, quick, dir, out }, directory, benchmark) {
  if (benchmark in WORKLOADS) {
    // These run longer, because they must include the stores' periodic writes.
    const options = { server: `${directory}/parley`, generator: load, seconds: Math.ceil(2.5 * seconds), quick, dir };
    return await measureManyUsers(benchmark, options);
  }
  const file = `${out}.run`;
  const args = ['--build', directory, '--only', `main_${benchmark}`, '--json-clients', '--seconds', seconds];
  try {
    rmSync(file, { force: true });
    execFileSync(bench, [...args, '--dir', dir, '--out', file, ...(quick ? ['--quick'] : [])], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    return JSON.parse(readFileSync(file, 'utf8'));
  } finally {
    rmSync(file, { force: true });
  }
}

/** @param {Record<string, import('./figures.mjs').Rounds>} results */
function print(results) {
  const rows = [['median (range)', 'base', 'new', 'new / base']];
  for (const [name, [label, unit]] of Object.entries(FIGURES)) {
    const rounds = results[name];
    if (rounds) rows.push([`${label} (${unit})`, ...[rounds.base, rounds.new, ratios(rounds)].map(withRange)]);
  }
  const widths = rows[0].map((_, i) => Math.max(...rows.map((row) => row[i].length)));
  for (const row of rows) console.log(row.map((cell, i) => cell.padEnd(i < 3 ? widths[i] : 0)).join('  '));
}

/** @param {Record<string, any>} options */
async function compare(options) {
  const benchmarks = options.only.split(',');
  const [rounds, seconds] = [Number(options.rounds), Number(options.seconds)];
  const known = benchmarks.every((name) => BENCHMARKS.includes(name));
  if (!options.base || !known || !Number.isInteger(rounds) || rounds < 1 || !(seconds > 0)) throw new Error(USAGE);
  const builds = { base: build(options.base), new: build(options.new) };
  mkdirSync(dirname(options.out), { recursive: true });
  // If the output file already compares the same two builds, keep its results for the benchmarks that this run does not
  // measure.
  const earlier = existsSync(options.out) ? JSON.parse(readFileSync(options.out, 'utf8')) : {};
  const kept = earlier.base === options.base && earlier.new === options.new ? earlier.results : {};
  /** @type {Record<string, import('./figures.mjs').Rounds & { seconds: number }>} */
  const results = {};
  for (let round = 0; round < rounds; round++) {
    for (const benchmark of benchmarks) {
      for (const side of round % 2 === 0 ? ['base', 'new'] : ['new', 'base']) {
        console.error(`round ${round + 1} of ${rounds}: ${benchmark}, ${side}`);
        for (const [name, { value }] of Object.entries(await measure(options, builds[side], benchmark))) {
          results[name] ??= { seconds, base: [], new: [] };
          results[name][side].push(value);
        }
      }
      const file = { base: options.base, new: options.new, results: { ...kept, ...results } };
      writeFileSync(options.out, `${JSON.stringify(file, null, 2)}\n`);
    }
  }
  print(results);
}

try {
  await compare(parseArgs({ options: OPTIONS }).values);
} catch (error) {
  console.error(`compare.mjs: ${error.message}`);
  process.exitCode = 1;
}
