#!/usr/bin/env node
// Compares the throughput, latency and memory use of two builds by running them alternately, and prints the ratios. Run
// it in the repository root. The same `parley load` drives both builds. Without --base, it measures only one build.
// docs/internals/benchmarks.md describes the method.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { FIGURES, ratios, withRange } from './figures.mjs';
import { measure, NAMES } from './workloads.mjs';

const USAGE = `usage: compare.mjs [--base COMMIT|DIR] [--new COMMIT|DIR] [--rounds N] [--seconds N] [--only NAME,...]
                   [--quick] [--check-rows] [--load PROGRAM] [--dir DIR] [--out FILE]

  --base, --new  the builds to compare; --new defaults to the working tree. A commit is built once, in build/compare.
  --rounds       the number of rounds (default 3)
  --seconds      the duration of a measurement (default 4); the larger workloads run 2.5 times as long
  --only         selects workloads; the result file keeps its earlier values for the others
  --quick        connects a tenth of the users in the workloads that have thousands
  --check-rows   keeps the row check running in the new build, at the pace of a large replica
  --load         the binary that generates the load
  --dir, --out   the data directory and the result file

names: ${NAMES.join(', ')}`;

const OPTIONS = /** @type {const} */ ({
  help: { type: 'boolean' },
  base: { type: 'string' },
  new: { type: 'string', default: 'build/release' },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '4' },
  only: { type: 'string', default: NAMES.join(',') },
  quick: { type: 'boolean', default: false },
  'check-rows': { type: 'boolean', default: false },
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
 * @param {Record<string, import('./figures.mjs').Rounds>} results
 * @param {boolean} hasBase
 */
function print(results, hasBase) {
  const columns = (rounds) => (hasBase ? [rounds.base, rounds.new, ratios(rounds)] : [rounds.new]);
  const rows = [['median (range)', ...(hasBase ? ['base', 'new', 'new / base'] : ['new'])]];
  for (const [name, [label, unit]] of Object.entries(FIGURES)) {
    const rounds = results[name];
    if (rounds) rows.push([`${label} (${unit})`, ...columns(rounds).map(withRange)]);
  }
  const widths = rows[0].map((_, i) => Math.max(...rows.map((row) => row[i].length)));
  for (const row of rows)
    console.log(
      row
        .map((cell, i) => cell.padEnd(widths[i]))
        .join('  ')
        .trimEnd(),
    );
}

/**
 * @param {string[]} args the command line
 * @param {typeof measure} run
 */
export async function compare(args, run) {
  /** @type {Record<string, any>} */
  const options = parseArgs({ args, options: OPTIONS }).values;
  if (options.help) {
    console.log(USAGE);
    process.exit(0);
  }
  const { load: generator, quick, dir } = options;
  const benchmarks = options.only.split(',');
  const [rounds, seconds] = [Number(options.rounds), Number(options.seconds)];
  const known = benchmarks.every((name) => NAMES.includes(name));
  if (options.base === '' || !known || !Number.isInteger(rounds) || rounds < 1 || !(seconds > 0))
    throw new Error(USAGE);
  const sides = options.base ? ['base', 'new'] : ['new'];
  const builds = Object.fromEntries(sides.map((side) => [side, build(options[side])]));
  mkdirSync(dirname(options.out), { recursive: true });
  // If the output file already compares the same two builds, keep its results for the benchmarks that this run does not
  // measure.
  const earlier = existsSync(options.out) ? JSON.parse(readFileSync(options.out, 'utf8')) : {};
  const kept = earlier.base === options.base && earlier.new === options.new ? earlier.results : {};
  /** @type {Record<string, import('./figures.mjs').Rounds & { seconds: number }>} */
  const results = {};
  for (let round = 0; round < rounds; round++) {
    for (const benchmark of benchmarks) {
      for (const side of round % 2 === 0 ? sides : [...sides].reverse()) {
        console.error(`round ${round + 1} of ${rounds}: ${benchmark}, ${side}`);
        const [server, checksRows] = [`${builds[side]}/parley`, options['check-rows'] && side === 'new'];
        const values = await run(benchmark, { server, generator, seconds, quick, dir, checksRows });
        for (const [name, value] of Object.entries(values)) {
          results[name] ??= { seconds, base: [], new: [] };
          results[name][side].push(value);
        }
      }
      const file = { base: options.base, new: options.new, results: { ...kept, ...results } };
      writeFileSync(options.out, `${JSON.stringify(file, null, 2)}\n`);
    }
  }
  print(results, sides.length > 1);
}

try {
  if (process.argv[1] === fileURLToPath(import.meta.url)) await compare(process.argv.slice(2), measure);
} catch (error) {
  console.error(`compare.mjs: ${error.message}`);
  process.exitCode = 1;
}
