// Adds results to build/bench.json, in the format of result.c. scripts/bench/report.mjs publishes them.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { median, withRange } from '../../scripts/bench/figures.mjs';

const FILE = 'build/bench.json';

/** @type {Record<string, number[]>} */
const measured = {};

/**
 * Records and prints one round of a result. The rounds of this process replace those of earlier runs.
 * @param {string} name
 * @param {number} value
 * @param {string} unit
 */
export function put(name, value, unit) {
  const rounds = [...(measured[name] ?? []), value];
  measured[name] = rounds;
  console.log(`${name.padEnd(34)} ${withRange(rounds)} ${unit}`);
  const results = existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : {};
  results[name] = { value: median(rounds), rounds, unit, command: ['node', ...process.argv.slice(1)].join(' ') };
  mkdirSync(dirname(FILE), { recursive: true });
  writeFileSync(FILE, `${JSON.stringify(results, null, 2)}\n`);
}
