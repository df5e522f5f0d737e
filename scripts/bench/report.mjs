#!/usr/bin/env node
// Writes benchmark results into the tables of the performance page and the README, and draws the page's plot. Run it
// from the repository root. A table cell on the page names its result in a comment, as in `| 5 ms<!--name--> |`. If no
// input file has that result, the cell keeps its value.
//
// usage: report.mjs [FILE...]        (default: build/bench.json and build/bench-compare.json, if they exist)
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { barChart, formatNumber, svg } from '../lib/svg_plot.mjs';
import { FIGURES, formatRatio, RATIO, withRange } from './figures.mjs';

const PAGE = 'docs/operations/performance.md';
const PLOT = 'docs/images/performance.svg';
const PLOT_BLOCK = /(<!-- bench-plot: start -->\n).*?(<!-- bench-plot: end -->)/s;
const CELL = /(?<=\| )([^|\n]+)<!--(\w+)-->/g;
const NUMBER = /\d[\d,]*(?:\.\d+)?/;
const RANGE = / \([\d,.]+–[\d,.]+\)/;
const EMPTY_RANGE = / \(([\d,.]+)–\1\)/; // all rounds of a count can be equal

// `bars` maps the label of each bar to the name of its result. A bar is omitted if the page has no value for that
// result.
const CHARTS = [
  {
    title: '1:1 throughput, 10,000 users',
    unit: 'messages/s',
    bars: {
      '1 process': 'main_many_serve',
      '1 store': 'main_many',
      '3 replicas': 'main_many_replicas',
      'with TLS': 'main_production',
    },
  },
  {
    title: 'CPU per message, 10,000 users',
    unit: 'µs',
    bars: {
      '1 process': 'main_many_serve_cpu',
      '1 store': 'main_many_cpu',
      '3 replicas': 'main_many_replicas_cpu',
      'with TLS': 'main_production_cpu',
    },
  },
  { title: 'Delivery latency at 1,000/s', unit: 'ms', bars: { p50: 'main_paced_p50', p99: 'main_paced_p99' } },
  { title: 'Failover, median', unit: 's', bars: { 'store leader': 'leader_kill_p50', router: 'router_kill_p50' } },
];

// Each item has the text with which a README table row starts, the name of the row's result, and the text that follows
// the value.
const README_ROWS = [
  ['1:1 messages with TLS', 'main_production', 'per second'],
  ['Failover after the leader', 'leader_kill_p50', 's'],
];

/**
 * Returns the values of each result, one per round. Later files take precedence.
 * @param {string[]} files written by `make bench` and the other benchmark targets
 * @returns {Record<string, number[]>}
 */
function load(files) {
  if (files.length === 0) throw new Error('there are no results: run `make bench` or `make bench-compare` first');
  const entries = files.flatMap((file) => {
    const json = JSON.parse(readFileSync(file, 'utf8'));
    return Object.entries(json.results ?? json).map(([name, of]) => [name, of.new ?? of.rounds ?? [of.value]]);
  });
  const invalid = entries.find(([, values]) => values.length === 0 || !values.every(Number.isFinite));
  if (invalid) throw new Error(`${invalid[0]} is not a benchmark result`);
  return Object.fromEntries(entries);
}

/**
 * Returns the new text of the table cell that shows the result `name`.
 * @param {Record<string, number[]>} results
 * @param {string} name
 * @param {string} cell the current text; for a result without a format of its own, only the number in it is replaced
 */
function format(results, name, cell) {
  const value = withRange(results[name]).replace(EMPTY_RANGE, '');
  if (FIGURES[name]) return `${value} ${FIGURES[name][1]}`;
  if (name === 'full_store_of_empty') return `${value} with ${formatNumber(results.full_store_messages[0])} messages`;
  if (RATIO.test(name)) return formatRatio(results[name]);
  const plain = cell.replace(RANGE, '');
  if (plain.match(new RegExp(NUMBER, 'g'))?.length === 1) return plain.replace(NUMBER, value);
  console.error(`${name} is now ${value}: update its cell by hand, because that does not have exactly one number`);
  return cell;
}

/**
 * Draws the values that the page shows, so that the plot always agrees with the tables.
 * @param {string} page
 */
function plot(page) {
  const shown = new Map([...page.matchAll(CELL)].map(([, cell, name]) => [name, cell.match(NUMBER)?.[0]]));
  const charts = CHARTS.flatMap(({ title, unit, bars }) => {
    const labels = Object.keys(bars).filter((label) => shown.get(bars[label]));
    const values = labels.map((label) => Number(shown.get(bars[label]).replaceAll(',', '')));
    return labels.length > 0 ? [barChart({ title, unit, labels, series: [{ name: 'parley', values }] })] : [];
  });
  return svg(charts);
}

/** @param {Record<string, number[]>} results */
function publish(results) {
  const kept = [];
  const page = readFileSync(PAGE, 'utf8').replace(CELL, (unchanged, cell, name) => {
    if (results[name]) return `${format(results, name, cell)}<!--${name}-->`;
    kept.push(name);
    return unchanged;
  });
  let readme = readFileSync('README.md', 'utf8');
  for (const [label, name, unit] of README_ROWS) {
    const row = new RegExp(`^(\\| ${label}[^|]*\\| )[^|]+\\|$`, 'm');
    if (!row.test(readme)) throw new Error(`README.md has no row that starts with "${label}"`);
    if (results[name]) readme = readme.replace(row, `$1${withRange(results[name])} ${unit} |`);
  }
  const image = '![Bar charts of the main figures](../images/performance.svg)';
  writeFileSync(PLOT, plot(page));
  writeFileSync(PAGE, page.replace(PLOT_BLOCK, `$1\n${image}\n\n$2`));
  writeFileSync('README.md', readme);
  console.log(`updated ${PAGE}, ${PLOT} and README.md\ncells without a new result: ${kept.join(', ') || 'none'}`);
}

try {
  const defaults = ['build/bench.json', 'build/bench-compare.json'].filter((file) => existsSync(file));
  publish(load(process.argv.length > 2 ? process.argv.slice(2) : defaults));
} catch (error) {
  console.error(`report.mjs: ${error.message}`);
  process.exitCode = 1;
}
