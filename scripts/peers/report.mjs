#!/usr/bin/env node
// Turns the results of `make bench-peers` into the table and the plot of the performance page, and the ratio in the
// README. Run it from the repository root. It replaces the text between the bench-peers comments of both pages.
//
// usage: report.mjs [FILE]        (default: build/bench-peers.json)
import { readFileSync, writeFileSync } from 'node:fs';
import { median, RATIO_ROUNDS, withRange } from '../bench/figures.mjs';
import { barChart, formatNumber, svg } from '../lib/svg_plot.mjs';

const PRODUCTS = ['parley', 'ejabberd'];
const MESSAGE_WORKLOADS = ['many', 'throughput', 'latency', 'group'];
const PLOT = 'docs/images/comparison.svg';
const BLOCK = /(<!-- bench-peers: start -->\n).*?(<!-- bench-peers: end -->)/s;

// In a label, {NAME} stands for that option of the run.
const ROWS = [
  { workload: 'many', field: 'rate', label: '1:1 messages, {users} users', unit: 'messages/s', higher: true },
  { workload: 'many', field: 'server_us', label: 'Server CPU per message, {users} users', unit: 'µs' },
  { workload: 'throughput', field: 'rate', label: '1:1 messages, {pairs} pairs', unit: 'messages/s', higher: true },
  { workload: 'throughput', field: 'server_us', label: 'Server CPU per message, {pairs} pairs', unit: 'µs' },
  { workload: 'latency', field: 'p50_ms', label: 'Delivery latency at {rate}/s, p50', unit: 'ms' },
  { workload: 'latency', field: 'p99_ms', label: 'Delivery latency at {rate}/s, p99', unit: 'ms' },
  { workload: 'group', field: 'rate', label: 'Group of {members}', unit: 'deliveries/s', higher: true },
  { workload: 'logins', field: 'rate', label: 'Login storm of {logins} clients', unit: 'logins/s', higher: true },
  { workload: 'memory', field: 'kib', label: 'Memory per connection, {connections} idle for {idle} s', unit: 'KiB' },
];

/** @type {(text: string) => string} */
const wrap = (text) => text.replace(/(.{1,120})(?: |$)/g, '$1\n');

/** @type {(results: Record<string, any>, row: typeof ROWS[number]) => Record<string, any>} */
function summarize(results, { workload, field, label, unit, higher }) {
  const entry = results[workload];
  if (!entry) throw new Error(`there is no result for ${workload}: run the benchmark with --only ${workload}`);
  if (entry.parley.length < RATIO_ROUNDS) throw new Error(`${workload}: a ratio needs ${RATIO_ROUNDS} rounds`);
  const column = (/** @type {string} */ name) => PRODUCTS.map((product) => entry[product].map((turn) => turn[name]));
  const rounds = column(field);
  if (!rounds.flat().every((value) => value > 0))
    throw new Error(`${workload}: ${field} is not positive; use a larger run`);
  const values = rounds.map(median);
  const title = label.replace(/\{(\w+)\}/g, (_, name) => entry.options[name].toLocaleString('en-US'));
  const ratios = rounds[0].map((value, i) => (higher ? value / rounds[1][i] : rounds[1][i] / value));
  const figures = [...rounds, ratios].map(withRange);
  const generator = column('generator_cores').map((cores) => `${Math.round(100 * median(cores))}%`);
  const series = PRODUCTS.map((name, i) => ({ name, values: [values[i]] }));
  return {
    ratio: median(ratios).toLocaleString('en-US', { maximumSignificantDigits: 2 }),
    line: `| ${title} (${unit}) | ${figures.join(' | ')} | ${generator.join('; ')} |`,
    chart: barChart({ title, unit, labels: [`${higher ? 'higher' : 'lower'} is better`], series }),
  };
}

/**
 * @param {string} path
 * @param {string} text
 */
function replaceBlock(path, text) {
  const page = readFileSync(path, 'utf8');
  if (!BLOCK.test(page)) throw new Error(`${path} has no bench-peers comments`);
  const updated = page.replace(BLOCK, (_, start, end) => `${start}\n${text}\n${end}`);
  writeFileSync(path, updated);
  console.log(`updated ${path}`);
}

/** @param {Record<string, any>} results */
function publish(results) {
  const rows = ROWS.map((row) => summarize(results, row));
  const distinct = (/** @type {(entry: any) => string} */ get) => [...new Set(Object.values(results).map(get))];
  const setups = distinct(({ versions, machine }) => `${versions.parley} and ${versions.ejabberd}, on ${machine}`);
  if (setups.length > 1) throw new Error(`the results come from different setups: ${setups.join('; ')}`);
  const rounds = distinct(({ options }) => options.rounds).join(' or ');
  const seconds = [...new Set(MESSAGE_WORKLOADS.map((name) => results[name].options.seconds))].join(' or ');
  const introduction =
    `\`make bench-peers\` measured ${setups[0]}. Both servers write each message to disk before they deliver it. ` +
    `Rounds: ${rounds}, with ${seconds} s per message workload. Each cell has their median and range. ` +
    "A ratio above 1 favors parley. **The load generator limits parley's rates, and so their ratios,** because it " +
    'shares the cores and has one thread. ' +
    '[Benchmarks](../internals/benchmarks.md#comparison-with-ejabberd) has the method and both configurations.';
  const table = [
    '| Measurement | parley | ejabberd | Ratio | Generator CPU, of one core (parley; ejabberd) |',
    '|---|---|---|---|---|',
    ...rows.map(({ line }) => line),
  ];
  const image = '![Bar charts of the table above](../images/comparison.svg)';
  const section = `## Comparison with ejabberd\n\n${wrap(introduction)}\n${table.join('\n')}\n\n${image}\n`;
  const headline =
    `On the same machine and with fsync on, parley delivers **${rows[0].ratio} times** as many 1:1 messages per second ` +
    `as ejabberd with PostgreSQL, among ${formatNumber(results.many.options.users)} users without receipts ` +
    '([results](docs/operations/performance.md#comparison-with-ejabberd)). The load generator limits that ratio.';
  writeFileSync(PLOT, svg(rows.filter((_, i) => ROWS[i].field !== 'server_us').map(({ chart }) => chart)));
  replaceBlock('docs/operations/performance.md', section);
  replaceBlock('README.md', wrap(headline));
}

try {
  publish(JSON.parse(readFileSync(process.argv[2] ?? 'build/bench-peers.json', 'utf8')));
} catch (error) {
  console.error(`report.mjs: ${error.message}`);
  process.exitCode = 1;
}
